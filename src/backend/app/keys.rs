//! Caches the decoded and decrypted keys of accounts until their rows change.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use conclave_cluster::state::View;

use super::cache::Cache;
use super::{App, Failure};
use crate::auth::keys::{KeyAlgorithm, KeySet, VerifyingKey};
use crate::auth::seal::{AssociatedData, Sealer};
use crate::auth::signer::SigningKey;
use crate::domain::{AccountId, Lifetime, Noun, Rejection, Timestamp, key};

/// Key material by account. Limited: a node that serves more than `MAX_ACCOUNTS` accounts decodes keys again.
pub(super) type KeyCache = Cache<AccountId, AccountKeys, MAX_ACCOUNTS>;

/// The keys of one account, read from its rows.
pub(super) struct AccountKeys {
    revisions: Vec<(Vec<u8>, u64)>,
    /// The revision of the last view that had these rows.
    seen_at: AtomicU64,
    rows: Vec<key::SigningKey>,
    // Number of rows that could verify tokens then. Keys only expire, so the same number means the same keys.
    verifying: usize,
    set: KeySet,
    issuer: String,
    /// The keys that may sign, newest first.
    signers: Vec<Signer>,
}

struct Signer {
    key: SigningKey,
    published_at: Timestamp,
    /// All tokens of this key are invalid from this time on.
    ends_at: Timestamp,
}

/// How long clients may cache the published keys. A new key signs only after this time, when every client that caches keys has
/// fetched it.
pub const KEYS_KEPT: Lifetime = Lifetime::from_secs(60);

const MAX_ACCOUNTS: usize = 10_000;

impl App {
    /// The keys that verify tokens of the account at `now`.
    pub(super) fn key_set(
        &self,
        view: &View,
        account: AccountId,
        now: Timestamp,
    ) -> Result<Arc<AccountKeys>, Failure> {
        let cached = self.keys.get(account);
        if let Some(keys) = cached.filter(|keys| keys.are_in(view, account) && keys.holds_at(now)) {
            return Ok(keys);
        }
        let rows = key::list(view, account)?;
        if !rows.iter().any(|key| key.verifies(now)) {
            return Err(Rejection::NotFound(Noun::Account).into());
        }
        let keys = Arc::new(self.open_keys(view, account, rows, now)?);
        self.keys.insert(account, Arc::clone(&keys));
        Ok(keys)
    }

    fn open_keys(
        &self,
        view: &View,
        account: AccountId,
        rows: Vec<key::SigningKey>,
        now: Timestamp,
    ) -> Result<AccountKeys, Failure> {
        let mut verifying = Vec::with_capacity(rows.len() + 1);
        let mut signers = Vec::with_capacity(rows.len());
        for row in rows.iter().filter(|row| row.verifies(now)) {
            let bad = |_| Failure::Internal("a stored signing key is malformed");
            verifying.push(VerifyingKey::ed25519(&row.id, &row.public).map_err(bad)?);
            let private = self
                .keyring
                .sealer()
                .open(&associated_data(&account, &row.id), row.private.as_bytes())
                .map_err(|_| Failure::Internal("cannot decrypt a signing key with this node's key file"))?;
            let ends_at = match row.state {
                key::KeyState::Signing => Timestamp(u64::MAX),
                key::KeyState::Retiring { until } => until,
            };
            let key = SigningKey::new(&row.id, KeyAlgorithm::EdDsa, private).map_err(bad)?;
            signers.push(Signer { key, published_at: row.created_at, ends_at });
        }
        signers.sort_by_key(|signer| std::cmp::Reverse((signer.ends_at, signer.published_at)));
        let of_rows = verifying.len();
        verifying.extend(self.shared_verifying_key());
        let set = KeySet::new(account.as_str(), verifying);
        Ok(AccountKeys {
            revisions: key::revisions(view, account),
            seen_at: AtomicU64::new(view.revision()),
            rows,
            verifying: of_rows,
            set,
            issuer: self.issuer(account),
            signers,
        })
    }

    /// A new key pair for the account, with an encrypted private key.
    pub(super) fn new_key(&self, account: AccountId, id: String) -> Result<key::NewSigningKey, Failure> {
        generate_key(&self.keyring.sealer(), account, id)
    }

    /// The key that signs a token of the account.
    pub(super) fn signing_key<'k>(
        &'k self,
        keys: &'k AccountKeys,
        issued_at: Timestamp,
        expires_at: Timestamp,
    ) -> Result<&'k SigningKey, Failure> {
        self.find_shared_key().map_or_else(|| keys.signing(issued_at, expires_at), Ok)
    }
}

impl AccountKeys {
    /// The account's own key that signs a token.
    pub(super) fn signing(
        &self,
        issued_at: Timestamp,
        expires_at: Timestamp,
    ) -> Result<&SigningKey, Failure> {
        choose(&self.signers, issued_at, expires_at)
            .ok_or(Failure::Internal("an account without a signing key"))
    }

    /// Whether the view has the same keys. Views of one revision have the same rows, so only the first of them is read.
    fn are_in(&self, view: &View, account: AccountId) -> bool {
        if self.seen_at.load(Ordering::Relaxed) == view.revision() {
            return true;
        }
        let is_same = self.revisions == key::revisions(view, account);
        if is_same {
            self.seen_at.store(view.revision(), Ordering::Relaxed);
        }
        is_same
    }

    /// Whether the same keys verify tokens at `now` as when they were read.
    fn holds_at(&self, now: Timestamp) -> bool {
        self.rows.iter().filter(|row| row.verifies(now)).count() == self.verifying
    }

    pub(super) fn set(&self) -> &KeySet {
        &self.set
    }

    /// See [`App::issuer`].
    pub(super) fn issuer(&self) -> &str {
        &self.issuer
    }
}

pub(super) fn generate_key(
    sealer: &Sealer,
    account: AccountId,
    id: String,
) -> Result<key::NewSigningKey, Failure> {
    let private = SigningKey::generate_ed25519()?;
    let encrypted = sealer
        .seal(&associated_data(&account, &id), private.expose())
        .map_err(|_| Failure::Internal("the random number generator failed"))?;
    let pair = SigningKey::new(&id, KeyAlgorithm::EdDsa, private)
        .map_err(|_| Failure::Internal("a new signing key is malformed"))?;
    let public = pair.verifying().public().map_or_default(|bytes| bytes.to_vec());
    let private = crate::domain::Sealed::new(encrypted);
    Ok(key::NewSigningKey { id, algorithm: key::KeyAlgorithm::EdDsa, public, private })
}

/// Of the keys that are valid as long as the token: the newest that all clients know by now, or otherwise the oldest.
fn choose(signers: &[Signer], issued_at: Timestamp, expires_at: Timestamp) -> Option<&SigningKey> {
    let lasting = signers.iter().filter(|signer| expires_at <= signer.ends_at);
    let known = lasting.clone().find(|signer| signer.published_at.plus(KEYS_KEPT) <= issued_at);
    known.or_else(|| lasting.min_by_key(|signer| signer.published_at)).map(|signer| &signer.key)
}

pub(super) fn associated_data<'p>(account: &'p AccountId, key: &'p str) -> AssociatedData<'p> {
    AssociatedData { account: account.as_str(), record: key, purpose: "signing key" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_key_signs_when_everybody_knows_it() {
        let at = |seconds: u64| Timestamp(seconds * 1_000);
        let signer = |kid: &str, published_at: u64, ends_at: Option<u64>| Signer {
            key: SigningKey::new(kid, KeyAlgorithm::EdDsa, SigningKey::generate_ed25519().unwrap()).unwrap(),
            published_at: at(published_at),
            ends_at: ends_at.map_or(Timestamp(u64::MAX), at),
        };
        let chosen = |signers: &[Signer], issued_at: u64| {
            let key = choose(signers, at(issued_at), at(issued_at + 900)).unwrap();
            key.verifying().kid().to_owned()
        };
        assert_eq!(chosen(&[signer("first", 0, None)], 0), "first", "there is no other");
        let rotated = [signer("new", 1_000, None), signer("old", 0, Some(2_000))];
        assert_eq!(
            [1_000, 1_059, 1_060, 5_000].map(|now| chosen(&rotated, now)),
            ["old", "old", "new", "new"]
        );
        // A token does not outlive its key.
        let twice = [
            signer("third", 1_030, None),
            signer("second", 1_000, Some(2_030)),
            signer("old", 0, Some(1_950)),
        ];
        assert_eq!(
            [1_049, 1_055, 1_060, 1_090].map(|now| chosen(&twice, now)),
            ["old", "second", "second", "third"]
        );
    }
}
