//! Service accounts and their API keys.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Account, Answer, Call, Page, Pages, Read, Write};
use crate::secret::Secret;
use crate::wire;

/// The service accounts of an account. A service account is identified by id, name or `me`.
#[derive(Clone, Debug)]
pub struct ServiceAccounts(pub(super) Account);

/// A service account as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ServiceAccount {
    /// Its id.
    pub id: Uuid,
    /// Its name.
    pub name: String,
    /// Whether it may sign in.
    pub status: ServiceStatus,
    /// When it was made.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it was changed last.
    #[serde(deserialize_with = "wire::time")]
    pub updated_at: SystemTime,
}

/// Whether a service account may sign in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ServiceStatus {
    /// It may sign in.
    Active,
    /// It may not sign in until it is enabled.
    Disabled,
    /// A state of a later version.
    #[serde(other)]
    Unknown,
}

/// A service account to be made.
#[derive(Clone, Debug, Serialize)]
pub struct NewServiceAccount {
    /// Its name, unique among the service accounts of the account.
    pub name: String,
    /// Its roles.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub roles: Vec<String>,
    /// The format of its first API key.
    pub key_form: KeyForm,
}

impl NewServiceAccount {
    /// A service account with an API key in the default format.
    pub fn named(name: impl Into<String>) -> Self {
        Self { name: name.into(), roles: Vec::new(), key_form: KeyForm::Prefixed }
    }

    /// Adds a role.
    #[must_use]
    pub fn role(mut self, role: impl Into<String>) -> Self {
        self.roles.push(role.into());
        self
    }
}

/// The format of an API key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum KeyForm {
    /// `cak_…`, which secret scanners find.
    #[default]
    Prefixed,
    /// A UUID, for clients that expect one, such as those of KatamariIAM.
    Uuid,
}

/// A new API key, which cannot be shown again.
#[derive(Clone, Debug, Deserialize)]
pub struct ShownApiKey {
    /// The id of the key.
    pub key_id: Uuid,
    /// The key itself.
    pub api_key: Secret<String>,
}

/// A new service account with its first API key.
#[derive(Clone, Debug, Deserialize)]
pub struct ServiceAccountWithKey {
    /// The service account.
    #[serde(flatten)]
    pub service: ServiceAccount,
    /// Its key.
    #[serde(flatten)]
    pub key: ShownApiKey,
}

/// An API key in a list, without the key itself.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ApiKey {
    /// The id of the key.
    pub id: Uuid,
    /// The label.
    pub label: Option<String>,
    /// Whether the key is valid.
    pub status: ApiKeyStatus,
    /// When it was made.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// The expiry.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
}

/// Whether an API key is valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ApiKeyStatus {
    /// The key is valid.
    Active,
    /// The key has expired.
    Expired,
    /// It was revoked.
    Revoked,
    /// A state of a later version.
    #[serde(other)]
    Unknown,
}

/// An API key to be made.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NewApiKey {
    /// The label.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// The lifetime in seconds, at most the cluster's lifetime of API keys.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_in: Option<u64>,
}

impl ServiceAccounts {
    /// Creates a service account with a first API key, which only this answer contains.
    pub fn create(&self, new: &NewServiceAccount) -> Call<Answer<ServiceAccountWithKey>, Write> {
        self.0.write(Method::POST, self.0.below("service-accounts")).json(new)
    }

    /// Shows a service account.
    pub fn get(&self, service: impl Display) -> Call<Answer<ServiceAccount>, Read> {
        self.0.get(self.0.below("service-accounts").name(service))
    }

    /// Lists the service accounts.
    pub fn list(&self) -> Pages<ServiceAccount> {
        Pages::new(&self.0, self.0.below("service-accounts"))
    }

    /// Deletes a service account, its keys and sessions.
    pub fn delete(&self, service: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.0.below("service-accounts").name(service))
    }

    /// Disables a service account.
    pub fn disable(&self, service: impl Display) -> Call<Answer<ServiceAccount>, Write> {
        let target = self.0.below("service-accounts").name(service).word("disable");
        self.0.write(Method::POST, target)
    }

    /// Enables a disabled service account.
    pub fn enable(&self, service: impl Display) -> Call<Answer<ServiceAccount>, Write> {
        let target = self.0.below("service-accounts").name(service).word("enable");
        self.0.write(Method::POST, target)
    }

    /// Lists the API keys of a service account.
    pub fn keys(&self, service: impl Display) -> Call<Answer<Page<ApiKey>>, Read> {
        self.0.get(self.0.below("service-accounts").name(service).word("keys"))
    }

    /// Creates another API key, which only this answer contains.
    pub fn create_key(&self, service: impl Display, new: &NewApiKey) -> Call<Answer<ShownApiKey>, Write> {
        let target = self.0.below("service-accounts").name(service).word("keys");
        self.0.write(Method::POST, target).json(new)
    }

    /// Revokes an API key, and ends the sessions that it opened.
    pub fn revoke_key(&self, service: impl Display, key: impl Display) -> Call<Answer<()>, Write> {
        let target = self.0.below("service-accounts").name(service).word("keys").name(key);
        self.0.command(Method::DELETE, target)
    }
}
