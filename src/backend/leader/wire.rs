//! The requests between nodes, most of them to the leader, and their responses.
//!
//! A command is forwarded as encoded bytes, never as raw HTTP or by a redirect: many HTTP clients drop their token on a redirect.

use std::net::IpAddr;
use std::time::Duration;

use bytes::Bytes;
use conclave_cluster::{Applied, Proposal};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::limits::Gate;
use crate::domain::AccountId;
use crate::rate::{Allowance, Exceeded, Rate};
use crate::telemetry::trace::{self, Trace};

/// Only append variants: nodes of two versions exchange this type. [`LeaderRequest::encode`] sets the remaining time.
#[derive(Serialize, Deserialize)]
pub(crate) enum LeaderRequest {
    /// Propose a command of this account.
    Submit { account: String, proposal: Proposal, remaining_ms: u64 },
    /// Count an attempt, and answer whether it is allowed.
    Count { attempt: Attempt, remaining_ms: u64 },
    /// A request to the application layer, which alone knows its meaning. Any node may receive it.
    ToNode { request: Vec<u8>, remaining_ms: u64 },
}

/// Only append variants: nodes of two versions exchange this type.
#[derive(Serialize, Deserialize)]
pub(crate) enum LeaderResponse {
    Applied(Applied),
    Busy { retry_after_ms: u64 },
    NotDone,
    Unknown,
    Counted(Result<Allowance, Exceeded>),
    FromNode(Vec<u8>),
}

/// An attempt that a caller wants to make, such as a sign-in.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Attempt {
    pub gate: Gate,
    /// The limit for one source.
    pub rate: Rate,
    pub source: IpAddr,
    /// The login whose credentials are tried, if there is one.
    pub login: Option<Login>,
}

/// The name in an attempt to sign in.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Login {
    /// The account of the login; that of the cluster if there is none or it is unknown.
    pub account: AccountId,
    /// A digest of the name, equal on all nodes. The leader does not need the name itself.
    pub digest: [u8; 16],
}

impl LeaderRequest {
    /// Encodes the request with the time that remains, followed by the trace of the caller's request. A release that
    /// does not know the trace reads the request and ignores the rest.
    pub(super) fn encode(&mut self, deadline: Instant) -> Bytes {
        match self {
            Self::Submit { remaining_ms, .. }
            | Self::Count { remaining_ms, .. }
            | Self::ToNode { remaining_ms, .. } => {
                *remaining_ms = millis(deadline.saturating_duration_since(Instant::now()));
            }
        }
        let mut request = Vec::with_capacity(USUAL_BYTES);
        let encoded = match trace::current() {
            Some(trace) => postcard::to_extend(&(self, trace), &mut request),
            None => postcard::to_extend(self, &mut request),
        };
        // A request that cannot be encoded (none of ours) is empty, and the receiving node refuses it.
        encoded.map_or_default(|()| request.into())
    }

    /// Decodes a request and its trace. Older releases, and nodes that act on their own, send no trace.
    pub(crate) fn decode(bytes: &[u8]) -> Option<(Self, Option<Trace>)> {
        let (request, rest) = postcard::take_from_bytes(bytes).ok()?;
        Some((request, postcard::from_bytes(rest).ok()))
    }

    /// How long the sending node still waits. A duration, because clocks differ.
    pub(super) fn remaining(&self) -> Duration {
        match self {
            Self::Submit { remaining_ms, .. }
            | Self::Count { remaining_ms, .. }
            | Self::ToNode { remaining_ms, .. } => Duration::from_millis(*remaining_ms),
        }
    }
}

/// Initial capacity: most requests are encoded without a reallocation.
const USUAL_BYTES: usize = 512;

pub(super) fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use conclave_cluster::RequestId;

    use super::*;

    fn written(value: &impl Serialize) -> String {
        let bytes = postcard::to_vec(value).unwrap();
        bytes.iter().fold(String::new(), |text, byte| text + &format!("{byte:02x}"))
    }

    /// The encoding that nodes of all releases use: append variants, change none.
    #[test]
    fn requests_and_responses_are_written_as_ever() {
        let proposal =
            Proposal { request: RequestId([5; 16]), fingerprint: 300, command: Bytes::from_static(b"ab") };
        let attempt = Attempt {
            gate: Gate::Service,
            rate: "5/minute".parse().unwrap(),
            source: IpAddr::from([127, 0, 0, 1]),
            login: Some(Login { account: AccountId::CLUSTER, digest: [7; 16] }),
        };
        let requests = [
            (
                LeaderRequest::Submit { account: "a".to_owned(), proposal, remaining_ms: 300 },
                "00016105050505050505050505050505050505ac02026162ac02",
            ),
            (
                LeaderRequest::Count { attempt, remaining_ms: 300 },
                "0102053c00007f000001010c30303030303030303030303007070707070707070707070707070707ac02",
            ),
            (LeaderRequest::ToNode { request: vec![1, 2], remaining_ms: 300 }, "02020102ac02"),
        ];
        for (request, golden) in requests {
            assert_eq!(written(&request), golden);
        }
        let second = Duration::from_secs(1);
        let allowance = Allowance { limit: 5, remaining: 0, reset_after: second };
        let done = Applied::Done {
            revision: 300,
            at: conclave_cluster::LogTime(9),
            reply: Bytes::from_static(b"ok"),
            replayed: true,
        };
        let responses = [
            (LeaderResponse::Applied(done), "0000ac0209026f6b01"),
            (LeaderResponse::Applied(Applied::Mismatch), "0001"),
            (LeaderResponse::Busy { retry_after_ms: 300 }, "01ac02"),
            (LeaderResponse::NotDone, "02"),
            (LeaderResponse::Unknown, "03"),
            (LeaderResponse::Counted(Ok(allowance)), "0400050001 00"),
            (LeaderResponse::Counted(Err(Exceeded { allowance, retry_after: second })), "04010500010 00100"),
            (LeaderResponse::FromNode(vec![1, 2]), "05020102"),
        ];
        for (response, golden) in responses {
            assert_eq!(written(&response), golden.replace(' ', ""));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_says_how_much_time_is_left_when_it_is_sent() {
        let mut asked = LeaderRequest::ToNode { request: vec![1, 2, 3], remaining_ms: 0 };
        let deadline = Instant::now() + Duration::from_millis(7);
        for left_ms in [7, 5, 3, 1, 0] {
            let (read, _) = LeaderRequest::decode(&asked.encode(deadline)).unwrap();
            assert_eq!(read.remaining(), Duration::from_millis(left_ms));
            tokio::time::advance(Duration::from_millis(2)).await;
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_names_its_caller_s_behind_its_end() {
        let deadline = Instant::now() + Duration::from_millis(7);
        let encoded = || LeaderRequest::ToNode { request: vec![1, 2, 3], remaining_ms: 0 }.encode(deadline);
        let plain = encoded();
        let named = trace::of_request("abc".into(), async { encoded() }).await;
        for (bytes, name) in [(&plain, None), (&named, Some("abc".to_owned()))] {
            let (request, trace) = LeaderRequest::decode(bytes).unwrap();
            let is_same =
                matches!(request, LeaderRequest::ToNode { request, remaining_ms: 7 } if request == [1, 2, 3]);
            assert!(is_same);
            assert_eq!(trace.map(|trace| trace.request), name);
            // Releases that know only the request can read it too.
            assert!(postcard::from_bytes::<LeaderRequest>(bytes).is_ok());
        }
        assert!(named.starts_with(&plain) && named.len() > plain.len());
        assert!(LeaderRequest::decode(&[99]).is_none());
    }
}
