//! Stores the rejection of credentials that a change has made invalid, and queues the logout tokens for them.
//!
//! [`Basis`](crate::credential::Basis) rejects such a credential at once. But it would be valid again if the change were undone,
//! and the application would keep its own session.
//!
//! # Who is reviewed, and when
//! A command that takes something from a few principals reviews them itself. Any other loss starts a [`Sweep`] over the account:
//! the command handles the first page, and the leader the rest. The review follows the whole command, so a transaction can move
//! a user from one admitted group to another.
//!
//! # Why a sweep holds back other changes
//! A session that the sweep has not reached must not become valid again. So a principal who gains something is reviewed by the
//! rules before the gain, and a change that may admit many is rejected until the sweep has finished. Losses never wait.

mod impact;
mod lapsed;
mod listed;
mod policies;

pub(crate) use listed::ListedReview;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::guard::Diff;
use crate::leader_work::{self, Work};
use crate::organization::lifecycle::review_sessions;
use crate::rows::tables;
use crate::{AccountId, Context, GroupId, Principal, Read, Rejection, Reply, Timestamp, level};
use impact::Impact;
use lapsed::{Lapsed, Search};

/// The position of a sweep: the table, and the last key that was handled. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Sweep {
    /// Logout targets come first, so that an ended session queues no second token.
    Targets(Option<Vec<u8>>),
    Sessions(Option<Vec<u8>>),
    AppPasswords(Option<Vec<u8>>),
}

/// The principals whom a command may affect.
#[derive(Default)]
struct Affected {
    principals: Vec<Principal>,
    /// Whether there may be others.
    is_wide: bool,
}

/// What must be stored after a command.
#[derive(Default)]
pub(crate) struct Review {
    /// By the rules before the command, and by those after it.
    lapsed: [Lapsed; 2],
    needs_sweep: bool,
    organizations: BTreeSet<GroupId>,
}

/// A command reads this many rows for the principals who have lost something. A sweep does the rest.
const MAX_ROWS: usize = 10_000;

impl Review {
    /// Rejects a gain that must wait for a sweep.
    pub(crate) fn of(diff: &Diff<'_>, now: Timestamp) -> Result<Self, Rejection> {
        let is_sweeping = is_sweeping(diff.after, diff.account);
        let Impact { losses, gains, organizations } = Impact::of(diff, is_sweeping)?;
        if !losses.is_any() && !gains.is_any() {
            return Ok(Self { organizations, ..Self::default() });
        }

        let before = diff.before();
        let mut earlier = Search::new(&before, diff.account, now)?;
        if gains.is_wide || !earlier.read_principals(&gains.principals, usize::MAX)? {
            return Err(Rejection::RevocationPending);
        }

        let mut current = Search::new(diff.after, diff.account, now)?;
        let is_complete = current.read_principals(&losses.principals, MAX_ROWS)?;
        let needs_sweep = losses.is_wide || !is_complete;
        Ok(Self { lapsed: [earlier.finish(), current.finish()], needs_sweep, organizations })
    }

    pub(crate) fn store(self, context: &mut Context<'_>) -> Result<(), Rejection> {
        for lapsed in self.lapsed {
            lapsed.store(context)?;
        }
        for id in self.organizations {
            review_sessions(context, id)?;
        }
        if self.needs_sweep { advance(context, Sweep::Targets(None)) } else { Ok(()) }
    }
}

impl Affected {
    fn is_any(&self) -> bool {
        self.is_wide || !self.principals.is_empty()
    }
}

/// Stores the rejection of one principal's credentials, for work that runs no guards.
pub(crate) fn review_principal(context: &mut Context<'_>, principal: &Principal) -> Result<(), Rejection> {
    let mut search = Search::new(context.rows, context.account, context.at)?;
    let is_complete = search.read_principal(principal)?;

    search.finish().store(context)?;
    if is_complete { Ok(()) } else { advance(context, Sweep::Targets(None)) }
}

fn has_rules(rows: &dyn Read, account: AccountId) -> bool {
    tables::CLIENT_ACCESS.count(rows, account, &[], 1) > 0
}

fn is_sweeping(rows: &dyn Read, account: AccountId) -> bool {
    tables::REVOCATION_SWEEP.has(rows, account, &[])
}

/// Handles the next page of the account's sweep.
pub(super) fn resume(context: &mut Context<'_>) -> Result<Reply, Rejection> {
    let Some(row) = tables::REVOCATION_SWEEP.get(context.rows, context.account, &[])? else {
        leader_work::set(context.rows, context.account, Work::Revocations, false)?;
        return Ok(Reply::Changed(false));
    };
    advance(context, row.value)?;
    Ok(Reply::Changed(true))
}

/// Handles one page, and the first page of the next table if it was the last. Stores the sweep only if there is more to do.
fn advance(context: &mut Context<'_>, sweep: Sweep) -> Result<(), Rejection> {
    let mut search = Search::new(context.rows, context.account, context.at)?;
    let (rest, following) = match sweep {
        Sweep::Targets(after) => {
            let last = search.read_targets(&[], after.as_deref())?;
            (last.map(|last| Sweep::Targets(Some(last))), Some(Sweep::Sessions(None)))
        }
        Sweep::Sessions(after) => {
            let last = search.read_sessions(&[], after.as_deref())?;
            let following = (context.level >= level::GUARDS).then_some(Sweep::AppPasswords(None));
            (last.map(|last| Sweep::Sessions(Some(last))), following)
        }
        Sweep::AppPasswords(after) => {
            let last = search.read_app_passwords(after.as_deref())?;
            (last.map(|last| Sweep::AppPasswords(Some(last))), None)
        }
    };
    search.finish().store(context)?;

    if let (None, Some(following)) = (&rest, following) {
        return advance(context, following);
    }
    tables::REVOCATION_SWEEP.set(context.rows, context.account, &[], rest.as_ref())?;
    leader_work::set(context.rows, context.account, Work::Revocations, rest.is_some())
}

/// Who may have lost access between two states, and who may have gained some: `nobody`, `some` or `many`.
#[cfg(test)]
pub(crate) fn describe_impact(
    states: [&crate::testing::MemoryRows; 2],
    account: AccountId,
) -> [&'static str; 2] {
    let impact = crate::guard::compare(states, account, |diff| Impact::of(diff, true)).unwrap();

    [impact.losses, impact.gains].map(|affected| match (affected.is_wide, affected.is_any()) {
        (true, _) => "many",
        (false, true) => "some",
        (false, false) => "nobody",
    })
}
