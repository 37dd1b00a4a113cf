//! API keys of users.

use reqwest::Method;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::wire::data;
use super::{AuthClient, Call, Read, Target, Write, at};
use crate::secret::Secret;
use crate::wire::exposed;

/// An API key to be made.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NewApiKey {
    /// The label.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// The expiry (RFC 3339), at most 365 days from now.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<String>,
}

/// A new API key, which cannot be shown again.
#[derive(Clone, Debug, Deserialize)]
pub struct ShownApiKey {
    /// The key itself, `rak_…`.
    pub api_key: Secret<String>,
    /// The id of the key.
    pub key_id: Uuid,
    /// The user of the key.
    pub user: String,
    /// The label.
    pub label: Option<String>,
    /// The first characters of the key.
    pub key_prefix: String,
    /// When it was made.
    pub created: String,
    /// The expiry; `None` means that the key does not expire.
    pub expires_at: Option<String>,
}

/// An API key in a list.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ApiKeyEntry {
    /// The id of the key.
    pub key_id: Uuid,
    /// The first characters of the key.
    pub key_prefix: String,
    /// The label.
    pub label: Option<String>,
    /// Whether the key is valid.
    pub is_active: bool,
    /// When it was made.
    pub created: String,
    /// When it was revoked.
    pub revoked_at: Option<String>,
    /// The expiry.
    pub expires_at: Option<String>,
    /// When it was used last.
    pub last_used_at: Option<String>,
}

/// The API keys of a user.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ApiKeys {
    /// The number of keys.
    pub count: u64,
    /// The keys.
    pub keys: Vec<ApiKeyEntry>,
}

/// The result of revoking a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub struct Revoked {
    /// Whether the key is revoked now.
    pub revoked: bool,
    /// Whether it was revoked before.
    #[serde(default)]
    pub already_revoked: bool,
}

/// The result of checking an API key.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ApiKeyCheck {
    /// Whether the key is valid.
    pub valid: bool,
    /// Why the key is invalid: `unknown_key`, `revoked` or `expired`.
    pub reason: Option<String>,
    /// The user of the key.
    pub user: Option<String>,
    /// The id of the key.
    pub key_id: Option<Uuid>,
    /// The label.
    pub label: Option<String>,
    /// The expiry.
    pub expires_at: Option<String>,
    /// Whether its user has the requested permission.
    pub has_permission: Option<bool>,
}

#[derive(Serialize)]
struct Expiry<'e> {
    expires_at: &'e str,
}

#[derive(Serialize)]
struct Shown<'s> {
    #[serde(serialize_with = "exposed")]
    api_key: Secret<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    permission: Option<&'s str>,
}

impl AuthClient {
    /// Creates an API key for a user. Only this answer contains the key, so the call is not repeated if its outcome is
    /// unknown.
    pub fn create_api_key(&self, user: &str, new: &NewApiKey) -> Call<ShownApiKey, Write> {
        self.write(Method::POST, at("/api/apikeys/user", [user]), data).only_if_not_done().json(new)
    }

    /// Lists the API keys of a user.
    pub fn list_api_keys(&self, user: &str) -> Call<ApiKeys, Read> {
        self.get(at("/api/apikeys/user", [user]), data)
    }

    /// Sets an earlier expiry for an API key.
    pub fn set_api_key_expiry(&self, user: &str, key_id: Uuid, expires_at: &str) -> Call<ApiKeyEntry, Write> {
        let target = at("/api/apikeys/user", [user]).name(key_id);
        self.write(Method::PATCH, target, data).json(&Expiry { expires_at })
    }

    /// Revokes an API key.
    pub fn revoke_api_key(&self, user: &str, key_id: Uuid) -> Call<Revoked, Write> {
        self.write(Method::DELETE, at("/api/apikeys/user", [user]).name(key_id), data)
    }

    /// Checks whether an API key is valid, and returns its user.
    pub fn validate_api_key(&self, api_key: impl Into<Secret<String>>) -> Call<ApiKeyCheck, Read> {
        let body = Shown { api_key: api_key.into(), permission: None };
        self.query(Target::new("/api/apikeys/validate"), data).json(&body)
    }

    /// As [`AuthClient::validate_api_key`], and checks whether its user has a permission.
    pub fn check_api_key_permission(
        &self,
        api_key: impl Into<Secret<String>>,
        permission: &str,
    ) -> Call<ApiKeyCheck, Read> {
        let body = Shown { api_key: api_key.into(), permission: Some(permission) };
        self.query(Target::new("/api/apikeys/check_permission"), data).json(&body)
    }
}
