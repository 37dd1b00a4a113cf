//! Redirect URI prefixes, for applications that had a wildcard such as `https://app.example.com/*` at their previous provider.
//!
//! A prefix is weaker than an exact URI: any page under it that redirects or leaks its URL also leaks codes. So adding one
//! requires `*` or an import.

use serde::{Deserialize, Serialize};

use super::client::ClientId;
use super::redirect::{RedirectUri, loopback};
use crate::rows::tables;
use crate::{AccountId, Read, Rejection};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Prefixes {
    pub redirect: Vec<RedirectUri>,
    /// For the redirect after a logout.
    pub logout: Vec<RedirectUri>,
}

impl Prefixes {
    /// Whether it has a prefix that `before` lacks.
    pub(super) fn is_wider_than(&self, before: &Self) -> bool {
        self.redirect.iter().any(|one| !before.redirect.contains(one))
            || self.logout.iter().any(|one| !before.logout.contains(one))
    }
}

/// Parses a prefix. It includes the `/` after the host, or `https://app.example.com` would match `https://app.example.com.evil`.
///
/// # Errors
/// [`Rejection::Invalid`] with `field`.
pub fn parse(text: &str, field: &str) -> Result<RedirectUri, Rejection> {
    let rest = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
    let has_path = rest.is_some_and(|rest| rest.contains('/') && !rest.contains(['*', '?']));
    RedirectUri::parse(text).ok().filter(|_| has_path).ok_or_else(|| {
        let rule = "a prefix is an https URL (http on a loopback host) that includes the `/` after the host, and has no `*` or \
                    query: https://app.example.com/";
        Rejection::invalid(field, rule)
    })
}

/// Whether a requested URI is under one of the prefixes, however a browser, a proxy or the application reads it.
pub fn covers(prefixes: &[RedirectUri], uri: &str) -> bool {
    if !prefixes.iter().any(|prefix| uri.starts_with(prefix.as_str())) || RedirectUri::parse(uri).is_err() {
        return false;
    }
    let (location, query) = uri.split_once('?').unwrap_or((uri, ""));
    let path = location.splitn(4, '/').nth(3).unwrap_or_default();
    let is_free = |pair: &str| {
        let name = decode(pair.split('=').next().unwrap_or_default());
        name.is_some_and(|name| !RESPONSE_PARAMETERS.iter().any(|own| own.eq_ignore_ascii_case(&name)))
    };
    is_canonical(path) && query.split(['&', ';']).all(is_free)
}

/// Whether a loopback URI is under one of the prefixes once its port is left out.
pub fn covers_without_port(prefixes: &[RedirectUri], uri: &str) -> bool {
    loopback(uri).is_some_and(|(host, rest)| covers(prefixes, &format!("http://{host}{rest}")))
}

/// An application might read one of these from the query instead of the one in the response.
const RESPONSE_PARAMETERS: [&str; 4] = ["code", "state", "iss", "error"];

/// Whether no server takes the path for another. Some decode it twice, and some cut a segment at `;`.
fn is_canonical(path: &str) -> bool {
    decode(path).is_some_and(|plain| {
        !plain.contains(['%', ';', '\\'])
            && !plain.contains(char::is_control)
            && plain.split_terminator('/').all(|segment| !["", ".", ".."].contains(&segment.trim()))
    })
}

fn decode(text: &str) -> Option<String> {
    let mut parts = text.split('%');
    let mut bytes = parts.next()?.as_bytes().to_vec();
    for part in parts {
        let (digits, rest) = part.split_at_checked(2)?;
        bytes.push(u8::from_str_radix(digits, 16).ok().filter(|_| !digits.starts_with('+'))?);
        bytes.extend(rest.as_bytes());
    }
    String::from_utf8(bytes).ok()
}

pub fn of(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Prefixes, Rejection> {
    let found = tables::CLIENT_PREFIXES.get(rows, account, client.as_str().as_bytes())?;
    Ok(found.map_or_default(|row| row.value))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_uri_cannot_leave_its_prefix() {
        let prefixes = [parse("https://a.example/app/", "field").unwrap()];
        let is_covered = |rest: &str| covers(&prefixes, &format!("https://a.example{rest}"));
        for good in ["/app/", "/app/cb", "/app/a/b/", "/app/caf%C3%A9", "/app/cb?next=%2F..&a%5B%5D=1"] {
            assert!(is_covered(good), "{good}");
        }
        for bad in [
            "/app",
            "/other",
            "/App/",
            ".evil.example/app/",
            "@evil.example/app/",
            ":444/app/",
            "/app/../other",
            "/app/%2e%2E/other",
            "/app/..%2fother",
            "/app/..%5cother",
            "/app/%252e%252e/other",
            "/app/%c0%ae%c0%ae/other",
            "/app/..;/other",
            "/app/..%20/other",
            "/app/.%09./other",
            "/app//evil.example",
            "/app/%",
            "/app/cb#a",
            "/app/cb?code=1",
            "/app/cb?a=1&%73tate=1",
        ] {
            assert!(!is_covered(bad), "{bad}");
        }
    }

    #[test]
    fn only_the_port_of_a_loopback_uri_is_left_out() {
        let prefixes =
            ["http://127.0.0.1/app/", "https://a.example/"].map(|text| parse(text, "field").unwrap());
        assert!(covers_without_port(&prefixes, "http://127.0.0.1:5123/app/cb"));
        for bad in [
            "http://127.0.0.1:5123/other",
            "http://127.0.0.1:5123/app/../other",
            "http://127.0.0.1:5123@a.example/app/",
            "http://localhost:5123/app/",
            "https://a.example:444/",
        ] {
            assert!(!covers_without_port(&prefixes, bad), "{bad}");
        }
    }

    #[test]
    fn a_prefix_fixes_scheme_host_and_port() {
        for good in
            ["https://app.example.com/", "https://app.example.com:8443/shop", "http://localhost:3000/"]
        {
            assert!(parse(good, "field").is_ok(), "{good}");
        }
        for bad in [
            "https://app.example.com",
            "https://app.example.com/*",
            "https://*.example.com/",
            "https://app.example.com?a/",
            "https://app.example.com/a/../",
            "https://user@app.example.com/",
            "https:///",
            "http://app.example.com/",
            "com.example.app:/",
            "/",
        ] {
            assert!(parse(bad, "field").is_err(), "{bad}");
        }
    }
}
