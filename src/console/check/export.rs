//! Exports who has a permission as a table for spreadsheets: a line for each user or service account of each binding that grants it.

use std::io;

use bytes::Bytes;
use serde::Deserialize;
use tokio::sync::mpsc;
use warp::http::header::{CONTENT_DISPOSITION, HeaderValue};

use super::conditions::read_values;
use super::input::{read, read_resource};
use crate::api::Answer;
use crate::api::checked::Checked;
use crate::app::download::TextParts;
use crate::app::permit::Check;
use crate::app::{App, Caller, Permit};
use crate::csv;
use crate::domain::authority::permission;
use crate::domain::binding::{self, BindingKey, Filter, Grantee, Target};
use crate::domain::condition;
use crate::domain::decision::{self, Facts, Inputs, Reach};
use crate::domain::group::{self, nested};
use crate::domain::{GroupId, Permission, Principal, Rejection, Timestamp, role, service, user};
use crate::http::problem::Problem;
use crate::http::stream;
use crate::members::{FieldInput, called, email_or_login};
use crate::page::Page;

#[derive(Deserialize)]
struct Question {
    permission: String,
    resource: Option<String>,
    values: Option<String>,
}

/// Writes lines, with the names that the signed-in user may read.
struct Table {
    permit: Permit<Check>,
    now: Timestamp,
    permission: Permission,
    on: Option<Target>,
    inputs: Inputs,
    names_users: bool,
    names_services: bool,
    names_groups: bool,
}

const COLUMNS: [&str; 7] = ["type", "id", "name", "login", "role", "on", "through"];
/// The number of bindings, or of a group's members, that are read at once.
const PAGE: usize = 500;

pub(super) async fn export(page: &Page<'_>) -> Answer {
    let Question { permission: text, resource, values } = page.call.query()?;
    let invalid = |input: FieldInput| Problem::bad_request("invalid_value", input.sentence());
    let on = resource.as_deref().map(|text| read_resource(page, text)).transpose().map_err(invalid)?;
    let requested = read(&text, on.as_ref(), &[]).map_err(invalid)?;

    let inputs = read_values(page, values.as_deref().unwrap_or_default()).map_err(invalid)?;

    let reading = page.begin_long_read()?;
    let table = Table {
        permit: page.permit()?,
        now: page.now(),
        permission: requested.clone(),
        on: on.clone(),
        inputs,
        names_users: page.holds(permission::READ_USERS)?,
        names_services: page.holds(permission::READ_SERVICES)?,
        names_groups: page.holds(permission::READ_GROUPS)?,
    };
    page.audit_check(Checked::holders(&requested, on.as_ref()), true);

    let (caller, used) = (page.caller.clone(), table.list_used_permissions());
    let write = move |to: mpsc::Sender<Bytes>| table.write(to);
    let receiver =
        page.app.start_download(page.account, reading, write, move |app| authorize(app, &caller, &used));

    let mut response = stream::reply("text/csv; charset=utf-8", receiver);
    let name = HeaderValue::from_static("attachment; filename=\"permission.csv\"");
    response.headers_mut().insert(CONTENT_DISPOSITION, name);
    Ok(response)
}

/// The download ends with the session, or with one of the permissions that it relies on.
fn authorize(app: &App, caller: &Caller, permissions: &[&str]) -> Result<(), Rejection> {
    let newest = app.cluster.view();
    if caller.is_revoked(&newest, app.now(&newest)) {
        return Err(Rejection::Unauthenticated);
    }

    for permission in permissions {
        if !caller.holds(&newest, permission)? {
            return Err(Rejection::Forbidden((*permission).to_owned()));
        }
    }
    Ok(())
}

impl Table {
    fn list_used_permissions(&self) -> Vec<&'static str> {
        let all = [
            (permission::CHECK, true),
            (permission::READ_USERS, self.names_users),
            (permission::READ_SERVICES, self.names_services),
            (permission::READ_GROUPS, self.names_groups),
        ];
        all.into_iter().filter_map(|(name, is_used)| is_used.then_some(name)).collect()
    }

    fn write(&self, to: mpsc::Sender<Bytes>) -> io::Result<()> {
        let requested = &self.permission;
        let (rows, account) = (self.permit.rows(), self.permit.account());
        let roles = role::which_hold(rows, account, requested.as_str()).map_err(io::Error::other)?;
        let everywhere = roles.iter().map(|role| Filter {
            grantee: None,
            role: Some(role.clone()),
            on: Some(Target::all()),
        });
        let reach =
            Reach::of(Facts { rows, account, now: self.now }, self.on.as_ref()).map_err(io::Error::other)?;
        let targets = reach.targets_for(requested).iter();
        let within_reach = targets.map(|target| Filter { on: Some(target.clone()), ..Filter::default() });

        let mut output = TextParts::new(to);
        output.push(&format!("{}{}", csv::BEGINNING, csv::line(COLUMNS)))?;
        for filter in everywhere.chain(within_reach) {
            let mut after: Option<BindingKey> = None;
            loop {
                let found =
                    binding::list(rows, account, &filter, after.as_ref(), PAGE).map_err(io::Error::other)?;
                for one in &found {
                    if roles.contains(&one.key.role) && reach.applies(one, requested, self.now) {
                        self.write_binding(&one.key, &mut output)?;
                    }
                }

                let Some(last) = found.get(PAGE - 1) else { break };
                after = Some(last.key.clone());
            }
        }
        output.flush()
    }

    fn write_binding(&self, key: &BindingKey, output: &mut TextParts) -> io::Result<()> {
        let (rows, account) = (self.permit.rows(), self.permit.account());
        let mut after: Option<Principal> = None;
        loop {
            let members = match key.grantee {
                Grantee::Principal(principal) => vec![principal],
                Grantee::Group(group) => nested::all_members_of(rows, account, group, after.as_ref(), PAGE)
                    .map_err(io::Error::other)?,
            };
            for member in &members {
                if self.is_allowed(member).map_err(io::Error::other)? {
                    output.push(&self.format_line(*member, key).map_err(io::Error::other)?)?;
                }
            }

            let Some(last) = members.get(PAGE - 1) else { return Ok(()) };
            after = Some(*last);
        }
    }

    /// For a principal that a binding gives the permission.
    fn is_allowed(&self, principal: &Principal) -> Result<bool, Rejection> {
        let facts = Facts { rows: self.permit.rows(), account: self.permit.account(), now: self.now };
        if !condition::is_restricted(facts.rows, facts.account, self.permission.as_str()) {
            return Ok(principal.standing(facts.rows, facts.account).is_ok());
        }

        let question = decision::Question {
            principal,
            permission: &self.permission,
            resource: self.on.as_ref(),
            inputs: &self.inputs,
        };
        Ok(decision::decide(facts, question)?.is_allowed())
    }

    fn format_line(&self, principal: Principal, key: &BindingKey) -> Result<String, Rejection> {
        let (rows, account) = (self.permit.rows(), self.permit.account());
        let (kind, names) = match principal {
            Principal::User(id) => {
                let found = user::find(rows, account, id)?.filter(|_| self.names_users);
                ("user", found.map(|row| (called(&row.value), email_or_login(&row.value))))
            }
            Principal::Service(id) => {
                let found = service::find(rows, account, id)?.filter(|_| self.names_services);
                ("service_account", found.map(|row| (row.value.name.to_string(), String::new())))
            }
            Principal::Subject(_) => ("subject", None),
        };
        let (name, login) = names.unwrap_or_default();

        let path = match key.grantee {
            Grantee::Principal(_) => Vec::new(),
            Grantee::Group(group) => nested::all_groups_of(rows, account, &principal)?.path(group),
        };
        let groups = path.iter().map(|id| self.name_group(*id)).collect::<Result<Vec<_>, _>>()?;
        let (id, through) = (principal.id(), groups.join(" > "));
        Ok(csv::line([
            kind,
            id.as_str(),
            name.as_str(),
            login.as_str(),
            key.role.as_str(),
            key.on.as_str(),
            through.as_str(),
        ]))
    }

    fn name_group(&self, id: GroupId) -> Result<String, Rejection> {
        let found =
            group::find_any(self.permit.rows(), self.permit.account(), id)?.filter(|_| self.names_groups);
        Ok(found.map_or_else(|| id.to_string(), |row| row.value.name.to_string()))
    }
}
