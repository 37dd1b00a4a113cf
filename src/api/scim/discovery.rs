//! Serves the documents that describe the server.

use conclave_scim::{discovery, list_response};
use serde_json::Value;
use warp::http::StatusCode;

use super::reply;
use crate::app::scim::ScimClient;
use crate::call::Call;
use crate::http::problem::Problem;
use crate::http::query;
use crate::{Answer, Api};

/// Makes the documents of one endpoint from the base URL.
type Documents = fn(&str) -> Vec<Value>;

pub(super) async fn configuration(_: &Api, _: &Call, client: &ScimClient) -> Answer {
    Ok(reply(StatusCode::OK, &discovery::service_provider_config(&client.base, client.sets_passwords())))
}

pub(super) async fn list(_: &Api, call: &Call, client: &ScimClient, documents: Documents) -> Answer {
    // Otherwise a client would take all documents for matches (RFC 7644, section 4).
    if query::all_pairs(call.query_text()).iter().any(|(name, _)| name.eq_ignore_ascii_case("filter")) {
        return Err(Problem::forbidden("no_filter", "This endpoint does not support filters."));
    }
    let documents = documents(&client.base);
    Ok(reply(StatusCode::OK, &list_response(documents.len(), 1, documents)))
}

pub(super) async fn get(_: &Api, call: &Call, client: &ScimClient, documents: Documents) -> Answer {
    let is_named =
        |document: &Value| document.get("id").and_then(Value::as_str) == Some(call.parameter("id"));
    let found = documents(&client.base).into_iter().find(is_named);
    Ok(reply(
        StatusCode::OK,
        &found.ok_or_else(|| Problem::not_found("There is no such schema or resource type."))?,
    ))
}
