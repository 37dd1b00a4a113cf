//! Tells the credentials that imports have brought from those that were set here.
//!
//! Before [`level::IMPORT_REVOCATIONS`], no row said so. There, what is as old as its user or client has come with it.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::marks::{self, Key, UserMark};
use super::{ImportedUser, Source};
use crate::factor::{self, FactorKind};
use crate::federation::{ProviderId, identity};
use crate::openid::client::ClientId;
use crate::openid::secret::NewClientSecret;
use crate::rows::{encode, tables};
use crate::saml::application::Saml;
use crate::user::{self, User};
use crate::{
    AccountId, Context, FactorId, IdentityId, Read, Rejection, RoleName, ServiceId, Timestamp, UserId,
    directory, level,
};

/// The authenticator apps that the source has, each with the [`fingerprint`] of its secret. Some may not exist here.
pub(crate) type ImportedApps = Vec<(FactorId, u64)>;
pub(crate) type ImportedIdentities = Vec<(ProviderId, IdentityId)>;

/// A client as the last import has left it. It outlives the client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ClientBaseline {
    /// See [`source_key`].
    pub(crate) source: [u8; 16],
    /// Tells the client from a later one with its ID.
    pub(crate) created_at: Timestamp,
    pub(crate) secret: Option<NewClientSecret>,
    /// A [`fingerprint`], if it is known.
    pub(crate) keys: Option<u64>,
    /// The same for all other settings.
    pub(crate) settings: Option<u64>,
    pub(crate) is_enabled: bool,
    pub(crate) service: Option<ServiceId>,
    /// Of the service account.
    pub(crate) roles: Vec<RoleName>,
    /// See [`fingerprint_certificates`].
    pub(crate) certificates: [Option<u64>; 2],
    /// Only if it is not the client ID.
    pub(crate) source_id: Option<String>,
}

/// Whether the user has the password of the source, by an import or by lazy migration.
pub(super) fn has_source_password(
    rows: &dyn Read,
    account: AccountId,
    mark: &UserMark,
) -> Result<bool, Rejection> {
    let Some(password) = user::find_password(rows, account, mark.user)? else { return Ok(false) };
    let set_at = Some(password.value.set_at);
    let migrated_at =
        tables::PASSWORD_MIGRATED_AT.get(rows, account, mark.user.uuid().as_bytes())?.map(|row| row.value);
    if set_at == mark.password_set_at || set_at == migrated_at {
        return Ok(true);
    }

    // Only a migration sets a password and keeps the epoch.
    Ok(mark.password_set_at.is_none()
        && user::existing(rows, account, mark.user)?.epoch == mark.epoch
        && directory::of_user(rows, account, mark.user)?.is_none())
}

/// Of the certificates for signatures, and of that for encryption. Each is `None` if there is none.
pub(super) fn fingerprint_certificates(saml: Option<&Saml>) -> Result<[Option<u64>; 2], Rejection> {
    let Some(saml) = saml else { return Ok([None; 2]) };
    let signing = (!saml.certificates.is_empty()).then_some(fingerprint(&saml.certificates)?);
    Ok([signing, saml.encryption_certificate.as_ref().map(fingerprint).transpose()?])
}

/// Call this when lazy migration stores a password.
pub(crate) fn record_migration(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if context.level < level::IMPORT_REVOCATIONS {
        return Ok(());
    }
    tables::PASSWORD_MIGRATED_AT.put(context.rows, context.account, user.uuid().as_bytes(), &context.at)
}

/// Call this when a new user has got its apps and identities.
pub(super) fn record_user(
    context: &mut Context<'_>,
    user: &User,
    new: &ImportedUser,
) -> Result<(), Rejection> {
    if context.level < level::IMPORT_REVOCATIONS {
        return Ok(());
    }

    let key = user.id.uuid().as_bytes();
    if !new.apps.is_empty() {
        let apps = list_apps(context.rows, context.account, user)?;
        tables::IMPORTED_APPS.put(context.rows, context.account, key, &apps)?;
    }
    if !new.identities.is_empty() {
        let identities = list_identities(context.rows, context.account, user)?;
        tables::IMPORTED_IDENTITIES.put(context.rows, context.account, key, &identities)?;
    }
    Ok(())
}

pub(super) fn forget_user(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if context.level < level::IMPORT_REVOCATIONS {
        return Ok(());
    }

    let key = user.uuid().as_bytes();
    tables::PASSWORD_MIGRATED_AT.set(context.rows, context.account, key, None)?;
    tables::IMPORTED_APPS.set(context.rows, context.account, key, None)?;
    tables::IMPORTED_IDENTITIES.set(context.rows, context.account, key, None)
}

pub(super) fn list_apps(rows: &dyn Read, account: AccountId, user: &User) -> Result<ImportedApps, Rejection> {
    if let Some(row) = tables::IMPORTED_APPS.get(rows, account, user.id.uuid().as_bytes())? {
        return Ok(row.value);
    }

    let arrival = marks::arrived_at(rows, account, user.id)?.unwrap_or(user.created_at);
    let mut apps = Vec::new();
    for factor in factor::list(rows, account, user.id)? {
        if let FactorKind::Totp(totp) = &factor.kind
            && factor.created_at == arrival
        {
            apps.push((factor.id, fingerprint(&totp.secret)?));
        }
    }
    Ok(apps)
}

pub(crate) fn list_identities(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
) -> Result<ImportedIdentities, Rejection> {
    if let Some(row) = tables::IMPORTED_IDENTITIES.get(rows, account, user.id.uuid().as_bytes())? {
        return Ok(row.value);
    }

    let arrival = marks::arrived_at(rows, account, user.id)?.unwrap_or(user.created_at);
    let all = identity::of_user(rows, account, user.id)?.into_iter();
    Ok(all.filter(|(one, _)| one.created_at == arrival).map(|(one, at)| (at.id, one.id)).collect())
}

pub(super) fn find_client(
    rows: &dyn Read,
    account: AccountId,
    id: &ClientId,
) -> Result<Option<ClientBaseline>, Rejection> {
    Ok(tables::CLIENT_BASELINE.get(rows, account, id.as_str().as_bytes())?.map(|row| row.value))
}

pub(super) fn save_client(
    context: &mut Context<'_>,
    id: &ClientId,
    baseline: &ClientBaseline,
) -> Result<(), Rejection> {
    tables::CLIENT_BASELINE.put(context.rows, context.account, id.as_str().as_bytes(), baseline)
}

/// All clients that imports have created, also deleted ones. Too slow for `apply`.
pub(super) fn list_clients(rows: &dyn Read, account: AccountId) -> Result<Vec<ClientId>, Rejection> {
    let found = tables::IMPORTED_CLIENT.scan(rows, account, &[], None, usize::MAX)?;
    found.into_iter().map(|(key, _)| ClientId::parse(&String::from_utf8_lossy(&key))).collect()
}

pub(super) fn source_key(source: &Source) -> Key {
    marks::key(source, "source", &[])
}

/// Shows whether a value has changed. Not for a secret that could be guessed.
pub(super) fn fingerprint<V: Serialize>(value: &V) -> Result<u64, Rejection> {
    let hash = Sha256::digest(encode(value)?);
    Ok(hash.first_chunk().copied().map_or(0, u64::from_be_bytes))
}
