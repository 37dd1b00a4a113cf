//! Sends a snapshot in parts, several at a time. After a broken connection it continues with the first part that was not
//! confirmed: the receiver ignores those that it already has.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream::{FuturesOrdered, StreamExt};
use openraft::type_config::alias::SnapshotOf;
use tokio::time::{self, Instant};

use super::Types;
use super::convert::{self, position};
use super::machine_store::SnapshotData;
use super::network::{Connection, RequestError};
use super::runtime::block_in_place;
use crate::log::VoteRecord;
use crate::network::{Channel, TransportError};
use crate::state::SnapshotReader;
use crate::wire::{Request, Response};

/// Sends a snapshot, waits until it is installed, and returns the receiver's vote.
pub(super) async fn send(
    connection: &Connection,
    leader: VoteRecord,
    snapshot: SnapshotOf<Types, SnapshotData>,
) -> Result<VoteRecord, RequestError> {
    let SnapshotData::Sent(reader) = snapshot.snapshot else {
        return Err(RequestError::rejected("there is no snapshot to read"));
    };
    let membership =
        convert::encode_membership(&snapshot.meta.last_membership).map_err(RequestError::rejected)?;
    let session = number_session(leader.term);
    let mut transfer =
        Transfer { connection, session, begun: Instant::now(), progressed_at: None, rejections: 0 };

    let length = transfer.send_parts(reader).await?;

    let last = snapshot.meta.last_log_id.map(position);
    let end = Request::SnapshotEnd { session, length, vote: leader, last, membership };
    loop {
        match connection.ask(Channel::Snapshot, &end).await {
            Ok(Response::Snapshot { vote }) => {
                transfer.record_progress();
                return Ok(vote);
            }
            // The receiver is still installing it.
            Ok(Response::SnapshotPart { next }) if next == length => transfer.record_progress(),
            Ok(_) => return Err(RequestError::unexpected()),
            Err(error) => transfer.recover(error).await?,
        }
    }
}

struct Transfer<'c> {
    connection: &'c Connection,
    session: u64,
    begun: Instant,
    progressed_at: Option<Instant>,
    /// Rejections since the last progress.
    rejections: u32,
}

impl Transfer<'_> {
    /// Returns the length of the snapshot.
    async fn send_parts(&mut self, mut reader: SnapshotReader) -> Result<u64, RequestError> {
        let mut unconfirmed: VecDeque<(u64, Bytes)> = VecDeque::new();
        let mut in_flight = FuturesOrdered::new();
        let mut length = 0;

        loop {
            while in_flight.len() < self.window() {
                if unconfirmed.len() == in_flight.len() {
                    let part = block_in_place(|| reader.next(PART_BYTES)).map_err(RequestError::rejected)?;
                    let Some(bytes) = part else { break };
                    let offset = length;
                    length += bytes.len() as u64;
                    unconfirmed.push_back((offset, bytes));
                }
                let Some((offset, bytes)) = unconfirmed.get(in_flight.len()).cloned() else { break };
                in_flight.push_back(send_part(self.connection, self.session, offset, bytes));
            }

            match in_flight.next().await {
                None => return Ok(length),
                Some(Ok(())) => {
                    unconfirmed.pop_front();
                    self.record_progress();
                }
                Some(Err(error)) => {
                    in_flight = FuturesOrdered::new();
                    self.recover(error).await?;
                }
            }
        }
    }

    /// How many parts may be on their way. The first one goes alone, because the receiver may be down.
    fn window(&self) -> usize {
        let Connection { network, target, .. } = self.connection;
        let is_flowing = self.progressed_at.is_some() && self.rejections == 0;
        if is_flowing && network.peers.wants_pipelining(*target) { MAX_PARTS } else { 1 }
    }

    fn record_progress(&mut self) {
        (self.progressed_at, self.rejections) = (Some(Instant::now()), 0);
        self.connection.network.transfers.record_progress(self.begun);
    }

    /// Waits before the next attempt, or returns the error if the transfer must begin anew.
    async fn recover(&mut self, error: RequestError) -> Result<(), RequestError> {
        let can_continue = match error {
            // A part may have overtaken the one before it. If it is rejected alone too, the receiver has restarted.
            RequestError::Rejected(_) => {
                self.rejections += 1;
                self.rejections == 1
            }
            RequestError::Transport(TransportError::NotSent { .. }) => {
                self.progressed_at.is_some_and(|at| at.elapsed() < LONGEST_OUTAGE)
            }
            RequestError::Transport(_) => self.progressed_at.unwrap_or(self.begun).elapsed() < LONGEST_OUTAGE,
        };
        if !can_continue {
            return Err(error);
        }
        time::sleep(BETWEEN_ATTEMPTS).await;
        Ok(())
    }
}

async fn send_part(
    connection: &Connection,
    session: u64,
    offset: u64,
    bytes: Bytes,
) -> Result<(), RequestError> {
    let next = offset + bytes.len() as u64;
    let response =
        connection.ask(Channel::Snapshot, &Request::SnapshotPart { session, offset, bytes }).await?;
    if response == (Response::SnapshotPart { next }) { Ok(()) } else { Err(RequestError::unexpected()) }
}

/// Numbers the snapshots that a node sends, so that parts of two are never mixed. After a restart, the node can lead
/// only in another term.
fn number_session(term: u64) -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    (term << SENT_IN_A_TERM_BITS) | (NEXT.fetch_add(1, Ordering::Relaxed) % (1 << SENT_IN_A_TERM_BITS))
}

/// The numbers repeat after a million snapshots in a term.
const SENT_IN_A_TERM_BITS: u32 = 20;
const PART_BYTES: usize = 256 << 10;
/// Fills 200 Mbit/s at a round trip of 300 ms.
const MAX_PARTS: usize = 32;
/// After this long without progress, a newer snapshot is probably the better one to send.
const LONGEST_OUTAGE: Duration = Duration::from_mins(1);
const BETWEEN_ATTEMPTS: Duration = Duration::from_millis(200);
