//! Names the users in the domains of an exclusive provider who are not linked to it: they either bypass it, or depend on a link.

use crate::domain::UserId;
use crate::domain::authority::permission;
use crate::domain::federation::{Enforcement, LinkPolicy, Provider, exclusive, link};
use crate::http::problem::Problem;
use crate::page::Page;

pub(super) struct UnlinkedUsers {
    /// Whether SSO is enforced for them.
    pub(super) are_bound: bool,
    /// Whether the provider can do that.
    pub(super) can_bind: bool,
    pub(super) users: Vec<UnlinkedUser>,
    pub(super) is_complete: bool,
}

pub(super) struct UnlinkedUser {
    pub(super) id: UserId,
    pub(super) email: String,
    /// Whether a sign-in at the provider cannot link the user, who has no other way in.
    pub(super) is_locked_out: bool,
}

const NAMED: usize = 10;

impl UnlinkedUsers {
    /// `None` unless the provider enforces SSO and has domains.
    pub(super) fn new(
        page: &Page<'_>,
        provider: &Provider,
        enforcement: &Enforcement,
    ) -> Result<Option<Self>, Problem> {
        if !provider.is_exclusive || !provider.has_sign_in_page() || provider.domains.is_empty() {
            return Ok(None);
        }

        let are_bound = enforcement.covers_domains;
        let can_bind = provider.kind().can_cover_domains();
        let mut listed = Self { are_bound, can_bind, users: Vec::new(), is_complete: true };
        if !page.holds(permission::READ_USERS)? {
            return Ok(Some(listed));
        }

        let found = exclusive::list_unlinked(page.view, page.account, provider, NAMED)?;
        listed.is_complete = found.is_complete;
        for user in found.users {
            let needs_help =
                provider.link == LinkPolicy::Never || link::resists_link(page.view, page.account, &user)?;
            listed.users.push(UnlinkedUser {
                id: user.id,
                email: user.email.map_or_default(String::from),
                is_locked_out: are_bound && needs_help,
            });
        }
        Ok(Some(listed))
    }
}
