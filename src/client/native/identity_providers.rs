//! Identity providers, such as Google or Entra ID, and the identities of users there.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

use super::{Account, Answer, Call, Page, Read, Write};
use crate::path::Target;
use crate::secret::Secret;
use crate::wire;

/// The identity providers of an account.
#[derive(Clone, Debug)]
pub struct IdentityProviders(pub(super) Account);

/// An identity provider as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "independent settings")]
pub struct IdentityProvider {
    /// Its ID.
    pub id: String,
    /// The name on the sign-in page.
    pub name: String,
    /// `oidc`, `google`, `entra`, `github` or `apple`.
    pub kind: String,
    /// Whether users can sign in there.
    pub enabled: bool,
    /// Its issuer URL.
    pub issuer: String,
    /// For GitHub: the URL of its API.
    pub api_url: Option<String>,
    /// The URL to register at the provider; `None` while the cluster has no public URL.
    pub redirect_uri: Option<String>,
    /// The client ID at the provider.
    pub client_id: String,
    /// For Apple: the team ID.
    pub team_id: Option<String>,
    /// For Apple: the ID of the private key.
    pub key_id: Option<String>,
    /// The scopes that a sign-in requests.
    pub scopes: Vec<String>,
    /// For Entra: the tenants whose users may sign in.
    pub tenants: Vec<String>,
    /// If there are any, only verified email addresses in these domains get a new user or a link.
    pub domains: Vec<String>,
    /// Whether the first sign-in of an unknown person creates a user.
    pub create: bool,
    /// How an identity is linked to the user with its email address: `confirm`, `verified-email` or `never`.
    pub link: String,
    /// Whether each sign-in updates the first and last name.
    pub update_profile: bool,
    /// The groups whose memberships follow a claim.
    pub groups: Option<ProviderGroups>,
    /// Whether MFA at the provider replaces MFA here.
    pub trust_mfa: bool,
    /// Whether its users can sign in only there.
    pub exclusive: bool,
    /// The last failed sign-in.
    pub last_failure: Option<ProviderFailure>,
    /// When it was created.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it was last changed.
    #[serde(deserialize_with = "wire::time")]
    pub updated_at: SystemTime,
}

/// The settings of a new provider, or the changes to one. `None` keeps a field, or takes its default.
/// [`IdentityProvider`] describes the fields.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct ProviderSettings {
    /// It cannot change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// It cannot change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// Required for the kind `oidc`. It cannot change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issuer: Option<String>,
    /// Required for GitHub Enterprise Server. It cannot change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub api_url: Option<String>,
    /// The name on the sign-in page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Disabling a provider ends the sessions that it opened.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,
    /// The client ID at the provider.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_id: Option<String>,
    /// Required, except for Apple.
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "wire::exposed_if_any")]
    pub client_secret: Option<Secret<String>>,
    /// Required for Apple.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub team_id: Option<String>,
    /// Required for Apple.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key_id: Option<String>,
    /// Required for Apple: the content of the `.p8` file.
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "wire::exposed_if_any")]
    pub private_key: Option<Secret<String>>,
    /// The complete list.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scopes: Option<Vec<String>>,
    /// Required for Entra: tenant IDs, or only `*`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tenants: Option<Vec<String>>,
    /// The complete list.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub domains: Option<Vec<String>>,
    /// Default: `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub create: Option<bool>,
    /// Default: `confirm`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
    /// Default: `true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub update_profile: Option<bool>,
    /// An empty map removes the mapping.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub groups: Option<ProviderGroups>,
    /// Default: `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trust_mfa: Option<bool>,
    /// Default: `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exclusive: Option<bool>,
}

/// The groups whose memberships follow a claim at each sign-in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ProviderGroups {
    /// The name of the claim.
    pub claim: String,
    /// The group for each value of the claim.
    pub map: BTreeMap<String, Uuid>,
}

/// A sign-in at a provider that failed.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ProviderFailure {
    /// When it failed.
    #[serde(deserialize_with = "wire::time")]
    pub at: SystemTime,
    /// Why it failed.
    pub detail: String,
}

/// The result of [`IdentityProviders::test`].
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct TestedProvider {
    /// Whether the provider responded as expected.
    pub ok: bool,
    /// What was found, or what is wrong.
    pub detail: String,
}

/// A user's account at a provider.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Identity {
    /// Its ID.
    pub id: Uuid,
    /// The ID of the provider.
    pub provider: String,
    /// The user's ID at the provider.
    pub subject: String,
    /// When it was linked.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
}

impl ProviderSettings {
    /// The settings that every new provider requires. Add its secret, and what its kind requires.
    #[must_use]
    pub fn new(id: &str, kind: &str, name: &str, client_id: &str) -> Self {
        let [id, kind, name, client_id] = [id, kind, name, client_id].map(|text| Some(text.to_owned()));
        Self { id, kind, name, client_id, ..Self::default() }
    }
}

impl ProviderGroups {
    /// A mapping of the values of this claim.
    pub fn new(claim: impl Into<String>, map: impl IntoIterator<Item = (String, Uuid)>) -> Self {
        Self { claim: claim.into(), map: map.into_iter().collect() }
    }
}

impl IdentityProviders {
    /// Creates a provider.
    pub fn create(&self, settings: &ProviderSettings) -> Call<Answer<IdentityProvider>, Write> {
        self.0.write(Method::POST, self.0.below("identity-providers")).json(settings)
    }

    /// Shows a provider.
    pub fn get(&self, provider: impl Display) -> Call<Answer<IdentityProvider>, Read> {
        self.0.get(self.one(provider))
    }

    /// Lists all providers.
    pub fn list(&self) -> Call<Answer<Page<IdentityProvider>>, Read> {
        self.0.get(self.0.below("identity-providers"))
    }

    /// Changes a provider.
    pub fn update(
        &self,
        provider: impl Display,
        changes: &ProviderSettings,
    ) -> Call<Answer<IdentityProvider>, Write> {
        self.0.write(Method::PATCH, self.one(provider)).json(changes)
    }

    /// Deletes a provider and its identities, and ends the sessions that it opened.
    pub fn delete(&self, provider: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one(provider))
    }

    /// Has the server read the provider's discovery document and signing keys.
    pub fn test(&self, provider: impl Display) -> Call<Answer<TestedProvider>, Read> {
        self.0.query(self.one(provider).word("test"))
    }

    /// Lists the identities of a user.
    pub fn identities(&self, user: impl Display) -> Call<Answer<Page<Identity>>, Read> {
        self.0.get(self.of_user(user))
    }

    /// Links an identity to a user.
    pub fn add_identity(
        &self,
        user: impl Display,
        provider: &str,
        subject: &str,
    ) -> Call<Answer<Identity>, Write> {
        self.0
            .write(Method::POST, self.of_user(user))
            .json(&json!({"provider": provider, "subject": subject}))
    }

    /// Removes an identity, and ends the sessions that it opened.
    pub fn remove_identity(&self, user: impl Display, identity: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.of_user(user).name(identity))
    }

    fn one(&self, provider: impl Display) -> Target {
        self.0.below("identity-providers").name(provider)
    }

    fn of_user(&self, user: impl Display) -> Target {
        self.0.below("users").name(user).word("identities")
    }
}
