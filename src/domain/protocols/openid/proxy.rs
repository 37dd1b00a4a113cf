//! Forward auth: the settings of an application behind a reverse proxy.

use serde::{Deserialize, Serialize};

use super::Base;
use super::client::ClientId;
use crate::Timestamp;
use crate::rows::tables;
use crate::{AccountId, Label, Lifetime, Read, Rejection};

/// The path at each origin that completes a sign-in.
pub const CALLBACK: &str = "/.conclave/callback";
/// The path at each origin that signs the user out.
pub const SIGN_OUT: &str = "/.conclave/sign-out";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proxy {
    /// Such as `https://wiki.example.com`: in lower case, without a default port.
    pub origins: Vec<Label>,
    /// Paths that need no sign-in, with all paths below them.
    pub public_paths: Vec<Label>,
    pub session: Lifetime,
}

/// `None` keeps a value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProxyChanges {
    pub origins: Option<Vec<Label>>,
    pub public_paths: Option<Vec<Label>>,
    pub session: Option<Lifetime>,
}

impl Default for Proxy {
    fn default() -> Self {
        Self { origins: Vec::new(), public_paths: Vec::new(), session: Lifetime::from_secs(12 * 3_600) }
    }
}

impl Proxy {
    pub fn has_origin(&self, origin: &str) -> bool {
        self.origins.iter().any(|own| own.as_str() == origin)
    }

    /// Whether the path is a public one or below it, by whole segments. The caller must rule out dot segments.
    pub fn is_public(&self, path: &str) -> bool {
        let mut rests = self.public_paths.iter().filter_map(|public| path.strip_prefix(public.as_str()));
        rests.any(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    /// Whether it has an origin or a public path that `before` has not.
    pub(super) fn is_wider_than(&self, before: &Self) -> bool {
        self.origins.iter().any(|one| !before.origins.contains(one))
            || self.public_paths.iter().any(|one| !before.public_paths.contains(one))
    }
}

impl ProxyChanges {
    pub(super) fn applied_to(&self, before: Option<Proxy>) -> Proxy {
        let before = before.unwrap_or_default();
        Proxy {
            origins: self.origins.clone().unwrap_or(before.origins),
            public_paths: self.public_paths.clone().unwrap_or(before.public_paths),
            session: self.session.unwrap_or(before.session),
        }
    }
}

pub fn of(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Option<Proxy>, Rejection> {
    Ok(tables::CLIENT_PROXY.get(rows, account, client.as_str().as_bytes())?.map(|row| row.value))
}

/// Whether CORS preflights reach the application without an identity.
pub fn allows_preflights(rows: &dyn Read, account: AccountId, client: &ClientId) -> bool {
    tables::CLIENT_PREFLIGHTS.has(rows, account, client.as_str().as_bytes())
}

/// Whether the proxy tells the address of each request, so that access policies can judge it.
pub fn sends_address(rows: &dyn Read, account: AccountId, client: &ClientId) -> bool {
    tables::CLIENT_SENDS_ADDRESS.has(rows, account, client.as_str().as_bytes())
}

/// Whether a cookie for this origin is still valid, if its session is live.
///
/// # Errors
/// [`Rejection::Damaged`] if a row cannot be read.
pub fn accepts_cookie(
    rows: &dyn Read,
    account: AccountId,
    (client, proxy): (&ClientId, &Proxy),
    (origin, issued_at): (&str, Timestamp),
    now: Timestamp,
) -> Result<bool, Rejection> {
    // An administrator may have shortened the lifetime since.
    Ok(now < issued_at.plus(proxy.session)
        && proxy.has_origin(origin)
        && !super::cutoff::of(rows, account, client)?.has_ended_cookie(origin, issued_at))
}

/// Whether the account has a client with forward auth.
pub fn is_used(rows: &dyn Read, account: AccountId) -> bool {
    tables::CLIENT_PROXY.count(rows, account, &[], 1) > 0
}

/// Whether the URI is the callback at one of the client's origins.
pub fn is_callback(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    uri: &str,
) -> Result<bool, Rejection> {
    let Some(origin) = uri.strip_suffix(CALLBACK) else { return Ok(false) };
    Ok(of(rows, account, client)?.is_some_and(|proxy| proxy.has_origin(origin)))
}

/// An origin as browsers write it: in lower case, without a default port.
pub fn normalize_origin(text: &str) -> String {
    let text = text.to_ascii_lowercase();
    let default_port = if text.starts_with("https://") { ":443" } else { ":80" };
    text.strip_suffix(default_port).unwrap_or(&text).to_owned()
}

/// Parses `https://host[:port]`, or the same with `http` for a loopback host. Origins are pasted into configuration files, so a
/// host has only the characters of a DNS name or an IP address.
pub fn parse_origin(text: &str) -> Option<Label> {
    let origin = normalize_origin(text.trim().trim_end_matches('/'));
    let (_, authority) = origin.split_once("://")?;
    let (host, port) =
        authority.rsplit_once(':').filter(|_| !authority.ends_with(']')).unwrap_or((authority, "1"));
    let is_name = |part: &str| {
        !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
    };
    let is_host = match host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        Some(address) => address.parse::<core::net::Ipv6Addr>().is_ok(),
        None => host.split('.').all(is_name),
    };
    let is_port = !port.starts_with(['0', '+']) && port.parse::<u16>().is_ok();
    Base::parse_url(&origin).filter(|_| is_host && is_port)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_origin_is_stored_as_browsers_send_it() {
        for (text, origin) in [
            (" HTTPS://Wiki.Example.com:443/ ", "https://wiki.example.com"),
            ("https://wiki.example.com:80", "https://wiki.example.com:80"),
            ("http://localhost:80", "http://localhost"),
            ("http://[::1]:8080", "http://[::1]:8080"),
            ("https://[2001:db8::1]", "https://[2001:db8::1]"),
        ] {
            assert_eq!(parse_origin(text).unwrap().as_str(), origin);
        }
        for text in [
            "wiki.example.com",
            "http://wiki.example.com",
            "https://*.example.com",
            "https://wiki.example.com/docs",
            "https://wiki.example.com:0443",
            "https://wiki.example.com:65536",
            "https://wiki.example.com:",
            "https://ann@wiki.example.com",
            "https://wiki.example.com;",
        ] {
            assert_eq!(parse_origin(text), None, "{text}");
        }
    }
}
