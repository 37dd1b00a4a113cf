//! The visitor's request, as each kind of proxy describes it.

use std::net::{IpAddr, SocketAddr};

use percent_encoding::{AsciiSet, CONTROLS, percent_encode};
use warp::http::header::COOKIE;
use warp::http::{HeaderMap, Method};

use super::PREFIX;
use crate::domain::AccountId;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::proxy::normalize_origin;
use crate::http::problem::Problem;

/// A request that a proxy asks about.
#[derive(Debug)]
pub(super) struct Forwarded {
    pub(super) account: AccountId,
    pub(super) client: ClientId,
    /// `auth_request` of nginx treats a redirect as an error.
    pub(super) is_nginx: bool,
    pub(super) origin: String,
    /// The path and the query, in ASCII.
    pub(super) target: String,
    /// Whether a browser loads a page, and so can follow a redirect to the sign-in.
    pub(super) is_navigation: bool,
    /// Whether it has the form of a CORS preflight, which browsers send without credentials.
    pub(super) is_preflight: bool,
}

impl Forwarded {
    /// Reads one spelling of each header. A proxy overwrites only the spelling that it sends, so any other is the visitor's.
    pub(super) fn parse(
        method: &Method,
        path: &str,
        query: Option<&str>,
        headers: &HeaderMap,
    ) -> Result<Self, Problem> {
        let mut parts = path.strip_prefix(PREFIX).unwrap_or_default().splitn(5, '/').skip(1);
        let account = AccountId::parse(parts.next().unwrap_or_default()).map_err(|_| bad_url())?;
        let client = ClientId::parse(parts.next().unwrap_or_default()).map_err(|_| bad_url())?;
        let (kind, rest) = (parts.next(), parts.next());
        let (method, host, target) = match (kind, rest) {
            (None | Some("nginx"), None) => (
                required(headers, "X-Forwarded-Method")?,
                required(headers, "X-Forwarded-Host")?,
                required(headers, "X-Forwarded-Uri")?,
            ),
            (Some("envoy"), Some(rest)) => {
                let query = query.map_or_default(|query| format!("?{query}"));
                (
                    method.to_string(),
                    required(headers, "Host")?,
                    escaped(format!("/{rest}{query}").as_bytes()),
                )
            }
            _ => return Err(bad_url()),
        };
        if !target.starts_with('/') {
            return Err(Problem::forbidden("invalid_header", "`X-Forwarded-Uri` must begin with `/`."));
        }
        let scheme = required(headers, "X-Forwarded-Proto")?;
        // Traefik names the schemes of WebSockets.
        let scheme = match scheme.as_str() {
            "ws" => "http",
            "wss" => "https",
            other => other,
        };
        Ok(Self {
            account,
            client,
            is_nginx: kind == Some("nginx"),
            origin: normalize_origin(&format!("{scheme}://{host}")),
            target,
            is_navigation: method == "GET" && loads_page(headers),
            is_preflight: method == "OPTIONS" && has_preflight_headers(headers),
        })
    }

    pub(super) fn path(&self) -> &str {
        self.target.split('?').next().unwrap_or_default()
    }

    pub(super) fn query(&self) -> &str {
        self.target.split_once('?').map_or("", |(_, query)| query)
    }

    pub(super) fn is_secure(&self) -> bool {
        self.origin.starts_with("https://")
    }
}

fn bad_url() -> Problem {
    let detail = "The proxy must call /forward-auth/ACCOUNT_ID/CLIENT_ID, followed by /nginx for nginx or /envoy for Envoy.";
    Problem::forbidden("unknown_client", detail)
}

/// A header that the proxy must send exactly once.
fn required(headers: &HeaderMap, name: &str) -> Result<String, Problem> {
    let mut values = headers.get_all(name).iter();
    match (values.next(), values.next()) {
        (Some(value), None) if !value.is_empty() => Ok(escaped(value.as_bytes())),
        _ => Err(Problem::forbidden(
            "missing_header",
            format!("The proxy must send the header `{name}` once."),
        )),
    }
}

/// Percent-encodes the bytes that a URL cannot have.
fn escaped(bytes: &[u8]) -> String {
    const NOT_GRAPHIC: &AsciiSet = &CONTROLS.add(b' ');
    percent_encode(bytes, NOT_GRAPHIC).to_string()
}

fn loads_page(headers: &HeaderMap) -> bool {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    match text("sec-fetch-mode") {
        Some(mode) => mode == "navigate",
        None => text("accept").is_some_and(|accept| accept.contains("text/html")),
    }
}

/// No preflight has a header by which an application would take it for a request with another method.
fn has_preflight_headers(headers: &HeaderMap) -> bool {
    const REQUIRED: [&str; 2] = ["origin", "access-control-request-method"];
    const METHOD_OVERRIDES: [&str; 3] = ["x-http-method-override", "x-http-method", "x-method-override"];

    REQUIRED.iter().all(|name| required(headers, name).is_ok())
        && !METHOD_OVERRIDES.iter().any(|name| headers.contains_key(*name))
}

/// The visitor's address, which the proxy writes as the only entry of `X-Forwarded-For`. Load balancers append theirs.
///
/// `source` is the last entry that is no trusted proxy. Unless it is also the first one, it may be the application's proxy, or the
/// first one may be forged. So both must agree.
pub(super) fn visitor_address(headers: &HeaderMap, source: Option<IpAddr>) -> Option<IpAddr> {
    let source = source?.to_canonical();
    let lines = headers.get_all("x-forwarded-for").iter();
    let mut entries = lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b',')).map(parse_entry);

    let is_first = entries.next()? == Some(source);
    (is_first && entries.all(|later| later.is_some_and(|address| address != source))).then_some(source)
}

fn parse_entry(entry: &[u8]) -> Option<IpAddr> {
    let text = std::str::from_utf8(entry).ok()?.trim();
    let address =
        text.parse::<IpAddr>().or_else(|_| text.parse::<SocketAddr>().map(|socket| socket.ip())).ok()?;
    Some(address.to_canonical())
}

/// A cookie with a value. The application's own cookies are in the same header, and need not be ASCII.
pub(super) fn cookie<'h>(headers: &'h HeaderMap, name: &str) -> Option<&'h str> {
    let mut pairs =
        headers.get_all(COOKIE).iter().flat_map(|value| value.as_bytes().split(|byte| *byte == b';'));
    let value = pairs.find_map(|pair| pair.trim_ascii().strip_prefix(name.as_bytes())?.strip_prefix(b"="))?;
    std::str::from_utf8(value).ok().filter(|value| !value.is_empty())
}

#[cfg(test)]
mod tests {
    use warp::http::HeaderValue;

    use super::*;

    #[test]
    fn only_the_entry_of_a_proxy_that_overwrites_the_header_counts() {
        let source = "203.0.113.7".parse::<IpAddr>().ok();
        assert_eq!(visitor_address(&HeaderMap::new(), source), None);

        for (value, expected) in [
            ("203.0.113.7", source),
            ("::ffff:203.0.113.7, 10.0.0.1:4711", source),
            ("198.51.100.7, 203.0.113.7", None),
            ("203.0.113.7, 198.51.100.7, 203.0.113.7", None),
            ("", None),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert("x-forwarded-for", HeaderValue::from_static(value));
            assert_eq!(visitor_address(&headers, source), expected, "{value}");
            assert_eq!(visitor_address(&headers, None), None);
        }
    }

    #[test]
    fn bytes_outside_ascii_break_neither_urls_nor_cookies() {
        assert_eq!(escaped("/ü b?%20".as_bytes()), "/%C3%BC%20b?%20");
        for byte in 0..=u8::MAX {
            let expected =
                if byte.is_ascii_graphic() { char::from(byte).to_string() } else { format!("%{byte:02X}") };
            assert_eq!(escaped(&[byte]), expected);
        }
        let header = HeaderValue::from_bytes(b"theme=gr\xfcn; ab=1; a=2; empty=").unwrap();
        let headers = HeaderMap::from_iter([(COOKIE, header)]);
        assert_eq!(["a", "empty", "b"].map(|name| cookie(&headers, name)), [Some("2"), None, None]);
    }
}
