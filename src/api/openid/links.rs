//! The page for links in mails. Opening it changes nothing, because mail servers open links too.

use serde::Deserialize;
use warp::http::StatusCode;

use super::organizations::invitation::{self as joining, Invited};
use super::own_pages::{faults, password_hint, password_policy_of_pages};
use super::pages::{NewPassword, Question, with_script};
use super::pending::{OwnPage, PendingRequest};
use super::providers::by_domain;
use super::registration::{TypedNames, accept, address_taken_page, invitation_page, is_open, welcome};
use super::sign_in::refusal;
use super::texts::{Texts, fill, sentences};
use super::visit::{MessagePage, Visit};
use super::way_back::{self, Application};
use super::{first_passkey, passkeys};
use crate::app::links::{ExpiredLink, OpenLink};
use crate::app::passwords::WantedPassword;
use crate::app::{Failure, Request};
use crate::call::Call;
use crate::domain::factor::{self, Factor};
use crate::domain::federation::exclusive;
use crate::domain::{Rejection, readable, user};
use crate::http::problem::Problem;
use crate::leader::Gate;
use crate::secret::Secret;
use crate::{Answer, Api};

#[derive(Deserialize)]
struct Form {
    t: Option<String>,
    ui_locales: Option<String>,
    client_id: Option<String>,
    site: Option<String>,
    local: Option<String>,
    step: Option<Step>,
    login: Option<String>,
    new: Option<Secret<String>>,
}

/// The action of a form on this page.
#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Step {
    Password,
    Address,
    Undo,
    Invitation,
    /// An existing user accepts the invitation of an organization.
    Join,
    /// Sends another link in place of one that has expired.
    Again,
}

pub(super) async fn show_link(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let form: Form = call.query()?;
    let pending = begin(&mut visit, &form)?;
    link_page(&visit, &pending, &form.t.unwrap_or_default()).await
}

/// Sets the language and the application of the link, and returns the request that it continues. Each form asks anew, so
/// a request that expires while the user types loses nothing.
fn begin(visit: &mut Visit<'_>, form: &Form) -> Result<PendingRequest, Problem> {
    let token = form.t.as_deref().unwrap_or_default();
    visit.language =
        visit.api.app.link_language(&visit.view, visit.account, token)?.or(visit.language.take());
    visit.speak(form.ui_locales.as_deref());
    visit.is_local = form.local.is_some();
    let application = match Application::find(visit, form.client_id.as_deref(), form.site.as_deref())? {
        None => joining::find_product(visit, token)?,
        named => named,
    };
    way_back::continued(visit, application)
}

async fn link_page(visit: &Visit<'_>, pending: &PendingRequest, token: &str) -> Answer {
    let t = visit.texts;
    match visit.api.app.open_link(visit.account, token, visit.call.context.deadline).await? {
        // An administrator may have sent it to a user who cannot use a password.
        Some(OpenLink::NewPassword { login, .. }) if must_use_sso(visit, &login)? => {
            super::redirect(&pending.through(visit, "sign-in"))
        }
        Some(OpenLink::NewPassword { login, is_first }) => {
            password_page(visit, visit.status(), token, (&login, is_first), &[], None)
        }
        Some(OpenLink::Address { email }) => {
            ask(visit, token, "address", t.confirm_address, &readable(email.as_str()), t.confirm_address)
        }
        Some(OpenLink::Undo { email }) => {
            let title = fill(t.restore_address, &[("email", email.as_str())]);
            ask(visit, token, "undo", &title, t.restore_hint, &title)
        }
        Some(OpenLink::Invitation { email, .. }) => invitation_page(visit, pending, token, &email),
        Some(OpenLink::AddressTaken) => match Invited::find(visit, token)? {
            Some(invited) => invited.page(visit, pending, token),
            None => address_taken_page(visit, pending),
        },
        None => expired_link_page(visit, pending, token),
    }
}

fn must_use_sso(visit: &Visit<'_>, login: &str) -> Result<bool, Problem> {
    let Some(id) = user::find_by_login(&visit.view, visit.account, login)? else { return Ok(false) };
    Ok(exclusive::applies_to(&visit.view, visit.account, id)?)
}

/// Says that a link is no longer valid, and offers a new one.
pub(super) fn expired_link_page(visit: &Visit<'_>, pending: &PendingRequest, token: &str) -> Answer {
    let t = visit.texts;
    let expired = visit.api.app.expired_link(&visit.view, visit.account, token)?;
    let text = if expired == Some(ExpiredLink::Invitation) { t.invitation_expired } else { t.link_over_hint };
    let on = match expired {
        Some(ExpiredLink::NewPassword { .. }) => return offer_again(visit, pending, token),
        // The user has probably used the link, and has gone back.
        _ if visit.browser.is_some() => None,
        Some(ExpiredLink::Address) => Some((or_factors(pending).through(visit, "sign-in"), t.sign_in)),
        Some(ExpiredLink::Registration) if is_open(visit)? => {
            Some((pending.through(visit, "registration"), t.register))
        }
        Some(ExpiredLink::Registration | ExpiredLink::Invitation) | None => {
            Some((pending.through(visit, "sign-in"), t.sign_in))
        }
    };
    let on = on.as_ref().map(|(url, label)| (url.as_str(), *label));
    visit.message_page(StatusCode::GONE, MessagePage { title: t.link_over, text, on })
}

/// The page of second factors, unless the flow began somewhere else.
fn or_factors(pending: &PendingRequest) -> &PendingRequest {
    static FACTORS: PendingRequest =
        PendingRequest::Own { page: OwnPage::Factors, user_code: None, to: None };
    if matches!(pending, PendingRequest::Own { page: OwnPage::Me, .. }) { &FACTORS } else { pending }
}

fn offer_again(visit: &Visit<'_>, pending: &PendingRequest, token: &str) -> Answer {
    let (t, mut hidden) = (visit.texts, brought_back(visit, token, "again"));
    let frame = visit.frame(Some(("link", &hidden)))?;
    hidden.push(visit.once()?);
    let page = Question {
        frame,
        title: t.link_over,
        texts: &[t.link_over_hint],
        action: "link",
        hidden: &hidden,
        yes: t.send_link,
        no: t.sign_in,
        back: &pending.through(visit, "sign-in"),
    };
    visit.show_own(StatusCode::GONE, &page)
}

/// Mails another link for a new password. It goes to the current address of the user, even if another person has the old link.
async fn send_again(visit: &Visit<'_>, pending: &PendingRequest, token: &str) -> Answer {
    let (t, app) = (visit.texts, &visit.api.app);
    let Some(ExpiredLink::NewPassword { login }) = app.expired_link(&visit.view, visit.account, token)?
    else {
        return expired_link_page(visit, pending, token);
    };
    let request = visit.request()?;
    let sent = app.ask_new_password(Some(visit.account), &login, Some(t.tag), Gate::Page, &request).await;
    if let Err(failure) = sent {
        let refusal = refusal(visit, &failure).ok_or(failure)?;
        let message = MessagePage { title: t.went_wrong, text: &refusal.text, on: None };
        return refusal.shown_on(visit.message_page(refusal.status, message));
    }
    let on = pending.through(visit, "sign-in");
    let message = MessagePage { title: t.check_mail, text: t.reset_sent, on: Some((&on, t.sign_in)) };
    visit.message_page(StatusCode::OK, message)
}

/// The hidden fields of a form behind a link.
pub(super) fn brought_back(visit: &Visit<'_>, token: &str, step: &str) -> Vec<(&'static str, String)> {
    let application = visit.application.iter().flat_map(|application| application.way_back.parameters());
    [("t", token.to_owned()), ("step", step.to_owned())].into_iter().chain(application).collect()
}

pub(super) fn ask(visit: &Visit<'_>, token: &str, step: &str, title: &str, text: &str, yes: &str) -> Answer {
    let hidden = brought_back(visit, token, step);
    let page = Question {
        frame: visit.frame(Some(("link", &hidden)))?,
        title,
        texts: &[text],
        action: "link",
        hidden: &hidden,
        yes,
        no: visit.texts.cancel,
        back: &visit.way_on()?.0,
    };
    visit.show_own(visit.status(), &page)
}

fn password_page(
    visit: &Visit<'_>,
    status: StatusCode,
    token: &str,
    (login, is_first): (&str, bool),
    faults: &[String],
    passkey_error: Option<&str>,
) -> Answer {
    let passkeys = first_passkey::offer(visit, token)?.filter(|_| is_first);
    let hidden = brought_back(visit, token, "password");
    let page = NewPassword {
        frame: visit.frame(Some(("link", &hidden)))?,
        hidden: &hidden,
        title: if is_first { visit.texts.choose_password } else { visit.texts.change_password },
        login: &readable(login),
        hint: password_hint(visit)?,
        notice: None,
        is_by_link: true,
        error: None,
        faults,
        passkeys: passkeys.as_ref(),
        passkey_error,
    };
    // A first password signs the user in, which may lead to an application.
    let response = if is_first { visit.show(status, &page) } else { visit.show_own(status, &page) };
    response.map(with_script)
}

/// Carries out the action of the link.
pub(super) async fn use_link(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let (form, _) = call.form_with_resources()?;
    let pending = begin(&mut visit, &form)?;
    let Form { t: token, step, login, new, .. } = form;
    let token = token.unwrap_or_default();
    let Some(step) = step.filter(|_| !visit.is_foreign) else {
        return link_page(&visit, &pending, &token).await;
    };
    // A form that is sent twice uses the link once and gets the same reply.
    let said = call.form_text()?.as_bytes();
    let request =
        visit.request_once()?.keyed(visit.account.as_str(), "", &token, call.route, said).attempt(0);
    match step {
        Step::Invitation => accept(visit, pending, &token, &request).await,
        Step::Join => joining::accept(&visit, &pending, &token, &request).await,
        Step::Password => {
            set_password(visit, pending, &token, &login.unwrap_or_default(), new, &request).await
        }
        Step::Address => confirm_address(&visit, &pending, &token, &request).await,
        Step::Undo => undo_address(&visit, &pending, &token, &request).await,
        Step::Again => send_again(&visit, &pending, &token).await,
    }
}

async fn confirm_address(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    token: &str,
    request: &Request,
) -> Answer {
    let t = visit.texts;
    match visit.api.app.confirm_address(visit.account, token, request).await {
        Ok(_) => visit.message_page(
            StatusCode::OK,
            MessagePage { title: t.address_confirmed, text: t.close_page, on: None },
        ),
        Err(Failure::Rejected(Rejection::EmailTaken)) => visit
            .message_page(StatusCode::CONFLICT, MessagePage { title: t.went_wrong, text: t.taken, on: None }),
        Err(Failure::Rejected(Rejection::LinkExpired)) => expired_link_page(visit, pending, token),
        Err(failure) => Err(failure.into()),
    }
}

async fn undo_address(visit: &Visit<'_>, pending: &PendingRequest, token: &str, request: &Request) -> Answer {
    let t = visit.texts;
    match visit.api.app.undo_address(visit.account, token, request).await {
        Ok((email, _)) => {
            let text = visit.fill(t.link_sent, &[("email", email.as_str())]);
            visit.message_page(StatusCode::OK, MessagePage { title: t.check_mail, text: &text, on: None })
        }
        Err(Failure::Rejected(Rejection::EmailTaken)) => visit.message_page(
            StatusCode::CONFLICT,
            MessagePage { title: t.went_wrong, text: &taken_for_good(t), on: None },
        ),
        Err(Failure::Rejected(Rejection::LinkExpired)) => expired_link_page(visit, pending, token),
        Err(failure) => Err(failure.into()),
    }
}

/// Says that the address now belongs to another user, and whom to ask. This combines one half each of two texts with
/// two sentences.
fn taken_for_good(t: &Texts) -> String {
    let taken = sentences(t.taken).next().unwrap_or_default();
    let ask = sentences(t.codes_blocked).next_back().unwrap_or_default();
    format!("{taken}{ask}")
}

async fn set_password(
    visit: Visit<'_>,
    pending: PendingRequest,
    token: &str,
    login: &str,
    new: Option<Secret<String>>,
    request: &Request,
) -> Answer {
    let t = visit.texts;
    let is_first = visit.api.app.is_first_credential(visit.account, token, request).await?;
    let again =
        |status, faults: &[String]| password_page(&visit, status, token, (login, is_first), faults, None);
    if let Some(passkey) = passkeys::answer(visit.call)? {
        return match first_passkey::join(&visit, token, TypedNames::default(), passkey, request).await {
            Ok(joined) => Box::pin(first_passkey::welcome(visit, pending, &joined, request)).await,
            Err(Failure::Rejected(Rejection::LinkExpired)) => expired_link_page(&visit, &pending, token),
            Err(failure) => {
                let refusal = first_passkey::explain(&visit, &failure).ok_or(failure)?;
                password_page(&visit, refusal.status, token, (login, is_first), &[], Some(&refusal.text))
            }
        };
    }

    let policy = password_policy_of_pages(&visit)?;
    let wanted = new.map(|new| WantedPassword::parse(new, policy));
    let Some(Ok(wanted)) = wanted else {
        return again(StatusCode::UNPROCESSABLE_ENTITY, &[t.enter_password.to_owned()]);
    };

    let chosen = wanted.password.clone();
    match visit.api.app.set_password_by_link(visit.account, token, wanted, request).await {
        Ok((user, done)) if is_first => Box::pin(welcome(visit, pending, user, &done, chosen)).await,
        Ok((user, done)) => {
            password_changed_page(&visit, &pending, &factor::usable(&done.view, visit.account, user)?)
        }
        Err(Failure::Rejected(Rejection::LinkExpired)) => expired_link_page(&visit, &pending, token),
        Err(Failure::WeakPassword(breaches)) => {
            again(StatusCode::UNPROCESSABLE_ENTITY, &faults(t, &breaches))
        }
        Err(failure) => {
            let refusal = refusal(&visit, &failure).ok_or(failure)?;
            refusal.shown_on(again(refusal.status, std::slice::from_ref(&refusal.text)))
        }
    }
}

/// Says that the password was changed, and which second factors can still open the account. Another person may have added
/// them, so the page of second factors follows the sign-in, unless an application waits.
fn password_changed_page(visit: &Visit<'_>, pending: &PendingRequest, factors: &[Factor]) -> Answer {
    let t = visit.texts;
    let names = factors.iter().map(|factor| factor.label.as_str()).filter(|name| !name.is_empty());
    let names: Vec<&str> = names.collect();
    let (text, pending) = if names.is_empty() {
        (t.sign_in_with_new.to_owned(), pending)
    } else {
        (format!("{} {}: {}", t.sign_in_with_new, t.factors, names.join(", ")), or_factors(pending))
    };
    let on = by_domain::keep_local(pending.through(visit, "sign-in"), by_domain::is_used(visit)?);
    let message = MessagePage { title: t.password_changed, text: &text, on: Some((&on, t.sign_in)) };
    visit.message_page(StatusCode::OK, message)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::openid::texts::{ALL, choose};

    #[test]
    fn whoever_has_lost_an_address_hears_whom_to_ask() {
        let english = taken_for_good(choose(&[Some("en")]));
        assert_eq!(english, "Somebody else has this already. Ask an administrator.");
        for t in ALL {
            for text in [t.taken, t.codes_blocked, &taken_for_good(t)] {
                let ends = text.chars().filter(|c| ['.', '。', '।'].contains(c)).count();
                assert_eq!(ends, 2, "{text} in {}", t.tag);
            }
        }
    }
}
