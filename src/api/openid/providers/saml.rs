//! The browser's part of a sign-in through a SAML provider.
//!
//! # Why each request has a cookie
//! SAML has no `state`: `RelayState` may have only 80 bytes. So the browser keeps the attempt, in a cookie that is named after the
//! request. That also binds the response to the browser, and lets several tabs sign in at once.

use conclave_saml::Outgoing;
use warp::http::StatusCode;
use warp::reply::Response;

use super::callback::go_on;
use super::start::{Errand, begin};
use super::trial;
use super::{by_domain, cookies, shown_name};
use crate::Answer;
use crate::app::federation::saml::{SamlOutcome, SamlResponse, is_denied_at_provider};
use crate::app::federation::{Attempt, ProviderResponse};
use crate::domain::federation::failure::RejectedResponse;
use crate::domain::federation::{Provider, Saml, provider};
use crate::domain::{Lifetime, Timestamp, session};
use crate::http::problem::Problem;
use crate::openid::authorize::{InvalidRequest, invalid_request_page};
use crate::openid::pending::PendingRequest;
use crate::openid::saml::post;
use crate::openid::texts::fill;
use crate::openid::visit::{MessagePage, Visit};
use crate::openid::{redirect, with_query};

const COOKIE: &str = "provider-saml";
/// The oldest attempts are dropped beyond this. Proxies commonly reject a header of more than 8 KiB.
const MAX_COOKIES_BYTES: usize = 6_000;
/// A second unsolicited response within this time is the response to our request.
const LOOP_WITHIN: Lifetime = Lifetime::from_secs(60);
/// A rejection quotes its sender. Its URL expires, so that nobody can mail a link to a page of ours with their own text.
const REJECTION_SHOWN_FOR: Lifetime = Lifetime::from_secs(120);

/// Sends the browser to the provider with a request.
pub(super) async fn leave(visit: &Visit<'_>, provider: (&Provider, &Saml), attempt: &Attempt) -> Answer {
    let (app, place, request) = (&visit.api.app, (visit.account, &visit.urls), visit.call.request_once());
    let mut response = match app.saml_request(&visit.view, place, provider, attempt, &request).await? {
        Outgoing::Redirect(url) => {
            // Not a `Subject` in the request, which Entra ID rejects. The signature does not cover further parameters.
            let email = by_domain::find_typed_email(visit);
            let hint = email.as_deref().map(|email| ("login_hint", email));
            redirect(&with_query(&url, hint.as_slice()))?
        }
        Outgoing::Post(form) => post(visit, shown_name(visit, provider.0)?, &form)?,
    };

    let sealed = app.seal_saml_attempt(visit.account, attempt)?;
    let mut bytes = sealed.len();
    for (earlier, length) in attempts(visit) {
        bytes += length;
        if bytes > MAX_COOKIES_BYTES {
            cookies::delete(visit, &mut response, &cookie_of(&earlier))?;
        }
    }
    cookies::set_for(visit, &mut response, &cookie_of(attempt), &sealed, attempt.lifetime.seconds())?;
    Ok(response)
}

/// Handles the response that the ACS URL has verified and sealed.
pub(super) async fn finish(visit: Visit<'_>, sealed: &str) -> Answer {
    let opened = visit.api.app.open_saml_response(visit.account, sealed);
    let Some(SamlResponse { provider, outcome }) = opened else {
        return invalid_request_page(&visit, &InvalidRequest::NotOurs);
    };
    let Some(provider) = provider::find_by_uid(&visit.view, visit.account, provider.uid)? else {
        return invalid_request_page(&visit, &InvalidRequest::NotOurs);
    };
    let now = visit.api.app.now(&visit.view);
    let own = open_attempts(&visit, &provider, now)?;
    match outcome {
        SamlOutcome::Rejected { at, .. } if at.plus(REJECTION_SHOWN_FOR) < now => {
            visit.error_page(None, visit.texts.page_expired, visit.texts.open_again)
        }
        SamlOutcome::Rejected { cause, .. } => rejection_page(&visit, &provider, own.first(), &cause),
        SamlOutcome::Unsolicited { is_restarted } => {
            let restarted = own.iter().find(|one| one.follows_unsolicited && one.is_within(LOOP_WITHIN, now));
            if !is_restarted && restarted.is_none() && provider.is_enabled {
                return match provider.id.organization() {
                    Some(organization) => super::of_organization::offer_providers(&visit, organization),
                    None => begin(&visit, &provider, &PendingRequest::ME, Errand::Restart).await,
                };
            }
            let rejected = RejectedResponse::new("The response does not name the request that it answers.");
            reject(
                &visit,
                &provider,
                restarted,
                &rejected.with("the ID of our request in InResponseTo", "no InResponseTo"),
            )
            .await
        }
        SamlOutcome::Verified { session, request_id, verified } => {
            if session::find(&visit.view, visit.account, session)?.is_some() {
                return reject_as_used(&visit, &provider, None).await;
            }
            let Some(attempt) = own.iter().find(|one| one.session == session).cloned() else {
                let rule =
                    "The response answers a request that this browser has not sent in the last 30 minutes.";
                let expected = own
                    .first()
                    .map_or_else(|| "a request in the browser's cookies".to_owned(), Attempt::request_id);
                return reject(
                    &visit,
                    &provider,
                    own.first(),
                    &RejectedResponse::new(rule).with(&expected, &request_id),
                )
                .await;
            };
            Box::pin(go_on(visit, Some(provider), attempt, ProviderResponse::Saml(verified))).await
        }
    }
}

/// Deletes the cookie of an attempt, if it has one.
pub(super) fn forget(visit: &Visit<'_>, response: &mut Response, attempt: &Attempt) -> Result<(), Problem> {
    cookies::delete(visit, response, &cookie_of(attempt))
}

pub(super) async fn reject_as_used(
    visit: &Visit<'_>,
    provider: &Provider,
    attempt: Option<&Attempt>,
) -> Answer {
    reject(visit, provider, attempt, &RejectedResponse::new("The response has already been used.")).await
}

async fn reject(
    visit: &Visit<'_>,
    provider: &Provider,
    attempt: Option<&Attempt>,
    rejected: &RejectedResponse,
) -> Answer {
    visit
        .api
        .app
        .record_rejected_response(visit.account, provider, rejected, &visit.call.request_once())
        .await;
    rejection_page(visit, provider, attempt, rejected)
}

/// The cause is for the administrator whom the user will ask, so it is not translated. The button continues `attempt`.
fn rejection_page(
    visit: &Visit<'_>,
    provider: &Provider,
    attempt: Option<&Attempt>,
    rejected: &RejectedResponse,
) -> Answer {
    let named = [("app", shown_name(visit, provider)?)];
    let (title, hint) = if is_denied_at_provider(rejected) {
        (visit.texts.sign_in, visit.texts.provider_canceled)
    } else {
        (visit.texts.provider_failed, visit.texts.provider_failed_hint)
    };
    let title = fill(title, &named);
    let text = format!("{} {rejected}", fill(hint, &named));

    let query = attempt.and_then(|attempt| cookies::request_of(visit, attempt));
    let next = match query {
        Some(query) => match trial::find_in(&query) {
            Some(pending) => Some((trial::result_url(visit, pending, "failed")?, visit.texts.proceed)),
            None => Some((format!("{}?{query}", visit.at("sign-in", &[])), visit.texts.sign_in)),
        },
        None => None,
    };
    let on = next.as_ref().map(|(url, label)| (url.as_str(), *label));
    let mut response =
        visit.message_page(StatusCode::BAD_REQUEST, MessagePage { title: &title, text: &text, on })?;
    // Otherwise the next click on the provider's tile would count as a loop.
    if let Some(attempt) = attempt.filter(|attempt| attempt.follows_unsolicited) {
        forget(visit, &mut response, attempt)?;
    }
    Ok(response)
}

fn cookie_of(attempt: &Attempt) -> String {
    format!("{COOKIE}{}", attempt.request_id())
}

/// The attempts that still wait for this provider, the newest first. One that went through MFA keeps its cookie when it is done.
fn open_attempts(visit: &Visit<'_>, provider: &Provider, now: Timestamp) -> Result<Vec<Attempt>, Problem> {
    let mut open = Vec::new();
    for (attempt, _) in attempts(visit) {
        if attempt.provider.uid == provider.uid
            && attempt.is_within(attempt.lifetime, now)
            && session::find(&visit.view, visit.account, attempt.session)?.is_none()
        {
            open.push(attempt);
        }
    }
    Ok(open)
}

/// The attempts in the browser's cookies, the newest first, each with the size of its cookie.
fn attempts(visit: &Visit<'_>) -> Vec<(Attempt, usize)> {
    let open = |(name, value): (&str, &str)| {
        Some((visit.api.app.open_saml_attempt(visit.account, value)?, name.len() + value.len()))
    };
    let mut all: Vec<_> = cookies::beginning_with(visit, COOKIE).into_iter().filter_map(open).collect();
    all.sort_by_key(|(attempt, _)| std::cmp::Reverse(attempt.started_at));
    all
}
