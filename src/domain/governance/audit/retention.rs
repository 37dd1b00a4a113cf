//! Decides which retention is in force. Whatever deletes evidence asks here, and not in the settings.
//!
//! A shorter one applies only after a holder of `*` has confirmed it, and 7 days after it was announced to the administrators.
//! Otherwise an intruder could erase the record of the intrusion. The settings have it at once, so that programs read back what
//! they have written.

use serde::{Deserialize, Serialize};

use crate::authority::{Caller, Me, permission};
use crate::mail::administrators;
use crate::mail::outbox::Notice;
use crate::rows::{check_available, tables};
use crate::settings::{self, Retention};
use crate::{AccountId, Context, Lifetime, Read, Rejection, Reply, Timestamp, account, level};

/// A shorter retention that was requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetentionChange {
    /// What applies until then. It is nowhere shorter than `requested`.
    pub in_force: Retention,
    pub requested: Retention,
    pub announced_at: Timestamp,
    pub is_confirmed: bool,
}

/// The time between the announcement and the first deletion.
pub const DELAY: Lifetime = Lifetime::from_secs(7 * 86_400);

impl RetentionChange {
    /// From when it applies, if it is confirmed by then.
    pub fn due_at(&self) -> Timestamp {
        self.announced_at.plus(DELAY)
    }

    fn is_pending(&self, now: Timestamp) -> bool {
        self.requested != self.in_force && (!self.is_confirmed || now < self.due_at())
    }

    fn in_force_at(&self, now: Timestamp) -> Retention {
        if self.is_pending(now) { self.in_force } else { self.requested }
    }

    const fn none(retention: Retention) -> Self {
        Self { in_force: retention, requested: retention, announced_at: Timestamp(0), is_confirmed: false }
    }
}

pub fn in_force(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<Retention, Rejection> {
    match find(rows, account)? {
        Some(change) => Ok(change.in_force_at(now)),
        None => Ok(settings::of(rows, account)?.retention),
    }
}

pub fn find_pending(
    rows: &dyn Read,
    account: AccountId,
    now: Timestamp,
) -> Result<Option<RetentionChange>, Rejection> {
    Ok(find(rows, account)?.filter(|change| change.is_pending(now)))
}

/// Call this before the settings are replaced, and [`review`] afterwards.
pub(crate) fn pin(context: &mut Context<'_>) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    // If a restore is running, it has done this.
    if context.level < level::RETENTION_DELAY
        || check_available(rows, account).is_err()
        || account::find(rows, account)?.is_none()
        || find(rows, account)?.is_some()
    {
        return Ok(());
    }

    let unchanged = RetentionChange::none(settings::of(rows, account)?.retention);
    tables::RETENTION_CHANGE.put(context.rows, account, &[], &unchanged)
}

/// Announces the retention in the settings if it is shorter than before. A longer one applies at once.
pub(crate) fn review(context: &mut Context<'_>) -> Result<(), Rejection> {
    let account = context.account;
    let Some(before) = find(context.rows, account)? else { return Ok(()) };
    let requested = settings::of(context.rows, account)?.retention;
    let in_force = longest(before.in_force_at(context.at), requested);
    if in_force == requested {
        return tables::RETENTION_CHANGE.set(context.rows, account, &[], None);
    }

    let is_shorter = longest(before.requested, requested) != requested;
    if !is_shorter {
        let change = RetentionChange { in_force, requested, ..before };
        return tables::RETENTION_CHANGE.put(context.rows, account, &[], &change);
    }

    // Forms and programs send both values. One of them must not confirm what somebody else has requested for the other.
    let awaits_confirmation = before.is_pending(context.at) && !before.is_confirmed;
    let is_confirmed = !awaits_confirmation && holds_everything(context)?;
    announce(context, RetentionChange { in_force, requested, announced_at: context.at, is_confirmed })
}

/// Call this after the restore of a whole cluster. The administrators may have canceled the change after the backup.
pub(crate) fn announce_again(context: &mut Context<'_>) -> Result<(), Rejection> {
    let found = find(context.rows, context.account)?.filter(|change| change.requested != change.in_force);
    let Some(change) = found else { return Ok(()) };
    announce(context, RetentionChange { announced_at: context.at, is_confirmed: false, ..change })
}

fn announce(context: &mut Context<'_>, change: RetentionChange) -> Result<(), Rejection> {
    tables::RETENTION_CHANGE.put(context.rows, context.account, &[], &change)?;

    let detail = describe(change.requested);
    super::append_beside(context, "retention.announce", "settings".to_owned(), &detail)?;
    administrators::notify_all(context, &Notice::RetentionShortened { due_at: change.due_at() })
}

/// `seen` is what the caller means to confirm: somebody may have shortened it further since.
pub(super) fn confirm(context: &mut Context<'_>, seen: Retention) -> Result<Reply, Rejection> {
    let Some(pending) = find_pending(context.rows, context.account, context.at)? else {
        return Ok(Reply::Changed(false));
    };
    if pending.requested != seen {
        return Err(Rejection::invalid("retention", "another retention has been requested in the meantime"));
    }
    if pending.is_confirmed {
        return Ok(Reply::Changed(false));
    }

    let confirmed = RetentionChange { is_confirmed: true, ..pending };
    tables::RETENTION_CHANGE.put(context.rows, context.account, &[], &confirmed)?;
    Ok(Reply::Changed(true))
}

fn find(rows: &dyn Read, account: AccountId) -> Result<Option<RetentionChange>, Rejection> {
    Ok(tables::RETENTION_CHANGE.get(rows, account, &[])?.map(|row| row.value))
}

fn longest(one: Retention, other: Retention) -> Retention {
    Retention { acts: one.acts.max(other.acts), checks: one.checks.max(other.checks) }
}

/// A restore confirms nothing: whoever runs it may not know the retention in the backup.
fn holds_everything(context: &Context<'_>) -> Result<bool, Rejection> {
    match Me::of_caller(context)? {
        Some(me) => me.holds(permission::EVERYTHING),
        None => Ok(matches!(context.caller, Caller::KeyHolder(_))),
    }
}

fn describe(retention: Retention) -> String {
    format!("acts_for_s: {}; checks: {}", retention.acts.seconds(), retention.checks)
}
