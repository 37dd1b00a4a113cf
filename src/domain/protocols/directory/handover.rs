//! How users and groups become a directory's: by its first change, or from an administrator.
//!
//! Whoever controls a directory can sign in as its users and join its groups. So it gets those with rights only from a holder
//! of `*`.

use super::groups::{self, ManagedGroup};
use super::leavers::{self, Leaver};
use super::users::{self, ManagedUser};
use super::{Directory, ExternalName, existing, imported};
use crate::address::is_same;
use crate::credential::{self, Cause};
use crate::effective::is_privileged;
use crate::openid::email;
use crate::user::{self, User, deletion};
use crate::{
    Context, GroupId, Principal, Rejection, Reply, Resource, ServiceId, UserId, audit, federation, group,
    mail,
};
use crate::{Email, factor, level};

/// Rejects the directory unless it manages the user, or may take the user over.
pub(super) fn may_have_user(
    context: &Context<'_>,
    directory: &Directory,
    id: UserId,
) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let is_allowed = match users::manager_of(rows, account, id)? {
        Some(manager) => manager == directory.id,
        None => {
            users::disabled_by(rows, account, id)?.is_none_or(|other| other == directory.id)
                && !is_privileged(rows, account, id)?
        }
    };
    if is_allowed { Ok(()) } else { Err(not_handed_over("user")) }
}

/// The same for a group.
pub(super) fn may_have_group(
    context: &Context<'_>,
    directory: &Directory,
    id: GroupId,
) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let is_allowed = match groups::manager_of(rows, account, id)? {
        Some(manager) => manager == directory.id,
        None => !group::gives_rights(rows, account, id)?,
    };
    if is_allowed { Ok(()) } else { Err(not_handed_over("group")) }
}

/// Makes an unmanaged user the directory's own. A stranger may have registered an address that nobody has confirmed, or a
/// name, in order to get the employee's rights later. So such a user loses all credentials.
pub(super) fn take_over(
    context: &mut Context<'_>,
    directory: &Directory,
    user: &User,
    row: &ManagedUser,
    new_email: Option<&Email>,
) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    // The stranger may have confirmed another address since the directory has looked the user up.
    let leaves_own_address = context.level >= level::GUARDS
        && !is_same(context.level, user.email.as_ref(), new_email)
        && email::is_own(rows, account, user)?;
    let is_doubtful = user.email.is_none() || leaves_own_address || email::is_claimed(rows, account, user)?;

    adopt(context, user, row, is_doubtful)?;
    let detail = format!("{}{}", directory.cause(), if is_doubtful { "; credentials removed" } else { "" });
    record(context, Principal::User(user.id), directory, &detail)
}

/// Gives the directory the imported user who waits for the entry with this login.
pub(super) fn link_imported(
    context: &mut Context<'_>,
    directory: &Directory,
    id: UserId,
    login: &ExternalName,
) -> Result<(), Rejection> {
    may_have_user(context, directory, id)?;
    let user = user::existing(context.rows, context.account, id)?;

    // Keycloak has logins in lower case, and applications know them so. With the entry's spelling in the row, the name stays.
    let mut row = first_row(directory.id, &user)?;
    if user.name.as_ref().is_some_and(|name| name.folded() == login.folded()) {
        row.user_name = login.clone();
    }

    // Somebody with fewer rights than the importer may have set a password meanwhile.
    adopt(context, &user, &row, true)?;
    record(context, Principal::User(id), directory, &format!("{}; imported", directory.cause()))
}

/// Records that the directory has taken over a user or a group.
pub(super) fn record(
    context: &mut Context<'_>,
    what: impl std::fmt::Display,
    directory: &Directory,
    detail: &str,
) -> Result<(), Rejection> {
    let target = format!("{what} {}", Resource::Directory(directory.id));
    audit::append_beside(context, "directory.assign", target, detail)
}

/// The row of a user about whom the directory has said nothing yet.
pub(super) fn first_row(directory: ServiceId, user: &User) -> Result<ManagedUser, Rejection> {
    let user_name = ExternalName::parse("userName", &users::default_name(user))?;
    Ok(ManagedUser { directory, user_name, external_id: None })
}

pub(super) fn set_user_manager(
    context: &mut Context<'_>,
    id: UserId,
    directory: Option<ServiceId>,
) -> Result<Reply, Rejection> {
    // Otherwise the next sync would take the user back by that identity.
    let left = super::of_user(context.rows, context.account, id)?.filter(|old| Some(old.id) != directory);
    if let Some(provider) = left.and_then(|old| old.ldap_provider()) {
        super::ldap::migration::revoke_if_pending(context, id)?;
        federation::identity::unlink(context, id, provider)?;
    }
    let (rows, account) = (&*context.rows, context.account);
    let user = user::existing(rows, account, id)?;
    let (before, leaver) = (users::managed(rows, account, id)?, leavers::find(rows, account, id)?);
    let Some(directory) = directory else {
        // A leaver stays disabled, now by the administrators.
        leavers::set(context, id, None)?;
        users::set_managed(context, id, None)?;
        return Ok(Reply::Changed(before.is_some() || leaver.is_some()));
    };
    existing(rows, account, directory)?;
    if user.is_root {
        return Err(Rejection::Misplaced("a directory cannot manage the root user".to_owned()));
    }
    match before {
        Some(before) if before.directory == directory => return Ok(Reply::Changed(false)),
        Some(before) => {
            users::set_managed(context, id, Some(&ManagedUser { directory, external_id: None, ..before }))?;
        }
        None => {
            // Administrators know to whom they have given rights, and must not lock themselves out.
            let is_doubtful = email::is_claimed(rows, account, &user)? && !is_privileged(rows, account, id)?;
            adopt(context, &user, &first_row(directory, &user)?, is_doubtful)?;
        }
    }
    leavers::set(context, id, leaver.map(|leaver| Leaver { directory, ..leaver }).as_ref())?;
    Ok(Reply::Changed(true))
}

pub(super) fn set_group_manager(
    context: &mut Context<'_>,
    id: GroupId,
    directory: Option<ServiceId>,
) -> Result<Reply, Rejection> {
    group::existing(context, id)?;
    if let Some(directory) = directory {
        existing(context.rows, context.account, directory)?;
    }
    if groups::manager_of(context.rows, context.account, id)? == directory {
        return Ok(Reply::Changed(false));
    }
    let row = directory.map(|directory| ManagedGroup { directory, external_id: None });
    groups::set_managed(context, id, row.as_ref())?;
    group::touch(context, id)?;
    Ok(Reply::Changed(true))
}

fn adopt(
    context: &mut Context<'_>,
    user: &User,
    row: &ManagedUser,
    is_doubtful: bool,
) -> Result<(), Rejection> {
    if is_doubtful {
        revoke_doubtful(context, user)?;
    }
    imported::stop_waiting(context, user.id)?;

    // From now on the address is the directory's entry, and no link may change it.
    email::assigned(context, user.id);
    mail::revoke_address_links(context, user.id)?;
    if deletion::find(context.rows, context.account, user.id)?.is_some_and(|row| row.is_own(user.id)) {
        deletion::forget(context, user.id)?;
    }
    users::set_managed(context, user.id, Some(row))
}

/// Removes what somebody else may have set up. No other link removes a factor, so this is where a link keeps MFA on.
fn revoke_doubtful(context: &mut Context<'_>, user: &User) -> Result<(), Rejection> {
    if imported::keeps_factors(context.rows, context.account, user)? {
        return credential::revoke(context, user.id, Cause::ImportedUserLinked);
    }

    if context.level >= level::DIRECTORY_IMPORTS && factor::has_any(context.rows, context.account, user.id)? {
        factor::demand::from_user(context, user.id)?;
    }
    credential::revoke(context, user.id, Cause::DirectoryTookOver)
}

fn not_handed_over(noun: &str) -> Rejection {
    Rejection::Forbidden(format!("that an administrator hands this {noun} to the directory first"))
}
