//! Reads the body of every HTTP response, within the node's [memory](super::memory) for them.

use std::time::Duration;

use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::Response;
use hyper::body::{Body, Incoming};

use super::memory::{MAX_SMALL_BYTES, NoMemory, Reservation};
use super::{Fetched, Outbound, Target};
use crate::domain::AccountId;

/// How much of a body was read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::app) enum Extent {
    Whole,
    TooLong,
    /// The connection has failed before its end.
    Cut,
    NoMemory(NoMemory),
}

/// A body reserves this many times its length, so that a streaming parser need not wait for more.
const HEADROOM: usize = 3;

impl Outbound {
    /// Reads up to `max_bytes`. `within` is the timeout of the whole request, of which it waits half for memory.
    pub(super) async fn read_response(
        &self,
        target: &Target,
        response: Response<Incoming>,
        max_bytes: usize,
        within: Duration,
    ) -> (Fetched, Extent) {
        let (parts, body) = response.into_parts();
        let mut memory = self.memory.open(target.account.unwrap_or(AccountId::CLUSTER));

        let (mut body, extent) = read_body(body, max_bytes, &mut memory, within / 2).await;
        body.shrink_to_fit();
        (Fetched::new(&parts, Bytes::from(body), memory), extent)
    }
}

async fn read_body(
    mut body: Incoming,
    max_bytes: usize,
    memory: &mut Reservation,
    patience: Duration,
) -> (Vec<u8>, Extent) {
    let declared = body.size_hint().exact().and_then(|bytes| usize::try_from(bytes).ok());
    let mut read = Vec::new();

    while let Some(frame) = body.frame().await {
        let Ok(frame) = frame else { return (read, Extent::Cut) };
        let Ok(mut data) = frame.into_data() else { continue };
        let is_too_long = read.len() + data.len() > max_bytes;
        data.truncate(max_bytes - read.len());

        let needed = read.len() + data.len();
        if needed > read.capacity() {
            let capacity = declared.unwrap_or_else(|| guess_length(needed)).clamp(needed, max_bytes);
            if let Err(why) = memory.resize_within(HEADROOM * capacity, patience).await {
                return (read, Extent::NoMemory(why));
            }
            read.reserve_exact(capacity - read.len());
        }

        read.extend_from_slice(&data);
        if is_too_long {
            return (read, Extent::TooLong);
        }
    }
    (read, Extent::Whole)
}

/// A large body reserves all that it may need at once. Bodies that grew together would wait for each other.
const fn guess_length(received: usize) -> usize {
    let doubled = received.next_power_of_two();
    if HEADROOM * doubled <= MAX_SMALL_BYTES { doubled } else { usize::MAX }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;
    use crate::app::outbound::{NotFetched, OutboundRequest};

    /// The response has no `Content-Length`.
    async fn fetch(max_memory_bytes: usize, body: &str) -> Result<Fetched, NotFetched> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        let response = format!("HTTP/1.0 200 OK\r\n\r\n{body}");
        tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut head = Vec::new();
            while !head.ends_with(b"\r\n\r\n") {
                head.push(stream.read_u8().await.unwrap());
            }
            let _ = stream.write_all(response.as_bytes()).await;
        });

        let outbound = Outbound::new(vec!["127.0.0.1".parse().unwrap()]).with_memory(max_memory_bytes);
        let timeout = Duration::from_mins(1);
        outbound.request(OutboundRequest { timeout, ..OutboundRequest::get(AccountId::DEFAULT, &url) }).await
    }

    #[tokio::test]
    async fn a_response_counts_with_what_it_takes_once_parsed() {
        let text = "a".repeat(100_000);
        let objects = |count: usize| format!("[{}0]", r#"{"a":1},"#.repeat(count));

        let fetched = fetch(8 << 20, &text).await.unwrap();
        assert!(fetched.body == text.as_bytes() && fetched.memory.bytes() >= text.len());

        for (max_bytes, body, expected) in [
            (1 << 20, text, NoMemory::ShareUsedUp),
            (8 << 20, objects(10_000), NoMemory::ShareUsedUp),
            (1 << 30, objects(50_000), NoMemory::TooManyValues),
        ] {
            assert_eq!(fetch(max_bytes, &body).await.unwrap_err().to_string(), expected.to_string());
        }
    }
}
