//! Conclave: identity and access management on a replicated cluster, in one binary.

pub mod api;
pub mod cli;
#[cfg(feature = "client")]
pub mod client;
pub mod dev;
#[cfg(any(test, feature = "fuzzing"))]
#[doc(hidden)]
pub mod fuzzing;
pub mod http;
pub mod node;

pub use conclave_backend::{app, auth, clock, config, leader, rate, replica, secret, telemetry, tenants};
pub use conclave_domain as domain;
