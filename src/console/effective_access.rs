//! Who has an application, a group or a role, or is an administrator, and why.
//!
//! These pages only show what [`AccessReader`] reports, which also answers the API.

mod applications;
mod counts;
mod filters;
mod header;
mod machines;
mod paths;
mod users;

use askama::Template;

use super::access_reviews::link_to_start;
use super::frame::{Frame, Section};
use super::page::{Page, page};
use crate::api::call::bad_id;
use crate::api::native::effective_access::download;
use crate::api::{Answer, Route};
use crate::app::effective_access::{AccessReader, Report};
use crate::domain::RoleName;
use crate::domain::authority::permission;
use crate::domain::effective::{Audience, Entitlement};
use crate::domain::openid::client::ClientId;
use crate::http::problem::Problem;
pub(super) use applications::AssignedApplications;
pub(super) use counts::{Count, MemberCounts};
use filters::AudienceFilters;
pub(super) use header::MembersHeader;
use machines::MachineList;
pub(super) use paths::{Paths, name_of, page_of};
pub(super) use users::UserList;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/administrators", permission::READ_USERS => show_administrators),
        page!(GET "/console/{account}/administrators.csv", permission::READ_USERS => export_administrators),
        page!(GET "/console/{account}/applications/{client}/users.csv", permission::READ_USERS => export_application, client),
        page!(GET "/console/{account}/groups/{group}/users.csv", permission::READ_USERS => export_group, group),
        page!(GET "/console/{account}/roles/{role}/users.csv", permission::READ_USERS => export_role, role),
        page!(GET "/console/{account}/users/{user}/access.csv", permission::READ_USERS => export_user, user),
    ]
}

#[derive(Template)]
#[template(path = "administrators.html", config = "pages/askama.toml")]
struct AdministratorsPage {
    frame: Frame,
    users: UserList,
    machines: MachineList,
    new_review: Option<String>,
}

/// Requires the permission to read users.
pub(super) fn open_reader(page: &Page<'_>) -> Result<AccessReader, Problem> {
    Ok(AccessReader::new(page.app, page.caller, page.view, page.view)?)
}

/// Whether the signed-in user may see a [`UserList`] of the audience.
pub(super) fn may_list(page: &Page<'_>, audience: &Audience) -> Result<bool, Problem> {
    Ok(page.holds(permission::READ_USERS)? && open_reader(page)?.may_list(audience))
}

/// The URL of the list of administrators, if the signed-in user may open it.
pub(super) fn link_to_administrators(page: &Page<'_>) -> Result<Option<String>, Problem> {
    Ok(may_list(page, &Audience::Administrators)?
        .then(|| format!("/console/{}/administrators", page.account)))
}

async fn show_administrators(page: &Page<'_>) -> Answer {
    let users = UserList::new(page, &Audience::Administrators).await?;
    let machines = MachineList::new(page).await?;
    let frame = Frame::new(page, Section::Users, "Administrators")?;
    page.show(&AdministratorsPage {
        frame,
        users,
        machines,
        new_review: link_to_start(page, "administrators", "true"),
    })
}

async fn export_administrators(page: &Page<'_>) -> Answer {
    export_users(page, Audience::Administrators)
}

async fn export_application(page: &Page<'_>, client: &str) -> Answer {
    let client = ClientId::parse(client).map_err(|_| bad_id())?;
    export_users(page, Audience::Of(Entitlement::Application(client)))
}

async fn export_group(page: &Page<'_>, group: &str) -> Answer {
    let group = group.parse().map_err(|_| bad_id())?;
    export_users(page, Audience::Of(Entitlement::Group(group)))
}

async fn export_role(page: &Page<'_>, role: &str) -> Answer {
    let role = RoleName::parse(role).map_err(|_| bad_id())?;
    export_users(page, Audience::Of(Entitlement::Role(role)))
}

fn export_users(page: &Page<'_>, audience: Audience) -> Answer {
    let AudienceFilters { filter, columns, .. } = AudienceFilters::parse(page, &audience)?;
    let reader = open_reader(page)?;

    let has_machines =
        audience == Audience::Administrators && filter.is_empty() && reader.authorize_machines().is_ok();
    let report = if has_machines {
        Report::Administrators(columns)
    } else {
        Report::Users { audience, filter: Box::new(filter), columns }
    };
    download(page.api, page.call, reader, report)
}

async fn export_user(page: &Page<'_>, user: &str) -> Answer {
    let user = user.parse().map_err(|_| bad_id())?;
    download(page.api, page.call, open_reader(page)?, Report::User(user))
}
