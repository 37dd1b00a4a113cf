//! Lists the actions that require step-up authentication: those with which an attacker with a stolen session
//! could keep the access or gain more. All actions that grant permissions are included, because the attacker could
//! continue as another user.
//!
//! # Why only real changes count
//! Some clients send all data of a user or an application to change one field.

use std::slice;

use crate::openid::options;
use crate::user::{self, UserStatus};
use crate::{
    Action, Context, Email, Principal, Rejection, RoleName, UserId, directory, membership, role, service,
};
use crate::{UserName, end_date, level};

/// Whether the action requires a recently verified second factor. Each action of a transaction is checked separately.
#[expect(clippy::wildcard_enum_match_arm, reason = "the list of flat variants is closed")]
pub(super) fn is_sensitive(context: &Context<'_>, action: &Action) -> Result<bool, Rejection> {
    Ok(match action {
        Action::SetPassword { .. }
        | Action::RemoveLogin { .. }
        | Action::DeleteUser { .. }
        | Action::AddApiKey { .. }
        // This action also creates a key.
        | Action::CreateServiceAccount(_)
        | Action::ChangeSettings(_)
        | Action::ChangeSignIn(_)
        | Action::RotateSigningKey { .. }
 => true,
        Action::CreateUser(new) => !new.roles.is_empty(),
        Action::UpdateUser { user, changes } => {
            changes.email.as_ref().map_or(Ok(false), |email| is_new_email(context, *user, email))?
                || changes.name.as_ref().map_or(Ok(false), |name| is_new_trusted_name(context, *user, name))?
        }
        Action::SetUserStatus { user, status } => {
            let found = user::find(context.rows, context.account, *user)?;
            *status == UserStatus::Active
                && (found.is_some_and(|row| !row.value.is_active())
                    || end_date::has_passed(context.rows, context.account, *user, context.at)?)
        }
        // Without its directory, leavers would keep their access.
        Action::DeleteServiceAccount { service }
        | Action::SetServiceStatus { service, active: false }
        | Action::RevokeApiKey { service, .. } => directory::exists(context.rows, context.account, *service),
        Action::SetServiceStatus { service, active: true } => {
            let found = service::find(context.rows, context.account, *service)?;
            found.is_some_and(|row| !row.value.is_active)
        }
        Action::CreateRole(new) => !new.permissions.is_empty(),
        Action::UpdateRole { role, changes } => {
            let found = role::find(context.rows, context.account, role)?;
            found.is_some_and(|row| !changes.add.is_subset(&row.value.permissions))
        }
        Action::AssignRole { principal, role } => gives_role(context, principal, slice::from_ref(role)),
        Action::SetRoles { principal, roles } => gives_role(context, principal, roles),
        _ => action.rule().map_or(Ok(false), |rule| rule.needs_step_up(context))?,
    })
}

pub(crate) fn is_new_email(context: &Context<'_>, user: UserId, email: &Email) -> Result<bool, Rejection> {
    let found = user::find(context.rows, context.account, user)?;
    Ok(found
        .is_some_and(|row| !crate::address::is_same(context.level, row.value.email.as_ref(), Some(email))))
}

/// Some applications know a user by the name. It would be free for a new user.
fn is_new_trusted_name(context: &Context<'_>, user: UserId, name: &UserName) -> Result<bool, Rejection> {
    if context.level < level::GUARDS || !options::trusts_names(context.rows, context.account) {
        return Ok(false);
    }
    let found = user::find(context.rows, context.account, user)?;
    Ok(found.is_some_and(|row| row.value.name.as_ref() != Some(name)))
}

fn gives_role(context: &Context<'_>, principal: &Principal, roles: &[RoleName]) -> bool {
    roles.iter().any(|role| !membership::is_member(context.rows, context.account, principal, role))
}
