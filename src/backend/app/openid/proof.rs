//! Tokens that are bound to a key (`DPoP`, RFC 9449).

use aws_lc_rs::constant_time::verify_slices_are_equal;
use aws_lc_rs::digest;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave_cluster::state::View;
use jsonwebtoken::jwk::ThumbprintHash;
use jsonwebtoken::{Algorithm, DecodingKey};
use serde::Deserialize;

use super::access::GoodToken;
use super::jose::{self, milliseconds};
use super::request::OAuthError;
use super::seen::id_of;
use crate::app::{App, Failure, Request};
use crate::auth::mint::{MintKey, NoRandomness};
use crate::auth::sealed_value::{self, Purpose};
use crate::domain::openid::{profile, realm, settings};
use crate::domain::{AccountId, Label, Lifetime, Timestamp};

#[derive(Deserialize)]
struct Proof {
    htm: String,
    htu: String,
    iat: f64,
    jti: String,
    ath: Option<String>,
    nonce: Option<String>,
}

/// A valid proof, which may have been used before.
pub(super) struct VerifiedProof {
    /// The thumbprint of its key.
    pub(super) key: Label,
    jti: String,
    /// Its use must be remembered until then.
    until: Timestamp,
}

/// The signature algorithms of these keys.
pub const PROVEN_WITH: [&str; 4] = ["ES256", "EdDSA", "Ed25519", "PS256"];

/// The maximum difference between the time of a proof and the time of the cluster, in both directions.
const WITHIN_MS: u64 = 60_000;

/// The lifetime of a nonce, on any node.
const NONCE_MS: u64 = 300_000;

const BAD_PROOF: OAuthError = OAuthError(
    "invalid_dpop_proof",
    "The DPoP header must be a fresh proof for this method and URL, signed with ES256, PS256 or EdDSA by the \
     public key in its header, without `crit`.",
);

/// The error for a client that has no nonce yet, or whose nonce is too old.
pub const NEEDS_NONCE: OAuthError = OAuthError(
    "use_dpop_nonce",
    "The `nonce` of the DPoP proof must be the value of the DPoP-Nonce header of this response.",
);

impl App {
    /// The thumbprint of the key that a request proves by a fresh proof for this endpoint.
    ///
    /// # Errors
    /// If this node cannot check the proof.
    pub fn proven_key(
        &self,
        view: &View,
        account: AccountId,
        proof: &str,
        target: (&str, &str),
    ) -> Result<Result<Label, OAuthError>, Failure> {
        let verified = self.verify_proof(view, account, proof, target, None)?;
        Ok(verified.and_then(|proof| {
            if self.consume_proof(account, &proof, self.now(view)) { Ok(proof.key) } else { Err(BAD_PROOF) }
        }))
    }

    /// Accepts the proof that comes with an access token, which is `shown` as text. With the profile `fapi2`, all nodes
    /// together accept it once: unlike a token request, this one has no single-use assertion.
    ///
    /// # Errors
    /// If this node cannot check the proof, or cannot mark it as used.
    pub async fn accept_token_proof(
        &self,
        view: &View,
        account: AccountId,
        proof: &str,
        target: (&str, &str),
        (shown, token): (&str, &GoodToken),
        request: &Request,
    ) -> Result<Result<(), OAuthError>, Failure> {
        let proof = match self.verify_proof(view, account, proof, target, Some(shown))? {
            Ok(proof) => proof,
            Err(error) => return Ok(Err(error)),
        };
        let thumbprint = proof.key.as_str();
        let binding = token.claims.cnf.as_ref();
        let is_of_holder = binding.is_some_and(|bound| bound.jkt == thumbprint);
        if !is_of_holder || !self.consume_proof(account, &proof, self.now(view)) {
            return Ok(Err(BAD_PROOF));
        }

        let client = self.find_client(view, account, &token.claims.client_id)?;
        if client.is_some_and(|client| profile::is_fapi(view, account, &client.row)) {
            let id = id_of(&[account.as_str(), "dpop", thumbprint, &proof.jti]);
            if !self.consume_assertion(account, id, proof.until, request).await? {
                return Ok(Err(BAD_PROOF));
            }
        }
        Ok(Ok(()))
    }

    /// Checks everything about a proof except that it is unused.
    pub(super) fn verify_proof(
        &self,
        view: &View,
        account: AccountId,
        proof: &str,
        (method, endpoint): (&str, &str),
        token: Option<&str>,
    ) -> Result<Result<VerifiedProof, OAuthError>, Failure> {
        let Some(place) = self.openid_place(view, account)? else { return Ok(Err(BAD_PROOF)) };
        let Some((said, key)) = opened(proof) else { return Ok(Err(BAD_PROOF)) };
        let now = self.now(view);
        let Some(made) = milliseconds(said.iat) else { return Ok(Err(BAD_PROOF)) };
        let made = self.ahead(view).time(Timestamp(made));
        let is_for_token = token.is_none_or(|token| {
            let hash = URL_SAFE_NO_PAD.encode(digest::digest(&digest::SHA256, token.as_bytes()));
            let shown = said.ath.as_deref().unwrap_or_default();
            verify_slices_are_equal(shown.as_bytes(), hash.as_bytes()).is_ok()
        });
        let realm = realm::issuer_of(view, account)?;
        let is_good = said.htm == method
            && place.has_endpoint(realm.as_ref(), endpoint, |url| normalized(url) == normalized(&said.htu))
            && made.0.abs_diff(now.0) <= WITHIN_MS
            && is_for_token;
        if is_good && settings::of(view, account)?.needs_nonce {
            let nonce = said.nonce.as_deref().unwrap_or_default();
            if !is_nonce(self.sealing_key()?, account, nonce, now) {
                return Ok(Err(NEEDS_NONCE));
            }
        }
        let until = made.plus(Lifetime(2 * WITHIN_MS));
        match Label::parse(&key) {
            Ok(key) if is_good => Ok(Ok(VerifiedProof { key, jti: said.jti, until })),
            Ok(_) | Err(_) => Ok(Err(BAD_PROOF)),
        }
    }

    /// Marks a proof as used. Returns whether this is its first use.
    pub(super) fn consume_proof(&self, account: AccountId, proof: &VerifiedProof, now: Timestamp) -> bool {
        self.openid.proofs.is_new(account, &[proof.key.as_str(), &proof.jti], proof.until, now)
    }

    /// Undoes [`App::consume_proof`], for a request that has issued nothing and starts over.
    pub(super) fn release_proof(&self, account: AccountId, proof: &VerifiedProof) {
        self.openid.proofs.forget(account, &[proof.key.as_str(), &proof.jti]);
    }

    /// The nonce for the next proof, if the account requires one.
    ///
    /// # Errors
    /// While this node does not have the cluster's secrets yet.
    pub fn proof_nonce(&self, account: AccountId) -> Result<Option<String>, Failure> {
        // The latest rows, because these may have refused the request.
        let view = &self.cluster.view();
        if !settings::of(view, account)?.needs_nonce {
            return Ok(None);
        }
        Ok(Some(nonce(self.sealing_key()?, account, self.now(view))?))
    }
}

/// A URL without query, fragment and default port, with scheme and host in lower case (RFC 9449, section 4.3).
fn normalized(url: &str) -> String {
    let url = url.split(['?', '#']).next().unwrap_or_default();
    let (scheme, rest) = url.split_once("://").unwrap_or_default();
    let (host, path) = rest.split_once('/').unwrap_or((rest, ""));
    let default_port = if scheme.eq_ignore_ascii_case("https") { ":443" } else { ":80" };
    let host = host.strip_suffix(default_port).unwrap_or(host);
    format!("{}://{}/{path}", scheme.to_ascii_lowercase(), host.to_ascii_lowercase())
}

/// The current time, sealed.
fn nonce(key: &MintKey, account: AccountId, now: Timestamp) -> Result<String, NoRandomness> {
    sealed_value::seal(key, Purpose::Nonce, account.as_str(), &now)
}

fn is_nonce(key: &MintKey, account: AccountId, text: &str, now: Timestamp) -> bool {
    let made = sealed_value::open::<Timestamp>(key, Purpose::Nonce, account.as_str(), text);
    made.is_ok_and(|made| now.0.saturating_sub(made.0) <= NONCE_MS)
}

/// The claims of a proof, and the thumbprint of the key that signed it.
fn opened(proof: &str) -> Option<(Proof, String)> {
    let header = jose::header(proof)?;
    let is_kind = header.typ.as_deref().is_some_and(|typ| jose::is_type(typ, "dpop+jwt"))
        && matches!(header.alg, Algorithm::ES256 | Algorithm::PS256 | Algorithm::EdDSA);
    let key = header.jwk.filter(|_| is_kind)?;
    let claims: Proof = jose::verify(proof, &DecodingKey::from_jwk(&key).ok()?, header.alg)?;
    Some((claims, key.thumbprint(ThumbprintHash::SHA256).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_nonce_is_good_for_some_minutes_in_its_account() {
        let (key, made) = (MintKey::random().unwrap(), Timestamp(1_000_000));
        let text = nonce(&key, AccountId::DEFAULT, made).unwrap();
        // The time of another node may be a little behind.
        for (now, is_good) in
            [(made.0 - 1_000, true), (made.0 + NONCE_MS, true), (made.0 + NONCE_MS + 1, false)]
        {
            assert_eq!(is_nonce(&key, AccountId::DEFAULT, &text, Timestamp(now)), is_good, "{now}");
        }
        assert!(!is_nonce(&key, AccountId::CLUSTER, &text, made));
        assert!(!is_nonce(&MintKey::random().unwrap(), AccountId::DEFAULT, &text, made));
        assert!(!is_nonce(&key, AccountId::DEFAULT, "", made));
    }
}
