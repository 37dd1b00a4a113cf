//! The roles, groups and applications of a user, each with the paths by which the user has it.

use super::About;
use crate::app::effective_access::Holding;
use crate::bindings::{Assignment, Assignments, SHOWN};
use crate::domain::binding::Target;
use crate::domain::effective::Protocol;
use crate::domain::{GroupId, organization};
use crate::effective_access::{Paths, name_of, open_reader, page_of};
use crate::groups::GroupLink;
use crate::http::problem::Problem;
use crate::page::Page;
use crate::time::Moment;

#[derive(Default)]
pub(super) struct Access {
    pub(super) roles: Vec<Held>,
    /// Whether there are more roles than the page shows.
    pub(super) has_more_roles: bool,
    pub(super) are_paths_cut: bool,
    pub(super) groups: Vec<Held>,
    pub(super) applications: Vec<Held>,
}

pub(super) struct Held {
    /// Empty if the signed-in user may not open it.
    pub(super) id: String,
    pub(super) name: String,
    pub(super) page: Option<String>,
    pub(super) paths: Paths,
    /// Whether one of the paths passes no other group or role.
    pub(super) is_direct: bool,
    /// The protocols of an application, as far as the signed-in user may see them.
    pub(super) protocols: String,
    /// Where a role applies.
    pub(super) on: Target,
    /// The organization that this is, if the signed-in user may open it.
    pub(super) organization: Option<GroupLink>,
    /// When a role on a resource expires, or a direct membership ends.
    pub(super) expires: Option<Moment>,
}

/// The most paths in a row.
const PATHS: usize = 10;

impl Access {
    pub(super) async fn new(about: &About<'_>) -> Result<Self, Problem> {
        let page = about.page;
        let found = open_reader(page)?.access_of(about.user.id).await?;
        let held = |list: &[Holding], most| list.iter().take(most).map(|one| Held::new(page, one)).collect();

        // Direct memberships are those that can be changed here.
        let mut groups: Vec<Held> = held(&found.groups, usize::MAX);
        groups.sort_by_key(|group| !group.is_direct);

        Ok(Self {
            roles: held(&found.roles, SHOWN),
            has_more_roles: found.is_cut || found.roles.len() > SHOWN,
            are_paths_cut: found.are_paths_cut,
            groups,
            applications: held(&found.applications, usize::MAX),
        })
    }

    pub(super) fn has_eligible_role(&self) -> bool {
        self.roles.iter().any(|role| role.paths.are_all_eligible)
    }

    /// The bindings that no role of this list stands for: expired ones, and those of roles that the signed-in user may not read.
    pub(super) fn other_bindings<'a>(&self, assignments: &'a Assignments) -> Vec<&'a Assignment> {
        assignments.list.iter().filter(|one| !self.roles.iter().any(|role| role.comes_from(one))).collect()
    }
}

impl Held {
    fn new(page: &Page<'_>, holding: &Holding) -> Self {
        let protocols = holding.application.iter().flat_map(|details| &details.protocols);
        let direct =
            holding.paths.iter().find_map(|path| path.steps.first().filter(|_| path.steps.len() == 1));
        Self {
            id: holding.item.id.clone().unwrap_or_default(),
            name: name_of(&holding.item),
            page: page_of(page, &holding.item),
            paths: Paths::to_one(page, &holding.paths, PATHS).without_direct_end(),
            is_direct: direct.is_some(),
            protocols: protocols.map(|protocol| label(*protocol)).collect::<Vec<_>>().join(", "),
            organization: holding
                .on
                .as_ref()
                .and_then(organization::id_in)
                .and_then(|id| link_to_organization(page, id)),
            on: holding.on.clone().unwrap_or_else(Target::all),
            expires: holding.expires_at.or(direct.and_then(|step| step.expires_at)).map(Moment::with_zone),
        }
    }

    /// The binding behind a role: the user's own, which can be removed here, or else that of a group.
    pub(super) fn find_binding<'a>(&self, assignments: &'a Assignments) -> Option<&'a Assignment> {
        assignments.list.iter().filter(|one| self.comes_from(one)).min_by_key(|one| one.through.len())
    }

    fn comes_from(&self, binding: &Assignment) -> bool {
        !binding.scope.has_expired && binding.role.as_str() == self.name && binding.scope.on == self.on
    }
}

fn link_to_organization(page: &Page<'_>, id: GroupId) -> Option<GroupLink> {
    organization::find(page.view, page.account, id).ok()??;
    GroupLink::new(page, id).ok().filter(|link| link.page.is_some())
}

const fn label(protocol: Protocol) -> &'static str {
    match protocol {
        Protocol::Oidc => "OIDC",
        Protocol::Saml => "SAML",
        Protocol::ForwardAuth => "Forward auth",
        Protocol::Ldap => "LDAP",
        Protocol::Api => "API",
        Protocol::Scim => "SCIM",
    }
}
