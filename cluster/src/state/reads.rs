//! Records what is read from a view, so that a command can later confirm that none of it has changed.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

/// What was read, whether or not it was found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reads {
    /// The keys of single rows.
    pub keys: BTreeSet<Vec<u8>>,
    /// The prefixes of scans, even of those that saw only some of their rows.
    pub prefixes: BTreeSet<Vec<u8>>,
}

/// Collects the reads of a view and of its clones: see [`View::recording`](super::View::recording).
#[derive(Clone, Debug, Default)]
pub struct Recorder(Arc<Mutex<Reads>>);

impl Recorder {
    /// Removes and returns the reads so far.
    #[must_use]
    pub fn take_reads(&self) -> Reads {
        std::mem::take(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    pub(super) fn record_key(&self, key: &[u8]) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).keys.insert(key.to_vec());
    }

    pub(super) fn record_prefix(&self, prefix: &[u8]) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).prefixes.insert(prefix.to_vec());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::State;

    #[test]
    fn every_kind_of_read_is_recorded_also_through_derived_views() {
        let plain = State::default().view();
        let recorder = Recorder::default();
        let view = plain.recording(&recorder);

        assert!(plain.get(b"unrecorded").is_none());
        assert!(view.get(b"a").is_none());
        assert!(view.as_of(0).unwrap().get(b"b").is_none());
        assert_eq!(view.scan(b"c", Some(b"cc")).count() + view.count(b"d", 1), 0);
        conclave_rows::Read::visit_blocks(&view, b"e", &mut |_| ());

        let set = |keys: &[u8]| keys.iter().map(|key| vec![*key]).collect();
        assert_eq!(recorder.take_reads(), Reads { keys: set(b"ab"), prefixes: set(b"cde") });
    }
}
