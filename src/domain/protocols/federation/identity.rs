//! Identities: each links a subject at a provider to one user.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use uuid::Uuid;

use super::connect::MayConnect;
use super::exclusive;
use super::former_owner;
use super::groups;
use super::provider::{self, Provider, ProviderId};
use super::sessions::{self, Lost};
use crate::authority::Caller;
use crate::credential::{Cause, Revocation, tombstone};
use crate::level;
use crate::mail::outbox::{Notice, notify};
use crate::rows::tables;
use crate::user::{self, User};
use crate::{
    AccountId, Context, IdentityId, Noun, Principal, ProviderUid, Read, Rejection, Reply, Resource,
    Timestamp, UserId, audit, directory, factor, mail, openid,
};

/// A user's account at a provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// Derived from provider and subject: see [`id_of`].
    pub id: IdentityId,
    pub provider: ProviderUid,
    pub subject: String,
    pub created_at: Timestamp,
}

/// On whose word an identity signs its user in.
#[derive(Clone, Copy)]
pub(crate) enum AddedBy {
    /// The user, or an intruder in the user's session.
    User(MayConnect),
    /// It has an address that the user, or such an intruder, has entered.
    OwnAddress,
    /// Directly, or by entering the user's address.
    Administrator,
    /// The provider or directory from which the user comes.
    Source,
}

/// The most identities of a user.
pub const MAX_IDENTITIES: usize = 20;
/// The longest subject, as in OpenID Connect Core, section 2.
pub const MAX_SUBJECT_BYTES: usize = 255;

/// The ID of the identity with this subject, whether it exists or not.
pub fn id_of(provider: ProviderUid, subject: &str) -> IdentityId {
    let hash: [u8; 32] =
        Sha256::new().chain_update(provider.uuid().as_bytes()).chain_update(subject).finalize().into();
    let bytes = hash.first_chunk().copied().unwrap_or_default();
    IdentityId::new(uuid::Builder::from_custom_bytes(bytes).into_uuid())
}

/// The identities of a user, each with its provider, the oldest first.
pub fn of_user(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Vec<(Identity, Provider)>, Rejection> {
    let mut found = Vec::new();
    for identity in stored(rows, account, user)? {
        // Those of a deleted provider remain until its sweep reaches them.
        if let Some(provider) = provider::find_by_uid(rows, account, identity.provider)? {
            found.push((identity, provider));
        }
    }
    found.sort_by_key(|(identity, _)| identity.created_at);
    Ok(found)
}

/// The enabled providers at which the user has an identity, or for which a directory has provisioned the user.
pub fn providers_for(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Vec<Provider>, Rejection> {
    let mut found = all_providers_for(rows, account, user)?;
    found.retain(|provider| provider.is_enabled);
    Ok(found)
}

/// The same with the disabled ones.
pub(super) fn all_providers_for(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Vec<Provider>, Rejection> {
    let mut found: Vec<Provider> = of_user(rows, account, user)?.into_iter().map(|(_, at)| at).collect();
    if let Some(uid) = directory::of_user(rows, account, user)?.and_then(|directory| directory.provider) {
        found.extend(provider::find_by_uid(rows, account, ProviderUid::new(uid))?);
    }
    Ok(found)
}

/// The user who has this identity.
pub fn owner(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
    subject: &str,
) -> Result<Option<UserId>, Rejection> {
    let key = owner_key(provider, id_of(provider, subject));
    Ok(tables::IDENTITY_OWNER.get(rows, account, &key)?.map(|row| row.value))
}

/// The number of identities at a provider, counted up to `limit`.
pub fn count(rows: &dyn Read, account: AccountId, provider: ProviderUid, limit: usize) -> usize {
    tables::IDENTITY_OWNER.count(rows, account, provider.uuid().as_bytes(), limit)
}

/// Adds an identity, without authorization or audit record. Returns whether it is new. A rejection comes before any write.
pub(crate) fn add(
    context: &mut Context<'_>,
    user: UserId,
    provider: &Provider,
    subject: &str,
    by: AddedBy,
) -> Result<bool, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    if !(1..=MAX_SUBJECT_BYTES).contains(&subject.len()) || subject.chars().any(char::is_control) {
        return Err(Rejection::invalid(
            "subject",
            "a subject must have 1 to 255 bytes and no control characters",
        ));
    }
    if user::existing(rows, account, user)?.is_root {
        return Err(Rejection::Forbidden("a user who is not the root user".to_owned()));
    }
    match owner(rows, account, provider.uid, subject)? {
        Some(owner) if owner == user => return Ok(false),
        Some(_) => return Err(Rejection::IdentityTaken),
        None => {}
    }
    if tables::IDENTITY.count(rows, account, user.uuid().as_bytes(), MAX_IDENTITIES) >= MAX_IDENTITIES {
        let what = "identities per user".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_IDENTITIES as u64 });
    }

    let id = id_of(provider.uid, subject);
    former_owner::pass_on_date(context, user, provider.uid, id)?;
    tombstone::forget(context, user, id.uuid())?;

    let identity =
        Identity { id, provider: provider.uid, subject: subject.to_owned(), created_at: context.at };
    tables::IDENTITY.put(context.rows, account, &key(user, id), &identity)?;
    tables::IDENTITY_OWNER.put(context.rows, account, &owner_key(provider.uid, id), &user)?;

    let is_own = matches!(by, AddedBy::User(_) | AddedBy::OwnAddress) && context.level >= level::GUARDS;
    tables::OWN_IDENTITY.set(context.rows, account, &key(user, id), is_own.then_some(&()))?;
    Ok(true)
}

/// Like [`add`], with an email to the user, who may not have asked for it.
pub(super) fn add_with_notice(
    context: &mut Context<'_>,
    user: UserId,
    provider: &Provider,
    subject: &str,
    by: AddedBy,
) -> Result<bool, Rejection> {
    let is_new = add(context, user, provider, subject, by)?;
    if is_new {
        notify(context, user, Notice::IdentityAdded(provider.name.clone()))?;
    }
    Ok(is_new)
}

/// Removes an identity, and ends the sessions that it opened. Users cannot lock themselves out.
pub(super) fn remove(
    context: &mut Context<'_>,
    id: UserId,
    provider: &ProviderId,
    identity: IdentityId,
) -> Result<Reply, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let user = user::existing(rows, account, id)?;
    let (meant, others): (Vec<_>, Vec<_>) = of_user(rows, account, id)?
        .into_iter()
        .partition(|(one, at)| one.id == identity && at.id == *provider);
    let (identity, provider) = meant.into_iter().next().ok_or(Rejection::NotFound(Noun::Identity))?;
    if matches!(context.caller, Caller::SignedIn { principal, .. } if *principal == Principal::User(id)) {
        let is_bound = (provider.is_exclusive && exclusive::applies_to(rows, account, id)?)
            || crate::organization::sso::holds_member(rows, account, &provider, id)?;
        if is_bound || !(others.iter().any(|(_, at)| at.is_enabled) || has_credential(rows, account, &user)?)
        {
            return Err(Rejection::LastCredential);
        }
    }
    detach(context, id, &identity)?;
    sessions::end_those(context, id, Lost::Identity(identity.id))?;
    Ok(Reply::Done)
}

/// Whether the user can sign in without a provider.
fn has_credential(rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
    let gets_codes = user.email.is_some()
        && mail::sign_in::must_be_offered(rows, account).is_ok()
        && !openid::email::is_claimed(rows, account, user)?;
    Ok(gets_codes
        || user::find_password(rows, account, user.id)?.is_some()
        || factor::usable(rows, account, user.id)?.iter().any(factor::Factor::is_passkey))
}

/// Removes these identities. Each gets an audit record, unless its user or its provider is gone too.
pub(crate) fn revoke_those(
    context: &mut Context<'_>,
    revocation: &Revocation,
    meant: &[Identity],
) -> Result<(), Rejection> {
    let (user, cause) = (revocation.user(), revocation.cause());
    for (identity, provider) in of_user(context.rows, context.account, user)? {
        if meant.contains(&identity) && cause != Cause::UserDeleted {
            audit::append_beside(context, "identity.remove", target(user, &provider.id), cause.detail())?;
        }
    }

    for identity in meant {
        if cause == Cause::UserDeleted {
            former_owner::record_deleted(context, user, identity.provider, identity.id)?;
            delete(context, user, identity.provider, identity.id)?;
        } else {
            detach(context, user, identity)?;
        }
    }
    Ok(())
}

/// Removes the user's identities at one provider, and ends the sessions that it opened.
pub(crate) fn unlink(
    context: &mut Context<'_>,
    user: UserId,
    provider: ProviderUid,
) -> Result<(), Rejection> {
    for identity in stored(context.rows, context.account, user)? {
        if identity.provider == provider {
            detach(context, user, &identity)?;
        }
    }
    sessions::end_those(context, user, Lost::Provider { uid: provider, kept_epoch: None })
}

/// The target of an audit record. It omits the subject, which is personal data.
pub(super) fn target(user: UserId, provider: &ProviderId) -> String {
    format!("{} {}", Principal::User(user), Resource::Provider(provider.clone()))
}

pub(crate) fn stored(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Vec<Identity>, Rejection> {
    let page = tables::IDENTITY.scan(rows, account, user.uuid().as_bytes(), None, usize::MAX)?;
    Ok(page.into_iter().map(|(_, row)| row.value).collect())
}

/// Takes an identity from a user who stays. No restore undoes that, and the user's end date still holds for its subject.
fn detach(context: &mut Context<'_>, user: UserId, identity: &Identity) -> Result<(), Rejection> {
    tombstone::add(context, user, identity.id.uuid())?;
    former_owner::record(context, user, identity.provider, identity.id)?;
    delete(context, user, identity.provider, identity.id)
}

/// Deletes an identity, with the memberships that it has given.
pub(super) fn delete(
    context: &mut Context<'_>,
    user: UserId,
    provider: ProviderUid,
    id: IdentityId,
) -> Result<(), Rejection> {
    tables::IDENTITY.delete(context.rows, context.account, &key(user, id));
    tables::IDENTITY_OWNER.delete(context.rows, context.account, &owner_key(provider, id));
    tables::OWN_IDENTITY.set(context.rows, context.account, &key(user, id), None)?;
    groups::end_memberships(context, user, provider, id)
}

/// The identity that a key of either table ends with.
pub(super) fn id_in(key: &[u8]) -> Result<IdentityId, Rejection> {
    key.last_chunk().map(|id| IdentityId::new(Uuid::from_bytes(*id))).ok_or(Rejection::Damaged)
}

pub(crate) fn key(user: UserId, id: IdentityId) -> Vec<u8> {
    [*user.uuid().as_bytes(), *id.uuid().as_bytes()].concat()
}

pub(crate) fn owner_key(provider: ProviderUid, id: IdentityId) -> Vec<u8> {
    [*provider.uuid().as_bytes(), *id.uuid().as_bytes()].concat()
}
