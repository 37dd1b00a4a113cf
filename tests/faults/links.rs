//! Distance between machines. `scripts/faults/links.py` provides it, and `profiles.py` explains the profiles.

use std::time::Duration;

use crate::script::Script;

/// Round trips of 10 to 90 ms, with packets that overtake each other or arrive twice.
pub(crate) const ERRATIC: &str = "rtt=50,jitter=20,reorder=1,duplicate=5";

/// The same with 200 to 1,000 ms: beyond what the timers are made for, but a cluster must stay usable.
pub(crate) const VERY_SLOW: &str = "rtt=600,jitter=200,reorder=1,duplicate=5";

/// The links between all machines of a cluster.
#[derive(Debug)]
pub(crate) struct Links {
    script: Script,
    profile: String,
    round_trip: Duration,
}

impl Links {
    pub(crate) fn new(profile: &str, seed: u64) -> Self {
        let script = Script::start("links.py", &[&seed.to_string()]);
        let mut links = Self { script, profile: String::new(), round_trip: Duration::ZERO };
        links.set_profile(profile);
        links
    }

    pub(crate) fn set_profile(&mut self, profile: &str) {
        profile.clone_into(&mut self.profile);
        self.connect_machines();
    }

    /// Applies the profile to machines that were added since it was set.
    pub(crate) fn connect_machines(&mut self) {
        let millis = self.script.send_line(&self.profile).parse().unwrap();
        self.round_trip = Duration::from_millis(millis);
    }

    /// The longest one.
    pub(crate) fn round_trip(&self) -> Duration {
        self.round_trip
    }
}
