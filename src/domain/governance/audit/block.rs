//! Blocks: the file format for records that have left the rows.
//!
//! Block n contains the records from `n * RECORDS + 1` on. So the number of a record determines its file, and no list of
//! files is needed. The newest block of a trail grows. A block has fewer records if the retention of its oldest ones has
//! ended.
//!
//! | bytes | |
//! |---|---|
//! | 1 | version |
//! | 8, 4 | number of the first record, and number of records |
//! | 8, 8 | time of the first and of the last record |
//! | 32, 32 | hash of the record before the first, and of the last record |
//! | 2,048 | a filter that shows which words no record contains |
//! | all others | the records, deflated: postcard, without their numbers and hashes |
//!
//! Numbers are big endian. A reader computes the hashes of all records again and compares the last one, which verifies the
//! whole block.

#[cfg(test)]
mod tests;

use flate2::{Compress, Compression, Decompress, FlushCompress, FlushDecompress, Status};

use super::filter::Filter;
use super::search::Wanted;
use super::{AuditRecord, Chain, Trail};
use crate::{AccountId, Actor, Origin, Timestamp};

/// The most records of a block.
pub const RECORDS: u64 = 1_024;

const VERSION: u8 = 1;
const HEAD_BYTES: usize = 1 + 8 + 4 + 8 + 8 + 32 + 32 + Filter::BYTES;

/// Some records of one block of a trail, in order and without gaps. At least one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Block {
    pub records: Vec<AuditRecord>,
}

/// The head of an encoded block, which can be read without its records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockHead {
    /// The numbers of the first and the last record.
    pub first: u64,
    pub last: u64,
    /// The times of the first and the last record.
    pub first_at: Timestamp,
    pub last_at: Timestamp,
    /// The hash of the record before the first.
    pub before: [u8; 32],
    /// The hash of the last record.
    pub hash: [u8; 32],
    filter: Filter,
}

/// A verified block whose records are still encoded. A search for an actor passes most records, and need not decode them.
pub struct Unpacked {
    /// The number of the first record, and the hash of the record before it.
    first: u64,
    before: [u8; 32],
    plain: Vec<u8>,
    entries: Vec<Entry>,
}

/// One record of an unpacked block.
struct Entry {
    /// The offset of its fields.
    start: usize,
    by: Actor,
    hash: [u8; 32],
}

/// The encoded fields of a record: time, revision, actor, origin, action, target, success, detail, count.
type Fields<Text> = (Timestamp, u64, Actor, (Option<Text>, Option<Text>), Text, Text, bool, Text, u32);

/// The number of the block that contains a record.
pub const fn number_of(sequence: u64) -> u64 {
    sequence.saturating_sub(1) / RECORDS
}

/// The name of a block's file, such as `123456789012/a/0000002a`.
pub fn name_of(account: AccountId, trail: Trail, number: u64) -> String {
    let [letter] = trail.key();
    format!("{account}/{}/{number:08x}", char::from(letter))
}

/// Parses the name of a block's file: the reverse of [`name_of`].
pub fn block_of(name: &str) -> Option<(Chain, u64)> {
    let (account, rest) = name.split_once('/')?;
    let (letter, number) = rest.split_once('/')?;
    let account = AccountId::parse(account).ok()?;
    let trail = [Trail::Acts, Trail::Checks].into_iter().find(|trail| trail.key() == letter.as_bytes())?;
    let number = u64::from_str_radix(number, 16).ok()?;
    // Refuses other spellings of the same name.
    (name_of(account, trail, number) == name).then_some((Chain { account, trail }, number))
}

impl Block {
    /// The oldest record.
    pub fn first(&self) -> &AuditRecord {
        self.records.first().unwrap_or(&NO_RECORD)
    }

    /// The newest record.
    pub fn last(&self) -> &AuditRecord {
        self.records.last().unwrap_or(&NO_RECORD)
    }

    /// The content of the block's file.
    pub fn encode(&self) -> Vec<u8> {
        let mut plain = Vec::new();
        for record in &self.records {
            let AuditRecord { at, revision, by, origin, action, target, success, detail, count, .. } = record;
            let fields = (at, revision, by, origin, action, target, success, detail, count);
            // Every record was already encoded as a row. If the encoding fails here, the block cannot be decoded later, so
            // the error is noticed.
            if postcard::to_extend(&fields, &mut plain).is_err() {
                plain.clear();
            }
        }
        let (first, last) = (self.first(), self.last());
        let count = u32::try_from(self.records.len()).unwrap_or_default();
        let filter = Filter::of(&self.records);
        let mut bytes = [
            &[VERSION][..],
            &first.sequence.to_be_bytes(),
            &count.to_be_bytes(),
            &first.at.0.to_be_bytes(),
            &last.at.0.to_be_bytes(),
            &first.previous,
            &last.hash,
            filter.as_bytes(),
        ]
        .concat();
        bytes.extend(deflated(&plain));
        bytes
    }

    /// Decodes a block of this trail; `None` if the bytes are no such block, or were changed.
    pub fn decode(chain: Chain, bytes: &[u8]) -> Option<Self> {
        let unpacked = Unpacked::of(chain, bytes)?;
        let records =
            (unpacked.first..).take(unpacked.entries.len()).map(|sequence| unpacked.record(sequence));
        Some(Self { records: records.collect::<Option<_>>()? })
    }
}

impl Unpacked {
    /// Inflates and verifies a block of this trail; `None` if the bytes are no such block, or were changed.
    pub fn of(chain: Chain, bytes: &[u8]) -> Option<Self> {
        let head = BlockHead::read(bytes)?;
        let plain = inflated(bytes.get(HEAD_BYTES..)?)?;
        let (mut rest, mut hash) = (plain.as_slice(), head.before);
        let mut entries = Vec::with_capacity(usize::try_from(head.last - head.first + 1).ok()?);
        for sequence in head.first..=head.last {
            let ((_, _, by, ..), behind) = postcard::take_from_bytes::<Fields<&[u8]>>(rest).ok()?;
            hash = chain.hash_of_fields(sequence, rest.get(..rest.len() - behind.len())?, &hash);
            entries.push(Entry { start: plain.len() - rest.len(), by, hash });
            rest = behind;
        }
        let is_whole = rest.is_empty() && hash == head.hash;
        is_whole.then_some(Self { first: head.first, before: head.before, plain, entries })
    }

    /// The number of the block.
    pub const fn number(&self) -> u64 {
        number_of(self.first)
    }

    /// The actor of a record; `None` if the block does not contain that record.
    pub fn actor(&self, sequence: u64) -> Option<&Actor> {
        self.entry(sequence).map(|entry| &entry.by)
    }

    /// Decodes a record; `None` if the block does not contain it.
    pub fn record(&self, sequence: u64) -> Option<AuditRecord> {
        let entry = self.entry(sequence)?;
        let fields: Fields<String> = postcard::from_bytes(self.plain.get(entry.start..)?).ok()?;
        let (at, revision, by, (address, agent), action, target, success, detail, count) = fields;
        Some(AuditRecord {
            sequence,
            at,
            revision,
            by,
            origin: Origin { address, agent },
            action,
            target,
            success,
            detail,
            count,
            previous: self.entry(sequence - 1).map_or(self.before, |previous| previous.hash),
            hash: entry.hash,
        })
    }

    fn entry(&self, sequence: u64) -> Option<&Entry> {
        self.entries.get(usize::try_from(sequence.checked_sub(self.first)?).ok()?)
    }
}

impl BlockHead {
    /// Decodes the head of a block. `bytes` may be only the beginning of the block.
    pub fn read(bytes: &[u8]) -> Option<Self> {
        let mut rest = bytes;
        let [VERSION] = take::<1>(&mut rest)? else { return None };
        let first = u64::from_be_bytes(take(&mut rest)?);
        let count = u32::from_be_bytes(take(&mut rest)?);
        let last = first.checked_add(u64::from(count))?.checked_sub(1)?;
        let head = Self {
            first,
            last,
            first_at: Timestamp(u64::from_be_bytes(take(&mut rest)?)),
            last_at: Timestamp(u64::from_be_bytes(take(&mut rest)?)),
            before: take(&mut rest)?,
            hash: take(&mut rest)?,
            filter: Filter::read(&take(&mut rest)?),
        };
        (first > 0 && first <= last && number_of(first) == number_of(last)).then_some(head)
    }

    /// The last record of the block, if the block contains `sequence` and certainly no matching record.
    pub fn skips(&self, sequence: u64, wanted: &Wanted) -> Option<u64> {
        (self.has(sequence) && self.filter.lacks(wanted)).then_some(self.last)
    }

    /// Whether this record is older than `moment`; `None` if the head cannot tell.
    pub fn is_before(&self, sequence: u64, moment: Timestamp) -> Option<bool> {
        if !self.has(sequence) {
            return None;
        }
        if self.last_at < moment {
            return Some(true);
        }
        (self.first_at >= moment).then_some(false)
    }

    fn has(&self, sequence: u64) -> bool {
        (self.first..=self.last).contains(&sequence)
    }
}

/// The result of `first` and `last` for a block without records, which is never created.
static NO_RECORD: AuditRecord = AuditRecord {
    sequence: 0,
    at: Timestamp(0),
    revision: 0,
    by: Actor::System,
    origin: Origin { address: None, agent: None },
    action: String::new(),
    target: String::new(),
    success: false,
    detail: String::new(),
    count: 0,
    previous: [0; 32],
    hash: [0; 32],
};

fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    let (taken, rest) = bytes.split_first_chunk::<N>()?;
    *bytes = rest;
    Some(*taken)
}

fn deflated(plain: &[u8]) -> Vec<u8> {
    let mut deflate = Compress::new(Compression::fast(), false);
    let mut packed = Vec::with_capacity(plain.len() / 2 + LEAST_ROOM);
    loop {
        let done = usize::try_from(deflate.total_in()).unwrap_or(usize::MAX);
        let rest = plain.get(done..).unwrap_or_default();
        match deflate.compress_vec(rest, &mut packed, FlushCompress::Finish) {
            Ok(Status::Ok | Status::BufError) => packed.reserve(LEAST_ROOM),
            // This fails only if the compressor is used incorrectly. The incomplete bytes would not decode as a block.
            Ok(Status::StreamEnd) | Err(_) => return packed,
        }
    }
}

fn inflated(packed: &[u8]) -> Option<Vec<u8>> {
    let mut inflate = Decompress::new(false);
    let mut plain = Vec::with_capacity(packed.len() * 6 + LEAST_ROOM);
    loop {
        let rest = packed.get(usize::try_from(inflate.total_in()).ok()?..)?;
        match inflate.decompress_vec(rest, &mut plain, FlushDecompress::None).ok()? {
            Status::StreamEnd => {
                let is_all = inflate.total_in() == packed.len() as u64;
                return is_all.then_some(plain);
            }
            // The buffer has free space, so the input is truncated.
            Status::BufError if plain.len() < plain.capacity() => return None,
            Status::Ok | Status::BufError => plain.reserve(LEAST_ROOM),
        }
    }
}

const LEAST_ROOM: usize = 1_024;
