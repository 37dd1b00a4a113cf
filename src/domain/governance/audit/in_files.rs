//! For tests: files of blocks in memory, and trails that are partly stored in them.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use super::block::{BlockHead, Unpacked, name_of, number_of};
use super::released::MAX_RELEASED;
use super::search::{InRows, NotHere, Records, Wanted};
use super::{AuditRecord, Block, Chain, TrailCommand, get, list, released};
use crate::level::HISTORY;
use crate::rows::tables;
use crate::testing::MemoryRows;
use crate::{AccountId, Action, Actor, Command, Origin, Read, Timestamp, node};

/// The files of a node, by name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Files(BTreeMap<String, Vec<u8>>);

/// A trail whose oldest records are in files.
pub(crate) struct InBoth<'r> {
    rows: InRows<'r>,
    files: &'r Files,
    /// The blocks that had to be read whole, by number.
    pub(crate) read: BTreeMap<u64, Unpacked>,
}

/// A trail command from the leader.
pub(crate) fn command(account: AccountId, trail_command: TrailCommand) -> Command {
    let (by, origin, action) = (Actor::System, Origin::default(), Action::Trail(trail_command));
    Command { account, by, origin, expect: Vec::new(), action }
}

impl Files {
    /// Writes the rows up to record `upto` to files.
    pub(crate) fn store(&mut self, rows: &dyn Read, chain: Chain, upto: u64) {
        let Chain { account, trail } = chain;
        let mut new = list(rows, account, trail, 0, usize::MAX).unwrap();
        new.retain(|record| record.sequence <= upto);
        for more in new.chunk_by(|one, next| number_of(one.sequence) == number_of(next.sequence)) {
            let name = name_of(account, trail, number_of(more[0].sequence));
            let stored = self.read(chain, number_of(more[0].sequence));
            let mut records = stored.map_or_default(|block| block.records);
            records.retain(|record| record.sequence < more[0].sequence);
            // If the stored records do not connect to the rows, their retention had already ended.
            if records.last().is_some_and(|last| last.hash != more[0].previous) {
                records.clear();
            }
            records.extend_from_slice(more);
            self.0.insert(name, Block { records }.encode());
        }
    }

    fn bytes(&self, chain: Chain, number: u64) -> Option<&[u8]> {
        self.0.get(&name_of(chain.account, chain.trail, number)).map(Vec::as_slice)
    }

    fn read(&self, chain: Chain, number: u64) -> Option<Block> {
        Some(Block::decode(chain, self.bytes(chain, number)?).unwrap())
    }

    /// Writes the rows up to record `upto` to files and removes them from the rows. Sets the feature level that
    /// this requires.
    pub(crate) fn release(&mut self, rows: &mut MemoryRows, chain: Chain, upto: u64) {
        let Chain { account, trail } = chain;
        tables::LEVEL.put(rows, &[], &HISTORY).unwrap();
        self.store(rows, chain, upto);
        loop {
            let before = released(rows, account, trail).unwrap().sequence;
            let next = upto.min(before + MAX_RELEASED);
            let Some(last) = get(rows, account, trail, next).unwrap() else { return };
            let nodes = node::changed_at(rows).unwrap();
            let trail_command = TrailCommand::Release { trail, upto: next, hash: last.hash, nodes };
            rows.apply(last.at, &command(account, trail_command)).unwrap();
        }
    }

    /// The trail that these files and the rows form together.
    pub(crate) fn and<'r>(&'r self, rows: InRows<'r>) -> InBoth<'r> {
        InBoth { rows, files: self, read: BTreeMap::new() }
    }
}

impl InBoth<'_> {
    fn chain(&self) -> Chain {
        Chain { account: self.rows.account, trail: self.rows.trail }
    }

    fn head(&self, sequence: u64) -> Option<BlockHead> {
        Some(BlockHead::read(self.files.bytes(self.chain(), number_of(sequence))?).unwrap())
    }
}

impl Records for InBoth<'_> {
    fn at(&mut self, sequence: u64) -> Result<AuditRecord, NotHere> {
        let in_rows = self.rows.at(sequence);
        let Err(NotHere::Block(number)) = in_rows else { return in_rows };
        let (files, chain) = (self.files, self.chain());
        let block = match self.read.entry(number) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => {
                let bytes = files.bytes(chain, number).ok_or(NotHere::Block(number))?;
                new.insert(Unpacked::of(chain, bytes).unwrap())
            }
        };
        block.record(sequence).ok_or(NotHere::Block(number))
    }

    fn actor(&self, sequence: u64) -> Option<&Actor> {
        self.read.get(&number_of(sequence))?.actor(sequence)
    }

    fn skips(&mut self, sequence: u64, wanted: &Wanted) -> Option<u64> {
        self.head(sequence)?.skips(sequence, wanted)
    }

    fn is_before(&mut self, sequence: u64, moment: Timestamp) -> Result<bool, NotHere> {
        match self.head(sequence).and_then(|head| head.is_before(sequence, moment)) {
            Some(is_before) => Ok(is_before),
            None => Ok(self.at(sequence)?.at < moment),
        }
    }
}
