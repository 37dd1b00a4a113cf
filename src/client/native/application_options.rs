//! The options of an application: who may use it, its tile, SAML, forward auth, its claims, and its access to the API.
//!
//! Each type serves responses and changes. In a change, `None` keeps a value. Start from `default()` and set fields.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::ops::RangeInclusive;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::{
    Answer, Applications, Call, CreatedApplication, NewApplication, Page, Read, SamlSettings, Write,
};

/// The options of an application. In a response, `None` is the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ApplicationOptions {
    /// Who may use it. Without a rule, every user may.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub access: Option<AccessRule>,
    /// The groups that it is told about.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shared_groups: Option<SharedGroups>,
    /// How it appears in My apps.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub launcher: Option<Launcher>,
    /// SAML, if it signs its users in that way.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub saml: Option<SamlSettings>,
    /// Forward auth, if it is behind a reverse proxy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proxy: Option<ForwardAuth>,
    /// Its LDAP tree, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ldap: Option<LdapTree>,
    /// Its claim mappings. A change replaces all of them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub claims: Option<Vec<ClaimMapping>>,
    /// Which of its tokens the API accepts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub api_access: Option<ApiAccess>,
    /// Scopes that are added to every authorization request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub always_scopes: Option<Vec<String>>,
    /// A refresh token expires if it is not used for this many seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refresh_idle_seconds: Option<u64>,
    /// Whether dynamic clients get none of its scopes, even if it is only an API.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withhold_scopes: Option<bool>,
    /// Whether a session ends when its user loses any group or role that its claims have named.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revoke_on_lost_claims: Option<bool>,
    /// Whether it keeps no accounts of its own, so that an offboarding lists it only if the user has opened it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keeps_no_accounts: Option<bool>,
    /// Whether client credentials with a secret get many tokens from one session, which are revoked together.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shared_sessions: Option<bool>,
    /// Whether users sign in to an organization: `off`, `optional` or `required`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub organizations: Option<String>,
    /// Whether a user without an organization may create one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub organization_sign_up: Option<bool>,
    /// The name of the theme of its hosted pages and emails.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub theme: Option<String>,
    /// Its own sign-in page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sign_in_url: Option<String>,
    /// Whether its URIs may use `http` on any host.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allow_http: Option<bool>,
    /// The recipe whose instructions the console shows.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recipe: Option<String>,
    /// Where a user without access can ask for it: an `https` or `mailto` URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contact_url: Option<String>,
    /// `fapi2` enforces the FAPI 2.0 Security Profile. Setting it revokes its secrets and sessions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub profile: Option<String>,
    /// Any redirect URI that begins with one of these is accepted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub redirect_prefixes: Option<Vec<String>>,
    /// The same for post-logout redirect URIs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub logout_prefixes: Option<Vec<String>>,
    /// What `sub` is: `id`, or `legacy_id` for the ID that an imported user had before.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
    /// `standard` or `keycloak`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token_format: Option<String>,
    /// The settings of the token format `keycloak`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keycloak: Option<KeycloakFormat>,
}

/// The settings of an application whose tokens look like those of Keycloak.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct KeycloakFormat {
    /// Scopes that are always granted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scopes: Option<Vec<String>>,
    /// The `aud` of access tokens.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audiences: Option<Vec<String>>,
    /// Whether `aud` also names each other client of which the token lists a role.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resolve_audiences: Option<bool>,
    /// The roles that tokens may list besides the client's own. In a response, `None` means all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub roles: Option<Vec<String>>,
    /// The name of the claim with the user's groups.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub groups_claim: Option<String>,
    /// Whether that claim has paths such as `/staff/engineering`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group_paths: Option<bool>,
    /// Where that claim goes: `id_token`, `userinfo` and `access_token`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub groups_in: Option<Vec<String>>,
    /// Scopes that are granted on request, without a permission.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub optional_scopes: Option<Vec<String>>,
    /// Default scopes that the claim `scope` does not name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hidden_scopes: Option<Vec<String>>,
    /// Scopes that require one of these roles, by their names in Keycloak.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scope_roles: Option<BTreeMap<String, Vec<String>>>,
    /// Further claims, audiences and roles in its tokens: at most 100.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mappers: Option<Vec<KeycloakMapper>>,
    /// The owners of roles named `OWNER:NAME`, even if the account has no such client.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role_clients: Option<Vec<String>>,
    /// What `sub` is instead of the ID: `login`, `email` or `attributes.KEY`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subject_from: Option<String>,
    /// Origins that may read token responses, besides those of the redirect URIs, or `*`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub web_origins: Option<Vec<String>>,
    /// Tokens from client credentials have the ID and name of the service account, and ID tokens have `jti`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub complete_claims: Option<bool>,
    /// Refresh tokens have the shape of a JWT, as keycloak-js requires.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub jwt_refresh_tokens: Option<bool>,
    /// A prefix on a loopback host accepts any port.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub any_loopback_port: Option<bool>,
    /// For SAML: a request for another `NameID` format gets the configured one instead of an error.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub force_name_id_format: Option<bool>,
}

/// A mapper of Keycloak's token format. It has one of `claim`, `audience` and `role`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct KeycloakMapper {
    /// The name of a claim. A dot nests it, unless a backslash precedes the dot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub claim: Option<String>,
    /// `id`, `login`, `email`, `name`, `given_name`, `family_name`, `locale`, `attributes.KEY`, `realm_roles`, `client_roles`,
    /// `client_roles.ID`, `group_names` or `group_paths`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// A constant of any JSON type, instead of `from`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<Value>,
    /// Precedes each text in the claim.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefix: Option<String>,
    /// Converts each value: `string`, `long`, `boolean` or `json`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub r#type: Option<String>,
    /// Whether the claim is an array of all values, and not the first one. Default: `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub list: Option<bool>,
    /// Where the claim goes: `id_token`, `userinfo`, `access_token` and `introspection`. Default: all four.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub r#in: Option<Vec<String>>,
    /// A value for the `aud` of access tokens, if the access rule of its client admits the user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audience: Option<String>,
    /// A role that tokens list for everybody: a name as in Keycloak, or `CLIENT:NAME`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// The mapper applies only while this default or optional scope is granted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scope: Option<String>,
}

/// Who may use an application. One match is enough, and empty lists admit nobody.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct AccessRule {
    /// Whether every user is admitted. A change that has one of the lists sets it to `false` by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub everyone: Option<bool>,
    /// Group IDs. A change may use names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub groups: Option<Vec<String>>,
    /// Role names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub roles: Option<Vec<String>>,
    /// User IDs. A change may use usernames and email addresses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub users: Option<Vec<String>>,
    /// The required authentication: `aal1`, `aal2` for MFA, or `phr` for a passkey.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub assurance: Option<String>,
}

/// The groups that an application is told about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SharedGroups {
    /// All groups of the user.
    All,
    /// The groups with these IDs. A change may use names.
    #[serde(untagged)]
    Only(Vec<String>),
    /// A keyword that this version does not know.
    #[serde(untagged)]
    Unknown(String),
}

/// How an application appears in My apps.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Launcher {
    /// Whether it has no tile. This does not restrict access.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hidden: Option<bool>,
    /// The text below its name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// A PNG or WebP file of at most 8 KiB, in base64.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub icon: Option<String>,
}

/// Forward auth for an application behind a reverse proxy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ForwardAuth {
    /// The origins of the application, such as `https://wiki.example.com`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub origins: Option<Vec<String>>,
    /// Paths that need no sign-in, each with all paths below it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub public_paths: Option<Vec<String>>,
    /// The lifetime of the application's cookie.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub session_seconds: Option<u64>,
    /// Whether CORS preflight requests pass without an identity.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allow_preflight: Option<bool>,
    /// Whether access policies judge the IP address of each request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sends_address: Option<bool>,
}

/// A read-only LDAP tree of an application's users and groups.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct LdapTree {
    /// Whether users and groups have the attributes of `posixAccount` and `posixGroup`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub posix: Option<bool>,
    /// Serves the POSIX values and SSH keys in the attributes of users, with numbers in these ranges. `Some(None)` turns that off.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user_attributes: Option<Option<IdRanges>>,
    /// The base DN, in a response.
    #[serde(skip_serializing)]
    pub base_dn: Option<String>,
}

/// The numbers that an LDAP tree serves from the attributes of users.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct IdRanges {
    /// The lowest `uidNumber`.
    pub min_uid: u32,
    /// The highest `uidNumber`.
    pub max_uid: u32,
    /// The lowest `gidNumber`.
    pub min_gid: u32,
    /// The highest `gidNumber`.
    pub max_gid: u32,
}

impl IdRanges {
    /// Neither range may have 0.
    #[must_use]
    pub const fn new(uids: RangeInclusive<u32>, gids: RangeInclusive<u32>) -> Self {
        Self { min_uid: *uids.start(), max_uid: *uids.end(), min_gid: *gids.start(), max_gid: *gids.end() }
    }
}

/// A claim mapping. It has either `from` or `value`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ClaimMapping {
    /// The name of the claim.
    pub name: String,
    /// The source, such as `email`, `groups` or `attributes.KEY`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// A constant.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<Value>,
    /// The entry applies only to members of this group.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub if_group: Option<String>,
    /// The entry applies only to holders of this role.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub if_role: Option<String>,
    /// Whether the values of all entries of this name are collected in an array.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub list: Option<bool>,
    /// Where the claim goes: `id_token`, `userinfo` and `access_token`.
    #[serde(rename = "in", skip_serializing_if = "Option::is_none")]
    pub destinations: Option<Vec<String>>,
}

/// Which of an application's tokens the API accepts, if they were requested with the scope `conclave`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ApiAccess {
    /// Whether tokens from client credentials may do all that an API key of the service account may.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service: Option<bool>,
    /// The most permissions that the token of a user has. `None` in a response: such tokens are rejected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user: Option<Vec<String>>,
}

/// Whether a user may use an application.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct AccessDecision {
    /// Whether the user is admitted. The sign-in must also reach the rule's assurance.
    pub allowed: bool,
    /// The reason, as a sentence for people.
    pub reason: String,
}

/// An application in a user's launcher.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct UserApplication {
    /// The `client_id`.
    pub id: String,
    /// The name that users see.
    pub name: String,
    /// The URL that opens it.
    pub url: String,
    /// The text below its name.
    pub description: Option<String>,
}

#[derive(Serialize)]
struct WithOptions<'a> {
    #[serde(flatten)]
    new: &'a NewApplication,
    #[serde(flatten)]
    options: &'a ApplicationOptions,
}

impl Applications {
    /// Creates an application with options, so that it is never open to all users in between.
    pub fn create_with(
        &self,
        new: &NewApplication,
        options: &ApplicationOptions,
    ) -> Call<Answer<CreatedApplication>, Write> {
        self.0.write(Method::POST, self.0.below("clients")).json(&WithOptions { new, options })
    }

    /// Shows the options of an application.
    pub fn options(&self, id: impl Display) -> Call<Answer<ApplicationOptions>, Read> {
        self.0.get(self.0.below("clients").name(id))
    }

    /// Changes options, and returns all of them. Objects are merged, and lists are replaced.
    pub fn change_options(
        &self,
        id: impl Display,
        changes: &ApplicationOptions,
    ) -> Call<Answer<ApplicationOptions>, Write> {
        self.0.write(Method::PATCH, self.0.below("clients").name(id)).json(changes)
    }

    /// Restores the defaults of the options with these names, such as `access`.
    pub fn remove_options(
        &self,
        id: impl Display,
        names: &[&str],
    ) -> Call<Answer<ApplicationOptions>, Write> {
        let patch: Map<String, Value> = names.iter().map(|name| ((*name).to_owned(), Value::Null)).collect();
        self.0.write(Method::PATCH, self.0.below("clients").name(id)).json(&patch)
    }

    /// Tests whether a user may use an application.
    pub fn test_access(&self, id: impl Display, user: impl Display) -> Call<Answer<AccessDecision>, Read> {
        self.0.get(self.0.below("clients").name(id).word("access").query("user", Some(user)))
    }

    /// Lists the applications in a user's launcher.
    pub fn launcher_of(&self, user: impl Display) -> Call<Answer<Page<UserApplication>>, Read> {
        self.0.get(self.0.below("users").name(user).word("applications"))
    }
}
