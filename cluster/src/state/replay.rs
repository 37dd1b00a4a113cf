//! Applies the changes of a journal to the rows of a backup, outside any cluster.

use crate::clock::LogTime;
use crate::machine::Machine;

use super::image::{Limits, State};
use super::journal::{Change, Point};
use super::record::Record;
use super::row::Row;
use super::rows::Rows;
use super::transaction::Transaction;
use super::view::View;

/// Rows without history and remembered requests. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Replay(State);

impl Replay {
    /// Begins with the rows of a backup, which are sorted by key.
    ///
    /// # Errors
    /// The first error among the rows.
    pub fn load<E>(
        machine: &dyn Machine,
        revision: u64,
        at: LogTime,
        rows: impl Iterator<Item = Result<Row, E>>,
    ) -> Result<Self, E> {
        let mut state = State::default();
        let mut failure = None;
        let rows = rows.map_while(|row| row.map_err(|error| failure = Some(error)).ok());
        let rows = Rows::from_sorted(rows.inspect(|row| {
            state.count_in_group(machine, row.key(), Record::row(row).hash(), true);
        }));
        state.rows = rows;
        state.meta.digest = state.rows_digest;

        let mut replay = Self(state);
        replay.skip_to(revision, at);
        failure.map_or(Ok(replay), Err)
    }

    /// Applies a command at its recorded revision and time. Returns whether the rows then have the recorded digest.
    #[must_use]
    pub fn apply(&mut self, machine: &dyn Machine, change: &Change) -> bool {
        let Point { revision, at, digest } = change.point;
        let mut transaction = Transaction::new(&self.0.rows, revision);
        let verdict = machine.apply(at, revision, &mut transaction, &change.command);
        let writes = transaction.into_writes();

        if verdict.keep {
            self.0.write_rows(machine, &writes);
        }
        self.skip_to(revision, at);
        self.0.rows_digest == digest
    }

    /// Changes rows like one command at the next revision.
    ///
    /// # Errors
    /// That of `change`. Nothing has changed then.
    pub fn amend<T, E>(
        &mut self,
        machine: &dyn Machine,
        at: LogTime,
        change: impl FnOnce(LogTime, u64, &mut Transaction<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let at = self.0.at().max(at);
        let revision = self.0.revision() + 1;
        let mut transaction = Transaction::new(&self.0.rows, revision);
        let done = change(at, revision, &mut transaction)?;
        let writes = transaction.into_writes();

        self.0.write_rows(machine, &writes);
        self.skip_to(revision, at);
        Ok(done)
    }

    /// Advances the revision and the time. Neither goes back.
    pub fn skip_to(&mut self, revision: u64, at: LogTime) {
        let meta = &mut self.0.meta;
        meta.revision = meta.revision.max(revision);
        meta.oldest = meta.revision;
        meta.at = meta.at.max(at);
    }

    #[must_use]
    pub fn point(&self) -> Point {
        self.0.point()
    }

    #[must_use]
    pub fn view(&self) -> View {
        self.0.view()
    }

    /// Like [`Replay::skip_to`], but the time may go back.
    pub(crate) fn restart_at(&mut self, revision: u64, at: LogTime) {
        self.0.meta.at = at;
        self.skip_to(revision, at);
    }

    pub(crate) fn into_state(self, limits: Limits) -> State {
        State { limits, ..self.0 }
    }
}
