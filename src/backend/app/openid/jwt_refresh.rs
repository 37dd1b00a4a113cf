//! Refresh tokens in the shape of a JWT, because Keycloak's libraries decode them.
//!
//! The real token takes the place of the signature. The claims only inform the client: they are never read back.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave_cluster::state::View;
use serde::{Deserialize, Deserializer};
use serde_json::json;

use super::token::{AccessClaims, TokenInput};
use crate::app::{App, Failure};
use crate::auth::token::REFRESH_TOKEN_PREFIX;
use crate::domain::access_policy::sessions::terms_of;
use crate::domain::openid::session::ClientSession;
use crate::domain::openid::{idle, keycloak};
use crate::domain::{AccountId, SessionId};
use crate::secret::Secret;

/// What Keycloak adds to a token response.
pub struct KeycloakResponse {
    /// The `sid` of the ID token.
    pub session_state: Option<SessionId>,
    /// 0 without a refresh token.
    pub refresh_expires_in: u64,
}

impl App {
    /// Wraps the refresh token of a client that expects Keycloak's token response. `None` for other clients.
    pub(super) fn wrap_refresh_token(
        &self,
        view: &View,
        account: AccountId,
        given: &mut TokenInput<'_>,
        own: &ClientSession,
        access: &AccessClaims,
    ) -> Result<Option<KeycloakResponse>, Failure> {
        let is_expected = given.client.is_at_realm
            || (given.refresh.is_some()
                && keycloak::extras_of(view, account, &own.client)?.has_jwt_refresh_tokens);
        if !is_expected {
            return Ok(None);
        }
        let session_state = own.parent.filter(|_| !own.is_delegated);
        let Some(token) = &given.refresh else {
            return Ok(Some(KeycloakResponse { session_state, refresh_expires_in: 0 }));
        };

        let session = given.session;
        let end = idle::deadline(view, account, &own.client, session)?.unwrap_or(session.expires_at);
        let end = terms_of(view, account, session.id)?.cap(end);
        let exp = self.ahead(view).date(end.min(session.expires_at)).seconds();
        let claims = json!({
            "typ": "Refresh", "iss": access.iss, "sub": access.sub, "azp": access.client_id,
            "sid": session_state, "iat": access.iat, "exp": exp,
        });

        let payload = URL_SAFE_NO_PAD.encode(claims.to_string());
        let mut wrapped = format!("{HEADER}{payload}.");
        URL_SAFE_NO_PAD.encode_string(token.expose(), &mut wrapped);
        given.refresh = Some(Secret::new(wrapped));
        Ok(Some(KeycloakResponse { session_state, refresh_expires_in: exp.saturating_sub(access.iat) }))
    }
}

/// Reads a parameter that may be a wrapped refresh token. Other tokens stay as they are.
pub fn unwrap_token<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Secret<String>>, D::Error> {
    let token = Option::<Secret<String>>::deserialize(from)?;
    Ok(token.map(|token| find_wrapped(token.expose()).unwrap_or(token)))
}

fn find_wrapped(token: &str) -> Option<Secret<String>> {
    let (_, encoded) = token.strip_prefix(HEADER)?.split_once('.')?;
    let inner = String::from_utf8(URL_SAFE_NO_PAD.decode(encoded).ok()?).ok()?;
    inner.starts_with(REFRESH_TOKEN_PREFIX).then(|| Secret::new(inner))
}

/// `{"alg":"HS512","typ":"JWT"}`, which no published key verifies.
const HEADER: &str = "eyJhbGciOiJIUzUxMiIsInR5cCI6IkpXVCJ9.";
