//! The filter of a block: shows which words no record contains, so that a search can skip the block without reading its
//! records.
//!
//! It is a Bloom filter: each word of a record sets a few bits. If one of the bits of a word is not set, no record
//! contains the word. The words are the criteria of a search: the actor, the action, the target, and the success. For a
//! search by prefix, the word is the prefix up to the first dot or slash: `role.` or `user/`.

use std::collections::BTreeSet;

use sha2::{Digest, Sha256};

use super::AuditRecord;
use super::search::{By, Pattern, Wanted};
use crate::Actor;

/// The bits of all words of a block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Filter(Vec<u8>);

impl Filter {
    pub(super) const BYTES: usize = 2_048;
    /// If 1,024 records name as many different actors and targets, the filter falsely reports one in fifty missing
    /// words as present.
    const BITS_OF_WORD: usize = 5;

    pub(super) fn of(records: &[AuditRecord]) -> Self {
        let mut filter = Self(vec![0; Self::BYTES]);
        // Most records contain the same words.
        let words: BTreeSet<Vec<u8>> = records.iter().flat_map(words_of).collect();
        for (place, bit) in words.iter().flat_map(|word| bits_of(word)) {
            if let Some(byte) = filter.0.get_mut(place) {
                *byte |= bit;
            }
        }
        filter
    }

    pub(super) fn read(bytes: &[u8; Self::BYTES]) -> Self {
        Self(bytes.to_vec())
    }

    pub(super) fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Whether certainly no record matches `wanted`, apart from the times.
    pub(super) fn lacks(&self, wanted: &Wanted) -> bool {
        let lacks_actor = wanted.by.as_ref().is_some_and(|by| match by {
            By::Anonymous => self.lacks_word(BY, ANONYMOUS),
            By::System => self.lacks_word(BY, SYSTEM),
            By::KeyHolder => self.lacks_word(BY, KEY_HOLDER),
            By::Principals(principals) => principals.iter().all(|one| self.lacks_word(BY, &one.key())),
        });
        lacks_actor
            || wanted.success.is_some_and(|success| self.lacks_word(SUCCESS, &[u8::from(success)]))
            || wanted.action.as_ref().is_some_and(|pattern| self.lacks_text(ACTION, pattern))
            || wanted.target.as_ref().is_some_and(|pattern| self.lacks_text(TARGET, pattern))
    }

    fn lacks_text(&self, kind: u8, pattern: &Pattern) -> bool {
        match pattern {
            Pattern::Exact(text) => self.lacks_word(kind, text.as_bytes()),
            Pattern::Prefix(text) => {
                beginning(text).is_some_and(|text| self.lacks_word(kind | BEGINNING, text.as_bytes()))
            }
        }
    }

    fn lacks_word(&self, kind: u8, text: &[u8]) -> bool {
        let is_set = |(place, bit): (usize, u8)| self.0.get(place).is_some_and(|byte| byte & bit != 0);
        !bits_of(&word(kind, text)).into_iter().all(is_set)
    }
}

/// The kinds of words. They are part of the hashed words, and therefore of the stored filters.
const BY: u8 = 1;
const ACTION: u8 = 2;
const TARGET: u8 = 3;
const SUCCESS: u8 = 4;
/// This flag marks the beginning of an action or target.
const BEGINNING: u8 = 0x80;

/// These are shorter than the key of any principal.
const ANONYMOUS: &[u8] = b"-";
const SYSTEM: &[u8] = b"s";
const KEY_HOLDER: &[u8] = b"k";

fn words_of(record: &AuditRecord) -> Vec<Vec<u8>> {
    let by = match &record.by {
        Actor::Anonymous => ANONYMOUS.to_vec(),
        Actor::System => SYSTEM.to_vec(),
        Actor::KeyHolder(_) => KEY_HOLDER.to_vec(),
        Actor::SignedIn { principal, .. } => principal.key(),
    };
    let mut words = vec![word(BY, &by), word(SUCCESS, &[u8::from(record.success)])];
    for (kind, text) in [(ACTION, &record.action), (TARGET, &record.target)] {
        words.push(word(kind, text.as_bytes()));
        words.extend(beginning(text).map(|text| word(kind | BEGINNING, text.as_bytes())));
    }
    words
}

/// The text up to its first dot or slash.
fn beginning(text: &str) -> Option<&str> {
    text.get(..=text.find(['.', '/'])?)
}

fn word(kind: u8, text: &[u8]) -> Vec<u8> {
    [&[kind], text].concat()
}

/// The bits of a word: the position of the byte, and the mask of the bit.
fn bits_of(word: &[u8]) -> Vec<(usize, u8)> {
    let digest: [u8; 32] = Sha256::digest(word).into();
    let (pairs, _) = digest.as_chunks::<2>();
    let numbers = pairs.iter().take(Filter::BITS_OF_WORD).map(|pair| usize::from(u16::from_be_bytes(*pair)));
    numbers.map(|number| (number / 8 % Filter::BYTES, 1 << (number % 8))).collect()
}
