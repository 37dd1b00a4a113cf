//! Roles and their permissions.

mod manages;

use std::collections::BTreeSet;

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{Api, Operation, location, route};
use crate::app::permit::ReadRoles;
use crate::call::bad_id;
use crate::domain::delegation::{self, DelegationCommand, Template};
use crate::domain::role::{self, Role, RoleChanges};
use crate::domain::{AccountId, Action, Label, Permission, Rejection, Resource, RoleName, level};
use crate::fields::{LabelText, NewRoleNameText, PageSizeText, PermissionText, Rfc3339};
use crate::handler::{Created, Json, Listed, NoContent, Query, Tagged};
use crate::http::Patch;
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::names::given;
use crate::permissions::must_exist;
use crate::reply::{Page, PageQuery};
use crate::signed::{Lister, Reader, WriteRoles, Writer, atomically};
use manages::{ManagesField, TemplateName};

pub(super) fn operations() -> Vec<Operation> {
    let new_role = json!({
        "name": "developer",
        "description": "Builds the shop",
        "permissions": ["orders:read", "carts:*"],
    });
    let role_patch = json!({"add_permissions": ["orders:write"], "remove_permissions": ["carts:*"]});
    vec![
        route!(GET "/v1/accounts/{account}/roles" => list)
            .read("listRoles", "Lists the roles")
            .about("Without the permission, a manager of named roles gets those roles."),
        route!(POST "/v1/accounts/{account}/roles" => create)
            .write("createRole", "Creates a role")
            .about(
                "You can only grant permissions that you have yourself. If you manage all roles, this applies only to \
                 `*` and to permissions that start with `iam:` or `admin:`.",
            )
            .example(new_role)
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/roles/{role}" => show, role)
            .read("getRole", "Shows a role"),
        route!(PATCH "/v1/accounts/{account}/roles/{role}" => change, role)
            .write("updateRole", "Changes a role")
            .guarded()
            .example(role_patch),
        route!(DELETE "/v1/accounts/{account}/roles/{role}" => remove, role)
            .write("deleteRole", "Deletes a role and removes it from all its members")
            .guarded(),
        route!(DELETE "/v1/accounts/{account}/roles" => remove_named)
            .write("deleteRoleByName", "Deletes a role by a name that cannot be in a path")
            .about("For the names `.` and `..`, which earlier releases allowed.")
            .guarded(),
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
    description: Option<LabelText>,
    /// The permissions that the role grants, such as `orders:read`. A trailing `*` is a wildcard.
    permissions: Vec<PermissionText>,
    /// The roles and groups that its holders manage, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    manages: Option<ManagesField>,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When it was last changed (RFC 3339).
    updated_at: Rfc3339,
}

impl RoleView {
    fn new(rows: &View, account: AccountId, role: &Role) -> Result<Self, Rejection> {
        Ok(Self {
            name: role.name.to_string(),
            description: role.description.as_ref().map(LabelText::new),
            permissions: role.permissions.iter().map(PermissionText::new).collect(),
            manages: delegation::of_role(rows, account, &role.name)?.as_ref().map(ManagesField::new),
            created_at: Rfc3339::from(role.created_at),
            updated_at: Rfc3339::from(role.updated_at),
        })
    }
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewRole {
    /// The role's name: 1 to 64 ASCII letters, digits and `_ - . :`. It cannot be changed.
    name: NewRoleNameText,
    /// What it is for: at most 200 characters.
    description: Option<LabelText>,
    /// The permissions that the role grants, such as `orders:read`. A trailing `*` is a wildcard.
    #[serde(default, deserialize_with = "or_default")]
    permissions: Vec<PermissionText>,
    /// The roles and groups that its holders manage. You must have `*`, or manage at least the same. Requires recent MFA.
    manages: Option<ManagesField>,
    /// A template to copy, instead of `permissions` and `manages`.
    template: Option<TemplateName>,
}

impl NewRole {
    pub(super) fn parse(&self) -> Result<Vec<Action>, Problem> {
        let name = RoleName::parse(&self.name)?;
        let description = given(self.description.as_deref(), Label::parse)?;
        if let Some(template) = self.template {
            if !self.permissions.is_empty() || self.manages.is_some() {
                let rule = "cannot be combined with `permissions` or `manages`";
                return Err(Rejection::invalid("template", rule).into());
            }
            return Ok(Template::from(template).copy(name, description)?);
        }
        let new = role::NewRole { name, description, permissions: granted(&self.permissions)? };
        Ok(delegation::create_role(new, self.manages.as_ref().map(ManagesField::parse).transpose()?))
    }
}

/// The changes. `null` or an empty text deletes the description.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RolePatch {
    /// What it is for: at most 200 characters.
    #[serde(default)]
    #[schema(value_type = Option<LabelText>)]
    description: Patch<String>,
    /// Permissions to add. You must have them yourself.
    #[serde(default, deserialize_with = "or_default")]
    add_permissions: Vec<PermissionText>,
    /// Permissions to remove.
    #[serde(default, deserialize_with = "or_default")]
    remove_permissions: Vec<PermissionText>,
    /// Replaces the roles and groups that its holders manage; `null` removes them. You must have `*`, or manage at least
    /// the same. Requires recent MFA.
    #[serde(default)]
    #[schema(value_type = Option<ManagesField>)]
    manages: Patch<ManagesField>,
}

impl RolePatch {
    /// `role` is the name as the request has it.
    pub(super) fn parse(&self, api: &Api, role: &str) -> Result<Vec<Action>, Problem> {
        let changes = RoleChanges {
            description: self.description.as_deref().or("").map(Label::parse).transpose()?,
            add: granted(&self.add_permissions)?,
            remove: permissions(&self.remove_permissions)?,
        };
        let role = role_name(role)?;
        let update = Action::UpdateRole { role: role.clone(), changes };
        let manages = match &self.manages {
            Patch::Set(manages) => Some(manages.parse()?),
            // During a rolling upgrade, no role manages anything yet.
            Patch::Remove if api.app.level()? >= level::DELEGATION => None,
            Patch::Remove | Patch::Keep => return Ok(vec![update]),
        };
        Ok(vec![update, Action::Delegation(DelegationCommand::SetManages { role, manages })])
    }
}

fn permissions(texts: &[PermissionText]) -> Result<BTreeSet<Permission>, Problem> {
    Ok(texts.iter().map(|text| Permission::parse(text)).collect::<Result<_, _>>()?)
}

/// The permissions for a role.
fn granted(texts: &[PermissionText]) -> Result<BTreeSet<Permission>, Problem> {
    let given = permissions(texts)?;
    must_exist(&given, "permissions")?;
    Ok(given)
}

/// The role in a path; an invalid name counts as a role that does not exist.
pub(super) fn role_name(text: &str) -> Result<RoleName, Problem> {
    RoleName::parse(text).map_err(|_| bad_id())
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct RolesQuery {
    /// With `true`, only the roles that you can give to others. A short page can then have `next`.
    assignable: Option<bool>,
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` from the previous page.
    cursor: Option<String>,
}

async fn list(by: Lister<ReadRoles>, query: Query<'_, RolesQuery>) -> Result<Listed<RoleView>, Problem> {
    let Lister { signed, listing } = &by;
    let RolesQuery { assignable, limit, cursor } = query.parse()?;
    let page = PageQuery { limit, cursor };
    let limit = page.limit()?;
    let after = page.after::<String>()?.map(|name| role_name(&name)).transpose()?;
    let rows = listing.roles(after.as_ref(), limit + 1)?;
    let Page { mut items, next } = Page::new(rows, limit, |row| row.value.name.to_string(), |row| row);
    if assignable == Some(true) {
        let assignable = signed.caller.assignable(&signed.now, &items)?;
        items.retain(|row| assignable.contains(&row.value.name));
    }
    let permit = listing.permit();
    let items = items.iter().map(|row| RoleView::new(permit.rows(), permit.account(), &row.value));
    let items: Vec<RoleView> = items.collect::<Result<_, _>>()?;
    Ok(Listed::new(signed.rows.revision(), &Page { items, next }))
}

async fn create(by: Writer<WriteRoles>, body: Json<'_, NewRole>) -> Result<Created<RoleView>, Problem> {
    let new = body.parse()?;
    let command = by.build_command(None, atomically(new.parse()?))?;
    let name = role_name(&new.name)?;

    let done = by.app.execute(&command, &by.request).await?;

    let stored = role::find(&done.view, by.account(), &name)?.ok_or_else(bad_id)?;
    let location = location(by.account(), "roles", &name);
    let body = RoleView::new(&done.view, by.account(), &stored.value)?;
    Ok(Created::new(done.revision, stored.revision, &location, &body))
}

async fn show(by: Reader<ReadRoles>, text: &str) -> Result<Tagged<RoleView>, Problem> {
    let Reader { signed, permit } = &by;
    let stored = role::find(permit.rows(), permit.account(), &role_name(text)?)?.ok_or_else(bad_id)?;
    let body = RoleView::new(permit.rows(), permit.account(), &stored.value)?;
    Ok(Tagged::new(signed.rows.revision(), stored.revision, &body))
}

async fn change(
    by: Writer<WriteRoles>,
    api: &Api,
    text: &str,
    body: Json<'_, RolePatch>,
) -> Result<Tagged<RoleView>, Problem> {
    let actions = body.parse()?.parse(api, text)?;
    let role = role_name(text)?;

    let resource = Resource::Role(role.clone());
    let done = by.execute_on(resource, atomically(actions)).await?;

    let stored = role::find(&done.view, by.account(), &role)?.ok_or_else(bad_id)?;
    let body = RoleView::new(&done.view, by.account(), &stored.value)?;
    Ok(Tagged::new(done.revision, stored.revision, &body))
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct RoleQuery {
    /// The role's name.
    name: String,
}

async fn remove_named(by: Writer<WriteRoles>, query: Query<'_, RoleQuery>) -> Result<NoContent, Problem> {
    let query = query.parse()?;
    remove(by, &query.name).await
}

async fn remove(by: Writer<WriteRoles>, text: &str) -> Result<NoContent, Problem> {
    let role = role_name(text)?;
    let resource = Resource::Role(role.clone());
    let done = by.execute_on(resource, Action::DeleteRole { role }).await?;
    Ok(NoContent(done.revision))
}
