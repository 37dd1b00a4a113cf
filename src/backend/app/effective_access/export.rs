//! Access reports as CSV. Each row is one path of one user, and says enough to be read without the others.
//!
//! `expires_at` is the earliest end of the user, the membership and the binding. `last_granted_by` names the grantor of
//! the newest step, which completed the path.

use std::io;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use conclave_import::export::spreadsheet;
use tokio::sync::mpsc;

use super::visibility::Visibility;
use super::{AccessReader, GrantedBy, Holding, ListedMachine, Path, Profile, Step};
use crate::app::admit::reads::LongRead;
use crate::app::backups::Outgoing;
use crate::app::download::TextParts;
use crate::app::user_list::{AttributeColumns, Wanted};
use crate::app::{App, Failure};
use crate::clock::{LogTime, rfc3339};
use crate::domain::audit::{Observation, Trail};
use crate::domain::binding::Target;
use crate::domain::effective::{self, Audience, Entitlement, PathGoal, Tracer};
use crate::domain::{Noun, Origin, Rejection, Resource, Timestamp, UserId, end_date};

#[derive(Clone, Debug)]
pub enum Report {
    /// The users of an audience who match the filter.
    Users { audience: Audience, filter: Box<Wanted>, columns: AttributeColumns },
    /// All administrators, with the service accounts and SCIM clients. The last column says which kind a row is about.
    Administrators(AttributeColumns),
    /// Everything that one user has.
    User(UserId),
}

const COLUMNS: [&str; 17] = [
    "user_id",
    "username",
    "email",
    "first_name",
    "last_name",
    "status",
    "mfa",
    "last_sign_in",
    "type",
    "name",
    "resource",
    "expires_at",
    "path",
    "last_granted_by",
    "last_granted_at",
    "grants",
    "last_used_here",
];
const UNKNOWN: &str = "unknown";
/// What an export reads at once. More paths of one user are written as they are found, and not the shortest first.
const USERS_AT_ONCE: usize = 2_000;
const STEPS_AT_ONCE: usize = 20_000;
const BINDINGS_AT_ONCE: usize = 1_000;
const TIME_AT_ONCE: Duration = Duration::from_secs(1);

impl App {
    /// Audits an export and starts it. `reading` counts it among the node's long reads until it ends.
    ///
    /// # Errors
    /// As [`AccessReader::list_users`] and [`AccessReader::access_of`].
    pub fn export_access(
        self: &Arc<Self>,
        reader: AccessReader,
        report: Report,
        reading: LongRead,
        origin: Origin,
    ) -> Result<Outgoing, Failure> {
        // Later, an error can only break the connection.
        match &report {
            Report::Users { audience, .. } => reader.check_audience(audience).map(drop)?,
            Report::Administrators(_) => reader.authorize_machines()?,
            Report::User(id) => reader.find_user(*id)?.map(drop).ok_or(Rejection::NotFound(Noun::User))?,
        }

        let (account, revision) = (reader.account(), reader.rows().revision());
        let record = Observation {
            trail: Trail::Acts,
            by: reader.caller.actor(),
            origin,
            action: "access.export".to_owned(),
            target: report.target(),
            success: true,
            detail: String::new(),
            count: 1,
            used: None,
        };
        self.observe(account, record);

        let (caller, visibility) = (reader.caller.clone(), reader.visibility.clone());
        let authorize = move |app: &Self| {
            let newest = app.cluster.view();
            if caller.is_revoked(&newest, app.now(&newest)) {
                return Err(Rejection::Unauthenticated);
            }
            Visibility::of(&caller, &newest)?.must_cover(&visibility)
        };
        let write = move |to: mpsc::Sender<Bytes>| reader.write_report(&report, TextParts::new(to));
        Ok(Outgoing { revision, parts: self.start_download(account, reading, write, authorize) })
    }
}

impl Report {
    /// A file name of plain ASCII, such as `access-client-vault.csv`.
    pub fn file_name(&self) -> String {
        let subject = self.target().replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
        format!("access-{subject}.csv")
    }

    /// What it is about, as audit records name it.
    fn target(&self) -> String {
        let audience = match self {
            Self::User(id) => return Resource::User(*id).to_string(),
            Self::Users { audience, .. } => audience,
            Self::Administrators(_) => &Audience::Administrators,
        };
        match audience {
            Audience::Of(Entitlement::Application(id)) => Resource::Client(id.clone()).to_string(),
            Audience::Of(Entitlement::Group(id)) => Resource::Group(*id).to_string(),
            Audience::Of(Entitlement::Role(name)) => Resource::Role(name.clone()).to_string(),
            Audience::Of(Entitlement::Root | Entitlement::Operator) | Audience::Administrators => {
                "administrators".to_owned()
            }
        }
    }
}

impl AccessReader {
    fn write_report(&self, report: &Report, mut file: TextParts) -> io::Result<()> {
        let titles = match report {
            Report::Users { columns, .. } => columns.titles(),
            Report::Administrators(columns) => [columns.titles(), vec!["principal_type".to_owned()]].concat(),
            Report::User(_) => Vec::new(),
        };
        file.push(spreadsheet::BEGINNING)?;
        file.push(&spreadsheet::line(COLUMNS.into_iter().chain(titles.iter().map(String::as_str))))?;
        file.flush()?;

        match report {
            Report::Users { audience, filter, columns } => {
                self.write_users((audience, filter), columns, None, &mut file)?;
            }
            Report::Administrators(columns) => {
                self.write_users(
                    (&Audience::Administrators, &Wanted::default()),
                    columns,
                    Some("user"),
                    &mut file,
                )?;
                self.write_machines(columns, &mut file)?;
            }
            Report::User(id) => self.write_user_access(*id, &mut file)?,
        }
        file.flush()
    }

    fn write_users(
        &self,
        (audience, filter): (&Audience, &Wanted),
        columns: &AttributeColumns,
        last_cell: Option<&str>,
        file: &mut TextParts,
    ) -> io::Result<()> {
        let Some(roster) = self.open_roster(audience).map_err(io::Error::other)? else { return Ok(()) };
        let mut after = None;
        loop {
            let begun = Instant::now();
            let has_time = || begun.elapsed() < TIME_AT_ONCE;
            let page = self
                .read_page(&roster, (audience, filter), after, USERS_AT_ONCE, STEPS_AT_ONCE, &has_time)
                .map_err(io::Error::other)?;
            for user in &page.users {
                let id = user.profile.user.id;
                let end = self.read_end_date(id).map_err(io::Error::other)?;
                let mut cells =
                    columns.read_cells(self.rows(), self.account(), id).map_err(io::Error::other)?;
                cells.extend(last_cell.map(str::to_owned));
                let mut write = |path: &Path| {
                    file.push(&format_row(&user.profile, end, user.last_used, path, None, &cells))
                };
                if user.are_paths_cut {
                    let tracer =
                        Tracer::with_eligible(self.rows(), self.account(), id).map_err(io::Error::other)?;
                    self.write_paths(&tracer, &PathGoal::Audience(audience.clone()), &mut write)?;
                } else {
                    user.paths.iter().try_for_each(write)?;
                }
            }
            // Notices a client that has left, also if the filter matches nobody.
            file.flush()?;

            after = page.next;
            if after.is_none() {
                return Ok(());
            }
        }
    }

    fn write_machines(&self, columns: &AttributeColumns, file: &mut TextParts) -> io::Result<()> {
        for id in self.list_machine_ids().map_err(io::Error::other)? {
            let mut steps_left = STEPS_AT_ONCE;
            let Some(machine) = self.describe_machine(id, &mut steps_left).map_err(io::Error::other)? else {
                continue;
            };

            let mut write =
                |path: &Path| file.push(&format_machine_row(&machine, path, columns.names().len()));
            if machine.are_paths_cut {
                let tracer = Tracer::of_service(self.rows(), self.account(), id).map_err(io::Error::other)?;
                self.write_paths(&tracer, &PathGoal::Audience(Audience::Administrators), &mut write)?;
            } else {
                machine.paths.iter().try_for_each(write)?;
            }
        }
        Ok(())
    }

    fn write_user_access(&self, id: UserId, file: &mut TextParts) -> io::Result<()> {
        let tracer = Tracer::with_eligible(self.rows(), self.account(), id).map_err(io::Error::other)?;
        let holdings = effective::list_holdings(&tracer, self.now).map_err(io::Error::other)?;
        let access = self.name_access(id, holdings).map_err(io::Error::other)?;
        let end = self.read_end_date(id).map_err(io::Error::other)?;

        let write_holdings = |holdings: &[Holding], file: &mut TextParts| -> io::Result<()> {
            for holding in holdings {
                let last_used = self.find_last_use(id, &holding.goal).map_err(io::Error::other)?;
                let mut write = |path: &Path| {
                    file.push(&format_row(&access.profile, end, last_used, path, Some(holding), &[]))
                };
                self.write_paths(&tracer, &holding.goal, &mut write)?;
            }
            Ok(())
        };
        write_holdings(&access.applications, file)?;
        write_holdings(&access.groups, file)?;
        if !access.is_cut {
            return write_holdings(&access.roles, file);
        }

        // These are too many to sort by name.
        for page in effective::list_role_pages(&tracer, self.now, BINDINGS_AT_ONCE) {
            let roles = page.and_then(|page| self.name_roles(page)).map_err(io::Error::other)?;
            write_holdings(&roles, file)?;
            // Notices a client that has left, also if it may read no role.
            file.flush()?;
        }
        Ok(())
    }

    fn write_paths(
        &self,
        tracer: &Tracer<'_>,
        goal: &PathGoal,
        write: &mut dyn FnMut(&Path) -> io::Result<()>,
    ) -> io::Result<()> {
        let mut write_path = |path: effective::Path| write(&self.name_path(&path).map_err(io::Error::other)?);
        let mut steps_left = STEPS_AT_ONCE;
        if let Some(paths) = tracer.list_paths(goal, &mut steps_left).map_err(io::Error::other)? {
            return paths.into_iter().try_for_each(write_path);
        }

        let mut written = Ok(());
        let visited = tracer.visit_paths(goal, &mut |path| {
            written = write_path(path);
            if written.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        visited.map_err(io::Error::other).and(written)
    }

    fn read_end_date(&self, id: UserId) -> Result<Option<Timestamp>, Rejection> {
        Ok(end_date::of_user(self.rows(), self.account(), id)?.map(|end| self.ahead.date(end)))
    }
}

fn format_row(
    profile: &Profile,
    user_end: Option<Timestamp>,
    last_used: Option<Timestamp>,
    path: &Path,
    holding: Option<&Holding>,
    attributes: &[String],
) -> String {
    let user = &profile.user;
    let item = path.steps.last().map(|step| &step.to);
    let latest = path.latest_step();
    let end = path.find_end().into_iter().chain(user_end).min();

    let cells: [String; COLUMNS.len()] = [
        user.id.to_string(),
        or_empty(user.name.as_ref()),
        or_empty(user.email.as_ref()),
        or_empty(user.first_name.as_ref()),
        or_empty(user.last_name.as_ref()),
        profile.status.name().to_owned(),
        profile.mfa.name().to_owned(),
        profile.last_sign_in.map_or_else(|| "never".to_owned(), format_time),
        or_empty(item.map(|item| item.kind.name())),
        or_empty(item.and_then(|item| item.name.as_ref())),
        or_empty(holding.and_then(|holding| holding.on.as_ref()).map(Target::as_str)),
        or_empty(end.map(format_time)),
        path.to_string(),
        format_grantor(latest.and_then(|step| step.granted_by.as_ref())),
        format_grant_time(latest.and_then(|step| step.granted_at)),
        path.steps.iter().map(format_grant).collect::<Vec<_>>().join(" | "),
        or_empty(last_used.map(format_day)),
    ];
    spreadsheet::line(cells.iter().chain(attributes).map(String::as_str))
}

fn format_machine_row(machine: &ListedMachine, path: &Path, attributes: usize) -> String {
    let item = path.steps.last().map(|step| &step.to);
    let latest = path.latest_step();

    let cells = COLUMNS.map(|column| match column {
        "user_id" => machine.id.to_string(),
        "username" => machine.name.clone(),
        "status" => machine.status_name().to_owned(),
        "type" => or_empty(item.map(|item| item.kind.name())),
        "name" => or_empty(item.and_then(|item| item.name.as_ref())),
        "expires_at" => or_empty(path.steps.iter().filter_map(|step| step.expires_at).min().map(format_time)),
        "path" => path.to_string(),
        "last_granted_by" => format_grantor(latest.and_then(|step| step.granted_by.as_ref())),
        "last_granted_at" => format_grant_time(latest.and_then(|step| step.granted_at)),
        "grants" => path.steps.iter().map(format_grant).collect::<Vec<_>>().join(" | "),
        _ => String::new(),
    });
    let further = std::iter::repeat_n("", attributes).chain([machine.kind.name()]);
    spreadsheet::line(cells.iter().map(String::as_str).chain(further))
}

/// `Platform: Ben Novak [ben.novak], 2026-03-02T09:14:07.000Z`.
fn format_grant(step: &Step) -> String {
    format!(
        "{}: {}, {}",
        step.to,
        format_grantor(step.granted_by.as_ref()),
        format_grant_time(step.granted_at)
    )
}

/// Users choose their own names, so the login follows.
fn format_grantor(grantor: Option<&GrantedBy>) -> String {
    let Some(grantor) = grantor else { return UNKNOWN.to_owned() };
    match &grantor.login {
        Some(login) if grantor.name != grantor.login => format!("{grantor} [{login}]"),
        Some(_) | None => grantor.to_string(),
    }
}

fn format_grant_time(at: Option<Timestamp>) -> String {
    at.map_or_else(|| UNKNOWN.to_owned(), format_time)
}

fn format_day(at: Timestamp) -> String {
    format_time(at).chars().take(10).collect()
}

fn format_time(at: Timestamp) -> String {
    rfc3339(LogTime(at.0))
}

fn or_empty(value: Option<impl ToString>) -> String {
    value.map_or_default(|value| value.to_string())
}
