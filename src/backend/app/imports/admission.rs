//! Shares a node among the imports of all accounts: each runs one at a time, their files share a budget of memory, and they take
//! turns with the processor and the log.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::app::App;
use crate::app::slots::{self, Budget, Slots, Turns};
use crate::domain::AccountId;

/// The imports of this node.
pub(in crate::app) struct Imports {
    running: Slots<1>,
    bytes: Budget,
    /// One at a time, because parsing takes several times the memory of the files.
    pub(super) parsers: Turns,
    /// One at a time, so that a write waits for one step, however many imports run.
    pub(super) steps: Turns,
}

/// An account's right to import on this node.
#[derive(Debug)]
pub struct Slot {
    _running: slots::Slot,
    bytes: slots::Slot,
    max_bytes: usize,
}

impl Default for Imports {
    fn default() -> Self {
        Self {
            running: Slots::default(),
            bytes: Budget::default(),
            parsers: Turns::new(1),
            steps: Turns::new(1),
        }
    }
}

impl App {
    /// Take this before reading the files. `None` if another import of the account is running here.
    pub async fn reserve_import(&self, account: AccountId) -> Option<Slot> {
        // A client that has seen the end of a dry run may be quicker than this node.
        let until = Instant::now() + SLOT_WAIT;
        loop {
            let slot = self.imports.reserve(account, self.settings.max_import_bytes);
            if slot.is_some() || Instant::now() >= until {
                return slot;
            }
            sleep(SLOT_PAUSE).await;
        }
    }
}

impl Imports {
    fn reserve(&self, account: AccountId, max_bytes: usize) -> Option<Slot> {
        Some(Slot { _running: self.running.take(account)?, bytes: self.bytes.open(account), max_bytes })
    }
}

impl Slot {
    /// Whether the node has room for this much of an upload. Only bytes that have arrived count, so a stalled one costs little.
    pub fn hold_upload(&mut self, bytes: usize) -> bool {
        self.bytes.grow_to(bytes, self.max_bytes)
    }

    /// The same for the parsed records, which may be much larger than their files.
    pub(super) fn hold_records(&mut self, bytes: usize) -> bool {
        self.hold_upload(bytes.max(self.max_bytes / MAX_RUNNING))
    }
}

/// With many more, an import would wait for its turn until it counts as stalled.
const MAX_RUNNING: usize = 64;
const SLOT_WAIT: Duration = Duration::from_secs(1);
const SLOT_PAUSE: Duration = Duration::from_millis(20);

#[cfg(test)]
mod tests {
    use super::*;

    fn reserve(imports: &Imports, number: u64) -> Option<Slot> {
        imports.reserve(AccountId::parse(&(100_000_000_000 + number).to_string()).unwrap(), 6_400)
    }

    #[test]
    fn a_stalled_upload_of_any_size_keeps_out_only_its_own_account() {
        let imports = Imports::default();
        let mut stalled = reserve(&imports, 1).unwrap();
        assert!(stalled.hold_upload(6_400) && reserve(&imports, 1).is_none());

        let mut other = reserve(&imports, 2).unwrap();
        assert!(other.hold_upload(6_400) && other.hold_records(20_000));
        assert!(!reserve(&imports, 3).unwrap().hold_upload(1));
    }

    #[test]
    fn the_number_of_small_imports_is_limited() {
        let imports = Imports::default();
        let start =
            |number| reserve(&imports, number).and_then(|mut slot| slot.hold_records(1).then_some(slot));
        let running: Vec<_> = (0..).map_while(start).collect();
        assert_eq!(running.len(), MAX_RUNNING + 1);
    }
}
