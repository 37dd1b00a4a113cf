//! Receives a browser from a provider, and signs its user in.

use serde::Deserialize;
use warp::reply::Response;

use super::cookies::{self, BROWSER};
use super::notice::Setback;
use super::start::{Errand, begin, is_step_up};
use super::trial;
use super::{identities, pending_link, saml};
use crate::app::Failure;
use crate::app::federation::{Attempt, AuthorizationResponse, Callback, ProviderResponse, find_entra_code};
use crate::app::openid::assurance::Assurance;
use crate::call::Call;
use crate::domain::Rejection;
use crate::domain::federation::{Assertion, Denial, Provider, Wanted};
use crate::http::problem::Problem;
use crate::http::query;
use crate::openid::authorize::{InvalidRequest, invalid_request_page};
use crate::openid::factor::{PendingSignIn, ask_factor};
use crate::openid::pending::{OwnPage, PendingRequest, Purpose, pending_request};
use crate::openid::remembered::or_on_device;
use crate::openid::sign_in::{SignInInput, browser_terms, complete_sign_in, in_time, refusal, sign_in_page};
use crate::openid::visit::Visit;
use crate::openid::{issuer_urls, redirect, with_query};
use crate::replica::Consistency;
use crate::{Answer, Api};

#[derive(Default, Deserialize)]
struct Parameters {
    state: Option<String>,
    error_description: Option<String>,
}

#[derive(Deserialize)]
struct Sealed {
    response: Option<String>,
    /// From the ACS URL.
    saml: Option<String>,
}

/// A browser that has come back from a provider.
pub(super) struct Return {
    pub(super) provider: Provider,
    pub(super) attempt: Attempt,
    pub(super) response: ProviderResponse,
}

/// The redirect URI, for `GET` and `POST`.
pub(in crate::openid) async fn receive(api: &Api, call: &Call, account: &str, id: &str) -> Answer {
    let (_, account, urls) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let text = if call.route.starts_with("POST ") { call.form_text()? } else { call.query_text() };
    let Parameters { state, error_description } = query::parse(Some(text))?;
    let entra_code = error_description.as_deref().and_then(find_entra_code);
    let response = AuthorizationResponse { entra_code, ..query::parse(Some(text))? };

    let sealed =
        api.app.seal_provider_response(account, id, state.as_deref().unwrap_or_default(), &response)?;
    let parameter = sealed.as_deref().map(|sealed| ("response", sealed));
    redirect(&with_query(&format!("{}/provider", urls.endpoints), parameter.as_slice()))
}

/// Handles the response that [`receive`] or the ACS URL has sealed.
pub(in crate::openid) async fn finish(api: &Api, call: &Call, account: &str) -> Answer {
    let visit = Visit::new(api, call, account).await?;
    let Sealed { response, saml } = call.query()?;
    if let Some(sealed) = saml {
        return Box::pin(saml::finish(visit, &sealed)).await;
    }
    let opened = api.app.open_provider_response(visit.account, response.as_deref().unwrap_or_default())?;
    let Some((attempt, response)) = opened else {
        return invalid_request_page(&visit, &InvalidRequest::NotOurs);
    };
    let is_valid = attempt.is_valid(cookies::get(&visit, BROWSER), api.app.now(&visit.view));
    let provider = api.app.provider_of(&visit.view, visit.account, &attempt)?.filter(|_| is_valid);
    Box::pin(go_on(visit, provider, attempt, ProviderResponse::OAuth(response))).await
}

/// Continues the request of an attempt. `provider` is `None` if the attempt has failed.
pub(super) async fn go_on(
    mut visit: Visit<'_>,
    provider: Option<Provider>,
    attempt: Attempt,
    response: ProviderResponse,
) -> Answer {
    let Some(query) = cookies::request_of(&visit, &attempt) else {
        return visit.error_page(None, visit.texts.page_expired, visit.texts.open_again);
    };
    let purpose: Purpose = query::parse(Some(&query))?;
    let pending = match pending_request(&mut visit, purpose)? {
        Ok(pending) => pending,
        Err(invalid) => return invalid_request_page(&visit, &invalid),
    };
    let Some(provider) = provider else {
        if trial::is_trial(&pending) {
            return redirect(&trial::result_url(&visit, pending, "failed")?);
        }
        return Setback::Failed.on_form(&visit, &pending, attempt.provider.id.as_str());
    };
    let back = Return { provider, attempt, response };
    if trial::is_trial(&pending) {
        return Box::pin(trial::finish(&visit, &back, pending)).await;
    }
    if back.attempt.connecting.is_some() {
        let mut response = Box::pin(identities::finish_connecting(&visit, &back)).await?;
        back.forget(&visit, &mut response)?;
        return Ok(response);
    }
    match back.verify(&visit).await {
        Ok(Callback::Verified(assertion)) => Box::pin(back.sign_in(visit, pending, *assertion)).await,
        Ok(Callback::Repeated) => Box::pin(back.repeat(visit, pending)).await,
        Ok(Callback::TryAgain) => Box::pin(begin(&visit, &back.provider, &pending, Errand::Retry)).await,
        Ok(Callback::Cancelled) => back.deny(&visit, &pending, Setback::Canceled),
        Ok(Callback::NotRecent) => back.explain(&visit, &pending, Setback::NotRecent),
        Ok(Callback::Failed) => back.explain(&visit, &pending, Setback::Failed),
        Err(failure) => back.refuse(&visit, &pending, &failure),
    }
}

impl Return {
    pub(super) async fn verify(&self, visit: &Visit<'_>) -> Result<Callback, Failure> {
        let (place, request) = ((visit.account, &visit.urls), visit.call.request_once());
        visit.api.app.verify_callback(place, &self.provider, &self.attempt, &self.response, &request).await
    }

    async fn sign_in(&self, visit: Visit<'_>, pending: PendingRequest, assertion: Assertion) -> Answer {
        let (app, account, request) = (&visit.api.app, visit.account, visit.request_once()?);
        let (terms, proof) =
            (browser_terms(&visit, &pending, false), (&assertion, wanted(&pending, &assertion)));
        let opening =
            app.sign_in_with_provider(account, (&self.attempt, &self.response), proof, &terms, &request);
        let opened = in_time(&visit, opening).await;
        match or_on_device(&visit, &pending, opened).await {
            Ok(tokens) => complete_sign_in(visit, tokens, false, |visit| self.resume(visit, pending)).await,
            Err(Failure::FactorNeeded(challenge)) => {
                let sign_in = PendingSignIn {
                    flow: &challenge.flow,
                    login: "",
                    keep_signed_in: false,
                    is_change: false,
                };
                let mut response = ask_factor(&visit, &pending, sign_in, &challenge).await?;
                // The cookie of a SAML request stays, so that this page can be reloaded.
                cookies::forget_request(&visit, &mut response, &self.attempt)?;
                Ok(response)
            }
            Err(Failure::Rejected(Rejection::ProviderDenied(Denial::ConfirmationNeeded))) => {
                let mut response = pending_link::begin(&visit, &pending, &self.attempt, assertion)?;
                cookies::ask_for_account(&visit, &mut response)?;
                self.forget(&visit, &mut response)?;
                Ok(response)
            }
            Err(Failure::Rejected(Rejection::ProviderDenied(denial))) => {
                app.record_denied_identity(account, &assertion, denial, &request)?;
                app.record_provider_denial(account, &self.provider, (&self.response, denial), &request).await;
                self.deny(&visit, &pending, setback_of(denial))
            }
            // Another node has won the race for this assertion.
            Err(Failure::Rejected(Rejection::Unauthenticated)) if self.is_saml() => {
                self.repeat(visit, pending).await
            }
            Err(failure) => self.refuse(&visit, &pending, &failure),
        }
    }

    /// Goes on with the session of the first request, while that lives.
    async fn repeat(&self, visit: Visit<'_>, pending: PendingRequest) -> Answer {
        if self.is_saml() {
            return saml::reject_as_used(&visit, &self.provider, Some(&self.attempt)).await;
        }
        if visit.browser.as_ref().is_some_and(|browser| browser.session.id == self.attempt.session) {
            return self.resume(&visit, pending);
        }
        let (sent, request) = ((&self.attempt, &self.response), visit.call.request_once());
        match visit.api.app.repeated_sign_in(visit.account, sent, &request)? {
            Some(tokens) => complete_sign_in(visit, tokens, false, |visit| self.resume(visit, pending)).await,
            None => self.explain(&visit, &pending, Setback::Failed),
        }
    }

    fn resume(&self, visit: &Visit<'_>, pending: PendingRequest) -> Answer {
        let mut response = pending.resume(visit)?;
        self.forget(visit, &mut response)?;
        Ok(response)
    }

    fn explain(&self, visit: &Visit<'_>, pending: &PendingRequest, setback: Setback) -> Answer {
        let mut response = setback.on_form(visit, pending, self.provider.id.as_str())?;
        self.forget(visit, &mut response)?;
        Ok(response)
    }

    /// Deletes the cookies of the attempt.
    pub(super) fn forget(&self, visit: &Visit<'_>, response: &mut Response) -> Result<(), Problem> {
        saml::forget(visit, response, &self.attempt)?;
        cookies::forget_request(visit, response, &self.attempt)
    }

    const fn is_saml(&self) -> bool {
        matches!(self.response, ProviderResponse::Saml(_))
    }

    /// Explains, and lets the user choose another account at the next try.
    fn deny(&self, visit: &Visit<'_>, pending: &PendingRequest, setback: Setback) -> Answer {
        let mut response = self.explain(visit, pending, setback)?;
        cookies::ask_for_account(visit, &mut response)?;
        Ok(response)
    }

    /// Rate limits and outages of our own have their usual texts.
    fn refuse(&self, visit: &Visit<'_>, pending: &PendingRequest, failure: &Failure) -> Answer {
        if let Some(refusal) = refusal(visit, failure).filter(|_| !matches!(failure, Failure::Rejected(_))) {
            let typed = SignInInput { error: Some(&refusal.text), ..SignInInput::default() };
            return refusal.shown_on(sign_in_page(visit, refusal.status, pending, Some(typed)));
        }
        tracing::warn!(account = %visit.account, provider = %self.provider.id, %failure, "cannot open a session");
        self.explain(visit, pending, Setback::Failed)
    }
}

pub(super) const fn setback_of(denial: Denial) -> Setback {
    match denial {
        Denial::UserDisabled => Setback::Disabled,
        Denial::ProviderDisabled | Denial::Expired => Setback::Failed,
        Denial::NoEmail
        | Denial::DomainNotAllowed
        | Denial::NotLinked
        | Denial::ConfirmationNeeded
        | Denial::ProviderMfaNeeded
        | Denial::EndDatePassed
        | Denial::OperatorNeedsFactor => Setback::Refused,
        Denial::NotMember => Setback::NotMember,
        Denial::OwnSignInNeeded => Setback::NeedsFactor,
    }
}

/// Only our passkeys give `phr`, and MFA at the provider is recent only with its `auth_time`.
fn wanted(pending: &PendingRequest, assertion: &Assertion) -> Wanted {
    let needs_own = match pending {
        PendingRequest::Application(waiting) => waiting.authorization.acr == Some(Assurance::Passkey),
        PendingRequest::Again { query, .. } => query.contains("acr_values=") && query.contains("phr"),
        PendingRequest::Own { page: OwnPage::ConsolePasskey, .. } => true,
        PendingRequest::Own { .. } => is_step_up(pending) && assertion.authenticated_at.is_none(),
        PendingRequest::Return(_) => false,
    };
    match (needs_own, pending.wants_more()) {
        (true, _) => Wanted::OwnFactor,
        (false, true) => Wanted::Mfa,
        (false, false) => Wanted::Nothing,
    }
}
