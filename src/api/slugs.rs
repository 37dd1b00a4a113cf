//! Slugs and `main` in the place of an account ID, in the path of any route.
//!
//! `/v1` answers for the account. Pages and OpenID Connect redirect to its ID, because issuers and cookies have only that.

use warp::http::StatusCode;
use warp::reply::Response;

use super::Api;
use super::call::Call;
use super::openid::redirect;
use crate::domain::slug::{self, Slug};
use crate::http::problem::Problem;

/// Puts the account's ID into the call, and returns the redirect if the route needs one. An unknown name stays, so that the
/// handler treats it like an unknown ID.
pub(super) async fn resolve(api: &Api, call: &mut Call) -> Result<Option<Response>, Problem> {
    let (typed, is_api) = (call.parameter("account"), call.route.contains(" /v1/"));
    // People type the URLs of pages, in any case.
    let name = if is_api { typed.to_owned() } else { typed.to_ascii_lowercase() };
    let known = match Slug::parse(&name) {
        // A slug never moves, so an answer from this node's rows is final.
        Ok(slug) => slug::owner(&api.app.cluster.view(), &slug)?,
        Err(_) if name == slug::MAIN || name != typed => None,
        Err(_) => return Ok(None),
    };
    let account = match known {
        Some(account) => Some(account),
        None => api.read_and_judge(call, |view| Ok(slug::resolve(view, &name)?), Option::is_some).await?.1,
    };
    let Some(account) = account else { return Ok(None) };
    call.set_parameter("account", account.as_str());
    if is_api {
        return Ok(None);
    }
    let mut response = match call.query_text() {
        "" => redirect(&call.path())?,
        query => redirect(&format!("{}?{query}", call.path()))?,
    };
    // It keeps the method and the body, and is not cached: `main` can change.
    *response.status_mut() = StatusCode::TEMPORARY_REDIRECT;
    Ok(Some(response))
}

/// Whether the call may name an account by something else than its ID. Most calls end here, without an allocation.
pub(super) fn is_named(call: &Call) -> bool {
    call.parameter("account").starts_with(|c: char| c.is_ascii_alphabetic())
}
