//! Stores rows that expire, and deletes them afterwards. One index lists the rows of all these tables by their expiry.

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::rows::{Table, prefix_of, tables};
use crate::{AccountId, Context, Read, Rejection, Rows, Timestamp};

/// A row that is deleted some time after it expires.
pub(crate) trait Expires: Serialize + DeserializeOwned {
    fn expires_at(&self) -> Timestamp;
}

/// Writes a row, and deletes a few expired ones, so that the tables shrink faster than they grow.
pub(crate) fn put<V: Expires>(
    context: &mut Context<'_>,
    table: &Table<V>,
    key: &[u8],
    value: &V,
) -> Result<(), Rejection> {
    prune(context.rows, context.account, context.at, PRUNED_PER_WRITE)?;
    delete(context, table, key)?;
    tables::OPENID_EXPIRY.put(context.rows, context.account, &index_key(table, key, value), &())?;
    table.put(context.rows, context.account, key, value)
}

pub(crate) fn delete<V: Expires>(
    context: &mut Context<'_>,
    table: &Table<V>,
    key: &[u8],
) -> Result<(), Rejection> {
    if let Some(row) = table.get(context.rows, context.account, key)? {
        tables::OPENID_EXPIRY.delete(context.rows, context.account, &index_key(table, key, &row.value));
        table.delete(context.rows, context.account, key);
    }
    Ok(())
}

/// Lets the rows of a table expire in a new cluster, which keeps them but not their index.
pub(crate) fn index_all<V: Expires>(
    rows: &mut dyn Rows,
    account: AccountId,
    table: &Table<V>,
) -> Result<(), Rejection> {
    for (key, row) in table.scan(rows, account, &[], None, usize::MAX)? {
        tables::OPENID_EXPIRY.put(rows, account, &index_key(table, &key, &row.value), &())?;
    }
    Ok(())
}

/// Deletes at most `limit` rows that expired before `at`. Returns whether there were any.
pub(crate) fn prune(
    rows: &mut dyn Rows,
    account: AccountId,
    at: Timestamp,
    limit: usize,
) -> Result<bool, Rejection> {
    let keys = expired(rows, account, at, limit)?;
    for key in &keys {
        let row = key.get(size_of::<u64>()..).ok_or(Rejection::Damaged)?;
        rows.delete(&[prefix_of(account).as_slice(), row].concat());
        tables::OPENID_EXPIRY.delete(rows, account, key);
    }
    Ok(!keys.is_empty())
}

/// Whether a row that expired before `at` is still stored.
pub(crate) fn has_expired(rows: &dyn Read, account: AccountId, at: Timestamp) -> Result<bool, Rejection> {
    Ok(!expired(rows, account, at, 1)?.is_empty())
}

fn expired(
    rows: &dyn Read,
    account: AccountId,
    at: Timestamp,
    limit: usize,
) -> Result<Vec<Vec<u8>>, Rejection> {
    let first = tables::OPENID_EXPIRY.scan(rows, account, &[], None, limit)?;
    let at = at.0.to_be_bytes();
    Ok(first.into_iter().map(|(key, _)| key).take_while(|key| key.as_slice() < at.as_slice()).collect())
}

pub(super) fn index_key<V: Expires>(table: &Table<V>, key: &[u8], value: &V) -> Vec<u8> {
    [value.expires_at().0.to_be_bytes().as_slice(), &table.tag().path(&[key])].concat()
}

const PRUNED_PER_WRITE: usize = 4;
