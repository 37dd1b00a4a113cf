//! Maintains the files of every node: stores records on request, copies missing files, and removes expired ones.
//!
//! # Why the newest file comes first
//! Each record contains the hash of the previous one. So the rows prove the newest file, and each file proves the one before
//! it: a file of another node is never accepted without a proof. And new records are read most often.
//!
//! # Why a complete file is enough before a lost one
//! Then only the file itself proves that it is correct: it belongs to this trail, its hashes are correct, and it ends where its
//! block ends. Members are trusted with the log, and so with this. By mistake, they could have records from which the cluster
//! has diverged, when it was recovered from another node. Only the newest files of that time contain such records, and newer
//! files prove or replace these.

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use conclave_cluster::call::MAX_BYTES;
use conclave_cluster::state::View;
use conclave_cluster::{NodeId, Unavailable};
use tokio::time::{Instant, sleep};

use super::files::{Extent, Proof, Stored};
use super::{App, COPY_TIMEOUT, Failure, ROUND, Trails, on_disk};
use crate::app::nodes::messages::{NodeRequest, NodeResponse};
use crate::domain::audit::block::{RECORDS, number_of};
use crate::domain::audit::{Chain, MAX_TEXT, Released};
use crate::domain::rows::Ungated;
use crate::domain::{AccountId, restore};
use crate::replica::Consistency;

/// The result of asking the other members for a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Copied {
    Here,
    /// A member did not respond, or has something else.
    NotNow,
    /// No responding member has it: all members responded, or a majority.
    Nowhere,
}

impl App {
    /// Checks the files again and again, also while others are copied, which may take hours.
    pub(super) async fn keep_files(&self) {
        let mut swept = None::<Instant>;
        loop {
            if self.has_history() {
                if swept.is_none_or(|last| last.elapsed() >= BETWEEN_SWEEPS) {
                    swept = Some(Instant::now());
                    if let Err(failure) = self.forget_unknown().await {
                        tracing::debug!(%failure, "archive files of accounts that were not restored remain");
                    }
                }
                if let Err(failure) = self.look_after_files().await {
                    tracing::debug!(%failure, "cannot copy audit archive files yet");
                }
                self.trails.has_looked.notify_one();
            }
            sleep(ROUND).await;
        }
    }

    /// Copies the missing files after each check.
    pub(super) async fn copy_files(&self) {
        loop {
            self.trails.has_looked.notified().await;
            if let Err(failure) = self.copy_missing().await {
                tracing::debug!(%failure, "cannot copy audit archive files");
            }
        }
    }

    async fn look_after_files(&self) -> Result<(), Failure> {
        for (chain, first) in self.look_at_files().await? {
            // The rows of the backup may be older than these, and then it needs these files.
            if self.is_backing_up() {
                break;
            }
            let files = self.files_of(chain);
            // If this fails for one trail, the next round tries again, and the other trails continue.
            if on_disk(move || files.forget(first)).await.is_ok() {
                self.trails.has_ended(chain, first);
            }
        }
        self.read_next().await
    }

    /// Removes the files of accounts that the cluster does not know: their restore was given up.
    async fn forget_unknown(&self) -> Result<(), Failure> {
        let blobs = self.cluster.blobs();
        let names = on_disk(move || blobs.names("")).await?;
        // These rows are newer than the names. So an account that is being restored is in the rows, or was before.
        let rows = self.view(Consistency::Linearizable, Instant::now() + ROUND).await?;
        let blobs = self.cluster.blobs();
        on_disk(move || {
            for name in names {
                let account = name.split('/').next().and_then(|digits| AccountId::parse(digits).ok());
                if account.is_some_and(|account| restore::is_unknown(&rows, account)) {
                    blobs.remove(&name)?;
                }
            }
            Ok(())
        })
        .await
    }

    /// See [`Trails::look_at_all`].
    pub(super) async fn look_at_files(&self) -> Result<Vec<(Chain, u64)>, Failure> {
        let (cluster, trails) = (self.cluster.clone(), Arc::clone(&self.trails));
        on_disk(move || Ok(trails.look_at_all(&cluster))).await
    }

    /// Reads the next file: one in each round, so that all are read in about a month.
    async fn read_next(&self) -> Result<(), Failure> {
        let Some((chain, number)) = self.trails.next_to_read() else { return Ok(()) };
        self.verify_block(chain, number).await
    }

    /// A file that is damaged, or does not lead to the next one, is copied again; while no member has a better one, it is used
    /// as it is.
    async fn verify_block(&self, chain: Chain, number: u64) -> Result<(), Failure> {
        let extent = Extent::of(&Ungated(&self.cluster.view()), chain)?;
        let archived = number_of(extent.head.first)..=number_of(extent.released.sequence);
        if !extent.has_files() || !archived.contains(&number) {
            return Ok(());
        }

        let files = self.files_of(chain);
        if !on_disk(move || files.is_whole(number, &extent)).await? {
            self.trails.lacks(chain, number);
        }
        Ok(())
    }

    async fn copy_missing(&self) -> Result<(), Failure> {
        let mut sources = self.other_members();
        let with_lost = self.trails.seeks_lost(&sources);
        for chain in self.trails.lacking(with_lost) {
            let mut before = u64::MAX;
            while let Some(number) = self.trails.next_lacking(chain, with_lost, before) {
                let deadline = Instant::now() + COPY_TIMEOUT;
                match self.copy(chain, number, &mut sources, deadline).await? {
                    Copied::Here | Copied::Nowhere => before = number,
                    // Older blocks need this one for a proof.
                    Copied::NotNow => break,
                }
            }
        }
        Ok(())
    }

    /// Copies a block from another member. `sources` are all other members, beginning with the one that last sent a block.
    async fn copy(
        &self,
        chain: Chain,
        number: u64,
        sources: &mut [NodeId],
        deadline: Instant,
    ) -> Result<Copied, Failure> {
        let extent = Extent::of(&Ungated(&self.cluster.view()), chain)?;
        let files = self.files_of(chain);
        let proof = on_disk(move || files.proof_of(number, extent.released)).await?;
        let by_itself = self.trails.is_nowhere(chain, number + 1).then_some(Proof::Whole);
        let Some(proof) = proof.or(by_itself) else { return Ok(Copied::NotNow) };
        let last = extent.released.sequence.min((number + 1) * RECORDS);
        let (mut lacking, mut silent) = (0, 0);
        for _ in 0..sources.len() {
            let Some(source) = sources.first().copied() else { break };
            match self.ask_block(source, chain, last, deadline).await {
                Ok(None) => lacking += 1,
                Ok(Some(bytes)) => {
                    let files = self.files_of(chain);
                    match on_disk(move || files.take(number, &bytes, proof)).await? {
                        Some(first) if first <= extent.first_of(number) => {
                            self.trails.has_now(chain, number);
                            return Ok(Copied::Here);
                        }
                        // This member has lost the beginning of the block too.
                        Some(_) => lacking += 1,
                        // The member may be behind, and so may this node.
                        None => {
                            tracing::debug!(%source, account = %chain.account, number, "a file does not match its \
                                checksum");
                        }
                    }
                }
                Err(_) => silent += 1,
            }
            sources.rotate_left(1);
        }
        let is_silent = silent > 0 && lacking + silent == sources.len() && silent <= sources.len() / 2;
        self.trails.is_with_silent_ones(chain, number, is_silent);
        if is_silent {
            return Ok(Copied::Nowhere);
        }
        if lacking < sources.len() {
            return Ok(Copied::NotNow);
        }
        self.trails.nobody_has(chain, number);
        Ok(Copied::Nowhere)
    }

    /// The file with that record, from another node; `None` if that node has none.
    pub(super) async fn ask_block(
        &self,
        node: NodeId,
        chain: Chain,
        sequence: u64,
        deadline: Instant,
    ) -> Result<Option<Bytes>, Failure> {
        let asked = NodeRequest::ReadBlock { account: chain.account, trail: chain.trail, sequence };
        let failure = match self.ask_node_in_bulk(node, &asked, deadline).await {
            Ok(NodeResponse::Block(bytes)) => return Ok(bytes),
            Ok(_) => Failure::Internal("unexpected response from a node"),
            Err(failure) => failure,
        };
        tracing::debug!(%node, %failure, "a node did not report whether it has archived audit records");
        Err(failure)
    }

    /// The file with that record, for another node.
    pub(in crate::app) async fn read_block(
        &self,
        chain: Chain,
        sequence: u64,
    ) -> Result<Option<Bytes>, Failure> {
        let files = self.files_of(chain);
        let bytes = on_disk(move || {
            files.bytes_with(sequence).inspect_err(|error| {
                tracing::warn!(%error, account = %chain.account, "cannot read an audit archive file for another node");
            })
        })
        .await?;

        // A promotion waits for the blocks that this node claims to have, and `read_next` may take weeks to get here.
        if let Err(failure) = self.verify_block(chain, number_of(sequence)).await {
            tracing::debug!(%failure, "cannot verify an audit archive file");
        }
        Ok(bytes.map(Bytes::from))
    }

    /// Writes the records up to `upto` into files, from the rows of this node.
    ///
    /// # Errors
    /// If this does not succeed in time: then this node still needs these records in the rows.
    pub(in crate::app) async fn store_trail(
        &self,
        chain: Chain,
        upto: Released,
        deadline: Instant,
    ) -> Result<(), Failure> {
        let mut rows = self.cluster.view();
        if Extent::of(&rows, chain)?.head.sequence < upto.sequence {
            // This node is behind.
            rows = self.view(Consistency::Linearizable, deadline).await?;
        }
        for _ in 0..TRIES {
            match self.store_rows(chain, rows.clone(), upto).await? {
                Stored::All => return Ok(()),
                Stored::Lacks(number) => {
                    let copied = self.copy(chain, number, &mut self.other_members(), deadline).await?;
                    // A lost block must not keep the records after it in the rows.
                    if copied != Copied::Here && !self.trails.lost(chain).contains(&number) {
                        break;
                    }
                }
            }
        }
        Err(Unavailable::Timeout { outcome_unknown: false }.into())
    }

    async fn store_rows(&self, chain: Chain, rows: View, upto: Released) -> Result<Stored, Failure> {
        let files = self.files_of(chain).without(self.trails.lost(chain));
        let trails = Arc::clone(&self.trails);
        on_disk(move || {
            let stored = files.store(&rows, &upto);
            trails.notice(&stored);
            stored
        })
        .await
    }
}

impl Trails {
    /// Logs once that records cannot be written, and again only after a success.
    fn notice(&self, stored: &io::Result<Stored>) {
        match stored {
            Ok(Stored::All) => self.has_warned.store(false, Ordering::Relaxed),
            Err(error) if !self.has_warned.swap(true, Ordering::Relaxed) => {
                tracing::warn!(%error, "cannot write audit archive files on this node: the records stay in memory");
            }
            Ok(Stored::Lacks(_)) | Err(_) => {}
        }
    }
}

/// A block fits into one message. Beside target and detail, a record contains the actor, the origin, the program and the time.
const _: () = assert!(RECORDS * (2 * MAX_TEXT as u64 + 600) < MAX_BYTES as u64);

/// The time between two removals of files of unknown accounts.
const BETWEEN_SWEEPS: Duration = Duration::from_hours(1);
/// Number of tries to store records, if older ones must be copied first.
const TRIES: usize = 2;
