//! Clusters, clients and mocks that several test binaries share.
//!
//! This crate contains no tests. A helper that only one binary uses belongs in that binary.

#![cfg(feature = "testing")]
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "clippy lets tests do this, but not the functions that tests share"
)]
#![allow(
    clippy::missing_panics_doc,
    clippy::new_without_default,
    clippy::return_self_not_must_use,
    reason = "only tests call these functions, and a panic is how they fail"
)]

pub mod access_preview;
pub mod administration;
pub mod browser;
pub mod client;
pub mod clock;
pub mod console;
pub mod form;
pub mod harness;
pub mod hooks;
pub mod imports;
pub mod ldap;
pub mod mailbox;
pub mod nodes;
pub mod offboarding;
pub mod openapi;
pub mod openid;
pub mod organizations;
pub mod passkeys;
mod paths;
pub mod phone;
pub mod processes;
pub mod proofs;
pub mod providers;
pub mod raw;
pub mod receiver;
pub mod rodmena;
pub mod scim;
pub mod sms_gateway;
pub mod status_lists;
pub mod themes;
pub mod tls;
pub mod tokens;

#[global_allocator]
static ALLOCATOR: conclave_heap::CountingAllocator = conclave_heap::CountingAllocator;
