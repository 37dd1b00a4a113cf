//! Deletes what no kept point needs: first from the head, and from the target once that head is stored.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::future::try_join_all;
use uuid::Uuid;

use super::catalog::has_ended_by;
use super::format::{
    Head, first_head_name, full_directory, head_directory, list_numbered, log_directory, numbered_name,
};
use super::{FullBackup, History, Target, TargetError};
use crate::app::backups::schedule::millis;
use crate::app::backups::storage::Deletion;

impl Head {
    /// Drops all before the oldest full backup to keep. `histories` are those of this cluster.
    pub(super) fn expire(&mut self, keep: usize, every: Duration, histories: &[History]) {
        let Some(own) = histories.iter().find(|history| history.id == self.current.timeline) else { return };
        let Some(oldest) = self.find_oldest_kept(keep, every) else { return };

        let count = self.earlier.iter().take_while(|span| !span.full_backups.contains(&oldest)).count();
        let mut dropped: BTreeSet<Uuid> = self.earlier.drain(..count).map(|span| span.timeline).collect();
        let first = self.earlier.first_mut().unwrap_or(&mut self.current);
        let count = first.full_backups.iter().take_while(|full| **full != oldest).count();
        first.full_backups.drain(..count);
        first.start = oldest.point;
        first.first_segment = oldest.segment;

        let outdated = own
            .superseded
            .iter()
            .filter(|span| span.end.revision <= oldest.point.revision && has_ended_by(span, oldest.created));
        dropped.extend(outdated.map(|span| span.timeline));
        dropped.retain(|timeline| !self.uses(*timeline) && !self.shares(*timeline, histories));
        self.expired.extend(dropped);
    }

    /// Unscheduled backups, such as those after gaps, must not shorten the time that can be restored.
    fn find_oldest_kept(&self, keep: usize, every: Duration) -> Option<FullBackup> {
        let all: Vec<&FullBackup> = self.full_backups().collect();
        let newer = keep.saturating_sub(1);
        let limit = all.last()?.created.0.checked_sub(millis(every).saturating_mul(newer as u64))?;
        all.into_iter().rev().skip(newer).find(|full| full.created.0 <= limit).cloned()
    }

    /// Whether a fork needs a timeline. The current one is exempt: otherwise an abandoned fork would stop all retention.
    fn shares(&self, timeline: Uuid, histories: &[History]) -> bool {
        let own = self.current.timeline;
        timeline != own && histories.iter().any(|history| history.id != own && history.head.uses(timeline))
    }
}

impl Target {
    /// Deletes expired objects and abandoned parts. Returns the timelines that are gone. What the bucket still protects
    /// waits for a later sweep.
    ///
    /// The writer must have confirmed its leadership after it stored `head`, so that no successor continues an older one.
    /// It must not be storing a full backup.
    pub(super) async fn sweep(&self, head: &Head) -> Result<Vec<Uuid>, TargetError> {
        let histories = self.read_histories(head.cluster).await?;
        if !histories.iter().any(|history| history.id == head.current.timeline) {
            return Ok(Vec::new());
        }
        let mut timelines: BTreeSet<Uuid> = head.spans().map(|span| span.timeline).collect();
        timelines.extend(head.expired.iter().copied());
        timelines.retain(|timeline| !head.shares(*timeline, &histories));

        let mut deleted = Vec::new();
        for timeline in timelines {
            if self.sweep_timeline(head, timeline).await? {
                deleted.push(timeline);
            }
        }
        Ok(deleted)
    }

    /// Returns whether the whole timeline is gone.
    async fn sweep_timeline(&self, head: &Head, timeline: Uuid) -> Result<bool, TargetError> {
        let mut results = Vec::new();
        let parent = full_directory(head.cluster, timeline);
        for name in self.storage.list(&parent).await?.directories {
            let directory = format!("{parent}/{name}");
            if !head.full_backups().any(|full| full.directory == directory) {
                results.push(self.delete_below(&directory, u64::MAX).await?);
            }
        }

        let first_kept = head.spans().find(|span| span.timeline == timeline).map(|span| span.first_segment);
        if first_kept != Some(0) {
            let log = log_directory(head.cluster, timeline);
            results.push(self.delete_below(&log, first_kept.unwrap_or(u64::MAX)).await?);
        }

        let directory = head_directory(head.cluster, timeline);
        let heads = list_numbered(&directory, self.storage.list(&directory).await?.objects);
        let kept = if first_kept.is_some() { KEPT_HEADS } else { 0 };
        results.push(self.delete_in_order(heads.into_iter().skip(kept).rev().collect()).await?);

        if first_kept.is_some() || results.contains(&Deletion::Protected) {
            return Ok(false);
        }
        Ok(self.storage.delete(&first_head_name(head.cluster, timeline)).await? == Deletion::Done)
    }

    /// Deletes the objects of a directory whose numbers are lower than `end`.
    pub(super) async fn delete_below(&self, directory: &str, end: u64) -> Result<Deletion, TargetError> {
        let listing = self.storage.list(directory).await?;
        let numbers = listing.objects.iter().filter_map(|name| name.parse::<u64>().ok());
        let names =
            numbers.filter(|number| *number < end).map(|number| numbered_name(directory, number)).collect();
        self.delete_in_order(names).await
    }

    /// `names` begin with the oldest object. If the bucket protects one, it also protects the later ones.
    async fn delete_in_order(&self, names: Vec<String>) -> Result<Deletion, TargetError> {
        for batch in names.chunks(DELETES_AT_ONCE) {
            let deletes: Vec<_> = batch.iter().map(|name| self.storage.delete(name)).collect();
            if try_join_all(deletes).await?.contains(&Deletion::Protected) {
                return Ok(Deletion::Protected);
            }
        }
        Ok(Deletion::Done)
    }
}

/// A reader may have listed a head that is no longer the newest.
const KEPT_HEADS: usize = if cfg!(test) { 2 } else { 50 };
const DELETES_AT_ONCE: usize = 8;
