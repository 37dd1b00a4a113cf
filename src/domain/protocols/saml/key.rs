//! The keys that sign SAML messages, each with its certificate.
//!
//! # Why each application has its own keys
//! Most service providers pin one certificate, and an administrator replaces it by hand. With a key for the whole account, a rotation
//! would break all of them at once. For the same reason, a key never becomes active by itself.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Certificate, application};
use crate::authority::permission;
use crate::federation::{ProviderRef, provider};
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::{AccountId, Context, Lifetime, Noun, Read, Rejection, Reply, SamlKeyId, Sealed, Timestamp};

/// Whose messages a key signs. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Owner {
    /// We are the identity provider of this application.
    Client(ClientId),
    /// We are a service provider of this identity provider.
    Provider(ProviderRef),
}

/// An RSA key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SamlKey {
    pub id: SamlKeyId,
    pub owner: Owner,
    pub certificate: Certificate,
    /// PKCS #8.
    pub private: Sealed,
    /// Whether it signs. One key of each owner does.
    pub is_active: bool,
    pub created_at: Timestamp,
    /// The date in the certificate. It is not a time of the log, so a restore does not shift it.
    pub expires_at: Timestamp,
    /// The last of [`WARNING_DAYS`] that was announced.
    pub warned_days: Option<u16>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewKey {
    pub id: SamlKeyId,
    pub certificate: Certificate,
    pub private: Sealed,
    pub expires_at: Timestamp,
}

/// The most keys of one owner: the last, the current and the next.
pub const MAX_KEYS: usize = 3;
/// How many days before the certificate of an active key expires there is an event.
pub const WARNING_DAYS: [u16; 2] = [7, 60];

impl Owner {
    /// The permission that manages its keys.
    pub const fn write_permission(&self) -> &'static str {
        match self {
            Self::Client(_) => permission::WRITE_CLIENTS,
            Self::Provider(_) => permission::EVERYTHING,
        }
    }

    /// Rejects an owner that does not exist, or does not use SAML.
    pub fn must_exist(&self, rows: &dyn Read, account: AccountId) -> Result<(), Rejection> {
        match self {
            Self::Client(id) => {
                application::of(rows, account, id)?.map(drop).ok_or(Rejection::NotFound(Noun::Client))
            }
            Self::Provider(reference) => provider::existing(rows, account, reference)?
                .saml()
                .map(drop)
                .ok_or(Rejection::NotFound(Noun::Provider)),
        }
    }

    /// The beginning of the row keys of its keys.
    fn prefix(&self) -> Vec<u8> {
        match self {
            Self::Client(id) => [b"c", id.as_str().as_bytes(), b"\0"].concat(),
            Self::Provider(reference) => [b"p".as_slice(), reference.uid.uuid().as_bytes()].concat(),
        }
    }

    pub(crate) fn row_key(&self, key: SamlKeyId) -> Vec<u8> {
        [self.prefix().as_slice(), key.uuid().as_bytes()].concat()
    }
}

/// The owner as the target of an audit record.
impl fmt::Display for Owner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Client(id) => write!(f, "client/{id}"),
            Self::Provider(reference) => write!(f, "identity-provider/{}", reference.id),
        }
    }
}

impl SamlKey {
    /// The warning that is due on this date and was not given yet.
    pub fn due_warning(&self, date: Timestamp) -> Option<u16> {
        let is_near =
            |days: &u16| self.expires_at <= date.plus(Lifetime::from_secs(u64::from(*days) * 86_400));
        WARNING_DAYS.into_iter().find(is_near).filter(|days| self.awaits_warning(*days))
    }

    fn awaits_warning(&self, days: u16) -> bool {
        self.is_active && self.warned_days.is_none_or(|warned| days < warned)
    }
}

/// The keys of an owner: the active one, then the others from the oldest on.
pub fn list(rows: &dyn Read, account: AccountId, owner: &Owner) -> Result<Vec<SamlKey>, Rejection> {
    let mut keys = below(rows, account, &owner.prefix())?;
    keys.sort_by_key(|key| (!key.is_active, key.created_at));
    Ok(keys)
}

/// The keys of all owners in the account.
pub fn list_all(rows: &dyn Read, account: AccountId) -> Result<Vec<SamlKey>, Rejection> {
    below(rows, account, &[])
}

/// The key that signs.
pub fn active(rows: &dyn Read, account: AccountId, owner: &Owner) -> Result<Option<SamlKey>, Rejection> {
    Ok(below(rows, account, &owner.prefix())?.into_iter().find(|key| key.is_active))
}

pub fn has_any(rows: &dyn Read, account: AccountId, owner: &Owner) -> bool {
    tables::SAML_KEY.count(rows, account, &owner.prefix(), 1) > 0
}

/// Deletes all keys of an owner, together with that owner.
pub(crate) fn forget(context: &mut Context<'_>, owner: &Owner) -> Result<(), Rejection> {
    for key in list(context.rows, context.account, owner)? {
        tables::SAML_KEY.delete(context.rows, context.account, &owner.row_key(key.id));
    }
    Ok(())
}

pub(crate) fn add_first(context: &mut Context<'_>, owner: &Owner, new: &NewKey) -> Result<Reply, Rejection> {
    if has_any(context.rows, context.account, owner) {
        return Ok(Reply::Changed(false));
    }
    add(context, owner, new)
}

pub(super) fn add(context: &mut Context<'_>, owner: &Owner, new: &NewKey) -> Result<Reply, Rejection> {
    owner.must_exist(context.rows, context.account)?;
    let keys = list(context.rows, context.account, owner)?;
    if keys.iter().any(|key| key.id == new.id) {
        return Err(Rejection::IdTaken);
    }
    if keys.len() >= MAX_KEYS {
        return Err(Rejection::LimitReached { what: "SAML keys".to_owned(), limit: MAX_KEYS as u64 });
    }
    let key = SamlKey {
        id: new.id,
        owner: owner.clone(),
        certificate: new.certificate.clone(),
        private: new.private.clone(),
        is_active: keys.is_empty(),
        created_at: context.at,
        expires_at: new.expires_at,
        warned_days: None,
    };
    save(context, &key)?;
    Ok(Reply::Changed(true))
}

pub(super) fn activate(context: &mut Context<'_>, owner: &Owner, id: SamlKeyId) -> Result<Reply, Rejection> {
    let key = existing(context, owner, id)?;
    if key.is_active {
        return Ok(Reply::Changed(false));
    }
    if let Some(before) = active(context.rows, context.account, owner)? {
        save(context, &SamlKey { is_active: false, ..before })?;
    }
    save(context, &SamlKey { is_active: true, ..key })?;
    Ok(Reply::Changed(true))
}

pub(super) fn delete(context: &mut Context<'_>, owner: &Owner, id: SamlKeyId) -> Result<Reply, Rejection> {
    if existing(context, owner, id)?.is_active {
        return Err(Rejection::invalid("key", "this key is active: activate another one first"));
    }
    tables::SAML_KEY.delete(context.rows, context.account, &owner.row_key(id));
    Ok(Reply::Done)
}

pub(super) fn warn(
    context: &mut Context<'_>,
    owner: &Owner,
    id: SamlKeyId,
    days: u16,
) -> Result<Reply, Rejection> {
    let key = existing(context, owner, id)?;
    if !key.awaits_warning(days) {
        return Ok(Reply::Changed(false));
    }
    save(context, &SamlKey { warned_days: Some(days), ..key })?;
    Ok(Reply::Changed(true))
}

fn existing(context: &Context<'_>, owner: &Owner, id: SamlKeyId) -> Result<SamlKey, Rejection> {
    owner.must_exist(context.rows, context.account)?;
    let found = tables::SAML_KEY.get(context.rows, context.account, &owner.row_key(id))?;
    found.map(|row| row.value).ok_or(Rejection::NotFound(Noun::SigningKey))
}

fn below(rows: &dyn Read, account: AccountId, prefix: &[u8]) -> Result<Vec<SamlKey>, Rejection> {
    let found = tables::SAML_KEY.scan(rows, account, prefix, None, usize::MAX)?;
    Ok(found.into_iter().map(|(_, row)| row.value).collect())
}

fn save(context: &mut Context<'_>, key: &SamlKey) -> Result<(), Rejection> {
    tables::SAML_KEY.put(context.rows, context.account, &key.owner.row_key(key.id), key)
}
