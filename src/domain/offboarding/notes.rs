//! What an offboarding must know of the past, apart from the uses: what the user was allowed, and the logins of those who confirmed.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::allowed::LostGrant;
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::user::{self, UserStatus, deleted_logins};
use crate::{AccountId, Context, Principal, Read, Rejection, UserId, level, service};

/// It has no row while it is the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OffboardingNotes {
    /// What an active user has lost recently, the oldest first.
    pub lost: Vec<LostGrant>,
    /// The applications that admitted the leaver. `None` if an earlier release or a restore has disabled the user.
    pub allowed: Option<BTreeSet<ClientId>>,
    /// The logins of those who have confirmed items, as they were then.
    pub logins: BTreeMap<Principal, String>,
}

pub(crate) fn of(rows: &dyn Read, account: AccountId, user: UserId) -> Result<OffboardingNotes, Rejection> {
    let row = tables::OFFBOARDING_NOTES.get(rows, account, user.uuid().as_bytes())?;
    Ok(row.map(|row| row.value).unwrap_or_default())
}

/// Returns whether `change` has changed the notes.
pub(super) fn edit(
    context: &mut Context<'_>,
    user: UserId,
    change: impl FnOnce(&mut OffboardingNotes),
) -> Result<bool, Rejection> {
    let before = of(context.rows, context.account, user)?;
    let mut after = before.clone();
    change(&mut after);
    if context.level < level::EVIDENCE || after == before {
        return Ok(false);
    }

    let row = (after != OffboardingNotes::default()).then_some(&after);
    tables::OFFBOARDING_NOTES.set(context.rows, context.account, user.uuid().as_bytes(), row)?;
    Ok(true)
}

pub(super) fn clear(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    tables::OFFBOARDING_NOTES.set(context.rows, context.account, user.uuid().as_bytes(), None)
}

pub(super) fn keep_login(context: &mut Context<'_>, user: UserId, by: Principal) -> Result<(), Rejection> {
    let Some(login) = find_current_login(context.rows, context.account, by)? else { return Ok(()) };
    edit(context, user, |notes| {
        notes.logins.entry(by).or_insert(login);
    })?;
    Ok(())
}

/// The login with which `by` has confirmed an item of the user, unless it must be erased.
pub(super) fn find_login(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    by: Principal,
) -> Result<Option<String>, Rejection> {
    if is_erased(rows, account, by)? {
        return Ok(None);
    }

    let kept = of(rows, account, user)?.logins.remove(&by);
    Ok(kept.or(find_current_login(rows, account, by)?))
}

/// Those whose logins the notes of this user must no longer have.
pub(super) fn list_erased(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Vec<Principal>, Rejection> {
    let mut erased = Vec::new();
    for by in of(rows, account, user)?.logins.into_keys() {
        if is_erased(rows, account, by)? {
            erased.push(by);
        }
    }
    Ok(erased)
}

/// Returns whether there were any.
pub(super) fn erase_logins(context: &mut Context<'_>, user: UserId) -> Result<bool, Rejection> {
    let erased = list_erased(context.rows, context.account, user)?;
    Ok(!erased.is_empty() && edit(context, user, |notes| notes.logins.retain(|by, _| !erased.contains(by)))?)
}

/// A deleted user has a login only as long as `keep_deleted_logins` keeps it.
fn is_erased(rows: &dyn Read, account: AccountId, by: Principal) -> Result<bool, Rejection> {
    Ok(matches!(by, Principal::User(_)) && find_current_login(rows, account, by)?.is_none())
}

fn find_current_login(
    rows: &dyn Read,
    account: AccountId,
    by: Principal,
) -> Result<Option<String>, Rejection> {
    Ok(match by {
        Principal::User(id) => match user::find(rows, account, id)? {
            Some(row) if row.value.status != UserStatus::Deleted => Some(row.value.login()),
            Some(_) | None => deleted_logins::find(rows, account, id)?.map(|kept| kept.login().to_owned()),
        },
        Principal::Service(id) => service::find(rows, account, id)?.map(|row| row.value.name.to_string()),
        Principal::Subject(_) => None,
    })
}
