//! Keys of applications, and the DPoP proofs and client assertions that they sign.

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, Ed25519KeyPair, KeyPair};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave::auth::jws;
use conclave::clock::{Clock, SystemClock};
use conclave::domain::openid::key::Algorithm::Rs256;
use jsonwebtoken::jwk::{Jwk, ThumbprintHash};
use jsonwebtoken::{Algorithm, EncodingKey};
use serde_json::{Value, json};

use crate::harness::unique;

/// A key of an application, and proofs made with it.
pub struct Key {
    pub algorithm: Algorithm,
    /// The `alg` of its headers.
    pub name: String,
    pub private: EncodingKey,
    pub jwk: Value,
}

impl Key {
    pub fn new() -> Self {
        Self::of("ES256")
    }

    pub fn of(algorithm: &str) -> Self {
        let text = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
        let (key, jwk) = match algorithm {
            "ES256" => {
                let pair = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap();
                let (x, y) = pair.public_key().as_ref()[1..].split_at(32);
                let jwk = json!({"kty": "EC", "crv": "P-256", "x": text(x), "y": text(y)});
                (EncodingKey::from_ec_der(pair.to_pkcs8v1().unwrap().as_ref()), jwk)
            }
            "EdDSA" | "Ed25519" => {
                let pair = Ed25519KeyPair::generate().unwrap();
                let jwk = json!({"kty": "OKP", "crv": "Ed25519", "x": text(pair.public_key().as_ref())});
                (EncodingKey::from_ed_der(pair.to_pkcs8().unwrap().as_ref()), jwk)
            }
            "RS256" | "PS256" => {
                let pair = jws::generate(Rs256).unwrap();
                let jwk = jws::jwk("", Rs256, &pair.public).unwrap();
                let jwk = json!({"kty": "RSA", "n": jwk["n"], "e": jwk["e"]});
                // For RSA keys of this size, PKCS #8 is a header of 26 bytes before PKCS #1.
                (EncodingKey::from_rsa_der(&pair.private.expose()[26..]), jwk)
            }
            other => panic!("no test has a key for {other}"),
        };
        let parsed = algorithm.replace("Ed25519", "EdDSA").parse().unwrap();
        Self { algorithm: parsed, name: algorithm.to_owned(), private: key, jwk }
    }

    /// A JWT with this header, to which it adds `alg`.
    pub fn sign(&self, mut header: Value, claims: &Value) -> String {
        header["alg"] = json!(self.name);
        let message = [&header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let signature =
            jsonwebtoken::crypto::sign(message.as_bytes(), &self.private, self.algorithm).unwrap();
        format!("{message}.{signature}")
    }

    /// What requests call it (RFC 7638).
    pub fn thumbprint(&self) -> String {
        let jwk: Jwk = serde_json::from_value(self.jwk.clone()).unwrap();
        jwk.thumbprint(ThumbprintHash::SHA256).unwrap()
    }

    pub fn proof(&self, method: &str, url: &str, token: Option<&str>) -> String {
        self.proof_with(None, method, url, token)
    }

    pub fn proof_with(&self, nonce: Option<&str>, method: &str, url: &str, token: Option<&str>) -> String {
        let now = SystemClock.now().0 / 1_000;
        let hash = |token: &str| {
            let digest = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, token.as_bytes());
            URL_SAFE_NO_PAD.encode(digest)
        };
        let jti = format!("proof-{}", unique());
        let ath = token.map(hash);
        let claims = json!({"htm": method, "htu": url, "iat": now, "jti": jti, "ath": ath, "nonce": nonce});
        self.sign(json!({"typ": "dpop+jwt", "jwk": self.jwk}), &claims)
    }
}

/// What a client signs to say who it is (RFC 7523), good for five minutes.
pub fn assertion(key: &Key, client: &str, audience: &Value) -> String {
    dated_assertion(key, client, audience, None, 300)
}

/// The same from so many seconds ago, if it says that, and good for so long from now.
pub fn dated_assertion(key: &Key, client: &str, audience: &Value, age_s: Option<u64>, left_s: u64) -> String {
    let now = SystemClock.now().0 / 1_000;
    let said = json!({
        "iss": client, "sub": client, "aud": audience, "iat": age_s.map(|age_s| now - age_s),
        "exp": now + left_s, "jti": format!("assertion-{}", unique()),
    });
    key.sign(json!({"typ": "JWT"}), &said)
}
