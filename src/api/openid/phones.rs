//! The two pages that add a phone: one asks for the number, and one for the code that was sent to it. Signed-in users reach them
//! from their factors, and users who must have a factor from the sign-in.

use serde::Deserialize;
use warp::http::StatusCode;

use super::factor::{PendingSignIn, begin_anew, brought_back, complete_sign_in, explain_failed_change};
use super::factors::{Step, back, first_codes, in_session, refuse};
use super::pages::OneField;
use super::pending::PendingRequest;
use super::sign_in::{Refusal, code_refusal, in_time};
use super::visit::Visit;
use crate::Answer;
use crate::app::factors::Recipient;
use crate::app::{Caller, Failure, Request};
use crate::domain::sms::PhoneNumber;
use crate::domain::{FactorId, Label, Rejection};
use crate::http::problem::Problem;
use crate::secret::Secret;

/// The step of a sign-in that adds a phone, as its forms name it.
pub(super) const NEW_PHONE: &str = "new_phone";

#[derive(Deserialize)]
struct Form {
    /// The number as it was typed. The page for the code sends it back, for another message.
    phone: Option<String>,
    code: Option<Secret<String>>,
    /// Set by the button for another message. The typed code is then ignored.
    again: Option<String>,
}

/// What a form asks for.
enum Submission {
    /// The page for the number, with the error for an invalid one.
    Number(Option<Refusal>),
    Send(PhoneNumber),
    Verify(Secret<String>),
}

struct PhonePages<'v> {
    visit: &'v Visit<'v>,
    action: &'static str,
    hidden: Vec<(&'static str, String)>,
    back: String,
    form: Form,
}

/// Adds a phone for a signed-in user. `waiting` is the unconfirmed factor, once a code was sent.
pub(super) async fn add(visit: &Visit<'_>, caller: &Caller, waiting: Option<FactorId>) -> Answer {
    let (app, t, request) = (&visit.api.app, visit.texts, in_session(visit, caller)?);
    let pages = |factor: Option<FactorId>| {
        let mut hidden = vec![("step", Step::AddPhone.name().to_owned())];
        hidden.extend(factor.map(|id| ("factor", id.to_string())));
        PhonePages::new(visit, "factors", hidden, visit.at("factors", &[("ui_locales", t.tag)]))
    };
    let mut current = pages(waiting)?;
    let failure = match (current.submission(), waiting) {
        (Submission::Number(refusal), _) => match app.check_may_add_phone(caller, &request).await {
            Ok(()) => return current.ask_for_number(refusal.as_ref()),
            Err(failure) => return refuse(visit, caller, failure),
        },
        (Submission::Send(number), _) => {
            let adding = app.add_phone(caller, number, Label::parse(t.phone_number)?, Some(t.tag), &request);
            match in_time(visit, adding).await {
                Ok((id, _)) => return pages(Some(id))?.ask_for_code(None),
                Err(failure) => failure,
            }
        }
        (Submission::Verify(code), Some(id)) => {
            match app.confirm_phone(caller, id, code.expose(), &request).await {
                Ok(_) => return first_codes(visit, caller, id).await,
                // A later message has replaced this factor.
                Err(Failure::Rejected(Rejection::NotFound(_))) => Failure::WrongCode,
                Err(failure) => failure,
            }
        }
        (Submission::Verify(_), None) => return back(visit),
    };
    let refusal = code_refusal(visit, &failure).ok_or(failure)?;
    if waiting.is_some() {
        current.ask_for_code(Some(&refusal))
    } else {
        current.ask_for_number(Some(&refusal))
    }
}

/// Adds a phone as the first factor of a user who cannot sign in without one.
pub(super) async fn enrol(
    visit: Visit<'_>,
    pending: PendingRequest,
    sign_in: PendingSignIn<'_>,
    request: &Request,
) -> Answer {
    let (app, t, account) = (&visit.api.app, visit.texts, visit.account);
    let hidden = brought_back(&visit, &pending, sign_in, NEW_PHONE);
    let mut pages = PhonePages::new(&visit, "factor", hidden, pending.through(&visit, "sign-in"))?;
    let was_sent = pages.form.code.is_some() || pages.form.again.is_some();
    let failure = match pages.submission() {
        Submission::Number(refusal) => return pages.ask_for_number(refusal.as_ref()),
        Submission::Send(number) => {
            let sending =
                app.send_sign_in_sms(account, sign_in.flow, Recipient::New(number), Some(t.tag), request);
            match in_time(&visit, sending).await {
                Ok(_) => return pages.ask_for_code(None),
                Err(failure) => failure,
            }
        }
        Submission::Verify(code) => {
            let adding = app.sign_in_by_new_phone(
                account,
                sign_in.flow,
                code.expose(),
                Label::parse(t.phone_number)?,
                request,
            );
            match in_time(&visit, adding).await {
                Ok(tokens) => return complete_sign_in(visit, pending, tokens, sign_in, true).await,
                Err(failure) => failure,
            }
        }
    };
    if let Some(page) = explain_failed_change(&visit, &pending, sign_in, &failure) {
        return page;
    }

    let is_over = failure == Failure::Rejected(Rejection::Unauthenticated);
    let refusal = code_refusal(&visit, &failure).ok_or(failure)?;
    if is_over {
        return begin_anew(&visit, &pending, sign_in, &refusal);
    }
    if was_sent { pages.ask_for_code(Some(&refusal)) } else { pages.ask_for_number(Some(&refusal)) }
}

impl<'v> PhonePages<'v> {
    fn new(
        visit: &'v Visit<'v>,
        action: &'static str,
        mut hidden: Vec<(&'static str, String)>,
        back: String,
    ) -> Result<Self, Problem> {
        hidden.push(visit.once()?);
        Ok(Self { visit, action, hidden, back, form: visit.call.form_with_resources()?.0 })
    }

    fn submission(&mut self) -> Submission {
        match (self.form.phone.as_deref().map(PhoneNumber::parse), self.form.code.take()) {
            (None, _) => Submission::Number(None),
            (Some(Err(_)), _) => Submission::Number(Some(Refusal::invalid(self.visit.texts.wrong_phone))),
            (Some(Ok(_)), Some(code)) if self.form.again.is_none() => Submission::Verify(code),
            (Some(Ok(number)), _) => Submission::Send(number),
        }
    }

    fn ask_for_number(&self, refusal: Option<&Refusal>) -> Answer {
        self.show(self.number_page()?, refusal)
    }

    fn ask_for_code(&self, refusal: Option<&Refusal>) -> Answer {
        let (t, phone) = (self.visit.texts, self.form.phone.clone().unwrap_or_default());
        // The groups of digits must keep their order on a right-to-left page.
        let text = format!("\u{2066}{phone}\u{2069}");
        let hidden = [self.hidden.as_slice(), &[("phone", phone)]].concat();
        let page = OneField {
            text: &text,
            hidden: &hidden,
            field: "code",
            keyboard: "numeric",
            autocomplete: "one-time-code",
            label: t.sms_code,
            typed: "",
            button: t.proceed,
            again: Some(t.resend_sms),
            ..self.number_page()?
        };
        self.show(page, refusal)
    }

    fn number_page(&self) -> Result<OneField<'_>, Problem> {
        let t = self.visit.texts;
        Ok(OneField {
            frame: self.visit.frame(None)?,
            title: t.add_phone,
            text: t.sms_risk,
            action: self.action,
            hidden: &self.hidden,
            field: "phone",
            keyboard: "tel",
            autocomplete: "tel",
            label: t.phone_field,
            typed: self.form.phone.as_deref().unwrap_or_default(),
            error: None,
            button: t.send_sms,
            again: None,
            back: self.back.clone(),
        })
    }

    fn show(&self, page: OneField<'_>, refusal: Option<&Refusal>) -> Answer {
        let Some(refusal) = refusal else { return self.visit.show(StatusCode::OK, &page) };
        refusal.shown_on(self.visit.show(refusal.status, &OneField { error: Some(&refusal.text), ..page }))
    }
}
