//! Gives each request a budget of rows, memory and time for its reads.
//!
//! The router and the LDAP server run every request in [`ReadBudget::run`], and scans inherit the budget. Views report their reads to it,
//! so a handler does nothing. Tasks that a request spawns have no limits: downloads, feeds, imports and backups. See [`spawn_stream`].
//!
//! # Why a read is stopped by unwinding
//! A view that ran out must not say "no such row": that row may be a revocation. An error would do the same wherever a caller treats
//! it as "no". Unwinding cannot be mistaken for data, and leaves the handler as its timeout does. So never read rows while shared
//! state is half updated, except in [`run_unmetered`].
//!
//! # Why memory is measured, and not the bytes that were read
//! A search reads a gigabyte and keeps nothing, while a few rows can multiply into a gigabyte of paths. Only the allocator can tell these apart.

#[cfg(panic = "abort")]
compile_error!(
    "a read beyond its budget is stopped by unwinding, so `panic = \"abort\"` would let a request end the node"
);

mod lane;
mod section;
#[cfg(test)]
mod tests;

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;

use super::slots::{Budget, Slot};
use crate::domain::AccountId;
use lane::Lane;
pub use lane::MAX_THREADS;
pub use section::run_unmetered;
pub(super) use section::{count_as_rows, current_budget, stop_request};

/// What the requests of a node share.
#[derive(Debug)]
pub struct ReadBudgets {
    max_rows: usize,
    max_bytes: usize,
    memory: Budget,
    read_lane: Lane,
    write_lane: Lane,
}

/// The budget of one request. Its scans share it.
#[derive(Debug)]
pub struct ReadBudget {
    node: Arc<ReadBudgets>,
    max_rows: usize,
    begun: Instant,
    deadline: Instant,
    has_ended: Arc<AtomicBool>,
    usage: Mutex<Usage>,
}

/// Which limits stop a request. Its deadline always does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BudgetClass {
    /// Its own limits, and those that it shares with other requests.
    #[default]
    Read,
    /// Has queues and memory that reads cannot take, so that they hold back no revocation.
    Write,
    /// A read that cannot be paged, such as a configuration: any number of rows, and twice the memory.
    LargeRead,
    /// The same for a write.
    LargeWrite,
    /// None: for streams, which have limits of their own, and for revocations whose reads grow with the account.
    Unlimited,
    /// None either, but it takes turns with reads.
    Stream,
}

/// Why a request was stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BudgetExceeded {
    #[error("This request reads more than {0} rows, which is the limit. Request fewer items at once.")]
    Rows(usize),
    #[error(
        "This request needs more than {0} bytes of memory, which is the limit (`max_read_bytes`). Request fewer items at once."
    )]
    Memory(usize),
    #[error(
        "This request needs more than {0} bytes of memory, which is the limit (twice `max_read_bytes`). Ask an operator to raise it."
    )]
    LargeMemory(usize),
    #[error("Other requests use the memory for large reads (`max_read_bytes`). Try again in a moment.")]
    SharedMemory,
    #[error("Too many large reads are running on this node. Try again in a moment.")]
    SharedThreads,
    #[error("The request timed out (`request_timeout`); its outcome is unknown.")]
    Time,
}

#[derive(Debug, Default)]
struct Usage {
    class: BudgetClass,
    /// The first account whose rows were reported.
    account: Option<AccountId>,
    rows: usize,
    bytes: usize,
    shared_memory: Option<Slot>,
    /// From the end of a scan until the next poll.
    has_large_result: bool,
    has_written: bool,
}

/// A response body that counts against the shared memory until the client has read it.
struct CountedBody {
    body: Bytes,
    _memory: Option<Slot>,
}

pub(super) struct LiftedLimits(Arc<ReadBudget>);

/// Stops the scans of a request when it is dropped.
struct RunningRequest<'b>(&'b ReadBudget);

const MIB: usize = 1024 * 1024;
/// More than a release build can read in a second.
const MAX_ROWS: usize = 20_000_000;
/// The shared memory is counted in these units, so most requests never take its lock.
pub const SHARED_UNIT_BYTES: usize = MIB / 4;
/// Requests up to this size may exceed the shared memory by a quarter, so that a few large ones do not keep them out.
const MODEST_BYTES: usize = 4 * MIB;
/// A list with fewer rows is late for another reason than its size.
const MODEST_ROWS: usize = 100_000;
/// The deadline of an upload is days away.
const MAX_OPTIONAL_TIME: Duration = Duration::from_secs(5);

impl BudgetClass {
    const fn limits_rows(self) -> bool {
        matches!(self, Self::Read | Self::Write)
    }

    const fn is_large(self) -> bool {
        matches!(self, Self::LargeRead | Self::LargeWrite)
    }
}

impl ReadBudgets {
    pub fn new(max_bytes: usize) -> Self {
        Self {
            max_rows: MAX_ROWS,
            max_bytes,
            memory: Budget::default(),
            read_lane: Lane::new(),
            write_lane: Lane::new(),
        }
    }

    pub fn open(self: &Arc<Self>, class: BudgetClass, deadline: Instant) -> Arc<ReadBudget> {
        let usage = Mutex::new(Usage { class, ..Usage::default() });
        Arc::new(ReadBudget {
            node: Arc::clone(self),
            max_rows: self.max_rows,
            begun: Instant::now(),
            deadline,
            has_ended: Arc::default(),
            usage,
        })
    }
}

impl ReadBudget {
    /// Runs a request until it ends or exceeds the budget.
    pub async fn run<T>(
        self: &Arc<Self>,
        mut request: Pin<&mut (dyn Future<Output = T> + Send + '_)>,
    ) -> Result<T, BudgetExceeded> {
        let _running = RunningRequest(self);
        poll_fn(|context| match section::run_on_worker(self, || request.as_mut().poll(context)) {
            Ok(polled) => polled.map(Ok),
            Err(exceeded) => Poll::Ready(Err(exceeded)),
        })
        .await
    }

    /// Runs a part of the request on a thread that serves nothing else.
    pub(super) fn run_scan<T>(self: &Arc<Self>, scan: impl FnOnce() -> T) -> Result<T, BudgetExceeded> {
        let result = section::run_on_own_thread(self, scan)?;

        let mut usage = self.lock();
        usage.has_large_result = usage.bytes > MIB;
        Ok(result)
    }

    /// Counts the response against the shared memory until it is sent. Otherwise slow clients could keep any number of them.
    pub fn count_response(&self, body: Bytes) -> Result<Bytes, BudgetExceeded> {
        let mut usage = self.lock();
        usage.bytes = body.len();
        usage.reserve_memory(&self.node)?;
        Ok(Bytes::from_owner(CountedBody { body, _memory: usage.shared_memory.take() }))
    }

    /// Whether the request has sent a command.
    pub fn has_written(&self) -> bool {
        self.lock().has_written
    }

    pub(super) fn is_read(&self) -> bool {
        matches!(self.lock().class, BudgetClass::Read | BudgetClass::LargeRead)
    }

    fn add_bytes(&self, bytes: isize) {
        let mut usage = self.lock();
        usage.bytes = usage.bytes.saturating_add_signed(bytes);
    }

    fn charge_rows(&self, account: AccountId, rows: usize) -> Result<(), BudgetExceeded> {
        let mut usage = self.lock();
        usage.account.get_or_insert(account);
        usage.rows += rows;

        if self.has_ended.load(Ordering::Relaxed) || Instant::now() >= self.deadline {
            return Err(BudgetExceeded::Time);
        }
        if usage.rows > self.max_rows && usage.class.limits_rows() {
            return Err(BudgetExceeded::Rows(self.max_rows));
        }
        usage.reserve_memory(&self.node)
    }

    fn lock(&self) -> MutexGuard<'_, Usage> {
        self.usage.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Usage {
    fn reserve_memory(&mut self, node: &ReadBudgets) -> Result<(), BudgetExceeded> {
        let quarters = |count: usize| node.max_bytes / 4 * count;
        let is_modest = self.bytes <= MODEST_BYTES;

        // What the request's account may hold, and what all accounts but the largest may.
        let (own_limit, shared_limit) = match self.class {
            // An upload has limits of its own, and frees its memory on other threads.
            BudgetClass::Unlimited | BudgetClass::Stream => return Ok(()),
            BudgetClass::Read | BudgetClass::Write if self.bytes > node.max_bytes => {
                return Err(BudgetExceeded::Memory(node.max_bytes));
            }
            _ if self.bytes > quarters(8) => return Err(BudgetExceeded::LargeMemory(quarters(8))),
            BudgetClass::Write if is_modest => (usize::MAX, usize::MAX),
            // A form with an error shows its page again, however large that is.
            BudgetClass::Write | BudgetClass::LargeWrite => (quarters(9), quarters(6)),
            // An export must not keep out the usual reads of its account.
            BudgetClass::Read | BudgetClass::LargeRead if is_modest => (quarters(8), quarters(5)),
            BudgetClass::LargeRead => (quarters(8), quarters(4)),
            BudgetClass::Read => (quarters(4), quarters(4)),
        };

        let shared_bytes = self.bytes - self.bytes % SHARED_UNIT_BYTES;
        let Some(account) = self.account.filter(|_| shared_bytes > 0) else {
            self.shared_memory = None;
            return Ok(());
        };
        let slot = self.shared_memory.get_or_insert_with(|| node.memory.open(account));
        if slot.resize(shared_bytes, own_limit, shared_limit) {
            return Ok(());
        }

        // Unwinding takes a while, and the others must not fail meanwhile.
        self.shared_memory = None;
        Err(BudgetExceeded::SharedMemory)
    }
}

impl AsRef<[u8]> for CountedBody {
    fn as_ref(&self) -> &[u8] {
        &self.body
    }
}

impl Drop for LiftedLimits {
    fn drop(&mut self) {
        let mut usage = self.0.lock();
        usage.class = BudgetClass::Write;
        usage.rows = 0;
    }
}

impl Drop for RunningRequest<'_> {
    fn drop(&mut self) {
        self.0.has_ended.store(true, Ordering::Relaxed);
    }
}

/// Whether a list may go on. Otherwise it ends its page, or marks itself as cut, while the request can still respond.
pub fn has_room() -> bool {
    let Some(budget) = current_budget() else { return true };
    let usage = budget.lock();

    let is_late = usage.rows > MODEST_ROWS && budget.begun.elapsed() > (budget.deadline - budget.begun) / 2;
    let is_large = usage.rows > budget.max_rows / 4 * 3 || usage.bytes > budget.node.max_bytes / 4 * 3;
    !usage.class.limits_rows() || !(is_late || is_large)
}

/// Spawns the task that writes a download or a feed. Nothing stops it, but a long read leaves the worker to other tasks: such a
/// task authorizes its caller again for each part.
pub fn spawn_stream(stream: impl Future<Output = ()> + Send + 'static) {
    const NEVER: Duration = Duration::from_hours(30 * 365 * 24);

    let budget =
        current_budget().map(|request| request.node.open(BudgetClass::Stream, Instant::now() + NEVER));
    let mut stream = Box::pin(stream);
    tokio::spawn(async move {
        match budget {
            Some(budget) => budget.run(stream.as_mut()).await.unwrap_or(()),
            None => stream.await,
        }
    });
}

/// Counts the memory that the request has taken without reading a row. Like a read, this may unwind.
pub fn charge_memory(account: AccountId) {
    count_as_rows(account, 0);
}

/// The same for an upload of this size so far. Another task has allocated its parts, so copying them seems to take nothing.
pub fn charge_upload(account: AccountId, bytes: usize) {
    let Some(budget) = current_budget() else { return };
    charge_memory(account);

    budget.lock().bytes = bytes;
    charge_memory(account);
}

/// Makes the current request, a write, [`BudgetClass::Unlimited`] until the result is dropped.
pub(super) fn lift_limits() -> Option<LiftedLimits> {
    let budget = current_budget()?;
    budget.lock().class = BudgetClass::Unlimited;
    Some(LiftedLimits(budget))
}

/// Within a scan: runs a read that the request can do without, such as a preview, on a budget of its own. `None` if it exceeds that.
/// It leaves a quarter of the remaining time.
pub fn run_optional<T>(read: impl FnOnce() -> T) -> Option<T> {
    run_within(MAX_ROWS, MAX_OPTIONAL_TIME, read)
}

/// As [`run_optional`], but it gives up after `time` at the latest.
pub(super) fn run_optional_for<T>(time: Duration, read: impl FnOnce() -> T) -> Option<T> {
    run_within(MAX_ROWS, time, read)
}

/// As [`run_optional`], for a detail of a page, such as the count on a tab. It gets so few rows that it needs no scan.
pub fn run_if_cheap<T>(read: impl FnOnce() -> T) -> Option<T> {
    run_within(lane::ROWS_PER_TURN, MAX_OPTIONAL_TIME, read)
}

fn run_within<T>(max_rows: usize, time: Duration, read: impl FnOnce() -> T) -> Option<T> {
    let Some(outer) = current_budget() else { return Some(read()) };
    let now = Instant::now();
    let deadline = now + time.min((outer.deadline - now) * 3 / 4);
    // A large request may already hold more than its account gets for other reads.
    let class = if outer.lock().class.is_large() { BudgetClass::LargeRead } else { BudgetClass::Read };
    let inner = Arc::new(ReadBudget {
        node: Arc::clone(&outer.node),
        max_rows: max_rows.min(outer.max_rows),
        begun: now,
        deadline,
        has_ended: Arc::clone(&outer.has_ended),
        usage: Mutex::new(Usage { class, ..Usage::default() }),
    });
    let result = inner.run_scan(read).ok()?;

    // The request keeps the result.
    let used = std::mem::take(&mut *inner.lock());
    let mut usage = outer.lock();
    usage.account = usage.account.or(used.account);
    // The larger slot stands for both until the next charge.
    if used.bytes > usage.bytes {
        usage.shared_memory = used.shared_memory;
    }
    usage.bytes += used.bytes;
    Some(result)
}

/// Each command renews the rows, so that a request with many of them is not stopped halfway.
pub(super) fn record_command() {
    let Some(budget) = current_budget() else { return };
    let mut usage = budget.lock();
    usage.class = match usage.class {
        BudgetClass::Read | BudgetClass::Write => BudgetClass::Write,
        BudgetClass::LargeRead | BudgetClass::LargeWrite => BudgetClass::LargeWrite,
        BudgetClass::Unlimited | BudgetClass::Stream => usage.class,
    };
    usage.has_written = true;
    usage.rows = 0;
}
