//! Role assignments: the roles of a principal, and the members of a role.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::{IntoParams, ToSchema};

use super::roles::role_name;
use super::{Api, Operation, route};
use crate::app::permit::{ReadRoles, ReadUsers};
use crate::call::bad_id;
use crate::docs::{BodySchema, Contract};
use crate::domain::condition;
use crate::domain::{Action, Principal, Reply, RoleName, effective, membership, role};
use crate::fields::{Rfc3339, UuidText};
use crate::handler::{Listed, Query, Shown};
use crate::http::problem::Problem;
use crate::reply::{Page, PageQuery};
use crate::signed::{AnyWriter, AssignRoles, Reader, ReaderOf, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/roles/{role}/members" => list_members, role)
            .read("listRoleMembers", "Lists the members of a role"),
        route!(GET "/v1/accounts/{account}/users/{user}/roles" => list)
            .read("listUserRoles", "Lists the roles of a user"),
        route!(GET "/v1/accounts/{account}/service-accounts/{service}/roles" => list)
            .read("listServiceAccountRoles", "Lists the roles of a service account"),
        route!(PUT "/v1/accounts/{account}/users/{user}/roles/{role}" => assign, "users", user, role)
            .write("assignUserRole", "Assigns a role to a user")
            .about("If it has the role already, `changed` is `false`."),
        route!(PUT "/v1/accounts/{account}/service-accounts/{service}/roles/{role}" => assign, "service-accounts", service, role)
            .write("assignServiceAccountRole", "Assigns a role to a service account")
            .about("If it has the role already, `changed` is `false`."),
        route!(DELETE "/v1/accounts/{account}/users/{user}/roles/{role}" => unassign, "users", user, role)
            .write("unassignUserRole", "Removes a role from a user")
            .about("The change is in effect on every node before the response."),
        route!(DELETE "/v1/accounts/{account}/service-accounts/{service}/roles/{role}" => unassign, "service-accounts", service, role)
            .write("unassignServiceAccountRole", "Removes a role from a service account")
            .about("The change is in effect on every node before the response."),
        route!(GET "/v1/accounts/{account}/users/{user}/permissions" => list_permissions)
            .read("listUserPermissions", "Lists the permissions of a user")
            .about("As written in the roles: a trailing `*` is a wildcard. The root user has `*`."),
        route!(GET "/v1/accounts/{account}/service-accounts/{service}/permissions" => list_permissions)
            .read("listServiceAccountPermissions", "Lists the permissions of a service account")
            .about("As written in the roles: a trailing `*` is a wildcard. The root user has `*`."),
    ]
}

/// A user, service account or subject.
#[derive(Serialize, ToSchema)]
#[schema(as = Principal)]
pub(super) struct PrincipalView {
    /// `user`, `service_account` or `subject` (a user of `/api`).
    kind: &'static str,
    /// The principal's ID.
    pub(super) id: UuidText,
    /// Only in the members of a group: when the direct membership ends (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    expires_at: Option<Rfc3339>,
}

impl PrincipalView {
    pub(super) fn new(principal: &Principal) -> Self {
        let kind = match principal {
            Principal::User(_) => "user",
            Principal::Service(_) => "service_account",
            Principal::Subject(_) => "subject",
        };
        Self { kind, id: UuidText::new(principal.id()), expires_at: None }
    }

    pub(super) fn until(self, expires_at: Option<Rfc3339>) -> Self {
        Self { expires_at, ..self }
    }
}

/// The names of roles or permissions.
#[derive(Serialize)]
struct NameList {
    items: Vec<String>,
}

impl BodySchema for NameList {
    fn describe_body(_contract: &mut Contract) -> Value {
        let description = "All names; this list has no pages.";
        let items = json!({"type": "array", "description": description, "items": {"type": "string"}});
        json!({"type": "object", "required": ["items"], "properties": {"items": items}})
    }
}

/// The permissions of a principal.
#[derive(Serialize)]
struct PermissionList {
    items: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    conditional: Vec<String>,
}

impl BodySchema for PermissionList {
    fn describe_body(contract: &mut Contract) -> Value {
        let description = "Those of `items` that hold only under a condition. Missing if there are none.";
        let conditional = json!({"type": "array", "description": description, "items": {"type": "string"}});

        let mut schema = NameList::describe_body(contract);
        if let Some(properties) = schema.get_mut("properties") {
            crate::http::json::set(properties, "conditional", conditional);
        }
        schema
    }
}

/// Unknown parameters are ignored, as they were before these lists had any.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct Reach {
    /// `true` includes what is inherited through groups. By default, only what was assigned directly is listed.
    pub(super) transitive: Option<bool>,
}

async fn list(by: ReaderOf<ReadUsers>, query: Query<'_, Reach>) -> Result<Shown<NameList>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let roles = if query.parse()?.transitive == Some(true) {
        effective::roles_of(permit.rows(), permit.account(), about)?.into_iter().collect()
    } else {
        membership::roles_of(permit.rows(), permit.account(), about)?
    };
    let items: Vec<String> = roles.iter().map(ToString::to_string).collect();
    Ok(Shown::new(signed.rows.revision(), &NameList { items }))
}

/// The permissions of a principal, in the form in which its roles have them.
async fn list_permissions(by: ReaderOf<ReadUsers>, api: &Api) -> Result<Shown<PermissionList>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    api.app.check_end_date(&signed.now, permit.account(), about)?;

    let mut items: Vec<String> = Vec::new();
    // A disabled principal has no permissions, whatever its roles say. A permission check gives the same answer.
    if let Ok(standing) = about.standing(permit.rows(), permit.account()) {
        if standing.is_root {
            items.push("*".to_owned());
        }
        let held = effective::permissions_of(permit.rows(), permit.account(), about)?;
        items.extend(held.iter().map(ToString::to_string));
    }

    let has_conditions = condition::has_enforced(permit.rows(), permit.account());
    let is_restricted =
        |one: &&String| has_conditions && condition::is_restricted(permit.rows(), permit.account(), one);
    let conditional = items.iter().filter(is_restricted).cloned().collect();
    Ok(Shown::new(signed.rows.revision(), &PermissionList { items, conditional }))
}

async fn list_members(
    by: Reader<ReadRoles>,
    text: &str,
    query: Query<'_, PageQuery>,
) -> Result<Listed<PrincipalView>, Problem> {
    let Reader { signed, permit } = &by;
    let page = query.parse()?;
    let limit = page.limit()?;
    let after = page.after::<String>()?;
    let name = role_name(text)?;
    role::find(permit.rows(), permit.account(), &name)?.ok_or_else(bad_id)?;
    let after = after.map(|text| parse_principal(&text).ok_or_else(bad_id)).transpose()?;

    let rows = membership::members_of(permit.rows(), permit.account(), &name, after.as_ref(), limit + 1)?;
    let page = Page::new(rows, limit, ToString::to_string, |principal| PrincipalView::new(&principal));
    Ok(Listed::new(signed.rows.revision(), &page))
}

/// Whether the call changed anything.
#[derive(Serialize, ToSchema)]
pub(super) struct Changed {
    /// `false` if it was already so, and nothing changed.
    pub(super) changed: bool,
}

async fn assign(
    by: Writer<AssignRoles>,
    principals: &str,
    principal: &str,
    role: &str,
) -> Result<Shown<Changed>, Problem> {
    let about = [principals, principal, role];
    change(&by, about, |principal, role| Action::AssignRole { principal, role }).await
}

async fn unassign(
    by: Writer<AssignRoles>,
    principals: &str,
    principal: &str,
    role: &str,
) -> Result<Shown<Changed>, Problem> {
    let about = [principals, principal, role];
    change(&by, about, |principal, role| Action::UnassignRole { principal, role }).await
}

async fn change(
    by: &AnyWriter,
    [principals, principal, role]: [&str; 3],
    action: fn(Principal, RoleName) -> Action,
) -> Result<Shown<Changed>, Problem> {
    let role = role_name(role)?;
    let principal = by.resolve_principal(principals, principal).await?;

    let done = by.execute(action(principal, role)).await?;
    let changed = done.reply != Reply::Changed(false);
    Ok(Shown::new(done.revision, &Changed { changed }))
}

/// Parses the `Display` text of a principal, which is the cursor of a list of members.
pub(super) fn parse_principal(text: &str) -> Option<Principal> {
    match text.split_once('/')? {
        ("user", id) => id.parse().ok().map(Principal::User),
        ("service-account", id) => id.parse().ok().map(Principal::Service),
        ("subject", id) => id.parse().ok().map(Principal::Subject),
        _ => None,
    }
}
