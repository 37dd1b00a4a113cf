//! Clients in request bodies. Members have the names of RFC 7591 where it defines one.

mod choices;
mod declare;
mod fields;
mod settings;
mod values;

use conclave_cluster::state::View;
use serde_json::Value;

use super::references::Names;
use crate::app::{App, Caller};
use crate::body::BodyLimit;
use crate::domain::AccountId;
use crate::domain::openid::client::ClientSetting;
use crate::http::Patch;
use crate::http::problem::Problem;
pub(super) use choices::TypeRequest;
pub(crate) use declare::Shape;
pub(crate) use fields::CLIENT_BOUNDS;
pub(super) use fields::{ClientPatch, ClientRequest};
pub(super) use settings::parse_settings;
pub(super) use values::{permissions, web_page};

impl ClientPatch {
    /// Reads the SAML metadata at `metadata_url`, if the request needs it.
    pub(super) async fn with_saml_metadata(mut self, app: &App, account: AccountId) -> Result<Self, Problem> {
        if let Patch::Set(saml) = &mut self.saml {
            saml.fetch_metadata(app, account).await?;
        }
        Ok(self)
    }
}

/// The settings in the body of a `PATCH`. The console validates its forms with it.
pub fn client_settings(patch: &Value, rows: &View, caller: &Caller) -> Result<Vec<ClientSetting>, Problem> {
    client_changes(patch, false, rows, caller)
}

/// The same for a client that may already have `allow_http`.
pub fn client_changes(
    patch: &Value,
    allows_http: bool,
    rows: &View,
    caller: &Caller,
) -> Result<Vec<ClientSetting>, Problem> {
    let patch = crate::http::json::parse_up_to(patch.to_string().as_bytes(), BodyLimit::WITH_METADATA.bytes)?;
    settings_of(patch, allows_http, rows, caller)
}

/// The settings that a request changes, as the log records them. `allows_http` is the client's setting before the change.
pub(super) fn settings_of(
    patch: ClientPatch,
    allows_http: bool,
    rows: &View,
    caller: &Caller,
) -> Result<Vec<ClientSetting>, Problem> {
    parse_settings(patch, allows_http, Names::of(rows, caller))
}
