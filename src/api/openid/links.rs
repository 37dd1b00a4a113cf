//! The page for links in mails. Opening it changes nothing, because mail servers open links too.

use serde::Deserialize;
use warp::http::StatusCode;

use super::own_pages::{faults, password_hint, password_policy_of_pages};
use super::pages::{NewPassword, Question, with_script};
use super::registration::{accept, address_taken_page, invitation_page, is_open};
use super::sign_in::refusal;
use super::texts::{Texts, fill, sentences};
use super::visit::{MessagePage, Visit};
use crate::api::call::Call;
use crate::api::{Answer, Api};
use crate::app::links::{ExpiredLink, OpenLink};
use crate::app::passwords::WantedPassword;
use crate::app::{Failure, Request};
use crate::domain::Rejection;
use crate::domain::factor::{self, Factor};
use crate::leader::Gate;
use crate::secret::Secret;

#[derive(Deserialize)]
struct Form {
    t: Option<String>,
    ui_locales: Option<String>,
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
    /// Sends another link in place of one that has expired.
    Again,
}

pub(super) async fn show_link(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let Form { t, ui_locales, .. } = call.query()?;
    visit.speak(ui_locales.as_deref());
    link_page(&visit, &t.unwrap_or_default()).await
}

async fn link_page(visit: &Visit<'_>, token: &str) -> Answer {
    let t = visit.texts;
    match visit.api.app.open_link(visit.account, token, visit.call.context.deadline).await? {
        Some(OpenLink::NewPassword { login }) => password_page(visit, visit.status(), token, &login, &[]),
        Some(OpenLink::Address { email }) => {
            ask(visit, token, "address", t.confirm_address, email.as_str(), t.confirm_address)
        }
        Some(OpenLink::Undo { email }) => {
            let title = fill(t.restore_address, &[("email", email.as_str())]);
            ask(visit, token, "undo", &title, t.restore_hint, &title)
        }
        Some(OpenLink::Invitation { email, .. }) => invitation_page(visit, token, &email),
        Some(OpenLink::AddressTaken) => address_taken_page(visit),
        None => expired_link_page(visit, token),
    }
}

/// Says that a link is no longer valid, and offers a new one.
pub(super) fn expired_link_page(visit: &Visit<'_>, token: &str) -> Answer {
    let t = visit.texts;
    let expired = visit.api.app.expired_link(&visit.view, visit.account, token)?;
    let text = if expired == Some(ExpiredLink::Invitation) { t.invitation_expired } else { t.link_over_hint };
    let (page, next, label) = match expired {
        Some(ExpiredLink::NewPassword { .. }) => return offer_again(visit, token),
        Some(ExpiredLink::Address) => ("sign-in", "factors", t.sign_in),
        Some(ExpiredLink::Registration) if is_open(visit)? => ("registration", "apps", t.register),
        Some(ExpiredLink::Registration | ExpiredLink::Invitation) | None => ("sign-in", "apps", t.sign_in),
    };
    let on = visit.at(page, &[("page", next), ("ui_locales", t.tag)]);
    let on = Some((on.as_str(), label));
    visit.message_page(StatusCode::GONE, MessagePage { title: t.link_over, text, on })
}

fn offer_again(visit: &Visit<'_>, token: &str) -> Answer {
    let (t, hidden) = (visit.texts, brought_back(token, "again"));
    let page = Question {
        frame: visit.frame(Some(("link", &hidden)))?,
        title: t.link_over,
        texts: &[t.link_over_hint],
        action: "link",
        hidden: &hidden,
        yes: t.send_link,
        no: t.sign_in,
        back: "sign-in",
    };
    visit.show_own(StatusCode::GONE, &page)
}

/// Mails another link for a new password. It goes to the current address of the user, even if another person has the old link.
async fn send_again(visit: &Visit<'_>, token: &str) -> Answer {
    let (t, app) = (visit.texts, &visit.api.app);
    let Some(ExpiredLink::NewPassword { login }) = app.expired_link(&visit.view, visit.account, token)?
    else {
        return expired_link_page(visit, token);
    };
    let request = visit.call.request_once();
    let sent = app.ask_new_password(Some(visit.account), &login, Some(t.tag), Gate::Page, &request).await;
    if let Err(failure) = sent {
        let refusal = refusal(visit, &failure).ok_or(failure)?;
        let message = MessagePage { title: t.went_wrong, text: &refusal.text, on: None };
        return refusal.shown_on(visit.message_page(refusal.status, message));
    }
    visit.message_page(StatusCode::OK, MessagePage { title: t.check_mail, text: t.reset_sent, on: None })
}

fn brought_back(token: &str, step: &str) -> [(&'static str, String); 2] {
    [("t", token.to_owned()), ("step", step.to_owned())]
}

fn ask(visit: &Visit<'_>, token: &str, step: &str, title: &str, text: &str, yes: &str) -> Answer {
    let hidden = brought_back(token, step);
    let page = Question {
        frame: visit.frame(Some(("link", &hidden)))?,
        title,
        texts: &[text],
        action: "link",
        hidden: &hidden,
        yes,
        no: visit.texts.cancel,
        back: "apps",
    };
    visit.show_own(visit.status(), &page)
}

fn password_page(
    visit: &Visit<'_>,
    status: StatusCode,
    token: &str,
    login: &str,
    faults: &[String],
) -> Answer {
    let hidden = brought_back(token, "password");
    let page = NewPassword {
        frame: visit.frame(Some(("link", &hidden)))?,
        hidden: &hidden,
        login,
        hint: password_hint(visit)?,
        notice: None,
        is_by_link: true,
        error: None,
        faults,
    };
    visit.show_own(status, &page).map(with_script)
}

/// Carries out the action of the link.
pub(super) async fn use_link(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let (Form { t: token, ui_locales, step, login, new }, _) = call.form_with_resources()?;
    visit.speak(ui_locales.as_deref());
    let token = token.unwrap_or_default();
    let Some(step) = step.filter(|_| !visit.is_foreign) else { return link_page(&visit, &token).await };
    // A form that is sent twice uses the link once and gets the same reply.
    let said = call.form_text()?.as_bytes();
    let request = call.request_once().keyed(visit.account.as_str(), "", &token, call.route, said).attempt(0);
    match step {
        Step::Invitation => accept(visit, &token, &request).await,
        Step::Password => set_password(&visit, &token, &login.unwrap_or_default(), new, &request).await,
        Step::Address => confirm_address(&visit, &token, &request).await,
        Step::Undo => undo_address(&visit, &token, &request).await,
        Step::Again => send_again(&visit, &token).await,
    }
}

async fn confirm_address(visit: &Visit<'_>, token: &str, request: &Request) -> Answer {
    let t = visit.texts;
    match visit.api.app.confirm_address(visit.account, token, request).await {
        Ok(_) => visit.message_page(
            StatusCode::OK,
            MessagePage { title: t.address_confirmed, text: t.close_page, on: None },
        ),
        Err(Failure::Rejected(Rejection::EmailTaken)) => visit
            .message_page(StatusCode::CONFLICT, MessagePage { title: t.went_wrong, text: t.taken, on: None }),
        Err(Failure::Rejected(Rejection::LinkExpired)) => expired_link_page(visit, token),
        Err(failure) => Err(failure.into()),
    }
}

async fn undo_address(visit: &Visit<'_>, token: &str, request: &Request) -> Answer {
    let t = visit.texts;
    match visit.api.app.undo_address(visit.account, token, request).await {
        Ok((email, _)) => {
            let text = fill(t.link_sent, &[("email", email.as_str())]);
            visit.message_page(StatusCode::OK, MessagePage { title: t.check_mail, text: &text, on: None })
        }
        Err(Failure::Rejected(Rejection::EmailTaken)) => visit.message_page(
            StatusCode::CONFLICT,
            MessagePage { title: t.went_wrong, text: &taken_for_good(t), on: None },
        ),
        Err(Failure::Rejected(Rejection::LinkExpired)) => expired_link_page(visit, token),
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
    visit: &Visit<'_>,
    token: &str,
    login: &str,
    new: Option<Secret<String>>,
    request: &Request,
) -> Answer {
    let t = visit.texts;
    let again = |status, faults: &[String]| password_page(visit, status, token, login, faults);
    let policy = password_policy_of_pages(visit)?;
    let wanted = new.map(|new| WantedPassword::parse(new, policy));
    let Some(Ok(wanted)) = wanted else {
        return again(StatusCode::UNPROCESSABLE_ENTITY, &[t.enter_password.to_owned()]);
    };
    match visit.api.app.set_password_by_link(visit.account, token, wanted, request).await {
        Ok((user, done)) => password_changed_page(visit, &factor::usable(&done.view, visit.account, user)?),
        Err(Failure::Rejected(Rejection::LinkExpired)) => expired_link_page(visit, token),
        Err(Failure::WeakPassword(breaches)) => {
            again(StatusCode::UNPROCESSABLE_ENTITY, &faults(t, &breaches))
        }
        Err(failure) => {
            let refusal = refusal(visit, &failure).ok_or(failure)?;
            refusal.shown_on(again(refusal.status, std::slice::from_ref(&refusal.text)))
        }
    }
}

/// Says that the password was changed, and which second factors can still open the account. Another person may have added
/// them, so the page of second factors follows the sign-in.
fn password_changed_page(visit: &Visit<'_>, factors: &[Factor]) -> Answer {
    let t = visit.texts;
    let names = factors.iter().map(|factor| factor.label.as_str()).filter(|name| !name.is_empty());
    let names: Vec<&str> = names.collect();
    let (text, page) = if names.is_empty() {
        (t.sign_in_with_new.to_owned(), "apps")
    } else {
        (format!("{} {}: {}", t.sign_in_with_new, t.factors, names.join(", ")), "factors")
    };
    let on = visit.at("sign-in", &[("page", page), ("ui_locales", t.tag)]);
    let message = MessagePage { title: t.password_changed, text: &text, on: Some((&on, t.sign_in)) };
    visit.message_page(StatusCode::OK, message)
}

#[cfg(test)]
mod tests {
    use super::super::texts::{ALL, choose};
    use super::*;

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
