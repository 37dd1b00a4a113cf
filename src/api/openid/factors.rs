//! The steps that change a user's factors. They start and end on the security page of My account.

use serde::Deserialize;
use warp::http::StatusCode;

use super::address::confirm_address;
use super::authorize::signed_in_as;
use super::organizations::factor as confined;
use super::pages::{
    NewAuthenticator, NewPasskey, Question, RecoveryCodes, RemoveFactor, TotpEnrolment, with_script,
};
use super::pending::PendingRequest;
use super::sign_in::{code_refusal, passkey_refusal};
use super::texts::fill;
use super::visit::{MessagePage, Visit};
use super::{factor_names, passkeys, phones, providers, step_up};
use crate::app::openid::authorize::Browser;
use crate::app::{Caller, Failure, Request};
use crate::call::Call;
use crate::domain::directory::ldap;
use crate::domain::factor::{self, Factor, FactorCommand, FactorKind, Passkey};
use crate::domain::sms::PhoneNumber;
use crate::domain::user::{self, User};
use crate::domain::{Action, DeviceId, FactorId, Label, Principal, Rejection, Timestamp, UserId};
use crate::http::problem::Problem;
use crate::replica::Consistency;
use crate::reply::time;
use crate::secret::Secret;
use crate::{Answer, Api};

#[derive(Deserialize)]
struct Form {
    ui_locales: Option<String>,
    step: Option<Step>,
    factor: Option<String>,
    device: Option<String>,
    code: Option<Secret<String>>,
    /// The answer to the confirmation question.
    confirmed: Option<String>,
    /// Set if the removal of a factor also signs out everywhere else.
    sign_out: Option<String>,
    /// The step that goes on after the code from a mail was right.
    then: Option<Step>,
    /// A new e-mail address, or the current one.
    email: Option<String>,
}

/// The action that the user chose.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Step {
    Add,
    /// Confirms a new app with its first code.
    Confirm,
    AddPasskey,
    AddSecurityKey,
    /// Asks for a number, sends a code, or accepts it.
    AddPhone,
    /// Sends a mail, or accepts its code.
    ConfirmAddress,
    Remove,
    RemoveDevice,
    NewCodes,
    Rename,
    /// Only the step-up before a user connects a provider.
    Connect,
}

impl Step {
    /// The value in forms.
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Add => "add",
            Self::Confirm => "confirm",
            Self::AddPasskey => "add_passkey",
            Self::AddSecurityKey => "add_security_key",
            Self::AddPhone => "add_phone",
            Self::ConfirmAddress => "confirm_address",
            Self::Remove => "remove",
            Self::RemoveDevice => "remove_device",
            Self::NewCodes => "new_codes",
            Self::Rename => "rename",
            Self::Connect => "connect",
        }
    }
}

pub(super) async fn factors(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let Form { ui_locales, .. } = call.query()?;
    visit.speak(ui_locales.as_deref());
    if let Some(redirect) = super::way_back::enter(&mut visit, "factors")? {
        return Ok(redirect);
    }

    match visit.browser.as_ref().zip(visit.confinement()) {
        Some((browser, organization)) => confined::show(&visit, browser, organization),
        None => back(&visit),
    }
}

fn factors_of(visit: &Visit<'_>, browser: &Browser) -> Result<Vec<Factor>, Problem> {
    let Principal::User(user) = browser.session.principal else { return Ok(Vec::new()) };
    Ok(factor::list(&visit.view, visit.account, user)?)
}

/// The icon of a factor in lists.
pub const fn icon_of(factor: &Factor) -> &'static str {
    match factor.kind {
        FactorKind::Passkey(Passkey { is_security_key: true, .. }) => "key",
        FactorKind::Passkey(_) => "passkey",
        FactorKind::Totp(_) => "phone",
        FactorKind::Sms(_) => "chat",
        FactorKind::RecoveryCodes(_) => "file",
    }
}

/// The date of a timestamp, for lists.
pub(super) fn day(at: Timestamp) -> String {
    time(at).split('T').next().unwrap_or_default().to_owned()
}

/// The number of remaining recovery codes, as a sentence.
pub(super) fn codes_left(visit: &Visit<'_>, browser: &Browser) -> Result<String, Problem> {
    let left = factors_of(visit, browser)?.iter().find_map(Factor::codes_left).unwrap_or(0);
    Ok(fill(visit.texts.codes_left, &[("count", &left.to_string())]))
}

fn user_of(visit: &Visit<'_>, browser: &Browser) -> Result<Option<User>, Problem> {
    let Principal::User(id) = browser.session.principal else { return Ok(None) };
    Ok(user::find(&visit.view, visit.account, id)?.map(|row| row.value))
}

/// Carries out the action of a form on the page.
pub(super) async fn change_factors(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let (Form { ui_locales, step, factor, device, code, confirmed, sign_out, then, email }, _) =
        call.form_with_resources()?;
    visit.speak(ui_locales.as_deref());
    super::way_back::recall(&mut visit)?;
    let Some(browser) = visit.browser.as_ref() else { return back(&visit) };
    if confined::needs_own_sign_in(&visit, browser)? {
        return confined::ask_for_own_sign_in(&visit);
    }
    if visit.is_foreign {
        let (t, on) = (visit.texts, visit.at("factors", &[]));
        return visit.message_page(
            visit.status(),
            MessagePage { title: t.factors, text: "", on: Some((&on, t.proceed)) },
        );
    }

    let caller =
        api.app.browser_caller(&visit.view, visit.account, browser.session.id, visit.call.address())?;
    let id: Option<FactorId> = factor.and_then(|id| id.parse().ok());
    let device: Option<DeviceId> = device.and_then(|id| id.parse().ok());
    let Some(mut step) = step else { return back(&visit) };
    // The user has answered the question before the code was asked for.
    let is_confirmed = confirmed.is_some() || then.is_some();
    if let Some(then) = then {
        if let Some(page) = step_up::check_code(&visit, &caller, then).await? {
            return Ok(page);
        }
        step = then;
    }
    let done = match (step, id) {
        // The code has just been accepted, which the rows of this visit do not show yet.
        (Step::Connect, _) if then.is_some() => visit.go_to("identities", &[("ui_locales", visit.texts.tag)]),
        (Step::Connect, _) => continue_connecting(&visit, &caller),
        (Step::Add, _) => add(&visit, &caller).await,
        (Step::AddPhone, _) => Box::pin(phones::add(&visit, &caller, id)).await,
        (Step::Confirm, Some(id)) => confirm(&visit, &caller, id, code).await,
        (Step::AddPasskey | Step::AddSecurityKey, _) => add_passkey(&visit, &caller, step).await,
        (Step::ConfirmAddress, _) => confirm_address(&visit, &caller, email, code).await,
        (Step::Remove, Some(id)) if is_confirmed => remove(&visit, &caller, id, sign_out.is_some()).await,
        (Step::Remove, Some(id)) => ask_before_removal(&visit, browser, id),
        (Step::Rename, Some(id)) => factor_names::rename(&visit, &caller, id).await,
        (Step::NewCodes, _) if is_confirmed => {
            new_codes(&visit, &caller, &in_session(&visit, &caller)?).await
        }
        (Step::NewCodes, _) => ask_before_new_codes(&visit),
        (Step::RemoveDevice, _) if device.is_some() => {
            change(&visit, &caller, |user| FactorCommand::RemoveDevices { user, device }).await
        }
        (Step::Confirm | Step::Remove | Step::Rename | Step::RemoveDevice, _) => back(&visit),
    };
    match done {
        Err(problem) if problem.code() == Rejection::ProofTooOld.code() => {
            step_up::sign_in_again(&visit, &caller)
        }
        Err(problem) if problem.code() == Rejection::AddressUnproven.code() => {
            step_up::send_code(&visit, &caller, step).await
        }
        done => done,
    }
}

/// Leads back to the page of connected accounts, or asks for the proof that is still missing.
fn continue_connecting(visit: &Visit<'_>, caller: &Caller) -> Answer {
    let failure = match providers::identities::after_step_up(visit, caller) {
        Ok(url) => return super::redirect(&url),
        Err(failure) => failure,
    };

    let at_provider = providers::ask_for_provider_mfa(visit, &PendingRequest::identities_step_up())?;
    at_provider.map_or_else(|| refuse(visit, caller, failure), Ok)
}

/// The request of a form that acts once, however often this session sends it.
pub(super) fn in_session(visit: &Visit<'_>, caller: &Caller) -> Result<Request, Problem> {
    let (call, session) = (visit.call, caller.session().to_string());
    let Some(once) = visit.sent_once() else { return Ok(call.request_once()) };
    let said = call.form_text()?.as_bytes();
    Ok(call.request_once().keyed(visit.account.as_str(), &session, &once, call.route, said).attempt(0))
}

/// Redirects to the security page, which then shows the current state and the way back to the application.
pub(super) fn back(visit: &Visit<'_>) -> Answer {
    if visit.browser.is_none() {
        return visit.go_to("sign-in", &[("page", "factors")]);
    }
    if visit.confinement().is_some() {
        return visit.go_to("factors", &[("ui_locales", visit.texts.tag)]);
    }

    let application =
        visit.application.iter().map(|application| ("client_id", application.way_back.client.as_str()));
    let parameters: Vec<_> = application.chain([("ui_locales", visit.texts.tag)]).collect();
    super::redirect(&super::with_query(&format!("{}/security", visit.me()), &parameters))
}

/// Shows the key of a new app. The user may have scanned it already, so it stays the same until it is confirmed or expires.
async fn add(visit: &Visit<'_>, caller: &Caller) -> Answer {
    let app = &visit.api.app;
    if let Some((new, label)) = app.waiting_totp(&visit.view, caller)? {
        return new_page(visit, new.id, &new.into(), label.as_str(), None);
    }
    let label = factor_names::suggest(visit, caller, visit.texts.authenticator)?;
    match app.add_totp(caller, label.clone(), &visit.call.request_once()).await {
        Ok((new, _)) => new_page(visit, new.id, &new.into(), label.as_str(), None),
        Err(failure) => refuse(visit, caller, failure),
    }
}

/// Says until when the user cannot add the first second factor, because the e-mail address was changed. A user who has a
/// passkey need not wait, and is asked for it.
pub(super) fn refuse(visit: &Visit<'_>, caller: &Caller, failure: Failure) -> Answer {
    let is_too_new = matches!(failure, Failure::Rejected(Rejection::AddressChanged { .. }));
    if let (true, Principal::User(user)) = (is_too_new, caller.principal())
        && factor::has_any(&visit.view, visit.account, user)?
    {
        return step_up::sign_in_again(visit, caller);
    }
    let is_denied = matches!(failure, Failure::Rejected(Rejection::DeniedByPolicy(_)))
        || matches!(&failure, Failure::Rejected(rejection) if factor::needs_assigned_address(rejection));
    let Some(refusal) = code_refusal(visit, &failure).filter(|_| is_too_new || is_denied) else {
        return Err(failure.into());
    };
    let (t, on) = (visit.texts, visit.at("factors", &[("ui_locales", visit.texts.tag)]));
    visit.message_page(
        refusal.status,
        MessagePage { title: t.factors, text: &refusal.text, on: Some((&on, t.proceed)) },
    )
}

fn new_page(
    visit: &Visit<'_>,
    id: FactorId,
    totp: &TotpEnrolment,
    label: &str,
    error: Option<&str>,
) -> Answer {
    let (frame, factor) = (visit.frame(None)?, id.to_string());
    let status = if error.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    visit.show_own(status, &NewAuthenticator { frame, factor, label, totp, error }).map(with_script)
}

/// Accepts the first code of a new app.
async fn confirm(visit: &Visit<'_>, caller: &Caller, id: FactorId, code: Option<Secret<String>>) -> Answer {
    let (app, code) = (&visit.api.app, code.unwrap_or_else(|| Secret::new(String::new())));
    let name = factor_names::typed(visit);
    match app.confirm_totp(caller, id, code.expose(), name.clone(), &visit.call.request_once()).await {
        Ok(_) => first_codes(visit, caller, id).await,
        Err(Failure::WrongCode) => {
            let (totp, _): (TotpEnrolment, _) = visit.call.form_with_resources()?;
            new_page(visit, id, &totp, name.as_ref().map_or("", Label::as_str), Some(visit.texts.wrong_code))
        }
        // The app was not confirmed in time.
        Err(Failure::Rejected(Rejection::NotFound(_))) => back(visit),
        Err(failure) => Err(failure.into()),
    }
}

/// Asks the browser to create a passkey or a security key, and stores the result.
async fn add_passkey(visit: &Visit<'_>, caller: &Caller, step: Step) -> Answer {
    let (app, t, call) = (&visit.api.app, visit.texts, visit.call);
    let is_security_key = step == Step::AddSecurityKey;
    let label = match factor_names::typed(visit) {
        Some(typed) => typed,
        None => factor_names::suggest(visit, caller, &passkeys::default_name(visit, is_security_key))?,
    };
    let mut error = None;
    if let Some((flow, credential)) = passkeys::answer(call)? {
        let (name, whose) = (Some(label.clone()), caller.principal().to_string());
        // A form that is sent twice adds one passkey and gets the same reply.
        let (request, said) = (call.request_once(), call.form_text()?.as_bytes());
        let request = request.keyed(visit.account.as_str(), &whose, &flow, call.route, said).attempt(0);
        match app.add_passkey(caller, &flow, &credential, name, &request).await {
            Ok((id, _)) => return first_codes(visit, caller, id).await,
            Err(failure) if passkey_refusal(visit, &failure).is_some() => error = Some(t.try_again),
            Err(failure) => return Err(failure.into()),
        }
    }
    let request = match app.new_passkey(caller, is_security_key, &call.request_once()).await {
        Ok(request) => passkeys::for_script(&request).to_string(),
        Err(failure) => return refuse(visit, caller, failure),
    };
    let (title, hint) = if is_security_key {
        (t.add_security_key, t.security_key_hint)
    } else {
        (t.add_passkey, t.passkey_hint)
    };
    let (frame, label) = (visit.frame(None)?, label.as_str());
    let page = NewPasskey { frame, step: step.name(), title, hint, label, request, passkey_error: error };
    let status = if error.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    visit.show_own(status, &page).map(with_script)
}

/// Shows recovery codes to a user with a new factor and no codes, if sign-ins ask for a second factor.
pub(super) async fn first_codes(visit: &Visit<'_>, caller: &Caller, new: FactorId) -> Answer {
    let Principal::User(user) = caller.principal() else { return back(visit) };
    let (app, call, account) = (&visit.api.app, visit.call, visit.account);
    // If the form is sent twice, it gives the same codes, because the first reply may be lost.
    let (whose, form) = (caller.principal().to_string(), new.to_string());
    let request =
        call.request_once().keyed(account.as_str(), &whose, &form, call.route, call.form_text()?.as_bytes());
    let set = FactorId::new(app.draw_id(&request)?);
    // The rows of the visit do not have the new factor.
    let rows = app.view(Consistency::Linearizable, call.context.deadline).await?;
    let is_another = |factor: &Factor| factor.codes_left() > Some(0) && factor.id != set;
    let has_codes = factor::list(&rows, account, user)?.iter().any(is_another);
    if has_codes || !factor::is_on(&rows, account, user, app.now(&rows))? {
        return back(visit);
    }
    new_codes(visit, caller, &request).await
}

/// Creates and shows recovery codes. A repeated request shows the same set, or none if the user has replaced it since.
async fn new_codes(visit: &Visit<'_>, caller: &Caller, request: &Request) -> Answer {
    let (app, Principal::User(user)) = (&visit.api.app, caller.principal()) else { return back(visit) };
    let codes = match app.new_recovery_codes(caller, request).await {
        Ok((codes, _)) => codes,
        Err(failure) => return refuse(visit, caller, failure),
    };
    let rows = app.view(Consistency::Linearizable, request.deadline).await?;
    if factor::find(&rows, visit.account, user, FactorId::new(app.draw_id(request)?))?.is_none() {
        return back(visit);
    }
    codes_page(visit, &codes, visit.at("factors", &[("ui_locales", visit.texts.tag)]))
}

/// Shows recovery codes once; `on` is the address of the next page.
pub(super) fn codes_page(visit: &Visit<'_>, codes: &[Secret<String>], on: String) -> Answer {
    let browser = visit.browser.as_ref();
    let signed_in_as = browser.map(|browser| signed_in_as(visit, browser)).transpose()?.unwrap_or_default();
    let page = RecoveryCodes { frame: visit.frame(None)?, codes, signed_in_as, on };
    visit.show_own(StatusCode::OK, &page).map(with_script)
}

fn ask_before_new_codes(visit: &Visit<'_>) -> Answer {
    let t = visit.texts;
    ask(
        visit,
        t.new_codes,
        &[t.new_codes_hint],
        t.new_codes,
        &[("step", "new_codes".to_owned()), visit.once()?],
    )
}

fn ask_before_removal(visit: &Visit<'_>, browser: &Browser, id: FactorId) -> Answer {
    let (t, all) = (visit.texts, factors_of(visit, browser)?);
    let Some(factor) = all.iter().find(|factor| factor.id == id) else { return back(visit) };
    let title = match factor.kind {
        FactorKind::Passkey(Passkey { is_security_key: true, .. }) => t.remove_security_key,
        FactorKind::Passkey(_) => t.remove_passkey,
        FactorKind::Sms(_) => t.remove_phone,
        FactorKind::Totp(_) | FactorKind::RecoveryCodes(_) => t.remove_title,
    };
    let number = factor.active_phone().map(PhoneNumber::masked);
    let mut texts = vec![factor.label.as_str()];
    texts.extend(number.as_deref());
    let now = visit.api.app.now(&visit.view);
    if let Some(user) = user_of(visit, browser)?
        && ldap::has_any_password(&visit.view, visit.account, user.id)?
        && factor::is_required_because_of(&visit.view, visit.account, &user, id, now)?
    {
        texts.push(t.remove_hint);
    }
    if let Principal::User(user) = browser.session.principal
        && factor::is_only_way_in(&visit.view, visit.account, user, factor)?
    {
        texts.push(t.passkey_needed);
    }
    let page = RemoveFactor { frame: visit.frame(None)?, title, texts: &texts, factor: id.to_string() };
    visit.show_own(StatusCode::OK, &page)
}

pub(super) fn ask(
    visit: &Visit<'_>,
    title: &str,
    texts: &[&str],
    yes: &str,
    hidden: &[(&'static str, String)],
) -> Answer {
    let (frame, no) = (visit.frame(None)?, visit.texts.cancel);
    let page = Question { frame, title, texts, action: "factors", hidden, yes, no, back: "factors" };
    visit.show_own(StatusCode::OK, &page)
}

/// Runs a command for the signed-in user, and shows the list again.
pub(super) async fn change(
    visit: &Visit<'_>,
    caller: &Caller,
    command: impl FnOnce(UserId) -> FactorCommand,
) -> Answer {
    execute(visit, caller, |user| Action::Factor(command(user))).await
}

async fn remove(visit: &Visit<'_>, caller: &Caller, id: FactorId, signs_out: bool) -> Answer {
    let (principal, own) = (caller.principal(), caller.session());
    let Principal::User(user) = principal else { return back(visit) };

    // She may have removed it in another tab, without signing the phone out.
    let is_gone = factor::find(&visit.view, visit.account, user, id)?.is_none();
    let action = if is_gone && signs_out {
        Action::EndSessions { principal, except: Some(own) }
    } else {
        factor::removal(user, id, signs_out, own)
    };
    execute(visit, caller, |_| action).await
}

async fn execute(visit: &Visit<'_>, caller: &Caller, action: impl FnOnce(UserId) -> Action) -> Answer {
    let Principal::User(user) = caller.principal() else { return back(visit) };
    let request = visit.call.request_once();
    let command = caller.command(&request, Vec::new(), action(user));

    match visit.api.app.execute(&command, &request).await {
        // The user has already removed it, in another tab.
        Ok(_) | Err(Failure::Rejected(Rejection::NotFound(_))) => back(visit),
        Err(Failure::Rejected(Rejection::LastCredential)) => {
            let (t, on) = (visit.texts, visit.at("factors", &[("ui_locales", visit.texts.tag)]));
            visit.message_page(
                StatusCode::CONFLICT,
                MessagePage { title: t.passkey, text: t.passkey_needed, on: Some((&on, t.proceed)) },
            )
        }
        Err(failure) => refuse(visit, caller, failure),
    }
}
