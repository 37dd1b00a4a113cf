//! The second step of a sign-in: a code of an authenticator app or an SMS, a passkey, or a recovery code. A user who needs
//! a second factor and has none adds one: see [`enrolment`].
//!
//! The page carries the state of the sign-in as a sealed value, because all tabs would share a cookie.

use serde::Deserialize;
use warp::http::StatusCode;

use super::authorize::invalid_request_page;
use super::factors::{codes_left, codes_page};
use super::own_pages::{
    ExpiredPassword, directory_page, expired_password_page, faults, resume_with_new_password,
};
use super::pages::{SecondFactor, with_script};
use super::pending::{PendingRequest, pending_request};
use super::remembered::{remember, remember_box};
use super::sign_in::{
    Refusal, SignInInput, browser_terms, code_refusal, form_fields, in_time, passkey_refusal, sign_in_page,
    start_session,
};
use super::texts::fill;
use super::visit::{MessagePage, Visit};
use super::{enrolment, passkeys, phones, way_back};
use crate::app::factors::{Challenge, Recipient};
use crate::app::tokens::Tokens;
use crate::app::{Failure, Renewal, Request};
use crate::call::Call;
use crate::domain::Rejection;
use crate::domain::openid::session::{Factor, factors};
use crate::secret::Secret;
use crate::{Answer, Api};

/// A sign-in that waits for its second factor.
#[derive(Clone, Copy)]
pub(super) struct PendingSignIn<'b> {
    pub(super) flow: &'b str,
    pub(super) login: &'b str,
    pub(super) keep_signed_in: bool,
    /// Whether it also changes the password.
    pub(super) is_change: bool,
}

#[derive(Deserialize)]
struct Form {
    flow: Option<String>,
    /// The kinds of factors that the user can use, or the step that [`enrolment`] waits for.
    ways: Option<String>,
    login: Option<String>,
    keep: Option<String>,
    change: Option<String>,
    code: Option<Secret<String>>,
    recovery_code: Option<Secret<String>>,
    /// Set by the button for another mail. The typed code is then ignored.
    again: Option<String>,
    /// Set by the buttons for SMS: the phone that gets a code.
    sms: Option<String>,
}

/// Joins `ways` once an SMS may be on its way.
const SMS_SENT: &str = "sms_sent";

/// How a user has shown a second factor.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FactorMethod {
    App,
    Passkey,
    RecoveryCode,
    /// The request for an SMS. Its code goes into the same field as that of an app.
    Sms,
}

/// This address needs the form of the sign-in page, so it redirects there. A phone may load it when its user returns from
/// the email with the code.
pub(super) async fn show_factor(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let pending = way_back::remembered(&mut visit)?.unwrap_or(PendingRequest::ME);
    super::redirect(&pending.through(&visit, "sign-in"))
}

/// Asks for the second factor after the first step of a sign-in.
pub(super) async fn ask_factor(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    sign_in: PendingSignIn<'_>,
    challenge: &Challenge,
) -> Answer {
    if let Some(provider) = &challenge.required_provider {
        let text = fill(visit.texts.provider_mfa_needed, &[("app", provider.as_str())]);
        return begin_anew(visit, pending, sign_in, &Refusal::invalid(&text));
    }
    if challenge.must_enrol {
        return way_back::remember(visit, pending, enrolment::begin(visit, pending, sign_in).await);
    }
    let (app, deadline) = (&visit.api.app, visit.call.context.deadline);
    let locked = app.codes_locked_until(visit.account, sign_in.flow, deadline).await?;
    let refusal = locked.and_then(|until| code_refusal(visit, &Failure::Locked { until }));
    let wrong = refusal.as_ref().map(|refusal| (FactorMethod::App, refusal));
    let ways: Vec<&str> = challenge.factors.iter().map(|offer| offer.kind).collect();
    factor_page(visit, StatusCode::OK, pending, sign_in, &ways.join(" "), wrong)
}

fn factor_page(
    visit: &Visit<'_>,
    status: StatusCode,
    pending: &PendingRequest,
    sign_in: PendingSignIn<'_>,
    ways: &str,
    wrong: Option<(FactorMethod, &Refusal)>,
) -> Answer {
    let has = |kind: &str| ways.split(' ').any(|method| method == kind);
    let error = |at: FactorMethod| {
        wrong.filter(|(method, _)| *method == at).map(|(_, refusal)| refusal.text.as_str())
    };
    let back = pending.through(visit, "sign-in");
    let has_security_key = has("security_key");
    let passkeys = passkeys::elsewhere(visit, back.clone()).filter(|_| has("passkey") || has_security_key);
    let has_passkeys = passkeys.is_some();
    let (t, mut hidden, mut phones) = (visit.texts, brought_back(visit, pending, sign_in, ways), Vec::new());
    if has("sms") {
        phones = visit.api.app.phones_in(&visit.view, visit.account, sign_in.flow)?;
        // A reload sends no second message, but the next page can.
        hidden.push(visit.once()?);
    }
    let code_label = match (has("totp"), has(SMS_SENT)) {
        (_, true) => Some(t.sms_code),
        (true, false) => Some(t.app_code),
        (false, false) => None,
    };
    let page = SecondFactor {
        frame: visit.frame(None)?.with_form("factor", hidden.clone()),
        hidden: &hidden,
        code_label,
        phones: phones.iter().map(|(id, number)| (id.to_string(), number.masked())).collect(),
        send_sms: if has(SMS_SENT) { t.resend_sms } else { t.send_sms },
        sms_error: error(FactorMethod::Sms)
            .or(error(FactorMethod::App).filter(|_| has("sms") && code_label.is_none())),
        passkeys,
        use_passkey: if has_security_key { visit.texts.use_security_key } else { visit.texts.use_passkey },
        has_codes: has("recovery_codes"),
        error: error(FactorMethod::App),
        passkey_error: error(FactorMethod::Passkey),
        recovery_error: error(FactorMethod::RecoveryCode),
        remember: remember_box(visit)?,
        back,
    };
    let shown = visit.show(status, &page)?;
    Ok(if has_passkeys { with_script(shown) } else { shown })
}

/// The hidden fields of the form.
pub(super) fn brought_back(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    sign_in: PendingSignIn<'_>,
    ways: &str,
) -> Vec<(&'static str, String)> {
    let PendingSignIn { flow, login, keep_signed_in, is_change } = sign_in;
    let mut hidden = form_fields(visit, pending, keep_signed_in);
    hidden.extend(
        [("flow", flow), ("login", login), ("ways", ways)].map(|(name, value)| (name, value.to_owned())),
    );
    hidden.extend(is_change.then(|| ("change", "password".to_owned())));
    hidden
}

/// Accepts a code, or the response of a passkey.
pub(super) async fn prove_factor(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let pending = match pending_request(&mut visit, call.form_with_resources()?.0)? {
        Ok(pending) => pending,
        Err(invalid) => return invalid_request_page(&visit, &invalid),
    };
    let (Form { flow, ways, login, keep, change, code, recovery_code, again, sms }, _) =
        call.form_with_resources()?;
    let Some(flow) = flow.filter(|_| !visit.is_foreign) else {
        return sign_in_page(&visit, visit.status(), &pending, None);
    };
    let (login, keep_signed_in, is_change) = (login.unwrap_or_default(), keep.is_some(), change.is_some());
    let sign_in = PendingSignIn { flow: &flow, login: &login, keep_signed_in, is_change };
    let (ways, answer) = (ways.unwrap_or_default(), passkeys::answer(call)?);
    // Another language is no attempt.
    if visit.is_choosing_language() {
        return match ways.as_str() {
            enrolment::MAIL_CODE => enrolment::code_page(&visit, StatusCode::OK, &pending, sign_in, None),
            enrolment::NEW_FACTOR => {
                enrolment::show_again(&visit, StatusCode::OK, &pending, sign_in, (None, None))
            }
            ways => factor_page(&visit, StatusCode::OK, &pending, sign_in, ways, None),
        };
    }
    let method = match (&answer, &recovery_code) {
        (Some(_), _) => FactorMethod::Passkey,
        (None, Some(_)) => FactorMethod::RecoveryCode,
        (None, None) => FactorMethod::App,
    };
    // A form that is sent twice counts as one attempt.
    let said = call.form_text()?.as_bytes();
    let request = visit.request_once()?.keyed(visit.account.as_str(), "", &flow, call.route, said).attempt(0);
    if ways == enrolment::MAIL_CODE {
        let code = code.filter(|_| again.as_deref() != Some("yes"));
        return enrolment::take_code(&visit, &pending, sign_in, code, &request).await;
    }
    if ways == phones::NEW_PHONE || (ways == enrolment::NEW_FACTOR && sms.is_some()) {
        return Box::pin(phones::enrol(visit, pending, sign_in, &request)).await;
    }
    // The Enter key in the field for a recovery code presses the first button, which may be that for an SMS.
    if let Some(phone) = sms.filter(|_| method == FactorMethod::App) {
        return Box::pin(send_sms(&visit, &pending, sign_in, &ways, &phone, &request)).await;
    }
    let (app, account) = (&api.app, visit.account);
    let signed_in = match (answer, recovery_code.or(code)) {
        (answer, code) if ways == enrolment::NEW_FACTOR => {
            enrolment::finish(&visit, &flow, answer, code, &request).await
        }
        (Some((flow, credential)), _) => {
            let terms = browser_terms(&visit, &pending, keep_signed_in);
            in_time(&visit, app.sign_in_with_passkey(account, &flow, &credential, &terms, &request)).await
        }
        (None, Some(code)) => {
            in_time(&visit, app.sign_in_with_factor(account, &flow, None, code.expose(), &request)).await
        }
        (None, None) => Err(Failure::WrongCode),
    };
    // This includes users who have used all codes, or whose codes are older than a restore of the account into another cluster.
    let lacks_codes = ways.split(' ').all(|kind| kind != "recovery_codes");
    match signed_in {
        Ok(tokens) => complete_sign_in(visit, pending, tokens, sign_in, lacks_codes).await,
        Err(failure) => refuse(&visit, &pending, sign_in, &ways, method, failure).await,
    }
}

/// Sends a code to a phone of the user, and asks for it.
async fn send_sms(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    sign_in: PendingSignIn<'_>,
    ways: &str,
    phone: &str,
    request: &Request,
) -> Answer {
    let (recipient, language) = (Recipient::Factor(phone.parse().ok()), Some(visit.texts.tag));
    let sending = visit.api.app.send_sign_in_sms(visit.account, sign_in.flow, recipient, language, request);
    let sent = if ways.ends_with(SMS_SENT) { ways.to_owned() } else { format!("{ways} {SMS_SENT}") };
    let (ways, failure) = match in_time(visit, sending).await {
        Ok(_) => return factor_page(visit, StatusCode::OK, pending, sign_in, &sent, None),
        // The code of an earlier message may still work.
        Err(failure @ Failure::Rejected(Rejection::SmsLimit { is_of_account: false, .. })) => {
            (sent.as_str(), failure)
        }
        // The phone was removed, or its prefix is no longer allowed.
        Err(Failure::Rejected(Rejection::Invalid { rule, .. })) => (ways, Failure::SmsNotSent(rule)),
        Err(failure) => (ways, failure),
    };
    refuse(visit, pending, sign_in, ways, FactorMethod::Sms, failure).await
}

/// Shows the sign-in form again, because the sign-in cannot continue.
pub(super) fn begin_anew(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    sign_in: PendingSignIn<'_>,
    refusal: &Refusal,
) -> Answer {
    let error = Some(refusal.text.as_str());
    let typed = SignInInput {
        login: sign_in.login,
        keep_signed_in: sign_in.keep_signed_in,
        error,
        passkey_error: None,
    };
    refusal.shown_on(sign_in_page(visit, refusal.status, pending, Some(typed)))
}

/// Resumes the pending request. Users who have used a recovery code first read how many are left.
fn resume(visit: &Visit<'_>, pending: PendingRequest, is_change: bool) -> Answer {
    let t = visit.texts;
    if let Some(browser) = &visit.browser
        && factors(&visit.view, visit.account, browser.session.id)?.contains(&Factor::RecoveryCode)
    {
        let title = if is_change { t.password_changed } else { t.recovery_codes };
        let (left, on) = (codes_left(visit, browser)?, pending.address(visit)?);
        return visit
            .message_page(StatusCode::OK, MessagePage { title, text: &left, on: Some((&on, t.proceed)) });
    }
    if is_change { resume_with_new_password(visit, pending) } else { pending.resume(visit) }
}

/// Signs the user in after the second factor, remembers the device if the user wants that, and shows recovery codes to a user
/// who has none yet.
pub(super) async fn complete_sign_in(
    mut visit: Visit<'_>,
    pending: PendingRequest,
    tokens: Tokens,
    sign_in: PendingSignIn<'_>,
    lacks_codes: bool,
) -> Answer {
    let (app, call, session) = (&visit.api.app, visit.call, tokens.session.id);
    let secret = start_session(&mut visit, tokens).await?;
    let caller = app.browser_caller(&visit.view, visit.account, session, visit.call.address())?;
    // If the form is sent twice, it gives the same codes and the same cookie, because the first reply may be lost.
    let (whose, said) = (caller.principal().to_string(), call.form_text()?.as_bytes());
    let request = |what: &str| {
        call.request_once().keyed(visit.account.as_str(), &whose, what, call.route, said).attempt(0)
    };
    let device = remember(&visit, &caller, &request("device")).await?;
    // If this fails, the user is signed in anyway, and can create codes later.
    let codes =
        if lacks_codes { app.new_recovery_codes(&caller, &request("codes")).await.ok() } else { None };
    let mut response = match codes {
        Some((codes, _)) => codes_page(&visit, &codes, pending.address(&visit)?)?,
        None => resume(&visit, pending, sign_in.is_change)?,
    };
    visit.sign_in(&mut response, &secret, sign_in.keep_signed_in)?;
    if let Some(cookie) = device {
        visit.remember(&mut response, &cookie)?;
    }
    Ok(response)
}

/// The page for a password change that an LDAP directory has not made after the second factor. That ends the sign-in.
pub(super) fn explain_failed_change(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    sign_in: PendingSignIn<'_>,
    failure: &Failure,
) -> Option<Answer> {
    let PendingSignIn { login, keep_signed_in, is_change, .. } = sign_in;
    let t = visit.texts;
    if let Failure::WeakPassword(breaches) = failure {
        let expired =
            ExpiredPassword { login, keep_signed_in, in_directory: true, faults: &faults(t, breaches) };
        Some(expired_password_page(visit, pending, expired))
    } else if let Failure::DirectoryPasswordExpired(Renewal::Elsewhere(url)) = failure {
        Some(directory_page(
            visit,
            StatusCode::UNPROCESSABLE_ENTITY,
            t.directory_password_expired,
            url.as_ref(),
        ))
    } else if is_change && matches!(failure, Failure::Unavailable(why) if why.is_outcome_unknown()) {
        Some(begin_anew(visit, pending, sign_in, &Refusal::invalid(t.password_unknown)))
    } else if is_change && *failure == Failure::SourceUnavailable {
        code_refusal(visit, failure).map(|refusal| begin_anew(visit, pending, sign_in, &refusal))
    } else {
        None
    }
}

/// Shows why the sign-in is refused: on the same page, or on the sign-in form if the user must type the password again.
async fn refuse(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    sign_in: PendingSignIn<'_>,
    ways: &str,
    method: FactorMethod,
    mut failure: Failure,
) -> Answer {
    if let Some(page) = explain_failed_change(visit, pending, sign_in, &failure) {
        return page;
    }

    let (app, deadline) = (&visit.api.app, visit.call.context.deadline);
    let over = Failure::Rejected(Rejection::Unauthenticated);
    let is_wrong = failure == Failure::Rejected(Rejection::BadCredentials);
    let mut is_over = failure == over;
    // The response of a passkey may come too late, although the sign-in itself is still valid.
    if is_wrong || (is_over && method == FactorMethod::Passkey) {
        is_over = app.challenge(visit.account, sign_in.flow, deadline).await?.is_none();
    }
    if is_wrong {
        match app.codes_locked_until(visit.account, sign_in.flow, deadline).await? {
            Some(until) if is_over || method == FactorMethod::App => failure = Failure::Locked { until },
            None if is_over => failure = over,
            Some(_) | None => {}
        }
    }
    if is_over {
        return begin_anew(visit, pending, sign_in, &code_refusal(visit, &failure).ok_or(failure)?);
    }
    let refusal = if method == FactorMethod::Passkey {
        passkey_refusal(visit, &failure)
    } else {
        code_refusal(visit, &failure)
    };
    let refusal = refusal.ok_or(failure)?;
    if ways == enrolment::NEW_FACTOR {
        return enrolment::ask_again(visit, pending, sign_in, method == FactorMethod::Passkey, &refusal);
    }
    refusal.shown_on(factor_page(visit, refusal.status, pending, sign_in, ways, Some((method, &refusal))))
}
