//! Role bindings on the pages of users, service accounts, groups and roles: which role applies where, until when, and why.

mod form;
mod role_form;

use super::end_field;
use super::groups::{GroupLink, links};
use super::members::{Names, Somebody};
use super::page::{Page, page};
use super::resources::{is_inherited, link_to};
use super::time::Moment;
use crate::api::Route;
use crate::domain::authority::permission;
use crate::domain::binding::{self, Binding, Filter, Grantee, Target};
use crate::domain::decision::Facts;
use crate::domain::effective::{self, Grant};
use crate::domain::{GroupId, Permission, Rejection, RoleName, membership, role};
use crate::http::problem::Problem;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/groups/{group}/bind", permission::ASSIGN_ROLES => form::show),
        page!(POST "/console/{account}/groups/{group}/bind", permission::ASSIGN_ROLES => form::bind),
        page!(POST "/console/{account}/groups/{group}/unbind", permission::ASSIGN_ROLES => form::unbind),
        page!(GET "/console/{account}/roles/{role}/bind", or_manager(permission::ASSIGN_ROLES) => role_form::show, role),
        page!(POST "/console/{account}/roles/{role}/bind", or_manager(permission::ASSIGN_ROLES) => role_form::bind, role),
        page!(POST "/console/{account}/roles/{role}/unbind", or_manager(permission::ASSIGN_ROLES) => role_form::unbind, role),
        page!(GET "/console/{account}/users/{user}/bind", permission::ASSIGN_ROLES => form::show),
        page!(POST "/console/{account}/users/{user}/bind", permission::ASSIGN_ROLES => form::bind),
        page!(POST "/console/{account}/users/{user}/unbind", permission::ASSIGN_ROLES => form::unbind),
        page!(GET "/console/{account}/service-accounts/{service}/bind", permission::ASSIGN_ROLES => form::show),
        page!(POST "/console/{account}/service-accounts/{service}/bind", permission::ASSIGN_ROLES => form::bind),
        page!(POST "/console/{account}/service-accounts/{service}/unbind", permission::ASSIGN_ROLES => form::unbind),
    ]
}

/// The roles of a principal or a group, for `assignments.html`.
pub(super) struct Assignments {
    pub(super) list: Vec<Assignment>,
    /// Whether there are more than the list shows.
    pub(super) is_cut: bool,
}

/// A role, and where it comes from.
pub(super) struct Assignment {
    pub(super) role: RoleName,
    /// The first permissions of the role.
    pub(super) summary: String,
    pub(super) scope: Scope,
    /// The groups up to the one that has the role. Empty for a role that is assigned directly.
    pub(super) through: Vec<GroupLink>,
    /// The URL of the form that removes it; `None` if it is inherited, or if the signed-in user may not remove it.
    pub(super) remove: Option<String>,
}

/// Where and how long a binding applies.
pub(super) struct Scope {
    pub(super) on: Target,
    /// The page of that resource, if the user may open it.
    pub(super) page: Option<String>,
    /// Whether it is an ancestor, or an ancestor's type, of the resource that the list is about.
    pub(super) is_inherited: bool,
    pub(super) expires: Option<Moment>,
    pub(super) has_expired: bool,
}

/// Bindings by who has them, for `grantees.html`.
#[derive(Default)]
pub(super) struct Grantees {
    pub(super) list: Vec<Bound>,
    /// Whether there are more than the list shows.
    pub(super) is_cut: bool,
}

pub(super) struct Bound {
    pub(super) holder: Holder,
    pub(super) role: RoleName,
    pub(super) scope: Scope,
    /// The holder's value in forms, if the binding can be removed on this page.
    pub(super) remove: Option<String>,
}

pub(super) enum Holder {
    Principal(Somebody),
    Group(GroupLink),
}

/// The most [`Grantees`] in a list. Read one more to know if there are others.
pub(super) const MAX_GRANTEES: usize = 200;
/// The same for [`Assignments`]. All direct roles of a principal fit.
pub(super) const SHOWN: usize = membership::MAX_ROLES + 200;
/// The number of permissions that are named for each role.
const NAMED: usize = 3;
/// The most groups that all assignments together name.
const MAX_LINKS: usize = 200_000;

impl Assignments {
    /// `path` is the page of the principal or group. Without it, nothing can be removed.
    pub(super) fn new(page: &Page<'_>, mut grants: Vec<Grant>, path: Option<&str>) -> Result<Self, Problem> {
        let mut is_cut = grants.len() > SHOWN;
        grants.truncate(SHOWN);
        let may_assign = page.holds(permission::ASSIGN_ROLES)?;
        let is_allowed = page.prepare_decisions()?;

        let mut list = Vec::new();
        let mut links_left = MAX_LINKS;
        for grant in grants {
            let through = grant.through();
            let Some(left) = links_left.checked_sub(through.len()) else {
                is_cut = true;
                break;
            };
            links_left = left;

            let binding = grant.binding;
            let key = &binding.key;
            let verb = if key.member().is_some() { "remove-role" } else { "unbind" };
            let remove = match path {
                Some(path) if may_assign && through.is_empty() => {
                    is_allowed(&key.clone().delete()).then(|| format!("{path}/{verb}"))
                }
                Some(_) | None => None,
            };
            list.push(Assignment {
                role: key.role.clone(),
                summary: summary(page, &key.role)?,
                scope: Scope::new(page, &binding)?,
                through: links(page, through)?,
                remove,
            });
        }

        list.sort_by(|one, other| one.role.cmp(&other.role));
        Ok(Self { list, is_cut })
    }

    /// Marks the inherited ones among bindings that all reach the resource.
    pub(super) fn mark_inherited(&mut self, resource: &Target) {
        for Assignment { scope, .. } in &mut self.list {
            scope.is_inherited = is_inherited(&scope.on, resource);
        }
    }
}

impl Holder {
    pub(super) fn name(&self) -> &str {
        match self {
            Self::Principal(one) => &one.name,
            Self::Group(group) => &group.name,
        }
    }
}

impl Scope {
    fn new(page: &Page<'_>, binding: &Binding) -> Result<Self, Problem> {
        let now = page.now();
        Ok(Self {
            on: binding.key.on.clone(),
            page: link_to(page, &binding.key.on)?,
            is_inherited: false,
            expires: binding.validity.expires_at.map(|time| end_field::show(page, time)),
            has_expired: binding.validity.has_expired(now),
        })
    }
}

impl Grantees {
    pub(super) fn new(page: &Page<'_>, bindings: &[Binding]) -> Result<Self, Problem> {
        Self::list(page, bindings, false)
    }

    /// Marks the inherited ones among bindings that all reach the resource.
    pub(super) fn mark_inherited(&mut self, resource: &Target) {
        for Bound { scope, .. } in &mut self.list {
            scope.is_inherited = is_inherited(&scope.on, resource);
        }
    }

    /// For the page of a role, where they can be removed.
    pub(super) fn of_role(page: &Page<'_>, role: &RoleName) -> Result<Self, Problem> {
        Self::list(page, &of_role(page, role)?, page.holds_or_manages(permission::ASSIGN_ROLES)?)
    }

    fn list(page: &Page<'_>, bindings: &[Binding], has_buttons: bool) -> Result<Self, Problem> {
        let is_allowed = page.prepare_decisions()?;
        let (names, mut list) = (Names::new(page)?, Vec::new());
        for binding in bindings.iter().take(MAX_GRANTEES) {
            let holder = match &binding.key.grantee {
                Grantee::Principal(principal) => Holder::Principal(names.of(principal)?),
                Grantee::Group(group) => Holder::Group(GroupLink::new(page, *group)?),
            };
            let key = &binding.key;
            let may_remove = has_buttons && is_allowed(&key.clone().delete());
            let remove = may_remove.then(|| role_form::key_of(&key.grantee));
            list.push(Bound { holder, role: key.role.clone(), scope: Scope::new(page, binding)?, remove });
        }
        list.sort_by_cached_key(|bound| match &bound.holder {
            Holder::Group(group) => (false, group.name.to_lowercase()),
            Holder::Principal(one) => (true, one.name.to_lowercase()),
        });
        Ok(Self { list, is_cut: bindings.len() > MAX_GRANTEES })
    }
}

/// The first bindings of a group, and then those of the groups that contain it.
pub(super) fn grants_of_group(page: &Page<'_>, group: GroupId) -> Result<Vec<Grant>, Problem> {
    Ok(effective::grants_of_group(page.view, page.account, group, SHOWN + 1)?)
}

/// The first bindings of a role to groups and on resources. Its direct members are not among them.
pub(super) fn of_role(page: &Page<'_>, role: &RoleName) -> Result<Vec<Binding>, Problem> {
    Ok(binding::bound(page.view, page.account, &Filter::of_role(role.clone()), None, MAX_GRANTEES + 1)?)
}

/// The first `limit` bindings on these targets, in their order.
pub(super) fn list_on(facts: Facts<'_>, targets: &[Target], limit: usize) -> Result<Vec<Binding>, Rejection> {
    let mut found = Vec::new();
    for target in targets {
        let filter = Filter { on: Some(target.clone()), ..Filter::default() };
        found.extend(binding::bound(facts.rows, facts.account, &filter, None, limit - found.len())?);
    }
    Ok(found)
}

fn summary(page: &Page<'_>, name: &RoleName) -> Result<String, Problem> {
    let found = role::find(page.view, page.account, name)?;
    let permissions = found.map_or_default(|row| row.value.permissions);
    let named: Vec<&str> = permissions.iter().take(NAMED).map(Permission::as_str).collect();
    let listed = match permissions.len() - named.len() {
        0 if named.is_empty() => "No permissions".to_owned(),
        0 => named.join(", "),
        more => format!("{} and {more} more", named.join(", ")),
    };
    let is_conditional = crate::domain::condition::restricts_role(page.view, page.account, name)?;
    Ok(if is_conditional { format!("{listed} · under a condition") } else { listed })
}
