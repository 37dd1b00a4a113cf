//! Names the users and groups that lose access by a sync.

use super::sync;
use crate::user::UserStatus;
use crate::{AccountId, GroupId, ProviderUid, Read, Rejection, UserId, group, user};

/// The [`sync::Losses`] with logins and names, and without what was deleted since.
#[derive(Debug, Default)]
pub struct NamedLosses {
    pub disabled: Vec<(UserId, String)>,
    pub missing: Vec<(UserId, String)>,
    pub groups: Vec<(GroupId, String, u64)>,
}

/// Those of the last sync. The caller decides who may read them.
pub fn name(rows: &dyn Read, account: AccountId, provider: ProviderUid) -> Result<NamedLosses, Rejection> {
    let losses = sync::losses(rows, account, provider)?;

    let mut groups = Vec::new();
    for (id, removed) in losses.groups {
        groups.extend(group::find(rows, account, id)?.map(|row| (id, row.value.name.to_string(), removed)));
    }
    Ok(NamedLosses {
        disabled: name_users(rows, account, &losses.disabled)?,
        missing: name_users(rows, account, &losses.missing)?,
        groups,
    })
}

fn name_users(
    rows: &dyn Read,
    account: AccountId,
    ids: &[UserId],
) -> Result<Vec<(UserId, String)>, Rejection> {
    let mut named = Vec::new();
    for id in ids {
        let found = user::find(rows, account, *id)?.filter(|row| row.value.status != UserStatus::Deleted);
        named.extend(found.map(|row| (*id, row.value.login())));
    }
    named.sort_by(|(_, one), (_, other)| one.cmp(other));
    Ok(named)
}
