//! Changes and confirms the e-mail address of the signed-in user, on the page of second factors. Adding the first second factor
//! also needs a code from a mail.

use warp::http::StatusCode;

use super::factors::{Step, add, add_passkey, ask, back, factors_page};
use super::pages::OneField;
use super::sign_in::code_refusal;
use super::texts::fill;
use super::visit::Visit;
use crate::api::Answer;
use crate::api::typed::recipient;
use crate::app::{Caller, Failure};
use crate::domain::{Email, Principal, Rejection, user};
use crate::secret::Secret;

/// Sends a mail to the given address, or to the current one without it, and accepts the code from that mail. The code is for
/// users who read the mail on another device. Adding the first second factor needs such a code too: `then` is the step that
/// adds it.
pub(super) async fn confirm_address(
    visit: &Visit<'_>,
    caller: &Caller,
    email: Option<String>,
    code: Option<Secret<String>>,
    then: Option<Step>,
) -> Answer {
    let (app, t, request) = (&visit.api.app, visit.texts, visit.request_once()?);
    let Principal::User(user) = caller.principal() else { return back(visit) };
    let email = match email.filter(|_| then.is_none()) {
        Some(typed) => match recipient(&visit.view, &typed) {
            Ok(email) => Some(email),
            Err(_) => return factors_page(visit, Some((typed.as_str(), t.bad_email))),
        },
        None => user::find(&visit.view, visit.account, user)?.and_then(|row| row.value.email),
    };
    let Some(email) = email else { return back(visit) };
    let Some(code) = code else {
        return match app.ask_address(caller, user, email.clone(), Some(t.tag), &request).await {
            // A user who has reached the limit already has some mails.
            Ok(_) | Err(Failure::Rejected(Rejection::LimitReached { .. })) => {
                code_page(visit, StatusCode::OK, &email, then, None)
            }
            Err(Failure::Rejected(Rejection::Forbidden(_))) => {
                factors_page(visit, Some((email.as_str(), t.administrator_only)))
            }
            Err(failure) => Err(failure.into()),
        };
    };
    match app.confirm_address_by_code(caller, code.expose(), &request).await {
        Ok(_) => match then {
            Some(Step::Add) => add(visit, caller).await,
            Some(step @ (Step::AddPasskey | Step::AddSecurityKey)) => {
                add_passkey(visit, caller, step, None).await
            }
            Some(_) | None => back(visit),
        },
        Err(Failure::Rejected(Rejection::EmailTaken)) => factors_page(visit, Some((email.as_str(), t.taken))),
        // Too many codes were wrong, or the code has expired: the user needs another mail.
        Err(Failure::Rejected(Rejection::LinkExpired)) => {
            let again = if then.is_some() { t.send_code } else { t.send_link };
            ask(visit, t.confirm_address, &[t.wrong_code], again, &brought_back(&email, then))
        }
        Err(failure) => {
            let refusal = code_refusal(visit, &failure).ok_or(failure)?;
            refusal.shown_on(code_page(visit, refusal.status, &email, then, Some(&refusal.text)))
        }
    }
}

/// The hidden fields of forms that ask for a code from a mail, or for another mail.
fn brought_back(email: &Email, then: Option<Step>) -> Vec<(&'static str, String)> {
    let more = match then {
        Some(Step::AddPasskey) => ("then", "add_passkey".to_owned()),
        Some(Step::AddSecurityKey) => ("then", "add_security_key".to_owned()),
        Some(_) => ("then", "add".to_owned()),
        None => ("email", email.to_string()),
    };
    vec![("step", "confirm_address".to_owned()), more]
}

fn code_page(
    visit: &Visit<'_>,
    status: StatusCode,
    email: &Email,
    then: Option<Step>,
    error: Option<&str>,
) -> Answer {
    let t = visit.texts;
    let to = [("email", email.as_str())];
    // The link confirms the address, but does not add the factor.
    let text = if then.is_some() { crate::domain::readable(email.as_str()) } else { fill(t.link_sent, &to) };
    let page = OneField {
        frame: visit.frame(None)?,
        title: t.check_mail,
        text: &text,
        action: "factors",
        hidden: &brought_back(email, then),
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
