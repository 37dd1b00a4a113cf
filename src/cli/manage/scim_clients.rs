//! `conclave scim`.

use clap::Subcommand;

use super::api_keys::{self, KeyCommand};
use super::connection::Connection;
use super::fields::{Body, SetArgs};
use super::objects::{Kind, ObjectCommand};
use super::print::text;
use crate::Failure;

pub(super) const EXAMPLES: &str = "Examples:
  conclave scim create entra --set 'trusted_domains=[\"example.com\"]'
  conclave scim create-key entra
  conclave scim list";

#[derive(Debug, Subcommand)]
pub(crate) enum ScimCommand {
    #[command(flatten)]
    Object(ObjectCommand),
    /// Create a SCIM client, and print its URL and its first key.
    Create {
        /// Name of the SCIM client.
        name: String,
        #[command(flatten)]
        set: SetArgs,
    },
    /// Change a SCIM client.
    #[command(alias = "edit")]
    Update {
        /// Its name or ID.
        name: String,
        #[command(flatten)]
        set: SetArgs,
    },
    #[command(flatten)]
    Key(KeyCommand),
}

const KIND: Kind = Kind {
    command: "scim",
    noun: "SCIM client",
    collection: "directories",
    columns: &[
        ("NAME", |client| text(client, "name")),
        ("LAST REQUEST", |client| text(client, "last_request_at")),
        ("LAST ERROR", |client| text(client, "last_error")),
    ],
    has_pages: false,
};

pub(super) async fn run(api: &mut Connection, command: ScimCommand) -> Result<(), Failure> {
    match command {
        ScimCommand::Object(command) => KIND.run(api, command).await,
        ScimCommand::Create { name, set } => {
            let body = Body::default().with("name", Some(name)).finish(&set)?;
            KIND.create(api, body, &["url", "expires_at", "api_key"]).await
        }
        ScimCommand::Update { name, set } => KIND.update(api, &name, Body::default().finish(&set)?).await,
        ScimCommand::Key(command) => api_keys::run(api, &KIND, command).await,
    }
}
