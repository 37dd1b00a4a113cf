//! The members of a remote group, in a few bytes each, however long their IDs are.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, RandomState};

use super::field::to_text;
use super::stream::visit_children;
use super::{Error, Reserve};

/// Keeps a hash of each ID. Each set has its own key, so nobody can choose a collision, and none repeats.
pub struct MemberSet {
    key: RandomState,
    hashes: BTreeSet<u64>,
    reserve: Reserve,
}

/// A hash in a half-full node of the set.
const MEMBER_BYTES: usize = 24;

impl MemberSet {
    pub fn contains(&self, id: &str) -> bool {
        self.hashes.contains(&self.key.hash_one(id))
    }

    pub fn len(&self) -> usize {
        self.hashes.len()
    }

    pub fn is_empty(&self) -> bool {
        self.hashes.is_empty()
    }

    /// Reads a list of members, or a single one. What has no ID in `value` is skipped.
    pub(super) fn parse(json: &str, reserve: Reserve) -> serde_json::Result<Self> {
        let mut set = Self { key: RandomState::new(), hashes: BTreeSet::new(), reserve };
        if json.starts_with('[') {
            visit_children(json, &mut |_, member| set.parse_member(member))?;
        } else {
            set.parse_member(json)?;
        }
        Ok(set)
    }

    pub(super) fn insert(&mut self, id: &str) {
        self.hashes.insert(self.key.hash_one(id));
    }

    pub(super) fn clear(&mut self) {
        self.hashes.clear();
    }

    /// Counts the set, and `other_bytes` that are kept with it.
    pub(super) fn reserve_with(&mut self, other_bytes: usize) -> Result<(), Error> {
        (self.reserve)(self.hashes.len() * MEMBER_BYTES + other_bytes)
    }

    fn parse_member(&mut self, json: &str) -> serde_json::Result<()> {
        if let Some(id) = read_member_id(json)? {
            self.insert(&id);
        }
        Ok(())
    }
}

pub(super) fn read_member_id(json: &str) -> serde_json::Result<Option<String>> {
    if !json.starts_with('{') {
        return Ok(None);
    }

    let mut id = None;
    visit_children(json, &mut |key, value| {
        if key.eq_ignore_ascii_case("value") && !value.starts_with(['{', '[']) {
            id = to_text(&serde_json::from_str::<serde_json::Value>(value)?);
        }
        Ok(())
    })?;
    Ok(id)
}
