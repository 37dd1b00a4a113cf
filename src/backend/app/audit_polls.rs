//! Tells a client that polls an audit log when the log does not continue where the client has stopped.
//!
//! A restored cluster uses sequence numbers a second time, so a number alone shows a restore only while the log is shorter. A
//! [`PollCursor`] always does. Unlike a feed, a poll then continues with the first record of the new cluster: a SIEM cannot reload
//! what it has skipped.

use std::fmt;
use std::str::FromStr;

use conclave_cluster::state::View;
use tokio::time::Instant;

use crate::app::feed::{NoPosition, Position};
use crate::app::record::LogName;
use crate::app::{App, Failure};
use crate::domain::audit::search::{Order, Pattern, Wanted, page};
use crate::domain::{AccountId, Timestamp};

/// One request for a log.
#[derive(Clone, Copy)]
pub struct AuditPoll<'r> {
    pub app: &'r App,
    pub rows: &'r View,
    pub account: AccountId,
    pub log: LogName,
    /// Whether `rows` have all that any node has shown. Otherwise a client may be ahead of them without a restore.
    pub is_current: bool,
    pub deadline: Instant,
}

/// The last record that a client has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PollStart {
    Sequence(u64),
    Cursor(PollCursor),
}

/// A record, and the cluster that has shown it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PollCursor {
    /// The beginning of its ID, which each restore and recovery changes.
    cluster: u32,
    position: Position,
    /// The time of the record; 0 if the log lacks it.
    at: Timestamp,
}

/// Why a poll does not continue with the next record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Interruption {
    /// The cluster was restored at the time `at`. The poll continues after the record `after`.
    Reset { after: u64, at: Timestamp },
    /// The records between these numbers have expired.
    Gap { after: u64, oldest: u64 },
}

impl AuditPoll<'_> {
    /// # Errors
    /// If the log cannot be read.
    pub async fn check(&self, start: PollStart) -> Result<Option<Interruption>, Failure> {
        match start {
            PollStart::Sequence(sequence) => self.check_sequence(sequence).await,
            PollStart::Cursor(cursor) => self.check_cursor(cursor).await,
        }
    }

    /// The cursor of a client that has read up to this record.
    ///
    /// # Errors
    /// If the log cannot be read.
    pub async fn cursor_at(&self, sequence: u64) -> Result<PollCursor, Failure> {
        let Self { app, rows, account, log, deadline, .. } = *self;
        let head = log.head(rows, account)?;
        let bare =
            PollCursor { cluster: self.cluster(), position: Position::bare(sequence), at: Timestamp(0) };
        if !(head.first.max(1)..=head.sequence).contains(&sequence) {
            return Ok(bare);
        }

        match app.read_log(rows, account, log, deadline, move |records| records.at(sequence)).await {
            Ok(record) => Ok(PollCursor { position: Position::of(&record), at: record.at, ..bare }),
            Err(Failure::RecordsLost { .. }) => Ok(bare),
            Err(failure) => Err(failure),
        }
    }

    /// Without a restore, a number beyond the end is the client's own choice.
    async fn check_sequence(&self, sequence: u64) -> Result<Option<Interruption>, Failure> {
        if !self.is_current || sequence <= self.log.head(self.rows, self.account)?.sequence {
            return Ok(None);
        }

        let Some(at) = self.find_restore().await? else { return Ok(None) };
        Ok(Some(Interruption::Reset { after: self.last_before(at).await?, at }))
    }

    async fn check_cursor(&self, cursor: PollCursor) -> Result<Option<Interruption>, Failure> {
        let Self { app, rows, account, log, is_current, deadline } = *self;
        let head = log.head(rows, account)?;
        let sequence = cursor.position.sequence();
        let is_same_cluster = cursor.cluster == self.cluster();
        if is_same_cluster && !is_current && sequence > head.sequence {
            return Ok(None);
        }

        let is_in_log = (is_same_cluster || cursor.position.has_hash())
            && app.has_had(rows, account, log, cursor.position, deadline).await?;
        if is_same_cluster && is_in_log {
            let has_expired = sequence.saturating_add(1) < head.first;
            return Ok(has_expired.then_some(Interruption::Gap { after: sequence, oldest: head.first }));
        }

        // The same cluster has gone back with its disks, which leaves no record.
        let restored_at = if is_same_cluster { None } else { self.find_restore().await? };
        let at = restored_at.unwrap_or_else(|| app.now(rows));
        if is_in_log {
            return Ok(Some(Interruption::Reset { after: sequence, at }));
        }

        // The client may have missed an earlier restore, or have read the old cluster after the new one had started.
        let after = self.last_before(at.min(cursor.at)).await?.min(sequence);
        Ok(Some(Interruption::Reset { after, at }))
    }

    fn cluster(&self) -> u32 {
        self.app.cluster.identity().cluster.0.as_fields().0
    }

    /// The time of the last restore or recovery, if one page of the cluster's own log reaches back to it.
    async fn find_restore(&self) -> Result<Option<Timestamp>, Failure> {
        let (account, log) = (AccountId::CLUSTER, LogName::Acts);
        let head = log.head(self.rows, account)?;
        let wanted = Wanted {
            action: Some(Pattern::parse("cluster.re*")),
            target: Some(Pattern::parse("cluster")),
            ..Wanted::default()
        };

        let reading = self.app.read_log(self.rows, account, log, self.deadline, move |records| {
            page(records, &head, &wanted, (Order::NewestFirst, None), 1)
        });
        Ok(reading.await?.records.first().map(|record| record.at))
    }

    /// The number of the last record before this time.
    async fn last_before(&self, since: Timestamp) -> Result<u64, Failure> {
        let Self { app, rows, account, log, deadline, .. } = *self;
        let head = log.head(rows, account)?;
        let wanted = Wanted { since: Some(since), ..Wanted::default() };

        let reading = app.read_log(rows, account, log, deadline, move |records| {
            page(records, &head, &wanted, (Order::OldestFirst, None), 1)
        });
        match reading.await {
            Ok(found) => Ok(found.records.first().map_or(head.sequence, |record| record.sequence - 1)),
            // The next page reports them.
            Err(Failure::RecordsLost { first, .. }) => Ok(first.saturating_sub(1)),
            Err(failure) => Err(failure),
        }
    }
}

impl PollStart {
    pub const fn sequence(self) -> u64 {
        match self {
            Self::Sequence(sequence) => sequence,
            Self::Cursor(cursor) => cursor.position.sequence(),
        }
    }
}

impl Interruption {
    /// The number of the record after which the poll continues.
    pub const fn continues_after(self) -> u64 {
        match self {
            Self::Reset { after, .. } => after,
            Self::Gap { oldest, .. } => oldest - 1,
        }
    }
}

impl fmt::Display for PollCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{:08x}", self.position, self.at.0, self.cluster)
    }
}

impl FromStr for PollStart {
    type Err = NoPosition;

    fn from_str(text: &str) -> Result<Self, NoPosition> {
        match text.split('.').collect::<Vec<_>>().as_slice() {
            [sequence] => sequence.parse().map(Self::Sequence).map_err(|_| NoPosition),
            [position, at, cluster] => Ok(Self::Cursor(PollCursor {
                cluster: u32::from_str_radix(cluster, 16).map_err(|_| NoPosition)?,
                position: position.parse()?,
                at: Timestamp(at.parse().map_err(|_| NoPosition)?),
            })),
            _ => Err(NoPosition),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cursor_is_read_as_it_was_written() {
        for position in ["7", "7-0f0c2a9e"] {
            let cursor = PollCursor { cluster: 0xab, position: position.parse().unwrap(), at: Timestamp(9) };
            assert_eq!(cursor.to_string().parse(), Ok(PollStart::Cursor(cursor)));
        }

        assert_eq!("7".parse(), Ok(PollStart::Sequence(7)));
        for bad in ["", "7-0f0c2a9e", "7.9", "7.x.ab", "7.9.x", "7.9.ab.1"] {
            assert_eq!(bad.parse::<PollStart>(), Err(NoPosition), "{bad}");
        }
    }
}
