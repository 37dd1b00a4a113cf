//! Links to set a new password: emailed, or shown to the administrator who passes them on. Also verifies email addresses.

use askama::Template;
use serde::Deserialize;

use super::parts::Button;
use super::{About, edit, page_of, tab_of, user_in};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::domain::authority::permission;
use crate::domain::mail::link::LinkCommand;
use crate::domain::mail::{self, ItemId, outbox};
use crate::domain::{Action, UserId, openid, user};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::called;
use crate::page::Page;
use crate::secret::Secret;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "user_link.html", config = "pages/askama.toml")]
struct LinkPage {
    frame: Frame,
    id: UserId,
    back: String,
    name: String,
    link: Secret<String>,
    until: Moment,
}

/// The address that the page showed.
#[derive(Deserialize)]
struct EmailInput {
    email: String,
}

fn no_address() -> Problem {
    Problem::bad_request("no_email", "This user has no email address.")
}

/// Anybody can request such an email without a session. Here, the audit record names the caller.
pub(super) async fn mail_password(page: &Page<'_>) -> Answer {
    let about = About::new(page)?;
    let id = about.user.id;
    let login = about.user.email.as_ref().ok_or_else(no_address)?.to_string();
    let others = user::other_spellings(&login);
    let command = LinkCommand::AskNewPassword { login: login.clone(), others, language: None };
    let changed = page.execute(Action::Link(command)).await?;
    // The ID of the email contains the revision of the command.
    let mail = ItemId { revision: changed.revision, number: 0 };
    let queued = outbox::find(&changed.view, page.account, mail)?;
    let text = if queued.as_ref().is_some_and(|one| matches!(one.content, outbox::Content::FirstPassword)) {
        format!("A link to choose a password is on its way to {login}. It expires in 7 days.")
    } else if queued.is_some() {
        format!("A password reset link is on its way to {login}. It expires in 30 minutes.")
    } else {
        "No email was sent, because this user received several recently. The newest link still works."
            .to_owned()
    };
    page.done(&page_of(page, id), &text, None)
}

/// Only this response shows the link. If the form is sent twice, the second response shows the same link.
pub(super) async fn show_password_link(page: &Page<'_>) -> Answer {
    let user = user_in(page.call)?;
    let action = Action::Link(LinkCommand::CreatePasswordLink { user });
    let changed = page.execute(action).await?;
    let about = About::new(page)?;
    let mail = ItemId { revision: changed.revision, number: 0 };
    let shown = page.app.shown_link(&changed.view, page.account, mail)?.ok_or_else(bad_id)?;
    let template = LinkPage {
        frame: Frame::new(page, Section::Users, "Password reset link")?,
        id: user,
        back: page_of(page, user),
        name: called(&about.user),
        link: shown.address,
        until: about.moment(shown.expires_at),
    };
    page.show(&template)
}

/// The button for a link with which the user verifies the email address.
pub(super) fn confirmation_button(about: &About<'_>) -> Result<Option<Button>, Problem> {
    let (rows, user) = (about.permit.rows(), &about.user);
    let is_useful = user.email.is_some()
        && user.is_active()
        && mail::is_configured(rows)?
        && !mail::is_confirmed(rows, about.permit.account(), user)?;
    let is_allowed = about.page.holds(permission::WRITE_USERS)? && about.may(&edit::nothing(user.id))?;
    Ok((is_useful && is_allowed)
        .then_some(Button { verb: "mail-confirmation", label: "Send verification email" }))
}

pub(super) async fn mail_confirmation(page: &Page<'_>) -> Answer {
    let (about, request) = (About::new(page)?, page.request()?);
    let email = about.user.email.clone().ok_or_else(no_address)?;
    let text = format!("A verification link is on its way to {email}.");
    let sent = page.app.ask_address(page.caller, about.user.id, email, None, &request).await;
    sent.map_err(|failure| page.problem(failure))?;
    page.done(&tab_of(page, about.user.id, "security"), &text, None)
}

pub(super) async fn verify_email(page: &Page<'_>) -> Answer {
    let (user, seen) = (user_in(page.call)?, page.form::<EmailInput>()?.email);
    let email = openid::email::as_stored(page.view, page.account, user, &seen)?;
    let text = format!("{seen} is now marked as verified.");
    page.execute(Action::Link(LinkCommand::VerifyAddress { user, email })).await?;
    page.done(&tab_of(page, user, "security"), &text, None)
}
