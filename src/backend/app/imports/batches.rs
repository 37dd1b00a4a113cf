//! Holds the records of an import until they are sent: encoded, because a million decoded users take five times the memory.

use std::collections::VecDeque;

use conclave_import::Password;

use super::Failure;
use crate::domain::import::{DetailedRecord, MAX_RECORDS};

/// The records of one step.
#[derive(Default)]
pub(super) struct Batch {
    bytes: Vec<u8>,
    count: usize,
    /// Passwords that must still be hashed, each with the index of its record.
    pub(super) unhashed: Vec<(usize, Password)>,
}

#[derive(Default)]
pub(super) struct Batches(VecDeque<Batch>);

impl Batch {
    pub(super) fn records(&self) -> Result<Vec<DetailedRecord>, Failure> {
        let (mut rest, mut records) = (self.bytes.as_slice(), Vec::with_capacity(self.count));
        while !rest.is_empty() {
            let (record, after) = postcard::take_from_bytes(rest).map_err(|_| DAMAGED)?;
            records.push(record);
            rest = after;
        }
        Ok(records)
    }
}

impl Batches {
    /// Returns `false` for a record that no command has room for.
    pub(super) fn push(&mut self, record: &DetailedRecord, unhashed: Option<Password>) -> bool {
        let Some(bytes) = postcard::to_stdvec(record).ok().filter(|bytes| bytes.len() <= MAX_BYTES) else {
            return false;
        };
        let has_room = |batch: &Batch| {
            batch.count < MAX_RECORDS
                && batch.bytes.len() + bytes.len() <= MAX_BYTES
                && batch.unhashed.len() < MAX_UNHASHED
        };
        let mut batch = self.0.pop_back_if(|batch| has_room(batch)).unwrap_or_else(|| {
            if let Some(full) = self.0.back_mut() {
                full.bytes.shrink_to_fit();
            }
            Batch::default()
        });
        batch.bytes.extend(bytes);
        batch.unhashed.extend(unhashed.map(|password| (batch.count, password)));
        batch.count += 1;
        self.0.push_back(batch);
        true
    }

    pub(super) fn append(&mut self, mut later: Self) {
        self.0.append(&mut later.0);
    }

    pub(super) fn pop(&mut self) -> Option<Batch> {
        self.0.pop_front()
    }

    pub(super) fn bytes(&self) -> usize {
        let of_batch = |batch: &Batch| batch.bytes.len() + size_of_val(batch.unhashed.as_slice());
        self.0.iter().map(of_batch).sum()
    }

    pub(super) fn record_count(&self) -> usize {
        self.0.iter().map(|batch| batch.count).sum()
    }
}

const DAMAGED: Failure = Failure::Internal("a record of an import does not decode");
const MAX_BYTES: usize = 128 * 1024;
/// So that the progress moves every second.
const MAX_UNHASHED: usize = 50;
