//! Read leases: their length, the nodes that hold one, and the latest command that must wait for those nodes.
//!
//! # Why the setting of each node is stored
//! Operators change the length in the console too, and nodes can have different settings. If a node applied its setting at each
//! start, a restart would undo their choice. So a setting counts only when it is new.

pub(crate) mod exemptions;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod waiting;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::authority::{Me, system_only};
use crate::node::NodeNumber;
use crate::rows::tables;
use crate::rule::{Audited, Callers, Effect, Rule, Spec, UNAUDITED};
use crate::{AccountId, Context, Read, Rejection, Reply, Rows, level};

/// The length of leases, and their holders.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roster {
    /// `None` while leases are off.
    pub length_ms: Option<u32>,
    pub holders: BTreeMap<NodeNumber, Holder>,
}

/// A node that commands wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Holder {
    /// The length with which it entered.
    pub length_ms: u32,
    /// The revision from which it must not read locally.
    pub left_in: Option<u64>,
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeaseCommand {
    /// `None` turns leases off. Any change makes every holder leave.
    SetLength { length_ms: Option<u32> },
    /// Stores the setting of a node, and makes it the length if it is new.
    Configure { node: NodeNumber, length_ms: Option<u32> },
    /// Adds a holder, if leases are on.
    Enter { node: NodeNumber },
    /// Ends the local reads of a holder.
    Leave { node: NodeNumber },
    /// Removes a holder, if it left in this revision.
    Drop { node: NodeNumber, left_in: u64 },
}

pub const MIN_LENGTH_MS: u32 = 100;
/// A command can wait for 1.1 times this, which is less than half of the default timeout of a request.
pub const MAX_LENGTH_MS: u32 = 2_000;
/// Suits round trips of up to 150 ms.
pub const USUAL_LENGTH_MS: u32 = 1_000;

impl Rule for LeaseCommand {
    fn spec(&self) -> Spec {
        let spec = Spec::new(level::READ_LEASES, Callers::System);
        match self {
            Self::SetLength { .. } | Self::Configure { .. } => spec,
            Self::Enter { .. } | Self::Leave { .. } | Self::Drop { .. } => {
                spec.standalone(UNAUDITED).unaudited()
            }
        }
    }

    fn authorize(&self, _: &Me<'_>) -> Result<(), Rejection> {
        Err(system_only())
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(false)
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::SetLength { .. } | Self::Configure { .. } => vec![Effect::Changes(Audited::ReadLease)],
            Self::Enter { .. } | Self::Leave { .. } | Self::Drop { .. } => Vec::new(),
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        if context.account != AccountId::CLUSTER {
            return Err(Rejection::Misplaced("read leases belong to the cluster".to_owned()));
        }

        let before = roster(context.rows)?;
        let mut after = before.clone();
        match *self {
            Self::SetLength { length_ms } => after.set_length(length_ms, context.revision)?,
            Self::Configure { node, length_ms } => {
                if is_new_setting(context.rows, node, length_ms)? {
                    after.set_length(length_ms, context.revision)?;
                }
                tables::LEASE_SETTING.put(context.rows, &node.0.to_be_bytes(), &length_ms)?;
            }
            Self::Enter { node } => {
                if let Some(length_ms) = after.length_ms {
                    after.holders.entry(node).or_insert(Holder { length_ms, left_in: None });
                }
            }
            Self::Leave { node } => {
                if let Some(holder) = after.holders.get_mut(&node) {
                    holder.left_in.get_or_insert(context.revision);
                }
            }
            Self::Drop { node, left_in } => {
                after.holders.retain(|other, holder| *other != node || holder.left_in != Some(left_in));
            }
        }

        let is_changed = after != before;
        if is_changed {
            save(context.rows, &after)?;
        }
        Ok(Reply::Changed(is_changed))
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match *self {
            Self::SetLength { length_ms } => ("read-lease.update", describe_length(length_ms)),
            Self::Configure { node, length_ms } => (
                "read-lease.update",
                format!("{}, by the setting of node {}", describe_length(length_ms), node.0),
            ),
            Self::Enter { .. } | Self::Leave { .. } | Self::Drop { .. } => ("", String::new()),
        }
    }
}

impl Roster {
    fn set_length(&mut self, length_ms: Option<u32>, revision: u64) -> Result<(), Rejection> {
        if length_ms.is_some_and(|length_ms| !is_length(length_ms)) {
            return Err(Rejection::invalid("length_ms", "a read lease lasts 100 to 2000 milliseconds"));
        }

        if self.length_ms != length_ms {
            self.length_ms = length_ms;
            for holder in self.holders.values_mut() {
                holder.left_in.get_or_insert(revision);
            }
        }
        Ok(())
    }
}

pub fn roster(rows: &dyn Read) -> Result<Roster, Rejection> {
    Ok(tables::LEASE_ROSTER.get(rows, &[])?.map_or_default(|row| row.value))
}

/// The revision of the latest command that waits for the holders; 0 while there are none.
pub fn waiting_revision(rows: &dyn Read) -> u64 {
    tables::LEASE_WAITING.revision(rows, &[]).unwrap_or_default()
}

/// Whether this is the stored setting of the node.
pub fn has_setting(rows: &dyn Read, node: NodeNumber, length_ms: Option<u32>) -> Result<bool, Rejection> {
    Ok(tables::LEASE_SETTING.get(rows, &node.0.to_be_bytes())?.is_some_and(|row| row.value == length_ms))
}

/// Whether a lease can have this length.
pub fn is_length(length_ms: u32) -> bool {
    (MIN_LENGTH_MS..=MAX_LENGTH_MS).contains(&length_ms)
}

/// `off`, or a text like `1000 ms`. Audit records store it.
pub fn describe_length(length_ms: Option<u32>) -> String {
    length_ms.map_or_else(|| "off".to_owned(), |length_ms| format!("{length_ms} ms"))
}

/// A new cluster has other nodes. It keeps the length.
pub(crate) fn forget_holders(rows: &mut dyn Rows) -> Result<(), Rejection> {
    let length_ms = roster(rows)?.length_ms;
    save(rows, &Roster { length_ms, holders: BTreeMap::new() })
}

/// A node that joins with the setting of another one brings nothing new.
fn is_new_setting(rows: &dyn Read, node: NodeNumber, length_ms: Option<u32>) -> Result<bool, Rejection> {
    if let Some(own) = tables::LEASE_SETTING.get(rows, &node.0.to_be_bytes())? {
        return Ok(own.value != length_ms);
    }
    Ok(tables::LEASE_SETTING.scan(rows, &[])?.iter().all(|(_, other)| other.value != length_ms))
}

fn save(rows: &mut dyn Rows, roster: &Roster) -> Result<(), Rejection> {
    if roster.holders.is_empty() {
        tables::LEASE_WAITING.delete(rows, &[]);
    } else {
        tables::LEASE_WAITING.put(rows, &[], &())?;
    }

    if *roster == Roster::default() {
        tables::LEASE_ROSTER.delete(rows, &[]);
        return Ok(());
    }
    tables::LEASE_ROSTER.put(rows, &[], roster)
}
