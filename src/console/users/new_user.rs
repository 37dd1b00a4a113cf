//! `/console/{account}/new-user`: creates a user who gets an emailed link, a password, or neither.

use askama::Template;
use serde::Deserialize;

use super::{GroupFields, LanguageField, RoleFields};
use crate::api::Answer;
use crate::api::names::given;
use crate::api::native::new_user::{FirstPassword, Newcomer};
use crate::app::passwords::WantedPassword;
use crate::app::{Failure, Request};
use crate::attribute_rows::AttributeRows;
use crate::auth::phc;
use crate::domain::authority::permission;
use crate::domain::policy::PasswordPolicy;
use crate::domain::user::{self, UserChanges};
use crate::domain::{Email, Label, UserId, UserName, level, mail, sign_in};
use crate::end_field::{self, EndField, EndTexts};
use crate::forms::{Errors, rule};
use crate::frame::{Frame, Section};
use crate::http::form;
use crate::http::problem::Problem;
use crate::members::{called, quoted};
use crate::page::Page;
use crate::picker;
use crate::secret::Secret;

#[derive(Template)]
#[template(path = "new_user.html", config = "pages/askama.toml")]
struct UserForm {
    frame: Frame,
    input: UserInput,
    sign_in: SignIn,
    errors: Errors,
    roles: RoleFields,
    groups: GroupFields,
    attributes: AttributeRows,
    may_omit_password: bool,
    may_set_attributes: bool,
    has_mail: bool,
    /// `None` during a rolling upgrade, until all nodes can store a language.
    language: Option<LanguageField>,
    /// The same for the end date.
    end: Option<EndField>,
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
    sign_in: Option<SignIn>,
    /// These two are sent instead by pages that were opened before an upgrade.
    passwordless: bool,
    invite: bool,
}

/// How the user gets a password.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum SignIn {
    Link,
    Set,
    Without,
}

const END: EndTexts = EndTexts {
    id: end_field::FIELD,
    label: "End date",
    hint: "The user is disabled then, as at the end of a contract.",
};

impl UserForm {
    /// `text` is a submitted form, or empty.
    fn new(page: &Page<'_>, text: &str) -> Result<Self, Problem> {
        let level = level::of(page.view)?;
        let has_mail = mail::is_configured(page.view)?;
        let input: UserInput = form::parse(picker::keep_last(text).as_bytes())?;
        let implied = if input.invite || (text.is_empty() && has_mail && level >= level::ONBOARDING) {
            SignIn::Link
        } else if input.passwordless {
            SignIn::Without
        } else {
            SignIn::Set
        };

        Ok(Self {
            frame: Frame::new(page, Section::Users, "Create user")?,
            sign_in: input.sign_in.unwrap_or(implied),
            input,
            errors: Errors::default(),
            roles: RoleFields::new(page, text)?,
            groups: GroupFields::new(page, text)?,
            attributes: AttributeRows::typed(text),
            may_omit_password: level >= level::ONBOARDING,
            may_set_attributes: level >= level::ATTRIBUTES && page.holds(permission::ASSIGN_ROLES)?,
            has_mail,
            language: (level >= level::HOSTED_FLOWS).then(|| LanguageField::new(text)),
            end: (level >= level::END_DATES).then(|| EndField::read(page, &END)).transpose()?,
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
            // The other choices hide both fields, which may still have a text.
            _ if self.sign_in == SignIn::Without => Some(FirstPassword::Absent),
            _ if self.sign_in == SignIn::Link && self.input.email.is_empty() => {
                self.errors.check("email", Err("Enter the email address that gets the link."))
            }
            _ if self.sign_in == SignIn::Link => Some(FirstPassword::Invited),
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
    let groups = form.groups.resolve(page)?;
    let end = form.errors.check(end_field::FIELD, EndField::read(page, &END)?.parse(page));
    let valid = form
        .names()
        .zip(form.password(policy))
        .zip(form.attributes.resolve())
        .zip(end)
        .filter(|_| form.roles.is_valid() && form.groups.picker.is_valid());
    let Some((((names, password), attributes), end)) = valid else { return page.invalid(&form) };
    let outcome = match password {
        FirstPassword::Clear(_) | FirstPassword::Hashed(_) => "and can sign in now",
        FirstPassword::Absent => "without a password",
        FirstPassword::Invited => "and gets an email to choose a password",
    };
    let expires_at = end.as_ref().map(|end| end.time);
    let until = end.map_or_default(|end| format!(" The end date is {}.", end.text));
    let newcomer = Newcomer { names, password, roles, groups, attributes, language, expires_at };
    match create_user(page, newcomer, &request).await {
        Ok((id, name)) => {
            let path = format!("/console/{}/users/{id}", page.account);
            page.done(&path, &format!("{} was created {outcome}.{until}", quoted(&name)), None)
        }
        Err(failure) => match Errors::of(&failure, &[end_field::FIELD]).or_else(|| Errors::of_user(&failure))
        {
            Some(errors) => page.invalid(&UserForm { errors, ..form }),
            None => Err(page.problem(failure)),
        },
    }
}

/// Returns the ID and the display name.
async fn create_user(
    page: &Page<'_>,
    newcomer: Newcomer,
    request: &Request,
) -> Result<(UserId, String), Failure> {
    let id = UserId::new(page.app.draw_id(request)?);
    let action = newcomer.action(page.app, page.account, id, request).await?;
    let done = page.submit(request, action).await?;
    let found = user::find(&done.view, page.account, id)?;
    Ok((id, found.map_or_default(|row| called(&row.value))))
}
