//! Converts everything that a state holds to flat records, which are hashed, stored and sent.

use std::hash::Hasher as _;
use std::io;

use siphasher::sip128::{Hasher128 as _, SipHasher24};

use crate::clock::LogTime;
use crate::machine::RequestId;

use super::pair::{Pair, split};
use super::requests::Remembered;
use super::row::{Row, RowRef};

/// The kinds of records. Their numbers are stored: new ones are added at the end only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum Space {
    /// Current rows, by key.
    Rows = 1,
    /// Old rows, by the revision that ended them and their key.
    History = 2,
    /// Requests and their replies, by request id.
    Requests = 3,
    /// Requests that are forgotten early.
    BriefRequests = 4,
}

impl Space {
    pub(super) fn number(self) -> u8 {
        self as u8
    }

    pub(super) fn from_number(number: u8) -> Option<Self> {
        match number {
            1 => Some(Self::Rows),
            2 => Some(Self::History),
            3 => Some(Self::Requests),
            4 => Some(Self::BriefRequests),
            _ => None,
        }
    }
}

/// One record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Record {
    pub(super) space: Space,
    pub(super) pair: Pair,
}

impl Record {
    pub(super) fn new(space: Space, key: &[u8], value: &[u8]) -> Self {
        Self { space, pair: Pair::new(&[key], &[value]) }
    }

    pub(crate) fn row(row: &Row) -> Self {
        Self { space: Space::Rows, pair: row.pair().clone() }
    }

    /// The record of a deleted row, in the state database. It has no value, and every other row has one: its revision at least.
    pub(super) fn gone(key: &[u8]) -> Self {
        Self::new(Space::Rows, key, &[])
    }

    /// The row that the command at the revision `ended` replaced or deleted then.
    pub(super) fn past(ended: u64, ended_at: LogTime, row: RowRef<'_>) -> Self {
        // Big endian, so that records are sorted in the order in which they will be forgotten.
        let key = &[&ended.to_be_bytes(), row.key()];
        Self {
            space: Space::History,
            pair: Pair::new(key, &[&ended_at.0.to_le_bytes(), split(row.bytes()).1]),
        }
    }

    /// A request, in one of the two spaces of requests.
    pub(super) fn request(space: Space, id: RequestId, remembered: Remembered<'_>) -> Self {
        let Remembered { fingerprint, revision, at, reply } = remembered;
        let numbers = [fingerprint, revision, at.0].map(u64::to_le_bytes);
        Self { space, pair: Pair::new(&[&id.0], &[numbers.as_flattened(), reply]) }
    }

    pub(crate) fn key(&self) -> &[u8] {
        self.pair.key()
    }

    pub(crate) fn value(&self) -> &[u8] {
        self.pair.value()
    }

    /// The revision with which a record was written that is kept only for a while; `None` for a row. Such
    /// records are forgotten in the order of these revisions.
    pub(super) fn came_with(&self) -> Option<u64> {
        match self.space {
            Space::Rows => None,
            Space::History => self.key().first_chunk().map(|ended| u64::from_be_bytes(*ended)),
            Space::Requests | Space::BriefRequests => {
                take_u64(self.value()).and_then(|(_, rest)| take_u64(rest)).map(|(revision, _)| revision)
            }
        }
    }

    /// The encoding in the state database: space u8, key length u32, key, value.
    pub(super) fn encode(&self) -> Vec<u8> {
        [&[self.space.number()], self.pair.bytes()].concat()
    }

    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        let (&space, pair) = bytes.split_first()?;
        Some(Self { space: Space::from_number(space)?, pair: Pair::from_bytes(pair)? })
    }

    /// The hash that this record adds to the digest.
    pub(crate) fn hash(&self) -> u128 {
        hash(self.space, self.key(), self.value())
    }
}

/// The hash that a record adds to the digest.
pub(super) fn hash(space: Space, key: &[u8], value: &[u8]) -> u128 {
    let mut hasher = SipHasher24::new_with_keys(DIGEST_KEYS.0, DIGEST_KEYS.1);
    hasher.write(&[space.number()]);
    // Without the length, a byte could move between key and value and leave the hash unchanged.
    hasher.write(&(key.len() as u64).to_le_bytes());
    hasher.write(key);
    hasher.write(value);
    hasher.finish128().as_u128()
}

/// Decodes the key and value of [`Record::past`].
pub(super) fn decode_past(key: &[u8], value: &[u8]) -> Option<(u64, LogTime, Row)> {
    let (ended, key) = key.split_first_chunk::<8>()?;
    let (ended_at, row) = take_u64(value)?;
    let (revision, value) = take_u64(row)?;
    Some((u64::from_be_bytes(*ended), LogTime(ended_at), Row::new(revision, key, value)))
}

pub(super) fn decode_request<'r>(key: &[u8], value: &'r [u8]) -> Option<(RequestId, Remembered<'r>)> {
    let id = RequestId(key.try_into().ok()?);
    let (fingerprint, value) = take_u64(value)?;
    let (revision, value) = take_u64(value)?;
    let (at, reply) = take_u64(value)?;
    Some((id, Remembered { fingerprint, revision, at: LogTime(at), reply }))
}

/// A length as it is stored.
pub(super) fn length(bytes: usize) -> io::Result<[u8; 4]> {
    let length = u32::try_from(bytes).map_err(|_| io::Error::other("a record is longer than 4 GiB"))?;
    Ok(length.to_le_bytes())
}

/// A checksum for data that is not a record.
pub(super) fn seal(bytes: &[u8]) -> u128 {
    SipHasher24::new_with_keys(SEAL_KEYS.0, SEAL_KEYS.1).hash(bytes).as_u128()
}

fn take_u64(bytes: &[u8]) -> Option<(u64, &[u8])> {
    let (number, rest) = bytes.split_first_chunk::<8>()?;
    Some((u64::from_le_bytes(*number), rest))
}

// Changing these makes every stored digest a mismatch.
const DIGEST_KEYS: (u64, u64) = (0x636f_6e63_6c61_7665, 0x6469_6765_7374_0001);
const SEAL_KEYS: (u64, u64) = (0x636f_6e63_6c61_7665, 0x7365_616c_0000_0001);
