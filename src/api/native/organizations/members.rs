//! The members of an organization, and the organizations of a user.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::callers::{MemberRemover, OrganizationReader, OrganizationWriter};
use crate::Api;
use crate::app::permit::ReadOrganizations;
use crate::app::{App, Caller};
use crate::call::bad_id;
use crate::domain::authority::permission;
use crate::domain::end_date::{self, EndDateCommand};
use crate::domain::organization::members::{self, Grant, Member};
use crate::domain::organization::{Change, Organization};
use crate::domain::{AccountId, Action, GroupId, Noun, Principal, Rejection, RoleName, UserId, user};
use crate::fields::{Rfc3339, RoleNameText, SlugText, StoredEmailText, UuidText};
use crate::handler::{Json, Listed, NoContent, Query, Shown};
use crate::http::Patch;
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::native::{Operation, end_dates, find_user, references, route};
use crate::reply::{Page, PageQuery};
use crate::signed::{ReaderOf, atomically};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/organizations/{organization}/members" => list)
            .read("listOrganizationMembers", "Lists the members of an organization"),
        route!(GET "/v1/accounts/{account}/organizations/{organization}/members/{user}" => show, user)
            .read("getOrganizationMember", "Shows a member of an organization"),
        route!(PUT "/v1/accounts/{account}/organizations/{organization}/members/{user}" => set, user)
            .write("setOrganizationMember", "Adds a member to an organization, or replaces its roles")
            .about(
                "Adding a user and changing `expires_at` require `iam:organizations:write`; the organization's administrators \
                 invite instead. The status is 409 `would_lock_out` for its last administrator.",
            )
            .example(json!({"roles": ["editor"]}))
            .refuses(&[403, 409]),
        route!(DELETE "/v1/accounts/{account}/organizations/{organization}/members/{user}" => remove, user)
            .write("removeOrganizationMember", "Removes a member from an organization")
            .about(
                "The member's sessions there end, with the roles on and below the organization, and the invitations and SCIM \
                 keys that the member has created. Members may remove themselves. The status is 409 `would_lock_out` for the \
                 last administrator.",
            )
            .refuses(&[403, 409]),
        route!(GET "/v1/accounts/{account}/users/{user}/organizations" => list_of_user)
            .read("listUserOrganizations", "Lists the organizations of a user"),
    ]
}

/// A member of an organization.
#[derive(Serialize, ToSchema)]
#[schema(as = OrganizationMember)]
struct MemberView {
    /// The user's ID.
    id: UuidText,
    /// The username.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name: Option<String>,
    /// The email address.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    email: Option<StoredEmailText>,
    /// The user's first name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    first_name: Option<String>,
    /// The user's last name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_name: Option<String>,
    /// The roles that are assigned to the member directly.
    roles: Vec<RoleNameText>,
    /// All roles in the organization, also those from its groups. Tokens have them as `org_roles`.
    effective_roles: Vec<RoleNameText>,
    /// Whether the member administers the organization.
    administrator: bool,
    /// When the membership began (RFC 3339).
    created_at: Rfc3339,
    /// When the membership ends (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    expires_at: Option<Rfc3339>,
}

/// One of a user's organizations.
#[derive(Serialize, ToSchema)]
pub(super) struct UserOrganization {
    /// The organization's ID.
    id: UuidText,
    /// Its name in URLs and tokens.
    slug: SlugText,
    /// Its display name.
    name: String,
    /// All roles of the user there. Tokens have them as `org_roles`.
    roles: Vec<RoleNameText>,
    /// Whether the user administers it.
    administrator: bool,
    /// When the membership ends (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    expires_at: Option<Rfc3339>,
}

/// What a member has in an organization.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct OrganizationMembership {
    /// The complete list of roles, from the account's `organization_roles`. Default: none.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false)]
    roles: Vec<RoleNameText>,
    /// Whether the member administers the organization. Default: `false`.
    administrator: Option<bool>,
    /// When the membership ends: RFC 3339, or a day such as `2036-03-31`, which means its last second in UTC. `null` removes
    /// the date. If it is absent, a member keeps its date.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    expires_at: Patch<String>,
}

impl MemberView {
    /// `None` for a deleted user whose membership is not purged yet.
    fn new(
        app: &App,
        rows: &View,
        account: AccountId,
        organization: GroupId,
        member: &Member,
    ) -> Result<Option<Self>, Rejection> {
        let Some(row) = user::find(rows, account, member.user)? else { return Ok(None) };
        let user = row.value;
        let effective = members::roles_of(rows, account, organization, user.id, app.now(rows))?;

        Ok(Some(Self {
            id: UuidText::new(user.id),
            name: user.name.as_ref().map(ToString::to_string),
            email: user.email.as_ref().map(StoredEmailText::new),
            first_name: user.first_name.as_ref().map(ToString::to_string),
            last_name: user.last_name.as_ref().map(ToString::to_string),
            roles: member.roles.iter().map(RoleNameText::new).collect(),
            effective_roles: effective.iter().map(RoleNameText::new).collect(),
            administrator: member.is_administrator,
            created_at: Rfc3339::from(member.since),
            expires_at: end_dates::show_member(app, rows, account, organization, &Principal::User(user.id))?,
        }))
    }

    fn read(
        app: &App,
        rows: &View,
        account: AccountId,
        organization: GroupId,
        user: UserId,
    ) -> Result<Self, Rejection> {
        let member = members::find(rows, account, organization, user, app.now(rows))?.ok_or(NO_MEMBER)?;
        Self::new(app, rows, account, organization, &member)?.ok_or(NO_MEMBER)
    }
}

impl UserOrganization {
    pub(super) fn new(
        app: &App,
        rows: &View,
        account: AccountId,
        organization: &Organization,
        user: UserId,
    ) -> Result<Self, Rejection> {
        let id = organization.id;
        let roles = members::roles_of(rows, account, id, user, app.now(rows))?;
        Ok(Self {
            id: UuidText::new(id),
            slug: SlugText::new(organization.slug.as_str()),
            name: organization.name.to_string(),
            roles: roles.iter().map(RoleNameText::new).collect(),
            administrator: members::is_administrator(rows, account, id, user),
            expires_at: end_dates::show_member(app, rows, account, id, &Principal::User(user))?,
        })
    }
}

const NO_MEMBER: Rejection = Rejection::NotFound(Noun::Member);

async fn list(
    by: OrganizationReader,
    api: &Api,
    query: Query<'_, PageQuery>,
) -> Result<Listed<MemberView>, Problem> {
    let query = query.parse()?;
    let limit = query.limit()?;
    let now = api.app.now(by.rows());
    let found = members::list(by.rows(), by.account(), by.id(), query.after()?, limit + 1, now)?;
    let Page { items: members, next } =
        Page::new(found, limit, |member| member.user.to_string(), |member| member);

    let mut items = Vec::new();
    for member in &members {
        items.extend(MemberView::new(&api.app, by.rows(), by.account(), by.id(), member)?);
    }
    Ok(Listed::new(by.revision(), &Page { items, next }))
}

async fn show(by: OrganizationReader, api: &Api, user: &str) -> Result<Shown<MemberView>, Problem> {
    let user = find_member(by.rows(), &by.signed.caller, by.id(), user)?;
    Ok(Shown::new(by.revision(), &MemberView::read(&api.app, by.rows(), by.account(), by.id(), user)?))
}

async fn set(
    by: OrganizationWriter,
    user: &str,
    body: Json<'_, OrganizationMembership>,
) -> Result<Shown<MemberView>, Problem> {
    let body = body.parse()?;
    let grant =
        Grant { roles: parse_roles(&body.roles)?, is_administrator: body.administrator == Some(true) };
    let end = end_dates::parse_change(&by.app, &body.expires_at)?;
    let user = if by.caller.holds(&by.rows, permission::WRITE_ORGANIZATIONS)? {
        find_user(&by.rows, &by.caller, user)?
    } else {
        find_member(&by.rows, &by.caller, by.id(), user)?
    };

    // An administrator of the organization may send the date back unchanged.
    let member = Principal::User(user);
    let current = end_date::of_member(&by.rows, by.account(), by.id(), &member)?;
    let mut actions = vec![Change::SetMember { user, grant }.to(by.id())];
    if let Some(expires_at) = end.filter(|end| *end != current) {
        actions.push(Action::EndDate(EndDateCommand::AddMember { group: by.id(), member, expires_at }));
    }
    let done = by.execute(atomically(actions)).await?;

    Ok(Shown::new(done.revision, &MemberView::read(&by.app, &done.view, by.account(), by.id(), user)?))
}

async fn remove(by: MemberRemover, user: &str) -> Result<NoContent, Problem> {
    let MemberRemover(by) = by;
    let user = find_member(&by.rows, &by.caller, by.id(), user)?;
    Ok(NoContent(by.change(Change::RemoveMember { user }).await?.revision))
}

async fn list_of_user(
    by: ReaderOf<ReadOrganizations>,
    api: &Api,
    query: Query<'_, PageQuery>,
) -> Result<Listed<UserOrganization>, Problem> {
    let Principal::User(user) = by.about else { return Err(bad_id()) };
    let query = query.parse()?;
    let limit = query.limit()?;
    let after = query.after::<String>()?.unwrap_or_default();
    let rows = by.permit.rows();
    let account = by.permit.account();

    let mut found = members::organizations_of(rows, account, user)?;
    found.retain(|one| one.slug.as_str() > after.as_str());
    found.sort_by(|one, other| one.slug.as_str().cmp(other.slug.as_str()));
    let views =
        found.iter().take(limit + 1).map(|one| UserOrganization::new(&api.app, rows, account, one, user));
    let page = Page::new(views.collect::<Result<_, _>>()?, limit, |view| view.slug.to_string(), |view| view);
    Ok(Listed::new(rows.revision(), &page))
}

/// The field `roles` of a request. The command checks that they are on offer.
pub(super) fn parse_roles(names: &[RoleNameText]) -> Result<Vec<RoleName>, Problem> {
    names.iter().map(|name| references::role(name, "roles")).collect()
}

/// One error covers all that is no member, so that an organization cannot ask who has a user in the account.
fn find_member(rows: &View, caller: &Caller, organization: GroupId, text: &str) -> Result<UserId, Rejection> {
    let found = find_user(rows, caller, text).ok();
    found.filter(|user| members::is_member(rows, caller.account(), organization, *user)).ok_or(NO_MEMBER)
}
