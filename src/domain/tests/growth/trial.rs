//! Runs commands on some rows with a ballast, changes neither, and counts the rows that each command touches.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

use super::ballast::{PAGE, REVISION, WORLD};
use super::name_of;
use crate::directory::DirectoryCommand;
use crate::federation::FederationCommand;
use crate::ldap::LdapCommand;
use crate::leader_work::{self, Work};
use crate::openid::OpenIdCommand;
use crate::purge::{self, PurgeCommand};
use crate::rows::overlay::{Changes, Overlay};
use crate::testing::MemoryRows;
use crate::{Action, Actor, Command, Origin, RawRow, Read, Rejection, Reply, Rows, Timestamp};

pub(super) struct Trial<'t> {
    base: Overlay<'t, &'t Changes>,
    changes: Changes,
    pub(super) at: Timestamp,
    revision: u64,
}

/// Counts each `get`, scanned row and write.
struct Counter<'c> {
    rows: &'c mut dyn Rows,
    count: Cell<usize>,
}

/// The steps that the leader sends while an account has this work.
pub(in crate::tests) const JOBS: [(Work, Action); 6] = [
    (Work::Purges, Action::Purge(PurgeCommand::Continue)),
    (Work::Revocations, Action::OpenId(OpenIdCommand::ContinueRevocation)),
    (Work::Logouts, Action::OpenId(OpenIdCommand::ContinueLogouts)),
    (Work::Providers, Action::Federation(FederationCommand::ContinueSweep)),
    (Work::Directories, Action::Directory(DirectoryCommand::Sweep)),
    (Work::PosixNumbers, Action::Ldap(LdapCommand::ContinueNumbering)),
];

pub(super) fn command(by: &Actor, action: Action) -> Command {
    Command {
        account: WORLD.stage.account,
        by: by.clone(),
        origin: Origin::default(),
        expect: Vec::new(),
        action,
    }
}

/// The result of a command, and the rows that it has touched.
pub(crate) fn count_rows(
    rows: &mut dyn Rows,
    at: Timestamp,
    revision: u64,
    command: &Command,
) -> (Result<Reply, Rejection>, usize) {
    let mut counter = Counter { rows, count: Cell::new(0) };
    (crate::apply(&mut counter, at, revision, command), counter.count.get())
}

impl<'t> Trial<'t> {
    pub(super) fn new(rows: &'t MemoryRows, ballast: &'t Changes, at: Timestamp) -> Self {
        // Up to 10,000 members leave a group at once, which is more than the ballast has.
        purge::lower_limits(PAGE);

        let base = Overlay { base: rows, changes: ballast, revision: REVISION };
        Self { base, changes: Changes::default(), at, revision: rows.revision }
    }

    pub(super) fn on_stage(ballast: &'t Changes) -> Self {
        Self::new(&WORLD.stage.rows, ballast, WORLD.stage.at)
    }

    pub(super) fn rows(&self) -> Overlay<'_, &Changes> {
        Overlay { base: &self.base, changes: &self.changes, revision: self.revision }
    }

    pub(super) fn count(&mut self, command: &Command) -> (Result<Reply, Rejection>, usize) {
        let revision = self.revision + 1;
        let mut written = Changes::default();
        let (result, count) = count_rows(
            &mut Overlay { base: &self.rows(), changes: &mut written, revision },
            self.at,
            revision,
            command,
        );

        self.revision = revision;
        if result.is_ok() {
            self.changes.append(written);
        }
        (result, count)
    }

    pub(super) fn run(&mut self, by: &Actor, action: Action) -> Result<Reply, Rejection> {
        self.count(&command(by, action)).0
    }

    /// Does the leader's work. Returns the most rows that a step of each job has touched.
    pub(super) fn drain(&mut self) -> BTreeMap<String, usize> {
        let mut most = BTreeMap::<String, usize>::new();
        for (work, action) in JOBS {
            while leader_work::has(&self.rows(), WORLD.stage.account, work) {
                let (result, count) = self.count(&command(&Actor::System, action.clone()));
                let known = most.entry(name_of(&action)).or_default();
                *known = count.max(*known);

                // Logout tokens stay until they are delivered.
                if result.unwrap() == Reply::Changed(false) {
                    break;
                }
            }
        }
        most
    }
}

impl Counter<'_> {
    fn add_one(&self) {
        self.count.set(self.count.get() + 1);
    }
}

impl Read for Counter<'_> {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        self.add_one();
        self.rows.get(key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        self.add_one();
        self.rows.scan(prefix, after, &mut |key, row| {
            self.add_one();
            visit(key, row)
        });
    }
}

impl Rows for Counter<'_> {
    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.add_one();
        self.rows.put(key, value);
    }

    fn delete(&mut self, key: &[u8]) {
        self.add_one();
        self.rows.delete(key);
    }

    fn forget(&mut self, key: &[u8]) {
        self.add_one();
        self.rows.forget(key);
    }
}
