//! Reconciliation: lists the accounts of an application that belong to no allowed user, and the results of their deactivation.
//!
//! # Why the list is read live, in parts
//! A stored list would be out of date, and would copy strangers' data to all nodes. A large or slow application takes longer
//! than a request may, so each part ends with a cursor that any node accepts.

mod cursor;
mod export;
pub(super) mod owners;
pub(super) mod reader;

use std::time::Duration;

use conclave_cluster::state::View;
use tokio::time::Instant;

use super::target::Target;
use crate::app::{App, Caller, Failure};
use crate::domain::openid::client::ClientId;
use crate::domain::provisioning::orphans::{self, Orphan, OrphanResult};
use crate::domain::provisioning::{Fault, Finding, ProvisioningCommand};
use crate::domain::{AccountId, Action, Noun, ProvisioningId, Rejection, Timestamp, UserId, authority};
use cursor::ListCursor;
use owners::Verdict;
use reader::{AccountReader, Interruption};

/// One part of the list.
#[derive(Debug)]
pub struct OrphanPage {
    /// Identifies the URL that was read.
    pub connection: ProvisioningId,
    pub accounts: Vec<OrphanedAccount>,
    /// All accounts that this part and earlier ones have read.
    pub checked: usize,
    /// Whether this is the last part, and the application has listed all its accounts.
    pub is_whole: bool,
    pub next: Option<String>,
    /// How long to wait before the next part.
    pub retry_after: Option<Duration>,
    /// Why the list ends early.
    pub error: Option<String>,
}

/// An account that is or may be active, and that no allowed user owns.
#[derive(Clone, Debug)]
pub struct OrphanedAccount {
    pub remote_id: String,
    pub user_name: Option<String>,
    pub display_name: Option<String>,
    pub email: Option<String>,
    /// False if the application does not show `active`.
    pub is_shown_active: bool,
    pub reason: OrphanReason,
    /// The user whom it matches, or the unknown ID.
    pub user: Option<UserId>,
    pub login: Option<String>,
    /// Active provisioning deactivates a linked account by itself.
    pub is_linked: bool,
    pub deactivation: Option<OrphanDeactivation>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OrphanReason {
    /// Its user is disabled or deleted.
    Leaver,
    NoAccess,
    /// Its link or `externalId` names no user, as after a restore.
    UnknownUser,
    /// It resembles an allowed user, but is held, has another `userName`, or is their second account.
    NotLinked,
    NoMatch,
}

/// A requested deactivation.
#[derive(Clone, Debug)]
pub struct OrphanDeactivation {
    pub remote_id: String,
    pub state: DeactivationState,
    /// When it got this state. For a skipped one, when it was requested.
    pub at: Timestamp,
    pub error: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeactivationState {
    Queued,
    Verified,
    Told,
    /// The application does not know the ID, or does not show `active` and may ignore it.
    Unverified,
    Failed,
    Skipped,
}

/// A part ends once it has this many accounts.
const PART_ACCOUNTS: usize = 100;
/// The most parts in a row that a rate limit may leave empty.
const MAX_STALLS: u8 = 8;
/// A longer delay ends the list.
const MAX_DELAY: Duration = Duration::from_mins(2);

impl App {
    /// The part that follows `cursor`, whatever the state of the provisioning. A failure of the application is part of the result.
    pub async fn list_orphans(
        &self,
        caller: &Caller,
        rows: &View,
        client: &ClientId,
        cursor: Option<&str>,
        deadline: Instant,
    ) -> Result<OrphanPage, Failure> {
        let target = self.authorize_remote_read(caller, rows, client)?;
        let connection = target.settings.id;
        let start = ListCursor::parse(cursor, connection)?;
        let mut reader = AccountReader::open(self, rows, target, start.bookmark, deadline).await?;
        let checked_before = reader.cursor.count();

        let mut accounts = Vec::new();
        while accounts.len() < PART_ACCOUNTS {
            let Some(verdicts) = reader.read_page().await? else { break };
            accounts.extend(verdicts.into_iter().filter_map(Verdict::into_orphan));
        }

        let checked = reader.cursor.count();
        let stalls = if checked > checked_before { 0 } else { start.stalls.saturating_add(1) };
        let (retry_after, error) = match reader.interruption.take() {
            None => (None, None),
            Some(Interruption { delay: Some(delay), .. }) if stalls <= MAX_STALLS && delay <= MAX_DELAY => {
                (Some(delay), None)
            }
            // The next part tries once more, with all its time.
            Some(Interruption { delay: None, .. }) if stalls == 0 => (Some(Duration::from_secs(1)), None),
            Some(Interruption { detail, .. }) => (None, Some(detail)),
        };

        let has_next = error.is_none() && !reader.cursor.is_finished();
        let next = ListCursor { connection, bookmark: reader.cursor.bookmark(), stalls };
        let next = has_next.then(|| next.encode()).transpose()?;
        Ok(OrphanPage {
            connection,
            accounts,
            checked,
            is_whole: reader.cursor.is_whole(),
            next,
            retry_after,
            error,
        })
    }

    /// Requires the rights for a sync, which also uses the token and changes no settings.
    pub(super) fn authorize_remote_read(
        &self,
        caller: &Caller,
        rows: &View,
        client: &ClientId,
    ) -> Result<Target, Rejection> {
        let account = caller.account();
        let sync = Action::Provisioning(ProvisioningCommand::Sync { client: client.clone() });
        let by = caller.look_up(rows, self.now(rows))?;
        authority::may(rows, account, &by, &sync)?;

        Target::load(rows, account, client)?.ok_or(Rejection::NotFound(Noun::Provisioning))
    }
}

/// Whether deactivations wait, because the provisioning is paused or the client is disabled.
pub fn is_stopped(rows: &View, account: AccountId, client: &ClientId) -> Result<bool, Rejection> {
    Ok(Target::load(rows, account, client)?.is_none_or(|target| !target.is_sent_to()))
}

/// At most `limit` queued or finished deactivations that follow the remote ID `after`.
pub fn list_deactivations(
    rows: &View,
    account: AccountId,
    id: ProvisioningId,
    after: Option<&str>,
    limit: usize,
) -> Result<Vec<OrphanDeactivation>, Rejection> {
    let mut all = orphans::list_queued(rows, account, id)?;
    all.retain(|orphan| Some(orphan.remote_id.as_str()) > after);
    all.extend(orphans::list_finished(rows, account, id, after, limit)?);

    all.sort_by(|one, other| one.remote_id.cmp(&other.remote_id));
    Ok(all.into_iter().take(limit).map(OrphanDeactivation::from).collect())
}

impl OrphanedAccount {
    pub fn name(&self) -> &str {
        self.user_name.as_deref().unwrap_or(&self.remote_id)
    }
}

impl OrphanReason {
    /// The name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Leaver => "leaver",
            Self::NoAccess => "no_access",
            Self::UnknownUser => "unknown_user",
            Self::NotLinked => "not_linked",
            Self::NoMatch => "no_match",
        }
    }
}

impl DeactivationState {
    /// The name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Queued => "queued",
            Self::Verified => "verified",
            Self::Told => "told",
            Self::Unverified => "unverified",
            Self::Failed => "failed",
            Self::Skipped => "skipped",
        }
    }
}

impl From<Orphan> for OrphanDeactivation {
    fn from(orphan: Orphan) -> Self {
        let (state, at, error) = match orphan.result {
            None => (DeactivationState::Queued, orphan.requested_at, None),
            Some(OrphanResult::Skipped) => (DeactivationState::Skipped, orphan.requested_at, None),
            Some(OrphanResult::Failed(Fault { detail, at })) => {
                (DeactivationState::Failed, at, Some(detail.to_string()))
            }
            Some(OrphanResult::Sent(Finding { outcome, at })) if outcome.is_verified() => {
                (DeactivationState::Verified, at, None)
            }
            Some(OrphanResult::Sent(Finding { outcome, at })) if outcome.ends_access() => {
                (DeactivationState::Told, at, None)
            }
            Some(OrphanResult::Sent(Finding { at, .. })) => (DeactivationState::Unverified, at, None),
        };
        Self { remote_id: orphan.remote_id, state, at, error }
    }
}
