//! Removes audit records from the rows after they were written to files, and later removes the files' oldest records.
//!
//! Rows contain the newest records. Older ones are in files on the nodes, see [`super::block`]. The rows keep only the
//! number and the hash of the last record in the files. Each record contains the hash of the one before, so this hash
//! verifies all of them.
//!
//! # Why the domain does not read the files
//! Every node must make the same decision, even a node whose file is damaged or missing. So the leader reads the files,
//! and ensures that a majority has them. This module checks only what the rows show.

#[cfg(test)]
mod tests;

use serde::{Deserialize, Serialize};

use super::{AuditHead, Trail, get, head, is_over, retention};
use crate::authority::{Me, permission, system_only};
use crate::rows::tables;
use crate::rule::{Callers, Effect, Rule, Spec};
use crate::settings::Retention;
use crate::{AccountId, Context, Read, Rejection, Reply, Timestamp, level, node};

/// The last record of a trail that was removed from the rows; zeros if there is none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Released {
    pub sequence: u64,
    pub hash: [u8; 32],
}

/// Commands about the records of a trail. New variants go at the end: the log stores variants by their
/// number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TrailCommand {
    /// Removes the records up to `upto` from the rows, because a majority of the nodes has them in files.
    Release {
        trail: Trail,
        upto: u64,
        /// The hash of record `upto`. It proves that the files contain the same records as the rows.
        hash: [u8; 32],
        /// The result of [`node::changed_at`] when the majority was counted. If a node was removed since, the majority may
        /// no longer exist.
        nodes: u64,
    },
    /// Deletes the records before `first` from the files.
    Forget {
        trail: Trail,
        first: u64,
        /// The hash of the last deleted record, and its time.
        anchor: [u8; 32],
        newest_at: Timestamp,
    },
    /// Confirms that this shorter retention may apply.
    ConfirmRetention(Retention),
}

/// The most records that one command removes from the rows.
pub const MAX_RELEASED: u64 = 1_024;

/// The last record of the trail that was removed from the rows.
pub fn released(rows: &dyn Read, account: AccountId, trail: Trail) -> Result<Released, Rejection> {
    Ok(tables::AUDIT_RELEASED.get(rows, account, &trail.key())?.map_or_default(|row| row.value))
}

impl Rule for TrailCommand {
    fn spec(&self) -> Spec {
        match self {
            // A record would only lengthen the trail.
            Self::Release { .. } | Self::Forget { .. } => Spec::new(level::HISTORY, Callers::System)
                .standalone("records leave a trail by a command of their own")
                .unaudited(),
            Self::ConfirmRetention(_) => Spec::new(level::RETENTION_DELAY, Callers::SignedIn),
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::Release { .. } | Self::Forget { .. } => Err(system_only()),
            Self::ConfirmRetention(_) => me.need(permission::EVERYTHING),
        }
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(matches!(self, Self::ConfirmRetention(_)))
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Release { .. } | Self::Forget { .. } | Self::ConfirmRetention(_) => vec![],
        }
    }

    /// Applies the command. If it is repeated because its reply was lost, it changes nothing.
    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Release { trail, upto, hash, nodes } => {
                release(context, *trail, Released { sequence: *upto, hash: *hash }, *nodes)
            }
            Self::Forget { trail, first, anchor, newest_at } => {
                let last = Released { sequence: first.saturating_sub(1), hash: *anchor };
                forget(context, *trail, last, *newest_at)
            }
            Self::ConfirmRetention(seen) => retention::confirm(context, *seen),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::Release { .. } | Self::Forget { .. } => ("trail", String::new()),
            Self::ConfirmRetention(_) => ("retention.confirm", "settings".to_owned()),
        }
    }
}

fn release(context: &mut Context<'_>, trail: Trail, last: Released, nodes: u64) -> Result<Reply, Rejection> {
    let (head, before) = ends(context, trail)?;
    if last.sequence <= before.sequence {
        return Ok(Reply::Changed(false));
    }
    if node::changed_at(context.rows)? != nodes {
        return Err(Rejection::Misplaced("the nodes have changed since".to_owned()));
    }
    let stored = get(context.rows, context.account, trail, last.sequence)?;
    if stored.is_none_or(|stored| stored.hash != last.hash) {
        return Err(Rejection::Misplaced(format!("record {} is not the one that was stored", last.sequence)));
    }
    // Records before the first row may have been deleted while they were rows.
    let first = head.first.max(before.sequence + 1);
    if last.sequence.saturating_sub(first) >= MAX_RELEASED {
        return Err(Rejection::LimitReached { what: "records at once".to_owned(), limit: MAX_RELEASED });
    }
    for sequence in first..=last.sequence {
        tables::AUDIT.forget(context.rows, context.account, &trail.path(sequence));
    }
    tables::AUDIT_RELEASED.put(context.rows, context.account, &trail.key(), &last)?;
    Ok(Reply::Changed(true))
}

/// Removes the records up to `last` from the trail.
fn forget(
    context: &mut Context<'_>,
    trail: Trail,
    last: Released,
    newest_at: Timestamp,
) -> Result<Reply, Rejection> {
    let (mut head, released) = ends(context, trail)?;
    if last.sequence < head.first {
        return Ok(Reply::Changed(false));
    }
    // The retention of rows is applied when new records are added. The newest record always stays, so that the trail has
    // two ends.
    let is_in_files = last.sequence < released.sequence || last == released;
    if !is_in_files || last.sequence >= head.sequence {
        return Err(Rejection::Misplaced(format!("record {} does not end in a file", last.sequence)));
    }
    let retention = retention::in_force(context.rows, context.account, context.at)?;
    if !is_over(retention, trail, head.sequence - last.sequence, newest_at, context.at) {
        return Err(Rejection::Misplaced(format!("record {} is still kept", last.sequence)));
    }
    (head.first, head.anchor) = (last.sequence + 1, last.hash);
    tables::AUDIT_HEAD.put(context.rows, context.account, &trail.key(), &head)?;
    Ok(Reply::Changed(true))
}

fn ends(context: &Context<'_>, trail: Trail) -> Result<(AuditHead, Released), Rejection> {
    let account = context.account;
    Ok((head(context.rows, account, trail)?, released(context.rows, account, trail)?))
}
