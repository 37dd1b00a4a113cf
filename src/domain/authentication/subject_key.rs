//! Keys of subjects. A user of `/api` presents a key to an application, and the application asks Conclave to
//! whom it belongs. These keys open no session.

use serde::{Deserialize, Serialize};

use crate::rows::tables;
use crate::{
    AccountId, ApiKeyId, Context, Label, Lifetime, Noun, Read, Rejection, Reply, SecretHash, SubjectId,
    Timestamp, UserName, live_keys, subject,
};

/// A key of a subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SubjectKey {
    pub id: ApiKeyId,
    pub hash: SecretHash,
    /// The first characters of the key, by which people recognize it.
    pub prefix: Label,
    pub label: Option<Label>,
    pub created_at: Timestamp,
    /// `None` if the key does not expire.
    pub expires_at: Option<Timestamp>,
    pub revoked_at: Option<Timestamp>,
    /// Approximately when the key was last checked: uses are recorded later, in batches.
    pub last_used_at: Option<Timestamp>,
}

/// The data of a new key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewSubjectKey {
    pub id: ApiKeyId,
    pub hash: SecretHash,
    pub prefix: Label,
    pub label: Option<Label>,
    pub expires_at: Option<Timestamp>,
}

/// Why a key is not valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyFault {
    Revoked,
    Expired,
}

/// The most keys of one subject that are neither revoked nor expired.
pub const MAX_LIVE_KEYS: usize = 25;
/// How far in the future a key may end.
pub const MAX_LIFETIME: Lifetime = Lifetime::from_secs(365 * 86_400);

impl SubjectKey {
    /// Why the key is not valid at `now`; `None` if it is valid.
    pub fn fault(&self, now: Timestamp) -> Option<KeyFault> {
        if self.revoked_at.is_some() {
            Some(KeyFault::Revoked)
        } else if self.expires_at.is_some_and(|end| end <= now) {
            Some(KeyFault::Expired)
        } else {
            None
        }
    }
}

/// The key with this hash, valid or not, and its subject.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    hash: &SecretHash,
) -> Result<Option<(SubjectId, SubjectKey)>, Rejection> {
    let Some(pointer) = tables::SUBJECT_KEY_HASH.get(rows, account, hash.as_bytes())? else {
        return Ok(None);
    };
    let (subject, id) = pointer.value;
    let key = tables::SUBJECT_KEY.get(rows, account, &path(subject, id))?;
    Ok(key.map(|row| (subject, row.value)))
}

/// One key of a subject.
pub fn get(
    rows: &dyn Read,
    account: AccountId,
    subject: SubjectId,
    id: ApiKeyId,
) -> Result<Option<SubjectKey>, Rejection> {
    Ok(tables::SUBJECT_KEY.get(rows, account, &path(subject, id))?.map(|row| row.value))
}

/// All keys of a subject, including revoked and expired ones.
pub fn list(rows: &dyn Read, account: AccountId, subject: SubjectId) -> Result<Vec<SubjectKey>, Rejection> {
    let keys = tables::SUBJECT_KEY.scan(rows, account, subject.uuid().as_bytes(), None, usize::MAX)?;
    Ok(keys.into_iter().map(|(_, row)| row.value).collect())
}

/// The number of keys of all subjects in the account.
pub fn count(rows: &dyn Read, account: AccountId) -> Result<usize, Rejection> {
    crate::rows::check_available(rows, account)?;
    Ok(tables::SUBJECT_KEY.count(rows, account, &[], usize::MAX))
}

/// Whether the subject has a valid key at `now`. A strict account requires this.
pub fn has_live(
    rows: &dyn Read,
    account: AccountId,
    subject: SubjectId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let keys = live_keys::read_candidates(&tables::SUBJECT_KEY, rows, account, subject.uuid())?;
    Ok(keys.iter().any(|key| key.fault(now).is_none()))
}

pub(crate) fn has_any(rows: &dyn Read, account: AccountId, subject: SubjectId) -> Result<bool, Rejection> {
    Ok(!tables::SUBJECT_KEY.scan(rows, account, subject.uuid().as_bytes(), None, 1)?.is_empty())
}

pub(crate) fn add(
    context: &mut Context<'_>,
    name: &UserName,
    new: &NewSubjectKey,
) -> Result<Reply, Rejection> {
    if let Some(end) = new.expires_at {
        check_end(end, context.at)?;
    }
    let subject = subject::id_of(name);
    let keys =
        live_keys::read_candidates(&tables::SUBJECT_KEY, context.rows, context.account, subject.uuid())?;
    let mut live: Vec<_> =
        keys.iter().filter(|key| key.fault(context.at).is_none()).map(|key| key.id).collect();
    if live.len() >= MAX_LIVE_KEYS {
        return Err(Rejection::LimitReached {
            what: "live keys of a user".to_owned(),
            limit: MAX_LIVE_KEYS as u64,
        });
    }
    let is_taken = tables::SUBJECT_KEY_HASH.has(context.rows, context.account, new.hash.as_bytes());
    if is_taken || tables::SUBJECT_KEY.has(context.rows, context.account, &path(subject, new.id)) {
        return Err(Rejection::IdTaken);
    }
    subject::ensure(context, name)?;
    let key = SubjectKey {
        id: new.id,
        hash: new.hash,
        prefix: new.prefix.clone(),
        label: new.label.clone(),
        created_at: context.at,
        expires_at: new.expires_at,
        revoked_at: None,
        last_used_at: None,
    };
    save(context, subject, &key)?;
    tables::SUBJECT_KEY_HASH.put(context.rows, context.account, new.hash.as_bytes(), &(subject, new.id))?;

    live.push(new.id);
    live_keys::note_added(&tables::SUBJECT_KEY, context, subject.uuid(), live)?;
    Ok(Reply::Done)
}

pub(crate) fn revoke(context: &mut Context<'_>, name: &UserName, id: ApiKeyId) -> Result<Reply, Rejection> {
    let subject = subject::id_of(name);
    let mut key = existing(context, subject, id)?;
    if key.revoked_at.is_some() {
        return Ok(Reply::Changed(false));
    }
    key.revoked_at = Some(context.at);
    save(context, subject, &key)?;
    Ok(Reply::Changed(true))
}

/// Moves the expiry of a key to an earlier time, never to a later one.
pub(crate) fn shorten(
    context: &mut Context<'_>,
    name: &UserName,
    id: ApiKeyId,
    end: Timestamp,
) -> Result<Reply, Rejection> {
    let subject = subject::id_of(name);
    let mut key = existing(context, subject, id)?;
    if key.revoked_at.is_some() {
        return Err(Rejection::invalid("expires_at", "the key is revoked"));
    }
    check_end(end, context.at)?;
    if key.expires_at.is_some_and(|old| old <= end) {
        return Err(Rejection::invalid("expires_at", "a key's end only moves to an earlier time"));
    }
    key.expires_at = Some(end);
    save(context, subject, &key)?;
    Ok(Reply::Changed(true))
}

/// Records the use of a key. Changes nothing if the key no longer exists.
pub(crate) fn used(
    context: &mut Context<'_>,
    subject: SubjectId,
    id: ApiKeyId,
    at: Timestamp,
) -> Result<(), Rejection> {
    let Some(mut key) = get(context.rows, context.account, subject, id)? else { return Ok(()) };
    if key.last_used_at.is_none_or(|last| last < at) {
        key.last_used_at = Some(at);
        save(context, subject, &key)?;
    }
    Ok(())
}

fn check_end(end: Timestamp, now: Timestamp) -> Result<(), Rejection> {
    if now < end && end <= now.plus(MAX_LIFETIME) {
        Ok(())
    } else {
        Err(Rejection::invalid("expires_at", "a key ends in the future, within 365 days"))
    }
}

fn existing(context: &Context<'_>, subject: SubjectId, id: ApiKeyId) -> Result<SubjectKey, Rejection> {
    get(context.rows, context.account, subject, id)?.ok_or(Rejection::NotFound(Noun::ApiKey))
}

fn save(context: &mut Context<'_>, subject: SubjectId, key: &SubjectKey) -> Result<(), Rejection> {
    tables::SUBJECT_KEY.put(context.rows, context.account, &path(subject, key.id), key)
}

fn path(subject: SubjectId, key: ApiKeyId) -> Vec<u8> {
    [subject.uuid().as_bytes().as_slice(), key.uuid().as_bytes()].concat()
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::Origin;
    use crate::authority::Caller;
    use crate::testing::MemoryRows;

    #[test]
    fn the_last_use_is_kept_and_an_earlier_one_that_comes_later_is_not() {
        const ACCOUNT: AccountId = AccountId::DEFAULT;
        let (subject, id) = (SubjectId::new(Uuid::from_u128(1)), ApiKeyId::new(Uuid::from_u128(2)));
        let (caller, origin) = (Caller::System, Origin::default());
        let mut rows = MemoryRows::default();
        let used_at = |rows: &mut MemoryRows, at: u64| {
            rows.revision += 1;
            let (at, revision) = (Timestamp(at), rows.revision);
            let mut context = Context {
                rows,
                level: crate::level::LEVEL,
                account: ACCOUNT,
                at,
                revision,
                caller: &caller,
                origin: &origin,
                address: None,
            };
            used(&mut context, subject, id, at).unwrap();
        };
        let before = rows.rows.clone();
        used_at(&mut rows, 5);
        assert_eq!(rows.rows, before, "there is no such key");

        let key = SubjectKey {
            id,
            hash: SecretHash::new([3; 32]),
            prefix: Label::parse("abc").unwrap(),
            label: None,
            created_at: Timestamp(1),
            expires_at: None,
            revoked_at: None,
            last_used_at: None,
        };
        tables::SUBJECT_KEY.put(&mut rows, ACCOUNT, &path(subject, id), &key).unwrap();
        for (at, last) in [(5, 5), (7, 7), (6, 7)] {
            used_at(&mut rows, at);
            let key = get(&rows, ACCOUNT, subject, id).unwrap().unwrap();
            assert_eq!(key.last_used_at, Some(Timestamp(last)));
        }
        let before = rows.rows.clone();
        used_at(&mut rows, 7);
        assert_eq!(rows.rows, before, "what is known is not written again");
    }
}
