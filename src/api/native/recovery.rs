//! Recovers a user after a takeover.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Operation, PASSWORDS, route};
use crate::app::passwords::WantedPassword;
use crate::app::recovery::{Credentials, NextStep, PasswordState, Recovered};
use crate::domain::Email;
use crate::fields::{EmailText, PasswordText};
use crate::handler::{OptionalJson, Shown};
use crate::http::problem::Problem;
use crate::names::given;
use crate::signed::{WriteUsers, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(POST "/v1/accounts/{account}/users/{user}/recover" => recover, user)
            .write("recoverUser", "Recovers a user after a takeover: revokes all credentials")
            .about(
                "Revokes the password, sessions, tokens, MFA factors, identities, app passwords, remembered browsers, \
                 consents and email links. It also ends a lockout, and a deletion that the user has requested. Without \
                 `password`, the owner gets a link by email, if one can be sent. You must have all permissions of the \
                 user. For yourself, ask another administrator.",
            )
            .example(json!({"email": "dev@example.com"}))
            .refuses(&[409]),
    ]
}

/// How the owner gets back in.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct UserRecovery {
    /// The owner's email address. Required if the user entered the current one, even if it is the same.
    email: Option<EmailText>,
    /// A new password, which must satisfy the password policy.
    password: Option<PasswordText>,
}

/// What a recovery has done, and what is left to do.
#[derive(Serialize, ToSchema)]
struct RecoveredUser {
    /// What the user had just before.
    revoked: RevokedCredentials,
    /// `set`: the password of the request. `link_sent`: an email lets the owner choose one. `missing`: the user has none,
    /// and no email was sent. `in_directory`: an LDAP directory has it. `at_provider`: the user signs in only at an
    /// identity provider that enforces SSO.
    password_state: &'static str,
    /// What you still have to do, in this order.
    next_steps: Vec<RecoveryStep>,
}

/// The numbers of revoked credentials.
#[derive(Serialize, ToSchema)]
struct RevokedCredentials {
    /// Sessions, with their tokens.
    sessions: usize,
    /// MFA factors, not counting recovery codes.
    factors: usize,
    /// Identities at identity providers.
    identities: usize,
    /// Passwords for LDAP applications.
    app_passwords: usize,
    /// Remembered browsers.
    devices: usize,
    /// Consents to applications.
    consents: usize,
}

/// Something that a recovery cannot do itself.
#[derive(Serialize, ToSchema)]
struct RecoveryStep {
    /// `reset_directory_password`, `secure_provider_accounts`, `enable_user`, `create_password_link`, `set_password` or
    /// `review_audit_log`.
    code: &'static str,
    /// A human-readable message.
    message: &'static str,
}

impl From<Recovered> for RecoveredUser {
    fn from(recovered: Recovered) -> Self {
        let Credentials { sessions, factors, identities, app_passwords, devices, consents } =
            recovered.revoked;
        let view = |step: NextStep| RecoveryStep { code: step.code(), message: step.message() };
        Self {
            revoked: RevokedCredentials { sessions, factors, identities, app_passwords, devices, consents },
            password_state: match recovered.password_state {
                PasswordState::Set => "set",
                PasswordState::LinkSent => "link_sent",
                PasswordState::Missing => "missing",
                PasswordState::InDirectory => "in_directory",
                PasswordState::AtProvider => "at_provider",
            },
            next_steps: recovered.next_steps.into_iter().map(view).collect(),
        }
    }
}

async fn recover(
    by: Writer<WriteUsers>,
    text: &str,
    body: OptionalJson<'_, UserRecovery>,
) -> Result<Shown<RecoveredUser>, Problem> {
    let body = body.parse()?;
    let email = given(body.email.as_deref(), Email::parse)?;
    let password = body.password.map(|text| WantedPassword::parse(text.into(), PASSWORDS)).transpose()?;
    // Rejects `If-Match`: the user's ETag does not cover the credentials.
    by.expect_revision(None)?;
    let user = super::factors::named(&by, text).await?;

    let recovered = by.app.recover_user(&by.caller, user, email, password, &by.request).await?;
    Ok(Shown::new(recovered.revision, &RecoveredUser::from(recovered)))
}
