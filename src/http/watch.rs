//! Closes connections whose client is too slow, by watching their bytes.
//!
//! # Why
//! hyper's own timer covers both the wait for a request and the reading of its head. So it is either too long for a
//! head that arrives slowly, or too short for a keep-alive connection. It starts after the protocol is known, which an
//! attacker can delay forever, and it does not cover a client that does not read its reply. It also changes timers with
//! every request, so it is off. Without it, hyper reads again after a reply only when an event wakes it. Therefore the
//! wait for the next request begins when the reply is flushed.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep_until};

/// How long the client may take before its connection is closed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Timeouts {
    /// From the first byte of a request's head to its last.
    pub(super) head: Duration,
    /// Without any data between requests, and until the client accepts the next bytes of a reply.
    pub(super) idle: Duration,
}

impl Timeouts {
    /// These timeouts, each limited to `span`.
    pub(super) fn at_most(self, span: Duration) -> Self {
        Self { head: self.head.min(span), idle: self.idle.min(span) }
    }
}

/// Shared by the service of a connection and its watch: the number of requests in progress, and the number of requests
/// begun.
#[derive(Clone, Default)]
pub(super) struct Activity(Arc<(AtomicUsize, AtomicU64)>);

impl Activity {
    /// Counts a request that begins; it ends when the guard is dropped.
    pub(super) fn begin(&self) -> Busy {
        self.0.0.fetch_add(1, Ordering::AcqRel);
        self.0.1.fetch_add(1, Ordering::AcqRel);
        Busy(self.clone())
    }

    fn is_busy(&self) -> bool {
        self.0.0.load(Ordering::Acquire) > 0
    }

    fn begun(&self) -> u64 {
        self.0.1.load(Ordering::Acquire)
    }
}

/// One request in progress.
pub(super) struct Busy(Activity);

impl Drop for Busy {
    fn drop(&mut self) {
        self.0.0.0.fetch_sub(1, Ordering::AcqRel);
    }
}

/// A connection that is watched.
pub(super) struct Watched<T> {
    io: T,
    timeouts: Timeouts,
    activity: Activity,
    reading: Reading,
    begun: u64,
    is_http2: bool,
    read_timer: Timer,
    write_timer: Timer,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Reading {
    /// No data has arrived since the last request.
    Nothing,
    /// A part of a head has arrived.
    Head,
}

impl<T> Watched<T> {
    pub(super) fn new(io: T, timeouts: Timeouts, activity: Activity) -> Self {
        Self {
            io,
            timeouts,
            activity,
            reading: Reading::Nothing,
            begun: 0,
            is_http2: false,
            read_timer: Timer::default(),
            write_timer: Timer::default(),
        }
    }

    /// Handles bytes that have arrived.
    fn came(&mut self, bytes: &[u8]) {
        if self.begun == 0 && self.reading == Reading::Nothing && self.activity.begun() == 0 {
            // The HTTP/2 preface comes first, and perhaps alone.
            self.is_http2 |= bytes.starts_with(b"PRI ");
        }
        // HTTP/2 also sends frames between requests, so there only requests count.
        if !self.is_http2 && self.reading == Reading::Nothing && !self.activity.is_busy() {
            self.reading = Reading::Head;
            self.read_timer.set(self.timeouts.head);
        }
    }

    /// Handles a read without data. Returns an error if the wait was too long.
    fn waits(&mut self, cx: &mut Context<'_>) -> Poll<io::Error> {
        let begun = self.activity.begun();
        if self.begun != begun || self.activity.is_busy() {
            self.begun = begun;
            self.reading = Reading::Nothing;
            self.read_timer.clear();
        }
        if self.activity.is_busy() {
            // The service limits the time of bodies and handlers.
            return Poll::Pending;
        }
        if !self.read_timer.is_set() {
            self.read_timer.set(self.timeouts.idle);
        }
        self.read_timer.poll(cx)
    }

    /// Handles written bytes: a client that reads its reply slowly is not idle.
    fn wrote_bytes(
        &mut self,
        cx: &mut Context<'_>,
        outcome: Poll<io::Result<usize>>,
    ) -> Poll<io::Result<usize>> {
        // HTTP/2 also sends frames between replies.
        let least = if self.is_http2 { HTTP2_PING_BYTES + 1 } else { 1 };
        if self.reading == Reading::Nothing && matches!(outcome, Poll::Ready(Ok(bytes)) if bytes >= least) {
            self.read_timer.clear();
        }
        self.wrote(cx, outcome)
    }

    fn wrote<R>(&mut self, cx: &mut Context<'_>, outcome: Poll<io::Result<R>>) -> Poll<io::Result<R>> {
        if outcome.is_ready() {
            self.write_timer.clear();
            return outcome;
        }
        if !self.write_timer.is_set() {
            self.write_timer.set(self.timeouts.idle);
        }
        Poll::Ready(Err(ready!(self.write_timer.poll(cx))))
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for Watched<T> {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let before = buf.filled().len();
        match Pin::new(&mut this.io).poll_read(cx, buf) {
            Poll::Ready(outcome) => {
                let bytes = buf.filled().get(before..).unwrap_or_default();
                if outcome.is_ok() && !bytes.is_empty() {
                    this.came(bytes);
                }
                Poll::Ready(outcome)
            }
            Poll::Pending => Poll::Ready(Err(ready!(this.waits(cx)))),
        }
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for Watched<T> {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        let outcome = Pin::new(&mut this.io).poll_write(cx, bytes);
        this.wrote_bytes(cx, outcome)
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let outcome = Pin::new(&mut this.io).poll_flush(cx);
        ready!(this.wrote(cx, outcome))?;
        match this.waits(cx) {
            Poll::Ready(error) => Poll::Ready(Err(error)),
            Poll::Pending => Poll::Ready(Ok(())),
        }
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let outcome = Pin::new(&mut this.io).poll_shutdown(cx);
        this.wrote(cx, outcome)
    }

    fn is_write_vectored(&self) -> bool {
        self.io.is_write_vectored()
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        let outcome = Pin::new(&mut this.io).poll_write_vectored(cx, slices);
        this.wrote_bytes(cx, outcome)
    }
}

/// RFC 9113, sections 4.1 and 6.7.
const HTTP2_PING_BYTES: usize = 9 + 8;

/// A timer that is set with every request and rarely expires. Each change of a runtime timer costs a lock. So setting
/// it only stores the time; the runtime timer is set when a task waits, and then not changed until it expires.
#[derive(Default)]
struct Timer {
    until: Option<Instant>,
    sleep: Option<Pin<Box<Sleep>>>,
}

impl Timer {
    fn is_set(&self) -> bool {
        self.until.is_some()
    }

    fn set(&mut self, after: Duration) {
        self.until = Some(Instant::now() + after);
    }

    fn clear(&mut self) {
        self.until = None;
    }

    /// Returns a timeout error when the time that was set has passed.
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<io::Error> {
        let Some(until) = self.until else { return Poll::Pending };
        let sleep = self.sleep.get_or_insert_with(|| Box::pin(sleep_until(until)));
        if sleep.deadline() > until {
            sleep.as_mut().reset(until);
        }
        loop {
            ready!(sleep.as_mut().poll(cx));
            if sleep.deadline() >= until {
                return Poll::Ready(io::ErrorKind::TimedOut.into());
            }
            // The runtime timer expired for an earlier request.
            sleep.as_mut().reset(until);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use hyper::service::service_fn;
    use hyper_util::rt::TokioIo;
    use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};
    use warp::http::Response;

    use super::*;
    use crate::server::{Settings, protocol};

    const TIMEOUTS: Timeouts = Timeouts { head: Duration::from_secs(5), idle: Duration::from_secs(30) };

    fn pair() -> (DuplexStream, Watched<DuplexStream>, Activity) {
        let (client, server) = duplex(64);
        let activity = Activity::default();
        (client, Watched::new(server, TIMEOUTS, activity.clone()), activity)
    }

    /// Returns the seconds until reading times out.
    async fn cut_after(watched: &mut Watched<DuplexStream>) -> u64 {
        let start = Instant::now();
        let mut buf = [0; 64];
        loop {
            match watched.read(&mut buf).await {
                Ok(_) => {}
                Err(error) => {
                    assert_eq!(error.kind(), io::ErrorKind::TimedOut);
                    return start.elapsed().as_secs();
                }
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn silence_is_cut_after_the_idle_time() {
        let (_client, mut watched, _) = pair();
        assert_eq!(cut_after(&mut watched).await, 30);
    }

    #[tokio::test(start_paused = true)]
    async fn a_dripping_head_is_cut_after_the_head_time() {
        let (mut client, mut watched, _) = pair();
        let drip = tokio::spawn(async move {
            let mut tick = tokio::time::interval(Duration::from_secs(1));
            while client.write_all(b"x").await.is_ok() {
                tick.tick().await;
            }
        });
        assert_eq!(cut_after(&mut watched).await, 5);
        drip.abort();
    }

    #[tokio::test(start_paused = true)]
    async fn http2_frames_between_requests_are_no_head() {
        let (mut client, mut watched, _) = pair();
        client.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await.unwrap();
        assert_eq!(watched.read(&mut [0; 24]).await.unwrap(), 24);
        client.write_all(b"a frame").await.unwrap();
        assert_eq!(cut_after(&mut watched).await, 30);
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_in_progress_is_not_cut_and_the_time_starts_anew_after_it() {
        let (mut client, mut watched, activity) = pair();
        client.write_all(b"head").await.unwrap();
        let mut buf = [0; 64];
        assert_eq!(watched.read(&mut buf).await.unwrap(), 4);
        let busy = activity.begin();
        let long = Duration::from_secs(100);
        assert!(tokio::time::timeout(long, watched.read(&mut buf)).await.is_err());
        drop(busy);
        assert_eq!(cut_after(&mut watched).await, 30);
    }

    #[tokio::test(start_paused = true)]
    async fn a_quick_request_does_not_leave_its_head_time_behind() {
        let (mut client, mut watched, activity) = pair();
        client.write_all(b"head").await.unwrap();
        let mut buf = [0; 64];
        assert_eq!(watched.read(&mut buf).await.unwrap(), 4);
        drop(activity.begin());
        assert_eq!(cut_after(&mut watched).await, 30);
    }

    #[tokio::test(start_paused = true)]
    async fn the_beginning_of_a_head_that_came_with_a_request_is_cut_after_it() {
        let (mut client, mut watched, activity) = pair();
        let busy = activity.begin();
        client.write_all(b"GET /next HT").await.unwrap();
        let mut buf = [0; 64];
        assert_eq!(watched.read(&mut buf).await.unwrap(), 12);
        drop(busy);
        assert_eq!(cut_after(&mut watched).await, 30);
    }

    #[tokio::test(start_paused = true)]
    async fn each_request_starts_the_idle_time_anew() {
        let (mut client, mut watched, activity) = pair();
        let mut buf = [0; 64];
        for _ in 0..5 {
            let long = Duration::from_secs(20);
            assert!(tokio::time::timeout(long, watched.read(&mut buf)).await.is_err());
            client.write_all(b"head").await.unwrap();
            assert_eq!(watched.read(&mut buf).await.unwrap(), 4);
            drop(activity.begin());
        }
        assert_eq!(cut_after(&mut watched).await, 30);
    }

    #[tokio::test(start_paused = true)]
    async fn silence_after_a_served_request_is_cut_also_when_it_was_there_at_once() {
        let (mut client, server) = duplex(1024);
        let activity = Activity::default();
        let watched = Watched::new(server, TIMEOUTS, activity.clone());
        client.write_all(b"GET / HTTP/1.1\r\nhost: localhost\r\n\r\n").await.unwrap();
        let service = service_fn(move |_| {
            drop(activity.begin());
            async { Ok::<_, Infallible>(Response::new(String::new())) }
        });
        let start = Instant::now();
        let protocol = protocol(&Settings::new("127.0.0.1:0".parse().unwrap()));
        protocol.serve_connection(TokioIo::new(watched), service).await.unwrap_err();
        assert_eq!(start.elapsed().as_secs(), 30);
        let mut reply = String::new();
        client.read_to_string(&mut reply).await.unwrap();
        assert!(reply.starts_with("HTTP/1.1 200"), "{reply}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_reply_that_is_read_slowly_is_not_cut() {
        let (mut client, watched, _) = pair();
        let reading = tokio::spawn(async move {
            let mut reply = Vec::new();
            while client.read_buf(&mut reply).await.unwrap() > 0 {
                tokio::time::sleep(Duration::from_secs(20)).await;
            }
            reply.len()
        });
        let (mut from, mut to) = tokio::io::split(watched);
        // As hyper does it: both at the same time.
        let mut buf = [0; 64];
        tokio::select! {
            wrote = to.write_all(&[0; 500]) => wrote.unwrap(),
            cut = from.read(&mut buf) => panic!("{cut:?}"),
        }
        drop((from, to));
        assert_eq!(reading.await.unwrap(), 500);
    }

    #[tokio::test(start_paused = true)]
    async fn a_reply_that_is_not_read_is_cut() {
        let (_client, mut watched, activity) = pair();
        let _busy = activity.begin();
        let start = Instant::now();
        let error = watched.write_all(&[0; 1000]).await.unwrap_err();
        assert_eq!((error.kind(), start.elapsed().as_secs()), (io::ErrorKind::TimedOut, 30));
    }
}
