//! The password source of an account: the previous identity provider, during a lazy migration.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Api, Operation, route};
use crate::app::App;
use crate::app::password_source::NewSource;
use crate::app::permit::ReadPasswordSource;
use crate::clock::parse_rfc3339;
use crate::domain::credential::CredentialCommand;
use crate::domain::password_source::{self, DEFAULT_LIFETIME, SourceKind};
use crate::domain::webhook::WebhookUrl;
use crate::domain::{AccountId, Action, Rejection, Timestamp};
use crate::fields::{HttpUrlText, OutboundSecretText, PasswordSourceKindText, Rfc3339};
use crate::handler::{Json, NoContent, Shown};
use crate::http::problem::Problem;
use crate::signed::{Reader, WritePasswordSource, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/password-source" => show)
            .read("getPasswordSource", "Shows the password source, and how many users are waiting"),
        route!(PUT "/v1/accounts/{account}/password-source" => set)
            .write("setPasswordSource", "Creates or replaces the password source")
            .about(
                "The source verifies the password of each user who was imported with `lazy`, until the user has a \
                 password here. It receives passwords, and decides who signs in.",
            )
            .example(json!({"kind": "okta", "url": "https://login.example.com"})),
        route!(DELETE "/v1/accounts/{account}/password-source" => remove)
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
    #[schema(nullable = false)]
    until: Option<Rfc3339>,
    /// Why a request to the source last failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_error: Option<String>,
    /// When that was (RFC 3339), to about a minute.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_error_at: Option<Rfc3339>,
}

/// A password source.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewPasswordSource {
    /// The protocol: `cognito`, `okta`, `oauth` (the password grant) or `http`.
    kind: PasswordSourceKindText,
    /// An `https` URL: Cognito's regional endpoint, the Okta organization, the token endpoint, or your own endpoint.
    url: HttpUrlText,
    /// The client ID at the source. Required for `cognito` and `oauth`.
    #[schema(pattern = "^[!-~]{1,256}$")]
    client_id: Option<String>,
    /// The client secret, or for `http` the bearer token. If it is missing and `url` is unchanged, the stored one is kept.
    /// An empty string removes it.
    client_secret: Option<OutboundSecretText>,
    /// When the source expires (RFC 3339): at most a year ahead. Default: in 90 days.
    until: Option<Rfc3339>,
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
        Ok(NewSource { kind, url, client_id, client_secret: client_secret.map(Into::into), until })
    }
}

async fn show(by: Reader<ReadPasswordSource>, api: &Api) -> Result<Shown<SourceView>, Problem> {
    shown(&api.app, by.permit.rows(), by.signed.rows.revision(), by.permit.account())
}

async fn set(
    by: Writer<WritePasswordSource>,
    body: Json<'_, NewPasswordSource>,
) -> Result<Shown<SourceView>, Problem> {
    let body = body.parse()?;
    let rows = by.read_rows().await?;
    let new = body.parse(by.app.now(&rows).plus(DEFAULT_LIFETIME))?;

    let action = by.app.set_password_source(&rows, by.account(), new)?;
    let done = by.execute(action).await?;
    shown(&by.app, &done.view, done.revision, by.account())
}

async fn remove(by: Writer<WritePasswordSource>) -> Result<NoContent, Problem> {
    Ok(NoContent(by.execute(Action::Credential(CredentialCommand::DeleteSource)).await?.revision))
}

fn shown(app: &App, rows: &View, revision: u64, account: AccountId) -> Result<Shown<SourceView>, Problem> {
    let stored = password_source::find(rows, account)?;
    let source = stored.as_ref().map(|row| &row.value);
    let error = password_source::last_error(rows, account)?;
    let view = SourceView {
        state: match source {
            Some(source) if app.now(rows) < source.until => "active",
            Some(_) => "expired",
            None => "none",
        },
        waiting: password_source::count_waiting(rows, account),
        kind: source.map(|source| source.kind.name()),
        url: source.map(|source| source.url.to_string()),
        client_id: source.and_then(|source| source.client_id.clone()),
        has_client_secret: source.map(|source| source.client_secret.is_some()),
        until: source.map(|source| Rfc3339::from(source.until)),
        last_error_at: error.as_ref().map(|error| Rfc3339::from(error.at)),
        last_error: error.map(|error| error.reason),
    };
    Ok(Shown::new(revision, &view))
}
