//! The roles and groups of a user, and the forms that change them.

use super::{About, Wrong, page_of, permit_for, show_user, user_in};
use crate::api::call::{Call, bad_id};
use crate::api::console::frame::Undo;
use crate::api::console::members::{Adding, Typed, find_role, quoted, some_roles};
use crate::api::console::signed_in::SignedIn;
use crate::api::console::undo::{Reversible, must_hold, rows_for};
use crate::api::{Answer, Api};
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
    pub(super) copying: Option<Typed>,
}

pub(super) struct Groups {
    pub(super) list: Vec<(GroupId, String)>,
    pub(super) adding: Option<Adding>,
}

/// The maximum number of groups to choose from.
const OFFERED: usize = 200;

impl Roles {
    pub(super) fn new(about: &About<'_>, wrong: &mut Option<Wrong>) -> Result<Self, Problem> {
        let (rows, account, principal) = (about.permit.rows(), about.permit.account(), about.principal());
        let list = membership::roles_of(rows, account, &principal)?;
        if !about.may(&Action::SetRoles { principal, roles: Vec::new() })? {
            return Ok(Self { list, adding: None, copying: None });
        }
        let adding = Adding {
            to: format!("{}/add-role", page_of(about.signed, about.user.id)),
            field: "role",
            label: "Add a role",
            typed: Wrong::at("role", wrong),
            known: some_roles(about.signed, rows)?,
        };
        Ok(Self { list, adding: Some(adding), copying: Some(Wrong::at("colleague", wrong)) })
    }
}

impl Groups {
    /// `None` if the signed-in user may not see groups.
    pub(super) fn new(about: &About<'_>, wrong: &mut Option<Wrong>) -> Result<Option<Self>, Problem> {
        let Some(permit) = permit_for::<ReadGroups>(about.signed)? else { return Ok(None) };
        let (rows, account) = (permit.rows(), permit.account());
        let mut list = Vec::new();
        for id in group::groups_of(rows, account, &about.principal())? {
            let found = group::find(rows, account, id)?;
            list.extend(found.map(|row| (id, row.value.name.to_string())));
        }
        let adding = if about.signed.holds(permission::WRITE_GROUPS)? {
            let known = group::list(rows, account, None, OFFERED)?;
            Some(Adding {
                to: format!("{}/add-group", page_of(about.signed, about.user.id)),
                field: "group",
                label: "Add to a group",
                typed: Wrong::at("group", wrong),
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

pub(super) async fn add_role(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::ASSIGN_ROLES)?;
    let user = user_in(call)?;
    match find_role(&signed.view, signed.account, &field(call, "role")?)? {
        Ok(role) => set_role(api, call, signed, user, (role.value.name, true)).await,
        Err(typed) => show_user(api, call, signed, Some(Wrong { field: "role", typed })).await,
    }
}

/// If the role was deleted in the meantime, the user does not have it any more either.
pub(super) async fn remove_role(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let role = RoleName::parse(&field(call, "role")?)?;
    set_role(api, call, signed, user_in(call)?, (role, false)).await
}

async fn set_role(
    api: &Api,
    call: &Call,
    signed: &SignedIn,
    user: UserId,
    (role, is_given): (RoleName, bool),
) -> Answer {
    let principal = Principal::User(user);
    let give = Action::AssignRole { principal, role: role.clone() };
    let take = Action::UnassignRole { principal, role: role.clone() };
    let (action, opposite, verb, said) = if is_given {
        (give, take, "remove-role", format!("The role {role} was added."))
    } else {
        (take, give, "add-role", format!("The role {role} was removed."))
    };
    let page = page_of(signed, user);
    let undo = Undo { action: format!("{page}/{verb}"), fields: vec![("role".to_owned(), role.to_string())] };
    let resource = Some(Resource::shown_with_roles(&signed.view, principal)?);
    Reversible { action, said, opposite, undo, resource }.make(api, call, signed, &page).await
}

pub(super) async fn same_roles(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::READ_USERS)?;
    let rows = rows_for(api, signed, &signed.request(call)?);
    let (account, text) = (signed.account, field(call, "colleague")?);
    let error = match named::user(&rows, account, Some(signed.caller.principal()), &text) {
        Ok(colleague) if Principal::User(colleague).exists(&rows, account)? => {
            let roles = membership::roles_of(&rows, account, &Principal::User(colleague))?;
            let said = format!("The roles are those of {} now.", quoted(&text));
            return replace_roles(api, call, signed, roles, said).await;
        }
        Ok(_) | Err(NotNamed::Missing) => format!("There is no user {}.", quoted(&text)),
        Err(NotNamed::Ambiguous(_)) => format!("{} means two. Enter an id.", quoted(&text)),
        Err(NotNamed::Rejected(rejection)) => return Err(rejection.into()),
    };
    let typed = Typed { text, error: Some(error), nearest: None };
    show_user(api, call, signed, Some(Wrong { field: "colleague", typed })).await
}

/// Restores the earlier roles of a user.
pub(super) async fn set_roles(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let (given, _) = query::split_off(call.form_text()?, "role");
    let roles = given.iter().map(|role| RoleName::parse(role)).collect::<Result<_, _>>()?;
    replace_roles(api, call, signed, roles, "The roles are as they were before.".to_owned()).await
}

async fn replace_roles(
    api: &Api,
    call: &Call,
    signed: &SignedIn,
    roles: Vec<RoleName>,
    said: String,
) -> Answer {
    let user = user_in(call)?;
    let principal = Principal::User(user);
    let rows = rows_for(api, signed, &signed.request(call)?);
    let before = membership::roles_of(&rows, signed.account, &principal)?;
    let page = page_of(signed, user);
    let fields = before.iter().map(|role| ("role".to_owned(), role.to_string())).collect();
    let undo = Undo { action: format!("{page}/set-roles"), fields };
    let action = Action::SetRoles { principal, roles };
    let opposite = Action::SetRoles { principal, roles: before };
    let resource = Some(Resource::shown_with_roles(&signed.view, principal)?);
    Reversible { action, said, opposite, undo, resource }.make(api, call, signed, &page).await
}

pub(super) async fn add_group(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::READ_GROUPS)?;
    let text = field(call, "group")?;
    // "Undo" contains the id, because another group may have the name by now. A name may also look like an id.
    let with_id = match text.parse() {
        Ok(id) => group::find(&signed.view, signed.account, id)?,
        Err(_) => None,
    };
    let error = match (with_id, group::find_named(&signed.view, signed.account, &text)?) {
        (Some(one), Some(other)) if one.value.id != other.value.id => {
            format!("{} means two groups: rename one of them.", quoted(&text))
        }
        (Some(found), _) | (None, Some(found)) => {
            return set_group(api, call, signed, found.value.id, true).await;
        }
        (None, None) => format!("There is no group {}.", quoted(&text)),
    };
    let typed = Typed { error: Some(error), text, nearest: None };
    show_user(api, call, signed, Some(Wrong { field: "group", typed })).await
}

pub(super) async fn remove_group(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let group = field(call, "group")?.parse().map_err(|_| bad_id())?;
    set_group(api, call, signed, group, false).await
}

async fn set_group(api: &Api, call: &Call, signed: &SignedIn, group: GroupId, is_joined: bool) -> Answer {
    let user = user_in(call)?;
    let member = Principal::User(user);
    let join = Action::Group(GroupCommand::AddMember { group, member });
    let leave = Action::Group(GroupCommand::RemoveMember { group, member });
    let (action, opposite, verb, said) = if is_joined {
        (join, leave, "remove-group", "Added to the group.")
    } else {
        (leave, join, "add-group", "Removed from the group.")
    };
    let (page, said) = (page_of(signed, user), said.to_owned());
    let fields = vec![("group".to_owned(), group.to_string())];
    let undo = Undo { action: format!("{page}/{verb}"), fields };
    Reversible { action, said, opposite, undo, resource: None }.make(api, call, signed, &page).await
}
