//! Invitations by a group's manager, who has `iam:users:invite` instead of `iam:users:write`.
//!
//! | the manager may not | because |
//! |---|---|
//! | get the link | she could become the owner of any address |
//! | choose a username or attributes | applications identify and authorize users by them |
//! | choose an end date | it holds for the address, also if a provider or another invitation creates the user |
//! | invite into a group with administrative rights | a second mailbox of hers would outlast her own rights |
//!
//! # Why this is a permission
//! Each wildcard that covers it covers `iam:users:write` too, so no existing role gains anything.

use super::{expired, find_stored};
use crate::authority::{Me, permission};
use crate::mail::link::Purpose;
use crate::mail::sent::{self, Kind};
use crate::mail::{ItemId, is_configured};
use crate::{Email, GroupId, Noun, Rejection, directory, group, level};

/// Whether the caller may invite only as a manager.
pub(in crate::messaging::mail) fn applies_to(me: &Me<'_>) -> Result<bool, Rejection> {
    Ok(!me.holds(permission::WRITE_USERS)?
        && me.holds(permission::INVITE_USERS)?
        && level::of(me.rows())? >= level::INVITATIONS_BY_MANAGERS)
}

/// `emails` is empty when a stored invitation is checked again.
pub(in crate::messaging::mail) fn may_invite(
    me: &Me<'_>,
    emails: &[Email],
    groups: &[GroupId],
) -> Result<(), Rejection> {
    let (rows, account) = (me.rows(), me.account());
    if groups.is_empty() {
        return Err(deny("invite without a group that you manage"));
    }
    for id in groups {
        // Nobody joins the group of a directory by an invitation.
        if !me.managed()?.has_group(*id) || directory::groups::manager_of(rows, account, *id)?.is_some() {
            return Err(deny("invite into a group whose members you do not manage"));
        }
        me.add_to_group(*id)?;
    }
    if !group::select_administrative(rows, account, groups.iter().copied())?.is_empty() {
        return Err(deny("invite into a group with administrative rights"));
    }

    if !emails.is_empty() && !is_configured(rows)? {
        return Err(Rejection::NoMail);
    }
    emails.iter().try_for_each(|email| may_replace(me, email))
}

/// The invitations of others do not exist for a manager.
pub(in crate::messaging::mail) fn may_revoke(me: &Me<'_>, id: ItemId) -> Result<(), Rejection> {
    let inviter = find_stored(me.rows(), me.account(), id)?.and_then(|found| found.by);
    if inviter == Some(*me.principal()) { Ok(()) } else { Err(Rejection::NotFound(Noun::Invitation)) }
}

/// An expired invitation counts too: it can be sent again, and its end date still holds.
fn may_replace(me: &Me<'_>, email: &Email) -> Result<(), Rejection> {
    let recipient = sent::recipient_id(None, email);
    for (id, _) in sent::to(me.rows(), me.account(), recipient, Kind::Link(Purpose::Invitation))? {
        let found = find_stored(me.rows(), me.account(), id)?;
        if found.is_some_and(|one| expired::is_unanswered(&one) && one.by != Some(*me.principal())) {
            return Err(deny("replace somebody else's invitation"));
        }
    }
    Ok(())
}

fn deny(action: &str) -> Rejection {
    Rejection::Forbidden(format!("`{}`, to {action}", permission::WRITE_USERS))
}
