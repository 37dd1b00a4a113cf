//! The rows on which a node has based a command, so that `apply` can confirm that they have not changed (optimistic concurrency
//! control).
//!
//! # Why a revision and a count are enough
//! A row that was written after the read has a higher revision. If there is none, all rows that are there now were there then.
//! If they are also as many, none was deleted.

use std::ops::ControlFlow;

use serde::{Deserialize, Serialize};

use super::prefix_of;
use crate::{AccountId, RawRow, Read};

/// Keys and prefixes that were read at one revision. It holds no values.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadSet {
    revision: u64,
    reads: Vec<KeyRead>,
    /// The number of rows that all reads together have found.
    found: u16,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct KeyRead {
    /// Whether `key` follows the prefix of the account, which is omitted to keep log entries short.
    is_in_account: bool,
    is_prefix: bool,
    key: Vec<u8>,
}

impl ReadSet {
    /// The set of these reads from `rows`, which are at `revision`. `None` if it is too large for `apply` to confirm.
    pub fn new(
        rows: &dyn Read,
        revision: u64,
        account: AccountId,
        keys: impl IntoIterator<Item = Vec<u8>>,
        prefixes: impl IntoIterator<Item = Vec<u8>>,
    ) -> Option<Self> {
        let own = prefix_of(account);
        let shorten = |is_prefix: bool, mut key: Vec<u8>| {
            let is_in_account = key.starts_with(&own);
            if is_in_account {
                key.drain(..own.len());
            }
            KeyRead { is_in_account, is_prefix, key }
        };
        let keys = keys.into_iter().map(|key| shorten(false, key));
        let reads = keys.chain(prefixes.into_iter().map(|prefix| shorten(true, prefix))).collect();

        let unfinished = Self { revision, reads, found: 0 };
        let found = unfinished.count_rows(rows, account)?;
        Some(Self { found, ..unfinished })
    }

    /// Whether every read would have the same result in `rows`.
    pub fn is_current(&self, rows: &dyn Read, account: AccountId) -> bool {
        self.count_rows(rows, account) == Some(self.found)
    }

    /// The number of rows that the reads find. `None` if one is newer than the set, or if a limit is exceeded.
    fn count_rows(&self, rows: &dyn Read, account: AccountId) -> Option<u16> {
        let bytes: usize = self.reads.iter().map(|read| read.key.len()).sum();
        if self.reads.len() > MAX_READS || bytes > MAX_KEY_BYTES {
            return None;
        }

        let own = prefix_of(account);
        let mut key = Vec::new();
        let mut found = Some(0_u16);
        for read in &self.reads {
            key.clear();
            if read.is_in_account {
                key.extend_from_slice(&own);
            }
            key.extend_from_slice(&read.key);

            let mut count = |_: &[u8], row: RawRow<'_>| {
                found = found
                    .filter(|found| *found < MAX_ROWS && row.revision <= self.revision)
                    .map(|found| found + 1);
                if found.is_some() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            };
            if read.is_prefix {
                rows.scan(&key, None, &mut count);
            } else if let Some(row) = rows.get(&key) {
                let _ = count(&key, row);
            }
        }
        found
    }
}

/// These limits bound the log entry, and the work of `apply`.
const MAX_READS: usize = 128;
const MAX_KEY_BYTES: usize = 4_096;
const MAX_ROWS: u16 = 512;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Rows;
    use crate::testing::MemoryRows;

    const ACCOUNT: AccountId = AccountId::DEFAULT;

    fn key(rest: &str) -> Vec<u8> {
        [prefix_of(ACCOUNT).as_slice(), rest.as_bytes()].concat()
    }

    fn read(rows: &MemoryRows) -> Option<ReadSet> {
        let keys = [key("present"), key("absent"), b"global".to_vec()];
        ReadSet::new(rows, rows.revision, ACCOUNT, keys, [key("list/"), key("empty/")])
    }

    #[test]
    fn any_change_of_what_was_read_is_noticed_and_no_other() {
        let mut before = MemoryRows { revision: 5, ..MemoryRows::default() };
        for key in [key("present"), key("list/a"), key("list/b"), key("other"), b"global".to_vec()] {
            before.put(&key, b"value");
        }
        let set = read(&before).unwrap();

        for (written, deleted, is_current) in [
            (None, None, true),
            (Some(key("presents")), Some(key("other")), true),
            (Some(key("present")), None, false),
            (None, Some(key("present")), false),
            (Some(key("absent")), None, false),
            (Some(key("absent")), Some(key("present")), false),
            (Some(b"global".to_vec()), None, false),
            (Some(key("list/b")), None, false),
            (Some(key("list/c")), Some(key("list/a")), false),
            (None, Some(key("list/b")), false),
            (Some(key("empty/a")), None, false),
        ] {
            let mut rows = MemoryRows { revision: 6, ..before.clone() };
            if let Some(key) = &written {
                rows.put(key, b"value");
            }
            if let Some(key) = &deleted {
                rows.delete(key);
            }
            assert_eq!(set.is_current(&rows, ACCOUNT), is_current, "{written:?} {deleted:?}");
        }
    }

    #[test]
    fn a_set_is_bounded() {
        let mut rows = MemoryRows::default();
        for number in 0..MAX_ROWS {
            rows.put(&key(&format!("list/{number}")), &[]);
        }
        assert!(read(&rows).is_some());
        rows.put(&key("present"), &[]);
        assert_eq!(read(&rows), None);

        let many = (0..=MAX_READS).map(|number| key(&number.to_string()));
        assert_eq!(ReadSet::new(&rows, 0, ACCOUNT, many, []), None);
        assert_eq!(ReadSet::new(&rows, 0, ACCOUNT, [vec![0; MAX_KEY_BYTES + 1]], []), None);
    }
}
