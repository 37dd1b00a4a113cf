//! Applications that sign their users in with OpenID Connect: OAuth clients, which the API calls `clients`.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Account, Answer, Call, Changed, Client, Page, Pages, Read, Write};
use crate::call::answer;
use crate::path::Target;
use crate::proof::Proof;
use crate::secret::Secret;
use crate::wire;

/// The applications of an account.
#[derive(Clone, Debug)]
pub struct Applications(pub(super) Account);

/// An application as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Application {
    /// The `client_id`.
    pub id: String,
    /// The name that people see.
    pub name: String,
    /// Whether it can keep a secret.
    #[serde(rename = "type")]
    pub kind: ApplicationKind,
    /// The settings.
    #[serde(flatten)]
    pub settings: ApplicationSettings,
    /// Whether users can sign in to it.
    pub enabled: bool,
    /// When it was made.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it was changed last.
    #[serde(deserialize_with = "wire::time")]
    pub updated_at: SystemTime,
}

/// Whether an application can keep a secret.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ApplicationKind {
    /// It runs on a server, so it can keep a secret.
    #[default]
    Confidential,
    /// Its users can read its code: in a browser, on a phone, on a computer. So it cannot keep a secret.
    Public,
    /// A kind that this version does not know.
    #[serde(other, skip_serializing)]
    Unknown,
}

/// The settings of an application. `None` leaves a setting unchanged, or uses the default for a new application.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApplicationSettings {
    /// The addresses where browsers may return after a sign-in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub redirect_uris: Option<Vec<String>>,
    /// The addresses where browsers may return after a sign-out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub logout_uris: Option<Vec<String>>,
    /// The address that is notified when a browser was signed out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub backchannel_logout_uri: Option<String>,
    /// The home page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub home_page: Option<String>,
    /// The allowed grant types: `authorization_code`, `refresh_token` and `urn:ietf:params:oauth:grant-type:device_code`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub grant_types: Option<Vec<String>>,
    /// Whether users must consent: `never` or `ask`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub consent: Option<String>,
    /// Permissions that the application may request as scopes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scopes: Option<Vec<String>>,
    /// The APIs that the application serves.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resources: Option<Vec<String>>,
    /// APIs for which the application may exchange the tokens that it receives.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exchange_to: Option<Vec<String>>,
    /// The service account that the application uses for its own requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service_account: Option<String>,
    /// The lifetime of its access tokens.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub access_token_seconds: Option<u64>,
    /// Whether PKCE is `required`, or `optional` for old libraries.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pkce: Option<String>,
    /// The algorithm that signs its tokens: `RS256` or `ES256`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub algorithm: Option<String>,
    /// Its public keys, if it signs assertions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub jwks: Option<serde_json::Value>,
    /// The address of its public keys.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub jwks_uri: Option<String>,
    /// The `aud` of its assertions: `issuer` or `token_endpoint`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub assertion_audience: Option<String>,
    /// Whether the application must push its authorization requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub require_pushed_authorization_requests: Option<bool>,
    /// Whether its access tokens are bound to a key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dpop_bound_access_tokens: Option<bool>,
    /// Scopes of its APIs that users need no permission for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub open_scopes: Option<Vec<String>>,
    /// The scopes that are granted if the application requests none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub default_scopes: Option<Vec<String>>,
    /// The API that its tokens are for if the application names none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub default_resource: Option<String>,
    /// The lifetime of its refresh tokens.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refresh_token_seconds: Option<u64>,
    /// Whether it may reuse an assertion: `never` or `until_expiry`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub assertion_reuse: Option<String>,
    /// The claims of its ID tokens: `all` or `minimal`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id_token_claims: Option<String>,
}

/// The names in the claim `groups` of an application's tokens.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum GroupsClaim {
    /// The names of the user's roles.
    #[default]
    Roles,
    /// The names of the user's groups.
    Groups,
    /// A value that this version does not know.
    #[serde(other, skip_serializing)]
    Unknown,
}

/// The settings of an application for the claims in its tokens.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ApplicationClaims {
    /// The names in the claim `groups`.
    pub groups_claim: GroupsClaim,
}

/// The claims that an application would get for a user.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct TokenPreview {
    /// The claims of the ID token; `None` without the scope `openid`.
    pub id_token: Option<serde_json::Value>,
    /// The claims of the access token.
    pub access_token: serde_json::Value,
    /// The response of `userinfo`; `None` without the scope `openid`.
    pub userinfo: Option<serde_json::Value>,
    /// The names of the claims that are too large for a token.
    pub omitted: Vec<String>,
}

/// A new application.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NewApplication {
    /// The `client_id`; a random one if it is missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// The name that people see.
    pub name: String,
    /// Whether it can keep a secret.
    #[serde(rename = "type")]
    pub kind: ApplicationKind,
    /// The settings.
    #[serde(flatten)]
    pub settings: ApplicationSettings,
}

impl NewApplication {
    /// An application on a server, with the addresses where browsers may return.
    pub fn named(name: impl Into<String>, redirect_uris: &[&str]) -> Self {
        let redirect_uris = Some(redirect_uris.iter().map(ToString::to_string).collect());
        let settings = ApplicationSettings { redirect_uris, ..ApplicationSettings::default() };
        Self { name: name.into(), settings, ..Self::default() }
    }
}

/// Changes to an application.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ApplicationChanges {
    /// Another name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Whether users can sign in to it. `false` also revokes its tokens.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,
    /// Changes to the settings.
    #[serde(flatten)]
    pub settings: ApplicationSettings,
}

/// An application that was just made.
#[derive(Clone, Debug, Deserialize)]
pub struct CreatedApplication {
    /// The application.
    #[serde(flatten)]
    pub application: Application,
    /// The secret, which cannot be shown again; `None` for a public application.
    pub client_secret: Option<Secret<String>>,
    /// The issuer for its OpenID Connect library, once an operator has set the address of the cluster.
    pub issuer: Option<String>,
}

/// A new secret of an application, which cannot be shown again.
#[derive(Clone, Debug, Deserialize)]
pub struct ApplicationSecret {
    /// The id that revokes it.
    pub secret_id: Uuid,
    /// The secret.
    pub client_secret: Secret<String>,
}

/// The settings of a new secret.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NewApplicationSecret {
    /// The label.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// The lifetime in seconds; without it, the secret is valid until it is revoked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_in: Option<u64>,
}

/// A secret in a list, without the secret itself.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ListedSecret {
    /// The id that revokes it.
    pub secret_id: Uuid,
    /// The label.
    pub label: Option<String>,
    /// When it was made.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// The expiry, if there is one.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub expires_at: Option<SystemTime>,
}

/// An application that uses a user's account.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ConnectedApplication {
    /// Its `client_id`, or a short form of it if it registered itself.
    pub client: String,
    /// The name that people see.
    pub name: String,
    /// The scopes that the application may use.
    pub scopes: Vec<String>,
    /// The APIs that it can get tokens for.
    pub resources: Vec<String>,
    /// When the user gave consent, or signed in to it if no consent is needed.
    #[serde(deserialize_with = "wire::time")]
    pub given_at: SystemTime,
}

/// Which applications may register themselves.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct OpenIdSettings {
    /// `on` if MCP clients, such as agents and editors, may register themselves, else `off`.
    pub mcp: String,
    /// `open` if applications may register themselves, else `off`.
    pub registration: String,
    /// Hosts where applications may publish their own metadata; the address of the document is the client id.
    pub client_documents: Vec<String>,
    /// `registered`, or `any` if tokens may be for any `https` address.
    pub resources: String,
    /// Whether applications are told that e-mail addresses are verified.
    pub emails_are_verified: bool,
    /// `required` if each `DPoP` proof must contain a nonce, else `off`.
    pub dpop_nonce: String,
    /// Schemes like `myapp` that are allowed in the redirect URIs of self-registered applications.
    pub redirect_schemes: Vec<String>,
    /// The language of the pages for browsers whose languages are not supported.
    pub language: Option<String>,
    /// The appearance of the sign-in pages.
    pub brand: Option<Brand>,
}

/// The appearance of the sign-in pages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Brand {
    /// The name above every page, instead of the host name.
    pub name: String,
    /// A PNG, JPEG or WebP file of at most 192 KiB, in base64.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub logo: Option<String>,
    /// The color, like `#1f5f4a`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub color: Option<String>,
    /// The address of a help page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub help: Option<String>,
    /// The address of the privacy policy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub privacy: Option<String>,
    /// The address of the terms of use.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub terms: Option<String>,
}

/// Changes to these settings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct OpenIdSettingsChanges {
    /// `on` or `off`, for `registration`, `client_documents` and `resources` together.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mcp: Option<String>,
    /// `off` or `open`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub registration: Option<String>,
    /// New hosts; `*` allows any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_documents: Option<Vec<String>>,
    /// `registered` or `any`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resources: Option<String>,
    /// The new value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub emails_are_verified: Option<bool>,
    /// `off` or `required`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dpop_nonce: Option<String>,
    /// The new schemes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub redirect_schemes: Option<Vec<String>>,
    /// The new language, such as `pt-BR`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
    /// The new appearance of the pages.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub brand: Option<Brand>,
}

impl Applications {
    /// Makes an application.
    pub fn create(&self, new: &NewApplication) -> Call<Answer<CreatedApplication>, Write> {
        self.0.write(Method::POST, self.0.below("clients")).json(new)
    }

    /// Shows an application.
    pub fn get(&self, id: impl Display) -> Call<Answer<Application>, Read> {
        self.0.get(self.one(id))
    }

    /// Lists the applications.
    pub fn list(&self) -> Pages<Application> {
        Pages::new(&self.0, self.0.below("clients"))
    }

    /// Changes an application.
    pub fn update(&self, id: impl Display, changes: &ApplicationChanges) -> Call<Answer<Application>, Write> {
        self.0.write(Method::PATCH, self.one(id)).json(changes)
    }

    /// Shows the settings for the claims of an application.
    pub fn claims(&self, id: impl Display) -> Call<Answer<ApplicationClaims>, Read> {
        self.0.get(self.one(id))
    }

    /// Sets the names in the claim `groups`.
    pub fn set_groups_claim(
        &self,
        id: impl Display,
        claim: GroupsClaim,
    ) -> Call<Answer<ApplicationClaims>, Write> {
        self.0.write(Method::PATCH, self.one(id)).json(&serde_json::json!({"groups_claim": claim}))
    }

    /// Shows the claims that an application would get for a user, with these scopes and for this API. No token is issued.
    pub fn preview(
        &self,
        id: impl Display,
        user: impl Display,
        scope: &str,
        resource: Option<&str>,
    ) -> Call<Answer<TokenPreview>, Read> {
        let body = serde_json::json!({"user": user.to_string(), "scope": scope, "resource": resource});
        self.0.query(self.one(id).word("preview")).json(&body)
    }

    /// The same with sample values for the mappings that read `hook.KEY`. No hook is called.
    pub fn preview_with_hook_values(
        &self,
        id: impl Display,
        user: impl Display,
        (scope, resource): (&str, Option<&str>),
        values: &serde_json::Value,
    ) -> Call<Answer<TokenPreview>, Read> {
        let body = serde_json::json!({"user": user.to_string(), "scope": scope, "resource": resource, "hook_values": values});
        self.0.query(self.one(id).word("preview")).json(&body)
    }

    /// Deletes an application, its secrets and its sessions.
    pub fn delete(&self, id: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one(id))
    }

    /// Lists the secrets of an application.
    pub fn secrets(&self, id: impl Display) -> Call<Answer<Page<ListedSecret>>, Read> {
        self.0.get(self.one(id).word("secrets"))
    }

    /// Creates another secret. Earlier ones remain valid until they expire or are revoked.
    pub fn add_secret(
        &self,
        id: impl Display,
        new: &NewApplicationSecret,
    ) -> Call<Answer<ApplicationSecret>, Write> {
        self.0.write(Method::POST, self.one(id).word("secrets")).json(new)
    }

    /// Revokes a secret.
    pub fn revoke_secret(&self, id: impl Display, secret: Uuid) -> Call<Answer<Changed>, Write> {
        self.0.write(Method::DELETE, self.one(id).word("secrets").name(secret))
    }

    /// Lists the applications that use a user's account.
    pub fn of(&self, user: impl Display) -> Call<Answer<Page<ConnectedApplication>>, Read> {
        self.0.get(self.0.below("users").name(user).word("consents"))
    }

    /// Withdraws a user's consent for an application, and ends the user's sessions there.
    pub fn withdraw(&self, user: impl Display, id: impl Display) -> Call<Answer<Changed>, Write> {
        self.0.write(Method::DELETE, self.0.below("users").name(user).word("consents").name(id))
    }

    /// Shows which applications may register themselves.
    pub fn settings(&self) -> Call<Answer<OpenIdSettings>, Read> {
        self.0.get(self.0.below("openid"))
    }

    /// Changes these settings, and returns the new ones.
    pub fn change_settings(&self, changes: &OpenIdSettingsChanges) -> Call<Answer<OpenIdSettings>, Write> {
        self.0.write(Method::PATCH, self.0.below("openid")).json(changes)
    }

    /// Replaces the keys that sign tokens for applications. After a leak, `immediately` invalidates the old keys at
    /// once, and with them all access tokens.
    pub fn rotate_keys(&self, immediately: bool) -> Call<Answer<Changed>, Write> {
        let body = serde_json::json!({"immediately": immediately});
        self.0.write(Method::POST, self.0.below("openid").word("rotate-keys")).json(&body)
    }

    fn one(&self, id: impl Display) -> Target {
        self.0.below("clients").name(id)
    }
}

/// The address where applications and browsers reach the cluster. All issuers begin with it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct OpenIdBase {
    /// Like `https://id.example.com`; `None` switches OpenID Connect off.
    pub base: Option<String>,
    /// The only account whose issuer is the address itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub root: Option<String>,
    /// A domain that contains the host of the address. Passkeys then remain valid if the host name changes within the domain.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passkey_domain: Option<String>,
    /// Required to replace another address, because every application must then be given its new issuer.
    pub confirm: bool,
}

impl Client {
    /// Sets the address, with an operator's token.
    pub fn set_openid_base(
        &self,
        operator_token: impl Into<Secret<String>>,
        base: &OpenIdBase,
    ) -> Call<Answer<Changed>, Write> {
        let proof = Proof::Token(operator_token.into());
        Call::writing(self, &proof, Method::PUT, Target::new("/v1/cluster/openid"), answer).json(base)
    }
}
