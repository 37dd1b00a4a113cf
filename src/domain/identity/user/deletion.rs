//! Scheduled deletions: a user is deleted some days after the command, and can be kept until then.
//!
//! # Why enabling a user cancels the deletion
//! When an administrator schedules a deletion, the user is also disabled. So older clients can cancel the deletion too, by
//! enabling the user, and no enabled user is deleted against the wish of an administrator.

use serde::{Deserialize, Serialize};

use crate::authority::{Me, permission, system_only};
use crate::console::ConsoleCommand;
use crate::credential::{self, Cause};
use crate::end_date::{self, Expiring};
use crate::leader_work::{self, Work};
use crate::rows::tables;
use crate::rule::{Audited, Callers, Effect, Rule, Spec, UNAUDITED};
use crate::user::{self, UserStatus, deleted_logins};
use crate::{
    AccountId, Action, Actor, Context, Lifetime, Principal, Read, Rejection, Reply, Resource, Rows,
    Timestamp, UserId, audit, directory, level, mail, sign_in,
};

/// The scheduled deletion of a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Deletion {
    pub due: Timestamp,
    /// The principal who scheduled it. Users who delete themselves are not disabled: they must be able to sign in to keep their
    /// account.
    pub by: Option<Principal>,
}

/// Add new variants only at the end: the log stores variants by index.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DeletionCommand {
    /// Ends all sessions of a user at once, and deletes the user after [`KEPT_FOR`].
    Schedule { user: UserId },
    /// Deletes a user whose deletion is due. Does nothing if the deletion was cancelled in the meantime.
    Finish { user: UserId },
    /// Changes the account setting `keep_deleted_logins`.
    KeepLogins(bool),
    /// Erases the kept logins of these deleted users, if they have expired.
    EraseLogins { users: Vec<UserId> },
    /// Cancels a scheduled deletion, if there is one. Enables the user only if the deletion has disabled them.
    Cancel { user: UserId },
}

/// How long a user can still be kept.
pub const KEPT_FOR: Lifetime = Lifetime::from_secs(7 * 86_400);

impl Deletion {
    /// Whether the user scheduled the deletion, and not an administrator.
    pub fn is_own(&self, user: UserId) -> bool {
        self.by == Some(Principal::User(user))
    }
}

impl From<DeletionCommand> for Action {
    fn from(command: DeletionCommand) -> Self {
        Self::Console(ConsoleCommand::Deletions(command))
    }
}

impl Rule for DeletionCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::Schedule { .. } => Spec::new(level::CONSOLE, Callers::SignedIn),
            Self::Finish { .. } => Spec::new(level::CONSOLE, Callers::System),
            Self::Cancel { .. } => Spec::new(level::CANCELLED_DELETIONS, Callers::SignedIn),
            Self::KeepLogins(_) => Spec::new(level::AUDIT_CHANGES, Callers::SignedIn),
            Self::EraseLogins { .. } => {
                Spec::new(level::AUDIT_CHANGES, Callers::System).standalone(UNAUDITED).unaudited()
            }
        }
    }

    /// Users may delete themselves where the account allows it.
    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::Schedule { user } => {
                if me.is(*user) && directory::users::manager_of(me.rows(), me.account(), *user)?.is_some() {
                    return Err(Rejection::ManagedElsewhere);
                }
                if me.is(*user) && sign_in::of(me.rows(), me.account())?.users_leave {
                    return me.act_in_person();
                }
                me.delete_user(*user)
            }
            // It may enable the user.
            Self::Cancel { user } => me.take_over_user(*user),
            Self::KeepLogins(_) => me.need(permission::WRITE_SETTINGS),
            Self::Finish { .. } | Self::EraseLogins { .. } => Err(system_only()),
        }
    }

    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        Ok(match self {
            Self::Schedule { .. } => true,
            Self::Cancel { user } => {
                user::find(context.rows, context.account, *user)?.is_some_and(|row| !row.value.is_active())
            }
            Self::KeepLogins(is_on) => *is_on != deleted_logins::are_kept(context.rows, context.account)?,
            Self::Finish { .. } | Self::EraseLogins { .. } => false,
        })
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Cancel { user } => vec![Effect::TakesControlOf(*user)],
            Self::KeepLogins(_) => vec![Effect::Changes(Audited::DeletedLogins)],
            Self::Schedule { .. } | Self::Finish { .. } | Self::EraseLogins { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Schedule { user } => schedule(context, *user),
            Self::Finish { user } => match find(context.rows, context.account, *user)? {
                Some(deletion) if deletion.due <= context.at => user::delete(context, *user),
                Some(_) | None => Ok(Reply::Changed(false)),
            },
            Self::Cancel { user } => cancel(context, *user),
            Self::KeepLogins(is_on) => deleted_logins::set_kept(context, *is_on),
            Self::EraseLogins { users } => deleted_logins::erase(context, users),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::Schedule { user } => ("user.schedule-delete", Principal::User(*user).to_string()),
            Self::Finish { user } => ("user.delete", Principal::User(*user).to_string()),
            Self::Cancel { user } => ("user.cancel-delete", Principal::User(*user).to_string()),
            Self::KeepLogins(_) => ("settings.update", Resource::Settings.to_string()),
            Self::EraseLogins { .. } => ("", String::new()),
        }
    }
}

/// The scheduled deletion of the user, if there is one.
pub fn find(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<Deletion>, Rejection> {
    Ok(tables::DELETION.get(rows, account, user.uuid().as_bytes())?.map(|row| row.value))
}

/// All users of the account whose deletion is due.
pub fn due(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<Vec<UserId>, Rejection> {
    due_among_first(rows, account, now, usize::MAX)
}

/// The same, but it reads at most `limit` scheduled deletions.
pub(crate) fn due_among_first(
    rows: &dyn Read,
    account: AccountId,
    now: Timestamp,
    limit: usize,
) -> Result<Vec<UserId>, Rejection> {
    let found = tables::DELETION.scan(rows, account, &[], None, limit)?;
    let due = found.iter().filter(|(_, row)| row.value.due <= now);
    due.map(|(id, _)| user_of(id)).collect()
}

fn user_of(key: &[u8]) -> Result<UserId, Rejection> {
    uuid::Uuid::from_slice(key).map(UserId::new).map_err(|_| Rejection::Damaged)
}

fn schedule(context: &mut Context<'_>, id: UserId) -> Result<Reply, Rejection> {
    let found = user::existing(context.rows, context.account, id)?;
    if found.is_root {
        let rule = "the root user leaves at once, and closes the account: delete the user itself";
        return Err(Rejection::Misplaced(rule.to_owned()));
    }
    let by = match context.caller.actor() {
        Actor::SignedIn { principal, .. } => Some(principal),
        Actor::Anonymous | Actor::System | Actor::KeyHolder(_) => None,
    };
    let deletion = Deletion { due: context.at.plus(KEPT_FOR), by };
    let is_own = deletion.is_own(id);
    if find(context.rows, context.account, id)?.is_some() && (is_own || !found.is_active()) {
        return Ok(Reply::Changed(false));
    }
    if is_own {
        credential::revoke(context, id, Cause::SignedOutEverywhere)?;
    } else {
        mail::approval::deny(context, &found)?;
        user::set_status(context, id, UserStatus::Disabled)?;
    }
    tables::DELETION.put(context.rows, context.account, id.uuid().as_bytes(), &deletion)?;
    leader_work::set(context.rows, context.account, Work::Deletions, true)?;
    Ok(Reply::Changed(true))
}

fn cancel(context: &mut Context<'_>, id: UserId) -> Result<Reply, Rejection> {
    if find(context.rows, context.account, id)?.is_none() {
        return Ok(Reply::Changed(false));
    }
    if stays_disabled(context.rows, context.account, id)?
        || end_date::has_passed(context.rows, context.account, id, context.at)?
    {
        return forget(context, id).map(Reply::Changed);
    }

    let reply = user::set_status(context, id, UserStatus::Active)?;
    // Subscribers learn from this event that a user is back.
    audit::append_beside(context, "user.enable", Principal::User(id).to_string(), "user.cancel-delete")?;
    Ok(reply)
}

/// Whether a user is still disabled once the scheduled deletion is cancelled.
pub fn stays_disabled(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    Ok(user::list::was_disabled(rows, account, user)?
        || Expiring::User(user).has_expired(rows, account)
        || directory::users::disabled_by(rows, account, user)?.is_some())
}

/// Cancels the scheduled deletion of a user. Returns whether there was one.
pub(crate) fn forget(context: &mut Context<'_>, user: UserId) -> Result<bool, Rejection> {
    let key = user.uuid().as_bytes();
    if !tables::DELETION.has(context.rows, context.account, key) {
        return Ok(false);
    }
    tables::DELETION.delete(context.rows, context.account, key);
    note_work(context.rows, context.account)?;
    Ok(true)
}

/// After a restore: cancels the deletion of users who no longer exist, and of users whom the restore enabled.
pub(crate) fn renew(rows: &mut dyn Rows, account: AccountId) -> Result<(), Rejection> {
    for (key, row) in tables::DELETION.scan(rows, account, &[], None, usize::MAX)? {
        if is_cancelled(rows, account, &key, &row.value)? {
            tables::DELETION.delete(rows, account, &key);
        }
    }
    note_work(rows, account)
}

/// Whether the restored rows cancel the deletion that is stored under `key`.
pub(crate) fn is_cancelled(
    rows: &dyn Read,
    account: AccountId,
    key: &[u8],
    deletion: &Deletion,
) -> Result<bool, Rejection> {
    let id = user_of(key)?;
    Ok(match user::find(rows, account, id)?.map(|row| row.value.status) {
        Some(UserStatus::Active) => !deletion.is_own(id),
        Some(UserStatus::Disabled) => false,
        Some(UserStatus::Deleted) | None => true,
    })
}

/// Records whether the account still has scheduled deletions, for which the leader searches.
pub(crate) fn note_work(rows: &mut dyn Rows, account: AccountId) -> Result<(), Rejection> {
    let is_there = tables::DELETION.count(rows, account, &[], 1) > 0;
    leader_work::set(rows, account, Work::Deletions, is_there)
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::testing::MemoryRows;
    use crate::user::User;

    #[test]
    fn a_restore_keeps_whom_it_enables() {
        let (mut rows, account, due) = (MemoryRows::default(), AccountId::DEFAULT, Timestamp(5));
        let id = |n: u128| UserId::new(Uuid::from_u128(n));
        let cases = [
            (1, UserStatus::Active, 9, false),
            (2, UserStatus::Active, 2, true),
            (3, UserStatus::Disabled, 9, true),
            (4, UserStatus::Deleted, 9, false),
        ];
        for (n, status, by, _) in cases {
            let user = User {
                id: id(n),
                is_root: false,
                name: None,
                email: None,
                first_name: None,
                last_name: None,
                status,
                epoch: 0,
                created_at: Timestamp(1),
                updated_at: Timestamp(1),
            };
            tables::USER.put(&mut rows, account, id(n).uuid().as_bytes(), &user).unwrap();
            let deletion = Deletion { due, by: Some(Principal::User(id(by))) };
            tables::DELETION.put(&mut rows, account, id(n).uuid().as_bytes(), &deletion).unwrap();
        }
        renew(&mut rows, account).unwrap();
        for (n, status, _, is_deleted) in cases {
            assert_eq!(find(&rows, account, id(n)).unwrap().is_some(), is_deleted, "{n} {status:?}");
        }
        assert_eq!(leader_work::accounts_with(&rows, Work::Deletions), Ok(vec![account]));
    }
}
