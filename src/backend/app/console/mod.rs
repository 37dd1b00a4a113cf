//! Use cases of the console that `/v1` does not have, and those that both share, such as event feeds and webhooks.

pub mod access;
pub mod bulk;
pub mod cluster;
pub mod cluster_health;
mod deletions;
pub mod effect;
pub mod export;
pub mod feed;
mod idle;
pub mod statistics;
pub mod webhooks;
