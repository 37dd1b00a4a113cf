//! Sends a browser to a provider, with what the pending request demands of the sign-in.

use warp::reply::Response;

use super::cookies::{self, BROWSER, OTHER_ACCOUNT};
use super::notice::Setback;
use super::of_organization::{self, Scope};
use super::{by_domain, pending_link, saml};
use super::{enabled_of_anyone, trial};
use crate::app::federation::{Attempt, Prompt};
use crate::app::openid::request::{AuthorizationRequest, Parameters};
use crate::call::Call;
use crate::domain::SessionId;
use crate::domain::federation::Provider;
use crate::http::problem::Problem;
use crate::http::query::{self, encode};
use crate::openid::pending::{OwnPage, PendingRequest, pending_request};
use crate::openid::redirect;
use crate::openid::visit::Visit;
use crate::{Answer, Api};

/// Why a browser goes to a provider.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Errand {
    SignIn,
    /// To sign in with a new code, because the last one was used; with SAML, to authenticate again.
    Retry,
    /// To sign in with a request, after a SAML response that answered none.
    Restart,
    /// To connect the provider to the user of this session.
    Connect(SessionId),
}

/// The console and My account require a sign-in of the last 12 hours. The margin keeps the page usable for a while.
const CONSOLE_MAX_AGE_S: u64 = 11 * 3_600;
/// A step-up counts for 10 minutes, most of which must be left for the change itself.
const STEP_UP_MAX_AGE_S: u64 = 120;

pub(in crate::openid) async fn start(api: &Api, call: &Call, account: &str, id: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let pending = pending_request(&mut visit, call.query()?)?;
    if let (Ok(pending), Some(provider)) = (pending, enabled_of_anyone(&visit, Some(id))?)
        && may_start(&visit, &provider, &pending)?
    {
        return begin(&visit, &provider, &pending, Errand::SignIn).await;
    }

    // That page explains an invalid request, and has the current providers.
    redirect(&format!("{}?{}", visit.at("sign-in", &[]), call.query_text()))
}

fn may_start(visit: &Visit<'_>, provider: &Provider, pending: &PendingRequest) -> Result<bool, Problem> {
    if provider.id.organization().is_some() && of_organization::needs_click(visit) {
        Ok(false)
    } else if trial::is_trial(pending) {
        trial::is_allowed(visit, provider)
    } else {
        Ok(Scope::of(visit, pending)?.includes(provider))
    }
}

/// Sends the browser to the provider for a sign-in, or back to the form if that is not possible now.
pub(super) async fn begin(
    visit: &Visit<'_>,
    provider: &Provider,
    pending: &PendingRequest,
    errand: Errand,
) -> Answer {
    let mut prompt = prompt_of(visit, pending)?;
    prompt.login_hint = by_domain::find_typed_email(visit).or(prompt.login_hint);
    // A user who is signed in and has come to the form anyway wants another account.
    // One who must use her organization's SSO has been sent here.
    let is_sent = provider.id.organization().is_some() && visit.confinement().is_none();
    let is_switching =
        visit.browser.is_some() && !is_sent && prompt.max_age_s.is_none() && !pending.wants_more();
    prompt.selects_account =
        errand == Errand::SignIn && (is_switching || cookies::get(visit, OTHER_ACCOUNT).is_some());
    prompt.tries_session_first &= errand != Errand::Retry;
    match go_to_provider(visit, provider, pending, &prompt, errand).await? {
        Some(response) => Ok(response),
        None => Setback::Failed.on_form(visit, pending, provider.id.as_str()),
    }
}

/// The redirect or the form that leads to the provider; `None` if that is not possible now.
pub(super) async fn go_to_provider(
    visit: &Visit<'_>,
    provider: &Provider,
    pending: &PendingRequest,
    prompt: &Prompt,
    errand: Errand,
) -> Result<Option<Response>, Problem> {
    let (app, request, mut hidden) = (&visit.api.app, visit.call.request_once(), pending.hidden());
    hidden.extend(pending_link::announced(visit));
    let fields = hidden.iter().map(|(name, value)| (*name, value.as_str()));
    let query = encode(&fields.chain([("ui_locales", visit.texts.tag)]).collect::<Vec<_>>());
    let Some(carried) = cookies::carry(&query) else { return Ok(None) };
    let browser = match cookies::get(visit, BROWSER) {
        Some(cookie) => cookie.to_owned(),
        None => app.draw_id(&request)?.to_string(),
    };
    let mut attempt = Attempt::new(provider, &browser, prompt, carried, app.now(&visit.view))?;
    match errand {
        Errand::SignIn => {}
        Errand::Retry => attempt.is_retry = true,
        Errand::Restart => attempt.follows_unsolicited = true,
        Errand::Connect(session) => attempt.connecting = Some(session),
    }
    let mut response = if let Some(settings) = provider.saml() {
        saml::leave(visit, (provider, settings), &attempt).await?
    } else {
        let Ok(url) =
            app.provider_url((visit.account, &visit.urls), provider, &attempt, prompt, &request).await?
        else {
            return Ok(None);
        };
        let mut response = redirect(&url)?;
        cookies::set(visit, &mut response, BROWSER, &browser)?;
        response
    };
    cookies::keep_request(visit, &mut response, &query, &attempt)?;
    Ok(Some(response))
}

/// Whether the sign-in is for a change that requires a recent second factor.
pub(super) fn is_step_up(pending: &PendingRequest) -> bool {
    matches!(pending, PendingRequest::Own { .. }) && !pending.takes_device()
}

fn prompt_of(visit: &Visit<'_>, pending: &PendingRequest) -> Result<Prompt, Problem> {
    let within = |seconds| Prompt { max_age_s: Some(seconds), ..Prompt::default() };
    let of_request = |authorization: &AuthorizationRequest| Prompt {
        is_login: authorization.wants_sign_in,
        max_age_s: authorization.max_age,
        login_hint: authorization.login_hint.clone(),
        ..Prompt::default()
    };
    Ok(match pending {
        PendingRequest::Application(waiting) => of_request(&waiting.authorization),
        PendingRequest::Again { query, .. } => {
            let (_, rest) = query::split_off(query, query::REPEATED);
            let asked: Parameters = query::parse(Some(&rest)).unwrap_or_default();
            if let Some(uri) = &asked.request_uri {
                let pushed = visit.api.app.pushed_request(&visit.view, visit.account, uri)?;
                return Ok(pushed.as_ref().map_or_default(of_request));
            }
            Prompt {
                is_login: asked
                    .prompt
                    .is_some_and(|all| all.contains("login") || all.contains("select_account")),
                max_age_s: asked.max_age.and_then(|seconds| seconds.parse().ok()),
                login_hint: asked.login_hint,
                ..Prompt::default()
            }
        }
        PendingRequest::Own { .. } if is_step_up(pending) => within(STEP_UP_MAX_AGE_S),
        PendingRequest::Own { page: OwnPage::Console | OwnPage::Me, .. } => {
            Prompt { tries_session_first: true, ..within(CONSOLE_MAX_AGE_S) }
        }
        PendingRequest::Own { .. } | PendingRequest::Return(_) => Prompt::default(),
    })
}
