//! Transactions: several actions that are applied together or not at all, if the preconditions of the client hold.

pub(super) mod schema;

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use super::bindings::{self, NewBinding};
use super::new_user::NewUser;
use super::resources::{self, DeleteResource, SetResource};
use super::roles::{NewRole, RolePatch, role_name};
use super::users::UserPatch;
use super::{Api, Operation, find_principal, find_user, references, route};
use crate::app::{Caller, Request};
use crate::call::bad_id;
use crate::domain::authority::permission;
use crate::domain::binding::Grantee;
use crate::domain::group::GroupCommand;
use crate::domain::user::{UserCommand, UserStatus};
use crate::domain::{Action, Expectation, MAX_TRANSACTION, Principal, Rejection, Resource, UserId};
use crate::handler::{Json, Shown};
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::signed::{Varied, Writer};
use conclave_cluster::state::View;

pub(super) fn operations() -> Vec<Operation> {
    let transaction = json!({
        "preconditions": [{"resource": "roles/developer", "revision": 0}],
        "actions": [
            {"action": "create_role", "name": "developer", "permissions": ["orders:read"]},
            {"action": "create_user", "name": "dev", "email": "dev@example.com", "password": "KettleOnShelf9"},
            {"action": "assign_role", "principal": "service-accounts/payment-service", "role": "developer"},
        ],
    });
    vec![
        route!(POST "/v1/accounts/{account}/transactions" => commit)
            .write("commitTransaction", "Applies several actions atomically")
            .about(
                "1 to 100 actions, each evaluated after the previous ones. `preconditions` list the revisions \
                 that resources must still have; 0 means that the resource must not exist.",
            )
            .example(transaction)
            .refuses(&[403, 409, 412]),
    ]
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Transaction {
    /// Revisions that resources must still have. If one differs, the status is 412 and nothing is changed.
    #[serde(default, deserialize_with = "or_default")]
    preconditions: Vec<Precondition>,
    /// 1 to 100 actions, applied in order, all or none.
    #[schema(min_items = 1, max_items = 100)]
    actions: Vec<Step>,
}

/// A precondition. Except on the caller's own resources, it requires a permission to read or change that kind of
/// resource.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Precondition {
    /// `account`, `users/{user}`, `passwords/{user}`, `service-accounts/{service}`, `roles/{role}` or
    /// `resources/{type}/{id}`.
    resource: String,
    /// The revision in the resource's `ETag`; 0 if the resource must not exist.
    revision: u64,
}

/// One action. `principal` is `users/{user}` or `service-accounts/{service}`.
#[derive(Deserialize)]
#[serde(tag = "action", rename_all = "snake_case", deny_unknown_fields)]
enum Step {
    CreateUser(NewUser),
    UpdateUser { user: String, changes: UserPatch },
    DisableUser { user: String },
    EnableUser { user: String },
    DeleteUser { user: String },
    CreateRole(NewRole),
    UpdateRole { role: String, changes: RolePatch },
    DeleteRole { role: String },
    AssignRole { principal: String, role: String },
    UnassignRole { principal: String, role: String },
    EndSessions { principal: String },
    CreateBinding(NewBinding),
    DeleteBinding { principal: String, role: String, on: String },
    AddGroupMember { group: String, member: String },
    RemoveGroupMember { group: String, member: String },
    SetResource(SetResource),
    DeleteResource(DeleteResource),
}

impl PartialSchema for Step {
    fn schema() -> RefOr<Schema> {
        schema::of_transaction()
    }
}

impl ToSchema for Step {
    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        schemas.push((UserPatch::name().into_owned(), UserPatch::schema()));
        schemas.push((RolePatch::name().into_owned(), RolePatch::schema()));
    }
}

/// The result of an action.
#[derive(Serialize, ToSchema)]
#[schema(as = StepResult)]
struct StepView {
    /// The ID of the new user, for `create_user`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id: Option<String>,
}

#[derive(Serialize, ToSchema)]
struct Committed {
    /// The revision at which the transaction was committed.
    revision: u64,
    /// One result for each action, in the same order.
    results: Vec<StepView>,
}

async fn commit(
    by: Writer<Varied>,
    api: &Api,
    body: Json<'_, Transaction>,
) -> Result<Shown<Committed>, Problem> {
    let body = body.parse()?;
    if body.actions.is_empty() || body.actions.len() > MAX_TRANSACTION {
        return Err(Problem::bad_request(
            "invalid_value",
            "actions: a transaction must have 1 to 100 actions.",
        ));
    }
    // All names are resolved with the same rows.
    let rows = by.read_rows().await?;
    // A retry gets its first reply, even if the rows of the first attempt are no longer available.
    let is_forgotten =
        by.app.was_decided(&rows, &by.request) && by.app.rows_found_first(&rows, &by.request).is_none();
    if !is_forgotten {
        must_be_allowed(&rows, &by.caller, &body)?;
    }
    let mut expect = Vec::with_capacity(body.preconditions.len());
    for precondition in &body.preconditions {
        let resource = resource(&rows, &by.caller, &precondition.resource)?;
        expect.push(Expectation { resource, revision: precondition.revision });
    }
    let mut ids = by.app.draw_ids(&by.request, body.actions.len())?.into_iter().map(UserId::new);
    let (mut actions, mut results) = (Vec::<Action>::new(), Vec::new());
    for step in body.actions {
        let step = step.parse(api, &rows, &by.caller, &by.request, &actions, &mut ids).await?;
        let id = match step.first() {
            Some(Action::CreateUser(new)) => Some(new.id.to_string()),
            Some(Action::User(UserCommand::CreatePasswordless(new))) => Some(new.id.to_string()),
            Some(_) | None => None,
        };
        results.push(StepView { id });
        actions.extend(step);
    }

    // Not `by.execute`: this route ignores `If-Match`.
    let command = by.caller.command(&by.request, expect, Action::Transaction(actions));
    let done = by.app.execute(&command, &by.request).await?;
    Ok(Shown::new(done.revision, &Committed { revision: done.revision, results }))
}

/// A list of permissions of which one is enough. An empty list requires none.
type AnyOf = &'static [&'static str];

/// Refuses a caller without permission before names are looked up and passwords hashed, so that it learns nothing about
/// other principals. No action gives its caller a permission that a later action needs.
fn must_be_allowed(rows: &View, caller: &Caller, body: &Transaction) -> Result<(), Problem> {
    let actions = body.actions.iter().map(|step| step.needs(rows, caller));
    // For a manager, `apply` decides whether it manages the role or group of each action.
    let managed = caller.managed(rows)?;
    let actions = actions.filter(|any_of| !any_of.iter().any(|one| managed.replaces_for_some(one)));
    let is_managed = |role: &str| managed.replaces(permission::READ_ROLES, role, "");
    let preconditions =
        body.preconditions.iter().filter(|one| !one.resource.strip_prefix("roles/").is_some_and(is_managed));
    let preconditions = preconditions.map(|one| reveals_to(rows, caller, &one.resource));
    let mut needed: Vec<AnyOf> = actions.chain(preconditions).collect();
    // Most transactions repeat the same action.
    needed.dedup();
    needed.into_iter().try_for_each(|any_of| must_hold(rows, caller, any_of))
}

fn must_hold(rows: &View, caller: &Caller, any_of: AnyOf) -> Result<(), Problem> {
    let Some(usual) = any_of.first() else { return Ok(()) };
    for permission in any_of {
        match caller.holds(rows, permission) {
            Ok(true) => return Ok(()),
            Ok(false) => {}
            // The node that authenticated the caller did not know yet that it was deleted.
            Err(Rejection::NotFound(_)) => return Err(Rejection::Unauthenticated.into()),
            Err(other) => return Err(other.into()),
        }
    }
    Err(caller.explain_denial(rows, usual)?.into())
}

impl Step {
    /// The permissions that the rules require at least. Some actions need none if they are about the caller itself.
    fn needs(&self, rows: &View, caller: &Caller) -> AnyOf {
        let is_own = |who: Result<Principal, Problem>| who.is_ok_and(|who| who == caller.principal());
        match self {
            Self::UpdateUser { user, .. } | Self::EnableUser { user }
                if is_own(find_principal(rows, caller, "users", user)) =>
            {
                &[]
            }
            Self::EndSessions { principal } if is_own(named(rows, caller, principal)) => &[],
            Self::CreateUser(_)
            | Self::UpdateUser { .. }
            | Self::DisableUser { .. }
            | Self::EnableUser { .. }
            | Self::DeleteUser { .. } => &[permission::WRITE_USERS],
            Self::CreateRole(_) | Self::UpdateRole { .. } | Self::DeleteRole { .. } => {
                &[permission::WRITE_ROLES]
            }
            Self::AssignRole { .. }
            | Self::UnassignRole { .. }
            | Self::CreateBinding(_)
            | Self::DeleteBinding { .. } => &[permission::ASSIGN_ROLES],
            Self::AddGroupMember { .. } | Self::RemoveGroupMember { .. } => &[permission::WRITE_GROUPS],
            Self::EndSessions { .. } => &[permission::END_SESSIONS],
            Self::SetResource(_) | Self::DeleteResource(_) => &[permission::WRITE_RESOURCES],
        }
    }

    async fn parse(
        self,
        api: &Api,
        rows: &View,
        caller: &Caller,
        request: &Request,
        before: &[Action],
        ids: &mut impl Iterator<Item = UserId>,
    ) -> Result<Vec<Action>, Problem> {
        let user = |text: &str| find_user(rows, caller, text);
        Ok(vec![match self {
            Self::CreateUser(new) => {
                let id = ids.next().ok_or_else(Problem::internal)?;
                let newcomer = new.parse(&api.app, caller.account(), request).await?;
                return Ok(newcomer.actions(&api.app, caller.account(), id, request).await?);
            }
            Self::UpdateUser { user: text, changes } => {
                let (id, changes) = (user(&text)?, changes.parse(&api.app)?);
                // This action may remove what an earlier action of the transaction sets.
                let is_changed = before
                    .iter()
                    .any(|action| matches!(action, Action::UpdateUser { user, .. } if *user == id));
                return Ok(if is_changed {
                    changes.actions(id)
                } else {
                    api.app.naming(caller, id, changes, request).await?
                });
            }
            Self::DisableUser { user: text } => {
                Action::SetUserStatus { user: user(&text)?, status: UserStatus::Disabled }
            }
            Self::EnableUser { user: text } => {
                Action::SetUserStatus { user: user(&text)?, status: UserStatus::Active }
            }
            Self::DeleteUser { user: text } => Action::DeleteUser { user: user(&text)? },
            Self::CreateRole(new) => return new.parse(),
            Self::UpdateRole { role, changes } => return changes.parse(api, &role),
            Self::DeleteRole { role } => Action::DeleteRole { role: role_name(&role)? },
            Self::AssignRole { principal, role } => {
                Action::AssignRole { principal: named(rows, caller, &principal)?, role: role_name(&role)? }
            }
            Self::UnassignRole { principal, role } => {
                Action::UnassignRole { principal: named(rows, caller, &principal)?, role: role_name(&role)? }
            }
            Self::EndSessions { principal } => {
                Action::EndSessions { principal: named(rows, caller, &principal)?, except: None }
            }
            Self::CreateBinding(new) => new.parse(api, rows, caller, before)?.1,
            Self::DeleteBinding { principal, role, on } => {
                bindings::parse_key(rows, caller, &principal, &role, &on)?.delete()
            }
            Self::AddGroupMember { group, member } => add_group_member(rows, caller, &group, &member)?,
            Self::RemoveGroupMember { group, member } => remove_group_member(rows, caller, &group, &member)?,
            Self::SetResource(new) => new.parse()?,
            Self::DeleteResource(deletion) => deletion.parse()?,
        }])
    }
}

pub(super) fn add_group_member(
    rows: &View,
    caller: &Caller,
    group: &str,
    member: &str,
) -> Result<Action, Problem> {
    let group = references::group(rows, caller.account(), group, "group")?;
    Ok(Action::Group(match bindings::grantee(rows, caller, member, "member")? {
        Grantee::Principal(member) => GroupCommand::AddMember { group, member },
        Grantee::Group(member) => GroupCommand::AddGroup { group, member },
    }))
}

pub(super) fn remove_group_member(
    rows: &View,
    caller: &Caller,
    group: &str,
    member: &str,
) -> Result<Action, Problem> {
    let group = references::group(rows, caller.account(), group, "group")?;
    Ok(Action::Group(match bindings::grantee(rows, caller, member, "member")? {
        Grantee::Principal(member) => GroupCommand::RemoveMember { group, member },
        Grantee::Group(member) => GroupCommand::RemoveGroup { group, member },
    }))
}

/// A principal as bodies name it: `users/{user}` or `service-accounts/{service}`.
pub(super) fn named(rows: &View, caller: &Caller, text: &str) -> Result<Principal, Problem> {
    let (collection, name) = text.split_once('/').ok_or_else(bad_id)?;
    find_principal(rows, caller, collection, name)
}

/// The permissions that allow a caller to learn of the resource of a precondition: to read it, or to change it.
fn reveals_to(rows: &View, caller: &Caller, resource: &str) -> AnyOf {
    let Some((collection, name)) = resource.split_once('/') else { return &[] };
    if owner(rows, caller, collection, name).is_ok_and(|who| who == caller.principal()) {
        return &[];
    }
    match collection {
        "users" | "passwords" => &[
            permission::READ_USERS,
            permission::WRITE_USERS,
            permission::ASSIGN_ROLES,
            permission::END_SESSIONS,
        ],
        "service-accounts" => &[
            permission::READ_SERVICES,
            permission::WRITE_SERVICES,
            permission::ASSIGN_ROLES,
            permission::END_SESSIONS,
        ],
        // Creating a user includes assigning roles.
        "roles" => &[
            permission::READ_ROLES,
            permission::WRITE_ROLES,
            permission::ASSIGN_ROLES,
            permission::WRITE_USERS,
        ],
        "resources" => &[permission::READ_RESOURCES, permission::WRITE_RESOURCES],
        _ => &[],
    }
}

/// The principal that a precondition is about, unless it is about a role.
fn owner(rows: &View, caller: &Caller, collection: &str, name: &str) -> Result<Principal, Problem> {
    let among = if collection == "passwords" { "users" } else { collection };
    find_principal(rows, caller, among, name)
}

fn resource(rows: &View, caller: &Caller, text: &str) -> Result<Resource, Problem> {
    let unknown = || {
        Problem::bad_request(
            "invalid_value",
            "resource: account, users/…, passwords/…, service-accounts/…, roles/… or resources/….",
        )
    };
    if text == "account" {
        return Ok(Resource::Account);
    }
    let (collection, name) = text.split_once('/').ok_or_else(unknown)?;
    match collection {
        "roles" => return Ok(Resource::Role(role_name(name)?)),
        "resources" => return Ok(Resource::Registered(resources::parse_joined(name, "resource")?)),
        "users" | "passwords" | "service-accounts" => {}
        _ => return Err(unknown()),
    }
    Ok(match owner(rows, caller, collection, name)? {
        Principal::User(id) if collection == "passwords" => Resource::Password(id),
        Principal::User(id) => Resource::User(id),
        Principal::Service(id) => Resource::ServiceAccount(id),
        Principal::Subject(_) => return Err(bad_id()),
    })
}
