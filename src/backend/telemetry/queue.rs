//! Writes log lines on a thread of its own.
//!
//! # Why
//! A write to a pipe blocks while nothing reads it, as when journald or a log driver hangs. On a thread of the runtime, that
//! would stop the node. So lines wait in a bounded queue, and further ones are dropped and counted.

use std::io::{self, Write};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The lines that wait to be written. Each call of `write` must pass a whole line, as `tracing` does.
#[derive(Debug, Default)]
pub(super) struct LogQueue {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct State {
    waiting: Vec<Vec<u8>>,
    /// The length of the waiting lines, and of those being written.
    bytes: usize,
    /// When the present write began.
    writing_since: Option<Instant>,
    dropped_lines: u64,
}

/// The state of the log output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogOutput {
    /// How long the present write has taken so far.
    pub wait: Duration,
    pub dropped_lines: u64,
}

impl LogQueue {
    /// Starts the thread, which runs as long as the process.
    pub(super) fn start(mut output: impl Write + Send + 'static) -> io::Result<Arc<Self>> {
        let queue = Arc::new(Self::default());
        let shared = Arc::clone(&queue);
        std::thread::Builder::new().name("log".to_owned()).spawn(move || {
            loop {
                shared.write_waiting(&mut output);
            }
        })?;
        Ok(queue)
    }

    pub(super) fn read_output(&self) -> LogOutput {
        let state = self.lock();
        let wait = state.writing_since.map_or_default(|since| since.elapsed());
        LogOutput { wait, dropped_lines: state.dropped_lines }
    }

    /// Waits until all lines are written, for `within` at most.
    pub(super) fn flush(&self, within: Duration) {
        drop(self.changed.wait_timeout_while(self.lock(), within, |state| state.bytes > 0));
    }

    fn write_waiting(&self, output: &mut impl Write) {
        let waiting = self.changed.wait_while(self.lock(), |state| state.waiting.is_empty());
        let lines = std::mem::take(&mut waiting.unwrap_or_else(PoisonError::into_inner).waiting);

        // One line at a time, so that it is not torn by other processes that write to the same pipe.
        for line in lines {
            self.lock().writing_since = Some(Instant::now());
            let is_written = output.write_all(&line).is_ok();

            let mut state = self.lock();
            state.writing_since = None;
            state.bytes -= line.len();
            state.dropped_lines += u64::from(!is_written);
        }
        self.changed.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Write for &LogQueue {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let mut state = self.lock();
        if state.bytes + line.len() > MAX_BYTES {
            state.dropped_lines += 1;
        } else {
            state.bytes += line.len();
            state.waiting.push(line.to_vec());
            self.changed.notify_all();
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

const MAX_BYTES: usize = 4 << 20;

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    #[test]
    fn a_full_pipe_blocks_no_caller_and_only_the_newest_lines_are_dropped() {
        let (mut reader, writer) = io::pipe().unwrap();
        let queue = LogQueue::start(writer).unwrap();
        let line = |number: usize| format!("{number:01023}\n").into_bytes();

        let all = 2 * MAX_BYTES / 1_024;
        for number in 0..all {
            (&*queue).write_all(&line(number)).unwrap();
        }
        // The pipe cannot take a quarter of the queue.
        while queue.read_output().wait.is_zero() {
            std::thread::yield_now();
        }
        let kept = all - usize::try_from(queue.read_output().dropped_lines).unwrap();
        assert!((all / 2..all * 3 / 4).contains(&kept), "{kept} of {all}");

        let mut written = vec![0; kept * 1_024];
        reader.read_exact(&mut written).unwrap();
        assert!(written.starts_with(&(0..all / 2).flat_map(line).collect::<Vec<u8>>()));
        LogQueue::flush(&queue, Duration::from_mins(1));
        assert_eq!(queue.read_output().wait, Duration::ZERO);
    }
}
