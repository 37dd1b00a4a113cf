//! Tests of how users come from other systems and reach them: LDAP, SCIM, imports and exports.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "clippy lets tests do this, but not the functions that tests share"
)]

mod exports;
mod foreign_passwords;
mod imports;
mod ldap;
mod ldap_source;
mod provisioning;
mod scim;
