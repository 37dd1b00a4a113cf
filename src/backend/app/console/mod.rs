//! Use cases of the console that no other API has.

pub mod access;
pub mod bulk;
pub mod cluster;
pub mod cluster_health;
pub mod export;
mod idle;

// Released paths.
pub use super::{feed, statistics, webhooks};
