//! The audit log of an organization.

use std::fmt::Display;
use std::time::SystemTime;

use serde::Deserialize;

use super::Organizations;
use crate::native::{AuditChange, AuditName, Pages};
use crate::wire;

/// An event about an organization, as its administrators may see it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct OrganizationAuditRecord {
    /// The time.
    #[serde(deserialize_with = "wire::time")]
    pub at: SystemTime,
    /// The event type, such as `organization.add-member`.
    pub action: String,
    /// Whether it succeeded.
    pub success: bool,
    /// The event as a sentence.
    pub description: String,
    /// Who did it. All of the account's staff have the kind `staff`, and no name.
    pub actor: AuditName,
    /// What it was done to.
    pub targets: Vec<AuditName>,
    /// The fields that it changed.
    pub changes: Vec<AuditChange>,
    /// The IP address, if the actor is a member.
    pub address: Option<String>,
}

impl Organizations {
    /// Reads the audit log, newest first. A page may be empty and still have a `next`.
    pub fn audit(&self, organization: impl Display) -> Pages<OrganizationAuditRecord> {
        Pages::new(&self.0, self.one(organization).word("audit"))
    }
}
