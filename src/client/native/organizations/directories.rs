//! The SCIM clients of an organization.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use super::Organizations;
use crate::native::{Answer, ApiKey, Call, NewApiKey, Page, Read, ShownApiKey, Write};
use crate::path::Target;
use crate::wire;

/// A system that provisions the members and groups of an organization over SCIM.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct OrganizationDirectory {
    /// Its ID.
    pub id: Uuid,
    /// Its name.
    pub name: String,
    /// The base URL of SCIM.
    pub url: String,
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
}

/// A new directory of an organization with its first key.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct OrganizationDirectoryWithKey {
    /// The directory.
    #[serde(flatten)]
    pub directory: OrganizationDirectory,
    /// Its bearer token.
    #[serde(flatten)]
    pub key: ShownApiKey,
}

impl Organizations {
    /// Creates a directory with a first key, which only this response contains.
    pub fn create_directory(
        &self,
        organization: impl Display,
        name: &str,
    ) -> Call<Answer<OrganizationDirectoryWithKey>, Write> {
        self.0.write(Method::POST, self.one(organization).word("directories")).json(&json!({"name": name}))
    }

    /// Shows a directory, by ID or name.
    pub fn directory(
        &self,
        organization: impl Display,
        directory: impl Display,
    ) -> Call<Answer<OrganizationDirectory>, Read> {
        self.0.get(self.one_directory(organization, directory))
    }

    /// Lists all directories.
    pub fn directories(&self, organization: impl Display) -> Call<Answer<Page<OrganizationDirectory>>, Read> {
        self.0.get(self.one(organization).word("directories"))
    }

    /// Deletes a directory and its keys. The members stay.
    pub fn delete_directory(
        &self,
        organization: impl Display,
        directory: impl Display,
    ) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one_directory(organization, directory))
    }

    /// Lists the keys of a directory.
    pub fn directory_keys(
        &self,
        organization: impl Display,
        directory: impl Display,
    ) -> Call<Answer<Page<ApiKey>>, Read> {
        self.0.get(self.one_directory(organization, directory).word("keys"))
    }

    /// Creates another key, which only this response contains.
    pub fn add_directory_key(
        &self,
        organization: impl Display,
        directory: impl Display,
        new: &NewApiKey,
    ) -> Call<Answer<ShownApiKey>, Write> {
        self.0.write(Method::POST, self.one_directory(organization, directory).word("keys")).json(new)
    }

    /// Revokes a key.
    pub fn revoke_directory_key(
        &self,
        organization: impl Display,
        directory: impl Display,
        key: impl Display,
    ) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one_directory(organization, directory).word("keys").name(key))
    }

    fn one_directory(&self, organization: impl Display, directory: impl Display) -> Target {
        self.one(organization).word("directories").name(directory)
    }
}
