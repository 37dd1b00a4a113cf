//! Collects the state of the cluster for operators who use the console, and records their commands.
//!
//! # Why a node collects while an operator is watching
//! A request to a silent member times out after two seconds, and a page should not wait for that. So each node polls the members
//! as long as an operator is watching, and pages show the last responses.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use conclave_cluster::state::View;
use conclave_cluster::{Conditions, MemberStatus, Placement, Unavailable, Zones};
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout_at};

use super::cluster_health as judge;
use super::cluster_health::{BEHIND, BEHIND_FOR, Health};
use crate::app::nodes::messages::{Report, Seen};
use crate::app::nodes::report::Reported;
use crate::app::openid::assurance::Assurance;
use crate::app::openid::authorize::Browser;
use crate::app::system::by_system;
use crate::app::{App, Caller, Done, Failure, Request};
use crate::domain::audit::search::{Order, Pattern, Wanted, page};
use crate::domain::audit::{self, AuditRecord, Observation, Trail};
use crate::domain::console::ConsoleCommand;
use crate::domain::operator::{self, OperatorCommand, Rights};
use crate::domain::{AccountId, Action, Actor, Label, Lifetime, Origin, Rejection, Timestamp, factor, node};
use crate::replica::Consistency;

/// The state of the cluster a moment ago.
#[derive(Clone, Debug)]
pub struct Overview {
    /// The time of the state, by the clock of the cluster.
    pub at: Timestamp,
    /// How many more voters may fail before the cluster stops; `None` without a leader.
    pub tolerance: Option<u64>,
    pub members: Vec<Member>,
    /// Empty without a leader.
    pub zones: Zones,
    /// The newest of the scheduled backups.
    pub backup: Option<SavedBackup>,
    /// Whether nodes at the same revision have the same data.
    pub states: Health,
}

/// A member, as the leader and the member itself report it.
#[derive(Clone, Debug)]
pub struct Member {
    pub node: u64,
    pub address: String,
    pub is_voter: bool,
    pub is_leader: bool,
    /// The node that is removed when this one has taken its place.
    pub replaces: Option<u64>,
    /// The log entries that the member has not confirmed yet, as reported by the leader.
    pub lag: Option<u64>,
    /// Its zone and priority, if they are known.
    pub placement: Option<Placement>,
    pub conditions: Conditions,
    /// Its round trips to the other members.
    pub round_trips: BTreeMap<u64, Duration>,
    /// The member's own report, or why there is none.
    pub report: Result<Report, String>,
    /// How far the clock of the member is ahead of the majority's, in milliseconds; negative when it is behind.
    pub clock_ahead_ms: i64,
    /// How long the certificate is still valid.
    pub certificate: Duration,
    pub health: MemberHealth,
}

/// The health of a member, by each of its figures.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MemberHealth {
    pub log: Health,
    pub disk: Health,
    pub sync: Health,
    pub clock: Health,
    pub certificate: Health,
    pub conditions: Health,
}

/// A scheduled backup, as the cluster's audit log has recorded it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SavedBackup {
    pub at: Timestamp,
    /// The revision of the data in the backup.
    pub revision: u64,
    pub node: u64,
    pub bytes: u64,
    /// How often the node saves a backup.
    pub every: Lifetime,
}

/// The state that this node collects while an operator is watching.
#[derive(Debug, Default)]
pub(in crate::app) struct Watched {
    last: watch::Sender<Option<Arc<Overview>>>,
    /// The last time at which an operator requested the state.
    looked_at: Mutex<Option<Instant>>,
    wake: Notify,
}

/// What is kept between two rounds of polling.
#[derive(Default)]
struct Memory {
    /// Whether there was an earlier round.
    has_looked: bool,
    /// The time since which each member has been behind.
    behind: BTreeMap<u64, Instant>,
    backup: Option<SavedBackup>,
    /// The number of the last audit record at the last search for backups.
    searched: u64,
}

/// The action of a scheduled backup in the cluster's audit log.
const SAVED: &str = "backup.save";
/// The action of an operator's command from the console in the cluster's audit log.
const ORDERED: &str = "operator.order";
/// How long the members are polled after the last request of an operator. The sidebar of the next page needs their state.
const KEPT: Duration = Duration::from_mins(15);
const BETWEEN: Duration = Duration::from_secs(2);
/// The maximum number of pages of the audit log that are searched for a backup.
const PAGES: usize = 25;

impl Watched {
    fn look(&self) {
        *self.looked_at.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
        self.wake.notify_one();
    }

    fn is_looked_at(&self) -> bool {
        let at = *self.looked_at.lock().unwrap_or_else(PoisonError::into_inner);
        at.is_some_and(|at| at.elapsed() < KEPT)
    }
}

impl Memory {
    /// How long a member has been behind. In the first round this is unknown: it counts as long enough for a warning.
    fn behind_for(&mut self, node: u64, is_behind: bool) -> Duration {
        if !is_behind {
            self.behind.remove(&node);
            return Duration::ZERO;
        }
        let known = if self.has_looked { Duration::ZERO } else { BEHIND_FOR };
        let since = Instant::now().checked_sub(known).unwrap_or_else(Instant::now);
        self.behind.entry(node).or_insert(since).elapsed()
    }
}

impl MemberHealth {
    /// The worst of the figures.
    pub fn worst(self) -> Health {
        let Self { log, disk, sync, clock, certificate, conditions } = self;
        log.max(disk).max(sync).max(clock).max(certificate).max(conditions)
    }
}

impl SavedBackup {
    /// The audit record of the backup.
    pub(in crate::app) fn observation(&self) -> Observation {
        let Self { revision, node, bytes, every, .. } = self;
        Observation {
            trail: Trail::Acts,
            by: Actor::System,
            origin: Origin::default(),
            action: SAVED.to_owned(),
            target: format!("backup/{revision}"),
            success: true,
            detail: format!("node {node}, {bytes} bytes, every {} s", every.seconds()),
            count: 1,
            used: None,
        }
    }

    fn read(record: &AuditRecord) -> Option<Self> {
        let mut numbers = record.detail.split(|c: char| !c.is_ascii_digit()).filter(|text| !text.is_empty());
        let mut next = || numbers.next()?.parse().ok();
        Some(Self {
            at: record.at,
            revision: record.target.strip_prefix("backup/")?.parse().ok()?,
            node: next()?,
            bytes: next()?,
            every: Lifetime::from_secs(next()?),
        })
    }
}

impl App {
    /// The state of the cluster a moment ago. Works without a leader.
    ///
    /// # Errors
    /// If the members have not answered in time.
    pub async fn cluster_overview(&self, deadline: Instant) -> Result<Arc<Overview>, Failure> {
        let mut last = self.watched.last.subscribe();
        self.watched.look();
        let found = timeout_at(deadline, last.wait_for(Option::is_some)).await;
        let found = found.ok().and_then(|found| found.ok()?.clone());
        found.ok_or_else(|| Unavailable::Timeout { outcome_unknown: false }.into())
    }

    /// The last known state, without waiting. There is none at the first request after a pause, which starts the polling again.
    pub fn last_cluster_overview(&self) -> Option<Arc<Overview>> {
        self.watched.look();
        self.watched.last.borrow().clone()
    }

    /// Polls the members while an operator is watching. Runs until the future is dropped.
    pub async fn watch_cluster(self: Arc<Self>) {
        loop {
            self.watched.wake.notified().await;
            let mut memory = Memory::default();
            while self.watched.is_looked_at() {
                match self.look_at_cluster(&mut memory).await {
                    Ok(overview) => drop(self.watched.last.send_replace(Some(Arc::new(overview)))),
                    Err(failure) => tracing::warn!(%failure, "the members cannot be shown"),
                }
                sleep(BETWEEN).await;
            }
            self.watched.last.send_replace(None);
        }
    }

    async fn look_at_cluster(&self, memory: &mut Memory) -> Result<Overview, Failure> {
        let deadline = Instant::now() + BETWEEN;
        let usage = self.cluster.measure_disk();
        let (seen, reports, usage) = tokio::join!(self.seen_members(deadline), self.reports(deadline), usage);
        let snapshot = usage.map_or(0, |usage| usage.snapshot_bytes);
        self.find_backup(memory, Instant::now() + BETWEEN).await?;
        let (status, rows) = (self.cluster.status(), node::list(&self.cluster.view())?);
        let leader = status.leader.as_ref().map(|leader| leader.node.0).filter(|_| seen.is_some());
        let members = status.members.iter().map(|member| {
            let number = member.node.0;
            let seen = seen.iter().flatten().find(|seen| seen.node == number);
            let reported = reports.iter().find(|reported| reported.node == number);
            let replaces = rows.iter().find(|(row, _)| row.0 == number).and_then(|(_, row)| row.replaces);
            let mut shown = self.member(member, seen, reported, (&mut *memory, snapshot));
            shown.is_leader = leader == Some(number);
            shown.replaces = replaces.map(|node| node.0);
            if shown.is_leader {
                (shown.lag, shown.health.log) = (Some(0), Health::Good);
            }
            shown
        });
        let members: Vec<Member> = members.collect();
        memory.has_looked = true;
        let told = members.iter().filter_map(|member| member.report.as_ref().ok());
        let told: Vec<(u64, &str)> = told.map(|report| (report.revision, report.digest.as_str())).collect();
        let states = judge::of_states(&told);
        let zones = seen.as_ref().map_or_default(|seen| Seen::zones(seen, &status));
        let tolerance = seen.map(|seen| tolerance(&seen));
        let at = Timestamp(self.cluster.now().0);
        Ok(Overview { at, tolerance, backup: memory.backup, states, members, zones })
    }

    fn member(
        &self,
        member: &MemberStatus,
        seen: Option<&Seen>,
        reported: Option<&Reported>,
        (memory, snapshot): (&mut Memory, u64),
    ) -> Member {
        let node = member.node.0;
        let lag = seen.and_then(|seen| seen.lag);
        let behind = memory.behind_for(node, lag.is_some_and(|lag| lag > BEHIND));
        let report = reported.map(|reported| reported.report.clone());
        let report = report.unwrap_or_else(|| Err("has not been contacted yet".to_owned()));
        // A member that neither the leader nor this node has ever reached counts as silent for a long time.
        let silent = match seen.and_then(|seen| seen.contact_ms) {
            Some(ms) => Duration::from_millis(ms),
            None if report.is_err() => Duration::MAX,
            None => Duration::ZERO,
        };
        let wall = self.cluster.wall_time().0;
        let clock_ahead_ms = reported.and_then(|reported| reported.clock_ahead_ms).unwrap_or_default();
        let clock_ahead_ms = clock_ahead_ms.saturating_add(difference(self.clock.now().0, wall));
        let mut health = MemberHealth { log: judge::of_log(behind, silent), ..MemberHealth::default() };
        health.conditions = member.conditions.iter().map(judge::of_condition).max().unwrap_or_default();
        let mut certificate = Duration::ZERO;
        if let Ok(report) = &report {
            // The member read its clock at an unknown time between the request and the response.
            let doubt = reported.map_or(Duration::ZERO, |reported| reported.round_trip / 2);
            let off = Duration::from_millis(clock_ahead_ms.unsigned_abs()).saturating_sub(doubt);
            certificate = Duration::from_millis(report.certificate_expires_ms.saturating_sub(wall));
            health.disk = report.disk_free_bytes.map_or(Health::Good, |free| judge::of_disk(free, snapshot));
            health.sync = report.sync_us.map_or(Health::Good, |us| judge::of_sync(Duration::from_micros(us)));
            health.clock = judge::of_clock(off);
            health.certificate = judge::of_certificate(certificate);
        }
        Member {
            node,
            address: member.member.peer_addr.clone(),
            is_voter: member.is_voter,
            is_leader: false,
            replaces: None,
            lag,
            placement: member.placement.clone(),
            conditions: member.conditions,
            round_trips: member
                .round_trips
                .iter()
                .map(|(other, round_trip)| (other.0, *round_trip))
                .collect(),
            report,
            clock_ahead_ms,
            certificate,
            health,
        }
    }

    /// Searches for a backup that is newer than the known one.
    async fn find_backup(&self, memory: &mut Memory, deadline: Instant) -> Result<(), Failure> {
        let (view, mut after) = (self.cluster.view(), None);
        let head = audit::head(&view, AccountId::CLUSTER, Trail::Acts)?;
        if head.sequence == memory.searched {
            return Ok(());
        }
        for _ in 0..PAGES {
            let Ok((found, next)) = self.saved_backups(&view, after, 1, deadline).await else {
                return Ok(());
            };
            if let Some(newest) = found.first() {
                memory.backup = Some(*newest);
                break;
            }
            after = next.filter(|next| *next > memory.searched);
            if after.is_none() {
                break;
            }
        }
        memory.searched = head.sequence;
        Ok(())
    }

    /// Scheduled backups, newest first, and the audit record after which the next page starts.
    ///
    /// # Errors
    /// When an audit record cannot be read now.
    pub async fn saved_backups(
        &self,
        view: &View,
        after: Option<u64>,
        limit: usize,
        deadline: Instant,
    ) -> Result<(Vec<SavedBackup>, Option<u64>), Failure> {
        let head = audit::head(view, AccountId::CLUSTER, Trail::Acts)?;
        let wanted = Wanted { action: Some(Pattern::Exact(SAVED.to_owned())), ..Wanted::default() };
        let read = self.read_trail(view, AccountId::CLUSTER, Trail::Acts, deadline, move |records| {
            page(records, &head, &wanted, (Order::NewestFirst, after), limit)
        });
        let found = read.await?;
        Ok((found.records.iter().filter_map(SavedBackup::read).collect(), found.next))
    }

    /// Changes the operators of the cluster. The holder of the key file does this, as the system.
    ///
    /// # Errors
    /// The rule that rejected the command, or why it failed.
    pub async fn order_operators(
        &self,
        command: OperatorCommand,
        request: &Request,
    ) -> Result<Done, Failure> {
        let action = Action::Console(ConsoleCommand::Operators(command));
        self.execute_as_system_for(AccountId::DEFAULT, action, request).await
    }

    /// Records which operator runs a command about the nodes, and why, and waits for the record: the command itself names no
    /// operator.
    ///
    /// # Errors
    /// [`Rejection::Forbidden`] if the caller is not an operator or has no second factor; [`Rejection::ProofTooOld`] if the
    /// caller has not verified it in the last 10 minutes.
    pub async fn sign_order(
        &self,
        caller: &Caller,
        browser: &Browser,
        what: String,
        reason: &Label,
        request: &Request,
    ) -> Result<(), Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        if operator::rights_in(&view, caller.account(), &caller.principal(), caller.session())?
            != Some(Rights::Operate)
        {
            return Err(Rejection::Forbidden("an operator".to_owned()).into());
        }
        caller.must_pass_policies(&view)?;
        if browser.within_reach == Assurance::Password {
            return Err(Rejection::Forbidden("an MFA factor".to_owned()).into());
        }
        if !factor::has_verified_factor(&view, caller.account(), caller.session(), self.now(&view))? {
            return Err(Rejection::ProofTooOld.into());
        }
        self.record_order(caller, what, reason, request).await
    }

    /// Only the record of [`App::sign_order`]. The caller must have checked the operator's rights.
    pub async fn record_order(
        &self,
        caller: &Caller,
        what: String,
        reason: &Label,
        request: &Request,
    ) -> Result<(), Failure> {
        let order = Observation {
            trail: Trail::Acts,
            by: caller.actor(),
            origin: request.origin.clone(),
            action: ORDERED.to_owned(),
            target: what,
            success: true,
            detail: reason.to_string(),
            count: 1,
            used: None,
        };
        let command = by_system(AccountId::CLUSTER, Action::Observe(vec![order]), request);
        self.execute(&command, &request.step(1)).await.map(drop)
    }
}

/// How many more voters may fail before the others are no majority. Voters that are down count as failed.
fn tolerance(seen: &[Seen]) -> u64 {
    let voters = seen.iter().filter(|member| member.is_voter).count();
    let healthy = seen.iter().filter(|member| member.is_voter && member.is_healthy == Some(true)).count();
    u64::try_from(healthy.saturating_sub(voters / 2 + 1)).unwrap_or(u64::MAX)
}

/// `first` minus `second`, limited to the range of `i64`.
fn difference(first: u64, second: u64) -> i64 {
    let apart = i64::try_from(first.abs_diff(second)).unwrap_or(i64::MAX);
    if first >= second { apart } else { -apart }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_is_read_as_it_was_written() {
        let every = Lifetime::from_secs(86_400);
        let saved = SavedBackup { at: Timestamp(5), revision: 88_213, node: 2, bytes: 412_000_000, every };
        let Observation { by, origin, action, target, success, detail, count, .. } = saved.observation();
        let record = AuditRecord {
            sequence: 1,
            at: saved.at,
            revision: 1,
            by,
            origin,
            action,
            target,
            success,
            detail,
            count,
            previous: [0; 32],
            hash: [0; 32],
        };
        assert_eq!(SavedBackup::read(&record), Some(saved));
        assert_eq!(SavedBackup::read(&AuditRecord { detail: "node 2".to_owned(), ..record }), None);
    }

    #[tokio::test(start_paused = true)]
    async fn who_is_behind_at_the_first_look_may_have_been_so_for_long() {
        let mut memory = Memory::default();
        assert_eq!(memory.behind_for(1, true), BEHIND_FOR);
        memory.has_looked = true;
        assert_eq!(memory.behind_for(2, true), Duration::ZERO);
        sleep(BEHIND_FOR).await;
        assert!(memory.behind_for(1, true) >= BEHIND_FOR * 2 && memory.behind_for(2, true) >= BEHIND_FOR);
        assert_eq!(memory.behind_for(1, false), Duration::ZERO);
    }

    #[test]
    fn voters_that_are_down_have_failed() {
        let seen = |node, is_voter, is_healthy| Seen {
            node,
            is_voter,
            lag: Some(0),
            contact_ms: Some(0),
            is_healthy: Some(is_healthy),
        };
        let mut members = vec![seen(1, true, true), seen(2, true, true), seen(3, true, true)];
        assert_eq!(tolerance(&members), 1);
        members.push(seen(4, false, true));
        assert_eq!(tolerance(&members), 1);
        members[2].is_healthy = Some(false);
        assert_eq!(tolerance(&members), 0);
    }
}
