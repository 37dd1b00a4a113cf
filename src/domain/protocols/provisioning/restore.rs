//! What a restore does to provisioning.
//!
//! | settings | afterwards | why |
//! |---|---|---|
//! | of the cluster | `RemovalsOnly`, if they were active | the backup enables users who have left since |
//! | of a backup | `Paused` | the cluster may be a test copy |
//! | of a client that the backup lacks | deleted, with an audit record | a later client with its ID must not inherit the token |
//!
//! Once they are active again, each account is read before it is changed: see [`find_unchecked_restore`].

use super::{Evidence, Provisioning, State, forget_client, is_used, link, list, settings};
use crate::offboarding::assumed;
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, Rows, Timestamp, UserId, level, user};

/// The last restore, if it may have brought this user back after leaving. Then an account that is inactive or gone must be held.
///
/// The leader stores it as [`Evidence::checked_restore`] once the account was active there, or the user was not wanted.
pub fn find_unchecked_restore(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    evidence: &Evidence,
) -> Result<Option<Timestamp>, Rejection> {
    let last = find_last(rows, account)?;
    if last.is_none() || last == evidence.checked_restore || level::of(rows)? < level::EVIDENCE {
        return Ok(None);
    }

    let found = user::find(rows, account, user)?;
    Ok(last.filter(|at| found.is_some_and(|row| row.value.created_at <= *at)))
}

/// Whether the settings are paused, and nobody has changed them since the last restore. The original cluster may be sending.
pub fn is_paused_since_restore(
    rows: &dyn Read,
    account: AccountId,
    settings: &Provisioning,
) -> Result<bool, Rejection> {
    Ok(settings.state == State::Paused
        && find_last(rows, account)?.is_some_and(|at| settings.updated_at <= at))
}

/// Whether the account was ever restored while it had applications.
pub(crate) fn has_happened(rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
    Ok(find_last(rows, account)?.is_some())
}

/// A cluster from the backup of an earlier release cannot store the row.
pub(super) fn find_last(rows: &dyn Read, account: AccountId) -> Result<Option<Timestamp>, Rejection> {
    if let Some(row) = tables::RESTORED_AT.get(rows, account, &[])? {
        return Ok(Some(row.value));
    }
    assumed::find_restart(rows)
}

/// After the restore of one account. `is_known` says whether the settings are the cluster's own.
pub(crate) fn conclude(context: &mut Context<'_>, is_known: bool) -> Result<(), Rejection> {
    note_restore(context.rows, context.account, context.at)?;
    for (client, _) in list(context.rows, context.account)? {
        if !tables::OPENID_CLIENT.has(context.rows, context.account, client.as_str().as_bytes()) {
            forget_client(context, &client, "the backup lacks the client")?;
        }
    }

    hold_back(context.rows, context.account, if is_known { State::RemovalsOnly } else { State::Paused })
}

/// In a new cluster. `is_copy` says whether its rows come from a backup, and not from the last node.
pub(crate) fn renew(
    rows: &mut dyn Rows,
    account: AccountId,
    at: Timestamp,
    is_copy: bool,
) -> Result<(), Rejection> {
    for (_, row) in list(rows, account)? {
        link::index_waiting(rows, account, row.value.id)?;
    }

    if !is_copy {
        return settings::note_work(rows, account);
    }
    note_restore(rows, account, at)?;
    hold_back(rows, account, State::Paused)
}

fn note_restore(rows: &mut dyn Rows, account: AccountId, at: Timestamp) -> Result<(), Rejection> {
    // Provisioning may have been set up after the backup, and be set up again.
    let has_clients = is_used(rows, account) || tables::OPENID_CLIENT.count(rows, account, &[], 1) > 0;
    if !has_clients || level::of(rows)? < level::EVIDENCE {
        return Ok(());
    }

    // The time identifies the restore, so no two have the same.
    let earliest =
        tables::RESTORED_AT.get(rows, account, &[])?.map_or(0, |row| row.value.0.saturating_add(1));
    tables::RESTORED_AT.put(rows, account, &[], &at.max(Timestamp(earliest)))
}

/// Gives all settings this state, except paused ones.
fn hold_back(rows: &mut dyn Rows, account: AccountId, state: State) -> Result<(), Rejection> {
    for (client, row) in list(rows, account)? {
        if ![State::Paused, state].contains(&row.value.state) {
            settings::save(rows, account, &client, &Provisioning { state, ..row.value })?;
        }
    }
    settings::note_work(rows, account)
}
