//! Tests that rows and files together contain the complete audit trail, after any sequence of events: no record is
//! missing, and there are no others.

use proptest::prelude::*;

use super::config;
use super::pools::account;
use super::steps::{Step, step};
use super::world::World;
use crate::audit::in_files::{Files, command};
use crate::audit::search::{InRows, NotHere, Records};
use crate::audit::{self, AuditHead, AuditRecord, Chain, Trail, TrailCommand};
use crate::rows::overlay::{Changes, Overlay};
use crate::settings::{Retention, SettingsChanges};
use crate::testing::MemoryRows;
use crate::{Action, Actor, Command, Lifetime, Rejection, Reply, apply, node};

const DAY: Lifetime = Lifetime::from_secs(86_400);

/// The next event.
#[derive(Clone, Debug)]
enum Event {
    Command(Box<Step>),
    /// This number of rows is stored in files and released, or the release is refused because of a wrong hash.
    Release {
        count: u64,
        is_right: bool,
    },
    /// Time passes, and this number of records is to be deleted.
    Forget {
        count: u64,
        wait: Lifetime,
    },
}

fn event() -> impl Strategy<Value = Event> {
    let wait = prop_oneof![Just(Lifetime(0)), Just(Lifetime(DAY.0 + 1))];
    let release = (1..40_u64, prop::bool::weighted(0.8));
    prop_oneof![
        8 => step().prop_map(|step| Event::Command(Box::new(step))).boxed(),
        2 => release.prop_map(|(count, is_right)| Event::Release { count, is_right }).boxed(),
        1 => (1..20_u64, wait).prop_map(|(count, wait)| Event::Forget { count, wait }).boxed(),
    ]
}

/// The first account of a world, with its files.
struct Kept {
    world: World,
    /// Another node, which stores its rows in a different way.
    replica: MemoryRows,
    chain: Chain,
    files: Files,
    /// Every record that was ever written.
    all: Vec<AuditRecord>,
}

impl Kept {
    fn new() -> Self {
        let mut world = World::new();
        let chain = Chain { account: account(0), trail: Trail::Acts };
        let retention = Some(Retention { acts: DAY, checks: 9 });
        let changes = SettingsChanges { retention, ..SettingsChanges::default() };
        world.must(chain.account, &Actor::System, Action::ChangeSettings(changes));
        // As if its delay were over.
        crate::rows::tables::RETENTION_CHANGE.delete(&mut world.rows, chain.account, &[]);
        let all = audit::list(&world.rows, chain.account, chain.trail, 0, usize::MAX).unwrap();
        Self { replica: world.rows.clone(), world, chain, files: Files::default(), all }
    }

    fn head(&self) -> AuditHead {
        audit::head(&self.world.rows, self.chain.account, self.chain.trail).unwrap()
    }

    fn take(&mut self, event: &Event) -> Result<(), TestCaseError> {
        match event {
            Event::Command(step) => {
                let taken = self.world.take(step);
                self.follow(&taken.command, &taken.result)
            }
            Event::Release { count, is_right } => self.release(*count, *is_right),
            Event::Forget { count, wait } => {
                self.world.at = self.world.at.plus(*wait);
                self.forget(*count)
            }
        }
    }

    /// Applies the command on the other node, which must decide alike, and remembers new records.
    fn follow(&mut self, command: &Command, result: &Result<Reply, Rejection>) -> Result<(), TestCaseError> {
        let revision = self.world.rows.revision;
        let mut changes = Changes::default();
        let mut overlay = Overlay { base: &self.replica, changes: &mut changes, revision };
        let reply = apply(&mut overlay, self.world.at, revision, command);
        self.replica.revision = revision;
        prop_assert_eq!(&reply, result, "{:?}", command);
        if reply.is_ok() {
            changes.commit(&mut self.replica);
        }
        prop_assert_eq!(&self.replica.rows, &self.world.rows.rows, "{:?}", command);
        let known = self.all.last().map_or(0, |last| last.sequence);
        let Chain { account, trail } = self.chain;
        self.all.extend(audit::list(&self.world.rows, account, trail, known, usize::MAX).unwrap());
        Ok(())
    }

    fn execute(&mut self, trail_command: TrailCommand) -> Result<Result<Reply, Rejection>, TestCaseError> {
        let command = command(self.chain.account, trail_command);
        let result = self.world.rows.apply(self.world.at, &command);
        self.follow(&command, &result)?;
        self.is_whole()?;
        Ok(result)
    }

    fn release(&mut self, count: u64, is_right: bool) -> Result<(), TestCaseError> {
        let Chain { account, trail } = self.chain;
        let rows = audit::list(&self.world.rows, account, trail, 0, usize::MAX).unwrap();
        let Some(last) = rows.iter().take(usize::try_from(count).unwrap()).next_back() else { return Ok(()) };
        self.files.store(&self.world.rows, self.chain, last.sequence);
        let before = self.world.rows.rows.clone();
        let hash = if is_right { last.hash } else { last.previous };
        let nodes = node::changed_at(&self.world.rows).unwrap();
        let result = self.execute(TrailCommand::Release { trail, upto: last.sequence, hash, nodes })?;
        if is_right {
            prop_assert_eq!(result, Ok(Reply::Changed(true)));
        } else {
            prop_assert!(result.is_err());
            prop_assert_eq!(before, self.world.rows.rows.clone());
        }
        Ok(())
    }

    /// Deletes records. This must succeed only for records in files whose retention has ended.
    fn forget(&mut self, count: u64) -> Result<(), TestCaseError> {
        let (Chain { account, trail }, first) = (self.chain, self.head().first + count);
        let Some(last) = self.all.iter().find(|record| record.sequence + 1 == first) else { return Ok(()) };
        let in_files = audit::released(&self.world.rows, account, trail).unwrap().sequence;
        let is_newest = last.sequence == self.head().sequence;
        let ends = last.sequence <= in_files && !is_newest && last.at.plus(DAY) < self.world.at;
        let trail_command = TrailCommand::Forget { trail, first, anchor: last.hash, newest_at: last.at };
        let result = self.execute(trail_command)?;
        prop_assert_eq!(result.is_ok(), ends, "{:?}", result);
        Ok(())
    }

    /// Checks that rows and files contain all remaining records, and that the chain is valid.
    fn is_whole(&self) -> Result<(), TestCaseError> {
        let (Chain { account, trail }, head) = (self.chain, self.head());
        let mut records = self.files.and(InRows { rows: &self.world.rows, account, trail });
        let found: Result<Vec<_>, NotHere> =
            (head.first..=head.sequence).map(|sequence| records.at(sequence)).collect();
        let found = found.map_err(|missing| TestCaseError::fail(missing.to_string()))?;
        prop_assert!(self.all.ends_with(&found));
        prop_assert_eq!(self.chain.first_break(head.first - 1, head.anchor, &found), None);
        prop_assert_eq!(found.last().map(|last| last.hash), Some(head.hash));
        Ok(())
    }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn rows_and_files_are_the_whole_trail(events in prop::collection::vec(event(), 1..100)) {
        let mut kept = Kept::new();
        for event in &events {
            kept.take(event)?;
        }
        kept.is_whole()?;
    }
}
