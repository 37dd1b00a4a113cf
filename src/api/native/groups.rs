//! Groups of users, service accounts and other groups.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};
use warp::http::StatusCode;

use super::access_requests::settings::RequestsField;
use super::memberships::{Changed, PrincipalView, Reach, parse_principal};
use super::transactions::named;
use super::{Api, Operation, end_dates, location, route};
use crate::app::App;
use crate::app::permit::ReadGroups;
use crate::call::bad_id;
use crate::domain::access_request::AccessRequestCommand;
use crate::domain::authority::permission;
use crate::domain::group::ldap_name::LdapNames;
use crate::domain::group::{self, Group, GroupChanges, GroupCommand, NewGroup, nested};
use crate::domain::{
    AccountId, Action, GroupId, Label, Principal, Read, Rejection, Reply, Resource, Stored, directory,
};
use crate::fields::{LabelText, PageSizeText, Rfc3339, Title, UuidText};
use crate::handler::{Created, Json, Listed, NoContent, Query, Shown, Tagged};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::names::given;
use crate::reply::{Page, PageQuery};
use crate::signed::{Lister, Reader, ReaderOf, WriteGroups, Writer, atomically};

pub(super) fn operations() -> Vec<Operation> {
    let new_group = json!({"name": "Engineering", "description": "Builds the shop"});
    let patch = json!({"name": "Development"});
    let members = json!({"members": ["users/me"]});
    vec![
        route!(GET "/v1/accounts/{account}/groups" => list)
            .read("listGroups", "Lists the groups")
            .about("Without the permission, a manager of named groups gets those groups."),
        route!(POST "/v1/accounts/{account}/groups" => create)
            .write("createGroup", "Creates a group")
            .about("Its name is unique in the account, ignoring case. Give it roles with `POST /bindings`.")
            .example(new_group)
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/groups/{group}" => show, group)
            .read("getGroup", "Shows a group"),
        route!(PATCH "/v1/accounts/{account}/groups/{group}" => change, group)
            .write("updateGroup", "Changes a group")
            .about(
                "A change of `requests` requires step-up, the right to add members, and `*` or a role that manages all groups. It \
                 is 409 `managed_elsewhere` if a directory or a group mapping sets the members.",
            )
            .guarded()
            .example(patch)
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/groups/{group}" => remove, group)
            .write("deleteGroup", "Deletes a group; its members stay")
            .about("The status is 409 `would_lock_out` if you can administer only because an access policy exempts it.")
            .refuses(&[409])
            .guarded(),
        route!(GET "/v1/accounts/{account}/groups/{group}/members" => list_members, group)
            .read("listGroupMembers", "Lists the users and service accounts in a group"),
        route!(PUT "/v1/accounts/{account}/groups/{group}/members" => set_members, group)
            .write("setGroupMembers", "Replaces all members of a group")
            .about("At most 1000 members, each as `users/{user}` or `service-accounts/{service}`. Groups in the group stay.")
            .example(members)
            .refuses(&[409]),
        route!(PUT "/v1/accounts/{account}/groups/{group}/members/users/{user}" => add, group, "users", user)
            .write("addUserToGroup", "Adds a user to a group")
            .about("If it is in the group already, `changed` is `false`.")
            .refuses(&[409]),
        route!(PUT "/v1/accounts/{account}/groups/{group}/members/service-accounts/{service}" => add, group, "service-accounts", service)
            .write("addServiceAccountToGroup", "Adds a service account to a group")
            .about("If it is in the group already, `changed` is `false`.")
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/groups/{group}/members/users/{user}" => take_out, group, "users", user)
            .write("removeUserFromGroup", "Removes a user from a group")
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/groups/{group}/members/service-accounts/{service}" => take_out, group, "service-accounts", service)
            .write("removeServiceAccountFromGroup", "Removes a service account from a group"),
        route!(GET "/v1/accounts/{account}/users/{user}/groups" => list_of)
            .read("listUserGroups", "Lists the groups that a user is in"),
        route!(GET "/v1/accounts/{account}/service-accounts/{service}/groups" => list_of)
            .read("listServiceAccountGroups", "Lists the groups that a service account is in"),
        route!(GET "/v1/accounts/{account}/groups/{group}/members/groups" => list_nested, group)
            .read("listGroupsInGroup", "Lists the groups in a group"),
        route!(PUT "/v1/accounts/{account}/groups/{group}/members/groups/{member}" => nest, group, member)
            .write("addGroupToGroup", "Adds a group to a group")
            .about("Its members inherit the roles of the outer group. A cycle is rejected with `group_cycle`.")
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/groups/{group}/members/groups/{member}" => unnest, group, member)
            .write("removeGroupFromGroup", "Removes a group from a group"),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = Group)]
pub(super) struct GroupView {
    /// The group's ID.
    id: UuidText,
    /// The name: 1 to 200 characters, unique in the account, ignoring case.
    name: String,
    /// What it is for: at most 200 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    description: Option<LabelText>,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When it was last changed (RFC 3339).
    updated_at: Rfc3339,
    /// The ID of the SCIM directory that manages it. Others cannot change the name and the members.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    managed_by: Option<UuidText>,
    /// Present if LDAP cannot tell the name from that of another group. LDAP applications then see this group under its ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    warning: Option<String>,
    /// Only in the groups of a user or service account: when its direct membership ends (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    expires_at: Option<Rfc3339>,
    /// Present if users can request the group.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    requests: Option<RequestsField>,
}

const LDAP_WARNING: &str = "LDAP cannot tell this name from that of another group, so LDAP applications see this group under its \
                            ID. Choose a name that differs by more than spaces.";

impl GroupView {
    pub(super) fn new(rows: &dyn Read, account: AccountId, group: &Group) -> Result<Self, Rejection> {
        let has_own_name = LdapNames::of_all(rows, account).has_own_name(group)?;
        Ok(Self {
            id: UuidText::new(group.id),
            name: group.name.to_string(),
            description: group.description.as_ref().map(LabelText::new),
            created_at: Rfc3339::from(group.created_at),
            updated_at: Rfc3339::from(group.updated_at),
            managed_by: directory::groups::manager_of(rows, account, group.id)?.map(UuidText::new),
            warning: (!has_own_name).then(|| LDAP_WARNING.to_owned()),
            expires_at: None,
            requests: RequestsField::read(rows, account, group.id)?,
        })
    }

    /// The group among those of `member`.
    pub(super) fn of_member(
        app: &App,
        rows: &View,
        account: AccountId,
        group: &Group,
        member: &Principal,
    ) -> Result<Self, Rejection> {
        let expires_at = end_dates::show_member(app, rows, account, group.id, member)?;
        Ok(Self { expires_at, ..Self::new(rows, account, group)? })
    }

    fn page(
        rows: &dyn Read,
        account: AccountId,
        groups: &[Stored<Group>],
        limit: usize,
    ) -> Result<Page<Self>, Rejection> {
        let views =
            groups.iter().map(|row| Self::new(rows, account, &row.value)).collect::<Result<Vec<_>, _>>()?;
        Ok(Page::new(views, limit, |view| view.id.to_string(), |view| view))
    }
}

#[derive(Deserialize, ToSchema)]
#[schema(as = NewGroup)]
#[serde(deny_unknown_fields)]
struct GroupRequest {
    /// The name: 1 to 200 characters, unique in the account, ignoring case.
    name: Title,
    /// What it is for: at most 200 characters.
    description: Option<LabelText>,
}

/// The changes. `null` or an empty text deletes the description.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct GroupPatch {
    /// The name: 1 to 200 characters, unique in the account, ignoring case.
    #[serde(default)]
    #[schema(value_type = Option<Title>)]
    name: Patch<String>,
    /// What it is for: at most 200 characters.
    #[serde(default)]
    #[schema(value_type = Option<LabelText>)]
    description: Patch<String>,
    /// Lets users request the group. It is replaced as a whole. `null` removes it, which cancels pending requests and activations.
    #[serde(default)]
    #[schema(value_type = Option<RequestsField>)]
    requests: Patch<RequestsField>,
}

#[derive(Deserialize, ToSchema)]
#[schema(as = GroupMembers)]
#[serde(deny_unknown_fields)]
struct Members {
    /// The complete list of members, each as `users/{user}` or `service-accounts/{service}`: at most 1000.
    #[schema(min_items = 0, max_items = 1_000)]
    members: Vec<String>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct GroupQuery {
    /// Only the group with this name, ignoring case.
    name: Option<String>,
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` from the previous page.
    cursor: Option<String>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct MemberQuery {
    /// `true` includes the members of nested groups, at any depth.
    transitive: Option<bool>,
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` from the previous page.
    cursor: Option<String>,
}

async fn list(by: Lister<ReadGroups>, query: Query<'_, GroupQuery>) -> Result<Listed<GroupView>, Problem> {
    let Lister { signed, listing } = by;
    let GroupQuery { mut name, limit, cursor } = query.parse()?;
    // No group has an empty name. A client that forgot the name must not get the first group of the list.
    if query.leaves_empty("name") {
        name = Some(String::new());
    }
    let page = PageQuery { limit, cursor };
    let (limit, after) = (page.limit()?, page.after()?);
    let rows = match name {
        Some(name) => listing.group_named(&name)?.into_iter().collect(),
        None => listing.groups(after, limit + 1)?,
    };
    let page = GroupView::page(listing.permit().rows(), listing.permit().account(), &rows, limit)?;
    Ok(Listed::new(signed.rows.revision(), &page))
}

async fn create(
    by: Writer<WriteGroups>,
    body: Json<'_, GroupRequest>,
) -> Result<Created<GroupView>, Problem> {
    let body = body.parse()?;
    let id = GroupId::new(by.app.draw_id(&by.request)?);
    let description = given(body.description.as_deref(), Label::parse)?;
    let new = NewGroup { id, name: group::parse_name(&body.name)?, description };

    let done = by.execute(Action::Group(GroupCommand::Create(new))).await?;

    let stored = group::find(&done.view, by.account(), id)?.ok_or_else(bad_id)?;
    let view = GroupView::new(&done.view, by.account(), &stored.value)?;
    Ok(Created::new(done.revision, stored.revision, &location(by.account(), "groups", &id), &view))
}

async fn show(by: Reader<ReadGroups>, group: &str) -> Result<Tagged<GroupView>, Problem> {
    let Reader { signed, permit } = by;
    let stored = find_group(permit.rows(), permit.account(), group)?;
    let body = GroupView::new(permit.rows(), permit.account(), &stored.value)?;
    Ok(Tagged::new(signed.rows.revision(), stored.revision, &body))
}

async fn change(
    by: Writer<WriteGroups>,
    group: &str,
    body: Json<'_, GroupPatch>,
) -> Result<Tagged<GroupView>, Problem> {
    let body = body.parse()?;
    let changes = GroupChanges {
        name: body.name.kept("name")?.as_deref().map(group::parse_name).transpose()?,
        description: body.description.as_deref().or("").map(Label::parse).transpose()?,
    };
    let group = resolve_for_writing(&by, group).await?;

    let mut actions = vec![Action::Group(GroupCommand::Update { group, changes })];
    actions.extend(parse_requests(&by, group, &body.requests).await?);
    let done = by.execute_on(Resource::Group(group), atomically(actions)).await?;

    let stored = group::find(&done.view, by.account(), group)?.ok_or_else(bad_id)?;
    let view = GroupView::new(&done.view, by.account(), &stored.value)?;
    Ok(Tagged::new(done.revision, stored.revision, &view))
}

async fn parse_requests(
    by: &Writer<WriteGroups>,
    group: GroupId,
    field: &Patch<RequestsField>,
) -> Result<Vec<Action>, Problem> {
    let configure = |settings| Action::AccessRequest(AccessRequestCommand::Configure { group, settings });
    let field = match field {
        Patch::Keep => return Ok(Vec::new()),
        Patch::Remove => return Ok(vec![configure(None)]),
        Patch::Set(field) => field,
    };

    let rows = by.read_rows().await?;
    // The manager of this group must not learn which others exist.
    by.caller.require(&rows, permission::WRITE_GROUPS)?;
    let mut actions = vec![configure(Some(field.parse(&rows, by.account())?))];
    actions.extend(field.change_strict_mfa(&rows, by.account(), group));
    Ok(actions)
}

async fn remove(by: Writer<WriteGroups>, group: &str) -> Result<NoContent, Problem> {
    let group = resolve_for_writing(&by, group).await?;
    let done = by.execute_on(Resource::Group(group), Action::Group(GroupCommand::Delete { group })).await?;
    Ok(NoContent(done.revision))
}

async fn list_members(
    by: Reader<ReadGroups>,
    api: &Api,
    group: &str,
    query: Query<'_, MemberQuery>,
) -> Result<Listed<PrincipalView>, Problem> {
    let Reader { signed, permit } = by;
    let MemberQuery { transitive, limit, cursor } = query.parse()?;
    let page = PageQuery { limit, cursor };
    let limit = page.limit()?;
    let after = page.after::<String>()?;
    let group = find_group(permit.rows(), permit.account(), group)?.value.id;
    let after = after.map(|text| parse_principal(&text).ok_or_else(bad_id)).transpose()?;
    let members_of = if transitive == Some(true) { nested::all_members_of } else { group::members_of };

    let mut members = Vec::new();
    for member in members_of(permit.rows(), permit.account(), group, after.as_ref(), limit + 1)? {
        members.push((
            member,
            end_dates::show_member(&api.app, permit.rows(), permit.account(), group, &member)?,
        ));
    }

    let page = Page::new(
        members,
        limit,
        |(member, _)| member.to_string(),
        |(member, end)| PrincipalView::new(&member).until(end),
    );
    Ok(Listed::new(signed.rows.revision(), &page))
}

async fn list_nested(
    by: Reader<ReadGroups>,
    group: &str,
    query: Query<'_, MemberQuery>,
) -> Result<Listed<GroupView>, Problem> {
    let Reader { signed, permit } = by;
    let (rows, account) = (permit.rows(), permit.account());
    let MemberQuery { transitive, limit, cursor } = query.parse()?;
    let page = PageQuery { limit, cursor };
    let (limit, after) = (page.limit()?, page.after::<GroupId>()?);
    let group = find_group(rows, account, group)?.value.id;
    let ids: Vec<GroupId> = if transitive == Some(true) {
        nested::below(rows, account, group)?.ids().filter(|id| *id != group).collect()
    } else {
        nested::children_of(rows, account, group)?
    };
    let mut found = Vec::new();
    for id in ids.into_iter().filter(|id| after.is_none_or(|after| *id > after)).take(limit + 1) {
        found.extend(group::find(rows, account, id)?);
    }
    let page = GroupView::page(rows, account, &found, limit)?;
    Ok(Listed::new(signed.rows.revision(), &page))
}

async fn nest(by: Writer<WriteGroups>, group: &str, member: &str) -> Result<Shown<Changed>, Problem> {
    let group = resolve_for_writing(&by, group).await?;
    let member = resolve_for_writing(&by, member).await?;
    change_members(&by, Action::Group(GroupCommand::AddGroup { group, member })).await
}

async fn unnest(by: Writer<WriteGroups>, group: &str, member: &str) -> Result<Shown<Changed>, Problem> {
    let group = resolve_for_writing(&by, group).await?;
    let member = resolve_for_writing(&by, member).await?;
    change_members(&by, Action::Group(GroupCommand::RemoveGroup { group, member })).await
}

async fn set_members(
    by: Writer<WriteGroups>,
    group: &str,
    body: Json<'_, Members>,
) -> Result<Shown<Changed>, Problem> {
    let body = body.parse()?;
    let group = resolve_for_writing(&by, group).await?;
    // All members are resolved with the same rows.
    let rows = by.read_rows().await?;
    let members = body.members.iter().map(|member| {
        let detail = || Problem::not_found(format!("There is no `{member}` in this account."));
        named(&rows, &by.caller, member).map_err(|problem| match problem.status() {
            StatusCode::NOT_FOUND => detail().with("member", member.as_str()),
            _ => problem,
        })
    });
    let members = members.collect::<Result<_, _>>()?;
    change_members(&by, Action::Group(GroupCommand::SetMembers { group, members })).await
}

async fn list_of(
    by: ReaderOf<ReadGroups>,
    api: &Api,
    query: Query<'_, Reach>,
) -> Result<Listed<GroupView>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let ids: Vec<GroupId> = if query.parse()?.transitive == Some(true) {
        nested::all_groups_of(permit.rows(), permit.account(), about)?.ids().collect()
    } else {
        group::groups_of(permit.rows(), permit.account(), about)?
    };
    let mut items = Vec::new();
    for id in ids {
        if let Some(row) = group::find(permit.rows(), permit.account(), id)? {
            items.push(GroupView::of_member(&api.app, permit.rows(), permit.account(), &row.value, about)?);
        }
    }
    Ok(Listed::whole(signed.rows.revision(), items))
}

async fn add(
    by: Writer<WriteGroups>,
    group: &str,
    collection: &str,
    member: &str,
) -> Result<Shown<Changed>, Problem> {
    let group = resolve_for_writing(&by, group).await?;
    let member = by.resolve_principal(collection, member).await?;
    change_members(&by, Action::Group(GroupCommand::AddMember { group, member })).await
}

async fn take_out(
    by: Writer<WriteGroups>,
    group: &str,
    collection: &str,
    member: &str,
) -> Result<Shown<Changed>, Problem> {
    let group = resolve_for_writing(&by, group).await?;
    let member = by.resolve_principal(collection, member).await?;
    change_members(&by, Action::Group(GroupCommand::RemoveMember { group, member })).await
}

pub(super) async fn change_members(
    by: &Writer<WriteGroups>,
    action: Action,
) -> Result<Shown<Changed>, Problem> {
    let done = by.execute(action).await?;
    let changed = done.reply != Reply::Changed(false);
    Ok(Shown::new(done.revision, &Changed { changed }))
}

/// The ID of the group that a path names. A UUID is never a name, so no group can be named to pass for another.
pub fn resolve_group(rows: &dyn Read, account: AccountId, text: &str) -> Result<Option<GroupId>, Rejection> {
    if let Ok(id) = text.parse() {
        return Ok(Some(id));
    }
    let Ok(name) = group::parse_name(text) else { return Ok(None) };
    Ok(group::find_named(rows, account, name.as_str())?.map(|row| row.value.id))
}

pub(super) fn find_group(rows: &dyn Read, account: AccountId, text: &str) -> Result<Stored<Group>, Problem> {
    let id = resolve_group(rows, account, text)?.ok_or_else(bad_id)?;
    group::find(rows, account, id)?.ok_or_else(bad_id)
}

/// This node may be behind, and a name may belong to another group by now, so the leader is asked for names.
pub(super) async fn resolve_for_writing(by: &Writer<WriteGroups>, text: &str) -> Result<GroupId, Problem> {
    if let Ok(id) = text.parse() {
        return Ok(id);
    }
    let rows = by.read_rows().await?;
    resolve_group(&rows, by.account(), text)?.ok_or_else(bad_id)
}
