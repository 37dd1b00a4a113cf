//! Imports: users, groups, roles and applications from the files of another system.

use std::collections::BTreeMap;
use std::fmt;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use reqwest::Method;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Account, Answer, Call, Pages, Read, Write};
use crate::call::success;
use crate::multipart::Form;
use crate::path::Target;
use crate::secret::Secret;
use crate::wire;

/// The imports of an account.
#[derive(Clone, Debug)]
pub struct Imports(pub(super) Account);

/// The files of an import, and what to do with them.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "independent options")]
pub struct NewImport {
    /// The files of one source, which are read together.
    pub files: Vec<ImportFile>,
    /// Only reports what would happen.
    pub dry_run: bool,
    /// Such as `keycloak` or `csv`. By default, it is detected.
    pub format: Option<String>,
    /// A name that tells two systems with the same format apart.
    pub source: Option<String>,
    /// The password hash parameters of a Firebase project.
    pub hash_config: Option<Secret<String>>,
    /// What Devise appends to each password.
    pub pepper: Option<Secret<String>>,
    /// For tables: pairs of a column's heading and the field that it holds.
    pub columns: Vec<(String, String)>,
    /// Gives groups and roles to an existing user with the same email address.
    pub match_email: bool,
    /// Writes what has changed at the source since the last import.
    pub update: bool,
    /// With `update`: disables or removes what the source has deleted. The files must be a whole export.
    pub prune: bool,
    /// `users` or `clients`.
    pub only: Option<String>,
    /// For Auth0: only the users of this connection.
    pub only_connection: Option<String>,
    /// Accepts passwords that are not hashed.
    pub plain_passwords: bool,
    /// Treats unverified email addresses as entered by an administrator.
    pub trust_emails: bool,
    /// Users without a password are checked at the account's password source when they first sign in.
    pub lazy: bool,
    /// Users without a password get an email with a link to choose one.
    pub invite: bool,
}

/// One file of an import. `Debug` does not show its content.
#[derive(Clone)]
pub struct ImportFile {
    name: String,
    content: Bytes,
}

/// A running or ended import, or a dry run.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[non_exhaustive]
pub struct Import {
    /// Its ID.
    pub id: Uuid,
    /// Whether it has ended, and how.
    pub state: ImportState,
    /// Why it has stopped or failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
    /// Whether the counts only say what would happen.
    pub dry_run: bool,
    /// The warnings that somebody may get in whom the source would stop or challenge. The report begins with them.
    #[serde(default)]
    pub protections_lost: u64,
    /// The warnings that a protection is stricter here, or works another way. They come next.
    #[serde(default)]
    pub protections_changed: u64,
    /// The format of the files.
    pub format: String,
    /// The names of the files.
    pub files: Vec<String>,
    /// The number of records: users, groups, roles and others.
    pub total: u64,
    /// The records that are done.
    pub read: u64,
    /// New users.
    pub created: u64,
    /// Changed users.
    pub updated: u64,
    /// Users whom an earlier import has brought.
    pub unchanged: u64,
    /// New users who are disabled, and active users who were disabled. They also count as created or updated.
    #[serde(default)]
    pub disabled: u64,
    /// Users and applications that are left out.
    pub skipped: u64,
    /// All other lines of the report.
    pub warnings: u64,
    /// New users who have no password.
    pub without_password: u64,
    /// New applications.
    pub clients_created: u64,
    /// New groups.
    pub groups_created: u64,
    /// New roles.
    pub roles_created: u64,
    /// The names of the first new groups.
    pub new_groups: Vec<String>,
    /// The names of the first new roles.
    pub new_roles: Vec<String>,
    /// The number of the report's lines with each code.
    pub codes: BTreeMap<String, u64>,
    /// The number of users with each form of password hash.
    pub hashes: BTreeMap<String, u64>,
    /// What was guessed about the files, and what else to know.
    pub notes: Vec<String>,
    /// An estimate of the real run's duration.
    pub expected_seconds: u64,
    /// When it started.
    #[serde(deserialize_with = "wire::time", serialize_with = "wire::write_time")]
    pub started_at: SystemTime,
    /// When it last made progress, or ended.
    #[serde(deserialize_with = "wire::time", serialize_with = "wire::write_time")]
    pub updated_at: SystemTime,
}

/// The state of an import.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ImportState {
    /// It is making progress.
    Running,
    /// All records are done.
    Finished,
    /// It was stopped, or has lost its node. To continue, import the same files again.
    Stopped,
    /// An error has ended it.
    Failed,
    /// A state of a later version.
    #[serde(other)]
    Unknown,
}

/// A line of an import's report: something that was left out.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct ImportProblem {
    /// The name of the file.
    pub file: String,
    /// The line in the file, from 1.
    pub line: u32,
    /// For tables: the row that a spreadsheet shows.
    #[serde(default)]
    pub row: Option<u32>,
    /// Such as `email_taken`.
    pub code: String,
    /// The user, group, role or application.
    pub login: String,
    /// What happened, and what to do.
    pub detail: String,
    /// Whether a whole user or application is left out. The other lines are warnings.
    pub skipped: bool,
}

/// A node reads all files before it responds.
const PARSING: Duration = Duration::from_mins(2);
const SLOWEST_BYTES_PER_SECOND: u64 = 100_000;
const REPORT_DOWNLOAD: Duration = Duration::from_mins(2);

impl Imports {
    /// Uploads the files and starts the import, which runs in the background: poll [`Imports::get`] until it has ended. A
    /// file that cannot be read is rejected with `invalid_file`, and nothing is changed.
    ///
    /// The deadline limits when an attempt may begin. The attempt itself gets the time that its upload needs.
    pub fn start(&self, new: &NewImport) -> Call<Answer<Import>, Write> {
        let flag = |is_set: bool| is_set.then_some(true);
        let target = self
            .0
            .below("imports")
            .query("dry_run", flag(new.dry_run))
            .query("format", new.format.as_ref())
            .query("source", new.source.as_ref())
            .query("match", new.match_email.then_some("email"))
            .query("update", flag(new.update))
            .query("prune", flag(new.prune))
            .query("only", new.only.as_ref())
            .query("only_connection", new.only_connection.as_ref())
            .query("plain_passwords", flag(new.plain_passwords))
            .query("trust_emails", flag(new.trust_emails))
            .query("lazy", flag(new.lazy))
            .query("invite", flag(new.invite));
        let (content_type, body) = new.form();
        let upload = Duration::from_secs(body.len() as u64 / SLOWEST_BYTES_PER_SECOND);
        let call = self.0.write(Method::POST, target).only_if_not_done();
        call.body(&content_type, body).slow(PARSING + upload)
    }

    /// An import with its progress.
    pub fn get(&self, id: Uuid) -> Call<Answer<Import>, Read> {
        self.0.get(self.at(id))
    }

    /// The imports of the last 7 days, newest first.
    pub fn list(&self) -> Pages<Import> {
        Pages::new(&self.0, self.0.below("imports"))
    }

    /// Stops an import. What it has imported stays.
    pub fn stop(&self, id: Uuid) -> Call<Answer<Import>, Write> {
        self.0.write(Method::POST, self.at(id).word("stop"))
    }

    /// What an import has left out, in the order of its files.
    pub fn report(&self, id: Uuid) -> Pages<ImportProblem> {
        Pages::new(&self.0, self.at(id).word("report"))
    }

    /// The whole report as a CSV file.
    pub fn report_csv(&self, id: Uuid) -> Call<Bytes, Read> {
        let target = self.at(id).word("report").query("format", Some("csv"));
        Call::reading(&self.0.client, &self.0.proof, Method::GET, target, |raw| Ok(success(raw)?.body))
            .slow(REPORT_DOWNLOAD)
    }

    fn at(&self, id: Uuid) -> Target {
        self.0.below("imports").name(id)
    }
}

impl NewImport {
    /// An import of one file, with the default options. The name may help to detect the format.
    pub fn of(name: impl Into<String>, content: impl Into<Bytes>) -> Self {
        Self { files: vec![ImportFile::new(name, content)], ..Self::default() }
    }

    fn form(&self) -> (String, Bytes) {
        let mut form = Form::default();
        for file in &self.files {
            form.file("file", &file.name, &file.content);
        }
        for (name, secret) in [("hash_config", &self.hash_config), ("pepper", &self.pepper)] {
            if let Some(secret) = secret {
                form.text(name, secret.expose());
            }
        }
        let columns: Vec<String> =
            self.columns.iter().map(|(heading, field)| format!("{heading}={field}")).collect();
        let columns = columns.join("\n");
        if !columns.is_empty() {
            form.text("columns", &columns);
        }
        form.finish()
    }
}

impl ImportFile {
    /// A file with its name, without directories.
    pub fn new(name: impl Into<String>, content: impl Into<Bytes>) -> Self {
        Self { name: name.into(), content: content.into() }
    }
}

impl fmt::Debug for ImportFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ImportFile").field("name", &self.name).finish_non_exhaustive()
    }
}
