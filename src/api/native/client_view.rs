//! Clients as the API shows them.

use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::client_options::OptionsView;
use crate::auth::jwks::keep_public;
use crate::domain::openid::client::{Client, ClientKeys, ClientType, GroupsClaim};
use crate::domain::openid::options::{self, Options};
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::{AccountId, Lifetime, Read, Rejection};
use crate::fields::{Rfc3339, UuidText};

#[derive(Serialize, ToSchema)]
#[schema(as = Client)]
pub(super) struct ClientView {
    /// The client ID (`client_id` in OIDC).
    pub(super) id: String,
    /// The name that users see when they sign in: 1 to 200 characters.
    name: String,
    /// `confidential` (has a secret or another credential) or `public`.
    r#type: &'static str,
    /// The redirect URIs: at most 50, compared exactly. On loopback hosts, any port matches.
    redirect_uris: Vec<String>,
    /// The allowed post-logout redirect URIs: at most 50.
    logout_uris: Vec<String>,
    /// The `https` URL that receives back-channel logout tokens. An internal host must be in the node setting
    /// `outbound_allow`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    backchannel_logout_uri: Option<String>,
    /// The application's URL, which hosted pages link back to. Default: the origin of the redirect URI.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    home_page: Option<String>,
    /// The grant types that the client may use.
    grant_types: Vec<&'static str>,
    /// `ask` requires the user's consent before the client gets a token. Default: `never`.
    consent: &'static str,
    /// `required` (the default), or `optional` for a confidential client whose library does not support PKCE.
    pkce: &'static str,
    /// Permissions that the client may request as scopes. A token gets those that its user holds.
    scopes: Vec<String>,
    /// The resource indicators (RFC 8707) of the APIs that this client represents. It can introspect tokens for them.
    resources: Vec<String>,
    /// Scopes of the client's `resources` that users get without holding a permission.
    open_scopes: Vec<String>,
    /// The resources for which the client may exchange the tokens that it receives (RFC 8693).
    exchange_to: Vec<String>,
    /// The client's public keys as a JWKS, for `private_key_jwt`: at most 16384 bytes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, value_type = Object)]
    jwks: Option<Value>,
    /// The `https` URL of the client's JWKS, instead of `jwks`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    jwks_uri: Option<String>,
    /// What `aud` of a client assertion must be: `issuer` (the default) or `token_endpoint`.
    assertion_audience: &'static str,
    /// `never` (the default) accepts each client assertion once. `until_expiry` is for libraries that reuse one.
    assertion_reuse: &'static str,
    /// Whether the client must use pushed authorization requests (PAR, RFC 9126). Default: `false`.
    require_pushed_authorization_requests: bool,
    /// Whether the client must use DPoP (RFC 9449). Default: `false`.
    dpop_bound_access_tokens: bool,
    /// The ID of the service account that the client acts as with client credentials.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    service_account: Option<UuidText>,
    /// Signs the client's ID tokens, and access tokens for its `resources`: `RS256` (the default) or `ES256`.
    algorithm: &'static str,
    /// The lifetime of access tokens, in seconds: 60 to 86400, by default 900. It also limits all access tokens for
    /// the client's `resources`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    access_token_seconds: Option<u64>,
    /// The lifetime of refresh tokens, in seconds: 60 to 31622400. Default: the node setting
    /// `refresh_token_lifetime`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    refresh_token_seconds: Option<u64>,
    /// `all` (the default), or `minimal`: ID tokens have no profile, email, roles or groups, which `userinfo` still
    /// returns.
    id_token_claims: &'static str,
    /// Whose names the claim `groups` lists: `roles` (the default) or `groups`.
    groups_claim: &'static str,
    /// The scopes of a request that names none. Default: `openid`.
    default_scopes: Vec<String>,
    /// The audience of access tokens if a request names no `resource`. Default: the issuer.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    default_resource: Option<String>,
    /// Whether users can sign in through the client. Disabling it revokes its tokens.
    enabled: bool,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When it was last changed (RFC 3339).
    updated_at: Rfc3339,
    #[serde(flatten)]
    options: OptionsView,
}

impl ClientView {
    pub(super) fn new(rows: &dyn Read, account: AccountId, client: &Client) -> Result<Self, Rejection> {
        let mut view = Self::with_options(client, &options::of(rows, account, &client.id)?);
        view.options.locate(account, &client.id);
        Ok(view)
    }

    pub(super) fn with_options(client: &Client, options: &Options) -> Self {
        let (jwks, jwks_uri) = match &client.keys {
            ClientKeys::None => (None, None),
            ClientKeys::Inline(keys) => {
                (serde_json::from_str(keys).ok().as_ref().and_then(keep_public), None)
            }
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
            service_account: client.acts_as.map(UuidText::new),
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
            created_at: Rfc3339::from(client.created_at),
            updated_at: Rfc3339::from(client.updated_at),
            options: OptionsView::new(options),
        }
    }
}

/// The client as `GET` returns it. The console fills its forms from it.
pub fn client_json(rows: &dyn Read, account: AccountId, client: &Client) -> Result<Value, Rejection> {
    Ok(serde_json::json!(ClientView::new(rows, account, client)?))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::domain::openid::client::ClientId;
    use crate::domain::{Label, Timestamp};

    #[test]
    fn a_private_key_that_an_earlier_release_has_stored_is_not_shown() {
        let id = ClientId::parse("app").unwrap();
        let mut client =
            Client::new(id, Label::parse("App").unwrap(), ClientType::Confidential, Timestamp(0));
        client.keys =
            ClientKeys::Inline(json!({"keys": [{"kty": "OKP", "x": "eA", "d": "hunter2"}]}).to_string());

        let view = ClientView::with_options(&client, &Options::default());
        assert_eq!(view.jwks, Some(json!({"keys": [{"kty": "OKP", "x": "eA"}]})));
        assert!(!format!("{client:?}").contains("hunter2"));
    }
}
