//! The AuthZEN Authorization API 1.0: the decisions of `check`, and searches, in the form of the standard.
//!
//! Its operations are in the OpenAPI specification, so that the SDKs have them. They are not in [`super::Api::routes`], because
//! the standard has its own rules for errors and unknown members.

mod batch;
mod caller;
mod evaluation;
pub(super) mod metadata;
mod page;
pub(super) mod question;
mod search;
pub(super) mod subject;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde_json::json;
use warp::http::header::CONTENT_TYPE;
use warp::reply::Response;

use super::Api;
use super::call::Call;
use super::docs::{Section, routes_of};
use super::routes::{Route, RouteConflict, Routes, route};
use crate::handler::Shown;
use crate::http::json::{check_content_type, parse};
use crate::http::problem::{Asked, Problem};
use crate::http::router::Surface;
use caller::{Evaluator, Searcher};

pub fn routes() -> Vec<Route> {
    routes_of(&[operations()])
}

pub(super) fn operations() -> Section {
    let subject = json!({"type": "user", "id": "dev@example.com"});
    let action = json!({"name": "read"});
    let resource = json!({"type": "record", "id": "42"});
    let items = json!([{"action": action}, {"action": {"name": "write"}}]);

    let operations = vec![
        route!(POST "/access/v1/evaluation", Evaluator => evaluation::evaluate)
            .read("evaluate", "Decides whether a subject may perform an action on a resource")
            .about("A denial has the status 200, also for an unknown subject, an invalid token or an invalid name.")
            .takes::<question::Evaluation>(
                json!({"subject": subject, "action": action, "resource": resource}),
            )
            .returns::<Shown<evaluation::DecisionView>>(),
        route!(POST "/access/v1/evaluations", Evaluator => batch::evaluate)
            .read("evaluateMany", "Makes up to 200 decisions at once")
            .about("All decisions see one revision.")
            .takes::<batch::Batch>(json!({"subject": subject, "resource": resource, "evaluations": items}))
            .returns::<Shown<batch::Decisions>>(),
        route!(POST "/access/v1/search/subject", Searcher => search::list_subjects)
            .read("searchSubjects", "Lists the subjects that may perform an action on a resource")
            .about("The root user is listed too, unless a condition excludes it.")
            .takes::<search::SubjectSearch>(
                json!({"subject": {"type": "user"}, "action": action, "resource": resource}),
            )
            .returns::<Shown<search::Entities>>(),
        route!(POST "/access/v1/search/resource", Searcher => search::list_resources)
            .read("searchResources", "Lists the resources on which a subject may perform an action")
            .about("It finds resources that are registered, are a parent, or have a binding.")
            .takes::<search::ResourceSearch>(
                json!({"subject": subject, "action": action, "resource": {"type": "record"}}),
            )
            .returns::<Shown<search::Entities>>(),
        route!(POST "/access/v1/search/action", Searcher => search::list_actions)
            .read("searchActions", "Lists the actions that a subject may perform on a resource")
            .about("It finds the permissions `TYPE:ACTION` that some role names.")
            .takes::<search::ActionSearch>(json!({"subject": subject, "resource": resource}))
            .returns::<Shown<search::Actions>>(),
    ];
    let about = "The AuthZEN Authorization API 1.0. The bearer token names the account: it is an access token, or a service \
        account's API key as `ACCOUNT.KEY`. Unknown fields are ignored, and errors are plain text.";
    Section { tag: "AuthZEN", about, operations }
}

pub(super) fn surface(api: &Api) -> Result<Surface, RouteConflict> {
    let surface = Routes::new(routes())?.surface(api, "/access");
    Ok(surface.render(render).echoing_request_ids())
}

/// The standard's error body is only a message.
fn render(problem: &Problem, _: &Asked<'_>) -> Response {
    let mut response = problem.reply_with("text/plain; charset=utf-8", &());
    *response.body_mut() = Bytes::from(problem.detail().to_owned()).into();
    response
}

/// Unlike `/v1`, the standard requires the content type, and has no status 415.
fn read_body<T: DeserializeOwned>(call: &Call) -> Result<T, Problem> {
    if !call.headers().contains_key(CONTENT_TYPE) || check_content_type(call.headers()).is_err() {
        let rule = "The body must be JSON, with Content-Type: application/json.";
        return Err(Problem::bad_request("unsupported_media_type", rule));
    }
    parse(call.raw_body())
}
