//! `conclave credentials`.

use clap::{Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::Value;

use super::connection::{Confirmation, Connection, get, items};
use super::print::{Columns, Listing, plain, text};
use super::users;
use crate::Failure;
use crate::terminal::{note, printable};

pub(super) const EXAMPLES: &str = "Examples:
  conclave credentials authors maya
  conclave credentials confirm --service-account deploy";

#[derive(Debug, Subcommand)]
pub(crate) enum CredentialsCommand {
    /// List who has set the credentials, unless they held all permissions.
    Authors(OwnerArgs),
    /// Vouch that only their owner has the credentials. You and any authors of your own credentials become their authors.
    Confirm {
        #[command(flatten)]
        owner: OwnerArgs,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Debug, Args)]
pub(crate) struct OwnerArgs {
    /// Username, email address or ID.
    #[arg(required_unless_present = "service_account", conflicts_with = "service_account")]
    user: Option<String>,
    /// A service account with its clients, instead of a user.
    #[arg(long, value_name = "NAME")]
    service_account: Option<String>,
}

const COLUMNS: Columns = &[
    ("KIND", |item| text(item, "kind")),
    ("ID", |item| text(item, "id")),
    ("CLIENT", |item| text(item, "client")),
    ("AUTHORS", |item| text(item, "authors")),
    ("UNKNOWN AUTHOR", |item| text(item, "has_unknown_author")),
    ("AT RISK", |item| text(item, "at_risk")),
];

pub(super) async fn run(api: &mut Connection, command: CredentialsCommand) -> Result<(), Failure> {
    match command {
        CredentialsCommand::Authors(owner) => list_authors(api, &owner).await,
        CredentialsCommand::Confirm { owner, confirmation } => {
            owner.check_exists(api).await?;
            api.confirm(confirmation, &format!("Confirm the credentials of {}", owner.name())).await?;

            let request =
                Request::new(Method::POST, &[owner.collection(), owner.name(), "confirm-credentials"]);
            api.change(request, &format!("Confirmed the credentials of {}", owner.name())).await
        }
    }
}

async fn list_authors(api: &mut Connection, owner: &OwnerArgs) -> Result<(), Failure> {
    owner.check_exists(api).await?;
    let page = api.send(get(&[owner.collection(), owner.name(), "credential-authors"])).await?;
    let mut credentials = items(&page).to_vec();

    if !api.prints_json {
        if credentials.is_empty() {
            note(&printable(&format!(
                "The credentials of {} have no recorded authors without `*`.",
                owner.name()
            )));
            return Ok(());
        }
        for credential in &mut credentials {
            let Some(Value::Array(authors)) = credential.get_mut("authors") else { continue };
            for author in authors {
                if let Some(name) = find_name(api, &plain(author)).await {
                    *author = Value::String(name);
                }
            }
        }
    }

    let mut listing = Listing::new(COLUMNS, api.prints_json);
    listing.add(&credentials)?;
    listing.finish()
}

/// Turns `user/ID` into `user/maya`. `None` if the author is deleted, or the caller may not read it.
async fn find_name(api: &mut Connection, author: &str) -> Option<String> {
    let (kind, id) = author.split_once('/')?;
    let found = api.send(get(&[&format!("{kind}s"), id])).await.ok()?;
    Some(format!("{kind}/{}", users::name(&found)))
}

impl OwnerArgs {
    async fn check_exists(&self, api: &mut Connection) -> Result<(), Failure> {
        if let Some(user) = &self.user {
            api.peek("user", user).await?;
        } else if api.lacks(self.collection(), self.name()).await? {
            let account = api.remote.name();
            return Err(
                printable(&format!("the account {account} has no service account {}", self.name())).into()
            );
        }
        Ok(())
    }

    const fn collection(&self) -> &'static str {
        if self.user.is_some() { "users" } else { "service-accounts" }
    }

    fn name(&self) -> &str {
        self.user.as_deref().or(self.service_account.as_deref()).unwrap_or_default()
    }
}
