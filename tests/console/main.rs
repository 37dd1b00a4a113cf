//! Tests of the console, as a browser without JavaScript sees it, each request at another node.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "clippy lets tests do this, but not the functions that tests share"
)]

mod access_policies;
mod access_requests;
mod access_reviews;
mod administration;
mod alerts;
mod application_access;
mod application_groups;
mod applications;
mod attribute_search;
mod audit;
mod backup_target;
mod bindings;
mod branding;
mod bulk;
mod check;
mod claims;
mod cluster;
mod conditions;
mod coverage;
mod credential_authors;
mod delegation;
mod deletion;
mod directories;
mod earlier_defaults;
mod effective_access;
mod end_dates;
mod federated_credentials;
mod forward_auth;
mod groups;
mod idle;
mod imports;
mod input;
mod invitations;
mod mail;
mod me;
mod offboarding;
mod organizations;
mod overview;
mod pickers;
mod preview;
mod providers;
mod provisioning;
mod recipes;
mod resources;
mod roles;
mod saml;
mod saml_providers;
mod services;
mod settings;
mod setup;
mod start;
mod statistics;
mod tenant_tokens;
mod themes;
mod user;
mod users;
mod webhooks;
