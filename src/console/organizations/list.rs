//! The console's list of organizations, and its warning about applications that their members can open.

use askama::Template;

use super::context::Surface;
use crate::api::Answer;
use crate::applications;
use crate::domain::authority::permission;
use crate::domain::openid::access::{self, Access};
use crate::domain::openid::client::{self, Client, ClientId};
use crate::domain::organization::access::{Mode, of_client};
use crate::domain::organization::{self, Organization, domains, members, offered_roles, sso};
use crate::domain::{GroupId, Rejection, RoleName};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::listed::{ListQuery, Listed, PAGE, find_matches};
use crate::page::Page;
use crate::roles::{COUNTED, counted};
use crate::time::Moment;

#[derive(Template)]
#[template(path = "organizations.html", config = "pages/askama.toml")]
struct ListPage {
    frame: Frame,
    list: Listed<Row>,
    roles: Vec<RoleName>,
    /// The first applications that admit everyone, although they know no organizations.
    open_applications: Vec<(ClientId, String)>,
    has_more_open: bool,
    may_write: bool,
    may_set_roles: bool,
}

struct Row {
    id: GroupId,
    slug: String,
    name: String,
    members: String,
    domains: String,
    has_sso: bool,
    requires_sso: bool,
    created: Moment,
}

const NAMED_APPLICATIONS: usize = 5;

impl Row {
    fn new(page: &Page<'_>, organization: &Organization) -> Result<Self, Problem> {
        let (rows, account, id) = (page.view, page.account, organization.id);
        let verified = domains::list_verified(rows, account, id)?;

        Ok(Self {
            id,
            slug: organization.slug.to_string(),
            name: organization.name.to_string(),
            members: counted(members::count(rows, account, id, COUNTED + 1)),
            domains: match verified.as_slice() {
                [] => String::new(),
                [only] => only.to_string(),
                [first, rest @ ..] => format!("{first} and {} more", rest.len()),
            },
            has_sso: !sso::list_enabled(rows, account, id)?.is_empty(),
            requires_sso: organization.requires_sso,
            created: Moment::new(organization.created_at, page.now()),
        })
    }
}

pub(super) async fn show(page: &Page<'_>) -> Answer {
    let (rows, account) = (page.view, page.account);
    let query: ListQuery = page.call.query()?;

    let prefix = query.q.as_deref().unwrap_or_default().trim();
    let found = organization::list(rows, account, prefix, query.after.as_deref(), PAGE + 1)?;
    let list = Listed::new(&Surface::Console.list_url(account), &query, found, |row| row.value.slug.as_str());

    let is_warned = organization::has_any(rows, account) && page.holds(permission::READ_CLIENTS)?;
    let open = if is_warned { list_open_applications(page)? } else { Vec::new() };

    page.show(&ListPage {
        frame: Frame::new(page, Section::Organizations, "Organizations")?,
        list: list.show(|row| Row::new(page, &row.value))?,
        roles: offered_roles(rows, account)?,
        has_more_open: open.len() > NAMED_APPLICATIONS,
        open_applications: open
            .into_iter()
            .take(NAMED_APPLICATIONS)
            .map(|one| (one.id, one.name.to_string()))
            .collect(),
        may_write: page.holds(permission::WRITE_ORGANIZATIONS)?,
        may_set_roles: page.holds(permission::WRITE_SETTINGS)?,
    })
}

fn list_open_applications(page: &Page<'_>) -> Result<Vec<Client>, Rejection> {
    let (rows, account) = (page.view, page.account);
    let read_after = |last: Option<&Client>, limit| {
        let found = client::list(rows, account, last.map(|client| &client.id), limit)?;
        Ok(found.into_iter().map(|row| row.value).collect())
    };
    let is_open = |client: &Client| {
        Ok(applications::admits_users(rows, account, client)?
            && of_client(rows, account, &client.id)?.mode == Mode::Off
            && access::of(rows, account, &client.id)?.unwrap_or_else(Access::open).everyone)
    };
    find_matches(NAMED_APPLICATIONS + 1, read_after, is_open)
}
