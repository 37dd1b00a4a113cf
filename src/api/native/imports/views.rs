//! An import and the lines of its report, as responses show them.

use std::collections::BTreeMap;

use conclave_cluster::state::View;
use serde::Serialize;
use utoipa::ToSchema;

use crate::Api;
use crate::app::imports::wording;
use crate::domain::import::report::{self, Line};
use crate::domain::import::{Import, State};
use crate::domain::{AccountId, Rejection};
use crate::fields::{Rfc3339, UuidText};

/// An import, or a dry run. The counts of a dry run are those that the import would have.
#[derive(Serialize, ToSchema)]
#[schema(as = Import)]
pub struct ImportView {
    /// The import's ID.
    pub id: UuidText,
    /// `running`, `finished`, `stopped` or `failed`.
    pub state: &'static str,
    /// Why it has stopped or failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub detail: Option<String>,
    /// Whether it changes nothing.
    pub dry_run: bool,
    /// The warnings that somebody may get in whom the source would stop or challenge. The report begins with them.
    pub protections_lost: u64,
    /// The warnings that a protection is stricter here, or works another way. They come next.
    pub protections_changed: u64,
    /// The format of the files, such as `keycloak`.
    pub format: String,
    /// The names of the first 1,000 files.
    pub files: Vec<String>,
    /// The number of records in the files: users, groups, roles, clients and problems.
    pub total: u64,
    /// The records that are done.
    pub read: u64,
    /// New users.
    pub created: u64,
    /// Existing users who were changed.
    pub updated: u64,
    /// Users who were imported before.
    pub unchanged: u64,
    /// New users who are disabled, and active users who were disabled. They also count as created or updated.
    pub disabled: u64,
    /// Users and clients that were left out.
    pub skipped: u64,
    /// Parts of users, groups, roles and clients that were left out.
    pub warnings: u64,
    /// New clients.
    pub clients_created: u64,
    /// New groups.
    pub groups_created: u64,
    /// New roles.
    pub roles_created: u64,
    /// New users who have no password.
    pub without_password: u64,
    /// The number of report lines with each code.
    pub codes: BTreeMap<String, u64>,
    /// The number of users in the files with each kind of password hash.
    pub hashes: BTreeMap<String, u64>,
    /// The names of the first 20 new groups.
    pub new_groups: Vec<String>,
    /// The names of the first 20 new roles.
    pub new_roles: Vec<String>,
    /// What was guessed about the files, and what to consider.
    pub notes: Vec<String>,
    /// An estimate of how long the import takes.
    pub expected_seconds: u64,
    /// When it started (RFC 3339).
    pub started_at: Rfc3339,
    /// When it last made progress, or ended (RFC 3339).
    pub updated_at: Rfc3339,
}

/// Something that an import has left out.
#[derive(Serialize, ToSchema)]
#[schema(as = ImportReportLine)]
pub struct LineView {
    /// The name of the file.
    pub file: String,
    /// The line, as a text editor shows it.
    pub line: u32,
    /// For tables: the row, as a spreadsheet shows it. It differs from `line` after a line break within a cell.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub row: Option<u32>,
    /// The cause, such as `email_invalid`.
    pub code: String,
    /// The user, group, role or client.
    pub login: String,
    /// What happened, and what to do.
    pub detail: String,
    /// Whether the whole user or client is left out. Otherwise the line is a warning.
    pub skipped: bool,
}

impl ImportView {
    pub fn new(api: &Api, rows: &View, account: AccountId, import: &Import) -> Result<Self, Rejection> {
        let state = import.state_at(rows, account, api.app.now(rows));
        let (plan, tally) = (import.plan.clone(), import.tally.clone());
        Ok(Self {
            id: UuidText::new(import.id),
            state: match state {
                State::Running => "running",
                State::Finished => "finished",
                State::Stopped(_) => "stopped",
                State::Failed(_) => "failed",
            },
            detail: wording::state(&state),
            dry_run: plan.is_dry_run,
            protections_lost: tally.count_lost_protections(),
            protections_changed: tally.count_changed_protections(),
            format: plan.source.format.to_string(),
            files: plan.files.iter().map(ToString::to_string).collect(),
            total: plan.total,
            // A client counts once in the total, but may need several records.
            read: tally.read.min(plan.total),
            created: tally.created,
            updated: tally.updated,
            unchanged: tally.unchanged,
            disabled: report::count_disabled(rows, account, import.id)?,
            skipped: tally.skipped,
            warnings: tally.warnings,
            clients_created: tally.clients_created,
            groups_created: tally.groups.count,
            roles_created: tally.roles.count,
            without_password: tally.without_password,
            codes: tally.codes,
            hashes: plan.hashes.into_iter().collect(),
            new_groups: tally.groups.names,
            new_roles: tally.roles.names,
            notes: plan.notes,
            expected_seconds: plan.expected.seconds(),
            started_at: Rfc3339::from(import.started_at),
            updated_at: Rfc3339::from(import.updated_at),
        })
    }
}

impl LineView {
    pub fn new(import: &Import, line: Line, row: Option<u32>) -> Self {
        let file = import.plan.files.get(usize::from(line.position.file));
        Self {
            file: file
                .map_or_else(|| format!("file {}", u32::from(line.position.file) + 1), ToString::to_string),
            line: line.position.line,
            row,
            code: line.reason.code().to_owned(),
            detail: wording::reason(&line.reason),
            skipped: line.reason.is_skipped(),
            login: line.login,
        }
    }
}
