//! The support address that the emails of an account name.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::openid::language_of;
use super::{Answer, Api, Call, Operation, route};
use crate::app::permit::ReadSettings;
use crate::domain::mail::link::LinkCommand;
use crate::domain::mail::support;
use crate::domain::{AccountId, Action, Email};
use crate::names::given;
use crate::reply::{self, time};
use crate::signed::{Reader, WriteSettings, Writer, signed_command};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/mail/support", Reader<ReadSettings> => show)
            .read("getSupportAddress", "Shows the support address that emails name")
            .gives::<SupportAddressView>(),
        route!(PUT "/v1/accounts/{account}/mail/support", Writer<WriteSettings> => set)
            .write("setSupportAddress", "Sends a confirmation link to a new support address")
            .about(
                "Emails name the address only after somebody has used the link, which works once, for 24 hours. Until then, \
                 the previous address stays. An account can request 3 links in 15 minutes, and 10 a day.",
            )
            .takes::<NewSupportAddress>(json!({"email": "support@example.com"}))
            .gives::<SupportAddressView>()
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/mail/support", Writer<WriteSettings> => remove)
            .write("removeSupportAddress", "Removes the support address, and revokes a pending confirmation link")
            .gives::<SupportAddressView>(),
    ]
}

/// The contact that emails name in their footer, and templates with `{{support}}`.
#[derive(Serialize, ToSchema)]
#[schema(as = SupportAddress)]
struct SupportAddressView {
    /// The confirmed address. Missing if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    email: Option<String>,
    /// The address that has not been confirmed yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pending_email: Option<String>,
    /// When the link to `pending_email` expires.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, format = DateTime)]
    pending_expires_at: Option<String>,
}

/// A support address to confirm.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewSupportAddress {
    /// The address. It may contain letters, digits, and `. _ + -`.
    email: String,
    /// The language of the confirmation email. Default: the account's.
    language: Option<String>,
}

async fn show(api: &Api, _: &Call, by: &Reader<ReadSettings>) -> Answer {
    let Reader { signed, permit } = by;
    shown(api, permit.rows(), signed.rows.revision(), permit.account())
}

async fn set(api: &Api, call: &Call, by: &Writer<WriteSettings>) -> Answer {
    let NewSupportAddress { email, language } = call.json()?;
    let (email, language) = (Email::parse(&email)?, given(language.as_deref(), language_of)?);
    change(api, call, by, LinkCommand::AskSupport { email, language }).await
}

async fn remove(api: &Api, call: &Call, by: &Writer<WriteSettings>) -> Answer {
    change(api, call, by, LinkCommand::RemoveSupport).await
}

async fn change(api: &Api, call: &Call, by: &Writer<WriteSettings>, command: LinkCommand) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let done = api
        .app
        .execute(&signed_command(call, caller, request, None, Action::Link(command))?, request)
        .await?;
    shown(api, &done.view, done.revision, caller.account())
}

fn shown(api: &Api, rows: &View, revision: u64, account: AccountId) -> Answer {
    let pending = support::pending(rows, account, api.app.now(rows))?;
    let view = SupportAddressView {
        email: support::find(rows, account)?.map(String::from),
        pending_expires_at: pending.as_ref().map(|link| time(link.expires_at)),
        pending_email: pending.map(|link| link.email.to_string()),
    };
    Ok(reply::at(revision, StatusCode::OK, &view))
}
