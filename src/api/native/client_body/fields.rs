//! The members of the requests that create and change a client.

use serde::Deserialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::choices::{
    AlgorithmRequest, AudienceRequest, ClaimsRequest, ConsentRequest, GrantRequest, GroupsClaimRequest,
    OrganizationsRequest, PkceRequest, ReuseRequest, SecurityProfileRequest, TypeRequest,
};
use super::declare::{Bounds, Context, Member, Shape, client_fields};
use super::values::{
    backchannel, contact_url, home_page, lifetime, name, prefixes, resource, resources, scopes, service,
    sign_in_url, theme, unchanged, uris,
};
use crate::app::openid::keys::MAX_ACCESS_SECS;
use crate::domain::openid::client::{ClientSetting, ClientType};
use crate::domain::openid::options::ClientOption;
use crate::fields::{ClientIdText, ClientSecretText, Title};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::native::client_options::{
    AccessBody, ApiAccessPatch, ClaimBody, KeycloakPatch, LauncherPatch, LdapBody, ProxyBody, SamlPatch,
    SharedGroupsBody, SubjectClaim, TokenFormat,
};
use crate::native::federated_credentials::body::CredentialBody;

/// The longest lifetime of refresh tokens that the configuration of a node allows.
const MAX_REFRESH_SECS: u64 = 366 * 24 * 3_600;

client_fields! {
    /// A new OIDC client.
    struct ClientRequest {
        /// The client ID: 1 to 128 ASCII letters, digits and `_ . -`. Default: a random one. To block a dynamic client,
        /// create a disabled public client with its ID.
        pub(in crate::native) id: Option<ClientIdText>,
        /// The name that users see when they sign in: 1 to 200 characters.
        name: Title,
        /// `confidential` (the default) has a secret or another credential. `public` has none: for browser, mobile and
        /// command-line applications.
        r#type: Option<TypeRequest>,
        /// A secret of your choice, such as the one from a previous provider: 32 to 256 printable ASCII characters. Default: a
        /// generated one. A public client accepts requests with this secret or without any.
        pub(in crate::native) client_secret: Option<ClientSecretText>,
        /// The tokens of platforms, such as GitHub Actions or Kubernetes, that the client sends in place of a secret: at most
        /// 20. With this field, the client gets no secret.
        #[schema(min_items = 0, max_items = 20)]
        pub(in crate::native) federated_credentials: Option<Vec<CredentialBody>>,
        /// The grant types that the client may use. Default: `authorization_code` and `refresh_token`.
        /// `client_credentials` requires `service_account`.
        grant_types: Option<Vec<GrantRequest>>,
        /// The client's public keys as a JWKS, for `private_key_jwt`: at most 16384 bytes. Private members are dropped.
        #[schema(value_type = Option<Object>)]
        jwks: Option<Value>,
        /// SAML 2.0, for an application that signs its users in that way. It requires `access`.
        saml: Option<SamlPatch>,
    }

    /// The changes. A list replaces the previous one.
    struct ClientPatch {
        /// The name that users see when they sign in: 1 to 200 characters.
        #[serde(default)]
        #[schema(value_type = Title)]
        pub(super) name: Patch<String>,
        /// The grant types that the client may use. Default: `authorization_code` and `refresh_token`.
        /// `client_credentials` requires `service_account`.
        pub(super) grant_types: Option<Vec<GrantRequest>>,
        /// The client's public keys as a JWKS, for `private_key_jwt`: at most 16384 bytes. Private members are dropped.
        #[serde(default)]
        #[schema(value_type = Option<Object>)]
        pub(super) jwks: Patch<Value>,
        /// SAML 2.0, for an application that signs its users in that way. It requires `access`. Removing it deletes the SAML keys.
        #[serde(default)]
        #[schema(value_type = Option<SamlPatch>)]
        pub(super) saml: Patch<Box<SamlPatch>>,
        /// Whether users can sign in through the client. Disabling it revokes its tokens.
        #[serde(default)]
        #[schema(value_type = bool)]
        pub(super) enabled: Patch<bool>,
    }

    lists {
        /// The redirect URIs: at most 50, compared exactly. On loopback hosts, any port matches.
        redirect_uris, Bounds::list(Shape::Uri), uris => ClientSetting::RedirectUris;
        /// The allowed post-logout redirect URIs: at most 50.
        #[serde(alias = "post_logout_redirect_uris")]
        logout_uris, Bounds::list(Shape::Uri), uris => ClientSetting::LogoutUris;
        /// Permissions that the client may request as scopes. A token gets those that its user holds. For an API that
        /// requests no tokens itself: those that dynamic clients may request for it, unless it has `withhold_scopes`.
        scopes, Bounds::list(Shape::Permission), scopes => ClientSetting::Scopes;
        /// The scopes of a request that names none. Default: `openid`.
        default_scopes, Bounds::list(Shape::Permission), scopes => ClientSetting::DefaultScopes;
        /// Scopes of the client's `resources` that users get without holding a permission.
        open_scopes, Bounds::list(Shape::Permission), scopes => ClientSetting::OpenScopes;
        /// The resource indicators (RFC 8707) of the APIs that this client represents. It can introspect tokens for them.
        resources, Bounds::list(Shape::Label), resources => ClientSetting::Resources;
        /// The resources for which the client may exchange the tokens that it receives (RFC 8693).
        exchange_to, Bounds::list(Shape::Label), resources => ClientSetting::ExchangesFor;
    }

    required {
        /// `ask` requires the user's consent before the client gets a token. Default: `never`.
        consent: ConsentRequest => |consent| ClientSetting::AsksConsent(matches!(consent, ConsentRequest::Ask));
        /// `required` (the default), or `optional` for a confidential client whose library does not support PKCE.
        pkce: PkceRequest => |pkce| ClientSetting::IsWithoutPkce(matches!(pkce, PkceRequest::Optional));
        /// Whether the client must use pushed authorization requests (PAR, RFC 9126). Default: `false`.
        require_pushed_authorization_requests: bool => ClientSetting::IsPushedOnly;
        /// Whether the client must use DPoP (RFC 9449). Default: `false`.
        dpop_bound_access_tokens: bool => ClientSetting::IsKeyBound;
        /// What `aud` of a client assertion must be: `issuer` (the default) or `token_endpoint`.
        assertion_audience: AudienceRequest
            => |audience| ClientSetting::NamesEndpoint(matches!(audience, AudienceRequest::TokenEndpoint));
        /// `never` (the default) accepts each client assertion once. `until_expiry` is for libraries that reuse one.
        assertion_reuse: ReuseRequest
            => |reuse| ClientSetting::RepeatsAssertions(matches!(reuse, ReuseRequest::UntilExpiry));
        /// Signs the client's ID tokens, and access tokens for its `resources`: `RS256` (the default) or `ES256`.
        algorithm: AlgorithmRequest => |algorithm| ClientSetting::Algorithm(algorithm.into());
        /// `all` (the default), or `minimal`: ID tokens have no profile, email, roles or groups, which `userinfo` still
        /// returns.
        id_token_claims: ClaimsRequest
            => |claims| ClientSetting::HasSmallIdTokens(matches!(claims, ClaimsRequest::Minimal));
        /// Whose names the claim `groups` lists: `roles` (the default) or `groups`.
        groups_claim: GroupsClaimRequest => |claim| ClientSetting::GroupsClaim(claim.into());
    }

    optional {
        /// The `https` URL that receives back-channel logout tokens. An internal host must be in the node setting
        /// `outbound_allow`.
        backchannel_logout_uri: String, Bounds::NONE, backchannel => ClientSetting::NoticeUri;
        /// The application's URL, which hosted pages link back to. Default: the origin of the redirect URI.
        home_page: String, Bounds::NONE, home_page => ClientSetting::HomePage;
        /// Where a user without access can ask for it: an `https` or `mailto` URL of at most 200 characters. The denial page
        /// links to it.
        contact_url: String, Bounds::NONE, contact_url => |url| ClientSetting::Option(ClientOption::ContactUrl(url));
        /// The ID or name of the service account that the client acts as with client credentials.
        service_account: String, Bounds::NONE, service => ClientSetting::ActsAs;
        /// The audience of access tokens if a request names no `resource`. Default: the issuer.
        default_resource: String, Bounds::each(Shape::Label), resource => ClientSetting::DefaultResource;
        /// The lifetime of access tokens, in seconds: 60 to 86400, by default 900. It also limits all access tokens for
        /// the client's `resources`.
        access_token_seconds: u64, Bounds::seconds(60, MAX_ACCESS_SECS), lifetime => ClientSetting::Access;
        /// The lifetime of refresh tokens, in seconds: 60 to 31622400. Default: the node setting
        /// `refresh_token_lifetime`.
        refresh_token_seconds: u64, Bounds::seconds(60, MAX_REFRESH_SECS), lifetime => ClientSetting::Refresh;
        /// A refresh token expires if it is not used for this many seconds: 60 to 31622400. Default: no such limit.
        refresh_idle_seconds: u64, Bounds::seconds(60, MAX_REFRESH_SECS), lifetime
            => |idle| ClientSetting::Option(ClientOption::RefreshIdle(idle));
        /// Scopes that are added to every authorization request, for applications whose scopes cannot be configured.
        always_scopes: Vec<String>, Bounds::each(Shape::Permission), scopes
            => |scopes| ClientSetting::Option(ClientOption::AlwaysScopes(scopes.unwrap_or_default()));
        /// Whether dynamic clients get none of the client's `scopes`, even if it is only an API. A configuration that omits it keeps
        /// it. Default: `false`, except after an upgrade from a release that offered no scopes.
        withhold_scopes: bool, Bounds::NONE, unchanged
            => |withholds| ClientSetting::Option(ClientOption::WithholdsScopes(withholds.unwrap_or_default()));
        /// Whether a session ends, with a logout token, when its user loses any group or role that its claims have named. If not, only
        /// the end of a membership with an end date does that. Default: `false`.
        revoke_on_lost_claims: bool, Bounds::NONE, unchanged
            => |revokes| ClientSetting::Option(ClientOption::RevokesOnLostClaims(revokes.unwrap_or_default()));
        /// Whether the application keeps no accounts of its own, like a CLI. An offboarding then lists it only if the user has
        /// opened it, or if it has provisioning. Default: `false`.
        keeps_no_accounts: bool, Bounds::NONE, unchanged
            => |is_so| ClientSetting::Option(ClientOption::KeepsNoAccounts(is_so.unwrap_or_default()));
        /// Whether client credentials with a secret get their tokens from shared sessions, mostly without a write. Then revoking
        /// one token revokes all of its session, and the audit log has the session, not each token. Default: `false`.
        shared_sessions: bool, Bounds::NONE, unchanged
            => |shares| ClientSetting::Option(ClientOption::SharesSessions(shares.unwrap_or_default()));
        /// Whether users sign in to one of their organizations, which tokens name in `org_id`. For an API, any value but `off` lets
        /// the roles in that organization count for its scopes. Default: `off`.
        organizations: OrganizationsRequest, Bounds::NONE, unchanged
            => |mode: Option<OrganizationsRequest>| ClientSetting::Option(ClientOption::Organizations(mode.map_or_default(Into::into)));
        /// Whether a user without an organization may create one while signing in. It requires `organizations`. Default: `false`.
        organization_sign_up: bool, Bounds::NONE, unchanged
            => |is_allowed| ClientSetting::Option(ClientOption::OrganizationSignUp(is_allowed.unwrap_or_default()));
        /// The name of the theme of its hosted pages and emails. Default: the account's.
        theme: String, Bounds::NONE, theme => |name| ClientSetting::Option(ClientOption::Theme(name));
        /// Its own sign-in page, in place of the hosted one: an `https` URL of at most 200 characters. That page sees passwords,
        /// so setting it requires `*`.
        sign_in_url: String, Bounds::NONE, sign_in_url => |url| ClientSetting::Option(ClientOption::SignInUrl(url));
        /// Whether the URIs of a confidential client may use `http` on any host, for a private network. Default: `false`.
        allow_http: bool, Bounds::NONE, unchanged
            => |allows| ClientSetting::Option(ClientOption::AllowsHttp(allows.unwrap_or_default()));
        /// The recipe whose instructions the console shows for this client, such as `gitea`. It changes no setting.
        recipe: String, Bounds::NONE, name => |recipe| ClientSetting::Option(ClientOption::Recipe(recipe));
        /// Any redirect URI that begins with one of these is accepted: at most 50, such as `https://app.example.com/`. Exact URIs
        /// are safer, so adding a prefix requires `*`.
        redirect_prefixes: Vec<String>, Bounds::list(Shape::Any), prefixes
            => |list| ClientSetting::Option(ClientOption::RedirectPrefixes(list.unwrap_or_default()));
        /// The same for post-logout redirect URIs.
        logout_prefixes: Vec<String>, Bounds::list(Shape::Any), prefixes
            => |list| ClientSetting::Option(ClientOption::LogoutPrefixes(list.unwrap_or_default()));
        /// `id` (the default), or `legacy_id`: `sub` is the ID that an imported user had at the previous provider. Writing it
        /// requires the same as `claims`.
        subject: SubjectClaim, Bounds::NONE, unchanged
            => |subject| ClientSetting::Option(ClientOption::LegacySubject(subject == Some(SubjectClaim::LegacyId)));
        /// `fapi2` enforces the FAPI 2.0 Security Profile, and rejects settings that contradict it. It requires `jwks` or
        /// `jwks_uri`. Setting it revokes the client's secrets, federated credentials and sessions. Default: none.
        profile: SecurityProfileRequest, Bounds::NONE, unchanged
            => |profile: Option<SecurityProfileRequest>| ClientSetting::Option(ClientOption::Profile(profile.map(Into::into)));
        /// The `https` URL of the client's JWKS, instead of `jwks`.
        jwks_uri: String;
        /// Who may use the application. Without it, every user may.
        access: AccessBody;
        /// The groups that the application is told about. Default: those in `access`; all, if it names none.
        shared_groups: SharedGroupsBody;
        /// How the application appears in My apps.
        launcher: LauncherPatch;
        /// Forward auth for an application behind a reverse proxy. It requires `access`.
        proxy: ProxyBody;
        /// A read-only LDAP tree of its users and groups. It requires `access`, a client ID in lower case, and the permissions
        /// `iam:users:read` and `iam:groups:read`.
        ldap: LdapBody;
        /// Claim mappings: at most 50. Writing them also requires `iam:users:read`, and `*` or a role that manages `"all"`.
        claims: Vec<ClaimBody>;
        /// Which of the client's tokens this API accepts, if they were requested with the scope `conclave`.
        api_access: ApiAccessPatch;
        /// `standard` (the default), or `keycloak`: tokens have `realm_access`, `resource_access` and other claims of Keycloak.
        /// Writing it requires the same as `claims`.
        token_format: TokenFormat;
        /// The settings of `token_format: "keycloak"`. They imply that format, unless the request names another.
        keycloak: KeycloakPatch;
    }
}

impl ClientRequest {
    pub(in crate::native) fn client_type(&self) -> ClientType {
        self.r#type.map_or(ClientType::Confidential, Into::into)
    }
}

/// A new client is parsed as a patch of an empty one.
impl From<ClientRequest> for ClientPatch {
    fn from(mut new: ClientRequest) -> Self {
        let declared = new.take_declared();
        Self {
            name: Patch::Set(new.name.into()),
            grant_types: new.grant_types,
            jwks: new.jwks.map_or(Patch::Keep, Patch::Set),
            saml: new.saml.map(Box::new).map_or(Patch::Keep, Patch::Set),
            ..declared
        }
    }
}
