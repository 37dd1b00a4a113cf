//! Known bugs that can be added to a run, to test that the simulation finds them.

/// The bug in a world; [`Bug::None`] if there is none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Bug {
    /// No bug.
    #[default]
    None,
    /// The log reports a sync before it is done.
    LyingLog,
    /// A read returns the rows of its node, without asking the leader.
    ReadWithoutBarrier,
    /// A node that lost its disks starts again under its old id.
    ReusedId,
    /// The machine reads its node's clock.
    ClockInApply,
    /// The log continues after a failed sync, as if it had succeeded.
    IgnoredSyncError,
    /// The state's last applied position reaches the disk before the rows of that entry.
    AppliedOutsideBatch,
    /// A snapshot lacks rows whose keys begin with [`FORGOTTEN`].
    SnapshotWithoutRows,
    /// The machine counts in a field of its own instead of a row.
    StateOutsideRows,
    /// Whether something may be used is decided before it is proposed, and not again when it is applied.
    ConsumeOutsideApply,
    /// A write is tried again under a new request id.
    RetryWithoutKey,
    /// A process on a copy of a node's disks starts without asking whether another one runs as that node.
    UnnoticedCopy,
    /// The leader stamps entries by its own wall clock.
    ClockInStamp,
    /// A command is acknowledged before it has settled.
    NoWait,
    /// A read lease counts from the end of its round.
    LeaseFromEnd,
    /// A node reads locally as soon as leases are on.
    ReadBeforeEntry,
    /// Commands do not wait for a holder that is leaving.
    ForgottenHolder,
    /// A repeated request is acknowledged before it has settled.
    RetryWithoutWait,
    /// The steady clock of a holder stops, which read leases assume that it never does.
    StoppedClock,
}

/// The prefix of the rows that snapshots lack with [`Bug::SnapshotWithoutRows`].
pub const FORGOTTEN: &str = "revoked-";
