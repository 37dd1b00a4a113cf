//! Derives the timeouts between nodes from the configured timers and a measured round trip.

use std::time::Duration;

use crate::config::Timing;

/// The timeouts at one round trip. Up to 25 ms, the default timers stay as they are.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Timeouts {
    timing: Timing,
    round_trip: Duration,
}

impl Timeouts {
    pub(crate) fn new(timing: Timing, round_trip: Duration) -> Self {
        Self { timing, round_trip: round_trip.min(LONGEST_ROUND_TRIP) }
    }

    /// Between two heartbeats.
    pub(crate) fn heartbeat(self) -> Duration {
        Duration::from_millis(self.timing.heartbeat_ms)
    }

    /// How long a follower votes for no other node after it has heard from its leader. A lost packet holds up all
    /// later heartbeats until TCP has sent it again, and that may be lost too.
    pub(crate) fn lease(self) -> Duration {
        let configured = Duration::from_millis(self.timing.election_max_ms);
        configured.max(configured.min(RETRANSMISSION) + self.round_trip * 4)
    }

    /// The silence of a leader after which the first follower may start an election.
    pub(crate) fn election(self) -> Duration {
        self.lease() + Duration::from_millis(self.timing.election_min_ms)
    }

    /// The most that a follower waits in addition, so that not all start at once.
    pub(crate) fn jitter(self) -> Duration {
        Duration::from_millis(self.timing.election_max_ms.saturating_sub(self.timing.election_min_ms)) / 2
    }

    /// How long a candidate needs until the other voters have its request for their votes.
    pub(crate) fn candidacy(self) -> Duration {
        Duration::from_millis(self.timing.election_min_ms) + self.round_trip * 2
    }

    /// How long one attempt of a linearizable read may take.
    pub(crate) fn read(self) -> Duration {
        self.lease() * 2
    }

    /// How long a member may be silent before it counts as down.
    pub(crate) fn member(self) -> Duration {
        (self.lease() * 2).max(Duration::from_secs(1))
    }

    /// How long a small request may take that may have to connect first.
    pub(crate) fn request(self) -> Duration {
        Duration::from_secs(1) + self.round_trip * 6
    }

    /// How long a node may be without a quorum before it stops waiting for one. A failover takes less.
    pub(crate) fn quorum(self) -> Duration {
        (self.election() * 4).max(Duration::from_secs(2))
    }
}

impl Timing {
    /// How long a leader may be silent before an election begins, when the slowest voter is this far away.
    #[must_use]
    pub fn election_timeout(self, round_trip: Duration) -> Duration {
        Timeouts::new(self, round_trip).election()
    }
}

/// The shortest time after which Linux sends a lost packet again without a hint from the receiver.
const RETRANSMISSION: Duration = Duration::from_millis(200);
/// A longer round trip is a queue or an overloaded node, and must not delay a failover further.
const LONGEST_ROUND_TRIP: Duration = Duration::from_millis(600);

#[cfg(test)]
mod tests {
    use super::*;

    fn election_ms(timing: Timing, round_trip_ms: u64) -> u128 {
        Timeouts::new(timing, Duration::from_millis(round_trip_ms)).election().as_millis()
    }

    #[test]
    fn distance_raises_the_election_timeout_up_to_a_limit() {
        let timeouts = [0, 25, 70, 150, 300, 600, 5_000].map(|ms| election_ms(Timing::default(), ms));
        assert_eq!(timeouts, [450, 450, 630, 950, 1_550, 2_750, 2_750]);
    }

    #[test]
    fn configured_timers_that_are_long_enough_stay() {
        let timing = Timing { heartbeat_ms: 250, election_min_ms: 1_000, election_max_ms: 2_000 };
        assert_eq!([0, 300].map(|ms| election_ms(timing, ms)), [3_000, 3_000]);
    }
}
