//! Links to set a new password: mailed, or shown to the administrator who passes them on. Also verifies an address without one.

use askama::Template;
use serde::Deserialize;

use super::{About, page_of, user_in};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::console::frame::{Frame, Section};
use crate::api::console::members::called;
use crate::api::console::page::Page;
use crate::api::console::time::Moment;
use crate::domain::mail::link::LinkCommand;
use crate::domain::mail::{ItemId, outbox};
use crate::domain::{Action, UserId, openid, user};
use crate::http::problem::Problem;
use crate::secret::Secret;

#[derive(Template)]
#[template(path = "user_link.html", config = "src/api/console/pages/askama.toml")]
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

/// Anybody can request such a mail without a session. Here, the audit record names the caller.
pub(super) async fn mail_password(page: &Page<'_>) -> Answer {
    let about = About::new(page)?;
    let id = about.user.id;
    let no_address = || Problem::bad_request("no_email", "This user has no e-mail address for a link.");
    let login = about.user.email.as_ref().ok_or_else(no_address)?.to_string();
    let others = user::other_spellings(&login);
    let command = LinkCommand::AskNewPassword { login: login.clone(), others, language: None };
    let changed = page.execute(Action::Link(command)).await?;
    // The id of the mail contains the revision of the command.
    let mail = ItemId { revision: changed.revision, number: 0 };
    let text = if outbox::find(&changed.view, page.account, mail)?.is_some() {
        format!("A link for a new password is on its way to {login}. It works for 30 minutes.")
    } else {
        "No mail was sent: this user got several of them lately. The newest link still works.".to_owned()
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
        frame: Frame::new(page, Section::Users, "Link for a new password")?,
        id: user,
        back: page_of(page, user),
        name: called(&about.user),
        link: shown.address,
        until: about.moment(shown.expires_at),
    };
    page.show(&template)
}

pub(super) async fn verify_email(page: &Page<'_>) -> Answer {
    let (user, seen) = (user_in(page.call)?, page.form::<EmailInput>()?.email);
    let email = openid::email::as_stored(page.view, page.account, user, &seen)?;
    let text = format!("Applications now get {seen} as a verified address.");
    page.execute(Action::Link(LinkCommand::VerifyAddress { user, email })).await?;
    page.done(&page_of(page, user), &text, None)
}
