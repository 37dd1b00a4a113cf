//! The support address that the emails of an account name.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::openid::language_of;
use super::{Api, Operation, route};
use crate::app::App;
use crate::app::permit::ReadSettings;
use crate::domain::mail::link::LinkCommand;
use crate::domain::mail::support;
use crate::domain::{AccountId, Action, Email};
use crate::fields::{EmailText, LanguageTag, Rfc3339};
use crate::handler::{Json, Shown};
use crate::http::problem::Problem;
use crate::names::given;
use crate::signed::{AnyWriter, Reader, WriteSettings, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/mail/support" => show)
            .read("getSupportAddress", "Shows the support address that emails name"),
        route!(PUT "/v1/accounts/{account}/mail/support" => set)
            .write("setSupportAddress", "Sends a confirmation link to a new support address")
            .about(
                "Emails name the address only after somebody has used the link, which works once, for 24 hours. Until then, \
                 the previous address stays. An account can request 3 links in 15 minutes, and 10 a day.",
            )
            .example(json!({"email": "support@example.com"}))
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/mail/support" => remove)
            .write("removeSupportAddress", "Removes the support address, and revokes a pending confirmation link"),
    ]
}

/// The contact that emails name in their footer, and templates with `{{support}}`.
#[derive(Serialize, ToSchema)]
#[schema(as = SupportAddress)]
struct SupportAddressView {
    /// The confirmed address. Missing if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    email: Option<EmailText>,
    /// The address that has not been confirmed yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pending_email: Option<String>,
    /// When the link to `pending_email` expires.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pending_expires_at: Option<Rfc3339>,
}

/// A support address to confirm.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewSupportAddress {
    /// The address. It may contain letters, digits, and `. _ + -`.
    email: EmailText,
    /// The language of the confirmation email. Default: the account's.
    language: Option<LanguageTag>,
}

async fn show(by: Reader<ReadSettings>, api: &Api) -> Result<Shown<SupportAddressView>, Problem> {
    let Reader { signed, permit } = &by;
    shown(&api.app, permit.rows(), signed.rows.revision(), permit.account())
}

async fn set(
    by: Writer<WriteSettings>,
    body: Json<'_, NewSupportAddress>,
) -> Result<Shown<SupportAddressView>, Problem> {
    let NewSupportAddress { email, language } = body.parse()?;
    let email = Email::parse(&email)?;
    let language = given(language.as_deref(), language_of)?;
    change(&by, LinkCommand::AskSupport { email, language }).await
}

async fn remove(by: Writer<WriteSettings>) -> Result<Shown<SupportAddressView>, Problem> {
    change(&by, LinkCommand::RemoveSupport).await
}

async fn change(by: &AnyWriter, command: LinkCommand) -> Result<Shown<SupportAddressView>, Problem> {
    let done = by.execute(Action::Link(command)).await?;
    shown(&by.app, &done.view, done.revision, by.account())
}

fn shown(
    app: &App,
    rows: &View,
    revision: u64,
    account: AccountId,
) -> Result<Shown<SupportAddressView>, Problem> {
    let pending = support::pending(rows, account, app.now(rows))?;
    let view = SupportAddressView {
        email: support::find(rows, account)?.map(EmailText::new),
        pending_expires_at: pending.as_ref().map(|link| Rfc3339::from(link.expires_at)),
        pending_email: pending.map(|link| link.email.to_string()),
    };
    Ok(Shown::new(revision, &view))
}
