//! Registered resources of applications, with their parents and attributes.
//!
//! Deleting a resource with `delete_bindings` requires the right to remove each bound role. With more than 500 bindings
//! it requires `iam:roles:assign`, and under `strict_delegation` managing all roles and groups.

use std::collections::BTreeSet;

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use utoipa::{IntoParams, ToSchema};

use super::{Operation, route, user_attributes};
use crate::app::permit::ReadResources;
use crate::domain::binding::Target;
use crate::domain::resource::{self, Registered, ResourceCommand};
use crate::domain::{AccountId, Action, Noun, Rejection, Resource, Stored};
use crate::fields::{PageSizeText, RegisteredIdText, ResourceTypeText, Rfc3339};
use crate::handler::{Json, Listed, NoContent, Query, Tagged};
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::reply::{Page, PageQuery};
use crate::signed::{Reader, WriteResources, Writer};

pub(super) fn operations() -> Vec<Operation> {
    let example = json!({"parents": [{"type": "folder", "id": "7"}], "attributes": {"status": "draft"}});
    vec![
        route!(GET "/v1/accounts/{account}/resources/{type}" => list, type)
            .read("listResources", "Lists the registered resources of a type")
            .about("They are ordered by ID."),
        route!(GET "/v1/accounts/{account}/resources/{type}/{id}" => show, type, id)
            .read("getResource", "Shows a registered resource")
            .about("For an ID that no path carries (see `setResource`), use the filter `id` of `listResources`."),
        route!(PUT "/v1/accounts/{account}/resources/{type}/{id}" => replace, type, id)
            .write("setResource", "Registers a resource, or replaces its parents and attributes")
            .about(
                "A role on a parent also applies to the resource, so this also requires all permissions of its type, \
                 such as `record:*`. A new parent for a resource that has children requires those of all types below it. \
                 The status is 409 with `resource_cycle` if the resource would be its own ancestor, and with \
                 `too_many_ancestors` if it would have more than 64. No path carries an ID that has a backslash, `//`, a `/` \
                 at either end, or `.` or `..` as a segment, such as a URL: the status is 404 with `route_not_found`. \
                 Use the action `set_resource` of a transaction for it.",
            )
            .guarded()
            .example(example)
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/resources/{type}/{id}" => remove, type, id)
            .write("deleteResource", "Deletes a registered resource")
            .about(
                "It also requires all permissions of its type, such as `record:*`. Its role bindings stay, unless \
                 `delete_bindings` is set, which also works for an unregistered resource with bindings. The status is \
                 409 with `resource_has_children` while it is a parent. For an ID that no path carries (see `setResource`), \
                 use the action `delete_resource` of a transaction.",
            )
            .guarded()
            .refuses(&[409]),
    ]
}

/// A resource of an application, by type and ID.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ResourceReference {
    /// Its type, such as `folder`.
    #[serde(rename = "type")]
    kind: ResourceTypeText,
    /// Its ID: 1 to 256 bytes, and not `*`.
    id: RegisteredIdText,
}

/// A registered resource.
#[derive(Serialize, ToSchema)]
#[schema(as = Resource)]
struct ResourceView {
    /// Its type, such as `record`.
    #[serde(rename = "type")]
    kind: String,
    /// Its ID in the application.
    id: String,
    /// The resources whose role bindings also apply to this one, ordered by type and ID.
    parents: Vec<ResourceReference>,
    /// What the application has stored with it. It does not affect decisions.
    #[schema(value_type = Object)]
    attributes: Value,
    /// When it was registered (RFC 3339).
    created_at: Rfc3339,
    /// When it was last changed (RFC 3339).
    updated_at: Rfc3339,
}

/// The parents and attributes of a resource. Both replace the previous ones.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ResourceRequest {
    /// The resources whose role bindings also apply to this one: at most 8. They need no registration. Default: none.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(min_items = 0, max_items = 8)]
    parents: Vec<ResourceReference>,
    /// Any JSON object of at most 8 KiB. It does not affect decisions, and is not logged. Default: none.
    #[schema(value_type = Option<Object>)]
    attributes: Option<Map<String, Value>>,
}

const _: () = assert!(resource::MAX_PARENTS == 8, "update `max_items` of `parents`, which must be a literal");

/// Registers a resource, or replaces its parents and attributes.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct SetResource {
    /// The resource's type, such as `record`.
    #[serde(rename = "type")]
    kind: String,
    /// The resource's ID: 1 to 256 bytes, and not `*`.
    id: String,
    /// The resources whose role bindings also apply to this one: at most 8. They need no registration. Default: none.
    #[serde(default, deserialize_with = "or_default")]
    parents: Vec<ResourceReference>,
    /// Any JSON object of at most 8 KiB. It does not affect decisions, and is not logged. Default: none.
    #[schema(value_type = Option<Object>)]
    attributes: Option<Map<String, Value>>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct ResourceQuery {
    /// Only the resource with this ID. Use it for an ID that a path cannot carry, such as `..`.
    id: Option<String>,
    /// Only the direct children of this resource, such as `folder/7`.
    parent: Option<String>,
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` from the previous page.
    cursor: Option<String>,
}

/// Deletes a registered resource.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct DeleteResource {
    /// The resource's type, such as `record`.
    #[serde(rename = "type")]
    kind: String,
    /// The resource's ID.
    id: String,
    /// Also deletes all role bindings on the resource, which requires the right to remove their roles. Default: `false`.
    delete_bindings: Option<bool>,
}

// Unknown parameters are ignored, as in the releases in which this route had none.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct DeletionQuery {
    /// Also deletes all role bindings on the resource, which requires the right to remove their roles.
    delete_bindings: Option<bool>,
}

/// What a list is limited to.
struct ResourceFilter<'f> {
    kind: &'f str,
    only: Option<Target>,
    parent: Option<Target>,
}

impl ResourceReference {
    fn new(target: &Target) -> Self {
        Self {
            kind: ResourceTypeText::new(target.kind().unwrap_or_default()),
            id: RegisteredIdText::new(target.id().unwrap_or_default()),
        }
    }
}

impl ResourceView {
    fn new(rows: &View, account: AccountId, target: &Target, stored: &Registered) -> Result<Self, Rejection> {
        let ResourceReference { kind, id } = ResourceReference::new(target);
        let attributes = resource::attributes_of(rows, account, target)?;
        Ok(Self {
            kind: kind.into(),
            id: id.into(),
            parents: stored.parents.iter().map(ResourceReference::new).collect(),
            attributes: serde_json::from_str(attributes.as_str()).map_err(|_| Rejection::Damaged)?,
            created_at: Rfc3339::from(stored.created_at),
            updated_at: Rfc3339::from(stored.updated_at),
        })
    }
}

impl ResourceRequest {
    fn parse(self, resource: Target) -> Result<Action, Rejection> {
        let parse_parent = |one: &ResourceReference| parse_single(&one.kind, &one.id, ["parents"; 2]);
        let parents = self.parents.iter().map(parse_parent).collect::<Result<BTreeSet<_>, _>>()?;
        let attributes = user_attributes::parse(self.attributes.unwrap_or_default())?;
        Ok(Action::Resource(ResourceCommand::Set { resource, parents, attributes }))
    }
}

impl SetResource {
    pub(super) fn parse(self) -> Result<Action, Rejection> {
        let Self { kind, id, parents, attributes } = self;
        ResourceRequest { parents, attributes }.parse(parse_resource(&kind, &id)?)
    }
}

impl DeleteResource {
    pub(super) fn parse(&self) -> Result<Action, Rejection> {
        let resource = parse_resource(&self.kind, &self.id)?;
        Ok(Action::Resource(ResourceCommand::delete(resource, self.delete_bindings.unwrap_or_default())))
    }
}

impl ResourceFilter<'_> {
    /// At most `limit` resources that follow `after`.
    fn list(
        &self,
        rows: &View,
        account: AccountId,
        after: Option<&Target>,
        limit: usize,
    ) -> Result<Vec<(Target, Stored<Registered>)>, Rejection> {
        let candidates = match (&self.only, &self.parent) {
            (None, None) => return resource::list(rows, account, self.kind, after, limit),
            (None, Some(parent)) => {
                resource::children_of(rows, account, (parent, Some(self.kind)), after, limit)?
            }
            (Some(only), _) => vec![only.clone()],
        };

        let mut found = Vec::new();
        for target in candidates.into_iter().filter(|target| after.is_none_or(|after| target > after)) {
            if let Some(row) = resource::find(rows, account, &target)?
                && self.parent.as_ref().is_none_or(|parent| row.value.parents.contains(parent))
            {
                found.push((target, row));
            }
        }
        Ok(found)
    }
}

async fn list(
    by: Reader<ReadResources>,
    kind: &str,
    query: Query<'_, ResourceQuery>,
) -> Result<Listed<ResourceView>, Problem> {
    let (rows, account) = (by.permit.rows(), by.permit.account());
    let ResourceQuery { id, parent, limit, cursor } = query.parse()?;
    parse_target(kind, "*", ["type"; 2])?;

    let page = PageQuery { limit, cursor };
    let limit = page.limit()?;
    let after = page.after::<String>()?.map(|text| parse_cursor(kind, &text)).transpose()?;
    let filter = ResourceFilter {
        kind,
        only: id.map(|id| parse_resource(kind, &id)).transpose()?,
        parent: parent.map(|text| parse_joined(&text, "parent")).transpose()?,
    };

    // A script with an unset variable must not get all resources, and then delete them.
    let found = if query.leaves_empty("id") || query.leaves_empty("parent") {
        Vec::new()
    } else {
        filter.list(rows, account, after.as_ref(), limit + 1)?
    };
    let views = found.iter().map(|(target, row)| ResourceView::new(rows, account, target, &row.value));
    let views = views.collect::<Result<Vec<_>, _>>()?;

    let page = Page::new(views, limit, |view| format!("{}/{}", view.kind, view.id), |view| view);
    Ok(Listed::new(rows.revision(), &page))
}

async fn show(by: Reader<ReadResources>, kind: &str, id: &str) -> Result<Tagged<ResourceView>, Problem> {
    let rows = by.permit.rows();
    respond(rows, by.permit.account(), &parse_resource(kind, id)?, rows.revision())
}

async fn replace(
    by: Writer<WriteResources>,
    kind: &str,
    id: &str,
    body: Json<'_, ResourceRequest>,
) -> Result<Tagged<ResourceView>, Problem> {
    let target = parse_resource(kind, id)?;
    let action = body.parse()?.parse(target.clone())?;

    let done = by.execute_on(Resource::Registered(target.clone()), action).await?;
    respond(&done.view, by.account(), &target, done.revision)
}

async fn remove(
    by: Writer<WriteResources>,
    kind: &str,
    id: &str,
    query: Query<'_, DeletionQuery>,
) -> Result<NoContent, Problem> {
    let target = parse_resource(kind, id)?;
    let with_bindings = query.parse()?.delete_bindings.unwrap_or_default();
    let action = Action::Resource(ResourceCommand::delete(target.clone(), with_bindings));

    let done = by.execute_on(Resource::Registered(target), action).await?;
    Ok(NoContent(done.revision))
}

fn respond(
    rows: &View,
    account: AccountId,
    target: &Target,
    revision: u64,
) -> Result<Tagged<ResourceView>, Problem> {
    let stored = resource::find(rows, account, target)?.ok_or(Rejection::NotFound(Noun::Resource))?;
    let view = ResourceView::new(rows, account, target, &stored.value)?;
    Ok(Tagged::new(revision, stored.revision, &view))
}

fn parse_cursor(kind: &str, text: &str) -> Result<Target, Problem> {
    let after = Target::parse(text).ok().filter(|after| after.kind() == Some(kind));
    after.ok_or_else(|| Problem::bad_request("invalid_cursor", "The cursor does not belong to this list."))
}

/// The resource that the fields `type` and `id` name.
pub(super) fn parse_resource(kind: &str, id: &str) -> Result<Target, Rejection> {
    parse_single(kind, id, ["type", "id"])
}

/// The resource in a field of the form `folder/7`.
pub(super) fn parse_joined(text: &str, field: &str) -> Result<Target, Rejection> {
    let rule = "must name a resource by type and ID, such as `folder/7`";
    let (kind, id) = text.split_once('/').ok_or_else(|| Rejection::invalid(field, rule))?;
    parse_single(kind, id, [field; 2])
}

fn parse_single(kind: &str, id: &str, fields @ [_, id_field]: [&str; 2]) -> Result<Target, Rejection> {
    let target = parse_target(kind, id, fields)?;
    if target.is_single() {
        return Ok(target);
    }
    Err(Rejection::invalid(
        id_field,
        "the ID `*` stands for all resources of a type, and cannot be registered",
    ))
}

/// Like [`Target::resource`], whose errors name the fields of a check.
fn parse_target(kind: &str, id: &str, [kind_field, id_field]: [&str; 2]) -> Result<Target, Rejection> {
    Target::resource(kind, id).map_err(|rejection| {
        let Rejection::Invalid { field, rule } = &rejection else { return rejection };
        Rejection::invalid(if field == "resource.type" { kind_field } else { id_field }, rule)
    })
}
