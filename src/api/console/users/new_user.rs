//! `/console/{account}/new-user`: creates a user with an initial password, which the administrator passes on.

use askama::Template;
use serde::Deserialize;

use super::{LanguageField, RoleFields};
use crate::api::Answer;
use crate::api::console::forms::{Errors, rule};
use crate::api::console::frame::{Frame, Section};
use crate::api::console::members::{called, quoted};
use crate::api::console::page::Page;
use crate::api::names::given;
use crate::app::accounts::Person;
use crate::app::passwords::WantedPassword;
use crate::app::{Failure, Request};
use crate::auth::phc;
use crate::domain::policy::PasswordPolicy;
use crate::domain::user::{self, NewUser, UserChanges};
use crate::domain::{Action, Email, Label, PasswordHash, RoleName, UserId, UserName, level, sign_in};
use crate::http::form;
use crate::http::problem::Problem;
use crate::secret::Secret;

#[derive(Template)]
#[template(path = "new_user.html", config = "src/api/console/pages/askama.toml")]
struct UserForm {
    frame: Frame,
    input: UserInput,
    errors: Errors,
    roles: RoleFields,
    /// `None` during a rolling upgrade, until all nodes can store a language.
    language: Option<LanguageField>,
}

/// The page never contains the password or its hash.
#[derive(Default, Deserialize)]
#[serde(default)]
struct UserInput {
    name: String,
    email: String,
    first_name: String,
    last_name: String,
    password: Option<Secret<String>>,
    password_hash: Option<Secret<String>>,
}

enum FirstPassword {
    Clear(WantedPassword),
    Hashed(PasswordHash),
}

impl UserForm {
    /// `text` is a submitted form, or empty.
    fn new(page: &Page<'_>, text: &str) -> Result<Self, Problem> {
        let stores_language = level::of(page.view)? >= level::HOSTED_FLOWS;
        Ok(Self {
            frame: Frame::new(page, Section::Users, "Create user")?,
            input: form::parse(RoleFields::split_off(text).1.as_bytes())?,
            errors: Errors::default(),
            roles: RoleFields::new(page, page.view, text)?,
            language: stores_language.then(|| LanguageField::new(text)),
        })
    }

    /// The names, if all are valid.
    fn names(&mut self) -> Option<UserChanges> {
        let (UserInput { name, email, first_name, last_name, .. }, errors) = (&self.input, &mut self.errors);
        let has_login = !name.is_empty() || !email.is_empty();
        let [name, email, first_name, last_name] = [name, email, first_name, last_name]
            .map(|text| Some(text.as_str()).filter(|text| !text.is_empty()));
        let name = errors.check("name", given(name, UserName::parse).map_err(rule));
        let email = if has_login {
            errors.check("email", given(email, Email::parse).map_err(rule))
        } else {
            errors.check("email", Err("Enter an email address or a username."))
        };
        let first_name = errors.check("first_name", given(first_name, Label::parse).map_err(rule));
        let last_name = errors.check("last_name", given(last_name, Label::parse).map_err(rule));
        Some(UserChanges { name: name?, email: email?, first_name: first_name?, last_name: last_name? })
    }

    fn password(&mut self, policy: PasswordPolicy) -> Option<FirstPassword> {
        match (self.input.password.take(), self.input.password_hash.take()) {
            (Some(password), None) => {
                let detail = |failure: Failure| Problem::from(failure).detail().to_owned();
                let parsed = WantedPassword::parse(password, policy).map_err(detail);
                self.errors.check("password", parsed).map(FirstPassword::Clear)
            }
            (None, Some(hash)) => {
                let parsed =
                    phc::import(hash.expose().trim()).map_err(|error| format!("Invalid hash: {error}."));
                self.errors.check("password_hash", parsed).map(FirstPassword::Hashed)
            }
            (None, None) => self.errors.check("password", Err("Enter a password.")),
            (Some(_), Some(_)) => self.errors.check("password", Err("Enter a password or a hash, not both.")),
        }
    }
}

pub(super) async fn new_form(page: &Page<'_>) -> Answer {
    page.show(&UserForm::new(page, "")?)
}

pub(super) async fn create(page: &Page<'_>) -> Answer {
    let mut form = UserForm::new(page, page.call.form_text()?)?;
    let (roles, request) = (form.roles.resolve(page)?, page.request()?);
    let language = form.language.as_ref().map(LanguageField::resolve).transpose()?.flatten();
    let policy = PasswordPolicy::of_pages(&sign_in::of(page.view, page.account)?);
    let valid = form.names().zip(form.password(policy)).filter(|_| form.roles.error.is_none());
    let Some((names, password)) = valid else { return page.invalid(&form) };
    match create_user(page, (names, password), roles, language, &request).await {
        Ok((id, name)) => {
            let path = format!("/console/{}/users/{id}", page.account);
            page.done(&path, &format!("{} was created and can sign in now.", quoted(&name)), None)
        }
        Err(failure) => match Errors::of_user(&failure) {
            Some(errors) => page.invalid(&UserForm { errors, ..form }),
            None => Err(page.problem(failure)),
        },
    }
}

/// Returns the ID and the display name.
async fn create_user(
    page: &Page<'_>,
    (names, password): (UserChanges, FirstPassword),
    roles: Vec<RoleName>,
    language: Option<Label>,
    request: &Request,
) -> Result<(UserId, String), Failure> {
    let id = UserId::new(page.app.draw_id(request)?);
    let UserChanges { name, email, first_name, last_name } = names;
    let new = match password {
        FirstPassword::Clear(password) => {
            let person = Person { name, email, first_name, last_name, password };
            page.app.new_user(page.account, id, person, roles, request).await?
        }
        FirstPassword::Hashed(password) => {
            NewUser { id, name, email, first_name, last_name, password, roles }
        }
    };
    let action = if language.is_some() {
        Action::Transaction(vec![Action::CreateUser(new), Action::SetLanguage { user: id, language }])
    } else {
        Action::CreateUser(new)
    };
    let done = page.submit(request, action).await?;
    let found = user::find(&done.view, page.account, id)?;
    Ok((id, found.map(|row| called(&row.value)).unwrap_or_default()))
}
