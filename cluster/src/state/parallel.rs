//! Spreads the work of loading a state over several threads.

use std::panic::resume_unwind;
use std::thread;

/// The number of threads that load a state.
pub(super) fn count_threads() -> usize {
    thread::available_parallelism().map_or(1, usize::from).min(MAX_THREADS)
}

/// Runs `job` for each part on a thread of its own, and returns the results in the order of the parts.
pub(super) fn map_parts<P: Send, R: Send>(parts: Vec<P>, job: impl Fn(P) -> R + Sync) -> Vec<R> {
    if parts.len() <= 1 {
        return parts.into_iter().map(job).collect();
    }

    let job = &job;
    thread::scope(|scope| {
        let threads: Vec<_> = parts.into_iter().map(|part| scope.spawn(move || job(part))).collect();
        threads.into_iter().map(|thread| thread.join().unwrap_or_else(|panic| resume_unwind(panic))).collect()
    })
}

/// More threads would only wait for the one that reads the file.
const MAX_THREADS: usize = 4;
