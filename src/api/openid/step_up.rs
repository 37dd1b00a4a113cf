//! Step-up authentication before a change of factors: a new sign-in, or a code from an email.

use serde::Deserialize;
use warp::http::StatusCode;
use warp::reply::Response;

use super::factors::{Step, back};
use super::pages::StepUpCode;
use super::pending::PendingRequest;
use super::providers::ask_for_provider_mfa;
use super::providers::notice::Notice;
use super::sign_in::{Refusal, SignInInput, code_refusal, sign_in_page, sign_in_page_with};
use super::texts::fill;
use super::visit::Visit;
use crate::Answer;
use crate::app::{Caller, Failure};
use crate::domain::directory::ldap;
use crate::domain::federation::sessions::via;
use crate::domain::{Principal, Rejection, UserId, factor, mail, readable, user};
use crate::http::problem::Problem;
use crate::secret::Secret;

#[derive(Deserialize)]
struct Form {
    code: Option<Secret<String>>,
    /// Set by the button for another email. The typed code is then ignored.
    resend: Option<String>,
    /// The factor to remove, and whether that signs out everywhere else.
    factor: Option<String>,
    sign_out: Option<String>,
}

/// Asks the user to sign in again, because another person may be using an open session. The sign-in includes a factor of the
/// user, unless an email code can replace it: the user may have lost the passkey.
pub(super) fn sign_in_again(visit: &Visit<'_>, caller: &Caller) -> Answer {
    let Principal::User(user) = caller.principal() else { return back(visit) };
    if let Some(page) = ask_for_provider_mfa(visit, &PendingRequest::step_up(true))? {
        return Ok(page);
    }

    let now = visit.api.app.now(&visit.view);
    let needs_factor = !factor::accepts_email_code(&visit.view, visit.account, user, now)?;
    if via(&visit.view, visit.account, caller.session())?.is_some() {
        // This user may have no password to enter again.
        let (pending, notice) = (PendingRequest::step_up(needs_factor), Notice::sign_in_again(visit));
        return sign_in_page_with(visit, StatusCode::OK, &pending, None, Some(notice));
    }
    let t = visit.texts;
    let typed = SignInInput {
        login: caller.name(),
        error: Some(if ldap::has_any_password(&visit.view, visit.account, user)? {
            t.sign_in_again
        } else {
            t.sign_in_anew
        }),
        ..SignInInput::default()
    };
    sign_in_page(visit, StatusCode::OK, &PendingRequest::step_up(needs_factor), Some(typed))
}

/// Sends a code, and asks for it. `then` is the step that waits.
pub(super) async fn send_code(visit: &Visit<'_>, caller: &Caller, then: Step) -> Answer {
    let Principal::User(user) = caller.principal() else { return back(visit) };
    match visit.api.app.ask_step_up_code(caller, user, visit.texts.tag, &visit.request_once()?).await {
        Ok(()) => code_page(visit, user, then, None),
        // The code of an earlier email may still work.
        Err(Failure::Rejected(Rejection::LimitReached { .. })) => {
            code_page(visit, user, then, Some(&no_email_sent(visit, user)?))
        }
        Err(failure) => Err(failure.into()),
    }
}

/// Checks the code. Returns the page to show, or `None` if `then` can go on.
pub(super) async fn check_code(
    visit: &Visit<'_>,
    caller: &Caller,
    then: Step,
) -> Result<Option<Response>, Problem> {
    let Principal::User(user) = caller.principal() else { return back(visit).map(Some) };
    let (app, (Form { code, resend, .. }, _)) = (&visit.api.app, visit.call.form_with_resources()?);
    let Some(code) = code.filter(|_| resend.is_none()) else {
        return send_code(visit, caller, then).await.map(Some);
    };
    let failure = match app.confirm_address_by_code(caller, code.expose(), &visit.call.request_once()).await {
        Ok(_) => return Ok(None),
        Err(Failure::Rejected(Rejection::LinkExpired)) => {
            // A reload sends the code again that this session has just used.
            let (view, session) = (&visit.view, caller.session());
            if factor::check_own_change(view, visit.account, user, session, app.now(view)).is_ok() {
                return Ok(None);
            }
            Failure::WrongCode
        }
        Err(failure) => failure,
    };
    let refusal = code_refusal(visit, &failure).ok_or(failure)?;
    code_page(visit, user, then, Some(&refusal)).map(Some)
}

/// Says that the user has received too many emails with a code, and when the next one can be sent.
pub(super) fn no_email_sent(visit: &Visit<'_>, user: UserId) -> Result<Refusal, Problem> {
    let next = mail::next_confirmation_at(&visit.view, visit.account, user)?;
    let seconds = next.0.saturating_sub(visit.api.app.now(&visit.view).0).div_ceil(1_000).max(1);
    let text = fill(visit.texts.no_email_sent, &[("minutes", &seconds.div_ceil(60).to_string())]);
    Ok(Refusal::wait(text, seconds))
}

fn code_page(visit: &Visit<'_>, user: UserId, then: Step, refusal: Option<&Refusal>) -> Answer {
    let found = user::find(&visit.view, visit.account, user)?;
    let email = found.and_then(|row| row.value.email).map_or_default(String::from);
    let (Form { factor, sign_out, .. }, _) = visit.call.form_with_resources()?;
    let mut hidden = vec![("step", Step::ConfirmAddress.name().to_owned()), ("then", then.name().to_owned())];
    hidden.extend(factor.map(|id| ("factor", id)));
    hidden.extend(sign_out.map(|choice| ("sign_out", choice)));
    hidden.push(visit.once()?);
    let page = StepUpCode {
        frame: visit.frame(None)?,
        email: &readable(&email),
        hidden: &hidden,
        error: refusal.map(|refusal| refusal.text.as_str()),
        has_passkey: factor::has_any(&visit.view, visit.account, user)?,
    };
    match refusal {
        Some(refusal) => refusal.shown_on(visit.show_own(refusal.status, &page)),
        None => visit.show_own(StatusCode::OK, &page),
    }
}
