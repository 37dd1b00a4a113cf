//! The methods of RODMENA `auth`, on a cluster.
//!
//! They have the names and arguments of its `EnhancedAuthClient`. The differences: failures are errors instead of values; each
//! node has its own circuit breaker, which ignores 4xx answers; if a node fails, the client uses the next one.
//!
//! ```no_run
//! use conclave_client::rodmena::AuthClient;
//!
//! # async fn run() -> Result<(), conclave_client::Error> {
//! let key = uuid::Uuid::new_v4().to_string();
//! let client = AuthClient::new(key, ["http://127.0.0.1:8080", "http://127.0.0.1:8081"])?;
//! client.create_role("admin").await?;
//! client.add_permission("admin", "manage_users").await?;
//! client.add_membership("john_doe", "admin").await?;
//! assert!(client.user_has_permission("john_doe", "manage_users").await?);
//! # Ok(())
//! # }
//! ```

mod api_keys;
mod audit;
mod keys;
mod settings;
mod wire;
mod workflows;

pub use api_keys::{ApiKeyCheck, ApiKeyEntry, ApiKeys, NewApiKey, Revoked, ShownApiKey};
pub use audit::{AuditEntry, AuditPage};
pub use keys::{Recovered, Rotated};
pub use settings::Settings;
pub use workflows::{Run, Runner, Runners};

use std::fmt;

use reqwest::Method;
use serde::Deserialize;

use super::path::Target;
use super::proof::Proof;
use super::transport::Raw;
use super::{Call, Client, Error, Read, Write};
use crate::secret::Secret;
use wire::{bare, data};

/// A client of one tenant, authenticated by the tenant's key.
#[derive(Clone)]
pub struct AuthClient {
    client: Client,
    proof: Proof,
}

/// A role.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Role {
    /// Its name.
    pub role: String,
    /// The description.
    pub description: Option<String>,
}

/// The assignment of a role to a user.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Membership {
    /// The user.
    pub user: String,
    /// The role.
    pub role: String,
}

#[derive(Deserialize)]
struct Named {
    name: String,
}

#[derive(Deserialize)]
struct RoleName {
    role: String,
}

#[derive(Deserialize)]
struct HasPermission {
    has_permission: bool,
}

#[derive(Deserialize)]
struct Permissions {
    permissions: Vec<Named>,
}

#[derive(Deserialize)]
struct Members {
    members: Vec<Membership>,
}

#[derive(Deserialize)]
struct Done {
    result: bool,
}

#[derive(Deserialize)]
struct Pong {
    message: String,
}

impl fmt::Debug for AuthClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AuthClient").field("client", &self.client).finish_non_exhaustive()
    }
}

impl AuthClient {
    /// Creates a client for the tenant of this key, a version 4 UUID, on these nodes.
    ///
    /// # Errors
    /// As [`Client::new`].
    pub fn new(
        api_key: impl Into<String>,
        service_urls: impl IntoIterator<Item = impl Into<String>>,
    ) -> Result<Self, Error> {
        Ok(Self::with(Client::new(service_urls)?, Secret::new(api_key.into())))
    }

    /// Creates a client for the tenant of this key, with the connections of an existing client.
    #[must_use]
    pub fn with(client: Client, api_key: Secret<String>) -> Self {
        Self { client, proof: Proof::Token(api_key) }
    }

    /// Checks whether a node answers. Returns `PONG`.
    pub fn ping(&self) -> Call<String, Read> {
        let read = |raw| Ok(data::<Pong>(raw)?.message);
        Call::reading(&self.client, &Proof::Nobody, Method::GET, Target::new("/ping"), read)
    }

    /// Creates a role. Returns `true` even if the role exists.
    pub fn create_role(&self, role: &str) -> Call<bool, Write> {
        self.write(Method::POST, at("/api/role", [role]), bare)
    }

    /// Deletes a role with its members and permissions. Returns `false` if there was no such role.
    pub fn delete_role(&self, role: &str) -> Call<bool, Write> {
        self.write(Method::DELETE, at("/api/role", [role]), done)
    }

    /// Lists all roles.
    pub fn list_roles(&self) -> Call<Vec<Role>, Read> {
        self.get(Target::new("/api/roles"), bare)
    }

    /// Gives a user a role. Returns `false` if there is no such role.
    pub fn add_membership(&self, user: &str, role: &str) -> Call<bool, Write> {
        self.write(Method::POST, at("/api/membership", [user, role]), bare)
    }

    /// Takes a role from a user. Returns `true` even if the user did not have it.
    pub fn remove_membership(&self, user: &str, role: &str) -> Call<bool, Write> {
        self.write(Method::DELETE, at("/api/membership", [user, role]), bare)
    }

    /// Whether a user has a role.
    pub fn has_membership(&self, user: &str, role: &str) -> Call<bool, Read> {
        self.get(at("/api/membership", [user, role]), has_permission)
    }

    /// Gives a role a permission. Returns `false` if there is no such role.
    pub fn add_permission(&self, role: &str, name: &str) -> Call<bool, Write> {
        self.write(Method::POST, at("/api/permission", [role, name]), bare)
    }

    /// Takes a permission from a role. Returns `true` even if the role did not have it.
    pub fn remove_permission(&self, role: &str, name: &str) -> Call<bool, Write> {
        self.write(Method::DELETE, at("/api/permission", [role, name]), bare)
    }

    /// Whether a role has a permission.
    pub fn has_permission(&self, role: &str, name: &str) -> Call<bool, Read> {
        self.get(at("/api/permission", [role, name]), bare)
    }

    /// Whether a user has a permission, by any role.
    pub fn user_has_permission(&self, user: &str, name: &str) -> Call<bool, Read> {
        self.get(at("/api/has_permission", [user, name]), has_permission)
    }

    /// Lists the permissions of a user.
    pub fn get_user_permissions(&self, user: &str) -> Call<Vec<String>, Read> {
        let read = |raw| Ok(names(data::<Permissions>(raw)?.permissions));
        self.get(at("/api/user_permissions", [user]), read)
    }

    /// Lists the permissions of a role.
    pub fn get_role_permissions(&self, role: &str) -> Call<Vec<String>, Read> {
        self.get(at("/api/role_permissions", [role]), |raw| Ok(names(data(raw)?)))
    }

    /// Lists the roles of a user.
    pub fn get_user_roles(&self, user: &str) -> Call<Vec<Membership>, Read> {
        self.get(at("/api/user_roles", [user]), bare)
    }

    /// Lists the members of a role.
    pub fn get_role_members(&self, role: &str) -> Call<Vec<Membership>, Read> {
        self.get(at("/api/members", [role]), bare)
    }

    /// Lists the roles with a permission.
    pub fn which_roles_can(&self, name: &str) -> Call<Vec<String>, Read> {
        let read = |raw| Ok(bare::<Vec<RoleName>>(raw)?.into_iter().map(|row| row.role).collect());
        self.get(at("/api/which_roles_can", [name]), read)
    }

    /// Lists the users with a permission: one row for each role that grants it.
    pub fn which_users_can(&self, name: &str) -> Call<Vec<Membership>, Read> {
        self.get(at("/api/which_users_can", [name]), bare)
    }

    /// Lists the users who can run a workflow, which are those with the permission of the same name: one row for each
    /// role that grants it.
    pub fn get_users_for_workflow(&self, workflow: &str) -> Call<Vec<Membership>, Read> {
        self.get(at("/api/workflow/users", [workflow]), |raw| Ok(data::<Members>(raw)?.members))
    }

    /// Whether a user can run a workflow.
    pub fn check_user_workflow_permission(&self, user: &str, workflow: &str) -> Call<bool, Read> {
        let target = at("/api/workflow/user", [user]).word("can_run").name(workflow);
        self.get(target, has_permission)
    }

    fn get<T>(&self, target: Target, read: fn(Raw) -> Result<T, Error>) -> Call<T, Read> {
        Call::reading(&self.client, &self.proof, Method::GET, target, read)
    }

    /// Creates a read with a request body.
    fn query<T>(&self, target: Target, read: fn(Raw) -> Result<T, Error>) -> Call<T, Read> {
        Call::reading(&self.client, &self.proof, Method::POST, target, read)
    }

    fn write<T>(&self, method: Method, target: Target, read: fn(Raw) -> Result<T, Error>) -> Call<T, Write> {
        Call::writing(&self.client, &self.proof, method, target, read)
    }
}

/// Builds a path of this API, which contains names only as segments.
fn at<const N: usize>(path: &'static str, names: [&str; N]) -> Target {
    names.into_iter().fold(Target::new(path), Target::name)
}

fn names(rows: Vec<Named>) -> Vec<String> {
    rows.into_iter().map(|row| row.name).collect()
}

fn done(raw: Raw) -> Result<bool, Error> {
    Ok(data::<Done>(raw)?.result)
}

fn has_permission(raw: Raw) -> Result<bool, Error> {
    Ok(data::<HasPermission>(raw)?.has_permission)
}
