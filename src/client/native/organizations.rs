//! Organizations: the customer companies in an account, each with its own members, domains, SSO and SCIM.

mod audit;
mod directories;
mod domains;
mod invitations;
mod members;
mod providers;

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use uuid::Uuid;

use super::{Account, Answer, Call, Page, Pages, Read, Write};
use crate::path::Target;
use crate::wire;
pub use audit::OrganizationAuditRecord;
pub use directories::{OrganizationDirectory, OrganizationDirectoryWithKey};
pub use domains::{OrganizationDomain, TxtRecord};
pub use invitations::OrganizationInvitation;
pub use members::{OrganizationGrant, OrganizationGroup, OrganizationMember, UserOrganization};
pub use providers::{OrganizationProvider, OrganizationProviderSettings, ProviderRoles};

/// The organizations of an account. An organization is identified by ID or slug.
#[derive(Clone, Debug)]
pub struct Organizations(Account);

/// An organization as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct OrganizationView {
    /// Its ID, which tokens have as `org_id`.
    pub id: Uuid,
    /// Its name in URLs, which tokens have as `org_name`.
    pub slug: String,
    /// Its display name.
    pub name: String,
    /// How strongly members must sign in: `aal1`, `aal2` or `phr`.
    pub require: String,
    /// Whether members who are linked to its providers, or have an address at its domains, must use SSO.
    pub require_sso: bool,
    /// Values of the account's choice.
    pub attributes: Map<String, Value>,
    /// The most members that it can have, if it has a limit.
    pub max_members: Option<u32>,
    /// When it was created.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it was last changed.
    #[serde(deserialize_with = "wire::time")]
    pub updated_at: SystemTime,
}

/// The settings of a new organization, or the changes to one. `None` keeps a field, or takes its default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct OrganizationSettings {
    /// Required for a new organization. It cannot change, and is never reused.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slug: Option<String>,
    /// Required for a new organization.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// `aal1`, `aal2` or `phr`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub require: Option<String>,
    /// Not for a new organization, which has no provider yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub require_sso: Option<bool>,
    /// They are replaced as a whole.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attributes: Option<Map<String, Value>>,
    /// `Some(None)` removes the limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_members: Option<Option<u32>>,
}

/// The settings of an account that are about organizations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct OrganizationRoleSettings {
    /// The roles that organizations can assign to their members.
    pub organization_roles: Vec<String>,
}

/// A role that an organization can assign to its members.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct OrganizationRole {
    /// Its name.
    pub name: String,
    /// What it is for.
    pub description: Option<String>,
}

impl OrganizationSettings {
    /// The settings that a new organization requires.
    pub fn new(slug: impl Into<String>, name: impl Into<String>) -> Self {
        Self { slug: Some(slug.into()), name: Some(name.into()), ..Self::default() }
    }
}

impl Account {
    /// The organizations.
    #[must_use]
    pub fn organizations(&self) -> Organizations {
        Organizations(self.clone())
    }

    /// Shows the roles that organizations can assign.
    pub fn organization_roles(&self) -> Call<Answer<OrganizationRoleSettings>, Read> {
        self.get(self.below("settings"))
    }

    /// Replaces the roles that organizations can assign.
    pub fn set_organization_roles(&self, roles: &[&str]) -> Call<Answer<OrganizationRoleSettings>, Write> {
        self.write(Method::PATCH, self.below("settings")).json(&json!({"organization_roles": roles}))
    }
}

impl Organizations {
    /// Creates an organization without members.
    pub fn create(&self, settings: &OrganizationSettings) -> Call<Answer<OrganizationView>, Write> {
        self.0.write(Method::POST, self.0.below("organizations")).json(settings)
    }

    /// Shows an organization.
    pub fn get(&self, organization: impl Display) -> Call<Answer<OrganizationView>, Read> {
        self.0.get(self.one(organization))
    }

    /// Lists the organizations, ordered by slug.
    pub fn list(&self) -> Pages<OrganizationView> {
        Pages::new(&self.0, self.0.below("organizations"))
    }

    /// Lists the organizations whose slug begins with `prefix`.
    pub fn list_with_prefix(&self, prefix: &str) -> Pages<OrganizationView> {
        Pages::new(&self.0, self.0.below("organizations").query("prefix", Some(prefix)))
    }

    /// Changes an organization.
    pub fn update(
        &self,
        organization: impl Display,
        changes: &OrganizationSettings,
    ) -> Call<Answer<OrganizationView>, Write> {
        self.0.write(Method::PATCH, self.one(organization)).json(changes)
    }

    /// Deletes an organization, and ends its sessions. Its users stay.
    pub fn delete(&self, organization: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one(organization))
    }

    /// Lists the roles that an organization can assign. Unlike the account's settings, its administrators may read this.
    pub fn roles(&self, organization: impl Display) -> Call<Answer<Page<OrganizationRole>>, Read> {
        self.0.get(self.one(organization).word("roles"))
    }

    fn one(&self, organization: impl Display) -> Target {
        self.0.below("organizations").name(organization)
    }
}
