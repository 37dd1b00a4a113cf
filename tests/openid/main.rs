//! Tests of signing in with a browser: OpenID Connect, SAML, identity providers, emails and SMS.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "clippy lets tests do this, but not the functions that tests share"
)]

mod access;
mod access_policies;
mod account;
mod api_access;
mod conformance;
mod dynamic_clients;
mod expired;
mod factors;
mod fapi;
mod forward_auth;
mod identity_providers;
mod integration;
mod keycloak;
mod leavers;
mod libraries;
mod lists;
mod lost_phone;
mod mails;
mod mappings;
mod metadata;
mod offboarding;
mod optimistic;
mod organizations;
mod other_browsers;
mod own_page;
mod pages;
mod promotions;
mod proofs;
mod protocol;
mod providers;
mod realm_issuers;
mod refusals;
mod remembered;
mod root_issuer;
mod saml;
mod settings;
mod shared_sessions;
mod signing_out;
mod sms;
mod status_lists;
mod step_up;
mod strictness;
mod themes;
mod token_subjects;
mod visitors;
mod workloads;
