//! Links an identity that only shares an email address with a user, once that user has signed in in the same browser.
//!
//! The identity waits in a cookie, so it also survives a password reset. Every sign-in form of the browser announces it.
//!
//! # Why the cookie is not enough
//! Another site can send the browser through a provider unnoticed, with the attacker's account there and the user's email
//! address. The user may then sign in on a form that was already open, or through `idp_hint` without any form. So the form that
//! announces the link passes its ID on through all steps, and only such a sign-in confirms it.

use serde::Deserialize;
use warp::http::StatusCode;
use warp::reply::Response;

use super::cookies::{self, LINK};
use super::notice::Notice;
use crate::Answer;
use crate::app::Failure;
use crate::app::federation::{Attempt, PendingLink};
use crate::domain::federation::{Assertion, Denial, provider};
use crate::domain::{Label, Rejection, factor, readable};
use crate::http::problem::Problem;
use crate::http::query;
use crate::openid::pending::PendingRequest;
use crate::openid::texts::fill;
use crate::openid::visit::{MessagePage, Visit};
use crate::openid::{redirect, with_query};

/// An announced link that the sign-in has not made.
pub(in crate::openid) struct FailedLink {
    provider: Label,
    hint: &'static str,
}

#[derive(Default, Deserialize)]
struct Parameters {
    link: Option<String>,
}

const ANNOUNCED: &str = "announced_link";

/// Redirects to the sign-in form. The response is the same whether a user has the address or not.
pub(super) fn begin(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    attempt: &Attempt,
    assertion: Assertion,
) -> Answer {
    let mut response = redirect(&pending.through(visit, "sign-in"))?;
    cookies::set(
        visit,
        &mut response,
        LINK,
        &visit.api.app.seal_pending_link(visit.account, attempt, assertion)?,
    )?;
    Ok(response)
}

/// The notice for the sign-in form, and the email address to sign in with.
pub(in crate::openid) fn notice(
    visit: &Visit<'_>,
    pending: &PendingRequest,
) -> Result<Option<(Notice, String)>, Problem> {
    let Some(PendingLink { assertion, .. }) = waiting(visit).filter(|_| !is_cancelled(visit)) else {
        return Ok(None);
    };
    let provider = provider::find_by_uid(&visit.view, visit.account, assertion.provider.uid)?;
    let (Some(provider), Some(email)) = (provider, assertion.email) else { return Ok(None) };
    let text = fill(
        visit.texts.sign_in_to_connect,
        &[("app", provider.name.as_str()), ("email", email.address.as_str())],
    );
    let cancel = Some(with_query(&pending.through(visit, "sign-in"), &[("link", "cancel")]));
    Ok(Some((Notice { title: None, text, cancel }, readable(email.address.as_str()))))
}

/// The field for a form that shows the [`notice`].
pub(in crate::openid) fn announce(visit: &Visit<'_>) -> Option<(&'static str, String)> {
    waiting(visit).map(|link| (ANNOUNCED, link.attempt.to_string()))
}

/// The same field for the later steps of a sign-in that began on such a form.
pub(in crate::openid) fn announced(visit: &Visit<'_>) -> Option<(&'static str, String)> {
    visit.announced_link.clone().map(|id| (ANNOUNCED, id))
}

/// Forgets the identity if the user has followed the link "Cancel".
pub(in crate::openid) fn cancel_if_asked(visit: &Visit<'_>, response: &mut Response) -> Result<(), Problem> {
    if is_cancelled(visit) { cookies::delete(visit, response, LINK) } else { Ok(()) }
}

/// Whether this sign-in confirms a link. Like connecting a provider, that requires the user's factor.
pub(in crate::openid) fn is_confirming(visit: &Visit<'_>) -> bool {
    waiting_and_announced(visit).is_some()
}

/// Links the identity after a sign-in. If it was not announced or is not this user's, the user is signed in without it. Returns
/// what the user must be told, who expects a link.
pub(in crate::openid) async fn confirm(visit: &Visit<'_>) -> Result<Option<FailedLink>, Problem> {
    let (Some(link), Some(browser)) = (waiting_and_announced(visit), &visit.browser) else { return Ok(None) };
    let app = &visit.api.app;
    let caller = app.browser_caller(&visit.view, visit.account, browser.session.id, visit.call.address())?;
    let provider = provider::find_by_uid(&visit.view, visit.account, link.assertion.provider.uid)?;

    let Err(failure) = app.confirm_link(&caller, link, &visit.call.request_once()).await else {
        return Ok(None);
    };
    tracing::debug!(account = %visit.account, %failure, "a sign-in did not link the waiting identity");

    let lacks_proof = matches!(
        failure,
        Failure::Rejected(
            Rejection::ProofTooOld
                | Rejection::AddressUnproven
                | Rejection::AddressChanged { .. }
                | Rejection::DeniedByPolicy(_)
        )
    ) || matches!(&failure, Failure::Rejected(rejection) if factor::needs_assigned_address(rejection));
    let is_not_allowed = failure == Failure::Rejected(Denial::DomainNotAllowed.into());
    let hint = if lacks_proof { visit.texts.not_connected_hint } else { visit.texts.provider_refused };
    let provider = provider.filter(|_| lacks_proof || is_not_allowed);
    Ok(provider.map(|provider| FailedLink { provider: provider.name, hint }))
}

impl FailedLink {
    /// The page that precedes the pending request.
    pub(in crate::openid) fn explain(&self, visit: &Visit<'_>, pending: PendingRequest) -> Answer {
        let title = fill(visit.texts.not_connected, &[("app", self.provider.as_str())]);
        let next = pending.address(visit)?;
        let page = MessagePage { title: &title, text: self.hint, on: Some((&next, visit.texts.proceed)) };
        visit.message_page(StatusCode::OK, page)
    }
}

fn waiting_and_announced(visit: &Visit<'_>) -> Option<PendingLink> {
    waiting(visit).filter(|link| visit.announced_link == Some(link.attempt.to_string()))
}

fn waiting(visit: &Visit<'_>) -> Option<PendingLink> {
    let app = &visit.api.app;
    app.open_pending_link(visit.account, cookies::get(visit, LINK)?, app.now(&visit.view))
}

fn is_cancelled(visit: &Visit<'_>) -> bool {
    let Parameters { link } = query::parse(Some(visit.call.query_text())).unwrap_or_default();
    link.as_deref() == Some("cancel")
}
