//! `conclave service-account`.

use clap::Subcommand;
use serde_json::json;

use super::api_keys::{self, KeyCommand};
use super::connection::Connection;
use super::objects::{Kind, ObjectCommand};
use super::print::text;
use crate::Failure;

pub(super) const EXAMPLES: &str = "Examples:
  conclave service-account create billing --role auditor
  conclave service-account create-key billing --expires 7d
  conclave service-account keys billing";

#[derive(Debug, Subcommand)]
pub(crate) enum ServiceAccountCommand {
    #[command(flatten)]
    Object(ObjectCommand),
    /// Create a service account, and print its first API key.
    Create {
        /// Name of the service account.
        name: String,
        /// Role to assign. Can be repeated.
        #[arg(long = "role", value_name = "ROLE", value_delimiter = ',')]
        roles: Vec<String>,
    },
    /// Disable a service account, and revoke its sessions.
    Disable {
        /// Its name or ID.
        name: String,
    },
    /// Enable a service account again.
    Enable {
        /// Its name or ID.
        name: String,
    },
    #[command(flatten)]
    Key(KeyCommand),
}

const KIND: Kind = Kind {
    command: "service-account",
    noun: "service account",
    collection: "service-accounts",
    columns: &[
        ("NAME", |service| text(service, "name")),
        ("STATUS", |service| text(service, "status")),
        ("ID", |service| text(service, "id")),
    ],
    has_pages: true,
};

pub(super) async fn run(api: &mut Connection, command: ServiceAccountCommand) -> Result<(), Failure> {
    match command {
        ServiceAccountCommand::Object(command) => KIND.run(api, command).await,
        ServiceAccountCommand::Create { name, roles } => {
            KIND.create(api, json!({"name": name, "roles": roles}), &["id", "expires_at", "api_key"]).await
        }
        ServiceAccountCommand::Disable { name } => {
            api.change(KIND.post(&name, "disable"), &format!("Disabled the service account {name}")).await
        }
        ServiceAccountCommand::Enable { name } => {
            api.change(KIND.post(&name, "enable"), &format!("Enabled the service account {name}")).await
        }
        ServiceAccountCommand::Key(command) => api_keys::run(api, &KIND, command).await,
    }
}
