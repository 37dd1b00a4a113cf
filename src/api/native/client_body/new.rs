//! The body of a new client. It is parsed as a patch of an empty one.

use serde::Deserialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::ClientPatch;
use super::choices::{
    AlgorithmRequest, AudienceRequest, ClaimsRequest, ConsentRequest, GrantRequest, GroupsClaimRequest,
    PkceRequest, ReuseRequest, TypeRequest,
};
use crate::api::native::client_options::{
    AccessBody, ApiAccessPatch, ClaimBody, KeycloakPatch, LauncherPatch, LdapBody, ProxyBody, SamlPatch,
    SharedGroupsBody, SubjectClaim, TokenFormat,
};
use crate::domain::openid::client::ClientType;
use crate::http::Patch;
use crate::http::json::or_default;
use crate::secret::Secret;

/// A new OIDC client.
#[derive(Deserialize, ToSchema)]
#[schema(as = NewClient)]
#[serde(deny_unknown_fields)]
pub(in crate::api::native) struct ClientRequest {
    /// The client ID: 1 to 128 ASCII letters, digits and `_ . -`. Default: a random one.
    pub(in crate::api::native) id: Option<String>,
    /// The name that users see when they sign in: 1 to 200 characters.
    name: String,
    /// `confidential` (the default) has a secret. `public` has none: for browser, mobile and command-line
    /// applications.
    r#type: Option<TypeRequest>,
    /// A secret of your choice, such as the one from a previous provider: 32 to 256 printable ASCII characters. Default: a
    /// generated one. A public client accepts requests with this secret or without any.
    #[schema(value_type = Option<String>, format = Password)]
    pub(in crate::api::native) client_secret: Option<Secret<String>>,
    /// The redirect URIs: at most 50, compared exactly. On loopback hosts, any port matches.
    #[serde(default, deserialize_with = "or_default")]
    redirect_uris: Vec<String>,
    /// The allowed post-logout redirect URIs: at most 50.
    #[serde(default, alias = "post_logout_redirect_uris", deserialize_with = "or_default")]
    logout_uris: Vec<String>,
    /// The `https` URL that receives back-channel logout tokens. An internal host must be in the node setting
    /// `outbound_allow`.
    backchannel_logout_uri: Option<String>,
    /// The application's URL, which hosted pages link back to. Default: the origin of the redirect URI.
    home_page: Option<String>,
    /// The grant types that the client may use. Default: `authorization_code` and `refresh_token`.
    /// `client_credentials` requires `service_account`.
    grant_types: Option<Vec<GrantRequest>>,
    /// `ask` requires the user's consent before the client gets a token. Default: `never`.
    consent: Option<ConsentRequest>,
    /// `required` (the default), or `optional` for a confidential client whose library does not support PKCE.
    pkce: Option<PkceRequest>,
    /// Permissions that the client may request as scopes. A token gets those that its user holds.
    #[serde(default, deserialize_with = "or_default")]
    scopes: Vec<String>,
    /// The resource indicators (RFC 8707) of the APIs that this client represents. It can introspect tokens for them.
    #[serde(default, deserialize_with = "or_default")]
    resources: Vec<String>,
    /// The resources for which the client may exchange the tokens that it receives (RFC 8693).
    #[serde(default, deserialize_with = "or_default")]
    exchange_to: Vec<String>,
    /// The client's public keys as a JWKS, for `private_key_jwt`: at most 16384 bytes. Private members are dropped.
    #[schema(value_type = Option<Object>)]
    jwks: Option<Value>,
    /// The `https` URL of the client's JWKS, instead of `jwks`.
    jwks_uri: Option<String>,
    /// What `aud` of a client assertion must be: `issuer` (the default) or `token_endpoint`.
    assertion_audience: Option<AudienceRequest>,
    /// Whether the client must use pushed authorization requests (PAR, RFC 9126). Default: `false`.
    require_pushed_authorization_requests: Option<bool>,
    /// Whether the client must use DPoP (RFC 9449). Default: `false`.
    dpop_bound_access_tokens: Option<bool>,
    /// The ID or name of the service account that the client acts as with client credentials.
    service_account: Option<String>,
    /// Signs the client's ID tokens, and access tokens for its `resources`: `RS256` (the default) or `ES256`.
    algorithm: Option<AlgorithmRequest>,
    /// The lifetime of access tokens, in seconds: 60 to 86400, by default 900. It also limits all access tokens for
    /// the client's `resources`.
    access_token_seconds: Option<u64>,
    /// The scopes of a request that names none. Default: `openid`.
    #[serde(default, deserialize_with = "or_default")]
    default_scopes: Vec<String>,
    /// The audience of access tokens if a request names no `resource`. Default: the issuer.
    default_resource: Option<String>,
    /// Scopes of the client's `resources` that users get without holding a permission.
    #[serde(default, deserialize_with = "or_default")]
    open_scopes: Vec<String>,
    /// `never` (the default) accepts each client assertion once. `until_expiry` is for libraries that reuse one.
    assertion_reuse: Option<ReuseRequest>,
    /// `all` (the default), or `minimal`: ID tokens have no profile, email, roles or groups, which `userinfo` still
    /// returns.
    id_token_claims: Option<ClaimsRequest>,
    /// Whose names the claim `groups` lists: `roles` (the default) or `groups`.
    groups_claim: Option<GroupsClaimRequest>,
    /// The lifetime of refresh tokens, in seconds: 60 to 31622400. Default: the node setting
    /// `refresh_token_lifetime`.
    refresh_token_seconds: Option<u64>,
    /// Who may use the application. Without it, every user may.
    access: Option<AccessBody>,
    /// The groups that the application is told about. Default: those in `access`; all, if it names none.
    shared_groups: Option<SharedGroupsBody>,
    /// How the application appears in My apps.
    launcher: Option<LauncherPatch>,
    /// SAML 2.0, for an application that signs its users in that way. It requires `access`.
    saml: Option<SamlPatch>,
    /// Forward auth for an application behind a reverse proxy. It requires `access`.
    proxy: Option<ProxyBody>,
    /// A read-only LDAP tree of its users and groups. It requires `access`, a client ID in lower case, and the permissions
    /// `iam:users:read` and `iam:groups:read`.
    ldap: Option<LdapBody>,
    /// Claim mappings: at most 50. Writing them also requires `iam:users:read`, and `*` or a role that manages `"all"`.
    claims: Option<Vec<ClaimBody>>,
    /// Which of the client's tokens this API accepts, if they were requested with the scope `conclave`.
    api_access: Option<ApiAccessPatch>,
    /// Scopes that are added to every authorization request, for applications whose scopes cannot be configured.
    always_scopes: Option<Vec<String>>,
    /// A refresh token expires if it is not used for this many seconds: 60 to 31622400. Default: no such limit.
    refresh_idle_seconds: Option<u64>,
    /// Whether the URIs of a confidential client may use `http` on any host, for a private network. Default: `false`.
    allow_http: Option<bool>,
    /// The recipe whose instructions the console shows for this client, such as `gitea`. It changes no setting.
    recipe: Option<String>,
    /// Any redirect URI that begins with one of these is accepted: at most 50, such as `https://app.example.com/`. Exact URIs
    /// are safer, so adding a prefix requires `*`.
    redirect_prefixes: Option<Vec<String>>,
    /// The same for post-logout redirect URIs.
    logout_prefixes: Option<Vec<String>>,
    /// `id` (the default), or `legacy_id`: `sub` is the ID that an imported user had at the previous provider. Writing it
    /// requires the same as `claims`.
    subject: Option<SubjectClaim>,
    /// `standard` (the default), or `keycloak`: tokens have `realm_access`, `resource_access` and other claims of Keycloak.
    /// Writing it requires the same as `claims`.
    token_format: Option<TokenFormat>,
    /// The settings of `token_format: "keycloak"`. They imply that format, unless the request names another.
    keycloak: Option<KeycloakPatch>,
}

impl ClientRequest {
    pub(in crate::api::native) fn client_type(&self) -> ClientType {
        self.r#type.map_or(ClientType::Confidential, Into::into)
    }
}

impl From<ClientRequest> for ClientPatch {
    fn from(new: ClientRequest) -> Self {
        let ClientRequest {
            id: _,
            name,
            r#type: _,
            client_secret: _,
            redirect_uris,
            logout_uris,
            backchannel_logout_uri,
            home_page,
            grant_types,
            consent,
            pkce,
            scopes,
            resources,
            exchange_to,
            jwks,
            jwks_uri,
            assertion_audience,
            require_pushed_authorization_requests,
            dpop_bound_access_tokens,
            service_account,
            algorithm,
            access_token_seconds,
            default_scopes,
            default_resource,
            open_scopes,
            assertion_reuse,
            id_token_claims,
            groups_claim,
            refresh_token_seconds,
            access,
            shared_groups,
            launcher,
            saml,
            proxy,
            ldap,
            claims,
            api_access,
            always_scopes,
            refresh_idle_seconds,
            allow_http,
            recipe,
            redirect_prefixes,
            logout_prefixes,
            subject,
            token_format,
            keycloak,
        } = new;
        Self {
            name: Patch::Set(name),
            redirect_uris: Some(redirect_uris),
            logout_uris: Some(logout_uris),
            backchannel_logout_uri: set(backchannel_logout_uri),
            home_page: set(home_page),
            grant_types,
            consent: set(consent),
            pkce: set(pkce),
            scopes: Some(scopes),
            resources: Some(resources),
            exchange_to: Some(exchange_to),
            jwks: set(jwks),
            jwks_uri: set(jwks_uri),
            assertion_audience: set(assertion_audience),
            require_pushed_authorization_requests: set(require_pushed_authorization_requests),
            dpop_bound_access_tokens: set(dpop_bound_access_tokens),
            service_account: set(service_account),
            algorithm: set(algorithm),
            access_token_seconds: set(access_token_seconds),
            default_scopes: Some(default_scopes),
            default_resource: set(default_resource),
            open_scopes: Some(open_scopes),
            assertion_reuse: set(assertion_reuse),
            id_token_claims: set(id_token_claims),
            groups_claim: set(groups_claim),
            refresh_token_seconds: set(refresh_token_seconds),
            access: set(access),
            shared_groups: set(shared_groups),
            launcher: set(launcher),
            saml: set(saml.map(Box::new)),
            proxy: set(proxy),
            ldap: set(ldap),
            claims: set(claims),
            api_access: set(api_access),
            always_scopes: set(always_scopes),
            refresh_idle_seconds: set(refresh_idle_seconds),
            allow_http: set(allow_http),
            recipe: set(recipe),
            redirect_prefixes: set(redirect_prefixes),
            logout_prefixes: set(logout_prefixes),
            subject: set(subject),
            token_format: set(token_format),
            keycloak: set(keycloak),
            enabled: Patch::Keep,
        }
    }
}

/// The patch for an optional member of a new client.
fn set<T>(value: Option<T>) -> Patch<T> {
    value.map_or(Patch::Keep, Patch::Set)
}
