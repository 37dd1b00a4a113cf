//! Identifies a request on every node that handles it: by its id, and by the trace that it belongs to.
//!
//! # Why it is not an argument
//! Neither affects a decision. As an argument, every function that calls another node would have to pass them on
//! without using them. So they belong to the task that handles the request, like the span of log lines.

use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use hyper::header::HeaderName;
use opentelemetry::Context;
use opentelemetry::trace::{SpanContext, SpanId, TraceContextExt, TraceFlags, TraceId, TraceState};
use serde::{Deserialize, Serialize};
use tracing::Span;
use tracing_opentelemetry::OpenTelemetrySpanExt;

/// The header of W3C Trace Context by which a caller names the trace that its request is a part of.
pub const TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");

/// OpenTelemetry's names for the route of a request and the status of its answer.
pub(super) const ROUTE: &str = "http.route";
pub(super) const STATUS: &str = "http.response.status_code";

/// The trace information that goes to another node with a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trace {
    /// The request's id.
    pub request: String,
    /// The calling span, as a `traceparent`, if spans are exported.
    pub parent: Option<String>,
}

tokio::task_local! {
    static REQUEST: Arc<str>;
}

/// Whether spans are exported. If not, this module does nothing with spans.
static IS_EXPORTED: AtomicBool = AtomicBool::new(false);

/// Records that spans are exported from now on.
pub(super) fn spans_are_exported() {
    IS_EXPORTED.store(true, Ordering::Relaxed);
}

/// Runs the work of a request with the id of that request.
pub fn of_request<F: Future>(request: Arc<str>, work: F) -> impl Future<Output = F::Output> {
    REQUEST.scope(request, work)
}

/// As [`of_request`], for synchronous work.
pub fn in_name_of<T>(request: Arc<str>, work: impl FnOnce() -> T) -> T {
    REQUEST.sync_scope(request, work)
}

/// The id of the request that this task works for.
pub(super) fn request() -> Option<Arc<str>> {
    REQUEST.try_with(Arc::clone).ok()
}

/// The id and the span of the request that this task works for; `None` for work that a node starts itself.
pub fn current() -> Option<Trace> {
    Some(Trace { request: String::from(&*request()?), parent: parent() })
}

/// The current span, as a `traceparent`.
fn parent() -> Option<String> {
    if !IS_EXPORTED.load(Ordering::Relaxed) {
        return None;
    }
    let context = Span::current().context();
    let span = context.span().span_context().clone();
    let flags = span.trace_flags().to_u8();
    span.is_valid().then(|| format!("00-{}-{}-{flags:02x}", span.trace_id(), span.span_id()))
}

/// Makes a new span a child of the one that a `traceparent` names. An invalid `traceparent` changes nothing.
pub fn adopt(span: &Span, parent: &str) {
    if !IS_EXPORTED.load(Ordering::Relaxed) {
        return;
    }
    if let Some(parent) = read(parent) {
        // This fails for a span that is not exported or has already started.
        let _ = span.set_parent(Context::new().with_remote_span_context(parent));
    }
}

/// Records the route and the status of a request in its span. Log lines contain both already.
pub fn answered(span: &Span, route: &'static str, status: u16) {
    if IS_EXPORTED.load(Ordering::Relaxed) {
        span.set_attribute(ROUTE, route);
        span.set_attribute(STATUS, i64::from(status));
    }
}

/// Reads a `traceparent` (W3C Trace Context, section 3.2). Additional fields of later versions are ignored.
pub fn read(text: &str) -> Option<SpanContext> {
    let mut parts = text.trim().split('-');
    let (version, trace, span, flags) = (parts.next()?, parts.next()?, parts.next()?, parts.next()?);
    let is_hex = |part: &str, digits: usize| {
        part.len() == digits && part.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
    };
    let is_good = is_hex(version, 2)
        && version != "ff"
        && (version != "00" || parts.next().is_none())
        && is_hex(trace, 32)
        && is_hex(span, 16)
        && is_hex(flags, 2);
    if !is_good {
        return None;
    }
    let flags = TraceFlags::new(u8::from_str_radix(flags, 16).ok()?) & TraceFlags::SAMPLED;
    let (trace, span) = (TraceId::from_hex(trace).ok()?, SpanId::from_hex(span).ok()?);
    Some(SpanContext::new(trace, span, flags, true, TraceState::default())).filter(SpanContext::is_valid)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_the_standard_allows_is_a_parent() {
        let good = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
        let parent = read(good).unwrap();
        assert!(parent.is_sampled() && parent.is_remote());
        assert_eq!(parent.trace_id().to_string(), "0af7651916cd43dd8448eb211c80319c");
        assert!(!read(&good.replace("-01", "-00")).unwrap().is_sampled());
        assert!(read(&good.replace("00-0", "01-0")).is_some());
        assert!(read(&format!("{}-more", good.replace("00-0", "cc-0"))).is_some());
        for bad in [
            "",
            "00",
            "ff-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
            "00-00000000000000000000000000000000-b7ad6b7169203331-01",
            "00-0af7651916cd43dd8448eb211c80319c-0000000000000000-01",
            "00-0AF7651916CD43DD8448EB211C80319C-b7ad6b7169203331-01",
            "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-1",
            "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01-more",
        ] {
            assert!(read(bad).is_none(), "{bad}");
        }
    }

    #[tokio::test]
    async fn a_request_is_named_as_long_as_it_is_worked_for() {
        assert_eq!(current(), None);
        let named = of_request("abc".into(), async {
            tokio::task::yield_now().await;
            current()
        });
        assert_eq!(named.await, Some(Trace { request: "abc".to_owned(), parent: None }));
        assert_eq!(current(), None);
    }
}
