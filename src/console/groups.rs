//! `/console/{account}/groups`: groups of users, service accounts and other groups, with the roles that they give their members.
//!
//! No page offers `add-role` and `remove-role`, which change the direct roles of each current member. They stay for the forms of
//! earlier releases, which a browser can still send during an upgrade.

mod direct_grants;
mod form;
mod managers;
pub(super) mod member;
mod related;
mod requests;

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::access_policies::PolicyPanel;
use super::bindings::{Assignments, grants_of_group};
use super::directories::managed::ManagedBy;
use super::effective_access::{AssignedApplications, MemberCounts, MembersHeader};
use super::frame::{Frame, Section, Undo};
use super::listed::{ListQuery, Listed, PAGE, find_matches};
use super::members::{BATCH, Cursor, FieldInput, Members, find, find_role};
use super::organizations::find_page_of_group;
use super::page::{Page, page};
use super::picker;
use super::time::Moment;
use crate::api::call::{Call, bad_id};
use crate::api::openid::redirect;
use crate::api::{Answer, Route};
use crate::app::permit::ReadGroups;
use crate::app::read_budget::BudgetClass;
use crate::app::{Failure, Permit};
use crate::domain::authority::permission;
use crate::domain::effective::Entitlement;
use crate::domain::group::ldap_name::LdapNames;
use crate::domain::group::{self, Group, nested};
use crate::domain::{
    Action, GroupId, MAX_TRANSACTION, Principal, RoleName, Stored, directory, end_date, membership,
};
use crate::http::problem::Problem;
use managers::ManagersPanel;
use member::{Membership, StartPage};
use related::Nesting;
pub(super) use related::{GroupLink, links};
use requests::RequestsPanel;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/groups", by_handler => list),
        page!(GET "/console/{account}/groups/{group}", or_manager(permission::READ_GROUPS) => group_page),
        page!(GET "/console/{account}/groups/{group}/users", or_manager(permission::READ_GROUPS) => all_users),
        page!(POST "/console/{account}/groups/{group}/add", or_manager(permission::WRITE_GROUPS) => change_member, true),
        page!(POST "/console/{account}/groups/{group}/remove", or_manager(permission::WRITE_GROUPS) => change_member, false),
        page!(GET "/console/{account}/groups/{group}/end-date", or_manager(permission::WRITE_GROUPS) => member::end_form),
        page!(POST "/console/{account}/groups/{group}/end-date", or_manager(permission::WRITE_GROUPS) => member::save_end),
        page!(POST "/console/{account}/groups/{group}/add-group", or_manager(permission::WRITE_GROUPS) => related::change_child, true),
        page!(POST "/console/{account}/groups/{group}/remove-group", or_manager(permission::WRITE_GROUPS) => related::change_child, false),
        page!(POST "/console/{account}/groups/{group}/add-role", permission::ASSIGN_ROLES => add_role),
        page!(POST "/console/{account}/groups/{group}/remove-role", permission::ASSIGN_ROLES => remove_role),
        page!(POST "/console/{account}/groups/{group}/restore-role", by_handler => restore_role),
        page!(GET "/console/{account}/groups/{group}/requests", permission::WRITE_GROUPS => requests::show_form),
        page!(POST "/console/{account}/groups/{group}/requests", permission::WRITE_GROUPS => requests::save),
        page!(GET "/console/{account}/groups/{group}/managers", permission::WRITE_ROLES => managers::show_form),
        page!(POST "/console/{account}/groups/{group}/managers", permission::WRITE_ROLES => managers::save),
        page!(GET "/console/{account}/new-group", permission::WRITE_GROUPS => form::new_form),
        page!(POST "/console/{account}/new-group", permission::WRITE_GROUPS => form::create),
        page!(GET "/console/{account}/groups/{group}/edit", permission::WRITE_GROUPS => form::edit_form),
        page!(POST "/console/{account}/groups/{group}/edit", permission::WRITE_GROUPS => form::update),
        page!(POST "/console/{account}/groups/{group}/restore", by_apply => form::restore),
        page!(GET "/console/{account}/groups/{group}/delete", permission::WRITE_GROUPS => form::ask_to_delete).budget(BudgetClass::Write),
        page!(POST "/console/{account}/groups/{group}/delete", by_apply => form::delete),
    ]
}

#[derive(Template)]
#[template(path = "groups.html", config = "pages/askama.toml")]
struct Groups {
    frame: Frame,
    list: Listed<GroupRow>,
    /// One for each row.
    counts: Vec<MemberCounts>,
    may_write: bool,
}

struct GroupRow {
    id: GroupId,
    name: String,
    description: String,
    /// The number of groups directly inside it.
    groups: usize,
}

#[derive(Template)]
#[template(path = "group.html", config = "pages/askama.toml")]
struct GroupPage {
    frame: Frame,
    header: MembersHeader,
    group: Group,
    created: Moment,
    members: Members,
    managed_by: ManagedBy,
    /// The URL of this page.
    path: String,
    nesting: Nesting,
    /// `None` if the user may not see them; the same for `applications`.
    roles: Option<Assignments>,
    applications: Option<AssignedApplications>,
    policies: Option<PolicyPanel>,
    managers: Option<ManagersPanel>,
    requests: Option<RequestsPanel>,
    /// Whether an identity provider maps one of its groups to this one.
    is_mapped: bool,
    has_ldap_name: bool,
    may_assign: bool,
}

/// A typed value that was rejected.
enum InvalidInput {
    Member(FieldInput),
    Group(FieldInput),
}

#[derive(Deserialize)]
struct OneRole {
    #[serde(default)]
    role: String,
    /// For an undo: the revision whose role assignments are restored.
    #[serde(default)]
    then: u64,
}

/// The members who should have a role.
#[derive(Clone, Copy)]
enum Holders {
    All,
    Nobody,
    /// The members who had the role at this revision.
    AsOf(u64),
}

/// In larger groups, a role cannot be assigned to all members at once.
const MAX_MEMBERS: usize = 1_000;

fn page_of(page: &Page<'_>, group: GroupId) -> String {
    format!("/console/{}/groups/{group}", page.account)
}

/// The groups of a principal, sorted by name. The caller has checked that the signed-in user may read groups.
pub(super) fn groups_of(page: &Page<'_>, principal: &Principal) -> Result<Vec<(GroupId, String)>, Problem> {
    let mut list = Vec::new();
    for id in group::groups_of(page.view, page.account, principal)? {
        list.extend(group::find(page.view, page.account, id)?.map(|row| (id, row.value.name.to_string())));
    }
    list.sort_by_cached_key(|(_, name)| name.to_lowercase());
    Ok(list)
}

/// The group in the path.
fn existing(permit: &Permit<ReadGroups>, call: &Call) -> Result<Stored<Group>, Problem> {
    let id = call.parameter("group").parse().map_err(|_| bad_id())?;
    let missing = || Problem::not_found("This group does not exist, or was deleted.");
    group::find(permit.rows(), permit.account(), id)?.ok_or_else(missing)
}

async fn list(page: &Page<'_>) -> Answer {
    let listing = page.caller.authorize_listing::<ReadGroups>(page.view, page.view)?;
    let (rows, account) = (listing.permit().rows(), listing.permit().account());
    let query: ListQuery = page.call.query()?;
    let search = query.search();
    let after = query.after.as_deref();

    let found = find_matches::<Stored<Group>>(
        PAGE + 1,
        |last, size| listing.groups_by_name(last.map(|row| row.value.name.as_str()).or(after), size),
        |row| Ok(search.matches(row.value.name.as_str())),
    )?;
    let list = Listed::new(&page.call.path(), &query, found, |row| row.value.name.as_str());
    let list = list.show(|Stored { value: Group { id, name, description, .. }, .. }| {
        Ok(GroupRow {
            id,
            name: name.to_string(),
            description: description.map_or_default(String::from),
            groups: nested::children_of(rows, account, id)?.len(),
        })
    })?;

    let groups = list.rows.iter().map(|row| Entitlement::Group(row.id)).collect();
    let counts = MemberCounts::of_each(page, groups).await?;
    let template = Groups {
        frame: Frame::new(page, Section::Groups, "Groups")?,
        list,
        counts,
        may_write: page.holds(permission::WRITE_GROUPS)?,
    };
    page.show(&template)
}

async fn group_page(page: &Page<'_>) -> Answer {
    // Bindings, reviews and audit records link here with the ID of any group.
    if let Ok(id) = page.call.parameter("group").parse()
        && let Some(url) = find_page_of_group(page, id)?
    {
        return redirect(&url);
    }
    show_group(page, None).await
}

async fn all_users(page: &Page<'_>) -> Answer {
    let group = existing(&page.current_permit()?, page.call)?.value;
    MembersHeader::of_group(page, &group).await?.show_all_users(page).await
}

async fn show_group(page: &Page<'_>, invalid: Option<InvalidInput>) -> Answer {
    let permit = page.current_permit::<ReadGroups>()?;
    let group = existing(&permit, page.call)?.value;
    let after = page.call.query::<Cursor>()?.principal();
    let found = group::members_of(permit.rows(), permit.account(), group.id, after.as_ref(), BATCH + 1)?;
    let status = if invalid.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let (member, child) = match invalid {
        Some(InvalidInput::Member(input)) => (Some(input), None),
        Some(InvalidInput::Group(input)) => (None, Some(input)),
        None => (None, None),
    };
    let managed_by = ManagedBy::new(page, directory::of_group(page.view, page.account, group.id)?)?;
    let may_change_members = managed_by.name.is_none() && page.holds_or_manages(permission::WRITE_GROUPS)?;
    let member = may_change_members.then(|| member.unwrap_or_default());
    let takes_dates = end_date::is_allowed_in(page.view, page.account, group.id)?;
    let end = member::picker_field(page)?.filter(|_| takes_dates);
    let members = Members::new(page, page_of(page, group.id), found, member).await?;
    let members = members.with_ends(page, group.id, end)?;
    let grants = page.holds(permission::READ_ROLES)?.then(|| grants_of_group(page, group.id)).transpose()?;
    let roles = grants.map(|grants| Assignments::new(page, grants, Some(&members.of))).transpose()?;
    let header = MembersHeader::of_group(page, &group).await?;
    let template = GroupPage {
        header,
        is_mapped: !takes_dates && managed_by.name.is_none(),
        frame: Frame::new(page, Section::Groups, group.name.to_string())?,
        members,
        created: Moment::new(group.created_at, page.now()),
        managed_by,
        path: page_of(page, group.id),
        nesting: Nesting::new(page, group.id, child)?,
        roles,
        applications: AssignedApplications::of_group(page, group.id)?,
        policies: PolicyPanel::of_group(page, group.id)?,
        managers: ManagersPanel::of(page, group.id)?,
        requests: RequestsPanel::of(page, group.id)?,
        has_ldap_name: LdapNames::of_all(page.view, page.account).has_own_name(&group)?,
        may_assign: page.holds(permission::ASSIGN_ROLES)?,
        group,
    };
    page.render(status, &template)
}

async fn change_member(page: &Page<'_>, is_added: bool) -> Answer {
    let group = existing(&page.current_permit()?, page.call)?.value.id;
    let member = match find(page, &picker::chosen(page, &["members", "who"])?)? {
        Ok(member) => member,
        Err(input) => return show_group(page, Some(InvalidInput::Member(input))).await,
    };

    let membership = Membership::new(page, StartPage::Group, group, member)?;
    if is_added { membership.add().await } else { membership.remove().await }
}

async fn add_role(page: &Page<'_>) -> Answer {
    set_role(page, Holders::All).await
}

async fn remove_role(page: &Page<'_>) -> Answer {
    set_role(page, Holders::Nobody).await
}

async fn restore_role(page: &Page<'_>) -> Answer {
    let OneRole { then, .. } = page.form()?;
    page.require(permission::ASSIGN_ROLES)?;
    set_role(page, Holders::AsOf(then)).await
}

/// Assigns a role to members of a group and removes it from the others, a hundred at a time.
async fn set_role(page: &Page<'_>, holders: Holders) -> Answer {
    let request = page.request()?;
    let rows = page.rows_for(&request);
    let permit = page.permit_at::<ReadGroups>(&rows)?;
    let group = existing(&permit, page.call)?.value.id;
    let OneRole { role, .. } = page.form()?;
    let role = match find_role(page, &rows, &role)? {
        Ok(role) => role.value.name,
        Err(input) => {
            return Err(Problem::new(StatusCode::UNPROCESSABLE_ENTITY, "invalid_value", input.sentence()));
        }
    };
    let changes = changes(&permit, group, &role, holders)?;
    let path = page_of(page, group);
    let Some((member, is_given)) = changes.first().copied() else {
        return page.done(&path, "No changes were needed.", None);
    };
    let (mut changed, mut before, mut rest) = (0, None, String::new());
    for (step, part) in (0..).zip(changes.chunks(MAX_TRANSACTION)) {
        let request = if step == 0 { request.clone() } else { request.step(step) };
        let actions = part.iter().map(|(member, is_given)| assignment(*member, &role, *is_given)).collect();
        match page.submit(&request, Action::Transaction(actions)).await {
            Ok(done) => {
                changed += part.len();
                before = before.or(Some(done.revision.saturating_sub(1)));
            }
            Err(failure) => {
                let problem = page.problem(failure);
                if changed == 0 {
                    return Err(problem);
                }
                rest = format!(" The rest failed: {}", problem.detail());
                break;
            }
        }
    }
    let members = if changed == 1 { "1 member".to_owned() } else { format!("{changed} members") };
    let message = match holders {
        Holders::All => format!("The role {role} was assigned to {members}.{rest}"),
        Holders::Nobody => format!("The role {role} was removed from {members}.{rest}"),
        Holders::AsOf(_) => format!("The previous assignments of the role {role} were restored.{rest}"),
    };
    let opposite = assignment(member, &role, !is_given);
    let is_allowed = page.may(page.view, &opposite).unwrap_or_default();
    let undo = before.filter(|_| is_allowed).map(|before| Undo {
        action: format!("{path}/restore-role"),
        fields: vec![("role".to_owned(), role.to_string()), ("then".to_owned(), before.to_string())],
    });
    page.done(&path, &message, undo)
}

/// The members whose roles must change, and whether they get the role.
fn changes(
    permit: &Permit<ReadGroups>,
    group: GroupId,
    role: &RoleName,
    holders: Holders,
) -> Result<Vec<(Principal, bool)>, Problem> {
    let (rows, account) = (permit.rows(), permit.account());
    let members = group::members_of(rows, account, group, None, MAX_MEMBERS + 1)?;
    if members.len() > MAX_MEMBERS {
        let why = format!(
            "This group has more than {MAX_MEMBERS} members. Filter the user list by it, and assign the role there."
        );
        return Err(Problem::new(StatusCode::UNPROCESSABLE_ENTITY, "limit_reached", why));
    }
    let then = match holders {
        Holders::AsOf(revision) => Some(rows.as_of(revision).map_err(Failure::from)?),
        Holders::All | Holders::Nobody => None,
    };
    let should_hold = |member: &Principal| match (&then, holders) {
        (Some(then), _) => membership::is_member(then, account, member, role),
        (None, holders) => matches!(holders, Holders::All),
    };
    let changes = members.into_iter().filter_map(|member| {
        let is_given = should_hold(&member);
        (membership::is_member(rows, account, &member, role) != is_given).then_some((member, is_given))
    });
    Ok(changes.collect())
}

fn assignment(principal: Principal, role: &RoleName, is_given: bool) -> Action {
    let role = role.clone();
    if is_given { Action::AssignRole { principal, role } } else { Action::UnassignRole { principal, role } }
}
