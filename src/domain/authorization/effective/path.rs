//! Why a user has something: each chain of grants that leads from the user to it.
//!
//! There is one path for each of the user's own groups and each grant that the group leads to. If nested groups offer several ways
//! between these two, the path takes a shortest one.
//!
//! Groups, nestings and bindings multiply: within all limits, one user can have billions of steps. So paths are visited one by one.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use super::grantor::{Edge, Grantor};
use super::group_graph::GroupGraph;
use super::{Audience, Entitlement, roles_of_groups};
use crate::access_request::eligibility::Activatable;
use crate::binding::{self, BindingKey, Grantee, Target};
use crate::group::nested::Reached;
use crate::openid::access::{self, Access, Match};
use crate::openid::client::ClientId;
use crate::{
    AccountId, GroupId, Principal, Read, Rejection, RoleName, ServiceId, Timestamp, UserId, end_date,
    membership, operator, role, user,
};

/// One grant: the user, or what the step before leads to, has `to`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    pub to: Entitlement,
    /// `to` is an application that allows all users.
    pub is_open_to_all: bool,
    /// `to` is a group that the user may activate, and does not have by this path now.
    pub is_eligible: bool,
    /// `None` if it was never recorded.
    pub granted_at: Option<Timestamp>,
    /// `None` if it was never recorded.
    pub granted_by: Option<Grantor>,
    /// The end date of a membership or a binding.
    pub expires_at: Option<Timestamp>,
}

/// From the user outwards, such as: the group Platform, the group Engineering, the application Vault.
pub type Path = Vec<Step>;

/// Where paths lead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PathGoal {
    Audience(Audience),
    /// A role on any target, by these bindings of the user or the user's groups.
    Bindings(Vec<BindingKey>),
}

/// Finds the paths of one user or service account, which must exist.
pub struct Tracer<'r> {
    pub(super) rows: &'r dyn Read,
    pub(super) account: AccountId,
    principal: Principal,
    graph: GroupGraph,
    /// Those on `*` of the roles that were traced. Many applications name the same roles.
    bindings: RefCell<BTreeMap<RoleName, Vec<BindingKey>>>,
}

/// Gets the last steps of some paths, and the group to which their first steps lead. Without a group, it is a whole path.
type VisitEnding<'v> = &'v mut dyn FnMut(Option<GroupId>, &[Step]) -> Result<(), Interruption>;

enum Interruption {
    Enough,
    Rejected(Rejection),
}

impl From<Rejection> for Interruption {
    fn from(rejection: Rejection) -> Self {
        Self::Rejected(rejection)
    }
}

/// The most steps of all paths in a response. With their names and as JSON, they take about 100 MB.
pub const MAX_LISTED_STEPS: usize = 250_000;

/// All paths by which a user is in the audience, the shortest first. Empty if the user is not.
#[cfg(any(test, feature = "testing"))]
pub fn paths_to(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    audience: &Audience,
) -> Result<Vec<Path>, Rejection> {
    if !Principal::User(user).exists(rows, account)? {
        return Ok(Vec::new());
    }

    let mut steps_left = usize::MAX;
    let paths = Tracer::new(rows, account, user)?
        .list_paths(&PathGoal::Audience(audience.clone()), &mut steps_left)?;
    Ok(paths.unwrap_or_default())
}

impl<'r> Tracer<'r> {
    pub fn new(rows: &'r dyn Read, account: AccountId, user: UserId) -> Result<Self, Rejection> {
        Self::read(rows, account, Principal::User(user), Activatable::default())
    }

    pub fn of_service(rows: &'r dyn Read, account: AccountId, service: ServiceId) -> Result<Self, Rejection> {
        Self::read(rows, account, Principal::Service(service), Activatable::default())
    }

    /// Also finds the paths through groups that the user may activate.
    pub fn with_eligible(rows: &'r dyn Read, account: AccountId, user: UserId) -> Result<Self, Rejection> {
        Self::read(rows, account, Principal::User(user), Activatable::read(rows, account, user)?)
    }

    fn read(
        rows: &'r dyn Read,
        account: AccountId,
        principal: Principal,
        activatable: Activatable,
    ) -> Result<Self, Rejection> {
        let graph = GroupGraph::read(rows, account, &principal, activatable)?;
        Ok(Self { rows, account, principal, graph, bindings: RefCell::default() })
    }

    /// All paths, for an audience the shortest first. `None` if they have more steps than are left.
    pub fn list_paths(
        &self,
        goal: &PathGoal,
        steps_left: &mut usize,
    ) -> Result<Option<Vec<Path>>, Rejection> {
        let mut paths = Vec::new();
        let is_whole = self.visit_paths(goal, &mut |path| {
            let Some(left) = steps_left.checked_sub(path.len()) else { return ControlFlow::Break(()) };
            *steps_left = left;
            paths.push(path);
            ControlFlow::Continue(())
        })?;

        if matches!(goal, PathGoal::Audience(_)) {
            paths.sort_by_key(Vec::len);
        }
        Ok(is_whole.then_some(paths))
    }

    /// The shortest path to the first grant, which is the user's own if there is one.
    pub fn find_path(&self, goal: &PathGoal) -> Result<Option<Path>, Rejection> {
        let mut path = None;
        self.visit_endings(goal, &mut |group, ending| {
            let chain = group.map_or_default(|group| self.graph.reached.path(group));
            path = Some(self.read_path(&chain, ending)?);
            Err(Interruption::Enough)
        })?;
        Ok(path)
    }

    /// Returns whether all paths were visited.
    pub fn visit_paths(
        &self,
        goal: &PathGoal,
        visit: &mut dyn FnMut(Path) -> ControlFlow<()>,
    ) -> Result<bool, Rejection> {
        self.visit_endings(goal, &mut |group, ending| {
            let mut visit_chain = |chain: Vec<GroupId>| {
                visit(self.read_path(&chain, ending)?).continue_value().ok_or(Interruption::Enough)
            };
            match group {
                Some(group) => self.graph.list_chains(group).try_for_each(visit_chain),
                None => visit_chain(Vec::new()),
            }
        })
    }

    /// The groups of the user, also through nesting, ordered by ID.
    pub(super) fn groups(&self) -> impl Iterator<Item = GroupId> + '_ {
        self.graph.reached.ids()
    }

    pub(super) const fn reached(&self) -> &Reached {
        &self.graph.reached
    }

    /// Those on `*` to which a path leads.
    pub(super) fn list_roles(&self) -> Result<BTreeSet<RoleName>, Rejection> {
        let mut roles = roles_of_groups(self.rows, self.account, self.reached())?;
        roles.extend(membership::roles_of(self.rows, self.account, &self.principal())?);
        Ok(roles)
    }

    pub(super) fn is_own_group(&self, goal: &PathGoal) -> bool {
        matches!(goal, PathGoal::Audience(Audience::Of(Entitlement::Group(group))) if self.graph.own.contains(group))
    }

    pub(super) const fn principal(&self) -> Principal {
        self.principal
    }

    fn visit_endings(&self, goal: &PathGoal, visit: VisitEnding<'_>) -> Result<bool, Rejection> {
        let traced = match goal {
            PathGoal::Bindings(keys) => keys.iter().try_for_each(|key| self.trace_binding(key, &[], visit)),
            PathGoal::Audience(Audience::Administrators) => self.trace_administration(visit),
            PathGoal::Audience(Audience::Of(entitlement)) => match entitlement {
                Entitlement::Application(client) => self.trace_application(client, visit),
                Entitlement::Group(group) => self.trace_group(*group, &[], visit),
                Entitlement::Role(role) => self.trace_role(role, &[], visit),
                Entitlement::Root => self.trace_root(visit),
                Entitlement::Operator => self.trace_operator(visit),
            },
        };
        match traced {
            Ok(()) => Ok(true),
            Err(Interruption::Enough) => Ok(false),
            Err(Interruption::Rejected(rejection)) => Err(rejection),
        }
    }

    fn trace_application(&self, client: &ClientId, visit: VisitEnding<'_>) -> Result<(), Interruption> {
        let rule = access::of(self.rows, self.account, client)?.unwrap_or_else(Access::open);
        // If all users are allowed, the lists decide nothing.
        let entries = if rule.everyone { vec![Match::Everyone] } else { rule.entries().collect() };

        let application = Entitlement::Application(client.clone());
        for entry in &entries {
            let read_last = || self.read_step(&Edge::Rule(client, entry), &application);
            match entry {
                Match::Everyone => visit(None, &[read_last()?])?,
                Match::User(user) if Principal::User(*user) == self.principal => {
                    visit(None, &[read_last()?])?;
                }
                Match::Group(group) if self.graph.reached.contains(*group) => {
                    visit(Some(*group), &[read_last()?])?;
                }
                Match::Role(role) => self.trace_role(role, &[read_last()?], visit)?,
                Match::User(_) | Match::Group(_) => {}
            }
        }
        Ok(())
    }

    fn trace_group(
        &self,
        group: GroupId,
        ending: &[Step],
        visit: VisitEnding<'_>,
    ) -> Result<(), Interruption> {
        if self.graph.reached.contains(group) { visit(Some(group), ending) } else { Ok(()) }
    }

    fn trace_role(
        &self,
        role: &RoleName,
        ending: &[Step],
        visit: VisitEnding<'_>,
    ) -> Result<(), Interruption> {
        self.list_bindings(role)?.iter().try_for_each(|key| self.trace_binding(key, ending, visit))
    }

    fn list_bindings(&self, role: &RoleName) -> Result<Vec<BindingKey>, Rejection> {
        if let Some(known) = self.bindings.borrow().get(role) {
            return Ok(known.clone());
        }

        let own = Grantee::Principal(self.principal());
        let mut keys = Vec::new();
        for grantee in std::iter::once(own).chain(self.groups().map(Grantee::Group)) {
            let key = BindingKey { grantee, on: Target::all(), role: role.clone() };
            keys.extend(binding::find(self.rows, self.account, &key)?.map(|found| found.key));
        }
        self.bindings.borrow_mut().insert(role.clone(), keys.clone());
        Ok(keys)
    }

    fn trace_binding(
        &self,
        key: &BindingKey,
        ending: &[Step],
        visit: VisitEnding<'_>,
    ) -> Result<(), Interruption> {
        let mut steps = vec![self.read_step(&Edge::Binding(key), &Entitlement::Role(key.role.clone()))?];
        steps.extend_from_slice(ending);
        match key.grantee {
            Grantee::Group(group) => self.trace_group(group, &steps, visit),
            Grantee::Principal(_) => visit(None, &steps),
        }
    }

    fn trace_root(&self, visit: VisitEnding<'_>) -> Result<(), Interruption> {
        let Principal::User(id) = self.principal else { return Ok(()) };
        let root = user::find(self.rows, self.account, id)?.filter(|row| row.value.is_root);
        root.map_or(Ok(()), |row| {
            visit(None, &single_step(Entitlement::Root, Some(row.value.created_at), None))
        })
    }

    fn trace_operator(&self, visit: VisitEnding<'_>) -> Result<(), Interruption> {
        let Principal::User(user) = self.principal else { return Ok(()) };
        if operator::rights(self.rows, self.account, &self.principal())?.is_none() {
            return Ok(());
        }

        let (at, by) = operator::find_grant(self.rows, user)?.map(|grant| (grant.at, grant.by)).unzip();
        visit(None, &single_step(Entitlement::Operator, at, by))
    }

    fn trace_administration(&self, visit: VisitEnding<'_>) -> Result<(), Interruption> {
        self.trace_root(visit)?;
        for role in self.list_roles()? {
            if role::is_administrative(self.rows, self.account, &role)? {
                self.trace_role(&role, &[], visit)?;
            }
        }
        self.trace_operator(visit)
    }

    fn read_path(&self, chain: &[GroupId], ending: &[Step]) -> Result<Path, Rejection> {
        let mut path = Path::with_capacity(chain.len() + ending.len());
        if let Some((&first, rest)) = chain.split_first()
            && let Some(eligible) = self.graph.activatable.find_chain(first)
            && let Some(&last) = eligible.last()
        {
            self.push_steps(&mut path, None, &eligible)?;
            path.push(self.read_step(&Edge::Eligibility(first, last), &Entitlement::Group(first))?);
            self.push_steps(&mut path, Some(first), rest)?;
        } else {
            self.push_steps(&mut path, None, chain)?;
        }
        path.extend_from_slice(ending);
        Ok(path)
    }

    /// The chain continues from the group `inner`, or else from the user.
    fn push_steps(
        &self,
        path: &mut Path,
        mut inner: Option<GroupId>,
        chain: &[GroupId],
    ) -> Result<(), Rejection> {
        for &outer in chain {
            let edge = match inner {
                None => Edge::Member(outer, self.principal()),
                Some(inner) => Edge::Nesting(outer, inner),
            };
            path.push(self.read_step(&edge, &Entitlement::Group(outer))?);
            inner = Some(outer);
        }
        Ok(())
    }

    fn read_step(&self, edge: &Edge<'_>, to: &Entitlement) -> Result<Step, Rejection> {
        let (granted_at, granted_by) = edge.find_origin(self.rows, self.account)?;
        let is_open_to_all = matches!(edge, Edge::Rule(_, Match::Everyone));
        let expires_at = match edge {
            Edge::Member(group, member) => end_date::of_member(self.rows, self.account, *group, member)?,
            Edge::Binding(key) => {
                binding::find(self.rows, self.account, key)?.and_then(|found| found.validity.expires_at)
            }
            Edge::Nesting(..) | Edge::Eligibility(..) | Edge::Rule(..) => None,
        };
        let is_eligible = matches!(edge, Edge::Eligibility(..));
        Ok(Step { to: to.clone(), is_open_to_all, is_eligible, granted_at, granted_by, expires_at })
    }
}

fn single_step(to: Entitlement, granted_at: Option<Timestamp>, granted_by: Option<Grantor>) -> Path {
    vec![Step { to, is_open_to_all: false, is_eligible: false, granted_at, granted_by, expires_at: None }]
}
