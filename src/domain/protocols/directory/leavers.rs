//! Leavers: users whom a directory has disabled or deleted.
//!
//! A directory and the administrators each lift only their own disabling. So no push undoes a suspension, and no help desk
//! brings back somebody who has left. A disabled user without a [`Leaver`] row was disabled by an administrator.

use serde::{Deserialize, Serialize};

use super::{exists, users};
use crate::authority::Caller;
use crate::rows::tables;
use crate::user::{self, User, UserStatus, deletion};
use crate::{AccountId, Context, Read, Rejection, Reply, ServiceId, UserId, end_date, mail};

/// The row beside a user whom a directory has disabled. The user need not be managed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Leaver {
    pub(crate) directory: ServiceId,
    /// Whether an administrator or another directory has disabled the user too, before or since.
    pub(crate) is_suspended: bool,
}

/// The row of the user, if its directory exists.
pub(super) fn find(rows: &dyn Read, account: AccountId, id: UserId) -> Result<Option<Leaver>, Rejection> {
    let row = tables::LEAVER.get(rows, account, id.uuid().as_bytes())?;
    Ok(row.map(|row| row.value).filter(|row| exists(rows, account, row.directory)))
}

/// Whether the user was deleted while a directory, which still exists, managed it.
pub(super) fn was_deleted(rows: &dyn Read, account: AccountId, id: UserId) -> Result<bool, Rejection> {
    let row = tables::DELETED_LEAVER.get(rows, account, id.uuid().as_bytes())?;
    Ok(row.is_some_and(|row| exists(rows, account, row.value)))
}

/// Call this before anybody but a directory sets the status of a user. Returns whether it has changed a row.
pub(crate) fn set_by_others(
    context: &mut Context<'_>,
    id: UserId,
    status: UserStatus,
) -> Result<bool, Rejection> {
    let leaver = find(context.rows, context.account, id)?;
    if status == UserStatus::Active {
        // The holder of the key file must be able to bring back an administrator.
        let is_held = leaver.is_some() && *context.caller != Caller::System;
        if is_held || was_deleted(context.rows, context.account, id)? {
            return Err(Rejection::ManagedElsewhere);
        }
        return set(context, id, None).map(|()| false);
    }
    let Some(leaver) = leaver.filter(|leaver| !leaver.is_suspended) else { return Ok(false) };
    set(context, id, Some(&Leaver { is_suspended: true, ..leaver })).map(|()| true)
}

/// Disables the user for a directory, or lifts that. Returns whether anything changed.
pub(super) fn set_active(
    context: &mut Context<'_>,
    directory: ServiceId,
    user: &User,
    is_active: bool,
) -> Result<bool, Rejection> {
    match (find(context.rows, context.account, user.id)?, is_active) {
        (None, false) => {
            set(context, user.id, Some(&Leaver { directory, is_suspended: !user.is_active() }))?;
            user::switch(context, user.id, UserStatus::Disabled)?;
        }
        (Some(leaver), true) if leaver.directory == directory => {
            set(context, user.id, None)?;
            if !leaver.is_suspended
                && !end_date::has_passed(context.rows, context.account, user.id, context.at)?
            {
                user::switch(context, user.id, UserStatus::Active)?;
            }
        }
        // The first directory must not lift what the second one has decided.
        (Some(leaver), false) if leaver.directory != directory && !leaver.is_suspended => {
            set(context, user.id, Some(&Leaver { is_suspended: true, ..leaver }))?;
        }
        (None | Some(_), true) | (Some(_), false) => return Ok(false),
    }
    Ok(true)
}

pub(super) fn keep(context: &mut Context<'_>, id: UserId) -> Result<Reply, Rejection> {
    let is_leaver = find(context.rows, context.account, id)?.is_some();
    Ok(Reply::Changed(is_leaver && deletion::forget(context, id)?))
}

/// Remembers the deletion of a user whom a directory managed or disabled, so that no restore or invitation undoes it.
pub(super) fn user_deleted(context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let directory =
        users::manager_of(rows, account, id)?.or(find(rows, account, id)?.map(|row| row.directory));
    if let Some(directory) = directory {
        let email = user::existing(rows, account, id)?.email;
        mail::invitation::end_all(context, email.as_ref())?;
        tables::DELETED_LEAVER.put(context.rows, account, id.uuid().as_bytes(), &directory)?;
    }
    set(context, id, None)
}

pub(super) fn set(context: &mut Context<'_>, id: UserId, leaver: Option<&Leaver>) -> Result<(), Rejection> {
    tables::LEAVER.set(context.rows, context.account, id.uuid().as_bytes(), leaver)
}
