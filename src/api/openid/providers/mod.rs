//! Sign-in through an identity provider: the buttons, the way there and back, and the user's connected accounts.
//!
//! # Why the routes below `providers/` only redirect
//! All pages refer to their forms and files by relative URLs. So `callback` passes the provider's response to the page
//! `provider`, and a failure leads to the sign-in form, which explains it. The redirect also brings the cookies that a browser
//! does not send with a cross-site `POST`, as from Apple or to the ACS URL of SAML.

pub(super) mod callback;
mod cookies;
pub(in crate::api) mod identities;
pub(super) mod notice;
pub(super) mod pending_link;
mod saml;
pub(super) mod start;

pub(super) use cookies::{note_sign_in, note_sign_out};

use super::pending::PendingRequest;
use super::texts::fill;
use super::visit::Visit;
use super::with_query;
use crate::api::ui::icons;
use crate::app::openid::request::AuthorizationRequest;
use crate::domain::Principal;
use crate::domain::Rejection;
use crate::domain::federation::{Provider, ProviderId, exclusive, provider};

/// A link on the sign-in form.
pub(super) struct ProviderButton {
    pub(super) url: String,
    pub(super) icon: &'static str,
    pub(super) text: String,
}

/// The buttons of all enabled providers. `announced` is the field for a pending link that the form announces.
pub(super) fn buttons(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    announced: Option<&(&'static str, String)>,
) -> Result<Vec<ProviderButton>, Rejection> {
    let all = provider::list(&visit.view, visit.account)?.into_iter().map(|row| row.value);
    let announced = announced.map(|(name, value)| (*name, value.as_str()));
    let button = |provider: Provider| ProviderButton {
        url: with_query(&pending.through(visit, &start_page(&provider)), announced.as_slice()),
        icon: icons::of_provider(provider.kind()),
        text: fill(visit.texts.continue_with, &[("app", provider.name.as_str())]),
    };
    Ok(all.filter(|provider| provider.is_enabled && provider.has_sign_in_page()).map(button).collect())
}

/// The page at which the sign-in for this request begins. It skips the form if the application has named a provider, or a user
/// of an exclusive one.
pub(super) fn first_page(
    visit: &Visit<'_>,
    authorization: &AuthorizationRequest,
) -> Result<String, Rejection> {
    let hinted = match (enabled(visit, authorization.provider_hint.as_deref())?, &authorization.login_hint) {
        (None, Some(login)) => exclusive::for_login(&visit.view, visit.account, login)?,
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

fn start_page(provider: &Provider) -> String {
    format!("providers/{}/start", provider.id)
}

fn enabled(visit: &Visit<'_>, id: Option<&str>) -> Result<Option<Provider>, Rejection> {
    let Some(Ok(id)) = id.map(ProviderId::parse) else { return Ok(None) };
    Ok(provider::find(&visit.view, visit.account, &id)?
        .map(|row| row.value)
        .filter(|provider| provider.is_enabled && provider.has_sign_in_page()))
}
