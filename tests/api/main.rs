//! Tests of the HTTP APIs and the Rust client, with the attacks of `tests/security`.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "clippy lets tests do this, but not the functions that tests share"
)]

mod access_preview;
mod access_reviews;
mod administration;
mod alerts;
mod audit_changes;
mod authzen;
mod bad_input;
mod client_library;
mod configuration;
mod decisions;
mod documented;
mod end_dates;
mod escalation;
mod events;
mod factors;
mod framing;
mod iam;
mod keystone;
mod limits;
mod matrix;
mod meanings;
mod native;
mod openapi;
mod outbound_proxy;
mod passkeys;
mod passwords;
mod races;
mod read_budget;
mod recipe_pages;
mod reference;
mod requests;
mod revocation;
mod rodmena;
mod route_needs;
mod schema;
#[path = "../security/mod.rs"]
mod security;
mod status_lists;
#[path = "../repo/terms.rs"]
mod terms;
mod tls;
mod trails;
mod vocabulary;
