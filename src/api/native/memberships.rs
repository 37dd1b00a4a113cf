//! Role assignments: the roles of a principal, and the members of a role.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use warp::http::StatusCode;

use super::roles::role_name;
use super::{Answer, Api, Call, Operation, find_for_writing, route};
use crate::app::permit::{ReadRoles, ReadUsers};
use crate::call::bad_id;
use crate::domain::{Action, Principal, Reply, RoleName, effective, membership, role};
use crate::reply::{self, Page, PageQuery};
use crate::signed::{AssignRoles, Reader, ReaderOf, Writer, signed_command};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/roles/{role}/members", Reader<ReadRoles> => list_members, role)
            .read("listRoleMembers", "Lists the members of a role")
            .query::<PageQuery>()
            .lists::<PrincipalView>(),
        route!(GET "/v1/accounts/{account}/users/{user}/roles", ReaderOf<ReadUsers> => list)
            .read("listUserRoles", "Lists the roles of a user")
            .query::<Reach>()
            .lists_names(),
        route!(GET "/v1/accounts/{account}/service-accounts/{service}/roles", ReaderOf<ReadUsers> => list)
            .read("listServiceAccountRoles", "Lists the roles of a service account")
            .query::<Reach>()
            .lists_names(),
        route!(PUT "/v1/accounts/{account}/users/{user}/roles/{role}", Writer<AssignRoles> => assign, "users", user, role)
            .write("assignUserRole", "Assigns a role to a user")
            .about("If it has the role already, `changed` is `false`.")
            .gives::<Changed>(),
        route!(PUT "/v1/accounts/{account}/service-accounts/{service}/roles/{role}", Writer<AssignRoles> => assign, "service-accounts", service, role)
            .write("assignServiceAccountRole", "Assigns a role to a service account")
            .about("If it has the role already, `changed` is `false`.")
            .gives::<Changed>(),
        route!(DELETE "/v1/accounts/{account}/users/{user}/roles/{role}", Writer<AssignRoles> => unassign, "users", user, role)
            .write("unassignUserRole", "Removes a role from a user")
            .about("The change is in effect on every node before the response.")
            .gives::<Changed>(),
        route!(DELETE "/v1/accounts/{account}/service-accounts/{service}/roles/{role}", Writer<AssignRoles> => unassign, "service-accounts", service, role)
            .write("unassignServiceAccountRole", "Removes a role from a service account")
            .about("The change is in effect on every node before the response.")
            .gives::<Changed>(),
        route!(GET "/v1/accounts/{account}/users/{user}/permissions", ReaderOf<ReadUsers> => list_permissions)
            .read("listUserPermissions", "Lists the permissions of a user")
            .about("As written in the roles: a trailing `*` is a wildcard. The root user has `*`.")
            .lists_names(),
        route!(GET "/v1/accounts/{account}/service-accounts/{service}/permissions", ReaderOf<ReadUsers> => list_permissions)
            .read("listServiceAccountPermissions", "Lists the permissions of a service account")
            .about("As written in the roles: a trailing `*` is a wildcard. The root user has `*`.")
            .lists_names(),
    ]
}

/// A user, service account or subject.
#[derive(Serialize, ToSchema)]
#[schema(as = Principal)]
pub(super) struct PrincipalView {
    /// `user`, `service_account` or `subject` (a user of `/api`).
    kind: &'static str,
    /// The principal's ID.
    #[schema(format = Uuid)]
    id: String,
    /// Only in the members of a group: when the direct membership ends (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, format = DateTime)]
    expires_at: Option<String>,
}

impl PrincipalView {
    pub(super) fn new(principal: &Principal) -> Self {
        let kind = match principal {
            Principal::User(_) => "user",
            Principal::Service(_) => "service_account",
            Principal::Subject(_) => "subject",
        };
        Self { kind, id: principal.id(), expires_at: None }
    }

    pub(super) fn until(self, expires_at: Option<String>) -> Self {
        Self { expires_at, ..self }
    }
}

/// Unknown parameters are ignored, as they were before these lists had any.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct Reach {
    /// `true` includes what is inherited through groups. By default, only what was assigned directly is listed.
    pub(super) transitive: Option<bool>,
}

async fn list(_: &Api, call: &Call, by: &ReaderOf<ReadUsers>) -> Answer {
    let ReaderOf { signed, about, permit } = by;
    let roles = if call.query::<Reach>()?.transitive == Some(true) {
        effective::roles_of(permit.rows(), permit.account(), about)?.into_iter().collect()
    } else {
        membership::roles_of(permit.rows(), permit.account(), about)?
    };
    let items: Vec<String> = roles.iter().map(ToString::to_string).collect();
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &Page { items, next: None }))
}

/// The permissions of a principal, in the form in which its roles have them.
async fn list_permissions(api: &Api, _: &Call, by: &ReaderOf<ReadUsers>) -> Answer {
    let ReaderOf { signed, about, permit } = by;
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
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &Page { items, next: None }))
}

async fn list_members(_: &Api, call: &Call, by: &Reader<ReadRoles>, text: &str) -> Answer {
    let Reader { signed, permit } = by;
    let page: PageQuery = call.query()?;
    let limit = page.limit()?;
    let after = page.after::<String>()?;
    let name = role_name(text)?;
    role::find(permit.rows(), permit.account(), &name)?.ok_or_else(bad_id)?;
    let after = after.map(|text| parse_principal(&text).ok_or_else(bad_id)).transpose()?;
    let rows = membership::members_of(permit.rows(), permit.account(), &name, after.as_ref(), limit + 1)?;
    let page = Page::new(rows, limit, ToString::to_string, |principal| PrincipalView::new(&principal));
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &page))
}

/// Whether the call changed anything.
#[derive(Serialize, ToSchema)]
pub(super) struct Changed {
    /// `false` if it was already so, and nothing changed.
    pub(super) changed: bool,
}

async fn assign(
    api: &Api,
    call: &Call,
    by: &Writer<AssignRoles>,
    principals: &str,
    principal: &str,
    role: &str,
) -> Answer {
    let about = [principals, principal, role];
    change(api, call, by, about, |principal, role| Action::AssignRole { principal, role }).await
}

async fn unassign(
    api: &Api,
    call: &Call,
    by: &Writer<AssignRoles>,
    principals: &str,
    principal: &str,
    role: &str,
) -> Answer {
    let about = [principals, principal, role];
    change(api, call, by, about, |principal, role| Action::UnassignRole { principal, role }).await
}

async fn change(
    api: &Api,
    call: &Call,
    by: &Writer<AssignRoles>,
    [principals, principal, role]: [&str; 3],
    action: fn(Principal, RoleName) -> Action,
) -> Answer {
    let role = role_name(role)?;
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let principal = find_for_writing(api, call, caller, principals, principal).await?;
    let command = signed_command(call, caller, request, None, action(principal, role))?;
    let done = api.app.execute(&command, request).await?;
    let changed = done.reply != Reply::Changed(false);
    Ok(reply::at(done.revision, StatusCode::OK, &Changed { changed }))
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
