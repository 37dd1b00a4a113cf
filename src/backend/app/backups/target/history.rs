//! Finds the points of a history that can be restored.

use std::fmt;

use conclave_cluster::{ClusterId, LogTime};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::format::{Head, Span};
use super::{Damage, FullBackup, HistoryOrigin, Point, TargetError};
use crate::clock::rfc3339;

/// One line of changes of a cluster. Its lists begin with the oldest entry.
#[derive(Clone, Debug)]
pub struct History {
    /// Its newest timeline.
    pub id: Uuid,
    pub cluster: ClusterId,
    pub origin: HistoryOrigin,
    pub ranges: Vec<RestorableRange>,
    pub gaps: Vec<Gap>,
    pub full_backups: Vec<FullBackup>,
    pub end: Point,
    pub complete_at: LogTime,
    /// Whether the same cluster has another history.
    pub is_fork: bool,
    pub(super) head: Head,
    /// The last spans of other heads, which add nothing to this history.
    pub(super) superseded: Vec<Span>,
    /// The unreadable heads of the cluster.
    pub(super) damaged_heads: Vec<(Uuid, Damage)>,
}

/// Every point from `from` to `to` can be restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RestorableRange {
    pub from: Point,
    pub to: Point,
    pub complete_at: LogTime,
}

/// Points that cannot be restored, because changes were not stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gap {
    pub after: Point,
    pub since: LogTime,
    /// The full backup that has closed the gap.
    pub until: Option<Point>,
}

/// The point to restore. It includes the changes at that time or revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Goal {
    Newest,
    Time(LogTime),
    Revision(u64),
}

/// How a goal is reached, unless an object is damaged.
#[derive(Clone, Debug)]
pub struct Plan {
    pub goal: Goal,
    pub range: RestorableRange,
    pub full_backup: FullBackup,
    pub(super) head: Head,
    /// An unreadable head that may describe newer changes.
    pub(super) doubt: Option<Damage>,
}

impl History {
    pub(super) fn new(head: Head) -> Self {
        let mut ranges: Vec<RestorableRange> = Vec::new();
        let mut gaps: Vec<Gap> = Vec::new();
        let mut open: Option<RestorableRange> = None;
        for span in head.spans() {
            if let Some(range) = open.take_if(|_| span.follows_gap) {
                ranges.push(range);
                gaps.push(Gap { after: range.to, since: range.complete_at, until: None });
            }
            let from = open.map(|range| range.from).or(span.full_backups.first().map(|full| full.point));
            open = from.map(|from| RestorableRange { from, to: span.end, complete_at: span.complete_at });
            if let Some(gap) = gaps.last_mut() {
                gap.until = from;
            }
        }
        ranges.extend(open);

        Self {
            id: head.current.timeline,
            cluster: head.cluster,
            origin: HistoryOrigin::default(),
            ranges,
            gaps,
            full_backups: head.full_backups().cloned().collect(),
            end: head.current.end,
            complete_at: head.current.complete_at,
            is_fork: false,
            head,
            superseded: Vec::new(),
            damaged_heads: Vec::new(),
        }
    }

    pub fn plan(&self, goal: Goal) -> Result<Plan, TargetError> {
        let is_relevant = |timeline: Uuid| timeline == self.id || !self.head.knows(timeline);
        let doubt = self.damaged_heads.iter().find(|(timeline, _)| is_relevant(*timeline));
        let doubt = doubt.map(|(_, damage)| damage.clone());
        if self.ranges.is_empty() {
            return Err(doubt.map_or(TargetError::Empty, TargetError::Damaged));
        }

        let range = self.ranges.iter().rfind(|range| {
            goal == Goal::Newest || (goal.includes(range.from) && goal.is_within(range.to, range.complete_at))
        });
        let full_backup = self.full_backups.iter().rfind(|full| goal.includes(full.point));
        let Some((range, full_backup)) = range.zip(full_backup) else {
            let ranges: Vec<String> = self.ranges.iter().map(ToString::to_string).collect();
            return Err(TargetError::NotRestorable(ranges.join(", and ")));
        };

        let doubt = doubt.filter(|_| goal == Goal::Newest);
        Ok(Plan { goal, range: *range, full_backup: full_backup.clone(), head: self.head.clone(), doubt })
    }
}

impl Goal {
    pub(super) fn includes(self, point: Point) -> bool {
        match self {
            Self::Newest => true,
            Self::Time(time) => point.at <= time,
            Self::Revision(revision) => point.revision <= revision,
        }
    }

    /// Whether a log that ends there reaches this goal.
    pub(super) fn is_within(self, end: Point, complete_at: LogTime) -> bool {
        match self {
            Self::Newest => false,
            Self::Time(time) => time <= complete_at.max(end.at),
            Self::Revision(revision) => revision <= end.revision,
        }
    }
}

impl fmt::Display for History {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of cluster {}", self.id, self.cluster)?;
        if let Some(url) = &self.origin.url {
            write!(f, " at {url}")?;
        }
        if let Some(predecessor) = self.origin.restored_from {
            write!(f, ", {predecessor}")?;
        }
        write!(f, ", complete up to {}", rfc3339(self.complete_at))
    }
}

impl fmt::Display for RestorableRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { from, to, complete_at } = *self;
        let until = rfc3339(complete_at.max(to.at));
        write!(f, "{} to {until} (revisions {} to {})", rfc3339(from.at), from.revision, to.revision)
    }
}
