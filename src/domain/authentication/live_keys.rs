//! Finds the valid API keys of a service account or a subject. Ended keys are [kept](crate::upkeep) for more than a year, so an
//! owner who rotates often has thousands. Such an owner gets a row that lists the others.

use serde::Serialize;
use serde::de::DeserializeOwned;
use uuid::Uuid;

use crate::rows::{Table, tables};
use crate::{AccountId, ApiKeyId, Context, Read, Rejection, level, purge};

/// An owner with fewer keys needs no list.
const MANY: usize = 100;

/// All valid keys of the owner, and perhaps ended ones. `table` is by owner, then key id.
pub(crate) fn read_candidates<K: Serialize + DeserializeOwned>(
    table: &Table<K>,
    rows: &dyn Read,
    account: AccountId,
    owner: &Uuid,
) -> Result<Vec<K>, Rejection> {
    let Some(listed) = tables::LIVE_KEYS.get(rows, account, owner.as_bytes())? else {
        let all = table.scan(rows, account, owner.as_bytes(), None, usize::MAX)?;
        return Ok(all.into_iter().map(|(_, row)| row.value).collect());
    };

    let mut keys = Vec::new();
    for id in listed.value {
        let path = [*owner.as_bytes(), *id.uuid().as_bytes()].concat();
        keys.extend(table.get(rows, account, &path)?.map(|row| row.value));
    }
    Ok(keys)
}

/// Call this with all valid keys of the owner, after one was added.
pub(crate) fn note_added<K: Serialize + DeserializeOwned>(
    table: &Table<K>,
    context: &mut Context<'_>,
    owner: &Uuid,
    live: Vec<ApiKeyId>,
) -> Result<(), Rejection> {
    let many = purge::scale(MANY);
    let has_many = context.level >= level::PURGES
        && table.count(context.rows, context.account, owner.as_bytes(), many) == many;
    tables::LIVE_KEYS.set(context.rows, context.account, owner.as_bytes(), has_many.then_some(live).as_ref())
}

/// For a deleted owner.
pub(crate) fn forget(context: &mut Context<'_>, owner: &Uuid) -> Result<(), Rejection> {
    tables::LIVE_KEYS.set(context.rows, context.account, owner.as_bytes(), None)
}
