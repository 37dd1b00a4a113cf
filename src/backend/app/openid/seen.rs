//! Values that can be used only once: assertions of clients, and proofs of keys.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use aws_lc_rs::digest;

use crate::domain::{AccountId, Lifetime, Timestamp};

/// The values that were used in each account.
#[derive(Default)]
pub(super) struct Seen(Mutex<Accounts>);

#[derive(Default)]
struct Accounts {
    all: BTreeMap<AccountId, OfAccount>,
    /// When accounts with only expired digests were last removed.
    swept_at: Timestamp,
}

/// Digests, with the time until which each must be remembered.
#[derive(Default)]
struct OfAccount {
    until: BTreeMap<[u8; 16], Timestamp>,
    /// When expired digests were last removed, and how many were left.
    swept: (Timestamp, usize),
}

/// About twenty megabytes. Above this, the account can use no new values until old ones have expired; other accounts continue.
const MAX_OF_ACCOUNT: usize = 250_000;
/// Fewer digests are not worth a removal.
const FEW: usize = 1_000;
/// With this many accounts, those with only expired digests are removed.
const MANY_ACCOUNTS: usize = 1_000;
const BETWEEN_SWEEPS: Lifetime = Lifetime::from_secs(60);

impl Seen {
    /// Whether this value is used for the first time. It is remembered until `until`.
    pub(super) fn is_new(
        &self,
        account: AccountId,
        parts: &[&str],
        until: Timestamp,
        now: Timestamp,
    ) -> bool {
        let id = id_of(parts);
        let mut accounts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if accounts.all.len() >= MANY_ACCOUNTS && accounts.swept_at.plus(BETWEEN_SWEEPS) <= now {
            accounts.all.retain(|_, own| own.until.values().any(|until| now < *until));
            accounts.swept_at = now;
        }
        let own = accounts.all.entry(account).or_default();
        let (swept_at, left) = own.swept;
        // At most once a second, so that a flood of requests does not hold the lock.
        if own.until.len() >= left.saturating_mul(2).clamp(FEW, MAX_OF_ACCOUNT)
            && swept_at.plus(Lifetime::from_secs(1)) <= now
        {
            own.until.retain(|_, until| now < *until);
            own.swept = (now, own.until.len());
        }
        if own.until.len() >= MAX_OF_ACCOUNT || own.until.get(&id).is_some_and(|until| now < *until) {
            return false;
        }
        own.until.insert(id, until);
        true
    }

    /// Makes a value unused again.
    pub(super) fn forget(&self, account: AccountId, parts: &[&str]) {
        let id = id_of(parts);
        let mut accounts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(own) = accounts.all.get_mut(&account) {
            own.until.remove(&id);
        }
    }

    /// Whether the value is remembered, or might not be for lack of room.
    pub(super) fn may_have(&self, account: AccountId, parts: &[&str], now: Timestamp) -> bool {
        let id = id_of(parts);
        let accounts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        accounts.all.get(&account).is_some_and(|own| {
            own.until.len() >= MAX_OF_ACCOUNT || own.until.get(&id).is_some_and(|until| now < *until)
        })
    }
}

/// A digest of several texts and their lengths.
pub(super) fn id_of(parts: &[&str]) -> [u8; 16] {
    let mut context = digest::Context::new(&digest::SHA256);
    for part in parts {
        context.update(&(part.len() as u64).to_be_bytes());
        context.update(part.as_bytes());
    }
    let mut id = [0; 16];
    for (to, from) in id.iter_mut().zip(context.finish().as_ref()) {
        *to = *from;
    }
    id
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_seen_is_new_again_when_its_time_is_over() {
        let seen = Seen::default();
        let (soon, later) = (Timestamp(10), Timestamp(20));
        let is_new =
            |parts: &[&str], until, now| seen.is_new(AccountId::DEFAULT, parts, until, Timestamp(now));
        assert!(is_new(&["a", "bc"], soon, 0));
        assert!(!is_new(&["a", "bc"], later, 9));
        assert!(is_new(&["ab", "c"], soon, 9));
        assert!(is_new(&["a", "bc"], later, 10));
    }

    #[test]
    fn an_account_that_shows_too_much_stops_no_other() {
        let (seen, until, now) = (Seen::default(), Timestamp(10_000), Timestamp(0));
        for number in 0..MAX_OF_ACCOUNT {
            assert!(seen.is_new(AccountId::DEFAULT, &[&number.to_string()], until, now));
        }
        assert!(!seen.is_new(AccountId::DEFAULT, &["one more"], until, now));
        assert!(seen.is_new(AccountId::CLUSTER, &["one more"], until, now));
        assert!(
            seen.is_new(AccountId::DEFAULT, &["one more"], Timestamp(20), until),
            "old ones have run out"
        );
    }
}
