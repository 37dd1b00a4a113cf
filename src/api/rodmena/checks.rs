//! Permission checks: whether a user has a permission, and which users have it.

use conclave_cluster::state::View;
use serde::Serialize;
use utoipa::ToSchema;

use super::caller::{Checker, Reader};
use super::envelope::{bare, envelope, lists, wraps};
use super::memberships::{MembershipView, NOT_KEY_BACKED, members_where, must_fit};
use super::permissions::PermissionView;
use super::seen::Seen;
use super::{Answer, Api, Call, Operation, names, route};
use crate::domain::condition::report;
use crate::domain::decision::{self, Facts, Inputs, Question};
use crate::domain::{
    AccountId, Permission, Principal, Rejection, UserName, condition, effective, role, subject,
};
use crate::http::problem::Problem;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        wraps::<Verdict>(
            route!(GET "/api/has_permission/{user}/{permission}", Checker => has_permission, user, permission)
                .read("authzUserHasPermission", "Checks whether a user has a permission"),
        )
        .about("An unknown user has no permissions; this is not an error."),
        wraps::<UserPermissions>(
            route!(GET "/api/user_permissions/{user}", Reader => list, user)
                .read("authzListUserPermissions", "Lists a user's permissions"),
        )
        .about("A permission that is held through two roles is listed once."),
        lists::<RoleName>(
            route!(GET "/api/which_roles_can/{permission}", Reader => which_roles, permission)
                .read("authzWhichRolesCan", "Lists the roles that have a permission")
                .about("One entry for each role that grants the permission."),
        ),
        lists::<MembershipView>(
            route!(GET "/api/which_users_can/{permission}", Reader => which_users, permission)
                .read("authzWhichUsersCan", "Lists who has a permission, and by which role"),
        )
        .about("A row for each role that gives it.")
        .refuses(&[422]),
    ]
}

/// The result of a permission check.
#[derive(Debug, Default, Serialize, ToSchema)]
#[schema(as = AuthzVerdict)]
pub(super) struct Verdict {
    /// Whether the user has the permission, or the role that was asked about.
    pub(super) has_permission: bool,
    /// `user_not_key_backed`, if the account has `strict_users` on and the user has no active API key.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    reason: Option<&'static str>,
    /// For the audit log.
    #[serde(skip)]
    pub(super) failed_conditions: String,
}

impl Verdict {
    /// The answer of `ask` about the user, unless the user is barred from everything.
    pub(super) fn about(
        reader: &Reader,
        user: &UserName,
        ask: impl FnOnce(&View, AccountId, &Principal) -> Result<bool, Rejection>,
    ) -> Result<Self, Problem> {
        reader.ask(|rows, account| {
            let id = subject::id_of(user);
            if subject::is_barred(rows, account, id, reader.now)? {
                return Ok(Self { reason: Some(NOT_KEY_BACKED), ..Self::default() });
            }
            let has_permission = ask(rows, account, &Principal::Subject(id))?;
            Ok(Self { has_permission, ..Self::default() })
        })
    }

    /// Whether the user has the permission.
    pub(super) fn on_permission(
        reader: &Reader,
        user: &UserName,
        permission: &Permission,
    ) -> Result<Self, Problem> {
        let mut failed_conditions = String::new();
        let answer = Self::about(reader, user, |rows, account, principal| {
            let question = Question { principal, permission, resource: None, inputs: &reader.inputs };
            let verdict = decision::judge(Facts { rows, account, now: reader.now }, question)?;
            failed_conditions = report::describe_failed(&verdict);
            Ok(verdict.decision.is_allowed())
        })?;
        Ok(Self { failed_conditions, ..answer })
    }
}

/// Whether a user has a permission. An unknown user has none.
fn holds(
    facts: Facts<'_>,
    principal: &Principal,
    permission: &Permission,
    inputs: &Inputs,
) -> Result<bool, Rejection> {
    Ok(decision::decide(facts, Question { principal, permission, resource: None, inputs })?.is_allowed())
}

async fn has_permission(
    api: &Api,
    call: &Call,
    Checker(reader): &Checker,
    user: &str,
    permission: &str,
) -> Answer {
    let (user, permission) = (names::user(user)?, names::permission(permission)?);
    let verdict = Verdict::on_permission(reader, &user, &permission)?;
    let seen = Seen::new("check.permission", format!("subject/{user} {permission}"));
    api.seen(call, reader, seen.answered(verdict.has_permission).detailed(&verdict.failed_conditions));
    Ok(envelope(api, &reader.rows, &format!("Whether {user} has permission {permission}"), verdict))
}

#[derive(Default, Serialize, ToSchema)]
#[schema(as = AuthzUserPermissions)]
struct UserPermissions {
    /// The number of items in the list.
    count: usize,
    /// The user's permissions, each listed once.
    permissions: Vec<PermissionView>,
    /// `user_not_key_backed`, if the account has `strict_users` on and the user has no active API key.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    reason: Option<&'static str>,
}

async fn list(api: &Api, call: &Call, reader: &Reader, user: &str) -> Answer {
    let user = names::user(user)?;
    let held = reader.ask(|rows, account| {
        let id = subject::id_of(&user);
        if subject::is_barred(rows, account, id, reader.now)? {
            return Ok(UserPermissions { reason: Some(NOT_KEY_BACKED), ..UserPermissions::default() });
        }
        // Clients of this API take the list for the answers to their checks.
        let facts = Facts { rows, account, now: reader.now };
        let principal = Principal::Subject(id);
        let mut permissions = Vec::new();
        for one in effective::permissions_of(rows, account, &principal)? {
            if !condition::is_restricted(rows, account, one.as_str())
                || holds(facts, &principal, &one, &reader.inputs)?
            {
                permissions.push(PermissionView { name: one.into() });
            }
        }
        Ok(UserPermissions { count: permissions.len(), permissions, reason: None })
    })?;
    api.seen(call, reader, Seen::new("list.user-permissions", format!("subject/{user}")));
    Ok(envelope(api, &reader.rows, &format!("Permissions of {user}"), held))
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzRoleName)]
struct RoleName {
    /// The role's name.
    role: String,
}

async fn which_roles(api: &Api, call: &Call, reader: &Reader, permission: &str) -> Answer {
    let permission = names::permission(permission)?;
    let roles = reader.ask(|rows, account| role::which_hold(rows, account, permission.as_str()))?;
    let roles: Vec<RoleName> = roles.into_iter().map(|role| RoleName { role: role.into() }).collect();
    api.seen(call, reader, Seen::new("list.roles", permission.to_string()));
    Ok(bare(&reader.rows, roles))
}

async fn which_users(api: &Api, call: &Call, reader: &Reader, permission: &str) -> Answer {
    let permission = names::permission(permission)?;
    let users = who_can(api, reader, &permission).await?;
    api.seen(call, reader, Seen::new("list.memberships", permission.to_string()));
    Ok(bare(&reader.rows, users))
}

/// The users with a permission, one row for each role that grants it.
pub(super) async fn who_can(
    api: &Api,
    reader: &Reader,
    permission: &Permission,
) -> Result<Vec<MembershipView>, Problem> {
    let permission = permission.clone();
    let now = reader.now;
    let inputs = reader.inputs.clone();
    let scanning = reader.scan(api, move |rows, account| {
        let roles = role::which_hold(rows, account, permission.as_str())?;
        let is_restricted = condition::is_restricted(rows, account, permission.as_str());
        members_where(rows, account, &roles, |member| {
            Ok(!is_restricted || holds(Facts { rows, account, now }, member, &permission, &inputs)?)
        })
    });
    let users = scanning.await?;
    must_fit(users.len())?;
    Ok(users)
}
