//! The endpoints and pages of the root account, directly below its issuer, which has no path.
//!
//! Discovery names the URLs below `/oidc/{account}`. These aliases are for people and programs that append a path to the
//! issuer. Endpoints respond themselves, because many OAuth clients follow no redirect. Pages redirect, because their
//! cookies have the account's path.

use warp::http::StatusCode;
use warp::reply::Response;

use super::{is_shared, issuer_urls, redirect, root};
use crate::call::Call;
use crate::http::problem::Problem;
use crate::replica::{Consistency, MAX_STALENESS};
use crate::routes::ResolveAccount;
use crate::{Api, Route};

/// The paths that discovery or the manual names below an issuer. `/device` and `/.well-known` have routes of their own.
pub const PATHS: [&str; 15] = [
    "/authorize",
    "/token",
    "/userinfo",
    "/jwks.json",
    "/introspect",
    "/revoke",
    "/logout",
    "/device-authorization",
    "/par",
    "/register",
    "/apps",
    "/factors",
    "/password",
    "/registration",
    "/reset",
];

/// The aliases. Each keeps the name of its route, so that limits, idempotency keys and audit records treat both alike.
pub fn routes() -> Vec<Route> {
    let resolve_root: ResolveAccount = |api, call, path| Box::pin(resolve(api, call, path));
    let create_alias = |route: Route| {
        let pattern = route.pattern.strip_prefix("/oidc/{account}")?;
        PATHS.contains(&pattern).then_some(Route { pattern, resolve_account: Some(resolve_root), ..route })
    };
    super::routes().into_iter().filter_map(create_alias).collect()
}

/// Puts the root account into the call of an alias, and returns the redirect if its path is a page.
async fn resolve(api: &Api, call: &mut Call, path: &str) -> Result<Option<Response>, Problem> {
    let account = root(api, call).await?;
    call.set_parameter("account", account.as_str());
    if is_shared(path) {
        return Ok(None);
    }

    let (_, _, urls) = issuer_urls(api, call, account.as_str(), Consistency::Bounded(MAX_STALENESS)).await?;
    let mut response = match call.query_text() {
        "" => redirect(&format!("{}{path}", urls.endpoints))?,
        query => redirect(&format!("{}{path}?{query}", urls.endpoints))?,
    };
    // It keeps the method and the body, and is not cached: the root account can change.
    *response.status_mut() = StatusCode::TEMPORARY_REDIRECT;
    Ok(Some(response))
}
