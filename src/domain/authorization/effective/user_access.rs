//! Everything that one user has, each with its paths.

use std::collections::BTreeMap;
use std::iter::{once, successors};

use super::path::{Path, PathGoal, Tracer};
use super::protocol::list_applications;
use super::{Audience, Entitlement, Protocol, list_grants};
use crate::binding::{self, Binding, BindingKey, Filter, Grantee, Target};
use crate::openid::access;
use crate::openid::assurance::Assurance;
use crate::openid::client::Client;
use crate::{AccountId, GroupId, Read, Rejection, RoleName, Timestamp, UserId};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UserAccess {
    /// The applications that the user reaches, ordered by name.
    pub applications: Vec<ApplicationAccess>,
    /// Also through nesting, ordered by ID.
    pub groups: Vec<GroupAccess>,
    /// Without expired ones, ordered by name and target.
    pub roles: Vec<RoleAccess>,
    /// The user has more than [`MAX_LISTED_BINDINGS`], so roles are missing.
    pub is_cut: bool,
    /// All paths have too many steps, so each item has at most one.
    pub are_paths_cut: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApplicationAccess {
    pub client: Client,
    pub protocols: Vec<Protocol>,
    /// What the rule requires of a sign-in.
    pub assurance: Assurance,
    pub paths: Vec<Path>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupAccess {
    pub group: GroupId,
    pub paths: Vec<Path>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RoleAccess {
    pub role: RoleName,
    pub on: Target,
    /// When the last of its paths ends.
    pub expires_at: Option<Timestamp>,
    pub bindings: Vec<BindingKey>,
    pub paths: Vec<Path>,
}

/// The most bindings of one user that are listed.
pub const MAX_LISTED_BINDINGS: usize = 10_000;

/// Includes what the user may activate.
pub fn access_of(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
    max_steps: usize,
) -> Result<UserAccess, Rejection> {
    let tracer = Tracer::with_eligible(rows, account, user)?;
    let mut access = list_holdings(&tracer, now)?;
    if !access.add_all_paths(&tracer, max_steps)? {
        // A response that is cut anyway need not be the largest.
        access.keep_one_path_each(&tracer, max_steps / 5)?;
    }
    Ok(access)
}

/// Like [`access_of`], without any paths.
pub fn list_holdings(tracer: &Tracer<'_>, now: Timestamp) -> Result<UserAccess, Rejection> {
    let Tracer { rows, account, .. } = *tracer;

    let mut applications = Vec::new();
    for (client, protocols) in list_applications(tracer)? {
        let assurance = access::of(rows, account, &client.id)?.unwrap_or_default().assurance;
        applications.push(ApplicationAccess { client, protocols, assurance, paths: Vec::new() });
    }

    let groups = tracer.groups().map(|group| GroupAccess { group, paths: Vec::new() }).collect();

    let own = Grantee::Principal(tracer.principal());
    let grants = list_grants(rows, account, own, tracer.reached().clone(), MAX_LISTED_BINDINGS + 1)?;
    let is_cut = grants.len() > MAX_LISTED_BINDINGS;
    let bindings = grants.into_iter().take(MAX_LISTED_BINDINGS).map(|grant| grant.binding);

    Ok(UserAccess {
        applications,
        groups,
        roles: merge_bindings(bindings, now),
        is_cut,
        are_paths_cut: false,
    })
}

/// All roles of the user, however many, with one item for each binding. The user's own come first, then those of each group.
pub fn list_role_pages(
    tracer: &Tracer<'_>,
    now: Timestamp,
    page_size: usize,
) -> impl Iterator<Item = Result<Vec<RoleAccess>, Rejection>> {
    let Tracer { rows, account, .. } = *tracer;
    let grantees = once(Grantee::Principal(tracer.principal())).chain(tracer.groups().map(Grantee::Group));

    let pages = grantees.map(Filter::of_grantee).flat_map(move |filter| {
        let first = binding::list(rows, account, &filter, None, page_size);
        successors(Some(first), move |page| {
            let last = page.as_ref().ok().filter(|page| page.len() == page_size)?.last()?;
            Some(binding::list(rows, account, &filter, Some(&last.key), page_size))
        })
    });
    pages.map(move |page| page.map(|bindings| merge_bindings(bindings.into_iter(), now)))
}

/// One item for each role and target, without expired bindings.
fn merge_bindings(bindings: impl Iterator<Item = Binding>, now: Timestamp) -> Vec<RoleAccess> {
    let mut roles = BTreeMap::new();
    for binding in bindings.filter(|binding| !binding.validity.has_expired(now)) {
        let expires_at = binding.validity.expires_at;
        let held = roles.entry((binding.key.role.clone(), binding.key.on.clone())).or_insert_with_key(
            |(role, on)| RoleAccess {
                role: role.clone(),
                on: on.clone(),
                expires_at,
                bindings: Vec::new(),
                paths: Vec::new(),
            },
        );

        held.expires_at = held.expires_at.zip(expires_at).map(|(one, other)| one.max(other));
        held.bindings.push(binding.key);
    }

    roles.into_values().collect()
}

impl UserAccess {
    /// Returns whether they all fit.
    fn add_all_paths(&mut self, tracer: &Tracer<'_>, mut steps_left: usize) -> Result<bool, Rejection> {
        for (goal, paths) in self.list_goals() {
            let Some(all) = tracer.list_paths(&goal, &mut steps_left)? else { return Ok(false) };
            *paths = all;
        }
        Ok(true)
    }

    fn keep_one_path_each(&mut self, tracer: &Tracer<'_>, max_steps: usize) -> Result<(), Rejection> {
        self.are_paths_cut = true;

        let mut steps = 0;
        for (goal, paths) in self.list_goals() {
            // The console offers to remove a membership by its path.
            let is_listed = steps < max_steps || tracer.is_own_group(&goal);
            let path = if is_listed { tracer.find_path(&goal)? } else { None };
            steps += path.as_ref().map_or(0, Vec::len);
            *paths = Vec::from_iter(path);
        }
        Ok(())
    }

    fn list_goals(&mut self) -> impl Iterator<Item = (PathGoal, &mut Vec<Path>)> {
        let applications = self.applications.iter_mut().map(|held| (held.goal(), &mut held.paths));
        let roles = self.roles.iter_mut().map(|held| (held.goal(), &mut held.paths));
        let groups = self.groups.iter_mut().map(|held| (held.goal(), &mut held.paths));
        applications.chain(roles).chain(groups)
    }
}

impl ApplicationAccess {
    pub fn goal(&self) -> PathGoal {
        PathGoal::Audience(Audience::Of(Entitlement::Application(self.client.id.clone())))
    }
}

impl GroupAccess {
    pub const fn goal(&self) -> PathGoal {
        PathGoal::Audience(Audience::Of(Entitlement::Group(self.group)))
    }
}

impl RoleAccess {
    pub fn goal(&self) -> PathGoal {
        PathGoal::Bindings(self.bindings.clone())
    }
}
