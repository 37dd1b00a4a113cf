//! The tab Profile: a welcome, the next step towards a safe account, and the user's names.

use askama::Template;

use super::frame::Frame;
use super::security::Protection;
use super::{Me, Tab, data};
use crate::api::Answer;
use crate::api::openid::texts::{fill, known};
use crate::api::openid::way_back;
use crate::domain::mail::link::{self, Purpose};
use crate::domain::openid::consent;
use crate::domain::user::User;
use crate::domain::{Label, Lifetime, directory, is_same_address, level, mail, readable};
use crate::members::called;

#[derive(Template)]
#[template(path = "profile.html", config = "me/pages/askama.toml")]
struct ProfilePage<'p> {
    frame: Frame,
    user: &'p User,
    /// The name on the avatar.
    name: String,
    welcome: String,
    welcome_hint: String,
    /// Whether the user has just registered or accepted an invitation.
    is_new: bool,
    /// When the account will be deleted, as a sentence.
    deletion: Option<String>,
    protection: Protection,
    email: Option<String>,
    /// Whether the email address is not confirmed, and an email can confirm it.
    may_confirm: bool,
    new_email: Option<NewEmail>,
    language: Option<&'static str>,
    /// The directory that sets the names and the email address, as a sentence.
    managed_by: Option<String>,
    sessions: usize,
    applications: usize,
}

/// An email address that takes effect with its link or code.
struct NewEmail {
    address: String,
    hint: String,
    takes_code: bool,
}

/// How long the page says that the account has been created.
const NEW_FOR: Lifetime = Lifetime::from_secs(3_600);

pub(super) async fn show(me: &Me<'_>) -> Answer {
    let (page, t, user) = (me.page, me.t, &me.user);
    let (rows, account) = (page.view, page.account);
    let sessions = page.app.list_sessions(rows, account, page.caller.principal()).await?;
    let waiting = link::newest(rows, account, user.id, Purpose::Address, me.now)?.map(|(_, issued)| issued);
    let waiting =
        waiting.filter(|issued| !is_same_address(level::LEVEL, Some(&issued.email), user.email.as_ref()));
    let (frame, name) = (Frame::new(me, Tab::Profile)?, called(user));
    let first_name = user.first_name.as_ref().map(Label::as_str).filter(|name| !name.is_empty());
    // A whole email address is too long for a heading.
    let short_name = first_name.unwrap_or(&name).split('@').find(|part| !part.is_empty()).unwrap_or_default();
    let template = ProfilePage {
        welcome: fill(t.welcome, &[("user", short_name)]),
        welcome_hint: fill(t.welcome_hint, &[("app", &frame.site)]),
        frame,
        user,
        name,
        is_new: me.now < user.created_at.plus(NEW_FOR),
        deletion: data::deletion_due(me, rows)?,
        protection: Protection::new(me)?,
        email: user.email.as_ref().map(|email| readable(email.as_str())),
        may_confirm: user.email.is_some()
            && mail::is_configured(rows)?
            && !mail::is_confirmed(rows, account, user)?,
        new_email: waiting.map(|issued| NewEmail {
            address: readable(issued.email.as_str()),
            hint: fill(t.link_sent, &[("email", issued.email.as_str())]),
            takes_code: issued.takes_codes(me.now),
        }),
        language: known(&[me.language.as_ref().map(Label::as_str)]).map(|texts| texts.language),
        managed_by: directory::of_user(rows, account, user.id)?
            .map(|directory| fill(t.managed_by, &[("app", directory.name.as_str())])),
        sessions: sessions.len(),
        applications: consent::connected(rows, account, user.id, me.now)?.len(),
    };
    let mut response = page.show(&template)?;
    // A flow that begins on this page leads back to it, and not to an application that the user came from earlier.
    way_back::forget(page.call, &mut response, page.issuer, account)?;
    Ok(response)
}
