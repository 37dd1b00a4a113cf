//! The address of a webhook.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::Rejection;

/// An `https` address. `http` is allowed only for the node's own machine, where the request does not leave the machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookUrl(String);

/// The maximum length of an address.
const MAX_BYTES: usize = 2_000;

impl WebhookUrl {
    /// Checks an address.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] says what is wrong.
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        match fault(text) {
            Some(rule) => Err(Rejection::invalid("url", rule)),
            None => Ok(Self(text.to_owned())),
        }
    }

    /// The address.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Its host, with the port if it names one.
    pub fn host(&self) -> &str {
        let rest = self.0.split_once("://").map_or(self.0.as_str(), |(_, rest)| rest);
        rest.split(['/', '?']).next().unwrap_or_default()
    }
}

fn fault(text: &str) -> Option<&'static str> {
    if text.len() > MAX_BYTES {
        return Some("an address has at most 2000 characters");
    }
    if !text.bytes().all(|byte| byte.is_ascii_graphic())
        || text.contains(['\\', '"', '<', '>', '`', '{', '}', '|', '^', '#'])
    {
        return Some("an address has no blanks, no `#`, and only characters of ASCII: write others as %XX");
    }
    let (rest, is_plain) = match (text.strip_prefix("https://"), text.strip_prefix("http://")) {
        (Some(rest), _) => (rest, false),
        (None, Some(rest)) => (rest, true),
        (None, None) => return Some("an address begins with https://"),
    };
    let authority = rest.split(['/', '?']).next().unwrap_or_default();
    if authority.contains('@') {
        return Some("an address has no user information (`user@`)");
    }
    let (host, port) = match authority.rsplit_once(':') {
        // An IPv6 address contains colons too.
        Some((host, port)) if !port.ends_with(']') => (host, Some(port)),
        Some(_) | None => (authority, None),
    };
    if host.is_empty() {
        return Some("an address names a host");
    }
    if port.is_some_and(|port| port.parse::<u16>().is_err()) {
        return Some("a port is a number up to 65535");
    }
    if host.contains(':') && !(host.starts_with('[') && host.ends_with(']')) {
        return Some("an IPv6 address stands in brackets");
    }
    if is_plain && !matches!(host, "localhost" | "127.0.0.1" | "[::1]") {
        return Some("http:// is for localhost only: use https://");
    }
    None
}

impl fmt::Display for WebhookUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_addresses_that_can_be_asked_are_taken() {
        for (text, host) in [
            ("https://hooks.example.com/conclave?token=abc", "hooks.example.com"),
            ("https://hooks.example.com:8443", "hooks.example.com:8443"),
            ("https://[2001:db8::1]/x", "[2001:db8::1]"),
            ("http://localhost:3000/hooks", "localhost:3000"),
            ("http://127.0.0.1", "127.0.0.1"),
            ("http://[::1]:3000/", "[::1]:3000"),
        ] {
            assert_eq!(WebhookUrl::parse(text).unwrap().host(), host);
        }
        let long = format!("https://example.com/{}", "x".repeat(MAX_BYTES));
        for bad in [
            "",
            "hooks.example.com",
            "https://",
            "https:///x",
            "https://:443/",
            "https://example.com:99999/",
            "https://example.com:80a/",
            "https://2001:db8::1/",
            "https://user@example.com/",
            "https://example.com/#x",
            "https://example.com/a b",
            "https://example.com/\n",
            "https://example.com/ü",
            "http://example.com/",
            "http://localhost.example.com/",
            "http://127.0.0.1.example.com/",
            "http://localhost@example.com/",
            "ftp://example.com/",
            &long,
        ] {
            assert!(WebhookUrl::parse(bad).is_err(), "{bad}");
        }
    }
}
