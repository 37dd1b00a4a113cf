//! Sign-in through an identity provider: the buttons, the way there and back, and the user's connected accounts.
//!
//! # Why the routes below `providers/` only redirect
//! All pages refer to their forms and files by relative URLs. So `callback` passes the provider's response to the page
//! `provider`, and a failure leads to the sign-in form, which explains it. The redirect also brings the cookies that a browser
//! does not send with a cross-site `POST`, as from Apple or to the ACS URL of SAML. The one exception is the form that posts a
//! SAML request, whose URLs are absolute.

pub(super) mod by_domain;
pub(super) mod callback;
pub(super) mod cookies;
pub mod identities;
pub(super) mod notice;
pub(super) mod of_organization;
pub(super) mod pending_link;
mod saml;
pub(super) mod start;
mod trial;

pub(super) use cookies::{note_sign_in, note_sign_out};
use of_organization::Scope;

use warp::http::StatusCode;
use warp::reply::Response;

use super::pending::PendingRequest;
use super::texts::fill;
use super::visit::{MessagePage, Visit};
use super::with_query;
use crate::app::openid::request::AuthorizationRequest;
use crate::domain::federation::{Provider, ProviderId, exclusive, identity, provider, routing, sessions};
use crate::domain::openid::client::ClientId;
use crate::domain::{Principal, Rejection, factor};
use crate::http::problem::Problem;
use crate::ui::icons;

/// A link on the sign-in form.
pub(super) struct ProviderButton {
    pub(super) url: String,
    pub(super) icon: &'static str,
    pub(super) text: String,
}

/// What the providers add to the sign-in form.
pub(super) struct ProviderOffer {
    pub(super) buttons: Vec<ProviderButton>,
    /// The text of the button that finds a hidden provider by its domain.
    pub(super) sso: Option<String>,
    /// If this form routes by domain: the URL of one that does not.
    pub(super) local_url: Option<String>,
    /// If the user has selected "Sign in without SSO": the URL of the usual form.
    pub(super) routing_url: Option<String>,
    /// Whether this form does not route, although a domain enforces SSO.
    pub(super) is_local: bool,
}

/// What strangers read in place of the name of a hidden provider.
const SSO: &str = "SSO";
/// More buttons would push the email field off a phone's screen.
const MAX_BUTTONS_ABOVE: usize = 3;

impl ProviderButton {
    fn new(
        visit: &Visit<'_>,
        pending: &PendingRequest,
        provider: &Provider,
        fields: &[(&'static str, String)],
    ) -> Self {
        let fields: Vec<_> = fields.iter().map(|(name, value)| (*name, value.as_str())).collect();
        Self::at(visit, provider, with_query(&pending.through(visit, &start_page(provider)), &fields))
    }

    fn at(visit: &Visit<'_>, provider: &Provider, url: String) -> Self {
        Self {
            url,
            icon: icons::of_provider(provider.kind()),
            text: visit.fill(visit.texts.continue_with, &[("app", provider.name.as_str())]),
        }
    }
}

impl ProviderOffer {
    /// `announced` has the field for a pending link that the form announces.
    pub(super) fn new(
        visit: &Visit<'_>,
        pending: &PendingRequest,
        announced: &[(&'static str, String)],
    ) -> Result<Self, Rejection> {
        let all = routing::list_reachable(&visit.view, visit.account)?;
        let is_enforced = by_domain::routes_any(visit, &all)?;
        // A link is confirmed in another way than at its provider, so routing would be a loop.
        let is_local = !announced.is_empty() || by_domain::is_local_step_up(visit, pending)?;
        if is_enforced && visit.is_local && !is_local {
            let routing_url = Some(pending.through(visit, "sign-in"));
            return Ok(Self { buttons: Vec::new(), sso: None, local_url: None, routing_url, is_local: true });
        }

        // An organization's provider confirms no link.
        let scope = if announced.is_empty() { Scope::of(visit, pending)? } else { Scope::None };
        let mut buttons: Vec<_> = scope
            .list_shown(visit, pending)?
            .iter()
            .map(|one| ProviderButton::new(visit, pending, one, &[]))
            .collect();
        let mut has_hidden_domain = scope == Scope::Any;
        for provider in &all {
            if is_shown(visit, provider)? {
                buttons.push(ProviderButton::new(visit, pending, provider, announced));
            } else if !provider.domains.is_empty() {
                has_hidden_domain = true;
            }
        }

        let local_url = || by_domain::keep_local(pending.through(visit, "sign-in"), true);
        Ok(Self {
            buttons,
            sso: has_hidden_domain.then(|| visit.fill(visit.texts.continue_with, &[("app", SSO)])),
            local_url: (is_enforced && !is_local).then(local_url),
            routing_url: None,
            is_local: is_enforced && is_local,
        })
    }

    pub(super) fn are_above(&self) -> bool {
        (1..=MAX_BUTTONS_ABOVE).contains(&self.buttons.len())
    }

    pub(super) fn are_below(&self) -> bool {
        self.buttons.len() > MAX_BUTTONS_ABOVE
    }
}

/// A hidden provider is shown only to a signed-in user who is linked to it, and may have to sign in there again.
fn is_shown(visit: &Visit<'_>, provider: &Provider) -> Result<bool, Rejection> {
    if !routing::is_hidden(&visit.view, visit.account, provider.uid) {
        return Ok(true);
    }

    let Some(Principal::User(user)) = visit.unconfined_browser().map(|browser| browser.session.principal)
    else {
        return Ok(false);
    };
    Ok(identity::of_user(&visit.view, visit.account, user)?.iter().any(|(_, at)| at.uid == provider.uid))
}

/// The name for a page that anybody can open with a guessed ID.
fn shown_name<'p>(visit: &Visit<'_>, provider: &'p Provider) -> Result<&'p str, Rejection> {
    Ok(if is_shown(visit, provider)? { provider.name.as_str() } else { SSO })
}

/// The page at which the sign-in for this request begins. It skips the form if the application has named a provider, or a user
/// of an exclusive one.
pub(super) fn first_page(
    visit: &Visit<'_>,
    authorization: &AuthorizationRequest,
    client: &ClientId,
) -> Result<String, Rejection> {
    let hinted = match (enabled(visit, authorization.provider_hint.as_deref())?, &authorization.login_hint) {
        (None, Some(login)) => {
            let mut required = by_domain::list_enforced(visit, login)?;
            required.extend(
                Scope::of_request(visit, authorization, client)?
                    .list_required(visit, &by_domain::as_email(login))?,
            );
            required.into_iter().next()
        }
        (named, _) => named,
    };
    let hinted = hinted.map_or_else(|| required_by_browser(visit), |named| Ok(Some(named)))?;
    Ok(hinted.map_or_else(|| "sign-in".to_owned(), |provider| start_page(&provider)))
}

/// The exclusive provider of a user who has signed in in another way, before it became exclusive.
fn required_by_browser(visit: &Visit<'_>) -> Result<Option<Provider>, Rejection> {
    let browser = visit.browser.as_ref().filter(|browser| browser.needs_provider);
    let Some(Principal::User(user)) = browser.map(|browser| browser.session.principal) else {
        return Ok(None);
    };

    let only = exclusive::providers_of(&visit.view, visit.account, user)?;
    Ok(only.into_iter().find(|provider| provider.is_enabled && provider.has_sign_in_page()))
}

/// The page for a user who has signed in without the provider whose MFA a change requires. `None` for other users: the sign-in
/// form helps them.
pub(super) fn ask_for_provider_mfa(
    visit: &Visit<'_>,
    pending: &PendingRequest,
) -> Result<Option<Response>, Problem> {
    let Some(provider) = required_for_step_up(visit)? else { return Ok(None) };

    let named = [("app", provider.name.as_str())];
    let text = fill(visit.texts.provider_mfa_needed, &named);
    let url = pending.through(visit, &start_page(&provider));
    let button = visit.fill(visit.texts.continue_with, &named);
    let page = MessagePage { title: visit.texts.factors, text: &text, on: Some((&url, &button)) };
    visit.message_page(StatusCode::OK, page).map(Some)
}

fn required_for_step_up(visit: &Visit<'_>) -> Result<Option<Provider>, Rejection> {
    let Some(session) = visit.browser.as_ref().map(|browser| &browser.session) else { return Ok(None) };
    let Principal::User(user) = session.principal else { return Ok(None) };
    if sessions::via(&visit.view, visit.account, session.id)?.is_some() {
        return Ok(None);
    }

    factor::required_provider(&visit.view, visit.account, user, visit.api.app.now(&visit.view))
}

fn start_page(provider: &Provider) -> String {
    format!("providers/{}/start", provider.id)
}

/// One of the account's own providers.
fn enabled(visit: &Visit<'_>, id: Option<&str>) -> Result<Option<Provider>, Rejection> {
    Ok(enabled_of_anyone(visit, id)?.filter(|provider| provider.id.organization().is_none()))
}

/// It may be an organization's.
fn enabled_of_anyone(visit: &Visit<'_>, id: Option<&str>) -> Result<Option<Provider>, Rejection> {
    let Some(Ok(id)) = id.map(ProviderId::parse_any) else { return Ok(None) };
    Ok(provider::find(&visit.view, visit.account, &id)?
        .map(|row| row.value)
        .filter(|provider| provider.is_enabled && provider.has_sign_in_page()))
}
