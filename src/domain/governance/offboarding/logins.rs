//! The logins of those who have confirmed items, as they were then.
//!
//! Each has its own row, which is written once: a row that is replaced stays readable at older revisions.

use serde::{Deserialize, Serialize};

use crate::rows::tables;
use crate::user::{self, UserStatus, deleted_logins};
use crate::{AccountId, Context, Principal, Read, Rejection, UserId, level, service};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfirmerLogin {
    pub by: Principal,
    pub login: String,
}

pub(super) fn keep(context: &mut Context<'_>, user: UserId, by: Principal) -> Result<(), Rejection> {
    let key = key(user, by);
    if context.level < level::EVIDENCE || tables::CONFIRMER_LOGIN.has(context.rows, context.account, &key) {
        return Ok(());
    }

    let Some(login) = find_current_login(context.rows, context.account, by)? else { return Ok(()) };
    tables::CONFIRMER_LOGIN.put(context.rows, context.account, &key, &ConfirmerLogin { by, login })
}

/// The login with which `by` has confirmed an item of the user, unless it has expired.
pub(super) fn find(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    by: Principal,
) -> Result<Option<String>, Rejection> {
    if is_expired(rows, account, by)? {
        return Ok(None);
    }

    match tables::CONFIRMER_LOGIN.get(rows, account, &key(user, by))? {
        Some(row) => Ok(Some(row.value.login)),
        None => find_current_login(rows, account, by),
    }
}

/// Those whose logins must be erased from this user's offboarding.
pub(super) fn list_expired(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Vec<Principal>, Rejection> {
    let mut expired = Vec::new();
    for by in list_confirmers(rows, account, user)? {
        if is_expired(rows, account, by)? {
            expired.push(by);
        }
    }
    Ok(expired)
}

/// Returns whether there were any.
pub(super) fn erase_expired(context: &mut Context<'_>, user: UserId) -> Result<bool, Rejection> {
    let expired = list_expired(context.rows, context.account, user)?;
    for by in &expired {
        tables::CONFIRMER_LOGIN.forget(context.rows, context.account, &key(user, *by));
    }
    Ok(!expired.is_empty())
}

pub(super) fn erase_all(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    for by in list_confirmers(context.rows, context.account, user)? {
        tables::CONFIRMER_LOGIN.forget(context.rows, context.account, &key(user, by));
    }
    Ok(())
}

fn list_confirmers(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Vec<Principal>, Rejection> {
    let page = tables::CONFIRMER_LOGIN.scan(rows, account, user.uuid().as_bytes(), None, usize::MAX)?;
    Ok(page.into_iter().map(|(_, row)| row.value.by).collect())
}

/// A deleted user has a login only as long as `keep_deleted_logins` keeps it.
fn is_expired(rows: &dyn Read, account: AccountId, by: Principal) -> Result<bool, Rejection> {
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

fn key(user: UserId, by: Principal) -> Vec<u8> {
    [user.uuid().as_bytes().as_slice(), by.to_string().as_bytes()].concat()
}
