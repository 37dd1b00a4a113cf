//! The managers of a group: the panel on its page, and the form that chooses them.
//!
//! Only roles manage groups. So the form keeps a role for the group that has no permissions, and the rules of delegation decide
//! who may create and assign it.

use std::collections::BTreeSet;

use askama::Template;
use conclave_cluster::state::View;

use super::{existing, page_of};
use crate::api::Answer;
use crate::domain::authority::permission;
use crate::domain::delegation::{self, MAX_MANAGERS, Manages};
use crate::domain::group::Group;
use crate::domain::role::{self, NewRole};
use crate::domain::{Action, GroupId, Label, Principal, Read, RoleName, membership};
use crate::forms::Errors;
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::http::query::split_off;
use crate::members::{self, Names, quoted};
use crate::page::Page;
use crate::picker::{Picker, PickerField, Source};
use crate::preview::{Question, Review, ask_if_access_changes};

pub(super) struct ManagersPanel {
    /// Through any role.
    pub(super) names: Vec<String>,
    pub(super) may_edit: bool,
}

#[derive(Template)]
#[template(path = "group_managers_form.html", config = "pages/askama.toml")]
struct ManagersForm {
    frame: Frame,
    id: GroupId,
    name: String,
    back: String,
    role: RoleName,
    /// Only these are removed, so that a form from before does not remove a manager whom somebody has added since.
    shown: Vec<String>,
    managers: Picker,
}

const MANAGERS: PickerField = PickerField::new("managers", "Managers", Source::Users, "");

impl ManagersPanel {
    /// `None` for somebody who may not see users.
    pub(super) fn of(page: &Page<'_>, group: GroupId) -> Result<Option<Self>, Problem> {
        if !page.holds(permission::READ_USERS)? {
            return Ok(None);
        }

        let known = Names::new(page)?;
        let mut names = Vec::new();
        for id in delegation::list_managers(page.view, page.account, group)? {
            names.push(known.of(&Principal::User(id))?.name);
        }
        Ok(Some(Self {
            names,
            may_edit: page.holds(permission::WRITE_ROLES)? && page.holds(permission::ASSIGN_ROLES)?,
        }))
    }
}

impl ManagersForm {
    fn new(page: &Page<'_>, group: &Group, shown: Vec<String>, chosen: &[String]) -> Result<Self, Problem> {
        Ok(Self {
            frame: Frame::new(page, Section::Groups, "Managers")?,
            id: group.id,
            name: group.name.to_string(),
            back: page_of(page, group.id),
            role: name_role(group.id)?,
            shown,
            managers: Picker::many(page, MANAGERS, chosen.iter().map(String::as_str))?,
        })
    }
}

pub(super) async fn show_form(page: &Page<'_>) -> Answer {
    page.require(permission::READ_USERS)?;
    let group = existing(&page.current_permit()?, page.call)?.value;

    let holders = membership::members_of(page.view, page.account, &name_role(group.id)?, None, MAX_MANAGERS)?;
    let users = holders
        .iter()
        .filter_map(|holder| if let Principal::User(id) = holder { Some(id.to_string()) } else { None });
    let shown: Vec<String> = users.collect();
    page.show(&ManagersForm::new(page, &group, shown.clone(), &shown)?)
}

pub(super) async fn save(page: &Page<'_>) -> Answer {
    page.require(permission::READ_USERS)?;
    let group = existing(&page.permit()?, page.call)?.value;
    let (shown, _) = split_off(page.call.form_text()?, "shown");
    let (values, _) = split_off(page.call.form_text()?, "managers");
    let lines = values.iter().flat_map(|text| text.lines()).map(str::trim).filter(|name| !name.is_empty());
    let chosen: Vec<String> = lines.map(str::to_owned).collect();

    let wanted = match resolve(page, &chosen)? {
        Ok(wanted) => wanted,
        Err(error) => {
            let form = ManagersForm::new(page, &group, shown, &chosen)?;
            let managers = form.managers.with_errors(&Errors::one("managers", error));
            return page.invalid(&ManagersForm { managers, ..form });
        }
    };
    let before = shown.iter().filter_map(|id| id.parse().ok()).map(Principal::User).collect();
    let actions = build_actions(page, &group, &before, &wanted)?;

    let back = page_of(page, group.id);
    if actions.is_empty() {
        return page.done(&back, "No changes were needed.", None);
    }

    let action = Action::Transaction(actions);
    let title = format!("Change the managers of {}?", quoted(group.name.as_str()));
    let question = Question { section: Section::Groups, title, button: "Save changes", back: back.clone() };
    if let Some(confirmation) = ask_if_access_changes(page, &action, Review::of(&action)?, question).await? {
        return Ok(confirmation);
    }
    page.execute(action).await?;
    page.done(&back, "The managers were saved.", None)
}

fn resolve(page: &Page<'_>, chosen: &[String]) -> Result<Result<BTreeSet<Principal>, String>, Problem> {
    if chosen.len() > MAX_MANAGERS {
        return Ok(Err(format!("Choose at most {MAX_MANAGERS} managers.")));
    }

    let mut found = BTreeSet::new();
    for name in chosen {
        match members::find(page, name)? {
            Ok(user @ Principal::User(_)) => found.insert(user),
            Ok(_) => return Ok(Err(format!("{} is not a user.", quoted(name)))),
            Err(input) => return Ok(Err(input.sentence())),
        };
    }
    Ok(Ok(found))
}

fn build_actions(
    page: &Page<'_>,
    group: &Group,
    before: &BTreeSet<Principal>,
    wanted: &BTreeSet<Principal>,
) -> Result<Vec<Action>, Problem> {
    let (rows, role) = (page.rows()?, name_role(group.id)?);
    let mut actions = if wanted.is_subset(before) { Vec::new() } else { prepare_role(page, &rows, group)? };

    let holds = |member: &&Principal| membership::is_member(&rows, page.account, member, &role);
    let leaving = before.difference(wanted).filter(holds);
    actions.extend(leaving.map(|member| Action::UnassignRole { principal: *member, role: role.clone() }));
    actions.extend(
        wanted.difference(before).map(|member| Action::AssignRole { principal: *member, role: role.clone() }),
    );
    Ok(actions)
}

/// The actions that create the group's role. An existing one must give nothing more than the form says.
fn prepare_role(page: &Page<'_>, rows: &dyn Read, group: &Group) -> Result<Vec<Action>, Problem> {
    let name = name_role(group.id)?;
    let manages = Some(Manages::Named { roles: BTreeSet::new(), groups: [group.id].into() });
    let Some(stored) = role::find(rows, page.account, &name)? else {
        let description = Label::parse(&format!("Manages the group {}", group.name)).ok();
        return Ok(delegation::create_role(
            NewRole { name, description, permissions: BTreeSet::new() },
            manages,
        ));
    };

    if stored.value.permissions.is_empty() && delegation::of_role(rows, page.account, &name)? == manages {
        return Ok(Vec::new());
    }
    let advice =
        format!("The role {name} does not only manage this group. Assign it on its own page, or delete it.");
    Err(Problem::bad_request("role_changed", advice))
}

/// Deletes the role of a group that has just been deleted, unless it has got another use, or the user may not delete roles.
pub(super) async fn delete_role(page: &Page<'_>, rows: &View, group: GroupId) -> Result<(), Problem> {
    let role = name_role(group)?;
    let Some(stored) = role::find(rows, page.account, &role)? else { return Ok(()) };
    let nothing = Manages::Named { roles: BTreeSet::new(), groups: BTreeSet::new() };
    let manages = delegation::of_role(rows, page.account, &role)?;

    if stored.value.permissions.is_empty()
        && manages.is_none_or(|manages| manages == nothing)
        && page.holds(permission::WRITE_ROLES)?
    {
        // The group is gone either way, and the role gives nothing.
        let _ = page.submit(&page.request()?.step(1), Action::DeleteRole { role }).await;
    }
    Ok(())
}

fn name_role(group: GroupId) -> Result<RoleName, Problem> {
    Ok(RoleName::parse(&format!("managers-{group}"))?)
}
