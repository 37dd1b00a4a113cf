//! Signing keys of an account: one key signs. Older keys still verify until the last token that they signed
//! expires.

use serde::{Deserialize, Serialize};

use crate::rows::tables;
use crate::{AccountId, Context, Lifetime, Noun, Read, Rejection, Reply, Sealed, Timestamp, level};

/// A key pair. The private key is sealed, and only `auth` opens it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SigningKey {
    pub id: String,
    pub algorithm: KeyAlgorithm,
    /// The public key, as the algorithm encodes it (Ed25519: 32 bytes, RFC 8032).
    pub public: Vec<u8>,
    /// The private key as PKCS #8, sealed.
    pub private: Sealed,
    pub created_at: Timestamp,
    pub state: KeyState,
}

/// The signature algorithm of a key. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyAlgorithm {
    /// Ed25519 (RFC 8037).
    EdDsa,
}

/// How a key may be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyState {
    /// Signs and verifies.
    Signing,
    /// Only verifies, until this time.
    Retiring { until: Timestamp },
}

/// The data of a new key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewSigningKey {
    /// The `kid`, random: unique in its account.
    pub id: String,
    pub algorithm: KeyAlgorithm,
    pub public: Vec<u8>,
    pub private: Sealed,
}

impl SigningKey {
    /// Whether the key verifies signatures at `now`.
    pub fn verifies(&self, now: Timestamp) -> bool {
        match self.state {
            KeyState::Signing => true,
            KeyState::Retiring { until } => now < until,
        }
    }
}

/// The key with this `kid`, in any state.
pub fn find(rows: &dyn Read, account: AccountId, id: &str) -> Result<Option<SigningKey>, Rejection> {
    Ok(tables::SIGNING_KEY.get(rows, account, id.as_bytes())?.map(|row| row.value))
}

/// Every key of the account.
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<SigningKey>, Rejection> {
    let keys = tables::SIGNING_KEY.scan(rows, account, &[], None, usize::MAX)?;
    Ok(keys.into_iter().map(|(_, row)| row.value).collect())
}

/// The revisions of all keys. They are equal as long as no key of the account changes, and reading them is
/// cheaper than reading the keys.
pub fn revisions(rows: &dyn Read, account: AccountId) -> Vec<(Vec<u8>, u64)> {
    tables::SIGNING_KEY.revisions(rows, account)
}

/// The key that signs now.
///
/// # Errors
/// [`Rejection::NotFound`] if there is none. Every open account has one.
pub fn signing(rows: &dyn Read, account: AccountId) -> Result<SigningKey, Rejection> {
    let mut keys = list(rows, account)?.into_iter();
    keys.find(|key| key.state == KeyState::Signing).ok_or(Rejection::NotFound(Noun::SigningKey))
}

pub(crate) fn add(context: &mut Context<'_>, new: &NewSigningKey) -> Result<(), Rejection> {
    if find(context.rows, context.account, &new.id)?.is_some() {
        return Err(Rejection::IdTaken);
    }
    let key = SigningKey {
        id: new.id.clone(),
        algorithm: new.algorithm,
        public: new.public.clone(),
        private: new.private.clone(),
        created_at: context.at,
        state: KeyState::Signing,
    };
    tables::SIGNING_KEY.put(context.rows, context.account, new.id.as_bytes(), &key)
}

/// Makes the new key the one that signs. Older keys verify for `retire_after` at most. Expired keys are
/// deleted, so rotations do not accumulate keys.
pub(crate) fn rotate(
    context: &mut Context<'_>,
    new: &NewSigningKey,
    retire_after: Lifetime,
) -> Result<Reply, Rejection> {
    // Below that level, a key that was already retiring kept its end time, even after a leak.
    let hurries_all = context.level >= level::ORDINARY_LIFE;
    let latest = context.at.plus(retire_after);
    for mut key in list(context.rows, context.account)? {
        let ends_later = match key.state {
            KeyState::Signing => true,
            KeyState::Retiring { until } => hurries_all && latest < until,
        };
        if !key.verifies(context.at) {
            tables::SIGNING_KEY.delete(context.rows, context.account, key.id.as_bytes());
        } else if ends_later {
            key.state = KeyState::Retiring { until: latest };
            tables::SIGNING_KEY.put(context.rows, context.account, key.id.as_bytes(), &key)?;
        }
    }
    add(context, new)?;
    Ok(Reply::Done)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::authority::Caller;
    use crate::testing::MemoryRows;
    use crate::{Origin, Rows};

    /// A cache of opened keys compares these revisions. If a change were missed, the cache would keep using
    /// deleted keys.
    #[test]
    fn revisions_tell_every_change_of_the_accounts_keys_and_no_other() {
        let account = |first: char| AccountId::parse(&format!("{first}00000000001")).unwrap();
        let (caller, origin) = (Caller::System, Origin::default());
        let mut rows = MemoryRows::default();
        let rotate = |rows: &mut MemoryRows, of: AccountId, id: &str, at: u64| {
            rows.revision += 1;
            let revision = rows.revision;
            let new = NewSigningKey {
                id: id.to_owned(),
                algorithm: KeyAlgorithm::EdDsa,
                public: vec![1],
                private: Sealed::new(vec![2]),
            };
            let mut context = Context {
                rows,
                level: crate::level::LEVEL,
                account: of,
                at: Timestamp(at),
                revision,
                caller: &caller,
                origin: &origin,
                address: None,
            };
            super::rotate(&mut context, &new, Lifetime(10)).unwrap();
        };
        let (ours, other) = (account('1'), account('2'));
        let mut seen = vec![revisions(&rows, ours)];
        // The third rotation deletes the first key.
        for (id, at) in [("a", 0), ("b", 1), ("c", 50)] {
            rotate(&mut rows, ours, id, at);
            let now = revisions(&rows, ours);
            assert!(!seen.contains(&now), "{id}");
            rotate(&mut rows, other, id, at);
            assert_eq!(revisions(&rows, ours), now);
            seen.push(now);
        }
        rows.delete(&tables::SIGNING_KEY.key(ours, b"b"));
        assert!(
            !seen.contains(&revisions(&rows, ours)),
            "which of two that were written together is gone counts"
        );
    }
}
