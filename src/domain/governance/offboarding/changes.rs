//! The row guard that begins, resets and completes offboardings, whoever has changed the user or the link.

use std::collections::{BTreeMap, BTreeSet};

use super::allowed::{self, DirectGrant, Rules};
use super::assumed::{AssumedUse, Candidates};
use super::links::{self, LinkChange};
use super::notes::{self, OffboardingNotes};
use super::record::{self, Offboarding};
use super::{logins, remote_accounts};
use crate::guard::{Change, Diff};
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::{Context, Rejection, Timestamp, UserId, level};

/// What a command means for offboardings.
pub(crate) struct StatusChanges {
    leavers: Vec<Leaver>,
    losses: BTreeMap<UserId, Vec<DirectGrant>>,
    links: Vec<LinkChange>,
    /// All users whose rows must be reconciled.
    users: BTreeSet<UserId>,
}

/// A user who was active before the command, and is not now.
struct Leaver {
    user: UserId,
    assumed: Vec<AssumedUse>,
    allowed: Option<BTreeSet<ClientId>>,
}

impl StatusChanges {
    pub(crate) fn of(diff: &Diff<'_>, level: u32, now: Timestamp) -> Result<Self, Rejection> {
        let links = links::list_changes(diff, level)?;
        let mut users: BTreeSet<_> = links.iter().map(|link| link.user).collect();
        for change in diff.of(&tables::USER_OFFBOARDING)? {
            users.insert(record::parse_user(&change.key)?);
        }

        let has_notes = level >= level::EVIDENCE;
        let losses = if has_notes { allowed::find_losses(diff)? } else { BTreeMap::new() };

        let mut rules = Rules::default();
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
                let rows = diff.before();
                let assumed = candidates.select_for(&rows, diff.account, &before)?;
                let allowed =
                    has_notes.then(|| rules.select_for(&rows, diff.account, after.id, now)).transpose()?;
                leavers.push(Leaver { user: after.id, assumed, allowed });
            }
        }
        Ok(Self { leavers, losses, links, users })
    }

    /// It must follow all that queues logout tokens.
    pub(crate) fn store(self, context: &mut Context<'_>) -> Result<(), Rejection> {
        for link in &self.links {
            remote_accounts::note_link(context, link)?;
        }
        for (user, grants) in self.losses {
            allowed::note_losses(context, user, grants)?;
        }
        for Leaver { user, assumed, allowed } in self.leavers {
            notes::edit(context, user, |notes| *notes = OffboardingNotes { lost: Vec::new(), allowed })?;
            // A restore may have enabled the user, and left an earlier offboarding.
            logins::erase_all(context, user)?;

            let offboarding = Offboarding::new(context.rows, context.account, user, context.at, assumed)?;
            record::save(context, user, &offboarding)?;
        }
        record::reconcile(context, &self.users).map(drop)
    }
}
