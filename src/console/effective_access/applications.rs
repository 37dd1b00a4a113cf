//! The applications that a group or a role gives its members.

use std::collections::BTreeSet;

use askama::Template;
use askama::filters::HtmlSafe;

use crate::domain::authority::permission;
use crate::domain::binding::{self, Filter, Grantee, Target};
use crate::domain::group::nested;
use crate::domain::openid::access::{self, Access, Match};
use crate::domain::openid::client::{self, ClientId};
use crate::domain::openid::options;
use crate::domain::{AccountId, GroupId, RoleName};
use crate::groups::GroupLink;
use crate::http::problem::Problem;
use crate::page::Page;

#[derive(Template)]
#[template(path = "assigned_applications.html", config = "pages/askama.toml")]
pub(crate) struct AssignedApplications {
    account: AccountId,
    /// `group` or `role`.
    noun: &'static str,
    /// Sorted by name.
    list: Vec<Assigned>,
}

impl HtmlSafe for AssignedApplications {}

struct Assigned {
    id: ClientId,
    name: String,
    /// How the members get it, such as `Through the group Engineering`.
    ways: Vec<String>,
    is_enabled: bool,
}

const DIRECT: &str = "Assigned directly";

impl AssignedApplications {
    /// `None` if the signed-in user may not see applications.
    pub(crate) fn of_group(page: &Page<'_>, group: GroupId) -> Result<Option<Self>, Problem> {
        let (rows, account) = (page.view, page.account);
        let above = nested::above(rows, account, group)?;
        let mut roles = BTreeSet::new();
        for one in above.ids() {
            let filter = Filter { on: Some(Target::all()), ..Filter::of_grantee(Grantee::Group(one)) };
            let bound = binding::list(rows, account, &filter, None, usize::MAX)?;
            roles.extend(bound.into_iter().map(|binding| binding.key.role));
        }

        let mut clients = options::clients_naming(rows, account, |one| above.contains(one))?;
        for role in &roles {
            clients.extend(options::clients_naming_role(rows, account, role)?);
        }

        let may_read_roles = page.holds(permission::READ_ROLES)?;
        Self::new(page, "group", clients, |entry| {
            Ok(match entry {
                Match::Group(id) if id == group => Some(DIRECT.to_owned()),
                Match::Group(id) if above.contains(id) => {
                    Some(format!("Through {}", GroupLink::new(page, id)?.name))
                }
                Match::Role(role) if roles.contains(&role) && may_read_roles => {
                    Some(format!("Through the role {role}"))
                }
                Match::Role(role) if roles.contains(&role) => Some("Through a role".to_owned()),
                Match::Everyone | Match::User(_) | Match::Group(_) | Match::Role(_) => None,
            })
        })
    }

    /// `None` if the signed-in user may not see applications.
    pub(crate) fn of_role(page: &Page<'_>, role: &RoleName) -> Result<Option<Self>, Problem> {
        let clients = options::clients_naming_role(page.view, page.account, role)?;
        let own = Match::Role(role.clone());
        Self::new(page, "role", clients, |entry| Ok((entry == own).then(|| DIRECT.to_owned())))
    }

    /// `describe` says how an entry of an access rule reaches the members, if it does.
    fn new(
        page: &Page<'_>,
        noun: &'static str,
        clients: BTreeSet<ClientId>,
        describe: impl Fn(Match) -> Result<Option<String>, Problem>,
    ) -> Result<Option<Self>, Problem> {
        if !page.holds(permission::READ_CLIENTS)? {
            return Ok(None);
        }

        let mut list = Vec::new();
        for id in clients {
            let Some(row) = client::find(page.view, page.account, &id)? else { continue };
            let rule = access::of(page.view, page.account, &id)?.unwrap_or_else(Access::open);
            let ways = if rule.everyone {
                vec!["Allows everyone".to_owned()]
            } else {
                rule.entries().filter_map(|entry| describe(entry).transpose()).collect::<Result<_, _>>()?
            };
            list.push(Assigned {
                id,
                name: row.value.name.to_string(),
                ways,
                is_enabled: row.value.is_enabled,
            });
        }

        list.sort_by_cached_key(|one| one.name.to_lowercase());
        Ok(Some(Self { account: page.account, noun, list }))
    }
}
