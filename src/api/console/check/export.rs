//! Exports who has a permission as a table for spreadsheets: a line for each role that grants it to a user or service account.

use std::io;

use bytes::Bytes;
use serde::Deserialize;
use tokio::sync::mpsc;
use tokio::time::timeout;
use warp::http::header::{CONTENT_DISPOSITION, HeaderValue};

use super::{bindings_on, read, read_resource};
use crate::api::Answer;
use crate::api::console::csv;
use crate::api::console::members::{FieldInput, called, email_or_login};
use crate::api::console::page::Page;
use crate::app::checks::{Holder, who_can};
use crate::app::feed::SLOWEST;
use crate::app::permit::Check;
use crate::app::{Failure, Permit};
use crate::domain::authority::permission;
use crate::domain::binding::{Binding, Grantee, Target};
use crate::domain::group::{self, nested};
use crate::domain::{GroupId, Permission, Principal, Rejection, service, user};
use crate::http::problem::Problem;
use crate::http::stream;

#[derive(Deserialize)]
struct Question {
    permission: String,
    resource: Option<String>,
}

/// Writes lines, with the names that the signed-in user may read.
struct Table {
    permit: Permit<Check>,
    names_users: bool,
    names_services: bool,
    names_groups: bool,
}

const COLUMNS: [&str; 7] = ["type", "id", "name", "login", "role", "on", "through"];
/// All holders are in memory at once, and a file that lacks some would look complete.
const MAX_LINES: usize = 1_000_000;
/// The number of lines that are sent at once.
const PART: usize = 500;

pub(super) async fn export(page: &Page<'_>) -> Answer {
    let Question { permission: text, resource } = page.call.query()?;
    let invalid = |input: FieldInput| Problem::bad_request("invalid_value", input.sentence());
    let on = resource.as_deref().map(read_resource).transpose().map_err(invalid)?;
    let requested = read(&text, on.as_ref(), &[]).map_err(invalid)?;
    let bindings = on.map(|on| bindings_on(page, &requested, &on)).transpose()?.unwrap_or_default();

    let reading = page.begin_long_read()?;
    let table = Table {
        permit: page.permit()?,
        names_users: page.holds(permission::READ_USERS)?,
        names_services: page.holds(permission::READ_SERVICES)?,
        names_groups: page.holds(permission::READ_GROUPS)?,
    };
    let target = requested.to_string();
    let writing = tokio::task::spawn_blocking(move || table.write_parts(&requested, &bindings));
    let parts = writing.await.map_err(|_| Failure::Internal("an export panicked"))??;
    page.audit("check.who-can", target, parts.len() > 1);

    let (sender, receiver) = mpsc::channel(1);
    tokio::spawn(async move {
        for part in parts {
            if !matches!(timeout(SLOWEST, sender.send(Ok(Bytes::from(part)))).await, Ok(Ok(()))) {
                drop(reading);
                // Otherwise the incomplete file would look complete.
                drop(sender.send(Err(io::Error::other("the export was interrupted"))).await);
                return;
            }
        }
    });

    let mut response = stream::reply("text/csv; charset=utf-8", receiver);
    let name = HeaderValue::from_static("attachment; filename=\"permission.csv\"");
    response.headers_mut().insert(CONTENT_DISPOSITION, name);
    Ok(response)
}

impl Table {
    /// The first part is the heading. `bindings` grant the permission on one resource.
    fn write_parts(&self, requested: &Permission, bindings: &[Binding]) -> Result<Vec<String>, Rejection> {
        let found = who_can(&self.permit, requested, MAX_LINES)?;
        let everywhere = Target::all();
        let mut lines: Vec<_> = found.holders.into_iter().map(|holder| (holder, &everywhere)).collect();
        for binding in bindings {
            lines.extend(self.list_holders(binding)?.into_iter().map(|holder| (holder, &binding.key.on)));
            if lines.len() > MAX_LINES {
                break;
            }
        }
        if found.is_cut || lines.len() > MAX_LINES {
            return Err(Rejection::LimitReached {
                what: "lines in this export".to_owned(),
                limit: MAX_LINES as u64,
            });
        }

        let mut parts = vec![format!("{}{}", csv::BEGINNING, csv::line(COLUMNS))];
        for part in lines.chunks(PART) {
            parts
                .push(part.iter().map(|(holder, on)| self.write_line(holder, on)).collect::<Result<_, _>>()?);
        }
        Ok(parts)
    }

    /// The enabled users and service accounts that a binding reaches.
    fn list_holders(&self, binding: &Binding) -> Result<Vec<Holder>, Rejection> {
        let (rows, account) = (self.permit.rows(), self.permit.account());
        let members = match binding.key.grantee {
            Grantee::Principal(principal) => vec![principal],
            Grantee::Group(group) => nested::all_members_of(rows, account, group, None, MAX_LINES + 1)?,
        };

        let mut holders = Vec::new();
        for principal in members.into_iter().filter(|one| one.standing(rows, account).is_ok()) {
            let through = match binding.key.grantee {
                Grantee::Principal(_) => Vec::new(),
                Grantee::Group(group) => nested::all_groups_of(rows, account, &principal)?.path(group),
            };
            holders.push(Holder { principal, role: binding.key.role.clone(), through });
        }
        Ok(holders)
    }

    fn write_line(&self, holder: &Holder, on: &Target) -> Result<String, Rejection> {
        let (rows, account) = (self.permit.rows(), self.permit.account());
        let (kind, names) = match holder.principal {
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

        let groups = holder.through.iter().map(|id| self.name_group(*id)).collect::<Result<Vec<_>, _>>()?;
        let (id, through) = (holder.principal.id(), groups.join(" > "));
        Ok(csv::line([
            kind,
            id.as_str(),
            name.as_str(),
            login.as_str(),
            holder.role.as_str(),
            on.as_str(),
            through.as_str(),
        ]))
    }

    fn name_group(&self, id: GroupId) -> Result<String, Rejection> {
        let found = group::find(self.permit.rows(), self.permit.account(), id)?.filter(|_| self.names_groups);
        Ok(found.map_or_else(|| id.to_string(), |row| row.value.name.to_string()))
    }
}
