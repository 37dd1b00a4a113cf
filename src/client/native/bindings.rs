//! Role bindings: roles of groups, and roles on resources.

use std::fmt::{self, Display};
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize, Serializer};

use super::{Account, Answer, Call, Committed, Pages, Principal, Write};
use crate::wire;

/// The role bindings of an account.
#[derive(Clone, Debug)]
pub struct Bindings(pub(super) Account);

/// Who gets a role.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Grantee {
    /// A user or service account.
    Principal(Principal),
    /// A group, by ID or name.
    Group(String),
}

impl Grantee {
    /// A group, by ID or name.
    pub fn group(group: impl Display) -> Self {
        Self::Group(group.to_string())
    }
}

impl From<Principal> for Grantee {
    fn from(principal: Principal) -> Self {
        Self::Principal(principal)
    }
}

/// The format in requests: `groups/platform`.
impl Display for Grantee {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Principal(principal) => write!(f, "{principal}"),
            Self::Group(group) => write!(f, "groups/{group}"),
        }
    }
}

impl Serialize for Grantee {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// A role binding as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Binding {
    /// Its ID.
    pub id: String,
    /// `users/{id}`, `service-accounts/{id}` or `groups/{id}`.
    pub principal: String,
    /// The role's name.
    pub role: String,
    /// `*`, a type such as `record/*`, or a resource such as `record/42`.
    pub on: String,
    /// When it was created.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it expires.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub expires_at: Option<SystemTime>,
    /// Whether it has expired, and so grants nothing.
    pub expired: bool,
}

/// A role binding to be created.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct NewBinding {
    principal: Grantee,
    role: String,
    on: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_at: Option<String>,
}

impl NewBinding {
    /// `on` is `*`, a type such as `record/*`, or a resource such as `record/42`.
    pub fn new(principal: impl Into<Grantee>, role: impl Into<String>, on: impl Into<String>) -> Self {
        Self { principal: principal.into(), role: role.into(), on: on.into(), expires_at: None }
    }

    /// Sets an end date. A binding on `*` cannot have one.
    #[must_use]
    pub fn expires_at(mut self, end: SystemTime) -> Self {
        self.expires_at = Some(wire::moment(end));
        self
    }
}

/// Selects the bindings that have all the given values.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BindingFilter {
    principal: Option<Grantee>,
    role: Option<String>,
    on: Option<String>,
}

impl BindingFilter {
    /// Only its own bindings, without those of its groups.
    #[must_use]
    pub fn principal(mut self, principal: impl Into<Grantee>) -> Self {
        self.principal = Some(principal.into());
        self
    }

    /// Only the bindings of this role.
    #[must_use]
    pub fn role(mut self, role: impl Into<String>) -> Self {
        self.role = Some(role.into());
        self
    }

    /// Only the bindings with exactly this `on`.
    #[must_use]
    pub fn on(mut self, on: impl Into<String>) -> Self {
        self.on = Some(on.into());
        self
    }
}

#[derive(Serialize)]
#[serde(tag = "action", rename_all = "snake_case")]
enum Step<'b> {
    CreateBinding(&'b NewBinding),
}

#[derive(Serialize)]
struct Transaction<'b> {
    actions: Vec<Step<'b>>,
}

impl Bindings {
    /// Creates a binding. If it exists, it gets the new end date.
    pub fn create(&self, new: &NewBinding) -> Call<Answer<Binding>, Write> {
        self.0.write(Method::POST, self.0.below("bindings")).json(new)
    }

    /// Creates 1 to 100 bindings in one transaction.
    pub fn create_many(&self, new: &[NewBinding]) -> Call<Answer<Committed>, Write> {
        let body = Transaction { actions: new.iter().map(Step::CreateBinding).collect() };
        self.0.write(Method::POST, self.0.below("transactions")).json(&body)
    }

    /// Lists bindings, including expired ones. Assigned roles are listed as bindings on `*`.
    pub fn list(&self, filter: &BindingFilter) -> Pages<Binding> {
        let target = self.0.below("bindings").query("principal", filter.principal.as_ref());
        Pages::new(&self.0, target.query("role", filter.role.as_ref()).query("on", filter.on.as_ref()))
    }

    /// Deletes a binding by its ID.
    pub fn delete(&self, binding: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.0.below("bindings").name(binding))
    }
}
