//! Key holders: the client that presents an account's key owns the account, as in RODMENA `auth`.
//!
//! The client generates the key, which is a UUID. It is looked up by its hash, among all accounts. The account
//! has an id of its own, so a rotation or recovery of the key does not move any data.

use serde::{Deserialize, Serialize};

use crate::account::{self, Owner};
use crate::rows::{check_available, tables};
use crate::{
    AccountId, Context, Noun, Principal, Read, Rejection, Reply, SecretHash, settings, sign_up, subject_key,
};

/// The secrets of an account that is owned by its key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyHolder {
    /// The account's key.
    pub key: SecretHash,
    /// The secret that gets a new key for the account if the old one is lost. It is issued once.
    pub recovery: Option<SecretHash>,
}

/// Replaces the key of an account by means of the recovery secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recovery {
    pub presented: SecretHash,
    pub key: SecretHash,
    /// The next recovery secret, because the presented one works only once.
    pub next: SecretHash,
}

/// The account that is owned by this key.
pub fn account_of(rows: &dyn Read, key: &SecretHash) -> Result<Option<AccountId>, Rejection> {
    let account = tables::HOLDER_KEY.get(rows, key.as_bytes())?.map(|row| row.value);
    // The key authenticates its holder, without any row of the account.
    account.map(|account| check_available(rows, account).map(|()| account)).transpose()
}

/// The account that has this recovery secret.
pub fn account_of_recovery(rows: &dyn Read, secret: &SecretHash) -> Result<Option<AccountId>, Rejection> {
    Ok(tables::HOLDER_RECOVERY.get(rows, secret.as_bytes())?.map(|row| row.value))
}

/// The number of entries in an account, for the reply to a key rotation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Holdings {
    pub roles: usize,
    /// Principals with at least one role.
    pub members: usize,
    /// Distinct permissions of all roles.
    pub permissions: usize,
    /// Keys of subjects, including revoked and expired ones.
    pub subject_keys: usize,
    /// Whether the settings were ever changed.
    pub has_settings: bool,
}

/// Counts the data of an account. This reads all of it, so call it only for rare operations.
pub fn holdings(rows: &dyn Read, account: AccountId) -> Result<Holdings, Rejection> {
    let members = tables::MEMBERSHIP.count_heads(rows, account, |key| key.get(..Principal::KEY_BYTES));
    let permissions =
        tables::PERMISSION_ROLE.count_heads(rows, account, |key| key.split(|byte| *byte == 0).next());
    Ok(Holdings {
        roles: tables::ROLE.count(rows, account, &[], usize::MAX),
        members,
        permissions,
        subject_keys: subject_key::count(rows, account)?,
        has_settings: settings::find(rows, account)?.is_some(),
    })
}

/// Opens an account for a key that has none. If several nodes do this at once, the first command in the log
/// takes effect.
pub(crate) fn open(context: &mut Context<'_>, key: SecretHash) -> Result<Reply, Rejection> {
    if account_of(context.rows, &key)?.is_some() {
        return Err(Rejection::KeyTaken);
    }
    sign_up::require(context.rows, |allowed| allowed.key_accounts)?;
    account::add(context, Owner::KeyHolder)?;
    save(context, &KeyHolder { key, recovery: None })?;
    tables::HOLDER_KEY.put(context.rows, key.as_bytes(), &context.account)?;
    Ok(Reply::Done)
}

/// Replaces the key. The old key is invalid from then on.
pub(crate) fn rotate(context: &mut Context<'_>, next: SecretHash) -> Result<Reply, Rejection> {
    let mut holder = existing(context)?;
    replace_key(context, &mut holder, next)?;
    save(context, &holder)?;
    Ok(Reply::Done)
}

/// Sets the recovery secret. An account can do this only once.
pub(crate) fn set_recovery(context: &mut Context<'_>, secret: SecretHash) -> Result<Reply, Rejection> {
    let mut holder = existing(context)?;
    if holder.recovery.is_some() {
        return Err(Rejection::RecoveryIssued);
    }
    replace_recovery(context, &mut holder, secret)?;
    save(context, &holder)?;
    Ok(Reply::Done)
}

/// Replaces the key and the recovery secret. The presented recovery secret is invalid from then on.
pub(crate) fn recover(context: &mut Context<'_>, recovery: &Recovery) -> Result<Reply, Rejection> {
    if account_of_recovery(context.rows, &recovery.presented)? != Some(context.account) {
        return Err(Rejection::BadCredentials);
    }
    let mut holder = existing(context)?;
    if holder.key != recovery.key {
        replace_key(context, &mut holder, recovery.key)?;
    }
    replace_recovery(context, &mut holder, recovery.next)?;
    save(context, &holder)?;
    Ok(Reply::Done)
}

fn replace_key(context: &mut Context<'_>, holder: &mut KeyHolder, next: SecretHash) -> Result<(), Rejection> {
    if account_of(context.rows, &next)?.is_some() {
        return Err(Rejection::KeyTaken);
    }
    tables::HOLDER_KEY.delete(context.rows, holder.key.as_bytes());
    tables::HOLDER_KEY.put(context.rows, next.as_bytes(), &context.account)?;
    holder.key = next;
    Ok(())
}

fn replace_recovery(
    context: &mut Context<'_>,
    holder: &mut KeyHolder,
    next: SecretHash,
) -> Result<(), Rejection> {
    if account_of_recovery(context.rows, &next)?.is_some() {
        return Err(Rejection::IdTaken);
    }
    if let Some(old) = &holder.recovery {
        tables::HOLDER_RECOVERY.delete(context.rows, old.as_bytes());
    }
    tables::HOLDER_RECOVERY.put(context.rows, next.as_bytes(), &context.account)?;
    holder.recovery = Some(next);
    Ok(())
}

fn existing(context: &Context<'_>) -> Result<KeyHolder, Rejection> {
    let found = tables::HOLDER.get(context.rows, context.account, &[])?;
    found.map(|row| row.value).ok_or(Rejection::NotFound(Noun::Account))
}

fn save(context: &mut Context<'_>, holder: &KeyHolder) -> Result<(), Rejection> {
    tables::HOLDER.put(context.rows, context.account, &[], holder)
}
