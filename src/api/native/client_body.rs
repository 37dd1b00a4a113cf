//! Clients in request bodies. Members have the names of RFC 7591 where it defines one.

mod choices;
mod new;
mod settings;
mod values;

use conclave_cluster::state::View;
use serde::Deserialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::client_options::{
    AccessBody, ApiAccessPatch, ClaimBody, KeycloakPatch, LauncherPatch, LdapBody, ProxyBody, SamlPatch,
    SharedGroupsBody, SubjectClaim, TokenFormat,
};
use super::references::Names;
use crate::api::body_limit::WITH_METADATA_BYTES;
use crate::app::{App, Caller};
use crate::domain::AccountId;
use crate::domain::openid::client::ClientSetting;
use crate::http::Patch;
use crate::http::problem::Problem;
pub(super) use choices::TypeRequest;
use choices::{
    AlgorithmRequest, AudienceRequest, ClaimsRequest, ConsentRequest, GrantRequest, GroupsClaimRequest,
    PkceRequest, ReuseRequest,
};
pub(super) use new::ClientRequest;
pub(super) use settings::parse_settings;
pub(super) use values::{permissions, web_page};

/// The changes. A list replaces the previous one.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ClientPatch {
    /// The name that users see when they sign in: 1 to 200 characters.
    #[serde(default)]
    #[schema(value_type = String)]
    name: Patch<String>,
    /// The redirect URIs: at most 50, compared exactly. On loopback hosts, any port matches.
    redirect_uris: Option<Vec<String>>,
    /// The allowed post-logout redirect URIs: at most 50.
    #[serde(alias = "post_logout_redirect_uris")]
    logout_uris: Option<Vec<String>>,
    /// The `https` URL that receives back-channel logout tokens. An internal host must be in the node setting
    /// `outbound_allow`.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    backchannel_logout_uri: Patch<String>,
    /// The application's URL, which hosted pages link back to. Default: the origin of the redirect URI.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    home_page: Patch<String>,
    /// The grant types that the client may use. Default: `authorization_code` and `refresh_token`.
    /// `client_credentials` requires `service_account`.
    grant_types: Option<Vec<GrantRequest>>,
    /// `ask` requires the user's consent before the client gets a token. Default: `never`.
    #[serde(default)]
    #[schema(value_type = ConsentRequest)]
    consent: Patch<ConsentRequest>,
    /// `required` (the default), or `optional` for a confidential client whose library does not support PKCE.
    #[serde(default)]
    #[schema(value_type = PkceRequest)]
    pkce: Patch<PkceRequest>,
    /// Permissions that the client may request as scopes. A token gets those that its user holds.
    scopes: Option<Vec<String>>,
    /// The resource indicators (RFC 8707) of the APIs that this client represents. It can introspect tokens for them.
    resources: Option<Vec<String>>,
    /// The resources for which the client may exchange the tokens that it receives (RFC 8693).
    exchange_to: Option<Vec<String>>,
    /// The client's public keys as a JWKS, for `private_key_jwt`: at most 16384 bytes. Private members are dropped.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    jwks: Patch<Value>,
    /// The `https` URL of the client's JWKS, instead of `jwks`.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    jwks_uri: Patch<String>,
    /// What `aud` of a client assertion must be: `issuer` (the default) or `token_endpoint`.
    #[serde(default)]
    #[schema(value_type = AudienceRequest)]
    assertion_audience: Patch<AudienceRequest>,
    /// Whether the client must use pushed authorization requests (PAR, RFC 9126). Default: `false`.
    #[serde(default)]
    #[schema(value_type = bool)]
    require_pushed_authorization_requests: Patch<bool>,
    /// Whether the client must use DPoP (RFC 9449). Default: `false`.
    #[serde(default)]
    #[schema(value_type = bool)]
    dpop_bound_access_tokens: Patch<bool>,
    /// The ID or name of the service account that the client acts as with client credentials.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    service_account: Patch<String>,
    /// Signs the client's ID tokens, and access tokens for its `resources`: `RS256` (the default) or `ES256`.
    #[serde(default)]
    #[schema(value_type = AlgorithmRequest)]
    algorithm: Patch<AlgorithmRequest>,
    /// The lifetime of access tokens, in seconds: 60 to 86400, by default 900. It also limits all access tokens for
    /// the client's `resources`.
    #[serde(default)]
    #[schema(value_type = Option<u64>)]
    access_token_seconds: Patch<u64>,
    /// The scopes of a request that names none. Default: `openid`.
    default_scopes: Option<Vec<String>>,
    /// The audience of access tokens if a request names no `resource`. Default: the issuer.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    default_resource: Patch<String>,
    /// Scopes of the client's `resources` that users get without holding a permission.
    open_scopes: Option<Vec<String>>,
    /// `never` (the default) accepts each client assertion once. `until_expiry` is for libraries that reuse one.
    #[serde(default)]
    #[schema(value_type = ReuseRequest)]
    assertion_reuse: Patch<ReuseRequest>,
    /// `all` (the default), or `minimal`: ID tokens have no profile, email, roles or groups, which `userinfo` still
    /// returns.
    #[serde(default)]
    #[schema(value_type = ClaimsRequest)]
    id_token_claims: Patch<ClaimsRequest>,
    /// Whose names the claim `groups` lists: `roles` (the default) or `groups`.
    #[serde(default)]
    #[schema(value_type = GroupsClaimRequest)]
    groups_claim: Patch<GroupsClaimRequest>,
    /// The lifetime of refresh tokens, in seconds: 60 to 31622400. Default: the node setting
    /// `refresh_token_lifetime`.
    #[serde(default)]
    #[schema(value_type = Option<u64>)]
    refresh_token_seconds: Patch<u64>,
    /// Who may use the application. Without it, every user may.
    #[serde(default)]
    #[schema(value_type = Option<AccessBody>)]
    access: Patch<AccessBody>,
    /// The groups that the application is told about. Default: those in `access`; all, if it names none.
    #[serde(default)]
    #[schema(value_type = Option<SharedGroupsBody>)]
    shared_groups: Patch<SharedGroupsBody>,
    /// How the application appears in My apps.
    #[serde(default)]
    #[schema(value_type = Option<LauncherPatch>)]
    launcher: Patch<LauncherPatch>,
    /// SAML 2.0, for an application that signs its users in that way. It requires `access`. Removing it deletes the SAML keys.
    #[serde(default)]
    #[schema(value_type = Option<SamlPatch>)]
    saml: Patch<Box<SamlPatch>>,
    /// Forward auth for an application behind a reverse proxy. It requires `access`.
    #[serde(default)]
    #[schema(value_type = Option<ProxyBody>)]
    proxy: Patch<ProxyBody>,
    /// A read-only LDAP tree of its users and groups. It requires `access`, a client ID in lower case, and the permissions
    /// `iam:users:read` and `iam:groups:read`.
    #[serde(default)]
    #[schema(value_type = Option<LdapBody>)]
    ldap: Patch<LdapBody>,
    /// Claim mappings: at most 50. Writing them also requires `iam:users:read`, and `*` or a role that manages `"all"`.
    #[serde(default)]
    #[schema(value_type = Option<Vec<ClaimBody>>)]
    claims: Patch<Vec<ClaimBody>>,
    /// Which of the client's tokens this API accepts, if they were requested with the scope `conclave`.
    #[serde(default)]
    #[schema(value_type = Option<ApiAccessPatch>)]
    api_access: Patch<ApiAccessPatch>,
    /// Scopes that are added to every authorization request, for applications whose scopes cannot be configured.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    always_scopes: Patch<Vec<String>>,
    /// A refresh token expires if it is not used for this many seconds: 60 to 31622400. Default: no such limit.
    #[serde(default)]
    #[schema(value_type = Option<u64>)]
    refresh_idle_seconds: Patch<u64>,
    /// Whether the URIs of a confidential client may use `http` on any host, for a private network. Default: `false`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    allow_http: Patch<bool>,
    /// The recipe whose instructions the console shows for this client, such as `gitea`. It changes no setting.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    recipe: Patch<String>,
    /// Any redirect URI that begins with one of these is accepted: at most 50, such as `https://app.example.com/`. Exact URIs
    /// are safer, so adding a prefix requires `*`.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    redirect_prefixes: Patch<Vec<String>>,
    /// The same for post-logout redirect URIs.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    logout_prefixes: Patch<Vec<String>>,
    /// `id` (the default), or `legacy_id`: `sub` is the ID that an imported user had at the previous provider. Writing it
    /// requires the same as `claims`.
    #[serde(default)]
    #[schema(value_type = Option<SubjectClaim>)]
    subject: Patch<SubjectClaim>,
    /// `standard` (the default), or `keycloak`: tokens have `realm_access`, `resource_access` and other claims of Keycloak.
    /// Writing it requires the same as `claims`.
    #[serde(default)]
    #[schema(value_type = Option<TokenFormat>)]
    token_format: Patch<TokenFormat>,
    /// The settings of `token_format: "keycloak"`. They imply that format, unless the request names another.
    #[serde(default)]
    #[schema(value_type = Option<KeycloakPatch>)]
    keycloak: Patch<KeycloakPatch>,
    /// Whether users can sign in through the client. Disabling it revokes its tokens.
    #[serde(default)]
    #[schema(value_type = bool)]
    enabled: Patch<bool>,
}

impl ClientPatch {
    /// Reads the SAML metadata at `metadata_url`, if the request needs it.
    pub(super) async fn with_saml_metadata(mut self, app: &App, account: AccountId) -> Result<Self, Problem> {
        if let Patch::Set(saml) = &mut self.saml {
            saml.fetch_metadata(app, account).await?;
        }
        Ok(self)
    }
}

/// The settings in the body of a `PATCH`. The console validates its forms with it.
pub(in crate::api) fn client_settings(
    patch: &Value,
    rows: &View,
    caller: &Caller,
) -> Result<Vec<ClientSetting>, Problem> {
    client_changes(patch, false, rows, caller)
}

/// The same for a client that may already have `allow_http`.
pub(in crate::api) fn client_changes(
    patch: &Value,
    allows_http: bool,
    rows: &View,
    caller: &Caller,
) -> Result<Vec<ClientSetting>, Problem> {
    let patch = crate::http::json::parse_up_to(patch.to_string().as_bytes(), WITH_METADATA_BYTES)?;
    settings_of(patch, allows_http, rows, caller)
}

/// The settings that a request changes, as the log records them. `allows_http` is the client's setting before the change.
pub(super) fn settings_of(
    patch: ClientPatch,
    allows_http: bool,
    rows: &View,
    caller: &Caller,
) -> Result<Vec<ClientSetting>, Problem> {
    parse_settings(patch, allows_http, Names::of(rows, caller))
}
