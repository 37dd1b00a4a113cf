//! The responses to a proxy.

use warp::http::header::{HeaderName, HeaderValue, SET_COOKIE};
use warp::http::{HeaderMap, StatusCode};
use warp::reply::Response;

use super::forwarded::Forwarded;
use crate::app::Failure;
use crate::app::openid::proxy::Identity;
use crate::http::problem::Problem;
use crate::{Answer, openid};

const IDENTITY_HEADERS: [&str; 5] =
    ["remote-user", "remote-id", "remote-email", "remote-name", "remote-groups"];

/// By default, nginx reads at most 4 KiB of response headers.
const MAX_IDENTITY_BYTES: usize = 3 * 1_024;

/// Rejects a request that brings an identity header along. CGI and many frameworks read `Remote_User` as `Remote-User`, and proxies
/// overwrite only the latter. Some CGI servers treat any punctuation that way.
pub(super) fn reject_forged_headers(headers: &HeaderMap) -> Result<(), Problem> {
    let is_ours = |name: &&str| {
        name.starts_with("remote")
            && IDENTITY_HEADERS
                .contains(&name.replace(|one: char| !one.is_ascii_alphanumeric(), "-").as_str())
    };
    match headers.keys().map(HeaderName::as_str).find(is_ours) {
        Some(name) => {
            Err(Problem::forbidden("forged_header", format!("Only the proxy may set the header `{name}`.")))
        }
        None => Ok(()),
    }
}

/// Lets the request pass. Empty headers are sent too: for a missing one, some proxies pass on a placeholder.
pub(super) fn allow(identity: &Identity) -> Answer {
    let Identity { login, id, email, name, groups } = identity;
    let groups: Vec<String> =
        groups.iter().map(|group| group.as_str().replace('%', "%25").replace(',', "%2C")).collect();
    let groups = groups.join(",");
    let values = [login, id, email, name, &groups];
    if values.iter().map(|value| value.len()).sum::<usize>() > MAX_IDENTITY_BYTES {
        let detail = "The user's groups do not fit into 3 KiB of headers. An administrator must limit the client's \
            `shared_groups`.";
        return Err(Problem::forbidden("too_many_groups", detail));
    }
    let mut response = Response::default();
    for (name, value) in IDENTITY_HEADERS.into_iter().zip(values) {
        response.headers_mut().insert(HeaderName::from_static(name), header_value(value)?);
    }
    Ok(response)
}

/// Redirects the browser, and sets at most one cookie: nginx passes on only the first. An empty value deletes the cookie.
///
/// A cookie lasts until the browser is closed. A user who stays signed in at the hosted pages gets a new one without a page.
pub(super) fn redirect(request: &Forwarded, to: &str, cookie: Option<(&str, &str)>) -> Answer {
    let mut response = openid::redirect(to)?;
    *response.status_mut() = if request.is_nginx { StatusCode::UNAUTHORIZED } else { StatusCode::FOUND };
    if let Some((name, value)) = cookie {
        let secure = if request.is_secure() { "; Secure" } else { "" };
        let expiry = if value.is_empty() { "; Max-Age=0" } else { "" };
        let text = format!("{name}={value}; Path=/; HttpOnly; SameSite=Lax{secure}{expiry}");
        response.headers_mut().insert(SET_COOKIE, header_value(&text)?);
    }
    Ok(response)
}

fn header_value(text: &str) -> Result<HeaderValue, Failure> {
    HeaderValue::from_bytes(text.as_bytes())
        .map_err(|_| Failure::Internal("a text is not a valid header value"))
}
