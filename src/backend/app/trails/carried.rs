//! Copies old audit records into a backup, and out of one to the nodes that keep them from then on.
//!
//! # Why a node that lacks files writes no backup
//! A backup is usually not examined before it is needed, and then the other nodes may be gone. So it must contain the records
//! that only they have now. Two kinds of files stop no backup: those that no node has any more, and those that all responding
//! nodes lack, if these are a majority. Records leave the rows only when a majority has stored them. So if a majority lacks a
//! file, the file was lost there, and waiting does not bring it back.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::{io, iter};

use bytes::Bytes;
use conclave_cluster::Unavailable;
use conclave_cluster::archive::ArchivedFile;
use conclave_cluster::state::View;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use tokio::time::{Instant, timeout_at};

use super::files::{Extent, TrailFiles};
use super::{App, Failure, TrailStatus, on_disk};
use crate::app::nodes::messages::{NodeRequest, NodeResponse};
use crate::domain::audit::block::{BlockHead, RECORDS, block_of, name_of, number_of};
use crate::domain::audit::{Block, Chain, Trail};
use crate::domain::level::{self, HISTORY};
use crate::domain::{AccountId, Rejection, account};

/// Files with old records: trail by trail, and the oldest first in each. The iterator reads each file when it reaches it, which
/// blocks.
pub(in crate::app) type FilesBehind = Box<dyn Iterator<Item = io::Result<ArchivedFile>> + Send>;

impl App {
    /// The files with the records that are not in these rows, of one account or of all. The rows must be the latest, or have
    /// been a moment ago.
    ///
    /// # Errors
    /// [`Failure::Endangers`] while this node lacks files that other nodes may have.
    pub(in crate::app) async fn files_behind(
        &self,
        rows: &View,
        account: Option<AccountId>,
        deadline: Instant,
    ) -> Result<FilesBehind, Failure> {
        if level::of(rows)? < HISTORY {
            return Ok(Box::new(iter::empty()));
        }
        let late = |_| Failure::from(Unavailable::Timeout { outcome_unknown: false });
        timeout_at(deadline, self.look_at_files()).await.map_err(late)??;
        let lacks = self.trails.obtainable(account);
        if lacks > 0 {
            return Err(Failure::Endangers(still_copying(lacks, &self.trail_statuses(deadline).await)));
        }
        let view = rows.clone();
        let next = move |last| account::next(&view, last);
        let first = account.or_else(|| next(None));
        let accounts =
            iter::successors(first, move |last| if account.is_some() { None } else { next(Some(*last)) });
        let chains =
            accounts.flat_map(|account| [Trail::Acts, Trail::Checks].map(|trail| Chain { account, trail }));
        let (rows, blobs, trails) = (rows.clone(), self.cluster.blobs(), Arc::clone(&self.trails));
        Ok(Box::new(chains.flat_map(move |chain| -> FilesBehind {
            let files = TrailFiles::new(blobs.clone(), chain, Arc::clone(&trails.writing));
            match Extent::of(&rows, chain) {
                Ok(extent) => {
                    let known = Arc::clone(&trails);
                    // Usually only names are examined, so this fault may be new.
                    let cannot_be_read = move |number| known.lacks(chain, number);
                    of_trail(files, extent, trails.unobtainable(chain), cannot_be_read)
                }
                Err(damaged) => Box::new(iter::once(Err(io::Error::other(damaged)))),
            }
        })))
    }

    /// Stores a block of a restored account on a majority of the voters. Returns whether a majority has it in time.
    ///
    /// # Errors
    /// If `name` is not the name of a block.
    pub async fn spread(&self, name: &str, bytes: Bytes, deadline: Instant) -> Result<bool, Failure> {
        let block = block_of(name).ok_or(Failure::Internal("this is not an audit archive file"))?;
        let (Chain { account, trail }, number) = block;
        let asked = &NodeRequest::KeepBlock { account, trail, number, bytes };
        let members = self.cluster.status().members;
        let mut answers: FuturesUnordered<_> = members
            .iter()
            .map(|member| async move {
                let answer = self.ask_node_in_bulk(member.node, asked, deadline).await;
                let is_kept = matches!(answer, Ok(NodeResponse::TrailStored));
                if !is_kept {
                    tracing::warn!(node = %member.node, ?answer, "a node does not store archived audit records");
                }
                is_kept && member.is_voter
            })
            .collect();
        let (voters, mut keeping) = (members.iter().filter(|member| member.is_voter).count(), 0);
        while let Some(is_kept_by_voter) = answers.next().await {
            keeping += usize::from(is_kept_by_voter);
            // The other nodes copy it from these.
            if keeping > voters / 2 {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Stores a block from the node that restores an account. The block is durable when this returns.
    ///
    /// # Errors
    /// If the cluster knows the account, which then has its own records; if it is another block; or if the disk fails.
    pub(in crate::app) async fn keep_block(
        &self,
        chain: Chain,
        number: u64,
        bytes: Bytes,
        deadline: Instant,
    ) -> Result<(), Failure> {
        let late = |_| Failure::from(Unavailable::Timeout { outcome_unknown: false });
        // A node with a slow disk may be far behind the majority: the waiting requests must not occupy all threads.
        let _restoring = timeout_at(deadline, self.trails.restoring.lock()).await.map_err(late)?;
        let Chain { account, trail } = chain;
        if account == AccountId::CLUSTER || account::find(&self.cluster.view(), account)?.is_some() {
            return Err(Rejection::AccountIdTaken.into());
        }
        let blobs = self.cluster.blobs();
        on_disk(move || {
            let block = Block::decode(chain, &bytes);
            if block.is_none_or(|block| number_of(block.first().sequence) != number) {
                return Err(io::Error::other("another node sent an unexpected block"));
            }
            blobs.put(&name_of(account, trail, number), &bytes).inspect_err(|error| {
                tracing::warn!(%error, %account, "archived audit records from a backup cannot be written here");
            })
        })
        .await
    }
}

/// Why this node writes no backup now, and which node can, according to the status of all nodes.
fn still_copying(lacks: usize, statuses: &BTreeMap<u64, Option<TrailStatus>>) -> String {
    let whole = statuses.iter().find(|(_, status)| status.is_some_and(|status| status.lacks == 0));
    let elsewhere = whole.map_or_default(|(node, _)| format!("save the backup on node {node}, or "));
    format!("this node is still copying {lacks} audit archive files: {elsewhere}try again later")
}

/// The files of a trail, without the blocks that are lost.
fn of_trail(
    files: TrailFiles,
    extent: Extent,
    lost: BTreeSet<u64>,
    cannot_be_read: impl Fn(u64) + Send + 'static,
) -> FilesBehind {
    if !extent.has_files() {
        return Box::new(iter::empty());
    }
    if !lost.is_empty() {
        let account = files.chain().account;
        tracing::warn!(%account, files = lost.len(), "a backup lacks archived audit records that no reachable \
            node has");
    }
    let blocks = number_of(extent.head.first)..=number_of(extent.released.sequence);
    let file = move |number| {
        let file = file_of(&files, number, &extent, lost.contains(&number));
        if file.is_err() {
            cannot_be_read(number);
        }
        file.transpose()
    };
    Box::new(blocks.filter_map(file))
}

/// The file of a block, with the records that are kept and are not in the rows. For a lost block, the records that are left.
fn file_of(
    files: &TrailFiles,
    number: u64,
    extent: &Extent,
    is_lost: bool,
) -> io::Result<Option<ArchivedFile>> {
    let Chain { account, trail } = files.chain();
    let wanted = extent.first_of(number)..=extent.released.sequence.min((number + 1) * RECORDS);
    let mut bytes = files.bytes(number)?.unwrap_or_default();
    if BlockHead::read(&bytes).is_none_or(|head| (head.first..=head.last) != wanted) {
        let mut records = Block::decode(files.chain(), &bytes).map_or_default(|block| block.records);
        records.retain(|record| wanted.contains(&record.sequence));
        if !is_lost && records.len() != wanted.clone().count() {
            let (first, last) = (wanted.start(), wanted.end());
            return Err(io::Error::other(format!(
                "the audit records {first} to {last} of account {account} cannot be read here now"
            )));
        }
        if records.is_empty() {
            return Ok(None);
        }
        bytes = Block { records }.encode();
    }
    Ok(Some(ArchivedFile { name: name_of(account, trail, number), bytes }))
}

#[cfg(test)]
mod tests {
    use conclave_cluster::Blobs;
    use conclave_cluster::testing::files_in_memory;

    use super::*;
    use crate::domain::audit::{AuditHead, AuditRecord, Released};
    use crate::domain::{Actor, Origin, Timestamp};

    const CHAIN: Chain = Chain { account: AccountId::DEFAULT, trail: Trail::Checks };

    /// Three blocks, up to record 2,600.
    fn blobs() -> Blobs {
        let (blobs, mut previous) = (files_in_memory(), [0; 32]);
        for (number, last) in [1_024, 2_048, 2_600].into_iter().enumerate() {
            let mut records = Vec::new();
            for sequence in number as u64 * RECORDS + 1..=last {
                let mut record = AuditRecord {
                    sequence,
                    at: Timestamp(1),
                    revision: 1,
                    by: Actor::System,
                    origin: Origin::default(),
                    action: "see".to_owned(),
                    target: String::new(),
                    success: true,
                    detail: String::new(),
                    count: 1,
                    previous,
                    hash: [0; 32],
                };
                record.hash = CHAIN.hash_of(&record);
                previous = record.hash;
                records.push(record);
            }
            let name = name_of(CHAIN.account, CHAIN.trail, number as u64);
            blobs.put(&name, &Block { records }.encode()).unwrap();
        }
        blobs
    }

    /// The first and last records of the files in a backup. Its rows say that records from `first` on are kept, and that those
    /// up to `released` are not in the rows.
    fn carried(blobs: &Blobs, first: u64, released: u64, lost: &[u64]) -> io::Result<Vec<(u64, u64)>> {
        let files = TrailFiles::new(blobs.clone(), CHAIN, Arc::default());
        let extent = Extent {
            head: AuditHead { sequence: 9_999, first, ..AuditHead::default() },
            released: Released { sequence: released, ..Released::default() },
        };
        let ends = |file: ArchivedFile| {
            let (chain, number) = block_of(&file.name).unwrap();
            let block = Block::decode(chain, &file.bytes).unwrap();
            assert_eq!((chain, number_of(block.first().sequence)), (CHAIN, number));
            (block.first().sequence, block.last().sequence)
        };
        of_trail(files, extent, lost.iter().copied().collect(), |_| {}).map(|file| file.map(ends)).collect()
    }

    #[test]
    fn a_backup_has_the_records_that_are_in_none_of_its_rows() {
        let blobs = blobs();
        for (first, released, expected) in [
            (1, 2_600, &[(1, 1_024), (1_025, 2_048), (2_049, 2_600)][..]),
            // More records have left the rows since.
            (1, 2_300, &[(1, 1_024), (1_025, 2_048), (2_049, 2_300)]),
            // Files keep expired records for a while.
            (1_500, 2_048, &[(1_500, 2_048)]),
            (2_601, 2_600, &[]),
            (1, 0, &[]),
        ] {
            assert_eq!(carried(&blobs, first, released, &[]).unwrap(), expected, "{first} to {released}");
        }
    }

    #[test]
    fn a_node_that_lacks_files_names_one_that_has_all() {
        let status = |lacks| Some(TrailStatus { lacks, lost: 0 });
        let told = |statuses: [Option<TrailStatus>; 3]| still_copying(7, &(1..).zip(statuses).collect());
        let other = told([status(7), None, status(0)]);
        assert!(
            other.contains("7 audit archive files") && other.contains("on node 3, or try again later"),
            "{other}"
        );
        assert!(told([status(7), None, status(1)]).ends_with("files: try again later"));
    }

    #[test]
    fn only_lost_records_may_be_missing_in_a_backup() {
        let blobs = blobs();
        assert!(carried(&blobs, 1, 2_700, &[]).is_err());
        assert_eq!(carried(&blobs, 2_000, 2_700, &[2]).unwrap(), [(2_000, 2_048), (2_049, 2_600)]);
        blobs.remove(&name_of(CHAIN.account, CHAIN.trail, 1)).unwrap();
        assert!(carried(&blobs, 1, 2_600, &[]).is_err());
        assert_eq!(carried(&blobs, 1, 2_600, &[1]).unwrap(), [(1, 1_024), (2_049, 2_600)]);
    }
}
