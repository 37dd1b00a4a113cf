//! Sends a typed email address to the provider of its domain. No response depends on whether a user has that address.
//!
//! # Why a link turns this off
//! Enforced SSO spares some users, such as operators. The form cannot recognize them without revealing who they are.
//! So anybody can ask for a local sign-in, which then rejects the users to whom enforced SSO applies.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;
use warp::reply::Response;

use super::of_organization::Scope;
use super::start::is_step_up;
use super::{ProviderButton, SSO, pending_link};
use crate::Answer;
use crate::app::links::visible;
use crate::domain::GroupId;
use crate::domain::federation::{Provider, provider, routing, sessions};
use crate::domain::mail::invitation::by_provider;
use crate::domain::{Email, Rejection};
use crate::http::problem::Problem;
use crate::http::query;
use crate::openid::pages::{Frame, OneField};
use crate::openid::pending::PendingRequest;
use crate::openid::visit::Visit;
use crate::openid::{redirect, with_query};

/// The page for a domain with several providers, or for an invitation.
#[derive(Template)]
#[template(path = "provider_choice.html", config = "openid/pages/askama.toml")]
pub(in crate::openid) struct ProviderChoice {
    pub(in crate::openid) frame: Frame,
    pub(in crate::openid) buttons: Vec<ProviderButton>,
    pub(in crate::openid) back: String,
    pub(in crate::openid) back_text: &'static str,
}

#[derive(Default, Deserialize)]
struct Parameters {
    login_hint: Option<String>,
}

/// Leads to the provider, if the domain of this login enforces SSO and is routed.
pub(in crate::openid) fn route(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    login: &str,
) -> Result<Option<Response>, Problem> {
    if visit.is_local {
        return Ok(None);
    }

    let mut providers = keep_routed(visit, list_enforced(visit, login)?)?;
    // Without a named organization, the password may be meant for another. A link is confirmed without its provider.
    if providers.is_empty()
        && !pending_link::is_confirming(visit)
        && let scope @ Scope::Only(_) = Scope::of(visit, pending)?
    {
        providers = scope.list_required(visit, &as_email(login))?;
    }
    (!providers.is_empty()).then(|| lead_to(visit, pending, &providers, login)).transpose()
}

/// Handles "Continue with SSO", which also finds the providers that are not enforced.
pub(in crate::openid) fn continue_with_sso(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    login: &str,
) -> Answer {
    let mut providers = list_providers(visit, login)?;
    if providers.is_empty() {
        providers = Scope::of(visit, pending)?.list_for_email(visit, &as_email(login))?;
    }
    if !providers.is_empty() {
        return lead_to(visit, pending, &providers, login);
    }

    let t = visit.texts;
    let error = match parse_email(login) {
        Some(_) => Some(t.no_sso),
        None => (!login.is_empty()).then_some(t.bad_email),
    };
    let mut hidden = pending.hidden();
    hidden.push(("sso", "yes".to_owned()));
    hidden.extend(pending_link::announced(visit));

    let page = OneField {
        frame: visit.frame(None)?.with_form("sign-in", hidden.clone()),
        title: &visit.fill(t.continue_with, &[("app", SSO)]),
        text: t.sso_hint,
        action: "sign-in",
        hidden: &hidden,
        field: "login",
        keyboard: "email",
        autocomplete: "username",
        label: t.email,
        typed: login,
        error,
        button: t.proceed,
        again: None,
        back: pending.through(visit, "sign-in"),
    };
    visit.show(if error.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK }, &page)
}

/// The page of an invitation that a sign-in at a provider accepts. `hidden` has the fields of its link.
pub(in crate::openid) fn offer_to_invited(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    (email, organization): (&Email, Option<GroupId>),
    hidden: &[(&'static str, String)],
) -> Result<Option<Response>, Problem> {
    let now = visit.api.app.now(&visit.view);
    let hint = [("login_hint", email.as_str().to_owned())];
    let mut buttons = Vec::new();
    if organization.is_some() {
        let providers = Scope::of(visit, pending)?.list_for_email(visit, email.as_str())?;
        let own = providers.iter().filter(|provider| provider.id.organization() == organization);
        buttons.extend(own.map(|provider| ProviderButton::new(visit, pending, provider, &hint)));
    } else {
        for provider in keep_routed(visit, list_enforced(visit, email.as_str())?)? {
            if by_provider::find_acceptable(&visit.view, visit.account, &provider, email, now)?.is_some() {
                buttons.push(ProviderButton::new(visit, pending, &provider, &hint));
            }
        }
    }
    if visit.is_local || buttons.is_empty() {
        return Ok(None);
    }

    let fields: Vec<_> = hidden.iter().map(|(name, value)| (*name, value.as_str())).collect();
    let back = keep_local(visit.at("link", &fields), true);
    let frame = visit.frame(Some(("link", hidden)))?;
    let page = ProviderChoice { frame, buttons, back, back_text: visit.texts.without_sso };
    visit.show(visit.status(), &page).map(Some)
}

/// Why enforced SSO may have rejected a right password. Only the typed text decides, so it reveals no user.
pub(in crate::openid) fn explain_rejection(
    visit: &Visit<'_>,
    login: &str,
) -> Result<Option<String>, Rejection> {
    let t = visit.texts;
    let Some(email) = parse_email(login) else {
        return Ok(is_used(visit)?.then(|| t.sso_hint.to_owned()));
    };

    let all = provider::list(&visit.view, visit.account)?.into_iter().map(|row| row.value);
    let of_domain = all.filter(|one| one.has_sign_in_page() && one.has_domain_of(&email));
    let is_enforced = !keep_routed(visit, of_domain)?.is_empty();
    let is_disabled = is_enforced && list_enforced(visit, login)?.is_empty();
    Ok(is_disabled.then(|| format!("{} {}", t.no_sso, t.provider_failed_hint)))
}

/// The providers at which a login must sign in, judged by its domain alone.
pub(super) fn list_enforced(visit: &Visit<'_>, login: &str) -> Result<Vec<Provider>, Rejection> {
    let mut providers = list_providers(visit, login)?;
    providers.retain(|provider| provider.is_exclusive);
    Ok(providers)
}

/// Whether the forms route any domain.
pub(in crate::openid) fn is_used(visit: &Visit<'_>) -> Result<bool, Rejection> {
    routes_any(visit, &routing::list_reachable(&visit.view, visit.account)?)
}

/// Whether the forms send a domain to one of these providers.
pub(super) fn routes_any(visit: &Visit<'_>, providers: &[Provider]) -> Result<bool, Rejection> {
    for provider in providers {
        if routes_to(visit, provider)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether a user who has signed in without a provider must do that again.
pub(super) fn is_local_step_up(visit: &Visit<'_>, pending: &PendingRequest) -> Result<bool, Rejection> {
    let Some(browser) = visit.browser.as_ref().filter(|_| is_step_up(pending)) else { return Ok(false) };
    Ok(!browser.needs_provider && sessions::via(&visit.view, visit.account, browser.session.id)?.is_none())
}

/// The hidden field that keeps a flow local.
pub(in crate::openid) fn local_field(is_local: bool) -> Option<(&'static str, String)> {
    is_local.then(|| ("local", "yes".to_owned()))
}

/// The same for a URL.
pub(in crate::openid) fn keep_local(url: String, is_local: bool) -> String {
    if is_local { with_query(&url, &[("local", "yes")]) } else { url }
}

/// The address that has led the browser to the start of a provider.
pub(super) fn find_typed_email(visit: &Visit<'_>) -> Option<String> {
    let Parameters { login_hint } = query::parse(Some(visit.call.query_text())).unwrap_or_default();
    login_hint.as_deref().and_then(parse_email)
}

fn routes_to(visit: &Visit<'_>, provider: &Provider) -> Result<bool, Rejection> {
    Ok(provider.is_exclusive
        && !provider.domains.is_empty()
        && routing::is_routed(&visit.view, visit.account, provider)?)
}

fn keep_routed(
    visit: &Visit<'_>,
    providers: impl IntoIterator<Item = Provider>,
) -> Result<Vec<Provider>, Rejection> {
    let mut routed = Vec::new();
    for provider in providers {
        if routes_to(visit, &provider)? {
            routed.push(provider);
        }
    }
    Ok(routed)
}

fn list_providers(visit: &Visit<'_>, login: &str) -> Result<Vec<Provider>, Rejection> {
    if !login.contains('@') {
        return Ok(Vec::new());
    }

    routing::list_for_email(&visit.view, visit.account, &as_email(login))
}

/// An application may send only `@example.com` as its hint.
pub(super) fn as_email(login: &str) -> String {
    parse_email(login).unwrap_or_else(|| visible(login))
}

/// The address with its domain in ASCII.
fn parse_email(login: &str) -> Option<String> {
    Email::parse(&visible(login)).ok().map(String::from)
}

fn lead_to(visit: &Visit<'_>, pending: &PendingRequest, providers: &[Provider], login: &str) -> Answer {
    let hint = parse_email(login).map(|email| ("login_hint", email));
    let fields: Vec<_> = hint.into_iter().chain(pending_link::announced(visit)).collect();
    let buttons: Vec<_> =
        providers.iter().map(|one| ProviderButton::new(visit, pending, one, &fields)).collect();
    if let [only] = buttons.as_slice() {
        return redirect(&only.url);
    }

    // The language menu asks for the same providers again.
    let mut hidden = pending.hidden();
    hidden.push(("login", login.to_owned()));
    hidden.extend(providers.iter().any(|one| !one.is_exclusive).then(|| ("sso", "yes".to_owned())));
    hidden.extend(pending_link::announced(visit));

    let frame = visit.frame(None)?.with_form("sign-in", hidden);
    let back = pending.through(visit, "sign-in");
    let page = ProviderChoice { frame, buttons, back, back_text: visit.texts.cancel };
    visit.show(StatusCode::OK, &page)
}
