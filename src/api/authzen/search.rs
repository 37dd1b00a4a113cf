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
use super::question::{
    self, Action, Parts, Resource, Subject, is_single_word, parse_access, parse_subject_type,
};
use super::subject::{Denial, FoundSubject};
use crate::app::Permit;
use crate::app::permit::Check;
use crate::call::Call;
use crate::checked::Checked;
use crate::domain::binding::Target;
use crate::domain::decision::search::Found;
use crate::domain::decision::subject::find_subject;
use crate::domain::{AccountId, Permission, Principal, Rejection, service, user};
use crate::http::json;
use crate::http::problem::Problem;
use crate::properties::JsonProperties;
use crate::signed::Signed;
use crate::{Answer, Api, reply};

/// Who may perform an action on a resource.
#[derive(Deserialize, ToSchema)]
pub(super) struct SubjectSearch {
    /// The type of the subjects: `user` or `service_account`. `identity` finds users.
    subject: SearchedType,
    /// What the subjects may do.
    action: Action,
    /// What the subjects may access.
    resource: Resource,
    /// The circumstances of the request, which conditions read as `context.KEY`. They are not logged.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    context: JsonProperties,
    /// Which results to return. The default is the first 100.
    page: Option<PageRequest>,
}

/// On which resources a subject may perform an action.
#[derive(Deserialize, ToSchema)]
pub(super) struct ResourceSearch {
    /// The user, service account or access token that the search is about.
    subject: Subject,
    /// What the subject may do.
    action: Action,
    /// The type of the resources, such as `record`.
    resource: SearchedType,
    /// The circumstances of the request, which conditions read as `context.KEY`. They are not logged.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    context: JsonProperties,
    /// Which results to return. The default is the first 100.
    page: Option<PageRequest>,
}

/// Which actions a subject may perform on a resource.
#[derive(Deserialize, ToSchema)]
pub(super) struct ActionSearch {
    /// The user, service account or access token that the search is about.
    subject: Subject,
    /// What the subject may access.
    resource: Resource,
    /// The circumstances of the request, which conditions read as `context.KEY`. They are not logged.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    context: JsonProperties,
    /// Which results to return. The default is the first 100.
    page: Option<PageRequest>,
}

/// What a search looks for. An `id` is ignored.
#[derive(Deserialize, ToSchema)]
struct SearchedType {
    /// The type of all results.
    #[serde(rename = "type")]
    kind: String,
    /// The properties of each candidate. Its stored attributes win.
    #[serde(default, deserialize_with = "JsonProperties::deserialize_any")]
    #[schema(value_type = Option<Object>)]
    properties: JsonProperties,
}

impl SearchedType {
    fn entity(&self) -> question::Entity<'_> {
        question::Entity { kind: &self.kind, id: "*", properties: &self.properties.0 }
    }
}

#[derive(Serialize, ToSchema)]
#[schema(as = SearchResults)]
pub(super) struct Entities {
    /// Whether more results follow.
    page: Page,
    /// The subjects or resources, in the order of their IDs.
    results: Vec<Entity>,
    /// Only if the subject is an invalid access token.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    context: Option<Denial>,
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
    /// Only if the subject is an invalid access token.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    context: Option<Denial>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = ActionSearchResult)]
struct ActionName {
    /// The action as an evaluation takes it, such as `read` for `record:read`.
    name: String,
}

/// The subject of a search, and the rows in which it was found.
struct Searched {
    subject: FoundSubject,
    permit: Permit<Check>,
    now: View,
}

impl Searched {
    async fn find(
        api: &Api,
        call: &Call,
        Searcher(by): &Searcher,
        subject: &Subject,
    ) -> Result<Self, Problem> {
        let read = |signed: &Signed| {
            let permit = signed.caller.authorize::<Check>(&signed.now, &signed.rows)?;
            Ok(Self {
                subject: FoundSubject::find(api, call, signed, subject.entity())?,
                permit,
                now: signed.now.clone(),
            })
        };
        by.read_with_tokens(api, call, read, |found| found.subject.invalid_token().is_some()).await
    }

    fn describe_denial(&self) -> Option<Denial> {
        self.subject.invalid_token().map(Denial::of_invalid_token)
    }
}

pub(super) async fn list_subjects(api: &Api, call: &Call, by: &Searcher) -> Answer {
    let Signed { caller, now, rows } = &by.0.signed;
    let permit = caller.authorize::<Check>(now, rows)?;
    let (mut search, pager) = read_search::<SubjectSearch>(call, by)?;
    let paging = pager.read(search.page.take())?;

    let kind = &search.subject.kind;
    let found = match (parse_subject_type(kind), search.resource.parse_access(&search.action)) {
        (Some(subjects), Ok(access)) => {
            let checked = Checked::subjects(&access.0, access.1.as_ref());
            let parts = Parts::new(
                search.subject.entity(),
                &search.action,
                search.resource.entity(),
                &search.context,
            );
            let inputs = parts.to_inputs(api, now, &FoundSubject::Named(None));
            let found = api.app.search_subjects((&permit, now), subjects, access, inputs, paging).await?;
            checked.record(api, call, caller, !found.results.is_empty());
            found
        }
        (None, _) | (_, Err(_)) => nothing(),
    };

    let mut results = Vec::with_capacity(found.results.len());
    for principal in found.results {
        let id = name_subject(permit.rows(), permit.account(), kind, principal)?;
        let properties = Some(SubjectProperties { id: principal.id() });
        results.push(Entity { kind: kind.clone(), id, properties });
    }
    let page = pager.write(results.len(), found.next.as_deref());
    Ok(reply::at(rows.revision(), StatusCode::OK, &Entities { page, results, context: None }))
}

pub(super) async fn list_resources(api: &Api, call: &Call, by: &Searcher) -> Answer {
    let (mut search, pager) = read_search::<ResourceSearch>(call, by)?;
    let paging = pager.read(search.page.take())?;
    let searched = Searched::find(api, call, by, &search.subject).await?;
    let Searched { subject, permit, now } = &searched;

    let kind = &search.resource.kind;
    let found = match (subject.principal(), parse_access(&search.action.name, (kind, "*"))) {
        (Some(principal), Ok((permission, Some(all)))) => {
            let checked = Checked::resources(principal, &permission, &all);
            let parts = Parts::new(
                search.subject.entity(),
                &search.action,
                search.resource.entity(),
                &search.context,
            );
            let inputs = parts.to_inputs(api, now, subject);
            let found = api
                .app
                .search_resources((permit, now), (principal, permission), kind.clone(), inputs, paging)
                .await?;
            checked.record(api, call, &by.0.signed.caller, !found.results.is_empty());
            found
        }
        (None, _) | (_, Ok((_, None)) | Err(_)) => nothing(),
    };

    let ids = found.results.iter().filter_map(Target::id);
    let results: Vec<Entity> =
        ids.map(|id| Entity { kind: kind.clone(), id: id.to_owned(), properties: None }).collect();
    let page = pager.write(results.len(), found.next.as_deref());
    let view = Entities { page, results, context: searched.describe_denial() };
    Ok(reply::at(permit.rows().revision(), StatusCode::OK, &view))
}

pub(super) async fn list_actions(api: &Api, call: &Call, by: &Searcher) -> Answer {
    let (mut search, pager) = read_search::<ActionSearch>(call, by)?;
    let paging = pager.read(search.page.take())?;
    let searched = Searched::find(api, call, by, &search.subject).await?;
    let Searched { subject, permit, now } = &searched;

    let kind = &search.resource.kind;
    let found = match (subject.principal(), search.resource.parse_target()) {
        (Some(principal), Ok(resource)) => {
            let checked = Checked::actions(principal, resource.as_ref());
            let no_action = Action::default();
            let parts =
                Parts::new(search.subject.entity(), &no_action, search.resource.entity(), &search.context);
            let inputs = parts.to_inputs(api, now, subject);
            let found = api
                .app
                .search_actions((permit, now), principal, (kind.clone(), resource), inputs, paging)
                .await?;
            checked.record(api, call, &by.0.signed.caller, !found.results.is_empty());
            found
        }
        (None, _) | (_, Err(_)) => nothing(),
    };

    let results: Vec<ActionName> =
        found.results.iter().map(|permission| name_action(kind, permission)).collect();
    let page = pager.write(results.len(), found.next.as_deref());
    let view = Actions { page, results, context: searched.describe_denial() };
    Ok(reply::at(permit.rows().revision(), StatusCode::OK, &view))
}

fn read_search<T: DeserializeOwned>(call: &Call, Searcher(by): &Searcher) -> Result<(T, Pager), Problem> {
    let members: Map<String, Value> = super::read_body(call)?;
    let search = json::from_members(&members)?;
    Ok((search, Pager::new(by.signed.caller.account(), call.route, members)))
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
