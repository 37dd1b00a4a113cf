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
use std::panic::resume_unwind;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver};
use std::thread::{self, ScopedJoinHandle};

use sled::{Batch, Db, IVec};

use crate::machine::Machine;
use crate::seal::DataKey;

use super::fault::Damage;
use super::image::{Limits, Loader, State};
use super::meta::Meta;
use super::packs::{self, Packer, encoded, unpack};
use super::pair::{check, split};
use super::record::{Record, Space, hash, length};
use super::row::RowRef;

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
            for pack in self.db.range(packs::of(space)) {
                let (name, head) = pack.map_err(sled)?;
                let pack = self.open_one(&name, &head)?;
                let records = unpack(&pack).ok_or_else(|| Damage::new("pack"))?;
                records
                    .into_iter()
                    .filter(|record| record.came_with() > forgotten)
                    .try_for_each(&mut take)?;
            }
        }
        let packs = self.open_rows()?;
        let records = row_records(&packs)?;
        self.packed_rows = records.len();
        // The last record of each row counts.
        let last = records.chunk_by(|a, b| a.key() == b.key()).filter_map(<[RowRecord<'_>]>::last);
        loader.set_rows(last.filter_map(|record| Some((RowRef::of_pair(record.pair)?, record.hash))));
        let state = loader.finish(meta).ok_or_else(|| Damage::new("digest"))?;
        self.written = state.clone();
        Ok(state)
    }

    /// The content of the packs of rows, in their order, many packs in one buffer.
    ///
    /// With a million users, a start spends most of its time on opening them, so several threads do it.
    fn open_rows(&self) -> Result<Vec<Vec<u8>>, Damage> {
        let mut opened = thread::scope(|scope| {
            let start = |_| {
                let (batches, taken) = mpsc::sync_channel::<(usize, Vec<(IVec, IVec)>)>(BATCHES_WAITING);
                (batches, scope.spawn(move || self.open_batches(taken)))
            };
            let (batches, readers): (Vec<_>, Vec<_>) = (0..readers()).map(start).unzip();
            let mut packs = self.db.range(packs::of(Space::Rows));
            for (number, to) in batches.iter().cycle().enumerate() {
                let batch = packs.by_ref().take(PACKS_IN_BATCH).collect::<Result<Vec<_>, _>>();
                let batch = batch.map_err(|error| Damage::new(error.to_string()))?;
                // Also frees the data that reading has pushed out of sled's cache.
                free_replaced();
                // Sending fails when the reader has stopped at damaged data.
                if batch.is_empty() || to.send((number, batch)).is_err() {
                    break;
                }
            }
            drop(batches);
            let mut opened = Vec::new();
            for reader in readers {
                opened.append(&mut joined(reader)?);
            }
            Ok::<_, Damage>(opened)
        })?;
        opened.sort_unstable_by_key(|(number, _)| *number);
        Ok(opened.into_iter().map(|(_, packs)| packs).collect())
    }

    fn open_batches(
        &self,
        batches: Receiver<(usize, Vec<(IVec, IVec)>)>,
    ) -> Result<Vec<(usize, Vec<u8>)>, Damage> {
        let open = |(number, batch): (usize, Vec<(IVec, IVec)>)| {
            let mut packs = Vec::with_capacity(batch.len() * PIECE_BYTES);
            for (name, head) in batch {
                packs.append(&mut self.open_one(&name, &head)?);
            }
            Ok((number, packs))
        };
        batches.into_iter().map(open).collect()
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

/// The record of a row in a pack: its value, or that it was deleted.
struct RowRecord<'p> {
    /// The row's pair; for a deleted row, its key without a value.
    pair: &'p [u8],
    /// The hash of the record, for the digest.
    hash: u128,
}

impl<'p> RowRecord<'p> {
    fn of(record: &'p [u8]) -> Option<Self> {
        let (space, pair) = record.split_first()?;
        let (key, value) = check(pair)?;
        Some(Self { pair, hash: hash(Space::from_number(*space)?, key, value) })
    }

    fn key(&self) -> &'p [u8] {
        split(self.pair).0
    }
}

/// The records of rows in packs, by key. Those of one key stay in the order in which they were written.
fn row_records(packs: &[Vec<u8>]) -> Result<Vec<RowRecord<'_>>, Damage> {
    let mut records = thread::scope(|scope| {
        let parts = packs.chunks(packs.len().div_ceil(readers()).max(1));
        let parts: Vec<_> = parts.map(|packs| scope.spawn(move || records_in(packs))).collect();
        let mut records = Vec::new();
        for part in parts {
            records.append(&mut joined(part)?);
        }
        Ok::<_, Damage>(records)
    })?;
    // Each part is in order already.
    records.sort_by_key(RowRecord::key);
    Ok(records)
}

fn records_in(packs: &[Vec<u8>]) -> Result<Vec<RowRecord<'_>>, Damage> {
    let records = packs.iter().flat_map(|packs| encoded(packs));
    let records = records.map(|record| RowRecord::of(record?)).collect::<Option<Vec<_>>>();
    let mut records = records.ok_or_else(|| Damage::new("pack"))?;
    records.sort_by_key(RowRecord::key);
    Ok(records)
}

fn readers() -> usize {
    thread::available_parallelism().map_or(1, usize::from).min(MAX_READERS)
}

fn joined<T>(thread: ScopedJoinHandle<'_, T>) -> T {
    thread.join().unwrap_or_else(|panic| resume_unwind(panic))
}

/// More threads would only wait for the one that reads the file.
const MAX_READERS: usize = 4;
/// One in tests, whose databases are small, so that the records of one row go to several readers.
const PACKS_IN_BATCH: usize = if cfg!(test) { 1 } else { 256 };
/// The number of batches that may wait for each reader.
const BATCHES_WAITING: usize = 4;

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
