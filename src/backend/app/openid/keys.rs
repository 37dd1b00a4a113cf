//! The keys that sign tokens for applications. They are decrypted once, and cached until the rows change.

use std::sync::Arc;

use conclave_cluster::state::View;
use serde_json::{Value, json};

use crate::app::cache::Cache;
use crate::app::{App, Caller, Done, Failure, Request};
use crate::auth::jws::{self, JwsKey};
use crate::auth::mint::MintKey;
use crate::auth::seal::{AssociatedData, Sealer};
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::key::{self, Algorithm, Key, NewKey};
use crate::domain::{AccountId, Action, Lifetime, Noun, Rejection, Sealed, Timestamp};
use crate::secret::Secret;

/// Decrypted keys by account. Limited: a node that serves more than `MAX_ACCOUNTS` accounts decrypts keys again.
pub(super) type OpenIdKeys = Cache<AccountId, AccountKeys, MAX_ACCOUNTS>;

/// The keys of one account.
pub(super) struct AccountKeys {
    /// The revisions of the rows. While these are the same, so are the keys.
    revisions: Vec<(Vec<u8>, u64)>,
    rows: Vec<Key>,
    opened: Vec<JwsKey>,
    registration: Vec<(String, MintKey)>,
}

const MAX_ACCOUNTS: usize = 10_000;

/// An old key is published until the last token that it signed has expired, and for one more hour.
const PUBLISHED_AFTER: Lifetime = Lifetime::from_secs(MAX_ACCESS_SECS + 3_600);
/// The maximum lifetime of a client's access tokens.
pub const MAX_ACCESS_SECS: u64 = 24 * 3_600;

impl App {
    /// The keys of the account.
    pub(super) fn openid_keys(&self, view: &View, account: AccountId) -> Result<Arc<AccountKeys>, Failure> {
        let revisions = key::revisions(view, account);
        if let Some(keys) = self.openid.keys.get(account).filter(|keys| keys.revisions == revisions) {
            return Ok(keys);
        }
        let keys = Arc::new(self.open_all(account, revisions, key::list(view, account)?)?);
        self.openid.keys.insert(account, Arc::clone(&keys));
        Ok(keys)
    }

    fn open_all(
        &self,
        account: AccountId,
        revisions: Vec<(Vec<u8>, u64)>,
        rows: Vec<Key>,
    ) -> Result<AccountKeys, Failure> {
        const MALFORMED: Failure = Failure::Internal("a stored key of the OpenID Provider is malformed");
        let sealer = self.keyring.sealer();
        let (mut opened, mut registration) = (Vec::new(), Vec::new());
        let mut by_age: Vec<&Key> = rows.iter().collect();
        by_age.sort_by_key(|key| key.created_at);
        for row in by_age {
            let private = sealer.open(&associated_data(&account, &row.id), row.private.as_bytes());
            let private = private
                .map_err(|_| Failure::Internal("cannot decrypt a signing key with this node's key file"))?;
            if row.algorithm == Algorithm::Registration {
                let secret = <[u8; 32]>::try_from(private.expose().as_slice()).map_err(|_| MALFORMED)?;
                registration.push((row.id.clone(), MintKey::new(Secret::new(secret))));
            } else {
                opened.push(JwsKey::new(&row.id, row.algorithm, &private).map_err(|_| MALFORMED)?);
            }
        }
        Ok(AccountKeys { revisions, rows, opened, registration })
    }

    /// Creates the account's keys if it has none. An RSA key takes a while, so it is created with the first client, and never
    /// by a read.
    pub async fn make_openid_keys(&self, account: AccountId, request: &Request) -> Result<(), Failure> {
        if !key::list(&self.cluster.view(), account)?.is_empty() {
            return Ok(());
        }
        let all = [Algorithm::Rs256, Algorithm::Es256, Algorithm::Registration];
        let keys = self.new_openid_keys(account, &all).await?;
        let action = Action::OpenId(OpenIdCommand::AddKeys { keys });
        // A separate request, because the original request creates the client.
        let request = Request::once(request.deadline, request.origin.clone());
        self.execute_as_system_for(account, action, &request).await.map(drop)
    }

    /// Creates new keys for the account. They are published before they sign. After a leak (`is_immediate`), they sign at once,
    /// and the earlier keys become invalid.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses it.
    pub async fn rotate_openid_keys(
        &self,
        caller: &Caller,
        algorithms: &[Algorithm],
        is_immediate: bool,
        request: &Request,
    ) -> Result<Done, Failure> {
        let keys = self.new_openid_keys(caller.account(), algorithms).await?;
        let action = Action::OpenId(OpenIdCommand::RotateKeys { keys, is_immediate });
        self.execute(&caller.command(request, Vec::new(), action), request).await
    }

    async fn new_openid_keys(
        &self,
        account: AccountId,
        algorithms: &[Algorithm],
    ) -> Result<Vec<NewKey>, Failure> {
        let mut keys = Vec::new();
        for algorithm in algorithms.iter().copied() {
            let sealer = self.keyring.sealer();
            let key = tokio::task::spawn_blocking(move || generate_key(&sealer, account, algorithm)).await;
            keys.push(key.map_err(|_| Failure::Internal("key generation panicked"))??);
        }
        Ok(keys)
    }

    /// Signs a JWT that is for all clients, whatever their algorithm. Every account with clients has a key for ES256.
    pub(in crate::app) fn sign_with_es256(
        &self,
        view: &View,
        account: AccountId,
        typ: &str,
        claims: &Value,
    ) -> Result<String, Failure> {
        let keys = self.openid_keys(view, account)?;
        let signed = keys.signing(Algorithm::Es256, self.now(view))?.sign(typ, claims);
        signed.map_err(|_| Failure::Internal("a token could not be signed"))
    }

    /// The public keys of the account, as a key set (RFC 7517).
    pub fn openid_jwks(&self, view: &View, account: AccountId) -> Result<Value, Failure> {
        let (keys, now) = (key::list(view, account)?, self.now(view));
        let mut published: Vec<&Key> = keys.iter().filter(|key| is_published(&keys, key, now)).collect();
        // Some libraries take the first key, and RS256 is the default.
        published.sort_by_key(|key| (key.algorithm, key::current(&keys, key.algorithm, now) != Some(*key)));
        let published: Result<Vec<Value>, _> =
            published.iter().map(|key| jws::jwk(&key.id, key.algorithm, &key.public)).collect();
        Ok(json!({"keys": published.map_err(|_| Failure::Internal("a stored signing key is malformed"))?}))
    }
}

impl AccountKeys {
    /// The key that signs with that algorithm at `now`.
    pub(super) fn signing(&self, algorithm: Algorithm, now: Timestamp) -> Result<&JwsKey, Failure> {
        let current = key::current(&self.rows, algorithm, now);
        let found = current.and_then(|row| self.opened.iter().find(|key| key.id() == row.id));
        found.ok_or_else(|| Rejection::NotFound(Noun::SigningKey).into())
    }

    /// Whether access tokens from the key with that id can be valid. Older keys are kept for ID tokens that clients send back.
    /// No other key ever has the same id.
    pub(super) fn is_for_access(&self, kid: &str, now: Timestamp) -> bool {
        self.rows.iter().any(|key| key.id == kid && is_published(&self.rows, key, now))
    }

    /// The claims of a token that one of the keys has signed.
    pub(super) fn verify<C: serde::de::DeserializeOwned>(&self, typ: &str, token: &str) -> Option<C> {
        let header = jws::header(token).filter(|header| header.typ == typ)?;
        let key = self.rows.iter().find(|key| key.id == header.kid)?;
        jws::verify(token, key.algorithm, &key.public).ok()
    }

    /// The keys that seal registrations, each with its id, the newest last.
    pub(super) fn registration(&self) -> &[(String, MintKey)] {
        &self.registration
    }
}

/// Blocks for a while if the algorithm is RSA.
pub(in crate::app) fn generate_key(
    sealer: &Sealer,
    account: AccountId,
    algorithm: Algorithm,
) -> Result<NewKey, Failure> {
    let id = crate::auth::mint::Mint::random().uuid()?.simple().to_string();
    let pair = jws::generate(algorithm)?;

    let private = sealer
        .seal(&associated_data(&account, &id), pair.private.expose())
        .map_err(|_| Failure::Internal("the random number generator failed"))?;
    Ok(NewKey { id, algorithm, public: pair.public, private: Sealed::new(private) })
}

/// Whether tokens that the key has signed can still be in use.
fn is_published(keys: &[Key], key: &Key, now: Timestamp) -> bool {
    key.algorithm != Algorithm::Registration
        && key::signed_until(keys, key).is_none_or(|until| now < until.plus(PUBLISHED_AFTER))
}

pub(in crate::app) fn associated_data<'p>(account: &'p AccountId, key: &'p str) -> AssociatedData<'p> {
    AssociatedData { account: account.as_str(), record: key, purpose: "openid key" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_key_is_no_key_when_its_last_token_is_over() {
        let key = |id: &str, from: u64| Key {
            id: id.to_owned(),
            algorithm: Algorithm::Es256,
            public: Vec::new(),
            private: Sealed::new(Vec::new()),
            created_at: Timestamp(0),
            signs_from: Timestamp(from),
        };
        let rows = vec![key("old", 0), key("new", 1_000)];
        let keys = AccountKeys { revisions: Vec::new(), rows, opened: Vec::new(), registration: Vec::new() };
        let over = Timestamp(1_000).plus(PUBLISHED_AFTER);
        assert!(keys.is_for_access("old", Timestamp(over.0 - 1)) && keys.is_for_access("new", over));
        assert!(!keys.is_for_access("old", over) && !keys.is_for_access("none", Timestamp(0)));
    }
}
