//! Verifies that an access token is genuine, of this account, and not expired.
//!
//! # Why
//! - The key decides: it is found by its kid among the keys of the request's account, and it determines the algorithm.
//!   The token's own statements are only compared with it.
//! - A header with any other field than `alg`, `typ` and `kid` is refused. We never wrote one, and the others (`jwk`,
//!   `jku`, `x5u`, `crit`, ...) require trust in the sender.
//! - The time is that of the node's [`conclave_cluster::Clock`]. The JWT library would use the system's clock, which a
//!   simulation cannot control.

use std::cell::OnceCell;
use std::num::NonZeroUsize;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave_cluster::LogTime;
use serde::Deserialize;

use super::cache::{TokenCache, TokenHash};
use super::claims::{Claims, Untimely};
use super::keys::{KeySet, VerifyingKey, install_provider};
use super::signer::ACCESS_TOKEN_TYP;

/// Verifies access tokens and caches their signatures.
#[derive(Debug)]
pub struct Verifier {
    cache: TokenCache<Claims>,
}

/// A token as a caller sends it, with the hash by which it is cached.
pub struct Presented<'t> {
    text: &'t str,
    /// `None` if the token is too long.
    hash: Option<TokenHash>,
    /// The claims of the token, read once and only when needed. They are not trusted before the signature is verified.
    unverified: OnceCell<Option<Claims>>,
}

/// The values that a token must match.
#[derive(Clone, Copy, Debug)]
pub struct Expected<'e> {
    /// The keys of the request's account; the token must be of the same account.
    pub keys: &'e KeySet,
    /// The account's issuer.
    pub issuer: &'e str,
    /// The audience that the token must have; `None` if only the issuer is checked.
    pub audience: Option<&'e str>,
    /// The time now.
    pub now: LogTime,
}

/// Why a token is refused. For logs and metrics: clients get the same answer for all of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    /// Longer than [`Verifier::MAX_TOKEN_BYTES`].
    #[error("token too long")]
    TooLong,
    /// Not three parts of base64url, or a header that is not exactly `alg`, `typ` and `kid`.
    #[error("malformed token")]
    Malformed,
    /// The `typ` is not that of an access token.
    #[error("token of another kind")]
    WrongKind,
    /// This account has no key with this id.
    #[error("token signed by a key that this account does not have")]
    UnknownKey,
    /// The algorithm is not that of the key.
    #[error("token with another algorithm than its key's")]
    WrongAlgorithm,
    /// The token is not signed by that key.
    #[error("bad token signature")]
    BadSignature,
    /// The token is genuine, but a claim is missing or has the wrong type.
    #[error("token with missing or malformed claims")]
    BadClaims,
    /// The token is for another account, issuer or audience.
    #[error("token for another account, issuer or audience")]
    NotForUs,
    /// The token is not valid yet.
    #[error("token not yet valid")]
    NotYet,
    /// The token has expired.
    #[error("token expired")]
    Expired,
}

impl Verifier {
    /// The longest token, in bytes.
    pub const MAX_TOKEN_BYTES: usize = 8 * 1024;

    /// Caches at least `capacity` tokens, each in about 1 kB.
    pub fn new(capacity: NonZeroUsize) -> Self {
        install_provider();
        Self { cache: TokenCache::new(capacity) }
    }

    /// Verifies a token. A cached one costs a hash instead of a signature; its key, account, issuer, audience and time
    /// are checked every time.
    ///
    /// **The caller must check that the session still exists**, in rows that are fresh enough, every time: the verifier
    /// does not know of revocations.
    pub fn verify<'t>(
        &self,
        token: impl Into<Presented<'t>>,
        expected: &Expected<'_>,
    ) -> Result<Arc<Claims>, TokenError> {
        let token = token.into();
        let hash = token.hash.ok_or(TokenError::TooLong)?;
        let is_good = |kid: &str, identity: &[u8; 32]| {
            expected.keys.find(kid).is_some_and(|key| key.identity() == identity)
        };
        if let Some(claims) = self.cache.get(&hash, is_good) {
            return match check(&claims, expected) {
                Ok(()) => Ok(claims),
                Err(error) => {
                    if error == TokenError::Expired {
                        self.cache.remove(&hash);
                    }
                    Err(error)
                }
            };
        }
        let key = find_key(token.text, expected.keys)?;
        check_signature(token.text, key)?;
        let claims = Arc::new(token.into_claims().ok_or(TokenError::BadClaims)?);
        check(&claims, expected)?;
        self.cache.put(hash, key.kid(), *key.identity(), Arc::clone(&claims));
        Ok(claims)
    }

    /// The account that a token claims, **unverified**: use it only to find the key set for [`Verifier::verify`]. A
    /// cached token is not read again.
    pub fn claimed_account(&self, token: &Presented<'_>) -> Option<String> {
        match self.cache.peek(token.hash.as_ref()?) {
            Some(claims) => Some(claims.acct.clone()),
            None => token.unverified_account().map(str::to_owned),
        }
    }

    /// The number of cached tokens, for metrics.
    pub fn cached(&self) -> usize {
        self.cache.len()
    }
}

impl<'t, T: AsRef<str> + ?Sized> From<&'t T> for Presented<'t> {
    fn from(text: &'t T) -> Self {
        let text = text.as_ref();
        let hash = (text.len() <= Verifier::MAX_TOKEN_BYTES).then(|| TokenHash::of(text));
        Self { text, hash, unverified: OnceCell::new() }
    }
}

impl Presented<'_> {
    /// The account that the token claims, read from the token itself.
    pub(crate) fn unverified_account(&self) -> Option<&str> {
        // A token that is too long is not read.
        self.hash?;
        self.unverified.get_or_init(|| read_claims(self.text)).as_ref().map(|claims| &*claims.acct)
    }

    fn into_claims(self) -> Option<Claims> {
        self.unverified.into_inner().unwrap_or_else(|| read_claims(self.text))
    }
}

fn read_claims(token: &str) -> Option<Claims> {
    let [_, payload, _] = split(token).ok()?;
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(payload).ok()?).ok()
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct StrictHeader {
    alg: String,
    typ: String,
    kid: String,
}

fn find_key<'k>(token: &str, keys: &'k KeySet) -> Result<&'k VerifyingKey, TokenError> {
    let [header, _, _] = split(token)?;
    let json = URL_SAFE_NO_PAD.decode(header).map_err(|_| TokenError::Malformed)?;
    let header: StrictHeader = serde_json::from_slice(&json).map_err(|_| TokenError::Malformed)?;
    if header.typ != ACCESS_TOKEN_TYP {
        return Err(TokenError::WrongKind);
    }
    let key = keys.find(&header.kid).ok_or(TokenError::UnknownKey)?;
    if header.alg == key.algorithm().name() { Ok(key) } else { Err(TokenError::WrongAlgorithm) }
}

fn check_signature(token: &str, key: &VerifyingKey) -> Result<(), TokenError> {
    let (message, signature) = token.rsplit_once('.').ok_or(TokenError::Malformed)?;
    // The algorithm is that of the key, never the one that the token names.
    let algorithm = key.algorithm().jwt();
    let signs =
        |key| jsonwebtoken::crypto::verify(signature, message.as_bytes(), key, algorithm).unwrap_or(false);
    if key.decoding().iter().any(signs) { Ok(()) } else { Err(TokenError::BadSignature) }
}

/// Checks all that can change between two uses of a token, or differ between two requests.
fn check(claims: &Claims, expected: &Expected<'_>) -> Result<(), TokenError> {
    let is_for_us = claims.acct == expected.keys.account()
        && claims.iss == expected.issuer
        && expected.audience.is_none_or(|audience| claims.aud.is(audience));
    if !is_for_us {
        return Err(TokenError::NotForUs);
    }
    claims.check_time(expected.now).map_err(|untimely| match untimely {
        Untimely::NotYet => TokenError::NotYet,
        Untimely::Expired => TokenError::Expired,
    })
}

fn split(token: &str) -> Result<[&str; 3], TokenError> {
    let mut parts = token.split('.');
    match (parts.next(), parts.next(), parts.next(), parts.next()) {
        (Some(header), Some(payload), Some(signature), None) => Ok([header, payload, signature]),
        _ => Err(TokenError::Malformed),
    }
}

#[cfg(test)]
#[path = "forged_tests.rs"]
mod forged_tests;
#[cfg(test)]
#[path = "verifier_tests.rs"]
mod tests;
