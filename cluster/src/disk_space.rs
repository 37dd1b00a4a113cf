//! Decides what a node still writes when its disk fills.
//!
//! A leader keeps a reserve for elections, membership changes and the next snapshot. Work that frees space must write
//! before it frees anything, so it may use half of that reserve.

use std::sync::{Mutex, MutexGuard, PoisonError};

/// The free space at the last check.
#[derive(Debug, Default)]
pub(crate) struct DiskSpace(Mutex<Option<Measured>>);

#[derive(Clone, Copy, Debug)]
struct Measured {
    free_bytes: u64,
    snapshot_bytes: u64,
}

impl DiskSpace {
    /// Whether only the reserve is left.
    pub(crate) fn is_short(&self) -> bool {
        self.measured().is_some_and(|now| now.free_bytes < reserve_bytes(now.snapshot_bytes))
    }

    /// Whether the reserve is still far off.
    pub(crate) fn is_ample(&self) -> bool {
        self.measured().is_none_or(|now| has_room_for_files(now.free_bytes, now.snapshot_bytes))
    }

    /// Whether there is room for work that frees space.
    pub(crate) fn can_free(&self) -> bool {
        self.measured().is_none_or(|now| has_room_to_free(now.free_bytes, now.snapshot_bytes))
    }

    /// Whether a snapshot of this length can be written. One that fills the disk would stop the node.
    pub(crate) fn fits_snapshot(&self, bytes: u64) -> bool {
        self.measured().is_none_or(|now| now.free_bytes >= bytes.saturating_add(KEPT_BACK_BYTES / 2))
    }

    pub(crate) fn see(&self, free_bytes: u64, snapshot_bytes: u64) {
        let was_short = self.is_short();
        *self.measured() = Some(Measured { free_bytes, snapshot_bytes });

        match (was_short, self.is_short()) {
            (false, true) => tracing::error!(
                free_bytes,
                "the disk is nearly full: this node rejects writes while it is the leader, except deletions and revocations"
            ),
            (true, false) => tracing::info!(free_bytes, "disk space is available again"),
            (false, false) | (true, true) => {}
        }
    }

    fn measured(&self) -> MutexGuard<'_, Option<Measured>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether there is room for work that frees space.
pub(crate) fn has_room_to_free(free_bytes: u64, snapshot_bytes: u64) -> bool {
    free_bytes >= reserve_bytes(snapshot_bytes) / 2
}

/// Whether there is room for files that no request waits for. Their limit is reached long before a leader refuses commands.
pub(crate) fn has_room_for_files(free_bytes: u64, snapshot_bytes: u64) -> bool {
    free_bytes >= KEPT_BACK_BYTES.saturating_mul(2).saturating_add(snapshot_bytes)
}

fn reserve_bytes(snapshot_bytes: u64) -> u64 {
    KEPT_BACK_BYTES.saturating_add(snapshot_bytes)
}

/// Kept free beside the room for a snapshot. The data written between two checks is many times smaller.
const KEPT_BACK_BYTES: u64 = 64 << 20;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn room_for_a_snapshot_is_kept_back_too() {
        let space = DiskSpace::default();
        for (free_bytes, snapshot_bytes, is_short) in [
            (KEPT_BACK_BYTES, 0, false),
            (KEPT_BACK_BYTES - 1, 0, true),
            (KEPT_BACK_BYTES + 10, 10, false),
            (KEPT_BACK_BYTES + 9, 10, true),
            (0, u64::MAX, true),
            (u64::MAX, 0, false),
        ] {
            space.see(free_bytes, snapshot_bytes);
            assert_eq!(space.is_short(), is_short, "{free_bytes} free, a snapshot of {snapshot_bytes}");
        }
    }

    #[test]
    fn a_snapshot_of_a_state_that_has_shrunk_fits_into_the_reserve() {
        let space = DiskSpace::default();
        space.see(KEPT_BACK_BYTES / 2 + 700, 1_000);
        assert!(space.is_short() && space.can_free());
        assert!(space.fits_snapshot(700) && !space.fits_snapshot(701));
    }

    #[test]
    fn files_that_nobody_waits_for_never_keep_a_leader_from_taking_commands() {
        let space = DiskSpace::default();
        for snapshot_bytes in [0, 10, 1 << 40] {
            let has_room = |free_bytes| has_room_for_files(free_bytes, snapshot_bytes);
            let least = 2 * KEPT_BACK_BYTES + snapshot_bytes;
            assert!(has_room(least) && !has_room(least - 1));
            // No file is as long as `KEPT_BACK_BYTES`.
            space.see(least - KEPT_BACK_BYTES, snapshot_bytes);
            assert!(!space.is_short());
        }
    }
}
