//! The row guard that begins, resets and completes offboardings, whoever has changed the user or the link.

use std::collections::BTreeSet;

use super::assumed::{AssumedUse, Candidates};
use super::links::{self, LinkChange};
use super::record::{self, Offboarding};
use super::{remote_accounts, uses};
use crate::guard::{Change, Diff};
use crate::rows::tables;
use crate::{Context, Rejection, UserId};

/// What a command means for offboardings.
pub(crate) struct StatusChanges {
    /// Users who were active before the command, and are not now.
    leavers: Vec<(UserId, Vec<AssumedUse>)>,
    links: Vec<LinkChange>,
    /// All users whose rows must be reconciled.
    users: BTreeSet<UserId>,
}

impl StatusChanges {
    pub(crate) fn of(diff: &Diff<'_>) -> Result<Self, Rejection> {
        let links = links::list_changes(diff)?;
        let mut users: BTreeSet<_> = links.iter().map(|link| link.user).collect();
        for change in diff.of(&tables::USER_OFFBOARDING)? {
            users.insert(record::parse_user(&change.key)?);
        }

        let mut candidates = Candidates::default();
        let mut leavers = Vec::new();
        for Change { before, after, .. } in diff.of(&tables::USER)? {
            let (Some(before), Some(after)) = (before, after) else { continue };
            if before.is_active() == after.is_active() || after.is_root {
                continue;
            }

            users.insert(after.id);
            if before.is_active() {
                // The same command may have removed the user's groups and roles.
                leavers.push((after.id, candidates.select_for(&diff.before(), diff.account, &before)?));
            }
        }
        Ok(Self { leavers, links, users })
    }

    /// It must follow all that queues logout tokens.
    pub(crate) fn store(self, context: &mut Context<'_>) -> Result<(), Rejection> {
        for link in &self.links {
            remote_accounts::note_link(context, link)?;
            uses::change(context, link.user, &link.client, |used| used.remote = Some(link.remote))?;
        }
        for (user, assumed) in self.leavers {
            let offboarding = Offboarding::new(context.rows, context.account, user, context.at, assumed)?;
            record::save(context, user, &offboarding)?;
        }
        record::reconcile(context, &self.users).map(drop)
    }
}
