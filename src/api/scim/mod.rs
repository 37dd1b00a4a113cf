//! The SCIM 2.0 API (RFC 7644), by which directories such as Entra ID and Okta provision users and groups.
//!
//! The standard defines these routes, so the OpenAPI specification does not list them. `conclave_scim` has the protocol, and
//! [`crate::app::scim`] the use cases.

mod discovery;
mod errors;
mod resources;

use conclave_scim::ResourceType::{Group, User};
use conclave_scim::{MAX_BODY_BYTES, MEDIA_TYPE, ResourceType};
use serde_json::Value;
use warp::http::header::{AUTHORIZATION, CONTENT_TYPE, HeaderValue};
use warp::http::{HeaderMap, StatusCode};
use warp::reply::Response;

use super::access::{Access, Need};
use super::body::BodyLimit;
use super::call::Call;
use super::limits::LimitClass;
use super::routes::{Route, RouteConflict, Routes, in_class, route};
use super::{Answer, Api};
use crate::app::App;
use crate::app::read_budget::BudgetClass;
use crate::app::scim::ScimClient;
use crate::http::json;
use crate::http::problem::Problem;
use crate::http::router::Surface;

/// Declares a route for directories. The handler gets the client, and then the further arguments.
macro_rules! scim {
    ($method:ident $pattern:literal => $handler:path $(, $argument:expr)*) => {
        route!(@route $method $pattern, Access::Bearer(Need::Nothing), |api, call| {
            Box::pin(async move {
                let mut client = authenticate(api, call).await?;
                let answer = match call.check() {
                    Ok(()) => $handler(api, call, &mut client $(, $argument)*).await,
                    Err(problem) => Err(problem),
                };
                api.app.note_scim_request(&client, errors::for_console(call, &answer));
                answer
            })
        })
        .body_limit(BodyLimit { bytes: MAX_BODY_BYTES, applies: has_known_token })
    };
}

/// No general limit applies: it counts by source too, and the tenants of a directory service share their sources.
pub fn routes() -> Vec<Route> {
    let routes = vec![
        scim!(GET "/scim/v2/ServiceProviderConfig" => discovery::configuration),
        scim!(GET "/scim/v2/ResourceTypes" => discovery::list, conclave_scim::discovery::resource_types),
        scim!(GET "/scim/v2/ResourceTypes/{id}" => discovery::get, conclave_scim::discovery::resource_types),
        scim!(GET "/scim/v2/Schemas" => discovery::list, conclave_scim::discovery::schemas),
        scim!(GET "/scim/v2/Schemas/{id}" => discovery::get, conclave_scim::discovery::schemas),
        scim!(POST "/scim/v2/.search" => resources::search, &ResourceType::ALL).budget(BudgetClass::Read),
        scim!(GET "/scim/v2/Users" => resources::list, User),
        scim!(POST "/scim/v2/Users" => resources::create, User),
        scim!(POST "/scim/v2/Users/.search" => resources::search, &[User]).budget(BudgetClass::Read),
        scim!(GET "/scim/v2/Users/{id}" => resources::get, User),
        scim!(PUT "/scim/v2/Users/{id}" => resources::replace, User),
        scim!(PATCH "/scim/v2/Users/{id}" => resources::patch, User),
        scim!(DELETE "/scim/v2/Users/{id}" => resources::delete, User),
        scim!(GET "/scim/v2/Groups" => resources::list, Group),
        scim!(POST "/scim/v2/Groups" => resources::create, Group),
        scim!(POST "/scim/v2/Groups/.search" => resources::search, &[Group]).budget(BudgetClass::Read),
        scim!(GET "/scim/v2/Groups/{id}" => resources::get, Group),
        scim!(PUT "/scim/v2/Groups/{id}" => resources::replace, Group),
        scim!(PATCH "/scim/v2/Groups/{id}" => resources::patch, Group),
        scim!(DELETE "/scim/v2/Groups/{id}" => resources::delete, Group),
        scim!(POST "/scim/v2/Bulk" => not_implemented),
        scim!(GET "/scim/v2/Me" => not_implemented),
        scim!(POST "/scim/v2/Me" => not_implemented),
        scim!(PUT "/scim/v2/Me" => not_implemented),
        scim!(PATCH "/scim/v2/Me" => not_implemented),
        scim!(DELETE "/scim/v2/Me" => not_implemented),
    ];
    in_class(LimitClass::Exempt, routes)
}

pub(super) fn surface(api: &Api) -> Result<Surface, RouteConflict> {
    let surface = Routes::new(routes())?.surface(api, "/scim/v2");
    Ok(surface.render(errors::render).shared(|_| false))
}

fn has_known_token(app: &App, _path: &str, headers: &HeaderMap) -> bool {
    let token = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()?.rsplit(' ').next());
    token.is_some_and(|token| app.knows_scim_token(token))
}

async fn authenticate(api: &Api, call: &Call) -> Result<ScimClient, Problem> {
    let token = call.bearer_if_any()?.ok_or_else(|| errors::bad_key("no_token"))?;
    let client = api.app.scim_client(token, &call.request_once()).await.map_err(errors::of_failure)?;
    call.comes_from(client.account, client.actor.clone());
    Ok(client)
}

async fn not_implemented(_: &Api, _: &Call, _: &ScimClient) -> Answer {
    let detail = "/Bulk and /Me are not supported. Use /Users and /Groups.";
    Err(Problem::new(StatusCode::NOT_IMPLEMENTED, "not_implemented", detail))
}

fn reply(status: StatusCode, body: &Value) -> Response {
    let mut response = json::reply(status, body);
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(MEDIA_TYPE));
    response
}
