//! Finds the newest readable head of each timeline. Listings say what exists, because some buckets deny the request for a
//! missing object.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use conclave_cluster::ClusterId;
use futures_util::future::try_join_all;
use serde::de::DeserializeOwned;
use uuid::Uuid;

use super::format::{
    Head, NumberedHead, Segment, first_head_name, head_directory, list_numbered, log_directory,
};
use super::{Damage, DamageCause, HistoryOrigin, Target, TargetError};

/// The heads of one cluster.
#[derive(Default)]
pub(super) struct Heads {
    /// Newest first, without the expired ones.
    pub(super) readable: Vec<Head>,
    pub(super) damaged: Vec<(Uuid, Damage)>,
    pub(super) origin: HistoryOrigin,
}

/// What is known of a timeline so far.
struct Timeline {
    cluster: ClusterId,
    id: Uuid,
    has_first_head: bool,
    head: Option<Head>,
    origin: Option<HistoryOrigin>,
    /// An object that is newer than `head`.
    damage: Option<Damage>,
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

    /// Fails if a later attempt may find a timeline of which nothing is known yet. Nothing final is decided from such heads.
    pub(super) fn check_settled(&self) -> Result<(), TargetError> {
        for (timeline, damage) in &self.damaged {
            if let DamageCause::Unreadable(error) = &damage.cause
                && error.is_transient()
                && !self.readable.iter().any(|head| head.knows(*timeline))
            {
                return Err(error.clone().into());
            }
        }
        Ok(())
    }
}

impl Timeline {
    /// A dropped key leaves whole timelines unreadable. If a later head describes one, a search in it would find nothing new.
    fn is_worth_searching(&self, described: &BTreeSet<Uuid>) -> bool {
        let lacks_key = self.damage.as_ref().is_some_and(|it| matches!(it.cause, DamageCause::WrongKey(_)));
        !(lacks_key && described.contains(&self.id))
    }

    fn accept(&mut self, numbered: NumberedHead) {
        self.head = Some(numbered.head);
        self.origin = Some(numbered.origin);
    }
}

impl Target {
    pub(super) async fn read_heads(&self, cluster: ClusterId) -> Result<Heads, TargetError> {
        let mut timelines = self.list_timelines(cluster).await?;
        for batch in timelines.chunks_mut(HEADS_AT_ONCE) {
            let reads: Vec<_> = batch.iter_mut().map(|timeline| self.read_newest_head(timeline)).collect();
            try_join_all(reads).await?;
        }

        let spans = timelines.iter().flat_map(|timeline| &timeline.head).flat_map(Head::spans);
        let described: BTreeSet<Uuid> = spans.map(|span| span.timeline).collect();
        for batch in timelines.chunks_mut(HEADS_AT_ONCE) {
            let open = batch.iter_mut().filter(|timeline| timeline.is_worth_searching(&described));
            let searches: Vec<_> = open.map(|timeline| self.search_timeline(timeline)).collect();
            try_join_all(searches).await?;
        }

        let expired = timelines.iter().flat_map(|timeline| &timeline.head).flat_map(|head| &head.expired);
        let expired: BTreeSet<Uuid> = expired.copied().collect();
        timelines.retain(|timeline| !expired.contains(&timeline.id));
        timelines.sort_by_key(|timeline| {
            Reverse(
                timeline.head.as_ref().map(|head| (head.current.end.revision, head.term, head.generation)),
            )
        });

        let origin = timelines.iter().find_map(|timeline| timeline.origin.clone()).unwrap_or_default();
        let mut heads = Heads { origin, ..Heads::default() };
        for Timeline { id, head, damage, .. } in timelines {
            heads.readable.extend(head);
            heads.damaged.extend(damage.map(|damage| (id, damage)));
        }
        Ok(heads)
    }

    pub(super) async fn has_timeline(&self, cluster: ClusterId, prefix: &str) -> Result<bool, TargetError> {
        let timelines = self.list_timelines(cluster).await?;
        Ok(timelines.iter().any(|timeline| timeline.id.to_string().starts_with(prefix)))
    }

    async fn list_timelines(&self, cluster: ClusterId) -> Result<Vec<Timeline>, TargetError> {
        let parse = |names: Vec<String>| -> BTreeSet<Uuid> {
            names.iter().filter_map(|name| name.parse().ok()).collect()
        };
        // A timeline gets its first head before its directory.
        let directories = parse(self.storage.list(&cluster.to_string()).await?.directories);
        let first_heads = parse(self.storage.list(&format!("{cluster}/heads")).await?.objects);

        let timelines = directories.union(&first_heads).map(|id| Timeline {
            cluster,
            id: *id,
            has_first_head: first_heads.contains(id),
            head: None,
            origin: None,
            damage: None,
        });
        Ok(timelines.collect())
    }

    async fn read_newest_head(&self, timeline: &mut Timeline) -> Result<(), TargetError> {
        let Timeline { cluster, id, has_first_head, .. } = *timeline;
        if !has_first_head {
            // Release 0.6.0 deletes a timeline without its numbered heads.
            let directories = self.storage.list(&format!("{cluster}/{id}")).await?.directories;
            if directories.iter().all(|name| name == "heads") {
                return Ok(());
            }
        }

        let directory = head_directory(cluster, id);
        let names = list_numbered(&directory, self.storage.list_first(&directory).await?);
        let result = match names.into_iter().next() {
            Some(newest) => self.read(newest).await?.map(|numbered| timeline.accept(numbered)),
            None if has_first_head => {
                self.read(first_head_name(cluster, id)).await?.map(|head| timeline.head = Some(head))
            }
            // Some servers still list the directories of a deleted timeline.
            None if self.storage.list_first(&log_directory(cluster, id)).await?.is_empty() => Ok(()),
            None => Err(Damage { object: first_head_name(cluster, id), cause: DamageCause::Missing }),
        };
        timeline.damage = result.err();
        Ok(())
    }

    /// Lets an older head stand in for a damaged one, and then looks for newer copies in the segments.
    async fn search_timeline(&self, timeline: &mut Timeline) -> Result<(), TargetError> {
        let Timeline { cluster, id, .. } = *timeline;
        if let Some(damage) = &timeline.damage {
            let directory = head_directory(cluster, id);
            let mut names = list_numbered(&directory, self.storage.list(&directory).await?.objects);
            names.retain(|name| *name != damage.object);
            names.reverse();
            if let (Some(older), _) = self.impatient().read_last_readable(&names).await? {
                timeline.accept(older);
            }
        } else if timeline.head.is_none() {
            return Ok(());
        }

        let directory = log_directory(cluster, id);
        let names = match timeline.head.as_ref().and_then(|head| head.current.next_segment.checked_sub(1)) {
            Some(known) => self.storage.list_after(&directory, &format!("{known:08}")).await?,
            None => self.storage.list(&directory).await?.objects,
        };
        let (segment, damage) = self.read_last_readable::<Segment>(&list_numbered(&directory, names)).await?;
        timeline.head = segment.map(|segment| segment.head).or(timeline.head.take());
        timeline.damage = timeline.damage.take().or(damage);
        Ok(())
    }

    /// Also returns the damage of the last object.
    async fn read_last_readable<T: DeserializeOwned + Send + 'static>(
        &self,
        mut names: &[String],
    ) -> Result<(Option<T>, Option<Damage>), TargetError> {
        let mut reader = self.clone();
        let mut first_damage = None;

        for _ in 0..MAX_STAND_INS {
            let Some((last, before)) = names.split_last() else { break };
            let damage = match reader.read(last.clone()).await? {
                Ok(value) => return Ok((Some(value), first_damage)),
                Err(damage) => damage,
            };

            reader = self.impatient();
            names = before;
            if matches!(damage.cause, DamageCause::WrongKey(_)) {
                names = reader.skip_same_key::<T>(names, &damage.cause).await?;
            }
            first_damage.get_or_insert(damage);
        }
        Ok((None, first_damage))
    }

    /// The names before those at the end that lack the same key, by a binary search.
    async fn skip_same_key<'n, T: DeserializeOwned + Send + 'static>(
        &self,
        names: &'n [String],
        cause: &DamageCause,
    ) -> Result<&'n [String], TargetError> {
        let mut unknown = 0..names.len();
        while let Some(middle) = unknown.clone().nth(unknown.len() / 2)
            && let Some(name) = names.get(middle)
        {
            if self.read::<T>(name.clone()).await?.is_err_and(|damage| damage.cause == *cause) {
                unknown.end = middle;
            } else {
                unknown.start = middle + 1;
            }
        }
        Ok(names.get(..unknown.start).unwrap_or_default())
    }
}

const HEADS_AT_ONCE: usize = 16;
const MAX_STAND_INS: usize = 8;
