//! Pages of the device flow (RFC 8628): users allow a device that has no keyboard.
//!
//! A device that would get tokens for the API is worth a phishing attempt. So its user must type the code, and must have signed in
//! a moment ago.

use serde::Deserialize;
use warp::http::StatusCode;
use warp::reply::Response;

use super::admission::Admission;
use super::authorize::signed_in_as;
use super::organizations::choice::Question;
use super::pages::{Consent, Device};
use super::pending::PendingRequest;
use super::sign_in::{Refusal, in_time, refusal};
use super::texts::fill;
use super::visit::{MessagePage, Visit};
use super::{hooks, redirect, rights, root};
use crate::app::Failure;
use crate::app::openid::authorize::Browser;
use crate::app::openid::device::shown_code;
use crate::app::openid::organization::{OrganizationRequest, Selection};
use crate::call::Call;
use crate::domain::hook::Point;
use crate::domain::openid::device::{DeviceAnswer, DeviceRequest, is_recent_sign_in};
use crate::domain::{GroupId, organization};
use crate::domain::{Rejection, SecretHash};
use crate::http::problem::Problem;
use crate::{Answer, Api};

#[derive(Deserialize)]
struct Form {
    user_code: Option<String>,
    answer: Option<String>,
    /// Identifies the user and the code that the question was about.
    question: Option<String>,
    /// The ID of the organization that the user has chosen.
    organization: Option<String>,
    /// The same from the page that has named it in its question.
    chosen_organization: Option<String>,
    ui_locales: Option<String>,
    /// `login` asks for a new sign-in with MFA, also in a remembered browser: the device needs step-up. `recent` asks for
    /// a sign-in unless there just was one, so that the user of a device for the API types the code only once.
    prompt: Option<String>,
}

/// Redirects to the page of the root account, from an address that is short enough to type.
pub(super) async fn device_of_root(api: &Api, call: &Call) -> Answer {
    let account = root(api, call).await?;
    let Form { user_code, ui_locales, prompt, .. } = call.query()?;
    let parameters = [
        ("user_code", user_code.as_deref()),
        ("ui_locales", ui_locales.as_deref()),
        ("prompt", prompt.as_deref()),
    ];
    let parameters: Vec<(&str, &str)> =
        parameters.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    Visit::new(api, call, account.as_str()).await?.go_to("device", &parameters)
}

/// Asks for the code, or shows the request of the device with that code. A link with a code never allows a device by itself.
pub(super) async fn device(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let Form { user_code, ui_locales, prompt, .. } = call.query()?;
    visit.speak(ui_locales.as_deref());
    if prompt.as_deref() == Some("login") {
        return redirect(&PendingRequest::device_step_up(user_code.as_deref()).through(&visit, "sign-in"));
    }
    let Some(browser) = &visit.browser else {
        let code = user_code.as_deref().map(|code| ("user_code", code));
        let parameters: Vec<(&str, &str)> = [("page", "device")].into_iter().chain(code).collect();
        return visit.go_to("sign-in", &parameters);
    };
    if prompt.as_deref() == Some("recent") && !has_just_signed_in(&visit, browser) {
        return sign_in_again(&visit);
    }
    match user_code {
        Some(typed) => ask(&visit, browser, &typed).await,
        None => code_page(&visit, StatusCode::OK, "", None),
    }
}

fn code_page(visit: &Visit<'_>, status: StatusCode, code: &str, error: Option<&str>) -> Answer {
    let frame = visit.frame(Some(("device", &[("user_code", code.to_owned())])))?;
    visit.show_own(status, &Device { frame, code, error })
}

async fn ask(visit: &Visit<'_>, browser: &Browser, typed: &str) -> Answer {
    let request = visit.call.request_once();
    let found = match visit.api.app.device_with_code(&visit.view, visit.account, typed, &request).await {
        Ok(found) => found,
        Err(failure) => {
            let refusal = refusal(visit, &failure).ok_or(failure)?;
            return refusal.shown_on(code_page(visit, refusal.status, typed, Some(&refusal.text)));
        }
    };
    let none = || code_page(visit, StatusCode::UNPROCESSABLE_ENTITY, typed, Some(visit.texts.no_device));
    let Some((device, hash)) = found else { return none() };
    visit.take_theme_of(device.client.as_str());
    match device.answer {
        DeviceAnswer::Awaited | DeviceAnswer::AwaitedFor { .. }
            if device.is_for_api(&visit.view, visit.account)? =>
        {
            if has_just_signed_in(visit, browser) {
                code_page(visit, StatusCode::OK, "", None)
            } else {
                sign_in_again(visit)
            }
        }
        DeviceAnswer::Awaited | DeviceAnswer::AwaitedFor { .. } => {
            ask_if_admitted(visit, browser, typed, (&device, &hash), None)
        }
        _ if device.answer.allowed_by() == Some(browser.session.id) => decided_page(visit, true),
        DeviceAnswer::Allowed { .. } | DeviceAnswer::AllowedIn { .. } | DeviceAnswer::Refused => none(),
    }
}

/// The organization of the device's session; or the page for a user who must choose one, or whom the access rules deny. The
/// device keeps waiting, because another user may still allow it.
fn check_access(
    visit: &Visit<'_>,
    browser: &Browser,
    typed: &str,
    device: &DeviceRequest,
    chosen: Option<GroupId>,
) -> Result<Result<Option<GroupId>, Response>, Problem> {
    let request = OrganizationRequest {
        requested: if let DeviceAnswer::AwaitedFor { organization } = &device.answer {
            Some(organization.clone())
        } else {
            None
        },
        chosen: chosen.map(|id| (browser.session.principal, id)),
        is_sign_up: false,
    };
    let organization = match request.select(&visit.view, visit.account, &device.client, browser)? {
        Selection::Decided(organization) => organization,
        Selection::Create => None,
        Selection::Choose(organizations) => {
            let question = Question {
                application: device.client_name.as_str(),
                organizations: &organizations,
                action: "device",
                hidden: &[("user_code", typed.to_owned())],
                other_account: visit.at("sign-in", &[("page", "device"), ("user_code", typed)]),
            };
            return question.ask(visit, browser).map(Err);
        }
    };

    let admission = Admission {
        client: &device.client,
        name: device.client_name.as_str(),
        resources: &device.resources,
        required: crate::app::openid::assurance::Assurance::Password,
        // The URL does not tell, and a page is safe in both cases.
        has_signed_in: true,
        // The address from which the device polls is judged again.
        used_from: device.address.as_ref().and_then(|address| address.as_str().parse().ok()),
        organization,
    };
    let sign_in = || Ok(PendingRequest::device_step_up(Some(typed)).through(visit, "sign-in"));
    Ok(admission.check(visit, browser, sign_in)?.map_or(Ok(organization), Err))
}

fn ask_if_admitted(
    visit: &Visit<'_>,
    browser: &Browser,
    typed: &str,
    device: (&DeviceRequest, &SecretHash),
    chosen: Option<GroupId>,
) -> Answer {
    match check_access(visit, browser, typed, device.0, chosen)? {
        Ok(organization) => question_page(visit, browser, typed, device, organization, None),
        Err(page) => Ok(page),
    }
}

fn has_just_signed_in(visit: &Visit<'_>, browser: &Browser) -> bool {
    is_recent_sign_in(browser.authenticated_at, visit.api.app.now(&visit.view))
}

fn sign_in_again(visit: &Visit<'_>) -> Answer {
    visit.go_to("sign-in", &[("page", "device"), ("ui_locales", visit.texts.tag)])
}

/// Asks whether to allow a device, and shows the reason if an answer was refused.
fn question_page(
    visit: &Visit<'_>,
    browser: &Browser,
    typed: &str,
    (device, hash): (&DeviceRequest, &SecretHash),
    organization: Option<GroupId>,
    refusal: Option<&Refusal>,
) -> Answer {
    let (app, t) = (&visit.api.app, visit.texts);
    let minutes = app.now(&visit.view).0.saturating_sub(device.asked_at.0).div_ceil(60_000).max(1);
    let address = device.address.as_ref().map_or_default(ToString::to_string);
    let asked = fill(t.device_asked, &[("minutes", &minutes.to_string()), ("address", &address)]);
    let mut warnings = vec![asked.as_str()];
    if device.client.is_self_made() {
        warnings.push(t.allow_unknown);
    }
    let question = app.seal_question(visit.account, &browser.session, hash)?;
    let mut hidden = vec![("user_code", typed.to_owned()), ("question", question)];
    hidden.extend(organization.map(|id| ("chosen_organization", id.to_string())));
    hidden.extend(hooks::keep_count(visit));
    let found =
        organization.map(|id| organization::find(&visit.view, visit.account, id)).transpose()?.flatten();
    let about = found.map(|row| fill(t.continue_to, &[("app", row.value.name.as_str())]));

    let page = Consent {
        frame: visit.frame(Some(("device", &[("user_code", typed.to_owned())])))?,
        title: fill(t.device_allow, &[("app", device.client_name.as_str())]),
        code: Some(&shown_code(typed)),
        about: about.as_slice(),
        warnings: &warnings,
        rights: &rights::of(t, &visit.view, visit.account, &device.client, &device.scopes, &device.resources),
        action: "device",
        hidden: &hidden,
        error: refusal.map(|refusal| refusal.text.as_str()),
        signed_in_as: signed_in_as(visit, browser)?,
        other_account: visit.at("sign-in", &[("page", "device"), ("user_code", typed)]),
    };

    let status = refusal.map_or(StatusCode::OK, |refusal| refusal.status);
    // A hook may redirect the form to another site.
    if app.awaits_hooks(&visit.view, visit.account, Point::SignIn, &device.client)? {
        return visit.show(status, &page);
    }
    visit.show_own(status, &page)
}

/// Accepts the typed code, or the answer for the device.
pub(super) async fn decide(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let (Form { user_code, answer, question, organization, chosen_organization, ui_locales, .. }, _) =
        call.form_with_resources()?;
    let chosen: Option<GroupId> = chosen_organization.or(organization).and_then(|id| id.parse().ok());
    visit.speak(ui_locales.as_deref());
    if visit.is_foreign {
        return code_page(&visit, visit.status(), "", None);
    }
    let typed = user_code.unwrap_or_default();
    // The page asks again, and shows the error.
    let again = || visit.go_to("device", &[("user_code", typed.as_str()), ("ui_locales", visit.texts.tag)]);
    let Some(browser) = &visit.browser else { return again() };
    let request = call.request_once();
    let found = api.app.device_with_code(&visit.view, visit.account, &typed, &request).await;
    let Ok(Some((device, hash))) = found else { return again() };
    visit.take_theme_of(device.client.as_str());
    let Some(answer) = answer else {
        let is_for_api = device.is_for_api(&visit.view, visit.account)?;
        return if !device.answer.is_awaited() || (!is_for_api && chosen.is_none()) {
            again()
        } else if !is_for_api || has_just_signed_in(&visit, browser) {
            ask_if_admitted(&visit, browser, &typed, (&device, &hash), chosen)
        } else {
            sign_in_again(&visit)
        };
    };
    // Another user may have signed in since the page asked.
    let question = question.unwrap_or_default();
    if !api.app.was_asked(visit.account, &browser.session, &hash, &question)? {
        return again();
    }
    match device.answer {
        DeviceAnswer::Awaited | DeviceAnswer::AwaitedFor { .. } => {}
        // The form was sent twice.
        _ if device.answer.allowed_by() == Some(browser.session.id) => {
            return decided_page(&visit, true);
        }
        DeviceAnswer::Refused => return decided_page(&visit, false),
        DeviceAnswer::Allowed { .. } | DeviceAnswer::AllowedIn { .. } => return again(),
    }
    let (asked, is_allowed) = ((&device, hash), answer == "allow");
    let checked = if is_allowed { check_access(&visit, browser, &typed, &device, chosen)? } else { Ok(None) };
    let organization = match checked {
        Ok(organization) => organization,
        Err(page) => return Ok(page),
    };
    if is_allowed
        && let Some(page) =
            hooks::SignIn::of_device(&visit, (&device, &typed), (browser, organization)).check().await?
    {
        return Ok(page);
    }

    let deciding =
        api.app.decide_device(visit.account, &browser.session, asked, (is_allowed, organization), &request);
    match in_time(&visit, deciding).await {
        Ok(()) => decided_page(&visit, is_allowed),
        Err(Failure::Rejected(Rejection::NotFound(_))) => again(),
        Err(Failure::Rejected(Rejection::ProofTooOld)) => sign_in_again(&visit),
        Err(failure) => {
            let refusal = refusal(&visit, &failure).ok_or(failure)?;
            refusal.shown_on(question_page(
                &visit,
                browser,
                &typed,
                (&device, &hash),
                organization,
                Some(&refusal),
            ))
        }
    }
}

fn decided_page(visit: &Visit<'_>, is_allowed: bool) -> Answer {
    let t = visit.texts;
    let (title, text) = if is_allowed {
        (t.device_connected, t.device_connected_hint)
    } else {
        (t.device_refused, t.close_page)
    };
    visit.message_page(StatusCode::OK, MessagePage { title, text, on: None })
}
