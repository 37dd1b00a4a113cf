//! Checks the host name that a request is addressed to.
//!
//! # Why a node mostly answers to any name
//! Nodes are behind proxies and services that use many names for them. The node creates nothing from the name in a
//! request: links and issuers come from settings, and callers send a token that no page of another site has. So a node
//! answers to any name, except in two cases.
//! - It listens on loopback. Then only programs of this machine reach it. But a page of another site can make a browser
//!   send requests to it under the site's own name (DNS rebinding). Even without a token, it could create accounts and
//!   guess passwords.
//! - An operator lists the allowed names.
//!
//! # How to distinguish such a page from a proxy
//! By the port. A browser writes the port that it connects to into `Host`, and a page cannot change that. A proxy on this machine
//! forwards what its own callers sent: its own port or none. So on loopback only a name with our port is refused, unless that
//! name cannot be registered. Headers like `X-Forwarded-For` prove nothing, because a page may send them too.
//!
//! Sign-in pages set cookies, which a browser sends automatically. The cookies are only for the host name that
//! applications use for the cluster, so a page under another name receives none.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use warp::http::header::HOST;
use warp::http::uri::Authority;
use warp::http::{HeaderMap, StatusCode, Uri};

use super::problem::Problem;
use crate::config::host_of;

/// The names and addresses, without ports, that a request may be addressed to.
///
/// Loopback is always allowed, and so is the local address of the connection: another site can claim neither.
#[derive(Clone, Debug)]
pub struct AllowedHosts {
    listed: BTreeSet<String>,
    /// Names below these, each with a dot in front.
    below: Vec<String>,
    others: Others,
    /// The host name that applications use for the cluster; operators set it for all nodes at once.
    shared: Option<SharedHost>,
    /// Whether a refusal was logged already.
    has_warned: Arc<AtomicBool>,
}

/// Returns a host that may change while the node runs.
#[derive(Clone)]
struct SharedHost(Arc<dyn Fn() -> Option<String> + Send + Sync>);

impl std::fmt::Debug for SharedHost {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("SharedHost")
    }
}

/// Which names are allowed besides the listed ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Others {
    All,
    /// Names that no page of another site can have here.
    Harmless,
    None,
}

impl AllowedHosts {
    /// Allows only these names or addresses. `*.example.com` allows every name below that one, and a port is ignored.
    pub fn new<S: AsRef<str>>(names: impl IntoIterator<Item = S>) -> Self {
        let (mut listed, mut below) = (BTreeSet::new(), Vec::new());
        for name in names {
            match name.as_ref().strip_prefix("*.") {
                Some(parent) => below.extend(host_of(parent).map(|parent| format!(".{parent}"))),
                None => listed.extend(host_of(name.as_ref())),
            }
        }
        Self { listed, below, others: Others::None, shared: None, has_warned: Arc::default() }
    }

    /// Allows these names, and all others that are harmless for a port that listens on this address.
    pub fn and_others<S: AsRef<str>>(listen: IpAddr, names: impl IntoIterator<Item = S>) -> Self {
        let is_local = listen.to_canonical().is_loopback();
        Self { others: if is_local { Others::Harmless } else { Others::All }, ..Self::new(names) }
    }

    /// Also allows the host of an address that may change.
    #[must_use]
    pub fn and_shared(mut self, address: impl Fn() -> Option<String> + Send + Sync + 'static) -> Self {
        self.shared = Some(SharedHost(Arc::new(address)));
        self
    }

    /// Checks that the request names exactly one host and that this host is allowed. The request may name it in its
    /// target and in its header if both are equal. `local` is our own end of the connection.
    ///
    /// # Errors
    /// 400 for no host or several, 421 for one that is not allowed.
    pub fn check(&self, uri: &Uri, headers: &HeaderMap, local: SocketAddr) -> Result<(), Problem> {
        let mut given = headers.get_all(HOST).iter();
        let header = match (given.next(), given.next()) {
            (Some(value), None) => Some(value.to_str().map_err(|_| bad_host())?),
            (None, _) => None,
            (Some(_), Some(_)) => return Err(bad_host()),
        };
        // HTTP/2 has the host in `:authority`, HTTP/1 also in an absolute request target. If there are two, they must agree.
        let named = match (uri.authority().map(Authority::as_str), header) {
            (Some(target), Some(header)) if !target.eq_ignore_ascii_case(header) => return Err(bad_host()),
            (Some(host), _) | (None, Some(host)) => host,
            (None, None) => return Err(bad_host()),
        };
        let host = host_of(named).ok_or_else(bad_host)?;
        let is_shared = || {
            let address = self.shared.as_ref().and_then(|shared| shared.0())?;
            host_of(address.split("://").last()?)
        };
        if self.allows(&host, port_of(named), local) || is_shared().as_ref() == Some(&host) {
            return Ok(());
        }
        // Log it only once: any caller can use any name.
        if !self.has_warned.swap(true, Ordering::Relaxed) {
            tracing::warn!(
                host = named,
                "rejected a request for this host name: if it is yours, set it as public_url, or list it in \
                 allowed_hosts"
            );
        }
        let detail = "This node does not serve that host name; an operator can set it as public_url, or list it in \
                      allowed_hosts.";
        Err(Problem::new(StatusCode::MISDIRECTED_REQUEST, "host_not_allowed", detail))
    }

    fn allows(&self, host: &str, port: u16, local: SocketAddr) -> bool {
        let others = match self.others {
            Others::All => true,
            Others::Harmless => port != local.port() || is_unregistrable(host),
            Others::None => false,
        };
        others
            || self.listed.contains(host)
            || self.below.iter().any(|parent| host.ends_with(parent))
            || is_loopback(host)
            || host.parse() == Ok(local.ip().to_canonical())
    }
}

/// The port that a browser connects to for this `Host`. Under TLS the default port differs, but there our certificate
/// does not match the name of another site.
fn port_of(host: &str) -> u16 {
    host.rsplit_once(':').and_then(|(_, port)| port.parse().ok()).unwrap_or(80)
}

/// An address, a name of one label, or a name below a domain that is reserved for private use.
fn is_unregistrable(host: &str) -> bool {
    const PRIVATE: [&str; 5] = [".local", ".internal", ".localhost", ".svc", ".home.arpa"];
    !host.contains('.') || host.parse::<IpAddr>().is_ok() || PRIVATE.iter().any(|end| host.ends_with(end))
}

fn bad_host() -> Problem {
    Problem::bad_request("invalid_host", "A request must have exactly one Host header.")
}

fn is_loopback(host: &str) -> bool {
    host == "localhost"
        || host.ends_with(".localhost")
        || host.parse::<IpAddr>().is_ok_and(|address| address.to_canonical().is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(target: &str, hosts: &[&str]) -> u16 {
        let allowed = AllowedHosts::new(["iam.example.com", "10.1.2.3:8080"]);
        let mut headers = HeaderMap::new();
        for host in hosts {
            headers.append(HOST, host.parse().unwrap());
        }
        let local = SocketAddr::from(([192, 168, 7, 7], 8080));
        allowed.check(&target.parse().unwrap(), &headers, local).err().map_or(200, |p| p.status().as_u16())
    }

    #[test]
    fn exactly_one_allowed_host() {
        for good in [
            "iam.example.com",
            "IAM.example.com:443",
            "iam.example.com.",
            "localhost",
            "localhost:8080",
            "x.localhost",
            "127.0.0.1:1",
            "127.9.9.9",
            "[::1]:8080",
            "[::ffff:127.0.0.1]",
            "10.1.2.3",
            "192.168.7.7:80",
        ] {
            assert_eq!(check("/", &[good]), 200, "{good}");
        }
        for other in [
            "example.com",
            "evil.iam.example.com",
            "iam.example.com.evil.org",
            "192.168.7.8",
            "localhost.evil.org",
        ] {
            assert_eq!(check("/", &[other]), 421, "{other}");
        }
        for bad in ["", ".", "a b", "a,b", "u@localhost", "localhost:x", "localhost/x"] {
            assert_eq!(check("/", &[bad]), 400, "{bad}");
        }
        assert_eq!(check("/", &[]), 400);
        assert_eq!(check("/", &["localhost", "localhost"]), 400);
    }

    #[test]
    fn names_that_are_not_listed_pass_where_no_site_gains_by_them() {
        let passes = |hosts: AllowedHosts, host: &str| {
            let headers = HeaderMap::from_iter([(HOST, host.parse().unwrap())]);
            hosts.check(&"/".parse().unwrap(), &headers, SocketAddr::from(([10, 0, 0, 7], 80))).is_ok()
        };
        // The expected results are for a node that listens anywhere, on loopback, and with listed names only.
        for (host, expected) in [
            ("conclave", [true, true, false]),
            ("conclave_nodes:8080", [true, true, false]),
            ("iam.default.svc", [true, true, false]),
            ("iam.default.svc.cluster.local", [true, true, false]),
            ("node-1.corp.internal", [true, true, false]),
            ("203.0.113.9", [true, true, false]),
            ("evil.org", [true, false, false]),
            ("internal.evil.org", [true, false, false]),
            ("iam.example.com", [true, true, true]),
            ("a.b.example.net", [true, true, true]),
            ("example.net", [true, false, false]),
            ("anexample.net", [true, false, false]),
        ] {
            let names = ["iam.example.com", "*.example.net"];
            let anywhere = AllowedHosts::and_others([0, 0, 0, 0].into(), names);
            let local = AllowedHosts::and_others([127, 0, 0, 1].into(), names);
            let passed = [anywhere, local, AllowedHosts::new(names)].map(|hosts| passes(hosts, host));
            assert_eq!(passed, expected, "{host}");
        }
    }

    #[test]
    fn on_loopback_a_name_with_another_port_came_through_a_proxy() {
        let hosts = AllowedHosts::and_others([127, 0, 0, 1].into(), [""; 0]);
        for (port, target, host, passes) in [
            (8080, "/", "iam.example.com", true),
            (8080, "/", "iam.example.com:8443", true),
            (8080, "/", "evil.org:8080", false),
            (8080, "/", "evil.org.:08080", false),
            (8080, "http://evil.org:8080/", "evil.org:8080", false),
            (8080, "/", "node.internal:8080", true),
            (80, "/", "iam.example.com:8080", true),
            (80, "/", "evil.org", false),
            (80, "/", "evil.org:80", false),
        ] {
            let headers = HeaderMap::from_iter([(HOST, host.parse().unwrap())]);
            let local = SocketAddr::from(([127, 0, 0, 1], port));
            let passed = hosts.check(&target.parse().unwrap(), &headers, local).is_ok();
            assert_eq!(passed, passes, "{host} at {port}");
        }
    }

    #[test]
    fn the_address_of_the_cluster_is_allowed_as_soon_as_it_is_set() {
        let address = Arc::new(std::sync::Mutex::new(None));
        let shared = Arc::clone(&address);
        let hosts = AllowedHosts::new([""; 0]).and_shared(move || shared.lock().unwrap().clone());
        for (set, passes) in [(None, false), (Some("https://id.example.com:8443"), true), (None, false)] {
            *address.lock().unwrap() = set.map(str::to_owned);
            let headers = HeaderMap::from_iter([(HOST, "id.example.com".parse().unwrap())]);
            let local = SocketAddr::from(([10, 0, 0, 7], 80));
            let passed = hosts.check(&"/".parse().unwrap(), &headers, local).is_ok();
            assert_eq!(passed, passes, "{set:?}");
        }
    }

    #[test]
    fn target_and_header_must_agree() {
        assert_eq!(check("http://localhost/", &["localhost"]), 200);
        assert_eq!(check("http://localhost/", &[]), 200);
        assert_eq!(check("http://localhost/", &["iam.example.com"]), 400);
        assert_eq!(check("http://evil.org/", &["localhost"]), 400);
        assert_eq!(check("http://evil.org/", &["evil.org"]), 421);
    }
}
