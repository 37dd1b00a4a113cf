//! Defines the names and the content of heads and segments: a version byte and postcard. A new field needs a new version.

use std::io;

use bytes::Bytes;
use conclave_cluster::archive::{open_object, seal_object};
use conclave_cluster::state::Change;
use conclave_cluster::{ClusterId, KeyWrapper, LogTime};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{DamageCause, HistoryOrigin, Point, TargetError};

/// All that is kept of a history, as the writer of one timeline knows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Head {
    pub(super) cluster: ClusterId,
    /// The writer's Raft term, and the number of writers before it. They order heads with the same revision.
    pub(super) term: u64,
    pub(super) generation: u64,
    /// Oldest first.
    pub(super) earlier: Vec<Span>,
    pub(super) current: Span,
    /// A full backup is due until there is one of at least this revision.
    pub(super) full_needed_from: u64,
    /// Timelines that are being deleted. Readers ignore them.
    pub(super) expired: Vec<Uuid>,
    /// Older timelines that this history does not use. Damage in them hides no newer change.
    pub(super) bypassed: Vec<Uuid>,
}

/// Each head of a timeline after the first.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct NumberedHead {
    pub(super) head: Head,
    pub(super) origin: HistoryOrigin,
}

/// Consecutive changes in one timeline. Each new leader and each gap begins a span.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Span {
    pub(super) timeline: Uuid,
    pub(super) began_at: LogTime,
    pub(super) follows_gap: bool,
    pub(super) start: Point,
    pub(super) end: Point,
    /// `end` includes every change that was acknowledged before this time.
    pub(super) complete_at: LogTime,
    pub(super) first_segment: u64,
    pub(super) next_segment: u64,
    pub(super) full_backups: Vec<FullBackup>,
}

/// A full backup that was stored and read back.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FullBackup {
    pub point: Point,
    pub created: LogTime,
    pub bytes: u64,
    /// The ID of the key that opens it.
    pub key: String,
    pub(super) directory: String,
    /// No earlier segment has a change after this backup.
    pub(super) segment: u64,
    /// One for each part. They only name a damaged part: the backup's own seal authenticates it.
    pub(super) checksums: Vec<[u8; 4]>,
}

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Segment {
    /// The head with this segment as its last one.
    pub(super) head: Head,
    pub(super) changes: Vec<Change>,
}

impl Head {
    pub(super) fn spans(&self) -> impl Iterator<Item = &Span> {
        self.earlier.iter().chain([&self.current])
    }

    pub(super) fn full_backups(&self) -> impl Iterator<Item = &FullBackup> {
        self.spans().flat_map(|span| &span.full_backups)
    }

    pub(super) fn uses(&self, timeline: Uuid) -> bool {
        self.spans().any(|span| span.timeline == timeline)
    }

    pub(super) fn knows(&self, timeline: Uuid) -> bool {
        self.uses(timeline) || self.bypassed.contains(&timeline)
    }

    pub(super) fn begin_span(&mut self, span: Span) {
        if span.follows_gap {
            self.full_needed_from = span.start.revision;
        }
        self.earlier.push(std::mem::replace(&mut self.current, span));
    }
}

impl Span {
    /// An empty span that continues no other.
    pub(super) fn after_gap(timeline: Uuid, start: Point, now: LogTime, segment: u64) -> Self {
        Self {
            timeline,
            began_at: now,
            follows_gap: true,
            start,
            end: start,
            complete_at: now,
            first_segment: segment,
            next_segment: segment,
            full_backups: Vec::new(),
        }
    }
}

pub(super) fn first_head_name(cluster: ClusterId, timeline: Uuid) -> String {
    format!("{cluster}/heads/{timeline}")
}

pub(super) fn head_directory(cluster: ClusterId, timeline: Uuid) -> String {
    format!("{cluster}/{timeline}/heads")
}

pub(super) fn head_name(cluster: ClusterId, timeline: Uuid, number: u64) -> String {
    format!("{}/{:012}", head_directory(cluster, timeline), LAST_HEAD.saturating_sub(number))
}

pub(super) fn log_directory(cluster: ClusterId, timeline: Uuid) -> String {
    format!("{cluster}/{timeline}/log")
}

pub(super) fn full_directory(cluster: ClusterId, timeline: Uuid) -> String {
    format!("{cluster}/{timeline}/full")
}

pub(super) fn segment_name(cluster: ClusterId, timeline: Uuid, number: u64) -> String {
    numbered_name(&log_directory(cluster, timeline), number)
}

pub(super) fn numbered_name(directory: &str, number: u64) -> String {
    format!("{directory}/{number:08}")
}

/// The full names of the numbered objects in a listing of `directory`.
pub(super) fn list_numbered(directory: &str, listed: Vec<String>) -> Vec<String> {
    listed
        .into_iter()
        .filter(|name| name.parse::<u64>().is_ok())
        .map(|name| format!("{directory}/{name}"))
        .collect()
}

pub(super) fn seal(name: &str, value: &impl Serialize, keys: &dyn KeyWrapper) -> io::Result<Bytes> {
    let mut content = vec![VERSION];
    postcard::to_extend(value, &mut content).map_err(io::Error::other)?;
    seal_object(name, &content, keys).map(Bytes::from)
}

pub(super) fn open<T: DeserializeOwned>(
    name: &str,
    bytes: &[u8],
    keys: &dyn KeyWrapper,
) -> Result<T, TargetError> {
    let content = open_object(name, bytes, keys).map_err(|error| TargetError::from_archive(name, error))?;
    let Some((&VERSION, fields)) = content.split_first() else {
        return Err(TargetError::NewerRelease(name.to_owned()));
    };
    postcard::from_bytes(fields).map_err(|_| TargetError::damaged(name, DamageCause::Altered))
}

const VERSION: u8 = 1;
const LAST_HEAD: u64 = 999_999_999_999;
