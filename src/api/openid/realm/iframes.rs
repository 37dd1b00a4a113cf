//! The hidden frames that keycloak-js waits for. They are constant and have no controls, so any site may embed them.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest, Sha256};
use warp::http::StatusCode;
use warp::http::header::{CONTENT_SECURITY_POLICY, HeaderValue};

use crate::call::Call;
use crate::http::problem::Problem;
use crate::{Answer, Api};

/// A frame cannot read our cookie. keycloak-js then stops polling the session, and checks for SSO by a redirect.
pub(super) async fn check_cookies(_: &Api, _: &Call) -> Answer {
    show_script("parent.postMessage('unsupported','*')")
}

/// For libraries that skip the first check. They send `CLIENT SESSION`. Without a session, `changed` makes them ask the
/// authorization endpoint. With one, they learn of its end at their next refresh.
pub(super) async fn check_session(_: &Api, _: &Call) -> Answer {
    show_script(
        "onmessage=e=>typeof e.data=='string'&&e.source.postMessage(/ ./.test(e.data)?'unchanged':'changed',e.origin)",
    )
}

fn show_script(script: &str) -> Answer {
    let page = format!("<!doctype html><title>Conclave</title><script>{script}</script>");
    let policy =
        format!("default-src 'none'; script-src 'sha256-{}'", STANDARD.encode(Sha256::digest(script)));
    let policy = HeaderValue::from_bytes(policy.as_bytes()).map_err(|_| Problem::internal())?;

    let mut response = crate::http::response(StatusCode::OK, "text/html; charset=utf-8", page.into());
    response.headers_mut().insert(CONTENT_SECURITY_POLICY, policy);
    Ok(response)
}
