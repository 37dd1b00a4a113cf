//! The state of each provider's sync. It is a row, so that every node reports it and a new leader starts a running sync again.

use serde::{Deserialize, Serialize};

use super::Counts;
use crate::federation::Provider;
use crate::rows::tables;
use crate::{
    AccountId, Context, GroupId, Lifetime, ProviderUid, Read, Rejection, Reply, Resource, Timestamp, UserId,
    audit, level,
};

/// The running or the last sync of a provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SyncRun {
    /// The revision of the command that started it.
    pub id: u64,
    pub mode: Mode,
    pub started_at: Timestamp,
    /// `None` while it runs.
    pub result: Option<(Timestamp, Report)>,
    /// The end and the state of the last finished sync that was no dry run, this one included.
    pub last_real: Option<(Timestamp, State)>,
}

/// Why a sync runs, and what it may do. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mode {
    Scheduled,
    Requested,
    /// It disables missing users and empties missing groups, however many they are, and takes absent values for deleted.
    Confirmed,
    /// It changes nothing.
    DryRun,
    /// It shows what `Confirmed` would do.
    ConfirmedDryRun,
}

/// What a sync has found and done.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub state: State,
    /// The entries that the server has listed.
    pub users: u64,
    pub groups: u64,
    /// The active users whose entries the server has not listed.
    pub missing: u64,
    /// The same for groups that have members.
    pub missing_groups: u64,
    pub counts: Counts,
    pub skipped: u64,
    /// The DN and the reason of the first [`MAX_SKIPPED`] of them.
    pub reasons: Vec<(String, String)>,
    /// Why it failed or is held, and what it could not read.
    pub error: Option<String>,
}

/// Who loses access by a sync, or would if it were confirmed or no dry run. Each list has the first [`MAX_NAMED`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Losses {
    /// The active users whose entries are disabled.
    pub disabled: Vec<UserId>,
    /// The active users whose entries were not found.
    pub missing: Vec<UserId>,
    /// The groups that lose members, each with their number. The greatest loss comes first.
    pub groups: Vec<(GroupId, u64)>,
}

/// How a sync has ended. New variants go at the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    #[default]
    Done,
    /// Many users, groups or memberships are missing, values could not be read, or the server may lag. They stay as they are until
    /// an administrator confirms it. Everything else was done.
    Held,
    Failed,
}

/// The most skipped entries that a report names.
pub const MAX_SKIPPED: usize = 100;
/// The most users or groups in each list of [`Losses`].
pub const MAX_NAMED: usize = 1_000;
/// So many missing entries never hold a sync.
pub const MAX_UNHELD: usize = 5;

impl Mode {
    pub const fn requested(is_dry_run: bool, is_confirmed: bool) -> Self {
        match (is_dry_run, is_confirmed) {
            (false, false) => Self::Requested,
            (false, true) => Self::Confirmed,
            (true, false) => Self::DryRun,
            (true, true) => Self::ConfirmedDryRun,
        }
    }

    pub const fn is_dry_run(self) -> bool {
        matches!(self, Self::DryRun | Self::ConfirmedDryRun)
    }

    pub const fn is_confirmed(self) -> bool {
        matches!(self, Self::Confirmed | Self::ConfirmedDryRun)
    }

    /// Whether so many of the active users, or of the groups with members, are missing that a wrong filter or permission is the likelier cause.
    pub const fn holds(self, missing: usize, active: usize) -> bool {
        !self.is_confirmed() && missing > MAX_UNHELD && missing.saturating_mul(10) > active
    }
}

impl Report {
    /// Why the sync has failed.
    pub fn failure(&self) -> Option<&str> {
        self.error.as_deref().filter(|_| self.state == State::Failed)
    }

    /// Why the sync is held, and what it could not read.
    pub fn warning(&self) -> Option<String> {
        match self.state {
            State::Done => self.error.clone(),
            // Release 0.4.0 stored no text.
            State::Held => Some(self.error.clone().unwrap_or_else(|| format!("{}.", self.missing_text()))),
            State::Failed => None,
        }
    }

    /// What is missing, as a sentence without its period.
    pub fn missing_text(&self) -> String {
        let counted = |count, noun| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
        let all = [(self.missing, "user"), (self.missing_groups, "group")].into_iter();
        let parts: Vec<_> =
            all.filter(|(count, _)| *count > 0).map(|(count, noun)| counted(count, noun)).collect();
        format!("{} are missing", parts.join(" and "))
    }
}

impl State {
    /// Its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Done => "done",
            Self::Held => "held",
            Self::Failed => "failed",
        }
    }
}

pub fn find(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
) -> Result<Option<SyncRun>, Rejection> {
    Ok(tables::LDAP_SYNC.get(rows, account, provider.uuid().as_bytes())?.map(|row| row.value))
}

/// Those of the last sync. They are empty while one runs. Users and groups may have been deleted since.
pub fn losses(rows: &dyn Read, account: AccountId, provider: ProviderUid) -> Result<Losses, Rejection> {
    let is_running = find(rows, account, provider)?.is_some_and(|run| run.result.is_none());
    if is_running { Ok(Losses::default()) } else { stored_losses(rows, account, provider) }
}

/// The groups of which a held sync would remove many members.
pub fn held_groups(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
) -> Result<Vec<GroupId>, Rejection> {
    if !is_held(rows, account, provider)? {
        return Ok(Vec::new());
    }
    let groups = stored_losses(rows, account, provider)?.groups.into_iter();
    Ok(groups.filter(|(_, lost)| *lost > MAX_UNHELD as u64).map(|(id, _)| id).collect())
}

fn stored_losses(rows: &dyn Read, account: AccountId, provider: ProviderUid) -> Result<Losses, Rejection> {
    let row = tables::LDAP_LOSSES.get(rows, account, provider.uuid().as_bytes())?;
    Ok(row.map_or_default(|row| row.value))
}

/// Whether the last sync waits for a confirmation.
pub fn is_held(rows: &dyn Read, account: AccountId, provider: ProviderUid) -> Result<bool, Rejection> {
    Ok(matches!(find(rows, account, provider)?.and_then(|run| run.last_real), Some((_, State::Held))))
}

/// When the next scheduled sync starts. The first one waits too, which leaves time for a dry run.
pub fn next_at(provider: &Provider, last: Option<&SyncRun>) -> Option<Timestamp> {
    let minutes = provider.ldap().map(|ldap| ldap.sync_minutes).filter(|minutes| *minutes > 0)?;
    let since = last.and_then(|run| run.last_real).map_or(provider.created_at, |(at, _)| at);
    provider.is_enabled.then(|| since.plus(Lifetime::from_secs(u64::from(minutes) * 60)))
}

/// A request replaces a running sync, which may have read the server before the change that the caller has in mind.
pub(super) fn start(context: &mut Context<'_>, provider: &Provider, mode: Mode) -> Result<Reply, Rejection> {
    if !provider.is_enabled && !mode.is_dry_run() {
        return Err(Rejection::Misplaced(
            "the provider is disabled, so only a dry run is possible".to_owned(),
        ));
    }
    let last = find(context.rows, context.account, provider.uid)?;
    let is_running = last.as_ref().is_some_and(|run| run.result.is_none());
    if mode == Mode::Scheduled
        && (is_running || next_at(provider, last.as_ref()).is_none_or(|at| context.at < at))
    {
        return Ok(Reply::Changed(false));
    }
    let last_real = last.and_then(|run| run.last_real);
    let run = SyncRun { id: context.revision, mode, started_at: context.at, result: None, last_real };
    tables::LDAP_SYNC.put(context.rows, context.account, provider.uid.uuid().as_bytes(), &run)?;
    Ok(Reply::Done)
}

/// The sync with this ID, unless it has ended or was replaced.
pub fn running(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
    id: u64,
) -> Result<Option<SyncRun>, Rejection> {
    Ok(find(rows, account, provider)?.filter(|run| run.id == id && run.result.is_none()))
}

/// Call this before the sync with this ID is finished.
pub(super) fn store_losses(
    context: &mut Context<'_>,
    provider: &Provider,
    id: u64,
    losses: &Losses,
) -> Result<(), Rejection> {
    if running(context.rows, context.account, provider.uid, id)?.is_none() {
        return Ok(());
    }
    let row = Some(losses).filter(|losses| **losses != Losses::default());
    tables::LDAP_LOSSES.set(context.rows, context.account, provider.uid.uuid().as_bytes(), row)
}

pub(super) fn finish(
    context: &mut Context<'_>,
    provider: &Provider,
    id: u64,
    report: &Report,
) -> Result<Reply, Rejection> {
    let Some(mut run) = running(context.rows, context.account, provider.uid, id)? else {
        return Ok(Reply::Changed(false));
    };
    if !run.mode.is_dry_run() {
        super::freshness::record_sync(context, provider, report.state)?;
        let before =
            run.last_real.replace((context.at, report.state)).map_or(State::Done, |(_, state)| state);
        // A scheduled sync without news would add a hundred records a day.
        if run.mode != Mode::Scheduled || report.state != before || !report.counts.is_empty() {
            let target = Resource::Provider(provider.id.clone()).to_string();
            let is_done = report.state == State::Done;
            audit::append_outcome(
                context,
                "identity-provider.sync",
                target,
                &detail(report, context.level),
                is_done,
            )?;
        }
    }
    run.result = Some((context.at, report.clone()));
    tables::LDAP_SYNC.put(context.rows, context.account, provider.uid.uuid().as_bytes(), &run)?;
    Ok(Reply::Done)
}

fn detail(report: &Report, level: u32) -> String {
    let Counts { users_created, users_updated, users_disabled, .. } = report.counts;
    match report.state {
        State::Done => {
            format!("done: {users_created} users created, {users_updated} updated, {users_disabled} disabled")
        }
        State::Held => match report.error.as_deref().filter(|_| level >= level::GUARDS) {
            Some(text) => format!("held: {}", text.trim_end_matches('.')),
            None => format!("held: {}", report.missing_text()),
        },
        State::Failed => format!("failed: {}", report.error.as_deref().unwrap_or_default()),
    }
}
