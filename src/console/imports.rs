//! `/console/{account}/imports`: imports with their dry runs and reports, the export, and the password source.
//!
//! # Why the files are sent for each step
//! A node keeps no files after a preview or a dry run, because they hold password hashes. The script keeps them in the browser,
//! and sends them again. Without it, each form comes with the options so far, and the user chooses the files again.

mod choices;
mod columns;
mod export;
mod password_source;
mod result;
mod upload;
mod wording;

use conclave_import::Format;

use super::page::{Page, page};
use crate::api::Route;
use crate::api::body::UploadMode;
use crate::api::native::imports::ImportView;
use crate::domain::authority::permission;
use crate::http::problem::Problem;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/imports", permission::WRITE_IMPORTS => upload::show_form),
        page!(POST "/console/{account}/imports", permission::WRITE_IMPORTS => upload::start)
            .upload(UploadMode::Stream),
        page!(GET "/console/{account}/imports/{import}", permission::WRITE_IMPORTS => result::show),
        page!(GET "/console/{account}/imports/{import}/report.csv", permission::WRITE_IMPORTS => result::download),
        page!(POST "/console/{account}/imports/{import}/stop", permission::WRITE_IMPORTS => result::stop),
        page!(GET "/console/{account}/export", permission::READ_USERS => export::show_form),
        page!(POST "/console/{account}/export", permission::READ_USERS => export::download),
        page!(GET "/console/{account}/password-source", permission::EVERYTHING => password_source::show_form),
        page!(POST "/console/{account}/password-source", permission::EVERYTHING => password_source::save),
        page!(GET "/console/{account}/password-source/delete", permission::EVERYTHING => password_source::ask_to_delete),
        page!(POST "/console/{account}/password-source/delete", permission::EVERYTHING => password_source::delete),
    ]
}

/// The title of all three tabs.
const TITLE: &str = "Import and export";

/// The path and label of each tab that the user may open, and whether it is `current`.
type Tabs = Vec<(&'static str, &'static str, bool)>;

fn tabs(page: &Page<'_>, current: &str) -> Result<Tabs, Problem> {
    let mut tabs = Vec::new();
    for (path, label, needed) in [
        ("imports", "Import", permission::WRITE_IMPORTS),
        ("export", "Export", permission::READ_USERS),
        ("password-source", "Password source", permission::EVERYTHING),
    ] {
        if page.holds(needed)? {
            tabs.push((path, label, path == current));
        }
    }
    Ok(tabs)
}

/// An import as lists and headings name it.
struct Heading {
    title: String,
    files: String,
    /// The class and the text of the status.
    tone: &'static str,
    status: &'static str,
}

impl Heading {
    fn new(import: &ImportView) -> Self {
        let (tone, status) = match (import.state, import.dry_run) {
            ("running", true) => ("info", "Checking"),
            ("running", false) => ("info", "Importing"),
            ("finished", true) => ("off", "Dry run"),
            ("finished", false) => ("", "Imported"),
            ("stopped", _) => ("warn", "Stopped"),
            _ => ("bad", "Failed"),
        };
        let files = match import.files.as_slice() {
            [first, _, _, _, ..] => format!("{first} and {} more files", import.files.len() - 1),
            few => few.join(", "),
        };
        let source = Format::parse(&import.format).map_or("a file", source_name);
        Self { title: format!("Import from {source}"), files, tone, status }
    }
}

const fn source_name(format: Format) -> &'static str {
    match format {
        Format::Conclave => "Conclave",
        Format::Keycloak => "Keycloak",
        Format::Auth0 => "Auth0",
        Format::Firebase => "Firebase",
        Format::Cognito => "Cognito",
        Format::Okta => "Okta",
        Format::Supabase => "Supabase",
        Format::Django => "Django",
        Format::Laravel => "Laravel",
        Format::Devise => "Devise",
        Format::Ldif => "LDIF",
        Format::Htpasswd => "htpasswd",
        Format::Shadow => "passwd and shadow",
        Format::Csv => "CSV",
        Format::Xlsx => "Excel",
    }
}
