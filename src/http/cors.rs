//! CORS: the web pages of other origins that may read our replies.

use std::collections::BTreeSet;

use warp::http::header::{
    ACCESS_CONTROL_ALLOW_CREDENTIALS, ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS,
    ACCESS_CONTROL_ALLOW_ORIGIN, ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE,
    ACCESS_CONTROL_REQUEST_HEADERS, ACCESS_CONTROL_REQUEST_METHOD, HeaderValue, ORIGIN, VARY,
};
use warp::http::{HeaderMap, Method, StatusCode};
use warp::reply::Response;

/// The request headers that handlers read and that a page must request, and one that Swagger UI and other libraries
/// always send.
pub const READ: &str = "authorization, conclave-consistency, content-type, dpop, idempotency-key, if-match, \
     last-event-id, traceparent, x-account-id, x-request-id, x-requested-with";

/// The allowed origins; none by default.
///
/// # Why
/// They never get `Access-Control-Allow-Credentials`: our callers send their token in a header that they set
/// themselves, so a browser needs no ambient credentials here. Only for this reason `*` can be allowed. The reply then
/// contains `*`, never the requesting origin, so that no cache or browser takes the permission for one to that origin
/// only.
#[derive(Clone, Debug, Default)]
pub struct Cors(Allowed);

#[derive(Clone, Debug)]
enum Allowed {
    All,
    These(BTreeSet<String>),
}

impl Default for Allowed {
    fn default() -> Self {
        Self::These(BTreeSet::new())
    }
}

impl Cors {
    /// Takes origins as browsers spell them, `https://app.example.com`; with `*` among them all are allowed.
    pub fn new(origins: impl IntoIterator<Item = String>) -> Self {
        let origins: BTreeSet<String> = origins.into_iter().collect();
        Self(if origins.contains("*") { Allowed::All } else { Allowed::These(origins) })
    }

    /// For replies that every origin may read.
    pub(super) const fn shared() -> Self {
        Self(Allowed::All)
    }

    /// Returns the value that allows the origin of a request, if it is allowed.
    fn allowed(&self, origin: Option<&HeaderValue>) -> Option<HeaderValue> {
        let origin = origin?;
        match &self.0 {
            Allowed::All => Some(HeaderValue::from_static("*")),
            Allowed::These(origins) => {
                origin.to_str().is_ok_and(|origin| origins.contains(origin)).then(|| origin.clone())
            }
        }
    }

    /// The reply to a preflight of an allowed origin. Other preflights are handled as any request and get no permission.
    pub(super) fn preflight(&self, method: &Method, headers: &HeaderMap) -> Option<Response> {
        if method != Method::OPTIONS || !headers.contains_key(ACCESS_CONTROL_REQUEST_METHOD) {
            return None;
        }
        self.allowed(headers.get(ORIGIN))?;
        let mut response = Response::default();
        *response.status_mut() = StatusCode::NO_CONTENT;
        let granted = response.headers_mut();
        granted
            .insert(ACCESS_CONTROL_ALLOW_METHODS, HeaderValue::from_static("GET, POST, PUT, PATCH, DELETE"));
        granted.insert(ACCESS_CONTROL_ALLOW_HEADERS, self.list_allowed_headers(headers));
        // Chromium caches a preflight for two hours at most.
        granted.insert(ACCESS_CONTROL_MAX_AGE, HeaderValue::from_static("7200"));
        Some(response)
    }

    /// What is open to every origin also allows the requested headers, because libraries add their own. Browsers do not
    /// accept `*` for a request with credentials.
    fn list_allowed_headers(&self, request: &HeaderMap) -> HeaderValue {
        let mut names = vec![READ];
        if matches!(self.0, Allowed::All) {
            let requested = request.get_all(ACCESS_CONTROL_REQUEST_HEADERS);
            names.extend(requested.iter().filter_map(|value| value.to_str().ok()));
        }
        HeaderValue::from_str(&names.join(", ")).unwrap_or_else(|_| HeaderValue::from_static(READ))
    }

    /// Allows the origin of the request to read the reply, if the settings allow it.
    pub(super) fn grant(&self, origin: Option<&HeaderValue>, response: &mut HeaderMap) {
        match &self.0 {
            // The reply is the same for all origins, so it needs no `Vary`.
            Allowed::All => {}
            Allowed::These(origins) if origins.is_empty() => return,
            Allowed::These(_) => drop(response.append(VARY, HeaderValue::from_static("origin"))),
        }
        if let Some(origin) = self.allowed(origin) {
            response.entry(ACCESS_CONTROL_ALLOW_ORIGIN).or_insert(origin);
            response.insert(
                ACCESS_CONTROL_EXPOSE_HEADERS,
                HeaderValue::from_static(
                    "conclave-revision, dpop-nonce, etag, location, retry-after, www-authenticate, \
                     x-ratelimit-limit, x-ratelimit-remaining, x-ratelimit-reset, x-request-id",
                ),
            );
        }
    }
}

/// Lets a script read the response although it has sent credentials, for which browsers do not accept `*`. Only for shared
/// paths, which read no cookie.
pub fn allow_credentials(origin: &HeaderValue, response: &mut HeaderMap) {
    response.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
    response.insert(ACCESS_CONTROL_ALLOW_CREDENTIALS, HeaderValue::from_static("true"));
    response.append(VARY, HeaderValue::from_static("origin"));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(origin: &str, preflight: bool) -> HeaderMap {
        let mut headers = HeaderMap::new();
        headers.insert(ORIGIN, origin.parse().unwrap());
        if preflight {
            headers.insert(ACCESS_CONTROL_REQUEST_METHOD, "PUT".parse().unwrap());
        }
        headers
    }

    #[test]
    fn all_are_granted_as_all_and_never_with_credentials() {
        let cors = Cors::new(["*".to_owned()]);
        for origin in ["https://app.example.com", "null"] {
            let mut reply = HeaderMap::new();
            cors.grant(request(origin, false).get(ORIGIN), &mut reply);
            assert_eq!(reply[ACCESS_CONTROL_ALLOW_ORIGIN], "*");
            assert!(!reply.contains_key("access-control-allow-credentials") && !reply.contains_key(VARY));
            assert!(cors.preflight(&Method::OPTIONS, &request(origin, true)).is_some());
        }
        let mut reply = HeaderMap::new();
        cors.grant(None, &mut reply);
        assert!(reply.is_empty());
    }

    #[test]
    fn a_preflight_grants_the_headers_that_are_read() {
        let cors = Cors::new(["*".to_owned()]);
        let granted = cors.preflight(&Method::OPTIONS, &request("https://app.example.com", true)).unwrap();
        assert_eq!(granted.headers()[ACCESS_CONTROL_MAX_AGE], "7200");
        assert_eq!(granted.headers()[ACCESS_CONTROL_ALLOW_HEADERS], READ);
    }

    #[test]
    fn only_listed_origins_are_granted() {
        let cors = Cors::new(["https://app.example.com".to_owned()]);
        for (origin, granted) in [
            ("https://app.example.com", true),
            ("http://app.example.com", false),
            ("https://app.example.com.evil.org", false),
            ("https://APP.example.com", false),
            ("null", false),
            ("*", false),
        ] {
            let mut reply = HeaderMap::new();
            cors.grant(request(origin, false).get(ORIGIN), &mut reply);
            assert_eq!(reply.get(ACCESS_CONTROL_ALLOW_ORIGIN).is_some(), granted, "{origin}");
            assert_eq!(reply[VARY], "origin");
            assert!(!reply.contains_key("access-control-allow-credentials"));
            assert_eq!(
                cors.preflight(&Method::OPTIONS, &request(origin, true)).is_some(),
                granted,
                "{origin}"
            );
        }
        assert!(cors.preflight(&Method::OPTIONS, &request("https://app.example.com", false)).is_none());
        assert!(cors.preflight(&Method::PUT, &request("https://app.example.com", true)).is_none());
    }
}
