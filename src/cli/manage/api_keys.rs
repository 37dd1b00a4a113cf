//! The API keys of service accounts and SCIM clients.

use clap::Subcommand;
use conclave_client::native::Request;
use hyper::Method;
use serde_json::json;

use super::connection::{Confirmation, Connection, get};
use super::durations::parse_seconds;
use super::objects::{Kind, list_all, report_fields};
use super::print::{Columns, text};
use crate::Failure;

#[derive(Debug, Subcommand)]
pub(crate) enum KeyCommand {
    /// List the API keys of one of them.
    Keys {
        /// Its name or ID.
        name: String,
    },
    /// Create another API key. The others stay valid until you revoke them.
    CreateKey {
        /// Name or ID of the key's owner.
        name: String,
        /// Note that tells the key from others.
        #[arg(long)]
        label: Option<String>,
        /// Lifetime, such as 7d. The default, and the most that a key gets, is a setting of the nodes.
        #[arg(long, value_name = "DURATION", value_parser = parse_seconds)]
        expires: Option<u64>,
    },
    /// Revoke an API key.
    RevokeKey {
        /// Name or ID of the key's owner.
        name: String,
        /// ID of the key, from `keys`.
        key: String,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

const COLUMNS: Columns = &[
    ("ID", |key| text(key, "id")),
    ("STATUS", |key| text(key, "status")),
    ("EXPIRES", |key| text(key, "expires_at")),
    ("LABEL", |key| text(key, "label")),
];

pub(super) async fn run(api: &mut Connection, kind: &Kind, command: KeyCommand) -> Result<(), Failure> {
    match command {
        KeyCommand::Keys { name } => list_all(api, get(&[kind.collection, &name, "keys"]), COLUMNS).await,
        KeyCommand::CreateKey { name, label, expires } => {
            let body = json!({"label": label, "expires_in": expires});
            let key = api.send(kind.post(&name, "keys").json(body)).await?;
            report_fields(api, &key, "Created the key", &["key_id", "expires_at", "api_key"])
        }
        KeyCommand::RevokeKey { name, key, confirmation } => {
            api.confirm(confirmation, &format!("Revoke the key {key} of {name}")).await?;
            let request = Request::new(Method::DELETE, &[kind.collection, &name, "keys", &key]);
            api.change(request, &format!("Revoked the key {key}")).await
        }
    }
}
