//! Signs and verifies tokens with RS256 and ES256, which every OpenID library supports.
//!
//! A key pair stays open between two tokens, because reading an RSA key takes a tenth of the time of a signature.

use std::fmt;

use aws_lc_rs::encoding::{AsDer, Pkcs8V1Der};
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::rsa;
use aws_lc_rs::signature::{
    self, ECDSA_P256_SHA256_FIXED, ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair,
    RSA_PKCS1_2048_8192_SHA256, RSA_PKCS1_SHA256, UnparsedPublicKey,
};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::DecodingKey;
use jsonwebtoken::jwk::{AlgorithmParameters, Jwk};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::keys::install_provider;
use super::mint::NoRandomness;
use crate::domain::openid::key::Algorithm;
use crate::secret::Secret;

/// A key that signs tokens for applications.
pub struct JwsKey {
    kid: String,
    algorithm: Algorithm,
    pair: Pair,
}

enum Pair {
    Rsa(rsa::KeyPair),
    Ec(EcdsaKeyPair),
}

/// The key is invalid for its algorithm, or the token is not signed with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid key or signature")]
pub struct BadJws;

/// A new key pair: the private key as PKCS #8, to be sealed, and the public key. A key for registrations is 32 random
/// bytes.
pub struct NewPair {
    pub private: Secret<Vec<u8>>,
    pub public: Vec<u8>,
}

/// The name of an algorithm in headers and key sets.
pub const fn name(algorithm: Algorithm) -> &'static str {
    match algorithm {
        Algorithm::Rs256 => "RS256",
        Algorithm::Es256 => "ES256",
        Algorithm::Registration => "A256GCM",
    }
}

/// Generates a key pair. An RSA key takes about 100 ms of CPU time: do not call this on a runtime worker.
pub fn generate(algorithm: Algorithm) -> Result<NewPair, NoRandomness> {
    let (document, public) = match algorithm {
        Algorithm::Rs256 => {
            let pair = rsa::KeyPair::generate(rsa::KeySize::Rsa2048).map_err(|_| NoRandomness)?;
            let document: Pkcs8V1Der<'static> = pair.as_der().map_err(|_| NoRandomness)?;
            (document.as_ref().to_vec(), pair.public_key().as_ref().to_vec())
        }
        Algorithm::Es256 => {
            let pair = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).map_err(|_| NoRandomness)?;
            let document = pair.to_pkcs8v1().map_err(|_| NoRandomness)?;
            (document.as_ref().to_vec(), pair.public_key().as_ref().to_vec())
        }
        Algorithm::Registration => {
            let mut secret = vec![0; 32];
            aws_lc_rs::rand::fill(&mut secret).map_err(|_| NoRandomness)?;
            (secret, Vec::new())
        }
    };
    Ok(NewPair { private: Secret::new(document), public })
}

impl JwsKey {
    /// Reads a private key.
    ///
    /// # Errors
    /// When the key is invalid for its algorithm.
    pub fn new(kid: &str, algorithm: Algorithm, private: &Secret<Vec<u8>>) -> Result<Self, BadJws> {
        let pair = match algorithm {
            Algorithm::Rs256 => Pair::Rsa(rsa::KeyPair::from_pkcs8(private.expose()).map_err(|_| BadJws)?),
            Algorithm::Es256 => {
                let pair = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, private.expose());
                Pair::Ec(pair.map_err(|_| BadJws)?)
            }
            Algorithm::Registration => return Err(BadJws),
        };
        Ok(Self { kid: kid.to_owned(), algorithm, pair })
    }

    /// The id of the key in headers.
    pub fn id(&self) -> &str {
        &self.kid
    }

    /// Signs claims as a token with this `typ`.
    pub fn sign(&self, typ: &str, claims: &impl Serialize) -> Result<String, BadJws> {
        let header = json!({"alg": name(self.algorithm), "kid": self.kid, "typ": typ});
        let claims = serde_json::to_vec(claims).map_err(|_| BadJws)?;
        let mut token = URL_SAFE_NO_PAD.encode(header.to_string());
        token.push('.');
        URL_SAFE_NO_PAD.encode_string(claims, &mut token);
        let random = SystemRandom::new();
        let signature = match &self.pair {
            Pair::Rsa(pair) => {
                let mut signature = vec![0; pair.public_modulus_len()];
                pair.sign(&RSA_PKCS1_SHA256, &random, token.as_bytes(), &mut signature)
                    .map_err(|_| BadJws)?;
                signature
            }
            Pair::Ec(pair) => pair.sign(&random, token.as_bytes()).map_err(|_| BadJws)?.as_ref().to_vec(),
        };
        token.push('.');
        URL_SAFE_NO_PAD.encode_string(signature, &mut token);
        Ok(token)
    }
}

/// The fields of a token's header that are read.
#[derive(Debug, serde::Deserialize)]
pub struct Header {
    pub alg: String,
    pub kid: String,
    pub typ: String,
}

/// Reads the header of a token. It is not verified.
pub fn header(token: &str) -> Option<Header> {
    let header = URL_SAFE_NO_PAD.decode(token.split('.').next()?).ok()?;
    serde_json::from_slice(&header).ok()
}

/// Returns the claims of a token if it is signed with this key. Does not check times.
///
/// # Errors
/// When the token is not signed with this key.
pub fn verify<C: DeserializeOwned>(token: &str, algorithm: Algorithm, public: &[u8]) -> Result<C, BadJws> {
    let (signed, signature) = token.rsplit_once('.').ok_or(BadJws)?;
    let (_, claims) = signed.split_once('.').ok_or(BadJws)?;
    if header(token).is_none_or(|header| header.alg != name(algorithm)) {
        return Err(BadJws);
    }
    let signature = URL_SAFE_NO_PAD.decode(signature).map_err(|_| BadJws)?;
    let rule: &dyn signature::VerificationAlgorithm = match algorithm {
        Algorithm::Rs256 => &RSA_PKCS1_2048_8192_SHA256,
        Algorithm::Es256 => &ECDSA_P256_SHA256_FIXED,
        Algorithm::Registration => return Err(BadJws),
    };
    UnparsedPublicKey::new(rule, public).verify(signed.as_bytes(), &signature).map_err(|_| BadJws)?;
    let claims = URL_SAFE_NO_PAD.decode(claims).map_err(|_| BadJws)?;
    serde_json::from_slice(&claims).map_err(|_| BadJws)
}

/// Writes a public key as a JWK (RFC 7517).
///
/// # Errors
/// When the key is invalid.
pub fn jwk(kid: &str, algorithm: Algorithm, public: &[u8]) -> Result<Value, BadJws> {
    let mut members = match algorithm {
        Algorithm::Rs256 => {
            install_provider();
            let key = Jwk::from_decoding_key(&DecodingKey::from_rsa_der(public), None).map_err(|_| BadJws)?;
            let AlgorithmParameters::RSA(key) = key.algorithm else { return Err(BadJws) };
            json!({"kty": "RSA", "n": key.n, "e": key.e})
        }
        // An uncompressed point: the byte 4, then x and y.
        Algorithm::Es256 => match public.split_first() {
            Some((4, point)) if point.len() == 64 => {
                let (x, y) = point.split_at(32);
                json!({"kty": "EC", "crv": "P-256", "x": URL_SAFE_NO_PAD.encode(x), "y": URL_SAFE_NO_PAD.encode(y)})
            }
            Some(_) | None => return Err(BadJws),
        },
        Algorithm::Registration => return Err(BadJws),
    };
    if let Some(members) = members.as_object_mut() {
        for (member, value) in [("kid", kid), ("alg", name(algorithm)), ("use", "sig")] {
            members.insert(member.to_owned(), value.into());
        }
    }
    Ok(members)
}

impl fmt::Debug for JwsKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("JwsKey")
            .field("kid", &self.kid)
            .field("algorithm", &self.algorithm)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_key_signs_is_good_for_it_alone() {
        for algorithm in [Algorithm::Rs256, Algorithm::Es256] {
            let [one, other] = [(); 2].map(|()| generate(algorithm).unwrap());
            let key = JwsKey::new("k1", algorithm, &one.private).unwrap();
            let token = key.sign("JWT", &json!({"sub": "ann"})).unwrap();
            let claims: Value = verify(&token, algorithm, &one.public).unwrap();
            assert_eq!(claims["sub"], "ann");
            assert_eq!(verify::<Value>(&token, algorithm, &other.public), Err(BadJws));
            let forged = token.replacen('.', ".e", 1);
            assert_eq!(verify::<Value>(&forged, algorithm, &one.public), Err(BadJws));
            let jwk = jwk("k1", algorithm, &one.public).unwrap();
            // Verified with the library that most applications in Rust use.
            let decoding = DecodingKey::from_jwk(&serde_json::from_value(jwk).unwrap()).unwrap();
            let mut rules = jsonwebtoken::Validation::new(name(algorithm).parse().unwrap());
            rules.required_spec_claims.clear();
            rules.validate_exp = false;
            assert!(jsonwebtoken::decode::<Value>(&token, &decoding, &rules).is_ok());
        }
    }
}
