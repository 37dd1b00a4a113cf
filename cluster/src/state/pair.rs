//! A key and a value in one allocation.

use std::fmt;
use std::iter::repeat_n;
use std::sync::Arc;

/// A key and a value, as they are stored: length of the key u32, key, value. A clone shares the bytes.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Pair(Arc<[u8]>);

impl Pair {
    /// Makes a pair from the parts of its key and of its value. Both are bounded by the length of a command, far below 4 GiB.
    pub(super) fn new(key: &[&[u8]], value: &[&[u8]]) -> Self {
        let key_bytes: usize = key.iter().map(|part| part.len()).sum();
        let length = u32::try_from(key_bytes).unwrap_or(u32::MAX).to_le_bytes();
        Self(joined(&[&[&length], key, value]))
    }

    /// Makes a pair from [`Pair::bytes`]; `None` when they are invalid.
    pub(super) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        check(bytes).map(|_| Self(bytes.into()))
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &self.0
    }

    pub(super) fn key(&self) -> &[u8] {
        self.split().0
    }

    pub(super) fn value(&self) -> &[u8] {
        self.split().1
    }

    fn split(&self) -> (&[u8], &[u8]) {
        split(&self.0)
    }
}

impl fmt::Debug for Pair {
    /// Without the value, which may be secret.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pair").field("key", &self.key()).finish_non_exhaustive()
    }
}

/// Key and value, if these are the bytes of a pair.
pub(super) fn check(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.split_first_chunk::<LENGTH_BYTES>()?;
    rest.split_at_checked(u32::from_le_bytes(*length) as usize)
}

/// All parts of all groups, one after the other. Through a `Vec`, they would be allocated and copied twice.
pub(super) fn joined(groups: &[&[&[u8]]]) -> Arc<[u8]> {
    let parts = || groups.iter().copied().flatten();
    let mut all: Arc<[u8]> = repeat_n(0, parts().map(|part| part.len()).sum()).collect();
    let mut rest = Arc::make_mut(&mut all);
    for part in parts() {
        let (place, behind) = rest.split_at_mut(part.len());
        place.copy_from_slice(part);
        rest = behind;
    }
    all
}

/// Key and value of [`Pair::bytes`].
pub(super) fn split(bytes: &[u8]) -> (&[u8], &[u8]) {
    check(bytes).unwrap_or_default()
}

const LENGTH_BYTES: usize = 4;
