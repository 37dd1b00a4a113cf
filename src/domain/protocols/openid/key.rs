//! The keys that sign ID tokens and access tokens for applications.

use serde::{Deserialize, Serialize};

use crate::rows::tables;
use crate::{AccountId, Context, Lifetime, Read, Rejection, Reply, Sealed, Timestamp};

/// The purpose of a key. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Algorithm {
    /// Signs with RSA of 2048 bits, PKCS #1 v1.5 and SHA-256, which every library supports.
    Rs256,
    /// Signs with ECDSA on P-256 and SHA-256.
    Es256,
    /// Does not sign: it seals the ids of clients that registered themselves.
    Registration,
}

/// A key pair. The private key is sealed, and only `auth` opens it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Key {
    /// The `kid`. It is random and never reused.
    pub id: String,
    pub algorithm: Algorithm,
    /// The public key: an RSA key as PKCS #1, or an uncompressed point. Empty for a key without a public part.
    pub public: Vec<u8>,
    /// The private key, sealed.
    pub private: Sealed,
    pub created_at: Timestamp,
    /// The time from which the key signs. Before that, applications have time to fetch it.
    pub signs_from: Timestamp,
}

/// The data of a new key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewKey {
    pub id: String,
    pub algorithm: Algorithm,
    pub public: Vec<u8>,
    pub private: Sealed,
}

/// How long a new key is published before it signs. Clients may cache discovery documents and key sets for five
/// minutes.
const ANNOUNCED: Lifetime = Lifetime::from_secs(10 * 60);
/// How long an old key is kept, to verify ID tokens that clients send as hints.
const KEPT: Lifetime = Lifetime::from_secs(365 * 24 * 3_600);

/// The keys of the account.
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<Key>, Rejection> {
    let keys = tables::OPENID_KEY.scan(rows, account, &[], None, usize::MAX)?;
    Ok(keys.into_iter().map(|(_, row)| row.value).collect())
}

/// The row keys and revisions of all keys. They are equal as long as no key has changed.
pub fn revisions(rows: &dyn Read, account: AccountId) -> Vec<(Vec<u8>, u64)> {
    tables::OPENID_KEY.revisions(rows, account)
}

/// The key with this id.
pub fn find(rows: &dyn Read, account: AccountId, id: &str) -> Result<Option<Key>, Rejection> {
    Ok(tables::OPENID_KEY.get(rows, account, id.as_bytes())?.map(|row| row.value))
}

/// The key that signs with this algorithm at `now`: the newest one whose time has come.
pub fn current(keys: &[Key], algorithm: Algorithm, now: Timestamp) -> Option<&Key> {
    let of_kind = keys.iter().filter(|key| key.algorithm == algorithm);
    of_kind.filter(|key| key.signs_from <= now).max_by_key(|key| (key.signs_from, &key.id))
}

/// When the key was replaced; `None` as long as it signs.
pub fn signed_until(keys: &[Key], key: &Key) -> Option<Timestamp> {
    let of_kind = keys.iter().filter(|other| other.algorithm == key.algorithm);
    of_kind.map(|other| other.signs_from).filter(|from| *from > key.signs_from).min()
}

/// Adds the first keys of an account. If two nodes propose keys at the same time, the first command in the log
/// takes effect.
pub(crate) fn add(context: &mut Context<'_>, keys: &[NewKey]) -> Result<Reply, Rejection> {
    if !list(context.rows, context.account)?.is_empty() {
        return Ok(Reply::Changed(false));
    }
    put(context, keys, context.at)
}

pub(super) fn rotate(
    context: &mut Context<'_>,
    keys: &[NewKey],
    is_immediate: bool,
) -> Result<Reply, Rejection> {
    let before = list(context.rows, context.account)?;
    for old in &before {
        // If two keys could open registrations, a registration would survive the rotation that was meant to end
        // it.
        let ends_at_once = is_immediate || old.algorithm == Algorithm::Registration;
        let is_replaced = ends_at_once && keys.iter().any(|new| new.algorithm == old.algorithm);
        let is_forgotten = signed_until(&before, old).is_some_and(|until| until.plus(KEPT) <= context.at);
        if is_replaced || is_forgotten {
            tables::OPENID_KEY.delete(context.rows, context.account, old.id.as_bytes());
        }
    }
    put(context, keys, if is_immediate { context.at } else { context.at.plus(ANNOUNCED) })
}

fn put(context: &mut Context<'_>, keys: &[NewKey], signs_from: Timestamp) -> Result<Reply, Rejection> {
    for new in keys {
        if tables::OPENID_KEY.has(context.rows, context.account, new.id.as_bytes()) {
            return Err(Rejection::IdTaken);
        }
        let signs_from = if new.algorithm == Algorithm::Registration { context.at } else { signs_from };
        let key = Key {
            id: new.id.clone(),
            algorithm: new.algorithm,
            public: new.public.clone(),
            private: new.private.clone(),
            created_at: context.at,
            signs_from,
        };
        tables::OPENID_KEY.put(context.rows, context.account, new.id.as_bytes(), &key)?;
    }
    Ok(Reply::Changed(true))
}
