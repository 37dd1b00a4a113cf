//! Roles and their permissions.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};
use warp::http::StatusCode;

use super::{Answer, Api, Call, Operation, location, route};
use crate::api::call::bad_id;
use crate::api::names::given;
use crate::api::permissions::must_exist;
use crate::api::reply::{self, Page, PageQuery, time};
use crate::api::signed::{Reader, WriteRoles, Writer, signed_command};
use crate::app::permit::ReadRoles;
use crate::domain::role::{self, Role, RoleChanges};
use crate::domain::{Action, Label, Permission, Resource, RoleName};
use crate::http::Patch;
use crate::http::json::or_default;
use crate::http::problem::Problem;

pub(super) fn operations() -> Vec<Operation> {
    let new_role = json!({
        "name": "developer",
        "description": "Builds the shop",
        "permissions": ["orders:read", "carts:*"],
    });
    let role_patch = json!({"add_permissions": ["orders:write"], "remove_permissions": ["carts:*"]});
    vec![
        route!(GET "/v1/accounts/{account}/roles", Reader<ReadRoles> => list)
            .read("listRoles", "Lists the roles")
            .query::<PageQuery>()
            .lists::<RoleView>(),
        route!(POST "/v1/accounts/{account}/roles", Writer<WriteRoles> => create)
            .write("createRole", "Creates a role")
            .about("You can only grant permissions that you have yourself.")
            .takes::<NewRole>(new_role)
            .creates::<RoleView>()
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/roles/{role}", Reader<ReadRoles> => show, role)
            .read("getRole", "Shows a role")
            .gives_tagged::<RoleView>(),
        route!(PATCH "/v1/accounts/{account}/roles/{role}", Writer<WriteRoles> => change, role)
            .write("updateRole", "Changes a role")
            .guarded()
            .takes::<RolePatch>(role_patch)
            .gives_tagged::<RoleView>(),
        route!(DELETE "/v1/accounts/{account}/roles/{role}", Writer<WriteRoles> => remove, role)
            .write("deleteRole", "Deletes a role and removes it from all its members")
            .guarded(),
        route!(DELETE "/v1/accounts/{account}/roles", Writer<WriteRoles> => remove_named)
            .write("deleteRoleByName", "Deletes a role by a name that cannot be in a path")
            .about("For the names `.` and `..`, which earlier releases allowed.")
            .guarded()
            .query::<RoleQuery>(),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = Role)]
struct RoleView {
    /// The role's name: 1 to 64 ASCII letters, digits and `_ - . :`. It cannot be changed.
    name: String,
    /// What it is for: at most 200 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    description: Option<String>,
    /// The permissions that the role grants, such as `orders:read`. A trailing `*` is a wildcard.
    permissions: Vec<String>,
    /// When it was created (RFC 3339).
    #[schema(format = DateTime)]
    created_at: String,
    /// When it was last changed (RFC 3339).
    #[schema(format = DateTime)]
    updated_at: String,
}

impl RoleView {
    fn new(role: &Role) -> Self {
        Self {
            name: role.name.to_string(),
            description: role.description.as_ref().map(ToString::to_string),
            permissions: role.permissions.iter().map(ToString::to_string).collect(),
            created_at: time(role.created_at),
            updated_at: time(role.updated_at),
        }
    }
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewRole {
    /// The role's name: 1 to 64 ASCII letters, digits and `_ - . :`. It cannot be changed.
    name: String,
    /// What it is for: at most 200 characters.
    description: Option<String>,
    /// The permissions that the role grants, such as `orders:read`. A trailing `*` is a wildcard.
    #[serde(default, deserialize_with = "or_default")]
    permissions: Vec<String>,
}

impl NewRole {
    pub(super) fn parse(&self) -> Result<role::NewRole, Problem> {
        Ok(role::NewRole {
            name: RoleName::parse(&self.name)?,
            description: given(self.description.as_deref(), Label::parse)?,
            permissions: granted(&self.permissions)?,
        })
    }
}

/// The changes. `null` or an empty text deletes the description.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RolePatch {
    /// What it is for: at most 200 characters.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    description: Patch<String>,
    /// Permissions to add. You must have them yourself.
    #[serde(default, deserialize_with = "or_default")]
    add_permissions: Vec<String>,
    /// Permissions to remove.
    #[serde(default, deserialize_with = "or_default")]
    remove_permissions: Vec<String>,
}

impl RolePatch {
    pub(super) fn parse(&self) -> Result<RoleChanges, Problem> {
        Ok(RoleChanges {
            description: self.description.as_deref().or("").map(Label::parse).transpose()?,
            add: granted(&self.add_permissions)?,
            remove: permissions(&self.remove_permissions)?,
        })
    }
}

fn permissions(texts: &[String]) -> Result<BTreeSet<Permission>, Problem> {
    Ok(texts.iter().map(|text| Permission::parse(text)).collect::<Result<_, _>>()?)
}

/// The permissions for a role.
fn granted(texts: &[String]) -> Result<BTreeSet<Permission>, Problem> {
    let given = permissions(texts)?;
    must_exist(&given, "permissions")?;
    Ok(given)
}

/// The role in a path; an invalid name counts as a role that does not exist.
pub(super) fn role_name(text: &str) -> Result<RoleName, Problem> {
    RoleName::parse(text).map_err(|_| bad_id())
}

async fn list(_: &Api, call: &Call, by: &Reader<ReadRoles>) -> Answer {
    let Reader { signed, permit } = by;
    let page: PageQuery = call.query()?;
    let limit = page.limit()?;
    let after = page.after::<String>()?.map(|name| role_name(&name)).transpose()?;
    let rows = role::list(permit.rows(), permit.account(), after.as_ref(), limit + 1)?;
    let page = Page::new(rows, limit, |row| row.value.name.to_string(), |row| RoleView::new(&row.value));
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &page))
}

async fn create(api: &Api, call: &Call, by: &Writer<WriteRoles>) -> Answer {
    let Writer { caller, request, .. } = by;
    let new = call.json::<NewRole>()?.parse()?;
    let name = new.name.clone();
    let command = signed_command(call, caller, request, None, Action::CreateRole(new))?;
    let done = api.app.execute(&command, request).await?;
    let stored = role::find(&done.view, caller.account(), &name)?.ok_or_else(bad_id)?;
    let location = location(caller.account(), "roles", &name);
    Ok(reply::created(done.revision, stored.revision, &location, &RoleView::new(&stored.value)))
}

async fn show(_: &Api, _: &Call, by: &Reader<ReadRoles>, text: &str) -> Answer {
    let Reader { signed, permit } = by;
    let stored = role::find(permit.rows(), permit.account(), &role_name(text)?)?.ok_or_else(bad_id)?;
    let body = RoleView::new(&stored.value);
    Ok(reply::tagged(signed.rows.revision(), stored.revision, StatusCode::OK, &body))
}

async fn change(api: &Api, call: &Call, by: &Writer<WriteRoles>, text: &str) -> Answer {
    let Writer { caller, request, .. } = by;
    let changes = call.json::<RolePatch>()?.parse()?;
    let role = role_name(text)?;
    let about = Some(Resource::Role(role.clone()));
    let command =
        signed_command(call, caller, request, about, Action::UpdateRole { role: role.clone(), changes })?;
    let done = api.app.execute(&command, request).await?;
    let stored = role::find(&done.view, caller.account(), &role)?.ok_or_else(bad_id)?;
    Ok(reply::tagged(done.revision, stored.revision, StatusCode::OK, &RoleView::new(&stored.value)))
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct RoleQuery {
    /// The role's name.
    name: String,
}

async fn remove_named(api: &Api, call: &Call, by: &Writer<WriteRoles>) -> Answer {
    let query: RoleQuery = call.query()?;
    remove(api, call, by, &query.name).await
}

async fn remove(api: &Api, call: &Call, by: &Writer<WriteRoles>, text: &str) -> Answer {
    let Writer { caller, request, .. } = by;
    let role = role_name(text)?;
    let about = Some(Resource::Role(role.clone()));
    let command = signed_command(call, caller, request, about, Action::DeleteRole { role })?;
    Ok(reply::empty(api.app.execute(&command, request).await?.revision))
}
