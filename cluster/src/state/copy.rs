//! The state database in sled: how it stores records, and when they count as durable.
//!
//! ```text
//! 0                           -> length u32, beginning of the sealed meta
//! 2, one of these names, u32  -> the piece of that number, from 1
//! 3, ...                      -> length u32, beginning of sealed records: see `packs`
//! 4                           -> the revisions up to which requests are forgotten, u64 for each space of them
//! ```
//! A database of an earlier release has a key for each row: a 1 and a name of 32 bytes. If it has no 4, all its other
//! records are stored like that too. It is read once, and replaced by a new one.
//!
//! # Why
//!
//! - sled 0.34 puts values longer than a few kB into files that it never syncs, so long values are split.
//! - Its `flush` orders writes to the file and does not sync it. So each batch ends in a sync by a file descriptor of
//!   our own, before the next batch begins.
//! - Keys hold e-mail addresses and names, so they are sealed like values. Data that was sealed under one name does not
//!   open under another.
//! - sled leaves replaced data to a garbage collector that runs once in 128 operations and frees at most 512 objects. A
//!   batch is one operation and replaces thousands: 15 kB stayed in memory for each command, until the process ended.
//!   So this module runs the collector after each batch.
//! - sled does not notice damage, and panics on some: the caller checks everything read against the digest, and every
//!   call runs where a panic is caught.

use std::fs::File;
use std::io;
use std::iter::from_fn;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use sled::{Batch, Db, IVec};

use crate::machine::Machine;
use crate::seal::DataKey;

use super::fault::Damage;
use super::image::{Limits, State};
use super::leaf::Leaf;
use super::loader::Loader;
use super::merge::{Run, drop_deletions, merge_runs, sort_pairs};
use super::meta::Meta;
use super::packs::{self, Packer, encoded, unpack};
use super::pair::check;
use super::parallel::{count_threads, map_parts};
use super::record::{Record, Space, length};

/// An open state database. All calls block.
pub(super) struct SledCopy {
    db: Db,
    // A file descriptor of our own for sled's data file.
    file: File,
    key: DataKey,
    // The state that it holds.
    written: State,
    // Number of rows in packs, current and outdated ones.
    packed_rows: usize,
    meta_bytes: usize,
    is_current: bool,
}

impl SledCopy {
    pub(super) fn open(path: &Path, cache_bytes: u64, key: DataKey) -> io::Result<Self> {
        // No background flushes: a sync belongs to a batch, and one that fails must be seen.
        let config = sled::Config::new().path(path).cache_capacity(cache_bytes).flush_every_ms(None);
        let db = config.open()?;
        let file = File::options().read(true).write(true).open(path.join("db"))?;
        let written = State::default();
        Ok(Self { db, file, key, written, packed_rows: 0, meta_bytes: 0, is_current: true })
    }

    /// Writes a whole state into an empty database. Not durable before [`SledCopy::sync_all`].
    pub(super) fn fill(&mut self, state: &State) -> io::Result<()> {
        const RECORDS_PER_BATCH: usize = 20_000;
        let (mut batch, mut packer) = (Batch::default(), Packer::new(state.revision()));
        for (number, record) in state.records().enumerate() {
            packer.add(&record)?;
            if number % RECORDS_PER_BATCH == RECORDS_PER_BATCH - 1 {
                self.put_packs(&mut batch, &mut packer)?;
                self.db.apply_batch(std::mem::take(&mut batch))?;
                free_replaced();
            }
        }
        self.packed_rows = state.rows.len();
        self.finish(batch, packer, state)
    }

    /// Writes the changes since the last state that was written, all or nothing, and returns once they are durable.
    pub(super) fn write(&mut self, state: &State) -> io::Result<()> {
        let (mut batch, mut packer) = (Batch::default(), Packer::new(state.revision()));
        // At the same revision no record has changed, and its packs exist already.
        if state.revision() > self.written.revision() {
            let mut records = 0;
            for record in state.records_since(&self.written) {
                records += 1;
                self.packed_rows += usize::from(record.space == Space::Rows);
                packer.add(&record)?;
            }
            self.sweep(&mut batch, &mut packer, state, MOVES_PER_RECORD * records)?;
            self.remove_packs(&mut batch, Space::History, state.meta().oldest)?;
            for (space, forgotten) in state.forgotten_requests() {
                self.remove_packs(&mut batch, space, forgotten)?;
            }
        }
        self.finish(batch, packer, state)?;
        self.file.sync_data()
    }

    /// Syncs all files of a new database.
    pub(super) fn sync_all(&self, path: &Path) -> io::Result<()> {
        self.file.sync_all()?;
        File::open(path.join("conf"))?.sync_all()?;
        File::open(path)?.sync_all()
    }

    /// Reads and checks the whole state.
    pub(super) fn read(&mut self, machine: &dyn Machine, limits: Limits) -> Result<State, Damage> {
        let sled = |error: sled::Error| Damage::new(error.to_string());
        let meta =
            self.db.get([META]).map_err(sled)?.ok_or_else(|| Damage::new("its metadata is missing"))?;
        let meta = self.join(&[META], &meta)?;
        self.meta_bytes = meta.len();
        let meta = self.key.open(&[META], &meta).map_err(io::Error::from)?;
        let meta = Meta::decode(&meta).ok_or_else(|| Damage::new("meta"))?;
        let marks = self.db.get([FORGOTTEN]).map_err(sled)?;
        let (marks, _) = marks.as_deref().unwrap_or_default().as_chunks::<8>();
        let mut marks = marks.iter().map(|mark| u64::from_le_bytes(*mark));
        let (forgotten, forgotten_early) = (marks.next(), marks.next());
        self.is_current = forgotten.is_some();
        let mut loader = Loader::new(machine, limits);
        let mut take =
            |record: Record| loader.add(record).ok_or_else(|| Damage::new("a record is malformed"));

        for one in self.db.range([ROW_OF_BEFORE]..[PIECE]) {
            let (name, head) = one.map_err(sled)?;
            take(Record::decode(&self.open_one(&name, &head)?).ok_or_else(|| Damage::new("record"))?)?;
            self.is_current = false;
        }
        for (space, forgotten) in [
            (Space::History, Some(meta.oldest)),
            (Space::Requests, forgotten),
            (Space::BriefRequests, forgotten_early),
        ] {
            for pack in self.read_packs(space) {
                let (name, head) = pack?;
                let pack = self.open_one(&name, &head)?;
                let records = unpack(&pack).ok_or_else(|| Damage::new("pack"))?;
                records
                    .into_iter()
                    .filter(|record| record.came_with() > forgotten)
                    .try_for_each(&mut take)?;
            }
        }
        loader.pack_history();

        let (rows, packed_rows) = self.read_rows()?;
        self.packed_rows = packed_rows;
        loader.set_rows(rows);
        let state = loader.finish(meta).ok_or_else(|| Damage::new("digest"))?;
        self.written = state.clone();
        Ok(state)
    }

    /// The current rows, and the number of records in their packs.
    ///
    /// More than half of the records may be outdated. So the packs are read in rounds, each of a share of the rows so far,
    /// and merged into these before the next round.
    fn read_rows(&self) -> Result<(Vec<Leaf>, usize), Damage> {
        let mut packs = self.read_packs(Space::Rows).rev().fuse();
        let mut rows = Vec::new();
        let mut packed_rows = 0;
        loop {
            let bytes: usize = rows.iter().map(Leaf::bytes).sum();
            let most_packs = (bytes / ROUND_SHARE / PIECE_BYTES).max(PACKS_IN_FIRST_ROUND);
            let runs = self.read_runs(packs.by_ref().take(most_packs))?;
            if runs.is_empty() {
                return Ok((drop_deletions(rows), packed_rows));
            }

            packed_rows += runs.iter().map(|run| run.records).sum::<usize>();
            rows = merge_runs(rows, runs.into_iter().map(|run| run.pairs).collect());
        }
    }

    /// Sorts packs into runs, both the newest first. One thread at a time reads from sled, while the others decrypt and sort.
    fn read_runs(
        &self,
        mut packs: impl Iterator<Item = Result<SealedPack, Damage>> + Send,
    ) -> Result<Vec<NumberedRun>, Damage> {
        let batches = from_fn(|| {
            let batch: Result<Vec<_>, _> = packs.by_ref().take(PACKS_IN_RUN).collect();
            // Also frees the data that reading has pushed out of sled's cache.
            free_replaced();
            batch.map(|batch| Some(batch).filter(|batch| !batch.is_empty())).transpose()
        });
        let batches = Mutex::new(batches.enumerate());
        let next_batch = || batches.lock().unwrap_or_else(PoisonError::into_inner).next();
        let work = |_| -> Result<Vec<NumberedRun>, Damage> {
            from_fn(&next_batch).map(|(number, batch)| self.open_run(number, batch?)).collect()
        };

        let mut runs = Vec::new();
        for of_thread in map_parts((0..count_threads()).collect::<Vec<usize>>(), work) {
            runs.append(&mut of_thread?);
        }
        runs.sort_unstable_by_key(|run| run.number);
        Ok(runs)
    }

    fn open_run(&self, number: usize, batch: Vec<SealedPack>) -> Result<NumberedRun, Damage> {
        let packs = batch.into_iter().rev().map(|(name, head)| self.open_one(&name, &head));
        let packs = packs.collect::<Result<Vec<_>, _>>()?;
        let pairs = packs.iter().flat_map(|pack| encoded(pack)).map(|record| pair_of_row(record?));
        let pairs = pairs.collect::<Option<Vec<_>>>().ok_or_else(|| Damage::new("pack"))?;
        Ok(NumberedRun { number, records: pairs.len(), pairs: sort_pairs(pairs) })
    }

    /// The packs of a space, the oldest first.
    fn read_packs(&self, space: Space) -> impl DoubleEndedIterator<Item = Result<SealedPack, Damage>> + Send {
        let count_access = |pack: sled::Result<SealedPack>| -> sled::Result<SealedPack> {
            let (name, head) = pack?;
            // sled evicts pages only after 64 accesses to one of the 256 shards of its cache, and a scan accesses each page
            // once. Without a lookup for each pack, up to 16,384 pages of 24 kB would stay in memory.
            self.db.contains_key(&name)?;
            Ok((name, head))
        };
        let packs = self.db.range(packs::of(space)).map(count_access);
        packs.map(|pack| pack.map_err(|error| Damage::new(error.to_string())))
    }

    /// Whether the database has the format that this release writes.
    pub(super) fn is_current(&self) -> bool {
        self.is_current
    }

    /// Whether sled's file consists mostly of space that old rows have left. The file hardly gets shorter, and is read
    /// at each start. False when the disk has no room for a second one.
    pub(super) fn is_mostly_waste(&self, free_bytes: u64) -> io::Result<bool> {
        Ok(is_waste(self.file.metadata()?.len(), self.written.bytes(), free_bytes))
    }

    /// Puts the pieces of a value together.
    fn join(&self, name: &[u8], head: &[u8]) -> Result<Vec<u8>, Damage> {
        let (length, start) = head.split_first_chunk::<4>().ok_or_else(|| Damage::new("value"))?;
        let length = u32::from_le_bytes(*length) as usize;
        let mut value = start.to_vec();
        let mut number = 1;
        while value.len() < length {
            let piece =
                self.db.get(piece_key(name, number)).map_err(|error| Damage::new(error.to_string()))?;
            let piece = piece.filter(|it| !it.is_empty()).ok_or_else(|| Damage::new("a piece is missing"))?;
            value.extend_from_slice(&piece);
            number += 1;
        }
        if value.len() == length { Ok(value) } else { Err(Damage::new("length of a value")) }
    }

    /// Closes the database, and returns once it can be opened again: sled releases its lock some time after it was
    /// dropped, on a thread of its own.
    pub(super) fn close(self) -> io::Result<()> {
        let Self { db, file, .. } = self;
        drop(db);
        file.lock()?;
        file.unlock()
    }

    /// Writes the rest of a state: the remaining packs, and the meta.
    fn finish(&mut self, mut batch: Batch, mut packer: Packer, state: &State) -> io::Result<()> {
        self.put_packs(&mut batch, &mut packer)?;
        self.put_meta(&mut batch, state.meta(), state.forgotten_requests())?;
        self.db.apply_batch(batch)?;
        self.db.flush()?;
        free_replaced();
        self.written = state.clone();
        Ok(())
    }

    fn put_meta(&mut self, batch: &mut Batch, meta: &Meta, forgotten: [(Space, u64); 2]) -> io::Result<()> {
        let meta = meta.encode().ok_or_else(|| io::Error::other("meta cannot be encoded"))?;
        let sealed = self.key.seal(&[META], &meta)?;
        let was_bytes = std::mem::replace(&mut self.meta_bytes, sealed.len());
        let marks = forgotten.map(|(_, revision)| revision.to_le_bytes());
        batch.insert(&[FORGOTTEN], marks.as_flattened());
        put(batch, &[META], Some(&sealed), was_bytes)
    }

    fn put_packs(&self, batch: &mut Batch, packer: &mut Packer) -> io::Result<()> {
        for pack in packer.take() {
            let name = pack.name();
            put(batch, &name, Some(&self.key.seal(&name, &pack.content)?), 0)?;
        }
        Ok(())
    }

    /// Removes the packs of a space whose records all belong to revisions up to `forgotten`.
    fn remove_packs(&self, batch: &mut Batch, space: Space, forgotten: u64) -> io::Result<()> {
        for pack in self.db.range(packs::of(space).start..packs::behind(space, forgotten)) {
            let (name, head) = pack?;
            remove(batch, &name, &head)?;
        }
        Ok(())
    }

    /// Removes the oldest packs of rows while more than half of all rows in packs are outdated. Their current rows are
    /// packed again: at most `most_moves` rows and one pack more in a batch, so that no batch takes long. Damage that
    /// is found here stops the node like a failed write, and its next start makes a new database.
    fn sweep(
        &mut self,
        batch: &mut Batch,
        packer: &mut Packer,
        state: &State,
        most_moves: usize,
    ) -> io::Result<()> {
        let mut moves = 0;
        for pack in self.db.range(packs::of(Space::Rows)) {
            if self.packed_rows <= 2 * state.rows.len() + SPARE_ROWS || moves >= most_moves {
                break;
            }
            let (name, head) = pack?;
            let records = self.open_pack(&name, &head).map_err(io::Error::other)?;
            self.packed_rows -= records.len();
            for record in records {
                // The record of a deleted row is needed only as long as an older pack may hold the row.
                if state.rows.get(record.key()).is_some_and(|row| row.bytes() == record.pair.bytes()) {
                    packer.add(&record)?;
                    self.packed_rows += 1;
                    moves += 1;
                }
            }
            remove(batch, &name, &head)?;
        }
        Ok(())
    }

    fn open_pack(&self, name: &[u8], head: &[u8]) -> Result<Vec<Record>, Damage> {
        unpack(&self.open_one(name, head)?).ok_or_else(|| Damage::new("pack"))
    }

    fn open_one(&self, name: &[u8], head: &[u8]) -> Result<Vec<u8>, Damage> {
        Ok(self.key.open(name, &self.join(name, head)?).map_err(io::Error::from)?)
    }
}

/// The name of a pack, and the beginning of its value.
type SealedPack = (IVec, IVec);

/// The records of consecutive packs of rows.
struct NumberedRun {
    number: usize,
    /// How many records the packs had, with the outdated ones.
    records: usize,
    pairs: Run,
}

/// The pair in the encoded record of a row: its key and value, or its key alone if it was deleted.
fn pair_of_row(record: &[u8]) -> Option<&[u8]> {
    let (space, pair) = record.split_first()?;
    (*space == Space::Rows.number() && check(pair).is_some()).then_some(pair)
}

/// A round reads this fraction of the rows so far, which bounds the memory of outdated records. Each round may copy all
/// rows, so that smaller rounds take longer.
const ROUND_SHARE: usize = 5;
const PACKS_IN_FIRST_ROUND: usize = 8 * PACKS_IN_RUN;
/// One in tests, whose databases are small, so that the records of one row go to several runs.
const PACKS_IN_RUN: usize = if cfg!(test) { 1 } else { 512 };

#[cfg(test)]
impl SledCopy {
    /// How many packs a space has.
    pub(super) fn packs(&self, space: Space) -> usize {
        self.db.range(packs::of(space)).count()
    }

    /// How many pieces belong to a value that does not exist.
    pub(super) fn orphans(&self) -> usize {
        let pieces = self.db.range([PIECE]..[PIECE + 1]).keys().map(Result::unwrap);
        pieces.filter(|piece| !self.db.contains_key(&piece[1..piece.len() - 4]).unwrap()).count()
    }

    pub(super) fn packed_rows(&self) -> usize {
        self.packed_rows
    }

    pub(super) fn longest_value(&self) -> usize {
        self.db.iter().values().map(|value| value.unwrap().len()).max().unwrap()
    }
}

/// Frees the data that sled has replaced so far. Data that another thread may still use is freed the next time.
fn free_replaced() {
    // Each round frees some hundred objects.
    const MAX_ROUNDS: usize = 4_096;
    // Objects are freed in the order of replacement, so this one is the last.
    let is_last_gone = Arc::new(AtomicBool::new(false));
    let last = Arc::clone(&is_last_gone);
    crossbeam_epoch::pin().defer(move || last.store(true, Ordering::Relaxed));
    for _ in 0..MAX_ROUNDS {
        crossbeam_epoch::pin().flush();
        if is_last_gone.load(Ordering::Relaxed) {
            return;
        }
    }
}

/// Adds a value to the batch, in pieces, or the deletion of the value under `name`.
fn put(batch: &mut Batch, name: &[u8], now: Option<&[u8]>, was_bytes: usize) -> io::Result<()> {
    let mut pieces_now = 0;
    if let Some(stored) = now {
        let (start, rest) = stored.split_at(stored.len().min(PIECE_BYTES));
        batch.insert(name, [&length(stored.len())?[..], start].concat());
        for piece in rest.chunks(PIECE_BYTES) {
            pieces_now += 1;
            batch.insert(piece_key(name, pieces_now), piece);
        }
    } else {
        batch.remove(name);
    }
    for number in pieces_now + 1..=pieces(was_bytes) {
        batch.remove(piece_key(name, number));
    }
    Ok(())
}

/// Removes the value under `name`, which begins with `head`.
fn remove(batch: &mut Batch, name: &[u8], head: &[u8]) -> io::Result<()> {
    put(batch, name, None, head.first_chunk().map_or(0, |length| u32::from_le_bytes(*length) as usize))
}

fn piece_key(name: &[u8], number: u32) -> Vec<u8> {
    [&[PIECE][..], name, &number.to_be_bytes()].concat()
}

/// How many pieces a value of this length has beside its beginning.
fn pieces(bytes: usize) -> u32 {
    u32::try_from(bytes.div_ceil(PIECE_BYTES).saturating_sub(1)).unwrap_or(u32::MAX)
}

fn is_waste(length: u64, state_bytes: u64, free_bytes: u64) -> bool {
    // Replacing a large database delays a start by minutes.
    let most_waste = if state_bytes > LARGE_BYTES { 2 * MAX_WASTE } else { MAX_WASTE };
    length > most_waste * state_bytes + SMALL_BYTES && free_bytes > length
}

const META: u8 = 0;
const ROW_OF_BEFORE: u8 = 1;
const PIECE: u8 = 2;
// `packs` uses 3.
const FORGOTTEN: u8 = 4;
/// This many outdated rows are always tolerated in packs.
pub(super) const SPARE_ROWS: usize = 1_000;
/// At most this many rows are packed again for each new record. With one, packs would hold three times the current rows
/// in the worst case; with two, they hold two and a half times.
const MOVES_PER_RECORD: usize = 2;
/// A file that is this many times as long as its content is replaced.
const MAX_WASTE: u64 = 4;
const LARGE_BYTES: u64 = 256 << 20;
/// Shorter files are not replaced.
const SMALL_BYTES: u64 = 16 << 20;
/// A beginning, with its length in front, stays under 2 KiB.
pub(super) const PIECE_BYTES: usize = 2_000;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_file_with_little_in_it_is_made_anew_where_there_is_room() {
        const MIB: u64 = 1 << 20;
        for (length, read, free, expected) in [
            (700, 20, 9_000, true),
            (700, 100, 9_000, true),
            (700, 200, 9_000, false),
            (7_000, 1_000, 9_000, false),
            (700, 20, 600, false),
            (15, 0, 9_000, false),
            (60, 0, 9_000, true),
        ] {
            assert_eq!(is_waste(length * MIB, read * MIB, free * MIB), expected, "{length}, {read}, {free}");
        }
    }
}
