//! The assignment of roles to principals.

use std::fmt::{self, Display};

use reqwest::Method;
use serde::{Deserialize, Serialize, Serializer};
use uuid::Uuid;

use super::{Account, Answer, Call, Page, Pages, Read, Write};
use crate::path::Target;

/// The assignment of roles in an account.
#[derive(Clone, Debug)]
pub struct Memberships(pub(super) Account);

/// A user or service account, as a call identifies it: by id, name, or `me`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Principal {
    /// A user.
    User(String),
    /// A service account.
    Service(String),
}

impl Principal {
    /// A user, by id, name, e-mail address or `me`.
    pub fn user(user: impl Display) -> Self {
        Self::User(user.to_string())
    }

    /// A service account, by id, name or `me`.
    pub fn service(service: impl Display) -> Self {
        Self::Service(service.to_string())
    }

    /// Its collection and its name in paths.
    pub(super) fn parts(&self) -> (&'static str, &str) {
        match self {
            Self::User(name) => ("users", name),
            Self::Service(name) => ("service-accounts", name),
        }
    }

    pub(super) fn below(&self, account: &Account) -> Target {
        let (collection, name) = self.parts();
        account.below(collection).name(name)
    }
}

/// The format in transactions: `users/alice`.
impl Display for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (collection, name) = self.parts();
        write!(f, "{collection}/{name}")
    }
}

impl Serialize for Principal {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// A principal as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct PrincipalView {
    /// The kind.
    pub kind: PrincipalKind,
    /// Its id.
    pub id: Uuid,
}

/// The kinds of principals.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PrincipalKind {
    /// A person who signs in.
    User,
    /// A program that signs in.
    ServiceAccount,
    /// A name from another system that cannot sign in: a user of `/api`.
    Subject,
    /// A kind of a later version.
    #[serde(other)]
    Unknown,
}

/// Whether a call changed anything.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub struct Changed {
    /// `false` if nothing had to be changed.
    pub changed: bool,
}

impl Memberships {
    /// Lists the principals with a role.
    pub fn members(&self, role: impl Display) -> Pages<PrincipalView> {
        Pages::new(&self.0, self.0.below("roles").name(role).word("members"))
    }

    /// Lists the roles of a principal, including those of its groups.
    pub fn transitive_roles(&self, principal: &Principal) -> Call<Answer<Page<String>>, Read> {
        self.0.get(principal.below(&self.0).word("roles").query("transitive", Some(true)))
    }

    /// Lists the roles that are assigned to a principal directly.
    pub fn roles(&self, principal: &Principal) -> Call<Answer<Page<String>>, Read> {
        self.0.get(principal.below(&self.0).word("roles"))
    }

    /// Lists the permissions of a principal, as its roles contain them: a final `*` matches any ending, and the root
    /// user has `*`.
    pub fn permissions(&self, principal: &Principal) -> Call<Answer<Page<String>>, Read> {
        self.0.get(principal.below(&self.0).word("permissions"))
    }

    /// Gives a principal a role. Changes nothing if the principal already has it.
    pub fn assign(&self, principal: &Principal, role: impl Display) -> Call<Answer<Changed>, Write> {
        self.0.write(Method::PUT, principal.below(&self.0).word("roles").name(role))
    }

    /// Takes a role from a principal. From the answer's revision on, all nodes refuse what the role allowed.
    pub fn unassign(&self, principal: &Principal, role: impl Display) -> Call<Answer<Changed>, Write> {
        self.0.write(Method::DELETE, principal.below(&self.0).word("roles").name(role))
    }
}
