//! Targets of fuzzing: every decoder and parser of the program as a function over bytes that must not panic, and
//! what must hold beside that.
//!
//! Only with the feature `fuzzing`, which no build of the program has.

mod documents;
mod provisioning;
mod scim;
#[cfg(test)]
mod tests;
mod text;
mod web;

use conclave_backend::fuzzing::utf8;
pub use conclave_cluster::fuzzing::Target;
use conclave_cluster::fuzzing::{found, must};

/// The targets of all crates.
pub fn targets() -> impl Iterator<Item = Target> {
    let below = conclave_cluster::fuzzing::TARGETS.into_iter().chain(conclave_backend::fuzzing::TARGETS);
    let formats = conclave_import::fuzzing::TARGETS.into_iter().chain(conclave_ldap::fuzzing::TARGETS);
    below.chain(formats).chain(conclave_saml::fuzzing::TARGETS).chain(TARGETS)
}

const TARGETS: [Target; 17] = [
    ("body", web::body),
    ("json", web::json),
    ("query", web::query),
    ("path", web::path),
    ("headers", web::headers),
    ("source", web::source),
    ("scim_filter", scim::filter),
    ("scim_body", scim::body),
    ("scim_response", provisioning::response),
    ("name", text::name),
    ("time", text::time),
    ("rate", text::rate),
    ("cron", text::cron),
    ("settings", text::settings),
    ("condition", documents::condition),
    ("attributes", documents::attributes),
    ("theme", documents::theme),
];
