//! Restores an account that is too large for one command, in steps.
//!
//! 1. The node that receives the backup stages its rows, in key order. The account is still available.
//! 2. [`RestoreCommand::Commit`] makes all checks that can reject the restore, and stores a [`Progress`] row. From now on, the
//!    restore cannot be abandoned, and the account can be neither read nor changed: see [`crate::rows::check_available`].
//! 3. The leader sends [`RestoreCommand::Continue`] until all rows are merged. The last step deletes the `Progress` row, and
//!    writes the same audit records as a restore in one command.
//! 4. Further steps delete the staged parts.

use std::ops::ControlFlow;

use serde::{Deserialize, Serialize};

use super::merge::{Cursor, Merge};
use super::staged::{Staged, part_key};
use super::{NewPart, WholeRestore, begun, complete, conclude, stage};
use crate::authority::{Me, system_only};
use crate::leader_work::{self, Work};
use crate::rows::{Ungated, tables};
use crate::rule::{Callers, Effect, RESTORE, Rule, Spec};
use crate::{AccountId, Action, Context, Origin, Rejection, Reply, Rows, audit, level, user};

/// The commands of a restore in steps. New variants go at the end: the log stores variants by their index.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RestoreCommand {
    /// Like [`Action::RestoreRows`], without a limit on rows or time.
    Stage(NewPart),
    /// Takes the place of [`Action::FinishRestore`].
    Commit { whole: WholeRestore, rows_per_step: u32 },
    /// The next step, if there is one.
    Continue,
}

/// The state of a committed restore.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Progress {
    pub(crate) whole: WholeRestore,
    /// The source of the upload, for the audit record.
    pub(crate) origin: Origin,
    pub(crate) rows_per_step: u32,
    /// Whether the cluster had the account.
    pub(crate) is_known: bool,
    pub(crate) next: Cursor,
}

const MAX_ROWS_PER_STEP: u32 = 100_000;
/// A part has up to 128 KiB, which are hashed for the digest when it is deleted.
const PARTS_PER_STEP: usize = 32;

impl Rule for RestoreCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::Stage(_) | Self::Commit { .. } | Self::Continue => {
                Spec::new(level::STEPPED_RESTORE, Callers::System).standalone(RESTORE).unaudited()
            }
        }
    }

    fn authorize(&self, _: &Me<'_>) -> Result<(), Rejection> {
        Err(system_only())
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(false)
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Stage(_) | Self::Commit { .. } | Self::Continue => vec![Effect::Restores],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Stage(part) => {
                let mut restore = begun(context, part.id)?;
                // An upload expires only if it stalls.
                restore.begun_at = context.at;
                stage(context, restore, part, u64::MAX)
            }
            Self::Commit { whole, rows_per_step } => commit(context, whole, *rows_per_step),
            Self::Continue => {
                Ok(Reply::Changed(merge_next(context)? || discard(context.rows, context.account)?))
            }
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        ("restore", String::new())
    }
}

fn commit(context: &mut Context<'_>, whole: &WholeRestore, rows_per_step: u32) -> Result<Reply, Rejection> {
    if !(1..=MAX_ROWS_PER_STEP).contains(&rows_per_step) {
        return Err(Rejection::invalid("rows_per_step", "1 to 100,000"));
    }
    complete(context, whole)?;
    let (account, at) = (context.account, context.at);
    let plan = Staged::read(context.rows, account, whole.parts, |backup| {
        Merge { now: context.rows, at, account, backup }.plan()
    })?;
    // Now, so that no other account takes the root user's email address meanwhile.
    plan.move_indexes(context.rows, account)?;
    let (whole, origin) = (whole.clone(), context.origin.clone());
    let progress = Progress { whole, origin, rows_per_step, is_known: plan.is_known, next: Cursor::FIRST };
    tables::RESTORE.delete(context.rows, account.as_bytes());
    tables::RESTORE_PROGRESS.put(context.rows, account.as_bytes(), &progress)?;
    leader_work::set(context.rows, account, Work::Restore, true)?;
    Ok(Reply::Done)
}

/// Merges the next rows of a committed restore. Returns whether there was one.
pub(super) fn merge_next(context: &mut Context<'_>) -> Result<bool, Rejection> {
    let (account, at) = (context.account, context.at);
    let Some(progress) = tables::RESTORE_PROGRESS.get(context.rows, account.as_bytes())? else {
        return Ok(false);
    };
    let mut progress = progress.value;
    let mut budget = progress.rows_per_step as usize;
    while budget > 0 {
        let page = Staged::read(context.rows, account, progress.whole.parts, |backup| {
            let merge = Merge { now: &Ungated(context.rows), at, account, backup };
            merge.page(progress.is_known, &progress.next, budget)
        })?;
        budget -= page.rows;
        let Some(next) = page.write(context.rows) else { return finish(context, progress).map(|()| true) };
        progress.next = next;
    }
    tables::RESTORE_PROGRESS.put(context.rows, account.as_bytes(), &progress)?;
    Ok(true)
}

fn finish(context: &mut Context<'_>, progress: Progress) -> Result<(), Rejection> {
    tables::RESTORE_PROGRESS.delete(context.rows, context.account.as_bytes());
    let context = &mut Context { rows: context.rows, origin: &progress.origin, ..*context };
    conclude(context, progress.is_known)?;
    let action = Action::FinishRestore(progress.whole);
    audit::append(context, &action, &Reply::Done)?;
    user::events::Touched::default().record(context, &action, &Reply::Done)
}

/// Deletes some parts that no restore needs any more. Returns whether there were any.
fn discard(rows: &mut dyn Rows, account: AccountId) -> Result<bool, Rejection> {
    // The next restore of the account may have begun, and has overwritten the first parts.
    let staged = tables::RESTORE.get(rows, account.as_bytes())?.map_or(0, |row| row.value.parts);
    let after = staged.checked_sub(1).map(|last| tables::RESTORE_PART.key(&part_key(account, last)));
    let mut keys = Vec::new();
    rows.scan(&tables::RESTORE_PART.key(account.as_bytes()), after.as_deref(), &mut |key, _| {
        keys.push(key.to_vec());
        if keys.len() < PARTS_PER_STEP { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    for key in &keys {
        // As history, they would stay in memory for an hour.
        rows.forget(key);
    }
    leader_work::set(rows, account, Work::Restore, keys.len() == PARTS_PER_STEP)?;
    Ok(!keys.is_empty())
}
