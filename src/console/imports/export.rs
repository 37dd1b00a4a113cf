//! The form that downloads the users, groups and roles of the account.

use askama::Template;
use conclave_import::export::ExportFormat;
use serde::Deserialize;

use super::{TITLE, Tabs, tabs};
use crate::api::Answer;
use crate::api::native::export::{self, ExportError, ExportQuery};
use crate::domain::condition;
use crate::frame::{Frame, Section};
use crate::page::Page;

#[derive(Template)]
#[template(path = "export.html", config = "pages/askama.toml")]
struct ExportForm {
    frame: Frame,
    tabs: Tabs,
    /// The value, label and description of each format.
    formats: Vec<(&'static str, &'static str, &'static str)>,
    may_export_hashes: bool,
    has_conditions: bool,
}

#[derive(Deserialize)]
struct ExportInput {
    format: Option<String>,
    /// Not `passwords`: a step-up would ask for that field again.
    hashes: Option<String>,
    changes: Option<String>,
    ldap_domain: Option<String>,
    realm: Option<String>,
}

pub(super) async fn show_form(page: &Page<'_>) -> Answer {
    page.show(&ExportForm {
        frame: Frame::new(page, Section::Imports, TITLE)?,
        tabs: tabs(page, "export")?,
        formats: ExportFormat::ALL.into_iter().map(described).collect(),
        has_conditions: condition::has_enforced(page.view, page.account),
        may_export_hashes: page.app.may_export_passwords(page.view, page.caller)?,
    })
}

/// A form and not a link, so that no other site can start the download.
pub(super) async fn download(page: &Page<'_>) -> Answer {
    let ExportInput { format, hashes, changes, ldap_domain, realm } = page.form()?;
    // The form also sends the field while it is hidden.
    let realm = realm.filter(|name| !name.is_empty() && format.as_deref() == Some("keycloak"));
    let query = ExportQuery {
        format,
        passwords: Some(hashes.is_some()),
        changes_since_import: Some(changes.is_some()),
        ldap_domain,
        realm,
    };
    export::download(page.api, page.call, page.caller, page.view, &query).await.map_err(|error| match error {
        ExportError::Failed(failure) => page.problem(failure),
        ExportError::Invalid(problem) => problem,
    })
}

const fn described(format: ExportFormat) -> (&'static str, &'static str, &'static str) {
    let (label, text) = match format {
        ExportFormat::Conclave => {
            ("Conclave", "JSON Lines with permissions and applications, for another account or cluster")
        }
        ExportFormat::Keycloak => (
            "Keycloak",
            "A realm file with users, groups, roles and clients. End dates are not enforced there",
        ),
        ExportFormat::Auth0 => {
            ("Auth0", "A tar archive of files for the bulk user import. End dates are not enforced there")
        }
        ExportFormat::Csv => ("CSV", "One row for each user, for spreadsheets"),
        ExportFormat::Ldif => (
            "LDIF",
            "Users and groups, for OpenLDAP and other directory servers. End dates are not enforced there",
        ),
    };
    (format.name(), label, text)
}
