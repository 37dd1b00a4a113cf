//! The sync of an LDAP provider.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Answer, Call, IdentityProviders, Read, Write};
use crate::wire;

/// How to sync.
#[derive(Clone, Copy, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct LdapSyncOptions {
    /// Only reports what would change.
    pub dry_run: bool,
    /// Disables missing users however many they are, and takes unreadable values for deleted, after a sync was `held`.
    pub confirm: bool,
}

/// The running or the last sync of an LDAP provider.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct LdapSync {
    /// `running`, `done`, `held` or `failed`.
    pub state: String,
    /// Whether it changes nothing.
    pub dry_run: bool,
    /// When it was started.
    #[serde(deserialize_with = "wire::time")]
    pub started_at: SystemTime,
    /// When it ended.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub finished_at: Option<SystemTime>,
    /// When the last sync ended that was `done` and no dry run.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub last_complete_at: Option<SystemTime>,
    /// Whether no sync has completed for three intervals, or for `max_sync_age_minutes`.
    #[serde(default)]
    pub stale: bool,
    /// The users whom it disables, or would, because their entries are disabled. Empty without `iam:users:read`.
    #[serde(default)]
    pub disabled_users: Vec<LdapSyncUser>,
    /// The same for users whose entries were not found.
    #[serde(default)]
    pub missing_users: Vec<LdapSyncUser>,
    /// The groups that lose members, or would. Empty without `iam:groups:read`.
    #[serde(default)]
    pub shrinking_groups: Vec<LdapSyncGroup>,
    /// What it found and did. All are 0 while it runs.
    pub counts: LdapSyncCounts,
    /// The first 100 of the entries that were skipped.
    pub skipped: Vec<SkippedLdapEntry>,
    /// Why it failed.
    pub error: Option<String>,
    /// Why it is held, and which attributes it could not read.
    #[serde(default)]
    pub warning: Option<String>,
}

/// What a sync found and did.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct LdapSyncCounts {
    /// The entries of users.
    pub users: u64,
    /// The users that were created.
    pub users_created: u64,
    /// The users that were changed, enabled or taken over.
    pub users_updated: u64,
    /// The users that were disabled.
    pub users_disabled: u64,
    /// The active users whose entries were not found.
    pub users_missing: u64,
    /// The entries of groups.
    pub groups: u64,
    /// The groups that were created.
    pub groups_created: u64,
    /// The groups that were renamed or taken over.
    pub groups_updated: u64,
    /// The groups with members whose entries were not found.
    pub groups_missing: u64,
    /// The memberships that were added.
    pub members_added: u64,
    /// The memberships that were removed.
    pub members_removed: u64,
    /// The entries that were skipped.
    pub skipped: u64,
}

/// An entry that a sync did not store.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct SkippedLdapEntry {
    /// Its distinguished name.
    pub dn: String,
    /// Why it was skipped.
    pub reason: String,
}

/// A user whom a sync disables.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct LdapSyncUser {
    /// The user's ID.
    pub id: Uuid,
    /// The username, or else the email address.
    pub login: String,
}

/// A group that loses members by a sync.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct LdapSyncGroup {
    /// The group's ID.
    pub id: Uuid,
    /// Its name.
    pub name: String,
    /// How many members it loses.
    pub members_removed: u64,
}

impl IdentityProviders {
    /// Starts a sync of an LDAP provider. It runs in the background: see [`IdentityProviders::get_sync`].
    pub fn start_sync(
        &self,
        provider: impl Display,
        options: LdapSyncOptions,
    ) -> Call<Answer<LdapSync>, Write> {
        self.0.write(Method::POST, self.one(provider).word("sync")).json(&options)
    }

    /// Shows the running or the last sync of an LDAP provider.
    pub fn get_sync(&self, provider: impl Display) -> Call<Answer<LdapSync>, Read> {
        self.0.get(self.one(provider).word("sync"))
    }
}
