//! Writes the segments and the head of one timeline. Every step can be repeated after an error.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use conclave_cluster::state::{Change, Journal};
use conclave_cluster::{ClusterId, LogTime};

use super::format::{self, Head, NumberedHead, Segment, Span, first_head_name, head_name, segment_name};
use super::{FullBackup, HistoryOrigin, Point, Target, TargetCounters, TargetError, run_blocking};
use crate::auth::mint::Mint;
use crate::domain::Action;
use crate::domain::restore::RestoreCommand;
use crate::replica::decode_command;

pub(super) struct Writer {
    target: Target,
    journal: Journal,
    /// Names only objects that are stored.
    pub(super) head: Head,
    pub(super) origin: HistoryOrigin,
    /// Until it is stored.
    first_head: Option<Bytes>,
    /// The segment with which a reader of the first head continues.
    after_first_head: u64,
    /// Each attempt has its own number, because a failed one may still arrive.
    pub(super) heads_begun: u64,
    /// The `complete_at` of the stored head; `None` if more than that has changed since.
    stored_at: Option<LogTime>,
    /// A failed request may still arrive, so a retry must send the same bytes.
    pub(super) pending: Option<SealedSegment>,
    /// The last stored head, until it is reported.
    pub(super) newly_stored: Option<Head>,
    /// The last stored point before a gap that is not reported yet.
    pub(super) new_gap: Option<Point>,
    pub(super) counters: TargetCounters,
}

/// The leader's rows, which have every change that was acknowledged before `complete_at`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Confirmed {
    pub(super) term: u64,
    pub(super) point: Point,
    pub(super) complete_at: LogTime,
}

pub(super) struct SealedSegment {
    name: String,
    pub(super) bytes: Bytes,
    head: Head,
}

impl Writer {
    /// Begins a timeline that continues the newest head on this node's history, after a gap if need be.
    pub(super) async fn begin(
        target: Target,
        cluster: ClusterId,
        journal: Journal,
        now: Confirmed,
    ) -> Result<Self, TargetError> {
        let heads = target.read_heads(cluster).await?;
        let mut bypassed = heads.list_timelines(now.term);
        let timeline = Mint::random().uuid().map_err(io::Error::other)?;
        let mut span = Span::after_gap(timeline, now.point, now.complete_at, 0);

        let is_in_journal = |end: Point| journal.read(end, now.point.revision, 0).is_some();
        let oldest_known = journal.start().revision.min(now.point.revision);
        let parent =
            heads.readable.iter().cloned().enumerate().find(|(_, head)| {
                is_in_journal(head.current.end) || head.current.end.revision < oldest_known
            });
        if !parent.as_ref().is_some_and(|(_, head)| is_in_journal(head.current.end)) {
            heads.check_settled()?;
        }

        let mut new_gap = None;
        let head = if let Some((rank, mut head)) = parent {
            let Span { end, complete_at, .. } = head.current;
            if is_in_journal(end) {
                span = Span { follows_gap: false, start: end, end, complete_at, ..span };
            } else {
                new_gap = Some(end);
            }
            head.begin_span(span);
            if rank > 0 {
                // This is a fork, and the other history may have deleted what this head names.
                head.full_needed_from = now.point.revision;
            }
            bypassed.retain(|other| !head.uses(*other));
            Head { term: now.term, generation: head.generation + 1, bypassed, ..head }
        } else {
            Head {
                cluster,
                term: now.term,
                generation: 0,
                earlier: Vec::new(),
                current: span,
                full_needed_from: 0,
                expired: Vec::new(),
                bypassed,
            }
        };

        let first_head = format::seal(&first_head_name(cluster, timeline), &head, &*target.keys)?;
        Ok(Self {
            target,
            journal,
            head,
            origin: heads.origin,
            first_head: Some(first_head),
            after_first_head: 0,
            heads_begun: 0,
            stored_at: None,
            pending: None,
            newly_stored: None,
            new_gap,
            counters: TargetCounters::default(),
        })
    }

    /// Stores the changes up to `now`, or records a gap if the journal has dropped some.
    pub(super) async fn store_log(&mut self, now: Confirmed) -> Result<(), TargetError> {
        // A segment without a head would look like damage.
        if let Some(bytes) = self.first_head.clone() {
            self.target
                .storage
                .put(&first_head_name(self.head.cluster, self.head.current.timeline), bytes)
                .await?;
            self.first_head = None;
        }

        loop {
            self.store_pending().await?;
            let Span { timeline, end, next_segment, .. } = self.head.current;
            let Some(changes) = self.journal.read(end, now.point.revision, SEGMENT_BYTES) else {
                self.new_gap = Some(end);
                self.edit_head().begin_span(Span::after_gap(
                    timeline,
                    now.point,
                    now.complete_at,
                    next_segment,
                ));
                return Ok(());
            };
            if changes.is_empty() {
                self.head.current.end = now.point;
                self.head.current.complete_at = now.complete_at;
                return Ok(());
            }
            self.pending = Some(self.seal_segment(changes, now).await?);
        }
    }

    /// Stores the head if it has changed, or a heartbeat is due.
    pub(super) async fn store_head(&mut self) -> Result<(), TargetError> {
        let Span { timeline, complete_at, .. } = self.head.current;
        if self.stored_at.is_some_and(|at| at.0.abs_diff(complete_at.0) < HEARTBEAT_MS) {
            return Ok(());
        }

        self.heads_begun += 1;
        let name = head_name(self.head.cluster, timeline, self.heads_begun);
        let numbered = NumberedHead { head: self.head.clone(), origin: self.origin.clone() };
        let bytes = format::seal(&name, &numbered, &*self.target.keys)?;
        let length = bytes.len() as u64;
        self.target.storage.put(&name, bytes).await?;

        self.counters.bytes += length;
        self.stored_at = Some(complete_at);
        self.newly_stored = Some(numbered.head);
        Ok(())
    }

    /// A leader of release 0.6.0 reads one segment after the other from the first head on, and takes a deleted one for the end.
    /// So that head must not fall far behind, or behind the retention.
    pub(super) async fn replace_first_head(&mut self) -> Result<(), TargetError> {
        let Span { timeline, next_segment, .. } = self.head.current;
        let first_kept =
            self.head.spans().find(|span| span.timeline == timeline).map_or(0, |span| span.first_segment);
        if self.after_first_head >= first_kept.max(next_segment.saturating_sub(MAX_SEGMENTS_TO_FOLLOW)) {
            return Ok(());
        }

        let name = first_head_name(self.head.cluster, timeline);
        let bytes = format::seal(&name, &self.head, &*self.target.keys)?;
        match self.target.storage.put(&name, bytes).await {
            Err(error) if error.is_transient() => return Err(error.into()),
            // That release cannot use a bucket that forbids this.
            Ok(()) | Err(_) => self.after_first_head = next_segment,
        }
        Ok(())
    }

    /// Adds a full backup. Call it directly after [`Writer::store_log`] has passed its revision.
    pub(super) fn add_full(&mut self, mut full: FullBackup) {
        self.counters.full_backups += 1;
        self.counters.bytes += full.bytes;

        let head = self.edit_head();
        let timeline = head.current.timeline;
        let is_before = |span: &&Span| span.timeline != timeline || span.end.revision < full.point.revision;
        let index = head.earlier.iter().take_while(is_before).count();
        let span = head.earlier.get_mut(index).unwrap_or(&mut head.current);
        full.segment = full.segment.max(span.first_segment);
        if span.start.revision <= full.point.revision {
            span.full_backups.push(full);
        } else {
            // It lies in a gap. A target that is too slow for the log still gets its full backups.
            let span = Span::after_gap(timeline, full.point, full.point.at, full.segment);
            head.earlier.insert(index, Span { full_backups: vec![full], ..span });
        }
    }

    pub(super) fn edit_head(&mut self) -> &mut Head {
        self.stored_at = None;
        &mut self.head
    }

    async fn store_pending(&mut self) -> Result<(), TargetError> {
        if let Some(segment) = &self.pending {
            self.target.storage.put(&segment.name, segment.bytes.clone()).await?;
        }
        if let Some(segment) = self.pending.take() {
            self.counters.segments += 1;
            self.counters.bytes += segment.bytes.len() as u64;
            *self.edit_head() = segment.head;
        }
        Ok(())
    }

    async fn seal_segment(&self, changes: Vec<Change>, now: Confirmed) -> Result<SealedSegment, TargetError> {
        let mut head = self.head.clone();
        let name = segment_name(head.cluster, head.current.timeline, head.current.next_segment);
        let end = changes.last().map_or(head.current.end, |change| change.point);
        head.current.next_segment += 1;
        head.current.end = end;
        head.current.complete_at =
            if end.digest == now.point.digest { now.complete_at } else { end.at.min(now.complete_at) };

        let keys = Arc::clone(&self.target.keys);
        run_blocking(move || {
            if let Some(restore) = changes.iter().rfind(|change| restores_account(change)) {
                head.full_needed_from = head.full_needed_from.max(restore.point.revision);
            }
            let segment = Segment { head, changes };
            let bytes = format::seal(&name, &segment, &*keys)?;
            Ok(SealedSegment { name, bytes, head: segment.head })
        })
        .await
    }
}

/// A restored account may bring audit files, which do not pass through the log.
fn restores_account(change: &Change) -> bool {
    let Ok(command) = decode_command(&change.command) else { return false };
    let Action::Restore(step) = &command.action else {
        return matches!(command.action, Action::FinishRestore(_));
    };

    match step {
        RestoreCommand::Commit { .. }
        | RestoreCommand::Complete { .. }
        | RestoreCommand::CompleteWithApiKeys { .. } => true,
        RestoreCommand::Stage(_) | RestoreCommand::Continue | RestoreCommand::Replace { .. } => false,
    }
}

const SEGMENT_BYTES: usize = if cfg!(test) { 1 << 10 } else { 4 << 20 };
const HEARTBEAT_MS: u64 = 60_000;
const MAX_SEGMENTS_TO_FOLLOW: u64 = 20;
