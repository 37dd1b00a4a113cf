//! How the body of a request is read, as its route declares.

use bytes::Bytes;
use warp::http::HeaderMap;
use warp::http::header::AUTHORIZATION;

use crate::app::{App, Failure};
use crate::domain::AccountId;
use crate::domain::slug;
use crate::http::json::MAX_BODY_BYTES;

/// The longest body of a route.
#[derive(Clone, Copy, Debug)]
pub struct BodyLimit {
    pub bytes: usize,
    /// Whether a request with this path and these headers gets the limit, instead of the default. Bodies are read before
    /// authentication, and strangers must not make a node hold a megabyte for each connection.
    pub applies: fn(&App, &str, &HeaderMap) -> bool,
}

impl BodyLimit {
    pub const DEFAULT: Self = Self::for_anyone(MAX_BODY_BYTES);

    /// Room for 256 KiB of SAML metadata, however it is escaped.
    pub const WITH_METADATA: Self = Self { bytes: 1 << 20, applies: has_valid_token };

    pub(crate) const fn for_anyone(bytes: usize) -> Self {
        Self { bytes, applies: |_, _, _| true }
    }
}

/// How a route receives files.
#[derive(Clone, Copy, Debug)]
pub enum UploadMode {
    None,
    /// The handler reads the body in parts, with a limit of its own.
    Stream,
    /// The function rewrites a form with a small file as an ordinary form, before the handler runs.
    Form(fn(&mut HeaderMap, Bytes) -> Bytes),
}

/// Decides by the rows of this node. The handler authenticates again.
fn has_valid_token(app: &App, path: &str, headers: &HeaderMap) -> bool {
    let token = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()?.rsplit(' ').next());
    let (Some(token), view) = (token, app.cluster.view()) else { return false };
    let as_application = || {
        let name = path.split('/').nth(3)?;
        let account = AccountId::parse(name).ok().or_else(|| slug::resolve(&view, name).ok()?)?;
        Some(match path.split_once("/organizations/").and_then(|(_, below)| below.split('/').next()) {
            Some(organization) => app.application_caller_in(&view, (account, organization), token, None),
            None => app.application_caller(&view, account, token, None),
        })
    };
    // The owner of a valid token must wait while an expiry is pending, and should learn that instead of a limit.
    matches!(app.authenticate(&view, token), Ok(_) | Err(Failure::ExpiryPending))
        || matches!(as_application(), Some(Ok(Some(_)) | Err(Failure::ExpiryPending)))
}
