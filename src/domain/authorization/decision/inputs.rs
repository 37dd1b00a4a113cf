//! What a request adds to a question: the values that conditions read, and the token that stands for the subject.

use std::sync::Arc;

use crate::condition::Condition;
use crate::{AccountId, GroupId, Permission, Timestamp};

#[derive(Clone, Debug)]
pub struct Inputs {
    /// The present, as clocks show it.
    pub date: Timestamp,
    pub subject: Properties,
    pub resource: Properties,
    pub action: Properties,
    pub context: Properties,
    /// The ID of a resource of the type `user`, on which no role can be bound.
    pub user_resource: Option<String>,
    pub token: Option<Arc<TokenFacts>>,
    /// It counts as enforced, and replaces the stored condition with its name.
    pub draft: Option<Arc<Condition>>,
    /// Charges work to the request's read budget, as so many rows.
    pub charge_rows: fn(AccountId, usize),
}

/// A JSON object as compact text. The node that received the request has parsed it.
#[derive(Clone, Default)]
pub struct Properties(Option<Arc<str>>);

/// A valid access token of the subject.
#[derive(Clone, Debug, Default)]
pub struct TokenFacts {
    pub acr: Option<String>,
    /// Seconds since 1970.
    pub auth_time: Option<u64>,
    pub client: Option<String>,
    pub organization: Option<GroupId>,
    /// Whether the session comes from the organization's provider, which can get a token for any linked user. Then only
    /// bindings on and below the organization count, and no test for a group holds.
    pub is_confined: bool,
    /// The scopes that it has now.
    pub scopes: Vec<Permission>,
    /// Scopes that it has, had or could have had. If `notes:read` is one, each permission of `notes` needs its scope: otherwise a
    /// token for reading could write, and removing a scope from an application would widen its tokens.
    pub scoped: Vec<Permission>,
    /// Whether it lacks a scope that the request demands.
    pub lacks_required_scope: bool,
}

impl Inputs {
    /// Those of a question that is only about stored values.
    pub fn at(date: Timestamp) -> Self {
        Self {
            date,
            subject: Properties::default(),
            resource: Properties::default(),
            action: Properties::default(),
            context: Properties::default(),
            user_resource: None,
            token: None,
            draft: None,
            charge_rows: |_, _| {},
        }
    }

    /// See [`TokenFacts::is_confined`].
    pub(crate) fn confinement(&self) -> Option<GroupId> {
        self.token.as_ref().filter(|token| token.is_confined)?.organization
    }
}

impl Properties {
    pub fn new(json: &str) -> Self {
        Self(Some(json.into()))
    }

    /// Empty without any.
    pub fn as_str(&self) -> &str {
        self.0.as_deref().unwrap_or_default()
    }
}

/// Properties may be personal data.
impl std::fmt::Debug for Properties {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Properties({} bytes)", self.as_str().len())
    }
}

impl TokenFacts {
    pub(super) fn has_scope_for(&self, permission: &Permission) -> bool {
        let is_scoped = self.scoped.iter().any(|one| find_family(one) == find_family(permission));
        let is_granted = || self.scopes.iter().any(|scope| scope.covers(permission.as_str()));
        !self.lacks_required_scope && (!is_scoped || is_granted())
    }
}

/// The text before the first separator.
fn find_family(permission: &Permission) -> Option<&str> {
    permission.as_str().split([':', '.', '/']).next()
}
