//! The signing keys of a provider, and the signature of its ID tokens.

use jsonwebtoken::{Algorithm, DecodingKey};
use serde_json::Value;

use super::Fault;
use super::es512::P521Key;
use crate::app::openid::jose;
use crate::app::outbound::{Reservation, ResponseMemory};
use crate::domain::AccountId;

pub(super) struct KeySet {
    keys: Vec<Key>,
    _memory: Option<Reservation>,
}

struct Key {
    id: Option<String>,
    /// Entra ID names the issuer, or the pattern of issuers, for which a key signs.
    issuer: Option<String>,
    public: PublicKey,
    /// About the memory that it takes.
    bytes: usize,
}

enum PublicKey {
    Common(DecodingKey),
    P521(P521Key),
}

/// How the header of a token says that it is signed.
struct Signing {
    scheme: Scheme,
    key_id: Option<String>,
}

#[derive(Clone, Copy)]
enum Scheme {
    Common(Algorithm),
    Es512,
}

/// The claims of a token whose signature is valid.
pub(super) struct Signed {
    pub(super) claims: Value,
    pub(super) key_issuer: Option<String>,
}

/// Neither `none` nor HMAC, whose key would be the client secret or, worse, a public key.
const ALGORITHMS: [Algorithm; 9] = [
    Algorithm::RS256,
    Algorithm::RS384,
    Algorithm::RS512,
    Algorithm::PS256,
    Algorithm::PS384,
    Algorithm::PS512,
    Algorithm::ES256,
    Algorithm::ES384,
    Algorithm::EdDSA,
];
const MAX_KEYS: usize = 50;
/// Enough for the modulus of an RSA key with 8,192 bits.
const MAX_MEMBER_BYTES: usize = 1_400;

impl KeySet {
    /// Reads a JWKS. Keys for other uses, and of unknown types, are skipped.
    pub(super) fn parse(document: &Value) -> Result<Self, Fault> {
        let listed = document.get("keys").and_then(Value::as_array).into_iter().flatten();
        let keys: Vec<Key> = listed.filter_map(Key::parse).take(MAX_KEYS).collect();
        if keys.is_empty() {
            return Err(Fault::new("The key set contains no RSA, EC or Ed25519 signing key."));
        }
        Ok(Self { keys, _memory: None })
    }

    /// The same for a cache, which counts against the account.
    pub(super) fn parse_cached(
        document: &Value,
        memory: &ResponseMemory,
        account: AccountId,
    ) -> Result<Self, Fault> {
        let keys = Self::parse(document)?.keys;
        let reserved = memory.reserve_cached(account, keys.iter().map(|key| key.bytes).sum());
        let reserved =
            reserved.map_err(|why| Fault::new(format!("The key set could not be cached: {why}.")))?;
        Ok(Self { keys, _memory: Some(reserved) })
    }

    pub(super) fn count(&self) -> usize {
        self.keys.len()
    }

    pub(super) fn has_signed(&self, token: &str) -> bool {
        matches!(self.verify(token), Ok(Some(_)))
    }

    /// Verifies the signature only. `Ok(None)` if no key of this set has signed the token.
    pub(super) fn verify(&self, token: &str) -> Result<Option<Signed>, Fault> {
        let Signing { scheme, key_id } = Signing::of(token)
            .ok_or_else(|| Fault::new("The ID token is not a JWT with an asymmetric signature."))?;

        let is_named = |key: &&Key| key_id.is_none() || key.id.is_none() || key.id == key_id;
        Ok(self.keys.iter().filter(is_named).find_map(|key| {
            let claims = key.public.verify(token, scheme)?;
            Some(Signed { claims, key_issuer: key.issuer.clone() })
        }))
    }
}

/// Whether the header of a JWT names an algorithm that a key set verifies.
pub(in crate::app) fn has_asymmetric_signature(token: &str) -> bool {
    Signing::of(token).is_some()
}

pub(in crate::app) fn has_signing_key(jwks: &Value) -> bool {
    KeySet::parse(jwks).is_ok()
}

impl Signing {
    /// `None` for an algorithm that no key set verifies.
    fn of(token: &str) -> Option<Self> {
        if let Some(header) = jose::header(token) {
            let scheme = ALGORITHMS.contains(&header.alg).then_some(Scheme::Common(header.alg))?;
            return Some(Self { scheme, key_id: header.kid });
        }

        let members = jose::header_members(token)?;
        let text = |name: &str| members.get(name).and_then(Value::as_str);
        (text("alg") == Some("ES512"))
            .then(|| Self { scheme: Scheme::Es512, key_id: text("kid").map(str::to_owned) })
    }
}

impl PublicKey {
    /// The claims, if this key has signed the token.
    fn verify(&self, token: &str, scheme: Scheme) -> Option<Value> {
        match (self, scheme) {
            (Self::Common(key), Scheme::Common(algorithm)) => jose::verify(token, key, algorithm),
            (Self::P521(key), Scheme::Es512) => key.verify(token),
            (Self::Common(_), Scheme::Es512) | (Self::P521(_), Scheme::Common(_)) => None,
        }
    }
}

impl Key {
    fn parse(jwk: &Value) -> Option<Self> {
        let mut jwk = jwk.clone();
        jose::normalize_key(&mut jwk);

        let text = |name: &str| jwk.get(name)?.as_str().filter(|text| text.len() <= MAX_MEMBER_BYTES);
        // A SPIFFE bundle has `jwt-svid`.
        if text("use").is_some_and(|purpose| !matches!(purpose, "sig" | "jwt-svid")) {
            return None;
        }
        let public = match text("kty")? {
            "RSA" => PublicKey::Common(DecodingKey::from_rsa_components(text("n")?, text("e")?).ok()?),
            "EC" if text("crv") == Some("P-521") => PublicKey::P521(P521Key::parse(text("x")?, text("y")?)?),
            "EC" => PublicKey::Common(DecodingKey::from_ec_components(text("x")?, text("y")?).ok()?),
            "OKP" => PublicKey::Common(DecodingKey::from_ed_components(text("x")?).ok()?),
            _ => return None,
        };
        let kept = ["kid", "issuer", "n", "e", "x", "y"].map(|name| text(name).map_or(0, str::len));
        Some(Self {
            id: text("kid").map(str::to_owned),
            issuer: text("issuer").map(str::to_owned),
            public,
            bytes: size_of::<Self>() + kept.iter().sum::<usize>(),
        })
    }
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
    use base64::Engine;
    use base64::engine::general_purpose::URL_SAFE_NO_PAD;
    use jsonwebtoken::{EncodingKey, Header, encode};
    use serde_json::json;

    use super::*;
    use crate::auth::jws::{self, JwsKey};
    use crate::domain::openid::key::Algorithm as Own;

    #[test]
    fn only_an_asymmetric_key_of_the_set_signs() {
        let pairs = [(); 2].map(|()| jws::generate(Own::Es256).unwrap());
        let (own, shared) =
            (jws::jwk("a", Own::Es256, &pairs[0].public).unwrap(), json!({"kty": "oct", "k": "YQ"}));
        let set = KeySet::parse(&json!({"keys": [7, {"kty": "new"}, shared, own]})).unwrap();
        assert_eq!(set.count(), 1);
        let claims = json!({"sub": "ann"});
        let sign = |pair: usize, kid| {
            JwsKey::new(kid, Own::Es256, &pairs[pair].private).unwrap().sign("JWT", &claims).unwrap()
        };
        assert_eq!(set.verify(&sign(0, "a")).unwrap().unwrap().claims, claims);
        assert!(set.verify(&sign(1, "a")).unwrap().is_none() && set.verify(&sign(0, "b")).unwrap().is_none());
        let hmac = encode(&Header::default(), &claims, &EncodingKey::from_secret(b"a").unwrap()).unwrap();
        for token in [hmac.as_str(), "eyJhbGciOiJub25lIn0.e30.", "a.b.c", ""] {
            assert!(set.verify(token).is_err(), "{token}");
        }
        for document in [json!(null), json!({"keys": []}), json!({"keys": [shared]})] {
            assert!(KeySet::parse(&document).is_err(), "{document}");
        }
    }

    #[test]
    fn providers_and_workloads_may_use_both_names_of_ed25519() {
        let pair = Ed25519KeyPair::generate().unwrap();
        let x = URL_SAFE_NO_PAD.encode(pair.public_key());
        let set =
            KeySet::parse(&json!({"keys": [{"kty": "OKP", "crv": "Ed25519", "alg": "Ed25519", "x": x}]}))
                .unwrap();

        for (name, is_valid) in [("EdDSA", true), ("Ed25519", true), ("Ed448", false), ("ES256", false)] {
            let message = format!("{}.e30", URL_SAFE_NO_PAD.encode(json!({"alg": name}).to_string()));
            let signature = URL_SAFE_NO_PAD.encode(pair.sign(message.as_bytes()));
            assert_eq!(set.has_signed(&format!("{message}.{signature}")), is_valid, "{name}");
        }
    }

    #[test]
    fn padded_keys_and_those_of_spiffe_are_read() {
        for (purpose, expected) in [("sig", true), ("jwt-svid", true), ("x509-svid", false), ("enc", false)] {
            let jwks = json!({"keys": [{"kty": "RSA", "use": purpose, "n": "AP__AQ==", "e": "AQAB"}]});
            assert_eq!(has_signing_key(&jwks), expected, "{purpose}");
        }
    }
}
