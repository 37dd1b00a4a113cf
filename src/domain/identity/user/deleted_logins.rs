//! The logins of deleted users, for accounts with the setting `keep_deleted_logins`.
//!
//! Audit records name users only by ID, because nothing can be removed from their chain. These rows are outside of it: they
//! say whose ID it was, for as long as the account keeps the record of the deletion.
//!
//! A restore leaves the logins and the setting as they are, like the audit log. So it brings back no login that was erased.

#[cfg(test)]
mod tests;

use std::ops::ControlFlow;

use serde::{Deserialize, Serialize};

use super::User;
use crate::address::keys_of;
use crate::audit::retention;
use crate::rows::tables;
use crate::{AccountId, Context, Email, Read, Rejection, Reply, Timestamp, UserId, UserName};

/// The username and the email address that a user had last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeletedLogin {
    pub user: UserId,
    pub name: Option<UserName>,
    pub email: Option<Email>,
    pub deleted_at: Timestamp,
}

/// The setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Keeping {
    /// When it was enabled; `None` while it is off. Older logins stay hidden until they are erased.
    pub since: Option<Timestamp>,
}

/// The most logins that one command erases.
const AT_ONCE: usize = 1_000;

impl DeletedLogin {
    /// The email address, or else the username.
    pub fn login(&self) -> &str {
        self.logins().next().unwrap_or_default()
    }

    fn logins(&self) -> impl Iterator<Item = &str> {
        self.email.iter().map(Email::as_str).chain(self.name.iter().map(UserName::as_str))
    }
}

/// The setting `keep_deleted_logins`.
pub fn are_kept(rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
    Ok(kept_since(rows, account)?.is_some())
}

pub fn find(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<DeletedLogin>, Rejection> {
    let Some(since) = kept_since(rows, account)? else { return Ok(None) };
    let row = tables::DELETED_LOGIN.get(rows, account, user.uuid().as_bytes())?;
    Ok(row.map(|row| row.value).filter(|login| login.deleted_at >= since))
}

/// The deleted users who had this username or email address. Reads all kept logins: an index would be a second copy of them.
pub fn with_login(rows: &dyn Read, account: AccountId, login: &str) -> Result<Vec<UserId>, Rejection> {
    let Some(since) = kept_since(rows, account)? else { return Ok(Vec::new()) };
    let wanted = keys_of(login);
    select(rows, account, &|kept| {
        kept.deleted_at >= since && kept.logins().any(|one| wanted.contains(&one.to_lowercase()))
    })
}

/// Some of the users whose logins must be erased.
pub fn find_expired(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<Vec<UserId>, Rejection> {
    let oldest = oldest_kept(rows, account, now)?;
    select(rows, account, &|kept| kept.deleted_at < oldest)
}

/// Keeps the login of a user who is being deleted, if the account wants that.
pub(super) fn keep(context: &mut Context<'_>, user: &User) -> Result<(), Rejection> {
    if !are_kept(context.rows, context.account)? {
        return Ok(());
    }

    let login = DeletedLogin {
        user: user.id,
        name: user.name.clone(),
        email: user.email.clone(),
        deleted_at: context.at,
    };
    tables::DELETED_LOGIN.put(context.rows, context.account, user.id.uuid().as_bytes(), &login)
}

/// Changes the setting. Turning it off hides all logins and erases the first of them; the upkeep erases the rest.
pub(super) fn set_kept(context: &mut Context<'_>, is_on: bool) -> Result<Reply, Rejection> {
    if is_on == are_kept(context.rows, context.account)? {
        return Ok(Reply::Changed(false));
    }

    let keeping = Keeping { since: is_on.then_some(context.at) };
    tables::KEEP_DELETED_LOGINS.put(context.rows, context.account, &[], &keeping)?;

    let expired = find_expired(context.rows, context.account, context.at)?;
    erase(context, &expired)?;
    Ok(Reply::Changed(true))
}

/// Erases those of the logins that have expired.
pub(super) fn erase(context: &mut Context<'_>, users: &[UserId]) -> Result<Reply, Rejection> {
    let oldest = oldest_kept(context.rows, context.account, context.at)?;

    let mut is_changed = false;
    for user in users {
        let key = user.uuid().as_bytes();
        let row = tables::DELETED_LOGIN.get(context.rows, context.account, key)?;
        if row.is_some_and(|row| row.value.deleted_at < oldest) {
            tables::DELETED_LOGIN.forget(context.rows, context.account, key);
            is_changed = true;
        }
    }
    Ok(Reply::Changed(is_changed))
}

fn kept_since(rows: &dyn Read, account: AccountId) -> Result<Option<Timestamp>, Rejection> {
    Ok(tables::KEEP_DELETED_LOGINS.get(rows, account, &[])?.and_then(|row| row.value.since))
}

/// The logins of users who were deleted before this time have expired.
fn oldest_kept(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<Timestamp, Rejection> {
    let Some(since) = kept_since(rows, account)? else { return Ok(Timestamp(u64::MAX)) };
    let retention = retention::in_force(rows, account, now)?.acts;
    Ok(since.max(Timestamp(now.0.saturating_sub(retention.0))))
}

/// At most [`AT_ONCE`] users.
fn select(
    rows: &dyn Read,
    account: AccountId,
    is_meant: &dyn Fn(&DeletedLogin) -> bool,
) -> Result<Vec<UserId>, Rejection> {
    let mut found = Vec::new();
    tables::DELETED_LOGIN.visit(rows, account, &mut |row| {
        found.extend(row.map(|row| is_meant(&row.value).then_some(row.value.user)).transpose());
        if found.len() < AT_ONCE { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    found.into_iter().collect()
}
