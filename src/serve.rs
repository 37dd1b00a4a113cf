//! Gives the command line the nodes that `conclave start`, `join` and `dev --sample` run.

use std::process::ExitCode;
use std::sync::Arc;

use crate::cli::{self, Failure, Stop, end_in_time};
use crate::config::Config;
use crate::node::Node;
use crate::telemetry::Metrics;

/// Runs the command of the process's arguments.
pub fn run() -> ExitCode {
    cli::run(
        |config, stop| Box::pin(serve(config, stop)),
        |config, password| Box::pin(crate::sample::fill(config, password)),
        crate::api::native::config_schema,
        crate::api::recipes::client_of,
    )
}

/// Runs a node until a stop signal or a fatal error.
async fn serve(config: Config, mut stop: Stop) -> Result<(), Failure> {
    // A start may wait a long time for other nodes, so a stop signal must end it too.
    let node = tokio::select! {
        node = Node::start(&config, Arc::new(Metrics::new())) => node?,
        () = stop.asked() => return Ok(()),
    };
    stop.on_hangup(node.reload());
    tracing::info!(http = %node.http_address(), identity = ?node.cluster().identity(), "serving");
    let failed = tokio::select! {
        () = stop.asked() => None,
        reason = node.failed() => {
            end_in_time();
            Some(reason)
        }
    };
    tracing::info!("stopping");
    node.stop().await;
    tracing::info!("stopped");
    match failed {
        None => Ok(()),
        Some(reason) => Err(reason.into()),
    }
}
