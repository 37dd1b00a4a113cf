//! Verifies `ES512` signatures (RFC 7518, section 3.4), which `jsonwebtoken` lacks.

use aws_lc_rs::signature::{ECDSA_P521_SHA512_FIXED, UnparsedPublicKey};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::Value;

/// A public key on the curve P-521, as an uncompressed point.
pub(super) struct P521Key(Vec<u8>);

const UNCOMPRESSED: u8 = 4;
const COORDINATE_BYTES: usize = 66;

impl P521Key {
    /// Reads the coordinates of a JWK. Every second one begins with a zero byte, which is restored if it is missing.
    pub(super) fn parse(x: &str, y: &str) -> Option<Self> {
        let mut point = vec![UNCOMPRESSED];
        for coordinate in [x, y] {
            let bytes = URL_SAFE_NO_PAD.decode(coordinate).ok()?;
            point.extend(std::iter::repeat_n(0_u8, COORDINATE_BYTES.checked_sub(bytes.len())?));
            point.extend(bytes);
        }
        Some(Self(point))
    }

    /// The claims, if this key has signed the token. The caller checks the header.
    pub(super) fn verify(&self, token: &str) -> Option<Value> {
        let (signed, signature) = token.rsplit_once('.')?;
        let signature = URL_SAFE_NO_PAD.decode(signature).ok()?;
        UnparsedPublicKey::new(&ECDSA_P521_SHA512_FIXED, &self.0)
            .verify(signed.as_bytes(), &signature)
            .ok()?;

        let (_, payload) = signed.split_once('.')?;
        serde_json::from_slice(&URL_SAFE_NO_PAD.decode(payload).ok()?).ok().filter(Value::is_object)
    }
}
