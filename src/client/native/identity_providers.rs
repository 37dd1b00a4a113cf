//! Identity providers, such as Google or Entra ID, and the identities of users there.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

use super::{Account, Answer, Call, Page, Read, SamlKey, Write};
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
    /// `oidc`, `google`, `entra`, `github`, `apple`, `saml` or `ldap`.
    pub kind: String,
    /// Whether users can sign in there.
    pub enabled: bool,
    /// For LDAP: `openldap` or `active_directory`.
    pub preset: Option<String>,
    /// For LDAP: the URLs of the servers.
    #[serde(default)]
    pub urls: Vec<String>,
    /// For LDAP: the trusted certificate authorities, in PEM format.
    #[serde(default)]
    pub ca_certificates: Vec<String>,
    /// For LDAP: the service account that searches.
    pub bind_dn: Option<String>,
    /// For LDAP: the DN below which users are.
    pub users_base: Option<String>,
    /// For LDAP: the filter that users match.
    pub users_filter: Option<String>,
    /// For LDAP: the DN below which groups are.
    pub groups_base: Option<String>,
    /// For LDAP: the filter that groups match.
    pub groups_filter: Option<String>,
    /// The names of attributes that differ from the defaults.
    #[serde(default)]
    pub attributes: BTreeMap<String, String>,
    /// For LDAP: the minutes between scheduled syncs, or 0 for none.
    pub sync_minutes: Option<u32>,
    /// For LDAP: the seconds between polls for changed users, or 0 for none.
    pub poll_seconds: Option<u32>,
    /// For LDAP: the age of the last complete sync from which its users cannot refresh tokens, or 0 for no limit.
    pub max_sync_age_minutes: Option<u32>,
    /// For LDAP: the LDAP attribute for each key in the user's attributes, with `[]` after it for a list.
    #[serde(default)]
    pub user_attributes: BTreeMap<String, String>,
    /// For LDAP: whether the members of nested groups outside `groups_base` or `groups_filter` count.
    pub follow_all_nesting: Option<bool>,
    /// For LDAP: whether users can change an expired or first password on the sign-in page.
    pub change_passwords: Option<bool>,
    /// For Active Directory: whether sign-ins pause after two wrong passwords if the user's lockout policy cannot be read.
    pub assume_strict_lockout: Option<bool>,
    /// For LDAP: the URL at which users reset or change their password.
    pub password_url: Option<String>,
    /// For LDAP: whether a correct password becomes the user's own.
    pub migrate_passwords: Option<bool>,
    /// With OAuth: its issuer URL.
    pub issuer: Option<String>,
    /// For GitHub: the URL of its API.
    pub api_url: Option<String>,
    /// The URL to register at the provider; `None` while the cluster has no public URL.
    pub redirect_uri: Option<String>,
    /// With OAuth: the client ID at the provider.
    pub client_id: Option<String>,
    /// For Apple: the team ID.
    pub team_id: Option<String>,
    /// For Apple: the ID of the private key.
    pub key_id: Option<String>,
    /// The scopes that a sign-in requests.
    #[serde(default)]
    pub scopes: Vec<String>,
    /// For Entra: the tenants whose users may sign in.
    #[serde(default)]
    pub tenants: Vec<String>,
    /// With SAML: the values to enter at the provider; `None` while the cluster has no public URL.
    pub service_provider: Option<SamlServiceProvider>,
    /// With SAML: the provider's entity ID.
    pub entity_id: Option<String>,
    /// With SAML: the URL from which its certificates are refreshed daily.
    pub metadata_url: Option<String>,
    /// With SAML: the URL to which sign-in requests go.
    pub sso_url: Option<String>,
    /// With SAML: how they go there, `redirect` or `post`.
    pub sso_binding: Option<String>,
    /// With SAML: its signing certificates, as PEM.
    #[serde(default)]
    pub certificates: Vec<String>,
    /// With SAML: the attribute that identifies a user, unless it is the default.
    pub subject_attribute: Option<String>,
    /// With SAML: whether requests are signed.
    #[serde(default)]
    pub sign_requests: bool,
    /// With SAML: whether our metadata offers an encryption key.
    #[serde(default)]
    pub encrypt: bool,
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
    /// With `exclusive`: whether it also binds the users with an address in `domains` who are not linked yet.
    #[serde(default)]
    pub enforce_for_domains: bool,
    /// With `exclusive`: the email addresses of users who may sign in in any way.
    #[serde(default)]
    pub exempt_emails: Vec<String>,
    /// Whether the sign-in page has no button for it.
    #[serde(default)]
    pub hidden: bool,
    /// With `exclusive`: whether the sign-in page sends each address in `domains` to it.
    #[serde(default)]
    pub route_by_domain: bool,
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
    /// Default: `openldap`. It cannot change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub preset: Option<String>,
    /// Required for LDAP.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub urls: Option<Vec<String>>,
    /// The complete list.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca_certificates: Option<Vec<String>>,
    /// Empty for anonymous searches.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bind_dn: Option<String>,
    /// Required with `bind_dn`, and again when `urls` or `ca_certificates` change.
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "wire::exposed_if_any")]
    pub bind_password: Option<Secret<String>>,
    /// Required for LDAP.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub users_base: Option<String>,
    /// Empty for the default of the preset.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub users_filter: Option<String>,
    /// Empty if no groups are synced.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub groups_base: Option<String>,
    /// Empty for the default of the preset.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub groups_filter: Option<String>,
    /// The complete map.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attributes: Option<BTreeMap<String, String>>,
    /// Default: 15.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sync_minutes: Option<u32>,
    /// 0 for no polls. Default: 30.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub poll_seconds: Option<u32>,
    /// At least twice `sync_minutes`, or 0 for no limit. Default: 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_sync_age_minutes: Option<u32>,
    /// The complete map.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user_attributes: Option<BTreeMap<String, String>>,
    /// Default: `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub follow_all_nesting: Option<bool>,
    /// Only for Active Directory. Default: `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub change_passwords: Option<bool>,
    /// Only for Active Directory. Default: `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub assume_strict_lockout: Option<bool>,
    /// Empty for none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password_url: Option<String>,
    /// Default: `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub migrate_passwords: Option<bool>,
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
    /// With SAML: the provider's metadata, as XML. It sets `entity_id`, `sso_url`, `sso_binding` and `certificates`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metadata: Option<String>,
    /// The server reads it now, unless `metadata` or `certificates` is set, and then daily.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metadata_url: Option<String>,
    /// It cannot change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub entity_id: Option<String>,
    /// Where sign-in requests go.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sso_url: Option<String>,
    /// `redirect` or `post`. Default: `redirect`, unless the metadata offers only HTTP-POST.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sso_binding: Option<String>,
    /// The complete list, as PEM or base64.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificates: Option<Vec<String>>,
    /// It cannot change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subject_attribute: Option<String>,
    /// Default: `false`, unless the metadata asks for it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sign_requests: Option<bool>,
    /// Default: `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encrypt: Option<bool>,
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
    /// Default: `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enforce_for_domains: Option<bool>,
    /// Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exempt_emails: Option<Vec<String>>,
    /// Default: `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hidden: Option<bool>,
    /// Default: `true`, except after an upgrade from a release that did not route.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub route_by_domain: Option<bool>,
}

/// The groups whose memberships follow a claim at each sign-in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ProviderGroups {
    /// The name of the claim.
    pub claim: String,
    /// The group for each value of the claim.
    pub map: BTreeMap<String, Uuid>,
    /// Whether `claim` is a path through objects and lists, such as `realm_access.roles`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub structured: bool,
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
    /// For a rejected SAML response: the value that would have been accepted.
    pub expected: Option<String>,
    /// For a rejected SAML response: the value that it had.
    pub received: Option<String>,
}

/// Conclave as the service provider of a SAML identity provider.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct SamlServiceProvider {
    /// Our entity ID.
    pub entity_id: String,
    /// The URL to which the provider posts its responses.
    pub acs_url: String,
    /// The URL of our metadata.
    pub metadata_url: String,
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
    /// The settings that a new LDAP provider requires.
    #[must_use]
    pub fn ldap(id: &str, name: &str, url: &str, users_base: &str) -> Self {
        let [id, kind, name, users_base] = [id, "ldap", name, users_base].map(|text| Some(text.to_owned()));
        Self { id, kind, name, urls: Some(vec![url.to_owned()]), users_base, ..Self::default() }
    }

    /// The settings that every new OAuth provider requires. Add its secret, and what its kind requires.
    #[must_use]
    pub fn new(id: &str, kind: &str, name: &str, client_id: &str) -> Self {
        let [id, kind, name, client_id] = [id, kind, name, client_id].map(|text| Some(text.to_owned()));
        Self { id, kind, name, client_id, ..Self::default() }
    }

    /// The settings of a new SAML provider. Add `metadata` or `metadata_url`.
    #[must_use]
    pub fn saml(id: &str, name: &str) -> Self {
        let [id, kind, name] = [id, "saml", name].map(|text| Some(text.to_owned()));
        Self { id, kind, name, ..Self::default() }
    }
}

impl ProviderGroups {
    /// A mapping of the values of this claim.
    pub fn new(claim: impl Into<String>, map: impl IntoIterator<Item = (String, Uuid)>) -> Self {
        Self { claim: claim.into(), map: map.into_iter().collect(), structured: false }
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

    /// Has the server test its connection to the provider.
    pub fn test(&self, provider: impl Display) -> Call<Answer<TestedProvider>, Read> {
        self.0.query(self.one(provider).word("test"))
    }

    /// Lists our keys for a SAML provider, the active one first.
    pub fn saml_keys(&self, provider: impl Display) -> Call<Answer<Page<SamlKey>>, Read> {
        self.0.get(self.keys_of(provider))
    }

    /// Creates a key for a SAML provider. It is published at once, and signs when it is activated.
    pub fn create_saml_key(&self, provider: impl Display) -> Call<Answer<SamlKey>, Write> {
        self.0.write(Method::POST, self.keys_of(provider))
    }

    /// Signs with this key from now on, and offers it for encryption.
    pub fn activate_saml_key(
        &self,
        provider: impl Display,
        key: impl Display,
    ) -> Call<Answer<SamlKey>, Write> {
        self.0.write(Method::POST, self.keys_of(provider).name(key).word("activate"))
    }

    /// Deletes a key that is not active.
    pub fn delete_saml_key(&self, provider: impl Display, key: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.keys_of(provider).name(key))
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

    pub(super) fn one(&self, provider: impl Display) -> Target {
        self.0.below("identity-providers").name(provider)
    }

    fn keys_of(&self, provider: impl Display) -> Target {
        self.one(provider).word("saml").word("keys")
    }

    fn of_user(&self, user: impl Display) -> Target {
        self.0.below("users").name(user).word("identities")
    }
}
