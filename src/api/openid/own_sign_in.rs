//! The browser's way to an application's own sign-in page, and back.
//!
//! # Why each request has a cookie
//! Several tabs can sign in at once, and a handle or a `continue_url` that reaches another browser opens no session there.

use serde::Deserialize;
use warp::http::StatusCode;
use warp::reply::Response;

use super::language::preferred;
use super::pending::{PendingRequest, pending_request};
use super::providers::cookies;
use super::sign_in::{browser_terms, complete_sign_in, in_time};
use super::visit::{Visit, is_secure, set_cookie};
use super::way_back::Application;
use super::{redirect, with_query};
use crate::app::openid::own_page::SignInRequest;
use crate::app::openid::request::AuthorizationRequest;
use crate::app::{App, Failure};
use crate::call::Call;
use crate::domain::federation::ProviderId;
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::own_page;
use crate::domain::{AccountId, Rejection};
use crate::http::problem::Problem;
use crate::http::query::{self, encode};
use crate::{Answer, Api};

#[derive(Deserialize)]
struct Parameters {
    /// The handle, in `hosted_url`.
    request: Option<String>,
    /// With it: the hosted page or the provider at which the sign-in continues.
    page: Option<String>,
    provider: Option<String>,
    /// The sealed value in `continue_url`.
    code: Option<String>,
}

/// The hosted page that takes the browser back.
pub(crate) const PAGE: &str = "sign-in-request";
/// The oldest requests are dropped beyond this, of any account, because proxies reject headers of 8 KiB.
const MAX_COOKIES_BYTES: usize = 6_000;
/// Two tabs always fit.
const MAX_REQUEST_BYTES: usize = MAX_COOKIES_BYTES / 2 - 100;

/// Sends the browser to the client's own page. `None` if the hosted page must take the request. `sealed` is `authorization`.
pub(super) fn leave(
    visit: &Visit<'_>,
    (authorization, sealed): (&AuthorizationRequest, &str),
    client: &ClientId,
    is_sign_up: bool,
) -> Result<Option<Response>, Problem> {
    let Some(url) = own_page::url_of(&visit.view, visit.account, client)? else { return Ok(None) };
    // Passkeys work only at the cluster's URL.
    if authorization.acr == Some(Assurance::Passkey) || sealed.len() > MAX_REQUEST_BYTES {
        return Ok(None);
    }

    let locales = authorization.locales.as_deref();
    let language = preferred(
        visit.call,
        is_secure(&visit.urls),
        &visit.view,
        visit.account,
        locales,
        visit.language.as_ref(),
    )
    .tag;
    let request = SignInRequest::new((authorization, sealed), client, language, is_sign_up)?;
    let handle = visit.api.app.seal_sign_in_request(visit.account, &request)?;

    let mut response = redirect(&with_query(url.as_str(), &[("request", &handle)]))?;
    drop_oldest(visit, &mut response, sealed.len())?;
    cookies::set_for(visit, &mut response, &cookie_of(&request), sealed, SignInRequest::LIFETIME.seconds())?;
    Ok(Some(response))
}

/// Handles `continue_url`, `hosted_url` and the other links of an own page.
pub(super) async fn come_back(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let Parameters { request, page, provider, code } = call.query()?;
    if let Some(code) = code {
        return Box::pin(sign_in(visit, &code)).await;
    }

    let request = api.app.open_sign_in_request(visit.account, request.as_deref().unwrap_or_default())?;
    let Some(pending) = find_pending(&mut visit, request.as_ref())? else { return expired_page(&visit) };
    let page = match (provider.as_deref().map(ProviderId::parse), page.as_deref()) {
        (Some(Ok(provider)), _) => format!("providers/{provider}/start"),
        (_, Some(page @ ("reset" | "registration"))) => page.to_owned(),
        _ => "sign-in".to_owned(),
    };
    redirect(&pending.through(&visit, &page))
}

/// Whether scripts of this origin may call this path of `/v1`, as those of an own page do.
pub fn allows_origin(app: &App, path: &str, origin: &str) -> bool {
    let Some((account, rest)) = path.strip_prefix("/v1/accounts/").and_then(|rest| rest.split_once('/'))
    else {
        return false;
    };
    let is_for_pages = matches!(rest.split('/').next(), Some("sign-in" | "sign-in-requests" | "register"));

    is_for_pages
        && AccountId::parse(account)
            .is_ok_and(|id| own_page::has_origin(&app.cluster.view(), id, origin) == Ok(true))
}

async fn sign_in(mut visit: Visit<'_>, code: &str) -> Answer {
    let app = &visit.api.app;
    let Some(continuation) = app.open_continuation(visit.account, code)? else { return expired_page(&visit) };
    let Some(pending) = find_pending(&mut visit, Some(&continuation.request))? else {
        return expired_page(&visit);
    };

    let terms = browser_terms(&visit, &pending, continuation.keeps_signed_in);
    let request = visit.call.request_once();
    let opening = app.sign_in_by_own_page((&visit.view, visit.account), &continuation, &terms, &request);
    let tokens = match in_time(&visit, opening).await {
        Err(Failure::Rejected(Rejection::LinkExpired)) => return expired_page(&visit),
        opened => opened?,
    };

    complete_sign_in(visit, tokens, continuation.keeps_signed_in, |visit| {
        let mut response = pending.resume(visit)?;
        cookies::delete(visit, &mut response, &cookie_of(&continuation.request))?;
        Ok(response)
    })
    .await
}

/// The request in this browser's cookie. Sets the application and the language of the visit, also without one.
fn find_pending(
    visit: &mut Visit<'_>,
    request: Option<&SignInRequest>,
) -> Result<Option<PendingRequest>, Problem> {
    let Some(request) = request else { return Ok(None) };
    visit.application = Application::find(visit, Some(request.client.as_str()), None)?;
    visit.speak(Some(&request.language));

    let Some(sealed) = cookies::get(visit, &cookie_of(request)).filter(|sealed| request.has_cookie(sealed))
    else {
        return Ok(None);
    };
    Ok(pending_request(visit, query::parse(Some(&encode(&[("r", sealed)])))?)?.ok())
}

/// Its button leads back to the application.
fn expired_page(visit: &Visit<'_>) -> Answer {
    let mut response = visit.error_page(None, visit.texts.page_expired, visit.texts.open_again)?;
    *response.status_mut() = StatusCode::GONE;
    Ok(response)
}

/// Browsers list their cookies from the oldest to the newest.
fn drop_oldest(visit: &Visit<'_>, response: &mut Response, mut bytes: usize) -> Result<(), Problem> {
    for (name, value) in cookies::beginning_with(visit, PAGE).into_iter().rev() {
        bytes += name.len() + value.len();
        let without_prefix = name.find(PAGE).and_then(|start| name.get(start..));
        if let Some(name) = without_prefix.filter(|_| bytes > MAX_COOKIES_BYTES) {
            set_cookie(response, &visit.urls, name, "", Some(0))?;
        }
    }
    Ok(())
}

fn cookie_of(request: &SignInRequest) -> String {
    format!("{PAGE}-{}", request.id)
}
