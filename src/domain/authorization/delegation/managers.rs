//! Finds the users who manage a group, to send them an email.

use std::collections::BTreeSet;

use super::Manages;
use crate::rows::tables;
use crate::{AccountId, GroupId, Principal, Read, Rejection, UserId, effective, role, user};

/// The most managers who get one email.
pub const MAX_MANAGERS: usize = 20;
/// The most holders of roles that are looked at.
const MAX_CANDIDATES: usize = 100;

/// Up to [`MAX_MANAGERS`] active users with a role that manages the group by name. They may lack a permission that it gives.
pub fn list_managers(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
) -> Result<BTreeSet<UserId>, Rejection> {
    let mut managers = BTreeSet::new();
    let mut room = MAX_CANDIDATES;

    for (key, row) in tables::ROLE_MANAGES.scan(rows, account, &[], None, usize::MAX)? {
        if room == 0 || !matches!(&row.value, Manages::Named { groups, .. } if groups.contains(&group)) {
            continue;
        }

        let holders = effective::holders_of(rows, account, &role::name_in(&key, 0)?, room)?;
        room = room.saturating_sub(holders.len().max(1));
        for (holder, _) in holders {
            if let Principal::User(id) = holder
                && managers.len() < MAX_MANAGERS
                && user::find(rows, account, id)?.is_some_and(|row| row.value.is_active())
            {
                managers.insert(id);
            }
        }
    }
    Ok(managers)
}
