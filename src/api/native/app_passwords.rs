//! The app passwords of a user, for applications that bind over LDAP.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Api, Operation, find_user, route};
use crate::app::permit::ReadUsers;
use crate::call::bad_id;
use crate::domain::access_policy::{Unmet, Violation};
use crate::domain::credential::{Basis, Lapse};
use crate::domain::ldap::LdapCommand;
use crate::domain::ldap::app_password::{self, AppPassword};
use crate::domain::openid::access::Denial;
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::client::{self, ClientId};
use crate::domain::{AccountId, Action, Label, Principal, Read, Rejection, Timestamp, UserId};
use crate::fields::{LabelText, Rfc3339, UuidText};
use crate::handler::{Issued, Json, Listed, NoContent};
use crate::http::problem::Problem;
use crate::signed::{OrOwn, ReaderOf, WriteUsers, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/app-passwords" => list)
            .read("listAppPasswords", "Lists the app passwords of a user"),
        route!(POST "/v1/accounts/{account}/users/{user}/app-passwords" => create, user)
            .write("createAppPassword", "Creates an app password")
            .about(
                "It lets the user bind to one LDAP application without MFA. Only the user can create one, in a session \
                 with the `assurance` that the application requires. A user has at most 20.",
            )
            .example(json!({"client": "mail", "label": "Phone"}))
            .refuses(&[422]),
        route!(DELETE "/v1/accounts/{account}/users/{user}/app-passwords/{app_password}" => revoke, user, app_password)
            .write("revokeAppPassword", "Revokes an app password")
            .about("The next operation of each connection that has bound with it is rejected."),
    ]
}

/// An app password, without its value.
#[derive(Serialize, ToSchema)]
#[schema(as = AppPassword)]
pub(crate) struct AppPasswordView {
    /// The app password's ID, by which it is revoked.
    id: UuidText,
    /// The client ID of the application for which it works.
    client: String,
    /// What the user has called it.
    label: String,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// For a user of an identity provider that enforces SSO: when it stops working, unless the user signs in again (RFC 3339).
    #[schema(required)]
    expires_at: Option<Rfc3339>,
    /// Why it does not work now: `mfa_required` (it was created without MFA, which the user needs by now),
    /// `assurance_too_low` (for the application), `access_denied`, `application_disabled` or `provider_sign_in_required`. It works
    /// again when the reason ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    paused_reason: Option<&'static str>,
}

/// Why an app password does not work now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pause {
    MfaRequired,
    /// The application requires this assurance.
    AssuranceTooLow(Assurance),
    AccessDenied,
    ApplicationDisabled,
    ProviderSignInRequired,
}

/// A new app password, with its value.
#[derive(Serialize, ToSchema)]
struct CreatedAppPassword<'p> {
    #[serde(flatten)]
    view: AppPasswordView,
    /// The password. It cannot be shown again.
    password: &'p str,
}

/// An app password to create.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewAppPassword {
    /// The client ID of an application with `ldap` that admits the user.
    client: String,
    /// A name for it, such as that of the device.
    label: LabelText,
}

impl Pause {
    pub fn of(
        rows: &dyn Read,
        account: AccountId,
        user: UserId,
        password: &AppPassword,
        now: Timestamp,
    ) -> Result<Option<Self>, Rejection> {
        if !client::find(rows, account, &password.client)?.is_some_and(|row| row.value.is_enabled) {
            return Ok(Some(Self::ApplicationDisabled));
        }

        let lapse = Basis::of_app_password(rows, account, user, password)?.lapse(rows, account, now)?;
        Ok(lapse.map(|lapse| match lapse {
            Lapse::NeedsMfa => Self::MfaRequired,
            Lapse::NeedsProvider => Self::ProviderSignInRequired,
            Lapse::Denied(
                Denial::Assurance(_, required)
                | Denial::Policy(_, Violation { unmet: Unmet::Assurance(required), .. }),
            ) => Self::AssuranceTooLow(required),
            Lapse::Denied(Denial::NotAdmitted(_) | Denial::Organization(..) | Denial::Policy(..))
            | Lapse::Ended
            | Lapse::TenantRemoved
            | Lapse::ClaimLost
            | Lapse::ClientChanged => Self::AccessDenied,
        }))
    }

    const fn code(self) -> &'static str {
        match self {
            Self::MfaRequired => "mfa_required",
            Self::AssuranceTooLow(_) => "assurance_too_low",
            Self::AccessDenied => "access_denied",
            Self::ApplicationDisabled => "application_disabled",
            Self::ProviderSignInRequired => "provider_sign_in_required",
        }
    }
}

impl AppPasswordView {
    pub(crate) fn all_of(
        rows: &dyn Read,
        account: AccountId,
        user: UserId,
        now: Timestamp,
    ) -> Result<Vec<Self>, Rejection> {
        let expiry = app_password::expiry(rows, account, user)?;
        let view = |one: &AppPassword| Ok(Self::new(one, expiry, Pause::of(rows, account, user, one, now)?));
        app_password::list(rows, account, user)?.iter().map(view).collect()
    }

    fn new(password: &AppPassword, expiry: Option<Timestamp>, pause: Option<Pause>) -> Self {
        Self {
            id: UuidText::new(password.id),
            client: password.client.to_string(),
            label: password.label.to_string(),
            created_at: Rfc3339::from(password.created_at),
            expires_at: expiry.map(Rfc3339::from),
            paused_reason: pause.map(Pause::code),
        }
    }
}

async fn list(by: ReaderOf<ReadUsers>, api: &Api) -> Result<Listed<AppPasswordView>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let Principal::User(user) = about else { return Err(bad_id()) };
    let items = AppPasswordView::all_of(permit.rows(), permit.account(), *user, api.app.now(&signed.rows))?;
    Ok(Listed::whole(signed.rows.revision(), items))
}

async fn create(
    by: Writer<OrOwn<WriteUsers>>,
    user: &str,
    body: Json<'_, NewAppPassword>,
) -> Result<Issued<CreatedAppPassword<'static>>, Problem> {
    let NewAppPassword { client, label } = body.parse()?;
    let account = by.account();
    let user = find_user(&by.read_rows().await?, &by.caller, user)?;
    let client = ClientId::parse(&client).map_err(|_| Rejection::invalid("client", "must be a client ID"))?;
    let label = Label::parse(label.trim()).map_err(|_| {
        Rejection::invalid("label", "must have at most 200 characters and no control characters")
    })?;

    let (minted, done) = by.app.create_app_password(&by.caller, user, (client, label), &by.request).await?;

    let stored = app_password::find(&done.view, account, user, minted.id)?.ok_or_else(bad_id)?;
    let pause = Pause::of(&done.view, account, user, &stored, by.app.now(&done.view))?;
    let view = AppPasswordView::new(&stored, app_password::expiry(&done.view, account, user)?, pause);
    Ok(Issued::new(done.revision, &CreatedAppPassword { view, password: minted.password.expose() }))
}

async fn revoke(by: Writer<OrOwn<WriteUsers>>, user: &str, id: &str) -> Result<NoContent, Problem> {
    let rows = by.read_rows().await?;
    let action = revocation(&rows, by.account(), find_user(&rows, &by.caller, user)?, id)?;
    Ok(NoContent(by.execute(action).await?.revision))
}

/// The action that revokes the user's app password with this ID.
pub fn revocation(rows: &dyn Read, account: AccountId, user: UserId, id: &str) -> Result<Action, Problem> {
    let id = id.parse().map_err(|_| bad_id())?;
    let client = app_password::find(rows, account, user, id)?.ok_or_else(bad_id)?.client;
    Ok(Action::Ldap(LdapCommand::RevokeAppPassword { user, client, id }))
}
