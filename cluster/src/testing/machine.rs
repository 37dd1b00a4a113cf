//! The machine of the simulation: `put key value`; `take name owner`, which succeeds only for the first
//! owner; and `add counter`, which adds one. With read leases, all but `add` wait.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tokio::time::Instant;

use super::bug::Bug;
use super::layer::Layer;
use super::leases::rows::{LeaseCommand, mark_waiting, read_roster, read_waiting_revision};
use crate::call::CallHandler;
use crate::clock::{Clock, LogTime};
use crate::error::Unavailable;
use crate::handle::Cluster;
use crate::identity::NodeId;
use crate::leases::{LeaseChange, LeaseRoster};
use crate::machine::{Applied, Machine, Proposal, Verdict};
use crate::raft::EntryCommands;
use crate::state::{Transaction, View};

/// The correct machine.
#[derive(Debug)]
pub(crate) struct Names;

impl Machine for Names {
    fn apply(&self, at: LogTime, _: u64, rows: &mut Transaction<'_>, command: &[u8]) -> Verdict {
        let text = String::from_utf8_lossy(command);
        let words: Vec<&str> = text.split(' ').collect();
        match words[..] {
            ["put", key, value] => {
                rows.put(key.as_bytes(), value.as_bytes());
                Verdict { reply: Bytes::from(value.to_owned()), keep: true, is_idempotent: false }
            }
            ["take", name, owner] => {
                if let Some(row) = rows.get(name.as_bytes()) {
                    return Verdict {
                        reply: Bytes::copy_from_slice(row.value()),
                        keep: false,
                        is_idempotent: false,
                    };
                }
                rows.put(name.as_bytes(), owner.as_bytes());
                Verdict { reply: Bytes::from(owner.to_owned()), keep: true, is_idempotent: false }
            }
            ["add", counter] => {
                let before = rows.get(counter.as_bytes()).and_then(|row| number(row.value()));
                add(rows, counter, before.unwrap_or(0) + 1, at)
            }
            _ => Verdict { reply: Bytes::from_static(b"what?"), keep: false, is_idempotent: false },
        }
    }

    fn group<'k>(&self, key: &'k [u8]) -> Option<&'k [u8]> {
        key.split(|byte| *byte == b'-').next()
    }
}

/// The number in the row of a counter, and in the reply to an `add`.
pub(crate) fn number(value: &[u8]) -> Option<u64> {
    std::str::from_utf8(value).ok()?.parse().ok()
}

fn add(rows: &mut Transaction<'_>, counter: &str, now: u64, at: LogTime) -> Verdict {
    rows.put(counter.as_bytes(), now.to_string().as_bytes());
    rows.put(format!("{counter}-changed").as_bytes(), at.0.to_string().as_bytes());
    Verdict { reply: Bytes::from(now.to_string()), keep: true, is_idempotent: false }
}

/// The machine with read leases, and perhaps a bug.
struct Faulty {
    node: NodeId,
    bug: Bug,
    clock: Arc<dyn Clock>,
    counts: Mutex<BTreeMap<String, u64>>,
}

impl Machine for Faulty {
    fn apply(&self, at: LogTime, revision: u64, rows: &mut Transaction<'_>, command: &[u8]) -> Verdict {
        if let Some(command) = LeaseCommand::decode(command) {
            return command.apply(revision, rows);
        }

        let counter =
            command.strip_prefix(b"add ").map(|counter| String::from_utf8_lossy(counter).into_owned());
        if counter.is_none() {
            mark_waiting(revision, rows);
        }
        match (self.bug, counter) {
            (Bug::ClockInApply, _) => Names.apply(self.clock.now(), revision, rows, command),
            (Bug::StateOutsideRows, Some(counter)) => {
                let mut counts = self.counts.lock().unwrap();
                let count = counts.entry(counter.clone()).or_insert(0);
                *count += 1;
                add(rows, &counter, *count, at)
            }
            (_, _) => Names.apply(at, revision, rows, command),
        }
    }

    fn group<'k>(&self, key: &'k [u8]) -> Option<&'k [u8]> {
        Names.group(key)
    }

    fn lease_roster(&self, rows: &View) -> Option<LeaseRoster> {
        let mut roster = read_roster(rows);
        if self.bug == Bug::ReadBeforeEntry {
            roster.apply(LeaseChange::Enter(self.node), rows.revision());
        }
        if self.bug == Bug::ForgottenHolder {
            roster.holders.retain(|_, holder| holder.left_in.is_none());
        }
        Some(roster)
    }

    fn waiting_revision(&self, rows: &View) -> u64 {
        read_waiting_revision(rows)
    }

    fn encode_lease_change(&self, change: LeaseChange) -> Option<Bytes> {
        Some(LeaseCommand::Change(change).encode())
    }
}

/// Nodes with this machine, which propose the commands that they are called with.
pub(crate) struct NamesLayer {
    pub(crate) bug: Bug,
}

impl Layer for NamesLayer {
    fn machine(&self, node: NodeId, clock: Arc<dyn Clock>) -> Arc<dyn Machine> {
        Arc::new(Faulty { node, bug: self.bug, clock, counts: Mutex::default() })
    }

    fn started(&self, cluster: &Cluster, _: Arc<dyn Clock>) {
        cluster.set_call_handler(Arc::new(Proposer { cluster: cluster.clone(), bug: self.bug }));
    }
}

struct Proposer {
    cluster: Cluster,
    bug: Bug,
}

impl CallHandler for Proposer {
    fn handle(&self, _: NodeId, request: Bytes) -> BoxFuture<'static, Result<Bytes, Unavailable>> {
        let (cluster, bug) = (self.cluster.clone(), self.bug);
        Box::pin(async move {
            let mut proposal: Proposal = postcard::from_bytes(&request).unwrap();
            if bug == Bug::ConsumeOutsideApply {
                check_here(&cluster, &mut proposal);
            }
            let deadline = Instant::now() + Duration::from_secs(2);
            let applied = if bug == Bug::ClockInStamp {
                stamp_here(&cluster, proposal, deadline).await?
            } else {
                cluster.propose(vec![proposal], deadline).await?
            };

            let is_retry = matches!(applied[0], Applied::Done { replayed: true, .. });
            let skips_wait = bug == Bug::NoWait || (bug == Bug::RetryWithoutWait && is_retry);
            if !skips_wait && cluster.settle(&cluster.view(), deadline).await.is_err() {
                return Err(Unavailable::Timeout { outcome_unknown: true });
            }
            Ok(postcard::to_vec(&applied[0]).unwrap().into())
        })
    }
}

/// Proposes a command with a stamp of the node's own clock, instead of the cluster's time.
async fn stamp_here(
    cluster: &Cluster,
    proposal: Proposal,
    deadline: Instant,
) -> Result<Vec<Applied>, Unavailable> {
    let core = cluster.core();
    let commands = EntryCommands { at: core.clock.now().max(cluster.view().at()), proposals: vec![proposal] };
    match tokio::time::timeout_at(deadline, core.raft.client_write(commands)).await {
        Ok(Ok(response)) => Ok(response.data.0),
        Ok(Err(_)) | Err(_) => Err(Unavailable::Timeout { outcome_unknown: true }),
    }
}

/// If a name has no owner on this node, the command becomes a `put`, which does not check that again when it is applied.
fn check_here(cluster: &Cluster, proposal: &mut Proposal) {
    let text = String::from_utf8_lossy(&proposal.command).into_owned();
    if let ["take", name, owner] = text.split(' ').collect::<Vec<_>>()[..]
        && cluster.view().get(name.as_bytes()).is_none()
    {
        proposal.command = Bytes::from(format!("put {name} {owner}"));
    }
}
