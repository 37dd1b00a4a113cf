//! The page where users connect and remove their accounts at providers.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::callback::{Return, setback_of};
use super::notice::{Notice, Setback};
use super::start::{Errand, go_to_provider};
use super::{ask_for_provider_mfa, enabled, required_for_step_up};
use crate::app::federation::{Callback, Prompt};
use crate::app::{Caller, Failure};
use crate::call::Call;
use crate::domain::federation::{FederationCommand, check_connect, exclusive, identity, provider, routing};
use crate::domain::{AccountId, Action, Principal, Read, Rejection, UserId, user};
use crate::http::problem::Problem;
use crate::openid::authorize::signed_in_as;
use crate::openid::factors::day;
use crate::openid::pages::{Frame, Question};
use crate::openid::pending::PendingRequest;
use crate::openid::texts::fill;
use crate::openid::visit::Visit;
use crate::openid::{redirect, way_back};
use crate::ui::icons;
use crate::{Answer, Api};

#[derive(Template)]
#[template(path = "identities.html", config = "openid/pages/askama.toml")]
pub(in crate::openid) struct Identities {
    pub(in crate::openid) frame: Frame,
    pub(in crate::openid) notice: Option<Notice>,
    pub(in crate::openid) list: Vec<Connection>,
    pub(in crate::openid) signed_in_as: String,
    /// The URL of the user's own pages.
    pub(in crate::openid) home: String,
}

/// A provider that a user has connected, or can connect.
pub struct Connection {
    pub provider: String,
    pub name: String,
    pub icon: &'static str,
    /// The ID of the identity, and the day on which it was connected.
    pub identity: Option<(String, String)>,
}

#[derive(Deserialize)]
struct Form {
    ui_locales: Option<String>,
    identity: Option<String>,
    confirmed: Option<String>,
}

/// The user's identities, then the providers that the user can connect.
pub fn connections(rows: &dyn Read, account: AccountId, id: UserId) -> Result<Vec<Connection>, Rejection> {
    let mut own = identity::of_user(rows, account, id)?;
    own.retain(|(_, at)| at.has_sign_in_page());
    let found = user::find(rows, account, id)?.map(|row| row.value);
    let is_root = found.as_ref().is_none_or(|user| user.is_root);
    let email = found.and_then(|user| user.email);
    let only = exclusive::providers_of(rows, account, id)?;
    let others = provider::list(rows, account)?.into_iter().map(|row| row.value).filter(|provider| {
        let is_allowed =
            provider.has_sign_in_page() && !is_root && (only.is_empty() || only.contains(provider));
        let is_shown = !routing::is_hidden(rows, account, provider.uid)
            || only.contains(provider)
            || email.as_ref().is_some_and(|email| provider.has_domain_of(email.as_str()));
        provider.is_enabled && is_allowed && is_shown && own.iter().all(|(_, at)| at.uid != provider.uid)
    });
    let connected = own.iter().map(|(one, at)| (Some((one.id.to_string(), day(one.created_at))), at.clone()));
    let all =
        connected.chain(others.map(|provider| (None, provider))).map(|(identity, provider)| Connection {
            provider: provider.id.to_string(),
            name: provider.name.to_string(),
            icon: icons::of_provider(provider.kind()),
            identity,
        });
    Ok(all.collect())
}

pub(in crate::openid) async fn show(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let Form { ui_locales, .. } = call.query()?;
    visit.speak(ui_locales.as_deref());
    way_back::enter(&mut visit, "identities")?.map_or_else(|| page(&visit), Ok)
}

fn page(visit: &Visit<'_>) -> Answer {
    let (Some(browser), Some(user)) = (&visit.browser, user_of(visit)) else {
        return visit.go_to("sign-in", &[("page", "identities")]);
    };
    let page = Identities {
        frame: visit.frame(Some(("identities", &[])))?,
        notice: Notice::of_url(visit)?,
        list: connections(&visit.view, visit.account, user)?,
        signed_in_as: signed_in_as(visit, browser)?,
        home: format!("/me/{}", visit.account),
    };
    // Its forms lead to providers.
    visit.show(visit.status(), &page)
}

/// Sends a signed-in user to the provider to connect.
pub(in crate::openid) async fn connect(api: &Api, call: &Call, account: &str, id: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let (Form { ui_locales, .. }, _) = call.form_with_resources()?;
    visit.speak(ui_locales.as_deref());
    let browser = visit.browser.as_ref().filter(|_| !visit.is_foreign);
    let (Some(browser), Some(user), Some(provider)) = (browser, user_of(&visit), enabled(&visit, Some(id))?)
    else {
        return redirect(&here(&visit));
    };
    let (session, pending) = (browser.session.id, PendingRequest::identities_step_up());
    match check_connect(&visit.view, visit.account, user, session, api.app.now(&visit.view)) {
        Ok(()) => {}
        Err(Rejection::ProofTooOld) if required_for_step_up(&visit)?.is_none() => {
            return Setback::SignInAgain.on_form(&visit, &pending, id);
        }
        Err(_) => {
            // The page of factors gets the same form. It asks for an email code or a provider's MFA, or says how long to wait.
            let mut response = redirect(&visit.at("factors", &[]))?;
            *response.status_mut() = StatusCode::TEMPORARY_REDIRECT;
            return Ok(response);
        }
    }
    let prompt = Prompt { selects_account: true, ..Prompt::default() };
    match go_to_provider(&visit, &provider, &pending, &prompt, Errand::Connect(session)).await? {
        Some(response) => Ok(response),
        None => Setback::Failed.on(&here(&visit), id),
    }
}

/// Leads from the page of factors back here, once the session may connect a provider.
pub(in crate::openid) fn after_step_up(visit: &Visit<'_>, caller: &Caller) -> Result<String, Failure> {
    if let Principal::User(user) = caller.principal() {
        check_connect(&visit.view, visit.account, user, caller.session(), visit.api.app.now(&visit.view))?;
    }
    Ok(here(visit))
}

/// Links the identity, if the session that asked for it is still the browser's.
pub(super) async fn finish_connecting(visit: &Visit<'_>, back: &Return) -> Answer {
    let (app, id, request) = (&visit.api.app, back.provider.id.as_str(), visit.call.request_once());
    let session = visit.browser.as_ref().map(|browser| browser.session.id);
    let Some(session) = session.filter(|session| back.attempt.connecting == Some(*session)) else {
        return Setback::Failed.on(&here(visit), id);
    };
    let assertion = match back.verify(visit).await? {
        Callback::Verified(assertion) => assertion,
        Callback::Repeated | Callback::Cancelled => return redirect(&here(visit)),
        Callback::TryAgain | Callback::NotRecent | Callback::Failed => {
            return Setback::Failed.on(&here(visit), id);
        }
    };
    let caller = app.browser_caller(&visit.view, visit.account, session, visit.call.address())?;
    after_change(visit, id, app.connect_provider(&caller, &back.attempt, assertion, &request).await)
}

/// Removes an identity, after a question.
pub(in crate::openid) async fn remove(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let (Form { ui_locales, identity: wanted, confirmed }, _) = call.form_with_resources()?;
    visit.speak(ui_locales.as_deref());
    let (Some(browser), Some(user)) = (visit.browser.as_ref().filter(|_| !visit.is_foreign), user_of(&visit))
    else {
        return page(&visit);
    };
    let mut own = identity::of_user(&visit.view, visit.account, user)?.into_iter();
    let Some((identity, provider)) = own.find(|(one, _)| Some(one.id.to_string()) == wanted) else {
        return redirect(&here(&visit));
    };
    if confirmed.is_none() {
        let t = visit.texts;
        let question = Question {
            frame: visit.frame(None)?,
            title: &fill(t.remove_identity, &[("app", provider.name.as_str())]),
            texts: &[],
            action: "identities",
            hidden: &[("identity", identity.id.to_string())],
            yes: t.remove,
            no: t.cancel,
            back: "identities",
        };
        return visit.show_own(StatusCode::OK, &question);
    }
    let (caller, request) = (
        api.app.browser_caller(&visit.view, visit.account, browser.session.id, visit.call.address())?,
        call.request_once(),
    );
    let command =
        FederationCommand::RemoveIdentity { user, provider: provider.id.clone(), identity: identity.id };
    let removed =
        api.app.execute(&caller.command(&request, Vec::new(), Action::Federation(command)), &request).await;
    after_change(&visit, provider.id.as_str(), removed.map(drop))
}

fn after_change(visit: &Visit<'_>, provider: &str, outcome: Result<(), Failure>) -> Answer {
    let setback = match outcome {
        // The second click of a double click finds nothing to remove, or its session has ended with the identity.
        Ok(()) | Err(Failure::Rejected(Rejection::NotFound(_) | Rejection::Unauthenticated)) => {
            return redirect(&here(visit));
        }
        Err(Failure::Rejected(Rejection::ProofTooOld)) => {
            let pending = PendingRequest::identities_step_up();
            let at_provider = ask_for_provider_mfa(visit, &pending)?;
            return at_provider.map_or_else(|| Setback::SignInAgain.on_form(visit, &pending, provider), Ok);
        }
        Err(Failure::Rejected(Rejection::IdentityTaken)) => Setback::Taken,
        Err(Failure::Rejected(Rejection::LastCredential)) => Setback::Needed,
        Err(Failure::Rejected(Rejection::ProviderDenied(denial))) => setback_of(denial),
        Err(Failure::Rejected(_)) => Setback::Failed,
        Err(failure) => return Err(Problem::from(failure)),
    };
    setback.on(&here(visit), provider)
}

fn here(visit: &Visit<'_>) -> String {
    visit.at("identities", &[("ui_locales", visit.texts.tag)])
}

fn user_of(visit: &Visit<'_>) -> Option<UserId> {
    match visit.unconfined_browser()?.session.principal {
        Principal::User(user) => Some(user),
        Principal::Service(_) | Principal::Subject(_) => None,
    }
}
