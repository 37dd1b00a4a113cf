//! Tokens: refresh, validate, introspect, revoke.

use reqwest::Method;
use serde::{Deserialize, Serialize};

use super::{Account, Answer, Call, Read, Tokens, Write};
use crate::secret::Secret;
use crate::wire;

/// The tokens of an account.
#[derive(Clone, Debug)]
pub struct TokenCalls(pub(super) Account);

/// Whether an access token is valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub struct Validity {
    /// Whether the token, its session and its owner are valid now.
    pub valid: bool,
}

/// The data of a token (RFC 7662). For an invalid token, only `active` is set.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Introspection {
    /// Whether the token is valid.
    pub active: bool,
    /// The id of its owner.
    pub sub: Option<String>,
    /// The name or e-mail address of its owner.
    pub username: Option<String>,
    /// `root`, `user` or `service-account`.
    pub kind: Option<String>,
    /// The account.
    pub account: Option<String>,
    /// The session.
    pub session: Option<String>,
    /// The roles when it was issued.
    #[serde(default)]
    pub roles: Vec<String>,
    /// Issuer.
    pub iss: Option<String>,
    /// Audience.
    pub aud: Option<String>,
    /// Issued at, in seconds since 1970.
    pub iat: Option<u64>,
    /// Not valid before.
    pub nbf: Option<u64>,
    /// Expiry, exclusive.
    pub exp: Option<u64>,
    /// The id of the token.
    pub jti: Option<String>,
    /// When the user last authenticated.
    pub auth_time: Option<u64>,
    /// The assurance level: `aal1`, `aal2` with a second factor, `phr` with a passkey.
    pub acr: Option<String>,
}

#[derive(Serialize)]
struct Token {
    #[serde(serialize_with = "wire::exposed")]
    token: Secret<String>,
}

#[derive(Serialize)]
struct RefreshToken {
    #[serde(serialize_with = "wire::exposed")]
    refresh_token: Secret<String>,
}

impl TokenCalls {
    /// Returns a new access token, and the next refresh token if they rotate. [`crate::Session`] does this
    /// automatically.
    pub fn refresh(&self, refresh_token: impl Into<Secret<String>>) -> Call<Answer<Tokens>, Write> {
        let body = RefreshToken { refresh_token: refresh_token.into() };
        self.0.stranger().write(Method::POST, self.0.below("tokens").word("refresh")).json(&body)
    }

    /// Asks the cluster whether an access token is valid now.
    pub fn validate(&self, token: impl Into<Secret<String>>) -> Call<Answer<Validity>, Read> {
        let body = Token { token: token.into() };
        self.0.stranger().query(self.0.below("tokens").word("validate")).json(&body)
    }

    /// Shows the data of an access token. Tokens of other principals require a permission.
    pub fn introspect(&self, token: impl Into<Secret<String>>) -> Call<Answer<Introspection>, Read> {
        self.0.query(self.0.below("tokens").word("introspect")).json(&Token { token: token.into() })
    }

    /// Ends the session of an access or refresh token. If there is no such session, this is not an error.
    pub fn revoke(&self, token: impl Into<Secret<String>>) -> Call<Answer<()>, Write> {
        let body = Token { token: token.into() };
        self.0.stranger().command(Method::POST, self.0.below("tokens").word("revoke")).json(&body)
    }
}
