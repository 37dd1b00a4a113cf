//! The hosted pages of forward auth. The rest of such a sign-in is that of any authorization request.

use serde::Deserialize;
use warp::http::StatusCode;

use super::authorize::{InvalidRequest, continue_authorization, invalid_request_page, open};
use super::visit::{MessagePage, Visit};
use crate::call::Call;
use crate::{Answer, Api};

#[derive(Deserialize)]
struct Sealed {
    r: Option<String>,
}

/// Where a reverse proxy sends a browser that has no session at the application.
pub(super) async fn start(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let Sealed { r } = call.query()?;
    match open(&mut visit, r.as_deref().unwrap_or_default())? {
        Ok((authorization, client)) if authorization.is_of_proxy() => {
            continue_authorization(&visit, authorization, &client)
        }
        Ok(_) => invalid_request_page(&visit, &InvalidRequest::NotOurs),
        Err(invalid) => invalid_request_page(&visit, &invalid),
    }
}

/// Ends the redirects of a browser that does not return the application's cookies.
pub(super) async fn no_cookies(api: &Api, call: &Call, account: &str) -> Answer {
    let visit = Visit::new(api, call, account).await?;
    let message = MessagePage { title: visit.texts.went_wrong, text: visit.texts.cookies_blocked, on: None };
    visit.message_page(StatusCode::BAD_REQUEST, message)
}
