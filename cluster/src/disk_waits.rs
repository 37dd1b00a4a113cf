//! Detects a disk that hangs or is very slow, from the operations that wait for it.
//!
//! # Why
//! The duration of a sync is known only when it ends, and a hung disk never ends one. So the waits are watched instead.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// The operations that wait for the disk. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct DiskWaits(Arc<Mutex<Waits>>);

#[derive(Debug, Default)]
struct Waits {
    /// When each pending operation began, the oldest first.
    pending: BTreeMap<u64, Instant>,
    next_id: u64,
    /// The time that the disk has spent on slow operations since its last fast one.
    slow_for: Duration,
    /// Up to when `slow_for` counts, because operations overlap.
    counted_until: Option<Instant>,
}

/// An operation that waits for the disk until this is dropped.
#[derive(Debug)]
pub(crate) struct DiskWait {
    waits: DiskWaits,
    id: u64,
}

impl DiskWaits {
    pub(crate) fn begin(&self) -> DiskWait {
        let mut waits = self.lock();
        let id = waits.next_id;
        waits.next_id += 1;
        waits.pending.insert(id, Instant::now());
        DiskWait { waits: self.clone(), id }
    }

    /// How long the oldest pending operation has waited.
    pub(crate) fn longest(&self) -> Duration {
        self.lock().pending.values().next().map_or_default(Instant::elapsed)
    }

    /// Whether one operation, or several slow ones in a row, have taken [`STALLED`]. It ends with the next fast one.
    pub(crate) fn is_stalled(&self) -> bool {
        let waits = self.lock();
        let slow = waits.pending.values().next().filter(|begun| begun.elapsed() >= SLOW);
        waits.slow_for + slow.map_or_default(|begun| waits.uncounted(*begun)) >= STALLED
    }

    fn lock(&self) -> MutexGuard<'_, Waits> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Waits {
    fn uncounted(&self, begun: Instant) -> Duration {
        self.counted_until.map_or(begun, |until| until.max(begun)).elapsed()
    }
}

impl Drop for DiskWait {
    fn drop(&mut self) {
        let mut waits = self.waits.lock();
        let Some(begun) = waits.pending.remove(&self.id) else { return };
        if begun.elapsed() >= SLOW {
            let uncounted = waits.uncounted(begun);
            waits.slow_for += uncounted;
            waits.counted_until = Some(Instant::now());
        } else if waits.counted_until.is_some_and(|until| begun >= until) {
            // One that began earlier may only have caught the end of a slow sync.
            waits.slow_for = Duration::ZERO;
        }
    }
}

/// With syncs like this, writes are about to time out.
const SLOW: Duration = Duration::from_secs(2);
const STALLED: Duration = Duration::from_secs(5);

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    async fn sync(waits: &DiskWaits, ms: u64) -> bool {
        let wait = waits.begin();
        advance(Duration::from_millis(ms)).await;
        drop(wait);
        waits.is_stalled()
    }

    #[tokio::test(start_paused = true)]
    async fn a_hung_disk_is_stalled_until_a_later_sync_is_fast() {
        let waits = DiskWaits::default();
        let hung = waits.begin();
        advance(Duration::from_millis(4_900)).await;
        assert!(!waits.is_stalled());

        let late = waits.begin();
        advance(Duration::from_millis(100)).await;
        assert_eq!((waits.is_stalled(), waits.longest()), (true, STALLED));

        drop((hung, late));
        assert!(waits.is_stalled());
        assert!(!sync(&waits, 1).await);
    }

    #[tokio::test(start_paused = true)]
    async fn only_very_slow_syncs_in_a_row_add_up() {
        let waits = DiskWaits::default();
        for ms in [1_900, 1_900, 1_900, 3_000, 10, 3_000] {
            assert!(!sync(&waits, ms).await, "{ms}");
        }

        advance(Duration::from_mins(1)).await;
        assert!(!waits.is_stalled(), "idle time does not count");
        assert!(sync(&waits, 2_000).await);
    }
}
