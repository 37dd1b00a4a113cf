//! What stands in the log and in rows, and what nodes write to each other.

use bytes::Bytes;
use conclave_cluster::state::{Limits, LogPosition, RowRef, State};
use conclave_cluster::{Applied, LogTime, Machine, Proposal, RequestId};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use super::{found, must};
use crate::app::nodes::messages;
use crate::domain::level::LEVEL;
use crate::domain::rows::{is_row, list_table_paths};
use crate::leader::limits::AttemptLimits;
use crate::leader::wire::{LeaderRequest, LeaderResponse};
use crate::replica::{Rules, decode_command, decode_reply, encode_command};

/// A command of the log, and a reply to one.
pub(super) fn command(data: &[u8]) {
    if let Ok(command) = decode_command(data) {
        let written = must(encode_command(&command), "a command is written again");
        assert!(must(decode_command(&written), "and read again") == command, "a command is another one now");
    }
    drop(decode_reply(data));
}

/// A row, as a backup brings it.
pub(super) fn row(data: &[u8]) {
    let (key, value) = data.split_at(data.len().min(usize::from(data.first().copied().unwrap_or(0) % 40)));
    let _ = is_row(key, value, LEVEL);
    let _ = is_row(data, data.get(1..).unwrap_or_default(), LEVEL);
    // Under the tag of each table.
    for path in list_table_paths() {
        let _ = is_row(&path, data, LEVEL);
    }
}

/// Commands one after the other, as entries of a log: length (2 bytes), command. All nodes do the same, a refusal
/// changes no row, and a repeated request nothing at all.
pub(super) fn rules(data: &[u8]) {
    let (mut one, mut other) = (State::empty(LIMITS), State::empty(LIMITS));
    let mut rest = data;
    for index in 0..MAX_COMMANDS {
        let Some((length, behind)) = rest.split_first_chunk::<2>() else { break };
        let (command, behind) = behind.split_at(usize::from(u16::from_be_bytes(*length)).min(behind.len()));
        rest = behind;
        let position = LogPosition { term: 1, node: 1, index };
        let at = LogTime(START_MS + index * 1000);
        let mut request = [0; 16];
        request[15] = u8::try_from(index).unwrap_or_default();
        let proposal = Proposal {
            request: RequestId(request),
            fingerprint: index,
            command: Bytes::copy_from_slice(command),
        };
        let before = one.clone();
        let applied = one.apply_entry(&Rules, position, at, std::slice::from_ref(&proposal));
        let again = other.apply_entry(&Rules, position, at, std::slice::from_ref(&proposal));
        assert!(applied == again && one.digest() == other.digest(), "two nodes differ");
        let Some(Applied::Done { reply, .. }) = applied.first() else { found("a command is not decided") };
        if decode_reply(reply).is_err() {
            let rows = |state: &State| state.view().scan(&[], None).map(RowRef::to_row).collect::<Vec<_>>();
            assert!(rows(&before) == rows(&one), "a refusal has changed rows");
        }
        let rows = one.digest();
        let replayed = one.apply_entry(&Rules, position, at, &[proposal]);
        let is_replayed = matches!(replayed.first(), Some(Applied::Done { replayed: true, .. }));
        assert!(is_replayed && one.digest() == rows, "a repeated request is another one");
        other = one.clone();
    }
    // What the rows say by themselves.
    Rules.level(&one.view());
    for row in one.view().scan(&[], None) {
        Rules.group(row.key());
    }
}

/// Enough for an account with everything in it.
const MAX_COMMANDS: u64 = 24;
const START_MS: u64 = 1_795_617_180_000;
const LIMITS: Limits = Limits {
    history_ms: 0,
    history_rows: 0,
    requests_ms: 60_000,
    brief_requests_ms: 60_000,
    requests: 64,
    forget_per_command: 64,
};

/// Requests between nodes about joining and membership, and their responses.
pub(super) fn node_request(data: &[u8]) {
    fn of<T: Serialize + DeserializeOwned>(data: &[u8]) {
        let Some(read) = messages::decode::<T>(data) else { return };
        let written = messages::encode(&read);
        let Some(again) = messages::decode::<T>(&written) else {
            found("a message is not read as it was written")
        };
        assert!(messages::encode(&again) == written, "a message is another one now");
    }
    of::<messages::EnrolmentRequest>(data);
    of::<messages::EnrolmentResponse>(data);
    of::<messages::NodeRequest>(data);
    of::<messages::NodeResponse>(data);
}

/// Requests to the leader, and its responses.
pub(super) fn leader_request(data: &[u8]) {
    if let Some((request, _)) = LeaderRequest::decode(data) {
        let written = must(postcard::to_vec(&request), "a request is written again");
        let Some((again, trace)) = LeaderRequest::decode(&written) else {
            found("a request does not decode")
        };
        assert!(trace.is_none(), "a trace out of nothing");
        assert!(postcard::to_vec(&again).is_ok_and(|again| again == written), "a message is another one now");
        if let LeaderRequest::Count { attempt, .. } = &request {
            let counted = AttemptLimits::default().count(attempt, Instant::now());
            assert!(counted.is_ok(), "the first attempt is one too many");
        }
    }
    if let Ok(answer) = postcard::from_bytes::<LeaderResponse>(data) {
        let written = must(postcard::to_vec(&answer), "an answer is written again");
        let again: LeaderResponse = must(postcard::from_bytes(&written), "and read again");
        assert!(postcard::to_vec(&again).is_ok_and(|again| again == written), "an answer is another one");
    }
}
