//! The members of an organization, and the groups that its SCIM clients have created.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

use super::Organizations;
use crate::native::{Answer, Call, Pages, Read, Write};
use crate::path::Target;
use crate::wire;

/// A member of an organization.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct OrganizationMember {
    /// The user's ID.
    pub id: Uuid,
    /// The user's email address.
    pub email: Option<String>,
    /// The user's first name.
    pub first_name: Option<String>,
    /// The user's last name.
    pub last_name: Option<String>,
    /// The roles that are assigned to the member directly.
    pub roles: Vec<String>,
    /// All roles in the organization, also those from its groups. Tokens have them as `org_roles`.
    pub effective_roles: Vec<String>,
    /// Whether the member administers the organization.
    pub administrator: bool,
    /// When the membership ends.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub expires_at: Option<SystemTime>,
}

/// What a member gets in an organization.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct OrganizationGrant {
    /// Roles from the account's `organization_roles`.
    pub roles: Vec<String>,
    /// Whether the member administers the organization.
    pub administrator: bool,
}

/// One of a user's organizations.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct UserOrganization {
    /// The organization's ID.
    pub id: Uuid,
    /// Its slug.
    pub slug: String,
    /// Its display name.
    pub name: String,
    /// All roles of the user there.
    pub roles: Vec<String>,
    /// Whether the user administers it.
    pub administrator: bool,
    /// When the membership ends.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub expires_at: Option<SystemTime>,
}

/// A group that a SCIM client of an organization has created.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct OrganizationGroup {
    /// Its ID.
    pub id: Uuid,
    /// Its name.
    pub name: String,
    /// The roles that its members have in the organization.
    pub roles: Vec<String>,
}

impl OrganizationGrant {
    /// These roles, without administration.
    #[must_use]
    pub fn of_roles(roles: &[&str]) -> Self {
        Self { roles: roles.iter().map(ToString::to_string).collect(), administrator: false }
    }

    /// The same for an administrator.
    #[must_use]
    pub fn as_administrator(self) -> Self {
        Self { administrator: true, ..self }
    }
}

impl Organizations {
    /// Lists the members.
    pub fn members(&self, organization: impl Display) -> Pages<OrganizationMember> {
        Pages::new(&self.0, self.one(organization).word("members"))
    }

    /// Shows a member.
    pub fn member(
        &self,
        organization: impl Display,
        user: impl Display,
    ) -> Call<Answer<OrganizationMember>, Read> {
        self.0.get(self.one_member(organization, user))
    }

    /// Adds a member, or replaces what it has. A member keeps its end date.
    pub fn set_member(
        &self,
        organization: impl Display,
        user: impl Display,
        grant: &OrganizationGrant,
    ) -> Call<Answer<OrganizationMember>, Write> {
        self.0.write(Method::PUT, self.one_member(organization, user)).json(grant)
    }

    /// The same with an end date. `None` removes the date.
    pub fn set_member_until(
        &self,
        organization: impl Display,
        user: impl Display,
        grant: &OrganizationGrant,
        expires_at: Option<SystemTime>,
    ) -> Call<Answer<OrganizationMember>, Write> {
        let expires_at = expires_at.map(wire::moment);
        let body =
            json!({"roles": grant.roles, "administrator": grant.administrator, "expires_at": expires_at});
        self.0.write(Method::PUT, self.one_member(organization, user)).json(&body)
    }

    /// Removes a member, and ends its sessions in the organization. The user stays.
    pub fn remove_member(&self, organization: impl Display, user: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one_member(organization, user))
    }

    /// Lists the organizations of a user.
    pub fn of_user(&self, user: impl Display) -> Pages<UserOrganization> {
        Pages::new(&self.0, self.0.below("users").name(user).word("organizations"))
    }

    /// Lists the groups.
    pub fn groups(&self, organization: impl Display) -> Pages<OrganizationGroup> {
        Pages::new(&self.0, self.one(organization).word("groups"))
    }

    /// Replaces the roles that the members of a group have.
    pub fn set_group_roles(
        &self,
        organization: impl Display,
        group: Uuid,
        roles: &[&str],
    ) -> Call<Answer<OrganizationGroup>, Write> {
        let target = self.one(organization).word("groups").name(group).word("roles");
        self.0.write(Method::PUT, target).json(&json!({"roles": roles}))
    }

    fn one_member(&self, organization: impl Display, user: impl Display) -> Target {
        self.one(organization).word("members").name(user)
    }
}
