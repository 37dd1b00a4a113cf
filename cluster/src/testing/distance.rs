//! The distance between the machines of a simulated world: latency, jitter and bandwidth of each link.

use std::time::Duration;

use super::random::Random;
use crate::identity::NodeId;

/// Where the machines are. They take turns among three sites, by their numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Distance {
    /// The round trips between sites 1 and 2, 1 and 3, and 2 and 3.
    pub round_trips_ms: [u64; 3],
    /// How much longer a message may take, in percent of its latency.
    pub jitter_percent: u64,
    /// The bandwidth of each connection between two sites.
    pub megabits: u64,
}

impl Distance {
    /// All machines are side by side.
    pub const RACK: Self = Self { round_trips_ms: [0; 3], jitter_percent: 0, megabits: 10_000 };

    /// All sites are this far apart.
    pub const fn even(round_trip_ms: u64, megabits: u64) -> Self {
        Self { round_trips_ms: [round_trip_ms; 3], jitter_percent: 10, megabits }
    }

    /// Anything from one rack to three continents.
    pub fn draw(random: &Random) -> Self {
        if random.per_mille(400) {
            return Self::RACK;
        }

        let longest_ms = *random.pick(&[5, 20, 45, 100, 150, 300]);
        let mut round_trips_ms =
            [random.below(longest_ms), longest_ms / 2 + random.below(longest_ms / 2), longest_ms];
        round_trips_ms.rotate_left(usize::try_from(random.below(3)).unwrap());
        Self { round_trips_ms, jitter_percent: random.below(30), megabits: *random.pick(&[2, 20, 50, 1_000]) }
    }

    /// How many times as long a story should take here as in a rack, so that about as much happens.
    pub fn pace(self) -> u32 {
        1 + u32::try_from(self.longest_round_trip().as_millis() / 60).unwrap()
    }

    pub(crate) fn longest_round_trip(self) -> Duration {
        Duration::from_millis(self.round_trips_ms.into_iter().max().unwrap())
    }

    /// The time from one machine to another for a message that has left the first.
    pub(crate) fn draw_latency(self, from: NodeId, to: NodeId, random: &Random) -> Duration {
        let latency_us = self.round_trip_ms(from, to).unwrap_or(0) * 500;
        Duration::from_micros(latency_us + random.below(latency_us * self.jitter_percent / 100 + 1))
    }

    /// The time until a message of this length has left.
    pub(crate) fn transmission(self, from: NodeId, to: NodeId, bytes: usize) -> Duration {
        let megabits = self.round_trip_ms(from, to).map_or(Self::RACK.megabits, |_| self.megabits);
        Duration::from_micros(bytes as u64 * 8 / megabits)
    }

    /// `None` within a site.
    fn round_trip_ms(self, from: NodeId, to: NodeId) -> Option<u64> {
        let [one, other] = [from, to].map(|machine| usize::try_from((machine.0 + 2) % 3).unwrap());
        (one != other).then(|| self.round_trips_ms[one + other - 1])
    }
}
