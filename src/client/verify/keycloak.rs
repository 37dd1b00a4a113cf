//! Verifies the access tokens of clients with `token_format: "keycloak"`.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Map, Value};

use super::status::{Status, StatusLists};
use super::{TokenError, Verifier, signed_claims};

/// Verifies OIDC access tokens in Keycloak's format, and no others. [`Verifier::keycloak_format`] creates it.
#[derive(Clone, Debug)]
pub struct KeycloakVerifier(Verifier);

/// The claims of an access token in Keycloak's format. Times are seconds since 1970.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct KeycloakClaims {
    /// Issuer.
    pub iss: String,
    /// The ID of the user, or of the client or its service account for client credentials.
    pub sub: String,
    /// The client that got the token.
    pub azp: String,
    /// Expiry, exclusive.
    pub exp: u64,
    /// Issued at.
    pub iat: u64,
    /// The scopes, separated by spaces.
    #[serde(default)]
    pub scope: String,
    /// The roles that belong to no client.
    #[serde(default)]
    pub realm_access: KeycloakRoles,
    /// The roles of each client.
    #[serde(default)]
    pub resource_access: BTreeMap<String, KeycloakRoles>,
    /// All other claims, such as `aud`, `preferred_username` and `email`.
    #[serde(flatten)]
    pub other: Map<String, Value>,
}

/// The roles of the realm, or of one client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct KeycloakRoles {
    /// Their names when the token was issued.
    pub roles: Vec<String>,
}

/// ID tokens have the same `typ` in their header.
const HEADER_TYP: &str = "JWT";
/// Only access tokens have this claim `typ`: no claim mapping can write it.
const CLAIM_TYP: &str = "Bearer";

impl Verifier {
    /// Verifies OIDC access tokens in Keycloak's format instead of those of `/v1`. The issuer must be the account's OIDC issuer,
    /// and the [audience](Self::audience) one that these tokens have, usually the client ID of your API.
    #[must_use]
    pub fn keycloak_format(self) -> KeycloakVerifier {
        let keys = self.keys.of_oidc_issuer(&self.account);
        let lists = StatusLists::of_oidc_issuer(&self.account);
        KeycloakVerifier(Self { keys, lists, ..self })
    }
}

impl KeycloakVerifier {
    /// Like [`Verifier::verify`].
    ///
    /// # Errors
    /// See [`TokenError`]. An ID token and a DPoP-bound token are [`TokenError::WrongKind`].
    pub async fn verify(&self, token: &str) -> Result<KeycloakClaims, TokenError> {
        let Self(verifier) = self;
        let all: Value = signed_claims(token, HEADER_TYP, &verifier.keys).await?;
        if all.get("typ").and_then(Value::as_str) != Some(CLAIM_TYP) || all.get("cnf").is_some() {
            return Err(TokenError::WrongKind);
        }

        let claims = KeycloakClaims::deserialize(&all).map_err(|_| TokenError::BadClaims)?;
        if claims.iss != *verifier.issuer || !claims.has_audience(&verifier.audience) {
            return Err(TokenError::NotForUs);
        }
        verifier.check_times(claims.iat, claims.exp)?;

        let status = all.get("status").map(Status::deserialize).transpose();
        verifier.check_status(status.map_err(|_| TokenError::BadClaims)?).await?;
        Ok(claims)
    }
}

impl KeycloakClaims {
    fn has_audience(&self, audience: &str) -> bool {
        match self.other.get("aud") {
            Some(Value::Array(several)) => several.iter().any(|one| one == audience),
            one => one.is_some_and(|one| one == audience),
        }
    }
}
