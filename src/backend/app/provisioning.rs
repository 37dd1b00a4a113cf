//! Outbound SCIM: sends users and groups to applications.

pub mod listing;
pub mod settings;
