//! Finds the dates that have passed, and applies them.

use std::collections::BTreeSet;

use super::{Expiring, Pending, store};
use crate::directory::ldap;
use crate::rows::tables;
use crate::user::{self, UserStatus};
use crate::{AccountId, Context, Principal, Read, Rejection, Reply, Timestamp, UserId, audit, group, mail};

/// The detail of the audit records of an expiry.
pub const EXPIRED: &str = "expired";

/// The most principals of one command.
pub const MAX_PRINCIPALS: usize = 100;
/// The most dates that one command applies. A principal with more stays due.
const MAX_DATES: usize = 200;

/// The principals of the next command: those whose date has passed first, except `skipped`.
pub fn list_due(
    rows: &dyn Read,
    account: AccountId,
    now: Timestamp,
    skipped: &BTreeSet<Principal>,
) -> Result<Vec<Principal>, Rejection> {
    let mut due = Vec::new();
    let mut after = None;
    while due.len() < MAX_PRINCIPALS
        && let Some((key, _)) = tables::END_DATE_DUE.scan(rows, account, &[], after.as_deref(), 1)?.pop()
    {
        let Pending { of, at } = Pending::from_due_key(&key)?;
        if now < at {
            break;
        }

        let principal = of.principal();
        if !skipped.contains(&principal) && !due.contains(&principal) {
            due.push(principal);
        }
        after = Some(key);
    }
    Ok(due)
}

/// Reads the dates again: one may have been extended since the leader saw it.
pub(super) fn expire(context: &mut Context<'_>, principals: &[Principal]) -> Result<Reply, Rejection> {
    if principals.len() > MAX_PRINCIPALS {
        let what = "principals at once".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_PRINCIPALS as u64 });
    }

    let mut room = MAX_DATES;
    for principal in principals {
        let page =
            tables::PRINCIPAL_END_DATE.scan(context.rows, context.account, &principal.key(), None, room)?;
        for (key, _) in page {
            let pending = Pending::from_principal_key(&key)?;
            if context.at < pending.at {
                break;
            }
            apply(context, pending)?;
            room -= 1;
        }
    }
    Ok(Reply::Changed(room < MAX_DATES))
}

fn apply(context: &mut Context<'_>, Pending { of, at }: Pending) -> Result<(), Rejection> {
    store::forget(context, of)?;
    if !of.exists(context.rows, context.account)? {
        return Ok(());
    }

    if let Expiring::User(id) = of
        && ldap::details::expire(context, id, at)?
    {
        return Ok(());
    }

    tables::EXPIRY.put(context.rows, context.account, &of.key(), &at)?;
    match of {
        Expiring::User(id) => disable(context, id),
        Expiring::Member(id, member) => {
            group::remove(context, id, &member)?;
            let ([_, event], target) =
                audit::rights::name_membership(context.rows, context.account, id, member)?;
            audit::append_beside(context, event, target, EXPIRED)
        }
    }
}

fn disable(context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
    // A user who awaits approval is disabled already, but must leave the queue.
    mail::approval::note_disabling(context, id)?;

    if user::set_status(context, id, UserStatus::Disabled)? == Reply::Changed(false) {
        return Ok(());
    }
    audit::append_beside(context, "user.disable", Principal::User(id).to_string(), EXPIRED)
}
