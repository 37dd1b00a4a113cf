//! Sign-in with a code from a mail, if the account allows it.
//!
//! Only the page that requested the code accepts it, so the code cannot sign in another browser.

use serde::Deserialize;
use warp::http::StatusCode;

use super::authorize::invalid_request_page;
use super::factor::{PendingSignIn, ask_factor};
use super::pages::OneField;
use super::pending::{PendingRequest, pending_request};
use super::providers::by_domain;
use super::sign_in::{
    SignInInput, browser_terms, code_refusal, complete_sign_in, form_fields, in_time, refusal, sign_in_page,
};
use super::texts::sentences;
use super::visit::Visit;
use super::way_back;
use crate::app::Failure;
use crate::call::Call;
use crate::domain::mail::link::MAX_WRONG_CODES;
use crate::domain::{Rejection, mail, sign_in};
use crate::leader::Gate;
use crate::secret::Secret;
use crate::{Answer, Api};

#[derive(Deserialize)]
struct Form {
    login: Option<String>,
    keep: Option<String>,
    flow: Option<String>,
    code: Option<Secret<String>>,
    /// The number of wrong codes so far.
    wrong: Option<String>,
    /// Set by the button for another mail. The typed code is then ignored.
    again: Option<String>,
}

const PAGE: &str = "email-code";

/// Whether the sign-in page offers this.
pub(super) fn is_offered(visit: &Visit<'_>) -> Result<bool, Rejection> {
    Ok(sign_in::of(&visit.view, visit.account)?.by_mail && mail::is_configured(&visit.view)?)
}

/// Mails a code, or accepts it.
pub(super) async fn sign_in_by_mail(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let pending = match pending_request(&mut visit, call.form_with_resources()?.0)? {
        Ok(pending) => pending,
        Err(invalid) => return invalid_request_page(&visit, &invalid),
    };
    if visit.is_foreign {
        return sign_in_page(&visit, visit.status(), &pending, None);
    }
    let (Form { login, keep, flow, code, wrong, again }, _) = call.form_with_resources()?;
    let (login, keep_signed_in) = (login.unwrap_or_default(), keep.is_some());
    match flow.clone().zip(code).filter(|_| again.as_deref() != Some("yes")) {
        Some((flow, code)) => {
            let sign_in = PendingSignIn { flow: &flow, login: &login, keep_signed_in, is_change: false };
            let wrong = wrong.and_then(|wrong| wrong.parse().ok()).unwrap_or_default();
            take_code(visit, pending, sign_in, &code, wrong).await
        }
        None if login.trim().is_empty() => {
            login_page(&visit, StatusCode::OK, &pending, "", keep_signed_in, None)
        }
        None => ask_code(&visit, &pending, &login, flow.as_deref(), keep_signed_in).await,
    }
}

/// Asks for the name or address of the user who gets the mail.
fn login_page(
    visit: &Visit<'_>,
    status: StatusCode,
    pending: &PendingRequest,
    login: &str,
    keep_signed_in: bool,
    error: Option<&str>,
) -> Answer {
    let (t, mut hidden) = (visit.texts, form_fields(visit, pending, keep_signed_in));
    hidden.push(visit.once()?);
    let page = OneField {
        frame: visit.frame(None)?,
        title: t.send_code,
        text: "",
        action: PAGE,
        hidden: &hidden,
        field: "login",
        keyboard: "email",
        autocomplete: "username",
        label: t.login,
        typed: login,
        error,
        button: t.send_code,
        again: None,
        back: pending.through(visit, "sign-in"),
    };
    visit.show(status, &page)
}

/// The reply is the same whether the user exists or not.
async fn ask_code(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    login: &str,
    earlier: Option<&str>,
    keep_signed_in: bool,
) -> Answer {
    if let Some(response) = by_domain::route(visit, pending, login)? {
        return Ok(response);
    }

    let (app, tag, request) = (&visit.api.app, visit.texts.tag, visit.request()?);
    match app
        .ask_mail_code_again(visit.account, (login.trim(), earlier), Some(tag), Gate::Page, &request)
        .await
    {
        Ok(flow) => {
            let sign_in = PendingSignIn { flow: &flow, login, keep_signed_in, is_change: false };
            way_back::remember(visit, pending, code_page(visit, StatusCode::OK, pending, sign_in, 0, None))
        }
        Err(failure) => {
            let refusal = refusal(visit, &failure).ok_or(failure)?;
            let typed =
                SignInInput { login, keep_signed_in, error: Some(&refusal.text), passkey_error: None };
            refusal.shown_on(sign_in_page(visit, refusal.status, pending, Some(typed)))
        }
    }
}

fn code_page(
    visit: &Visit<'_>,
    status: StatusCode,
    pending: &PendingRequest,
    sign_in: PendingSignIn<'_>,
    wrong: u32,
    error: Option<&str>,
) -> Answer {
    let (t, mut hidden) = (visit.texts, form_fields(visit, pending, sign_in.keep_signed_in));
    let PendingSignIn { flow, login, .. } = sign_in;
    hidden.extend([("flow", flow.to_owned()), ("login", login.to_owned()), ("wrong", wrong.to_string())]);
    hidden.push(visit.once()?);
    let page = OneField {
        frame: visit.frame(None)?,
        title: t.check_mail,
        text: t.reset_sent,
        action: PAGE,
        hidden: &hidden,
        field: "code",
        keyboard: "numeric",
        autocomplete: "one-time-code",
        label: t.mail_code,
        typed: "",
        error,
        button: t.sign_in,
        again: Some(t.send_code),
        back: pending.through(visit, "sign-in"),
    };
    visit.show(status, &page)
}

/// `wrong` is the number of wrong codes so far. The page counts them: a count from the log would reveal whether the user exists.
async fn take_code(
    visit: Visit<'_>,
    pending: PendingRequest,
    sign_in: PendingSignIn<'_>,
    code: &Secret<String>,
    wrong: u32,
) -> Answer {
    let (call, account, keep_signed_in) = (visit.call, visit.account, sign_in.keep_signed_in);
    // A form that is sent twice counts as one attempt.
    let said = call.form_text()?.as_bytes();
    let request = call.request_once().keyed(account.as_str(), "", sign_in.flow, call.route, said).attempt(0);
    let (app, terms) = (&visit.api.app, browser_terms(&visit, &pending, keep_signed_in));
    let signing_in = app.sign_in_with_mail_code(account, sign_in.flow, code.expose(), &terms, &request);
    let signed_in = in_time(&visit, signing_in).await;
    match signed_in {
        Ok(tokens) => complete_sign_in(visit, tokens, keep_signed_in, |visit| pending.resume(visit)).await,
        Err(Failure::FactorNeeded(challenge)) => {
            ask_factor(&visit, &pending, PendingSignIn { flow: &challenge.flow, ..sign_in }, &challenge).await
        }
        Err(failure) => {
            let is_late = failure == Failure::Rejected(Rejection::Unauthenticated);
            let is_wrong = failure == Failure::Rejected(Rejection::BadCredentials);
            let wrong = wrong.saturating_add(u32::from(is_wrong));
            let refusal = code_refusal(&visit, &failure).ok_or(failure)?;
            let over = if is_late {
                Some(visit.texts.page_expired)
            } else {
                sentences(visit.texts.codes_blocked).next().filter(|_| wrong >= MAX_WRONG_CODES)
            };
            refusal.shown_on(if over.is_some() {
                login_page(&visit, refusal.status, &pending, sign_in.login, keep_signed_in, over)
            } else {
                code_page(&visit, refusal.status, &pending, sign_in, wrong, Some(&refusal.text))
            })
        }
    }
}
