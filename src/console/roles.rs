//! `/console/{account}/roles`: named sets of permissions, and their members.

pub(super) mod form;
pub(super) mod held;
mod manages;

use askama::Template;
use warp::http::StatusCode;

use super::bindings::{self, Grantees};
use super::effective_access::{self, AssignedApplications, MemberCounts, MembersHeader};
use super::forms::{Change, by_api};
use super::frame::{Frame, Section, Undo};
use super::listed::{ListQuery, Listed, PAGE, find_matches};
use super::members::{
    BATCH, Cursor, FieldInput, MemberInput, Members, Names, find, find_role_as_reader, quoted,
};
use super::numbers::grouped;
use super::page::{Page, page};
use super::picker;
use super::preview::{AccessPreview, Question};
use super::undo::{Irreversible, Reversible};
use crate::api::{Answer, Route};
use crate::app::Permit;
use crate::app::permit::ReadRoles;
use crate::app::read_budget::BudgetClass;
use crate::domain::authority::permission;
use crate::domain::effective::Entitlement;
use crate::domain::mail::invitation;
use crate::domain::openid::options;
use crate::domain::role::Role;
use crate::domain::{
    Action, Permission, Principal, Resource, RoleName, Stored, binding, delegation, level, membership,
    settings, sign_in,
};
use crate::http::problem::Problem;
use manages::ManagesPanel;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/roles", by_handler => list),
        page!(GET "/console/{account}/roles/{role}", or_manager(permission::READ_ROLES) => role_page, role),
        page!(GET "/console/{account}/roles/{role}/users", or_manager(permission::READ_ROLES) => all_users, role),
        page!(POST "/console/{account}/roles/{role}/add", or_manager(permission::ASSIGN_ROLES) => add, role),
        page!(POST "/console/{account}/roles/{role}/remove", or_manager(permission::ASSIGN_ROLES) => remove, role),
        page!(GET "/console/{account}/roles/{role}/delete", permission::WRITE_ROLES => ask_to_delete, role)
            .budget(BudgetClass::Write),
        page!(POST "/console/{account}/roles/{role}/delete", by_apply => delete, role),
        page!(GET "/console/{account}/new-role", permission::WRITE_ROLES => form::new_form),
        page!(POST "/console/{account}/new-role", permission::WRITE_ROLES => form::create),
        page!(GET "/console/{account}/roles/{role}/edit", permission::WRITE_ROLES => form::edit_form, role),
        page!(POST "/console/{account}/roles/{role}/edit", permission::WRITE_ROLES => form::update, role),
        page!(POST "/console/{account}/roles/{role}/restore", by_apply => form::restore, role),
    ]
}

#[derive(Template)]
#[template(path = "roles.html", config = "pages/askama.toml")]
struct Roles {
    frame: Frame,
    list: Listed<RoleRow>,
    /// One for each row.
    counts: Vec<MemberCounts>,
    /// The URL of their list, if the user may open it.
    administrators: Option<String>,
    may_write: bool,
    /// Whether to warn that `strict_delegation` is off.
    is_lenient: bool,
}

struct RoleRow {
    name: RoleName,
    description: String,
    permissions: Vec<Permission>,
    /// The number of permissions that are not shown.
    more: usize,
    /// The number of groups that have the role.
    groups: usize,
}

#[derive(Template)]
#[template(path = "role.html", config = "pages/askama.toml")]
struct RolePage {
    frame: Frame,
    header: MembersHeader,
    role: Role,
    manages: Option<ManagesPanel>,
    members: Members,
    /// The groups that have the role, and those who have it on a type or a resource.
    grantees: Grantees,
    /// Whether a group has the role on all resources.
    has_groups: bool,
    /// `None` if the user may not see applications.
    applications: Option<AssignedApplications>,
    /// Whether a permission links to the list of users who have it.
    may_check: bool,
}

/// The maximum number of permissions in a row of the list.
const SHOWN: usize = 3;
/// The maximum number of members that are counted for the list.
pub(super) const COUNTED: usize = 100;

impl RoleRow {
    fn new(permit: &Permit<ReadRoles>, role: &Role) -> Result<Self, Problem> {
        Ok(Self {
            name: role.name.clone(),
            description: role.description.as_ref().map_or_default(ToString::to_string),
            permissions: role.permissions.iter().take(SHOWN).cloned().collect(),
            more: role.permissions.len().saturating_sub(SHOWN),
            groups: binding::groups_with(permit.rows(), permit.account(), &role.name)?.len(),
        })
    }
}

/// The number of rows as text, from at most [`COUNTED`] + 1 rows that were read.
pub(super) fn counted(found: usize) -> String {
    if found > COUNTED { format!("{COUNTED}+") } else { found.to_string() }
}

/// The places that refer to a role, each with the effect of deleting it.
async fn references(page: &Page<'_>, role: &RoleName) -> Result<Vec<String>, Problem> {
    let (rows, account) = (page.view, page.account);
    let effect = if level::of(rows)? >= level::INVITATIONS {
        "The role is removed there."
    } else {
        "Until all nodes are upgraded, you have to remove it there yourself."
    };
    let mut references = Vec::new();
    if settings::of(rows, account)?.registration.roles().contains(role) {
        references.push(format!("Registration assigns it to new users. {effect}"));
    }
    let (view, name) = (rows.clone(), role.clone());
    match page.app.scans.run(account, move || invitation::count_with_role(&view, account, &name)).await?? {
        0 => {}
        1 => references.push(format!("1 invitation assigns it. {effect}")),
        count => references.push(format!("{} invitations assign it. {effect}", separated(count))),
    }
    match bindings::of_role(page, role)?.len() {
        0 => {}
        1 => references.push("1 binding to a group or on a resource is deleted with it.".to_owned()),
        count if count > bindings::MAX_GRANTEES => {
            references.push("All its bindings to groups and on resources are deleted with it.".to_owned());
        }
        count => references.push(format!("{count} bindings to groups or on resources are deleted with it.")),
    }
    let names_it = "in an access rule or a claim. The role no longer gives access or claims there.";
    match options::clients_naming_role(rows, account, role)?.len() {
        0 => {}
        1 => references.push(format!("1 application names it {names_it}")),
        count => references.push(format!("{} applications name it {names_it}", separated(count))),
    }
    if sign_in::of(rows, account)?.demand.is_some_and(|demand| demand.roles.contains(role)) {
        let text = "MFA is required of its members, and will no longer be required of them for this role. The name stays in that \
                    setting, and applies to a new role with the same name.";
        references.push(text.to_owned());
    }
    Ok(references)
}

/// A number with separators.
fn separated(number: usize) -> String {
    grouped(number as u64)
}

/// The role in the path. For an unknown name, the error contains the most similar one.
fn existing(permit: &Permit<ReadRoles>, name: &str) -> Result<Stored<Role>, Problem> {
    find_role_as_reader(permit.rows(), permit.account(), name)?
        .map_err(|input| Problem::not_found(input.sentence()))
}

async fn list(page: &Page<'_>) -> Answer {
    let listing = page.caller.authorize_listing::<ReadRoles>(page.view, page.view)?;
    let query: ListQuery = page.call.query()?;
    let after = query.after.as_deref().and_then(|name| RoleName::parse(name).ok());
    let search = query.search();

    let rows = find_matches::<Stored<Role>>(
        PAGE + 1,
        |last, size| listing.roles(last.map(|row| &row.value.name).or(after.as_ref()), size),
        |row| Ok(search.matches(row.value.name.as_str())),
    )?;
    let list = Listed::new(&page.call.path(), &query, rows, |row| row.value.name.as_str());
    let list = list.show(|row| RoleRow::new(listing.permit(), &row.value))?;

    let roles = list.rows.iter().map(|row| Entitlement::Role(row.name.clone())).collect();
    let counts = MemberCounts::of_each(page, roles).await?;
    let template = Roles {
        frame: Frame::new(page, Section::Roles, "Roles")?,
        list,
        counts,
        administrators: effective_access::link_to_administrators(page)?,
        is_lenient: page.holds(permission::READ_SETTINGS)?
            && !delegation::is_strict(page.view, page.account)?,
        may_write: page.holds(permission::WRITE_ROLES)?,
    };
    page.show(&template)
}

async fn role_page(page: &Page<'_>, name: &str) -> Answer {
    show_role(page, name, None).await
}

async fn all_users(page: &Page<'_>, name: &str) -> Answer {
    let role = existing(&page.current_permit()?, name)?.value;
    MembersHeader::of_role(page, &role).await?.show_all_users(page).await
}

/// The page, with the rejected value for a new member.
async fn show_role(page: &Page<'_>, name: &str, invalid: Option<FieldInput>) -> Answer {
    let permit = page.current_permit::<ReadRoles>()?;
    let (rows, account) = (permit.rows(), permit.account());
    let role = existing(&permit, name)?.value;
    let after = page.call.query::<Cursor>()?.principal();
    let found = membership::members_of(rows, account, &role.name, after.as_ref(), BATCH + 1)?;
    let status = if invalid.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let input = page.holds_or_manages(permission::ASSIGN_ROLES)?.then(|| invalid.unwrap_or_default());
    let members = Members::new(page, page_of(page, &role.name), found, input).await?;
    let header = MembersHeader::of_role(page, &role).await?;
    let template = RolePage {
        header,
        frame: Frame::new(page, Section::Roles, role.name.to_string())?,
        members,
        grantees: Grantees::of_role(page, &role.name)?,
        has_groups: !binding::groups_with(rows, account, &role.name)?.is_empty(),
        applications: AssignedApplications::of_role(page, &role.name)?,
        may_check: page.holds(permission::CHECK)?,
        manages: ManagesPanel::new(page, &role.name)?,
        role,
    };
    page.render(status, &template)
}

fn page_of(page: &Page<'_>, role: &RoleName) -> String {
    format!("/console/{}/roles/{role}", page.account)
}

async fn add(page: &Page<'_>, name: &str) -> Answer {
    let MemberInput { who } = picker::read_form(page)?;
    match find(page, &who)? {
        Ok(member) => change_member(page, name, member, true).await,
        Err(input) => show_role(page, name, Some(input)).await,
    }
}

async fn remove(page: &Page<'_>, name: &str) -> Answer {
    let MemberInput { who } = page.form()?;
    match find(page, &who)? {
        Ok(member) => change_member(page, name, member, false).await,
        Err(input) => Err(Problem::not_found(input.sentence())),
    }
}

async fn change_member(page: &Page<'_>, name: &str, principal: Principal, is_added: bool) -> Answer {
    let role = RoleName::parse(name)?;
    let path = page_of(page, &role);
    let who = quoted(&Names::new(page)?.of(&principal)?.name);
    let give = Action::AssignRole { principal, role: role.clone() };
    let take = Action::UnassignRole { principal, role: role.clone() };
    let (action, opposite, message, verb) = if is_added {
        (give, take, format!("The role {role} was assigned to {who}."), "remove")
    } else {
        (take, give, format!("The role {role} was removed from {who}."), "add")
    };
    let fields = vec![("members".to_owned(), principal.to_string())];
    let undo = Undo { action: format!("{path}/{verb}"), fields };
    let resource = Some(Resource::shown_with_roles(page.view, principal)?);
    let question = Question::about_role(Section::Roles, path, (&role, &who), is_added);
    Reversible { action, message, opposite, undo, resource }.confirm_and_execute(page, question).await
}

async fn ask_to_delete(page: &Page<'_>, name: &str) -> Answer {
    let permit = page.permit::<ReadRoles>()?;
    let Stored { revision, value: Role { name: role, .. } } = existing(&permit, name)?;
    let action = Action::DeleteRole { role: role.clone() };
    let preview = AccessPreview::attempt(page, &action).await??;
    let notes = references(page, &role).await?;
    let frame = Frame::new(page, Section::Roles, format!("Delete the role {role}?"))?;
    let same = by_api(&frame, "DELETE", &format!("roles/{role}"));
    let template = Irreversible {
        frame,
        text: "The role is removed from all its members at once.".to_owned(),
        preview: Some(preview.with_notes(notes)),
        fields: vec![("revision", revision.to_string())],
        button: "Delete role",
        back: page_of(page, &role),
        same,
    };
    page.show(&template)
}

async fn delete(page: &Page<'_>, name: &str) -> Answer {
    let Change { revision } = page.form()?;
    let role = RoleName::parse(name)?;
    // Another user may have changed the permissions since the page showed the effect of the deletion.
    page.execute_if(Resource::Role(role.clone()), revision, Action::DeleteRole { role: role.clone() })
        .await?;
    let roles = format!("/console/{}/roles", page.account);
    page.done(&roles, &format!("The role {role} was deleted."), None)
}
