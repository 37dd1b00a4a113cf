//! A key that trees hold in their own nodes.

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

/// Bytes that are usually stored inline. Behind a pointer, each comparison and each clone would be a cache miss.
#[derive(Clone)]
pub(super) enum Key {
    /// Padded with zeros.
    Short {
        length: u8,
        bytes: [u8; SHORT_BYTES],
    },
    Long(Arc<[u8]>),
}

/// Whole words. With the length and the variant, a key fits a cache line.
const SHORT_BYTES: usize = 56;

impl From<&[u8]> for Key {
    fn from(key: &[u8]) -> Self {
        let mut bytes = [0; SHORT_BYTES];
        match (u8::try_from(key.len()), bytes.get_mut(..key.len())) {
            (Ok(length), Some(used)) => {
                used.copy_from_slice(key);
                Self::Short { length, bytes }
            }
            _ => Self::Long(key.into()),
        }
    }
}

impl Default for Key {
    fn default() -> Self {
        Self::Short { length: 0, bytes: [0; SHORT_BYTES] }
    }
}

impl Deref for Key {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        match self {
            Self::Short { length, bytes } => bytes.get(..usize::from(*length)).unwrap_or_default(),
            Self::Long(bytes) => bytes,
        }
    }
}

impl Borrow<[u8]> for Key {
    #[inline]
    fn borrow(&self) -> &[u8] {
        self
    }
}

impl Ord for Key {
    /// The order of the bytes. Comparing words is quicker than calling `memcmp`.
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        let (Self::Short { length, bytes }, Self::Short { length: other_length, bytes: other_bytes }) =
            (self, other)
        else {
            return (**self).cmp(&**other);
        };

        for (word, other_word) in bytes.as_chunks::<8>().0.iter().zip(other_bytes.as_chunks::<8>().0) {
            if word != other_word {
                return u64::from_be_bytes(*word).cmp(&u64::from_be_bytes(*other_word));
            }
        }
        length.cmp(other_length)
    }
}

impl PartialOrd for Key {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Key {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl Eq for Key {}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&**self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_keep_their_bytes_and_their_order() {
        let with_last = |length| [0, 1, 255].map(|last| [vec![0; length], vec![last]].concat());
        let all: Vec<Vec<u8>> =
            (0..SHORT_BYTES + 3).chain([300]).flat_map(with_last).chain([Vec::new()]).collect();

        for one in &all {
            let key = Key::from(one.as_slice());
            assert_eq!(&*key, one.as_slice());
            assert!(all.iter().all(|other| key.cmp(&Key::from(other.as_slice())) == one.cmp(other)));
        }
    }
}
