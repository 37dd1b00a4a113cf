//! Imports, on the node that received the files. [`crate::domain::import`] decides about each record.
//!
//! # Why the files are read before the import starts
//! A file that is cut off near its end must change nothing. So all of it is parsed first, into compact batches, and a broken
//! file is an error of the request.

mod admission;
mod batches;
mod conditions;
mod definitions;
mod directory_users;
mod end_dates;
mod inventory;
mod notes;
mod organizations;
mod repetitions;
mod revocations;
mod run;
mod screen;
mod skipped;
mod supplements;
mod user;
mod usernames;
pub mod wording;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use conclave_import::{Client, File, Item, Options, Problem, Summary};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

use super::{App, Caller, Done, Failure, Request};
use crate::domain::import::{self, ImportCommand, Mode};
use crate::domain::leader_work::{self, Work};
use crate::domain::level::{IMPORT_REVOCATIONS, IMPORTS, KEYCLOAK_MAPPERS};
use crate::domain::openid::imported::ImportedClient;
use crate::domain::openid::realm;
use crate::domain::{AccountId, Action, ImportId, Label, Origin, Read, RoleName, compatibility};
use crate::replica::Consistency;
pub(super) use admission::Imports;
pub use admission::Slot;
use screen::Screen;

/// The files of an import, and what to do with them.
pub struct NewImport {
    /// Each with its name.
    pub files: Vec<(String, Bytes)>,
    pub options: Options,
    pub mode: Mode,
    pub source_name: Option<Label>,
    pub is_dry_run: bool,
    /// Whether an update also applies the removals that are not about credentials.
    pub prunes: bool,
    pub prepare_client: PrepareClient,
}

/// Turns a client of a file, with the roles of its service account, into settings. The API knows their JSON.
pub type PrepareClient =
    fn(&dyn Read, AccountId, &Client, Option<Vec<RoleName>>) -> Result<ImportedClient, Problem>;

/// Why an import did not start. Nothing was written.
#[derive(Debug, thiserror::Error)]
pub enum NotStarted {
    #[error(transparent)]
    File(#[from] conclave_import::Error),
    #[error("the imports of other accounts leave no room on this node")]
    NoRoom,
    #[error(transparent)]
    Failed(#[from] Failure),
}

impl App {
    /// Reads the files, and starts the import in the background.
    pub async fn start_import(
        self: Arc<Self>,
        mut slot: Slot,
        caller: &Caller,
        origin: Origin,
        mut new: NewImport,
    ) -> Result<(ImportId, Done), NotStarted> {
        let (app, account) = (Arc::clone(&self), caller.account());
        let level = if new.prunes { IMPORT_REVOCATIONS } else { IMPORTS };
        self.needs_level(level, Instant::now() + TIMEOUT).await?;
        self.view(Consistency::Linearizable, Instant::now() + TIMEOUT).await?;
        new.options.is_upgrading = self.level()? < KEYCLOAK_MAPPERS;
        new.options.has_earlier_defaults =
            compatibility::has_earlier_defaults(&self.cluster.view()).map_err(Failure::from)?;
        account.as_str().clone_into(&mut new.options.account);
        let issuer = realm::issuer_of(&self.cluster.view(), account).map_err(Failure::from)?;
        new.options.realm_issuer = issuer.as_ref().map(ToString::to_string);

        let turn = self.imports.parsers.wait(account).await;
        let read = move || -> Result<_, NotStarted> {
            // The thread goes on if the client disconnects.
            let _turn = turn;
            let files: Vec<File<'_>> = new.files.iter().map(|(name, bytes)| File { name, bytes }).collect();
            let mut screen = Screen::new(&app, account, &new)?;
            let mut summary = read_files(&files, &new.options, |item| screen.take(item))?;
            if screen.is_renumbered || screen.definitions.needs_source.get() {
                // Such IDs would give one person's user to another, also in rows that show no sign of it.
                let is_source_named = new.options.is_source_named && !screen.is_renumbered;
                let options = Options { is_source_named, ..new.options.clone() };
                screen = Screen::new(&app, account, &new)?;
                screen.definitions.format = Some(summary.format);
                summary = read_files(&files, &options, |item| screen.take(item))?;
            }

            let screened = screen.finish(summary)?;
            if !slot.hold_records(screened.bytes()) {
                return Err(NotStarted::NoRoom);
            }
            Ok((screened, new.prepare_client, slot))
        };
        let parsed = spawn_blocking(read).await.map_err(|_| Failure::Internal("a parser has failed"))?;
        let (screened, prepare_client, slot) = parsed?;

        let request = Request::once(Instant::now() + TIMEOUT, origin).sent_from(caller.address());
        let id = ImportId::new(self.draw_id(&request)?);
        let action =
            Action::Import(ImportCommand::Start { import: id, plan: Box::new(screened.plan.clone()) });
        let done = self.execute(&caller.command(&request, Vec::new(), action), &request).await?;
        let run = run::Run::new(self, (account, id), request.origin, prepare_client);
        tokio::spawn(run.complete(screened, slot));
        Ok((id, done))
    }

    /// Deletes expired imports and sends the invitations of imports, on the leader, until the future is dropped.
    pub async fn keep_imports(self: Arc<Self>) {
        loop {
            sleep(BETWEEN_ROUNDS).await;
            if self.is_open() && self.cluster.is_leader() {
                for account in
                    leader_work::accounts_with(&self.cluster.view(), Work::Imports).unwrap_or_default()
                {
                    self.upkeep_imports(account).await;
                }
            }
        }
    }

    async fn upkeep_imports(&self, account: AccountId) {
        let is_due = || {
            let view = self.cluster.view();
            import::needs_upkeep(&view, account, self.now(&view)).unwrap_or_default()
                && leader_work::has(&view, account, Work::Imports)
        };
        while is_due() {
            if let Err(failure) = self.execute_as_system(account, Action::Import(ImportCommand::Upkeep)).await
            {
                return tracing::debug!(%failure, %account, "the upkeep of imports is postponed");
            }
        }
    }
}

/// Gives each item of the files to `take`, and stops at its first error.
fn read_files(
    files: &[File<'_>],
    options: &Options,
    mut take: impl FnMut(Item) -> Result<(), NotStarted>,
) -> Result<Summary, NotStarted> {
    // The parsers report every error as the file's, and a client would not retry that.
    let mut cause = None;
    let summary = conclave_import::read(files, options, &mut |item| {
        take(item).map_err(|error| conclave_import::Error(cause.insert(error).to_string()))
    });

    match cause {
        Some(cause) => Err(cause),
        None => Ok(summary?),
    }
}

/// Of one command.
const TIMEOUT: Duration = Duration::from_secs(10);
const BETWEEN_ROUNDS: Duration = Duration::from_mins(5);

#[cfg(test)]
mod tests {
    use super::*;

    fn read_on_starting_node(text: &str) -> Result<Summary, NotStarted> {
        let file = File { name: "users", bytes: text.as_bytes() };
        read_files(&[file], &Options::default(), |_| Err(Failure::NotReady.into()))
    }

    #[test]
    fn a_failure_of_the_node_is_not_reported_as_an_invalid_file() {
        let result = read_on_starting_node("email,first name\nada@example.com,Ada\n");
        assert!(matches!(result, Err(NotStarted::Failed(Failure::NotReady))), "{result:?}");

        let result = read_on_starting_node("{\"realm\": ");
        assert!(matches!(result, Err(NotStarted::File(_))), "{result:?}");
    }
}
