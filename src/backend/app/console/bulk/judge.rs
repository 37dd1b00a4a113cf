//! Decides whether the caller can make a change to a user, and which action makes it.

use conclave_cluster::state::View;

use super::{Change, Why};
use crate::app::permit::ReadUsers;
use crate::app::{Caller, Permit};
use crate::domain::console::ConsoleCommand;
use crate::domain::directory::{self, DirectoryCommand};
use crate::domain::group::{self, GroupCommand, nested};
use crate::domain::user::deletion::{self, DeletionCommand};
use crate::domain::user::list::was_disabled;
use crate::domain::user::{User, UserStatus};
use crate::domain::{
    AccountId, Action, GroupId, PasswordHash, Principal, Read, Rejection, Resource, Timestamp, UserId,
    authority, binding, level, membership, session,
};

/// The caller, with the rows of one revision.
pub(super) struct Judge<'r> {
    rows: &'r View,
    account: AccountId,
    me: Principal,
    by: authority::Caller,
    now: Timestamp,
}

impl<'r> Judge<'r> {
    pub(super) fn new(
        permit: &'r Permit<ReadUsers>,
        caller: &Caller,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let (rows, account) = (permit.rows(), permit.account());
        let by = caller.look_up(rows, now)?;
        Ok(Self { rows, account, me: caller.principal(), by, now })
    }

    /// The action that makes the change. `password` is for [`Change::NewPassword`]: the hash, and how many earlier ones are kept.
    pub(super) fn action(
        &self,
        change: &Change,
        user: UserId,
        password: &(PasswordHash, u8),
    ) -> Result<Action, Rejection> {
        let principal = Principal::User(user);
        Ok(match change {
            Change::Enable => Action::SetUserStatus { user, status: UserStatus::Active },
            Change::Disable => Action::SetUserStatus { user, status: UserStatus::Disabled },
            Change::Delete => Action::Console(ConsoleCommand::Deletions(DeletionCommand::Schedule { user })),
            Change::Restore => restoring(self.rows, self.account, user)?,
            Change::Assign(role) => Action::AssignRole { principal, role: role.clone() },
            Change::Unassign(role) => Action::UnassignRole { principal, role: role.clone() },
            Change::Join(group) => {
                Action::Group(GroupCommand::AddMember { group: group.id, member: principal })
            }
            Change::Leave(group) => {
                Action::Group(GroupCommand::RemoveMember { group: group.id, member: principal })
            }
            Change::EndSessions => Action::EndSessions { principal, except: None },
            Change::NewPassword => {
                let (password, history) = password.clone();
                Action::SetPassword { user, password, history }
            }
        })
    }

    /// Whether the caller may undo the change.
    pub(super) fn may_undo(&self, change: &Change, user: UserId) -> Result<bool, Rejection> {
        let Some(opposite) = change.opposite() else { return Ok(false) };
        let action = self.action(&opposite, user, &no_password())?;
        Ok(authority::may(self.rows, self.account, &self.by, &action).is_ok())
    }

    /// A group of the user through which it keeps the role or the group that the change removes.
    pub(super) fn inherits_from(&self, change: &Change, user: UserId) -> Result<Option<GroupId>, Rejection> {
        let (rows, account) = (self.rows, self.account);
        let sources = if let Change::Unassign(role) = change {
            binding::groups_with(rows, account, role)?
        } else if let Change::Leave(group) = change {
            nested::children_of(rows, account, group.id)?
        } else {
            return Ok(None);
        };

        let groups = nested::all_groups_of(rows, account, &Principal::User(user))?;
        Ok(sources.into_iter().find_map(|source| groups.path(source).first().copied()))
    }

    /// Why the user is skipped, if so.
    pub(super) fn why_not(&self, change: &Change, user: &User) -> Result<Option<Why>, Rejection> {
        let (rows, account, principal) = (self.rows, self.account, Principal::User(user.id));
        // Nobody is locked out by joining a group, or by leaving one that grants nothing.
        let is_harmless = if let Change::Leave(from) = change {
            !group::gives_rights(rows, account, from.id)?
        } else {
            matches!(change, Change::Join(_))
        };
        if principal == self.me && !is_harmless {
            return Ok(Some(Why::Yourself));
        }
        if user.is_root && !is_harmless {
            return Ok(Some(Why::Root));
        }
        let is_so = match change {
            Change::Enable if deletion::find(rows, account, user.id)?.is_some() => {
                return Ok(Some(Why::Deleted));
            }
            Change::Enable => user.is_active(),
            Change::Disable => !user.is_active(),
            Change::Assign(role) => membership::is_member(rows, account, &principal, role),
            Change::Unassign(role) => !membership::is_member(rows, account, &principal, role),
            Change::Join(to) => group::is_member(rows, account, to.id, &principal),
            Change::Leave(from) => !group::is_member(rows, account, from.id, &principal),
            Change::EndSessions => session::list(rows, account, &principal, self.now)?.is_empty(),
            Change::NewPassword if user.email.is_none() || !user.is_active() => return Ok(Some(Why::NoMail)),
            Change::NewPassword => false,
            // Users who delete themselves stay enabled. An administrator can still schedule their deletion, which disables them.
            Change::Delete => !user.is_active() && deletion::find(rows, account, user.id)?.is_some(),
            Change::Restore => deletion::find(rows, account, user.id)?.is_none(),
        };
        if is_so {
            let is_inherited = self.inherits_from(change, user.id)?.is_some();
            return Ok(Some(if is_inherited { Why::Inherited } else { Why::AlreadySo }));
        }
        if matches!(change, Change::Enable)
            && directory::users::disabled_by(rows, account, user.id)?.is_some()
        {
            return Ok(Some(Why::Leaver));
        }
        let action = self.action(change, user.id, &no_password())?;
        match authority::may(rows, account, &self.by, &action) {
            Ok(()) => Ok(None),
            Err(Rejection::Forbidden(needed)) => Ok(Some(Why::Forbidden(needed))),
            Err(other) => Err(other),
        }
    }
}

/// The action that cancels a scheduled deletion. That of a user whom a directory has disabled enables nobody, and needs fewer
/// rights. Until all nodes know [`DeletionCommand::Cancel`], only enabling cancels a deletion, so a user who was disabled before is
/// disabled again at once.
pub fn restoring(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Action, Rejection> {
    if directory::users::disabled_by(rows, account, user)?.is_some() {
        return Ok(Action::Directory(DirectoryCommand::KeepLeaver { user }));
    }
    if level::of(rows)? >= level::CANCELLED_DELETIONS {
        return Ok(DeletionCommand::Cancel { user }.into());
    }

    let enable = Action::SetUserStatus { user, status: UserStatus::Active };
    if !was_disabled(rows, account, user)? {
        return Ok(enable);
    }
    let disable = Action::SetUserStatus { user, status: UserStatus::Disabled };
    Ok(Action::Transaction(vec![enable, disable]))
}

/// The revision that the user must still have when the action of [`restoring`] runs, if that decides by these rows.
pub fn revision_for_restoring(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Option<u64>, Rejection> {
    let decides_itself = level::of(rows)? >= level::CANCELLED_DELETIONS;
    (!decides_itself).then(|| Resource::User(user).revision(rows, account)).transpose()
}

/// For changes that set no password, and for permission checks.
pub(super) const fn no_password() -> (PasswordHash, u8) {
    (PasswordHash::new(String::new()), 0)
}
