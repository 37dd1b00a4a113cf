//! The arguments of `conclave import`, and the files that they name.

use std::fs;
use std::io::{self, IsTerminal, Read};
use std::path::{Path, PathBuf};

use clap::Args;
use clap::builder::PossibleValuesParser;
use conclave_client::native::{ImportFile, NewImport};
use conclave_import::Format;

use crate::BadInput;
use crate::config::text;
use crate::output::is_standard_stream;
use crate::remote::RemoteArgs;
use crate::secret::Secret;

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "flags")]
pub(crate) struct ImportArgs {
    /// Files of one source, which are read together, or - for standard input.
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    /// Show what would happen, and change nothing.
    #[arg(long)]
    pub(super) dry_run: bool,
    /// Import at once, without a dry run and a question.
    #[arg(short, long)]
    pub(super) yes: bool,
    /// Format of the files [default: detected].
    #[arg(long, value_name = "NAME", value_parser = PossibleValuesParser::new(Format::ALL.map(Format::name)))]
    format: Option<String>,
    /// Name of the source, if you import from several systems with the same format. Use the same name each time.
    #[arg(long, value_name = "NAME")]
    source: Option<String>,
    /// For Firebase: file with the password hash parameters that its console shows.
    #[arg(long, value_name = "FILE")]
    hash_config: Option<PathBuf>,
    /// For Devise: file with the pepper.
    #[arg(long, value_name = "FILE")]
    pepper_file: Option<PathBuf>,
    /// For tables: assign a column to a field, such as "Teams=groups". Can be repeated.
    #[arg(long, value_name = "HEADING=FIELD", value_parser = column)]
    column: Vec<(String, String)>,
    /// Give groups and roles to an existing user with the same email address, instead of skipping the line.
    #[arg(long = "match", value_name = "FIELD", value_parser = ["email"])]
    matching: Option<String>,
    /// Update imported users with what has changed at the source.
    #[arg(long)]
    update: bool,
    /// With --update: disable or remove what the source has deleted. The files must be a whole export.
    #[arg(long, requires = "update")]
    prune: bool,
    /// Import only the users with their groups and roles, or only the clients.
    #[arg(long, value_name = "PART", value_parser = ["users", "clients"])]
    only: Option<String>,
    /// For Auth0: import only the users of this connection.
    #[arg(long, value_name = "NAME")]
    only_connection: Option<String>,
    /// Accept passwords in plain text, and hash them.
    #[arg(long)]
    plain_passwords: bool,
    /// Treat unverified email addresses as entered by an administrator. Requires the permission `*`.
    #[arg(long)]
    trust_emails: bool,
    /// Check users without a password at the account's password source when they first sign in.
    #[arg(long)]
    lazy: bool,
    /// Email users without a password a link to choose one.
    #[arg(long)]
    invite: bool,
    /// Write everything that is left out to this CSV file.
    #[arg(long, value_name = "FILE")]
    pub(super) report: Option<PathBuf>,
    /// Print JSON. Requires --dry-run or --yes.
    #[arg(long)]
    pub(super) json: bool,
    #[command(flatten)]
    pub(super) remote: RemoteArgs,
}

impl ImportArgs {
    pub(super) fn reads_stdin(&self) -> bool {
        self.files.iter().any(|file| is_standard_stream(file))
    }

    /// Rejects arguments that contradict each other.
    pub(super) fn check(&self) -> Result<(), BadInput> {
        let report = self.report.as_deref().and_then(|file| fs::canonicalize(file).ok());
        let mut inputs = self.files.iter().chain(&self.hash_config).chain(&self.pepper_file);
        let problem = if self.files.iter().filter(|file| is_standard_stream(file)).count() > 1 {
            "standard input can be read only once"
        } else if self.json && !self.dry_run && !self.yes {
            "--json requires --dry-run or --yes"
        } else if self.report.as_deref().is_some_and(is_standard_stream) {
            "--report requires a file: standard output has the summary"
        } else if report.is_some() && inputs.any(|file| fs::canonicalize(file).ok() == report) {
            "--report would overwrite a file of the import: choose another name"
        } else {
            return Ok(());
        };
        Err(BadInput(problem.to_owned()))
    }

    pub(super) fn read(&self) -> Result<NewImport, BadInput> {
        let mut new = NewImport::default();
        new.files = self.files.iter().map(|file| read_file(file)).collect::<Result<_, _>>()?;
        new.hash_config = self.hash_config.as_deref().map(read_secret).transpose()?;
        new.pepper = self.pepper_file.as_deref().map(read_secret).transpose()?;
        new.format.clone_from(&self.format);
        new.source.clone_from(&self.source);
        new.columns.clone_from(&self.column);
        new.match_email = self.matching.is_some();
        new.update = self.update;
        new.prune = self.prune;
        new.only.clone_from(&self.only);
        new.only_connection.clone_from(&self.only_connection);
        new.plain_passwords = self.plain_passwords;
        new.trust_emails = self.trust_emails;
        new.lazy = self.lazy;
        new.invite = self.invite;
        Ok(new)
    }
}

/// A heading may contain `=`; a field does not.
fn column(text: &str) -> Result<(String, String), &'static str> {
    let pair = text.rsplit_once('=').map(|(heading, field)| (heading.trim(), field.trim()));
    let pair =
        pair.filter(|(heading, field)| !heading.is_empty() && !field.is_empty() && !text.contains('\n'));
    pair.map(|(heading, field)| (heading.to_owned(), field.to_owned()))
        .ok_or("write it like \"Teams=groups\"")
}

fn read_file(path: &Path) -> Result<ImportFile, BadInput> {
    if is_standard_stream(path) {
        return read_stdin();
    }
    if path.is_dir() {
        return Err(BadInput(format!(
            "{} is a directory: name its files, as in {}",
            path.display(),
            path.join("*").display()
        )));
    }
    let content = fs::read(path).map_err(|error| BadInput::unreadable(path, &error))?;
    Ok(ImportFile::new(path.file_name().unwrap_or_default().to_string_lossy(), content))
}

fn read_stdin() -> Result<ImportFile, BadInput> {
    if io::stdin().is_terminal() {
        return Err(BadInput("- reads standard input: pipe a file into the command".to_owned()));
    }
    let mut content = Vec::new();
    io::stdin().read_to_end(&mut content).map_err(|error| BadInput::unreadable(Path::new("-"), &error))?;
    Ok(ImportFile::new("stdin", content))
}

/// Editors add a line break, which is no part of the secret.
fn read_secret(path: &Path) -> Result<Secret<String>, BadInput> {
    let content = text::read(path).map_err(|error| BadInput::unreadable(path, &error))?;
    match content.trim_end_matches('\n') {
        "" => Err(BadInput(format!("{} is empty", path.display()))),
        secret => Ok(Secret::new(secret.to_owned())),
    }
}
