//! Takes the newest rows of a cluster back to an earlier point of its history, offline.
//!
//! Each account is restored as in a running cluster, with the earlier rows as its backup. So no revoked secret comes back.
//!
//! | what | afterwards | why |
//! |---|---|---|
//! | rows of the cluster: operators, slugs, URL, SMTP server, feature level | the newest | they grant access, or hold secrets |
//! | an account that was created since | unchanged | it has no earlier state, and no restore erases an audit log |
//! | an account that was closed since | open, without API keys | see `reopening.rs` |
//! | a restore in steps, at either point | counts as finished | it was committed |
//! | a halted one in the newest rows | replaced | it waits for that |

use std::collections::BTreeMap;

use uuid::Uuid;

use super::report::compare;
use super::{Report, RestoreOptions, WholeRestore, drop_api_keys, merge_at_once, reopening, steps};
use crate::authority::Caller;
use crate::leader_work::{self, Work};
use crate::rows::overlay::{Changes, Overlay};
use crate::rows::{RestoreRule, Ungated, prefix_of_table, tables};
use crate::{AccountId, Context, Noun, Origin, Read, Rejection, RestoreId, Rows, Timestamp, account, level};

/// The point to which [`rewind`] goes back.
pub struct Rewind<'r> {
    /// All rows of the cluster at that point.
    pub earlier: &'r dyn Read,
    pub earlier_revision: u64,
    /// `None` for all accounts.
    pub account: Option<AccountId>,
    /// `providers` requires `account`. `keeps_api_keys` has no effect.
    pub options: RestoreOptions,
}

/// What has become of an account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rewound {
    Restored(Report),
    /// It was closed since. It is open again, without its API keys and client secrets.
    Reopened(Report),
    /// It was closed since, and is unchanged because of [`RestoreOptions::keeps_disabled`].
    KeptClosed,
    /// It was created since, and is unchanged.
    Newer,
    /// It cannot go back, and is unchanged.
    Rejected(Rejection),
}

/// Takes `rows` back, as a change at the log time `at` with this `revision`. The result omits accounts with nothing to take back.
///
/// # Errors
/// If the request does not fit the rows, or these are damaged. The caller must then discard `rows`.
pub fn rewind(
    rows: &mut dyn Rows,
    at: Timestamp,
    revision: u64,
    to: &Rewind<'_>,
) -> Result<BTreeMap<AccountId, Rewound>, Rejection> {
    let level = level::of(rows)?;
    to.check(level)?;
    let mut waiting = to.list_accounts(rows)?;

    let caller = Caller::System;
    let origin = Origin::default();
    let mut outcomes = BTreeMap::new();
    loop {
        let mut blocked = Vec::new();
        for &account in &waiting {
            let mut context = Context {
                rows,
                level,
                account,
                at,
                revision,
                caller: &caller,
                origin: &origin,
                address: None,
            };
            let outcome = match rewind_account(&mut context, to) {
                Ok(outcome) => outcome,
                Err(Rejection::Damaged) => return Err(Rejection::Damaged),
                Err(rejection) => Some(Rewound::Rejected(rejection)),
            };

            // A later account may release the address of the root user.
            if outcome == Some(Rewound::Rejected(Rejection::EmailTaken)) {
                blocked.push(account);
            }
            outcomes.extend(outcome.map(|outcome| (account, outcome)));
        }

        if blocked.len() == waiting.len() {
            return Ok(outcomes);
        }
        waiting = blocked;
    }
}

impl Rewind<'_> {
    fn check(&self, newest_level: u32) -> Result<(), Rejection> {
        if newest_level < level::GUARDS {
            return Err(Rejection::invalid(
                "to",
                "below feature level 7, going back would revive revoked passwords",
            ));
        }
        if newest_level < level::of(self.earlier)? {
            return Err(Rejection::invalid(
                "to",
                "the point has a higher feature level than the newest state",
            ));
        }
        // Accounts choose the same IDs.
        if self.account.is_none() && !self.options.providers.is_empty() {
            return Err(Rejection::invalid("providers", "name the account that they belong to"));
        }
        Ok(())
    }

    /// Accounts are closed, but never deleted. So the newest rows have all.
    fn list_accounts(&self, rows: &dyn Read) -> Result<Vec<AccountId>, Rejection> {
        let all = std::iter::successors(account::next(rows, None), |last| account::next(rows, Some(*last)));
        let mut accounts: Vec<_> = all.collect();
        // An account that is new to the cluster has no rows before the first step of its restore.
        accounts.extend(leader_work::accounts_with(rows, Work::Restore)?);
        accounts.sort_unstable();
        accounts.dedup();

        accounts.retain(|one| *one != AccountId::CLUSTER && self.account.is_none_or(|named| named == *one));
        if self.account.is_some() && accounts.is_empty() {
            return Err(Rejection::NotFound(Noun::Account));
        }
        Ok(accounts)
    }
}

fn rewind_account(context: &mut Context<'_>, to: &Rewind<'_>) -> Result<Option<Rewound>, Rejection> {
    let account = context.account;
    let halted = steps::halted_mode(context.rows, account)?;
    if halted.is_none() {
        let finished = finish_restore(context, context.rows, context.revision)?;
        finished.commit(context.rows);
    }

    // With a later revision, a revocation by that restore would hide those that followed it.
    let finished = finish_restore(context, to.earlier, to.earlier_revision)?;
    let earlier = Overlay { base: to.earlier, changes: &finished, revision: to.earlier_revision };

    if account::find(&Ungated(context.rows), account)?.is_none() {
        return Ok(None);
    }
    if account::find(&earlier, account)?.is_none() {
        return Ok(Some(Rewound::Newer));
    }

    let reopens = reopening::is_reopened(&Ungated(context.rows), &earlier, account, halted.as_ref())?;
    if reopens && to.options.keeps_disabled {
        return Ok(Some(Rewound::KeptClosed));
    }

    let Some(report) = merge_account(context, &earlier, to, reopens)? else { return Ok(None) };
    Ok(Some(if reopens { Rewound::Reopened(report) } else { Rewound::Restored(report) }))
}

/// What the remaining steps of the account's restore change in `base`.
fn finish_restore(context: &Context<'_>, base: &dyn Read, revision: u64) -> Result<Changes, Rejection> {
    let mut changes = Changes::default();
    let mut rows = Overlay { base, changes: &mut changes, revision };

    let mut context = Context { rows: &mut rows, level: level::of(base)?, revision, ..*context };
    while steps::merge_next(&mut context)? {}
    Ok(changes)
}

/// Changes no row unless it returns a report.
fn merge_account(
    context: &mut Context<'_>,
    earlier: &dyn Read,
    to: &Rewind<'_>,
    reopens: bool,
) -> Result<Option<Report>, Rejection> {
    let account = context.account;
    let before: &dyn Read = &*context.rows;
    let halted = steps::halted_mode(before, account)?;

    let mut changes = Changes::default();
    let mut after = Overlay { base: before, changes: &mut changes, revision: context.revision };
    tables::RESTORE_PROGRESS.delete(&mut after, account.as_bytes());
    tables::RESTORE_TERMS.delete(&mut after, account.as_bytes());

    let mut trial = Context { rows: &mut after, ..*context };
    let mode = merge_at_once(&mut trial, earlier, &to.options, halted.as_ref())?;
    if !mode.is_known {
        let why = "the account was replaced by that of another cluster, so its revocations are unknown";
        return Err(Rejection::invalid("to", why));
    }
    // Below level 8, the merge keeps them, as older nodes do.
    if reopens && !mode.drops_api_keys() {
        drop_api_keys(trial.rows, account)?;
    }

    let whole =
        WholeRestore { id: RestoreId::new(Uuid::nil()), parts: 0, rows: 0, backup: to.earlier_revision };
    steps::record(&mut trial, whole, &mode)?;

    if halted.is_none() && !changes_data(before, after.changes, account) {
        return Ok(None);
    }
    let report = compare(before, &after, earlier, account, context.at)?;
    changes.commit(context.rows);
    Ok(Some(report))
}

/// Whether the merge does more than every restore, which ends sessions and writes its record.
fn changes_data(before: &dyn Read, changes: &Changes, account: AccountId) -> bool {
    let restored = tables::OF_ACCOUNTS
        .iter()
        .filter(|table| matches!(table.restore, RestoreRule::FromBackup | RestoreRule::Merge));
    let tags = restored.map(|table| table.tag).filter(|tag| *tag != tables::SESSION.tag());

    tags.chain([tables::PROVIDER.tag()]).any(|tag| {
        let prefix = prefix_of_table(account, tag);
        changes.below(&prefix).any(|(key, value)| before.get(key).map(|row| row.value) != value)
    })
}
