//! Reconciliation: the accounts of an application that belong to no allowed user.

use std::time::SystemTime;

use serde::Deserialize;
use uuid::Uuid;

use crate::wire;

/// One part of the list of orphaned accounts.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct OrphanPage {
    /// The accounts. A part may have none, and still a `next`.
    pub accounts: Vec<OrphanedAccount>,
    /// Identifies the SCIM URL that was read.
    pub connection_id: Uuid,
    /// How many accounts this part and earlier ones have read.
    pub checked: u64,
    /// Whether this is the last part, and the application has listed all its accounts.
    pub complete: bool,
    /// The cursor of the next part.
    pub next: Option<String>,
    /// The seconds to wait before the next part.
    pub retry_after_s: Option<u64>,
    /// Why the list ends early. You can repeat the request later.
    pub error: Option<String>,
}

/// An account in an application that belongs to no allowed user.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct OrphanedAccount {
    /// Its ID in the application.
    pub remote_id: String,
    /// Its `userName`.
    pub user_name: Option<String>,
    /// Its name for display.
    pub display_name: Option<String>,
    /// Its first email address.
    pub email: Option<String>,
    /// Missing if the application does not show it. Then the account may be active.
    pub active: Option<bool>,
    /// `leaver`, `no_access`, `unknown_user`, `not_linked` or `no_match`.
    pub reason: String,
    /// The user whom it matches, or the unknown ID.
    pub user_id: Option<Uuid>,
    /// That user's username or email address.
    pub login: Option<String>,
    /// The last request to deactivate it.
    pub deactivation: Option<OrphanDeactivation>,
}

/// The requested deactivation of an orphaned account.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct OrphanDeactivation {
    /// The account's ID in the application.
    pub remote_id: String,
    /// `queued`, `verified`, `told`, `unverified`, `failed` or `skipped`.
    pub state: String,
    /// When it was sent, or else requested.
    #[serde(deserialize_with = "wire::time")]
    pub at: SystemTime,
    /// Why it has failed.
    pub error: Option<String>,
}

/// The deactivations that have not been sent yet.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct OrphanQueue {
    /// Their number.
    pub queued: u64,
    /// Whether they wait, because provisioning is paused or the application is disabled.
    pub paused: bool,
}
