//! `/console/{account}/service-accounts`: service accounts, with their API keys and roles.

pub(super) mod form;

use std::cmp::Reverse;

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::credential_authors::ServiceAuthors;
use super::frame::{Frame, Section, Undo};
use super::groups::groups_of;
use super::listed::{ListQuery, Listed, MAX_ROWS, find_matches};
use super::members::{FieldInput, find_role, page_of, quoted};
use super::page::{Page, page};
use super::picker;
use super::preview::Question;
use super::roles::held::HeldRoles;
use super::time::Moment;
use super::undo::Reversible;
use crate::api::call::{Call, bad_id};
use crate::api::openid::redirect;
use crate::api::{Answer, Route};
use crate::app::Permit;
use crate::app::permit::ReadServices;
use crate::domain::authority::permission;
use crate::domain::service::{self, ApiKey, ServiceAccount};
use crate::domain::{
    Action, ApiKeyId, GroupId, Lifetime, Principal, Resource, ServiceId, SessionId, Stored, Timestamp,
    directory,
};
use crate::http::problem::Problem;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/service-accounts", permission::READ_SERVICES => list),
        page!(GET "/console/{account}/service-accounts/{service}", permission::READ_SERVICES => service_page),
        page!(POST "/console/{account}/service-accounts/{service}/disable", permission::READ_SERVICES => set_active, false),
        page!(POST "/console/{account}/service-accounts/{service}/enable", permission::READ_SERVICES => set_active, true),
        page!(POST "/console/{account}/service-accounts/{service}/add-role", permission::ASSIGN_ROLES => change_role, true),
        page!(POST "/console/{account}/service-accounts/{service}/remove-role", permission::ASSIGN_ROLES => change_role, false),
        page!(POST "/console/{account}/service-accounts/{service}/end-sessions", permission::READ_SERVICES => end_sessions),
        page!(GET "/console/{account}/new-service-account", permission::WRITE_SERVICES => form::new_form),
        page!(POST "/console/{account}/new-service-account", permission::WRITE_SERVICES => form::create),
        page!(POST "/console/{account}/service-accounts/{service}/add-key", permission::WRITE_SERVICES => form::add_key),
        page!(GET "/console/{account}/service-accounts/{service}/keys/{key}/revoke", permission::WRITE_SERVICES => form::ask_to_revoke),
        page!(POST "/console/{account}/service-accounts/{service}/keys/{key}/revoke", permission::READ_SERVICES => form::revoke),
        page!(GET "/console/{account}/service-accounts/{service}/delete", permission::WRITE_SERVICES => form::ask_to_delete),
        page!(POST "/console/{account}/service-accounts/{service}/delete", by_apply => form::delete),
    ]
}

#[derive(Template)]
#[template(path = "services.html", config = "pages/askama.toml")]
struct Services {
    frame: Frame,
    list: Listed<ServiceRow>,
    /// Whether more service accounts match than the page sorts.
    is_cut: bool,
    may_write: bool,
}

struct ServiceRow {
    id: ServiceId,
    name: String,
    is_active: bool,
    /// Such as "2 keys".
    keys: String,
    created: Moment,
}

#[derive(Template)]
#[template(path = "service.html", config = "pages/askama.toml")]
struct ServicePage {
    frame: Frame,
    /// The URL of this page.
    path: String,
    id: ServiceId,
    is_active: bool,
    created: Moment,
    /// The last time at which a session was used.
    used: Option<Moment>,
    sessions: Sessions,
    /// `None` if the user may not see them; the same for `roles`.
    groups: Option<Vec<(GroupId, String)>>,
    keys: Vec<KeyRow>,
    authors: Option<ServiceAuthors>,
    roles: Option<HeldRoles>,
    /// Whether the user may disable or delete the service account, and revoke keys.
    may_write: bool,
    /// Whether the user may enable the service account or add a key: this requires all permissions that the service account has.
    may_wake: bool,
    /// The possible lifetimes of a new key in days, the longest first.
    days: Vec<u64>,
}

pub(super) struct KeyRow {
    pub(super) id: ApiKeyId,
    pub(super) label: String,
    pub(super) created: Moment,
    pub(super) ends: Moment,
    pub(super) state: &'static str,
    pub(super) is_good: bool,
}

struct Sessions {
    count: usize,
    /// The sessions that were used last, each with its start and its last use. Empty if the user may not see sessions.
    newest: Vec<(SessionId, Moment, Moment)>,
    may_end: bool,
}

#[derive(Deserialize)]
struct OneSession {
    session: Option<String>,
}

#[derive(Deserialize)]
struct OneRole {
    #[serde(default)]
    role: String,
}

/// The maximum number of sessions on the page.
const MAX_SESSIONS: usize = 10;

impl KeyRow {
    /// The keys of a service account: the valid ones first, then the newest.
    pub(super) fn all(page: &Page<'_>, service: ServiceId) -> Result<Vec<Self>, Problem> {
        let (mut keys, now) = (service::list_keys(page.view, page.account, service)?, page.now());
        keys.sort_by_key(|row| (!row.value.is_good(now), Reverse(row.value.created_at)));
        Ok(keys.into_iter().map(|row| Self::new(row.value, now)).collect())
    }

    fn new(key: ApiKey, now: Timestamp) -> Self {
        let is_good = key.is_good(now);
        let (state, ends) = match key.revoked_at {
            Some(at) => ("Revoked", at),
            None if is_good => ("Active", key.expires_at),
            None => ("Expired", key.expires_at),
        };
        Self {
            id: key.id,
            label: key.label.map_or_default(String::from),
            created: Moment::new(key.created_at, now),
            ends: Moment::new(ends, now),
            state,
            is_good,
        }
    }
}

/// The service account in the path.
fn existing(permit: &Permit<ReadServices>, call: &Call) -> Result<ServiceAccount, Problem> {
    let id = call.parameter("service").parse().map_err(|_| bad_id())?;
    let missing = || Problem::not_found("This service account does not exist, or was deleted.");
    Ok(service::find(permit.rows(), permit.account(), id)?.ok_or_else(missing)?.value)
}

async fn list(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadServices>()?;
    let (rows, account, now) = (permit.rows(), permit.account(), page.now());
    let query: ListQuery = page.call.query()?;
    let search = query.search();

    let found = find_matches::<Stored<ServiceAccount>>(
        MAX_ROWS + 1,
        |last, size| service::list(rows, account, last.map(|row| row.value.id), size),
        |row| Ok(search.matches(row.value.name.as_str())),
    )?;
    let is_cut = found.len() > MAX_ROWS;
    let list = Listed::sorted(&page.call.path(), &query, found, |row| row.value.name.as_str());
    let list = list.show(|Stored { value: service, .. }| {
        let keys = service::list_keys(rows, account, service.id)?;
        let keys = keys.iter().filter(|key| key.value.is_good(now)).count();
        Ok(ServiceRow {
            id: service.id,
            name: service.name.to_string(),
            is_active: service.is_active,
            keys: if keys == 1 { "1 key".to_owned() } else { format!("{keys} keys") },
            created: Moment::new(service.created_at, now),
        })
    });
    let template = Services {
        frame: Frame::new(page, Section::Services, "Service accounts")?,
        list: list?,
        is_cut,
        may_write: page.holds(permission::WRITE_SERVICES)?,
    };
    page.show(&template)
}

async fn service_page(page: &Page<'_>) -> Answer {
    let id = existing(&page.current_permit()?, page.call)?.id;
    if directory::exists(page.view, page.account, id) && page.holds(permission::READ_SETTINGS)? {
        return redirect(&super::directories::page_of(page, id));
    }
    show_service(page, None).await
}

/// The page, with the rejected value for a role.
async fn show_service(page: &Page<'_>, invalid: Option<FieldInput>) -> Answer {
    let permit = page.current_permit::<ReadServices>()?;
    let service = existing(&permit, page.call)?;
    let (rows, account, now) = (permit.rows(), permit.account(), page.now());
    let status = if invalid.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let (principal, path) = (Principal::Service(service.id), page_of(&service, account));
    let mut sessions = page.app.list_sessions(rows, account, principal).await?;
    sessions.sort_by_key(|session| Reverse(session.used_at));
    let used = sessions.first().map(|session| session.used_at);
    let shown = sessions.iter().take(if page.holds(permission::READ_SESSIONS)? { MAX_SESSIONS } else { 0 });
    let newest =
        shown.map(|one| (one.id, Moment::new(one.opened_at, now), Moment::new(one.used_at, now))).collect();
    let may_end = page.may(rows, &Action::EndSessions { principal, except: None })?;
    let roles = page
        .holds(permission::READ_USERS)?
        .then(|| HeldRoles::new(page, principal, &path, invalid.unwrap_or_default()));
    let wake = Action::SetServiceStatus { service: service.id, active: true };
    let template = ServicePage {
        frame: Frame::new(page, Section::Services, service.name.to_string())?,
        path,
        id: service.id,
        is_active: service.is_active,
        created: Moment::new(service.created_at, now),
        sessions: Sessions { count: sessions.len(), newest, may_end },
        groups: page.holds(permission::READ_GROUPS)?.then(|| groups_of(page, &principal)).transpose()?,
        used: used.map(|at| Moment::new(at, now)),
        keys: KeyRow::all(page, service.id)?,
        authors: ServiceAuthors::new(page, service.id)?,
        roles: roles.transpose()?,
        may_write: page.holds(permission::WRITE_SERVICES)?,
        may_wake: page.may(rows, &wake)?,
        days: days(page.app.settings().api_key),
    };
    page.render(status, &template)
}

/// The possible lifetimes of a new key, in days: the maximum of the nodes, and shorter ones.
pub(super) fn days(longest: Lifetime) -> Vec<u64> {
    let longest = (longest.seconds() / 86_400).max(1);
    let shorter = [365, 90, 30, 7, 1].into_iter().filter(|days| *days < longest);
    [longest].into_iter().chain(shorter).collect()
}

async fn set_active(page: &Page<'_>, active: bool) -> Answer {
    let service = existing(&page.current_permit()?, page.call)?;
    let (path, name) = (page_of(&service, page.account), quoted(service.name.as_str()));
    let (message, verb) = if active {
        (format!("{name} was enabled and can sign in again."), "disable")
    } else {
        (format!("{name} was disabled. Its sessions have ended, and its API keys are rejected."), "enable")
    };
    let set = |active| Action::SetServiceStatus { service: service.id, active };
    let (action, opposite) = (set(active), set(!active));
    let undo = Undo { action: format!("{path}/{verb}"), fields: Vec::new() };
    let resource = Some(Resource::ServiceAccount(service.id));
    Reversible { action, message, opposite, undo, resource }.execute(page, &path).await
}

/// Revokes one session, or all if the form names none.
async fn end_sessions(page: &Page<'_>) -> Answer {
    let service = existing(&page.current_permit()?, page.call)?;
    let (action, message) = match page.form::<OneSession>()?.session {
        Some(id) => {
            (Action::EndSession { session: id.parse().map_err(|_| bad_id())? }, "The session was revoked.")
        }
        None => (
            Action::EndSessions { principal: Principal::Service(service.id), except: None },
            "All sessions were revoked. The API keys still work.",
        ),
    };
    page.execute(action).await?;
    page.done(&page_of(&service, page.account), message, None)
}

async fn change_role(page: &Page<'_>, is_added: bool) -> Answer {
    let permit = page.current_permit::<ReadServices>()?;
    let service = existing(&permit, page.call)?;
    let OneRole { role } = picker::read_form(page)?;
    let role = match find_role(page, permit.rows(), &role)? {
        Ok(found) => found.value.name,
        Err(input) => return show_service(page, Some(input)).await,
    };
    let (path, name) = (page_of(&service, page.account), quoted(service.name.as_str()));
    let principal = Principal::Service(service.id);
    let give = Action::AssignRole { principal, role: role.clone() };
    let take = Action::UnassignRole { principal, role: role.clone() };
    let (action, opposite, message, verb) = if is_added {
        (give, take, format!("The role {role} was assigned to {name}."), "remove-role")
    } else {
        (take, give, format!("The role {role} was removed from {name}."), "add-role")
    };
    let undo = Undo { action: format!("{path}/{verb}"), fields: vec![("role".to_owned(), role.to_string())] };
    let resource = Some(Resource::shown_with_roles(page.view, principal)?);
    let question = Question::about_role(Section::Services, path, (&role, &name), is_added);
    Reversible { action, message, opposite, undo, resource }.confirm_and_execute(page, question).await
}
