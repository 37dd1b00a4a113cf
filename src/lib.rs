//! Conclave: identity and access management on a replicated cluster, in one binary.

#[cfg(any(test, feature = "fuzzing"))]
#[doc(hidden)]
pub mod fuzzing;
pub mod node;
mod sample;
mod serve;

pub use conclave_api as api;
pub use conclave_backend::{
    app, auth, clock, config, date, leader, rate, replica, secret, telemetry, tenants,
};
pub use conclave_cli::{self as cli, dev};
#[cfg(feature = "client")]
pub use conclave_client as client;
pub use conclave_console as console;
pub use conclave_domain as domain;
pub use conclave_http as http;
pub use serve::run;
