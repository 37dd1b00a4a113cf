//! The rows and commands with which the simulated machine supports read leases.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::leases::{LeaseChange, LeaseRoster};
use crate::machine::Verdict;
use crate::state::{Transaction, View};

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum LeaseCommand {
    SetLength(Option<u32>),
    Change(LeaseChange),
}

impl LeaseCommand {
    pub(crate) fn encode(self) -> Bytes {
        Bytes::from([PREFIX, postcard::to_vec(&self).unwrap().as_slice()].concat())
    }

    pub(crate) fn decode(command: &[u8]) -> Option<Self> {
        postcard::from_bytes(command.strip_prefix(PREFIX)?).ok()
    }

    pub(crate) fn apply(self, revision: u64, rows: &mut Transaction<'_>) -> Verdict {
        let mut roster = load_roster(rows);
        let keep = match self {
            Self::SetLength(length_ms) => roster.set_length(length_ms, revision),
            Self::Change(change) => roster.apply(change, revision),
        };

        rows.put(ROSTER, &postcard::to_vec(&roster).unwrap());
        mark_waiting(revision, rows);
        Verdict { reply: Bytes::new(), keep, is_idempotent: false }
    }
}

pub(crate) fn mark_waiting(revision: u64, rows: &mut Transaction<'_>) {
    if !load_roster(rows).holders.is_empty() {
        rows.put(WAITING, &postcard::to_vec(&revision).unwrap());
    }
}

pub(crate) fn read_roster(view: &View) -> LeaseRoster {
    view.get(ROSTER).map_or_else(LeaseRoster::default, |row| postcard::from_bytes(row.value()).unwrap())
}

pub(crate) fn read_waiting_revision(view: &View) -> u64 {
    view.get(WAITING).map_or(0, |row| postcard::from_bytes(row.value()).unwrap())
}

fn load_roster(rows: &Transaction<'_>) -> LeaseRoster {
    rows.get(ROSTER).map_or_else(LeaseRoster::default, |row| postcard::from_bytes(row.value()).unwrap())
}

const PREFIX: &[u8] = b"lease ";
const ROSTER: &[u8] = b"lease-roster";
const WAITING: &[u8] = b"lease-waiting";
