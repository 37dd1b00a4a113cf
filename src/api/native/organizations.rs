//! Organizations: the customers of a product. The modules have the routes below one organization.

pub mod audit;
mod callers;
mod directories;
mod domains;
mod groups;
mod invitations;
mod members;
pub mod providers;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use utoipa::{IntoParams, ToSchema};

use self::callers::{OrganizationReader, OrganizationWriter};
use super::user_attributes::{self, UserAttributes};
use super::{Operation, allow_metadata, location, route};
use crate::app::permit::ReadOrganizations;
use crate::call::bad_id;
use crate::domain::openid::assurance::Assurance;
use crate::domain::organization::{
    self, Change, NewOrganization, Organization, OrganizationChanges, OrganizationCommand,
};
use crate::domain::slug::Slug;
use crate::domain::{Action, GroupId, Rejection, Resource, role};
use crate::fields::{
    AssuranceText, LabelText, PageSizeText, Rfc3339, RoleNameText, SlugText, Title, UuidText,
};
use crate::handler::{Created, Json, Listed, NoContent, Query, Tagged};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::reply::{Page, PageQuery};
use crate::signed::{Reader, WriteOrganizations, Writer};

pub(super) const ABOUT: &str = "The customers of your product, each with its own members, roles, SSO and SCIM. Whoever \
    may not read an organization gets 404.";

pub(super) fn operations() -> Vec<Operation> {
    let new = json!({"slug": "acme", "name": "Acme", "require": "aal2", "attributes": {"plan": "pro"}});
    let own = vec![
        route!(GET "/v1/accounts/{account}/organizations" => list)
            .read("listOrganizations", "Lists the organizations, ordered by slug"),
        route!(POST "/v1/accounts/{account}/organizations" => create)
            .write("createOrganization", "Creates an organization")
            .about("It has no members yet. The status is 409 `slug_taken` if another organization has or had the slug.")
            .example(new)
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/organizations/{organization}" => show)
            .read("getOrganization", "Shows an organization"),
        route!(PATCH "/v1/accounts/{account}/organizations/{organization}" => change)
            .write("updateOrganization", "Changes an organization")
            .about(
                "Its administrators cannot change `attributes` and `max_members`. Enabling `require_sso` requires a session from \
                 its identity provider, or `*`. Sessions that do not meet stricter settings end.",
            )
            .guarded()
            .example(json!({"name": "Acme Inc."}))
            .refuses(&[403, 409]),
        route!(DELETE "/v1/accounts/{account}/organizations/{organization}" => remove)
            .write("deleteOrganization", "Deletes an organization")
            .about("Its own administrators cannot do this. Its sessions end at once, and its users stay.")
            .guarded()
            .refuses(&[403]),
        route!(GET "/v1/accounts/{account}/organizations/{organization}/roles" => list_roles)
            .read("listOrganizationRoles", "Lists the roles that an organization can assign")
            .about("These are the account's `organization_roles`."),
    ];
    [
        own,
        members::operations(),
        groups::operations(),
        invitations::operations(),
        domains::operations(),
        allow_metadata(providers::operations()),
        directories::operations(),
        audit::operations(),
    ]
    .concat()
}

/// A customer of your product.
#[derive(Serialize, ToSchema)]
#[schema(as = CustomerOrganization)]
struct OrganizationView {
    /// The organization's ID, which tokens have as `org_id`.
    id: UuidText,
    /// Its name in URLs, which tokens have as `org_name`.
    slug: SlugText,
    /// The display name.
    name: String,
    /// How members must sign in: in any way (`aal1`), with MFA (`aal2`), or with a passkey (`phr`).
    require: AssuranceText,
    /// Whether members must use its identity provider, if they are linked there or have an email address at its domains.
    require_sso: bool,
    /// Values for your applications, which the organization's administrators can read but not change.
    #[schema(value_type = Object)]
    attributes: UserAttributes,
    /// The most members that it can have. Missing if there is no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    max_members: Option<u32>,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When it was last changed (RFC 3339).
    updated_at: Rfc3339,
}

/// A role that organizations can assign to their members.
#[derive(Serialize, ToSchema)]
struct OrganizationRole {
    /// The role's name.
    name: RoleNameText,
    /// What it is for.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    description: Option<LabelText>,
}

/// A new organization.
#[derive(Deserialize, ToSchema)]
#[schema(as = NewOrganization)]
#[serde(deny_unknown_fields)]
struct OrganizationRequest {
    /// Its name in URLs and tokens: 2 to 40 lowercase letters, digits and hyphens. It cannot change, and is never reused.
    slug: SlugText,
    /// The display name: 1 to 200 characters.
    name: Title,
    /// How members must sign in: in any way (`aal1`, the default), with MFA (`aal2`), or with a passkey (`phr`).
    require: Option<AssuranceText>,
    /// Values for your applications: a JSON object of at most 8 KiB.
    #[schema(value_type = Option<Object>)]
    attributes: Option<Map<String, Value>>,
    /// The most members that it can have. By default, there is no limit.
    max_members: Option<u32>,
}

/// The changes. `null` restores a default.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct OrganizationPatch {
    /// It cannot change, but may be sent back.
    slug: Option<SlugText>,
    /// The display name: 1 to 200 characters.
    #[serde(default)]
    #[schema(value_type = Option<Title>)]
    name: Patch<String>,
    /// How members must sign in: in any way (`aal1`), with MFA (`aal2`), or with a passkey (`phr`).
    #[serde(default)]
    #[schema(value_type = Option<AssuranceText>)]
    require: Patch<String>,
    /// Whether members must use its identity provider, if they are linked there or have an email address at its domains.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    require_sso: Patch<bool>,
    /// Values for your applications: a JSON object of at most 8 KiB, which is replaced as a whole.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    attributes: Patch<Map<String, Value>>,
    /// The most members that it can have. A lower limit removes nobody.
    #[serde(default)]
    #[schema(value_type = Option<u32>)]
    max_members: Patch<u32>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct OrganizationQuery {
    /// Only organizations whose slug begins with this, ignoring case.
    prefix: Option<String>,
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` from the previous page.
    cursor: Option<String>,
}

impl OrganizationView {
    fn new(organization: &Organization) -> Result<Self, Rejection> {
        Ok(Self {
            id: UuidText::new(organization.id),
            slug: SlugText::new(organization.slug.as_str()),
            name: organization.name.to_string(),
            require: AssuranceText::new(organization.require.name()),
            require_sso: organization.requires_sso,
            attributes: UserAttributes::new(&organization.attributes)?,
            max_members: organization.max_members,
            created_at: Rfc3339::from(organization.created_at),
            updated_at: Rfc3339::from(organization.updated_at),
        })
    }
}

impl OrganizationPatch {
    fn parse(self, before: &Organization) -> Result<OrganizationChanges, Problem> {
        if self.slug.is_some_and(|slug| slug.as_str() != before.slug.as_str()) {
            return Err(Rejection::invalid("slug", "this cannot change, because tokens have it").into());
        }
        Ok(OrganizationChanges {
            name: self.name.kept("name")?.as_deref().map(organization::parse_name).transpose()?,
            require: self.require.try_map(|name| Ok(parse_assurance(&name)?))?.or(Assurance::Password),
            requires_sso: self.require_sso.or(false),
            attributes: self.attributes.or(Map::new()).map(user_attributes::parse).transpose()?,
            max_members: self.max_members.try_map(|most| Ok(Some(most)))?.or(None),
        })
    }
}

async fn list(
    by: Reader<ReadOrganizations>,
    query: Query<'_, OrganizationQuery>,
) -> Result<Listed<OrganizationView>, Problem> {
    let OrganizationQuery { prefix, limit, cursor } = query.parse()?;
    let page = PageQuery { limit, cursor };
    let limit = page.limit()?;
    let after = page.after::<String>()?;
    let prefix = prefix.unwrap_or_default();

    let found =
        organization::list(by.permit.rows(), by.permit.account(), &prefix, after.as_deref(), limit + 1)?;
    let views = found.iter().map(|row| OrganizationView::new(&row.value)).collect::<Result<_, _>>()?;
    let page = Page::new(views, limit, |view| view.slug.to_string(), |view| view);
    Ok(Listed::new(by.signed.rows.revision(), &page))
}

async fn create(
    by: Writer<WriteOrganizations>,
    body: Json<'_, OrganizationRequest>,
) -> Result<Created<OrganizationView>, Problem> {
    let body = body.parse()?;
    let id = GroupId::new(by.app.draw_id(&by.request)?);
    let new = NewOrganization {
        id,
        slug: Slug::parse(&body.slug)?,
        name: organization::parse_name(&body.name)?,
        require: body.require.as_deref().map(parse_assurance).transpose()?.unwrap_or_default(),
        attributes: body.attributes.map(user_attributes::parse).transpose()?.unwrap_or_default(),
        max_members: body.max_members,
    };

    let done = by.execute(Action::Organization(OrganizationCommand::Create(new))).await?;

    let stored = organization::find(&done.view, by.account(), id)?.ok_or_else(bad_id)?;
    let location = location(by.account(), "organizations", &id);
    Ok(Created::new(done.revision, stored.revision, &location, &OrganizationView::new(&stored.value)?))
}

async fn show(by: OrganizationReader) -> Result<Tagged<OrganizationView>, Problem> {
    let view = OrganizationView::new(&by.organization.value)?;
    Ok(Tagged::new(by.revision(), by.organization.revision, &view))
}

async fn change(
    by: OrganizationWriter,
    body: Json<'_, OrganizationPatch>,
) -> Result<Tagged<OrganizationView>, Problem> {
    let changes = body.parse()?.parse(&by.organization)?;

    let done = by.execute_on(Resource::Group(by.id()), Change::Update(changes).to(by.id())).await?;

    let stored = organization::find(&done.view, by.account(), by.id())?.ok_or_else(bad_id)?;
    Ok(Tagged::new(done.revision, stored.revision, &OrganizationView::new(&stored.value)?))
}

async fn remove(by: OrganizationWriter) -> Result<NoContent, Problem> {
    let done = by.execute_on(Resource::Group(by.id()), Change::Delete.to(by.id())).await?;
    Ok(NoContent(done.revision))
}

async fn list_roles(by: OrganizationReader) -> Result<Listed<OrganizationRole>, Problem> {
    let mut items = Vec::new();
    for name in organization::offered_roles(by.rows(), by.account())? {
        let description = role::find(by.rows(), by.account(), &name)?.and_then(|row| row.value.description);
        items.push(OrganizationRole {
            name: RoleNameText::new(name),
            description: description.map(LabelText::new),
        });
    }
    Ok(Listed::whole(by.revision(), items))
}

fn parse_assurance(name: &str) -> Result<Assurance, Rejection> {
    Assurance::named(name).ok_or_else(|| Rejection::invalid("require", "must be `aal1`, `aal2` or `phr`"))
}
