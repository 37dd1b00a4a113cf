//! Allows longer bodies for the resources that take SAML metadata.

use std::sync::Arc;

use warp::http::HeaderMap;
use warp::http::header::AUTHORIZATION;

use super::Api;
use crate::app::{App, Failure};
use crate::domain::AccountId;
use crate::domain::slug;
use crate::http::json::MAX_BODY_BYTES;
use crate::http::router::BodyLimit;

/// Room for 256 KiB of metadata, however it is escaped.
pub(super) const WITH_METADATA_BYTES: usize = 1 << 20;

/// The longest body of a signed-in caller, for a path or the pattern of a route.
pub(super) fn of_path(path: &str) -> usize {
    let resource = path.split_once("/v1/accounts/").and_then(|(_, rest)| rest.split('/').nth(1));
    if matches!(resource, Some("clients" | "identity-providers")) {
        WITH_METADATA_BYTES
    } else {
        MAX_BODY_BYTES
    }
}

/// The limit of `/v1`. Bodies are read before authentication, and strangers must not make a node hold a megabyte for each connection.
pub(super) fn of_native(api: &Api) -> BodyLimit {
    let app = Arc::clone(&api.app);
    Box::new(move |path, headers| {
        let limit = of_path(path);
        if limit > MAX_BODY_BYTES && has_valid_token(&app, path, headers) { limit } else { MAX_BODY_BYTES }
    })
}

/// Decides by the rows of this node. The handler authenticates again.
fn has_valid_token(app: &App, path: &str, headers: &HeaderMap) -> bool {
    let token = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()?.rsplit(' ').next());
    let (Some(token), view) = (token, app.cluster.view()) else { return false };
    let as_application = || {
        let name = path.split('/').nth(3)?;
        let account = AccountId::parse(name).ok().or_else(|| slug::resolve(&view, name).ok()?)?;
        Some(app.application_caller(&view, account, token))
    };
    // The owner of a valid token must wait while an expiry is pending, and should learn that instead of a limit.
    matches!(app.authenticate(&view, token), Ok(_) | Err(Failure::ExpiryPending))
        || matches!(as_application(), Some(Ok(Some(_)) | Err(Failure::ExpiryPending)))
}
