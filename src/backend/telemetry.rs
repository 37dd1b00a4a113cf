//! Logs, metrics and traces of the process.
//!
//! # Why
//! - Logs go to standard error, so that the output of a command can be piped. A thread of their own writes them (`queue`).
//! - A panic is logged with its location. Its message is logged only if it is a constant of the program: a formatted
//!   message may contain data of a request.

mod export;
mod lines;
mod queue;
pub mod trace;

use std::io::IsTerminal;
use std::panic::{self, PanicHookInfo};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use prometheus_client::encoding::text::encode;
use prometheus_client::registry;
use tokio::runtime::Handle;
use tracing_subscriber::filter::{ParseError, filter_fn};
use tracing_subscriber::fmt::writer::BoxMakeWriter;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{EnvFilter, Layer, Registry, fmt, reload};

use crate::config::{Config, LogFormat};
pub use export::{ExportStats, restrict_export, stats as export_stats};
use lines::Named;
pub use queue::LogOutput;
use queue::LogQueue;

/// Set once logging has started.
static QUEUE: OnceLock<Arc<LogQueue>> = OnceLock::new();

/// The running telemetry. Call [`Telemetry::end`] and [`flush_log`] before the process ends.
#[derive(Debug)]
#[must_use = "telemetry that was not exported yet is lost"]
pub struct Telemetry {
    exporting: Option<export::Exporting>,
    level: LogLevel,
}

/// Changes the log filter while the process runs.
#[derive(Clone, Debug)]
pub struct LogLevel(reload::Handle<EnvFilter, Registry>);

impl LogLevel {
    /// Uses this log filter from now on. An invalid filter, which the configuration refuses, changes nothing.
    pub fn set(&self, log_level: &str) {
        if let Ok(filter) = filter(log_level) {
            // This fails only after logging has ended.
            let _ = self.0.reload(filter);
        }
    }
}

impl Telemetry {
    /// A handle that changes the log filter.
    pub fn log_level(&self) -> LogLevel {
        self.level.clone()
    }

    /// Exports the remaining spans, for one second at most.
    pub async fn end(self) {
        if let Some(exporting) = self.exporting {
            exporting.end().await;
        }
    }
}

/// Starts logging for the whole process, and the export of spans if the settings name a collector. A second call
/// changes nothing.
///
/// An invalid filter, which the configuration refuses, is replaced by `info`.
pub fn start(config: &Config, runtime: &Handle) -> Telemetry {
    let filter = filter(&config.log_level).unwrap_or_else(|_| EnvFilter::new("info"));
    let (filter, level) = reload::Layer::new(filter);
    let level = LogLevel(level);
    let (format, has_colours) = (config.log_format, std::io::stderr().is_terminal());
    let lines = fmt::layer().with_writer(start_writer()).with_ansi(has_colours);
    let lines = match format {
        LogFormat::Text => {
            lines.map_event_format(|lines| Named { lines: lines.with_ansi(has_colours), format }).boxed()
        }
        LogFormat::Json => {
            lines.json().flatten_event(true).map_event_format(|lines| Named { lines, format }).boxed()
        }
    };
    let lines = tracing_subscriber::registry().with(lines.with_filter(filter));
    let (started, exporting) = match &config.otlp {
        None => (lines.try_init(), None),
        Some(otlp) => {
            let (tracer, exporting) = export::start(otlp, config.base_url(), runtime);
            // Exports all of our own spans, independent of the log filter.
            let ours = filter_fn(|metadata| metadata.is_span() && metadata.target().starts_with("conclave"));
            let spans = tracing_opentelemetry::layer()
                .with_tracer(tracer)
                .with_location(false)
                .with_threads(false)
                .with_tracked_inactivity(false)
                .with_filter(ours);
            trace::spans_are_exported();
            (lines.with(spans).try_init(), Some(exporting))
        }
    };
    if started.is_ok() {
        panic::set_hook(Box::new(log_panic));
    }
    Telemetry { exporting, level }
}

/// The state of the log output.
pub fn log_output() -> LogOutput {
    QUEUE.get().map_or_default(|queue| queue.read_output())
}

/// Waits until the queued log lines are written, for a second at most.
pub fn flush_log() {
    if let Some(queue) = QUEUE.get() {
        LogQueue::flush(queue, Duration::from_secs(1));
    }
}

fn start_writer() -> BoxMakeWriter {
    let started = QUEUE.get().cloned().or_else(|| LogQueue::start(std::io::stderr()).ok());
    match started {
        Some(queue) => BoxMakeWriter::new(Arc::clone(QUEUE.get_or_init(|| queue))),
        None => BoxMakeWriter::new(std::io::stderr),
    }
}

/// Parses a log filter. `conclave::app=debug` also holds for `conclave_backend::app`: operators need not know which of our
/// crates has a module. A plain `info` holds only for our crates: some libraries log every Raft entry at that level.
fn filter(log_level: &str) -> Result<EnvFilter, ParseError> {
    let mut of_modules: Vec<&str> =
        log_level.split(',').filter_map(|directive| directive.trim().strip_prefix("conclave::")).collect();
    // `api` covers the console, unless that has a directive of its own.
    of_modules.sort_by_key(|rest| rest.trim_start_matches("api::").starts_with("console"));
    let of_crates = of_modules.into_iter().map(|rest| {
        if let Some(below) = rest.strip_prefix("api::console") {
            return format!(",conclave_console{below}");
        }

        let (module, below) = rest.split_at(rest.find([':', '=', '[']).unwrap_or(rest.len()));
        match module {
            "api" if !below.starts_with(':') => format!(",conclave_api{below},conclave_console{below}"),
            "api" | "cli" | "console" | "http" => format!(",conclave_{rest}"),
            "dev" => format!(",conclave_cli::{rest}"),
            _ => format!(",conclave_backend::{rest}"),
        }
    });
    let given: Vec<&str> = log_level.split(',').filter(|directive| directive.trim() != "info").collect();
    let is_info = given.len() < log_level.split(',').count();
    // Of two directives for one target, the later one counts.
    let is_verbose = given.iter().map(|directive| directive.trim().to_ascii_lowercase()).any(|directive| {
        matches!(directive.as_str(), "debug" | "trace" | "openraft=debug" | "openraft=trace")
    });
    let of_info = if is_info { &["warn", "conclave=info"][..] } else { &[] };
    let quiet = if is_verbose { &[][..] } else { &REPEATING };
    let all = [quiet, of_info, &given].concat().join(",");
    EnvFilter::try_new(of_crates.fold(all, |all, more| all + &more))
}

/// openraft logs each failed request to a member. The cluster logs one line when a member is unreachable, and one when it is back.
/// It also logs why a member rejects entries or a snapshot.
const REPEATING: [&str; 3] = ["openraft=error", "openraft::replication=off", "openraft::core::heartbeat=off"];

fn log_panic(info: &PanicHookInfo<'_>) {
    let place = info.location().map_or_default(ToString::to_string);
    let thread = std::thread::current();
    let thread = thread.name().unwrap_or_default();
    let message = info.payload().downcast_ref::<&'static str>().copied().unwrap_or("(message withheld)");
    tracing::error!(place, thread, message, "panic");
    // The process may be about to abort.
    if thread == "main" {
        flush_log();
    }
}

/// All metrics of a node, in the text format of Prometheus (`OpenMetrics` 1.0).
#[derive(Debug, Default)]
pub struct Metrics(Mutex<registry::Registry>);

impl Metrics {
    /// The content type of [`Metrics::render`].
    pub const CONTENT_TYPE: &'static str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

    /// No metrics yet.
    pub fn new() -> Self {
        Self::default()
    }

    /// Lets a part of the node register its metrics.
    pub fn register<T>(&self, part: impl FnOnce(&mut registry::Registry) -> T) -> T {
        part(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// The current values as text.
    pub fn render(&self) -> String {
        let mut text = String::new();
        // Writing into a string does not fail.
        let _ = encode(&mut text, &self.0.lock().unwrap_or_else(PoisonError::into_inner));
        text
    }
}

#[cfg(test)]
mod tests {
    use prometheus_client::metrics::counter::Counter;

    use super::*;

    #[test]
    fn failed_requests_to_a_member_are_logged_only_for_debugging() {
        for (log_level, is_shown) in
            [("info", false), ("warn", false), ("debug", true), ("info,openraft=debug", true)]
        {
            let subscriber = tracing_subscriber::registry().with(filter(log_level).unwrap());
            let shows = || tracing::enabled!(target: "openraft::engine", tracing::Level::WARN);
            assert_eq!(tracing::subscriber::with_default(subscriber, shows), is_shown, "{log_level}");
        }
    }

    #[test]
    fn a_filter_finds_a_module_of_this_crate_below_the_name_of_the_program() {
        for (log_level, is_shown) in [
            ("info,conclave::telemetry=debug", true),
            ("conclave=debug", true),
            ("debug,conclave::telemetry=info", false),
            ("info,conclave::app=debug", false),
        ] {
            let subscriber = tracing_subscriber::registry().with(filter(log_level).unwrap());
            let shows = || tracing::enabled!(tracing::Level::DEBUG);
            assert_eq!(tracing::subscriber::with_default(subscriber, shows), is_shown, "{log_level}");
        }
        let shown =
            tracing_subscriber::registry().with(filter("conclave::http=debug,conclave::dev=debug").unwrap());
        tracing::subscriber::with_default(shown, || {
            assert!(tracing::enabled!(target: "conclave_http::server", tracing::Level::DEBUG));
            assert!(tracing::enabled!(target: "conclave_cli::dev", tracing::Level::DEBUG));
            assert!(!tracing::enabled!(target: "conclave_cli::join", tracing::Level::DEBUG));
        });
    }

    #[test]
    fn a_filter_for_the_api_covers_the_console() {
        for (level, expected) in [
            ("conclave::api=debug", (true, true)),
            ("conclave::api::native=debug", (true, false)),
            ("conclave::api::console::users=debug", (false, true)),
            ("conclave::console=debug", (false, true)),
            ("conclave::api::console=warn,conclave::api=debug", (true, false)),
        ] {
            let subscriber = tracing_subscriber::registry().with(filter(level).unwrap());
            tracing::subscriber::with_default(subscriber, || {
                let has_api = tracing::enabled!(target: "conclave_api::native", tracing::Level::DEBUG);
                let has_console = tracing::enabled!(target: "conclave_console::users", tracing::Level::DEBUG);
                assert_eq!((has_api, has_console), expected, "{level}");
            });
        }
    }

    #[test]
    fn libraries_log_at_info_only_if_they_are_named() {
        for (log_level, expected) in [
            ("info", [true, false, true]),
            ("info,openraft=warn", [true, false, true]),
            ("info,raft_log=info", [true, true, true]),
            ("conclave=warn,info", [false, false, true]),
            ("debug", [true, true, true]),
        ] {
            let subscriber = tracing_subscriber::registry().with(filter(log_level).unwrap());
            let shown = tracing::subscriber::with_default(subscriber, || {
                [
                    tracing::enabled!(tracing::Level::INFO),
                    tracing::enabled!(target: "raft_log::cache", tracing::Level::INFO),
                    tracing::enabled!(target: "raft_log::cache", tracing::Level::WARN),
                ]
            });
            assert_eq!(shown, expected, "{log_level}");
        }
    }

    #[test]
    fn what_is_registered_is_rendered() {
        let metrics = Metrics::new();
        let counter = metrics.register(|registry| {
            let counter: Counter = Counter::default();
            registry.register("conclave_proposals", "Commands proposed", counter.clone());
            counter
        });
        counter.inc_by(3);
        let text = metrics.render();
        assert!(text.contains("\nconclave_proposals_total 3\n"), "{text}");
        assert!(text.ends_with("# EOF\n"), "{text}");
    }
}
