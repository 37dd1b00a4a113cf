//! Imports through the API.

mod engine;
mod leavers;
mod meetings;
mod organizations;
mod products;
mod revocations;
mod samples;
mod staff_lists;
mod tenants;
mod update;
mod usernames;

use std::fmt::Write as _;

use serde_json::Value;
use support::client::Client;
use support::harness::Account;

/// The bcrypt hash of `PASSWORD`, at the lowest cost.
const HASH: &str = "$2y$04$dxjCknpaI2/no7QP51TM7etg5gx.uVV8oB1vFq5Oq6kXRb22n54B6";
/// The same of `NEW_PASSWORD`.
const NEW_HASH: &str = "$2y$04$ci7EdrzICcTsjapkB07ra.uWze9Uv0L0QpEBBULK2W0yuCaP89pYW";

/// The numbers of created, updated, unchanged and skipped users.
pub(crate) fn counts(import: &Value) -> [u64; 4] {
    ["created", "updated", "unchanged", "skipped"].map(|name| import[name].as_u64().unwrap())
}

/// 1,000 users with passwords in plain text. Each takes a hash, so their import outlasts a few requests.
fn slow_file() -> String {
    let mut file = "email,password_hash\n".to_owned();
    for number in 0..1_000 {
        writeln!(file, "u{number}@example.com,secret-{number}").unwrap();
    }
    file
}

/// The names in a list below the account.
async fn names(client: &Client, account: &Account, path: &str) -> Vec<String> {
    let list = account.ask(client, 1, "GET", path).await.is(200);
    let name = |item: &Value| item.as_str().or(item["name"].as_str()).unwrap_or_default().to_owned();
    let mut names: Vec<String> = list.items().iter().map(name).collect();
    names.sort();
    names
}
