//! The signals that a running node receives from a terminal, an init system, a parent process or a hook.
//!
//! | signal | what it does |
//! |---|---|
//! | TERM, INT, QUIT | stops in order |
//! | HUP | reads files again, see [`Stop::on_hangup`]; stops if the terminal where the process was started is gone |
//! | USR1, USR2 | nothing: programs that rotate logs or certificates send them, and by default they end a process |

use std::fs::File;
use std::future::pending;
use std::io::{self, IsTerminal};
use std::sync::mpsc;
use std::time::Duration;

use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::oneshot;

/// Reports when the process must stop. Create it early, so that no signal is lost.
pub struct Stop {
    stopping: [Signal; 3],
    hangup: Signal,
    ignored: [Signal; 2],
    /// Completes when the parent process ends.
    parent: Option<oneshot::Receiver<()>>,
    has_terminal: bool,
    on_hangup: Vec<Box<dyn Fn() + Send>>,
}

impl Stop {
    /// Listens for signals, and for the end of standard input if asked to.
    ///
    /// # Errors
    /// When the system refuses the signal handlers.
    pub fn new(with_stdin: bool) -> io::Result<Self> {
        Ok(Self {
            stopping: [
                signal(SignalKind::interrupt())?,
                signal(SignalKind::terminate())?,
                signal(SignalKind::quit())?,
            ],
            hangup: signal(SignalKind::hangup())?,
            ignored: [signal(SignalKind::user_defined1())?, signal(SignalKind::user_defined2())?],
            parent: with_stdin.then(end_of_stdin),
            has_terminal: io::stdin().is_terminal(),
            on_hangup: Vec::new(),
        })
    }

    /// Also stops when the process that has locked this file ends, for any reason.
    pub fn with_holder(&mut self, lock: File) {
        self.parent = Some(until(move || drop(lock.lock_shared())));
    }

    /// Adds a function that runs at each SIGHUP. It must return quickly.
    pub fn on_hangup(&mut self, read_again: impl Fn() + Send + 'static) {
        self.on_hangup.push(Box::new(read_again));
    }

    /// Returns when a stop was requested. From then on, the process has 10 s.
    pub async fn asked(&mut self) {
        loop {
            let [interrupt, terminate, quit] = &mut self.stopping;
            let [usr1, usr2] = &mut self.ignored;
            let parent = async {
                match &mut self.parent {
                    Some(ended) => drop(ended.await),
                    None => pending().await,
                }
            };
            tokio::select! {
                _ = interrupt.recv() => break,
                _ = terminate.recv() => break,
                _ = quit.recv() => break,
                () = parent => break,
                _ = self.hangup.recv() => {
                    // When the user closes the terminal, the node must not continue unnoticed. `nohup` replaces standard input.
                    if self.has_terminal && !io::stdin().is_terminal() {
                        break;
                    }
                    self.on_hangup.iter().for_each(|read_again| read_again());
                }
                _ = usr1.recv() => say_ignored("SIGUSR1"),
                _ = usr2.recv() => say_ignored("SIGUSR2"),
            }
        }
        end_in_time();
    }
}

fn say_ignored(signal: &str) {
    let line = format!("{signal} is ignored; SIGHUP reloads files, SIGTERM stops the node");
    // `conclave dev` prints for a user and has no log.
    if tracing::dispatcher::has_been_set() { tracing::info!("{line}") } else { super::say(&line) }
}

/// Ends the process if it has not stopped within 10 s, for example because a disk hangs. By then a majority has all
/// acknowledged writes on disk, so nothing is lost.
pub fn end_in_time() {
    let wait = || {
        let (never, told) = mpsc::channel::<()>();
        let _ = told.recv_timeout(LIMIT);
        drop(never);
        tracing::error!(limit = ?LIMIT, "shutdown timed out: exiting now");
        crate::telemetry::flush_log();
        std::process::exit(1);
    };
    // If the thread cannot start, the stop has no time limit.
    let _ = std::thread::Builder::new().name("end-in-time".to_owned()).spawn(wait);
}

/// Limit for a whole stop, from the signal to the end of the process.
const LIMIT: Duration = Duration::from_secs(10);

fn end_of_stdin() -> oneshot::Receiver<()> {
    until(|| drop(io::copy(&mut io::stdin().lock(), &mut io::sink())))
}

/// Waits in a separate thread for an operation that cannot be cancelled, so that it blocks no other code.
fn until(over: impl FnOnce() + Send + 'static) -> oneshot::Receiver<()> {
    let (ended, receiver) = oneshot::channel();
    let wait = move || {
        over();
        let _ = ended.send(());
    };
    // If the thread cannot start, the sender is dropped, which counts as the end.
    let _ = std::thread::Builder::new().name("parent".to_owned()).spawn(wait);
    receiver
}
