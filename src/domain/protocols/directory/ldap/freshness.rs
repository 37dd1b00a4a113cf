//! How old the stored copy of a directory is, and what follows from that: metrics, one email, and a limit for its users.
//!
//! Only a sync that is `done` and no dry run is complete. A poll does not count, because it sees no deletions and no memberships.

use serde::{Deserialize, Serialize};

use super::sync::{self, State};
use super::{options, provider_of};
use crate::authority::{self, permission};
use crate::federation::Provider;
use crate::mail::administrators;
use crate::mail::outbox::Notice;
use crate::openid::session::authenticated_at;
use crate::rows::tables;
use crate::session::{Session, TokenProfile};
use crate::{
    AccountId, Context, Lifetime, Principal, Read, Rejection, Reply, Resource, Timestamp, audit, level,
    operator,
};

/// The time from which a provider's age counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FreshnessRow {
    pub since: Timestamp,
    /// Whether a complete sync ended then. Otherwise it is only known that none has since.
    pub is_complete: bool,
    /// Whether the administrators were told that it is stale.
    pub is_reported: bool,
}

/// When a provider was synced, and until when that suffices.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Freshness {
    pub last_complete_at: Option<Timestamp>,
    since: Timestamp,
    /// `None` if no syncs are expected: the provider is disabled, or has no schedule.
    stale_at: Option<Timestamp>,
    /// `None` also without `max_sync_age_minutes`.
    limit_at: Option<Timestamp>,
}

/// Why no sync has completed. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StaleCause {
    Failed,
    Held,
    Unfinished,
}

pub(super) const EVENT: &str = "identity-provider.stale";

const MISSED_INTERVALS: u32 = 3;
/// How long a report waits for a running sync.
const SYNC_GRACE: Lifetime = Lifetime::from_secs(300);
/// For so long, a sign-in that has read the user's entry replaces a sync. It leaves time for consent.
const RECENT_SIGN_IN: Lifetime = Lifetime::from_secs(600);

impl Freshness {
    /// `None` if no syncs are expected.
    pub fn age_seconds(&self, now: Timestamp) -> Option<u64> {
        self.stale_at.map(|_| now.seconds().saturating_sub(self.since.seconds()))
    }

    pub fn is_stale(&self, now: Timestamp) -> bool {
        self.stale_at.is_some_and(|at| at < now)
    }

    /// Whether its users are held back. It is then stale too.
    pub fn is_over_limit(&self, now: Timestamp) -> bool {
        self.limit_at.is_some_and(|at| at < now)
    }
}

pub fn of(rows: &dyn Read, account: AccountId, provider: &Provider) -> Result<Freshness, Rejection> {
    let FreshnessRow { since, is_complete, .. } = read_row(rows, account, provider)?;
    let after = |minutes: u32| since.plus(Lifetime::from_secs(u64::from(minutes) * 60));

    let interval = provider.ldap().map(|ldap| ldap.sync_minutes);
    let interval = interval.filter(|minutes| provider.is_enabled && *minutes > 0);
    let limit = options::of(rows, account, provider.uid)?.max_sync_age_minutes;
    let limit_at = (interval.is_some() && limit > 0).then(|| after(limit));
    let missed_at = interval.map(|minutes| after(minutes.saturating_mul(MISSED_INTERVALS)));

    let stale_at = missed_at.into_iter().chain(limit_at).min();
    Ok(Freshness { last_complete_at: is_complete.then_some(since), since, stale_at, limit_at })
}

/// Whether the administrators must now be told that the provider is stale.
pub fn must_report(
    rows: &dyn Read,
    account: AccountId,
    provider: &Provider,
    now: Timestamp,
) -> Result<bool, Rejection> {
    if read_row(rows, account, provider)?.is_reported || !of(rows, account, provider)?.is_stale(now) {
        return Ok(false);
    }

    // After an outage, a restore or a time as a disabled provider, the overdue sync gets its chance first.
    let last = sync::find(rows, account, provider.uid)?;
    Ok(match last.as_ref().filter(|run| run.result.is_none()) {
        Some(running) => running.started_at.plus(SYNC_GRACE) <= now,
        None => sync::next_at(provider, last.as_ref()).is_some_and(|at| now < at),
    })
}

/// Call this before new tokens are issued for a refresh token.
///
/// # Errors
/// [`Rejection::DirectoryStale`], which ends nothing: the same token works after the next complete sync.
pub fn check_refresh(
    rows: &dyn Read,
    account: AccountId,
    session: &Session,
    now: Timestamp,
) -> Result<(), Rejection> {
    if find_over_limit(rows, account, session.principal, now)?.is_none()
        || can_repair(rows, account, session)?
    {
        Ok(())
    } else {
        Err(Rejection::DirectoryStale)
    }
}

/// Whether a browser's session may sign its user in to an application, as far as the user's directory is concerned.
pub fn allows_single_sign_on(
    rows: &dyn Read,
    account: AccountId,
    browser: &Session,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let Some(provider) = find_over_limit(rows, account, browser.principal, now)? else { return Ok(true) };

    // A passkey, an email code or a migrated password does not show that the entry is still enabled.
    let has_read_entry = browser.method.via().is_some_and(|via| via.provider == provider.uid);
    Ok(has_read_entry && now < authenticated_at(rows, account, browser)?.plus(RECENT_SIGN_IN))
}

/// Call this at the end of a sync that is no dry run, before its result is stored.
pub(super) fn record_sync(
    context: &mut Context<'_>,
    provider: &Provider,
    state: State,
) -> Result<(), Rejection> {
    if context.level < level::DOMAIN_CONTROLLERS {
        return Ok(());
    }

    let key = provider.uid.uuid().as_bytes();
    let row = if state == State::Done {
        FreshnessRow { since: context.at, is_complete: true, is_reported: false }
    } else if tables::LDAP_FRESHNESS.has(context.rows, context.account, key) {
        return Ok(());
    } else {
        read_row(context.rows, context.account, provider)?
    };
    tables::LDAP_FRESHNESS.put(context.rows, context.account, key, &row)
}

/// Writes one audit record and one email until the next complete sync.
pub(super) fn report(context: &mut Context<'_>, provider: &Provider) -> Result<Reply, Rejection> {
    if !must_report(context.rows, context.account, provider, context.at)? {
        return Ok(Reply::Changed(false));
    }

    let row = FreshnessRow { is_reported: true, ..read_row(context.rows, context.account, provider)? };
    tables::LDAP_FRESHNESS.put(context.rows, context.account, provider.uid.uuid().as_bytes(), &row)?;

    let last = sync::find(context.rows, context.account, provider.uid)?;
    let (cause, detail) = match last.and_then(|run| run.last_real) {
        Some((_, State::Failed)) => (StaleCause::Failed, "failed"),
        Some((_, State::Held)) => (StaleCause::Held, "held"),
        Some((_, State::Done)) | None => (StaleCause::Unfinished, "unfinished"),
    };
    audit::append_outcome(
        context,
        EVENT,
        Resource::Provider(provider.id.clone()).to_string(),
        detail,
        false,
    )?;

    let notice = Notice::DirectoryStale { provider: provider.id.clone(), name: provider.name.clone(), cause };
    administrators::notify(context, permission::EVERYTHING, &notice)?;
    Ok(Reply::Changed(true))
}

/// Earlier releases stored no row, and a new cluster has neither that nor a sync.
fn read_row(rows: &dyn Read, account: AccountId, provider: &Provider) -> Result<FreshnessRow, Rejection> {
    if let Some(row) = tables::LDAP_FRESHNESS.get(rows, account, provider.uid.uuid().as_bytes())? {
        return Ok(row.value);
    }

    let last_real = sync::find(rows, account, provider.uid)?.and_then(|run| run.last_real);
    Ok(FreshnessRow {
        since: last_real.map_or(provider.created_at, |(at, _)| at),
        is_complete: matches!(last_real, Some((_, State::Done))),
        is_reported: false,
    })
}

/// The principal's provider, if its last complete sync is older than it allows.
fn find_over_limit(
    rows: &dyn Read,
    account: AccountId,
    principal: Principal,
    now: Timestamp,
) -> Result<Option<Provider>, Rejection> {
    let Principal::User(user) = principal else { return Ok(None) };
    let Some(provider) = provider_of(rows, account, user)? else { return Ok(None) };
    Ok(of(rows, account, &provider)?.is_over_limit(now).then_some(provider))
}

/// Whether this is a session for Conclave's own API, of somebody who may change providers. They cannot sign in again while the
/// server is unreachable.
fn can_repair(rows: &dyn Read, account: AccountId, session: &Session) -> Result<bool, Rejection> {
    let is_for_api = session.grant.profile != TokenProfile::OpenId
        || tables::API_SESSION.has(rows, account, session.id.uuid().as_bytes());
    Ok(is_for_api
        && (authority::holds(rows, account, &session.principal, permission::EVERYTHING)?
            || operator::rights(rows, account, &session.principal)?.is_some()))
}
