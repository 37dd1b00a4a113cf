//! The hash chain of a trail: which bytes of a record are hashed, and how a broken chain is found.
//!
//! # What is hashed
//! The account's twelve digits; `a` for changes, `c` for queries; then the postcard encoding of the record, with
//! zeros in place of its own hash. So no record fits into another trail, and other programs can compute the
//! hashes too. Numbers are LEB128, a text is its length and its UTF-8 bytes, an optional value is `0` or `1` and
//! the value. The fields are, in this order: sequence; time in milliseconds since 1970; revision; actor (`0` for
//! an anonymous caller; `1` for a signed-in caller, then `0` for a user, `1` for a service account or `2` for a
//! subject, then `16` and the 16 bytes of the id, `16` and those of the session id; `2` for the cluster; `3` for
//! a key holder, then 32 bytes, the SHA-256 of the key); address if any; agent if any; action; target; `0` or `1`
//! for success; detail; count; 32 bytes of the hash before; 32 zeros.

use sha2::{Digest, Sha256};

use super::{AuditRecord, Trail};
use crate::AccountId;

/// The identity of a trail: its account and kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Chain {
    pub account: AccountId,
    pub trail: Trail,
}

impl Chain {
    /// The bytes whose SHA-256 is the record's hash.
    pub fn hashed(self, record: &AuditRecord) -> Vec<u8> {
        // If the encoding failed, the result would differ from every stored hash, and the error would be noticed.
        let encoded = |plain: &AuditRecord| {
            let mut bytes = self.head();
            postcard::to_extend(plain, &mut bytes).map_or_default(|()| bytes)
        };
        // New records have no hash yet, and need no copy.
        if record.hash == [0; 32] {
            encoded(record)
        } else {
            encoded(&AuditRecord { hash: [0; 32], ..record.clone() })
        }
    }

    /// The correct hash of the record.
    pub fn hash_of(self, record: &AuditRecord) -> [u8; 32] {
        Sha256::digest(self.hashed(record)).into()
    }

    /// The same hash, without encoding the record again. `fields` are its encoded fields from the time to the count.
    pub(super) fn hash_of_fields(self, sequence: u64, fields: &[u8], previous: &[u8; 32]) -> [u8; 32] {
        let mut room = [0; 10];
        let sequence = postcard::to_slice(&sequence, &mut room).unwrap_or_default();
        let mut hash = Sha256::new_with_prefix(self.account.as_bytes());
        for part in [&self.trail.key()[..], &*sequence, fields, previous, &[0; 32]] {
            hash.update(part);
        }
        hash.finalize().into()
    }

    /// Decodes the output of [`Chain::hashed`] and adds its hash; `None` if the bytes are no record of this
    /// chain, or encoded differently.
    pub fn record_of(self, hashed: &[u8]) -> Option<AuditRecord> {
        let plain: AuditRecord = postcard::from_bytes(hashed.strip_prefix(self.head().as_slice())?).ok()?;
        let record = AuditRecord { hash: Sha256::digest(hashed).into(), ..plain };
        (self.hashed(&record) == hashed).then_some(record)
    }

    /// Verifies that `records` continue the chain after record `sequence` with `hash`. Returns the sequence
    /// number of the first invalid record.
    pub fn first_break(self, mut sequence: u64, mut hash: [u8; 32], records: &[AuditRecord]) -> Option<u64> {
        for record in records {
            let follows = record.sequence == sequence + 1 && record.previous == hash;
            if !follows || record.hash != self.hash_of(record) {
                return Some(record.sequence);
            }
            (sequence, hash) = (record.sequence, record.hash);
        }
        None
    }

    fn head(self) -> Vec<u8> {
        let mut head = Vec::with_capacity(MAX_AS_A_RULE);
        head.extend_from_slice(self.account.as_bytes());
        head.extend_from_slice(&self.trail.key());
        head
    }
}

/// The initial capacity. Most records are encoded in at most this many bytes.
const MAX_AS_A_RULE: usize = 512;
