//! Rejects changes by others to what a directory manages. The next push would undo them, or worse, never notice them.
//!
//! Callers check only real changes, because some clients send all fields to change one.

use super::{groups, is_one, ldap, posix, users};
use crate::authority::Caller;
use crate::ldap::posix::values::{KEYS, UNVERIFIED};
use crate::user::attributes::{self, Attributes};
use crate::{Context, GroupId, Principal, Rejection, UserId, level};

/// For a change of the names or the email address of a user.
pub(crate) fn user(context: &Context<'_>, id: UserId) -> Result<(), Rejection> {
    users::managed(context.rows, context.account, id)?.map_or(Ok(()), |_| Err(Rejection::ManagedElsewhere))
}

/// For a change of the attributes of a user. Those that the directory does not write stay editable.
pub(crate) fn attributes(context: &Context<'_>, id: UserId, new: &Attributes) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let directory = super::of_user(rows, account, id)?.filter(|_| context.level >= level::DOMAIN_CONTROLLERS);
    let Some(directory) = directory else { return user(context, id) };

    let mapped = directory.ldap_provider().map(|uid| ldap::options::of(rows, account, uid)).transpose()?;
    let writes_posix = posix::is_allowed(rows, account, directory.id);
    let is_managed = |key: &str| match &mapped {
        Some(options) => options.user_attributes.contains_key(key),
        None => key != UNVERIFIED && (writes_posix || !KEYS.contains(&key)),
    };

    let stored = attributes::of(rows, account, id)?;
    let [before, after] = [&stored, new]
        .map(|all| all.members().into_iter().filter(|(key, _)| is_managed(key)).collect::<Vec<_>>());
    if before == after { Ok(()) } else { Err(Rejection::ManagedElsewhere) }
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
