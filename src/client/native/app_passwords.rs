//! App passwords, with which users bind to LDAP applications.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use super::{Account, Answer, Call, Page, Read, Write};
use crate::path::Target;
use crate::secret::Secret;
use crate::wire;

/// The app passwords of the users of an account.
#[derive(Clone, Debug)]
pub struct AppPasswords(pub(super) Account);

/// An app password, without its value.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AppPassword {
    /// The ID by which it is revoked.
    pub id: Uuid,
    /// The client ID of the application for which it works.
    pub client: String,
    /// What the user has called it.
    pub label: String,
    /// When it was created.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// For a user of an exclusive identity provider: when it stops working, unless the user signs in again.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub expires_at: Option<SystemTime>,
    /// Why it does not work now, such as `mfa_required`.
    #[serde(default)]
    pub paused_reason: Option<String>,
}

/// A new app password, with its value.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct CreatedAppPassword {
    /// What a list shows of it.
    #[serde(flatten)]
    pub app_password: AppPassword,
    /// The password, which cannot be shown again.
    pub password: Secret<String>,
}

impl AppPasswords {
    /// Lists the app passwords of a user.
    pub fn list(&self, user: impl Display) -> Call<Answer<Page<AppPassword>>, Read> {
        self.0.get(self.of_user(user))
    }

    /// Creates an app password of the signed-in user for one application.
    pub fn create(&self, client: &str, label: &str) -> Call<Answer<CreatedAppPassword>, Write> {
        self.0.write(Method::POST, self.of_user("me")).json(&json!({"client": client, "label": label}))
    }

    /// Revokes an app password.
    pub fn revoke(&self, user: impl Display, id: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.of_user(user).name(id))
    }

    fn of_user(&self, user: impl Display) -> Target {
        self.0.below("users").name(user).word("app-passwords")
    }
}
