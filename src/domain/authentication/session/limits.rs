//! An account's limits for the SSO session, which is the session of a browser.
//!
//! A new session gets its lifetime from the limits. An older one has a later expiry in its row, so `session::judge` applies the
//! limits again. A change stores what the former limits have ended, so that longer ones revive nothing.

use serde::{Deserialize, Serialize};

use super::{Session, TokenProfile};
use crate::rows::tables;
use crate::{AccountId, Context, Lifetime, Read, Rejection, Timestamp};

/// How long a browser stays signed in. The defaults are the longest values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionLimits {
    pub lifetime: Lifetime,
    /// The lifetime with "Keep me signed in". 0 removes that choice.
    pub kept_days: u8,
    /// Sessions without "Keep me signed in" have ended if their user last signed in up to this time.
    pub ended_until: Timestamp,
    /// The same for those with it.
    pub kept_ended_until: Timestamp,
}

impl Default for SessionLimits {
    fn default() -> Self {
        Self {
            lifetime: Self::MAX_LIFETIME,
            kept_days: Self::MAX_KEPT_DAYS,
            ended_until: Timestamp(0),
            kept_ended_until: Timestamp(0),
        }
    }
}

impl SessionLimits {
    /// Long enough for an administrator to undo the setting.
    pub const MIN_LIFETIME: Lifetime = Lifetime::from_secs(300);
    /// Only a session with "Keep me signed in" is longer. That tells the two kinds apart, also in rows of earlier releases.
    pub const MAX_LIFETIME: Lifetime = Lifetime::from_secs(12 * 3_600);
    pub const MAX_KEPT_DAYS: u8 = 30;
    pub const MAX_KEPT: Lifetime = Lifetime::from_secs(30 * DAY_S);

    /// The lifetime with "Keep me signed in"; `None` if the account does not offer it.
    pub fn kept(&self) -> Option<Lifetime> {
        (self.kept_days > 0).then(|| Lifetime::from_secs(u64::from(self.kept_days) * DAY_S))
    }

    /// The limit for a session that has, or requests, this lifetime, and the last sign-in that former limits have ended.
    fn terms_for(&self, requested: Lifetime) -> (Lifetime, Timestamp) {
        if requested > Self::MAX_LIFETIME {
            (self.kept().unwrap_or(self.lifetime), self.kept_ended_until)
        } else {
            (self.lifetime, self.ended_until)
        }
    }

    fn check(&self) -> Result<(), Rejection> {
        if !(Self::MIN_LIFETIME..=Self::MAX_LIFETIME).contains(&self.lifetime) {
            return Err(Rejection::invalid("session_lifetime_s", "a session lasts 300 to 43200 seconds"));
        }
        if self.kept_days > Self::MAX_KEPT_DAYS {
            return Err(Rejection::invalid(
                "keep_signed_in_days",
                "users stay signed in for 30 days at most",
            ));
        }
        Ok(())
    }
}

/// The limits of the account.
pub fn of(rows: &dyn Read, account: AccountId) -> Result<SessionLimits, Rejection> {
    Ok(find(rows, account, TokenProfile::Browser)?.unwrap_or_default())
}

/// The lifetime that a new session gets.
pub(crate) fn grant_lifetime(
    context: &Context<'_>,
    profile: TokenProfile,
    requested: Lifetime,
) -> Result<Lifetime, Rejection> {
    let limits = find(context.rows, context.account, profile)?;
    Ok(limits.map_or(requested, |limits| requested.min(limits.terms_for(requested).0)))
}

/// When a session expires, or has expired, by its row and by the limits.
pub(crate) fn expiry_of(
    rows: &dyn Read,
    account: AccountId,
    session: &Session,
) -> Result<Timestamp, Rejection> {
    let Some(limits) = find(rows, account, session.grant.profile)? else { return Ok(session.expires_at) };

    // A browser has no access tokens, so only a sign-in sets `used_at`.
    let signed_in_at = session.used_at;
    let granted = Lifetime(session.expires_at.0.saturating_sub(signed_in_at.0));
    let (limit, ended_until) = limits.terms_for(granted);

    Ok(if signed_in_at <= ended_until { signed_in_at } else { signed_in_at.plus(limit.min(granted)) })
}

/// Stores new values of `lifetime` and `kept_days`. Returns whether they differ from the current ones.
pub(crate) fn set(context: &mut Context<'_>, new: SessionLimits) -> Result<bool, Rejection> {
    let before = of(context.rows, context.account)?;
    if new == before {
        return Ok(false);
    }
    new.check()?;

    let last_ended = |requested| {
        let (limit, ended_until) = before.terms_for(requested);
        ended_until.max(Timestamp(context.at.0.saturating_sub(limit.0)))
    };
    let limits = SessionLimits {
        ended_until: last_ended(SessionLimits::MAX_LIFETIME),
        kept_ended_until: last_ended(SessionLimits::MAX_KEPT),
        ..new
    };

    tables::SESSION_LIMITS.put(context.rows, context.account, &[], &limits)?;
    Ok(true)
}

/// The stored limits, if they apply to sessions of this profile.
fn find(
    rows: &dyn Read,
    account: AccountId,
    profile: TokenProfile,
) -> Result<Option<SessionLimits>, Rejection> {
    if profile != TokenProfile::Browser {
        return Ok(None);
    }
    Ok(tables::SESSION_LIMITS.get(rows, account, &[])?.map(|row| row.value))
}

const DAY_S: u64 = 86_400;
