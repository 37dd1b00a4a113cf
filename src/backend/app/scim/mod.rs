//! Provisioning by SCIM: translates between the resources of `conclave_scim` and the commands of
//! [`crate::domain::directory`], which decides what a directory may change.
//!
//! Every request starts from a linearizable view, so any node can answer it. This module must not know HTTP.

mod activity;
mod client;
mod groups;
mod members;
mod offboarding;
mod reader;
mod scope;
mod search;
mod user_state;
mod users;
mod writes;

use conclave_scim::{ErrorKind, Object};

use super::Failure;
use super::cache::Cache;
use super::scans::Scans;
use crate::domain::{Rejection, ServiceId, Timestamp};
pub use client::ScimClient;
pub use reader::{Shown, entity_tag};
pub use writes::Target;

/// Why a SCIM request failed.
#[derive(Debug, thiserror::Error)]
pub enum ScimFailure {
    #[error(transparent)]
    Protocol(#[from] conclave_scim::Error),
    #[error(transparent)]
    Other(#[from] Failure),
    #[error("the resource has another version")]
    OtherVersion,
}

impl From<Rejection> for ScimFailure {
    fn from(rejection: Rejection) -> Self {
        Self::Other(rejection.into())
    }
}

/// What a node keeps between requests.
pub(super) struct Memory {
    /// When this node last reported a request (`false`) or an error (`true`) of a directory.
    reported: Cache<(ServiceId, bool), Timestamp, 10_000>,
    scans: Scans,
}

impl Default for Memory {
    fn default() -> Self {
        Self {
            reported: Cache::default(),
            // Few, because a response with the members of large groups is built in memory.
            scans: Scans::new(3, 6),
        }
    }
}

fn text<'r>(resource: &'r Object, name: &str) -> Option<&'r str> {
    resource.get(name)?.as_str()
}

/// A rejection of a value, under the name that the attribute has in SCIM.
fn invalid(attribute: &str, rejection: Rejection) -> ScimFailure {
    if let Rejection::Invalid { rule, .. } = &rejection {
        return ErrorKind::InvalidValue.because(format!("{attribute}: {rule}.")).into();
    }
    rejection.into()
}
