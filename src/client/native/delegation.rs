//! Delegated administration: templates of roles, roles that manage others, and the setting `strict_delegation`.

use std::fmt::Display;

use reqwest::Method;
use serde::{Deserialize, Serialize};

use super::{Account, Answer, Call, Pages, Read, Role, Roles, Write};

/// A template of a role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum RoleTemplate {
    /// Has `iam:*`, and manages all roles and groups.
    Administrator,
    /// Administers users and sessions, and manages all roles and groups.
    HelpDesk,
    /// Has each `iam:` permission to read.
    Auditor,
}

/// The roles and groups that the holders of a role can assign without having the application permissions in them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Manages {
    /// Every role and group. This replaces no `iam:` permission.
    #[serde(rename = "all")]
    All,
    /// The holders read these, and change their members, without any `iam:` permission.
    #[serde(untagged)]
    Named {
        /// The names of at most 100 roles.
        roles: Vec<String>,
        /// The IDs of at most 100 groups.
        groups: Vec<String>,
    },
}

/// The part of a role that is about delegation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct RoleDelegation {
    /// What its holders manage.
    pub manages: Option<Manages>,
}

/// The settings of an account that are about delegation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct DelegationSettings {
    /// Whether assigning any role or group requires having it, managing it, or `*`.
    pub strict_delegation: bool,
}

#[derive(Serialize)]
struct FromTemplate {
    name: String,
    template: RoleTemplate,
}

impl Roles {
    /// Creates a role as a copy of a template.
    pub fn create_from_template(
        &self,
        name: impl Into<String>,
        template: RoleTemplate,
    ) -> Call<Answer<Role>, Write> {
        self.0.write(Method::POST, self.0.below("roles")).json(&FromTemplate { name: name.into(), template })
    }

    /// Lists the roles that the caller can give to others.
    pub fn assignable(&self) -> Pages<Role> {
        Pages::new(&self.0, self.0.below("roles").query("assignable", Some(true)))
    }

    /// Shows what the holders of a role manage.
    pub fn delegation(&self, role: impl Display) -> Call<Answer<RoleDelegation>, Read> {
        self.0.get(self.0.below("roles").name(role))
    }

    /// Replaces what the holders of a role manage.
    pub fn set_manages(
        &self,
        role: impl Display,
        manages: Option<Manages>,
    ) -> Call<Answer<RoleDelegation>, Write> {
        self.0.write(Method::PATCH, self.0.below("roles").name(role)).json(&RoleDelegation { manages })
    }
}

impl Account {
    /// Shows whether delegation is strict.
    pub fn delegation_settings(&self) -> Call<Answer<DelegationSettings>, Read> {
        self.get(self.below("settings"))
    }

    /// Enables or disables `strict_delegation`. Disabling it requires `*`.
    pub fn set_strict_delegation(&self, strict_delegation: bool) -> Call<Answer<DelegationSettings>, Write> {
        self.write(Method::PATCH, self.below("settings")).json(&DelegationSettings { strict_delegation })
    }
}
