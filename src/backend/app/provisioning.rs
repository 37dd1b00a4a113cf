//! Outbound SCIM: sends users and groups to applications.

pub mod listing;
pub mod preview;
mod resource;
pub mod settings;
mod transport;
