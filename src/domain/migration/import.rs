//! Imports: users, groups, roles and clients from the files of another system.
//!
//! A node reads the files and sends their [`Record`]s in steps. `apply` decides about each record, and adds the result to the
//! rows of the import. So every node reports the progress, and a record that is rejected does not fail its step.
//!
//! # Why the system sends the steps
//! An import outlasts the session that started it. Each step runs with the rights that its author has at that moment, and is
//! recorded under the author's name. It ends when the author loses the permission, or is signed out everywhere.
//!
//! # Why there is no resume
//! The files are only in the memory of one node: on disk they would be unsealed hashes. Each imported thing leaves a
//! mark instead, so sending the same files again continues where the last import stopped.

mod baseline;
mod changes;
mod chosen_ids;
mod clients;
mod conditions;
mod credentials;
mod definitions;
mod directory_users;
mod emails;
mod end_dates;
mod grants;
mod invitations;
mod leavers;
mod marks;
mod memberships;
mod organizations;
mod recognition;
mod record;
mod rehearsal;
mod removals;
pub mod report;
mod step;
mod supplements;
mod update;
mod usernames;
mod users;

use serde::{Deserialize, Serialize};

use crate::authority::{Caller, Me, permission};
use crate::credential::origin::sources;
use crate::leader_work::{self, Work};
use crate::openid::api_access::{self, ApiSession};
use crate::purge::Purge;
use crate::rows::tables;
use crate::rule::{Callers, Effect, Rule, Spec};
use crate::{
    AccountId, Context, ImportId, Label, Lifetime, Noun, Principal, Read, Rejection, Reply, SessionId,
    Timestamp, audit, level, mail,
};
pub(crate) use baseline::{
    ClientBaseline, ImportedApps, ImportedIdentities, list_identities, record_migration,
};
pub use changes::{ChangeSinceImport, visit_changes};
pub(crate) use chosen_ids::find_early_importers;
pub use credentials::{Carried, NoPassword, find_hash_to_compare};
pub use definitions::{is_role_deleted, is_role_imported};
pub use directory_users::EntryProtection;
pub use emails::CarriedEmail;
pub use end_dates::ImportedEndDates;
pub use grants::may_copy_role;
pub use marks::arrived_at;
pub(crate) use marks::{UserMark, forget_user};
pub use organizations::{ImportedDomain, ImportedMember, ImportedOrganization};
pub use recognition::{
    is_known_only_by_id, is_known_only_without_id, is_renumbered, is_same_person, needs_password,
};
pub use record::{
    DetailedRecord, Digests, EmailState, Entry, ImportedGrantee, ImportedUser, Record, Unstated,
};
pub use rehearsal::Rehearsal;
pub use removals::{Earlier, Lost, Removal};
use report::{DetailedOutcome, Outcome, Tally};
pub(crate) use step::attempt;
pub use supplements::Supplement;
pub use usernames::list_local_subjects;

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImportCommand {
    Start {
        import: ImportId,
        plan: Box<Plan>,
    },
    /// Imports the records. A step with another `number` than the next one changes nothing, so a retry is safe.
    Step {
        import: ImportId,
        number: u32,
        records: Vec<Record>,
    },
    /// The step of a dry run: adds what a [`Rehearsal`] has found.
    Report {
        import: ImportId,
        number: u32,
        outcome: Box<Outcome>,
    },
    Finish {
        import: ImportId,
        failure: Option<String>,
    },
    Stop {
        import: ImportId,
    },
    /// Deletes an expired import, and sends some of the invitations that are due.
    Upkeep,
    /// Succeeds [`Self::Step`].
    DetailedStep {
        import: ImportId,
        number: u32,
        records: Vec<DetailedRecord>,
    },
    /// Succeeds [`Self::Report`].
    DetailedReport {
        import: ImportId,
        number: u32,
        outcome: Box<DetailedOutcome>,
    },
}

/// What is known when an import starts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plan {
    pub source: Source,
    pub is_dry_run: bool,
    pub mode: Mode,
    /// The names of the first files.
    pub files: Vec<Label>,
    /// The number of records.
    pub total: u64,
    /// The number of users with each form of password hash.
    pub hashes: Vec<(String, u64)>,
    /// What the node has guessed, and what the author should know.
    pub notes: Vec<String>,
    /// How long the real run may take.
    pub expected: Lifetime,
}

/// The system that the files come from. IDs are unique within it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Source {
    pub format: Label,
    /// Tells two systems with the same format apart.
    pub name: Option<Label>,
}

/// The options of an import that `apply` follows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct Mode {
    /// Writes what differs from the last import of a user.
    pub updates: bool,
    /// Gives groups and roles to an existing user with the same email address.
    pub matches_email: bool,
    /// Takes unverified addresses as entered by an administrator.
    pub trusts_emails: bool,
    /// Users without a password are checked at the password source.
    pub is_lazy: bool,
    /// Users without a password get a link to choose one.
    pub invites: bool,
}

/// A running or ended import.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Import {
    pub id: ImportId,
    pub plan: Plan,
    pub by: Principal,
    /// See [`Import::state_at`].
    pub(crate) state: State,
    /// The number of the next step.
    pub(crate) steps: u32,
    pub tally: Tally,
    pub started_at: Timestamp,
    pub updated_at: Timestamp,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    Running,
    Finished,
    Stopped(Stop),
    Failed(String),
}

/// Why an import has stopped. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stop {
    Requested,
    NoProgress,
    Restored,
}

/// The principal in whose name a running import acts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Author {
    pub(crate) principal: Principal,
    pub(crate) epoch: u64,
    pub(crate) session: SessionId,
    /// If an application acts for the principal.
    pub(crate) limit: Option<ApiSession>,
}

/// The most records of a step.
pub const MAX_RECORDS: usize = 200;
/// The most imports that an account keeps. A new one replaces the oldest.
pub const MAX_KEPT: usize = 20;
/// How long an import and its report are kept.
pub const KEPT_FOR: Lifetime = Lifetime::from_secs(7 * 86_400);
/// An import without a step for this long has lost its node.
pub const STALLED_AFTER: Lifetime = Lifetime::from_secs(60);

impl Source {
    /// Whether the files are an export of this product, which alone carries permissions.
    pub fn is_own(&self) -> bool {
        self.format.as_str() == "conclave"
    }
}

impl Import {
    pub fn state_at(&self, rows: &dyn Read, account: AccountId, now: Timestamp) -> State {
        if self.state != State::Running {
            self.state.clone()
        } else if !tables::IMPORT_AUTHOR.has(rows, account, self.id.uuid().as_bytes()) {
            State::Stopped(Stop::Restored)
        } else if self.updated_at.plus(STALLED_AFTER) < now {
            State::Stopped(Stop::NoProgress)
        } else {
            State::Running
        }
    }

    fn has_expired(&self, now: Timestamp) -> bool {
        self.updated_at.plus(KEPT_FOR) < now
    }
}

impl Author {
    /// The author with its present rights. Rejects one who could no longer start the import.
    fn me<'a>(&'a self, rows: &'a dyn Read, account: AccountId) -> Result<Me<'a>, Rejection> {
        let limit = self.limit.as_ref().map(|mark| mark.limit(rows, account, self.session)).transpose()?;
        Ok(Me::of(rows, account, &self.principal)?.limited(limit.flatten()))
    }
}

impl ImportCommand {
    /// The step that a cluster of this level accepts.
    pub fn step(level: u32, import: ImportId, number: u32, records: Vec<DetailedRecord>) -> Self {
        if level >= level::IMPORT_DETAILS {
            return Self::DetailedStep { import, number, records };
        }

        let records = records.into_iter().filter(|one| !one.is_skipped).map(|one| one.record).collect();
        Self::Step { import, number, records }
    }

    /// The same for a dry run.
    pub fn report(level: u32, import: ImportId, number: u32, outcome: DetailedOutcome) -> Self {
        if level >= level::IMPORT_DETAILS {
            return Self::DetailedReport { import, number, outcome: Box::new(outcome) };
        }

        let lines = outcome.lines.into_iter().map(|(line, _)| line).collect();
        Self::Report { import, number, outcome: Box::new(Outcome { tally: outcome.tally, lines }) }
    }
}

impl Rule for ImportCommand {
    fn spec(&self) -> Spec {
        let spec = |level, callers| Spec::new(level, callers).standalone("an import has commands of its own");
        match self {
            Self::Start { .. } | Self::Stop { .. } => spec(level::IMPORTS, Callers::SignedIn),
            Self::Step { records, .. } if records.iter().any(Record::names_organization_or_condition) => {
                spec(level::ORGANIZATIONS.max(level::CONDITIONS), Callers::System).unaudited()
            }
            Self::DetailedStep { records, .. }
                if records.iter().any(|one| one.record.names_organization_or_condition()) =>
            {
                spec(level::ORGANIZATIONS.max(level::CONDITIONS), Callers::System).unaudited()
            }
            Self::Step { records, .. } if records.iter().any(Record::names_entry) => {
                spec(level::DIRECTORY_IMPORTS, Callers::System).unaudited()
            }
            Self::DetailedStep { records, .. } if records.iter().any(|one| one.record.names_entry()) => {
                spec(level::DIRECTORY_IMPORTS, Callers::System).unaudited()
            }
            Self::Step { records, .. } if records.iter().any(Record::has_latin_name) => {
                spec(level::LATIN_NAMES, Callers::System).unaudited()
            }
            Self::DetailedStep { records, .. } if records.iter().any(|one| one.record.has_latin_name()) => {
                spec(level::LATIN_NAMES, Callers::System).unaudited()
            }
            Self::Step { records, .. } if records.iter().any(Record::may_revoke) => {
                spec(level::IMPORT_REVOCATIONS, Callers::System).unaudited()
            }
            Self::DetailedStep { records, .. } if records.iter().any(|one| one.record.may_revoke()) => {
                spec(level::IMPORT_REVOCATIONS, Callers::System).unaudited()
            }
            Self::Step { records, .. } if records.iter().any(Record::has_mappers) => {
                spec(level::KEYCLOAK_MAPPERS, Callers::System).unaudited()
            }
            Self::DetailedStep { records, .. } if records.iter().any(|one| one.record.has_mappers()) => {
                spec(level::KEYCLOAK_MAPPERS, Callers::System).unaudited()
            }
            Self::Step { records, .. } if records.iter().any(Record::has_end_dates) => {
                spec(level::IMPORTED_END_DATES, Callers::System).unaudited()
            }
            Self::DetailedStep { records, .. } if records.iter().any(|one| one.record.has_end_dates()) => {
                spec(level::IMPORTED_END_DATES, Callers::System).unaudited()
            }
            Self::Step { records, .. }
                if records.iter().any(|one| matches!(one.entry, Entry::Supplement(_))) =>
            {
                spec(level::IMPORT_DETAILS, Callers::System).unaudited()
            }
            Self::Step { .. } | Self::Report { .. } | Self::Finish { .. } | Self::Upkeep => {
                spec(level::IMPORTS, Callers::System).unaudited()
            }
            Self::DetailedStep { .. } | Self::DetailedReport { .. } => {
                spec(level::IMPORT_DETAILS, Callers::System).unaudited()
            }
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::Start { plan, .. } => may_run(me, plan.mode),
            Self::Stop { .. } => me.need(permission::WRITE_IMPORTS),
            Self::Step { .. }
            | Self::Report { .. }
            | Self::Finish { .. }
            | Self::Upkeep
            | Self::DetailedStep { .. }
            | Self::DetailedReport { .. } => Err(crate::authority::system_only()),
        }
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(matches!(self, Self::Start { .. }))
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Step { .. } | Self::DetailedStep { .. } => vec![Effect::RunsOwnGuards],
            Self::Start { .. }
            | Self::Report { .. }
            | Self::Finish { .. }
            | Self::Stop { .. }
            | Self::Upkeep
            | Self::DetailedReport { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Start { import, plan } => start(context, *import, plan),
            Self::Step { import, number, records } => {
                let records: Vec<_> = records.iter().cloned().map(DetailedRecord::from).collect();
                run_step(context, *import, *number, &records)
            }
            Self::DetailedStep { import, number, records } => run_step(context, *import, *number, records),
            Self::Report { import, number, outcome } => {
                add_rehearsed(context, *import, *number, &DetailedOutcome::from((**outcome).clone()))
            }
            Self::DetailedReport { import, number, outcome } => {
                add_rehearsed(context, *import, *number, outcome)
            }
            Self::Finish { import, failure } => {
                end(context, *import, failure.clone().map_or(State::Finished, State::Failed))
            }
            Self::Stop { import } => end(context, *import, State::Stopped(Stop::Requested)),
            Self::Upkeep => upkeep(context),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::Start { import, plan } if plan.is_dry_run => ("import.dry-run", target(*import)),
            Self::Start { import, .. } => ("import.start", target(*import)),
            Self::Stop { import } => ("import.stop", target(*import)),
            Self::Step { .. }
            | Self::Report { .. }
            | Self::Finish { .. }
            | Self::Upkeep
            | Self::DetailedStep { .. }
            | Self::DetailedReport { .. } => ("", String::new()),
        }
    }
}

pub fn find(rows: &dyn Read, account: AccountId, id: ImportId) -> Result<Option<Import>, Rejection> {
    Ok(tables::IMPORT.get(rows, account, id.uuid().as_bytes())?.map(|row| row.value))
}

/// All imports that the account keeps, newest first.
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<Import>, Rejection> {
    let found = tables::IMPORT.scan(rows, account, &[], None, usize::MAX)?;
    let mut imports: Vec<Import> = found.into_iter().map(|(_, row)| row.value).collect();
    imports.sort_by_key(|import| std::cmp::Reverse(import.started_at));
    Ok(imports)
}

/// Whether [`ImportCommand::Upkeep`] would change something.
pub fn needs_upkeep(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<bool, Rejection> {
    let imports = list(rows, account)?;
    Ok(imports.iter().any(|import| import.has_expired(now))
        || (imports.is_empty() && !invitations::are_waiting(rows, account))
        || invitations::due(rows, account, now)? > 0)
}

fn target(id: ImportId) -> String {
    format!("import/{id}")
}

fn may_run(me: &Me<'_>, mode: Mode) -> Result<(), Rejection> {
    me.need(permission::WRITE_IMPORTS)?;
    if mode.trusts_emails { me.need(permission::EVERYTHING) } else { Ok(()) }
}

fn start(context: &mut Context<'_>, id: ImportId, plan: &Plan) -> Result<Reply, Rejection> {
    let (account, at) = (context.account, context.at);
    let Caller::SignedIn { principal, session, .. } = *context.caller else {
        return Err(Rejection::Misplaced("an import has an author".to_owned()));
    };
    sources::record_import(context)?;

    let has_old_report = Purge::ImportReport(id).pending_since(context.rows, account)?.is_some();
    if has_old_report || find(context.rows, account, id)?.is_some() {
        return Err(Rejection::IdTaken);
    }
    if plan.mode.invites && !mail::is_configured(context.rows)? {
        return Err(Rejection::NoMail);
    }
    let kept = list(context.rows, account)?;
    if kept.len() >= MAX_KEPT {
        let oldest = kept.iter().rfind(|one| one.state_at(context.rows, account, at) != State::Running);
        let too_many =
            || Rejection::LimitReached { what: "running imports".to_owned(), limit: MAX_KEPT as u64 };
        delete(context, oldest.ok_or_else(too_many)?.id)?;
    }
    let epoch = principal.standing(context.rows, account)?.epoch;
    let author =
        Author { principal, epoch, session, limit: api_access::mark_of(context.rows, account, session)? };
    tables::IMPORT_AUTHOR.put(context.rows, account, id.uuid().as_bytes(), &author)?;
    leader_work::set(context.rows, account, Work::Imports, true)?;
    let (plan, state, tally) = (plan.clone(), State::Running, Tally::default());
    save(context, Import { id, plan, by: principal, state, steps: 0, tally, started_at: at, updated_at: at })
}

fn running(context: &Context<'_>, id: ImportId) -> Result<Option<Import>, Rejection> {
    let import = find(context.rows, context.account, id)?.ok_or(Rejection::NotFound(Noun::Import))?;
    Ok((import.state_at(context.rows, context.account, context.at) == State::Running).then_some(import))
}

/// The import, if it waits for this step.
fn awaiting(
    context: &Context<'_>,
    id: ImportId,
    number: u32,
    is_dry_run: bool,
) -> Result<Option<Import>, Rejection> {
    Ok(running(context, id)?.filter(|import| import.steps == number && import.plan.is_dry_run == is_dry_run))
}

fn run_step(
    context: &mut Context<'_>,
    id: ImportId,
    number: u32,
    records: &[DetailedRecord],
) -> Result<Reply, Rejection> {
    let Some(import) = awaiting(context, id, number, false)? else { return Ok(Reply::Changed(false)) };
    let outcome = step::run(context, &import, records)?;
    advance(context, import, &outcome)
}

fn add_rehearsed(
    context: &mut Context<'_>,
    id: ImportId,
    number: u32,
    outcome: &DetailedOutcome,
) -> Result<Reply, Rejection> {
    let Some(import) = awaiting(context, id, number, true)? else { return Ok(Reply::Changed(false)) };
    advance(context, import, outcome)
}

fn advance(
    context: &mut Context<'_>,
    mut import: Import,
    outcome: &DetailedOutcome,
) -> Result<Reply, Rejection> {
    report::add(context, &mut import, outcome)?;
    import.steps += 1;
    save(context, import)
}

fn end(context: &mut Context<'_>, id: ImportId, state: State) -> Result<Reply, Rejection> {
    let Some(import) = running(context, id)? else { return Ok(Reply::Changed(false)) };
    tables::IMPORT_AUTHOR.delete(context.rows, context.account, id.uuid().as_bytes());
    if !import.plan.is_dry_run && !matches!(state, State::Stopped(_)) {
        let success = state == State::Finished;
        let name = if success { "import.finish" } else { "import.fail" };
        let Tally { created, updated, unchanged, skipped, .. } = import.tally;
        let detail =
            format!("{created} created, {updated} updated, {unchanged} unchanged, {skipped} skipped");
        audit::append_outcome(context, name, target(id), &detail, success)?;
    }
    save(context, Import { state, ..import })
}

fn upkeep(context: &mut Context<'_>) -> Result<Reply, Rejection> {
    let mut kept = list(context.rows, context.account)?;
    if let Some(at) = kept.iter().position(|import| import.has_expired(context.at)) {
        delete(context, kept.remove(at).id)?;
    }
    invitations::send(context)?;
    let has_work = !kept.is_empty() || invitations::are_waiting(context.rows, context.account);
    leader_work::set(context.rows, context.account, Work::Imports, has_work)?;
    Ok(Reply::Done)
}

fn save(context: &mut Context<'_>, import: Import) -> Result<Reply, Rejection> {
    let import = Import { updated_at: context.at, ..import };
    tables::IMPORT.put(context.rows, context.account, import.id.uuid().as_bytes(), &import)?;
    Ok(Reply::Done)
}

fn delete(context: &mut Context<'_>, id: ImportId) -> Result<(), Rejection> {
    tables::IMPORT.delete(context.rows, context.account, id.uuid().as_bytes());
    tables::IMPORT_AUTHOR.set(context.rows, context.account, id.uuid().as_bytes(), None)?;
    report::delete(context, id)
}
