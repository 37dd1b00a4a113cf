//! Reads the staged parts of a restore as the rows of an account.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::rc::Rc;

use crate::rows::{prefix_of, tables};
use crate::{AccountId, RawRow, Read, Rejection};

/// The key of a part in `RESTORE_PART`.
pub(super) fn part_key(account: AccountId, number: u32) -> Vec<u8> {
    [account.as_bytes(), &number.to_be_bytes()[..]].concat()
}

/// A copy of all staged rows, by their complete keys. They may have been staged in any order.
pub(super) struct Backup(pub(super) BTreeMap<Vec<u8>, Vec<u8>>);

impl Backup {
    pub(super) fn of_parts(rows: &dyn Read, account: AccountId, parts: u32) -> Result<Self, Rejection> {
        let prefix = prefix_of(account);
        let mut backup = BTreeMap::new();
        for number in 0..parts {
            let part =
                tables::RESTORE_PART.get(rows, &part_key(account, number))?.ok_or(Rejection::Damaged)?;
            backup
                .extend(part.value.rows.into_iter().map(|row| ([&prefix[..], &row.key].concat(), row.value)));
        }
        Ok(Self(backup))
    }
}

impl Read for Backup {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        self.0.get(key).map(|value| RawRow { revision: 0, value })
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        let start = after.unwrap_or_default().max(prefix).to_vec();
        for (key, value) in self.0.range(start..).take_while(|(key, _)| key.starts_with(prefix)) {
            if Some(key.as_slice()) != after && visit(key, RawRow { revision: 0, value }).is_break() {
                break;
            }
        }
    }
}

/// The keys and values of a [`RestorePart`](super::RestorePart), borrowed from its row.
type Part<'r> = Rc<Vec<(&'r [u8], &'r [u8])>>;

/// The staged rows where they are stored: only the parts that a read needs are decoded. The rows must have been staged in key
/// order, and no part may be empty.
pub(super) struct Staged<'r> {
    rows: &'r dyn Read,
    account: AccountId,
    prefix: Vec<u8>,
    parts: u32,
    decoded: RefCell<BTreeMap<u32, Part<'r>>>,
    is_damaged: Cell<bool>,
}

impl<'r> Staged<'r> {
    /// Calls `read` with the staged rows. Fails if it met a damaged part, whose rows it has missed.
    pub(super) fn read<T>(
        rows: &'r dyn Read,
        account: AccountId,
        parts: u32,
        read: impl FnOnce(&dyn Read) -> Result<T, Rejection>,
    ) -> Result<T, Rejection> {
        let (prefix, decoded, is_damaged) = (prefix_of(account), RefCell::default(), Cell::new(false));
        let staged = Self { rows, account, prefix, parts, decoded, is_damaged };
        let result = read(&staged);
        if staged.is_damaged.get() { Err(Rejection::Damaged) } else { result }
    }

    fn part(&self, number: u32) -> Part<'r> {
        let decode = || {
            let part = tables::RESTORE_PART.borrow(self.rows, &part_key(self.account, number));
            self.is_damaged.set(self.is_damaged.get() || part.is_none());
            Rc::new(part.unwrap_or_default())
        };
        Rc::clone(self.decoded.borrow_mut().entry(number).or_insert_with(decode))
    }

    /// The rows from `start` on. Keys do not contain the account.
    fn rows_from(&self, start: &[u8]) -> impl Iterator<Item = (&'r [u8], &'r [u8])> {
        // Finds the first part that does not end before `start`.
        let (mut low, mut high) = (0, self.parts);
        while low < high {
            let middle = low.midpoint(high);
            if self.part(middle).last().is_some_and(|(last, _)| *last < start) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        (low..self.parts).flat_map(move |number| {
            let part = self.part(number);
            let first = part.partition_point(|(key, _)| *key < start);
            (first..).map_while(move |index| part.get(index).copied())
        })
    }
}

impl Read for Staged<'_> {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        let key = key.strip_prefix(&self.prefix[..])?;
        let (found, value) = self.rows_from(key).next()?;
        (found == key).then_some(RawRow { revision: 0, value })
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        let Some(start) = after.unwrap_or_default().max(prefix).strip_prefix(&self.prefix[..]) else {
            return;
        };
        for (key, value) in self.rows_from(start) {
            let key = [&self.prefix[..], key].concat();
            let is_after = Some(key.as_slice()) != after;
            if !key.starts_with(prefix) || (is_after && visit(&key, RawRow { revision: 0, value }).is_break())
            {
                break;
            }
        }
    }
}
