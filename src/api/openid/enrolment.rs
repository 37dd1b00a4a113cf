//! Adds a second factor during the sign-in, for users who need one and have none: an authenticator app, a passkey, a security
//! key or a [phone](super::phones). If the address of the user is confirmed, the user first types a code from a mail.

use serde_json::Value;
use warp::http::StatusCode;

use super::factor::{PendingSignIn, begin_anew, brought_back};
use super::factor_names;
use super::pages::{FirstFactor, OneField, TotpEnrolment, with_script};
use super::passkeys::{default_name, elsewhere, is_security_key};
use super::pending::PendingRequest;
use super::sign_in::{Refusal, code_refusal, in_time};
use super::visit::Visit;
use crate::Answer;
use crate::app::factors::Enrolment;
use crate::app::tokens::Tokens;
use crate::app::{Failure, Request};
use crate::domain::sign_in::{Kind, allows};
use crate::domain::{Label, Rejection};
use crate::secret::Secret;

/// The steps that such a sign-in waits for, as its forms name them: a code from a mail, and then a new factor.
pub(super) const MAIL_CODE: &str = "mail_code";
pub(super) const NEW_FACTOR: &str = "new_factor";

/// Shows the page for the next step.
pub(super) async fn begin(visit: &Visit<'_>, pending: &PendingRequest, sign_in: PendingSignIn<'_>) -> Answer {
    let (language, request) = (Some(visit.texts.tag), visit.call.request_once());
    match visit
        .api
        .app
        .enrol(visit.account, sign_in.flow, language, visit.sent_once().as_deref(), &request)
        .await
    {
        Ok((Enrolment::MailCode, flow)) => {
            code_page(visit, StatusCode::OK, pending, PendingSignIn { flow: &flow, ..sign_in }, None)
        }
        Ok((Enrolment::Factor(app), flow)) => {
            let (totp, sign_in) = (app.map(TotpEnrolment::from), PendingSignIn { flow: &flow, ..sign_in });
            factor_page(visit, StatusCode::OK, pending, sign_in, totp.as_ref(), (None, None))
        }
        Err(failure) => begin_anew(visit, pending, sign_in, &code_refusal(visit, &failure).ok_or(failure)?),
    }
}

pub(super) fn code_page(
    visit: &Visit<'_>,
    status: StatusCode,
    pending: &PendingRequest,
    sign_in: PendingSignIn<'_>,
    error: Option<&str>,
) -> Answer {
    let (t, hidden) = (visit.texts, brought_back(visit, pending, sign_in, MAIL_CODE));
    let page = OneField {
        frame: visit.frame(None)?.with_form("factor", hidden.clone()),
        title: t.check_mail,
        text: t.must_add_factor,
        action: "factor",
        hidden: &hidden,
        field: "code",
        keyboard: "numeric",
        autocomplete: "one-time-code",
        label: t.mail_code,
        typed: "",
        error,
        button: t.proceed,
        again: Some(t.send_code),
        back: pending.through(visit, "sign-in"),
    };
    visit.show(status, &page)
}

/// Accepts the code, or sends another one if the form has none.
pub(super) async fn take_code(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    sign_in: PendingSignIn<'_>,
    code: Option<Secret<String>>,
    request: &Request,
) -> Answer {
    let Some(code) = code else { return begin(visit, pending, sign_in).await };
    let taking = visit.api.app.take_mail_code(visit.account, sign_in.flow, code.expose(), request);
    let taken = in_time(visit, taking).await;
    match taken {
        Ok(flow) => begin(visit, pending, PendingSignIn { flow: &flow, ..sign_in }).await,
        Err(failure) => {
            let is_over = failure == Failure::Rejected(Rejection::Unauthenticated);
            let refusal = code_refusal(visit, &failure).ok_or(failure)?;
            if is_over {
                return begin_anew(visit, pending, sign_in, &refusal);
            }
            refusal.shown_on(code_page(visit, refusal.status, pending, sign_in, Some(&refusal.text)))
        }
    }
}

/// `wrong` has the error for a code of the app, and the error for a passkey.
fn factor_page(
    visit: &Visit<'_>,
    status: StatusCode,
    pending: &PendingRequest,
    sign_in: PendingSignIn<'_>,
    totp: Option<&TotpEnrolment>,
    wrong: (Option<&str>, Option<&str>),
) -> Answer {
    let (back, (error, passkey_error)) = (pending.through(visit, "sign-in"), wrong);
    let may_add = allows(&visit.view, visit.account, Kind::Passkey)?;
    let passkeys = elsewhere(visit, back.clone()).filter(|_| may_add);
    let hidden = brought_back(visit, pending, sign_in, NEW_FACTOR);
    // In another language, the page shows the same key.
    let key = totp
        .into_iter()
        .flat_map(|totp| [("key", totp.key.expose().clone()), ("uri", totp.uri.expose().clone())]);
    let page = FirstFactor {
        frame: visit.frame(None)?.with_form("factor", hidden.iter().cloned().chain(key).collect()),
        hidden: &hidden,
        totp,
        label: factor_names::typed(visit).map_or_default(String::from),
        error,
        passkeys,
        passkey_error,
        takes_phone: visit.api.app.may_add_phone_in(&visit.view, visit.account, sign_in.flow)?,
        back,
    };
    visit.show(status, &page).map(with_script)
}

/// Shows the page with the key that its form has sent back.
pub(super) fn show_again(
    visit: &Visit<'_>,
    status: StatusCode,
    pending: &PendingRequest,
    sign_in: PendingSignIn<'_>,
    wrong: (Option<&str>, Option<&str>),
) -> Answer {
    let totp: Option<TotpEnrolment> = visit.call.form_with_resources().ok().map(|(totp, _)| totp);
    factor_page(visit, status, pending, sign_in, totp.as_ref(), wrong)
}

/// Shows the same page again, with the error for a passkey or a code.
pub(super) fn ask_again(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    sign_in: PendingSignIn<'_>,
    is_passkey: bool,
    refusal: &Refusal,
) -> Answer {
    let error = Some(refusal.text.as_str());
    let wrong = if is_passkey { (None, error) } else { (error, None) };
    refusal.shown_on(show_again(visit, refusal.status, pending, sign_in, wrong))
}

/// Signs the user in with a passkey or security key that the browser has created, or with a code of the app.
pub(super) async fn finish(
    visit: &Visit<'_>,
    flow: &str,
    passkey: Option<(String, Value)>,
    code: Option<Secret<String>>,
    request: &Request,
) -> Result<Tokens, Failure> {
    let (app, t, account) = (&visit.api.app, visit.texts, visit.account);
    let name_or = |usual: &str| factor_names::typed(visit).map_or_else(|| Label::parse(usual), Ok);
    let Some((asked, credential)) = passkey else {
        let (code, label) = (code.ok_or(Failure::WrongCode)?, name_or(t.authenticator)?);
        let adding = app.sign_in_by_enrolling(account, flow, code.expose(), label, request);
        return in_time(visit, adding).await;
    };
    let label = name_or(&default_name(visit, is_security_key(visit.call).unwrap_or_default()))?;
    let answer = (asked.as_str(), &credential);
    in_time(visit, app.sign_in_by_new_passkey(account, flow, answer, label, request)).await
}
