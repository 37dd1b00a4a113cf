//! `/console/{account}/new-user`: creates a user with an initial password, which the administrator passes on.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;
use warp::http::StatusCode;

use crate::api::Answer;
use crate::api::console::forms::{Errors, rule};
use crate::api::console::frame::{Frame, Section};
use crate::api::console::members::{called, find, some_roles};
use crate::api::console::page::Page;
use crate::api::names::given;
use crate::app::accounts::Person;
use crate::app::passwords::WantedPassword;
use crate::app::{Failure, Request};
use crate::domain::authority::permission;
use crate::domain::policy::PasswordPolicy;
use crate::domain::{AccountId, Email, Label, RoleName, UserName, membership, sign_in, user};
use crate::http::problem::Problem;
use crate::http::{form, query};
use crate::secret::Secret;

#[derive(Template)]
#[template(path = "new_user.html", config = "src/api/console/pages/askama.toml")]
struct NewUser {
    frame: Frame,
    fields: Vec<Field>,
    /// An error that belongs to no single field.
    error: Option<String>,
    roles: RoleFields,
}

/// A text field.
struct Field {
    name: &'static str,
    label: &'static str,
    value: String,
    error: Option<String>,
}

/// The part of a form that assigns roles.
pub(in crate::api::console) struct RoleFields {
    /// Each role, and whether it is selected.
    pub(in crate::api::console) names: Vec<(String, bool)>,
    /// The user whose roles the new user gets too.
    pub(in crate::api::console) like: String,
    pub(in crate::api::console) error: Option<String>,
}

#[derive(Default, Deserialize)]
struct UserInput {
    name: Option<String>,
    email: Option<String>,
    first_name: Option<String>,
    last_name: Option<String>,
    password: Option<Secret<String>>,
}

const FIELDS: [(&str, &str); 5] = [
    ("email", "E-mail address"),
    ("name", "User name"),
    ("first_name", "First name"),
    ("last_name", "Last name"),
    ("password", "Password"),
];

impl RoleFields {
    /// The selection in a submitted form, or an empty one.
    pub(in crate::api::console) fn new(page: &Page<'_>, view: &View, text: &str) -> Result<Self, Problem> {
        let (chosen, rest) = query::split_off(text, "role");
        let (like, _) = query::split_off(&rest, "like");
        // The form offers only the first roles, but may contain others.
        let mut names = some_roles(page, view)?;
        let others = chosen.iter().filter(|name| !names.contains(name)).cloned().collect::<Vec<_>>();
        names.extend(others);
        let names = names.into_iter().map(|name| (chosen.contains(&name), name));
        Ok(Self {
            names: names.map(|(is_chosen, name)| (name, is_chosen)).collect(),
            like: like.into_iter().next().unwrap_or_default(),
            error: None,
        })
    }

    /// The roles to assign. If the user in `like` is unknown, keeps the error for that field.
    pub(in crate::api::console) fn meant(&mut self, page: &Page<'_>) -> Result<Vec<RoleName>, Problem> {
        let chosen = self.names.iter().filter(|(_, is_chosen)| *is_chosen);
        let mut roles = chosen.map(|(name, _)| RoleName::parse(name)).collect::<Result<Vec<_>, _>>()?;
        if !self.like.is_empty() {
            page.require(permission::READ_USERS)?;
            match find(page, &self.like)? {
                Ok(principal) => {
                    roles.extend(membership::roles_of(page.view, page.account, &principal)?);
                }
                Err(input) => self.error = Some(input.sentence()),
            }
        }
        roles.sort_unstable();
        roles.dedup();
        Ok(roles)
    }
}

impl UserInput {
    /// The new user, if all fields are valid.
    fn parse(&self, view: &View, account: AccountId, errors: &mut Errors) -> Result<Option<Person>, Problem> {
        let name = errors.check("name", given(self.name.as_deref(), UserName::parse).map_err(rule));
        let email = if self.name.is_none() && self.email.is_none() {
            errors.check("email", Err("Enter an address, or a user name."))
        } else {
            errors.check("email", given(self.email.as_deref(), Email::parse).map_err(rule))
        };
        let label = |text: Option<&str>| given(text, Label::parse).map_err(rule);
        let first_name = errors.check("first_name", label(self.first_name.as_deref()));
        let last_name = errors.check("last_name", label(self.last_name.as_deref()));
        let policy = PasswordPolicy::of_pages(&sign_in::of(view, account)?);
        let password = if let Some(password) = self.password.clone() {
            let detail = |failure: Failure| Problem::from(failure).detail().to_owned();
            errors.check("password", WantedPassword::parse(password, policy).map_err(detail))
        } else {
            errors.check("password", Err("Enter a password."))
        };
        let (Some(name), Some(email), Some(first_name), Some(last_name), Some(password)) =
            (name, email, first_name, last_name, password)
        else {
            return Ok(None);
        };
        Ok(Some(Person { name, email, first_name, last_name, password }))
    }

    fn fields(self, errors: &Errors) -> Vec<Field> {
        let Self { name, email, first_name, last_name, password: _ } = self;
        // The page never contains the password.
        let values = [email, name, first_name, last_name, None];
        let fields = FIELDS.into_iter().zip(values).map(|((name, label), value)| {
            let error = errors.at(name).map(str::to_owned);
            Field { name, label, value: value.unwrap_or_default(), error }
        });
        fields.collect()
    }
}

pub(super) async fn new_form(page: &Page<'_>) -> Answer {
    let roles = RoleFields::new(page, page.view, "")?;
    show_form(page, UserInput::default(), &Errors::default(), roles, StatusCode::OK)
}

fn show_form(
    page: &Page<'_>,
    input: UserInput,
    errors: &Errors,
    roles: RoleFields,
    status: StatusCode,
) -> Answer {
    let frame = Frame::new(page, Section::Users, "New user")?;
    let (fields, error) = (input.fields(errors), errors.at("").map(str::to_owned));
    page.render(status, &NewUser { frame, fields, error, roles })
}

pub(super) async fn create(page: &Page<'_>) -> Answer {
    let text = page.call.form_text()?;
    let mut roles = RoleFields::new(page, page.view, text)?;
    let (_, rest) = query::split_off(text, "role");
    let (input, mut errors): (UserInput, Errors) = (form::parse(rest.as_bytes())?, Errors::default());
    let (meant, request) = (roles.meant(page)?, page.request()?);
    let person = input.parse(page.view, page.account, &mut errors)?.filter(|_| roles.error.is_none());
    if let Some(person) = person {
        match create_user(page, person, meant, &request).await {
            Ok((path, name)) => return page.done(&path, &format!("{name} can sign in now."), None),
            Err(failure) => match Errors::of_user(&failure) {
                Some(wrong) => errors = wrong,
                None => return Err(page.problem(failure)),
            },
        }
    }
    show_form(page, input, &errors, roles, StatusCode::UNPROCESSABLE_ENTITY)
}

/// Creates the user. Returns the address of the user's page, and the display name.
async fn create_user(
    page: &Page<'_>,
    person: Person,
    roles: Vec<RoleName>,
    request: &Request,
) -> Result<(String, String), Failure> {
    let (id, made) = page.app.create_user(page.caller, person, roles, request).await?;
    let found = user::find(&made.view, page.account, id)?;
    let name = found.map(|row| called(&row.value)).unwrap_or_default();
    Ok((format!("/console/{}/users/{id}", page.account), name))
}
