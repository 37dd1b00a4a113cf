//! The parts that every HTTP surface needs: connections and their limits, strict reading of requests, one error format
//! per surface, and headers for all replies.
//!
//! This crate must not know routes, or who may do what. `api` builds on it and adds those.
//!
//! # The path of a request
//! [`server`] accepts and counts the connection, `watch` times its bytes, `service` checks host, path and length and
//! catches panics, [`router`] selects the surface by the first path segments, the surface's warp filter answers,
//! `service` adds the headers. A handler replies with a [`Problem`] for every failure; the router writes it in the
//! format of the surface.
//!
//! # Why
//! - A separate accept loop: `warp::serve` has no protection against slow clients, no limits and no TLS.
//! - A router in front of the filters: in a chain of filters the last route costs five times as much as the first.
//! - A body is read completely before its handler runs, so its length, time and errors are checked in one place. It has
//!   at most 64 KiB, unless its route declares another limit or a streamed upload.

pub mod context;
pub mod cors;
pub mod failures;
pub mod form;
pub mod host;
pub mod json;
pub mod limit;
pub mod metrics;
pub mod patch;
pub mod path;
pub mod problem;
pub mod query;
pub mod router;
pub mod server;
pub mod source;
pub mod stream;
pub mod tls;
pub mod websocket;

mod connections;
mod response;
mod service;
mod tree;
mod watch;

use conclave_backend::{clock, config, rate, telemetry};

pub use connections::{ConnectionSlot, Connections, OWN_FILES};
pub use context::Context;
pub use patch::Patch;
pub use path::Segment;
pub use problem::Problem;
pub use response::response;
pub use router::{Router, Surface};
pub use server::{Server, Settings};
