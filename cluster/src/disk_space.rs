//! Tracks whether the disk has room for elections, membership changes and the next snapshot.

use std::sync::atomic::{AtomicBool, Ordering};

/// Whether the disk was nearly full at the last check.
#[derive(Debug, Default)]
pub(crate) struct DiskSpace(AtomicBool);

impl DiskSpace {
    pub(crate) fn is_short(&self) -> bool {
        self.0.load(Ordering::Acquire)
    }

    pub(crate) fn see(&self, free_bytes: u64, snapshot_bytes: u64) {
        let is_short = free_bytes < KEPT_BACK_BYTES.saturating_add(snapshot_bytes);
        if self.0.swap(is_short, Ordering::AcqRel) == is_short {
            return;
        }
        if is_short {
            tracing::error!(
                free_bytes,
                "the disk is nearly full: this node rejects writes while it is the leader"
            );
        } else {
            tracing::info!(free_bytes, "disk space is available again");
        }
    }
}

/// Whether there is room for files that no request waits for. Their limit is reached long before a leader refuses commands.
pub(crate) fn has_room_for_files(free_bytes: u64, snapshot_bytes: u64) -> bool {
    free_bytes >= KEPT_BACK_BYTES.saturating_mul(2).saturating_add(snapshot_bytes)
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
