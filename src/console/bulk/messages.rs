//! Texts for a change of many users: its name, its effect, and the reasons why users are skipped.

use crate::app::console::bulk::{Change, Why};
use crate::domain::Rejection;
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::numbers::grouped;

fn users(count: usize) -> String {
    if count == 1 { "1 user".to_owned() } else { format!("{} users", grouped(count as u64)) }
}

/// The title of a preview.
pub(super) fn question(change: &Change, count: usize, is_partial: bool) -> String {
    let whom = if is_partial { format!("more than {}", users(count)) } else { users(count) };
    match change {
        Change::Enable => format!("Enable {whom}?"),
        Change::Disable => format!("Disable {whom}?"),
        Change::Delete => format!("Delete {whom}?"),
        Change::Restore => format!("Restore {whom}?"),
        Change::Assign(role) => format!("Assign the role {role} to {whom}?"),
        Change::Unassign(role) => format!("Remove the role {role} from {whom}?"),
        Change::Join(group) => format!("Add {whom} to {}?", quoted(group.name.as_str())),
        Change::Leave(group) => format!("Remove {whom} from {}?", quoted(group.name.as_str())),
        Change::EndSessions => format!("Sign {whom} out everywhere?"),
        Change::NewPassword => format!("Force a password reset for {whom}?"),
    }
}

/// The title while the change is running.
pub(super) fn kind(change: &Change) -> String {
    match change {
        Change::Enable => "Enabling users".to_owned(),
        Change::Disable => "Disabling users".to_owned(),
        Change::Delete => "Deleting users".to_owned(),
        Change::Restore => "Restoring users".to_owned(),
        Change::Assign(role) => format!("Assigning the role {role}"),
        Change::Unassign(role) => format!("Removing the role {role}"),
        Change::Join(group) => format!("Adding users to {}", quoted(group.name.as_str())),
        Change::Leave(group) => format!("Removing users from {}", quoted(group.name.as_str())),
        Change::EndSessions => "Signing users out".to_owned(),
        Change::NewPassword => "Resetting passwords".to_owned(),
    }
}

/// The title after the change.
pub(super) fn result(change: &Change, count: usize) -> String {
    let whom = users(count);
    match change {
        Change::Enable => format!("{whom} enabled"),
        Change::Disable => format!("{whom} disabled"),
        Change::Delete => format!("{whom} deleted"),
        Change::Restore => format!("{whom} restored"),
        Change::Assign(role) => format!("Role {role} assigned to {whom}"),
        Change::Unassign(role) => format!("Role {role} removed from {whom}"),
        Change::Join(group) => format!("{whom} added to {}", quoted(group.name.as_str())),
        Change::Leave(group) => format!("{whom} removed from {}", quoted(group.name.as_str())),
        Change::EndSessions => format!("{whom} signed out everywhere"),
        Change::NewPassword => format!("Password reset for {whom}"),
    }
}

/// The effect of the change, and whether it can be undone. For `lasting` users, the user cannot undo it.
pub(super) fn warning(change: &Change, lasting: usize) -> String {
    let effect = match change {
        Change::Enable => "They can sign in again.",
        Change::Disable => "They cannot sign in, and their sessions are revoked.",
        Change::Delete => {
            "They cannot sign in, and their sessions are revoked. After 7 days, they are deleted permanently. \
             The audit log then loses their names, unless the account keeps the logins of deleted users."
        }
        Change::Restore => {
            "They get back the status, roles and groups that they had, and must sign in again."
        }
        Change::Assign(_) => "They get the role at once.",
        Change::Unassign(_) => "Their direct assignment of the role is removed at once.",
        Change::Join(_) => "They become members of the group at once.",
        Change::Leave(_) => "Their direct membership in the group ends at once.",
        Change::EndSessions => {
            "All their sessions are revoked, and they must sign in again. This cannot be undone."
        }
        Change::NewPassword => {
            "Their passwords stop working, and their sessions are revoked. Each user gets an email with a link to set a \
             new password. This cannot be undone."
        }
    };
    match (change.opposite(), lasting) {
        (None, _) => effect.to_owned(),
        (Some(_), 0) => format!("{effect} You can undo this."),
        (Some(_), _) => {
            let whom = users(lasting);
            format!("{effect} You cannot undo this for {whom}: they have permissions that you lack.")
        }
    }
}

/// How many users are skipped, and why.
pub(super) fn why_not(why: &Why, count: usize) -> String {
    let reason = match why {
        Why::Yourself => "you cannot change yourself here".to_owned(),
        Why::Root => "the root user cannot be changed here".to_owned(),
        Why::AlreadySo => "no change needed".to_owned(),
        Why::Inherited => "not assigned directly, but through a group".to_owned(),
        Why::Deleted => "deleted, use \"Restore\" instead".to_owned(),
        Why::ChangedSince => "changed again in the meantime".to_owned(),
        Why::HadEndDate => "had an end date, add them on the group's page".to_owned(),
        Why::NoMail => "disabled, or without an email address".to_owned(),
        Why::Leaver => "disabled by a directory, which alone can enable them".to_owned(),
        Why::Forbidden(needed) => format!("requires the permission {needed}"),
    };
    format!("{}: {reason}", users(count))
}

/// Why the change of a user was rejected.
pub(super) fn refusal(rejection: &Rejection) -> String {
    Problem::from(rejection.clone()).detail().to_owned()
}

/// The progress of a change.
pub(super) fn text_of(done: usize, total: usize) -> String {
    let done = grouped(done as u64);
    if total == 0 { done } else { format!("{done} of {}", grouped(total as u64)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_user_is_told_from_many() {
        assert_eq!(question(&Change::Disable, 1, false), "Disable 1 user?");
        assert_eq!(question(&Change::EndSessions, 4_213, true), "Sign more than 4,213 users out everywhere?");
        assert_eq!(result(&Change::Enable, 12), "12 users enabled");
        assert_eq!(why_not(&Why::AlreadySo, 1), "1 user: no change needed");
        assert_eq!(warning(&Change::Enable, 0), "They can sign in again. You can undo this.");
        assert_eq!((text_of(1_200, 4_213).as_str(), text_of(3, 0).as_str()), ("1,200 of 4,213", "3"));
    }
}
