//! Connections through the operator's HTTP proxy. It only opens a tunnel (RFC 9110, section 9.3.6): TLS ends at the destination.
//!
//! # Why the proxy gets an IP address by default
//! It would look a name up again, and could get an internal address where this node has checked a public one. But many proxies
//! allow hosts by name, and many nodes behind them cannot resolve public names. So `outbound_proxy_dns` passes names on. The
//! node then still checks all that it can resolve, and TLS keeps a request from a server that has no certificate for the name.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout, timeout_at};

use super::address::is_public_name;
use super::{CONNECT_TIMEOUT, NamedBy, NotFetched, Outbound, Target, reach};
use crate::config::OutboundProxy;
use crate::secret::Secret;

/// Why there is no tunnel. Administrators of accounts read it, so it has neither the proxy's address nor a text of the proxy.
#[derive(Debug, thiserror::Error)]
enum ProxyError {
    #[error("the outbound proxy is unreachable: {0}")]
    Unreachable(io::Error),
    #[error("the outbound proxy did not open a tunnel in time")]
    TooSlow,
    #[error("the outbound proxy sent no valid response to CONNECT")]
    BadResponse,
    #[error("the outbound proxy responded with {0}: an operator must check `outbound_proxy_credentials`")]
    Unauthenticated(u16),
    #[error("the outbound proxy responded with {status} to CONNECT {authority}")]
    Rejected { status: u16, authority: String },
    #[error(
        "{0} does not resolve: if only the outbound proxy can resolve it, an operator must set `outbound_proxy_dns`"
    )]
    Unresolved(String),
    #[error("{0} is not a public host name: an operator can list it in `outbound_allow`")]
    InternalName(String),
}

/// A firewall may drop the queries for public names, and the request must still have time for the proxy.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(1);
const MAX_RESPONSE_HEAD_BYTES: u64 = 16 * 1024;

impl Outbound {
    /// Checks the destination, and connects to it: through the proxy, unless its addresses are exceptions.
    pub(super) async fn open_with_proxy(
        &self,
        proxy: &OutboundProxy,
        target: &Target,
        by: NamedBy,
        deadline: Instant,
    ) -> Result<TcpStream, NotFetched> {
        let addresses = self.resolve_behind(proxy, target).await;
        if addresses.is_empty() {
            // A customer must not learn how the operator's network is set up.
            self.check_unresolved(proxy, target, by).map_err(|error| match by {
                NamedBy::Organization => NotFetched::not_public(target.host()),
                NamedBy::Administrator | NamedBy::Stranger => error.into(),
            })?;
        } else {
            self.check_addresses(target, &addresses, by)?;
            if addresses.iter().all(|address| is_direct(proxy, target, address)) {
                return Ok(reach(target.host(), &addresses).await?);
            }
        }

        // Without TLS, nothing would notice that the proxy has resolved the name differently.
        let authorities = if addresses.is_empty() || (proxy.resolves_names && !target.is_plain) {
            vec![format!("{}:{}", target.authority.host(), target.port())]
        } else {
            addresses.iter().map(SocketAddr::to_string).collect()
        };
        let tunnel = timeout_at(deadline, self.open_first_tunnel(proxy, &authorities)).await;
        Ok(tunnel.unwrap_or(Err(ProxyError::TooSlow))?)
    }

    /// Empty if this node cannot resolve the host.
    async fn resolve_behind(&self, proxy: &OutboundProxy, target: &Target) -> Vec<SocketAddr> {
        let limit = if proxy.resolves_names { LOOKUP_TIMEOUT } else { CONNECT_TIMEOUT };
        let lookup = (self.resolve)(target.host().to_owned(), target.port());
        timeout(limit, lookup).await.ok().and_then(Result::ok).unwrap_or_default()
    }

    fn check_unresolved(
        &self,
        proxy: &OutboundProxy,
        target: &Target,
        by: NamedBy,
    ) -> Result<(), ProxyError> {
        let host = target.host();
        if !proxy.resolves_names || target.must_be_loopback() {
            return Err(ProxyError::Unresolved(host.to_owned()));
        }

        let is_listed = self.list_allowed(by).iter().any(|entry| entry.allows_name(target.account(), host));
        let is_allowed = is_listed || (!target.is_plain && is_public_name(host));
        if is_allowed { Ok(()) } else { Err(ProxyError::InternalName(host.to_owned())) }
    }

    /// Tries the addresses of a host in turn. The proxy may lack IPv6, for example.
    async fn open_first_tunnel(
        &self,
        proxy: &OutboundProxy,
        authorities: &[String],
    ) -> Result<TcpStream, ProxyError> {
        let Some((last, others)) = authorities.split_last() else { return Err(ProxyError::BadResponse) };
        for authority in others {
            let stream = self.reach_proxy(proxy).await?;
            match timeout(CONNECT_TIMEOUT, open_tunnel(stream, proxy, authority)).await {
                Ok(Err(ProxyError::Rejected { .. })) | Err(_) => {}
                Ok(result) => return result,
            }
        }
        open_tunnel(self.reach_proxy(proxy).await?, proxy, last).await
    }

    /// The operator has named the proxy, so it needs no entry in `outbound_allow`.
    async fn reach_proxy(&self, proxy: &OutboundProxy) -> Result<TcpStream, ProxyError> {
        let addresses =
            (self.resolve)(proxy.host.clone(), proxy.port).await.map_err(ProxyError::Unreachable)?;
        reach("its host", &addresses).await.map_err(ProxyError::Unreachable)
    }
}

impl From<ProxyError> for NotFetched {
    fn from(error: ProxyError) -> Self {
        Self::Failed(io::Error::other(error))
    }
}

/// A request without TLS to this machine must not leave it.
fn is_direct(proxy: &OutboundProxy, target: &Target, address: &SocketAddr) -> bool {
    proxy.bypasses_address(address.ip()) || (target.is_plain && address.ip().to_canonical().is_loopback())
}

async fn open_tunnel(
    mut stream: TcpStream,
    proxy: &OutboundProxy,
    authority: &str,
) -> Result<TcpStream, ProxyError> {
    let request = connect_request(proxy, authority);
    stream.write_all(request.expose().as_bytes()).await.map_err(ProxyError::Unreachable)?;

    match read_status(&mut stream).await.ok_or(ProxyError::BadResponse)? {
        200..=299 => Ok(stream),
        // Tinyproxy responds with 401 to a wrong password.
        status @ (401 | 407) => Err(ProxyError::Unauthenticated(status)),
        status => Err(ProxyError::Rejected { status, authority: authority.to_owned() }),
    }
}

fn connect_request(proxy: &OutboundProxy, authority: &str) -> Secret<String> {
    let head = format!("CONNECT {authority} HTTP/1.1\r\nHost: {authority}\r\n");
    let Some(credentials) = &proxy.credentials else { return Secret::new(head + "\r\n") };

    let basic = Secret::new(STANDARD.encode(credentials.expose()));
    Secret::new([&head, "Proxy-Authorization: Basic ", basic.expose(), "\r\n\r\n"].concat())
}

/// Reads the head of a response. The buffer takes nothing from the tunnel, in which the client speaks first.
async fn read_status(stream: &mut TcpStream) -> Option<u16> {
    let mut lines = BufReader::new(stream.take(MAX_RESPONSE_HEAD_BYTES)).split(b'\n');
    let first = lines.next_segment().await.ok()??;
    let code = first.strip_prefix(b"HTTP/1.")?.get(2..5)?;
    let status = str::from_utf8(code).ok()?.parse().ok()?;

    while !lines.next_segment().await.ok()??.trim_ascii().is_empty() {}
    Some(status)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::app::outbound::PlainHosts;
    use crate::config::Config;
    use crate::domain::AccountId;

    #[test]
    fn an_unresolved_name_must_be_public_or_listed() {
        let settings =
            "outbound_proxy = 'http://proxy:3128'\noutbound_allow = ['wiki.internal', 'localhost']";
        let config = Config::of_text(settings).unwrap();
        let outbound = Outbound::new(config.outbound_allow);
        let mut proxy = config.outbound_proxy.unwrap();
        let passes = |proxy: &OutboundProxy, url: &str, by| {
            let target = Target::parse_with(url, PlainHosts::Listed).unwrap().of(AccountId::DEFAULT);
            outbound.check_unresolved(proxy, &target, by).is_ok()
        };
        assert!(!passes(&proxy, "https://app.example.com", NamedBy::Administrator));

        proxy.resolves_names = true;
        for (url, by, expected) in [
            ("https://app.example.com", NamedBy::Stranger, true),
            ("http://app.example.com", NamedBy::Administrator, false),
            ("https://wiki.internal", NamedBy::Administrator, true),
            ("http://wiki.internal", NamedBy::Administrator, true),
            ("https://wiki.internal", NamedBy::Stranger, false),
            ("https://other.internal", NamedBy::Administrator, false),
        ] {
            assert_eq!(passes(&proxy, url, by), expected, "{url} {by:?}");
        }

        let local = Target::parse("http://localhost").unwrap();
        assert!(outbound.check_unresolved(&proxy, &local, NamedBy::Administrator).is_err());
    }
}
