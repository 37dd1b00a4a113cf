//! Decides whether an object keeps the behavior of release 0.5.0, where release 0.6.0 has changed it without an opt-in.
//!
//! | object | behaves as in |
//! |---|---|
//! | any, below level 8 | 0.5.0, like the other nodes |
//! | any, at level 8 | 0.6.0, like the other nodes |
//! | written at [`level::EARLIER_DEFAULTS`] or later | what its `Switch` has stored |
//! | in an account that [0.6.0 has saved](SavedSwitches) in another cluster | 0.6.0, as it did there |
//! | in any other account from there | the safer one: the backup does not say when that cluster was upgraded |
//! | last changed before the cluster reached level 8 | 0.5.0 |
//! | last changed after that | 0.6.0 |
//! | new | 0.5.0 if the cluster [has skipped 0.6.0](has_earlier_defaults), otherwise 0.6.0 |
//!
//! # Why times, and not revisions
//! A restore gives rows new revisions, but keeps their times.
//!
//! # Why the upgrade marks no objects
//! That command would grow with the data. Instead, each write stores the switch before it moves the object's time.

#[cfg(test)]
mod tests;

use crate::restore::RestoredRow;
use crate::rows::{Table, TableTag, encode, is_row, tables};
use crate::{AccountId, Context, Read, Rejection, Rows, Timestamp, level};

/// A behavior of 0.5.0 that each object of one kind has, or has not.
pub(crate) struct Switch {
    table: Table<bool>,
    /// Whether that behavior is the safer one.
    is_safer: bool,
}

/// By client ID: dynamic clients get none of its scopes.
pub(crate) const WITHHOLDS_SCOPES: Switch = Switch { table: tables::WITHHOLDS_SCOPES, is_safer: true };
/// By provider UID: the sign-in form does not send its domains to it.
pub(crate) const UNROUTED_PROVIDER: Switch = Switch { table: tables::UNROUTED_PROVIDER, is_safer: false };
/// By provisioning ID: see [`crate::provisioning::allows_unchecked_creations`], which has a further condition.
pub(crate) const UNCHECKED_CREATIONS: Switch = Switch { table: tables::UNCHECKED_CREATIONS, is_safer: false };

/// The switches that a backup of 0.6.0 lacks, for a cluster that does not have the account.
///
/// Only clients need them: for the other objects, the safer behavior is that of 0.6.0 anyway.
#[derive(Debug)]
pub struct SavedSwitches(Option<Vec<RestoredRow>>);

/// The only level of release 0.6.0.
const LEVEL_OF_0_6: u32 = 8;

impl Switch {
    /// `updated_at` is the time in the object's own row.
    pub(crate) fn is_on(
        &self,
        rows: &dyn Read,
        account: AccountId,
        key: &[u8],
        updated_at: Timestamp,
    ) -> Result<bool, Rejection> {
        match self.table.get(rows, account, key)? {
            Some(row) => Ok(row.value),
            None => Ok(is_earlier(rows, account, updated_at)?.unwrap_or(self.is_safer)),
        }
    }

    /// Call this before the object gets a new `updated_at`, with the old one.
    pub(crate) fn keep(
        &self,
        context: &mut Context<'_>,
        key: &[u8],
        updated_at: Timestamp,
    ) -> Result<(), Rejection> {
        let is_on = self.is_on(context.rows, context.account, key, updated_at)?;
        self.set(context, key, is_on)
    }

    /// Does nothing below [`level::EARLIER_DEFAULTS`].
    pub(crate) fn set(&self, context: &mut Context<'_>, key: &[u8], is_on: bool) -> Result<(), Rejection> {
        if context.level < level::EARLIER_DEFAULTS {
            return Ok(());
        }
        self.table.set(context.rows, context.account, key, Some(&is_on))
    }

    pub(crate) fn forget(&self, context: &mut Context<'_>, key: &[u8]) -> Result<(), Rejection> {
        self.table.set(context.rows, context.account, key, None)
    }
}

impl SavedSwitches {
    /// `release` has saved the backup, and `level` is that of the cluster that restores it.
    pub fn new(release: &str, level: u32) -> Self {
        Self((release == "0.6.0" && level >= level::EARLIER_DEFAULTS).then(Vec::new))
    }

    /// Call this for each row of the account, in key order.
    pub fn note(&mut self, row: &RestoredRow) -> Result<(), Rejection> {
        let Some(switches) = &mut self.0 else { return Ok(()) };
        match TableTag::split(&row.key) {
            Some((tag, id)) if tag == tables::OPENID_CLIENT.tag() => {
                switches.push(RestoredRow {
                    key: tables::WITHHOLDS_SCOPES.tag().path(&[id]),
                    value: encode(&false)?,
                });
            }
            // A build between two releases has the version of the earlier one.
            Some(_) | None if !is_row(&row.key, &row.value, LEVEL_OF_0_6) => self.0 = None,
            Some(_) | None => {}
        }
        Ok(())
    }

    /// In key order, after all rows of the backup.
    pub fn into_rows(self) -> Vec<RestoredRow> {
        self.0.unwrap_or_default()
    }
}

/// Whether the cluster has run 0.5.0 or an earlier release, and never 0.6.0. Its programs then expect the defaults of 0.5.0.
pub fn has_earlier_defaults(rows: &dyn Read) -> Result<bool, Rejection> {
    Ok(level::of(rows)? < LEVEL_OF_0_6 || tables::HAS_EARLIER_DEFAULTS.revision(rows, &[]).is_some())
}

/// Whether an export must state a switch, because some cluster would give a new object the other value. `is_on` is the behavior of
/// 0.5.0. Never during an upgrade, when a file with the switch could not be applied.
pub fn must_export_switch(rows: &dyn Read, is_on: bool) -> Result<bool, Rejection> {
    Ok(level::of(rows)? >= level::EARLIER_DEFAULTS && (is_on || has_earlier_defaults(rows)?))
}

/// Whether what was configured at that time behaves as in 0.5.0. `None` if that cannot be told.
pub(crate) fn is_earlier(
    rows: &dyn Read,
    account: AccountId,
    at: Timestamp,
) -> Result<Option<bool>, Rejection> {
    if level::of(rows)? == LEVEL_OF_0_6 {
        return Ok(Some(false));
    }
    if tables::ARRIVED_AT.has(rows, account, &[]) {
        return Ok(None);
    }

    // The cluster began to track names when it reached that level.
    let upgraded = tables::NAMES_TRACKED_SINCE.get(rows, &[])?;
    Ok(Some(has_earlier_defaults(rows)? || upgraded.is_some_and(|row| at < row.value)))
}

/// When the account was last restored into a cluster that did not have it.
pub(crate) fn find_arrival(rows: &dyn Read, account: AccountId) -> Result<Option<Timestamp>, Rejection> {
    Ok(tables::ARRIVED_AT.get(rows, account, &[])?.map(|row| row.value))
}

/// Call this when the level rises.
pub(crate) fn note_upgrade(rows: &mut dyn Rows, from: u32, to: u32) -> Result<(), Rejection> {
    // A new cluster rises from the first level, which had none of these features.
    if level::FIRST < from && from < LEVEL_OF_0_6 && LEVEL_OF_0_6 < to {
        tables::HAS_EARLIER_DEFAULTS.put(rows, &[], &())?;
    }
    Ok(())
}

/// Call this after the restore of an account that the cluster did not have.
pub(crate) fn note_arrival(context: &mut Context<'_>) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let is_affected = tables::OPENID_CLIENT.count(rows, account, &[], 1) > 0
        || tables::PROVIDER.count(rows, account, &[], 1) > 0
        || tables::ACCESS_POLICY.count(rows, account, &[], 1) > 0;
    if !is_affected || context.level < level::EARLIER_DEFAULTS {
        return Ok(());
    }
    tables::ARRIVED_AT.put(context.rows, account, &[], &context.at)
}
