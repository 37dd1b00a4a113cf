//! Changes the names, the address and the end date of a user. If another user has saved in the meantime, the form shows both versions.
//!
//! Where the cluster sends emails, a user's own new address takes effect only with its link or code.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::end::{self, EndChange};
use super::{About, language};
use crate::api::Answer;
use crate::api::names::NamePatch;
use crate::app::passwords::WantedPassword;
use crate::app::users::NameChanges;
use crate::app::{Done, Failure, Request};
use crate::domain::policy::PasswordPolicy;
use crate::domain::user::{User, UserChanges};
use crate::domain::{Action, Email, Expectation, Label, Rejection, Resource, UserId, readable, sign_in};
use crate::end_field::{self, EndField};
use crate::forms::Errors;
use crate::frame::{Frame, Section, Undo};
use crate::members::{called, quoted};
use crate::own_names::Limits;
use crate::page::{Page, is_conflict};
use crate::secret::Secret;
use crate::undo::offered;

#[derive(Template)]
#[template(path = "user_edit.html", config = "pages/askama.toml")]
struct EditPage {
    frame: Frame,
    id: UserId,
    back: String,
    fields: Vec<Field>,
    /// Tag, name, and whether it is selected. Empty during a rolling upgrade.
    languages: Vec<(&'static str, &'static str, bool)>,
    end: Option<EndField>,
    /// Whether the form has a field for a new password: for users who have no address for a link.
    takes_password: bool,
    password_error: Option<String>,
    /// The revision of the edited version.
    revision: u64,
    /// Whether another user has saved in the meantime.
    is_stale: bool,
    /// An error that belongs to no single field.
    error: Option<String>,
}

struct Field {
    name: &'static str,
    label: &'static str,
    value: String,
    /// The stored value.
    saved: String,
    is_locked: bool,
    hint: Option<&'static str>,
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
    password: Option<Secret<String>>,
    revision: Option<u64>,
}

/// Why the form is shown again.
enum Refusal {
    /// Another user has saved in the meantime.
    Stale,
    Invalid(Errors),
}

/// An empty change, to check who may change the user.
pub(super) fn nothing(user: UserId) -> Action {
    Action::UpdateUser { user, changes: UserChanges::default() }
}

/// The name, the label and the stored value of each field.
fn stored(user: &User) -> [(&'static str, &'static str, String); 4] {
    let User { first_name, last_name, name, email, .. } = user;
    [
        ("first_name", "First name", first_name.as_ref().map(ToString::to_string)),
        ("last_name", "Last name", last_name.as_ref().map(ToString::to_string)),
        ("name", "Username", name.as_ref().map(ToString::to_string)),
        ("email", "Email address", email.as_ref().map(|email| readable(email.as_str()))),
    ]
    .map(|(field, label, text)| (field, label, text.unwrap_or_default()))
}

/// Users with an address choose their password with a link. Users cannot change their own password here, without the current one.
fn takes_password(about: &About<'_>) -> bool {
    about.user.email.is_none() && !about.is_own()
}

fn limits_of(about: &About<'_>) -> Result<Limits, Rejection> {
    if about.is_own() { Limits::own(about.page) } else { Limits::of_other(about.page, about.user.id) }
}

fn hint_at(limits: Limits, field: &str) -> Option<&'static str> {
    if limits.is_managed {
        return Some("Managed by a directory. Change it there.");
    }
    if limits.locks(field) {
        return Some("Only an administrator can change this.");
    }
    (field == "email" && limits.sends_link).then_some("A new email address takes effect when you confirm it.")
}

impl Form {
    fn text(&self, field: &str) -> &str {
        self.sent(field).unwrap_or_default()
    }

    fn sent(&self, field: &str) -> Option<&str> {
        let text = match field {
            "first_name" => &self.first_name,
            "last_name" => &self.last_name,
            "name" => &self.name,
            _ => &self.email,
        };
        text.as_deref().map(str::trim)
    }

    /// The changes that take effect at once, and the address that gets a link.
    fn changes(&self, user: &User, limits: Limits) -> Result<(NameChanges, Option<Email>), Rejection> {
        let [first_name, last_name, name, email] = stored(user).map(|(field, _, saved)| {
            let patch = limits.patch(field, self.sent(field), &saved);
            patch.ok_or_else(|| {
                if limits.is_managed {
                    Rejection::ManagedElsewhere
                } else {
                    Rejection::invalid(field, "only an administrator can change this")
                }
            })
        });
        let patch = NamePatch { name: name?, email: email?, first_name: first_name?, last_name: last_name? };
        let mut changes = patch.parse()?;
        let address = changes.set.email.take_if(|_| limits.sends_link);
        Ok((changes, address))
    }

    fn new_password(&self, about: &About<'_>) -> Result<Option<WantedPassword>, Failure> {
        let Some(password) = self.password.clone().filter(|_| takes_password(about)) else { return Ok(None) };
        let policy = PasswordPolicy::of_pages(&sign_in::of(about.permit.rows(), about.permit.account())?);
        WantedPassword::parse(password, policy).map(Some)
    }
}

impl Refusal {
    /// `None` if the form cannot correct the error.
    fn of(failure: &Failure) -> Option<Self> {
        if is_conflict(failure) {
            return Some(Self::Stale);
        }
        if matches!(failure, Failure::Rejected(Rejection::LimitReached { .. })) {
            let text = "Nothing was saved, and no email was sent: you get 3 of these in 15 minutes, and 10 a day. Try again later.";
            return Some(Self::Invalid(Errors::one("email", text)));
        }
        Errors::of_user(failure).map(Self::Invalid)
    }

    fn of_end(error: String) -> Self {
        Self::Invalid(Errors::one(end_field::FIELD, error))
    }

    fn at(&self, name: &str) -> Option<String> {
        match self {
            Self::Invalid(errors) => errors.at(name).map(str::to_owned),
            Self::Stale => None,
        }
    }
}

pub(super) async fn show_form(page: &Page<'_>) -> Answer {
    edit_page(&About::to_change(page)?, None)
}

/// The form. After an error, it contains the typed values.
fn edit_page(about: &About<'_>, input: Option<(&Form, &Refusal)>) -> Answer {
    let error_at = |field: &str| input.and_then(|(_, refusal)| refusal.at(field));
    let limits = limits_of(about)?;
    let fields = stored(&about.user).map(|(name, label, saved)| Field {
        name,
        label,
        value: input
            .filter(|_| !limits.locks(name))
            .map_or_else(|| saved.clone(), |(form, _)| form.text(name).to_owned()),
        saved,
        is_locked: limits.locks(name),
        hint: hint_at(limits, name),
        error: error_at(name),
    });
    let mut password_error = error_at("password");
    // The page never contains the password. Without this hint, the user would not notice that it is missing.
    if input.is_some_and(|(form, _)| form.password.is_some()) {
        password_error.get_or_insert_with(|| "Type it once more.".to_owned());
    }
    let is_stale = input.is_some_and(|(_, refusal)| matches!(refusal, Refusal::Stale));
    // The user now sees both versions, so saving again replaces the newer one.
    let edited = input.and_then(|(form, _)| form.revision).filter(|_| !is_stale);
    let title = format!("Edit {}", quoted(&called(&about.user)));
    let template = EditPage {
        frame: Frame::new(about.page, Section::Users, title)?,
        id: about.user.id,
        back: about.path.clone(),
        fields: fields.into(),
        languages: language::options(about, input.and_then(|(form, _)| form.language.as_deref()))?,
        end: end::field(about)?.map(|field| field.with_error(error_at(end_field::FIELD))),
        takes_password: takes_password(about),
        password_error,
        revision: edited.unwrap_or(about.revision),
        is_stale,
        error: error_at(""),
    };
    let status = if input.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    about.page.render(status, &template)
}

pub(super) async fn save(page: &Page<'_>) -> Answer {
    let form: Form = page.form()?;
    let about = About::new(page)?;
    let (user, request) = (about.user.id, page.request()?);
    let resource = Resource::User(user);
    let (old_language, language) =
        (language::stored(&about)?, language::change(&about, form.language.as_deref())?);
    let is_own_language = about.is_own() && language.is_some();
    let end = match EndChange::read(&about)? {
        Ok(end) => end,
        Err(error) => return edit_page(&about, Some((&form, &Refusal::of_end(error)))),
    };

    let mut address = None;
    let changed = match apply(&about, &form, (language, end.as_ref()), &request, &mut address).await {
        Ok(changed) => changed,
        Err(failure) => {
            let of_end = end.as_ref().map(|end| end.explain(&about, &failure)).transpose()?.flatten();
            let refusal = of_end.map(Refusal::of_end).or_else(|| Refusal::of(&failure));
            let Some(mut refusal) = refusal else { return Err(page.problem(failure)) };
            if let (Refusal::Invalid(errors), Some(_)) = (&mut refusal, address) {
                errors.check::<()>(
                    "email",
                    Err("The email to this address was sent. The other fields were not saved."),
                );
            }
            return edit_page(&about, Some((&form, &refusal)));
        }
    };

    let about_end = end.as_ref().map_or_default(EndChange::describe);
    let response = if let Some(address) = address {
        let text = format!(
            "Saved.{about_end} Your email address changes when you confirm {}.",
            readable(address.as_str())
        );
        page.done(&about.path, &text, None)
    } else {
        let before = stored(&about.user).map(|(field, _, text)| (field.to_owned(), text));
        let before = before.into_iter().chain([("language".to_owned(), old_language)]);
        let (opposite, old_end) = match &end {
            Some(end) => (end.opposite(&about), end.undo_fields(&about)),
            None => (nothing(user), Some(Vec::new())),
        };
        let undo = old_end.and_then(|old_end| {
            let undo =
                Undo { action: format!("{}/edit", about.path), fields: before.chain(old_end).collect() };
            offered(page, &changed.view, &opposite, undo, Some(&resource))
        });
        // A replaced password cannot be restored.
        page.done(&about.path, &format!("Saved.{about_end}"), undo.filter(|_| form.password.is_none()))
    };
    if is_own_language { language::forget_chosen(page, response?) } else { response }
}

/// Sets `sent_to` once an address has its link. The link comes first, since it changes nothing: if it fails, nothing is saved.
async fn apply(
    about: &About<'_>,
    form: &Form,
    (language, end): (Option<Label>, Option<&EndChange>),
    request: &Request,
    sent_to: &mut Option<Email>,
) -> Result<Done, Failure> {
    let (app, caller, user) = (about.page.app, about.page.caller, about.user.id);
    let (names, address) = form.changes(&about.user, limits_of(about)?)?;
    let names = NameChanges { language, expires_at: end.map(EndChange::time), ..names };
    let password = form.new_password(about)?;
    // An outdated form is rejected below, or was sent twice and has had its link.
    let is_current = form.revision.is_none_or(|revision| revision == about.revision);
    if let Some(address) = address.clone().filter(|_| is_current) {
        app.ask_address(caller, user, address, None, &request.attempt(LINK)).await?;
    }
    *sent_to = address;
    let expect = form.revision.map(|revision| Expectation { resource: Resource::User(user), revision });
    app.update_user(caller, user, names, password, expect.into_iter().collect(), request).await
}

/// The step of a request that sends the link.
const LINK: u32 = 110;
