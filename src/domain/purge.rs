//! Deletes, in the background, rows that are too many for one command. All accounts wait while a command is applied.
//!
//! The command that makes the rows obsolete has its whole effect at once. Then the leader sends [`PurgeCommand::Continue`], which
//! deletes one page. The position is a row, so a new leader goes on from there.
//!
//! | obsolete rows | why they no longer count | entry point |
//! |---|---|---|
//! | members and bindings of a group or role | [`void`](crate::rows::void) hides them from every reader | [`hide_if_large`] |
//! | others | their readers ask for the owner first, see [`Purge`] | [`begin`] |

mod grants;

use serde::{Deserialize, Serialize};

use crate::authority::{Me, system_only};
use crate::leader_work::{self, Work};
use crate::rows::{encode, tables};
use crate::rule::{Callers, Effect, Rule, Spec, UNAUDITED};
use crate::{AccountId, Context, Read, Rejection, Reply, level};
pub(crate) use grants::{hide, hide_if_large};

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PurgeCommand {
    /// Deletes the next page of the account.
    Continue,
}

/// Rows that no reader counts any more. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Purge {}

/// A purge that has begun.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Task {
    pub(crate) purge: Purge,
    /// The last key that was handled.
    pub(crate) after: Vec<u8>,
}

/// The most objects, each of a few rows, that one command deletes. That takes about 10 ms.
const PAGE: usize = 500;

impl Purge {
    /// Handles at most [`page_size`] objects that follow `after`. Returns the last key if there may be more.
    ///
    /// A restore keeps the task, and may bring the owner of the rows back.
    fn delete_page(&self, _: &mut Context<'_>, _after: Option<&[u8]>) -> Result<Option<Vec<u8>>, Rejection> {
        match *self {}
    }
}

impl Rule for PurgeCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::Continue => Spec::new(level::PURGES, Callers::System).standalone(UNAUDITED).unaudited(),
        }
    }

    fn authorize(&self, _: &Me<'_>) -> Result<(), Rejection> {
        Err(system_only())
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(false)
    }

    /// The guards ran with the command that made the rows obsolete.
    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Continue => vec![Effect::RunsOwnGuards],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Continue => resume(context).map(Reply::Changed),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        ("", String::new())
    }
}

/// Whether the account has obsolete rows.
pub fn is_pending(rows: &dyn Read, account: AccountId) -> bool {
    tables::VOID.count(rows, account, &[], 1) + tables::PURGE.count(rows, account, &[], 1) > 0
}

/// Deletes the first page now, and leaves the rest to the leader. Needs [`level::PURGES`].
pub(crate) fn begin(context: &mut Context<'_>, purge: Purge) -> Result<(), Rejection> {
    advance(context, purge, None)?;
    note_work(context)
}

/// Tells the leader whether the account has obsolete rows.
pub(crate) fn note_work(context: &mut Context<'_>) -> Result<(), Rejection> {
    let is_pending = is_pending(context.rows, context.account);
    leader_work::set(context.rows, context.account, Work::Purges, is_pending)
}

/// The most objects that one command deletes.
pub(crate) fn page_size() -> usize {
    scale(PAGE)
}

/// The limit itself, unless a test has lowered all limits with [`lower_limits`].
pub(crate) fn scale(limit: usize) -> usize {
    #[cfg(test)]
    let limit = limit.min(LOWERED.get());
    limit
}

#[cfg(test)]
thread_local! {
    static LOWERED: std::cell::Cell<usize> = const { std::cell::Cell::new(usize::MAX) };
}

/// Lets a few rows count as many, in this thread.
#[cfg(test)]
pub(crate) fn lower_limits(to: usize) {
    LOWERED.set(to);
}

/// Returns whether there was anything to do.
fn resume(context: &mut Context<'_>) -> Result<bool, Rejection> {
    let is_changed = grants::delete_page(context)? || resume_task(context)?;
    note_work(context)?;
    Ok(is_changed)
}

fn resume_task(context: &mut Context<'_>) -> Result<bool, Rejection> {
    let Some((_, row)) = tables::PURGE.scan(context.rows, context.account, &[], None, 1)?.pop() else {
        return Ok(false);
    };
    advance(context, row.value.purge, Some(&row.value.after))?;
    Ok(true)
}

fn advance(context: &mut Context<'_>, purge: Purge, after: Option<&[u8]>) -> Result<(), Rejection> {
    let key = encode(&purge)?;
    let rest = purge.delete_page(context, after)?.map(|after| Task { purge, after });
    tables::PURGE.set(context.rows, context.account, &key, rest.as_ref())
}
