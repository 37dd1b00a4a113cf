//! The public part of a client's JWKS (RFC 7517).
//!
//! People paste whole key pairs by mistake, and whoever reads the client could then authenticate as it. Earlier releases stored
//! what they were sent, so a JWKS is filtered both when it is written and when it is shown.

use serde_json::{Map, Value, json};

/// A list of the private members instead would miss those of the next key type.
const PUBLIC_MEMBERS: [&str; 16] = [
    "kty", "use", "key_ops", "alg", "kid", "x5u", "x5c", "x5t", "x5t#S256", "ext", "n", "e", "crv", "x", "y",
    "pub",
];

/// The JWKS without symmetric keys, and with only the public members of the others. `None` if the value is not a JWKS.
pub fn keep_public(jwks: &Value) -> Option<Value> {
    let keys = jwks.get("keys")?.as_array()?.iter().filter_map(Value::as_object);
    let asymmetric = keys.filter(|key| key.get("kty").is_none_or(|kind| kind != "oct"));

    let public_members = |key: &Map<String, Value>| {
        let mut key = key.clone();
        key.retain(|name, _| PUBLIC_MEMBERS.contains(&name.as_str()));
        key
    };
    Some(json!({"keys": asymmetric.map(public_members).collect::<Vec<_>>()}))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_public_members_of_asymmetric_keys_stay() {
        let pasted = json!({"d": "s", "keys": [
            {"kty": "RSA", "kid": "1", "n": "n", "e": "e", "d": "s", "p": "s", "q": "s", "dp": "s", "dq": "s", "qi": "s", "oth": []},
            {"kty": "EC", "crv": "P-256", "x": "x", "y": "y", "d": "s", "pem": "s"},
            {"kty": "AKP", "pub": "p", "priv": "s"},
            {"kty": "oct", "kid": "2", "k": "s"},
            "-----BEGIN PRIVATE KEY-----",
        ]});
        let public = json!({"keys": [
            {"kty": "RSA", "kid": "1", "n": "n", "e": "e"},
            {"kty": "EC", "crv": "P-256", "x": "x", "y": "y"},
            {"kty": "AKP", "pub": "p"},
        ]});

        assert_eq!(keep_public(&pasted).as_ref(), Some(&public));
        assert_eq!(keep_public(&public), Some(public));
    }

    #[test]
    fn a_single_key_is_no_jwks() {
        assert_eq!(keep_public(&json!({"kty": "EC", "d": "s"})), None);
        assert_eq!(keep_public(&json!({"keys": {"d": "s"}})), None);
    }
}
