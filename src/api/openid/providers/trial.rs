//! The test sign-in of an organization's provider. It verifies the provider's response, but links no user and opens no session:
//! an administrator can try a colleague's account, and stays signed in as herself.

use serde::Deserialize;

use super::callback::Return;
use super::start::{Errand, begin};
use crate::Answer;
use crate::app::federation::Callback;
use crate::domain::Rejection;
use crate::domain::federation::provider::Provider;
use crate::domain::federation::{Denial, link};
use crate::domain::organization::authority;
use crate::http::problem::Problem;
use crate::http::query;
use crate::openid::pending::{OwnPage, PendingRequest};
use crate::openid::visit::Visit;
use crate::openid::{redirect, with_query};

#[derive(Deserialize)]
struct Parameters {
    page: OwnPage,
    to: Option<String>,
}

/// The test that an attempt with this query belongs to.
pub(super) fn find_in(text: &str) -> Option<PendingRequest> {
    let Parameters { page, to } = query::parse(Some(text)).ok()?;
    Some(PendingRequest::Own { page, user_code: None, to }).filter(is_trial)
}

pub(super) const fn is_trial(pending: &PendingRequest) -> bool {
    matches!(pending, PendingRequest::Own { page: OwnPage::ProviderTest, .. })
}

/// Whether the signed-in user administers the provider's organization.
pub(super) fn is_allowed(visit: &Visit<'_>, provider: &Provider) -> Result<bool, Problem> {
    let (Some(browser), Some(organization)) = (&visit.browser, provider.id.organization()) else {
        return Ok(false);
    };
    let caller =
        visit.api.app.browser_caller(&visit.view, visit.account, browser.session.id, visit.call.address())?;
    let caller = caller.look_up(&visit.view, visit.api.app.now(&visit.view))?;
    Ok(authority::may_administer(&visit.view, visit.account, &caller, organization).is_ok())
}

pub(super) async fn finish(visit: &Visit<'_>, back: &Return, pending: PendingRequest) -> Answer {
    let result = match back.verify(visit).await? {
        Callback::Verified(assertion) => match link::decide(&visit.view, visit.account, &assertion) {
            Err(Rejection::ProviderDenied(denial @ (Denial::NoEmail | Denial::DomainNotAllowed))) => {
                let request = visit.call.request_once();
                let cause = (&back.response, denial);
                visit.api.app.record_provider_denial(visit.account, &back.provider, cause, &request).await;
                "denied"
            }
            Err(Rejection::ProviderDenied(Denial::ProviderDisabled)) => "failed",
            // The other denials are about one user, and would tell what she has outside the organization.
            Ok(_) | Err(Rejection::ProviderDenied(_)) => "passed",
            Err(rejection) => return Err(rejection.into()),
        },
        Callback::TryAgain => return Box::pin(begin(visit, &back.provider, &pending, Errand::Retry)).await,
        Callback::Cancelled => "canceled",
        Callback::Repeated | Callback::NotRecent | Callback::Failed => "failed",
    };

    let mut response = redirect(&result_url(visit, pending, result)?)?;
    back.forget(visit, &mut response)?;
    Ok(response)
}

/// The page that has started the test, with its result.
pub(super) fn result_url(
    visit: &Visit<'_>,
    pending: PendingRequest,
    result: &str,
) -> Result<String, Problem> {
    Ok(with_query(&pending.address(visit)?, &[("test", result)]))
}
