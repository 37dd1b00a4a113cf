//! The routes of users and groups.

use conclave_scim::offboarding::Method;
use conclave_scim::{Query, ResourceType, Selection};
use uuid::Uuid;
use warp::http::StatusCode;
use warp::http::header::{ETAG, HeaderName, HeaderValue, IF_MATCH, IF_NONE_MATCH, LOCATION};
use warp::reply::Response;

use super::errors::{of_protocol, problem};
use super::reply;
use crate::app::scim::{ScimClient, Target, entity_tag};
use crate::call::{Call, bad_id};
use crate::http::problem::Problem;
use crate::http::{json, query};
use crate::{Answer, Api};

pub(super) async fn list(api: &Api, call: &Call, client: &ScimClient, of: ResourceType) -> Answer {
    let page = api.app.scim_search(client, &[of], parameters(call)?, &call.request_once()).await;
    Ok(reply(StatusCode::OK, &page.map_err(problem)?))
}

pub(super) async fn search(api: &Api, call: &Call, client: &ScimClient, types: &[ResourceType]) -> Answer {
    let query = Query::parse_search(body(call)?).map_err(of_protocol)?;
    let page = api.app.scim_search(client, types, query, &call.request_once()).await;
    Ok(reply(StatusCode::OK, &page.map_err(problem)?))
}

pub(super) async fn get(api: &Api, call: &Call, client: &ScimClient, of: ResourceType) -> Answer {
    let (id, selection) = (id(call)?, parameters(call)?.selection(of));
    if let Some(tags) = call.one(&IF_NONE_MATCH)? {
        let revision = client.revision(of, id)?;
        if revisions(tags).is_none_or(|known| known.contains(&revision)) {
            return Ok(with(empty(StatusCode::NOT_MODIFIED), ETAG, &entity_tag(revision)));
        }
    }
    show(api, call, client, (of, id), selection, StatusCode::OK).await
}

pub(super) async fn create(api: &Api, call: &Call, client: &mut ScimClient, of: ResourceType) -> Answer {
    let selection = parameters(call)?.selection(of);
    let id = api.app.scim_create(client, of, body(call)?, &call.request_once()).await.map_err(problem)?;
    show(api, call, client, (of, id), selection, StatusCode::CREATED).await
}

pub(super) async fn replace(api: &Api, call: &Call, client: &mut ScimClient, of: ResourceType) -> Answer {
    let selection = parameters(call)?.selection(of);
    let id = update(api, call, client, of, Method::Put).await?;
    show(api, call, client, (of, id), selection, StatusCode::OK).await
}

pub(super) async fn patch(api: &Api, call: &Call, client: &mut ScimClient, of: ResourceType) -> Answer {
    let selection = parameters(call)?.selection(of);
    let id = update(api, call, client, of, Method::Patch).await?;
    // Sending all members would make each change of a large group slow.
    if of == ResourceType::Group && !selection.is_explicit() {
        return Ok(with(empty(StatusCode::NO_CONTENT), ETAG, &entity_tag(client.revision(of, id)?)));
    }
    show(api, call, client, (of, id), selection, StatusCode::OK).await
}

pub(super) async fn delete(api: &Api, call: &Call, client: &ScimClient, of: ResourceType) -> Answer {
    let expected = if_match(call)?;
    let target = Target { of, id: id(call)?, revisions: expected.as_deref() };
    api.app.scim_delete(client, target, &call.request_once()).await.map_err(problem)?;
    Ok(empty(StatusCode::NO_CONTENT))
}

async fn update(
    api: &Api,
    call: &Call,
    client: &mut ScimClient,
    of: ResourceType,
    method: Method,
) -> Result<Uuid, Problem> {
    let expected = if_match(call)?;
    let target = Target { of, id: id(call)?, revisions: expected.as_deref() };
    api.app.scim_update(client, target, method, body(call)?, &call.request_once()).await.map_err(problem)?;
    Ok(target.id)
}

async fn show(
    api: &Api,
    call: &Call,
    client: &ScimClient,
    resource: (ResourceType, Uuid),
    selection: Selection,
    status: StatusCode,
) -> Answer {
    let shown = api.app.scim_get(client, resource, selection, &call.request_once()).await.map_err(problem)?;
    let response = with(reply(status, &shown.body), ETAG, &entity_tag(shown.revision));
    Ok(if status == StatusCode::CREATED { with(response, LOCATION, &shown.location) } else { response })
}

fn id(call: &Call) -> Result<Uuid, Problem> {
    call.parameter("id").parse().map_err(|_| bad_id())
}

fn parameters(call: &Call) -> Result<Query, Problem> {
    let mut parameters = Query::default();
    for (name, value) in query::all_pairs(call.query_text()) {
        parameters.set(&name, &value).map_err(of_protocol)?;
    }
    Ok(parameters)
}

fn body(call: &Call) -> Result<&[u8], Problem> {
    json::check_content_type(call.headers())?;
    Ok(call.raw_body())
}

fn if_match(call: &Call) -> Result<Option<Vec<u64>>, Problem> {
    Ok(call.one(&IF_MATCH)?.and_then(revisions))
}

/// The revisions in a list of entity tags; `None` for `*`, which matches all. Tags that we never send match nothing.
fn revisions(tags: &str) -> Option<Vec<u64>> {
    let revision = |tag: &str| tag.trim().trim_start_matches("W/").trim_matches('"').parse().ok();
    (tags != "*").then(|| tags.split(',').filter_map(revision).collect())
}

fn empty(status: StatusCode) -> Response {
    let mut response = Response::default();
    *response.status_mut() = status;
    response
}

fn with(mut response: Response, name: HeaderName, value: &str) -> Response {
    if let Ok(value) = HeaderValue::from_bytes(value.as_bytes()) {
        response.headers_mut().insert(name, value);
    }
    response
}
