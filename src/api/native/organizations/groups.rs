//! The groups that the SCIM clients of an organization have created, and the roles that they give.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::callers::{OrganizationReader, OrganizationWriter};
use super::members::parse_roles;
use crate::Api;
use crate::app::App;
use crate::domain::organization::Change;
use crate::domain::organization::groups::{self, OrganizationGroup};
use crate::domain::{AccountId, GroupId, Noun, Rejection};
use crate::fields::{Rfc3339, RoleNameText, UuidText};
use crate::handler::{Json, Listed, Query, Shown};
use crate::http::problem::Problem;
use crate::native::{Operation, route};
use crate::reply::{Page, PageQuery};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/organizations/{organization}/groups" => list)
            .read("listOrganizationGroups", "Lists the groups of an organization")
            .about("Its SCIM clients create them, and set their members."),
        route!(PUT "/v1/accounts/{account}/organizations/{organization}/groups/{group}/roles" => set_roles, group)
            .write("setOrganizationGroupRoles", "Replaces the roles that a group gives in its organization")
            .example(json!({"roles": ["editor"]}))
            .refuses(&[403]),
    ]
}

/// A group that a SCIM client of an organization has created.
#[derive(Serialize, ToSchema)]
#[schema(as = OrganizationGroup)]
struct GroupView {
    /// The group's ID.
    id: UuidText,
    /// The name, which is unique in the organization.
    name: String,
    /// The roles that its members have in the organization.
    roles: Vec<RoleNameText>,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
}

/// The roles of a group.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct OrganizationGroupRoles {
    /// The complete list, from the account's `organization_roles`.
    roles: Vec<RoleNameText>,
}

impl GroupView {
    fn new(
        app: &App,
        rows: &View,
        account: AccountId,
        organization: GroupId,
        group: &OrganizationGroup,
    ) -> Result<Self, Rejection> {
        let roles = groups::roles_of(rows, account, organization, group.id, app.now(rows))?;
        Ok(Self {
            id: UuidText::new(group.id),
            name: group.name.to_string(),
            roles: roles.iter().map(RoleNameText::new).collect(),
            created_at: Rfc3339::from(group.created_at),
        })
    }
}

async fn list(
    by: OrganizationReader,
    api: &Api,
    query: Query<'_, PageQuery>,
) -> Result<Listed<GroupView>, Problem> {
    let query = query.parse()?;
    let limit = query.limit()?;
    let after = query.after::<GroupId>()?;

    let mut found = groups::list(by.rows(), by.account(), by.id())?;
    found.retain(|row| after.is_none_or(|after| row.value.id > after));
    let views = found
        .iter()
        .take(limit + 1)
        .map(|row| GroupView::new(&api.app, by.rows(), by.account(), by.id(), &row.value));
    let page = Page::new(views.collect::<Result<_, _>>()?, limit, |view| view.id.to_string(), |view| view);
    Ok(Listed::new(by.revision(), &page))
}

async fn set_roles(
    by: OrganizationWriter,
    text: &str,
    body: Json<'_, OrganizationGroupRoles>,
) -> Result<Shown<GroupView>, Problem> {
    let roles = parse_roles(&body.parse()?.roles)?;
    let group = find_named(&by, text)?;

    let done = by.change(Change::SetGroupRoles { group: group.id, roles }).await?;

    Ok(Shown::new(done.revision, &GroupView::new(&by.app, &done.view, by.account(), by.id(), &group)?))
}

/// A UUID is never a name, so no group can be named to pass for another.
fn find_named(by: &OrganizationWriter, text: &str) -> Result<OrganizationGroup, Rejection> {
    let found = if let Ok(id) = text.parse() {
        groups::find(&by.rows, by.account(), by.id(), id)?
    } else {
        let name = text.to_lowercase();
        groups::list(&by.rows, by.account(), by.id())?.into_iter().find(|row| row.value.name.folded() == name)
    };
    found.map(|row| row.value).ok_or(Rejection::NotFound(Noun::Group))
}
