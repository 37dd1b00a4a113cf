//! Rejects changes by others to what a directory manages. The next push would undo them, or worse, never notice them.
//!
//! Callers check only real changes, because some clients send all fields to change one.

use super::{groups, is_one, ldap, users};
use crate::authority::Caller;
use crate::user::attributes::Attributes;
use crate::{Context, GroupId, Principal, Rejection, UserId};

/// For a change of the names or the email address of a user.
pub(crate) fn user(context: &Context<'_>, id: UserId) -> Result<(), Rejection> {
    users::managed(context.rows, context.account, id)?.map_or(Ok(()), |_| Err(Rejection::ManagedElsewhere))
}

/// For a change of the attributes of a user.
pub(crate) fn attributes(context: &Context<'_>, id: UserId, new: &Attributes) -> Result<(), Rejection> {
    if ldap::details::may_edit_attributes(context, id, new)? { Ok(()) } else { user(context, id) }
}

/// For a change of the name or the members of a group.
pub(crate) fn group(context: &Context<'_>, id: GroupId) -> Result<(), Rejection> {
    groups::managed(context.rows, context.account, id)?.map_or(Ok(()), |_| Err(Rejection::ManagedElsewhere))
}

/// For the deletion of a user: managed users do not delete themselves.
pub(crate) fn deletion(context: &Context<'_>, id: UserId) -> Result<(), Rejection> {
    let is_own =
        matches!(context.caller, Caller::SignedIn { principal, .. } if *principal == Principal::User(id));
    if is_own { user(context, id) } else { Ok(()) }
}

/// For a new role, binding or group of a principal.
pub(crate) fn grantee(context: &Context<'_>, principal: &Principal) -> Result<(), Rejection> {
    if is_one(context.rows, context.account, principal) {
        return Err(Rejection::Misplaced("a directory cannot have roles or groups".to_owned()));
    }
    Ok(())
}

/// Whether a directory sends the command.
pub(crate) fn is_caller(context: &Context<'_>) -> bool {
    matches!(context.caller, Caller::SignedIn { principal, .. } if is_one(context.rows, context.account, principal))
}
