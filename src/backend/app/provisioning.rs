//! Outbound SCIM: sends users and groups to applications.

pub mod listing;
mod resource;
pub mod settings;
mod transport;
