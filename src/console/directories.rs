//! `/console/{account}/directories`: SCIM directories, with their keys and their last request.

mod form;
mod keys;
pub(super) mod managed;

use askama::Template;

use super::frame::{Frame, Section};
use super::page::{Page, page};
use super::roles::{COUNTED, counted};
use super::services::{KeyRow, days};
use super::time::Moment;
use crate::api::call::bad_id;
use crate::api::{Answer, Route};
use crate::app::Permit;
use crate::app::directories::provider_id;
use crate::app::permit::ReadSettings;
use crate::domain::authority::permission;
use crate::domain::directory::{self, Directory, activity, groups, users};
use crate::domain::{ServiceId, Stored, service};
use crate::http::problem::Problem;
pub(super) use keys::{Expiry, WARN_BEFORE};

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/directories", permission::READ_SETTINGS => list),
        page!(GET "/console/{account}/directories/{directory}", permission::READ_SETTINGS => directory_page),
        page!(GET "/console/{account}/new-directory", permission::EVERYTHING => form::new_form),
        page!(POST "/console/{account}/new-directory", permission::EVERYTHING => form::create),
        page!(GET "/console/{account}/directories/{directory}/edit", permission::EVERYTHING => form::edit_form),
        page!(POST "/console/{account}/directories/{directory}/edit", permission::EVERYTHING => form::update),
        page!(GET "/console/{account}/directories/{directory}/delete", permission::EVERYTHING => form::ask_to_delete),
        page!(POST "/console/{account}/directories/{directory}/delete", permission::EVERYTHING => form::delete),
        page!(POST "/console/{account}/directories/{directory}/add-key", permission::EVERYTHING => keys::add),
        page!(GET "/console/{account}/directories/{directory}/keys/{key}/revoke", permission::EVERYTHING => keys::ask_to_revoke),
        page!(POST "/console/{account}/directories/{directory}/keys/{key}/revoke", permission::EVERYTHING => keys::revoke),
        page!(GET "/console/{account}/users/{user}/managed-by", permission::EVERYTHING => managed::show_form),
        page!(POST "/console/{account}/users/{user}/managed-by", permission::EVERYTHING => managed::save),
        page!(GET "/console/{account}/groups/{group}/managed-by", permission::EVERYTHING => managed::show_form),
        page!(POST "/console/{account}/groups/{group}/managed-by", permission::EVERYTHING => managed::save),
    ]
}

#[derive(Template)]
#[template(path = "directories.html", config = "pages/askama.toml")]
struct Directories {
    frame: Frame,
    list: Vec<Summary>,
    may_write: bool,
}

#[derive(Template)]
#[template(path = "directory.html", config = "pages/askama.toml")]
struct DirectoryPage {
    frame: Frame,
    /// The URL of this page.
    path: String,
    summary: Summary,
    url: String,
    domains: String,
    passwords: bool,
    provider: Option<String>,
    created: Moment,
    keys: Vec<KeyRow>,
    /// The possible lifetimes of a new key in days, the longest first.
    days: Vec<u64>,
    may_write: bool,
}

/// Whether provisioning works.
struct Summary {
    id: ServiceId,
    name: String,
    is_enabled: bool,
    /// The class and the text of the status.
    tone: &'static str,
    status: &'static str,
    expiry: Option<Expiry>,
    users: String,
    groups: String,
    last_request: Option<Moment>,
    last_error: Option<(Moment, String)>,
}

impl Summary {
    fn new(page: &Page<'_>, directory: &Directory) -> Result<Self, Problem> {
        let (rows, account, id, now) = (page.view, page.account, directory.id, page.now());
        let is_enabled = service::find(rows, account, id)?.is_some_and(|row| row.value.is_active);
        let (activity, expiry) = (activity::of(rows, account, id)?, Expiry::of(rows, account, id, now)?);
        let (tone, status) = match (&expiry, &activity) {
            _ if !is_enabled => ("off", "Disabled"),
            (Some(Expiry { day: None }), _) => ("bad", "No valid key"),
            (Some(_), _) => ("warn", "Key expires soon"),
            (None, None) => ("off", "No requests yet"),
            (None, Some(_)) => ("", "Active"),
        };
        Ok(Self {
            id,
            name: directory.name.to_string(),
            is_enabled,
            tone,
            status,
            expiry,
            users: counted(users::count(rows, account, id, COUNTED + 1)),
            groups: counted(groups::count(rows, account, id, COUNTED + 1)),
            last_request: activity.as_ref().map(|activity| Moment::new(activity.last_request, now)),
            last_error: activity
                .and_then(|row| row.last_error)
                .map(|(at, text)| (Moment::new(at, now), text)),
        })
    }
}

pub(super) fn page_of(page: &Page<'_>, id: ServiceId) -> String {
    format!("/console/{}/directories/{id}", page.account)
}

/// The directory in the path.
fn existing(page: &Page<'_>, permit: &Permit<ReadSettings>) -> Result<Stored<Directory>, Problem> {
    let id = page.call.parameter("directory").parse().map_err(|_| bad_id())?;
    let missing = || Problem::not_found("This SCIM client does not exist, or was deleted.");
    let found = directory::find(permit.rows(), permit.account(), id)?;
    found.filter(|row| row.value.ldap_provider().is_none()).ok_or_else(missing)
}

async fn list(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadSettings>()?;
    let mut all = directory::list(permit.rows(), permit.account())?;
    all.sort_by_cached_key(|row| row.value.name.folded());
    page.show(&Directories {
        frame: Frame::new(page, Section::Directories, "SCIM clients")?,
        list: all.iter().map(|row| Summary::new(page, &row.value)).collect::<Result<_, _>>()?,
        may_write: page.holds(permission::EVERYTHING)?,
    })
}

async fn directory_page(page: &Page<'_>) -> Answer {
    let directory = existing(page, &page.permit()?)?.value;
    let (rows, account, now) = (page.view, page.account, page.now());
    page.show(&DirectoryPage {
        frame: Frame::new(page, Section::Directories, directory.name.to_string())?,
        path: page_of(page, directory.id),
        summary: Summary::new(page, &directory)?,
        url: page.app.directory_url(rows)?,
        domains: listed_domains(&directory),
        passwords: directory.passwords,
        provider: provider_id(rows, account, &directory)?,
        created: Moment::new(directory.created_at, now),
        keys: KeyRow::all(page, directory.id)?,
        days: days(page.app.settings().directory_key),
        may_write: page.holds(permission::EVERYTHING)?,
    })
}

fn listed_domains(directory: &Directory) -> String {
    directory.trusted_domains.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}
