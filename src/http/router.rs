//! Selects the surface for a path, and writes errors in the format of that surface.

use std::convert::Infallible;

use bytes::Bytes;
use futures_util::FutureExt;
use http_body_util::Full;
use tower_service::Service;
use warp::filters::BoxedFilter;
use warp::http::{HeaderMap, HeaderValue, Method, StatusCode, Uri};
use warp::reject::{self, Rejection};
use warp::reply::{Reply, Response};
use warp::{Filter, http::Request};

use super::context::REQUEST_ID;
use super::json::MAX_BODY_BYTES;
use super::problem::{self, Problem, Render};

/// The policy of replies with data: a browser that displays them runs and loads nothing.
const DATA_CSP: &str = "default-src 'none'; frame-ancestors 'none'";

/// The policy of our own pages, which load scripts and styles only from this node. The viewer of the `OpenAPI` document
/// sets inline styles and uses `data:` images.
const PAGE_CSP: &str = "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; \
     img-src 'self' data:; connect-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'";

/// Checks the headers and the path of every request below a prefix, before anything else is checked.
pub type Gate = fn(&HeaderMap, &str) -> Result<(), Problem>;

/// Whether scripts of every origin may read the path, independent of the settings. No such path reads a cookie.
pub type IsShared = fn(&str) -> bool;

/// Whether the body of a request is read in parts.
pub type TakesUpload = Box<dyn Fn(&Method, &str) -> bool + Send + Sync>;

/// Whether the response for a path waits for another server.
pub type IsSlow = fn(&str) -> bool;

/// The longest body of a request with this path and these headers, in bytes.
pub type FindBodyLimit = Box<dyn Fn(&str, &HeaderMap) -> usize + Send + Sync>;

/// Whether scripts of an origin may read a path, whatever the settings say.
type AllowsOrigin = Box<dyn Fn(&str, &str) -> bool + Send + Sync>;

/// All paths below one prefix: their filter and the format of their errors.
pub struct Surface {
    prefix: &'static str,
    alias: Option<&'static str>,
    gate: Option<Gate>,
    takes_upload: TakesUpload,
    body_limit: Option<FindBodyLimit>,
    is_slow: IsSlow,
    filter: BoxedFilter<(Response,)>,
    render: Render,
    headers: &'static [(&'static str, &'static str)],
    is_shared: Option<IsShared>,
    is_also_shared: IsShared,
    allows_origin: Option<AllowsOrigin>,
    allows_credentials: IsShared,
    is_page: bool,
    is_probe: bool,
    is_forwarded: bool,
    request_ids: RequestIds,
}

/// Which values of `X-Request-Id` a response repeats.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RequestIds {
    /// Those that are safe to log.
    Plain,
    All,
}

impl Surface {
    /// A surface for `prefix` (`/iam/v1`, no final slash) and everything below it. The filter gets the whole path,
    /// including the prefix. Build it from one boxed filter per noun: unboxed chains take minutes to compile.
    pub fn new(prefix: &'static str, filter: BoxedFilter<(Response,)>) -> Self {
        Self {
            prefix,
            alias: None,
            gate: None,
            takes_upload: Box::new(|_, _| false),
            body_limit: None,
            is_slow: |_| false,
            filter: filter.recover(recover).unify().boxed(),
            render: problem::native,
            headers: &[],
            is_shared: None,
            is_also_shared: |_| false,
            allows_origin: None,
            allows_credentials: |_| false,
            is_page: false,
            is_probe: false,
            is_forwarded: false,
            request_ids: RequestIds::Plain,
        }
    }

    /// Writes errors with `render` instead of [`problem::native`].
    #[must_use]
    pub fn render(mut self, render: Render) -> Self {
        self.render = render;
        self
    }

    /// Adds these headers, with lowercase names, to every reply. They are for clients of this surface, in addition to
    /// the headers of all replies.
    #[must_use]
    pub fn with_headers(mut self, headers: &'static [(&'static str, &'static str)]) -> Self {
        self.headers = headers;
        self
    }

    /// Serves this path like the prefix itself. A redirect could loop, because nginx redirects `/console` to `/console/`.
    #[must_use]
    pub fn with_alias(mut self, path: &'static str) -> Self {
        self.alias = Some(path);
        self
    }

    /// The URI with the prefix in place of its alias; `None` for other paths.
    pub(super) fn resolve_alias(&self, uri: &Uri) -> Option<Uri> {
        let alias = self.alias.filter(|alias| *alias == uri.path())?;
        let resolved = uri.path_and_query()?.as_str().replacen(alias, self.prefix, 1);

        let mut parts = uri.clone().into_parts();
        parts.path_and_query = Some(resolved.parse().ok()?);
        Uri::from_parts(parts).ok()
    }

    /// Requires every request to pass the gate, even with an unknown path or method.
    #[must_use]
    pub fn behind(mut self, gate: Gate) -> Self {
        self.gate = Some(gate);
        self
    }

    /// Lets scripts of every origin read some of the paths, and no other paths. Without this, the settings decide.
    #[must_use]
    pub fn shared(mut self, is_shared: IsShared) -> Self {
        self.is_shared = Some(is_shared);
        self
    }

    /// Lets scripts of every origin read some of the paths. For the others, the settings decide.
    #[must_use]
    pub fn also_shared(mut self, is_shared: IsShared) -> Self {
        self.is_also_shared = is_shared;
        self
    }

    /// Lets scripts read a path if `allows` accepts it and their origin. For other requests, the settings decide.
    #[must_use]
    pub fn also_allowing(mut self, allows: impl Fn(&str, &str) -> bool + Send + Sync + 'static) -> Self {
        self.allows_origin = Some(Box::new(allows));
        self
    }

    /// Allows credentials in the preflights of these shared paths. Their handlers decide which origin may read the response.
    #[must_use]
    pub fn with_credentials(mut self, allows_credentials: IsShared) -> Self {
        self.allows_credentials = allows_credentials;
        self
    }

    pub(super) fn allows_credentials(&self, path: &str) -> bool {
        (self.allows_credentials)(path)
    }

    /// Reads the bodies of these requests in parts, see [`super::stream`].
    #[must_use]
    pub fn uploads(mut self, takes_upload: TakesUpload) -> Self {
        self.takes_upload = takes_upload;
        self
    }

    /// Allows some requests longer bodies than [`MAX_BODY_BYTES`].
    #[must_use]
    pub fn body_limit(mut self, body_limit: FindBodyLimit) -> Self {
        self.body_limit = Some(body_limit);
        self
    }

    pub(super) fn max_body_bytes(&self, path: &str, headers: &HeaderMap) -> usize {
        self.body_limit.as_ref().map_or(MAX_BODY_BYTES, |limit| limit(path, headers))
    }

    /// Whether the body of such a request is read in parts.
    pub(super) fn takes_upload(&self, method: &Method, path: &str) -> bool {
        (self.takes_upload)(method, path)
    }

    /// Gives these paths at least 15 seconds, however short the request timeout is.
    #[must_use]
    pub fn slow(mut self, is_slow: IsSlow) -> Self {
        self.is_slow = is_slow;
        self
    }

    pub(super) fn is_slow(&self, path: &str) -> bool {
        (self.is_slow)(path)
    }

    /// Serves pages for people: paths may end in `/`, and scripts and styles of this node may load.
    #[must_use]
    pub fn pages(mut self) -> Self {
        self.is_page = true;
        self
    }

    /// Answers load balancers and monitors, which may send any host or none, even when the node is overloaded.
    #[must_use]
    pub fn probe(mut self) -> Self {
        self.is_probe = true;
        self
    }

    /// Answers reverse proxies, which pass on the method, host, path and headers of a visitor's request to another site. None of
    /// them is checked here, and no preflight is granted: a proxy would take its 204 as permission.
    #[must_use]
    pub fn forwarded(mut self) -> Self {
        self.is_forwarded = true;
        self.shared(|_| false)
    }

    /// Returns `X-Request-Id` as it was sent. The log still has an ID of its own in the place of an unusual one.
    #[must_use]
    pub fn echoing_request_ids(mut self) -> Self {
        self.request_ids = RequestIds::All;
        self
    }

    /// The header `X-Request-Id` of a request, if the response must repeat it whatever it is.
    pub(super) fn request_id_to_echo(&self, headers: &HeaderMap) -> Option<HeaderValue> {
        if self.request_ids == RequestIds::All { headers.get(REQUEST_ID).cloned() } else { None }
    }

    pub(super) const fn is_forwarded(&self) -> bool {
        self.is_forwarded
    }

    pub(super) const fn is_probe(&self) -> bool {
        self.is_probe
    }

    /// The prefix, which also names the surface in metrics unless a handler sets an `Endpoint`.
    pub fn prefix(&self) -> &'static str {
        self.prefix
    }

    pub(super) fn content_security_policy(&self) -> &'static str {
        if self.is_page { PAGE_CSP } else { DATA_CSP }
    }

    /// Whether scripts of every origin may read this path; `None` if the settings decide.
    pub(super) fn is_shared(&self, path: &str) -> Option<bool> {
        if (self.is_also_shared)(path) { Some(true) } else { self.is_shared.map(|is_shared| is_shared(path)) }
    }

    /// What replaces the CORS settings for this request.
    pub(super) fn find_cors(
        &self,
        path: &str,
        origin: Option<&warp::http::HeaderValue>,
    ) -> Option<super::cors::Cors> {
        let origin = origin?.to_str().ok()?;
        (self.allows_origin.as_ref()?)(path, origin).then(|| super::cors::Cors::new([origin.to_owned()]))
    }

    pub(super) const fn headers(&self) -> &'static [(&'static str, &'static str)] {
        self.headers
    }

    pub(super) fn renderer(&self) -> Render {
        self.render
    }

    /// Checks a request with the gate.
    pub(super) fn admit(&self, headers: &HeaderMap, path: &str) -> Result<(), Problem> {
        self.gate.map_or(Ok(()), |gate| gate(headers, path))
    }

    /// Refuses a slash at the end of a path, except for pages.
    pub(super) fn check_end(&self, path: &str) -> Result<(), Problem> {
        let is_strict = !self.is_page && !self.is_forwarded;
        if let Some(without) = path.strip_suffix('/').filter(|without| is_strict && !without.is_empty()) {
            let detail = format!("There is nothing at this path. Omit the trailing slash: {without}");
            return Err(Problem::new(StatusCode::NOT_FOUND, "route_not_found", detail));
        }
        Ok(())
    }

    /// Answers a request whose body was read.
    pub(super) fn call(&self, request: Request<Full<Bytes>>) -> impl Future<Output = Response> + use<> {
        warp::service(self.filter.clone()).call(request).map(|Ok(response)| response)
    }

    fn covers(&self, path: &str) -> bool {
        path.strip_prefix(self.prefix).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }
}

/// All surfaces of a node.
#[derive(Default)]
pub struct Router {
    /// Longest prefix first, so that `/api/v1` is checked before `/api`.
    surfaces: Vec<Surface>,
}

impl Router {
    /// No surface: every path is 404.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a surface. If two prefixes cover a path, the longer one applies.
    #[must_use]
    pub fn with(mut self, surface: Surface) -> Self {
        self.surfaces.push(surface);
        self.surfaces.sort_by_key(|surface| std::cmp::Reverse(surface.prefix.len()));
        self
    }

    pub(super) fn find(&self, path: &str) -> Option<&Surface> {
        self.surfaces.iter().find(|surface| surface.covers(path))
    }
}

/// The content policy of replies outside all surfaces.
pub(super) fn default_content_security_policy() -> &'static str {
    DATA_CSP
}

/// The answer to a path without a route.
pub(super) fn no_route() -> Problem {
    Problem::new(StatusCode::NOT_FOUND, "route_not_found", "There is nothing at this path.")
}

/// Converts the rejections of a surface's filters into a problem. Never rejects again.
async fn recover(rejection: Rejection) -> Result<Response, Infallible> {
    Ok(problem_of(&rejection).into_response())
}

fn problem_of(rejection: &Rejection) -> Problem {
    if let Some(problem) = rejection.find::<Problem>() {
        problem.clone()
    } else if rejection.is_not_found() {
        no_route()
    } else if rejection.find::<reject::UnsupportedMediaType>().is_some() {
        Problem::unsupported_media_type()
    } else if rejection.find::<reject::PayloadTooLarge>().is_some() {
        Problem::too_large(super::json::MAX_BODY_BYTES)
    } else if let Some(header) = rejection.find::<reject::MissingHeader>() {
        Problem::bad_request("missing_header", format!("The header {} is missing.", header.name()))
    } else if let Some(header) = rejection.find::<reject::InvalidHeader>() {
        Problem::bad_request("invalid_header", format!("The header {} is invalid.", header.name()))
    } else if rejection.find::<reject::InvalidQuery>().is_some() {
        Problem::bad_request("invalid_query", "The query is invalid.")
    } else if rejection.find::<reject::MethodNotAllowed>().is_some() {
        // Checked last: an error from a route with the right method says more than the wrong method of other routes.
        let detail = "This path does not support that method.";
        Problem::new(StatusCode::METHOD_NOT_ALLOWED, "method_not_allowed", detail)
    } else {
        tracing::error!(?rejection, "a rejection that no rule expects");
        Problem::internal()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn surface(prefix: &'static str, says: &'static str) -> Surface {
        let route = warp::path(says).and(warp::path::end()).and(warp::get());
        Surface::new(prefix, route.map(move || says.into_response()).boxed())
    }

    #[test]
    fn the_longest_prefix_wins_at_segment_borders() {
        let router = Router::new().with(surface("/api", "a")).with(surface("/api/v1", "b"));
        let found = |path| router.find(path).map(Surface::prefix);
        assert_eq!(found("/api"), Some("/api"));
        assert_eq!(found("/api/v2/x"), Some("/api"));
        assert_eq!(found("/api/v1"), Some("/api/v1"));
        assert_eq!(found("/api/v1/x"), Some("/api/v1"));
        assert_eq!(found("/api/v10"), Some("/api"));
        assert_eq!(found("/apis"), None);
        assert_eq!(found("/API"), None);
    }

    #[tokio::test]
    async fn rejections_become_problems() {
        let surface = surface("", "here");
        for (method, path, status) in
            [("GET", "/here", 200), ("GET", "/here/", 404), ("GET", "/there", 404), ("POST", "/here", 405)]
        {
            let request = Request::builder().method(method).uri(path).body(Full::default()).unwrap();
            let response = match surface.check_end(path) {
                Ok(()) => surface.call(request).await,
                Err(problem) => problem.into_response(),
            };
            assert_eq!(response.status(), status, "{method} {path}");
            let problem = response.extensions().get::<Problem>();
            assert_eq!(problem.is_some(), status != 200);
            let names_other = problem.is_some_and(|problem| problem.detail().ends_with(": /here"));
            assert_eq!(names_other, path == "/here/");
        }
    }
}
