//! A dry run of changes to groups, roles and access rules: who would gain and lose what.

use std::fmt::Display;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{
    AccessRule, Account, Answer, Call, Grantee, NewBinding, NewRole, Principal, PrincipalKind, Read,
    RoleChanges,
};

/// One action of a preview. Groups are given by ID or name, and applications by their client ID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct AccessChange(Value);

/// Who would gain and lose what.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct AccessPreview {
    /// If not, the change is too large to compare: each number is a lower bound, and entries may be missing.
    pub complete: bool,
    /// If not, applications are left out, because the caller may not read them.
    pub includes_applications: bool,
    /// What somebody gains, loses, or keeps only in another way.
    pub differences: Vec<AccessDifference>,
}

/// What happens to one application, role or permission.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct AccessDifference {
    /// `administration`, `exemption`, `application`, `provisioned_account`, `role`, `permission` or `resource_permission`.
    /// Those who lose a `provisioned_account` are deactivated in that application.
    pub kind: String,
    /// The client ID of an application.
    pub id: Option<String>,
    /// The name of the access policy, the application, the role or the permission.
    pub name: Option<String>,
    /// Where a role applies.
    pub on: Option<String>,
    /// Those who do not have it now, and would have it.
    pub gained: AccessTally,
    /// Those who have it now, and would not.
    pub lost: AccessTally,
    /// Users who would not have it, but could newly get it by activating a group.
    pub gained_eligibility: Option<AccessTally>,
    /// Users who can get it now by activating a group, and then could not.
    pub lost_eligibility: Option<AccessTally>,
    /// Those who would lose one way to it, by a way that remains.
    pub kept: Vec<KeptAccess>,
}

/// Those who keep something in the same way.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct KeptAccess {
    /// `group`, `role`, `direct` or `everyone`.
    pub through: String,
    /// The ID of the group.
    pub id: Option<Uuid>,
    /// The name of the group or the role.
    pub name: Option<String>,
    /// Who they are.
    pub by: AccessTally,
}

/// A number of users and service accounts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct AccessTally {
    /// The number of users.
    pub users: u64,
    /// The number of service accounts.
    pub service_accounts: u64,
    /// At most 5 of them.
    pub first: Vec<AffectedPrincipal>,
}

/// A user or service account in a preview.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AffectedPrincipal {
    /// The kind.
    pub kind: PrincipalKind,
    /// Its ID.
    pub id: Uuid,
    /// Its name, if the caller may read it.
    #[serde(default)]
    pub name: Option<String>,
}

impl AccessChange {
    /// Adds a user, a service account or a group to a group.
    pub fn add_group_member(group: impl Display, member: impl Into<Grantee>) -> Self {
        Self::new("add_group_member", json!({"group": group.to_string(), "member": member.into()}))
    }

    /// Removes a user, a service account or a group from a group.
    pub fn remove_group_member(group: impl Display, member: impl Into<Grantee>) -> Self {
        Self::new("remove_group_member", json!({"group": group.to_string(), "member": member.into()}))
    }

    /// Replaces all users and service accounts of a group.
    pub fn set_group_members(group: impl Display, members: &[Principal]) -> Self {
        Self::new("set_group_members", json!({"group": group.to_string(), "members": members}))
    }

    /// Deletes a group.
    pub fn delete_group(group: impl Display) -> Self {
        Self::new("delete_group", json!({"group": group.to_string()}))
    }

    /// Creates a role, for later actions.
    #[must_use]
    pub fn create_role(role: &NewRole) -> Self {
        Self::new("create_role", json!(role))
    }

    /// Changes a role.
    pub fn update_role(role: impl Display, changes: &RoleChanges) -> Self {
        Self::new("update_role", json!({"role": role.to_string(), "changes": changes}))
    }

    /// Deletes a role.
    pub fn delete_role(role: impl Display) -> Self {
        Self::new("delete_role", json!({"role": role.to_string()}))
    }

    /// Assigns a role to a user or service account.
    pub fn assign_role(principal: &Principal, role: impl Display) -> Self {
        Self::new("assign_role", json!({"principal": principal, "role": role.to_string()}))
    }

    /// Removes a role from a user or service account.
    pub fn unassign_role(principal: &Principal, role: impl Display) -> Self {
        Self::new("unassign_role", json!({"principal": principal, "role": role.to_string()}))
    }

    /// Creates a role binding.
    #[must_use]
    pub fn create_binding(binding: &NewBinding) -> Self {
        Self::new("create_binding", json!(binding))
    }

    /// Deletes the binding of a role on `*`, a type or a resource.
    pub fn delete_binding(grantee: impl Into<Grantee>, role: impl Display, on: &str) -> Self {
        Self::new("delete_binding", json!({"principal": grantee.into(), "role": role.to_string(), "on": on}))
    }

    /// Changes the access rule of an application. `None` removes it, which admits every user.
    pub fn update_access_rule(client: impl Display, rule: Option<&AccessRule>) -> Self {
        Self::new("update_client", json!({"client": client.to_string(), "changes": {"access": rule}}))
    }

    /// Enables or disables an application.
    pub fn enable_application(client: impl Display, enabled: bool) -> Self {
        Self::new("update_client", json!({"client": client.to_string(), "changes": {"enabled": enabled}}))
    }

    /// Deletes an application.
    pub fn delete_application(client: impl Display) -> Self {
        Self::new("delete_client", json!({"client": client.to_string()}))
    }

    fn new(action: &str, mut fields: Value) -> Self {
        if let Some(fields) = fields.as_object_mut() {
            fields.insert("action".to_owned(), action.into());
        }
        Self(fields)
    }
}

impl Account {
    /// Shows who would gain and lose what by 1 to 100 changes, and changes nothing. It requires only permissions to read.
    pub fn preview_access(&self, changes: &[AccessChange]) -> Call<Answer<AccessPreview>, Read> {
        self.query(self.below("access").word("preview")).json(&json!({"actions": changes}))
    }
}
