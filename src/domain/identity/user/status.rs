//! Enables and disables users.

use super::{UserStatus, deletion, existing, save};
use crate::credential::{self, Cause};
use crate::{Context, Rejection, Reply, UserId, directory, end_date, level, mail};

pub(crate) fn set_status(
    context: &mut Context<'_>,
    id: UserId,
    status: UserStatus,
) -> Result<Reply, Rejection> {
    let user = existing(context.rows, context.account, id)?;
    if status == UserStatus::Deleted {
        return Err(Rejection::Misplaced("deleting is an action of its own".to_owned()));
    }
    if user.is_root {
        let is_new = context.level >= level::ORDINARY_LIFE;
        let what = if is_new {
            "a user who is not the root user"
        } else {
            "another root user, which no account has,"
        };
        return Err(Rejection::Forbidden(what.to_owned()));
    }
    if status == UserStatus::Active {
        mail::approval::grant(context, &user)?;
    }
    let is_noted = directory::leavers::set_by_others(context, id, status)?;
    // Enabling a user cancels its scheduled deletion.
    let is_kept = status == UserStatus::Active && deletion::forget(context, id)?;
    let is_cleared = status == UserStatus::Active && end_date::clear_past(context, id)?;
    Ok(Reply::Changed(switch(context, id, status)? || is_kept || is_noted || is_cleared))
}

/// Enables or disables a user, whoever has decided that. Returns whether the status changed.
pub(crate) fn switch(context: &mut Context<'_>, id: UserId, status: UserStatus) -> Result<bool, Rejection> {
    let mut user = existing(context.rows, context.account, id)?;
    if user.status == status {
        return Ok(false);
    }
    user.status = status;
    user.updated_at = context.at;
    save(context.rows, context.account, &user)?;
    if !user.is_active() {
        mail::approval::note_disabling(context, id)?;
    }

    let cause = if user.is_active() { Cause::UserEnabled } else { Cause::UserDisabled };
    credential::revoke(context, id, cause)?;
    Ok(true)
}
