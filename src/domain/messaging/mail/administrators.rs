//! Notices to the administrators of an account.

use std::collections::BTreeSet;

use super::outbox::{self, Notice};
use crate::{AccountId, Context, Principal, Read, Rejection, UserId, account, effective, role};

/// The most administrators who get one notice.
const MAX_ADMINISTRATORS: usize = 20;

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
