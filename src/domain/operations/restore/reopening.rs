//! Decides what a restore does to an account that was closed since the backup.
//!
//! Closing deletes no credential, and nobody can revoke one while the account is closed. So the restore deletes all that work
//! without a person.

use super::is_of_api_keys;
use super::merge::{Mode, Value, decode};
use super::terms::{ApiKeys, RestoreOptions};
use crate::openid::client::{Client, ClientKeys};
use crate::rows::{TableTag, encode, tables};
use crate::{AccountId, Read, Rejection, account, level};

/// Whether the account is closed in the cluster and open in the backup. A `replaced` restore may have opened its row already.
pub(super) fn is_reopened(
    now: &dyn Read,
    backup: &dyn Read,
    account: AccountId,
    replaced: Option<&Mode>,
) -> Result<bool, Rejection> {
    let is_closed = replaced.is_some_and(Mode::drops_api_keys)
        || account::find(now, account)?.is_some_and(|row| !row.value.is_open());
    Ok(is_closed && account::find(backup, account)?.is_some_and(|row| row.value.is_open()))
}

/// Decides which keys an account keeps that the cluster has, or rejects its reopening.
pub(super) fn decide_api_keys(
    now: &dyn Read,
    backup: &dyn Read,
    account: AccountId,
    options: &RestoreOptions,
    replaced: Option<&Mode>,
) -> Result<ApiKeys, Rejection> {
    let reopens = level::of(now)? >= level::RESTORED_API_KEYS && is_reopened(now, backup, account, replaced)?;
    if reopens && options.keeps_disabled {
        let why = "the account was closed since the backup, and stays closed; omit this option to reopen it";
        return Err(Rejection::invalid("keep_disabled", why));
    }

    Ok(if reopens || replaced.is_some_and(Mode::drops_api_keys) { ApiKeys::Dropped } else { ApiKeys::InBoth })
}

/// Removes the credentials from a row that the other rules have `merged`.
pub(super) fn drop_credentials(table: TableTag, merged: Value) -> Result<Value, Rejection> {
    if is_of_api_keys(table) {
        return Ok(None);
    }

    match decode::<Client>(merged.as_deref().filter(|_| table == tables::OPENID_CLIENT.tag()))? {
        Some(client) if client.keys != ClientKeys::None => {
            encode(&Client { keys: ClientKeys::None, ..client }).map(Some)
        }
        Some(_) | None => Ok(merged),
    }
}
