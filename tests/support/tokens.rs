//! Reads the claims of a JWT.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::Value;

/// What a token says, unchecked.
#[track_caller]
pub fn claims(token: &str) -> Value {
    let payload = token.split('.').nth(1).unwrap();
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(payload).unwrap()).unwrap()
}

/// A refresh token of the same session that counts as used long ago, for tests that cannot move the clock.
pub fn forge_used_refresh(token: &str) -> String {
    conclave::auth::mint::Mint::random().successor(token).unwrap().expose().clone()
}
