//! Streams a file that is written from one view of the rows.
//!
//! # Why
//!
//! - **A thread reads one view**, so the file shows one revision. It writes into a short channel, so a slow client slows down
//!   only this thread, and the file is never in memory.
//! - **A task passes the parts on**, and checks before each one that the caller may still read. The view is old by then, and
//!   a revocation must hold at once.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::App;
use super::admit::reads::LongRead;
use super::feed::SLOWEST;
use super::read_budget::spawn_stream;
use super::scans::start_unqueued;
use crate::domain::{AccountId, Rejection};

/// The view of a download keeps replaced rows in memory, so a client may not read forever.
const LONGEST: Duration = Duration::from_hours(1);
const WAITING_PARTS: usize = 2;
const PART_BYTES: usize = 64 * 1024;

/// Collects the lines of a download into parts. Blocks while the client is behind.
#[derive(Debug)]
pub struct TextParts {
    to: mpsc::Sender<Bytes>,
    part: String,
}

impl TextParts {
    pub const fn new(to: mpsc::Sender<Bytes>) -> Self {
        Self { to, part: String::new() }
    }

    pub fn push(&mut self, text: &str) -> io::Result<()> {
        self.part.push_str(text);
        if self.part.len() < PART_BYTES { Ok(()) } else { self.flush() }
    }

    pub fn flush(&mut self) -> io::Result<()> {
        self.to
            .blocking_send(std::mem::take(&mut self.part).into())
            .map_err(|_| io::ErrorKind::BrokenPipe.into())
    }
}

impl App {
    /// Runs `write` on a thread of its own, and returns the parts that it sends. They end with an error if the file is incomplete.
    pub fn start_download(
        self: &Arc<Self>,
        account: AccountId,
        reading: LongRead,
        write: impl FnOnce(mpsc::Sender<Bytes>) -> io::Result<()> + Send + 'static,
        authorize: impl Fn(&Self) -> Result<(), Rejection> + Send + 'static,
    ) -> mpsc::Receiver<io::Result<Bytes>> {
        let (written, from) = mpsc::channel(1);
        let (to, parts) = mpsc::channel(WAITING_PARTS);
        let writing = start_unqueued(move || write(written));

        let app = Arc::clone(self);
        spawn_stream(async move {
            let sent = timeout(LONGEST, pass_on(from, &to, move || authorize(&app))).await;
            let ended = match sent.map_err(io::Error::from).flatten() {
                Ok(()) => writing.await.map_err(io::Error::other).flatten(),
                Err(error) => Err(error),
            };

            // A stalled download must not block another one.
            drop(reading);
            if let Err(error) = ended {
                tracing::warn!(%account, %error, "an export was not finished");
                // This breaks the connection. Otherwise the part would look like the whole file.
                drop(to.send(Err(error)).await);
            }
        });
        parts
    }
}

async fn pass_on(
    mut from: mpsc::Receiver<Bytes>,
    to: &mpsc::Sender<io::Result<Bytes>>,
    authorize: impl Fn() -> Result<(), Rejection>,
) -> io::Result<()> {
    while let Some(part) = from.recv().await {
        let place = timeout(SLOWEST, to.reserve()).await?.map_err(|_| io::ErrorKind::BrokenPipe)?;
        authorize().map_err(io::Error::other)?;
        place.send(Ok(part));
    }
    Ok(())
}
