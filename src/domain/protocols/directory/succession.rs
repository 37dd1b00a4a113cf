//! A leaver gives up the names that its directory has given to a successor. Everything else stays with the leaver.

use super::{Directory, ExternalName, users};
use crate::rows::tables;
use crate::user::{self, User};
use crate::{AccountId, Context, Read, Rejection, UserId, UserName, level, mail};

/// The users who have one of these folded names, as a username or as an address.
pub(super) fn holders(
    rows: &dyn Read,
    account: AccountId,
    keys: &[String],
) -> Result<Vec<UserId>, Rejection> {
    let mut found = Vec::new();
    for key in keys {
        for index in [&tables::USER_NAME, &tables::USER_EMAIL, &tables::MANAGED_USER_NAME] {
            let holder = index.get(rows, account, key.as_bytes())?.map(|row| row.value);
            found.extend(holder.filter(|id| !found.contains(id)));
        }
    }
    Ok(found)
}

/// Whether the user is one of the directory's leavers, who give up their names.
pub(super) fn gives_way(context: &Context<'_>, directory: &Directory, id: UserId) -> Result<bool, Rejection> {
    let (rows, account, directory) = (&*context.rows, context.account, Some(directory.id));
    Ok(users::manager_of(rows, account, id)? == directory
        && users::disabled_by(rows, account, id)? == directory)
}

/// Takes the folded names that an active user needs from the directory's leavers.
pub(super) fn vacate_names(
    context: &mut Context<'_>,
    directory: &Directory,
    successor: UserId,
    keys: &[String],
) -> Result<(), Rejection> {
    for holder in holders(context.rows, context.account, keys)? {
        if holder != successor && gives_way(context, directory, holder)? {
            give_up_names(context, directory, holder, keys)?;
        }
    }
    Ok(())
}

fn give_up_names(
    context: &mut Context<'_>,
    directory: &Directory,
    id: UserId,
    keys: &[String],
) -> Result<(), Rejection> {
    let mut row = users::managed(context.rows, context.account, id)?.ok_or(Rejection::Damaged)?;
    let before = user::existing(context.rows, context.account, id)?;
    let former = format!("former-{id}");
    let email = before.email.clone().filter(|email| !keys.contains(&email.folded()));
    let name = match before.name.clone().filter(|name| !keys.contains(&name.folded())) {
        Some(name) => name,
        None => UserName::parse(&former)?,
    };

    // A SCIM client finds its users by `userName`, so only the client changes that.
    if directory.ldap_provider().is_some() && keys.contains(&row.user_name.folded()) {
        row.user_name = ExternalName::parse("login", &former)?;
        users::set_managed(context, id, Some(&row))?;
    }
    if email != before.email {
        mail::address_assigned(context, id)?;
        if context.level >= level::GUARDS {
            mail::invitation::end_all(context, before.email.as_ref())?;
        }
    }
    user::set_names(context, &User { name: Some(name), email, ..before })
}
