//! Keeps the log for nodes that receive a snapshot.
//!
//! # Why
//!
//! A receiver needs the entries after its snapshot, but openraft purges them when the leader has a newer one. If a
//! transfer takes longer than the time between two snapshots, the receiver would get one snapshot after the other, and
//! never catch up.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::{self, Instant};

use crate::disk_space::DiskSpace;

/// Until when receivers need the log. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Transfers(Arc<Mutex<Option<Instant>>>);

impl Transfers {
    /// Records that the receiver of a transfer has responded. To catch up afterwards, it gets as much time as the transfer
    /// has taken. A node that is down never responds, so it keeps nothing.
    pub(super) fn record_progress(&self, begun: Instant) {
        let until = Instant::now() + begun.elapsed();
        let mut needed_until = self.needed_until();
        *needed_until = (*needed_until).max(Some(until));
    }

    /// Returns once no receiver needs the log, the disk runs short of space, or after [`LONGEST_WAIT`].
    pub(super) async fn wait_for_receivers(&self, space: &DiskSpace) {
        let latest = Instant::now() + LONGEST_WAIT;
        while space.is_ample() {
            let until = (*self.needed_until()).min(Some(latest));
            let Some(until) = until.filter(|until| *until > Instant::now()) else { return };
            time::sleep_until(until.min(Instant::now() + BETWEEN_CHECKS)).await;
        }
    }

    fn needed_until(&self) -> MutexGuard<'_, Option<Instant>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A receiver may never finish, and the index of the log is in memory.
const LONGEST_WAIT: Duration = Duration::from_hours(6);
const BETWEEN_CHECKS: Duration = Duration::from_secs(1);

#[cfg(test)]
mod tests {
    use super::*;

    /// How long a snapshot waits that is finished ten seconds into a transfer of this duration.
    async fn measure_wait(transfer_s: u64, free_mib: u64) -> u64 {
        let space = DiskSpace::default();
        space.see(free_mib << 20, 0);
        let transfers = Transfers::default();
        let begun = Instant::now();
        let sending = async {
            for _ in 0..transfer_s {
                time::sleep(Duration::from_secs(1)).await;
                transfers.record_progress(begun);
            }
        };
        let waiting = async {
            time::sleep(Duration::from_secs(10)).await;
            transfers.wait_for_receivers(&space).await;
            begun.elapsed().as_secs() - 10
        };
        tokio::join!(sending, waiting).1
    }

    #[tokio::test(start_paused = true)]
    async fn the_log_is_kept_while_a_receiver_makes_progress_but_not_forever() {
        assert_eq!(measure_wait(0, 1_000).await, 0);
        assert_eq!(measure_wait(4, 1_000).await, 0);
        assert_eq!(measure_wait(60, 1_000).await, 110);
        assert_eq!(measure_wait(60, 100).await, 0);
        assert_eq!(measure_wait(20_000, 1_000).await, LONGEST_WAIT.as_secs());
    }
}
