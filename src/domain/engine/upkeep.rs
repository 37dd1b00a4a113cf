//! Cleanup: deletes sessions and keys that ended long ago, because all rows are in the memory of every node.
//!
//! Each command deletes a few ended sessions of its own account, so an account without new commands keeps its last ones.
//! Revoked and expired keys stay until their owner is deleted. The leader searches for both and proposes their deletion.
//!
//! # How long ended keys stay
//! As long as the account keeps its audit records, so that readers can still look up a key that a record names. And for at
//! least 400 days: after the result of a request with an idempotency key is deleted, the same request generates the same
//! key again. This must not make a revoked key valid, and is refused as long as the old key is stored.
//!
//! # Why the leader names the keys
//! An account may have many keys. If `apply` searched for them, every node would read them all while other commands wait.

#[cfg(test)]
mod tests;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::access_request::{self, AccessRequestCommand};
use crate::audit::retention;
use crate::offboarding::{self, OffboardingCommand};
use crate::openid::expiry;
use crate::openid::secret::ClientSecret;
use crate::rows::{Table, tables};
use crate::service::ApiKey;
use crate::subject_key::SubjectKey;
use crate::user::deleted_logins;
use crate::user::deletion::DeletionCommand;
use crate::{
    AccountId, Action, Context, Lifetime, Read, Rejection, Reply, Rows, Timestamp, session, subject,
};

/// The keys of an account that ended long ago, each by the rest of its row key. Sessions need not be listed, because an
/// index sorts them by expiry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Leftovers {
    pub api_keys: Vec<Vec<u8>>,
    pub subject_keys: Vec<Vec<u8>>,
    pub client_secrets: Vec<Vec<u8>>,
}

/// A credential that can end.
trait Ends: Serialize + DeserializeOwned {
    /// `None` as long as no end is set.
    fn end(&self) -> Option<Timestamp>;
}

impl Ends for ApiKey {
    fn end(&self) -> Option<Timestamp> {
        self.revoked_at.into_iter().chain([self.expires_at]).min()
    }
}

impl Ends for SubjectKey {
    fn end(&self) -> Option<Timestamp> {
        self.revoked_at.into_iter().chain(self.expires_at).min()
    }
}

impl Ends for ClientSecret {
    fn end(&self) -> Option<Timestamp> {
        self.expires_at
    }
}

/// The next command that cleans up an account, if it needs one.
pub fn find_action(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<Option<Action>, Rejection> {
    let users = deleted_logins::find_expired(rows, account, now)?;
    if !users.is_empty() {
        return Ok(Some(DeletionCommand::EraseLogins { users }.into()));
    }

    let users = offboarding::upkeep::find_outdated(rows, account, now)?;
    if !users.is_empty() {
        return Ok(Some(Action::Offboarding(OffboardingCommand::Reconcile { users })));
    }

    let requests = access_request::upkeep::find_due(rows, account, now)?;
    if !requests.is_empty() {
        return Ok(Some(Action::AccessRequest(AccessRequestCommand::ClearUp { requests })));
    }

    Ok(find(rows, account, now)?.map(Action::ClearUp))
}

/// Some of the rows that can be deleted in an account; `None` if a command would change nothing.
pub fn find(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<Option<Leftovers>, Rejection> {
    let before = kept_since(rows, account, now)?;
    let found = Leftovers {
        api_keys: ended(&tables::API_KEY, rows, account, before)?,
        subject_keys: ended(&tables::SUBJECT_KEY, rows, account, before)?,
        client_secrets: ended(&tables::CLIENT_SECRET, rows, account, before)?,
    };
    let is_due = found != Leftovers::default()
        || has_old_sessions(rows, account, now)?
        || expiry::has_expired(rows, account, Timestamp(now.0.saturating_sub(DAY.0)))?;
    Ok(is_due.then_some(found))
}

impl Leftovers {
    /// Deletes these keys and some ended sessions. Skips keys that no longer exist or must still be kept.
    pub(crate) fn clear(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        let (account, at) = (context.account, context.at);
        let before = kept_since(context.rows, account, at)?;
        let mut is_changed = session::prune(context.rows, account, at, AT_ONCE)?;
        is_changed |= expiry::prune(context.rows, account, at, AT_ONCE)?;
        for rest in &self.api_keys {
            if let Some(key) = take(&tables::API_KEY, context.rows, account, rest, before)? {
                tables::API_KEY_HASH.delete(context.rows, account, key.hash.as_bytes());
                is_changed = true;
            }
        }
        for rest in &self.subject_keys {
            if let Some(key) = take(&tables::SUBJECT_KEY, context.rows, account, rest, before)? {
                let owner = tables::SUBJECT_KEY_HASH.get(context.rows, account, key.hash.as_bytes())?;
                tables::SUBJECT_KEY_HASH.delete(context.rows, account, key.hash.as_bytes());
                // A subject without roles exists only because of its keys.
                subject::tidy(context, owner.ok_or(Rejection::Damaged)?.value.0)?;
                is_changed = true;
            }
        }
        for rest in &self.client_secrets {
            is_changed |= take(&tables::CLIENT_SECRET, context.rows, account, rest, before)?.is_some();
        }
        Ok(Reply::Changed(is_changed))
    }
}

/// Keys that ended before this time are deleted.
fn kept_since(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<Timestamp, Rejection> {
    let kept = retention::in_force(rows, account, now)?.acts.max(KEPT_AT_LEAST);
    Ok(Timestamp(now.0.saturating_sub(kept.0)))
}

/// The first keys of a table that ended before this time.
fn ended<K: Ends>(
    table: &Table<K>,
    rows: &dyn Read,
    account: AccountId,
    before: Timestamp,
) -> Result<Vec<Vec<u8>>, Rejection> {
    let (mut found, mut after) = (Vec::new(), None::<Vec<u8>>);
    while found.len() < AT_ONCE {
        let page = table.scan(rows, account, &[], after.as_deref(), AT_ONCE)?;
        let Some((last, _)) = page.last() else { break };
        after = Some(last.clone());
        let over = page.into_iter().filter(|(_, key)| key.value.end().is_some_and(|end| end < before));
        found.extend(over.map(|(rest, _)| rest));
    }
    Ok(found)
}

/// Deletes a key if it ended before this time.
fn take<K: Ends>(
    table: &Table<K>,
    rows: &mut dyn Rows,
    account: AccountId,
    rest: &[u8],
    before: Timestamp,
) -> Result<Option<K>, Rejection> {
    let key = table.get(rows, account, rest)?.map(|row| row.value);
    let key = key.filter(|key| key.end().is_some_and(|end| end < before));
    if key.is_some() {
        table.delete(rows, account, rest);
    }
    Ok(key)
}

/// Whether a session is still stored a day after it expired. Any command of the account would have deleted it after an
/// hour.
fn has_old_sessions(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<bool, Rejection> {
    let first = tables::SESSION_EXPIRY.scan(rows, account, &[], None, 1)?;
    let due = now.0.saturating_sub(DAY.0).to_be_bytes();
    Ok(first.iter().any(|(expiry, _)| expiry.as_slice() < due.as_slice()))
}

/// The number of sessions that one command deletes. Of each kind of key it may delete almost twice as many.
const AT_ONCE: usize = 100;
const DAY: Lifetime = Lifetime::from_secs(86_400);
const KEPT_AT_LEAST: Lifetime = Lifetime::from_secs(400 * DAY.seconds());
