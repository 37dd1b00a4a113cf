//! What a node knows of its files without reading each one: which blocks are missing, and which of them no member has.
//!
//! # When a block is lost
//! A block is lost when every other member has said twice, some time apart, that it does not have the file: a member that is
//! just replacing a file may lack it for a moment. A member that does not respond may have the block. None of this is stored,
//! so a node determines it again after a start.
//! # How a lost block comes back
//! It comes back with a node, or with a restored disk. So a node searches for lost blocks again when the members change, and
//! once an hour. Each round also checks whether the newest of them is on this node itself: an operator who restores files
//! restores that one too.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use conclave_cluster::{Cluster, NodeId};
use tokio::time::Instant;

use super::files::{Extent, TrailFiles};
use super::{LackedBlocks, TrailStatus, Trails, chains_of};
use crate::domain::audit::block::number_of;
use crate::domain::audit::{Chain, Released, Trail};
use crate::domain::rows::Ungated;
use crate::domain::{AccountId, Read};

/// A trail as a key, for sorting: acts before checks.
pub(super) type Key = (AccountId, bool);

/// What is known of the files of a trail.
#[derive(Clone, Debug, Default)]
pub(super) struct Known {
    /// The last record that had left the rows at the last check of the files.
    released: Released,
    /// Blocks that are missing or incomplete here, and that other members may have.
    missing: BTreeSet<u64>,
    /// Those of them that no member had, and when all members first said so.
    nowhere: BTreeMap<u64, Instant>,
    /// Blocks that are lost.
    lost: BTreeSet<u64>,
    /// Missing blocks that no responding member had, if a majority responded.
    silent: BTreeSet<u64>,
    /// The oldest record that is kept.
    first: u64,
    /// All records before this one had expired at that time, and are still in files.
    over: Option<(u64, Instant)>,
    /// Files contain nothing before this record.
    cleared: u64,
}

#[derive(Debug, Default)]
pub(super) struct KnownTrails {
    all: BTreeMap<Key, Known>,
    /// The trails that are checked in each round, also without a change of their rows: all that lack blocks or have expired
    /// files. So a round does not take longer with each account.
    watched: BTreeSet<Key>,
}

impl KnownTrails {
    fn get(&self, chain: Chain) -> Option<&Known> {
        self.all.get(&key(chain))
    }

    /// A trail to change. The next round checks it.
    fn watch(&mut self, chain: Chain) -> Option<&mut Known> {
        self.watched.insert(key(chain));
        self.all.get_mut(&key(chain))
    }

    /// The same, also for a trail that is not known yet.
    fn watch_new(&mut self, chain: Chain) -> &mut Known {
        self.watched.insert(key(chain));
        self.all.entry(key(chain)).or_default()
    }

    fn watched(&self) -> impl Iterator<Item = (Key, &Known)> {
        self.watched.iter().filter_map(|key| Some((*key, self.all.get(key)?)))
    }
}

impl Trails {
    /// Brings the knowledge of all trails up to date; reads files only if the rows have changed. Returns the trails whose files
    /// contain records that expired long ago, with the first record that is kept.
    pub(super) fn look_at_all(&self, cluster: &Cluster) -> Vec<(Chain, u64)> {
        let (mut over, mut is_complete) = (Vec::new(), true);
        let mut changed = self.changed.lock().unwrap_or_else(PoisonError::into_inner);
        let mut keys = self.known().watched.clone();
        keys.extend(changed.take(&cluster.view()).into_iter().flat_map(chains_of).map(key));
        for chain in keys.into_iter().map(chain_of) {
            let files = TrailFiles::new(cluster.blobs(), chain, Arc::clone(&self.writing));
            // A restore of a known account leaves its files as they are, and must not keep nodes from being replaced.
            match self.look(&files, &Ungated(&cluster.view())) {
                Ok(first) => over.extend(first.map(|first| (chain, first))),
                Err(error) => {
                    is_complete = false;
                    changed.put_back(chain.account);
                    tracing::warn!(%error, account = %chain.account, "cannot inspect audit archive files");
                }
            }
        }
        self.is_complete.store(is_complete, Ordering::Relaxed);
        over
    }

    fn look(&self, files: &TrailFiles, rows: &dyn Read) -> io::Result<Option<u64>> {
        let chain = files.chain();
        let extent = Extent::of(rows, chain).map_err(io::Error::other)?;
        let Extent { head, released } = extent;
        if released.sequence == 0 {
            self.known().watched.remove(&key(chain));
            return Ok(None);
        }
        let is_as_before = self.is_as_before(files, &extent)?;
        let missing = if is_as_before { None } else { Some(self.find(files, &extent)?) };
        let mut all = self.known();
        let known = all.watch_new(chain);
        if let Some(missing) = missing {
            known.released = released;
            known.lost.retain(|number| missing.contains(number));
            known.missing = &missing - &known.lost;
            known.nowhere.retain(|number, _| missing.contains(number));
            known.silent.retain(|number| missing.contains(number));
        }
        known.first = head.first;
        let kept = if extent.has_files() { number_of(head.first) } else { u64::MAX };
        known.missing = known.missing.split_off(&kept);
        known.lost = known.lost.split_off(&kept);
        let over = match known.over {
            Some((first, since)) if since.elapsed() >= KEPT_FOR => Some(first),
            None if head.first > known.cleared.max(1) => {
                known.over = Some((head.first, Instant::now()));
                None
            }
            Some(_) | None => None,
        };
        if known.released == released
            && known.missing.is_empty()
            && known.lost.is_empty()
            && known.over.is_none()
        {
            all.watched.remove(&key(chain));
        }
        Ok(over)
    }

    /// Whether the rows are the same as at the last check, and no lost file has come back.
    fn is_as_before(&self, files: &TrailFiles, extent: &Extent) -> io::Result<bool> {
        let newest_lost = match self.known().get(files.chain()) {
            Some(known) if known.released == extent.released => known.lost.last().copied(),
            Some(_) | None => return Ok(false),
        };
        newest_lost.map_or(Ok(true), |number| Ok(!files.is_whole(number, extent)?))
    }

    /// The blocks that are missing here, or known to be incomplete.
    fn find(&self, files: &TrailFiles, extent: &Extent) -> io::Result<BTreeSet<u64>> {
        let mut missing = files.missing(extent)?;
        let known = self.known().get(files.chain()).cloned().unwrap_or_default();
        // The names do not show whether a file is complete.
        for number in known.missing.union(&known.lost) {
            if !missing.contains(number) && !files.is_whole(*number, extent)? {
                missing.insert(*number);
            }
        }
        Ok(missing)
    }

    /// Number of files that this node lacks.
    pub(super) fn status(&self) -> TrailStatus {
        let (mut lacks, mut lost) = (0, 0);
        for (_, known) in self.known().watched() {
            lacks += known.missing.len() as u64;
            lost += known.lost.len() as u64;
        }
        TrailStatus { lacks, lost }
    }

    /// All blocks that this node lacks, lost or not, in order.
    pub(super) fn lacked(&self) -> Vec<LackedBlocks> {
        let mut ranges: Vec<LackedBlocks> = Vec::new();
        for (key, known) in self.known().watched() {
            let Chain { account, trail } = chain_of(key);
            for number in known.missing.union(&known.lost).copied() {
                match ranges.last_mut() {
                    Some(range) if range.key() == key && range.last + 1 == number => range.last = number,
                    Some(_) | None => {
                        ranges.push(LackedBlocks { account, trail, first: number, last: number });
                    }
                }
            }
        }
        ranges
    }

    /// Whether it is time to search for lost blocks again, with these members.
    pub(super) fn seeks_lost(&self, members: &[NodeId]) -> bool {
        let mut last = self.sought_lost.lock().unwrap_or_else(PoisonError::into_inner);
        let is_soon = |since: &Instant| since.elapsed() < BETWEEN_SEARCHES;
        if last.as_ref().is_some_and(|(asked, since)| asked == members && is_soon(since)) {
            return false;
        }
        *last = Some((members.to_vec(), Instant::now()));
        true
    }

    /// The trails with missing blocks, and with lost blocks if these are searched for too.
    pub(super) fn lacking(&self, with_lost: bool) -> Vec<Chain> {
        let is_lacking = |known: &Known| !known.missing.is_empty() || (with_lost && !known.lost.is_empty());
        self.known().watched().filter(|(_, known)| is_lacking(known)).map(|(key, _)| chain_of(key)).collect()
    }

    /// The newest of these blocks with a number below `before`.
    pub(super) fn next_lacking(&self, chain: Chain, with_lost: bool, before: u64) -> Option<u64> {
        let all = self.known();
        let known = all.get(chain)?;
        let lost = known.lost.range(..before).next_back().filter(|_| with_lost);
        known.missing.range(..before).next_back().max(lost).copied()
    }

    /// Notes that every other member has said that it lacks this block. Returns whether the block is lost.
    pub(super) fn nobody_has(&self, chain: Chain, number: u64) -> bool {
        let mut all = self.known();
        let known = all.watch_new(chain);
        if known.lost.contains(&number) {
            return true;
        }
        if known.nowhere.entry(number).or_insert_with(Instant::now).elapsed() < AGAIN_AFTER {
            return false;
        }
        if known.lost.is_empty() {
            tracing::warn!(account = %chain.account, "some archived audit records of this account are lost on all \
                nodes");
        }
        known.nowhere.remove(&number);
        known.missing.remove(&number);
        known.lost.insert(number);
        true
    }

    /// Whether no member had that block when all were last asked for it.
    pub(super) fn is_nowhere(&self, chain: Chain, number: u64) -> bool {
        let all = self.known();
        let known = all.get(chain);
        known.is_some_and(|known| {
            let Known { lost, nowhere, silent, .. } = known;
            lost.contains(&number) || nowhere.contains_key(&number) || silent.contains(&number)
        })
    }

    /// Notes whether only members that do not respond may have that block, while a majority responds.
    pub(super) fn is_with_silent_ones(&self, chain: Chain, number: u64, is_so: bool) {
        let mut all = self.known();
        let known = all.watch_new(chain);
        if is_so {
            known.silent.insert(number);
        } else {
            known.silent.remove(&number);
        }
    }

    /// Number of blocks, of one account or of all, that this node lacks and may get soon.
    pub(super) fn obtainable(&self, account: Option<AccountId>) -> usize {
        let all = self.known();
        let wanted = all.watched().filter(|((of, _), _)| account.is_none_or(|account| account == *of));
        wanted.map(|(_, known)| known.missing.difference(&known.silent).count()).sum()
    }

    /// The blocks of a trail that this node cannot get from any member now.
    pub(super) fn unobtainable(&self, chain: Chain) -> BTreeSet<u64> {
        self.known().get(chain).map_or_default(|known| &known.lost | &known.silent)
    }

    /// The lost blocks of a trail.
    pub(super) fn lost(&self, chain: Chain) -> BTreeSet<u64> {
        self.known().get(chain).map_or_default(|known| known.lost.clone())
    }

    /// Notes that another member has that block.
    pub(super) fn found_elsewhere(&self, chain: Chain, number: u64) {
        if let Some(known) = self.known().watch(chain) {
            known.nowhere.remove(&number);
            known.silent.remove(&number);
            if known.lost.remove(&number) {
                known.missing.insert(number);
            }
        }
    }

    /// Notes that this node has that block.
    pub(super) fn has_now(&self, chain: Chain, number: u64) {
        if let Some(known) = self.known().watch(chain) {
            known.nowhere.remove(&number);
            known.silent.remove(&number);
            known.missing.remove(&number);
            known.lost.remove(&number);
        }
    }

    /// Notes that this node lacks that block, or a part of it.
    pub(super) fn lacks(&self, chain: Chain, number: u64) {
        if let Some(known) = self.known().watch(chain)
            && !known.lost.contains(&number)
        {
            known.missing.insert(number);
        }
    }

    /// Makes the next check examine the files of a trail again, because an expected file was missing.
    pub(super) fn doubt(&self, chain: Chain) {
        if let Some(known) = self.known().watch(chain) {
            known.released = Released::default();
        }
    }

    /// Notes that no file contains records before `first` any more.
    pub(super) fn has_ended(&self, chain: Chain, first: u64) {
        if let Some(known) = self.known().watch(chain) {
            (known.over, known.cleared) = (None, first);
        }
    }

    /// The file after the one that was read last. After the last file of all, this is `None`, and then the first file again.
    pub(super) fn next_to_read(&self) -> Option<(Chain, u64)> {
        let mut last = self.read_last.lock().unwrap_or_else(PoisonError::into_inner);
        let before = *last;
        let next = |(key, known): (&Key, &Known)| {
            let behind = before.filter(|(of, _)| of == key).map_or(0, |(_, number)| number + 1);
            let number = behind.max(number_of(known.first));
            (number <= number_of(known.released.sequence)).then_some((*key, number))
        };
        let start = before.map_or((AccountId::CLUSTER, false), |(key, _)| key);
        *last = self.known().all.range(start..).find_map(next);
        let (key, number) = (*last)?;
        Some((chain_of(key), number))
    }
}

pub(super) fn key(chain: Chain) -> Key {
    (chain.account, chain.trail == Trail::Checks)
}

fn chain_of((account, is_checks): Key) -> Chain {
    Chain { account, trail: if is_checks { Trail::Checks } else { Trail::Acts } }
}

/// How long files stay after their records have expired: reads of older revisions still find them.
const KEPT_FOR: Duration = Duration::from_hours(2);
/// The time between two searches for blocks that no member had.
const BETWEEN_SEARCHES: Duration = Duration::from_hours(1);
/// The members are asked a second time after this, before a block is lost.
pub(super) const AGAIN_AFTER: Duration = Duration::from_secs(1);

#[cfg(test)]
mod tests {
    use conclave_cluster::testing::files_in_memory;
    use tokio::time::advance;

    use super::*;
    use crate::app::trails::files::mark;
    use crate::app::trails::files::tests::{CHAIN, apply, at, release, trail};
    use crate::domain::audit::block::name_of;
    use crate::domain::audit::{self, Observation, TrailCommand};
    use crate::domain::testing::MemoryRows;
    use crate::domain::{Action, Timestamp};

    const ACTS: Chain = Chain { account: CHAIN.account, trail: Trail::Acts };

    /// Adds 1,250 acts, of which the first 1,024 are in a file.
    fn add_acts(rows: &mut MemoryRows) -> TrailFiles {
        for _ in 0..5 {
            apply(rows, Timestamp(1), Action::Observe(vec![Observation::seen(ACTS.trail); 250]));
        }
        let files = TrailFiles::new(files_in_memory(), ACTS, Arc::default());
        let last = mark(&audit::get(rows, ACTS.account, ACTS.trail, 1_024).unwrap().unwrap());
        files.store(rows, &last).unwrap();
        let Released { sequence: upto, hash } = last;
        let command = TrailCommand::Release { trail: ACTS.trail, upto, hash, nodes: 0 };
        apply(rows, Timestamp(1), Action::Trail(command));
        files
    }

    #[tokio::test(start_paused = true)]
    async fn files_stay_for_a_while_after_their_records_are_over() {
        let (mut rows, trails) = (MemoryRows::default(), Trails::default());
        let files = add_acts(&mut rows);
        assert_eq!(trails.look(&files, &rows).unwrap(), None);
        let command = TrailCommand::Forget {
            trail: ACTS.trail,
            first: 1_000,
            anchor: [0; 32],
            newest_at: Timestamp(1),
        };
        let years_later = Timestamp(100_000_000_000);
        apply(&mut rows, years_later, Action::Trail(command));
        assert_eq!(trails.look(&files, &rows).unwrap(), None, "reads of earlier revisions need them");
        advance(KEPT_FOR).await;
        for _ in 0..2 {
            assert_eq!(trails.look(&files, &rows).unwrap(), Some(1_000), "until they are gone");
        }
        trails.has_ended(ACTS, 1_000);
        for _ in 0..2 {
            assert_eq!(trails.look(&files, &rows).unwrap(), None);
            advance(KEPT_FOR).await;
        }
    }

    #[test]
    fn each_file_is_read_in_its_turn() {
        let (mut rows, trails) = (trail(2_100), Trails::default());
        let checks = TrailFiles::new(files_in_memory(), CHAIN, Arc::default());
        checks.store(&rows, &at(&rows, 2_100)).unwrap();
        release(&mut rows, 2_100);
        let acts = add_acts(&mut rows);
        assert_eq!(trails.next_to_read(), None);
        for files in [&checks, &acts] {
            trails.look(files, &rows).unwrap();
        }
        for _ in 0..2 {
            for next in [Some((ACTS, 0)), Some((CHAIN, 0)), Some((CHAIN, 1)), Some((CHAIN, 2)), None] {
                assert_eq!(trails.next_to_read(), next);
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_block_is_lost_when_nobody_had_it_twice_and_is_found_where_it_comes_back() {
        let (mut rows, blobs, trails) = (trail(2_100), files_in_memory(), Trails::default());
        let files = TrailFiles::new(blobs.clone(), CHAIN, Arc::default());
        files.store(&rows, &at(&rows, 2_100)).unwrap();
        release(&mut rows, 2_100);
        let status = || {
            trails.look(&files, &rows).unwrap();
            let TrailStatus { lacks, lost } = trails.status();
            (lacks, lost)
        };
        assert_eq!(status(), (0, 0));
        let name = name_of(CHAIN.account, CHAIN.trail, 1);
        let bytes = blobs.get(&name).unwrap().unwrap();
        blobs.remove(&name).unwrap();
        trails.doubt(CHAIN);
        assert_eq!(status(), (1, 0));

        assert!(!trails.nobody_has(CHAIN, 1) && !trails.nobody_has(CHAIN, 1), "at the same moment");
        assert_eq!((status(), trails.is_nowhere(CHAIN, 1)), ((1, 0), true));
        advance(AGAIN_AFTER).await;
        assert!(trails.nobody_has(CHAIN, 1));
        assert_eq!((status(), trails.lost(CHAIN)), ((0, 1), BTreeSet::from([1])));
        assert_eq!((trails.lacking(false).len(), trails.lacking(true).len()), (0, 1));
        let Chain { account, trail } = CHAIN;
        assert_eq!(trails.lacked(), [LackedBlocks { account, trail, first: 1, last: 1 }]);

        trails.found_elsewhere(CHAIN, 1);
        assert_eq!((status(), trails.next_lacking(CHAIN, false, u64::MAX)), ((1, 0), Some(1)));
        assert!(!trails.nobody_has(CHAIN, 1), "this begins anew");
        advance(AGAIN_AFTER).await;
        assert!(trails.nobody_has(CHAIN, 1));
        blobs.put(&name, &bytes).unwrap();
        assert_eq!(trails.known().watched, [key(CHAIN)].into());
        assert_eq!(status(), (0, 0));
        assert!(trails.known().watched.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn lost_blocks_are_looked_for_again_when_members_change_and_once_an_hour() {
        let (trails, two, three) = (Trails::default(), [NodeId(2)], [NodeId(2), NodeId(3)]);
        assert!(trails.seeks_lost(&two) && !trails.seeks_lost(&two));
        assert!(trails.seeks_lost(&three) && !trails.seeks_lost(&three));
        advance(BETWEEN_SEARCHES).await;
        assert!(trails.seeks_lost(&three));
    }
}
