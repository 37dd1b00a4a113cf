//! A cache of limited size that evicts one entry at a time, by the CLOCK algorithm. A hit needs only a read lock.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, PoisonError, RwLock};

/// Up to `CAPACITY` shared values.
pub(super) struct Cache<K, V, const CAPACITY: usize>(RwLock<Entries<K, V>>);

struct Entries<K, V> {
    /// Each value, and whether it was used since the hand last passed it.
    values: BTreeMap<K, (Arc<V>, AtomicBool)>,
    /// The key that was evicted last.
    hand: Bound<K>,
}

impl<K, V, const CAPACITY: usize> Default for Cache<K, V, CAPACITY> {
    fn default() -> Self {
        Self(RwLock::new(Entries { values: BTreeMap::new(), hand: Bound::Unbounded }))
    }
}

impl<K: Ord + Copy, V, const CAPACITY: usize> Cache<K, V, CAPACITY> {
    pub(super) fn get(&self, key: K) -> Option<Arc<V>> {
        let entries = self.0.read().unwrap_or_else(PoisonError::into_inner);
        let (value, is_used) = entries.values.get(&key)?;
        is_used.store(true, Ordering::Relaxed);
        Some(Arc::clone(value))
    }

    pub(super) fn insert(&self, key: K, value: Arc<V>) {
        let mut entries = self.0.write().unwrap_or_else(PoisonError::into_inner);
        if entries.values.len() >= CAPACITY && !entries.values.contains_key(&key) {
            entries.evict();
        }
        entries.values.insert(key, (value, AtomicBool::new(false)));
    }
}

impl<K: Ord + Copy, V> Entries<K, V> {
    fn evict(&mut self) {
        // After one whole turn, no value counts as used.
        let turns = self.values.range((self.hand, Bound::Unbounded)).chain(&self.values).chain(&self.values);
        let mut unused = turns.filter(|(_, (_, is_used))| !is_used.swap(false, Ordering::Relaxed));
        if let Some((&key, _)) = unused.next() {
            self.values.remove(&key);
            self.hand = Bound::Excluded(key);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_cache_evicts_one_entry_and_keeps_those_in_use() {
        let cache = Cache::<u32, u32, 4>::default();
        for key in 0..100 {
            cache.insert(key, Arc::new(key));
            assert_eq!(cache.get(0).as_deref(), Some(&0), "after {key}");
        }
        cache.insert(99, Arc::new(7));
        assert_eq!((0..100).filter(|key| cache.get(*key).is_some()).count(), 4);
        // All are in use now.
        cache.insert(100, Arc::new(100));
        assert_eq!((0..=100).filter(|key| cache.get(*key).is_some()).count(), 4);
    }
}
