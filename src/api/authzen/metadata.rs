//! The metadata of the policy decision point.

use serde_json::json;
use warp::http::StatusCode;

use crate::call::Call;
use crate::http::json;
use crate::http::problem::Problem;
use crate::http::router::Surface;
use crate::limits::LimitClass;
use crate::routes::{Route, RouteConflict, Routes, route};
use crate::{Answer, Api};

pub(crate) fn routes() -> Vec<Route> {
    vec![route!(GET "/.well-known/authzen-configuration", open => show).class(LimitClass::Exempt)]
}

pub(crate) fn surface(api: &Api) -> Result<Surface, RouteConflict> {
    let surface = Routes::new(routes())?.surface(api, "/.well-known/authzen-configuration");
    Ok(surface.render(super::render).echoing_request_ids().shared(|_| true))
}

async fn show(api: &Api, _: &Call) -> Answer {
    let missing =
        || Problem::not_found("The cluster has no URL yet. An operator sets it with `conclave openid base`.");
    let base = api.app.openid_address().ok_or_else(missing)?;

    let endpoint = |path: &str| format!("{base}/access/v1/{path}");
    let metadata = json!({
        "policy_decision_point": base,
        "access_evaluation_endpoint": endpoint("evaluation"),
        "access_evaluations_endpoint": endpoint("evaluations"),
        "search_subject_endpoint": endpoint("search/subject"),
        "search_resource_endpoint": endpoint("search/resource"),
        "search_action_endpoint": endpoint("search/action"),
    });
    Ok(json::reply(StatusCode::OK, &metadata))
}
