//! Stories of `conclave_client`: against the three nodes of the harness, through relays that lose answers and
//! go away, and against a small server that speaks as RODMENA `auth` does.

mod access_policies;
mod alerts;
mod app_passwords;
mod application_options;
mod bindings;
mod conditions;
mod configuration;
mod delegation;
mod denials;
mod directories;
mod effective_access;
mod end_dates;
mod governance;
mod hooks;
mod imports;
mod katamari;
mod mails;
mod native;
mod offboarding;
mod onboarding;
mod organizations;
mod password_source;
mod providers;
mod provisioning;
mod relay;
mod released;
mod resources;
mod rodmena;
mod rodmena_cluster;
mod saml;
mod sms;
mod status_lists;
mod themes;
mod tokens;
mod trouble;
mod webhooks;
mod workloads;

use conclave_client::native::Account;
use conclave_client::{Client, Session};
use support::harness::{self, PASSWORD, World};

/// Where the nodes of the harness are.
fn urls() -> Vec<String> {
    (0..3).map(|node| format!("http://{}", World::node(node).http_address())).collect()
}

/// An account of its own, and its root user signed in by the library.
async fn account_of(client: &Client) -> (harness::Account, Account) {
    let account = World::new().account().await;
    let tokens = client.sign_in_as_root(&account.email, PASSWORD).await.unwrap().value;
    let session = Session::new(client, tokens);
    (account, session.account())
}
