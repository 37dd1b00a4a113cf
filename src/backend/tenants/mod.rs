//! One actor per account, on the leader: a bounded queue that keeps the account's order and packs proposals into entries.
//!
//! The actors make no decisions: `domain::apply` decides on names, versions and permissions. So an actor may crash at
//! any moment, and at most an answer is lost. This module must not know the content of commands, HTTP or Raft.
//!
//! # Why
//! - **Admission comes before the mailbox**, which is unbounded: the proposals in progress are limited for each account
//!   and in total (by count and by bytes). Beyond the limits, the answer is `Busy` at once.
//! - **An account has one entry in flight at a time**; proposals that arrive meanwhile go into the next entry. This
//!   keeps the account's order, and a busier account packs more proposals into an entry.
//! - **An entry is small**, in bytes and in actions, because all other accounts wait while it is applied.
//! - **Turns are given in the order of the requests for them**, and an account requests one turn at a time. So an
//!   account with 256 proposals waits in the same line, once, as an account with a single proposal.
//! - **Every refusal says whether the proposal may have happened.** Before it is packed, it cannot have happened:
//!   packing and withdrawing are one atomic step on the same ticket.
//! - Actors have no names: ractor's names are global to the process, and tests run several nodes in one.

mod actor;
mod admission;
mod message;
mod registry;
mod supervisor;
#[cfg(test)]
mod tests;
mod ticket;

use std::fmt;
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::{Applied, Cluster, Proposal, Unavailable};
use futures_util::future::BoxFuture;
use ractor::{Actor, ActorRef, SpawnErr};
use tokio::sync::{Semaphore, oneshot};
use tokio::time::Instant;

use admission::Admission;
use registry::Registry;
use supervisor::Supervisor;
use ticket::{Caller, QueuedProposal, Ticket, Waiting};

/// Identifies an account's queue.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct AccountKey(Arc<str>);

impl AccountKey {
    /// Takes any text; equal texts share a queue.
    pub fn new(account: impl Into<Arc<str>>) -> Self {
        Self(account.into())
    }
}

impl fmt::Display for AccountKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Limits of the proposals in progress.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Proposals of one account, from admission to answer.
    pub per_account: usize,
    /// Proposals of all accounts.
    pub in_all: usize,
    /// Bytes of all those commands.
    pub bytes_in_all: usize,
    /// Entries of all accounts that are proposed and not answered.
    pub entries_in_flight: usize,
    /// Proposals in one entry.
    pub entry_proposals: usize,
    /// Bytes of the commands in one entry; one proposal may be longer than this alone.
    pub entry_bytes: usize,
    /// Actions of the commands in one entry; one proposal may have more than this alone.
    pub entry_actions: usize,
    /// Counts the actions of a command.
    pub count_actions: fn(&[u8]) -> usize,
    /// An actor stops after this time without work.
    pub idle: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            per_account: 256,
            in_all: 4096,
            bytes_in_all: 64 << 20,
            entries_in_flight: 64,
            entry_proposals: 64,
            entry_bytes: 64 << 10,
            entry_actions: 256,
            count_actions: |_| 1,
            idle: Duration::from_secs(30),
        }
    }
}

/// Why a proposal has no result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refused {
    /// Too many proposals are in progress, of this account or in total. Nothing happened.
    #[error("too many requests are in progress")]
    Busy {
        /// When to try again.
        retry_after: Duration,
    },
    /// Longer than [`Proposal::MAX_COMMAND_BYTES`]. Nothing happened.
    #[error("the command is too long")]
    TooLong,
    /// The deadline passed while the proposal waited. Nothing happened.
    #[error("the request timed out in the queue")]
    TooLate,
    /// This node does not lead, or no longer does. Nothing happened; ask the leader.
    #[error("this node is not the leader")]
    NotLeader,
    /// The proposal was dropped before it reached the log, or the node is stopping. Nothing happened.
    #[error("the request was not executed")]
    NotDone,
    /// The proposal may have happened or may still happen. Send it again with the same request id to find out.
    #[error("the outcome of the request is unknown")]
    Unknown,
}

impl From<Unavailable> for Refused {
    /// The log's error for an entry applies to each proposal in it.
    fn from(unavailable: Unavailable) -> Self {
        match unavailable {
            Unavailable::NoLeader | Unavailable::NotLeader { .. } => Self::NotLeader,
            other if other.is_outcome_unknown() => Self::Unknown,
            Unavailable::Timeout { .. }
            | Unavailable::TooLong
            | Unavailable::Overloaded
            | Unavailable::Stopping
            | Unavailable::Unreachable => Self::NotDone,
        }
    }
}

/// Figures for metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TenantsStats {
    /// Accounts with an actor.
    pub actors: usize,
    /// Proposals in progress.
    pub admitted: usize,
    /// How many of them wait in the queues of their accounts.
    pub waiting: usize,
    /// Bytes of their commands.
    pub admitted_bytes: usize,
    /// Entries proposed and not answered.
    pub in_flight: usize,
    /// Proposals refused as busy since the start.
    pub refused: u64,
    /// Actors that crashed since the start.
    pub crashes: u64,
}

type ProposeFn = dyn Fn(Vec<Proposal>) -> BoxFuture<'static, Result<Vec<Applied>, Refused>> + Send + Sync;

/// The state that all actors share.
struct Shared {
    limits: Limits,
    propose: Box<ProposeFn>,
    turns: Arc<Semaphore>,
    admission: Arc<Admission>,
}

/// The actors of this node. Clones share them; the actors stop when the last clone is dropped.
#[derive(Clone)]
pub struct Tenants {
    inner: Arc<Inner>,
}

struct Inner {
    shared: Arc<Shared>,
    registry: Arc<Registry>,
    supervisor: ActorRef<()>,
}

impl Tenants {
    /// Starts without any actor. `propose` appends one entry and returns one result for each proposal, in their order.
    /// It must have its own timeout, because the account waits for it.
    ///
    /// # Errors
    /// When the supervisor cannot be started.
    pub async fn start<F, R>(limits: Limits, propose: F) -> Result<Self, SpawnErr>
    where
        F: Fn(Vec<Proposal>) -> R + Send + Sync + 'static,
        R: Future<Output = Result<Vec<Applied>, Refused>> + Send + 'static,
    {
        let shared = Arc::new(Shared {
            propose: Box::new(move |proposals| Box::pin(propose(proposals))),
            turns: Arc::new(Semaphore::new(limits.entries_in_flight.clamp(1, Semaphore::MAX_PERMITS))),
            admission: Arc::new(Admission::new(&limits)),
            limits,
        });
        let registry = Arc::new(Registry::default());
        let supervisor = Supervisor { shared: Arc::clone(&shared), registry: Arc::downgrade(&registry) };
        let (supervisor, _) = Actor::spawn(None, supervisor, ()).await?;
        Ok(Self { inner: Arc::new(Inner { shared, registry, supervisor }) })
    }

    /// As [`Tenants::start`], with `cluster` as the log. The cluster gets `timeout` to decide an entry.
    pub async fn proposing_to(cluster: Cluster, limits: Limits, timeout: Duration) -> Result<Self, SpawnErr> {
        Self::start(limits, move |proposals| {
            let cluster = cluster.clone();
            async move { cluster.propose(proposals, Instant::now() + timeout).await.map_err(Refused::from) }
        })
        .await
    }

    /// Submits a proposal to the log, in the order of the calls for its account. Answers by the deadline.
    pub async fn submit(
        &self,
        account: &AccountKey,
        proposal: Proposal,
        deadline: Instant,
    ) -> Result<Applied, Refused> {
        if proposal.command.len() > Proposal::MAX_COMMAND_BYTES {
            return Err(Refused::TooLong);
        }
        let Inner { shared, registry, supervisor } = &*self.inner;
        let (reply, answer) = oneshot::channel();
        let ticket = Arc::new(Ticket::default());
        let caller = Caller(Arc::clone(&ticket));
        registry.send(shared, supervisor, account, proposal.command.len(), |admitted| {
            let caller = Waiting::new(ticket, reply, admitted);
            message::TenantMessage::Submit(QueuedProposal { proposal, deadline, caller })
        })?;
        match tokio::time::timeout_at(deadline, answer).await {
            Ok(Ok(result)) => result,
            // No answer will come: the actor or the proposing task has crashed.
            Ok(Err(_)) => Err(if caller.0.withdraw() { Refused::NotDone } else { Refused::Unknown }),
            Err(_) => Err(if caller.0.withdraw() { Refused::TooLate } else { Refused::Unknown }),
        }
    }

    /// Accepts no new proposals (`NotDone`), and waits until all proposals in progress are answered. At the deadline it
    /// drops the others, and their callers learn whether the proposals may have happened.
    pub async fn drain(&self, deadline: Instant) {
        self.inner.registry.close();
        // If the log does not answer, the deadline ends the wait.
        let _ = tokio::time::timeout_at(deadline, self.inner.shared.admission.wait_until_idle()).await;
        self.inner.registry.stop_all();
        self.inner.supervisor.stop(None);
    }

    /// Figures for metrics.
    pub fn stats(&self) -> TenantsStats {
        let Inner { shared, registry, .. } = &*self.inner;
        let (admitted, admitted_bytes, refused) = shared.admission.figures();
        TenantsStats {
            actors: registry.len(),
            admitted,
            waiting: shared.admission.waiting(),
            admitted_bytes,
            in_flight: shared.limits.entries_in_flight.saturating_sub(shared.turns.available_permits()),
            refused,
            crashes: registry.crashes(),
        }
    }
}

impl fmt::Debug for Tenants {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tenants").field("stats", &self.stats()).finish_non_exhaustive()
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        // The actors are the supervisor's children and stop with it.
        self.supervisor.stop(None);
    }
}
