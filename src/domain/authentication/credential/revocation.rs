//! Revokes the credentials of a user as the [table](super::table) says.

use serde::{Deserialize, Serialize};

use super::table::{Cause, Kind, Share};
use super::{origin, ssh_key};
use crate::federation::exclusive;
use crate::federation::identity::{self, Identity};
use crate::federation::sessions::{self as provider_sessions, Lost, Via};
use crate::ldap::app_password::{self, AppPassword};
use crate::openid::assurance::Assurance;
use crate::openid::consent;
use crate::rows::tables;
use crate::{
    AccountId, Context, IdentityId, Principal, Read, Rejection, SessionId, Timestamp, UserId, factor, level,
    mail, operator, session, tenant_token, user,
};

/// A revocation in progress. Only this module can make one, and the functions that revoke a kind in bulk require it.
pub(crate) struct Revocation {
    user: UserId,
    cause: Cause,
}

/// The facts of an event to which a [`Share`] refers. Without them, the share covers all.
#[derive(Clone, Copy, Default)]
pub(crate) struct Bounds {
    /// For [`Share::Others`].
    pub(crate) own_session: Option<SessionId>,
    /// Sessions and devices stay. Only for a first factor that the cluster itself adds.
    pub(crate) keeps_sessions: bool,
    /// For [`Share::Via`].
    pub(crate) lost: Option<Lost>,
    /// For [`Share::Recent`] and [`Share::Leavable`].
    pub(crate) since: Option<Timestamp>,
    /// The identity that [`Share::Recent`] leaves.
    pub(crate) own_identity: Option<IdentityId>,
}

/// The last revocation of a user's credentials that [outlasts a restore](Cause::outlasts_restore).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastingRevocation {
    pub cause: Cause,
    /// That of its command, and greater than the one before. Unlike a time, it never moves back in a restore.
    pub revision: u64,
    /// That of the last [`Cause::Recovered`] or [`Cause::Promoted`], or 0. Earlier links in the user's name may be somebody else's.
    pub recovered_at: u64,
}

pub fn last_lasting(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Option<LastingRevocation>, Rejection> {
    Ok(tables::LASTING_REVOCATION.get(rows, account, user.uuid().as_bytes())?.map(|row| row.value))
}

/// Revokes what `cause` revokes. The user must not be deleted yet.
pub(crate) fn revoke(context: &mut Context<'_>, user: UserId, cause: Cause) -> Result<(), Rejection> {
    revoke_within(context, user, cause, Bounds::default())
}

pub(crate) fn revoke_within(
    context: &mut Context<'_>,
    user: UserId,
    cause: Cause,
    bounds: Bounds,
) -> Result<(), Rejection> {
    let revocation = Revocation { user, cause };
    for (kind, share) in Kind::ALL.into_iter().zip(cause.shares()) {
        if share != Share::Keep {
            revocation.revoke_kind(context, kind, share, bounds)?;
        }
    }
    if cause.revokes_tenant_tokens() {
        tenant_token::revoke_of(context, user)?;
    }

    if cause.outlasts_restore() && context.level >= level::GUARDS {
        revocation.record_for_restores(context)?;
    }
    Ok(())
}

impl Revocation {
    pub(crate) const fn user(&self) -> UserId {
        self.user
    }

    pub(crate) const fn cause(&self) -> Cause {
        self.cause
    }

    /// A share that makes no sense for its kind revokes all of it.
    fn revoke_kind(
        &self,
        context: &mut Context<'_>,
        kind: Kind,
        share: Share,
        bounds: Bounds,
    ) -> Result<(), Rejection> {
        let is_lost = |via: Via| bounds.lost.is_none_or(|lost| lost.covers(via));
        match (kind, share) {
            (Kind::Password, Share::Migrated) if self.is_of_operator(context)? => Ok(()),
            (Kind::Password, _) => {
                user::revoke_password(context, self);
                Ok(())
            }
            (Kind::Sessions | Kind::Devices, _) if bounds.keeps_sessions => Ok(()),
            (Kind::Sessions, Share::Via) => match bounds.lost {
                Some(lost) => provider_sessions::revoke(context, self, lost),
                None => session::revoke_all(context, self, None),
            },
            (Kind::Sessions, Share::Others) => session::revoke_all(context, self, bounds.own_session),
            (Kind::Sessions, _) => session::revoke_all(context, self, None),
            (Kind::Devices, _) => factor::revoke_devices(context, self),
            (Kind::Links, _) => mail::revoke_links(context, self),
            (Kind::UndoLinks, _) => mail::revoke_undo_links(context, self),
            (Kind::Factors, Share::Weak) => factor::revoke_recovery_codes(context, self),
            (Kind::Factors, Share::Recent) => {
                factor::revoke_since(context, self, bounds.since.unwrap_or(Timestamp(0)))
            }
            (Kind::Factors, _) => factor::revoke_all(context, self),
            (Kind::AppPasswords, Share::Weak) => {
                app_password::revoke_those(context, self, &|one: &AppPassword| {
                    one.assurance == Assurance::Password
                })
            }
            (Kind::AppPasswords, Share::Via) => {
                app_password::revoke_those(context, self, &|one| one.via.is_some_and(is_lost))
            }
            (Kind::AppPasswords, _) => app_password::revoke_those(context, self, &|_| true),
            (Kind::Identities, _) => self.revoke_identities(context, share, bounds),
            (Kind::SshKeys, _) => ssh_key::revoke_all(context, self),
            (Kind::Consents, _) => {
                let ends_user = matches!(self.cause, Cause::UserDeleted | Cause::AccountClosed);
                if ends_user || context.level >= level::GUARDS {
                    consent::revoke_all(context, self)
                } else {
                    Ok(())
                }
            }
        }
    }

    fn revoke_identities(
        &self,
        context: &mut Context<'_>,
        share: Share,
        bounds: Bounds,
    ) -> Result<(), Rejection> {
        let (rows, account) = (&*context.rows, context.account);
        let is_recent = |one: &Identity| bounds.since.is_some_and(|since| since <= one.created_at);
        let is_own = |one: &Identity| origin::is_own_identity(rows, account, self.user, one.id);

        let mut meant = identity::stored(rows, account, self.user)?;
        if share == Share::Own {
            meant.retain(is_own);
        } else if share == Share::Recent {
            meant.retain(|one| is_own(one) && is_recent(one) && Some(one.id) != bounds.own_identity);
        } else if share == Share::Leavable {
            let binding = exclusive::providers_of(rows, account, self.user)?;
            let live = identity::of_user(rows, account, self.user)?;
            meant = live
                .into_iter()
                .filter(|(one, at)| !binding.contains(at) || (is_recent(one) && is_own(one)))
                .map(|(one, _)| one)
                .collect();
        }
        identity::revoke_those(context, self, &meant)?;

        // Other causes have ended all sessions by now.
        if self.cause == Cause::Repaired {
            for one in &meant {
                provider_sessions::end_those(context, self.user, Lost::Identity(one.id))?;
            }
        }
        Ok(())
    }

    fn is_of_operator(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        Ok(operator::rights(context.rows, context.account, &Principal::User(self.user))?.is_some())
    }

    fn record_for_restores(&self, context: &mut Context<'_>) -> Result<(), Rejection> {
        let before = last_lasting(context.rows, context.account, self.user)?;
        let recovered_at = if matches!(self.cause, Cause::Recovered | Cause::Promoted) {
            context.revision
        } else {
            before.map_or(0, |last| last.recovered_at)
        };
        // A restored account may come from a cluster with more revisions.
        let revision = before.map_or(0, |last| last.revision.saturating_add(1)).max(context.revision);

        let last = LastingRevocation { cause: self.cause, revision, recovered_at };
        tables::LASTING_REVOCATION.put(context.rows, context.account, self.user.uuid().as_bytes(), &last)
    }
}
