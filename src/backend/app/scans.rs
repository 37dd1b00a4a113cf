//! Runs reads whose cost grows with an account, so that they delay no other request.
//!
//! # Why
//! - Each scan has a thread of its own with a low priority, so the runtime's threads get the processor first. Tokio's blocking
//!   pool would not do: disk I/O needs it too, and a thread cannot regain its priority.
//! - A scan waits in its account's queue before it joins that of the node. So an account has only a few places there, however
//!   many requests it sends.
//! - SCIM and LDAP have queues of their own, so that their clients cannot keep an administrator waiting.
//! - Requests that only read wait apart from writes and jobs, so that they hold back no revocation.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::thread;

use tokio::sync::{Semaphore, oneshot};

use super::Failure;
use super::read_budget::{current_budget, stop_request};
use crate::domain::AccountId;

/// The queues of scans. Clones share them.
#[derive(Clone, Debug)]
pub struct Scans {
    reads: ScanQueues,
    others: ScanQueues,
}

#[derive(Clone, Debug)]
struct ScanQueues {
    per_account: usize,
    accounts: Arc<Mutex<BTreeMap<AccountId, Weak<Semaphore>>>>,
    node: Arc<Semaphore>,
}

impl Scans {
    /// Queues that let this many scans of reads run at the same time, and as many others.
    pub fn new(per_account: usize, per_node: usize) -> Self {
        let create =
            || ScanQueues { per_account, accounts: Arc::default(), node: Arc::new(Semaphore::new(per_node)) };
        Self { reads: create(), others: create() }
    }

    /// Waits for a turn, and runs `scan` within the [budget](super::read_budget) of the current request, if there is one.
    ///
    /// # Errors
    /// [`Failure::Internal`] if the scan panics.
    pub async fn run<T: Send + 'static>(
        &self,
        account: AccountId,
        scan: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Failure> {
        let is_read = current_budget().is_some_and(|budget| budget.is_read());
        let queues = if is_read { &self.reads } else { &self.others };

        // Nothing closes the semaphores.
        let account_turn = queues.queue_of(account).acquire_owned().await;
        let node_turn = Arc::clone(&queues.node).acquire_owned().await;
        run_unqueued(move || {
            let _turns = (account_turn, node_turn);
            scan()
        })
        .await
    }
}

impl ScanQueues {
    fn queue_of(&self, account: AccountId) -> Arc<Semaphore> {
        let mut accounts = self.accounts.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(queue) = accounts.get(&account).and_then(Weak::upgrade) {
            return queue;
        }

        let queue = Arc::new(Semaphore::new(self.per_account));
        accounts.retain(|_, queue| queue.strong_count() > 0);
        accounts.insert(account, Arc::downgrade(&queue));
        queue
    }
}

/// Runs a scan that something else limits, and that must not wait for a turn.
///
/// # Errors
/// As [`Scans::run`].
pub async fn run_unqueued<T: Send + 'static>(
    scan: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Failure> {
    let budget = current_budget();
    let running = start_unqueued(move || match budget {
        Some(budget) => budget.run_scan(scan),
        None => Ok(scan()),
    });

    let result = running.await.map_err(|_| Failure::Internal("a scan failed"))?;
    Ok(result.unwrap_or_else(|exceeded| stop_request(exceeded)))
}

/// Starts a scan without a budget, such as a download, which would keep its turn while it waits for the client. The
/// receiver gets an error if the scan panics or cannot start.
pub(super) fn start_unqueued<T: Send + 'static>(
    scan: impl FnOnce() -> T + Send + 'static,
) -> oneshot::Receiver<T> {
    let (sender, receiver) = oneshot::channel();
    let started = thread::Builder::new().name("scan".to_owned()).spawn(move || {
        lower_priority();
        drop(sender.send(scan()));
    });
    if let Err(error) = started {
        tracing::error!(%error, "cannot start a thread for a scan");
    }
    receiver
}

/// While all processors are busy, the thread still gets about a tenth of one, as a password hash does.
fn lower_priority() {
    // An unoptimized scan would then miss its deadline.
    if crate::IS_DEV_BUILD {
        return;
    }

    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::process::setpriority_process(Some(rustix::thread::gettid()), 10) {
        tracing::debug!(%error, "cannot lower the priority of a scan");
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use futures_util::FutureExt;

    use super::*;

    #[tokio::test]
    async fn the_queue_of_one_account_does_not_delay_another() {
        let scans = Scans::new(1, 2);
        let (finish, finished) = mpsc::channel::<()>();
        let mut running = Box::pin(scans.run(AccountId::DEFAULT, move || finished.recv().is_ok()));
        let mut waiting = Box::pin(scans.run(AccountId::DEFAULT, || 2));
        assert!(running.as_mut().now_or_never().is_none());
        assert!(waiting.as_mut().now_or_never().is_none());

        assert_eq!(scans.run(AccountId::CLUSTER, || 3).await.unwrap(), 3);

        // The scan keeps its turn after its request has ended.
        drop(running);
        assert!(waiting.as_mut().now_or_never().is_none());
        assert_eq!(scans.others.node.available_permits(), 1);

        finish.send(()).unwrap();
        assert_eq!(waiting.await.unwrap(), 2);
    }

    #[tokio::test]
    async fn a_scan_that_panics_returns_its_turn() {
        let scans = Scans::new(1, 1);
        assert!(scans.run(AccountId::DEFAULT, || Vec::<u8>::new().remove(0)).await.is_err());
        assert_eq!(scans.run(AccountId::DEFAULT, || 1).await.unwrap(), 1);
    }
}
