//! Roles: lists, creates and deletes them.

use std::collections::BTreeSet;

use serde::Serialize;
use utoipa::ToSchema;

use super::caller::{Reader, Writer};
use super::envelope::{answers, bare, envelope, lists, wraps};
use super::seen::Seen;
use super::{Answer, Api, Call, MAX_ROWS, Operation, names, route};
use crate::app::holders::Absent;
use crate::domain::role::{self, NewRole};
use crate::domain::{Action, Noun, Rejection};
use crate::fields::LabelText;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        lists::<RoleView>(
            route!(GET "/api/roles", Reader => list)
                .read("authzListRoles", "Lists the roles")
                .about("All roles of the client key's account, with their descriptions."),
        )
        .refuses(&[422]),
        answers(
            route!(POST "/api/role/{role}", Writer => create, role)
                .write("authzCreateRole", "Creates a role"),
        )
        .about("Takes no body. An existing role does not change.")
        .refuses(&[403]),
        wraps::<Done>(
            route!(DELETE "/api/role/{role}", Writer => delete, role)
                .write("authzDeleteRole", "Deletes a role"),
        )
        .about("Also deletes its permissions and memberships."),
    ]
}

/// The rejection for a role that does not exist.
pub(super) const NO_ROLE: Rejection = Rejection::NotFound(Noun::Role);

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzRole)]
struct RoleView {
    /// The role's name.
    role: String,
    /// What the role is for.
    description: Option<LabelText>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzDone)]
struct Done {
    /// Whether the role existed.
    result: bool,
}

async fn list(api: &Api, call: &Call, reader: &Reader) -> Answer {
    let roles = reader.scan(api, |rows, account| role::list(rows, account, None, MAX_ROWS + 1)).await?;
    super::memberships::must_fit(roles.len())?;
    let roles: Vec<RoleView> = roles
        .into_iter()
        .map(|row| RoleView {
            role: row.value.name.into(),
            description: row.value.description.map(LabelText::new),
        })
        .collect();
    api.seen(call, reader, Seen::new("list.roles", "all"));
    Ok(bare(&reader.rows, roles))
}

async fn create(api: &Api, call: &Call, writer: &Writer, role: &str) -> Answer {
    let name = names::role(role)?;
    let tried = Seen::new("role.create", format!("role/{name}"));
    let action = Action::CreateRole(NewRole { name, description: None, permissions: BTreeSet::new() });
    let written = api.write(writer, Absent::Open, action, |rule| *rule == Rejection::RoleExists).await?;
    api.tried(call, &written, true, tried);
    Ok(bare(&written.rows, true))
}

async fn delete(api: &Api, call: &Call, writer: &Writer, role: &str) -> Answer {
    let role = names::role(role)?;
    let tried = Seen::new("role.delete", format!("role/{role}"));
    let message = format!("Deleted role {role}, if it was there");
    let action = Action::DeleteRole { role };
    let written = api.write(writer, Absent::Leave, action, |rule| *rule == NO_ROLE).await?;
    let result = written.is_done();
    api.tried(call, &written, result, tried);
    Ok(envelope(api, &written.rows, &message, Done { result }))
}
