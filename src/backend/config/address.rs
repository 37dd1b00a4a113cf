//! Parsers for names and addresses in settings: one for each kind, independent of the setting or header that contains it.

use std::net::{IpAddr, SocketAddr};

use hyper::http::Uri;
use hyper::http::uri::Authority;

/// Returns the host of `host`, `host:port` or `[v6]:port` in lower case, without port, brackets and final dot; `None`
/// for any other text.
pub fn host_of(text: &str) -> Option<String> {
    let authority = text.parse::<Authority>().ok().filter(|_| !text.contains('@'))?;
    let name = authority.host();
    let port = text.strip_prefix(name)?;
    if !port.is_empty() && port.strip_prefix(':')?.parse::<u16>().is_err() {
        return None;
    }
    let name = name.strip_prefix('[').and_then(|name| name.strip_suffix(']')).unwrap_or(name);
    let name = name.strip_suffix('.').unwrap_or(name);
    let of_a_host = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_' | ':');
    (!name.is_empty() && name.chars().all(of_a_host)).then(|| name.to_ascii_lowercase())
}

pub(super) fn listening(text: &str) -> Result<SocketAddr, String> {
    text.parse().map_err(|_| format!("`{text}` is not an IP address with a port, like 127.0.0.1:8080"))
}

/// Parses the IP address of a DNS server, with or without a port.
pub(super) fn dns_server(text: &str) -> Result<SocketAddr, String> {
    text.parse().map(|address| SocketAddr::new(address, 53)).or_else(|_| listening(text))
}

/// Parses a destination that applies to all accounts.
pub(super) fn without_account(text: &str) -> Result<super::Destination, String> {
    if text.contains('=') {
        return Err(format!("`{text}` names an account, but this setting applies to all accounts"));
    }
    text.parse()
}

/// Parses the host and port where a node listens for peers.
pub(super) fn peer(text: &str) -> Result<String, String> {
    let port = text.rsplit_once(':').and_then(|(_, port)| port.parse::<u16>().ok());
    if host_of(text).is_some() && port.is_some_and(|port| port > 0) {
        return Ok(text.to_owned());
    }
    let hint = if text.contains("://") { ", without a scheme like https://" } else { "" };
    Err(format!("`{text}` is not host:port{hint}"))
}

/// As [`peer`], for this node: other nodes must be able to connect to the address.
pub(super) fn advertised(text: &str) -> Result<String, String> {
    let peer = peer(text)?;
    if is_everywhere(&peer) {
        return Err(format!(
            "the other nodes cannot reach `{text}`: use a host name or IP address of this machine"
        ));
    }
    Ok(peer)
}

/// Whether the host is an address like 0.0.0.0, which stands for all addresses of a machine. A program can listen
/// there, but no client can connect to it from another machine.
fn is_everywhere(authority: &str) -> bool {
    let address = host_of(authority).and_then(|host| host.parse::<IpAddr>().ok());
    address.is_some_and(|address| address.is_unspecified())
}

/// Returns the same base URL with `localhost` if its host is an address like 0.0.0.0.
pub(super) fn localhost_for(url: &str) -> Option<String> {
    let (scheme, authority) = url.split_once("://")?;
    if !is_everywhere(authority) {
        return None;
    }
    let port = authority.parse::<Authority>().ok()?.port_u16();
    let port = port.map_or_else(String::new, |port| format!(":{port}"));
    Some(format!("{scheme}://localhost{port}"))
}

/// Parses an allowed host name; `*.example.com` means every name below that one.
pub(super) fn allowed_host(text: &str) -> Result<String, String> {
    if text == "*" {
        return Err(
            "`*` would let any website reach this node through a browser; list the host names".to_owned()
        );
    }
    match host_of(text.strip_prefix("*.").unwrap_or(text)) {
        Some(host) if !host.starts_with('.') => Ok(text.to_owned()),
        _ => Err(format!("`{text}` is not a host name, like iam.example.com or *.example.com")),
    }
}

/// Returns only the scheme and authority, without a final slash.
fn web_address(text: &str) -> Option<String> {
    let uri: Uri = text.parse().ok()?;
    let scheme = uri.scheme_str().filter(|scheme| ["http", "https"].contains(scheme))?;
    let authority = uri.authority()?.as_str();
    host_of(authority)?;
    let bare = format!("{scheme}://{authority}");
    let rest = text.get(bare.len()..)?;
    (rest.is_empty() || rest == "/").then_some(bare)
}

pub(super) fn base_url(text: &str) -> Result<String, String> {
    web_address(text).ok_or_else(|| format!("`{text}` is not a URL like https://iam.example.com"))
}

/// The URL of a web page, which may have a path.
pub(super) fn page_url(text: &str) -> Result<String, String> {
    let uri = text.parse::<Uri>().ok().filter(|uri| uri.host().is_some());
    if uri.is_some_and(|uri| matches!(uri.scheme_str(), Some("http" | "https"))) {
        Ok(text.to_owned())
    } else {
        Err(format!("`{text}` is not a URL like https://git.example.com/conclave/docs"))
    }
}

/// Parses an origin, and writes it as browsers do: in lower case, without the default port.
pub(super) fn origin(text: &str) -> Result<String, String> {
    if text == "*" {
        return Ok(text.to_owned());
    }
    let origin = web_address(text)
        .ok_or_else(|| format!("`{text}` is not an origin like https://app.example.com, nor *"))?
        .to_ascii_lowercase();
    let usual = if origin.starts_with("https:") { ":443" } else { ":80" };
    Ok(origin.strip_suffix(usual).map_or_else(|| origin.clone(), str::to_owned))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn peers_are_reached_at_a_host_and_a_port() {
        for good in ["iam-1.example.com:9080", "10.0.0.1:9080", "[2001:db8::1]:9080", "peer-1:1"] {
            assert_eq!(advertised(good).as_deref(), Ok(good));
        }
        for (bad, says) in [
            ("https://iam.example.com:9080", "without a scheme"),
            ("iam.example.com", "not host:port"),
            ("iam.example.com:0", "not host:port"),
            ("a b:1", "not host:port"),
            ("u@host:1", "not host:port"),
            ("host:1/x", "not host:port"),
            ("0.0.0.0:9080", "the other nodes cannot reach"),
            ("[::]:9080", "the other nodes cannot reach"),
        ] {
            assert!(advertised(bad).is_err_and(|said| said.contains(says)), "{bad}");
        }
        assert!(peer("0.0.0.0:9080").is_ok(), "whoever asks there asks this machine");
    }

    #[test]
    fn no_link_leads_to_an_address_that_stands_for_all() {
        for (settings, url, notices) in [
            ("http_listen = '0.0.0.0:8080'", "http://localhost:8080", 0),
            ("http_listen = '[::]:8080'", "http://localhost:8080", 0),
            ("http_listen = '10.0.0.1:8080'", "http://10.0.0.1:8080", 0),
            ("public_url = 'https://0.0.0.0:8443'", "https://localhost:8443", 1),
            ("public_url = 'http://[::]/'", "http://localhost", 1),
            ("public_url = 'http://[::1]:80'", "http://[::1]:80", 0),
        ] {
            let config = crate::config::Config::of_text(settings).unwrap();
            assert_eq!((config.base_url().as_str(), config.notices.len()), (url, notices), "{settings}");
        }
    }

    #[test]
    fn origins_are_spelled_as_browsers_do() {
        for (given, origin) in [
            ("https://APP.example.com:443/", "https://app.example.com"),
            ("http://localhost:80", "http://localhost"),
            ("http://localhost:443", "http://localhost:443"),
            ("*", "*"),
        ] {
            assert_eq!(super::origin(given).as_deref(), Ok(origin));
        }
    }

    #[test]
    fn allowed_hosts_are_names_or_all_below_one() {
        for good in ["iam.example.com", "*.example.com", "10.0.0.1", "conclave:8080", "[::1]"] {
            assert!(allowed_host(good).is_ok(), "{good}");
        }
        for bad in ["*", "*.", "*.*.com", "a*.example.com", ".example.com", "https://a.test", "a/b"] {
            assert!(allowed_host(bad).is_err(), "{bad}");
        }
    }
}
