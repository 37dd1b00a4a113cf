//! Restores providers and identities. Identities are restored like factors: one that was removed must not return, and one that
//! was added stays.

use uuid::Uuid;

use super::Protocol;
use super::identity::{self, Identity};
use crate::rows::{from_bytes, tables};
use crate::user::{self, UserStatus};
use crate::{AccountId, Read, Rejection, Rows, UserId};

/// The account in the cluster and in the backup. The providers are merged already, and the users are not.
pub(crate) struct Sides<'s> {
    pub(crate) now: &'s dyn Read,
    pub(crate) backup: &'s dyn Read,
    pub(crate) account: AccountId,
}

impl Sides<'_> {
    /// The restored row of `IDENTITY`. Only a user whom the restore brings back gets those of the backup.
    pub(crate) fn identity(
        &self,
        key: &[u8],
        current: Option<&[u8]>,
        saved: Option<&[u8]>,
    ) -> Result<Option<Vec<u8>>, Rejection> {
        let user = UserId::new(Uuid::from_bytes(*key.first_chunk().ok_or(Rejection::Damaged)?));
        if !self.has_user(self.backup, user)? {
            return Ok(None);
        }
        let chosen = if self.has_user(self.now, user)? { current } else { saved };
        let Some(bytes) = chosen else { return Ok(None) };
        let Identity { provider, subject, .. } = from_bytes(bytes)?;
        let is_anothers = match identity::owner(self.now, self.account, provider, &subject)? {
            Some(owner) => owner != user && self.has_user(self.backup, owner)?,
            None => false,
        };
        let has_provider = tables::PROVIDER_STATE.has(self.now, self.account, provider.uuid().as_bytes());
        Ok((has_provider && !is_anothers).then(|| bytes.to_vec()))
    }

    /// The restored row of `IDENTITY_OWNER`: the version whose identity was kept.
    pub(crate) fn owner(
        &self,
        key: &[u8],
        current: Option<&[u8]>,
        saved: Option<&[u8]>,
    ) -> Result<Option<Vec<u8>>, Rejection> {
        let id = identity::id_in(key)?;
        for bytes in current.into_iter().chain(saved) {
            if tables::IDENTITY.has(self.now, self.account, &identity::key(from_bytes(bytes)?, id)) {
                return Ok(Some(bytes.to_vec()));
            }
        }
        Ok(None)
    }

    fn has_user(&self, rows: &dyn Read, id: UserId) -> Result<bool, Rejection> {
        Ok(user::find(rows, self.account, id)?.is_some_and(|row| row.value.status != UserStatus::Deleted))
    }
}

/// Ends the SAML sign-ins that have begun. A restore deletes the sessions that mark their assertions as used.
pub(crate) fn expire_saml_requests(rows: &mut dyn Rows, account: AccountId) -> Result<(), Rejection> {
    for (key, mut row) in tables::PROVIDER.scan(rows, account, &[], None, usize::MAX)? {
        if let Protocol::Saml(saml) = &mut row.value.protocol {
            saml.version += 1;
            tables::PROVIDER.put(rows, account, &key, &row.value)?;
        }
    }
    Ok(())
}
