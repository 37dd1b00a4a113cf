//! The HTTP proxy through which a node sends its requests, and the exceptions.

use std::net::IpAddr;
use std::str::FromStr;

use hyper::http::uri::Authority;

use super::{IpRange, host_of};
use crate::secret::Secret;

/// An HTTP proxy that opens tunnels with `CONNECT`.
#[derive(Clone, Debug)]
pub struct OutboundProxy {
    /// Its name or IP address, without brackets.
    pub host: String,
    /// Its port.
    pub port: u16,
    /// `USERNAME:PASSWORD`, for Basic authentication.
    pub credentials: Option<Secret<String>>,
    /// Whether it is given host names, instead of the IP addresses that the node has checked.
    pub resolves_names: bool,
    pub(super) bypass: Vec<Bypass>,
}

/// Hosts that a node contacts directly.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Bypass {
    Host(String),
    /// All names with this ending, which begins with a dot.
    Suffix(String),
    Network(IpRange),
}

impl OutboundProxy {
    /// Whether an exception has this host name.
    pub fn bypasses_name(&self, host: &str) -> bool {
        let host = host.trim_end_matches('.').to_ascii_lowercase();
        self.bypass.iter().any(|entry| match entry {
            Bypass::Host(name) => host == *name,
            Bypass::Suffix(suffix) => host.ends_with(suffix),
            Bypass::Network(_) => false,
        })
    }

    /// Whether an exception contains this address.
    pub fn bypasses_address(&self, address: IpAddr) -> bool {
        self.bypass.iter().any(|entry| matches!(entry, Bypass::Network(network) if network.contains(address)))
    }
}

impl FromStr for Bypass {
    type Err = String;

    fn from_str(entry: &str) -> Result<Self, String> {
        if let Ok(network) = entry.parse() {
            return Ok(Self::Network(network));
        }

        // `NO_PROXY` has both spellings.
        let domain = entry.strip_prefix("*.").or_else(|| entry.strip_prefix('.'));
        let name = domain.unwrap_or(entry);
        match host_of(name).filter(|host| host.eq_ignore_ascii_case(name) && !host.starts_with('.')) {
            Some(host) if domain.is_some() => Ok(Self::Suffix(format!(".{host}"))),
            Some(host) => Ok(Self::Host(host)),
            None => Err(format!(
                "`{entry}` is not a host name, a domain like *.example.com, an IP address or a network like 10.0.0.0/8"
            )),
        }
    }
}

/// Parses `http://host:port`. The error does not quote the text, which may contain a password.
pub(super) fn parse_url(text: &str) -> Result<(String, u16), String> {
    if text.contains('@') {
        return Err("must not contain credentials: set outbound_proxy_credentials".to_owned());
    }

    let authority = text.strip_prefix("http://").unwrap_or_default().trim_end_matches('/');
    let port = authority.parse::<Authority>().ok().and_then(|authority| authority.port_u16());
    host_of(authority)
        .zip(port.filter(|port| *port > 0))
        .ok_or_else(|| "is not an http URL with a port, like http://proxy.example.com:3128".to_owned())
}

pub(super) fn parse_credentials(text: &str) -> Result<Secret<String>, String> {
    if text.contains(':') {
        Ok(Secret::new(text.to_owned()))
    } else {
        Err("is not USERNAME:PASSWORD".to_owned())
    }
}
