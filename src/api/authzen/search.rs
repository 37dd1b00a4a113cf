//! The Search APIs: the subjects, resources or actions for which an evaluation is `true`.
//!
//! An unknown subject or type, and a name that `check` rejects, give no results.

use conclave_cluster::state::View;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::caller::Searcher;
use super::page::{Page, PageRequest, Pager};
use super::question::{Action, Ignored, Resource, Subject, is_single_word, parse_access, parse_subject_type};
use super::subject::find_subject;
use crate::call::Call;
use crate::checked::Checked;
use crate::domain::binding::Target;
use crate::domain::decision::search::Found;
use crate::domain::{AccountId, Permission, Principal, Rejection, service, user};
use crate::http::json;
use crate::http::problem::Problem;
use crate::{Answer, Api, reply};

/// Who may perform an action on a resource.
#[derive(Debug, Deserialize, ToSchema)]
pub(super) struct SubjectSearch {
    /// The type of the subjects: `user` or `service_account`. `identity` finds users.
    subject: SearchedType,
    /// What the subjects may do.
    action: Action,
    /// What the subjects may access.
    resource: Resource,
    /// The circumstances of the request. They do not affect the results, and are not logged.
    #[expect(dead_code, reason = "bindings have no conditions")]
    #[schema(value_type = Option<Object>)]
    context: Option<Ignored>,
    /// Which results to return. The default is the first 100.
    page: Option<PageRequest>,
}

/// On which resources a subject may perform an action.
#[derive(Debug, Deserialize, ToSchema)]
pub(super) struct ResourceSearch {
    /// The user or service account that the search is about.
    subject: Subject,
    /// What the subject may do.
    action: Action,
    /// The type of the resources, such as `record`.
    resource: SearchedType,
    /// The circumstances of the request. They do not affect the results, and are not logged.
    #[expect(dead_code, reason = "bindings have no conditions")]
    #[schema(value_type = Option<Object>)]
    context: Option<Ignored>,
    /// Which results to return. The default is the first 100.
    page: Option<PageRequest>,
}

/// Which actions a subject may perform on a resource.
#[derive(Debug, Deserialize, ToSchema)]
pub(super) struct ActionSearch {
    /// The user or service account that the search is about.
    subject: Subject,
    /// What the subject may access.
    resource: Resource,
    /// The circumstances of the request. They do not affect the results, and are not logged.
    #[expect(dead_code, reason = "bindings have no conditions")]
    #[schema(value_type = Option<Object>)]
    context: Option<Ignored>,
    /// Which results to return. The default is the first 100.
    page: Option<PageRequest>,
}

/// What a search looks for. An `id` is ignored.
#[derive(Debug, Deserialize, ToSchema)]
struct SearchedType {
    /// The type of all results.
    #[serde(rename = "type")]
    kind: String,
}

#[derive(Serialize, ToSchema)]
#[schema(as = SearchResults)]
pub(super) struct Entities {
    /// Whether more results follow.
    page: Page,
    /// The subjects or resources, in the order of their IDs.
    results: Vec<Entity>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = SearchResult)]
struct Entity {
    /// The type, as in the request.
    #[serde(rename = "type")]
    kind: String,
    /// The ID of a resource. For a subject, its name if that identifies it, and otherwise its ID.
    id: String,
    /// Only for a subject.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    properties: Option<SubjectProperties>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = SearchResultProperties)]
struct SubjectProperties {
    /// The ID of the user or service account. Unlike its name, it never changes.
    id: String,
}

#[derive(Serialize, ToSchema)]
#[schema(as = ActionSearchResults)]
pub(super) struct Actions {
    /// Whether more results follow.
    page: Page,
    /// The actions, in the order of their permissions.
    results: Vec<ActionName>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = ActionSearchResult)]
struct ActionName {
    /// The action as an evaluation takes it, such as `read` for `record:read`.
    name: String,
}

pub(super) async fn list_subjects(api: &Api, call: &Call, by: &Searcher) -> Answer {
    let Searcher { signed, permit } = by;
    let (search, pager) = read_search::<SubjectSearch>(call, by)?;
    let paging = pager.read(search.page)?;

    let kind = search.subject.kind;
    let found = match (parse_subject_type(&kind), search.resource.parse_access(&search.action)) {
        (Some(subjects), Ok(access)) => {
            let checked = Checked::subjects(&access.0, access.1.as_ref());
            let found = api.app.search_subjects((permit, &signed.now), subjects, access, paging).await?;
            checked.record(api, call, &signed.caller, !found.results.is_empty());
            found
        }
        (None, _) | (_, Err(_)) => nothing(),
    };

    let mut results = Vec::with_capacity(found.results.len());
    for principal in found.results {
        let id = name_subject(permit.rows(), permit.account(), &kind, principal)?;
        let properties = Some(SubjectProperties { id: principal.id() });
        results.push(Entity { kind: kind.clone(), id, properties });
    }
    let page = pager.write(results.len(), found.next.as_deref());
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &Entities { page, results }))
}

pub(super) async fn list_resources(api: &Api, call: &Call, by: &Searcher) -> Answer {
    let Searcher { signed, permit } = by;
    let (search, pager) = read_search::<ResourceSearch>(call, by)?;
    let paging = pager.read(search.page)?;

    let kind = search.resource.kind;
    let subject = search.subject.find(permit.rows(), permit.account())?;
    let found = match (subject, parse_access(&search.action.name, (&kind, "*"))) {
        (Some(principal), Ok((permission, Some(all)))) => {
            let checked = Checked::resources(principal, &permission, &all);
            let asked = (principal, permission);
            let found = api.app.search_resources((permit, &signed.now), asked, kind.clone(), paging).await?;
            checked.record(api, call, &signed.caller, !found.results.is_empty());
            found
        }
        (None, _) | (_, Ok((_, None)) | Err(_)) => nothing(),
    };

    let ids = found.results.iter().filter_map(Target::id);
    let results: Vec<Entity> =
        ids.map(|id| Entity { kind: kind.clone(), id: id.to_owned(), properties: None }).collect();
    let page = pager.write(results.len(), found.next.as_deref());
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &Entities { page, results }))
}

pub(super) async fn list_actions(api: &Api, call: &Call, by: &Searcher) -> Answer {
    let Searcher { signed, permit } = by;
    let (search, pager) = read_search::<ActionSearch>(call, by)?;
    let paging = pager.read(search.page)?;

    let kind = &search.resource.kind;
    let subject = search.subject.find(permit.rows(), permit.account())?;
    let found = match (subject, search.resource.parse_target()) {
        (Some(principal), Ok(resource)) => {
            let checked = Checked::actions(principal, resource.as_ref());
            let asked = (kind.clone(), resource);
            let found = api.app.search_actions((permit, &signed.now), principal, asked, paging).await?;
            checked.record(api, call, &signed.caller, !found.results.is_empty());
            found
        }
        (None, _) | (_, Err(_)) => nothing(),
    };

    let results: Vec<ActionName> =
        found.results.iter().map(|permission| name_action(kind, permission)).collect();
    let page = pager.write(results.len(), found.next.as_deref());
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &Actions { page, results }))
}

fn read_search<T: DeserializeOwned>(call: &Call, by: &Searcher) -> Result<(T, Pager), Problem> {
    let members: Map<String, Value> = super::read_body(call)?;
    let search = json::from_members(&members)?;
    Ok((search, Pager::new(by.permit.account(), call.route, members)))
}

const fn nothing<T>() -> Found<T> {
    Found { results: Vec::new(), next: None }
}

/// The name if an evaluation would take it for this principal, and otherwise the ID.
fn name_subject(
    rows: &View,
    account: AccountId,
    kind: &str,
    principal: Principal,
) -> Result<String, Rejection> {
    let name = match principal {
        Principal::User(id) => user::find(rows, account, id)?.and_then(|row| row.value.name),
        Principal::Service(id) => service::find(rows, account, id)?.map(|row| row.value.name),
        Principal::Subject(_) => None,
    };
    Ok(match name {
        Some(name) if find_subject(rows, account, (kind, name.as_str()))? == Some(principal) => {
            name.to_string()
        }
        Some(_) | None => principal.id(),
    })
}

/// Without the type, if an evaluation would add it again.
fn name_action(kind: &str, permission: &Permission) -> ActionName {
    let action = permission.as_str().strip_prefix(kind).and_then(|rest| rest.strip_prefix(':'));
    let name = action.filter(|action| is_single_word(action)).unwrap_or(permission.as_str());
    ActionName { name: name.to_owned() }
}
