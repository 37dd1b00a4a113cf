//! Everything that one user has.

use std::collections::BTreeSet;

use super::{AccessReader, Item, Path, Profile};
use crate::domain::binding::Target;
use crate::domain::condition;
use crate::domain::effective::{self, Entitlement, PathGoal, Protocol};
use crate::domain::openid::assurance::Assurance;
use crate::domain::{Noun, Rejection, Timestamp, UserId};

/// The lists are ordered by name.
#[derive(Clone, Debug)]
pub struct UserAccess {
    pub profile: Profile,
    /// The applications that the user reaches.
    pub applications: Vec<Holding>,
    pub groups: Vec<Holding>,
    pub roles: Vec<Holding>,
    /// The user has more than [`effective::MAX_LISTED_BINDINGS`], so roles are missing.
    pub is_cut: bool,
    /// All paths have too many steps, so each item has at most one.
    pub are_paths_cut: bool,
}

/// An application, group or role of a user.
#[derive(Clone, Debug)]
pub struct Holding {
    pub item: Item,
    pub(super) goal: PathGoal,
    pub paths: Vec<Path>,
    /// Only for an application that the caller may read.
    pub application: Option<ApplicationDetails>,
    /// Only for a role on a type or a resource.
    pub on: Option<Target>,
    /// The date to show.
    pub expires_at: Option<Timestamp>,
    /// Whether it is a role with a permission that an enforced condition restricts.
    pub is_conditional: bool,
}

#[derive(Clone, Debug)]
pub struct ApplicationDetails {
    pub protocols: Vec<Protocol>,
    /// What the access rule requires of a sign-in.
    pub assurance: Assurance,
}

impl AccessReader {
    pub(super) fn read_user_access(&self, id: UserId, max_steps: usize) -> Result<UserAccess, Rejection> {
        self.name_access(id, effective::access_of(self.rows(), self.account(), id, self.now, max_steps)?)
    }

    pub(super) fn name_access(
        &self,
        id: UserId,
        access: effective::UserAccess,
    ) -> Result<UserAccess, Rejection> {
        let user = self.find_user(id)?.ok_or(Rejection::NotFound(Noun::User))?;

        let mut applications = Vec::new();
        for held in access.applications {
            let goal = held.goal();
            let entitlement = Entitlement::Application(held.client.id);
            let details = ApplicationDetails { protocols: held.protocols, assurance: held.assurance };
            let application = self.visibility.may_read(&entitlement).then_some(details);
            applications.push(Holding { application, ..self.name_holding(&entitlement, goal, held.paths)? });
        }

        let mut groups = Vec::new();
        for held in access.groups {
            let goal = held.goal();
            let entitlement = Entitlement::Group(held.group);
            if self.visibility.may_read(&entitlement) {
                groups.push(self.name_holding(&entitlement, goal, held.paths)?);
            }
        }
        groups.sort_by_cached_key(|group| group.item.name.as_deref().map(str::to_lowercase));

        let roles = self.name_roles(access.roles)?;
        let profile = Profile::read(self.rows(), self.account(), user, self.now)?;
        Ok(UserAccess {
            profile,
            applications,
            groups,
            roles,
            is_cut: access.is_cut,
            are_paths_cut: access.are_paths_cut,
        })
    }

    /// Leaves out those that the caller may not read.
    pub(super) fn name_roles(&self, all: Vec<effective::RoleAccess>) -> Result<Vec<Holding>, Rejection> {
        let mut conditional = BTreeSet::new();
        for name in all.iter().map(|held| &held.role).collect::<BTreeSet<_>>() {
            if condition::restricts_role(self.rows(), self.account(), name)? {
                conditional.insert(name.clone());
            }
        }

        let mut roles = Vec::new();
        for held in all {
            let goal = held.goal();
            let is_conditional = conditional.contains(&held.role);
            let entitlement = Entitlement::Role(held.role);
            if self.visibility.may_read(&entitlement) {
                let on = Some(held.on).filter(|on| !on.is_all());
                let expires_at = held.expires_at.map(|end| self.ahead.date(end));
                roles.push(Holding {
                    on,
                    expires_at,
                    is_conditional,
                    ..self.name_holding(&entitlement, goal, held.paths)?
                });
            }
        }
        Ok(roles)
    }

    fn name_holding(
        &self,
        entitlement: &Entitlement,
        goal: PathGoal,
        paths: Vec<effective::Path>,
    ) -> Result<Holding, Rejection> {
        let (item, paths) = (self.name_item(entitlement)?, self.name_paths(paths)?);
        Ok(Holding {
            item,
            goal,
            paths,
            application: None,
            on: None,
            expires_at: None,
            is_conditional: false,
        })
    }
}
