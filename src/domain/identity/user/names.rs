//! Keeps logins unique: a name or address belongs to one user of an account. The address of a root user belongs to one root
//! user in the whole cluster.

use super::User;
use crate::openid::keycloak::subject;
use crate::rows::{Table, tables};
use crate::{Context, Email, Rejection, UserId, UserName, level};

/// Reserves the names of `user` and releases those of `before` that it no longer has. Refuses names that are taken.
pub(super) fn claim(context: &mut Context<'_>, user: &User, before: Option<&User>) -> Result<(), Rejection> {
    let old_name = before.and_then(|user| user.name.as_ref()).map(UserName::folded);
    let new_name = user.name.as_ref().map(UserName::folded);
    let old_email = before.and_then(|user| user.email.as_ref()).map(Email::folded);
    let new_email = user.email.as_ref().map(Email::folded);
    apart(context, &tables::USER_EMAIL, new_name.as_deref(), user.id, Rejection::NameTaken)?;
    apart(context, &tables::USER_NAME, new_email.as_deref(), user.id, Rejection::EmailTaken)?;
    move_index(context, &tables::USER_NAME, old_name, new_name, user.id, Rejection::NameTaken)?;
    if user.is_root && old_email != new_email {
        let email = new_email.as_deref().unwrap_or_default();
        if tables::ROOT_EMAIL.get(context.rows, email.as_bytes())?.is_some() {
            return Err(Rejection::EmailTaken);
        }
        if let Some(old) = &old_email {
            tables::ROOT_EMAIL.delete(context.rows, old.as_bytes());
        }
        tables::ROOT_EMAIL.put(context.rows, email.as_bytes(), &context.account)?;
    }
    move_index(context, &tables::USER_EMAIL, old_email, new_email, user.id, Rejection::EmailTaken)
}

/// Refuses a name that is the address of another user, and the reverse. A user may sign in with either, so such a name would
/// lock the other user out.
fn apart(
    context: &Context<'_>,
    other: &Table<UserId>,
    login: Option<&str>,
    user: UserId,
    taken: Rejection,
) -> Result<(), Rejection> {
    let Some(login) = login else { return Ok(()) };
    match other.get(context.rows, context.account, login.as_bytes())? {
        Some(row) if row.value != user => Err(taken),
        Some(_) | None => Ok(()),
    }
}

fn move_index(
    context: &mut Context<'_>,
    index: &Table<UserId>,
    old: Option<String>,
    new: Option<String>,
    user: UserId,
    taken: Rejection,
) -> Result<(), Rejection> {
    if old == new {
        return Ok(());
    }
    if let Some(new) = new {
        if index.has(context.rows, context.account, new.as_bytes()) {
            return Err(taken);
        }
        index.put(context.rows, context.account, new.as_bytes(), &user)?;
    }
    if let Some(old) = old {
        subject::reserve_login(context, user, &old)?;
        index.delete(context.rows, context.account, old.as_bytes());
    }
    Ok(())
}

/// Releases the names of a deleted user. The row keeps no personal data, except for a root user, who may return when the
/// account is reopened.
pub(super) fn release(context: &mut Context<'_>, user: &mut User) -> Result<(), Rejection> {
    if let Some(name) = &user.name {
        subject::reserve_login(context, user.id, name.as_str())?;
        tables::USER_NAME.delete(context.rows, context.account, name.folded().as_bytes());
    }
    if let Some(email) = &user.email {
        subject::reserve_login(context, user.id, email.as_str())?;
        tables::USER_EMAIL.delete(context.rows, context.account, email.folded().as_bytes());
        if user.is_root {
            tables::ROOT_EMAIL.delete(context.rows, email.folded().as_bytes());
        }
    }
    if !user.is_root && context.level >= level::CONSOLE {
        (user.name, user.email, user.first_name, user.last_name) = (None, None, None, None);
    }
    Ok(())
}
