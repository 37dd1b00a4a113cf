//! Decides which applications get a logout token (OpenID Connect Back-Channel Logout).
//!
//! A sign-in to an application stores a [`Target`]. A command that ends sessions moves the affected targets to a queue, and the
//! leader delivers the queue. So the leader reads only what is due, and no token is lost if it fails.
//!
//! # Why a target outlives our sessions
//! An application keeps a session of its own, often for weeks, and uses none of our tokens meanwhile.
//!
//! # Why there are sweeps
//! Closing an account or disabling a client affects any number of targets. The command handles the first page, and stores a
//! [`Sweep`] that the leader continues.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::claimed::SignInClaims;
use super::client::{self, ClientId};
use super::expiry::{self, Expires};
use super::session::Factor;
use super::{notice, session as client_session};
use crate::access_policy::sessions::forget_target;
use crate::authority::Caller;
use crate::federation::Via;
use crate::leader_work::{self, Work};
use crate::offboarding::logouts::{Delivery, note_queued, note_settled};
use crate::purge::{Position, Step};
use crate::rows::tables;
use crate::session::{Session, TokenProfile};
use crate::user::User;
use crate::{AccountId, Context, Lifetime, Principal, Read, Rejection, Reply, SessionId, Timestamp, UserId};
use crate::{Label, level};

/// A sign-in to an application, as its ID token names it: `sub`, `sid` and `aud`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct TargetKey {
    pub user: UserId,
    pub browser: SessionId,
    pub client: ClientId,
}

/// A sign-in for which the application may still have a session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Target {
    /// The revision of the last sign-in. Sweeps that began earlier skip the target.
    pub revision: u64,
    pub expires_at: Timestamp,
    /// Until then, the application may have a refresh token that survives a sign-out.
    pub offline_until: Timestamp,
    /// Whether the application was already notified that the browser signed out.
    pub is_signed_out: bool,
    /// `None` below [`level::GUARDS`]. That is not stored, so that earlier releases can read the row.
    #[serde(deserialize_with = "crate::rows::added", skip_serializing_if = "Option::is_none")]
    pub terms: Option<Terms>,
}

/// What the last sign-in to an application rested on, so that the rules can be applied to it after our session is gone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Terms {
    pub factors: Vec<Factor>,
    pub via: Option<Via>,
    pub resources: Vec<Label>,
    /// Those of all sign-ins. Not stored if it is empty, so that earlier releases can read the row.
    #[serde(deserialize_with = "crate::rows::added", skip_serializing_if = "SignInClaims::is_empty")]
    pub claims: SignInClaims,
}

/// A logout token that must be delivered.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Logout {
    /// The revision of the command that ended the session.
    pub revision: u64,
    pub target: TargetKey,
}

/// The sessions that a command has ended. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Scope {
    /// One session of an application.
    Session(TargetKey),
    Browser(UserId, SessionId),
    /// All sessions of a user at one application.
    Consent(UserId, ClientId),
    User(UserId),
    Client(ClientId),
    Account,
    /// One sign-in to an application, with its offline sessions.
    Revoked(TargetKey),
}

/// The position in the targets of a scope.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sweep {
    pub scope: Scope,
    /// The revision of the command that ended the sessions.
    pub revision: u64,
    /// The key of the last target that was handled.
    pub after: Option<Vec<u8>>,
}

/// How long a target is kept beyond the lifetime of the client's refresh tokens.
pub const KEPT: Lifetime = Lifetime::from_secs(30 * 86_400);

impl TargetKey {
    pub(crate) fn bytes(&self) -> Vec<u8> {
        [self.user.uuid().as_bytes(), self.browser.uuid().as_bytes(), self.client.as_str().as_bytes()]
            .concat()
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (user, rest) = bytes.split_first_chunk()?;
        let (browser, client) = rest.split_first_chunk()?;
        Some(Self {
            user: UserId::new(Uuid::from_bytes(*user)),
            browser: SessionId::new(Uuid::from_bytes(*browser)),
            client: ClientId::parse(std::str::from_utf8(client).ok()?).ok()?,
        })
    }
}

impl Expires for Target {
    fn expires_at(&self) -> Timestamp {
        self.expires_at
    }
}

impl Logout {
    fn bytes(&self) -> Vec<u8> {
        [self.revision.to_be_bytes().as_slice(), &self.target.bytes()].concat()
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (revision, target) = bytes.split_first_chunk()?;
        Some(Self { revision: u64::from_be_bytes(*revision), target: TargetKey::from_bytes(target)? })
    }
}

impl Scope {
    /// The beginning of the keys of its targets.
    fn prefix(&self) -> Vec<u8> {
        match self {
            Self::Session(key) | Self::Revoked(key) => key.bytes(),
            Self::Browser(user, browser) => [*user.uuid().as_bytes(), *browser.uuid().as_bytes()].concat(),
            Self::Consent(user, _) | Self::User(user) => user.uuid().as_bytes().to_vec(),
            Self::Client(_) | Self::Account => Vec::new(),
        }
    }

    /// Whether it includes a target that has its prefix.
    fn includes(&self, key: &TargetKey, target: &Target) -> bool {
        match self {
            Self::Session(TargetKey { client, .. })
            | Self::Revoked(TargetKey { client, .. })
            | Self::Consent(_, client)
            | Self::Client(client) => key.client == *client,
            Self::Browser(..) => !target.is_signed_out,
            Self::User(_) | Self::Account => true,
        }
    }

    /// Whether it includes the sessions of all users.
    const fn is_wide(&self) -> bool {
        matches!(self, Self::Client(_) | Self::Account)
    }

    /// The key of its sweep. Wide sweeps come last, so that they do not delay the logout of one user.
    fn key(&self) -> Result<Vec<u8>, Rejection> {
        postcard::to_vec(&(self.is_wide(), self)).map_err(|_| Rejection::Damaged)
    }
}

impl User {
    /// Invalidates all sessions of the user, and notifies the applications.
    pub(crate) fn raise_epoch(&mut self, context: &mut Context<'_>) -> Result<(), Rejection> {
        self.epoch += 1;
        notify(context, Scope::User(self.id)).map(drop)
    }
}

/// The oldest logout tokens that must be delivered.
pub fn due(rows: &dyn Read, account: AccountId, limit: usize) -> Result<Vec<Logout>, Rejection> {
    let found = tables::LOGOUT_DUE.scan(rows, account, &[], None, limit)?;
    found.iter().map(|(key, _)| Logout::from_bytes(key).ok_or(Rejection::Damaged)).collect()
}

/// Whether [`super::OpenIdCommand::ContinueLogouts`] has work to do.
pub fn can_continue(rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
    Ok(notice::has_any(rows, account) || next_sweep(rows, account)?.is_some())
}

/// Whether more tokens will be queued for a user whose sessions have all ended.
pub(crate) fn is_sweeping(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    Ok(tables::LOGOUT_SWEEP.has(rows, account, &Scope::User(user).key()?))
}

/// Whether an application has not been notified yet that this browser signed out.
pub fn awaits_sign_out(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    browser: SessionId,
) -> Result<bool, Rejection> {
    let prefix = Scope::Browser(user, browser).prefix();
    let targets = tables::LOGOUT_TARGET.scan(rows, account, &prefix, None, usize::MAX)?;
    Ok(targets.iter().any(|(_, row)| !row.value.is_signed_out))
}

/// Stores a sign-in whose refresh tokens have this lifetime.
pub(super) fn track(
    context: &mut Context<'_>,
    key: &TargetKey,
    lifetime: Lifetime,
    is_offline: bool,
    terms: Option<Terms>,
) -> Result<(), Rejection> {
    let (key, end) = (key.bytes(), context.at.plus(lifetime));
    let mut target = Target {
        revision: context.revision,
        expires_at: end.plus(KEPT),
        offline_until: if is_offline { end } else { Timestamp(0) },
        is_signed_out: false,
        terms: terms.filter(|_| context.level >= level::GUARDS),
    };
    if let Some(before) = tables::LOGOUT_TARGET.get(context.rows, context.account, &key)? {
        target.expires_at = target.expires_at.max(before.value.expires_at);
        target.offline_until = target.offline_until.max(before.value.offline_until);
        if let Some((terms, earlier)) = target.terms.as_mut().zip(before.value.terms) {
            terms.claims = earlier.claims;
        }
    }
    expiry::put(context, &tables::LOGOUT_TARGET, &key, &target)
}

/// Queues logout tokens for the sessions that the current command ends. Returns whether it queued any. Below the feature level
/// of the targets, there are none and nothing is written.
pub(crate) fn notify(context: &mut Context<'_>, scope: Scope) -> Result<bool, Rejection> {
    let revision = context.revision;
    advance(context, Sweep { scope, revision, after: None })
}

/// Queues logout tokens for one session that the current command ends.
pub(crate) fn session_ended(context: &mut Context<'_>, session: &Session) -> Result<(), Rejection> {
    let Principal::User(user) = session.principal else { return Ok(()) };
    let scope = match session.grant.profile {
        TokenProfile::Browser => Some(Scope::Browser(user, session.id)),
        // An application that revokes its own refresh token needs no notice, and may keep its user signed in.
        TokenProfile::OpenId if matches!(context.caller, Caller::System) => None,
        TokenProfile::OpenId => {
            client_session::find(context.rows, context.account, session.id)?.and_then(|own| {
                Some(Scope::Session(TargetKey { user, browser: own.parent?, client: own.client }))
            })
        }
        TokenProfile::Native | TokenProfile::Keystone => None,
    };
    scope.map_or(Ok(()), |scope| notify(context, scope).map(drop))
}

/// Signs out those browsers of the user whose sessions are no longer stored, and may have come from a provider that she has lost.
pub(crate) fn purge_orphans(
    context: &mut Context<'_>,
    user: UserId,
    step: Step<'_>,
) -> Result<Position, Rejection> {
    let (page, position) = step.read(context, &tables::LOGOUT_TARGET, user.uuid().as_bytes())?;
    let mut expired = BTreeSet::new();
    for (key, row) in page {
        let browser = TargetKey::from_bytes(&key).ok_or(Rejection::Damaged)?.browser;
        let is_stored = tables::SESSION.has(context.rows, context.account, browser.uuid().as_bytes());
        if !is_stored && !is_independent(context, user, &row.value)? {
            expired.insert(browser);
        }
    }

    for browser in expired {
        notify(context, Scope::Browser(user, browser))?;
    }
    Ok(position)
}

/// Whether the sign-in is known to rest on no provider, or on one that the user still has. An organization that disables its
/// provider must not sign her out elsewhere.
fn is_independent(context: &Context<'_>, user: UserId, target: &Target) -> Result<bool, Rejection> {
    let Some(terms) = target.terms.as_ref().filter(|_| context.level >= level::ORGANIZATIONS) else {
        return Ok(false);
    };
    terms.via.map_or(Ok(true), |via| {
        crate::federation::sessions::is_intact(context.rows, context.account, user, via)
    })
}

/// Handles a bounded part of the notices of earlier releases, and of the sweeps.
pub(super) fn resume(context: &mut Context<'_>) -> Result<Reply, Rejection> {
    let mut is_changed = notice::convert(context, PAGE * PAGES_PER_COMMAND)?;
    for _ in 0..PAGES_PER_COMMAND {
        let Some(sweep) = next_sweep(context.rows, context.account)? else { break };
        advance(context, sweep)?;
        is_changed = true;
    }
    note_work(context)?;
    Ok(Reply::Changed(is_changed))
}

/// Removes logout tokens from the queue, and stores how their delivery has ended.
pub(super) fn settle<'l>(
    context: &mut Context<'_>,
    deliveries: impl Iterator<Item = (&'l Logout, Delivery)>,
) -> Result<Reply, Rejection> {
    let mut settled = Vec::new();
    for (logout, delivery) in deliveries {
        let key = logout.bytes();
        if tables::LOGOUT_DUE.has(context.rows, context.account, &key) {
            settled.push((logout, delivery));
        }
        tables::LOGOUT_DUE.delete(context.rows, context.account, &key);
    }

    note_settled(context, &settled)?;
    note_work(context)?;
    Ok(Reply::Changed(!settled.is_empty()))
}

/// Handles one page of targets, and stores the sweep if there may be more. Returns whether it queued a token.
fn advance(context: &mut Context<'_>, mut sweep: Sweep) -> Result<bool, Rejection> {
    let (account, prefix) = (context.account, sweep.scope.prefix());
    let page = tables::LOGOUT_TARGET.scan(context.rows, account, &prefix, sweep.after.as_deref(), PAGE)?;
    let (is_last, mut is_queued) = (page.len() < PAGE, false);
    for (bytes, row) in page {
        let key = TargetKey::from_bytes(&bytes).ok_or(Rejection::Damaged)?;
        if row.value.revision <= sweep.revision && sweep.scope.includes(&key, &row.value) {
            is_queued |= queue(context, &sweep, key, &row.value)?;
        }
        sweep.after = Some(bytes);
    }
    let key = sweep.scope.key()?;
    if !is_last {
        tables::LOGOUT_SWEEP.put(context.rows, account, &key, &sweep)?;
    } else if tables::LOGOUT_SWEEP.has(context.rows, account, &key) {
        tables::LOGOUT_SWEEP.delete(context.rows, account, &key);
    } else if !is_queued {
        return Ok(false);
    }
    note_work(context)?;
    Ok(is_queued)
}

/// Moves a target to the queue, or only deletes it if it needs no token any more.
fn queue(
    context: &mut Context<'_>,
    sweep: &Sweep,
    key: TargetKey,
    target: &Target,
) -> Result<bool, Rejection> {
    let client = client::find(context.rows, context.account, &key.client)?;
    let is_wanted =
        context.at < target.expires_at && client.is_some_and(|row| row.value.notice_uri.is_some());
    // A refresh token with `offline_access` may survive, and its end must be notified too.
    let survives =
        matches!(sweep.scope, Scope::Session(_) | Scope::Browser(..)) && context.at < target.offline_until;
    if survives {
        let is_signed_out = target.is_signed_out || matches!(sweep.scope, Scope::Browser(..));
        expiry::put(
            context,
            &tables::LOGOUT_TARGET,
            &key.bytes(),
            &Target { is_signed_out, ..target.clone() },
        )?;
    } else {
        expiry::delete(context, &tables::LOGOUT_TARGET, &key.bytes())?;
        forget_target(context, &key)?;
        crate::organization::sessions::forget_target(context, &key)?;
    }
    if is_wanted {
        let logout = Logout { revision: sweep.revision, target: key };
        tables::LOGOUT_DUE.put(context.rows, context.account, &logout.bytes(), &())?;
        note_queued(context, &logout)?;
    }
    Ok(is_wanted)
}

fn next_sweep(rows: &dyn Read, account: AccountId) -> Result<Option<Sweep>, Rejection> {
    let first = tables::LOGOUT_SWEEP.scan(rows, account, &[], None, 1)?.pop().map(|(_, row)| row.value);
    let has_room = || tables::LOGOUT_DUE.count(rows, account, &[], MAX_QUEUED) < MAX_QUEUED;
    Ok(first.filter(|sweep| !sweep.scope.is_wide() || has_room()))
}

fn note_work(context: &mut Context<'_>) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let count =
        tables::LOGOUT_DUE.count(rows, account, &[], 1) + tables::LOGOUT_SWEEP.count(rows, account, &[], 1);
    leader_work::set(context.rows, account, Work::Logouts, count > 0)
}

/// The number of targets that a command which ends sessions reads.
const PAGE: usize = 100;
const PAGES_PER_COMMAND: usize = 10;
/// Wide sweeps wait while the queue is this long.
const MAX_QUEUED: usize = 1_000;
