//! Users change their names, email address and language. If somebody else has saved in the meantime, the form shows both
//! versions.
//!
//! Where the cluster sends emails, a new email address takes effect only with its link or code.

use askama::Template;
use serde::Deserialize;

use super::frame::Frame;
use super::{Me, Tab, language};
use crate::api::Answer;
use crate::api::names::NamePatch;
use crate::api::openid::language::fallback;
use crate::api::openid::texts::{ALL, fill, known};
use crate::api::openid::visit::{LANGUAGE, set_cookie};
use crate::app::users::NameChanges;
use crate::app::{Done, Failure, Request};
use crate::domain::user::UserChanges;
use crate::domain::{
    Action, Email, Expectation, Label, Rejection, Resource, UserName, directory, mail, readable,
};
use crate::forms::Errors;
use crate::frame::Undo;
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::own_names::Limits;
use crate::page::is_conflict;
use crate::undo::offered;

#[derive(Template)]
#[template(path = "edit.html", config = "me/pages/askama.toml")]
struct EditPage {
    frame: Frame,
    fields: Vec<Field>,
    /// The value and the name of each option, and whether it is selected. Empty during a rolling upgrade.
    languages: Vec<(&'static str, &'static str, bool)>,
    /// The revision of the edited version.
    revision: u64,
    /// An error that belongs to no single field.
    error: Option<String>,
}

struct Field {
    name: &'static str,
    label: &'static str,
    value: String,
    is_locked: bool,
    hint: Option<String>,
    error: Option<String>,
}

/// An empty field removes the value.
#[derive(Deserialize)]
struct Form {
    first_name: Option<String>,
    last_name: Option<String>,
    name: Option<String>,
    email: Option<String>,
    language: Option<String>,
    revision: Option<u64>,
}

/// A form that was not saved.
struct Rejected<'f> {
    form: &'f Form,
    errors: Errors,
    /// Whether somebody else has saved in the meantime.
    is_stale: bool,
}

/// The value for no language. Forms treat an empty value like a missing field, which keeps the language.
const NO_LANGUAGE: &str = "none";
/// The step of a request that sends the link.
const LINK: u32 = 110;

impl Form {
    fn sent(&self, field: &str) -> Option<&str> {
        let text = match field {
            "first_name" => &self.first_name,
            "last_name" => &self.last_name,
            "name" => &self.name,
            _ => &self.email,
        };
        text.as_deref()
    }

    /// The changes, or the errors of all invalid fields.
    fn validate(&self, me: &Me<'_>, limits: Limits) -> Result<NameChanges, Errors> {
        let (t, mut errors) = (me.t, Errors::default());
        let patches = stored(me).map(|(field, _, saved)| {
            let patch = limits.patch(field, self.sent(field), &saved).ok_or(t.administrator_only);
            let patch = patch.and_then(|patch| match (field, patch) {
                ("name", Patch::Set(text)) if UserName::parse(text).is_err() => Err(t.bad_name),
                ("email", Patch::Set(text)) if Email::parse(text).is_err() => Err(t.bad_email),
                ("first_name" | "last_name", Patch::Set(text)) if Label::parse(text).is_err() => {
                    Err(t.bad_text)
                }
                (_, Patch::Keep | Patch::Remove | Patch::Set(_)) => Ok(patch),
            });
            errors.check(field, patch)
        });
        let [Some(first_name), Some(last_name), Some(name), Some(email)] = patches else {
            return Err(errors);
        };
        let invalid = |_| Errors::one("", t.try_again);
        let changes = NamePatch { name, email, first_name, last_name }.parse().map_err(invalid)?;
        let language = match self.language.as_deref().filter(|tag| *tag != stored_language(me)) {
            None => None,
            Some(NO_LANGUAGE) => Some(""),
            Some(tag) => Some(known(&[Some(tag)]).ok_or_else(|| Errors::one("", t.try_again))?.tag),
        };
        Ok(NameChanges { language: language.map(Label::parse).transpose().map_err(invalid)?, ..changes })
    }
}

pub(super) async fn show(me: &Me<'_>) -> Answer {
    me.page.show(&EditPage::new(me, None)?)
}

pub(super) async fn save(me: &Me<'_>) -> Answer {
    let (page, t, limits) = (me.page, me.t, Limits::own(me.page)?);
    let form: Form = page.form()?;
    let reject = |errors: Errors, is_stale: bool| -> Answer {
        page.invalid(&EditPage::new(me, Some(&Rejected { form: &form, errors, is_stale }))?)
    };
    let mut changes = match form.validate(me, limits) {
        Ok(changes) => changes,
        Err(errors) => return reject(errors, false),
    };
    let (email, language) = (changes.set.email.take_if(|_| limits.sends_link), changes.language.clone());
    let mut is_link_sent = false;
    let done = match apply(me, &form, changes, email.as_ref(), &page.request()?, &mut is_link_sent).await {
        Ok(done) => done,
        Err(failure) if is_conflict(&failure) => return reject(Errors::one("", t.stale), true),
        Err(failure) => {
            let Some(mut errors) = errors_of(me, &form, &failure)? else { return Err(page.problem(failure)) };
            if is_link_sent {
                errors.check::<()>("", Err(t.rest_not_saved));
            }
            return reject(errors, false);
        }
    };
    // The next page is in the new language.
    let saved = language
        .as_ref()
        .map_or(t, |tag| {
            known(&[Some(tag.as_str())]).unwrap_or_else(|| fallback(page.call, page.view, page.account))
        })
        .saved;
    let mut response =
        page.done(&me.url(Tab::Profile), saved, undo(me, &done).filter(|_| email.is_none()))?;
    if language.is_some() {
        // Pages would prefer the language that was chosen in this browser to the new one.
        set_cookie(&mut response, page.issuer, LANGUAGE, "", Some(0))?;
    }
    Ok(response)
}

/// The link comes first, since it changes nothing: if it fails, nothing is saved.
async fn apply(
    me: &Me<'_>,
    form: &Form,
    changes: NameChanges,
    email: Option<&Email>,
    request: &Request,
    is_link_sent: &mut bool,
) -> Result<Done, Failure> {
    let (app, caller, user) = (me.page.app, me.page.caller, me.user.id);
    // An outdated form is rejected below, or was sent twice and has had its link.
    let is_current = form.revision.is_none_or(|revision| revision == me.revision);
    if let Some(email) = email.filter(|_| is_current) {
        app.ask_address(caller, user, email.clone(), Some(me.t.tag), &request.attempt(LINK)).await?;
        *is_link_sent = true;
    }
    let expect = form.revision.map(|revision| Expectation { resource: Resource::User(user), revision });
    app.update_user(caller, user, changes, None, expect.into_iter().collect(), request).await
}

/// `None` if the form cannot correct the failure.
fn errors_of(me: &Me<'_>, form: &Form, failure: &Failure) -> Result<Option<Errors>, Rejection> {
    let (t, Failure::Rejected(rejection)) = (me.t, failure) else { return Ok(None) };
    let is_invalid = |field| Errors::of(failure, &[field]).is_some();
    let has_login =
        ["name", "email"].into_iter().any(|field| form.sent(field).is_some_and(|text| !text.is_empty()));
    Ok(if matches!(rejection, Rejection::LimitReached { .. }) {
        let next = mail::next_confirmation_at(me.page.view, me.page.account, me.user.id)?;
        let minutes = next.0.saturating_sub(me.now.0).div_ceil(60_000).max(1);
        Some(Errors::one("email", fill(t.no_email_sent, &[("minutes", &minutes.to_string())])))
    } else if *rejection == Rejection::NameTaken {
        Some(Errors::one("name", t.taken))
    } else if *rejection == Rejection::EmailTaken {
        Some(Errors::one("email", t.taken))
    } else if !has_login && (is_invalid("name") || is_invalid("email")) {
        Some(Errors::one("", t.keep_login))
    } else if is_invalid("name") {
        Some(Errors::one("name", t.bad_name))
    } else {
        is_invalid("email").then(|| Errors::one("email", t.bad_email))
    })
}

/// The form that restores the values from before the change.
fn undo(me: &Me<'_>, done: &Done) -> Option<Undo> {
    let (user, language) = (me.user.id, ("language".to_owned(), stored_language(me).to_owned()));
    let fields =
        stored(me).map(|(field, _, text)| (field.to_owned(), text)).into_iter().chain([language]).collect();
    let undo = Undo { action: format!("{}/edit", me.url(Tab::Profile)), fields };
    let opposite = Action::UpdateUser { user, changes: UserChanges::default() };
    offered(me.page, &done.view, &opposite, undo, Some(&Resource::User(user)))
}

/// The name, the label and the stored value of each field.
fn stored(me: &Me<'_>) -> [(&'static str, &'static str, String); 4] {
    let (t, user) = (me.t, &me.user);
    [
        ("first_name", t.first_name, user.first_name.as_ref().map(ToString::to_string)),
        ("last_name", t.last_name, user.last_name.as_ref().map(ToString::to_string)),
        ("name", t.user_name, user.name.as_ref().map(ToString::to_string)),
        ("email", t.email, user.email.as_ref().map(|email| readable(email.as_str()))),
    ]
    .map(|(field, label, text)| (field, label, text.unwrap_or_default()))
}

fn stored_language<'m>(me: &'m Me<'_>) -> &'m str {
    me.language.as_ref().map_or(NO_LANGUAGE, Label::as_str)
}

impl EditPage {
    /// After an error, the form contains the typed values.
    fn new(me: &Me<'_>, rejected: Option<&Rejected<'_>>) -> Result<Self, Problem> {
        let (t, limits) = (me.t, Limits::own(me.page)?);
        let error_at =
            |field: &str| rejected.and_then(|rejected| rejected.errors.at(field)).map(str::to_owned);
        let (form, is_stale) =
            (rejected.map(|rejected| rejected.form), rejected.is_some_and(|rejected| rejected.is_stale));
        let locked_hint = match directory::of_user(me.page.view, me.page.account, me.user.id)? {
            Some(directory) => fill(t.managed_by, &[("app", directory.name.as_str())]),
            None => t.administrator_only.to_owned(),
        };
        let fields = stored(me).map(|(name, label, saved)| {
            let is_locked = limits.locks(name);
            let value = form
                .filter(|_| !is_locked)
                .map_or(saved.as_str(), |form| form.sent(name).unwrap_or_default());
            let hint = if is_stale && value != saved {
                Some(format!(
                    "{}: \u{2068}{}\u{2069}",
                    t.saved,
                    if saved.is_empty() { t.not_set } else { &saved }
                ))
            } else if is_locked {
                Some(locked_hint.clone())
            } else {
                (name == "email" && limits.sends_link).then(|| t.email_hint.to_owned())
            };
            Field { name, label, value: value.to_owned(), is_locked, hint, error: error_at(name) }
        });
        let selected = form.and_then(|form| form.language.as_deref()).unwrap_or_else(|| stored_language(me));
        let options =
            [(NO_LANGUAGE, t.not_set)].into_iter().chain(ALL.map(|texts| (texts.tag, texts.language)));
        let options = options.map(|(tag, name)| (tag, name, tag == selected));
        Ok(Self {
            frame: Frame::new(me, Tab::Profile)?,
            fields: fields.into(),
            languages: if language::is_stored(me)? { options.collect() } else { Vec::new() },
            // The user now sees both versions, so saving again replaces the newer one.
            revision: form.and_then(|form| form.revision).filter(|_| !is_stale).unwrap_or(me.revision),
            error: error_at(""),
        })
    }
}
