//! Starts a node in the process of the test.
//!
//! Rust compiles the body of an `async fn` in each crate that awaits it. These functions return boxed futures, so that the
//! start of a node is compiled once, and not in each test binary.

use std::sync::Arc;

use conclave::clock::Clock;
use conclave::config::Config;
use conclave::node::{Node, NodeError};
use conclave::telemetry::Metrics;
use futures_util::future::LocalBoxFuture;

/// Use this instead of [`Node::start`].
pub fn start_node(config: &Config, metrics: Arc<Metrics>) -> LocalBoxFuture<'_, Result<Node, NodeError>> {
    Box::pin(Node::start(config, metrics))
}

/// Use this instead of [`Node::start_by`].
pub fn start_node_by(
    config: &Config,
    metrics: Arc<Metrics>,
    clock: Arc<dyn Clock>,
) -> LocalBoxFuture<'_, Result<Node, NodeError>> {
    Box::pin(Node::start_by(config, metrics, clock))
}
