//! Everything between the HTTP front end and the cluster: use cases, credentials, the path of a write, settings and
//! telemetry.
//!
//! This crate must not know routes, pages or the command line. It is a crate of its own so that a change of those does not
//! compile it again.

pub mod app;
pub mod auth;
pub mod config;
#[cfg(feature = "fuzzing")]
#[doc(hidden)]
pub mod fuzzing;
pub mod leader;
pub mod rate;
pub mod replica;
pub mod telemetry;
pub mod tenants;

pub use conclave_base::{IS_DEV_BUILD, clock, date, secret};
use conclave_domain as domain;
