//! Roles: named sets of permissions.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};

use super::{Account, Answer, Call, Pages, Read, Write};
use crate::wire;

/// The roles of an account.
#[derive(Clone, Debug)]
pub struct Roles(pub(super) Account);

/// A role as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Role {
    /// The name, which is case-sensitive.
    pub name: String,
    /// The description.
    pub description: Option<String>,
    /// The permissions of its members. A final `*` matches any ending.
    pub permissions: Vec<String>,
    /// When it was made.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it was changed last.
    #[serde(deserialize_with = "wire::time")]
    pub updated_at: SystemTime,
}

/// A role to be made.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NewRole {
    /// Its name.
    pub name: String,
    /// The description.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// The permissions of its members. The caller must have each of them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub permissions: Vec<String>,
}

impl NewRole {
    /// A role without permissions.
    pub fn named(name: impl Into<String>) -> Self {
        Self { name: name.into(), ..Self::default() }
    }

    /// Adds a permission.
    #[must_use]
    pub fn permission(mut self, permission: impl Into<String>) -> Self {
        self.permissions.push(permission.into());
        self
    }
}

/// Changes to a role; an empty description removes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct RoleChanges {
    /// The new description.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// Permissions to add.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub add_permissions: Vec<String>,
    /// Permissions to remove.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub remove_permissions: Vec<String>,
}

impl Roles {
    /// Makes a role.
    pub fn create(&self, new: &NewRole) -> Call<Answer<Role>, Write> {
        self.0.write(Method::POST, self.0.below("roles")).json(new)
    }

    /// Shows a role.
    pub fn get(&self, role: impl Display) -> Call<Answer<Role>, Read> {
        self.0.get(self.0.below("roles").name(role))
    }

    /// Lists the roles.
    pub fn list(&self) -> Pages<Role> {
        Pages::new(&self.0, self.0.below("roles"))
    }

    /// Changes a role.
    pub fn update(&self, role: impl Display, changes: &RoleChanges) -> Call<Answer<Role>, Write> {
        self.0.write(Method::PATCH, self.0.below("roles").name(role)).json(changes)
    }

    /// Deletes a role, and takes it from all principals.
    pub fn delete(&self, role: impl Display) -> Call<Answer<()>, Write> {
        let (roles, role) = (self.0.below("roles"), role.to_string());
        // These names cannot be in a path.
        let is_dots = role == "." || role == "..";
        let target = if is_dots { roles.query("name", Some(&role)) } else { roles.name(role) };
        self.0.command(Method::DELETE, target)
    }
}
