//! What the profile `fapi2` demands of keys and ID tokens. [`crate::domain::openid::profile`] has its other rules.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::Algorithm;
use serde_json::{Map, Value};
use uuid::Uuid;

use super::jose;
use crate::domain::openid::client::{self, Client, ClientId, ClientKeys, ClientSetting};
use crate::domain::openid::{options, profile};
use crate::domain::{AccountId, Read, Rejection};

/// Rejects settings after which a client with the profile has a `jwks` that could never authenticate it.
pub fn check_profile_keys(
    rows: &dyn Read,
    account: AccountId,
    id: &ClientId,
    settings: &[ClientSetting],
) -> Result<(), Rejection> {
    let mut keys = settings
        .iter()
        .find_map(|setting| if let ClientSetting::Keys(keys) = setting { Some(keys.clone()) } else { None });
    if keys.is_none() && profile::is_set_by(settings) {
        keys = client::find(rows, account, id)?.map(|row| row.value.keys);
    }
    let Some(ClientKeys::Inline(text)) = keys else { return Ok(()) };
    if options::of(rows, account, id)?.with(settings).profile.is_none() {
        return Ok(());
    }

    if jose::list_keys(&text).iter().any(|key| algorithm_of(key).is_some()) {
        return Ok(());
    }
    let rule = "with the profile `fapi2`, `jwks` must have a signing key for ES256, EdDSA, or PS256 with at least 2048 bits";
    Err(Rejection::invalid("jwks", rule))
}

/// The only algorithm for which a JWK counts (FAPI 2.0, section 5.4.1; RFC 8725, section 3.1).
pub(super) fn algorithm_of(jwk: &Value) -> Option<Algorithm> {
    let text = |name: &str| jwk.get(name).and_then(Value::as_str);
    let algorithm = match (text("kty")?, text("crv")) {
        ("EC", Some("P-256")) => Algorithm::ES256,
        ("OKP", Some("Ed25519")) => Algorithm::EdDSA,
        ("RSA", _) if text("n").is_some_and(has_2048_bits) => Algorithm::PS256,
        _ => return None,
    };

    let is_meant = text("alg").is_none_or(|name| jose::parse_algorithm(name) == Some(algorithm))
        && text("use").is_none_or(|purpose| purpose == "sig");
    is_meant.then_some(algorithm)
}

/// Keeps an ID token to the claims of OpenID Connect Core, unless the client needs `sid` for back-channel logout. The session
/// moves into `jti`, so that the token still works as `id_token_hint`.
pub(super) fn pack_session(client: &Client, token_id: Uuid, claims: &mut Map<String, Value>) {
    if client.notice_uri.is_none()
        && !claims.contains_key("jti")
        && let Some(Value::String(session)) = claims.remove("sid")
    {
        claims.insert("jti".to_owned(), format!("{token_id}.{session}").into());
    }
}

/// Undoes [`pack_session`].
pub(super) fn unpack_session(mut claims: Map<String, Value>) -> Value {
    let packed = claims.get("jti").and_then(Value::as_str).and_then(|id| id.split_once('.'));
    if let Some(session) = packed.map(|(_, session)| Value::from(session)) {
        claims.entry("sid").or_insert(session);
    }
    Value::Object(claims)
}

/// The modulus has no leading zeros.
fn has_2048_bits(modulus: &str) -> bool {
    let bytes = URL_SAFE_NO_PAD.decode(modulus).unwrap_or_default();
    bytes.first().is_some_and(|first| (bytes.len(), *first) >= (256, 0x80))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_key_counts_for_one_strong_algorithm() {
        let strong = URL_SAFE_NO_PAD.encode([0x80_u8; 256]);
        let weak = URL_SAFE_NO_PAD.encode([0x7f_u8; 256]);
        for (jwk, expected) in [
            (json!({"kty": "RSA", "n": strong}), Some(Algorithm::PS256)),
            (json!({"kty": "RSA", "n": strong, "alg": "RS256"}), None),
            (json!({"kty": "RSA", "n": strong, "use": "enc"}), None),
            (json!({"kty": "RSA", "n": weak}), None),
            (json!({"kty": "EC", "crv": "P-256", "alg": "ES256"}), Some(Algorithm::ES256)),
            (json!({"kty": "EC", "crv": "P-384"}), None),
            (json!({"kty": "OKP", "crv": "Ed25519", "alg": "Ed25519"}), Some(Algorithm::EdDSA)),
        ] {
            assert_eq!(algorithm_of(&jwk), expected, "{jwk}");
        }
    }
}
