//! Decides whether a snapshot is worth writing.
//!
//! # Why
//!
//! A snapshot costs as much as the state is large, and saves only the log since the last one. So it waits until the log
//! has grown by a share of the last snapshot: then the cost for each command does not depend on the size of the state.
//! And a state that has shrunk gets new snapshots even without writes, because they free the disk.

use super::image::State;
use super::snapshot::SnapshotInfo;

/// The snapshots that a node keeps.
#[derive(Clone, Debug, Default)]
pub(super) struct Kept {
    pub(super) newest: Option<SnapshotInfo>,
    /// The length of the one before it.
    pub(super) older_bytes: u64,
    /// [`State::logged`] at the newest one; 0 if that is from before the start.
    pub(super) logged: u64,
}

impl Kept {
    /// Notes a new snapshot of a state, with its [`State::logged`].
    pub(super) fn add(&mut self, snapshot: SnapshotInfo, logged: u64) {
        self.older_bytes = self.newest.replace(snapshot).map_or(0, |older| older.bytes);
        self.logged = logged;
    }

    /// Whether to write the snapshot that Raft asks for after a number of entries.
    pub(super) fn is_due(&self, state: &State) -> bool {
        self.newest.as_ref().is_none_or(|newest| newest.bytes <= SMALL_BYTES)
            || self.has_grown(state, 0)
            || self.is_oversized(state)
    }

    /// Whether to write one before that: the entries are long, or the state has shrunk.
    pub(super) fn is_urgent(&self, state: &State) -> bool {
        self.has_grown(state, LONG_LOG_BYTES) || self.is_oversized(state)
    }

    /// Whether the log has grown by its share of the newest snapshot, and by `at_least` bytes.
    fn has_grown(&self, state: &State, at_least: u64) -> bool {
        let (revision, bytes) = self.newest.as_ref().map_or((0, 0), |newest| (newest.revision, newest.bytes));
        // The bytes that were logged before the start are not known.
        let estimate = state.revision().saturating_sub(revision) * SHORT_COMMAND_BYTES;
        state.logged.saturating_sub(self.logged).max(estimate) >= at_least.max(bytes / SHARE)
    }

    /// Whether a snapshot is much larger than a new one would be.
    fn is_oversized(&self, state: &State) -> bool {
        self.newest.as_ref().is_some_and(|newest| {
            newest.applied != state.applied()
                && newest.bytes.max(self.older_bytes) > 2 * state.bytes() + SMALL_BYTES
        })
    }
}

/// The log grows to this fraction of a snapshot. A start reads the whole log, so it should not be longer.
const SHARE: u64 = 4;
/// Snapshots up to this length cost too little to count.
const SMALL_BYTES: u64 = 4 << 20;
const LONG_LOG_BYTES: u64 = 32 << 20;
const SHORT_COMMAND_BYTES: u64 = 128;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::{LogPosition, Row};

    const MIB: u64 = 1 << 20;

    /// A state of 8 MiB, one entry after its snapshot of this length.
    fn after_snapshot(bytes: u64) -> (Kept, State) {
        let (mut kept, mut state) = (Kept::default(), State::default());
        state.rows.insert(&Row::new(1, b"key", &vec![0; 8 << 20]));
        state.logged = 77 * MIB;
        assert!(kept.is_due(&state), "the first one");
        kept.add(SnapshotInfo::new(state.meta(), bytes), state.logged);
        state.apply_blank(LogPosition::default());
        (kept, state)
    }

    #[test]
    fn a_large_snapshot_waits_for_a_share_of_its_length() {
        let (kept, mut state) = after_snapshot(8 * MIB);
        state.logged += 2 * MIB - 1;
        assert!(!kept.is_due(&state));
        state.logged += 1;
        assert!(kept.is_due(&state));
        let (kept, state) = after_snapshot(SMALL_BYTES);
        assert!(kept.is_due(&state));
    }

    #[test]
    fn a_long_log_does_not_wait_for_a_number_of_entries() {
        let (kept, mut state) = after_snapshot(8 * MIB);
        state.logged += LONG_LOG_BYTES - 1;
        assert!(!kept.is_urgent(&state));
        state.logged += 1;
        assert!(kept.is_urgent(&state) && kept.is_due(&state));
        assert!(Kept::default().is_urgent(&state), "also the first one");
    }

    #[test]
    fn restarts_do_not_defer_it_for_ever() {
        let (mut kept, mut state) = after_snapshot(8 * MIB);
        (kept.logged, state.logged) = (0, 0);
        assert!(!kept.is_due(&state));
        state.meta.revision += 2 * MIB / SHORT_COMMAND_BYTES;
        assert!(kept.is_due(&state));
    }

    #[test]
    fn both_snapshots_are_replaced_when_the_state_has_shrunk() {
        let (mut kept, mut state) = after_snapshot(100 * MIB);
        for index in 1..=2 {
            assert!(kept.is_oversized(&state) && kept.is_due(&state));
            kept.add(SnapshotInfo::new(state.meta(), 8 * MIB), state.logged);
            assert!(!kept.is_oversized(&state), "a second one of the same entry would replace nothing");
            state.apply_blank(LogPosition { index, ..LogPosition::default() });
        }
        assert!(!kept.is_oversized(&state) && !kept.is_due(&state));
    }
}
