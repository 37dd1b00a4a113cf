//! Notices to the administrators of an account.

use std::collections::BTreeSet;

use super::outbox::{self, Notice};
use crate::authority::permission;
use crate::group::nested;
use crate::{
    AccountId, Context, Principal, Read, Rejection, UserId, access_request, account, binding, effective, role,
};

/// The most administrators who get one notice.
const MAX_ADMINISTRATORS: usize = 20;
/// The same for [`notify_all`].
const MAX_OVERSEEING: usize = 100;

/// Sends a notice to the root user and to users with this permission, [`MAX_ADMINISTRATORS`] at most.
pub(crate) fn notify(context: &mut Context<'_>, permission: &str, notice: &Notice) -> Result<(), Rejection> {
    let found = list(context.rows, context.account, permission)?;
    found.into_iter().try_for_each(|user| outbox::notify(context, user, notice.clone()))
}

/// The users to whom [`notify`] writes.
pub(crate) fn list(rows: &dyn Read, id: AccountId, permission: &str) -> Result<BTreeSet<UserId>, Rejection> {
    let root = account::find(rows, id)?.and_then(|row| row.value.root());
    let mut found: BTreeSet<UserId> = root.into_iter().collect();
    for role in role::which_hold(rows, id, permission)? {
        for (member, _) in effective::holders_of(rows, id, &role, MAX_ADMINISTRATORS)? {
            if let Principal::User(user) = member
                && found.len() < MAX_ADMINISTRATORS
            {
                found.insert(user);
            }
        }
    }
    Ok(found)
}

/// Sends a notice about the account's security to everybody who oversees it, or can activate the rights to.
pub(crate) fn notify_all(context: &mut Context<'_>, notice: &Notice) -> Result<(), Rejection> {
    if !super::is_configured(context.rows)? {
        return Ok(());
    }

    let found = list_overseeing(context.rows, context.account)?;
    found.into_iter().try_for_each(|user| outbox::notify(context, user, notice.clone()))
}

/// Holders of `*` come first, so that nobody with fewer rights can crowd them out.
fn list_overseeing(rows: &dyn Read, id: AccountId) -> Result<BTreeSet<UserId>, Rejection> {
    let mut found = BTreeSet::from_iter(account::find(rows, id)?.and_then(|row| row.value.root()));
    for wanted in [permission::EVERYTHING, permission::WRITE_SETTINGS, permission::READ_AUDIT] {
        for role in role::which_hold(rows, id, wanted)? {
            let holders = effective::holders_of(rows, id, &role, MAX_OVERSEEING)?;
            add_users(&mut found, holders.into_iter().map(|(member, _)| member));

            let granting = nested::walk(binding::groups_with(rows, id, &role)?, |one| {
                nested::children_of(rows, id, one)
            })?;
            for group in granting.ids() {
                for eligible in access_request::settings::list_activating(rows, id, group)? {
                    add_users(&mut found, nested::all_members_of(rows, id, eligible, None, MAX_OVERSEEING)?);
                }
            }
            if found.len() >= MAX_OVERSEEING {
                return Ok(found);
            }
        }
    }
    Ok(found)
}

fn add_users(found: &mut BTreeSet<UserId>, members: impl IntoIterator<Item = Principal>) {
    for member in members {
        if let Principal::User(user) = member
            && found.len() < MAX_OVERSEEING
        {
            found.insert(user);
        }
    }
}
