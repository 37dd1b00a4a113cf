//! Reads the heads of a target, and sorts them into histories.

use std::cmp::Reverse;
use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::{ClusterId, LogTime};

use super::format::{Head, Segment, Span, segment_name};
use super::heads::Heads;
use super::{Damage, History, Target, TargetError};
use crate::app::backups::schedule::{CLOCKS_DIFFER, millis};

/// All that a target contains.
#[derive(Clone, Debug, Default)]
pub struct Catalog {
    /// The most recently complete one first.
    pub histories: Vec<History>,
    /// The heads that cannot be read, of the clusters that were asked for.
    pub damage: Vec<Damage>,
    /// The other clusters of which nothing can be read.
    pub ignored: Vec<ClusterId>,
    /// Those of them that a later attempt may read.
    pub unavailable: Vec<ClusterId>,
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
                let lines = several.iter().map(ToString::to_string);
                let lines: Vec<String> = lines.chain(unreadable.map(ToString::to_string)).collect();
                Err(TargetError::SeveralHistories(lines.join("\n  ")))
            }
        }
    }
}

impl Target {
    /// With `wanted`, the beginning of a cluster ID or history ID, no other cluster can fail or delay this. Their histories
    /// are still listed if they can be read at once, because one of them may continue the wanted one.
    pub async fn read_catalog(&self, wanted: Option<&str>) -> Result<Catalog, TargetError> {
        let names = self.storage.list("").await?.directories;
        let clusters: Vec<ClusterId> = names.iter().filter_map(|name| name.parse().ok()).collect();
        let wanted = self.select_clusters(&clusters, wanted.unwrap_or_default()).await?;
        let hasty =
            Self::new(self.storage.clone().with_patience(Duration::from_secs(1)), Arc::clone(&self.keys));

        let mut catalog = Catalog::default();
        for cluster in clusters {
            if wanted.contains(&cluster) {
                let heads = self.read_heads(cluster).await?;
                catalog.damage.extend(heads.damaged.iter().map(|(_, damage)| damage.clone()));
                catalog.histories.extend(self.group_heads(heads).await?);
                continue;
            }

            let result = hasty.read_histories(cluster).await;
            let may_pass = matches!(&result, Err(TargetError::Storage(error)) if error.is_transient());
            let histories = result.unwrap_or_default();
            catalog.unavailable.extend(may_pass.then_some(cluster));
            catalog.ignored.extend(histories.is_empty().then_some(cluster));
            catalog.histories.extend(histories);
        }

        catalog.histories.sort_by_key(|history| Reverse(history.complete_at));
        Ok(catalog)
    }

    pub(super) async fn read_histories(&self, cluster: ClusterId) -> Result<Vec<History>, TargetError> {
        let heads = self.read_heads(cluster).await?;
        heads.check_settled()?;
        self.group_heads(heads).await
    }

    async fn select_clusters(
        &self,
        clusters: &[ClusterId],
        prefix: &str,
    ) -> Result<Vec<ClusterId>, TargetError> {
        let is_named = |cluster: &ClusterId| cluster.to_string().starts_with(prefix);
        let mut selected: Vec<ClusterId> = clusters.iter().copied().filter(is_named).collect();
        if selected.is_empty() {
            for cluster in clusters {
                selected.extend(self.has_timeline(*cluster, prefix).await?.then_some(*cluster));
            }
        }
        Ok(selected)
    }

    pub(super) async fn group_heads(&self, heads: Heads) -> Result<Vec<History>, TargetError> {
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
            history.origin.clone_from(&heads.origin);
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
