//! Reads the heads of a target, and sorts them into histories.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use conclave_cluster::{ClusterId, LogTime};
use futures_util::future::try_join_all;
use uuid::Uuid;

use super::format::{Head, Segment, Span, head_name, log_directory, segment_name};
use super::{Damage, DamageCause, History, Target, TargetError, retry};
use crate::app::backups::schedule::{CLOCKS_DIFFER, millis};
use crate::clock::rfc3339;

/// All that a target contains.
#[derive(Clone, Debug, Default)]
pub struct Catalog {
    /// The most recently complete one first.
    pub histories: Vec<History>,
    /// The heads that cannot be read.
    pub damage: Vec<Damage>,
}

/// The heads of one cluster.
#[derive(Default)]
pub(super) struct Heads {
    /// Newest first, without the expired ones.
    pub(super) readable: Vec<Head>,
    damaged: Vec<(Uuid, Damage)>,
}

impl Heads {
    /// All timelines, except those that are known to be of a later term.
    pub(super) fn list_timelines(&self, term: u64) -> Vec<Uuid> {
        let mut timelines: BTreeSet<Uuid> = self.damaged.iter().map(|(timeline, _)| *timeline).collect();
        for head in &self.readable {
            if head.term <= term {
                timelines.insert(head.current.timeline);
            } else {
                timelines.remove(&head.current.timeline);
            }
        }
        Vec::from_iter(timelines)
    }
}

impl Catalog {
    /// The only history, or the only one whose ID or cluster ID begins with `name`.
    pub fn select(&self, name: Option<&str>) -> Result<&History, TargetError> {
        let prefix = name.unwrap_or_default();
        let is_named = |history: &&History| {
            [history.id, history.cluster.0].iter().any(|id| id.to_string().starts_with(prefix))
        };
        let named: Vec<&History> = self.histories.iter().filter(is_named).collect();
        // A cluster without a readable head may be the one that the operator means.
        let unreadable = self.damage.iter().find(|damage| {
            damage.object.starts_with(prefix)
                && !named.iter().any(|history| damage.object.starts_with(&history.cluster.to_string()))
        });

        match (named.as_slice(), unreadable) {
            ([only], None) => Ok(*only),
            ([], Some(damage)) => Err(damage.clone().into()),
            ([], None) => {
                Err(name.map_or(TargetError::Empty, |name| TargetError::NoSuchHistory(name.to_owned())))
            }
            (several, _) => {
                let lines = several.iter().map(|history| {
                    let time = rfc3339(history.complete_at);
                    format!("{} of cluster {}, complete up to {time}", history.id, history.cluster)
                });
                let lines: Vec<String> = lines.chain(unreadable.map(ToString::to_string)).collect();
                Err(TargetError::SeveralHistories(lines.join("; ")))
            }
        }
    }
}

impl Target {
    pub async fn read_catalog(&self) -> Result<Catalog, TargetError> {
        let mut catalog = Catalog::default();
        for name in retry(|| self.storage.list("")).await?.directories {
            let Ok(cluster) = name.parse::<ClusterId>() else { continue };
            let heads = self.read_heads(cluster).await?;
            catalog.damage.extend(heads.damaged.iter().map(|(_, damage)| damage.clone()));
            catalog.histories.extend(self.group_heads(heads).await?);
        }

        catalog.histories.sort_by_key(|history| Reverse(history.complete_at));
        Ok(catalog)
    }

    pub(super) async fn read_histories(&self, cluster: ClusterId) -> Result<Vec<History>, TargetError> {
        let heads = self.read_heads(cluster).await?;
        self.group_heads(heads).await
    }

    pub(super) async fn read_heads(&self, cluster: ClusterId) -> Result<Heads, TargetError> {
        let mut names = self.storage.list(&cluster.to_string()).await?.directories;
        names.extend(self.storage.list(&format!("{cluster}/heads")).await?.objects);
        let timelines: BTreeSet<Uuid> = names.iter().filter_map(|name| name.parse().ok()).collect();
        let timelines = Vec::from_iter(timelines);

        let mut heads = Heads::default();
        for batch in timelines.chunks(HEADS_AT_ONCE) {
            let reads: Vec<_> = batch.iter().map(|timeline| self.read_head(cluster, *timeline)).collect();
            let results = try_join_all(reads).await?;
            for (timeline, (head, damage)) in batch.iter().zip(results) {
                heads.readable.extend(head);
                heads.damaged.extend(damage.map(|damage| (*timeline, damage)));
            }
        }

        let expired: BTreeSet<Uuid> = heads.readable.iter().flat_map(|head| &head.expired).copied().collect();
        heads.readable.retain(|head| !expired.contains(&head.current.timeline));
        heads.damaged.retain(|(timeline, _)| !expired.contains(timeline));
        heads.readable.sort_by_key(|head| Reverse((head.current.end.revision, head.term, head.generation)));
        Ok(heads)
    }

    /// The newest head of a timeline, which may be the copy in a segment.
    async fn read_head(
        &self,
        cluster: ClusterId,
        timeline: Uuid,
    ) -> Result<(Option<Head>, Option<Damage>), TargetError> {
        let mut head = match self.read::<Head>(head_name(cluster, timeline)).await? {
            Ok(head) => head,
            Err(damage) => {
                let names = self.storage.list(&log_directory(cluster, timeline)).await?.objects;
                let last = names.iter().filter_map(|name| name.parse::<u64>().ok()).max();
                let Some(last) = last else {
                    // A deleted timeline may leave empty directories.
                    return Ok((None, (damage.cause != DamageCause::Missing).then_some(damage)));
                };
                let segment = self.read::<Segment>(segment_name(cluster, timeline, last)).await?;
                return Ok((segment.ok().map(|segment| segment.head), Some(damage)));
            }
        };

        loop {
            match self.read::<Segment>(segment_name(cluster, timeline, head.current.next_segment)).await? {
                Ok(segment) => head = segment.head,
                Err(damage) => {
                    return Ok((Some(head), (damage.cause != DamageCause::Missing).then_some(damage)));
                }
            }
        }
    }

    async fn group_heads(&self, heads: Heads) -> Result<Vec<History>, TargetError> {
        let mut histories: Vec<History> = Vec::new();
        'heads: for head in heads.readable {
            for history in &mut histories {
                if self.supersedes(&history.head, &head).await? {
                    history.superseded.push(head.current);
                    continue 'heads;
                }
            }
            histories.push(History::new(head));
        }

        let is_fork = histories.len() > 1;
        for history in &mut histories {
            history.is_fork = is_fork;
            history.damaged_heads.clone_from(&heads.damaged);
        }
        Ok(histories)
    }

    /// Whether `older` ends on the history of `newer`, as the head of a former leader does.
    async fn supersedes(&self, newer: &Head, older: &Head) -> Result<bool, TargetError> {
        let Span { timeline, end, .. } = older.current;
        if newer.spans().any(|span| span.timeline == timeline && span.end.revision >= end.revision) {
            return Ok(true);
        }

        let span = newer.spans().find(|span| span.end.revision >= end.revision).unwrap_or(&newer.current);
        if let Some(digest) = self.find_digest(newer.cluster, span, end.revision).await? {
            return Ok(digest == end.digest);
        }

        // Within a gap, only a second leader at the same time shows a fork.
        let is_related = newer.uses(timeline) || older.current.full_backups.is_empty();
        Ok(is_related && has_ended_by(&older.current, span.began_at))
    }

    /// The digest at a revision, by a binary search. `None` before the span, or if a segment is damaged.
    async fn find_digest(
        &self,
        cluster: ClusterId,
        span: &Span,
        revision: u64,
    ) -> Result<Option<u128>, TargetError> {
        if revision < span.start.revision {
            return Ok(None);
        }

        let mut digest = span.start.digest;
        let mut numbers = span.first_segment..span.next_segment;
        while !numbers.is_empty() {
            let middle = numbers.start.midpoint(numbers.end);
            let Ok(segment) = self.read::<Segment>(segment_name(cluster, span.timeline, middle)).await?
            else {
                return Ok(None);
            };
            match segment.changes.iter().rfind(|change| change.point.revision <= revision) {
                Some(change) => {
                    digest = change.point.digest;
                    numbers.start = middle + 1;
                }
                None => numbers.end = middle,
            }
        }
        Ok(Some(digest))
    }
}

/// Whether the writer of a span has not confirmed its leadership after `time`.
pub(super) fn has_ended_by(span: &Span, time: LogTime) -> bool {
    span.complete_at.0 <= time.0.saturating_add(millis(CLOCKS_DIFFER))
}

const HEADS_AT_ONCE: usize = 16;
