//! Tenant creation tokens, which are valid only for [`Client::create_account`].

use std::time::{Duration, SystemTime};

use reqwest::Method;
use serde::Deserialize;
use uuid::Uuid;

use super::{Answer, Call, Client, Read, Write};
use crate::call::{answer, nothing};
use crate::path::Target;
use crate::proof::Proof;
use crate::secret::Secret;
use crate::wire;

/// A new tenant creation token.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct CreatedTenantToken {
    /// The ID by which it is revoked.
    pub id: Uuid,
    /// The token, which is shown only once.
    pub token: Secret<String>,
    /// When it expires.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
}

/// The tenant creation tokens of a cluster.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct TenantTokens {
    /// All that are not revoked, oldest first.
    pub tokens: Vec<TenantToken>,
}

/// A tenant creation token, without its secret.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct TenantToken {
    /// The ID by which it is revoked.
    pub id: Uuid,
    /// Its name in lists and in the audit log.
    pub name: String,
    /// `active` or `expired`.
    pub state: String,
    /// The operator who created it in the console.
    pub created_by: Option<Uuid>,
    /// When it was created.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it expires.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
    /// How many accounts it can create in all; `None` without a quota.
    #[serde(default)]
    pub max_accounts: Option<u32>,
    /// How many accounts count against the quota.
    #[serde(default)]
    pub accounts_created: u32,
}

impl Client {
    /// Lists the tenant creation tokens.
    pub fn tenant_tokens(
        &self,
        operator_token: impl Into<Secret<String>>,
    ) -> Call<Answer<TenantTokens>, Read> {
        Call::reading(self, &Proof::Token(operator_token.into()), Method::GET, Target::new(PATH), answer)
    }

    /// Creates a tenant creation token, for at most 366 days.
    pub fn create_tenant_token(
        &self,
        operator_token: impl Into<Secret<String>>,
        name: &str,
        lifetime: Duration,
    ) -> Call<Answer<CreatedTenantToken>, Write> {
        let body = serde_json::json!({"name": name, "expires_in_s": lifetime.as_secs()});
        Call::writing(self, &Proof::Token(operator_token.into()), Method::POST, Target::new(PATH), answer)
            .json(&body)
    }

    /// Sets how many accounts a tenant creation token can create in all. `None` removes the quota.
    pub fn set_tenant_token_quota(
        &self,
        operator_token: impl Into<Secret<String>>,
        id: Uuid,
        max_accounts: Option<u32>,
    ) -> Call<Answer<TenantToken>, Write> {
        let target = Target::new(PATH).name(id);
        Call::writing(self, &Proof::Token(operator_token.into()), Method::PATCH, target, answer)
            .json(&serde_json::json!({"max_accounts": max_accounts}))
    }

    /// Revokes a tenant creation token.
    pub fn revoke_tenant_token(
        &self,
        operator_token: impl Into<Secret<String>>,
        id: Uuid,
    ) -> Call<Answer<()>, Write> {
        let target = Target::new(PATH).name(id);
        Call::writing(self, &Proof::Token(operator_token.into()), Method::DELETE, target, nothing)
    }
}

const PATH: &str = "/v1/cluster/tenant-tokens";
