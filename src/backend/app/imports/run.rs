//! Sends the steps of one import, or rehearses them.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use conclave_import::{Client, Password};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};

use super::batches::Batch;
use super::revocations::{Evidence, is_unsalted};
use super::screen::{Screened, ScreenedClient, problem_record, record};
use super::supplements::client_entry;
use super::user::digest_text;
use super::{App, Failure, PrepareClient, Request, Slot, TIMEOUT, wording};
use crate::domain::import::report::{DetailedOutcome, Reason};
use crate::domain::import::{self, DetailedRecord, Entry, ImportCommand, NoPassword, Plan, Rehearsal, State};
use crate::domain::{AccountId, Action, ImportId, Origin, PasswordHash, Rejection};

pub(super) struct Run {
    app: Arc<App>,
    account: AccountId,
    import: ImportId,
    origin: Origin,
    prepare_client: PrepareClient,
    /// The number of the next step.
    number: u32,
    rehearsal: Rehearsal,
    /// What a dry run has found since its last step.
    unreported: DetailedOutcome,
    /// A time, and the revision of this node at that time.
    checkpoint: (Instant, u64),
}

/// Why the steps end early.
enum Halt {
    Stopped,
    Failed(Failure),
}

impl<F: Into<Failure>> From<F> for Halt {
    fn from(failure: F) -> Self {
        Self::Failed(failure.into())
    }
}

impl Run {
    pub(super) fn new(
        app: Arc<App>,
        (account, import): (AccountId, ImportId),
        origin: Origin,
        prepare_client: PrepareClient,
    ) -> Self {
        let (rehearsal, unreported) = (Rehearsal::default(), DetailedOutcome::default());
        Self {
            app,
            account,
            import,
            origin,
            prepare_client,
            number: 0,
            rehearsal,
            unreported,
            checkpoint: (Instant::now(), 0),
        }
    }

    pub(super) async fn complete(mut self, screened: Screened, slot: Slot) {
        let failure = match self.send_all(screened).await {
            Ok(()) => None,
            Err(Halt::Failed(failure)) => Some(wording::failure(&failure)),
            Err(Halt::Stopped) => return,
        };
        drop(slot);
        if let Err(Halt::Failed(failure)) =
            self.execute(ImportCommand::Finish { import: self.import, failure }).await
        {
            tracing::warn!(%failure, account = %self.account, import = %self.import, "an import could not record its end");
        }
        self.app.upkeep_imports(self.account).await;
    }

    async fn send_all(&mut self, screened: Screened) -> Result<(), Halt> {
        let Screened { evidence, plan, definitions, users, names_users, clients, repeated } = screened;
        for (mut batches, is_named_later) in [(definitions, true), (users, names_users)] {
            while let Some(batch) = batches.pop() {
                let mut records = self.with_hashes(&plan, batch).await?;
                for record in &mut records {
                    repeated.disable_leaver(record);
                    evidence.qualify(record);
                    self.compare_email(&plan, &mut record.record.entry)?;
                }

                let is_contested = records.iter().any(|record| repeated.is_contested(record));
                self.step(&plan, records, is_named_later || is_contested).await?;
            }
        }
        for client in clients {
            let records = self.client_records(&plan, client, evidence)?;
            if !plan.is_dry_run {
                self.app.make_openid_keys(self.account, &self.request()).await?;
            }
            self.step(&plan, records, true).await?;
        }
        if plan.is_dry_run { self.report().await } else { Ok(()) }
    }

    async fn with_hashes(&mut self, plan: &Plan, batch: Batch) -> Result<Vec<DetailedRecord>, Halt> {
        let mut records = batch.records()?;
        for (index, password) in batch.unhashed {
            let Some(detailed) = records.get_mut(index) else { continue };
            // Then it is hashed whatever the result, so that the time does not show whether a guess is right.
            let is_compared = self.compare_password(plan, &mut detailed.record.entry, &password).await?;
            let is_incomparable = matches!(
                &detailed.record.entry,
                Entry::UpdatedUser(_, _, carried) if matches!(carried.password, NoPassword::Incomparable)
            );
            if detailed.is_skipped && !is_incomparable {
                continue;
            }

            let (Entry::User(user) | Entry::DatedUser(user, _) | Entry::UpdatedUser(user, ..)) =
                &mut detailed.record.entry
            else {
                continue;
            };
            if plan.is_dry_run {
                user.password = Some(PasswordHash::new(String::new()));
            } else if is_compared
                || is_incomparable
                || import::needs_password(&self.app.cluster.view(), self.account, plan, user)?
            {
                let app = Arc::clone(&self.app);
                let hashing = app.hash_imported(self.account, password);
                user.password = Some(self.wait_for_hasher(hashing).await?);
            }
        }
        Ok(records)
    }

    /// Notes in the entry if the imported address is outdated.
    fn compare_email(&self, plan: &Plan, entry: &mut Entry) -> Result<(), Failure> {
        let Entry::UpdatedUser(user, _, carried) = entry else { return Ok(()) };
        let key = self.app.mint_key.get().ok_or(Failure::NotReady)?;
        let digest = |text: &str| digest_text(key, self.account, text);

        carried.email = carried.email.compare(&self.app.cluster.view(), self.account, plan, user, digest)?;
        Ok(())
    }

    /// Notes in the entry if a password without a salt has changed. Returns whether it was compared.
    async fn compare_password(
        &mut self,
        plan: &Plan,
        entry: &mut Entry,
        password: &Password,
    ) -> Result<bool, Halt> {
        let Entry::UpdatedUser(user, _, carried) = entry else { return Ok(false) };
        if !is_unsalted(password) {
            return Ok(false);
        }

        let stored = import::find_hash_to_compare(&self.app.cluster.view(), self.account, plan, user)?;
        let Some(stored) = stored else { return Ok(false) };
        let app = Arc::clone(&self.app);
        let is_same = self.wait_for_hasher(app.compare_imported(password.clone(), &stored)).await?;

        carried.password = match is_same {
            Some(true) => NoPassword::Unstated,
            Some(false) => NoPassword::Replaced,
            None => NoPassword::Incomparable,
        };
        Ok(is_same.is_some())
    }

    /// Sign-ins come first, which may take long. Empty steps show meanwhile that the import is alive.
    async fn wait_for_hasher<T: Send>(
        &mut self,
        hashing: impl Future<Output = Result<T, Failure>> + Send,
    ) -> Result<T, Halt> {
        let mut hashing = pin!(hashing);
        loop {
            self.revision_if_running()?;
            if self.checkpoint.0.elapsed() > PATIENCE {
                self.send(Vec::new()).await?;
            }
            if let Ok(hashed) = timeout(MAX_LAG, &mut hashing).await {
                return Ok(hashed?);
            }
        }
    }

    fn client_records(
        &mut self,
        plan: &Plan,
        (client, mut roles): ScreenedClient,
        evidence: Evidence,
    ) -> Result<Vec<DetailedRecord>, Failure> {
        let (view, mut records) = (self.app.cluster.view(), Vec::new());
        let rows = self.rehearsal.rows(&view);
        for role in roles.clone().unwrap_or_default() {
            let is_administrative = !import::may_copy_role(&rows, self.account, &plan.source, &role)?;
            if is_administrative {
                let reason = Reason::Administrative(role.to_string());
                records.push(record(client.position, Entry::Problem { login: client.id.clone(), reason }));
            }
            if let Some(roles) = &mut roles
                && (is_administrative || import::is_role_deleted(&rows, self.account, &plan.source, &role)?)
            {
                roles.retain(|other| *other != role);
            }
        }
        records.truncate(import::MAX_RECORDS - 2);

        let prepared = (self.prepare_client)(&rows, self.account, &client, roles);
        let convert = |part: &Client| (self.prepare_client)(&rows, self.account, part, None).ok();
        records.extend(evidence.compare_client(
            &rows,
            self.account,
            &client,
            prepared.as_ref().ok(),
            convert,
        ));
        records.push(match prepared {
            Ok(new) => record(client.position, client_entry(&rows, &client, new)?),
            Err(problem) => problem_record(&problem),
        });
        Ok(records)
    }

    async fn step(
        &mut self,
        plan: &Plan,
        records: Vec<DetailedRecord>,
        is_named_later: bool,
    ) -> Result<(), Halt> {
        if !plan.is_dry_run {
            return self.send(records).await;
        }

        let turn = self.app.imports.steps.wait(self.account).await;
        let (mut rehearsal, view, ids) =
            (std::mem::take(&mut self.rehearsal), self.app.cluster.view(), (self.account, self.import));
        let at = self.app.now(&view);
        let rehearse = move || (rehearsal.step(&view, ids, at, &records, is_named_later), rehearsal);
        let (outcome, rehearsal) =
            spawn_blocking(rehearse).await.map_err(|_| Failure::Internal("a dry run has failed"))?;
        drop(turn);

        let outcome = outcome?;
        self.rehearsal = rehearsal;
        self.unreported.append(outcome);
        if self.unreported.lines.len() >= LINES_AT_ONCE || self.checkpoint.0.elapsed() >= MAX_LAG {
            self.report().await?;
        }
        Ok(())
    }

    async fn send(&mut self, records: Vec<DetailedRecord>) -> Result<(), Halt> {
        self.advance(ImportCommand::step(self.app.level()?, self.import, self.number, records)).await
    }

    async fn report(&mut self) -> Result<(), Halt> {
        loop {
            let outcome = self.unreported.take(LINES_AT_ONCE);
            self.advance(ImportCommand::report(self.app.level()?, self.import, self.number, outcome)).await?;
            if self.unreported.lines.is_empty() {
                return Ok(());
            }
        }
    }

    async fn advance(&mut self, command: ImportCommand) -> Result<(), Halt> {
        self.execute(command).await?;
        self.number += 1;
        let revision = self.revision_if_running()?;
        if self.checkpoint.0.elapsed() >= MAX_LAG {
            self.wait_for_followers(self.checkpoint.1).await;
            self.checkpoint = (Instant::now(), revision);
        }
        Ok(())
    }

    fn revision_if_running(&self) -> Result<u64, Halt> {
        let view = self.app.cluster.view();
        let import = import::find(&view, self.account, self.import)?;
        let state = import.map(|import| import.state_at(&view, self.account, self.app.now(&view)));
        if state == Some(State::Running) { Ok(view.revision()) } else { Err(Halt::Stopped) }
    }

    /// Waits until every reachable node has this revision. Otherwise reads there would wait for the import.
    async fn wait_for_followers(&self, revision: u64) {
        let until = Instant::now() + PATIENCE;
        while Instant::now() < until {
            if !self.app.has_member_behind(revision).await {
                return;
            }
            sleep(PAUSE).await;
        }
    }

    fn request(&self) -> Request {
        Request::once(Instant::now() + TIMEOUT, self.origin.clone())
    }

    /// Tries again while the cluster elects a leader or is busy.
    async fn execute(&self, command: ImportCommand) -> Result<(), Halt> {
        let (action, until) = (Action::Import(command), Instant::now() + 2 * PATIENCE);
        loop {
            let turn = self.app.imports.steps.wait(self.account).await;
            let result = self.app.execute_as_system_for(self.account, action.clone(), &self.request()).await;
            drop(turn);

            match result {
                Ok(_) => return Ok(()),
                Err(Failure::Restoring) => return Err(Halt::Stopped),
                Err(
                    Failure::Unavailable(_)
                    | Failure::Busy { .. }
                    | Failure::ExpiryPending
                    | Failure::Rejected(Rejection::RevocationPending),
                ) if Instant::now() < until => {
                    sleep(PAUSE).await;
                }
                Err(failure) => return Err(Halt::Failed(failure)),
            }
        }
    }
}

/// How far a follower may be behind.
const MAX_LAG: Duration = Duration::from_secs(1);
/// A third of the time after which an import counts as stalled.
const PATIENCE: Duration = Duration::from_secs(20);
const PAUSE: Duration = Duration::from_millis(100);
/// The longest lines have 3 KiB.
const LINES_AT_ONCE: usize = 64;
