//! Finds the actor of an account, and starts one if there is none.
//!
//! The state that a crash must not lose is kept here, and not in the actor.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use ractor::{ActorId, ActorRef, ActorRuntime, MessagingErr};
use tokio::sync::Semaphore;

use super::actor::TenantActor;
use super::admission::{Admitted, Counter};
use super::message::TenantMessage;
use super::{AccountKey, Refused, Shared};

/// The queues of all accounts.
///
/// Messages are sent under the lock. A queue is removed under the lock too, and only if its account has no proposal in
/// progress. So no message goes to an actor that is about to stop.
#[derive(Default)]
pub(super) struct Registry {
    state: Mutex<State>,
    crashes: AtomicU64,
}

#[derive(Default)]
struct State {
    queues: BTreeMap<AccountKey, Registered>,
    is_closed: bool,
}

/// The part of a queue that survives a crash of its actor.
struct Registered {
    actor: ActorRef<TenantMessage>,
    under_way: Arc<Counter>,
    /// One permit: one entry in flight, even if that entry is the last one of a crashed actor.
    gate: Arc<Semaphore>,
}

impl Registered {
    /// Whether removing the queue loses nothing.
    fn is_spare(&self) -> bool {
        self.under_way.count() == 0
    }
}

impl Registry {
    /// Admits a message of `bytes` bytes and sends it to the account's actor.
    pub(super) fn send(
        self: &Arc<Self>,
        shared: &Arc<Shared>,
        supervisor: &ActorRef<()>,
        account: &AccountKey,
        bytes: usize,
        message: impl FnOnce(Admitted) -> TenantMessage,
    ) -> Result<(), Refused> {
        let mut state = self.lock();
        if state.is_closed {
            return Err(Refused::NotDone);
        }
        let start = |gate: &Arc<Semaphore>| self.start(shared, supervisor, account, gate);
        let registered = if let Some(registered) = state.queues.get_mut(account) {
            registered
        } else {
            let gate = Arc::new(Semaphore::new(1));
            let registered = Registered { actor: start(&gate)?, under_way: shared.admission.account(), gate };
            state.queues.entry(account.clone()).or_insert(registered)
        };
        let admitted = shared.admission.take(&registered.under_way, bytes)?;
        match registered.actor.cast(message(admitted)) {
            Ok(()) => Ok(()),
            Err(MessagingErr::SendErr(message)) => {
                // The actor has crashed, and the supervisor has not replaced it yet.
                registered.actor = start(&registered.gate)?;
                registered.actor.cast(message).map_err(|_| Refused::NotDone)
            }
            Err(MessagingErr::ChannelClosed | MessagingErr::InvalidActorType) => Err(Refused::NotDone),
        }
    }

    /// Removes the queue of an idle actor. Returns `false` if the account has work again, or another actor.
    pub(super) fn leave(&self, account: &AccountKey, actor: ActorId) -> bool {
        let mut state = self.lock();
        let may_leave = |registered: &Registered| registered.actor.get_id() == actor && registered.is_spare();
        let leaves = state.queues.get(account).is_some_and(may_leave);
        if leaves {
            state.queues.remove(account);
        }
        leaves
    }

    /// Replaces a crashed actor, or removes the queue if the account has no proposal in progress.
    pub(super) fn replace(self: &Arc<Self>, shared: &Arc<Shared>, supervisor: &ActorRef<()>, actor: ActorId) {
        self.crashes.fetch_add(1, Ordering::Relaxed);
        let mut state = self.lock();
        let Some((account, registered)) =
            state.queues.iter_mut().find(|(_, registered)| registered.actor.get_id() == actor)
        else {
            return;
        };
        let account = account.clone();
        if !registered.is_spare()
            && let Ok(fresh) = self.start(shared, supervisor, &account, &registered.gate)
        {
            registered.actor = fresh;
        } else {
            state.queues.remove(&account);
        }
    }

    pub(super) fn close(&self) {
        self.lock().is_closed = true;
    }

    pub(super) fn stop_all(&self) {
        for registered in self.lock().queues.values() {
            registered.actor.stop(None);
        }
    }

    pub(super) fn len(&self) -> usize {
        self.lock().queues.len()
    }

    pub(super) fn crashes(&self) -> u64 {
        self.crashes.load(Ordering::Relaxed)
    }

    #[cfg(test)]
    pub(super) fn actor(&self, account: &AccountKey) -> Option<ActorRef<TenantMessage>> {
        self.lock().queues.get(account).map(|registered| registered.actor.clone())
    }

    fn start(
        self: &Arc<Self>,
        shared: &Arc<Shared>,
        supervisor: &ActorRef<()>,
        account: &AccountKey,
        gate: &Arc<Semaphore>,
    ) -> Result<ActorRef<TenantMessage>, Refused> {
        let actor = TenantActor {
            account: account.clone(),
            shared: Arc::clone(shared),
            registry: Arc::downgrade(self),
            gate: Arc::clone(gate),
        };
        ActorRuntime::spawn_linked_instant(None, actor, (), supervisor.get_cell())
            .map(|(actor, _)| actor)
            .map_err(|_| Refused::NotDone)
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        // No code under the lock can leave the state half changed, so a poisoned lock is still usable.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
