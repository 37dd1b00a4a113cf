//! Recovers a user after a takeover.

use std::fmt::Display;

use reqwest::Method;
use serde::{Deserialize, Serialize};

use super::{Answer, Call, Users, Write};
use crate::secret::Secret;

/// How the owner gets back in. By default, the address stays, and gets a link to choose a password.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct UserRecovery {
    /// The owner's email address. Required if the user entered the current one, even if it is the same.
    pub email: Option<String>,
    /// A new password, instead of the link.
    pub password: Option<Secret<String>>,
}

/// What a recovery has done, and what is left to do.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct RecoveredUser {
    /// What the user had just before.
    pub revoked: RevokedCredentials,
    /// `set`, `link_sent`, `missing`, `in_directory` or `at_provider`.
    pub password_state: String,
    /// What the administrator still has to do, in this order.
    pub next_steps: Vec<RecoveryStep>,
}

/// The numbers of revoked credentials.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct RevokedCredentials {
    /// Sessions, with their tokens.
    pub sessions: u64,
    /// MFA factors, not counting recovery codes.
    pub factors: u64,
    /// Identities at identity providers.
    pub identities: u64,
    /// App passwords.
    pub app_passwords: u64,
    /// Remembered browsers.
    pub devices: u64,
    /// Consents to applications.
    pub consents: u64,
}

/// Something that a recovery cannot do itself.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct RecoveryStep {
    /// A stable code for programs, such as `create_password_link`.
    pub code: String,
    /// One sentence for people.
    pub message: String,
}

#[derive(Serialize)]
struct Body<'b> {
    #[serde(skip_serializing_if = "Option::is_none")]
    email: Option<&'b str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    password: Option<&'b str>,
}

impl UserRecovery {
    /// Names the owner's email address.
    #[must_use]
    pub fn with_email(self, email: impl Into<String>) -> Self {
        Self { email: Some(email.into()), ..self }
    }

    /// Sets a new password.
    #[must_use]
    pub fn with_password(self, password: impl Into<String>) -> Self {
        Self { password: Some(Secret::new(password.into())), ..self }
    }
}

impl Users {
    /// Revokes all credentials of another user: password, sessions, factors, identities, app passwords and links.
    pub fn recover(&self, user: impl Display, recovery: &UserRecovery) -> Call<Answer<RecoveredUser>, Write> {
        let password = recovery.password.as_ref().map(|password| password.expose().as_str());
        let body = Body { email: recovery.email.as_deref(), password };
        self.0.write(Method::POST, self.0.below("users").name(user).word("recover")).json(&body)
    }
}
