//! Records the roles, memberships, bindings and MFA factors that the restore of an account gives and removes.
//!
//! The audit log is unavailable while the rows are merged, so the changes wait for the last step. That step must not grow with
//! the account, so their number is limited.

use serde::{Deserialize, Serialize};

use super::merge::Mode;
use crate::audit::changes::BY_RESTORE;
use crate::audit::rights::RightChange;
use crate::rows::overlay::Changes;
use crate::rows::{prefix_of, split_key_of};
use crate::{AccountId, Context, Read, Rejection, audit, level};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ChangedRights(Vec<RightChange>);

/// The most gains, and the most losses, of one table. So many new members do not displace a new administrator.
pub(crate) const MAX_OF_KIND: usize = 200;

impl ChangedRights {
    /// Whether a restore in this mode records its changes. A log that comes with the backup has them already.
    pub(super) fn are_recorded(rows: &dyn Read, mode: &Mode) -> Result<bool, Rejection> {
        Ok((mode.is_known || mode.is_foreign()) && level::of(rows)? >= level::RIGHT_RECORDS)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn add(&mut self, change: RightChange) {
        let is_alike =
            |known: &&RightChange| (known.table, known.is_gained) == (change.table, change.is_gained);
        if self.0.iter().filter(is_alike).count() < MAX_OF_KIND && !self.0.contains(&change) {
            self.0.push(change);
        }
    }

    /// Adds what `changes` will do to `rows`.
    pub(super) fn add_pending(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        changes: &Changes,
    ) -> Result<(), Rejection> {
        if level::of(rows)? < level::RIGHT_RECORDS {
            return Ok(());
        }

        for (key, after) in changes.below(&prefix_of(account)) {
            let row = split_key_of(account, key).ok_or(Rejection::Damaged)?;
            if let Some(change) = RightChange::of_row(row, rows.get(key).map(|row| row.value), after)? {
                self.add(change);
            }
        }
        Ok(())
    }

    /// Call it last: the reviews of a restore undo some changes of its merge.
    pub(super) fn record(&self, context: &mut Context<'_>) -> Result<(), Rejection> {
        for change in &self.0 {
            if change.is_in_effect(context.rows, context.account)?
                && let Some(record) = change.describe(context.rows, context.account)?
            {
                let detail = record.detail(BY_RESTORE);
                audit::append_beside(context, record.action, record.target, detail)?;
            }
        }
        Ok(())
    }
}
