//! Signing in on a page, for an application or for one of our own pages.

use std::time::Duration;

use serde::Deserialize;
use tokio::time::timeout_at;
use warp::http::StatusCode;
use warp::http::header::{HeaderValue, RETRY_AFTER};

use super::authorize::invalid_request_page;
use super::factor::{PendingSignIn, ask_factor};
use super::factors::day;
use super::own_pages::{ExpiredPassword, directory_page, expired_password_page};
use super::pages::{SignIn, with_script};
use super::pending::{PendingRequest, Waiting, pending_request};
use super::providers::notice::Notice;
use super::providers::{ProviderOffer, by_domain, pending_link};
use super::remembered::or_on_device;
use super::texts::fill;
use super::visit::Visit;
use super::{mail_sign_in, passkeys, registration};
use crate::app::sign_in::Who;
use crate::app::terms::Terms;
use crate::app::tokens::Tokens;
use crate::app::{Failure, Renewal};
use crate::auth::password::Password;
use crate::call::Call;
use crate::domain::federation::Denial;
use crate::domain::lockout::Lockout;
use crate::domain::session::limits;
use crate::domain::{Rejection, Timestamp, factor, mail, settings};
use crate::http::problem::Problem;
use crate::secret::Secret;
use crate::{Answer, Api};

/// The part of a request's time that is reserved for the reply.
const FOR_THE_PAGE: Duration = Duration::from_millis(500);

#[derive(Deserialize)]
struct Credentials {
    login: Option<String>,
    password: Option<Secret<String>>,
    keep: Option<String>,
    /// Set by the button "Continue with SSO".
    sso: Option<String>,
}

/// Shows the form, even to a signed-in user, who may want to sign in as another user.
pub(super) async fn show_sign_in(api: &Api, call: &Call, account: &str) -> Answer {
    if let Some(mut visit) = Visit::of_stranger(api, call, account).await
        && let Ok(Ok(pending)) = pending_request(&mut visit, call.query()?)
    {
        return sign_in_page(&visit, StatusCode::OK, &pending, None);
    }
    let mut visit = Visit::new(api, call, account).await?;
    match pending_request(&mut visit, call.query()?)? {
        Ok(pending) => sign_in_page(&visit, StatusCode::OK, &pending, None),
        Err(invalid) => invalid_request_page(&visit, &invalid),
    }
}

/// The typed values, and the error for them.
#[derive(Clone, Copy, Default)]
pub(super) struct SignInInput<'t> {
    pub(super) login: &'t str,
    pub(super) keep_signed_in: bool,
    pub(super) error: Option<&'t str>,
    /// The error for a passkey.
    pub(super) passkey_error: Option<&'t str>,
}

pub(super) fn sign_in_page(
    visit: &Visit<'_>,
    status: StatusCode,
    pending: &PendingRequest,
    typed: Option<SignInInput<'_>>,
) -> Answer {
    sign_in_page_with(visit, status, pending, typed, Notice::of_url(visit)?)
}

/// The same with a notice. That of a pending link replaces it: the user must know what the sign-in does.
pub(super) fn sign_in_page_with(
    visit: &Visit<'_>,
    status: StatusCode,
    pending: &PendingRequest,
    typed: Option<SignInInput<'_>>,
    notice: Option<Notice>,
) -> Answer {
    let (of_link, email) = pending_link::notice(visit, pending)?.unzip();
    let announced = of_link.as_ref().and_then(|_| pending_link::announce(visit));
    let providers = ProviderOffer::new(visit, pending, announced.as_slice())?;
    let is_local = providers.is_local;
    let url_of = |page: &str| by_domain::keep_local(pending.through(visit, page), is_local);

    let (t, mut hidden) = (visit.texts, pending.hidden());
    hidden.extend(by_domain::local_field(is_local));
    let frame = visit.frame(Some(("sign-in", &hidden)))?;
    let has_mail_codes = mail_sign_in::is_offered(visit)?;
    hidden.push(visit.once()?);
    hidden.extend(announced);
    let (application, hint) = match pending {
        PendingRequest::Application(waiting) => {
            let Waiting { authorization, client, .. } = &**waiting;
            (Some(client.row.name.as_str()), authorization.login_hint.as_deref())
        }
        PendingRequest::Return(application) => (Some(application.name.as_str()), None),
        PendingRequest::Again { .. } | PendingRequest::Own { .. } => (None, None),
    };
    let (title, application) = match providers.routing_url {
        Some(_) => (t.without_sso.to_owned(), application),
        None => frame.title_of_sign_in(application),
    };
    let SignInInput { login, keep_signed_in, error, passkey_error } = typed.unwrap_or(SignInInput {
        login: email.as_deref().or(hint).unwrap_or_default(),
        ..SignInInput::default()
    });
    let page = SignIn {
        frame,
        title,
        application,
        notice: of_link.or(notice),
        providers,
        hidden: &hidden,
        login,
        keep_signed_in: limits::of(&visit.view, visit.account)?.kept().map(|_| keep_signed_in),
        error,
        passkeys: passkeys::elsewhere(visit, url_of("sign-in")),
        has_mail_codes,
        passkey_error,
        reset: mail::is_configured(&visit.view)?.then(|| url_of("reset")),
        registration: registration::is_open(visit)?.then(|| url_of("registration")),
    };
    let mut response = with_script(visit.show(status, &page)?);
    pending_link::cancel_if_asked(visit, &mut response)?;
    Ok(response)
}

pub(super) async fn sign_in(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::of_sign_in(api, call, account).await?;
    let pending = match pending_request(&mut visit, call.form_with_resources()?.0)? {
        Ok(pending) => pending,
        Err(invalid) => return invalid_request_page(&visit, &invalid),
    };
    if visit.is_foreign {
        return sign_in_page(&visit, visit.status(), &pending, None);
    }
    let (Credentials { login, password, keep, sso }, _) = call.form_with_resources()?;
    let (login, keep_signed_in, t) = (login.unwrap_or_default(), keep.is_some(), visit.texts);
    if let Some((flow, credential)) = passkeys::answer(call)? {
        let terms = browser_terms(&visit, &pending, keep_signed_in);
        let request = call.request_once();
        let signing_in = api.app.sign_in_with_passkey(visit.account, &flow, &credential, &terms, &request);
        let signed_in = in_time(&visit, signing_in).await;
        return match signed_in {
            Ok(tokens) => {
                complete_sign_in(visit, tokens, keep_signed_in, |visit| pending.resume(visit)).await
            }
            Err(failure) => {
                let refusal = passkey_refusal(&visit, &failure).ok_or(failure)?;
                let passkey_error = Some(refusal.text.as_str());
                let typed = SignInInput { login: &login, keep_signed_in, error: None, passkey_error };
                refusal.shown_on(sign_in_page(&visit, refusal.status, &pending, Some(typed)))
            }
        };
    }

    if sso.is_some() {
        return by_domain::continue_with_sso(&visit, &pending, &login);
    }
    if let Some(response) = by_domain::route(&visit, &pending, &login)? {
        return Ok(response);
    }

    let again = |status, error: &str| {
        let typed = SignInInput { login: &login, keep_signed_in, error: Some(error), passkey_error: None };
        sign_in_page(&visit, status, &pending, Some(typed))
    };
    let Some(Ok(password)) = password.map(Password::parse) else {
        return again(StatusCode::UNPROCESSABLE_ENTITY, t.enter_password);
    };
    let opened = open_session(&visit, &pending, &login, password, keep_signed_in).await;
    let tokens = match or_on_device(&visit, &pending, opened).await {
        Ok(tokens) => tokens,
        Err(Failure::FactorNeeded(challenge)) => {
            let sign_in =
                PendingSignIn { flow: &challenge.flow, login: &login, keep_signed_in, is_change: false };
            return ask_factor(&visit, &pending, sign_in, &challenge).await;
        }
        Err(
            failure @ (Failure::PasswordExpired { .. } | Failure::DirectoryPasswordExpired(Renewal::Here(_))),
        ) => {
            let in_directory = matches!(failure, Failure::DirectoryPasswordExpired(_));
            let expired = ExpiredPassword { login: &login, keep_signed_in, in_directory, faults: &[] };
            return expired_password_page(&visit, &pending, expired);
        }
        Err(Failure::DirectoryPasswordExpired(Renewal::Elsewhere(Some(url)))) => {
            return directory_page(
                &visit,
                StatusCode::UNPROCESSABLE_ENTITY,
                t.directory_password_expired,
                Some(&url),
            );
        }
        Err(Failure::Disabled) if registration::awaits_approval(&visit, &login)? => {
            let text = format!("{} {}", t.not_approved, registration::approval_hint(&visit)?);
            return again(StatusCode::UNPROCESSABLE_ENTITY, &text);
        }
        Err(failure) => {
            let is_wrong =
                matches!(failure, Failure::Locked { .. } | Failure::Rejected(Rejection::BadCredentials));
            let mut refusal = refusal(&visit, &failure).ok_or(failure)?;
            if is_wrong && let Some(hint) = by_domain::explain_rejection(&visit, &login)? {
                refusal.text = format!("{} {hint}", refusal.text);
            }
            return refusal.shown_on(again(refusal.status, &refusal.text));
        }
    };
    complete_sign_in(visit, tokens, keep_signed_in, |visit| pending.resume(visit)).await
}

/// Replies to a browser that has just signed in, and sets its session cookie.
pub(super) async fn complete_sign_in(
    mut visit: Visit<'_>,
    tokens: Tokens,
    keep_signed_in: bool,
    answer: impl FnOnce(&Visit<'_>) -> Answer,
) -> Answer {
    let secret = start_session(&mut visit, tokens).await?;
    let mut response = answer(&visit)?;
    visit.sign_in(&mut response, &secret, keep_signed_in)?;
    Ok(response)
}

/// The hidden fields of a form: the pending request, the announced link, and whether the browser stays signed in.
pub(super) fn form_fields(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    keep_signed_in: bool,
) -> Vec<(&'static str, String)> {
    let kept = keep_signed_in.then(|| ("keep", "yes".to_owned()));
    let local = by_domain::local_field(visit.is_local);
    pending.hidden().into_iter().chain(pending_link::announced(visit)).chain(local).chain(kept).collect()
}

/// Opens a session for the browser. `visit` must come from [`Visit::new`] or [`Visit::of_sign_in`].
pub(super) async fn open_session(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    login: &str,
    password: Password,
    keep_signed_in: bool,
) -> Result<Tokens, Failure> {
    let who = Who::Anyone(visit.account, login.trim().to_owned());
    let (terms, request) = (browser_terms(visit, pending, keep_signed_in), visit.call.request_once());
    in_time(visit, visit.api.app.sign_in_after_read(&who, password, &terms, &request)).await
}

pub(super) fn browser_terms(visit: &Visit<'_>, pending: &PendingRequest, keep_signed_in: bool) -> Terms {
    let before = visit.browser.as_ref().map(|browser| browser.session.id);
    Terms { wants_more: pending.wants_more(), ..visit.api.app.browser_terms(before, keep_signed_in) }
}

/// Gives up early enough to show a page with the typed values.
pub(super) async fn in_time<T>(
    visit: &Visit<'_>,
    doing: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    let deadline = visit.call.context.deadline;
    let until = deadline.checked_sub(FOR_THE_PAGE).unwrap_or(deadline);
    let done = timeout_at(until, doing).await;
    done.unwrap_or(Err(Failure::Busy { retry_after: FOR_THE_PAGE }))
}

/// Continues the visit with this session, and returns the secret for its cookie.
pub(super) async fn start_session(visit: &mut Visit<'_>, tokens: Tokens) -> Result<Secret<String>, Problem> {
    let secret = tokens.refresh.ok_or(Failure::Internal("a browser session without a secret"))?;
    // A quorum has just committed the sign-in, so the rows need no further confirmation.
    let applied = visit.api.app.cluster.wait_revision(tokens.revision, visit.call.context.deadline).await;
    visit.view = applied.map_err(Failure::from)?;
    visit.set_browser(Some(visit.api.app.browser_of(&visit.view, visit.account, tokens.session)?))?;
    Box::pin(super::language::store_first(visit)).await?;
    visit.failed_link = Box::pin(pending_link::confirm(visit)).await?;
    Ok(secret)
}

/// The reason for a refused sign-in, for the user.
pub(super) struct Refusal {
    pub(super) status: StatusCode,
    pub(super) text: String,
    /// The seconds until another attempt makes sense; `None` if the user's answer was wrong.
    wait_s: Option<u64>,
}

impl Refusal {
    /// A mistake in what the user has typed.
    pub(super) fn invalid(text: &str) -> Self {
        Self { status: StatusCode::UNPROCESSABLE_ENTITY, text: text.to_owned(), wait_s: None }
    }

    /// A limit that ends after this many seconds.
    pub(super) const fn wait(text: String, seconds: u64) -> Self {
        Self { status: StatusCode::TOO_MANY_REQUESTS, text, wait_s: Some(seconds) }
    }

    /// The page that shows the reason, with `Retry-After` for programs.
    pub(super) fn shown_on(&self, page: Answer) -> Answer {
        let mut response = page?;
        if let Some(seconds) = self.wait_s {
            response.headers_mut().insert(RETRY_AFTER, HeaderValue::from(seconds));
        }
        Ok(response)
    }
}

/// The reason for a refused sign-in with a password; `None` for a failure that is not about the user. A lock looks like
/// a wrong password: otherwise attackers would learn that the password is right.
pub(super) fn refusal(visit: &Visit<'_>, failure: &Failure) -> Option<Refusal> {
    if let Failure::Locked { .. } | Failure::Rejected(Rejection::BadCredentials) = failure {
        let text = wrong_password(visit);
        return Some(Refusal { status: StatusCode::UNPROCESSABLE_ENTITY, text, wait_s: None });
    }
    refusal_of(visit, failure, visit.texts.wrong_password)
}

/// Says that a password is wrong, and how long sign-ins are locked after several wrong ones.
fn wrong_password(visit: &Visit<'_>) -> String {
    let t = visit.texts;
    let lockout = settings::of(&visit.view, visit.account).map(|settings| settings.lockout);
    match lockout.unwrap_or_default() {
        Lockout { failures: 0, .. } => t.wrong_password.to_owned(),
        Lockout { lock_for, .. } => {
            let minutes = lock_for.seconds().div_ceil(60).to_string();
            format!("{} {}", t.wrong_password, fill(t.lock_hint, &[("minutes", &minutes)]))
        }
    }
}

/// The same for a code.
pub(super) fn code_refusal(visit: &Visit<'_>, failure: &Failure) -> Option<Refusal> {
    refusal_of(visit, failure, visit.texts.wrong_code)
}

/// The same for a passkey.
pub(super) fn passkey_refusal(visit: &Visit<'_>, failure: &Failure) -> Option<Refusal> {
    let wrong = visit.texts.wrong_passkey;
    // If the user took too long, or the browser sent another response, the user just tries again.
    if let Failure::Rejected(Rejection::Unauthenticated | Rejection::Invalid { .. }) = failure {
        return refusal_of(visit, &Failure::WrongCode, wrong);
    }
    refusal_of(visit, failure, wrong)
}

fn refusal_of(visit: &Visit<'_>, failure: &Failure, wrong: &str) -> Option<Refusal> {
    let t = visit.texts;
    let refuse = |status, text: &str, wait_s| Some(Refusal { status, text: text.to_owned(), wait_s });
    match failure {
        Failure::Rejected(Rejection::BadCredentials) | Failure::WrongCode => {
            refuse(StatusCode::UNPROCESSABLE_ENTITY, wrong, None)
        }
        Failure::Rejected(Rejection::Unauthenticated) => {
            refuse(StatusCode::UNPROCESSABLE_ENTITY, t.sign_in_over, None)
        }
        // It has become necessary during this sign-in. The next one names the provider.
        Failure::Rejected(Rejection::ProviderDenied(Denial::ProviderMfaNeeded)) => {
            Some(Refusal::invalid(t.sign_in_anew))
        }
        Failure::Rejected(Rejection::LimitReached { .. }) => {
            refuse(StatusCode::TOO_MANY_REQUESTS, t.limit_reached, None)
        }
        Failure::Rejected(Rejection::DeniedByPolicy(_)) => {
            refuse(StatusCode::FORBIDDEN, t.not_from_here, None)
        }
        Failure::Rejected(rejection) if factor::needs_assigned_address(rejection) => {
            refuse(StatusCode::FORBIDDEN, t.ask_for_address, None)
        }
        Failure::Rejected(Rejection::AddressChanged { until }) => {
            refuse(StatusCode::FORBIDDEN, &fill(t.address_too_new, &[("date", &day(*until))]), None)
        }
        Failure::Rejected(Rejection::SmsLimit { seconds, is_of_account: false }) => {
            Some(Refusal::wait(fill(t.sms_wait, &[("minutes", &seconds.div_ceil(60).to_string())]), *seconds))
        }
        Failure::SmsNotSent(_) | Failure::Rejected(Rejection::NoSmsGateway | Rejection::SmsLimit { .. }) => {
            refuse(StatusCode::FAILED_DEPENDENCY, t.sms_not_sent, None)
        }
        Failure::Rejected(Rejection::Invalid { field, .. }) if field == "phone" => {
            Some(Refusal::invalid(t.phone_not_allowed))
        }
        Failure::DirectoryPasswordExpired(_) => Some(Refusal::invalid(t.directory_password_expired)),
        Failure::Rejected(Rejection::ManagedElsewhere) => Some(Refusal::invalid(t.password_in_directory)),
        Failure::DeniedByHook(message) if message.is_empty() => {
            refuse(StatusCode::FORBIDDEN, t.provider_refused, None)
        }
        Failure::DeniedByHook(message) => refuse(StatusCode::FORBIDDEN, message, None),
        Failure::Disabled => refuse(StatusCode::UNPROCESSABLE_ENTITY, t.user_disabled, None),
        // The last lock for codes never ends.
        Failure::Locked { until: Timestamp(u64::MAX) } => {
            refuse(StatusCode::TOO_MANY_REQUESTS, t.codes_blocked, None)
        }
        Failure::Locked { until } => {
            let left_ms = until.0.saturating_sub(visit.api.app.now(&visit.view).0);
            let text = fill(t.codes_locked, &[("minutes", &left_ms.div_ceil(60_000).to_string())]);
            refuse(StatusCode::TOO_MANY_REQUESTS, &text, Some(left_ms.div_ceil(1_000)))
        }
        // Only a blocked IP address is allowed no attempt at all.
        Failure::Limited(exceeded) if exceeded.allowance.limit == 0 => {
            refuse(StatusCode::TOO_MANY_REQUESTS, t.network_blocked, None)
        }
        Failure::Limited(exceeded) => {
            let seconds =
                Some(exceeded.retry_after.as_secs() + u64::from(exceeded.retry_after.subsec_nanos() > 0));
            refuse(StatusCode::TOO_MANY_REQUESTS, &t.too_often_for(seconds), seconds)
        }
        Failure::Restoring => refuse(StatusCode::SERVICE_UNAVAILABLE, t.unavailable, Some(10)),
        Failure::Unavailable(_)
        | Failure::Busy { .. }
        | Failure::ExpiryPending
        | Failure::NotReady
        | Failure::IssuerUnavailable(_)
        | Failure::DnsUnavailable
        | Failure::HookFailed
        | Failure::SourceUnavailable => refuse(StatusCode::SERVICE_UNAVAILABLE, t.try_again, Some(1)),
        // The API explains these to its clients in full; a page cannot help with them.
        Failure::Rejected(_)
        | Failure::WorkloadRejected(_)
        | Failure::Password(_)
        | Failure::WeakPassword(_)
        | Failure::PasswordExpired { .. }
        | Failure::FactorNeeded(_)
        | Failure::SignInAgain
        | Failure::NothingGranted
        | Failure::SwitchedOff { .. }
        | Failure::Endangers(_)
        | Failure::Upgrading(_)
        | Failure::KeyReused
        | Failure::Revision(_)
        | Failure::RecordsLost { .. }
        | Failure::Internal(_) => None,
    }
}
