//! Restores an account that is too large for one command, in steps.
//!
//! 1. The node that receives the backup stages its rows, in key order. The account is still available.
//! 2. [`RestoreCommand::Commit`] makes all checks that can reject the restore, and stores a [`Progress`] row. From now on, the
//!    restore cannot be abandoned, and the account can be neither read nor changed: see [`crate::rows::check_available`].
//! 3. The leader sends [`RestoreCommand::Continue`] until all rows are merged. The last step deletes the `Progress` row, and
//!    writes the same audit records as a restore in one command.
//! 4. Further steps delete the staged parts.
//!
//! If a step fails, [`RestoreCommand::Replace`] halts the restore and begins another one. The account stays unavailable, and the
//! new restore merges its backup into the half-merged rows, from the first table on.
//!
//! Until the last step, the key file of every node must keep the backup's keys, and reloads of that file are rejected.
//! Webhooks, logout tokens and scheduled deletions of the account wait. If it is `default`, operators cannot use the
//! console, but commands on a node still work.

use std::ops::ControlFlow;

use serde::{Deserialize, Serialize};

use super::changed_rights::ChangedRights;
use super::merge::{Cursor, Merge, Mode};
use super::staged::{Staged, part_key};
use super::terms::{RestoreOptions, Terms};
use super::{NewPart, WholeRestore, begin, begun, complete, conclude, finish_with, review_page, stage};
use crate::access_review::kept_out;
use crate::authority::{Me, system_only};
use crate::leader_work::{self, Work};
use crate::rows::{TableTag, Ungated, added, check_available, tables};
use crate::rule::{Callers, Effect, RESTORE, Rule, Spec};
use crate::{
    AccountId, Action, Context, Origin, Read, Rejection, Reply, RestoreId, Rows, audit, level, user,
};

/// The commands of a restore in steps. New variants go at the end: the log stores variants by their index.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RestoreCommand {
    /// Like [`Action::RestoreRows`], without a limit on rows or time.
    Stage(NewPart),
    /// Takes the place of [`Action::FinishRestore`].
    Commit { whole: WholeRestore, rows_per_step: u32 },
    /// The next step, if there is one.
    Continue,
    /// [`Action::FinishRestore`] with options; with `rows_per_step`, [`RestoreCommand::Commit`].
    Complete { whole: WholeRestore, options: RestoreOptions, rows_per_step: Option<u32> },
    /// Like [`Action::BeginRestore`], and halts a committed restore.
    Replace { id: RestoreId },
    /// [`RestoreCommand::Complete`] with [`RestoreOptions::keeps_api_keys`].
    CompleteWithApiKeys { whole: WholeRestore, options: RestoreOptions, rows_per_step: Option<u32> },
}

impl RestoreCommand {
    /// The command that completes a restore with these options.
    pub fn complete(whole: WholeRestore, options: RestoreOptions, rows_per_step: Option<u32>) -> Self {
        if options.keeps_api_keys {
            Self::CompleteWithApiKeys { whole, options, rows_per_step }
        } else {
            Self::Complete { whole, options, rows_per_step }
        }
    }
}

/// A committed restore.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Running {
    pub id: RestoreId,
    /// Whether it waits for the restore that replaces it.
    pub is_halted: bool,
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
    /// An empty list is not stored, so that older nodes write the same bytes.
    #[serde(deserialize_with = "added", skip_serializing_if = "ChangedRights::is_empty")]
    pub(crate) rights: ChangedRights,
}

/// In a [`Cursor`], in place of a table: all rows are merged, and the users are being reviewed.
const REVIEW: TableTag = TableTag::END;

const MAX_ROWS_PER_STEP: u32 = 100_000;
/// A part has up to 128 KiB, which are hashed for the digest when it is deleted.
const PARTS_PER_STEP: usize = 32;

impl Rule for RestoreCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::Stage(_) | Self::Commit { .. } | Self::Continue => {
                Spec::new(level::STEPPED_RESTORE, Callers::System).standalone(RESTORE).unaudited()
            }
            Self::CompleteWithApiKeys { .. } => {
                Spec::new(level::RESTORED_API_KEYS, Callers::System).standalone(RESTORE).unaudited()
            }
            Self::Complete { .. } | Self::Replace { .. } => {
                Spec::new(level::GUARDS, Callers::System).standalone(RESTORE).unaudited()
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
            Self::Stage(_)
            | Self::Commit { .. }
            | Self::Continue
            | Self::Complete { .. }
            | Self::CompleteWithApiKeys { .. }
            | Self::Replace { .. } => vec![Effect::Restores],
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
            Self::Commit { whole, rows_per_step } => {
                commit(context, whole, *rows_per_step, &RestoreOptions::default())
            }
            Self::Complete { whole, options, rows_per_step }
            | Self::CompleteWithApiKeys { whole, options, rows_per_step } => {
                let keeps_api_keys = matches!(self, Self::CompleteWithApiKeys { .. });
                let options = RestoreOptions { keeps_api_keys, ..options.clone() };
                if let Some(rows) = rows_per_step {
                    return commit(context, whole, *rows, &options);
                }

                check_available(context.rows, context.account)?;
                let mode = finish_with(context, whole, &options)?;
                record(context, whole.clone(), &mode).map(|()| Reply::Done)
            }
            Self::Replace { id } => replace(context, *id),
            Self::Continue => {
                Ok(Reply::Changed(merge_next(context)? || discard(context.rows, context.account)?))
            }
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        ("restore", String::new())
    }
}

/// The restore that makes the account unavailable, if there is one.
///
/// # Errors
/// [`Rejection::Damaged`] if a row cannot be read.
pub fn find_running(rows: &dyn Read, account: AccountId) -> Result<Option<Running>, Rejection> {
    let Some(progress) = tables::RESTORE_PROGRESS.get(rows, account.as_bytes())? else { return Ok(None) };
    Ok(Some(Running { id: progress.value.whole.id, is_halted: halted_mode(rows, account)?.is_some() }))
}

/// Whether the action may run while its account is unavailable.
pub(crate) fn passes_gate(rows: &dyn Read, account: AccountId, action: &Action) -> Result<bool, Rejection> {
    let Action::Restore(command) = action else { return Ok(false) };
    Ok(match command {
        RestoreCommand::Continue | RestoreCommand::Replace { .. } => true,
        RestoreCommand::Stage(_)
        | RestoreCommand::Commit { .. }
        | RestoreCommand::Complete { .. }
        | RestoreCommand::CompleteWithApiKeys { .. } => halted_mode(rows, account)?.is_some(),
    })
}

/// The mode of a restore that waits for its replacement.
pub(super) fn halted_mode(rows: &dyn Read, account: AccountId) -> Result<Option<Mode>, Rejection> {
    let Some(progress) = tables::RESTORE_PROGRESS.get(rows, account.as_bytes())? else { return Ok(None) };
    let terms = terms_of(rows, account)?.filter(|terms| terms.is_halted);
    Ok(terms.map(|terms| Mode { is_known: progress.value.is_known, terms: Some(terms) }))
}

fn terms_of(rows: &dyn Read, account: AccountId) -> Result<Option<Terms>, Rejection> {
    Ok(tables::RESTORE_TERMS.get(rows, account.as_bytes())?.map(|row| row.value))
}

/// The new parts overwrite those of the committed restore, so that one must not continue.
fn replace(context: &mut Context<'_>, id: RestoreId) -> Result<Reply, Rejection> {
    let account = context.account;
    if check_available(context.rows, account).is_err() {
        let terms = Terms { is_halted: true, ..terms_of(context.rows, account)?.unwrap_or_default() };
        tables::RESTORE_TERMS.put(context.rows, account.as_bytes(), &terms)?;
    }
    begin(context, id)
}

fn commit(
    context: &mut Context<'_>,
    whole: &WholeRestore,
    rows_per_step: u32,
    options: &RestoreOptions,
) -> Result<Reply, Rejection> {
    if !(1..=MAX_ROWS_PER_STEP).contains(&rows_per_step) {
        return Err(Rejection::invalid("rows_per_step", "1 to 100,000"));
    }
    complete(context, whole)?;
    let (account, at) = (context.account, context.at);
    let replaced = halted_mode(context.rows, account)?;
    let plan = Staged::read(context.rows, account, whole.parts, |backup| {
        Merge { now: &Ungated(context.rows), at, account, backup }.plan(options, replaced.as_ref())
    })?;
    audit::retention::pin(context)?;
    // Now, so that no other account takes the root user's email address meanwhile.
    plan.prepare(context.rows, account)?;

    if let Some(terms) = &plan.mode.terms {
        tables::RESTORE_TERMS.put(context.rows, account.as_bytes(), terms)?;
    }
    // A halted restore has changed rights too.
    let halted = tables::RESTORE_PROGRESS.get(context.rows, account.as_bytes())?;
    let rights = halted.map_or_default(|row| row.value.rights);
    let (whole, origin) = (whole.clone(), context.origin.clone());
    let progress =
        Progress { whole, origin, rows_per_step, is_known: plan.mode.is_known, next: Cursor::FIRST, rights };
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
    let mode = Mode { is_known: progress.is_known, terms: terms_of(context.rows, account)? };
    if mode.terms.as_ref().is_some_and(|terms| terms.is_halted) {
        return Err(Rejection::Misplaced("the restore has failed, and waits for a new one".to_owned()));
    }

    if progress.next.table == REVIEW {
        let after = progress.next.after.take();
        return finish(context, progress, &mode, after.as_deref()).map(|()| true);
    }

    let mut budget = progress.rows_per_step as usize;
    while budget > 0 {
        let page = Staged::read(context.rows, account, progress.whole.parts, |backup| {
            let merge = Merge { now: &Ungated(context.rows), at, account, backup };
            merge.page(&mode, &progress.next, budget)
        })?;
        budget -= page.rows;
        let Some(next) = page.write(context.rows, &mut progress.rights) else {
            return finish(context, progress, &mode, None).map(|()| true);
        };
        progress.next = next;
    }
    tables::RESTORE_PROGRESS.put(context.rows, account.as_bytes(), &progress)?;
    Ok(true)
}

/// Reviews the users that follow `after`, and ends the restore if they were the last.
fn finish(
    context: &mut Context<'_>,
    mut progress: Progress,
    mode: &Mode,
    after: Option<&[u8]>,
) -> Result<(), Rejection> {
    let account = context.account;
    let origin = progress.origin.clone();
    let context = &mut Context { rows: context.rows, origin: &origin, ..*context };

    // The rules read only an available account. Nobody else sees it before the command ends.
    tables::RESTORE_PROGRESS.delete(context.rows, account.as_bytes());
    if after.is_none() {
        let spared = Staged::read(context.rows, account, progress.whole.parts, |backup| {
            kept_out::spare_last_administrator(context.rows, backup, account)
        })?;
        progress.rights.add_pending(context.rows, account, &spared)?;
        spared.commit(context.rows);
    }

    if let Some(last) = review_page(context, mode, after)? {
        let next = Cursor { table: REVIEW, after: Some(last) };
        return tables::RESTORE_PROGRESS.put(
            context.rows,
            account.as_bytes(),
            &Progress { next, ..progress },
        );
    }

    if mode.terms.is_some() {
        tables::RESTORE_TERMS.delete(context.rows, account.as_bytes());
    }
    conclude(context, mode, &progress.rights)?;
    record(context, progress.whole, mode)
}

/// Writes the audit records of [`Action::FinishRestore`], with the options.
pub(super) fn record(context: &mut Context<'_>, whole: WholeRestore, mode: &Mode) -> Result<(), Rejection> {
    let action = Action::FinishRestore(whole);
    let detail = mode.terms.as_ref().map_or_default(Terms::describe);

    if detail.is_empty() {
        audit::append(context, &action, &Reply::Done)?;
    } else {
        let (name, target) = audit::described(&action, &Reply::Done);
        audit::append_beside(context, name, target, &detail)?;
    }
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
