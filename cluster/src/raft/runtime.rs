//! The runtime that openraft runs on: tokio, with a random source that a simulation can seed.

use std::cell::Cell;
use std::future::Future;
use std::time::Duration;

use futures_util::FutureExt;
use openraft_rt::deterministic_rng::DeterministicRng;
use openraft_rt::{AsyncRuntime, OptionalSend};
use openraft_rt_tokio::TokioRuntime;
use tokio::runtime::{Handle, RuntimeFlavor};

/// tokio, with a random source that can be seeded.
#[derive(Debug)]
pub(crate) struct Runtime(TokioRuntime);

thread_local! {
    /// The state of this thread's random source, when a simulation has seeded it.
    static SEED: Cell<Option<u64>> = const { Cell::new(None) };
}

/// Seeds the random numbers that openraft draws on this thread.
#[cfg(any(test, feature = "testing"))]
pub(crate) fn seed_thread(seed: u64) {
    SEED.set(Some(seed));
}

/// A random number from 0 to 1, from the same source.
pub(crate) fn draw_fraction() -> f64 {
    let high_bits = u32::try_from(next_seed() >> 32).unwrap_or(u32::MAX);
    f64::from(high_bits) / f64::from(u32::MAX)
}

/// Runs work that may wait for the disk, while another thread takes over the other tasks. A simulation has only one.
pub(crate) fn block_in_place<T>(work: impl FnOnce() -> T) -> T {
    let has_workers = Handle::current().runtime_flavor() == RuntimeFlavor::MultiThread;
    if has_workers { tokio::task::block_in_place(work) } else { work() }
}

fn next_seed() -> u64 {
    if let Some(seed) = SEED.get() {
        SEED.set(Some(seed.wrapping_add(0x9e37_79b9_7f4a_7c15)));
        return seed;
    }
    let mut bytes = [0; 8];
    match aws_lc_rs::rand::fill(&mut bytes) {
        Ok(()) => u64::from_le_bytes(bytes),
        // Only election timeouts are drawn, and they need to differ between nodes, not to be secret.
        Err(aws_lc_rs::error::Unspecified) => u64::from(std::process::id()),
    }
}

impl AsyncRuntime for Runtime {
    type JoinError = <TokioRuntime as AsyncRuntime>::JoinError;
    type JoinHandle<T: OptionalSend + 'static> = <TokioRuntime as AsyncRuntime>::JoinHandle<T>;
    type Sleep = <TokioRuntime as AsyncRuntime>::Sleep;
    type Instant = <TokioRuntime as AsyncRuntime>::Instant;
    type TimeoutError = <TokioRuntime as AsyncRuntime>::TimeoutError;
    type Timeout<R, T: Future<Output = R> + OptionalSend> = <TokioRuntime as AsyncRuntime>::Timeout<R, T>;
    type ThreadLocalRng = <DeterministicRng<TokioRuntime> as AsyncRuntime>::ThreadLocalRng;
    type Mpsc = <TokioRuntime as AsyncRuntime>::Mpsc;
    type Watch = <TokioRuntime as AsyncRuntime>::Watch;
    type Oneshot = <TokioRuntime as AsyncRuntime>::Oneshot;
    type Mutex<T: OptionalSend + 'static> = <TokioRuntime as AsyncRuntime>::Mutex<T>;

    fn spawn<T>(future: T) -> Self::JoinHandle<T::Output>
    where
        T: Future + OptionalSend + 'static,
        T::Output: OptionalSend + 'static,
    {
        TokioRuntime::spawn(future)
    }

    fn sleep(duration: Duration) -> Self::Sleep {
        TokioRuntime::sleep(duration)
    }

    fn sleep_until(deadline: Self::Instant) -> Self::Sleep {
        TokioRuntime::sleep_until(deadline)
    }

    fn timeout<R, F: Future<Output = R> + OptionalSend>(
        duration: Duration,
        future: F,
    ) -> Self::Timeout<R, F> {
        TokioRuntime::timeout(duration, future)
    }

    fn timeout_at<R, F: Future<Output = R> + OptionalSend>(
        deadline: Self::Instant,
        future: F,
    ) -> Self::Timeout<R, F> {
        TokioRuntime::timeout_at(deadline, future)
    }

    fn is_panic(error: &Self::JoinError) -> bool {
        TokioRuntime::is_panic(error)
    }

    fn thread_rng() -> Self::ThreadLocalRng {
        // openraft exports no other way to get this type. The future is ready at once.
        loop {
            let draw = async { DeterministicRng::<TokioRuntime>::thread_rng() };
            if let Some(rng) = DeterministicRng::<TokioRuntime>::scope(next_seed(), draw).now_or_never() {
                return rng;
            }
        }
    }

    fn new(threads: usize) -> Self {
        Self(TokioRuntime::new(threads))
    }

    fn block_on<F, T>(&mut self, future: F) -> T
    where
        F: Future<Output = T>,
    {
        self.0.block_on(future)
    }
}
