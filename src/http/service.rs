//! Handles the steps that all requests have in common, independent of their surface.

use std::net::SocketAddr;
use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use futures_util::FutureExt;
use http_body_util::{BodyExt, Full};
use hyper::body::{Body, Incoming};
use tokio::time::{Instant, timeout, timeout_at};
use tracing::Instrument;
use warp::http::header::{
    ACCEPT_LANGUAGE, CACHE_CONTROL, CONNECTION, CONTENT_LENGTH, CONTENT_SECURITY_POLICY, HeaderName,
    HeaderValue, ORIGIN, REFERRER_POLICY, STRICT_TRANSPORT_SECURITY, X_CONTENT_TYPE_OPTIONS,
};
use warp::http::request::Parts;
use warp::http::{Method, Request, StatusCode, Uri, Version};
use warp::reply::{Reply, Response};

use super::context::{Context, REQUEST_ID, request_id};
use super::cors::{Cors, allow_credentials};
use super::failures::name_address;
use super::host::AllowedHosts;
use super::json::MAX_BODY_BYTES;
use super::limit;
use super::metrics::{Endpoint, HttpMetrics};
use super::path::is_canonical;
use super::problem::{self, Asked, Problem};
use super::router::{Router, Surface, default_content_security_policy, no_route};
use super::server::Date;
use super::source::Proxies;
use super::stream::Upload;
use crate::rate::Allowance;
use crate::telemetry::trace::{self, TRACEPARENT};

/// The state that the requests of all connections share.
pub(super) struct Edge {
    pub(super) router: Router,
    pub(super) hosts: AllowedHosts,
    pub(super) cors: Cors,
    pub(super) proxies: Proxies,
    pub(super) body_timeout: Duration,
    pub(super) request_timeout: Duration,
    pub(super) metrics: HttpMetrics,
    pub(super) date: Date,
}

/// The data that the requests of one connection share.
#[derive(Clone, Copy)]
pub(super) struct Ends {
    pub(super) peer: SocketAddr,
    pub(super) local: SocketAddr,
    pub(super) secure: bool,
    /// Whether this is a spare connection: probes are answered on it, and all other requests get 503.
    pub(super) is_spare: bool,
}

/// After these, a part of the request is unread.
const UNREAD: [StatusCode; 3] =
    [StatusCode::PAYLOAD_TOO_LARGE, StatusCode::REQUEST_TIMEOUT, StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE];

impl Edge {
    /// Answers a request; never fails, never panics.
    pub(super) async fn answer(&self, ends: Ends, request: Request<Incoming>) -> Response {
        let started = Instant::now();
        let (mut parts, body) = request.into_parts();
        let id = request_id(&parts.headers);
        let asked = parts.method.clone();
        // Handle HEAD as GET and remove the body later, so that routes need not support it.
        if asked == Method::HEAD {
            parts.method = Method::GET;
        }
        // HAProxy's health checks (`option httpchk`) send OPTIONS, by default to `/`. A browser would send an origin.
        let is_check = asked == Method::OPTIONS && !parts.headers.contains_key(ORIGIN);
        if is_check && parts.uri.path() == "/" {
            parts.uri = Uri::from_static(READY);
        }
        let surface = self.router.find(parts.uri.path());
        if is_check && surface.is_some_and(Surface::is_probe) {
            parts.method = Method::GET;
        }
        let uri = parts.uri.clone();
        let version = parts.version;
        let origin = parts.headers.get(ORIGIN).cloned();
        let languages = parts.headers.get(ACCEPT_LANGUAGE).cloned();
        let echoed_id = surface.and_then(|surface| surface.request_id_to_echo(&parts.headers));
        let source = self.proxies.source(ends.peer.ip(), &parts.headers);
        let address = self.proxies.known_address(ends.peer.ip(), source, &parts.headers);
        let context = Context {
            request_id: id.clone(),
            peer: ends.peer,
            source,
            address,
            trusted_proxies: self.proxies.networks.clone(),
            deadline: started,
            secure: ends.secure,
            upload: None,
        };
        let span = tracing::debug_span!("http", method = %asked);
        if let Some(parent) = parts.headers.get(&TRACEPARENT).and_then(|value| value.to_str().ok()) {
            trace::adopt(&span, parent);
        }
        let has_body = !body.is_end_stream();
        // Pinned here, because each wrapper would copy it.
        let handled = pin!(self.handle(ends, surface, parts, body, context));
        let handled = handled.instrument(span.clone());
        let outcome = AssertUnwindSafe(trace::of_request(id.clone(), handled))
            .catch_unwind()
            .await
            .unwrap_or_else(|_| {
                // The panic hook has logged the location; the payload may contain data of the request.
                trace::in_name_of(id.clone(), || tracing::error!("a handler panicked"));
                Err(Problem::internal())
            });
        let is_upload = || surface.is_some_and(|surface| surface.takes_upload(&asked, uri.path()));
        let may_be_unread = match &outcome {
            Ok(response) => !response.status().is_success() && is_upload(),
            Err(_) => true,
        };
        let mut response = outcome.unwrap_or_else(Reply::into_response);
        let endpoint = endpoint(surface, &response);
        let left = response.extensions_mut().remove::<Allowance>();
        if let Some(problem) = response.extensions_mut().remove::<Problem>() {
            let render = surface.map_or(problem::native as problem::Render, Surface::renderer);
            let languages = languages.as_ref().and_then(|value| value.to_str().ok()).unwrap_or_default();
            let (path, now) = (uri.path(), (self.date)());
            response =
                render(&name_address(problem, address), &Asked { request_id: &id, path, languages, now });
        }
        if let Some(left) = left {
            limit::tell(response.headers_mut(), left, (self.date)());
        }
        // hyper closes a connection with an unread body. A client that is not told so sends its next request there.
        let is_last = ends.is_spare || (has_body && may_be_unread) || UNREAD.contains(&response.status());
        if is_last && version < Version::HTTP_2 {
            response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
        }
        Self::finish(ends, surface, &id, &mut response);
        if let Some(sent) = echoed_id {
            response.headers_mut().insert(REQUEST_ID, sent);
        }
        match surface.and_then(|surface| surface.is_shared(uri.path())) {
            // Allow every request, with or without an origin, because caches store these replies independent of the origin.
            Some(true) => {
                Cors::shared().grant(Some(&HeaderValue::from_static("*")), response.headers_mut());
            }
            Some(false) => {}
            None => {
                let own = surface.and_then(|surface| surface.find_cors(uri.path(), origin.as_ref()));
                own.as_ref().unwrap_or(&self.cors).grant(origin.as_ref(), response.headers_mut());
            }
        }
        if asked == Method::HEAD {
            response = without_body(response);
        }
        let (status, took) = (response.status(), started.elapsed());
        self.metrics.answered(&asked, endpoint, status, took);
        trace::answered(&span, endpoint, status.as_u16());
        let ms = took.as_secs_f64() * 1000.0;
        let say = || tracing::debug!(endpoint, status = status.as_u16(), ms, "answered");
        trace::in_name_of(id, || span.in_scope(say));
        response
    }

    async fn handle(
        &self,
        ends: Ends,
        surface: Option<&Surface>,
        parts: Parts,
        body: Incoming,
        mut context: Context,
    ) -> Result<Response, Problem> {
        let is_probe = surface.is_some_and(Surface::is_probe);
        if ends.is_spare && !is_probe {
            // Read the body first: a client that is still sending when we close may never see the answer.
            self.read(body, MAX_BODY_BYTES).await?;
            let detail = "Too many connections are open. Nothing was changed.";
            return Err(Problem::unavailable("busy", detail, 1));
        }
        let is_forwarded = surface.is_some_and(Surface::is_forwarded);
        if !is_forwarded && head_bytes(&parts) > MAX_OWN_HEAD_BYTES {
            let detail = format!("The URL and the headers are longer than {MAX_OWN_HEAD_BYTES} bytes.");
            return Err(Problem::new(
                StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE,
                "headers_too_large",
                detail,
            ));
        }
        if !is_probe && !is_forwarded {
            self.hosts.check(&parts.uri, &parts.headers, ends.local)?;
        }
        let preflight = match surface.and_then(|surface| surface.is_shared(parts.uri.path())) {
            Some(true) => Cors::shared().preflight(&parts.method, &parts.headers),
            Some(false) => None,
            None => self.cors.preflight(&parts.method, &parts.headers).or_else(|| {
                surface?
                    .find_cors(parts.uri.path(), parts.headers.get(ORIGIN))?
                    .preflight(&parts.method, &parts.headers)
            }),
        };
        // A preflight request does not have the headers that the gate checks.
        if let (None, Some(surface)) = (&preflight, surface) {
            surface.admit(&parts.headers, parts.uri.path())?;
        }
        if !is_forwarded && !is_canonical(parts.uri.path()) {
            return Err(no_route());
        }
        if let Some(mut granted) = preflight {
            if let Some(origin) = parts.headers.get(ORIGIN)
                && surface.is_some_and(|surface| surface.allows_credentials(parts.uri.path()))
            {
                allow_credentials(origin, granted.headers_mut());
            }
            return Ok(granted);
        }
        let surface = surface.ok_or_else(no_route)?;
        let body = if surface.takes_upload(&parts.method, parts.uri.path()) {
            context.upload = Some(Upload::new(body, self.body_timeout));
            context.deadline = Instant::now() + UPLOAD;
            Bytes::new()
        } else {
            let body = self.read(body, surface.max_body_bytes(parts.uri.path(), &parts.headers)).await?;
            // The request timeout starts when the whole request has arrived.
            let at_least = if surface.is_slow(parts.uri.path()) { SLOW } else { Duration::ZERO };
            context.deadline = Instant::now() + self.request_timeout.max(at_least);
            body
        };
        let deadline = context.deadline;
        let mut request = Request::from_parts(parts, Full::new(body));
        if let Some(uri) = surface.resolve_alias(request.uri()) {
            *request.uri_mut() = uri;
        }
        surface.check_end(request.uri().path())?;
        request.extensions_mut().insert(context);
        timeout_at(deadline, surface.call(request)).await.map_err(|_| {
            let detail = "The request timed out (`request_timeout`); its outcome is unknown.";
            Problem::unavailable("timed_out", detail, 1).with("outcome_unknown", true)
        })
    }

    /// Reads a whole body, within its limits of length and time.
    async fn read(&self, body: Incoming, limit: usize) -> Result<Bytes, Problem> {
        if body.is_end_stream() {
            return Ok(Bytes::new());
        }
        timeout(self.body_timeout, read_limited(body, limit)).await.unwrap_or_else(|_| {
            let detail = "Timed out while reading the request body.";
            Err(Problem::new(StatusCode::REQUEST_TIMEOUT, "body_too_slow", detail))
        })
    }

    /// Adds the headers of all replies. `Cache-Control` and the content policy of a handler remain.
    fn finish(ends: Ends, surface: Option<&Surface>, id: &Arc<str>, response: &mut Response) {
        let headers = response.headers_mut();
        let mut set = |name: HeaderName, value: &'static str| {
            headers.entry(name).or_insert(HeaderValue::from_static(value));
        };
        set(X_CONTENT_TYPE_OPTIONS, "nosniff");
        set(REFERRER_POLICY, "no-referrer");
        set(CACHE_CONTROL, "no-store");
        set(
            CONTENT_SECURITY_POLICY,
            surface.map_or_else(default_content_security_policy, Surface::content_security_policy),
        );
        for (name, value) in surface.map_or(&[][..], Surface::headers) {
            set(HeaderName::from_static(name), value);
        }
        if ends.secure {
            set(STRICT_TRANSPORT_SECURITY, "max-age=31536000");
        }
        if let Ok(id) = HeaderValue::from_str(id) {
            headers.insert(REQUEST_ID, id);
        }
    }
}

/// The longest head of a request, unless it is forwarded with the cookies of another site.
const MAX_OWN_HEAD_BYTES: usize = 16 * 1024;

fn head_bytes(parts: &Parts) -> usize {
    let target = parts.uri.path_and_query().map_or(0, |target| target.as_str().len());
    target + parts.headers.iter().map(|(name, value)| name.as_str().len() + value.len()).sum::<usize>()
}

/// The path where load balancers check whether this node can answer.
const READY: &str = "/ready";

/// The time for a request that waits for another server.
const SLOW: Duration = Duration::from_secs(15);

/// The longest time for a body in parts, including all work on it.
const UPLOAD: Duration = Duration::from_hours(48);

/// Reads up to the limit. Bytes beyond it are read for a while and discarded, because a client that is still sending
/// when we close may never see the reason.
async fn read_limited(mut body: Incoming, limit: usize) -> Result<Bytes, Problem> {
    const MAX_THROWN_AWAY_BYTES: usize = 1024 * 1024;
    let mut whole = BytesMut::new();
    let mut length = 0_usize;
    let announced = usize::try_from(body.size_hint().lower()).unwrap_or(usize::MAX);
    if announced > limit + MAX_THROWN_AWAY_BYTES {
        return Err(Problem::too_large(limit));
    }
    while let Some(frame) = body.frame().await {
        let Ok(frame) = frame else {
            return Err(Problem::bad_request(
                "incomplete_body",
                "The body is shorter than its declared length.",
            ));
        };
        let Ok(data) = frame.into_data() else { continue };
        length = length.saturating_add(data.len());
        if length > limit + MAX_THROWN_AWAY_BYTES {
            break;
        }
        if length <= limit {
            whole.extend_from_slice(&data);
        }
    }
    if length > limit { Err(Problem::too_large(limit)) } else { Ok(whole.freeze()) }
}

fn endpoint(surface: Option<&Surface>, response: &Response) -> &'static str {
    let named = response.extensions().get::<Endpoint>().map(|endpoint| endpoint.0);
    named.or(surface.map(Surface::prefix)).unwrap_or("unmatched")
}

fn without_body(mut response: Response) -> Response {
    let length = Body::size_hint(response.body()).exact();
    *response.body_mut() = Bytes::new().into();
    if let Some(length) = length {
        response.headers_mut().insert(CONTENT_LENGTH, HeaderValue::from(length));
    }
    response
}
