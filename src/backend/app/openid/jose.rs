//! Reads the JWTs that clients and identity providers sign, where `jsonwebtoken` accepts more than the specifications allow.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::jwk::Jwk;
use jsonwebtoken::{Algorithm, DecodingKey, Header};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

/// The name of `EdDSA` with its curve (RFC 9864), which `jsonwebtoken` does not know.
const ED25519: &str = "Ed25519";

/// The members of private and symmetric keys (RFC 7518, section 6).
const PRIVATE_MEMBERS: [&str; 8] = ["d", "p", "q", "dp", "dq", "qi", "oth", "k"];

/// The header of a JWT. `None` if it has `crit`, because we support no extension (RFC 7515, section 4.1.11), or a private key
/// (RFC 9449, section 4.3).
pub(in crate::app) fn header(token: &str) -> Option<Header> {
    let mut members = header_members(token)?;
    let algorithm = members.get_mut("alg")?;
    if algorithm.as_str() != Some(ED25519) {
        return jsonwebtoken::decode_header(token).ok();
    }

    *algorithm = Value::from("EdDSA");
    serde_json::from_value(Value::Object(members)).ok()
}

/// The algorithm that a header or a JWK names.
pub(super) fn parse_algorithm(name: &str) -> Option<Algorithm> {
    if name == ED25519 { Some(Algorithm::EdDSA) } else { name.parse().ok() }
}

/// The claims of a JWT, if the key has signed it with this algorithm. The caller checks the header and the claims.
pub(in crate::app) fn verify<T: DeserializeOwned>(
    token: &str,
    key: &DecodingKey,
    algorithm: Algorithm,
) -> Option<T> {
    crate::auth::keys::install_provider();
    let (message, signature) = token.rsplit_once('.').filter(|_| token.split('.').count() == 3)?;
    let is_signed = jsonwebtoken::crypto::verify(signature, message.as_bytes(), key, algorithm).ok()?;
    if is_signed { read_unverified(token) } else { None }
}

/// The claims of a JWT, before anything is verified.
pub(super) fn read_unverified<T: DeserializeOwned>(token: &str) -> Option<T> {
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?).ok()
}

/// The [`header`] as JSON, also with an algorithm that `jsonwebtoken` does not know.
pub(in crate::app) fn header_members(token: &str) -> Option<Map<String, Value>> {
    let json = URL_SAFE_NO_PAD.decode(token.split('.').next()?).ok()?;
    let members: Map<String, Value> = serde_json::from_slice(&json).ok()?;
    let is_private = |key: &Value| PRIVATE_MEMBERS.iter().any(|member| key.get(member).is_some());
    if members.get("crit").is_some_and(|crit| !crit.is_null()) || members.get("jwk").is_some_and(is_private) {
        return None;
    }
    Some(members)
}

/// Whether `typ` names this media type: in any case, with or without `application/` (RFC 7515, section 4.1.9).
pub(super) fn is_type(typ: &str, subtype: &str) -> bool {
    let (kind, given) = typ.split_once('/').unwrap_or(("application", typ));
    kind.eq_ignore_ascii_case("application") && given.eq_ignore_ascii_case(subtype)
}

/// Reads a JSON document of another party. Some servers put a BOM before it.
pub(in crate::app) fn parse_json(bytes: &[u8]) -> Option<Value> {
    serde_json::from_slice(bytes.strip_prefix(b"\xEF\xBB\xBF").unwrap_or(bytes)).ok()
}

/// The normalized keys of a JWKS. Any other text has none.
pub(super) fn list_keys(jwks: &str) -> Vec<Value> {
    let document = parse_json(jwks.as_bytes()).unwrap_or_default();
    let mut keys = document.get("keys").and_then(Value::as_array).cloned().unwrap_or_default();
    for key in &mut keys {
        normalize_key(key);
    }
    keys
}

/// The key of a JWK, if its type is known.
pub(super) fn parse_key(jwk: &Value) -> Option<DecodingKey> {
    DecodingKey::from_jwk(&Jwk::deserialize(jwk).ok()?).ok()
}

/// Respells the numbers of a JWK as RFC 7518 requires: in base64url without padding, and those of RSA without leading zeros.
/// Jenkins, for one, has published keys with a sign byte.
pub(in crate::app) fn normalize_key(jwk: &mut Value) {
    for (name, has_fixed_length) in [("n", false), ("e", false), ("x", true), ("y", true)] {
        let Some(Value::String(text)) = jwk.get_mut(name) else { continue };
        let url_safe = text.trim_end_matches('=').replace('+', "-").replace('/', "_");
        let Ok(bytes) = URL_SAFE_NO_PAD.decode(url_safe) else { continue };

        let digits: Vec<u8> = bytes.into_iter().skip_while(|byte| !has_fixed_length && *byte == 0).collect();
        *text = URL_SAFE_NO_PAD.encode(digits);
    }
}

/// Converts a date in seconds, which may have a fraction (RFC 7519, section 2), to milliseconds.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the range is checked")]
pub(in crate::app) fn milliseconds(seconds: f64) -> Option<u64> {
    let milliseconds = (seconds * 1_000.0) as u64;
    (0.0..1e12).contains(&seconds).then_some(milliseconds)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_read_despite_a_bom_padding_and_a_sign_byte() {
        let text = concat!("\u{feff}", r#"{"n": "AP//AQ==", "e": "AQAB", "x": "AAE=", "y": "?"}"#);
        let mut key = parse_json(text.as_bytes()).unwrap();
        normalize_key(&mut key);

        assert_eq!(key, serde_json::json!({"n": "__8B", "e": "AQAB", "x": "AAE", "y": "?"}));
    }
}
