//! Users of an account.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Account, Answer, Call, Pages, Read, Write};
use crate::secret::Secret;
use crate::wire;

/// The users of an account. A user is identified by id, name, e-mail address or `me`.
#[derive(Clone, Debug)]
pub struct Users(pub(super) Account);

/// A user as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct User {
    /// Its id.
    pub id: Uuid,
    /// Whether it is the root user of the account.
    pub is_root: bool,
    /// The name to sign in with.
    pub name: Option<String>,
    /// The e-mail address to sign in with.
    pub email: Option<String>,
    /// The first name, for display only.
    pub first_name: Option<String>,
    /// The last name, for display only.
    pub last_name: Option<String>,
    /// Whether it may sign in.
    pub status: UserStatus,
    /// When it was made.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it was changed last.
    #[serde(deserialize_with = "wire::time")]
    pub updated_at: SystemTime,
    /// Whether the user or an administrator has confirmed the e-mail address.
    #[serde(default)]
    pub email_verified: bool,
    /// Whether the user has an authenticator app, a passkey or a security key.
    #[serde(default)]
    pub has_second_factor: bool,
    /// When the user will be deleted. Enabling the user cancels the deletion.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub deletion_due_at: Option<SystemTime>,
}

/// Whether a user may sign in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UserStatus {
    /// The user may sign in.
    Active,
    /// The user may not sign in until it is enabled.
    Disabled,
    /// The user was deleted.
    Deleted,
    /// A state of a later version.
    #[serde(other)]
    Unknown,
}

/// A new user with a name, an e-mail address or both, each unique in the account.
#[derive(Clone, Debug, Serialize)]
pub struct NewUser {
    /// The name to sign in with.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The e-mail address to sign in with.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// The first name, for display only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_name: Option<String>,
    /// The last name, for display only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_name: Option<String>,
    /// Its password.
    #[serde(serialize_with = "wire::exposed")]
    pub password: Secret<String>,
    /// The roles. Only the root user may name roles that do not exist yet.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub roles: Vec<String>,
}

impl NewUser {
    /// A user with a name.
    pub fn named(name: impl Into<String>, password: impl Into<String>) -> Self {
        Self { name: Some(name.into()), ..Self::new(password) }
    }

    /// A user with an e-mail address.
    pub fn with_email(email: impl Into<String>, password: impl Into<String>) -> Self {
        Self { email: Some(email.into()), ..Self::new(password) }
    }

    /// Adds a role.
    #[must_use]
    pub fn role(mut self, role: impl Into<String>) -> Self {
        self.roles.push(role.into());
        self
    }

    fn new(password: impl Into<String>) -> Self {
        Self {
            name: None,
            email: None,
            first_name: None,
            last_name: None,
            password: Secret::new(password.into()),
            roles: Vec::new(),
        }
    }
}

/// Changes to a user; an empty first or last name removes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct UserChanges {
    /// The new name to sign in with.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The new e-mail address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// The new first name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_name: Option<String>,
    /// The new last name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_name: Option<String>,
}

/// The language of a user's emails and hosted pages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UserLanguage {
    /// A BCP 47 tag, such as `de`; `None` if the user has no language.
    #[serde(default)]
    pub language: Option<String>,
}

/// The ID that a user had at a previous provider.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct UserLegacyId {
    /// `None` unless the user was imported with one.
    #[serde(default)]
    pub legacy_id: Option<String>,
}

/// A user in a list that includes attributes.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct UserWithAttributes {
    /// The user.
    #[serde(flatten)]
    pub user: User,
    /// The attributes by their names.
    #[serde(default)]
    pub attributes: serde_json::Map<String, serde_json::Value>,
}

#[derive(Serialize)]
struct NewPassword {
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "wire::exposed_if_any")]
    current_password: Option<Secret<String>>,
    #[serde(serialize_with = "wire::exposed")]
    new_password: Secret<String>,
}

impl Users {
    /// Makes a user.
    pub fn create(&self, new: &NewUser) -> Call<Answer<User>, Write> {
        self.0.write(Method::POST, self.0.below("users")).json(new)
    }

    /// Shows a user.
    pub fn get(&self, user: impl Display) -> Call<Answer<User>, Read> {
        self.0.get(self.0.below("users").name(user))
    }

    /// Lists the users.
    pub fn list(&self) -> Pages<User> {
        Pages::new(&self.0, self.0.below("users"))
    }

    /// Lists the users with their attributes. With a filter, such as `department=Sales`, pages before the last one can be
    /// incomplete or empty.
    pub fn with_attributes(&self, filter: Option<&str>) -> Pages<UserWithAttributes> {
        Pages::new(
            &self.0,
            self.0.below("users").query("with_attributes", Some(true)).query("attribute", filter),
        )
    }

    /// Lists the users without an authenticator app, passkey or security key. Pages before the last one can be
    /// incomplete or empty.
    pub fn without_second_factor(&self) -> Pages<User> {
        Pages::new(&self.0, self.0.below("users").query("second_factor", Some("none")))
    }

    /// Lists the disabled users who have never signed in, such as registered users who wait for approval. Pages before
    /// the last one can be incomplete or empty.
    pub fn waiting(&self) -> Pages<User> {
        Pages::new(&self.0, self.0.below("users").query("status", Some("waiting")))
    }

    /// Changes a user.
    pub fn update(&self, user: impl Display, changes: &UserChanges) -> Call<Answer<User>, Write> {
        self.0.write(Method::PATCH, self.0.below("users").name(user)).json(changes)
    }

    /// Shows the language of a user.
    pub fn language(&self, user: impl Display) -> Call<Answer<UserLanguage>, Read> {
        self.0.get(self.0.below("users").name(user))
    }

    /// Shows the ID that a user had at a previous provider.
    pub fn legacy_id(&self, user: impl Display) -> Call<Answer<UserLegacyId>, Read> {
        self.0.get(self.0.below("users").name(user))
    }

    /// Sets the language of a user, or removes it.
    pub fn set_language(
        &self,
        user: impl Display,
        language: Option<&str>,
    ) -> Call<Answer<UserLanguage>, Write> {
        let body = UserLanguage { language: language.map(str::to_owned) };
        self.0.write(Method::PATCH, self.0.below("users").name(user)).json(&body)
    }

    /// Deletes a user and ends its sessions. The name and the e-mail address become available.
    pub fn delete(&self, user: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.0.below("users").name(user))
    }

    /// Sets another password for a user, and ends the user's other sessions.
    pub fn set_password(&self, user: impl Display, new: impl Into<String>) -> Call<Answer<()>, Write> {
        self.password(user, None, new.into())
    }

    /// Changes the caller's own password, which requires the current one. Ends the caller's other sessions.
    pub fn change_password(
        &self,
        current: impl Into<String>,
        new: impl Into<String>,
    ) -> Call<Answer<()>, Write> {
        self.password("me", Some(Secret::new(current.into())), new.into())
    }

    /// Disables a user, and ends its sessions in Conclave.
    ///
    /// Tokens that are verified offline stay valid until they expire. An application keeps its own sessions and its account of
    /// the user, unless back-channel logout or provisioning reaches it.
    pub fn disable(&self, user: impl Display) -> Call<Answer<User>, Write> {
        self.0.write(Method::POST, self.0.below("users").name(user).word("disable"))
    }

    /// Enables a disabled user.
    pub fn enable(&self, user: impl Display) -> Call<Answer<User>, Write> {
        self.0.write(Method::POST, self.0.below("users").name(user).word("enable"))
    }

    /// Disables a user now, and deletes the user after 7 days.
    pub fn schedule_deletion(&self, user: impl Display) -> Call<Answer<User>, Write> {
        self.0.write(Method::PUT, self.0.below("users").name(user).word("deletion"))
    }

    /// Restores a user whose deletion is scheduled. A user who was disabled before stays disabled.
    pub fn restore(&self, user: impl Display) -> Call<Answer<User>, Write> {
        self.0.write(Method::DELETE, self.0.below("users").name(user).word("deletion"))
    }

    fn password(
        &self,
        user: impl Display,
        current_password: Option<Secret<String>>,
        new: String,
    ) -> Call<Answer<()>, Write> {
        let body = NewPassword { current_password, new_password: Secret::new(new) };
        self.0.command(Method::PUT, self.0.below("users").name(user).word("password")).json(&body)
    }
}
