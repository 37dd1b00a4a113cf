//! The files of one trail on this node's disk, one for each block: see [`block`](crate::domain::audit::block).
//!
//! # Why only the newest file may end early
//! A name does not show how far its file goes. So before a newer file is written, a file that ends before its block does gets
//! another name, and is later copied as a whole. Then the names show what a node lacks, and only the newest file has to be read
//! for that. Until then, the short file is still used: no other node may have its records.
//!
//! # Why a block may lack its beginning
//! If no node has the newest file any more, new records still come, and must leave the rows. So the next file begins with them,
//! in the middle of its block. If the beginning is found later, it is put before them.

#[cfg(test)]
pub(super) mod tests;

use std::collections::BTreeSet;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use conclave_cluster::Blobs;

use crate::domain::audit::block::{Block, BlockHead, RECORDS, name_of, number_of};
use crate::domain::audit::{self, AuditHead, AuditRecord, Chain, Released, released};
use crate::domain::{Read, Rejection};

/// The files of a trail. All methods block, so a runtime worker must not call them.
#[derive(Clone, Debug)]
pub(super) struct TrailFiles {
    blobs: Blobs,
    chain: Chain,
    /// Held during a write that depends on the existing files.
    writing: Arc<Mutex<()>>,
    /// Blocks with records that have left the rows and that no node has.
    lost: BTreeSet<u64>,
}

/// The state of a trail in the rows: its first and its last record, and the last record that has left the rows.
#[derive(Clone, Copy, Debug)]
pub(super) struct Extent {
    pub(super) head: AuditHead,
    pub(super) released: Released,
}

/// The proof that a block is the right one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Proof {
    /// The block contains this record.
    Has(Released),
    /// The block ends where blocks end: see [`copies`](super::copies) for when that is enough.
    Whole,
}

/// The result of storing records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stored {
    All,
    /// Older records of this block are neither in the rows nor here.
    Lacks(u64),
}

impl Extent {
    pub(super) fn of(rows: &dyn Read, chain: Chain) -> Result<Self, Rejection> {
        let Chain { account, trail } = chain;
        Ok(Self { head: audit::head(rows, account, trail)?, released: released(rows, account, trail)? })
    }

    /// The oldest record in the rows; the number after the newest record if the rows contain none.
    pub(super) fn oldest_row(&self) -> u64 {
        self.head.first.max(self.released.sequence.saturating_add(1))
    }

    /// Whether files contain records that are kept.
    pub(super) fn has_files(&self) -> bool {
        self.released.sequence > 0 && self.head.first <= self.released.sequence
    }

    /// The first kept record of a block.
    pub(super) fn first_of(&self, number: u64) -> u64 {
        self.head.first.max(number * RECORDS + 1)
    }
}

impl Proof {
    fn fits(self, number: u64, block: &Block) -> bool {
        match self {
            Self::Has(record) => holds(block, &record),
            Self::Whole => block.last().sequence == (number + 1) * RECORDS,
        }
    }
}

impl TrailFiles {
    pub(super) const fn new(blobs: Blobs, chain: Chain, writing: Arc<Mutex<()>>) -> Self {
        Self { blobs, chain, writing, lost: BTreeSet::new() }
    }

    /// The same files, but these blocks are also written without their beginning.
    pub(super) fn without(self, lost: BTreeSet<u64>) -> Self {
        Self { lost, ..self }
    }

    pub(super) const fn chain(&self) -> Chain {
        self.chain
    }

    /// The file of a block, or its short file.
    pub(super) fn bytes(&self, number: u64) -> io::Result<Option<Vec<u8>>> {
        match self.blobs.get(&self.name(number))? {
            None => self.blobs.get(&self.short_name(number)),
            found => Ok(found),
        }
    }

    /// The file that contains this record.
    pub(super) fn bytes_with(&self, sequence: u64) -> io::Result<Option<Vec<u8>>> {
        for name in self.names_of(number_of(sequence)) {
            let found = self.blobs.get(&name)?.filter(|bytes| has_record(bytes, sequence));
            if found.is_some() {
                return Ok(found);
            }
        }
        Ok(None)
    }

    /// The heads of the files of a block: two at most, if records between them are lost.
    pub(super) fn heads(&self, number: u64) -> io::Result<Vec<BlockHead>> {
        let mut heads = Vec::new();
        for name in self.names_of(number) {
            heads.extend(self.blobs.get(&name)?.as_deref().and_then(BlockHead::read));
        }
        Ok(heads)
    }

    /// The records of a block, as far as this node has them.
    pub(super) fn read(&self, number: u64) -> io::Result<Option<Block>> {
        Ok(self.bytes(number)?.and_then(|bytes| Block::decode(self.chain, &bytes)))
    }

    /// The blocks that are missing here, according to the rows. Writes nothing, because a node must know what it lacks even if
    /// its disk is full.
    pub(super) fn missing(&self, extent: &Extent) -> io::Result<BTreeSet<u64>> {
        if !extent.has_files() {
            return Ok(BTreeSet::new());
        }
        let _writing = self.hold();
        let newest = number_of(extent.released.sequence);
        let mut here = self.numbers()?;
        if let Some(short) = self.ends_early(&here, newest)? {
            here.remove(&short);
        }
        let should = number_of(extent.head.first)..=newest;
        let mut missing: BTreeSet<u64> = should.filter(|number| !here.contains(number)).collect();
        if !self.is_whole(newest, extent)? {
            missing.insert(newest);
        }
        Ok(missing)
    }

    /// Whether this node has every kept record of a block that has left the rows, and the block leads to the next one.
    pub(super) fn is_whole(&self, number: u64, extent: &Extent) -> io::Result<bool> {
        let Some(block) = self.block(&self.name(number))? else { return Ok(false) };
        let proof = self.proof_of(number, extent.released)?.unwrap_or(Proof::Whole);
        Ok(block.first().sequence <= extent.first_of(number) && proof.fits(number, &block))
    }

    /// Writes the records up to `upto` that are still in the rows, after those that are in files already. They are durable when
    /// this returns.
    pub(super) fn store(&self, rows: &dyn Read, upto: &Released) -> io::Result<Stored> {
        let _writing = self.hold();
        let Chain { account, trail } = self.chain;
        let extent = Extent::of(rows, self.chain).map_err(io::Error::other)?;
        let (mut next, last) = (extent.oldest_row(), number_of(upto.sequence));
        // The request is repeated, or all of this has left the rows in the meantime.
        if (next > upto.sequence || number_of(next) == last)
            && let Some(held) = self.holding(last, upto)?
        {
            // The node may have been stopped before this file was durable.
            self.put(last, &held, Blobs::put_to_free_space)?;
            return Ok(Stored::All);
        }
        if next > upto.sequence {
            return Ok(Stored::Lacks(last));
        }
        let row = audit::get(rows, account, trail, upto.sequence).map_err(io::Error::other)?;
        if row.as_ref().map(mark) != Some(*upto) {
            return Err(io::Error::other("a stored record differs from the leader's"));
        }
        self.set_short_aside(number_of(next))?;
        while next <= upto.sequence {
            let number = number_of(next);
            let end = upto.sequence.min((number + 1) * RECORDS);
            let count = usize::try_from(end + 1 - next).map_err(io::Error::other)?;
            let records = audit::list(rows, account, trail, next - 1, count).map_err(io::Error::other)?;
            if records.last().is_none_or(|last| last.sequence != end) {
                return Err(io::Error::other("a stored record is missing"));
            }
            // These rows may be older than those from which the file was written.
            let block = self.joined(number, Block { records })?;
            if block.first().sequence > extent.first_of(number) && !self.lost.contains(&number) {
                return Ok(Stored::Lacks(number));
            }
            let bytes = block.encode();
            // The records will soon leave the rows, and then no node could repair the file.
            if Block::decode(self.chain, &bytes).as_ref() != Some(&block) {
                return Err(io::Error::other("these records could not be read back"));
            }
            self.put(number, &bytes, Blobs::put_to_free_space)?;
            next = end + 1;
        }
        Ok(Stored::All)
    }

    /// The proof that a block must contain: the last record that has left the rows or, if this node has the next block, the
    /// record before that block. `None` if the next block has to come first.
    pub(super) fn proof_of(&self, number: u64, released: Released) -> io::Result<Option<Proof>> {
        if number == number_of(released.sequence) {
            return Ok(Some(Proof::Has(released)));
        }
        let newer = self.heads(number + 1)?;
        let last = (number + 1) * RECORDS;
        let next = newer.iter().find(|head| head.first == last + 1);
        let proof = next.map(|next| Proof::Has(Released { sequence: last, hash: next.before }));
        // A next block that has lost its beginning proves nothing.
        Ok(proof.or((!newer.is_empty()).then_some(Proof::Whole)))
    }

    /// Stores a block from another node, if it is the right one. Returns the first record of the block that is here then.
    pub(super) fn take(&self, number: u64, bytes: &[u8], proof: Proof) -> io::Result<Option<u64>> {
        let sent = Block::decode(self.chain, bytes).filter(|block| proof.fits(number, block));
        let Some(sent) = sent else { return Ok(None) };
        let _writing = self.hold();
        // If the next block is here, this is not the newest one, and there is no need to list very many files.
        if self.blobs.get(&self.name(number + 1))?.is_none() {
            self.set_short_aside(number)?;
        }
        let count = sent.records.len();
        // The block may have been stored from the rows in the meantime, and go further.
        let block = self.joined(number, sent)?;
        if block.records.len() == count {
            self.put(number, bytes, Blobs::put)?;
        } else {
            self.put(number, &block.encode(), Blobs::put)?;
        }
        Ok(Some(block.first().sequence))
    }

    /// Removes the records before `first`.
    pub(super) fn forget(&self, first: u64) -> io::Result<()> {
        let kept = number_of(first);
        // There may be thousands of files, so this runs without the lock, and writers do not wait. Files that are written
        // meanwhile are removed after that.
        self.remove_before(kept)?;
        let _writing = self.hold();
        self.remove_before(kept)?;
        for name in self.names_of(kept) {
            let block = self.block(&name)?.filter(|block| block.first().sequence < first);
            let Some(mut block) = block else { continue };
            block.records.retain(|record| record.sequence >= first);
            if block.records.is_empty() {
                self.blobs.remove(&name)?;
            } else {
                self.blobs.put_to_free_space(&name, &block.encode())?;
            }
        }
        Ok(())
    }

    /// Removes the files of all blocks before that one.
    fn remove_before(&self, number: u64) -> io::Result<()> {
        let end = self.name(number);
        // The names are in the order of their blocks, including those of short and damaged files.
        self.names()?.iter().take_while(|name| **name < end).try_for_each(|name| self.blobs.remove(name))
    }

    /// The newest existing block, if its file ends early and the blocks from `next` on follow.
    fn ends_early(&self, here: &BTreeSet<u64>, next: u64) -> io::Result<Option<u64>> {
        let Some(newest) = here.last().copied().filter(|newest| *newest < next) else { return Ok(None) };
        // This runs for each file that is written, so it reads only the head.
        let head = self.bytes(newest)?.as_deref().and_then(BlockHead::read);
        let is_short = head.is_none_or(|head| !head.last.is_multiple_of(RECORDS));
        Ok(is_short.then_some(newest))
    }

    /// Gives the newest file another name if it ends before its block does: blocks from `next` on are written now.
    fn set_short_aside(&self, next: u64) -> io::Result<()> {
        let Some(newest) = self.ends_early(&self.numbers()?, next)? else { return Ok(()) };
        // An older part of the block may already have that name.
        if self.blobs.get(&self.short_name(newest))?.is_none()
            && let Some(short) = self.blobs.get(&self.name(newest))?
        {
            self.blobs.put_to_free_space(&self.short_name(newest), &short)?;
        }
        self.blobs.remove(&self.name(newest))
    }

    /// The numbers of the existing blocks.
    pub(super) fn numbers(&self) -> io::Result<BTreeSet<u64>> {
        let number = |name: &String| u64::from_str_radix(name.rsplit_once('/')?.1, 16).ok();
        Ok(self.names()?.iter().filter_map(number).collect())
    }

    fn names(&self) -> io::Result<Vec<String>> {
        let first = self.name(0);
        self.blobs.names(first.rsplit_once('/').map_or("", |(folder, _)| folder))
    }

    /// The block, with the records that this node has before its first one and after its last one.
    fn joined(&self, number: u64, mut block: Block) -> io::Result<Block> {
        for name in self.names_of(number) {
            let Some(own) = self.block(&name)? else { continue };
            let before = before(block.first());
            if holds(&own, &before) {
                let older = own.records.iter().filter(|record| record.sequence <= before.sequence).cloned();
                block.records = older.chain(std::mem::take(&mut block.records)).collect();
            }
            let last = mark(block.last());
            if holds(&own, &last) {
                let newer = own.records.into_iter().filter(|record| record.sequence > last.sequence);
                block.records.extend(newer);
            }
        }
        Ok(block)
    }

    /// The file of a block, if it contains that record. It may go further.
    fn holding(&self, number: u64, record: &Released) -> io::Result<Option<Vec<u8>>> {
        let has =
            |bytes: &Vec<u8>| Block::decode(self.chain, bytes).is_some_and(|block| holds(&block, record));
        Ok(self.blobs.get(&self.name(number))?.filter(has))
    }

    /// Writes the file of a block. An existing part that begins earlier stays under the short name: if records between the two
    /// are lost, no other node may have the older ones.
    fn put(
        &self,
        number: u64,
        bytes: &[u8],
        write: fn(&Blobs, &str, &[u8]) -> io::Result<()>,
    ) -> io::Result<()> {
        let [name, short] = self.names_of(number);
        let first = |bytes: &[u8]| BlockHead::read(bytes).map(|head| head.first);
        let is_older = |own: &Vec<u8>| first(own).is_some_and(|own| Some(own) < first(bytes));
        if let Some(own) = self.blobs.get(&name)?.filter(is_older) {
            write(&self.blobs, &short, &own)?;
        }
        write(&self.blobs, &name, bytes)?;
        if self.blobs.get(&short)?.is_some_and(|own| is_older(&own)) {
            return Ok(());
        }
        self.blobs.remove(&short)
    }

    fn block(&self, name: &str) -> io::Result<Option<Block>> {
        Ok(self.blobs.get(name)?.and_then(|bytes| Block::decode(self.chain, &bytes)))
    }

    fn names_of(&self, number: u64) -> [String; 2] {
        [self.name(number), self.short_name(number)]
    }

    fn name(&self, number: u64) -> String {
        name_of(self.chain.account, self.chain.trail, number)
    }

    /// The name of a file that ends before its block does, and is not the newest. It is not a number.
    fn short_name(&self, number: u64) -> String {
        format!("{}short", self.name(number))
    }

    fn hold(&self) -> MutexGuard<'_, ()> {
        self.writing.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Number and hash of a record, which prove all records before it.
pub(super) fn mark(record: &AuditRecord) -> Released {
    Released { sequence: record.sequence, hash: record.hash }
}

/// Number and hash of the previous record, according to this one.
fn before(record: &AuditRecord) -> Released {
    Released { sequence: record.sequence.saturating_sub(1), hash: record.previous }
}

/// Whether the file of a block contains this record, according to its head.
pub(super) fn has_record(bytes: &[u8], sequence: u64) -> bool {
    BlockHead::read(bytes).is_some_and(|head| (head.first..=head.last).contains(&sequence))
}

fn holds(block: &Block, record: &Released) -> bool {
    block.records.iter().any(|own| mark(own) == *record)
}
