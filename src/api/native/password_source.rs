//! The password source of an account: the previous identity provider, during a lazy migration.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::{Answer, Api, Call, Operation, route};
use crate::app::password_source::NewSource;
use crate::app::permit::ReadPasswordSource;
use crate::clock::parse_rfc3339;
use crate::domain::credential::CredentialCommand;
use crate::domain::password_source::{self, DEFAULT_LIFETIME, SourceKind};
use crate::domain::webhook::WebhookUrl;
use crate::domain::{AccountId, Action, Rejection, Timestamp};
use crate::reply::{self, time};
use crate::secret::Secret;
use crate::signed::{Reader, WritePasswordSource, Writer, signed_command};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/password-source", Reader<ReadPasswordSource> => show)
            .read("getPasswordSource", "Shows the password source, and how many users are waiting")
            .gives::<SourceView>(),
        route!(PUT "/v1/accounts/{account}/password-source", Writer<WritePasswordSource> => set)
            .write("setPasswordSource", "Creates or replaces the password source")
            .about(
                "The source verifies the password of each user who was imported with `lazy`, until the user has a \
                 password here. It receives passwords, and decides who signs in.",
            )
            .takes::<NewPasswordSource>(json!({"kind": "okta", "url": "https://login.example.com"}))
            .gives::<SourceView>(),
        route!(DELETE "/v1/accounts/{account}/password-source", Writer<WritePasswordSource> => remove)
            .write("deletePasswordSource", "Deletes the password source")
            .about("Users who are still waiting must reset their password, unless another source is set."),
    ]
}

/// The system that verifies the passwords of waiting users. Without one, only `state` and `waiting` are present.
#[derive(Serialize, ToSchema)]
#[schema(as = PasswordSource)]
struct SourceView {
    /// `none`, `active`, or `expired` after `until`.
    state: &'static str,
    /// The number of users who were imported with `lazy`, and have had no password since.
    waiting: usize,
    /// The protocol: `cognito`, `okta`, `oauth` or `http`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    kind: Option<&'static str>,
    /// The URL that receives the requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    url: Option<String>,
    /// The client ID at the source.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    client_id: Option<String>,
    /// Whether a client secret is stored. It is never shown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    has_client_secret: Option<bool>,
    /// When the source expires (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, format = DateTime)]
    until: Option<String>,
    /// Why a request to the source last failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_error: Option<String>,
    /// When that was (RFC 3339), to about a minute.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, format = DateTime)]
    last_error_at: Option<String>,
}

/// A password source.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewPasswordSource {
    /// The protocol: `cognito`, `okta`, `oauth` (the password grant) or `http`.
    kind: String,
    /// An `https` URL: Cognito's regional endpoint, the Okta organization, the token endpoint, or your own endpoint.
    url: String,
    /// The client ID at the source. Required for `cognito` and `oauth`.
    client_id: Option<String>,
    /// The client secret, or for `http` the bearer token. If it is missing and `url` is unchanged, the stored one is kept.
    /// An empty string removes it.
    #[schema(value_type = Option<String>, format = Password)]
    client_secret: Option<Secret<String>>,
    /// When the source expires (RFC 3339): at most a year ahead. Default: in 90 days.
    #[schema(format = DateTime)]
    until: Option<String>,
}

impl NewPasswordSource {
    pub(super) fn parse(self, default_until: Timestamp) -> Result<NewSource, Rejection> {
        let Self { kind, url, client_id, client_secret, until } = self;
        let (kind, url) = (SourceKind::parse(&kind)?, WebhookUrl::parse(&url)?);
        let rule = "must be an RFC 3339 timestamp, such as 2030-01-31T12:00:00Z";
        let until = match until {
            Some(text) => Timestamp(parse_rfc3339(&text).ok_or_else(|| Rejection::invalid("until", rule))?.0),
            None => default_until,
        };
        Ok(NewSource { kind, url, client_id, client_secret, until })
    }
}

async fn show(api: &Api, _: &Call, by: &Reader<ReadPasswordSource>) -> Answer {
    shown(api, by.permit.rows(), by.signed.rows.revision(), by.permit.account())
}

async fn set(api: &Api, call: &Call, by: &Writer<WritePasswordSource>) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let (body, rows) = (call.json::<NewPasswordSource>()?, api.app.rows_for(request).await?);
    let new = body.parse(api.app.now(&rows).plus(DEFAULT_LIFETIME))?;
    let action = api.app.set_password_source(&rows, caller.account(), new)?;
    let done = api.app.execute(&signed_command(call, caller, request, None, action)?, request).await?;
    shown(api, &done.view, done.revision, caller.account())
}

async fn remove(api: &Api, call: &Call, by: &Writer<WritePasswordSource>) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let command =
        signed_command(call, caller, request, None, Action::Credential(CredentialCommand::DeleteSource))?;
    Ok(reply::empty(api.app.execute(&command, request).await?.revision))
}

fn shown(api: &Api, rows: &View, revision: u64, account: AccountId) -> Answer {
    let stored = password_source::find(rows, account)?;
    let source = stored.as_ref().map(|row| &row.value);
    let error = password_source::last_error(rows, account)?;
    let view = SourceView {
        state: match source {
            Some(source) if api.app.now(rows) < source.until => "active",
            Some(_) => "expired",
            None => "none",
        },
        waiting: password_source::count_waiting(rows, account),
        kind: source.map(|source| source.kind.name()),
        url: source.map(|source| source.url.to_string()),
        client_id: source.and_then(|source| source.client_id.clone()),
        has_client_secret: source.map(|source| source.client_secret.is_some()),
        until: source.map(|source| time(source.until)),
        last_error_at: error.as_ref().map(|error| time(error.at)),
        last_error: error.map(|error| error.reason),
    };
    Ok(reply::at(revision, StatusCode::OK, &view))
}
