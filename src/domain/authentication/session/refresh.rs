//! Refresh tokens: how they identify a session, and how one is exchanged for the next.
//!
//! # Why tokens have a family
//! A used token that is presented again later is a copy, no matter how old it is, and ends its session (RFC 9700 section 4.14.2).
//! Earlier releases store two rows for each used token. Now all tokens of a session share a part, their family. One row
//! leads from the family to the session, which stores the valid token and the one before it. Any other token of the family
//! counts as used.
//!
//! # Why a token that was never issued counts as used
//! Such a token is not a typing error, because the family of a text with a wrong checksum is not accepted. Its sender has
//! seen a token of the session and is trying to guess the valid one. The first attempt ends the session.
//!
//! # Why few refreshes are recorded
//! Applications refresh every few minutes, and would fill the trail with such records. One record per day, source and
//! program is enough to show who was active.

#[cfg(test)]
mod tests;

use serde::{Deserialize, Serialize};

use super::{Live, Session, TokenProfile, find_live, live, opened, replaced, save};
use crate::directory::ldap::freshness;
use crate::offboarding::last_use;
use crate::openid::claimed;
use crate::rows::tables;
use crate::{
    AccountId, Action, Context, Lifetime, Read, Rejection, Reply, SecretHash, SessionId, Timestamp, audit,
    end_date, level, lockout,
};

/// How the session issues new access tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Refresh {
    /// It issues none.
    None,
    /// With one refresh token that stays valid, as in KatamariIAM.
    Fixed,
    /// With a refresh token that is valid once and is replaced at each use (RFC 9700 section 4.14). The generation counts
    /// from 1.
    Rotating { generation: u64 },
    /// The same, with tokens that share a part.
    Family(Family),
}

/// The state of the refresh tokens of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Family {
    /// The valid token.
    pub good: SecretHash,
    /// The used token that it replaced.
    pub spent: Option<SecretHash>,
    /// The last refresh that was recorded.
    pub written: Option<Written>,
}

/// The day and source of a recorded refresh. Further refreshes with the same values are not recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Written {
    /// Days since 1970, in UTC.
    pub day: u64,
    /// The first bytes of the SHA-256 of address and program.
    pub from: [u8; 8],
}

/// The hashes by which a refresh token is looked up. Both are digests of random texts, so the duration of a comparison
/// reveals nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RefreshHash {
    /// The hash of the whole token.
    pub whole: SecretHash,
    /// The hash of the part that the tokens of a session share. That part alone is no credential. For older tokens, no
    /// session has this hash.
    pub family: SecretHash,
}

/// The first refresh token of a session, by its hash.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NewRefresh {
    None,
    Fixed(SecretHash),
    Rotating(SecretHash),
    Family(RefreshHash),
}

/// The exchange of a rotating refresh token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rotation {
    pub presented: SecretHash,
    pub next: SecretHash,
}

/// The exchange of a refresh token for another one of its family.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Succession {
    pub presented: RefreshHash,
    pub next: SecretHash,
}

/// The session that a refresh token belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefreshPointer {
    pub session: SessionId,
    /// The generation for which the token is valid; 0 for a fixed token and for a family.
    pub generation: u64,
}

impl Refresh {
    /// The feature level that introduced this kind.
    pub(super) const fn level(&self) -> u32 {
        match self {
            Self::None | Self::Fixed | Self::Rotating { .. } => level::FIRST,
            Self::Family(_) => level::FAMILIES,
        }
    }
}

impl NewRefresh {
    /// The feature level that introduced this kind.
    pub(super) const fn level(&self) -> u32 {
        match self {
            Self::None | Self::Fixed(_) | Self::Rotating(_) => level::FIRST,
            Self::Family(_) => level::FAMILIES,
        }
    }

    /// The refresh state of a new session, and the hash and generation of its pointer row.
    pub(super) const fn first(&self) -> (Refresh, Option<(SecretHash, u64)>) {
        match *self {
            Self::None => (Refresh::None, None),
            Self::Fixed(hash) => (Refresh::Fixed, Some((hash, 0))),
            Self::Rotating(hash) => (Refresh::Rotating { generation: 1 }, Some((hash, 1))),
            Self::Family(RefreshHash { whole, family }) => {
                (Refresh::Family(Family { good: whole, spent: None, written: None }), Some((family, 0)))
            }
        }
    }
}

impl Written {
    fn by(context: &Context<'_>) -> Self {
        const DAY: Lifetime = Lifetime::from_secs(86_400);
        let (address, agent) = (context.origin.address.as_deref(), context.origin.agent.as_deref());
        let from = [address.unwrap_or_default(), agent.unwrap_or_default()].join("\n");
        Self { day: context.at.0 / DAY.0, from: lockout::beginning_of_hash(&from) }
    }
}

/// The session that a refresh token belongs to, if the token is valid at `now`.
///
/// # Errors
/// [`Rejection::BadRefreshToken`] if the token is not valid, for any reason. [`Rejection::ExpiryPending`] if it is, but
/// cannot be used for a moment.
pub fn find_by_refresh(
    rows: &dyn Read,
    account: AccountId,
    presented: &RefreshHash,
    now: Timestamp,
) -> Result<Live, Rejection> {
    let pointer = pointer(rows, account, presented)?.ok_or(Rejection::BadRefreshToken)?;
    let live = find_live(rows, account, pointer.session, now).map_err(bad_refresh_token)?;
    let is_current = match live.session.refresh {
        Refresh::None => false,
        Refresh::Fixed => pointer.generation == 0,
        Refresh::Rotating { generation } => pointer.generation == generation,
        Refresh::Family(family) => presented.whole == family.good,
    };
    if !is_current {
        return Err(Rejection::BadRefreshToken);
    }

    end_date::check(rows, account, &live.session.principal, now)?;
    Ok(live)
}

/// The session of a refresh token, whether the token is valid or used.
pub fn pointer(
    rows: &dyn Read,
    account: AccountId,
    presented: &RefreshHash,
) -> Result<Option<RefreshPointer>, Rejection> {
    match lead(rows, account, &presented.family)? {
        Some(found) => Ok(Some(found)),
        None => lead(rows, account, &presented.whole),
    }
}

fn lead(rows: &dyn Read, account: AccountId, hash: &SecretHash) -> Result<Option<RefreshPointer>, Rejection> {
    Ok(tables::REFRESH.get(rows, account, hash.as_bytes())?.map(|row| row.value))
}

/// Exchanges a rotating refresh token. If several requests present it at once, the first one in the log succeeds. If a used
/// token is presented later, the session ends, because either the owner or an attacker holds a copy (RFC 9700 section
/// 4.14.2). A token that was replaced within [`replaced::GRACE`] is merely refused, so that a client with parallel requests
/// does not end its own session.
///
/// Applications that use OpenID Connect run in several tabs, and on phones that lose replies. For them, every node derives
/// the same `next` from `presented`. Within that time the request succeeds without a rotation, and the node derives
/// the valid token.
pub(crate) fn rotate(context: &mut Context<'_>, rotation: &Rotation) -> Result<Reply, Rejection> {
    let pointer =
        lead(context.rows, context.account, &rotation.presented)?.ok_or(Rejection::BadRefreshToken)?;
    let mut session = live_session(context, pointer.session)?;
    let Refresh::Rotating { generation } = session.refresh else { return Err(Rejection::BadRefreshToken) };
    if pointer.generation != generation {
        let is_last = pointer.generation + 1 == generation;
        if is_answered_again(context, &session, &pointer.generation.to_be_bytes(), is_last)? {
            return reissue(context, &session);
        }
        return end_on_reuse(context, &mut session);
    }
    if generation > 1 {
        replaced::remember(context, &session, &(generation - 1).to_be_bytes())?;
    }
    session.refresh = Refresh::Rotating { generation: generation + 1 };
    session.used_at = context.at;
    last_use::note_refresh(context, &session)?;
    save(context, &session)?;
    add_refresh(context, session.id, rotation.next, generation + 1)?;
    reissue(context, &session)
}

/// Does the same for tokens with a family, and keeps no row for each token. Also writes the audit records: the end of
/// the session, and the first refresh of a day or from a new source.
pub(crate) fn succeed(context: &mut Context<'_>, succession: &Succession) -> Result<Reply, Rejection> {
    let Succession { presented, next } = *succession;
    let pointer = pointer(context.rows, context.account, &presented)?.ok_or(Rejection::BadRefreshToken)?;
    let mut session = live_session(context, pointer.session)?;
    let Refresh::Family(mut family) = session.refresh else { return Err(Rejection::BadRefreshToken) };
    let is_last = family.spent == Some(presented.whole);
    if presented.whole == family.good {
        if let Some(spent) = family.spent {
            replaced::remember(context, &session, spent.as_bytes())?;
        }
        (family.good, family.spent) = (next, Some(presented.whole));
        session.used_at = context.at;
        last_use::note_refresh(context, &session)?;
    } else if !is_answered_again(context, &session, presented.whole.as_bytes(), is_last)? {
        let reply = end_on_reuse(context, &mut session)?;
        audit::append(context, &Action::ContinueSession(*succession), &reply)?;
        return Ok(reply);
    }
    let written = Some(Written::by(context));
    let is_like_the_last = family.written == written;
    session.refresh = Refresh::Family(Family { written, ..family });
    save(context, &session)?;
    let reply = reissue(context, &session)?;
    if !is_like_the_last {
        audit::append(context, &Action::ContinueSession(*succession), &reply)?;
    }
    Ok(reply)
}

/// The reply for which a node signs new tokens, with the claims as they are now.
fn reissue(context: &mut Context<'_>, session: &Session) -> Result<Reply, Rejection> {
    // This comes after the detection of reuse. A rejection discards the rotation, so the token stays valid.
    freshness::check_refresh(context.rows, context.account, session, context.at)?;
    claimed::record(context, session.id, session.principal, session.expires_at)?;
    Ok(opened(session))
}

/// Whether a client that presents a used token gets the valid one. If not, the session must end.
fn is_answered_again(
    context: &Context<'_>,
    session: &Session,
    token: &[u8],
    is_last: bool,
) -> Result<bool, Rejection> {
    let may_repeat = session.grant.profile == TokenProfile::OpenId;
    let grace =
        if may_repeat || context.level >= level::PARALLEL_REFRESHES { replaced::GRACE } else { REUSE_GRACE };
    let is_recent = if is_last {
        context.at < session.used_at.plus(grace)
    } else {
        replaced::is_recent(context, session, token)?
    };
    if !is_recent {
        return Ok(false);
    }
    if may_repeat { Ok(true) } else { Err(Rejection::BadRefreshToken) }
}

fn end_on_reuse(context: &mut Context<'_>, session: &mut Session) -> Result<Reply, Rejection> {
    session.ended_at = Some(context.at);
    save(context, session)?;
    Ok(Reply::ReuseEndedSession { session: session.id })
}

/// Whether the session was opened a moment ago with this refresh token, and the token was not used since.
pub(crate) fn is_first_again(
    context: &Context<'_>,
    session: &Session,
    refresh: &NewRefresh,
) -> Result<bool, Rejection> {
    let (first, Some((hash, _))) = refresh.first() else { return Ok(false) };
    let pointer = lead(context.rows, context.account, &hash)?;
    let is_of_session = pointer.is_some_and(|pointer| pointer.session == session.id);
    Ok(is_of_session && session.refresh == first && context.at < session.opened_at.plus(replaced::GRACE))
}

/// The grace period outside OpenID Connect, before [`level::PARALLEL_REFRESHES`].
const REUSE_GRACE: Lifetime = Lifetime::from_secs(5);

pub(super) fn add_refresh(
    context: &mut Context<'_>,
    session: SessionId,
    hash: SecretHash,
    generation: u64,
) -> Result<(), Rejection> {
    if tables::REFRESH.has(context.rows, context.account, hash.as_bytes()) {
        return Err(Rejection::IdTaken);
    }
    let pointer = RefreshPointer { session, generation };
    tables::REFRESH.put(context.rows, context.account, hash.as_bytes(), &pointer)?;
    let path = [session.uuid().as_bytes().as_slice(), &generation.to_be_bytes()].concat();
    tables::SESSION_REFRESH.put(context.rows, context.account, &path, &hash)
}

fn live_session(context: &Context<'_>, id: SessionId) -> Result<Session, Rejection> {
    let live = live(context.rows, context.account, id, context.at).map_err(bad_refresh_token)?;
    Ok(live.session)
}

fn bad_refresh_token(rejection: Rejection) -> Rejection {
    if rejection == Rejection::Unauthenticated { Rejection::BadRefreshToken } else { rejection }
}
