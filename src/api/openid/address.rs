//! Changes and confirms the e-mail address of the signed-in user.

use warp::http::StatusCode;

use super::factors::{ask, back};
use super::pages::OneField;
use super::sign_in::code_refusal;
use super::step_up::no_email_sent;
use super::visit::Visit;
use crate::Answer;
use crate::app::{Caller, Failure};
use crate::domain::{Email, Principal, Rejection, user};
use crate::secret::Secret;
use crate::typed::recipient;

/// Sends a mail to the given address, or to the current one without it, and accepts the code from that mail. The code is for
/// users who read the mail on another device.
pub(super) async fn confirm_address(
    visit: &Visit<'_>,
    caller: &Caller,
    email: Option<String>,
    code: Option<Secret<String>>,
) -> Answer {
    let (app, t, request) = (&visit.api.app, visit.texts, visit.request_once()?);
    let Principal::User(user) = caller.principal() else { return back(visit) };
    let email = match email {
        Some(typed) => match recipient(&visit.view, &typed) {
            Ok(email) => Some(email),
            Err(_) => return address_page(visit, &typed, t.bad_email),
        },
        None => user::find(&visit.view, visit.account, user)?.and_then(|row| row.value.email),
    };
    let Some(email) = email else { return back(visit) };
    let Some(code) = code else {
        return match app.ask_address(caller, user, email.clone(), Some(t.tag), &request).await {
            Ok(_) => code_page(visit, StatusCode::OK, &email, None),
            Err(Failure::Rejected(Rejection::LimitReached { .. })) => {
                let refusal = no_email_sent(visit, user)?;
                let mut page = refusal.shown_on(address_page(visit, email.as_str(), &refusal.text))?;
                *page.status_mut() = refusal.status;
                Ok(page)
            }
            Err(Failure::Rejected(Rejection::Forbidden(_))) => {
                address_page(visit, email.as_str(), t.administrator_only)
            }
            Err(failure) => Err(failure.into()),
        };
    };
    match app.confirm_address_by_code(caller, code.expose(), &request).await {
        Ok(_) => back(visit),
        Err(Failure::Rejected(Rejection::EmailTaken)) => address_page(visit, email.as_str(), t.taken),
        // Too many codes were wrong, or the code has expired: the user needs another mail.
        Err(Failure::Rejected(Rejection::LinkExpired)) => {
            ask(visit, t.confirm_address, &[t.wrong_code], t.send_link, &brought_back(&email))
        }
        Err(failure) => {
            let refusal = code_refusal(visit, &failure).ok_or(failure)?;
            refusal.shown_on(code_page(visit, refusal.status, &email, Some(&refusal.text)))
        }
    }
}

/// Asks for another address.
fn address_page(visit: &Visit<'_>, typed: &str, error: &str) -> Answer {
    let t = visit.texts;
    let page = OneField {
        frame: visit.frame(None)?,
        title: t.confirm_address,
        text: "",
        action: "factors",
        hidden: &[("step", "confirm_address".to_owned())],
        field: "email",
        keyboard: "email",
        autocomplete: "email",
        label: t.email,
        typed,
        error: Some(error),
        button: t.send_link,
        again: None,
        back: visit.at("factors", &[("ui_locales", t.tag)]),
    };
    visit.show_own(StatusCode::UNPROCESSABLE_ENTITY, &page)
}

/// The hidden fields of forms that ask for a code from a mail, or for another mail.
fn brought_back(email: &Email) -> [(&'static str, String); 2] {
    [("step", "confirm_address".to_owned()), ("email", email.to_string())]
}

fn code_page(visit: &Visit<'_>, status: StatusCode, email: &Email, error: Option<&str>) -> Answer {
    let t = visit.texts;
    let text = visit.fill(t.link_sent, &[("email", email.as_str())]);
    let page = OneField {
        frame: visit.frame(None)?,
        title: t.check_mail,
        text: &text,
        action: "factors",
        hidden: &brought_back(email),
        field: "code",
        keyboard: "numeric",
        autocomplete: "one-time-code",
        label: t.mail_code,
        typed: "",
        error,
        button: t.proceed,
        again: None,
        back: visit.at("factors", &[("ui_locales", t.tag)]),
    };
    visit.show_own(status, &page)
}
