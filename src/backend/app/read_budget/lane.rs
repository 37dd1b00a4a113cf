//! Keeps a handler that reads much from delaying the other tasks of the runtime.
//!
//! Most checks take microseconds, and some a second, so a scan for each would be too slow. A running handler cannot move to another
//! thread either. So its worker moves: after a few milliseconds, Tokio continues the other tasks on a new thread, and this one belongs
//! to the handler until it awaits. Such handlers take short turns by account, so that they do not crowd out the workers.

use std::num::NonZeroUsize;
use std::thread::available_parallelism;

use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::sync::OwnedSemaphorePermit;
use tokio::task::{block_in_place, spawn_blocking};
use tokio::time::timeout_at;

use super::{BudgetClass, BudgetExceeded, ReadBudget};
use crate::app::slots::{Budget, Slot, Turns};
use crate::domain::AccountId;

/// The handlers that have a thread to themselves.
#[derive(Debug)]
pub(super) struct Lane {
    threads: Budget,
    turns: Turns,
}

/// What one poll of a handler holds in its lane.
#[derive(Default)]
pub(super) struct LaneTicket {
    rows_in_turn: usize,
    thread: Option<Slot>,
    turn: Option<OwnedSemaphorePermit>,
}

/// About 3 ms.
pub(super) const ROWS_PER_TURN: usize = 16_384;
const SHARED_THREADS: usize = 256;
/// What two lanes can take from Tokio's blocking pool. Accounts together reach twice a shared limit.
pub const MAX_THREADS: usize = 2 * 2 * SHARED_THREADS;

impl Lane {
    pub(super) fn new() -> Self {
        let processors = available_parallelism().map_or(1, NonZeroUsize::get);
        Self { threads: Budget::default(), turns: Turns::new(processors) }
    }
}

impl LaneTicket {
    pub(super) fn count_rows(&mut self, budget: &ReadBudget, rows: usize) -> Result<(), BudgetExceeded> {
        self.rows_in_turn += rows;
        if self.rows_in_turn < ROWS_PER_TURN { Ok(()) } else { self.wait_for_turn(budget) }
    }

    pub(super) fn wait_for_turn(&mut self, budget: &ReadBudget) -> Result<(), BudgetExceeded> {
        self.rows_in_turn = 0;
        self.turn = None;
        let runtime = Handle::current();
        if runtime.runtime_flavor() != RuntimeFlavor::MultiThread {
            return Ok(());
        }

        let account = budget.lock().account.unwrap_or(AccountId::CLUSTER);
        let is_read = budget.is_read();
        let is_stream = budget.lock().class == BudgetClass::Stream;
        let lane = if is_read || is_stream { &budget.node.read_lane } else { &budget.node.write_lane };
        self.thread = self.thread.take().or_else(|| lane.threads.take(account, SHARED_THREADS));
        if self.thread.is_none() {
            return if is_read { Err(BudgetExceeded::SharedThreads) } else { Ok(()) };
        }

        let next_turn = timeout_at(budget.deadline, async {
            // This thread would get its worker back unless the blocking pool has started it, and the pool starts work in order.
            drop(spawn_blocking(|| ()).await);
            lane.turns.wait(account).await
        });
        self.turn = block_in_place(|| runtime.block_on(next_turn)).map_err(|_| BudgetExceeded::Time)?;
        Ok(())
    }
}
