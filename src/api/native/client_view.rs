//! Clients as the API shows them.

use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use crate::api::reply::time;
use crate::domain::Lifetime;
use crate::domain::openid::client::{Client, ClientKeys, ClientType, GroupsClaim};
use crate::domain::openid::redirect::RedirectUri;

#[derive(Serialize, ToSchema)]
#[schema(as = Client)]
pub(super) struct ClientView {
    id: String,
    name: String,
    /// `confidential` or `public`.
    r#type: &'static str,
    redirect_uris: Vec<String>,
    logout_uris: Vec<String>,
    /// Where it hears that a browser was signed out.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    backchannel_logout_uri: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    home_page: Option<String>,
    grant_types: Vec<&'static str>,
    /// `never` or `ask`.
    consent: &'static str,
    /// `required` or `optional`.
    pkce: &'static str,
    /// Permissions that it may ask for as scopes.
    scopes: Vec<String>,
    /// APIs that it answers for.
    resources: Vec<String>,
    /// Scopes of these APIs that users need no permission for.
    open_scopes: Vec<String>,
    /// APIs for which it may exchange the tokens that it is sent.
    exchange_to: Vec<String>,
    /// Its public keys, if it signs assertions.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, value_type = Object)]
    jwks: Option<Value>,
    /// Where they are.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    jwks_uri: Option<String>,
    /// `issuer` or `token_endpoint`.
    assertion_audience: &'static str,
    /// `never` or `until_expiry`.
    assertion_reuse: &'static str,
    require_pushed_authorization_requests: bool,
    dpop_bound_access_tokens: bool,
    /// Who it is when it acts for itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, format = Uuid)]
    service_account: Option<String>,
    /// `RS256` or `ES256`: what its ID tokens are signed with, and access tokens for its `resources`.
    algorithm: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    access_token_seconds: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    refresh_token_seconds: Option<u64>,
    /// `all` or `minimal`.
    id_token_claims: &'static str,
    /// `roles` or `groups`: whose names the claim `groups` has.
    groups_claim: &'static str,
    /// What it gets where it asks for no scope. Empty: `openid`.
    default_scopes: Vec<String>,
    /// The API that its tokens are for where it names none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    default_resource: Option<String>,
    enabled: bool,
    #[schema(format = DateTime)]
    created_at: String,
    #[schema(format = DateTime)]
    updated_at: String,
}

impl ClientView {
    pub(super) fn new(client: &Client) -> Self {
        let (jwks, jwks_uri) = match &client.keys {
            ClientKeys::None => (None, None),
            ClientKeys::Inline(keys) => (serde_json::from_str(keys).ok(), None),
            ClientKeys::At(uri) => (None, Some(uri.to_string())),
        };
        let texts = |uris: &[RedirectUri]| uris.iter().map(ToString::to_string).collect();
        Self {
            id: client.id.to_string(),
            name: client.name.to_string(),
            r#type: match client.client_type {
                ClientType::Confidential => "confidential",
                ClientType::Public => "public",
            },
            redirect_uris: texts(&client.redirect_uris),
            logout_uris: texts(&client.logout_uris),
            backchannel_logout_uri: client.notice_uri.as_ref().map(ToString::to_string),
            home_page: client.home_page.as_ref().map(ToString::to_string),
            grant_types: client.grants.iter().map(|grant| grant.name()).collect(),
            consent: if client.asks_consent { "ask" } else { "never" },
            pkce: if client.is_without_pkce { "optional" } else { "required" },
            scopes: client.scopes.iter().map(ToString::to_string).collect(),
            resources: client.resources.iter().map(ToString::to_string).collect(),
            open_scopes: client.open_scopes.iter().map(ToString::to_string).collect(),
            exchange_to: client.exchanges_for.iter().map(ToString::to_string).collect(),
            jwks,
            jwks_uri,
            assertion_audience: if client.names_endpoint { "token_endpoint" } else { "issuer" },
            assertion_reuse: if client.repeats_assertions { "until_expiry" } else { "never" },
            require_pushed_authorization_requests: client.is_pushed_only,
            dpop_bound_access_tokens: client.is_key_bound,
            service_account: client.acts_as.map(|service| service.to_string()),
            access_token_seconds: client.access.map(Lifetime::seconds),
            refresh_token_seconds: client.refresh.map(Lifetime::seconds),
            id_token_claims: if client.has_small_id_tokens { "minimal" } else { "all" },
            groups_claim: match client.groups_claim {
                GroupsClaim::Roles => "roles",
                GroupsClaim::Groups => "groups",
            },
            default_scopes: client.default_scopes.iter().map(ToString::to_string).collect(),
            default_resource: client.default_resource.as_ref().map(ToString::to_string),
            algorithm: crate::auth::jws::name(client.algorithm),
            enabled: client.is_enabled,
            created_at: time(client.created_at),
            updated_at: time(client.updated_at),
        }
    }
}
