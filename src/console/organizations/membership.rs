//! Organizations on other pages: those of a user, and the one behind a group's ID.

use askama::Template;
use askama::filters::HtmlSafe;

use super::context::Surface;
use crate::domain::authority::permission;
use crate::domain::organization::{self, Organization, groups, members};
use crate::domain::{GroupId, Rejection, RoleName, UserId};
use crate::http::problem::Problem;
use crate::listed::PAGE;
use crate::page::Page;

pub(crate) struct Membership {
    pub(crate) id: GroupId,
    pub(crate) slug: String,
    pub(crate) name: String,
    pub(crate) is_administrator: bool,
    pub(crate) roles: Vec<RoleName>,
}

/// The panel on a user's page in the console.
#[derive(Template)]
#[template(path = "user_organizations.html", config = "pages/askama.toml")]
pub(crate) struct UserOrganizations {
    list_url: String,
    memberships: Vec<Membership>,
    /// How many are left out.
    more: usize,
}

impl HtmlSafe for UserOrganizations {}

impl Membership {
    pub(crate) fn new(page: &Page<'_>, organization: &Organization, user: UserId) -> Result<Self, Rejection> {
        let (rows, account, id) = (page.view, page.account, organization.id);
        Ok(Self {
            id,
            slug: organization.slug.to_string(),
            name: organization.name.to_string(),
            is_administrator: members::is_administrator(rows, account, id, user),
            roles: members::roles_of(rows, account, id, user, page.now())?.into_iter().collect(),
        })
    }
}

impl UserOrganizations {
    /// `None` if the user has none, or the signed-in user may not read them.
    pub(crate) fn new(page: &Page<'_>, user: UserId) -> Result<Option<Self>, Problem> {
        let all = members::organizations_of(page.view, page.account, user)?;
        if all.is_empty() || !page.holds(permission::READ_ORGANIZATIONS)? {
            return Ok(None);
        }

        Ok(Some(Self {
            list_url: Surface::Console.list_url(page.account),
            memberships: all
                .iter()
                .take(PAGE)
                .map(|one| Membership::new(page, one, user))
                .collect::<Result<_, _>>()?,
            more: all.len().saturating_sub(PAGE),
        }))
    }
}

/// The page of the organization that is this group or has it, if the signed-in user may open that.
pub(crate) fn find_page_of_group(page: &Page<'_>, group: GroupId) -> Result<Option<String>, Problem> {
    let Some(owner) = groups::owner_of(page.view, page.account, group)? else { return Ok(None) };
    if !page.holds(permission::READ_ORGANIZATIONS)? {
        return Ok(None);
    }

    let tab = if owner == group { "" } else { "/scim" };
    let found = organization::find(page.view, page.account, owner)?;
    Ok(found.map(|row| format!("{}/{}{tab}", Surface::Console.list_url(page.account), row.value.slug)))
}
