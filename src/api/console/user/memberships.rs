//! The roles and groups of a user, and the forms that change them.

use super::{About, InvalidInput, page_of, permit_for, show_user, user_in};
use crate::api::Answer;
use crate::api::call::{Call, bad_id};
use crate::api::console::frame::Undo;
use crate::api::console::members::{Adding, FieldInput, find_role, quoted, some_roles};
use crate::api::console::page::Page;
use crate::api::console::undo::Reversible;
use crate::app::permit::ReadGroups;
use crate::domain::authority::permission;
use crate::domain::group::{self, GroupCommand};
use crate::domain::named::{self, NotNamed};
use crate::domain::{Action, GroupId, Principal, Resource, RoleName, UserId, membership};
use crate::http::problem::Problem;
use crate::http::query;

pub(super) struct Roles {
    pub(super) list: Vec<RoleName>,
    /// `None` if the signed-in user may not change them; the same for the other fields here.
    pub(super) adding: Option<Adding>,
    /// The field for another user whose roles are copied.
    pub(super) copying: Option<FieldInput>,
}

pub(super) struct Groups {
    pub(super) list: Vec<(GroupId, String)>,
    pub(super) adding: Option<Adding>,
}

/// The maximum number of groups to choose from.
const OFFERED: usize = 200;

impl Roles {
    pub(super) fn new(about: &About<'_>, invalid: &mut Option<InvalidInput>) -> Result<Self, Problem> {
        let (rows, account, principal) = (about.permit.rows(), about.permit.account(), about.principal());
        let list = membership::roles_of(rows, account, &principal)?;
        if !about.may(&Action::SetRoles { principal, roles: Vec::new() })? {
            return Ok(Self { list, adding: None, copying: None });
        }
        let adding = Adding {
            to: format!("{}/add-role", page_of(about.page, about.user.id)),
            field: "role",
            label: "Add a role",
            input: InvalidInput::at("role", invalid),
            known: some_roles(about.page, rows)?,
        };
        Ok(Self { list, adding: Some(adding), copying: Some(InvalidInput::at("colleague", invalid)) })
    }
}

impl Groups {
    /// `None` if the signed-in user may not see groups.
    pub(super) fn new(
        about: &About<'_>,
        invalid: &mut Option<InvalidInput>,
    ) -> Result<Option<Self>, Problem> {
        let Some(permit) = permit_for::<ReadGroups>(about.page)? else { return Ok(None) };
        let (rows, account) = (permit.rows(), permit.account());
        let mut list = Vec::new();
        for id in group::groups_of(rows, account, &about.principal())? {
            let found = group::find(rows, account, id)?;
            list.extend(found.map(|row| (id, row.value.name.to_string())));
        }
        let adding = if about.page.holds(permission::WRITE_GROUPS)? {
            let known = group::list(rows, account, None, OFFERED)?;
            Some(Adding {
                to: format!("{}/add-group", page_of(about.page, about.user.id)),
                field: "group",
                label: "Add to a group",
                input: InvalidInput::at("group", invalid),
                known: known.into_iter().map(|row| row.value.name.to_string()).collect(),
            })
        } else {
            None
        };
        Ok(Some(Self { list, adding }))
    }
}

/// The value of a form's only field.
fn field(call: &Call, name: &str) -> Result<String, Problem> {
    let (given, _) = query::split_off(call.form_text()?, name);
    Ok(given.into_iter().next().unwrap_or_default().trim().to_owned())
}

pub(super) async fn add_role(page: &Page<'_>) -> Answer {
    let user = user_in(page.call)?;
    match find_role(page.view, page.account, &field(page.call, "role")?)? {
        Ok(role) => set_role(page, user, (role.value.name, true)).await,
        Err(input) => show_user(page, Some(InvalidInput { field: "role", input })).await,
    }
}

/// If the role was deleted in the meantime, the user does not have it any more either.
pub(super) async fn remove_role(page: &Page<'_>) -> Answer {
    let role = RoleName::parse(&field(page.call, "role")?)?;
    set_role(page, user_in(page.call)?, (role, false)).await
}

async fn set_role(page: &Page<'_>, user: UserId, (role, is_given): (RoleName, bool)) -> Answer {
    let principal = Principal::User(user);
    let give = Action::AssignRole { principal, role: role.clone() };
    let take = Action::UnassignRole { principal, role: role.clone() };
    let (action, opposite, verb, message) = if is_given {
        (give, take, "remove-role", format!("The role {role} was added."))
    } else {
        (take, give, "add-role", format!("The role {role} was removed."))
    };
    let path = page_of(page, user);
    let undo = Undo { action: format!("{path}/{verb}"), fields: vec![("role".to_owned(), role.to_string())] };
    let resource = Some(Resource::shown_with_roles(page.view, principal)?);
    Reversible { action, message, opposite, undo, resource }.execute(page, &path).await
}

pub(super) async fn same_roles(page: &Page<'_>) -> Answer {
    let rows = page.rows()?;
    let (account, text) = (page.account, field(page.call, "colleague")?);
    let error = match named::user(&rows, account, Some(page.caller.principal()), &text) {
        Ok(colleague) if Principal::User(colleague).exists(&rows, account)? => {
            let roles = membership::roles_of(&rows, account, &Principal::User(colleague))?;
            let message = format!("The roles are those of {} now.", quoted(&text));
            return replace_roles(page, roles, message).await;
        }
        Ok(_) | Err(NotNamed::Missing) => format!("There is no user {}.", quoted(&text)),
        Err(NotNamed::Ambiguous(_)) => format!("{} means two. Enter an id.", quoted(&text)),
        Err(NotNamed::Rejected(rejection)) => return Err(rejection.into()),
    };
    let input = FieldInput { text, error: Some(error), nearest: None };
    show_user(page, Some(InvalidInput { field: "colleague", input })).await
}

/// Restores the earlier roles of a user.
pub(super) async fn set_roles(page: &Page<'_>) -> Answer {
    let (given, _) = query::split_off(page.call.form_text()?, "role");
    let roles = given.iter().map(|role| RoleName::parse(role)).collect::<Result<_, _>>()?;
    replace_roles(page, roles, "The roles are as they were before.".to_owned()).await
}

async fn replace_roles(page: &Page<'_>, roles: Vec<RoleName>, message: String) -> Answer {
    let user = user_in(page.call)?;
    let principal = Principal::User(user);
    let rows = page.rows()?;
    let before = membership::roles_of(&rows, page.account, &principal)?;
    let path = page_of(page, user);
    let fields = before.iter().map(|role| ("role".to_owned(), role.to_string())).collect();
    let undo = Undo { action: format!("{path}/set-roles"), fields };
    let action = Action::SetRoles { principal, roles };
    let opposite = Action::SetRoles { principal, roles: before };
    let resource = Some(Resource::shown_with_roles(page.view, principal)?);
    Reversible { action, message, opposite, undo, resource }.execute(page, &path).await
}

pub(super) async fn add_group(page: &Page<'_>) -> Answer {
    let text = field(page.call, "group")?;
    // "Undo" contains the id, because another group may have the name by now. A name may also look like an id.
    let with_id = match text.parse() {
        Ok(id) => group::find(page.view, page.account, id)?,
        Err(_) => None,
    };
    let error = match (with_id, group::find_named(page.view, page.account, &text)?) {
        (Some(one), Some(other)) if one.value.id != other.value.id => {
            format!("{} means two groups: rename one of them.", quoted(&text))
        }
        (Some(found), _) | (None, Some(found)) => {
            return set_group(page, found.value.id, true).await;
        }
        (None, None) => format!("There is no group {}.", quoted(&text)),
    };
    let input = FieldInput { error: Some(error), text, nearest: None };
    show_user(page, Some(InvalidInput { field: "group", input })).await
}

pub(super) async fn remove_group(page: &Page<'_>) -> Answer {
    let group = field(page.call, "group")?.parse().map_err(|_| bad_id())?;
    set_group(page, group, false).await
}

async fn set_group(page: &Page<'_>, group: GroupId, is_joined: bool) -> Answer {
    let user = user_in(page.call)?;
    let member = Principal::User(user);
    let join = Action::Group(GroupCommand::AddMember { group, member });
    let leave = Action::Group(GroupCommand::RemoveMember { group, member });
    let (action, opposite, verb, message) = if is_joined {
        (join, leave, "remove-group", "Added to the group.")
    } else {
        (leave, join, "add-group", "Removed from the group.")
    };
    let (path, message) = (page_of(page, user), message.to_owned());
    let fields = vec![("group".to_owned(), group.to_string())];
    let undo = Undo { action: format!("{path}/{verb}"), fields };
    Reversible { action, message, opposite, undo, resource: None }.execute(page, &path).await
}
