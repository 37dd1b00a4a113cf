//! Links to set a new password: mailed, or shown to the administrator who passes them on. Also verifies an address without one.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::{About, page_of, user_in};
use crate::api::call::{Call, bad_id};
use crate::api::console::forms::{execute, fields_of};
use crate::api::console::frame::{Frame, Section, done, show};
use crate::api::console::members::called;
use crate::api::console::signed_in::SignedIn;
use crate::api::console::time::Moment;
use crate::api::console::undo::must_hold;
use crate::api::{Answer, Api};
use crate::domain::authority::permission;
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
struct Seen {
    email: String,
}

/// Anybody can request such a mail without a session. Here, the audit record names the caller.
pub(super) async fn mail_password(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_USERS)?;
    let about = About::new(api, call, signed)?;
    let id = about.user.id;
    let no_address = || Problem::bad_request("no_email", "This user has no e-mail address for a link.");
    let login = about.user.email.as_ref().ok_or_else(no_address)?.to_string();
    let others = user::other_spellings(&login);
    let command = LinkCommand::AskNewPassword { login: login.clone(), others, language: None };
    let changed = execute(api, call, signed, Vec::new(), Action::Link(command)).await?;
    // The id of the mail contains the revision of the command.
    let mail = ItemId { revision: changed.revision, number: 0 };
    let text = if outbox::find(&changed.view, signed.account, mail)?.is_some() {
        format!("A link for a new password is on its way to {login}. It works for 30 minutes.")
    } else {
        "No mail was sent: this user got several of them lately. The newest link still works.".to_owned()
    };
    done(signed, &page_of(signed, id), &text, None)
}

/// Only this response shows the link. If the form is sent twice, the second response shows the same link.
pub(super) async fn show_password_link(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let user = user_in(call)?;
    let action = Action::Link(LinkCommand::CreatePasswordLink { user });
    let changed = execute(api, call, signed, Vec::new(), action).await?;
    let about = About::new(api, call, signed)?;
    let mail = ItemId { revision: changed.revision, number: 0 };
    let shown = api.app.shown_link(&changed.view, signed.account, mail)?.ok_or_else(bad_id)?;
    let page = LinkPage {
        frame: Frame::new(api, call, signed, Section::Users, "Link for a new password")?,
        id: user,
        back: page_of(signed, user),
        name: called(&about.user),
        link: shown.address,
        until: about.moment(shown.expires_at),
    };
    show(signed, call, StatusCode::OK, &page)
}

pub(super) async fn verify_email(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_USERS)?;
    let (user, seen) = (user_in(call)?, fields_of::<Seen>(call)?.email);
    let email = openid::email::as_stored(&signed.view, signed.account, user, &seen)?;
    let text = format!("Applications now get {seen} as a verified address.");
    execute(api, call, signed, Vec::new(), Action::Link(LinkCommand::VerifyAddress { user, email })).await?;
    done(signed, &page_of(signed, user), &text, None)
}
