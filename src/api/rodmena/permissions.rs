//! Permissions of a role: grants, revokes, checks and lists them.

use serde::Serialize;
use utoipa::ToSchema;

use super::caller::{Checker, Reader, Writer};
use super::envelope::{answers, bare, envelope, wraps_list};
use super::roles::NO_ROLE;
use super::seen::Seen;
use super::{Answer, Api, Call, Operation, names, route};
use crate::app::holders::Absent;
use crate::domain::Action;
use crate::domain::role::{self, RoleChanges};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        answers(
            route!(POST "/api/permission/{role}/{permission}", Writer => add, role, permission)
                .write("authzAddPermission", "Adds a permission to a role"),
        )
        .about("Takes no body. Returns `false` if there is no such role."),
        answers(
            route!(GET "/api/permission/{role}/{permission}", Checker => check, role, permission)
                .read("authzRoleHasPermission", "Checks whether a role has a permission")
                .about("Returns `false` if there is no such role."),
        ),
        answers(
            route!(DELETE "/api/permission/{role}/{permission}", Writer => remove, role, permission)
                .write("authzRemovePermission", "Removes a permission from a role"),
        )
        .about("Returns `true` also if the role did not have it."),
        wraps_list::<PermissionView>(
            route!(GET "/api/role_permissions/{role}", Reader => list, role)
                .read("authzListRolePermissions", "Lists the permissions of a role")
                .about("One entry for each permission."),
        ),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzPermission)]
pub(super) struct PermissionView {
    /// The permission's name.
    pub(super) name: String,
}

async fn add(api: &Api, call: &Call, writer: &Writer, role: &str, permission: &str) -> Answer {
    let (role, permission) = (names::role(role)?, names::permission(permission)?);
    let tried = Seen::new("role.grant", format!("role/{role} {permission}"));
    let changes = RoleChanges { add: [permission].into(), ..RoleChanges::default() };
    let action = Action::UpdateRole { role, changes };
    let written = api.write(writer, Absent::Leave, action, |rule| *rule == NO_ROLE).await?;
    let result = written.is_done();
    api.tried(call, &written, result, tried);
    Ok(bare(&written.rows, result))
}

async fn remove(api: &Api, call: &Call, writer: &Writer, role: &str, permission: &str) -> Answer {
    let (role, permission) = (names::role(role)?, names::permission(permission)?);
    let tried = Seen::new("role.withdraw", format!("role/{role} {permission}"));
    let changes = RoleChanges { remove: [permission].into(), ..RoleChanges::default() };
    let action = Action::UpdateRole { role, changes };
    let written = api.write(writer, Absent::Leave, action, |rule| *rule == NO_ROLE).await?;
    api.tried(call, &written, true, tried);
    Ok(bare(&written.rows, true))
}

async fn check(api: &Api, call: &Call, Checker(reader): &Checker, role: &str, permission: &str) -> Answer {
    let (role, permission) = (names::role(role)?, names::permission(permission)?);
    let found = reader.ask(|rows, account| role::find(rows, account, &role))?;
    let result = found.is_some_and(|row| row.value.permissions.contains(&permission));
    api.seen(
        call,
        reader,
        Seen::new("check.permission", format!("role/{role} {permission}")).answered(result),
    );
    Ok(bare(&reader.rows, result))
}

async fn list(api: &Api, call: &Call, reader: &Reader, role: &str) -> Answer {
    let role = names::role(role)?;
    let found = reader.ask(|rows, account| role::find(rows, account, &role))?;
    let permissions = found.map_or_default(|row| row.value.permissions);
    let permissions: Vec<PermissionView> =
        permissions.into_iter().map(|name| PermissionView { name: name.into() }).collect();
    api.seen(call, reader, Seen::new("list.permissions", format!("role/{role}")));
    Ok(envelope(api, &reader.rows, &format!("Permissions of role {role}"), permissions))
}
