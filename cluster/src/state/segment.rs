//! Compresses consecutive old rows of the history.

use std::fmt;
use std::io::{self, Read as _, Write as _};
use std::sync::OnceLock;

use flate2::Compression;
use flate2::bufread::DeflateDecoder;
use flate2::write::DeflateEncoder;

use crate::clock::LogTime;

use super::row::{Row, RowRef};

/// A row that was replaced or deleted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Version {
    /// The revision that ended it.
    pub(super) ended: u64,
    pub(super) ended_at: LogTime,
    pub(super) row: Row,
}

/// Versions in the order of their ends. Before compression, each is: `ended` u64, its time u64, the row's length u32, the row.
pub(super) struct Segment {
    /// The end of the last version.
    pub(super) last: u64,
    compressed: Box<[u8]>,
    /// Reads borrow their rows, so a segment stays decompressed from its first read on.
    opened: OnceLock<Vec<Version>>,
}

impl Version {
    /// Its length before compression.
    pub(super) fn bytes(&self) -> usize {
        HEAD_BYTES + self.row.as_ref().len()
    }
}

impl Segment {
    pub(super) fn new(versions: &[Version]) -> Self {
        let last = versions.last().map_or(0, |version| version.ended);
        // Writing to memory does not fail. If it did, the digest of the next snapshot would show the loss.
        let compressed = compress(versions).unwrap_or_default();
        Self { last, compressed: compressed.as_slice().into(), opened: OnceLock::new() }
    }

    pub(super) fn open(&self) -> &[Version] {
        self.opened.get_or_init(|| self.decompress())
    }

    /// The versions, without keeping them in memory.
    pub(super) fn decompress(&self) -> Vec<Version> {
        let mut plain = Vec::new();
        if DeflateDecoder::new(&*self.compressed).read_to_end(&mut plain).is_err() {
            return Vec::new();
        }

        let mut rest = plain.as_slice();
        std::iter::from_fn(|| take_version(&mut rest)).collect()
    }

    #[cfg(test)]
    pub(super) fn is_open(&self) -> bool {
        self.opened.get().is_some()
    }
}

impl fmt::Debug for Segment {
    /// Without the rows, which may be secret.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Segment").field("last", &self.last).finish_non_exhaustive()
    }
}

fn compress(versions: &[Version]) -> io::Result<Vec<u8>> {
    let mut plain = Vec::with_capacity(versions.iter().map(Version::bytes).sum());
    for Version { ended, ended_at, row } in versions {
        plain.extend_from_slice(&ended.to_le_bytes());
        plain.extend_from_slice(&ended_at.0.to_le_bytes());
        plain.extend_from_slice(&super::record::length(row.as_ref().len())?);
        plain.extend_from_slice(row.as_ref());
    }

    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(&plain)?;
    encoder.finish()
}

fn take_version(bytes: &mut &[u8]) -> Option<Version> {
    let (ended, rest) = bytes.split_first_chunk()?;
    let (ended_at, rest) = rest.split_first_chunk()?;
    let (length, rest) = rest.split_first_chunk()?;
    let (row, rest) = rest.split_at_checked(usize::try_from(u32::from_le_bytes(*length)).ok()?)?;

    *bytes = rest;
    Some(Version {
        ended: u64::from_le_bytes(*ended),
        ended_at: LogTime(u64::from_le_bytes(*ended_at)),
        row: RowRef::from_bytes(row).to_row(),
    })
}

const HEAD_BYTES: usize = 8 + 8 + 4;

#[cfg(test)]
mod tests {
    use super::*;

    /// Like the head of an audit log, which every command replaces.
    #[test]
    fn versions_of_one_row_take_little_more_than_their_differences() {
        let version = |ended: u64| {
            let hash =
                [ended, !ended].map(|seed| super::super::record::seal(&seed.to_le_bytes()).to_le_bytes());
            let value = [&ended.to_le_bytes()[..3], hash.as_flattened(), &[0; 34]].concat();
            Version {
                ended,
                ended_at: LogTime(ended / 16),
                row: Row::new(ended - 1, b"a123456789012pa", &value),
            }
        };
        let versions: Vec<Version> = (100_000..100_280).map(version).collect();

        let segment = Segment::new(&versions);
        assert_eq!(segment.open(), versions);
        assert!(segment.compressed.len() < 60 * versions.len(), "{}", segment.compressed.len());
    }
}
