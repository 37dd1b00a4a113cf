//! The forms that set the password of another user, and that rename an MFA factor.

use askama::Template;
use serde::Deserialize;

use super::{About, tab_of};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::app::Failure;
use crate::app::passwords::WantedPassword;
use crate::domain::factor::{self, Factor, FactorCommand};
use crate::domain::mail::link::LinkCommand;
use crate::domain::policy::PasswordPolicy;
use crate::domain::{Action, FactorId, Label, Rejection, UserId, sign_in};
use crate::forms::{Errors, rule};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::called;
use crate::page::Page;
use crate::secret::Secret;

#[derive(Template)]
#[template(path = "user_password.html", config = "pages/askama.toml")]
struct PasswordForm {
    frame: Frame,
    id: UserId,
    name: String,
    errors: Errors,
}

#[derive(Template)]
#[template(path = "user_factor.html", config = "pages/askama.toml")]
struct LabelForm {
    frame: Frame,
    id: UserId,
    input: LabelInput,
    errors: Errors,
}

#[derive(Deserialize)]
struct PasswordInput {
    new_password: Option<Secret<String>>,
}

#[derive(Deserialize)]
struct LabelInput {
    factor: String,
    #[serde(default)]
    label: String,
}

/// A password gives the same control as a link to set one. Users change their own with the current one, in My account.
pub(super) fn may_set_password(about: &About<'_>) -> Result<bool, Problem> {
    about.may(&Action::Link(LinkCommand::CreatePasswordLink { user: about.user.id }))
}

impl PasswordForm {
    fn new(about: &About<'_>, errors: Errors) -> Result<Self, Problem> {
        if about.is_own() {
            return Err(Problem::bad_request("own_password", "Change your own password in My account."));
        }
        let frame = Frame::new(about.page, Section::Users, "Set password")?;
        Ok(Self { frame, id: about.user.id, name: called(&about.user), errors })
    }
}

pub(super) async fn password_form(page: &Page<'_>) -> Answer {
    page.show(&PasswordForm::new(&About::new(page)?, Errors::default())?)
}

pub(super) async fn set_password(page: &Page<'_>) -> Answer {
    let form = PasswordForm::new(&About::new(page)?, Errors::one("new_password", "Enter a password."))?;
    let Some(password) = page.form::<PasswordInput>()?.new_password else { return page.invalid(&form) };
    let (request, policy) =
        (page.request()?, PasswordPolicy::of_pages(&sign_in::of(page.view, page.account)?));
    let result: Result<_, Failure> = match WantedPassword::parse(password, policy) {
        Ok(new) => page.app.change_password(page.caller, form.id, None, new, &request).await,
        Err(failure) => Err(failure),
    };
    let Err(failure) = result else {
        return page.done(
            &tab_of(page, form.id, "security"),
            "The password was set, and the user was signed out of Conclave. Sessions inside applications may continue.",
            None,
        );
    };
    match Errors::of_user(&failure)
        .as_ref()
        .and_then(|errors| errors.at("password").or_else(|| errors.at("")))
    {
        Some(error) => page.invalid(&PasswordForm { errors: Errors::one("new_password", error), ..form }),
        None => Err(page.problem(failure)),
    }
}

/// The factor with this ID.
pub(super) fn existing(about: &About<'_>, id: &str) -> Result<Factor, Problem> {
    let id: FactorId = id.parse().map_err(|_| bad_id())?;
    let found = factor::find(about.permit.rows(), about.permit.account(), about.user.id, id)?;
    found.ok_or_else(|| Problem::not_found("This factor was already removed."))
}

impl LabelForm {
    fn new(about: &About<'_>, input: LabelInput) -> Result<Self, Problem> {
        let frame = Frame::new(about.page, Section::Users, "Rename factor")?;
        Ok(Self { frame, id: about.user.id, input, errors: Errors::default() })
    }
}

pub(super) async fn label_form(page: &Page<'_>) -> Answer {
    let (about, input) = (About::to_change(page)?, page.call.query::<LabelInput>()?);
    let label = existing(&about, &input.factor)?.label.to_string();
    page.show(&LabelForm::new(&about, LabelInput { label, ..input })?)
}

pub(super) async fn rename_factor(page: &Page<'_>) -> Answer {
    let about = About::to_change(page)?;
    let mut form = LabelForm::new(&about, page.form()?)?;
    let (user, factor) = (about.user.id, existing(&about, &form.input.factor)?.id);
    let label = match form.input.label.as_str() {
        "" => Err(Rejection::invalid("label", "a name has 1 to 200 characters")),
        text => Label::parse(text),
    };
    let Some(label) = form.errors.check("label", label.map_err(rule)) else { return page.invalid(&form) };
    page.execute(Action::Factor(FactorCommand::Rename { user, factor, label })).await?;
    page.done(&tab_of(page, user, "security"), "The factor was renamed.", None)
}
