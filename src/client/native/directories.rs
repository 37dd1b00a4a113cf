//! Directories: systems such as Entra ID or Okta that provision users and groups over SCIM.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

use super::{Account, Answer, ApiKey, Call, Changed, NewApiKey, Page, Read, ShownApiKey, Write};
use crate::path::Target;
use crate::wire;

/// The directories of an account. A directory is identified by ID or name.
#[derive(Clone, Debug)]
pub struct Directories(pub(super) Account);

/// A directory as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Directory {
    /// Its ID.
    pub id: Uuid,
    /// Its name.
    pub name: String,
    /// The base URL of SCIM.
    pub url: String,
    /// Email addresses in these domains count as verified.
    pub trusted_domains: Vec<String>,
    /// Whether the directory sets passwords.
    pub passwords: bool,
    /// Whether the directory writes the POSIX attributes and SSH keys of its users.
    #[serde(default)]
    pub posix_attributes: bool,
    /// The ID of the identity provider at which its users sign in.
    pub provider: Option<String>,
    /// When it last sent a request, to about a minute.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub last_request_at: Option<SystemTime>,
    /// When a request last failed.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub last_error_at: Option<SystemTime>,
    /// Why that request failed.
    pub last_error: Option<String>,
    /// When it was created.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it was last changed.
    #[serde(deserialize_with = "wire::time")]
    pub updated_at: SystemTime,
}

/// A new directory with its first key.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct DirectoryWithKey {
    /// The directory.
    #[serde(flatten)]
    pub directory: Directory,
    /// Its bearer token.
    #[serde(flatten)]
    pub key: ShownApiKey,
}

/// The settings of a new directory, or the changes to one. `None` keeps a field, or takes its default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct DirectorySettings {
    /// The name, unique among the service accounts. Required for a new directory.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Email addresses in these domains count as verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trusted_domains: Option<Vec<String>>,
    /// Whether the directory sets passwords.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passwords: Option<bool>,
    /// Whether the directory writes the POSIX attributes and SSH keys of its users.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub posix_attributes: Option<bool>,
    /// The ID of the identity provider at which its users sign in. `Some(None)` removes it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub provider: Option<Option<String>>,
}

impl DirectorySettings {
    /// Settings with only a name.
    pub fn named(name: impl Into<String>) -> Self {
        Self { name: Some(name.into()), ..Self::default() }
    }
}

/// Which directory manages a user or a group.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ManagedBy {
    /// The ID of the directory, if there is one.
    pub managed_by: Option<Uuid>,
}

impl Directories {
    /// Creates a directory with a first key, which only this response contains.
    pub fn create(&self, settings: &DirectorySettings) -> Call<Answer<DirectoryWithKey>, Write> {
        self.0.write(Method::POST, self.0.below("directories")).json(settings)
    }

    /// Shows a directory.
    pub fn get(&self, directory: impl Display) -> Call<Answer<Directory>, Read> {
        self.0.get(self.one(directory))
    }

    /// Lists all directories.
    pub fn list(&self) -> Call<Answer<Page<Directory>>, Read> {
        self.0.get(self.0.below("directories"))
    }

    /// Changes a directory.
    pub fn update(
        &self,
        directory: impl Display,
        changes: &DirectorySettings,
    ) -> Call<Answer<Directory>, Write> {
        self.0.write(Method::PATCH, self.one(directory)).json(changes)
    }

    /// Deletes a directory. Its users and groups stay, unmanaged.
    pub fn delete(&self, directory: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one(directory))
    }

    /// Lists the keys of a directory.
    pub fn keys(&self, directory: impl Display) -> Call<Answer<Page<ApiKey>>, Read> {
        self.0.get(self.one(directory).word("keys"))
    }

    /// Creates another key, which only this response contains.
    pub fn add_key(&self, directory: impl Display, new: &NewApiKey) -> Call<Answer<ShownApiKey>, Write> {
        self.0.write(Method::POST, self.one(directory).word("keys")).json(new)
    }

    /// Revokes a key.
    pub fn revoke_key(&self, directory: impl Display, key: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one(directory).word("keys").name(key))
    }

    /// Shows which directory manages a user.
    pub fn of_user(&self, user: impl Display) -> Call<Answer<ManagedBy>, Read> {
        self.0.get(self.0.below("users").name(user))
    }

    /// Shows which directory manages a group.
    pub fn of_group(&self, group: impl Display) -> Call<Answer<ManagedBy>, Read> {
        self.0.get(self.0.below("groups").name(group))
    }

    /// Hands a user to a directory, or with `None` takes the user back.
    pub fn assign_user(&self, user: impl Display, directory: Option<Uuid>) -> Call<Answer<Changed>, Write> {
        let target = self.0.below("users").name(user).word("managed-by");
        self.0.write(Method::PUT, target).json(&json!({"directory": directory}))
    }

    /// Hands a group to a directory, or with `None` takes the group back.
    pub fn assign_group(&self, group: impl Display, directory: Option<Uuid>) -> Call<Answer<Changed>, Write> {
        let target = self.0.below("groups").name(group).word("managed-by");
        self.0.write(Method::PUT, target).json(&json!({"directory": directory}))
    }

    fn one(&self, directory: impl Display) -> Target {
        self.0.below("directories").name(directory)
    }
}
