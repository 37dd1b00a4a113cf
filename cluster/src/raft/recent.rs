//! Caches the entries that were appended last, in openraft's types.
//!
//! # Why
//! Each entry is read back at once: by the state machine, and on a leader for each follower. Reading it from the device
//! would wake the device's thread each time, and unseal and decode the entry again.

use std::collections::VecDeque;
use std::ops::Range;

use super::Entry;

/// Entries without a gap, up to the last of the log. The oldest are dropped when they take too much memory.
#[derive(Debug, Default)]
pub(super) struct Recent {
    entries: VecDeque<(Entry, usize)>,
    bytes: usize,
}

impl Recent {
    /// Adds the next entry. `bytes` is the length of its payload on the device.
    pub(super) fn push(&mut self, entry: Entry, bytes: usize) {
        if self.entries.back().is_some_and(|(last, _)| last.log_id.index + 1 != entry.log_id.index) {
            *self = Self::default();
        }
        self.bytes += bytes + OVERHEAD_BYTES;
        self.entries.push_back((entry, bytes));
        while self.bytes > MAX_BYTES
            && let Some((_, bytes)) = self.entries.pop_front()
        {
            self.bytes -= bytes + OVERHEAD_BYTES;
        }
    }

    /// Drops the entries after `last`; all entries when that is `None`.
    pub(super) fn truncate_after(&mut self, last: Option<u64>) {
        while let Some((entry, bytes)) =
            self.entries.pop_back_if(|(entry, _)| Some(entry.log_id.index) > last)
        {
            drop(entry);
            self.bytes -= bytes + OVERHEAD_BYTES;
        }
    }

    /// Drops the entries up to and including `upto`.
    pub(super) fn purge(&mut self, upto: u64) {
        while let Some((entry, bytes)) = self.entries.pop_front_if(|(entry, _)| entry.log_id.index <= upto) {
            drop(entry);
            self.bytes -= bytes + OVERHEAD_BYTES;
        }
    }

    /// The entries of `range` that the log holds, or as many as fit into `most_bytes` of payload, but at least one.
    /// `None` when some of them may have to be read from the device.
    pub(super) fn read(&self, range: &Range<u64>, most_bytes: Option<usize>) -> Option<Vec<Entry>> {
        let first = self.entries.front()?.0.log_id.index;
        let skipped = usize::try_from(range.start.checked_sub(first)?).ok()?;
        let mut bytes = 0;
        let fits = |(number, (entry, length)): &(usize, &(Entry, usize))| {
            bytes += length;
            entry.log_id.index < range.end && (*number == 0 || most_bytes.is_none_or(|most| bytes <= most))
        };
        let entries = self.entries.iter().skip(skipped).enumerate().take_while(fits);
        Some(entries.map(|(_, (entry, _))| entry.clone()).collect())
    }
}

/// The approximate memory of an entry and its commands, without their bytes.
const OVERHEAD_BYTES: usize = 256;
/// A follower that lacks more than this is served from the device.
const MAX_BYTES: usize = 2 << 20;

#[cfg(test)]
mod tests {
    use super::super::{LogId, Payload, convert};
    use super::*;
    use crate::state::LogPosition;

    fn id(index: u64) -> LogId {
        convert::log_id(LogPosition { term: 1, node: 1, index })
    }

    fn filled(indexes: Range<u64>, bytes: usize) -> Recent {
        let mut recent = Recent::default();
        for index in indexes {
            recent.push(Entry { log_id: id(index), payload: Payload::Blank }, bytes);
        }
        recent
    }

    fn read(recent: &Recent, range: Range<u64>, most_bytes: Option<usize>) -> Option<Vec<u64>> {
        Some(recent.read(&range, most_bytes)?.iter().map(|entry| entry.log_id.index).collect())
    }

    #[test]
    fn what_it_lacks_is_for_the_device_to_say() {
        let recent = filled(5..9, 10);
        assert_eq!(read(&Recent::default(), 0..9, None), None);
        assert_eq!(read(&recent, 4..9, None), None);
        assert_eq!(read(&recent, 5..7, None), Some(vec![5, 6]));
        assert_eq!(read(&recent, 7..u64::MAX, None), Some(vec![7, 8]));
        assert_eq!(read(&recent, 9..20, None), Some(vec![]));
    }

    #[test]
    fn a_read_is_cut_by_bytes_but_never_to_nothing() {
        let recent = filled(0..9, 10);
        assert_eq!(read(&recent, 2..9, Some(30)), Some(vec![2, 3, 4]));
        assert_eq!(read(&recent, 2..9, Some(1)), Some(vec![2]));
    }

    #[test]
    fn entries_go_at_both_ends_and_with_their_bytes() {
        let mut recent = filled(0..9, 10);
        recent.truncate_after(Some(6));
        recent.purge(1);
        assert_eq!(read(&recent, 2..9, None), Some(vec![2, 3, 4, 5, 6]));
        assert_eq!(read(&recent, 1..9, None), None);
        recent.truncate_after(None);
        assert_eq!((recent.entries.len(), recent.bytes), (0, 0));
        let recent = filled(0..20, MAX_BYTES / 4);
        assert_eq!(read(&recent, 17..20, None), Some(vec![17, 18, 19]));
        assert_eq!(read(&recent, 16..20, None), None);
    }
}
