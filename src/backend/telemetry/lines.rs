//! Adds the id of the request to log lines.
//!
//! # Why not with a span
//! A span costs each request a fifteenth of a permission check, and at the usual level no request writes a line. So requests have
//! spans only when spans are exported or the log level is `debug`. The id comes from the task that handles the request.

use std::fmt;

use tracing::{Event, Subscriber};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields};
use tracing_subscriber::registry::LookupSpan;

use super::trace;
use crate::config::LogFormat;

/// Writes lines as `lines` does, and adds the request's id at their end.
pub(super) struct Named<F> {
    pub(super) lines: F,
    pub(super) format: LogFormat,
}

impl<S, N, F> FormatEvent<S, N> for Named<F>
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
    F: FormatEvent<S, N>,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut to: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let Some(request) = trace::request() else { return self.lines.format_event(context, to, event) };
        let mut line = String::new();
        self.lines.format_event(context, Writer::new(&mut line), event)?;
        to.write_str(&with_request(&line, &request, self.format))
    }
}

/// A request id has no character that JSON must escape, see `http::context::Context::request_id`.
fn with_request(line: &str, request: &str, format: LogFormat) -> String {
    let line = line.trim_end();
    match format {
        LogFormat::Text => format!("{line} request={request}\n"),
        LogFormat::Json => {
            format!("{},\"request\":\"{request}\"}}\n", line.strip_suffix('}').unwrap_or(line))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_request_is_named_at_the_end_of_a_line() {
        let named = |line, format| with_request(line, "abc-1", format);
        assert_eq!(named("12:00 WARN slow ms=3\n", LogFormat::Text), "12:00 WARN slow ms=3 request=abc-1\n");
        assert_eq!(
            named("{\"message\":\"slow\"}\n", LogFormat::Json),
            "{\"message\":\"slow\",\"request\":\"abc-1\"}\n"
        );
    }
}
