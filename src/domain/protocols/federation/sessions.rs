//! Sessions that a provider opened, and how they end with it.
//!
//! # Why there is a sweep
//! Disabling or deleting a provider invalidates its sessions at once, by changing one row. But applications must get logout
//! tokens, and identities must be deleted. The command does that for the first users, and the leader for the rest.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::Provider;
use super::{identity, provider};
use crate::credential::{self, Bounds, Cause, Revocation};
use crate::leader_work::{self, Work};
use crate::level;
use crate::openid::session::Factor;
use crate::purge::{self, Purge};
use crate::rows::tables;
use crate::session::{self, Method, Selection};
use crate::{
    AccountId, Context, IdentityId, Principal, ProviderUid, Read, Rejection, Reply, SessionId, UserId,
};

/// The provider that opened a session. Sessions of applications inherit it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Via {
    pub provider: ProviderUid,
    pub identity: IdentityId,
    /// The provider's epoch at the sign-in.
    pub epoch: u64,
}

/// The position in the identities of a provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sweep {
    /// The last key that was handled.
    pub after: Vec<u8>,
}

/// The sign-ins of a user that no longer count.
#[derive(Clone, Copy)]
pub(crate) enum Lost {
    Identity(IdentityId),
    Provider { uid: ProviderUid, kept_epoch: Option<u64> },
}

/// The identities that one command handles.
const PAGE: usize = 200;
/// It stops earlier when their users have this many sessions.
const MAX_SESSIONS: usize = 1_000;

impl Lost {
    pub(crate) fn covers(self, via: Via) -> bool {
        match self {
            Self::Identity(id) => via.identity == id,
            Self::Provider { uid, kept_epoch } => via.provider == uid && Some(via.epoch) != kept_epoch,
        }
    }
}

/// The provider that opened this session, or the session from which it is derived.
pub fn via(rows: &dyn Read, account: AccountId, session: SessionId) -> Result<Option<Via>, Rejection> {
    Ok(session::find(rows, account, session)?.and_then(|row| row.value.method.via()))
}

impl Method {
    pub const fn via(self) -> Option<Via> {
        if let Self::Provider(via) = self { Some(via) } else { None }
    }
}

/// Whether a session with this method has not lost its provider.
pub(crate) fn is_valid(rows: &dyn Read, account: AccountId, method: Method) -> Result<bool, Rejection> {
    let Some(via) = method.via() else { return Ok(true) };
    Ok(provider::state(rows, account, via.provider)?.is_some_and(|state| state.epoch == via.epoch))
}

/// Whether the provider still admits the tenant of the identity.
pub(crate) fn is_admitted(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    via: Via,
) -> Result<bool, Rejection> {
    let found = tables::IDENTITY.get(rows, account, &identity::key(user, via.identity))?;
    // Only subjects of Entra name a tenant, so most checks need not decode their provider.
    let Some((tenant, _)) = found.as_ref().and_then(|row| row.value.subject.split_once('/')) else {
        return Ok(true);
    };

    let provider = provider::find_by_uid(rows, account, via.provider)?;
    let is_removed =
        provider.as_ref().and_then(Provider::entra).is_some_and(|entra| !entra.admits_tenant(tenant));
    Ok(!is_removed || level::of(rows)? < level::GUARDS)
}

/// Whether the user has lost neither the provider nor the identity of a sign-in.
pub(crate) fn is_intact(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    via: Via,
) -> Result<bool, Rejection> {
    Ok(tables::IDENTITY.has(rows, account, &identity::key(user, via.identity))
        && is_valid(rows, account, Method::Provider(via))?
        && is_admitted(rows, account, user, via)?)
}

/// Whether MFA at the provider of a sign-in still counts.
pub(crate) fn trusts_mfa(rows: &dyn Read, account: AccountId, via: Via) -> Result<bool, Rejection> {
    let provider = provider::find_by_uid(rows, account, via.provider)?;
    Ok(provider.is_none_or(|one| one.trusts_mfa) || level::of(rows)? < level::GUARDS)
}

/// The factors of a sign-in, without the provider's MFA if that no longer counts.
pub(crate) fn trusted_factors(
    rows: &dyn Read,
    account: AccountId,
    via: Option<Via>,
    mut factors: Vec<Factor>,
) -> Result<Vec<Factor>, Rejection> {
    if let Some(via) = via
        && !trusts_mfa(rows, account, via)?
    {
        factors.retain(|factor| !factor.is_of_provider_mfa());
    }
    Ok(factors)
}

/// Handles the next page of one sweep.
pub(super) fn resume(context: &mut Context<'_>) -> Result<Reply, Rejection> {
    let Some((key, row)) = tables::PROVIDER_SWEEP.scan(context.rows, context.account, &[], None, 1)?.pop()
    else {
        leader_work::set(context.rows, context.account, Work::Providers, false)?;
        return Ok(Reply::Changed(false));
    };
    let uid = ProviderUid::new(Uuid::from_slice(&key).map_err(|_| Rejection::Damaged)?);
    sweep(context, uid, Some(&row.value.after))?;
    Ok(Reply::Changed(true))
}

/// Ends the invalid sessions of a page of the provider's users. If the provider was deleted, their identities go too.
pub(super) fn sweep(
    context: &mut Context<'_>,
    uid: ProviderUid,
    after: Option<&[u8]>,
) -> Result<(), Rejection> {
    let (account, key) = (context.account, uid.uuid().as_bytes());
    let epoch = provider::state(context.rows, account, uid)?.map(|state| state.epoch);
    let page = tables::IDENTITY_OWNER.scan(context.rows, account, key, after, PAGE)?;

    let mut next = page.last().filter(|_| page.len() == PAGE).map(|(path, _)| Sweep { after: path.clone() });
    let mut sessions = 0;
    for (path, row) in &page {
        end_those(context, row.value, Lost::Provider { uid, kept_epoch: epoch })?;
        if epoch.is_none() {
            identity::delete(context, row.value, uid, identity::id_in(path)?)?;
        }

        sessions += session::count_page(context, row.value);
        if sessions >= MAX_SESSIONS && context.level >= level::PURGES {
            next = Some(Sweep { after: path.clone() });
            break;
        }
    }

    tables::PROVIDER_SWEEP.set(context.rows, account, key, next.as_ref())?;
    let has_work = tables::PROVIDER_SWEEP.count(context.rows, account, &[], 1) > 0;
    leader_work::set(context.rows, account, Work::Providers, has_work)
}

/// Revokes what some sign-ins of the user through a provider have created.
pub(crate) fn end_those(context: &mut Context<'_>, user: UserId, lost: Lost) -> Result<(), Rejection> {
    let bounds = Bounds { lost: Some(lost), ..Bounds::default() };
    credential::revoke_within(context, user, Cause::ProviderLost, bounds)
}

/// Ends these sessions, and queues their logout tokens.
pub(crate) fn revoke(
    context: &mut Context<'_>,
    revocation: &Revocation,
    lost: Lost,
) -> Result<(), Rejection> {
    let user = revocation.user();
    let selection = match lost {
        Lost::Identity(id) => Selection::Identity(id),
        // That includes the sessions since the provider was enabled again, if the sweep was slower.
        Lost::Provider { uid, .. } => Selection::Provider(uid),
    };
    if !session::end_if_many(context, user, selection)? {
        for one in session::stored(context.rows, context.account, &Principal::User(user))? {
            if one.method.via().is_some_and(|via| lost.covers(via)) {
                session::end_and_notify(context, one.id)?;
            }
        }
    }

    // An application's own session outlives ours.
    purge::begin(context, Purge::OrphanedTargets(user))
}
