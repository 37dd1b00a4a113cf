//! Stories over the whole of it, in one binary.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "clippy lets tests do this, but not the functions that tests share"
)]
#![allow(clippy::similar_names, reason = "a story may tell of roots and robots")]

mod access_preview;
mod at_rest;
mod audit_changes;
mod authzen;
mod backups;
mod bad_input;
mod cli;
mod client;
mod client_library;
mod clock;
mod config;
mod configuration;
mod console;
mod decisions;
mod doctor;
mod documented;
mod end_dates;
mod escalation;
mod events;
mod exports;
mod factors;
mod failover;
mod folders;
mod foreign_passwords;
mod framing;
mod harness;
mod https;
mod iam;
mod identity_providers;
mod imports;
mod keys;
mod keystone;
mod ldap;
mod ldap_source;
mod limits;
mod lints;
mod mailbox;
mod mails;
mod matrix;
mod meanings;
mod native;
mod nodes;
mod offboarding;
mod old_records;
mod openapi;
mod openid;
mod outbound_proxy;
mod pages;
mod passkeys;
mod passwords;
mod processes;
mod provisioning;
mod purges;
mod races;
mod raw;
mod recipe_pages;
mod reference;
mod release;
mod requests;
mod revocation;
mod rodmena;
mod schema;
mod scim;
#[path = "../security/mod.rs"]
mod security;
mod simulation;
mod sms;
mod status_lists;
mod stopping;
mod supply;
mod telemetry;
mod tidy;
mod tls;
mod trails;
mod upkeep;
mod vocabulary;
mod webhooks;
