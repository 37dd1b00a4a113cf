//! `/console/{account}/service-accounts`: service accounts, with their API keys and roles.

mod form;

use std::cmp::Reverse;

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::frame::{Frame, Section, Undo};
use super::listed::{ListQuery, Listed, MAX_ROWS};
use super::members::{Adding, FieldInput, find_role, page_of, quoted, some_roles};
use super::page::{Page, page};
use super::time::Moment;
use super::undo::Reversible;
use crate::api::call::{Call, bad_id};
use crate::api::{Answer, Api, Route};
use crate::app::Permit;
use crate::app::permit::ReadServices;
use crate::domain::authority::permission;
use crate::domain::service::{self, ApiKey, ServiceAccount};
use crate::domain::{
    Action, ApiKeyId, Principal, Resource, RoleName, ServiceId, Stored, Timestamp, membership, session,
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
#[template(path = "services.html", config = "src/api/console/pages/askama.toml")]
struct Services {
    frame: Frame,
    list: Listed<ServiceRow>,
    /// Whether there are more service accounts than the page reads.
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
#[template(path = "service.html", config = "src/api/console/pages/askama.toml")]
struct ServicePage {
    frame: Frame,
    /// The address of this page.
    here: String,
    id: ServiceId,
    is_active: bool,
    created: Moment,
    /// The number of sessions, and the last time at which one was used.
    sessions: usize,
    used: Option<Moment>,
    keys: Vec<KeyRow>,
    roles: Option<Roles>,
    /// Whether the user may disable or delete the service account, and revoke keys.
    may_write: bool,
    /// Whether the user may enable the service account or add a key: this requires all permissions that the service account has.
    may_wake: bool,
    /// The possible lifetimes of a new key in days, the longest first.
    days: Vec<u64>,
}

struct KeyRow {
    id: ApiKeyId,
    label: String,
    created: Moment,
    ends: Moment,
    state: &'static str,
    is_good: bool,
}

struct Roles {
    list: Vec<RoleName>,
    adding: Option<Adding>,
}

#[derive(Deserialize)]
struct OneRole {
    #[serde(default)]
    role: String,
}

impl KeyRow {
    fn new(key: ApiKey, now: Timestamp) -> Self {
        let is_good = key.is_good(now);
        let (state, ends) = match key.revoked_at {
            Some(at) => ("Revoked", at),
            None if is_good => ("Good", key.expires_at),
            None => ("Expired", key.expires_at),
        };
        Self {
            id: key.id,
            label: key.label.map(String::from).unwrap_or_default(),
            created: Moment::new(key.created_at, now),
            ends: Moment::new(ends, now),
            state,
            is_good,
        }
    }
}

impl Roles {
    /// `None` if the user may not see the roles.
    fn new(page: &Page<'_>, of: &ServiceAccount, input: Option<FieldInput>) -> Result<Option<Self>, Problem> {
        if !page.holds(permission::READ_USERS)? {
            return Ok(None);
        }
        let (view, account) = (page.view, page.account);
        let adding = if page.holds(permission::ASSIGN_ROLES)? {
            Some(Adding {
                to: format!("{}/add-role", page_of(of, account)),
                field: "role",
                label: "Role",
                input: input.unwrap_or_default(),
                known: some_roles(page, view)?,
            })
        } else {
            None
        };
        Ok(Some(Self { list: membership::roles_of(view, account, &Principal::Service(of.id))?, adding }))
    }
}

/// The service account in the path.
fn existing(permit: &Permit<ReadServices>, call: &Call) -> Result<ServiceAccount, Problem> {
    let id = call.parameter("service").parse().map_err(|_| bad_id())?;
    let missing = || Problem::not_found("There is no such service account any more, or there never was.");
    Ok(service::find(permit.rows(), permit.account(), id)?.ok_or_else(missing)?.value)
}

async fn list(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadServices>()?;
    let (rows, account, now) = (permit.rows(), permit.account(), page.now());
    let found = service::list(rows, account, None, MAX_ROWS + 1)?;
    let is_cut = found.len() > MAX_ROWS;
    let list = Listed::sorted(&page.call.path(), &page.call.query::<ListQuery>()?, found, |row| {
        row.value.name.as_str()
    });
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
    show_service(page, None)
}

/// The page, with the rejected value for a role.
fn show_service(page: &Page<'_>, invalid: Option<FieldInput>) -> Answer {
    let permit = page.current_permit::<ReadServices>()?;
    let service = existing(&permit, page.call)?;
    let (rows, account, now) = (permit.rows(), permit.account(), page.now());
    let status = if invalid.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let mut keys = service::list_keys(rows, account, service.id)?;
    keys.sort_by_key(|row| (!row.value.is_good(now), Reverse(row.value.created_at)));
    let sessions = session::list(rows, account, &Principal::Service(service.id), now)?;
    let used = sessions.iter().map(|session| session.used_at).max();
    let wake = Action::SetServiceStatus { service: service.id, active: true };
    let template = ServicePage {
        frame: Frame::new(page, Section::Services, service.name.to_string())?,
        here: page_of(&service, account),
        id: service.id,
        is_active: service.is_active,
        created: Moment::new(service.created_at, now),
        sessions: sessions.len(),
        used: used.map(|at| Moment::new(at, now)),
        keys: keys.into_iter().map(|row| KeyRow::new(row.value, now)).collect(),
        roles: Roles::new(page, &service, invalid)?,
        may_write: page.holds(permission::WRITE_SERVICES)?,
        may_wake: page.may(rows, &wake)?,
        days: days(page.api),
    };
    page.render(status, &template)
}

/// The possible lifetimes of a new key, in days: the maximum of the nodes, and shorter ones.
fn days(api: &Api) -> Vec<u64> {
    let longest = (api.app.settings().api_key.seconds() / 86_400).max(1);
    let shorter = [365, 90, 30, 7, 1].into_iter().filter(|days| *days < longest);
    [longest].into_iter().chain(shorter).collect()
}

async fn set_active(page: &Page<'_>, active: bool) -> Answer {
    let service = existing(&page.current_permit()?, page.call)?;
    let (path, name) = (page_of(&service, page.account), quoted(service.name.as_str()));
    let (message, verb) = if active {
        (format!("{name} may sign in again."), "disable")
    } else {
        (format!("{name} is disabled: its sessions have ended, and its keys open none."), "enable")
    };
    let set = |active| Action::SetServiceStatus { service: service.id, active };
    let (action, opposite) = (set(active), set(!active));
    let undo = Undo { action: format!("{path}/{verb}"), fields: Vec::new() };
    let resource = Some(Resource::ServiceAccount(service.id));
    Reversible { action, message, opposite, undo, resource }.execute(page, &path).await
}

async fn change_role(page: &Page<'_>, is_added: bool) -> Answer {
    let permit = page.current_permit::<ReadServices>()?;
    let service = existing(&permit, page.call)?;
    let OneRole { role } = page.form()?;
    let role = match find_role(permit.rows(), permit.account(), &role)? {
        Ok(found) => found.value.name,
        Err(input) => return show_service(page, Some(input)),
    };
    let (path, name) = (page_of(&service, page.account), quoted(service.name.as_str()));
    let principal = Principal::Service(service.id);
    let give = Action::AssignRole { principal, role: role.clone() };
    let take = Action::UnassignRole { principal, role: role.clone() };
    let (action, opposite, message, verb) = if is_added {
        (give, take, format!("{name} has the role {role} now."), "remove-role")
    } else {
        (take, give, format!("{name} no longer has the role {role}."), "add-role")
    };
    let undo = Undo { action: format!("{path}/{verb}"), fields: vec![("role".to_owned(), role.to_string())] };
    let resource = Some(Resource::shown_with_roles(page.view, principal)?);
    Reversible { action, message, opposite, undo, resource }.execute(page, &path).await
}
