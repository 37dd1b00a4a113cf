//! Why a user has something: each chain of grants that leads from the user to it.
//!
//! There is one path for each of the user's own groups and each grant that the group leads to. If nested groups offer several ways
//! between these two, the path takes a shortest one.

use std::collections::BTreeSet;

use super::grantor::{Edge, Grantor};
use super::{Audience, Entitlement, roles_of};
use crate::binding::{self, BindingKey, Grantee, Target};
use crate::group::groups_of;
use crate::group::nested::{self, Reached};
use crate::openid::access::{self, Access, Match};
use crate::openid::client::ClientId;
use crate::{
    AccountId, GroupId, Principal, Read, Rejection, RoleName, Timestamp, UserId, end_date, operator, role,
    user,
};

/// One grant: the user, or what the step before leads to, has `to`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    pub to: Entitlement,
    /// `to` is an application that allows all users.
    pub is_open_to_all: bool,
    /// `None` if it was never recorded.
    pub granted_at: Option<Timestamp>,
    /// `None` if it was never recorded.
    pub granted_by: Option<Grantor>,
    /// The end date of a membership.
    pub expires_at: Option<Timestamp>,
}

/// From the user outwards, such as: the group Platform, the group Engineering, the application Vault.
pub type Path = Vec<Step>;

/// All paths by which a user is in the audience, the shortest first. Empty if the user is not.
pub fn paths_to(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    audience: &Audience,
) -> Result<Vec<Path>, Rejection> {
    if !Principal::User(user).exists(rows, account)? {
        return Ok(Vec::new());
    }

    let tracer = Tracer::new(rows, account, user)?;
    match audience {
        Audience::Of(entitlement) => tracer.trace(entitlement),
        Audience::Administrators => tracer.trace_administration(),
    }
}

/// Finds the paths of one user.
pub(super) struct Tracer<'r> {
    rows: &'r dyn Read,
    account: AccountId,
    user: UserId,
    /// For each group of the user, the groups that contain it.
    walks: Vec<Reached>,
}

impl<'r> Tracer<'r> {
    pub(super) fn new(rows: &'r dyn Read, account: AccountId, user: UserId) -> Result<Self, Rejection> {
        let own = groups_of(rows, account, &Principal::User(user))?;
        let walks =
            own.into_iter().map(|group| nested::above(rows, account, group)).collect::<Result<_, _>>()?;
        Ok(Self { rows, account, user, walks })
    }

    /// The groups of the user, also through nesting.
    pub(super) fn groups(&self) -> BTreeSet<GroupId> {
        self.walks.iter().flat_map(Reached::ids).collect()
    }

    pub(super) fn trace(&self, entitlement: &Entitlement) -> Result<Vec<Path>, Rejection> {
        let mut paths = match entitlement {
            Entitlement::Application(client) => self.trace_application(client)?,
            Entitlement::Group(group) => self.trace_group(*group)?,
            Entitlement::Role(role) => self.trace_role(role)?,
            Entitlement::Root => self.trace_root()?,
            Entitlement::Operator => self.trace_operator()?,
        };
        paths.sort_by_key(Vec::len);
        Ok(paths)
    }

    /// The paths through one binding, on any target.
    pub(super) fn trace_binding(&self, key: &BindingKey) -> Result<Vec<Path>, Rejection> {
        let paths = match key.grantee {
            Grantee::Group(group) => self.trace_group(group)?,
            Grantee::Principal(_) => vec![Path::new()],
        };
        self.extend(paths, &Edge::Binding(key), &Entitlement::Role(key.role.clone()))
    }

    const fn principal(&self) -> Principal {
        Principal::User(self.user)
    }

    fn trace_application(&self, client: &ClientId) -> Result<Vec<Path>, Rejection> {
        let rule = access::of(self.rows, self.account, client)?.unwrap_or_else(Access::open);
        let entries = match rule.admits(self.rows, self.account, &self.principal())? {
            None => return Ok(Vec::new()),
            // The lists decide nothing then.
            Some(Match::Everyone) => vec![Match::Everyone],
            Some(Match::User(_) | Match::Group(_) | Match::Role(_)) => rule.entries().collect(),
        };

        let application = Entitlement::Application(client.clone());
        let mut paths = Vec::new();
        for entry in &entries {
            let beginnings = match entry {
                Match::Everyone => vec![Path::new()],
                Match::User(user) if *user == self.user => vec![Path::new()],
                Match::User(_) => Vec::new(),
                Match::Group(group) => self.trace_group(*group)?,
                Match::Role(role) => self.trace_role(role)?,
            };
            paths.extend(self.extend(beginnings, &Edge::Rule(client, entry), &application)?);
        }
        Ok(paths)
    }

    fn trace_group(&self, group: GroupId) -> Result<Vec<Path>, Rejection> {
        let mut paths = Vec::new();
        for walk in self.walks.iter().filter(|walk| walk.contains(group)) {
            let mut path = Path::new();
            let mut inner = None;
            for outer in walk.path(group) {
                let edge = match inner {
                    None => Edge::Member(outer, self.principal()),
                    Some(inner) => Edge::Nesting(outer, inner),
                };
                path.push(self.read_step(&edge, &Entitlement::Group(outer))?);
                inner = Some(outer);
            }
            paths.push(path);
        }
        Ok(paths)
    }

    fn trace_role(&self, role: &RoleName) -> Result<Vec<Path>, Rejection> {
        let own = Grantee::Principal(self.principal());
        let mut paths = Vec::new();
        for grantee in std::iter::once(own).chain(self.groups().into_iter().map(Grantee::Group)) {
            let key = BindingKey { grantee, on: Target::all(), role: role.clone() };
            if binding::find(self.rows, self.account, &key)?.is_some() {
                paths.extend(self.trace_binding(&key)?);
            }
        }
        Ok(paths)
    }

    fn trace_root(&self) -> Result<Vec<Path>, Rejection> {
        let root = user::find(self.rows, self.account, self.user)?.filter(|row| row.value.is_root);
        Ok(root
            .map(|row| without_grantor(Entitlement::Root, Some(row.value.created_at)))
            .into_iter()
            .collect())
    }

    fn trace_operator(&self) -> Result<Vec<Path>, Rejection> {
        let rights = operator::rights(self.rows, self.account, &self.principal())?;
        Ok(rights.map(|_| without_grantor(Entitlement::Operator, None)).into_iter().collect())
    }

    fn trace_administration(&self) -> Result<Vec<Path>, Rejection> {
        let mut paths = self.trace_root()?;
        for role in roles_of(self.rows, self.account, &self.principal())? {
            if role::is_administrative(self.rows, self.account, &role)? {
                paths.extend(self.trace_role(&role)?);
            }
        }
        paths.extend(self.trace_operator()?);

        paths.sort_by_key(Vec::len);
        Ok(paths)
    }

    /// Adds one step to each path.
    fn extend(
        &self,
        mut paths: Vec<Path>,
        edge: &Edge<'_>,
        to: &Entitlement,
    ) -> Result<Vec<Path>, Rejection> {
        if paths.is_empty() {
            return Ok(paths);
        }

        let step = self.read_step(edge, to)?;
        for path in &mut paths {
            path.push(step.clone());
        }
        Ok(paths)
    }

    fn read_step(&self, edge: &Edge<'_>, to: &Entitlement) -> Result<Step, Rejection> {
        let (granted_at, granted_by) = edge.find_origin(self.rows, self.account)?;
        let is_open_to_all = matches!(edge, Edge::Rule(_, Match::Everyone));
        let expires_at = match edge {
            Edge::Member(group, member) => end_date::of_member(self.rows, self.account, *group, member)?,
            Edge::Nesting(..) | Edge::Binding(_) | Edge::Rule(..) => None,
        };
        Ok(Step { to: to.clone(), is_open_to_all, granted_at, granted_by, expires_at })
    }
}

fn without_grantor(to: Entitlement, granted_at: Option<Timestamp>) -> Path {
    vec![Step { to, is_open_to_all: false, granted_at, granted_by: None, expires_at: None }]
}
