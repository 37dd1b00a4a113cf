//! Caches tokens whose signature was valid.
//!
//! # Why
//! Checking a signature takes 40 µs, and a client sends the same token for minutes. The cache only stores that this key
//! signed these bytes and that they contain these claims; both stay true. Time, key set, account and session can
//! change, and are checked again at every hit.
//!
//! The cache is a table of small sets, each with its own lock. A full set drops its oldest entry. So there is no list
//! to keep in order, and no lock that all requests share. The set of a token follows from its hash, and only tokens
//! with a valid signature are stored, so an attacker cannot fill a chosen set.
//!
//! The hash is `SipHash-2-4` with 128 bits and a random key of this process, and never leaves it. So an attacker can
//! only guess which text has the hash of a stored token. SHA-256 needs no key, but took a fifth of the instructions of
//! a permission check on processors without SHA extensions.

use std::collections::VecDeque;
use std::fmt;
use std::hash::{BuildHasher, RandomState};
use std::num::NonZeroUsize;
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};

use siphasher::sip128::SipHasher24;

/// The hash by which a token is stored.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct TokenHash(u128);

impl TokenHash {
    /// Hashes a token as the client sent it.
    pub fn of(token: &str) -> Self {
        static HASHER: LazyLock<SipHasher24> = LazyLock::new(|| {
            // It has 128 random bits of the operating system.
            let random = RandomState::new();
            SipHasher24::new_with_keys(random.hash_one(0_u8), random.hash_one(1_u8))
        });
        Self(HASHER.hash(token.as_bytes()).as_u128())
    }
}

/// Tokens with their claims.
pub struct TokenCache<C> {
    sets: Vec<Mutex<VecDeque<Entry<C>>>>,
}

struct Entry<C> {
    token: TokenHash,
    kid: Arc<str>,
    key_identity: [u8; 32],
    claims: Arc<C>,
}

/// Entries in a set.
const WAYS: usize = 8;

impl<C> TokenCache<C> {
    /// Creates a cache for at least `capacity` tokens.
    pub fn new(capacity: NonZeroUsize) -> Self {
        Self { sets: (0..capacity.get().div_ceil(WAYS)).map(|_| Mutex::default()).collect() }
    }

    /// Returns the claims of a token if its key is still valid, by its kid and its identity. If the key is gone or was
    /// replaced, the token is removed.
    pub fn get(&self, token: &TokenHash, is_good: impl FnOnce(&str, &[u8; 32]) -> bool) -> Option<Arc<C>> {
        let mut set = self.set(token)?;
        let index = set.iter().position(|entry| entry.token == *token)?;
        let entry = set.get(index)?;
        if is_good(&entry.kid, &entry.key_identity) {
            return Some(Arc::clone(&entry.claims));
        }
        set.remove(index);
        None
    }

    /// Returns the claims of a token, even if its key may be gone.
    pub(super) fn peek(&self, token: &TokenHash) -> Option<Arc<C>> {
        let set = self.set(token)?;
        set.iter().find(|entry| entry.token == *token).map(|entry| Arc::clone(&entry.claims))
    }

    /// Stores a token whose signature was just checked with this key.
    pub fn put(&self, token: TokenHash, kid: &str, key_identity: [u8; 32], claims: Arc<C>) {
        let Some(mut set) = self.set(&token) else { return };
        set.retain(|entry| entry.token != token);
        if set.len() >= WAYS {
            set.pop_front();
        }
        set.push_back(Entry { token, kid: kid.into(), key_identity, claims });
    }

    /// Removes a token.
    pub(super) fn remove(&self, token: &TokenHash) {
        if let Some(mut set) = self.set(token) {
            set.retain(|entry| entry.token != *token);
        }
    }

    /// The number of stored tokens.
    pub(super) fn len(&self) -> usize {
        self.sets.iter().map(|set| set.lock().unwrap_or_else(PoisonError::into_inner).len()).sum()
    }

    fn set(&self, token: &TokenHash) -> Option<MutexGuard<'_, VecDeque<Entry<C>>>> {
        let count = u128::try_from(self.sets.len()).ok()?;
        let index = usize::try_from(token.0.checked_rem(count)?).ok()?;
        Some(self.sets.get(index)?.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

impl<C> fmt::Debug for TokenCache<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TokenCache").field("sets", &self.sets.len()).finish_non_exhaustive()
    }
}
