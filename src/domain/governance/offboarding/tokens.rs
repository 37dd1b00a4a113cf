//! How long the access tokens of a leaver outlive their sessions, at an API that verifies them offline.
//!
//! The sessions tell, so a sign-in or a refresh writes nothing more. Only a restore deletes sessions whose tokens are still valid,
//! and it leaves `DroppedTokens` in their place.

use std::collections::BTreeMap;

use super::record::{self, Report};
use super::uses;
use crate::openid::{client, session as client_session};
use crate::rows::{encode, tables};
use crate::session::{self, Refresh, Session, TokenProfile};
use crate::user::{self, UserStatus};
use crate::{AccountId, Context, Principal, Read, Rejection, Timestamp, UserId, level};

/// Collects each user's last expiry from the sessions that one page of a restore deletes.
pub(crate) struct DroppedTokens<'d> {
    /// Their users and clients are not restored yet.
    rows: &'d dyn Read,
    backup: &'d dyn Read,
    account: AccountId,
    now: Timestamp,
    expiries: BTreeMap<UserId, Timestamp>,
}

impl<'d> DroppedTokens<'d> {
    pub(crate) fn new(rows: &'d dyn Read, backup: &'d dyn Read, account: AccountId, now: Timestamp) -> Self {
        Self { rows, backup, account, now, expiries: BTreeMap::new() }
    }

    pub(crate) fn add(&mut self, session: &Session) -> Result<(), Rejection> {
        let Self { rows, backup, account, now, .. } = *self;
        let Principal::User(user) = session.principal else { return Ok(()) };
        if level::of(rows)? < level::LASTING_USES || !has_access_tokens(rows, account, session)? {
            return Ok(());
        }

        // Nothing would read or erase the row of a user who leaves no other.
        let offboarding = record::find_stored(rows, account, user)?;
        let is_restored = tables::USER.has(backup, account, user.uuid().as_bytes());
        if !is_restored && offboarding.is_none() && !uses::has_any(rows, account, user) {
            return Ok(());
        }

        let is_active = user::find(rows, account, user)?.is_some_and(|row| row.value.is_active());
        let ended_at = offboarding.filter(|_| !is_active).map_or(now, |offboarding| offboarding.ended_at);
        let expires_at = last_expiry_of(session, ended_at);
        let known = self.expiries.get(&user).copied().max(find_dropped(rows, account, user)?);
        if now < expires_at && known < Some(expires_at) {
            self.expiries.insert(user, expires_at);
        }
        Ok(())
    }

    /// The values to store, by their whole keys.
    pub(crate) fn into_rows(self) -> Result<BTreeMap<Vec<u8>, Vec<u8>>, Rejection> {
        let mut rows = BTreeMap::new();
        for (user, expires_at) in self.expiries {
            rows.insert(
                tables::DROPPED_TOKENS.key(self.account, user.uuid().as_bytes()),
                encode(&expires_at)?,
            );
        }
        Ok(rows)
    }
}

/// When the last access token of the user expires; `None` if all have, or the user is active. Reads all sessions of the user.
pub fn find_last_expiry(
    rows: &dyn Read,
    account: AccountId,
    report: &Report,
    now: Timestamp,
) -> Result<Option<Timestamp>, Rejection> {
    if report.status == UserStatus::Active {
        return Ok(None);
    }

    // A user without applications whom a restore has disabled has no such time.
    let ended_at = report.ended_at.unwrap_or(now);
    let mut last = find_dropped(rows, account, report.user)?.map_or(now, |dropped| dropped.max(now));
    for session in session::stored(rows, account, &Principal::User(report.user))? {
        let expires_at = last_expiry_of(&session, ended_at);
        if last < expires_at && has_access_tokens(rows, account, &session)? {
            last = expires_at;
        }
    }
    Ok((now < last).then_some(last))
}

pub(super) fn erase_dropped(context: &mut Context<'_>, user: UserId) {
    let key = user.uuid().as_bytes();
    if tables::DROPPED_TOKENS.has(context.rows, context.account, key) {
        tables::DROPPED_TOKENS.forget(context.rows, context.account, key);
    }
}

fn find_dropped(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<Timestamp>, Rejection> {
    Ok(tables::DROPPED_TOKENS.get(rows, account, user.uuid().as_bytes())?.map(|row| row.value))
}

/// No token was issued after `ended_at`.
fn last_expiry_of(session: &Session, ended_at: Timestamp) -> Timestamp {
    // A refresh token that does not rotate is used without a write.
    let issued_at = if session.refresh == Refresh::Fixed {
        session.ended_at.unwrap_or(ended_at).min(ended_at)
    } else {
        session.used_at
    };
    issued_at.plus(session.grant.access).min(session.expires_at)
}

fn has_access_tokens(rows: &dyn Read, account: AccountId, session: &Session) -> Result<bool, Rejection> {
    match session.grant.profile {
        TokenProfile::Native | TokenProfile::Keystone => Ok(true),
        TokenProfile::Browser => Ok(false),
        TokenProfile::OpenId => {
            let Some(own) = client_session::find(rows, account, session.id)? else { return Ok(true) };
            // A client for SAML or forward auth alone has no grants.
            let client = client::find(rows, account, &own.client)?;
            Ok(own.is_delegated || client.is_none_or(|row| !row.value.grants.is_empty()))
        }
    }
}
