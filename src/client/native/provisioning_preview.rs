//! What an application would be sent if its provisioning were active.

use serde::Deserialize;
use uuid::Uuid;

/// The result of a connection test, and the users by what would happen to them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ProvisioningPreview {
    /// Whether the application has accepted the token and responded to a search.
    pub connected: bool,
    /// Why it has not.
    pub error: Option<String>,
    /// Users who would be created there, or linked to an account with their name.
    pub sent: ProvisioningTally,
    /// Linked users whose attributes would be sent again.
    pub updated: ProvisioningTally,
    /// Deactivated users who have access again.
    pub reactivated: ProvisioningTally,
    /// Linked users who have lost access.
    pub deactivated: ProvisioningTally,
    /// The number of linked users for whom nothing would be sent.
    pub unchanged: u64,
    /// Users whose link to an existing account would wait for confirmation.
    pub held_matches: ProvisioningTally,
    /// Users whom a restore may have brought back. Their accounts stay inactive until you confirm them.
    pub held_reactivations: ProvisioningTally,
    /// Users without access whose accounts are not linked, and so stay active.
    pub unlinked_leavers: ProvisioningTally,
    /// Accounts that stay active, and whose `externalId` is the ID of no user.
    pub unknown_users: ProvisioningTally,
    /// The number of active accounts that belong to no allowed user.
    pub orphans: u64,
    /// Whether all accounts of the application were read.
    pub complete: bool,
    /// Users who cannot be sent, by the attribute for which they have no value.
    pub missing_values: Vec<MissingProvisioningValue>,
    /// Sentences for people.
    pub warnings: Vec<String>,
}

/// The users who lack a required attribute.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct MissingProvisioningValue {
    /// The SCIM attribute, such as `name.familyName`.
    pub attribute: String,
    /// Who they are.
    pub users: ProvisioningTally,
}

/// A number of users.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ProvisioningTally {
    /// Their number.
    pub count: u64,
    /// At most 5 of them.
    pub first: Vec<PreviewedUser>,
}

/// A user in a preview of provisioning.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct PreviewedUser {
    /// The user's ID.
    pub id: Uuid,
    /// The username or email address. For a deactivation, the `userName` in the application.
    pub name: String,
}
