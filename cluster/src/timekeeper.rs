//! Keeps the cluster's time on a running node: compares the clocks of its members, follows the log, and writes the time
//! to the log.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use tokio::time::{self, Instant};

use crate::clock::{Clock, LogTime};
use crate::core::Core;
use crate::identity::NodeId;
use crate::raft::machine_store::OnApplied;
use crate::time::{Clocks, Time};

/// How far the clocks and the cluster's time differ from the clocks of a majority of voters.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClockStatus {
    /// The cluster's time: milliseconds ahead, negative when behind.
    pub time_ahead_ms: i64,
    /// The same for the clock of each member that has reported it recently.
    pub members: Vec<(NodeId, i64)>,
}

impl Core {
    fn time(&self) -> MutexGuard<'_, Time> {
        self.time.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn now(&self) -> LogTime {
        let (now, is_known) = self.log_time();
        // With an outdated time, expired data would count as valid.
        if is_known { now } else { now.max(self.wall_time()) }
    }

    /// The present time for other members, if this node leads and knows it.
    pub(crate) fn time_to_tell(&self) -> Option<LogTime> {
        let is_known = self.leads() && self.time().is_known();
        is_known.then(|| self.now())
    }

    /// Records the time of the log that another member has reported for the moment `at`.
    pub(crate) fn hear_time(&self, told: LogTime, at: Duration) {
        self.time().hear(told, at);
    }

    /// The time of an entry that is made now. Applying entries ensures that it never decreases between leaders.
    pub(crate) fn stamp(&self) -> LogTime {
        let clocks = self.clocks();
        self.time().stamp(self.clock.steady(), self.store.at(), &clocks)
    }

    /// The time of the log, and whether it is the present time: after a start it may be outdated.
    fn log_time(&self) -> (LogTime, bool) {
        let (applied, steady) = (self.store.at(), self.clock.steady());
        let mut time = self.time();
        (time.show(steady).max(applied), time.is_known())
    }

    pub(crate) fn wall_time(&self) -> LogTime {
        self.clocks().date(self.log_time().0).unwrap_or_else(|| self.clock.now())
    }

    fn clocks(&self) -> Clocks {
        let voters: Vec<NodeId> = self.membership().voter_ids().map(NodeId).collect();
        let (own, others) = (self.clock.now(), self.reports.clocks(self.clock.steady()));
        // A member whose release does not report its clock counts as showing this node's time. Otherwise a mixed
        // cluster would not follow its clocks at all.
        let is_own = |voter| voter == self.node() || self.reports.is_released(voter);
        let shows = |voter| others.get(&voter).copied().or_else(|| is_own(voter).then_some(own));
        Clocks::new(voters.into_iter().map(shows))
    }

    /// Waits for the clocks of a majority, or for the leader's time, as long as an exchange of reports may take.
    /// Otherwise a node would use an outdated time for its first requests after a long stop.
    pub(crate) async fn learn_time(&self, deadline: Instant) {
        if self.time().is_known() {
            return;
        }
        let until = deadline.min(Instant::now() + self.timeouts().request());
        while !self.time().is_known() && self.clocks().reached().is_none() && Instant::now() < until {
            time::sleep(BETWEEN_LOOKS).await;
        }
    }

    /// Writes an entry that only contains the time, when there has been no entry for a while, or when expired records wait
    /// for one.
    async fn write_time(&self) {
        let is_due = {
            let time = self.time();
            !time.is_known() || time.age(self.clock.steady()) >= OLDEST_STAMP
        };
        if (is_due || self.store.is_overdue()) && self.space.can_free() {
            let deadline = Instant::now() + OLDEST_STAMP;
            self.learn_time(deadline).await;
            if let Err(error) = self.write(Vec::new(), deadline).await {
                tracing::debug!(%error, "cannot commit the current time to the Raft log");
            }
        }
    }
}

/// Updates the time from the entries that are applied.
pub(crate) fn follow_log(time: Arc<Mutex<Time>>, clock: Arc<dyn Clock>) -> OnApplied {
    Arc::new(move |at| time.lock().unwrap_or_else(PoisonError::into_inner).apply(at, clock.steady()))
}

/// On the leader: writes the time to the log, and reports wrong clocks.
pub(crate) async fn watch_clocks(core: Weak<Core>) {
    let mut wrong = BTreeSet::new();
    let mut tick = time::interval(BETWEEN_TICKS);
    tick.set_missed_tick_behavior(time::MissedTickBehavior::Delay);
    loop {
        tick.tick().await;
        let Some(core) = core.upgrade().filter(|core| !core.is_stopping()) else { return };
        if core.leads() {
            core.write_time().await;
            name_wrong(&core, &mut wrong);
        } else {
            wrong.clear();
        }
    }
}

/// The faults that a leader reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Wrong {
    /// Some clocks: no majority agrees, so it is unknown which ones are wrong.
    Clocks,
    /// The clock of this member.
    Clock(NodeId),
    /// The cluster's time.
    Time,
}

/// Logs one line for each new fault, and one when it has ended. `wrong` holds the reported faults that have not ended yet.
fn name_wrong(core: &Core, wrong: &mut BTreeSet<Wrong>) {
    let ClockStatus { time_ahead_ms, members } = status(core);
    let mut apart: Vec<i64> = members.iter().map(|(_, ahead_ms)| *ahead_ms).collect();
    apart.sort_unstable_by_key(|ahead_ms| ahead_ms.unsigned_abs());
    // The clocks of a majority are no further from the date than this.
    let majority_ms = apart.get(apart.len() / 2).copied().unwrap_or_default();
    let members = members.into_iter().map(|(node, ahead_ms)| (Wrong::Clock(node), ahead_ms));
    let all = [(Wrong::Clocks, majority_ms), (Wrong::Time, time_ahead_ms)].into_iter().chain(members);
    for (what, ahead_ms) in all {
        let was_wrong = wrong.contains(&what);
        let is_wrong = ahead_ms.unsigned_abs() >= if was_wrong { RIGHT_MS } else { WRONG_MS };
        let is_unsure = matches!(what, Wrong::Clock(_)) && wrong.contains(&Wrong::Clocks);
        if is_wrong == was_wrong || is_unsure {
            continue;
        }
        match (what, is_wrong) {
            (Wrong::Clocks, true) => tracing::warn!(
                apart_ms = ahead_ms.unsigned_abs(),
                "clock skew between members, and no majority agrees: synchronize all clocks with NTP"
            ),
            (Wrong::Clock(node), true) => tracing::warn!(
                %node,
                ahead_ms,
                "clock skew: a member's clock differs from the majority; synchronize it with NTP"
            ),
            (Wrong::Time, true) => tracing::warn!(
                ahead_ms,
                "the cluster's time differs from the clocks of its members: see `conclave doctor`"
            ),
            (Wrong::Clocks, false) => tracing::info!("the clocks of a majority agree again"),
            (Wrong::Clock(node), false) => tracing::info!(%node, "a member's clock is correct again"),
            (Wrong::Time, false) => tracing::info!("the cluster's time is correct again"),
        }
        if is_wrong {
            wrong.insert(what);
        } else {
            wrong.remove(&what);
        }
    }
}

pub(crate) fn status(core: &Core) -> ClockStatus {
    let (wall, own, steady) = (core.wall_time(), core.clock.now(), core.clock.steady());
    let others = core.reports.clocks(steady).into_iter();
    let mut members: Vec<_> =
        others.chain([(core.node(), own)]).map(|(node, clock)| (node, ahead(clock, wall))).collect();
    members.sort_unstable();
    ClockStatus { time_ahead_ms: ahead(core.now(), wall), members }
}

fn ahead(time: LogTime, of: LogTime) -> i64 {
    let apart = i64::try_from(time.0.abs_diff(of.0)).unwrap_or(i64::MAX);
    if time >= of { apart } else { -apart }
}

/// An idle cluster writes an entry at this interval.
const OLDEST_STAMP: Duration = Duration::from_secs(10);
const BETWEEN_LOOKS: Duration = Duration::from_millis(10);
const BETWEEN_TICKS: Duration = Duration::from_secs(1);
/// A clock is reported as wrong from this difference on, until it differs by less than [`RIGHT_MS`].
const WRONG_MS: u64 = 2_000;
const RIGHT_MS: u64 = 1_000;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::machine::NamesLayer;
    use crate::testing::{Bug, Random, Setup, World, run};

    async fn start_alone_after_a_long_stop(random: Random) -> Result<(), String> {
        let world = World::found(&random, Setup::of(3), Arc::new(NamesLayer { bug: Bug::None })).await;
        let node = world.node(NodeId(1)).ok_or("it does not run")?;
        let soon = Instant::now() + Duration::from_secs(10);
        node.read_barrier(soon).await.map_err(|error| error.to_string())?;
        for id in world.ids() {
            world.crash(id);
        }
        world.pass(Duration::from_hours(100 * 24));
        world.start(NodeId(1)).await?;
        world.tells_time()
    }

    /// Data that has expired meanwhile does not count as valid, though no other member reports the time.
    #[test]
    fn a_node_alone_goes_by_its_own_clock_after_a_long_stop() {
        assert_eq!(run(1, start_alone_after_a_long_stop), Ok(()));
    }
}
