//! The pages on which a user chooses, creates or joins an organization. Its providers are in [`super::providers`].

pub(super) mod choice;
pub(super) mod factor;
pub(super) mod invitation;
pub(super) mod sign_up;

use super::authorize::settle;
use super::visit::Visit;
use crate::app::openid::authorize::Browser;
use crate::app::openid::organization::Selection;
use crate::app::openid::request::{AuthorizationRequest, OAuthError};
use crate::domain::GroupId;
use crate::domain::openid::client::ClientId;
use crate::http::problem::Problem;
use warp::reply::Response;

/// The organization of a request whose sign-in is complete, or the response for a user who must first choose or create one.
pub(super) fn select(
    visit: &Visit<'_>,
    authorization: &AuthorizationRequest,
    client: &ClientId,
    browser: &Browser,
) -> Result<Result<Option<GroupId>, Response>, Problem> {
    let page = match authorization.organization.select(&visit.view, visit.account, client, browser)? {
        Selection::Decided(organization) => return Ok(Ok(organization)),
        Selection::Choose(_) => choice::PAGE,
        Selection::Create => sign_up::PAGE,
    };
    if authorization.is_silent {
        let how = "The user must choose or create an organization: send `organization`, or leave out `prompt=none`.";
        return visit.tell_unasked(&authorization.to, OAuthError("interaction_required", how)).map(Err);
    }

    let mut authorization = authorization.clone();
    settle(&mut authorization, browser);
    visit.go_to(page, &[("r", &visit.api.app.seal_authorization(visit.account, &authorization)?)]).map(Err)
}

/// The session that has met the request's demands on the sign-in, if it is still the browser's.
fn settled_browser<'v>(visit: &'v Visit<'_>, authorization: &AuthorizationRequest) -> Option<&'v Browser> {
    visit.browser.as_ref().filter(|browser| authorization.browser == Some(browser.session.id))
}
