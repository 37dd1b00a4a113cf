use std::time::SystemTime;

use opentelemetry::InstrumentationScope;
use opentelemetry::trace::{SpanContext, SpanId};
use opentelemetry_proto::tonic::collector::trace::v1::ExportTracePartialSuccess;
use opentelemetry_sdk::trace::{SpanEvents, SpanLinks};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::*;

fn span(name: &'static str, attributes: Vec<KeyValue>) -> SpanData {
    SpanData {
        span_context: SpanContext::empty_context(),
        parent_span_id: SpanId::INVALID,
        parent_span_is_remote: false,
        span_kind: SpanKind::Internal,
        name: name.into(),
        start_time: SystemTime::UNIX_EPOCH,
        end_time: SystemTime::UNIX_EPOCH,
        attributes,
        dropped_attributes_count: 0,
        events: SpanEvents::default(),
        links: SpanLinks::default(),
        status: Status::Unset,
        instrumentation_scope: InstrumentationScope::default(),
    }
}

/// Returns the name, the attributes and the status that a dashboard shows for a request.
fn shown(method: &str, route: &'static str, status: i64) -> (String, Vec<String>, Status) {
    let told = [
        KeyValue::new("method", method.to_owned()),
        KeyValue::new(trace::ROUTE, route),
        KeyValue::new(trace::STATUS, status),
    ];
    let span = named(span("http", told.into()), "https");
    assert_eq!(span.span_kind, SpanKind::Server);
    let mut attributes: Vec<_> =
        span.attributes.iter().map(|has| format!("{}={}", has.key, has.value)).collect();
    attributes.sort();
    (span.name.into_owned(), attributes, span.status)
}

#[test]
fn a_request_has_the_names_of_opentelemetrys_http_conventions() {
    let (name, attributes, status) = shown("GET", "/v1/users/{user}", 404);
    assert_eq!((name.as_str(), status), ("GET /v1/users/{user}", Status::Unset));
    let common = ["url.path=/v1/users/{user}", "url.scheme=https"];
    let mut expected = vec![
        "http.request.method=GET",
        "http.response.status_code=404",
        "http.route=/v1/users/{user}",
        common[0],
        common[1],
    ];
    assert_eq!(attributes, expected);
    let (_, attributes, status) = shown("GET", "/v1/users/{user}", 503);
    expected[1] = "http.response.status_code=503";
    expected.insert(0, "error.type=503");
    assert_eq!((attributes, status), (expected.iter().map(ToString::to_string).collect(), Status::error("")));
    // An unknown method or path from a caller must not become a name.
    let (name, attributes, _) = shown("BREW", "unmatched", 404);
    assert_eq!(name, "HTTP");
    assert!(attributes.contains(&"http.request.method=_OTHER".to_owned()), "{attributes:?}");
    assert!(
        !attributes.iter().any(|has| has.contains("BREW") || has.contains("unmatched")),
        "{attributes:?}"
    );
}

/// Sends a batch to a collector that gives these answers in turn. Returns the result, and how many answers it gave.
async fn delivered(answers: &[Vec<u8>]) -> (io::Result<u64>, usize) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/v1/traces", listener.local_addr().unwrap()).parse().unwrap();
    let collector = Collector { url, resource: (&Resource::builder_empty().build()).into() };
    let (_ending, mut ends) = watch::channel(false);
    let mut given = 0;
    let answering = async {
        for answer in answers {
            let (mut stream, _) = listener.accept().await.unwrap();
            let _ = stream.read(&mut [0; 4096]).await.unwrap();
            stream.write_all(answer).await.unwrap();
            given += 1;
        }
        // The collector stays, so that an unexpected further attempt would hang.
        pending::<()>().await;
    };
    let outcome = tokio::select! {
        outcome = collector.deliver(vec![span("apply", Vec::new())], &mut ends) => outcome,
        () = answering => unreachable!("it waits for ever"),
    };
    (outcome, given)
}

fn answer(status: &str, headers: &str, body: &[u8]) -> Vec<u8> {
    let head = format!("HTTP/1.1 {status} x\r\n{headers}content-length: {}\r\n\r\n", body.len());
    [head.as_bytes(), body].concat()
}

#[tokio::test]
async fn a_busy_collector_is_asked_again_and_what_it_rejects_is_counted() {
    let partial = ExportTracePartialSuccess { rejected_spans: 1, error_message: "too old".to_owned() };
    let partial = ExportTraceServiceResponse { partial_success: Some(partial) }.encode_to_vec();
    let busy = |status| answer(status, "retry-after: 0\r\n", b"");
    let (outcome, given) = delivered(&[busy("503"), busy("429"), answer("200", "", &partial)]).await;
    assert_eq!((outcome.unwrap(), given), (1, 3));
    assert_eq!(delivered(&[busy("502"), answer("200", "", b"")]).await.0.unwrap(), 0);
    // Another attempt would not help.
    let (outcome, given) = delivered(&[busy("400")]).await;
    assert!(outcome.unwrap_err().to_string().contains("400"));
    assert_eq!(given, 1);
    let tries = usize::try_from(TRIES).unwrap();
    let (outcome, given) = delivered(&vec![busy("503"); tries]).await;
    assert!(outcome.unwrap_err().to_string().contains("503"));
    assert_eq!(given, tries);
}

/// Paused: the clock jumps to the end of each pause.
#[tokio::test(start_paused = true)]
async fn a_collector_that_is_gone_is_given_up_after_a_while() {
    let gone = TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap();
    let url = format!("http://{gone}/v1/traces").parse().unwrap();
    let collector = Collector { url, resource: (&Resource::builder_empty().build()).into() };
    let (ending, mut ends) = watch::channel(false);
    let begun = tokio::time::Instant::now();
    assert!(collector.deliver(vec![span("apply", Vec::new())], &mut ends).await.is_err());
    let took = begun.elapsed();
    assert!(took >= Duration::from_secs(15) && took < Duration::from_secs(50), "{took:?}");
    // The end of the process does not wait for the collector.
    ending.send_replace(true);
    let begun = tokio::time::Instant::now();
    assert!(collector.deliver(vec![span("apply", Vec::new())], &mut ends).await.is_err());
    assert!(begun.elapsed() <= EXPORT_TIMEOUT);
}
