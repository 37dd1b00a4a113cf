//! The actor that queues the proposals of one account and packs them into entries.

use std::collections::VecDeque;
use std::sync::{Arc, Weak};
use std::time::Duration;

use conclave_cluster::{Applied, Proposal};
use ractor::{Actor, ActorProcessingErr, ActorRef};
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::message::{TenantMessage, Turn};
use super::registry::Registry;
use super::ticket::{QueuedProposal, Waiting};
use super::{AccountKey, Refused, Shared};

pub(super) struct TenantActor {
    pub(super) account: AccountKey,
    pub(super) shared: Arc<Shared>,
    pub(super) registry: Weak<Registry>,
    pub(super) gate: Arc<Semaphore>,
}

pub(super) struct Queue {
    proposals: VecDeque<QueuedProposal>,
    /// The actor waits for its turn or has an entry in flight.
    is_under_way: bool,
    last_work: Instant,
}

impl Actor for TenantActor {
    type Msg = TenantMessage;
    type State = Queue;
    type Arguments = ();

    async fn pre_start(&self, myself: ActorRef<TenantMessage>, (): ()) -> Result<Queue, ActorProcessingErr> {
        let queue = Queue { proposals: VecDeque::new(), is_under_way: false, last_work: Instant::now() };
        self.look_again(&myself, &queue);
        Ok(queue)
    }

    async fn handle(
        &self,
        myself: ActorRef<TenantMessage>,
        message: TenantMessage,
        queue: &mut Queue,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            TenantMessage::Submit(queued) => {
                queue.last_work = Instant::now();
                queue.proposals.push_back(queued);
                self.ask_for_turn(&myself, queue);
            }
            TenantMessage::Turn(turn) => {
                let entry = self.pack(queue);
                if entry.is_empty() {
                    queue.is_under_way = false;
                } else {
                    self.propose(myself, turn, entry);
                }
            }
            TenantMessage::EntryDone => {
                queue.last_work = Instant::now();
                queue.is_under_way = false;
                self.ask_for_turn(&myself, queue);
            }
            TenantMessage::IdleCheck => {
                if self.may_leave(&myself, queue) {
                    myself.stop(None);
                } else {
                    self.look_again(&myself, queue);
                }
            }
            #[cfg(test)]
            TenantMessage::Crash => panic!("told to crash"),
        }
        Ok(())
    }
}

impl TenantActor {
    fn ask_for_turn(&self, myself: &ActorRef<TenantMessage>, queue: &mut Queue) {
        if queue.is_under_way || queue.proposals.is_empty() {
            return;
        }
        queue.is_under_way = true;
        let (gate, turns) = (Arc::clone(&self.gate), Arc::clone(&self.shared.turns));
        let myself = myself.clone();
        tokio::spawn(async move {
            // The account's own permit comes first, so that no account holds a turn while it waits for that permit.
            // Both semaphores are fair and are never closed.
            let Ok(account) = gate.acquire_owned().await else { return };
            let Ok(all) = turns.acquire_owned().await else { return };
            // If the actor is gone, dropping the message returns the turn.
            let _ = myself.cast(TenantMessage::Turn(Turn { _account: account, _all: all }));
        });
    }

    /// Moves as many proposals from the queue as fit into an entry. From here on they may be applied.
    fn pack(&self, queue: &mut Queue) -> Vec<QueuedProposal> {
        let limits = &self.shared.limits;
        let now = Instant::now();
        let mut entry: Vec<QueuedProposal> = Vec::new();
        let mut bytes = 0usize;
        let mut actions = 0usize;
        while entry.len() < limits.entry_proposals.max(1) {
            let Some(mut queued) = queue.proposals.pop_front() else { break };
            if queued.deadline <= now {
                queued.caller.answer(Err(Refused::TooLate));
                continue;
            }
            let with_bytes = bytes.saturating_add(queued.proposal.command.len());
            let with_actions = actions.saturating_add((limits.count_actions)(&queued.proposal.command));
            if (with_bytes > limits.entry_bytes || with_actions > limits.entry_actions) && !entry.is_empty() {
                queue.proposals.push_front(queued);
                break;
            }
            if queued.caller.pack() {
                entry.push(queued);
                bytes = with_bytes;
                actions = with_actions;
            }
        }
        entry
    }

    /// Proposes in a separate task, so that the actor keeps handling messages.
    fn propose(&self, myself: ActorRef<TenantMessage>, turn: Turn, entry: Vec<QueuedProposal>) {
        let shared = Arc::clone(&self.shared);
        tokio::spawn(async move {
            // Dropped in reverse order, even if the proposal panics: first the turn is returned, then the actor is
            // told.
            let _done = TellDone(myself);
            let _turn = turn;
            let (proposals, callers): (Vec<Proposal>, Vec<Waiting>) =
                entry.into_iter().map(|queued| (queued.proposal, queued.caller)).unzip();
            let result = (shared.propose)(proposals).await;
            answer_all(callers, result);
        });
    }

    fn may_leave(&self, myself: &ActorRef<TenantMessage>, queue: &Queue) -> bool {
        // The registry knows whether proposals are in progress. Without a registry the node is stopping.
        queue.last_work.elapsed() >= self.shared.limits.idle
            && self.registry.upgrade().is_none_or(|registry| registry.leave(&self.account, myself.get_id()))
    }

    /// Sets the only timer of this actor: to the time when it will have been idle for long enough, if no message arrives.
    fn look_again(&self, myself: &ActorRef<TenantMessage>, queue: &Queue) {
        let idle = self.shared.limits.idle.max(Duration::from_millis(1));
        let left = idle.saturating_sub(queue.last_work.elapsed());
        let wait = if left.is_zero() { idle } else { left };
        drop(myself.send_after(wait, || TenantMessage::IdleCheck));
    }
}

/// Gives each caller its own result, or `Unknown` if there is none.
fn answer_all(callers: Vec<Waiting>, result: Result<Vec<Applied>, Refused>) {
    match result {
        Ok(applied) => {
            let mut applied = applied.into_iter();
            for caller in callers {
                caller.answer(applied.next().ok_or(Refused::Unknown));
            }
        }
        Err(error) => {
            for caller in callers {
                caller.answer(Err(error));
            }
        }
    }
}

struct TellDone(ActorRef<TenantMessage>);

impl Drop for TellDone {
    fn drop(&mut self) {
        // This fails if the actor was replaced; the new actor requests its own turn.
        let _ = self.0.cast(TenantMessage::EntryDone);
    }
}
