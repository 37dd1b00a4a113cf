//! `conclave credentials`.

use clap::{Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;

use super::connection::{Confirmation, Connection, get, items};
use super::print::{Columns, Listing, text};
use crate::Failure;

pub(super) const EXAMPLES: &str = "Examples:
  conclave credentials authors maya
  conclave credentials confirm --service-account deploy";

#[derive(Debug, Subcommand)]
pub(crate) enum CredentialsCommand {
    /// List who has set the credentials, unless they held all permissions.
    Authors(OwnerArgs),
    /// Vouch that only their owner has the credentials, so that rights which you could grant do not revoke them.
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
        CredentialsCommand::Authors(owner) => {
            let page = api.send(get(&[owner.collection(), owner.name(), "credential-authors"])).await?;

            let mut listing = Listing::new(COLUMNS, api.prints_json);
            listing.add(items(&page))?;
            listing.finish()
        }
        CredentialsCommand::Confirm { owner, confirmation } => {
            api.confirm(confirmation, &format!("Confirm the credentials of {}", owner.name())).await?;

            let request =
                Request::new(Method::POST, &[owner.collection(), owner.name(), "confirm-credentials"]);
            api.change(request, &format!("Confirmed the credentials of {}", owner.name())).await
        }
    }
}

impl OwnerArgs {
    const fn collection(&self) -> &'static str {
        if self.user.is_some() { "users" } else { "service-accounts" }
    }

    fn name(&self) -> &str {
        self.user.as_deref().or(self.service_account.as_deref()).unwrap_or_default()
    }
}
