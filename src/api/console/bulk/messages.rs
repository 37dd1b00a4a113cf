//! Texts for a change of many users: its name, its effect, and the reasons why users are skipped.

use crate::api::console::numbers::grouped;
use crate::app::console::bulk::{Change, Why};
use crate::domain::Rejection;
use crate::http::problem::Problem;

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
        Change::Assign(role) => format!("Give {whom} the role {role}?"),
        Change::Unassign(role) => format!("Take the role {role} from {whom}?"),
        Change::EndSessions => format!("Sign {whom} out everywhere?"),
        Change::NewPassword => format!("Demand a new password of {whom}?"),
    }
}

/// The title while the change is running.
pub(super) fn kind(change: &Change) -> String {
    match change {
        Change::Enable => "Enabling users".to_owned(),
        Change::Disable => "Disabling users".to_owned(),
        Change::Delete => "Deleting users".to_owned(),
        Change::Restore => "Restoring users".to_owned(),
        Change::Assign(role) => format!("Giving the role {role}"),
        Change::Unassign(role) => format!("Taking the role {role}"),
        Change::EndSessions => "Signing users out".to_owned(),
        Change::NewPassword => "Demanding new passwords".to_owned(),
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
        Change::Assign(role) => format!("Role {role} given to {whom}"),
        Change::Unassign(role) => format!("Role {role} taken from {whom}"),
        Change::EndSessions => format!("{whom} signed out everywhere"),
        Change::NewPassword => format!("New password demanded of {whom}"),
    }
}

/// The effect of the change, and whether it can be undone. For `lasting` users, the user cannot undo it.
pub(super) fn warning(change: &Change, lasting: usize) -> String {
    let effect = match change {
        Change::Enable => "They can sign in again.",
        Change::Disable => "They cannot sign in, and their sessions end for good.",
        Change::Delete => {
            "They cannot sign in, and their sessions end for good. After 7 days nothing is left of them."
        }
        Change::Restore => "They are as they were before they were deleted, but signed out.",
        Change::Assign(_) => "They may do all that the role allows, at once.",
        Change::Unassign(_) => "They lose what no other role gives them, at once.",
        Change::EndSessions => "They have to sign in again, everywhere. Ended sessions stay ended.",
        Change::NewPassword => {
            "Their passwords stop working, and their sessions end. Each gets a mail with a link for a new \
             one. Nothing brings the old ones back."
        }
    };
    match (change.opposite(), lasting) {
        (None, _) => effect.to_owned(),
        (Some(_), 0) => format!("{effect} You can undo this."),
        (Some(_), _) => {
            let whom = users(lasting);
            format!("{effect} You cannot undo this for {whom}: it would give them more than you may do.")
        }
    }
}

/// How many users are skipped, and why.
pub(super) fn why_not(why: &Why, count: usize) -> String {
    let reason = match why {
        Why::Yourself => "that is you".to_owned(),
        Why::Root => "the root user only changes by itself".to_owned(),
        Why::AlreadySo => "it is so already".to_owned(),
        Why::Deleted => "deleted, and only \"Restore\" undoes that".to_owned(),
        Why::ChangedSince => "changed again since".to_owned(),
        Why::NoMail => "a mail with a link would not reach them".to_owned(),
        Why::Forbidden(needed) => format!("you would need {needed}"),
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
        assert_eq!(why_not(&Why::AlreadySo, 1), "1 user: it is so already");
        assert_eq!(warning(&Change::Enable, 0), "They can sign in again. You can undo this.");
        assert_eq!((text_of(1_200, 4_213).as_str(), text_of(3, 0).as_str()), ("1,200 of 4,213", "3"));
    }
}
