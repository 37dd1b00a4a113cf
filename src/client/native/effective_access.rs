//! Effective access: who has an application, a group or a role, why, and who granted it.

use std::fmt::Display;
use std::time::SystemTime;

use serde::Deserialize;
use uuid::Uuid;

use super::{Account, Answer, Call, Export, Pages, Read};
use crate::path::Target;
use crate::{Error, wire};

/// The effective access in an account. Every call requires `iam:users:read`.
#[derive(Clone, Debug)]
pub struct EffectiveAccess(Account);

/// Whose users are listed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Audience {
    /// The users whom the access rule of the application with this client ID allows.
    Application(String),
    /// The users of the group with this ID or name, and of the groups in it.
    Group(String),
    /// The users who have this role, directly or through a group.
    Role(String),
    /// The users with administrative rights.
    Administrators,
}

/// The filters of a list. A user must match all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct AudienceFilter {
    /// Parts of the username, the email address, or the first and last name.
    pub search: Option<String>,
    /// `active`, `locked`, `disabled`, `waiting` or `deleted`.
    pub status: Option<String>,
    /// Only users who can sign in without MFA: they have no second factor, or it is optional.
    pub without_mfa: bool,
    /// Only users who have this role, directly or through a group.
    pub role: Option<String>,
    /// For an application: only users without a known sign-in to it in so many days.
    pub unused_days: Option<u32>,
    /// For administrators, without a filter: adds service accounts and SCIM clients.
    pub machines: bool,
}

/// A user of an audience.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct UserWithAccess {
    /// The user.
    pub user: AccessProfile,
    /// Each way in which the user has the access, the shortest first.
    pub paths: Vec<AccessPath>,
    /// Whether each path requires that the user activates a group first.
    #[serde(default)]
    pub eligible: bool,
    /// Whether only one path is listed, because the user has too many.
    #[serde(default)]
    pub truncated: bool,
    /// In the list of an application: the last known sign-in to it. Only the day (UTC) is exact.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub last_used_at: Option<SystemTime>,
    /// If `user` describes no user: `service_account` or `scim_client`.
    pub principal_type: Option<String>,
}

/// Everything that a user has, as far as the caller may read it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct UserAccess {
    /// The user.
    pub user: AccessProfile,
    /// The applications that the user can reach, by any protocol.
    pub applications: Vec<AccessEntry>,
    /// The user's groups, and the groups that contain them.
    pub groups: Vec<AccessEntry>,
    /// The user's roles, including those of groups and those on resources.
    pub roles: Vec<AccessEntry>,
    /// Whether roles or paths are missing, because the user has too many.
    #[serde(default)]
    pub truncated: bool,
}

/// What an access review needs to know about a user.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccessProfile {
    /// The user's ID.
    pub id: Uuid,
    /// The username.
    pub name: Option<String>,
    /// The email address.
    pub email: Option<String>,
    /// The first name.
    pub first_name: Option<String>,
    /// The last name.
    pub last_name: Option<String>,
    /// `active`, `locked`, `disabled`, or `deleted` while the user can still be restored.
    pub status: String,
    /// `on`; `optional` if the user has a passkey, but the password alone also signs in; or `none`.
    pub mfa: String,
    /// `None` if the user has never signed in.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub last_sign_in_at: Option<SystemTime>,
}

/// An application, group or role of a user.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccessEntry {
    /// The client ID, the group's ID or the role's name. `None` for an application that the caller may not read.
    pub id: Option<String>,
    /// Its name.
    pub name: String,
    /// For an application that the caller may read: `oidc`, `saml`, `forward_auth`, `ldap` or `api`.
    #[serde(default)]
    pub protocols: Vec<String>,
    /// For an application that the caller may read: what its access rule requires of a sign-in.
    pub assurance: Option<String>,
    /// For a role that does not apply everywhere: the type or resource that it applies to.
    pub on: Option<String>,
    /// When such a role expires.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub expires_at: Option<SystemTime>,
    /// Each way in which the user has it.
    pub paths: Vec<AccessPath>,
    /// Whether each path requires that the user activates a group first.
    #[serde(default)]
    pub eligible: bool,
}

/// A chain of grants.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccessPath {
    /// The path for people, such as `Platform > Engineering > Vault`.
    pub text: String,
    /// The grants, from the user outwards.
    pub steps: Vec<AccessStep>,
}

/// One grant: the user, or what the step before leads to, has this.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccessStep {
    /// `group`, `role`, `application`, `root`, `operator` or `scim_client`.
    #[serde(rename = "type")]
    pub kind: String,
    /// The group's ID, the role's name or the client ID, if the caller may read it.
    pub id: Option<String>,
    /// `None` for a group or role that the caller may not read.
    pub name: Option<String>,
    /// Whether this is an application that allows all users.
    #[serde(default)]
    pub everyone: bool,
    /// Whether this is a group that the user may activate. Until then, the path gives nothing.
    #[serde(default)]
    pub eligible: bool,
    /// `None` if it is unknown.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub granted_at: Option<SystemTime>,
    /// `None` if it is unknown.
    pub granted_by: Option<AccessGrantor>,
    /// For the user's own membership in a group: when it ends.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub expires_at: Option<SystemTime>,
}

/// Who granted a step, and by which means.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccessGrantor {
    /// The grantor for people, such as `Maya Lindqvist (import)`.
    pub text: String,
    /// `user`, `service_account`, or `system` if neither decided.
    #[serde(rename = "type")]
    pub kind: String,
    /// The ID of the user or service account, if the caller may read it.
    pub id: Option<Uuid>,
    /// Its current name. `None` also if it has been deleted.
    pub name: Option<String>,
    /// The username or email address of a user.
    pub login: Option<String>,
    /// Such as `direct`, `invitation`, `import` or `scim`.
    pub via: String,
    /// The name of the directory or identity provider, if the caller may read it.
    pub via_name: Option<String>,
}

impl Account {
    /// Who has access, why, and who granted it.
    #[must_use]
    pub fn effective_access(&self) -> EffectiveAccess {
        EffectiveAccess(self.clone())
    }
}

impl EffectiveAccess {
    /// Lists the users of an audience by ID, including disabled ones. With a filter, pages before the last can be short or empty.
    pub fn users(&self, audience: &Audience, filter: &AudienceFilter) -> Pages<UserWithAccess> {
        Pages::new(&self.0, self.users_target(audience, filter))
    }

    /// Shows everything that a user has.
    pub fn of_user(&self, user: impl Display) -> Call<Answer<UserAccess>, Read> {
        self.0.get(self.user_target(user))
    }

    /// Starts to download all users of an audience as CSV, with one row for each path.
    ///
    /// # Errors
    /// If no node responds, or the export is rejected.
    pub async fn export_users(&self, audience: &Audience, filter: &AudienceFilter) -> Result<Export, Error> {
        self.0.start_export(self.users_target(audience, filter).query("format", Some("csv"))).await
    }

    /// Starts to download everything that a user has as CSV, with one row for each path.
    ///
    /// # Errors
    /// If no node responds, or the export is rejected.
    pub async fn export_user(&self, user: &str) -> Result<Export, Error> {
        self.0.start_export(self.user_target(user).query("format", Some("csv"))).await
    }

    fn users_target(&self, audience: &Audience, filter: &AudienceFilter) -> Target {
        let target = match audience {
            Audience::Application(client) => self.0.below("clients").name(client).word("users"),
            Audience::Group(group) => self.0.below("groups").name(group).word("users"),
            Audience::Role(role) => self.0.below("roles").name(role).word("users"),
            Audience::Administrators => self.0.below("administrators"),
        };
        target
            .query("search", filter.search.as_ref())
            .query("status", filter.status.as_ref())
            .query("role", filter.role.as_ref())
            .query("unused_days", filter.unused_days)
            .query("machines", filter.machines.then_some("true"))
            .query("without_mfa", filter.without_mfa.then_some("true"))
    }

    fn user_target(&self, user: impl Display) -> Target {
        self.0.below("users").name(user).word("access")
    }
}
