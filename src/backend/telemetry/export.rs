//! Exports spans to a collector: OTLP over HTTP, in batches, from a queue that no request waits for.
//!
//! # Why not the exporter of the SDK
//! It brings its own HTTP client and a thread, and does not report how many spans it drops. The export needs only a
//! queue, a timer and a POST. So a collector that is slow, unreachable or faulty delays no request, and lost spans are
//! counted.
//!
//! # Which spans are lost
//! As OTLP requires: a batch is sent again, after `Retry-After` or after pauses that double, if the collector is
//! unreachable or answers 429, 502, 503 or 504. Any other error is final, and after a partial success the rejected
//! spans are lost. Meanwhile new spans wait in the queue; if it is full, they are dropped.
//!
//! # Why plain HTTP only
//! Every deployment has a collector beside the node, which secures the connection to a remote collector. Spans contain
//! methods, routes, states and times; the only data from a caller is the trace id.
//!
//! # Names
//! A request's span follows OpenTelemetry's stable conventions for HTTP servers, so that ready-made dashboards show it.
//! Its `url.path` is the route, because the path itself may contain names and e-mail addresses.

use std::future::pending;
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt, Collected, Full, Limited};
use hyper::client::conn::http1;
use hyper::header::{CONNECTION, CONTENT_TYPE, HOST, RETRY_AFTER};
use hyper::{Request, StatusCode, Uri};
use hyper_util::rt::TokioIo;
use opentelemetry::trace::{SpanKind, Status, TracerProvider};
use opentelemetry::{KeyValue, Value};
use opentelemetry_proto::tonic::collector::trace::v1::{
    ExportTraceServiceRequest, ExportTraceServiceResponse,
};
use opentelemetry_proto::transform::common::tonic::ResourceAttributesWithSchema;
use opentelemetry_proto::transform::trace::tonic::group_spans_by_resource_and_scope;
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::trace::{Sampler, SdkTracer, SdkTracerProvider, Span, SpanData, SpanProcessor};
use prost::Message;
use tokio::net::TcpStream;
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::timeout;

use super::trace;
use crate::config::{ListedHost, Otlp};

/// Capacity of the queue. Spans beyond it are dropped and counted.
const QUEUE: usize = 4096;
/// Spans in one message.
const BATCH: usize = 512;
/// Pause between two messages, so that spans gather.
const PAUSE: Duration = Duration::from_millis(500);
/// Timeout of one message.
const EXPORT_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of attempts for a message: with the pauses between, about 20 s.
const TRIES: u32 = 5;
/// Pause before the second attempt; it doubles before each further one.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
/// The longest pause, even if the collector asks for a longer one.
const LONGEST_PAUSE: Duration = Duration::from_mins(1);
/// Time to send the remaining spans when the process ends.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum length of an answer that is read.
const MAX_ANSWER_BYTES: usize = 64 * 1024;

/// The number of exported and of lost spans of this process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ExportStats {
    /// Accepted by the collector.
    pub exported: u64,
    /// Dropped because the queue was full.
    pub dropped: u64,
    /// Not accepted by the collector.
    pub failed: u64,
}

static EXPORTED: AtomicU64 = AtomicU64::new(0);
static DROPPED: AtomicU64 = AtomicU64::new(0);
static FAILED: AtomicU64 = AtomicU64::new(0);

/// Set only in a test copy. The export starts before the rows are read.
static ALLOWED: OnceLock<Vec<ListedHost>> = OnceLock::new();

/// From now on, this process exports spans only if its collector is one of these hosts.
pub fn restrict_export(allowed: &[ListedHost]) {
    ALLOWED.get_or_init(|| allowed.to_vec());
}

/// Returns the numbers so far.
pub fn stats() -> ExportStats {
    let read = |figure: &AtomicU64| figure.load(Ordering::Relaxed);
    ExportStats { exported: read(&EXPORTED), dropped: read(&DROPPED), failed: read(&FAILED) }
}

/// The task that exports; [`Exporting::end`] lets it finish.
#[derive(Debug)]
pub(super) struct Exporting {
    ending: watch::Sender<bool>,
    task: JoinHandle<()>,
}

impl Exporting {
    /// Sends the waiting spans, for one second at most.
    pub(super) async fn end(self) {
        self.ending.send_replace(true);
        let _ = timeout(FLUSH_TIMEOUT, self.task).await;
    }
}

/// Starts the export task on `runtime`, and returns the tracer that makes spans for it. `instance`, the node's URL,
/// distinguishes this process from others.
pub(super) fn start(otlp: &Otlp, instance: String, runtime: &Handle) -> (SdkTracer, Exporting) {
    let (to, queue) = mpsc::channel(QUEUE);
    let scheme = if instance.starts_with("https:") { "https" } else { "http" };
    let resource = Resource::builder_empty()
        .with_attributes([
            KeyValue::new("service.name", "conclave"),
            KeyValue::new("service.version", env!("CARGO_PKG_VERSION")),
            KeyValue::new("service.instance.id", instance),
        ])
        .build();
    let collector = Collector { url: otlp.endpoint.clone(), resource: (&resource).into() };
    // The caller's decision to sample its trace holds for our part of it too; without one, the ratio decides.
    let sampler = Sampler::ParentBased(Box::new(Sampler::TraceIdRatioBased(otlp.sample_ratio)));
    let provider =
        SdkTracerProvider::builder().with_sampler(sampler).with_span_processor(Queue { to, scheme }).build();
    let (ending, ends) = watch::channel(false);
    let task = runtime.spawn(collector.serve(queue, ends));
    (provider.tracer("conclave"), Exporting { ending, task })
}

/// Receives the spans that end, on any thread.
#[derive(Debug)]
struct Queue {
    to: mpsc::Sender<SpanData>,
    scheme: &'static str,
}

impl SpanProcessor for Queue {
    fn on_start(&self, _: &mut Span, _: &opentelemetry::Context) {}

    fn on_end(&self, span: SpanData) {
        if span.span_context.is_sampled() && self.to.try_send(named(span, self.scheme)).is_err() {
            DROPPED.fetch_add(1, Ordering::Relaxed);
        }
    }

    fn force_flush(&self) -> OTelSdkResult {
        Ok(())
    }

    fn shutdown_with_timeout(&self, _: Duration) -> OTelSdkResult {
        Ok(())
    }
}

/// Sets the kind of a span. The span of a request also gets the names and the status of OpenTelemetry's conventions.
fn named(mut span: SpanData, scheme: &'static str) -> SpanData {
    span.span_kind = match &*span.name {
        "http" | "handle" => SpanKind::Server,
        "forward" => SpanKind::Client,
        _ => SpanKind::Internal,
    };
    if span.name != "http" {
        return span;
    }
    let (mut method, mut route, mut status) = (None, None, None);
    span.attributes.retain(|KeyValue { key, value, .. }| {
        match (key.as_str(), value) {
            ("method", Value::String(text)) => method = Some(text.as_str().to_owned()),
            (trace::ROUTE, Value::String(text)) => route = Some(text.as_str().to_owned()),
            (trace::STATUS, Value::I64(code)) => status = Some(*code),
            _ => return true,
        }
        false
    });
    let method = method.unwrap_or_default();
    let (shown, name) = if METHODS.contains(&&*method) { (&*method, &*method) } else { ("_OTHER", "HTTP") };
    span.attributes.push(KeyValue::new("http.request.method", shown.to_owned()));
    span.attributes.push(KeyValue::new("url.scheme", scheme));
    // A request without a matching route has none: `trace::answered` then records a word such as `unmatched`.
    let route = route.filter(|route| route.starts_with('/'));
    span.name = route.as_ref().map_or_else(|| name.to_owned(), |route| format!("{name} {route}")).into();
    span.attributes.push(KeyValue::new("url.path", route.clone().unwrap_or_else(|| "/".to_owned())));
    span.attributes.extend(route.map(|route| KeyValue::new(trace::ROUTE, route)));
    if let Some(status) = status {
        span.attributes.push(KeyValue::new(trace::STATUS, status));
        // A 4xx status is the caller's error, not the server's.
        if status >= 500 {
            span.attributes.push(KeyValue::new("error.type", status.to_string()));
            span.status = Status::error("");
        }
    }
    span
}

/// The methods that have a name of their own in the conventions.
const METHODS: [&str; 9] = ["CONNECT", "DELETE", "GET", "HEAD", "OPTIONS", "PATCH", "POST", "PUT", "TRACE"];

/// The collector that receives the spans.
struct Collector {
    url: Uri,
    resource: ResourceAttributesWithSchema,
}

/// Why the collector did not accept a message.
#[derive(Debug)]
enum Refused {
    /// Another attempt may succeed; after this time, if the collector names one.
    ForNow(io::Error, Option<Duration>),
    ForGood(io::Error),
}

impl Collector {
    async fn serve(self, mut queue: mpsc::Receiver<SpanData>, mut ends: watch::Receiver<bool>) {
        let mut is_reached = true;
        loop {
            let mut batch = Vec::with_capacity(BATCH);
            tokio::select! {
                biased;
                count = queue.recv_many(&mut batch, BATCH) => {
                    if count == 0 {
                        return;
                    }
                }
                // Take the spans that wait already, and accept no new ones.
                () = ended(&mut ends), if !queue.is_closed() => {
                    queue.close();
                    continue;
                }
            }
            let count = u64::try_from(batch.len()).unwrap_or(u64::MAX);
            let sent = self.deliver(batch, &mut ends).await;
            let rejected = sent.as_ref().map_or(count, |rejected| count.min(*rejected));
            EXPORTED.fetch_add(count - rejected, Ordering::Relaxed);
            FAILED.fetch_add(rejected, Ordering::Relaxed);
            match (is_reached, sent) {
                (true, Err(error)) => {
                    is_reached = false;
                    tracing::warn!(collector = %self.url, %error, "dropping spans: the collector does not accept \
                        them");
                }
                (false, Ok(_)) => {
                    is_reached = true;
                    tracing::info!(collector = %self.url, "the collector accepts spans again");
                }
                (true, Ok(_)) | (false, Err(_)) => {}
            }
            let _ = timeout(PAUSE, ended(&mut ends)).await;
        }
    }

    /// Sends a batch, repeatedly if that may help. Returns how many of its spans the collector rejected.
    async fn deliver(&self, batch: Vec<SpanData>, ends: &mut watch::Receiver<bool>) -> io::Result<u64> {
        let resource_spans = group_spans_by_resource_and_scope(batch, &self.resource);
        let body = Bytes::from(ExportTraceServiceRequest { resource_spans }.encode_to_vec());
        let mut pause = FIRST_PAUSE;
        for tries_left in (0..TRIES).rev() {
            let sent = timeout(EXPORT_TIMEOUT, self.send(body.clone())).await;
            let (error, after) = match sent.unwrap_or_else(|late| Err(Refused::ForNow(late.into(), None))) {
                Ok(rejected) => return Ok(rejected),
                Err(Refused::ForGood(error)) => return Err(error),
                Err(Refused::ForNow(error, after)) => (error, after),
            };
            if tries_left == 0 || *ends.borrow() {
                return Err(error);
            }
            // Nodes that lost the collector at the same time must not all return at the same time.
            let jitter = f64::from(RandomState::new().hash_one(0_u8).to_le_bytes()[0]) / 512.0;
            let after = after.unwrap_or_else(|| pause.mul_f64(1.0 + jitter)).min(LONGEST_PAUSE);
            // When the process ends, one more attempt follows at once.
            let _ = timeout(after, ended(ends)).await;
            pause *= 2;
        }
        Err(io::ErrorKind::TimedOut.into())
    }

    async fn send(&self, body: Bytes) -> Result<u64, Refused> {
        let lost = |error: io::Error| Refused::ForNow(error, None);
        let host = self.url.host().unwrap_or_default().trim_matches(['[', ']']);
        let port = self.url.port_u16().unwrap_or(80);
        if ALLOWED.get().is_some_and(|allowed| !allowed.iter().any(|entry| entry.matches(host, port))) {
            let why = "this cluster is a test copy, and the collector is not in `test_copy_allow`";
            return Err(Refused::ForGood(io::Error::other(why)));
        }

        let stream = TcpStream::connect((host, port)).await.map_err(lost)?;
        let (mut sender, connection) =
            http1::handshake(TokioIo::new(stream)).await.map_err(|error| lost(io::Error::other(error)))?;
        let authority = self.url.authority().map_or("", |authority| authority.as_str());
        let request = Request::post(self.url.path())
            .header(HOST, authority)
            .header(CONNECTION, "close")
            .header(CONTENT_TYPE, "application/x-protobuf")
            .body(Full::new(body))
            .map_err(|error| Refused::ForGood(io::Error::other(error)))?;
        let asking = async move {
            let response =
                sender.send_request(request).await.map_err(|error| lost(io::Error::other(error)))?;
            let (status, retry_after) = (response.status(), response.headers().get(RETRY_AFTER).cloned());
            let body = Limited::new(response.into_body(), MAX_ANSWER_BYTES).collect().await;
            if status.is_success() {
                // The collector has the spans, even if the body cannot be read.
                let body = body.map_or_default(Collected::to_bytes);
                return Ok(rejected(&body));
            }
            let error = io::Error::other(format!("it responded with {status}"));
            if !AGAIN.contains(&status) {
                return Err(Refused::ForGood(error));
            }
            let after = retry_after.and_then(|value| value.to_str().ok()?.trim().parse().ok());
            Err(Refused::ForNow(error, after.map(Duration::from_secs)))
        };
        let (sent, _) = tokio::join!(asking, connection);
        sent
    }
}

/// The statuses after which OTLP tells a client to try again.
const AGAIN: [StatusCode; 4] = [
    StatusCode::TOO_MANY_REQUESTS,
    StatusCode::BAD_GATEWAY,
    StatusCode::SERVICE_UNAVAILABLE,
    StatusCode::GATEWAY_TIMEOUT,
];

/// Returns how many spans of an accepted message the collector rejected, and logs the reason.
fn rejected(answer: &[u8]) -> u64 {
    let partial = ExportTraceServiceResponse::decode(answer).ok().and_then(|answer| answer.partial_success);
    let Some(partial) = partial else { return 0 };
    let spans = u64::try_from(partial.rejected_spans).unwrap_or(0);
    if spans > 0 || !partial.error_message.is_empty() {
        tracing::warn!(spans, reason = partial.error_message, "the collector rejected spans");
    }
    spans
}

/// Waits until the process ends.
async fn ended(ends: &mut watch::Receiver<bool>) {
    // Without the sender, no process end waits for the export, but spans still arrive.
    if ends.wait_for(|ends| *ends).await.is_err() {
        pending::<()>().await;
    }
}

#[cfg(test)]
mod tests;
