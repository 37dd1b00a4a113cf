//! Finds the address that a request comes from, if there are proxies in between.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use warp::http::HeaderMap;

use crate::config::IpRange;

/// The trusted proxies; none by default.
///
/// # Why from the right
/// Each proxy adds the address that it saw to the end of `X-Forwarded-For`. Entries further left come from the previous
/// proxy, and the leftmost from the caller, who may send anything. So the list is read from its end while the entries
/// are trusted proxies; the first other address is the caller's.
///
/// # Why not `X-Real-IP`
/// A proxy that sets only that header forwards a forged `X-Forwarded-For` of the caller, which would then be trusted.
#[derive(Clone, Debug, Default)]
pub struct Proxies {
    pub(super) networks: Arc<[IpRange]>,
    /// Whether an untrusted `X-Forwarded-For` was logged already.
    has_warned: Arc<AtomicBool>,
    /// Whether an `X-Real-IP` without `X-Forwarded-For` was logged already.
    has_warned_of_real_ip: Arc<AtomicBool>,
}

const FORWARDED_FOR: &str = "x-forwarded-for";
const REAL_IP: &str = "x-real-ip";
const FORWARDED: &str = "forwarded";

/// No real network has more proxies in a row.
const MAX_HOPS: usize = 32;

impl Proxies {
    /// Trusts the proxies in these networks.
    pub fn new(networks: Vec<IpRange>) -> Self {
        Self { networks: networks.into(), ..Self::default() }
    }

    /// The address of the caller, for a request that came from `peer`.
    pub fn source(&self, peer: IpAddr, headers: &HeaderMap) -> IpAddr {
        let mut nearest = peer.to_canonical();
        if headers.contains_key(REAL_IP) && !headers.contains_key(FORWARDED_FOR) {
            self.warn_of_real_ip(nearest);
        }
        // Several headers of this name form one list.
        let hops = headers.get_all(FORWARDED_FOR).into_iter().rev();
        let hops = hops.flat_map(|value| value.to_str().unwrap_or_default().rsplit(','));
        for hop in hops.take(MAX_HOPS) {
            if !self.trusts(nearest) {
                if nearest == peer.to_canonical() {
                    self.warn(nearest);
                }
                break;
            }
            // A trusted proxy writes only addresses, so the rest of the list cannot be trusted.
            let Some(address) = address(hop.trim()) else { break };
            nearest = address;
        }
        nearest
    }

    /// The [`Self::source`] of a request as access policies see it: unknown if it is a proxy's. Otherwise a proxy in the office
    /// would put the whole internet there.
    pub fn known_address(&self, peer: IpAddr, source: IpAddr, headers: &HeaderMap) -> Option<IpAddr> {
        let is_untrusted_proxy = !self.trusts(peer)
            && headers.keys().any(|name| matches!(name.as_str(), FORWARDED_FOR | FORWARDED | REAL_IP));
        (!is_untrusted_proxy && !self.trusts(source)).then_some(source)
    }

    /// Logs once that the proxy is not trusted: all its users then count as one source and share its limits.
    fn warn(&self, proxy: IpAddr) {
        if !self.has_warned.swap(true, Ordering::Relaxed) {
            tracing::warn!(
                %proxy,
                "ignoring X-Forwarded-For from a peer that is not in trusted_proxies: if this is your proxy, add \
                 it; otherwise all its users share one rate limit"
            );
        }
    }

    /// Logs once that the proxy does not send the header that counts.
    fn warn_of_real_ip(&self, proxy: IpAddr) {
        if !self.has_warned_of_real_ip.swap(true, Ordering::Relaxed) {
            tracing::warn!(
                %proxy,
                "the header X-Real-IP is ignored: if this is your proxy, configure it to set X-Forwarded-For; \
                 otherwise all its users share one rate limit"
            );
        }
    }

    fn trusts(&self, address: IpAddr) -> bool {
        self.networks.iter().any(|network| network.contains(address))
    }
}

/// An address, with or without a port and the brackets of IPv6.
fn address(hop: &str) -> Option<IpAddr> {
    let bare = hop.strip_prefix('[').and_then(|hop| hop.strip_suffix(']')).unwrap_or(hop);
    let address = bare.parse().ok().or_else(|| hop.parse::<SocketAddr>().ok().map(|socket| socket.ip()));
    address.map(|address| address.to_canonical())
}

#[cfg(test)]
mod tests {
    use warp::http::{HeaderName, HeaderValue};

    use super::*;

    fn source(peer: &str, forwarded: &[&str]) -> String {
        let networks = ["10.0.0.0/8", "2001:db8::/32"].map(|network| network.parse().unwrap());
        let mut headers = HeaderMap::new();
        for value in forwarded {
            headers.append(FORWARDED_FOR, value.parse().unwrap());
        }
        Proxies::new(networks.to_vec()).source(peer.parse().unwrap(), &headers).to_string()
    }

    #[test]
    fn only_trusted_proxies_are_believed_and_only_about_the_next_hop() {
        for (peer, forwarded, from) in [
            ("10.0.0.1", &["203.0.113.7"][..], "203.0.113.7"),
            ("::ffff:10.0.0.1", &["203.0.113.7"], "203.0.113.7"),
            ("203.0.113.9", &["198.51.100.1"], "203.0.113.9"),
            ("203.0.113.9", &["10.0.0.1"], "203.0.113.9"),
            ("10.0.0.1", &[], "10.0.0.1"),
            ("10.0.0.1", &["1.1.1.1, 203.0.113.7"], "203.0.113.7"),
            ("10.0.0.1", &["1.1.1.1, 203.0.113.7, 10.0.0.2,10.0.0.3"], "203.0.113.7"),
            ("10.0.0.1", &["1.1.1.1", "203.0.113.7", "10.0.0.2"], "203.0.113.7"),
            ("10.0.0.1", &["10.0.0.2"], "10.0.0.2"),
            ("10.0.0.1", &["203.0.113.7:4711"], "203.0.113.7"),
            ("10.0.0.1", &["[2001:db9::1]:443"], "2001:db9::1"),
            ("2001:db8::1", &["2001:db9::1, [2001:db8::2]"], "2001:db9::1"),
            ("10.0.0.1", &["::ffff:203.0.113.7"], "203.0.113.7"),
            ("10.0.0.1", &["203.0.113.7, unknown"], "10.0.0.1"),
            ("10.0.0.1", &["203.0.113.7, unknown, 10.0.0.4"], "10.0.0.4"),
            ("10.0.0.1", &[""], "10.0.0.1"),
            ("10.0.0.1", &["203.0.113.7,"], "10.0.0.1"),
        ] {
            assert_eq!(source(peer, forwarded), from, "{peer} {forwarded:?}");
        }
        let long = vec!["10.0.0.1"; 100_000].join(",");
        assert_eq!(source("10.0.0.2", &[&long]), "10.0.0.1");
    }

    #[test]
    fn the_address_of_a_proxy_is_unknown_to_policies() {
        let proxies = Proxies::new(vec!["10.0.0.0/8".parse().unwrap()]);
        for (peer, name, value, expected) in [
            ("203.0.113.9", "accept", "", "203.0.113.9"),
            ("::ffff:203.0.113.9", "accept", "", "203.0.113.9"),
            ("::ffff:10.0.0.1", FORWARDED_FOR, "192.0.2.1, 203.0.113.7", "203.0.113.7"),
            ("10.0.0.1", "accept", "", "unknown"),
            ("10.0.0.1", FORWARDED_FOR, "10.0.0.2", "unknown"),
            ("10.0.0.1", FORWARDED_FOR, "203.0.113.7, x", "unknown"),
            ("10.0.0.1", REAL_IP, "203.0.113.7", "unknown"),
            ("203.0.113.9", FORWARDED_FOR, "203.0.113.7", "unknown"),
            ("203.0.113.9", FORWARDED, "for=203.0.113.7", "unknown"),
            ("203.0.113.9", REAL_IP, "203.0.113.7", "unknown"),
        ] {
            let peer: IpAddr = peer.parse().unwrap();
            let mut headers = HeaderMap::new();
            headers.insert(name, HeaderValue::from_static(value));

            let known = proxies.known_address(peer, proxies.source(peer, &headers), &headers);
            assert_eq!(known, expected.parse::<IpAddr>().ok(), "{peer} {name}: {value}");
        }
    }

    #[test]
    fn nobody_is_believed_by_default() {
        let mut headers = HeaderMap::new();
        headers.insert(FORWARDED_FOR, "203.0.113.7".parse().unwrap());
        let peer = IpAddr::from([127, 0, 0, 1]);
        assert_eq!(Proxies::default().source(peer, &headers), peer);
    }

    /// Returns what a node logs about requests from these peers with these headers.
    fn logged(requests: &[(&str, &[&'static str])]) -> String {
        let value = HeaderValue::from_static("198.51.100.1");
        let ask = || {
            let proxies = Proxies::new(vec!["10.0.0.0/8".parse().unwrap()]);
            for (peer, names) in requests {
                let headers = names.iter().map(|&name| (HeaderName::from_static(name), value.clone()));
                let _ = proxies.source(peer.parse().unwrap(), &headers.collect::<HeaderMap>());
            }
        };
        // The first run has no subscriber: otherwise a test on another thread, which has none, could disable a new log line.
        ask();
        let log = tempfile::NamedTempFile::new().unwrap();
        let lines = tracing_subscriber::fmt().with_ansi(false).with_writer(log.reopen().unwrap()).finish();
        let _lines = tracing::subscriber::set_default(lines);
        ask();
        std::fs::read_to_string(log.path()).unwrap()
    }

    #[test]
    fn a_proxy_that_is_not_trusted_is_logged_once() {
        let said = logged(&[
            ("10.0.0.1", &[FORWARDED_FOR]),
            ("203.0.113.9", &[FORWARDED_FOR]),
            ("203.0.113.8", &[FORWARDED_FOR]),
        ]);
        assert_eq!(said.lines().count(), 1, "{said}");
        assert!(said.contains("trusted_proxies") && said.contains("proxy=203.0.113.9"), "{said}");
    }

    #[test]
    fn a_proxy_that_sends_only_x_real_ip_is_logged_once() {
        let said = logged(&[
            ("10.0.0.1", &[REAL_IP, FORWARDED_FOR]),
            ("10.0.0.2", &[REAL_IP]),
            ("10.0.0.3", &[REAL_IP]),
        ]);
        assert_eq!(said.lines().count(), 1, "{said}");
        assert!(said.contains("X-Real-IP is ignored") && said.contains("proxy=10.0.0.2"), "{said}");
    }
}
