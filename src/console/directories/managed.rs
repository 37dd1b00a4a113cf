//! "Managed by" on the pages of users and groups, and the form that hands one to a directory or takes it back.

use askama::Template;
use serde::Deserialize;

use super::page_of;
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::domain::authority::permission;
use crate::domain::directory::{self, Directory, DirectoryCommand, groups, users};
use crate::domain::user::{self, UserStatus};
use crate::domain::{Action, GroupId, ServiceId, UserId, group};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::{called, quoted};
use crate::page::Page;

/// Who manages a user or a group.
pub(crate) struct ManagedBy {
    /// The name of the directory.
    pub(crate) name: Option<String>,
    /// Its page, if the signed-in user may open it.
    pub(crate) page: Option<String>,
    pub(crate) may_change: bool,
}

#[derive(Template)]
#[template(path = "managed_by_form.html", config = "pages/askama.toml")]
struct ManagedByForm {
    frame: Frame,
    /// `users/ID` or `groups/ID`.
    path: String,
    is_user: bool,
    /// The ID and name of each directory, and whether it is selected.
    directories: Vec<(ServiceId, String, bool)>,
}

#[derive(Deserialize)]
struct ManagedByInput {
    directory: Option<String>,
}

/// The user or the group in the path.
#[derive(Clone, Copy)]
enum Object {
    User(UserId),
    Group(GroupId),
}

impl ManagedBy {
    pub(crate) fn new(page: &Page<'_>, directory: Option<Directory>) -> Result<Self, Problem> {
        let may_open = page.holds(permission::READ_SETTINGS)?;
        Ok(Self {
            page: directory.as_ref().filter(|_| may_open).map(|directory| link_to(page, directory)),
            name: directory.map(|directory| directory.name.to_string()),
            may_change: page.holds(permission::EVERYTHING)?
                && !directory::list_with_ldap(page.view, page.account)?.is_empty(),
        })
    }
}

/// The directory of an LDAP provider has that provider's ID as its name, and no page of its own.
fn link_to(page: &Page<'_>, directory: &Directory) -> String {
    match directory.ldap_provider() {
        Some(_) => format!("/console/{}/identity-providers/{}", page.account, directory.name),
        None => page_of(page, directory.id),
    }
}

impl Object {
    /// The object, with its name.
    fn in_path(page: &Page<'_>) -> Result<(Self, String), Problem> {
        if let Ok(id) = page.call.parameter("group").parse() {
            let found = group::find(page.view, page.account, id)?.ok_or_else(bad_id)?;
            return Ok((Self::Group(id), found.value.name.to_string()));
        }
        let id = page.call.parameter("user").parse().map_err(|_| bad_id())?;
        let found =
            user::find(page.view, page.account, id)?.filter(|row| row.value.status != UserStatus::Deleted);
        Ok((Self::User(id), called(&found.ok_or_else(bad_id)?.value)))
    }

    fn path(self) -> String {
        match self {
            Self::User(id) => format!("users/{id}"),
            Self::Group(id) => format!("groups/{id}"),
        }
    }
}

pub(super) async fn show_form(page: &Page<'_>) -> Answer {
    let (object, name) = Object::in_path(page)?;
    let (section, current) = match object {
        Object::User(id) => (Section::Users, users::manager_of(page.view, page.account, id)?),
        Object::Group(id) => (Section::Groups, groups::manager_of(page.view, page.account, id)?),
    };
    let all = directory::list_with_ldap(page.view, page.account)?.into_iter().map(|row| row.value);
    page.show(&ManagedByForm {
        frame: Frame::new(page, section, format!("Change the source of {}", quoted(&name)))?,
        path: object.path(),
        is_user: section == Section::Users,
        directories: all.map(|one| (one.id, one.name.to_string(), current == Some(one.id))).collect(),
    })
}

pub(super) async fn save(page: &Page<'_>) -> Answer {
    let (object, name) = Object::in_path(page)?;
    let chosen = page.form::<ManagedByInput>()?.directory;
    let directory = chosen.map(|id| id.parse::<ServiceId>().map_err(|_| bad_id())).transpose()?;
    page.execute(Action::Directory(match object {
        Object::User(user) => DirectoryCommand::SetUserManager { user, directory },
        Object::Group(group) => DirectoryCommand::SetGroupManager { group, directory },
    }))
    .await?;
    let by = if directory.is_some() { "by its new source" } else { "in this console" };
    let message = format!("{} is now managed {by}.", quoted(&name));
    page.done(&format!("/console/{}/{}", page.account, object.path()), &message, None)
}
