//! Recovers a user after a takeover, and shows which administrators may know the user's credentials.

use askama::Template;
use serde::Deserialize;

use super::{About, activity, page_of};
use crate::api::Answer;
use crate::api::names::given;
use crate::app::recovery::{Credentials, NextStep, PasswordState, bare_recovery};
use crate::credential_authors;
use crate::domain::credential::{origin, recovery};
use crate::domain::factor::unconfirmed;
use crate::domain::{Email, Principal, UserId, authority, mail, readable};
use crate::forms::{Errors, rule};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::{called, quoted};
use crate::page::Page;
use crate::time::Moment;

/// The administrators without `*` who have set a credential of the user.
pub(super) struct CredentialAuthors {
    pub(super) names: String,
    /// Whether they are one known administrator.
    pub(super) is_one: bool,
    pub(super) since: Moment,
    /// Whether one of them could not set it today, and so may gain rights by signing in as the user.
    pub(super) is_risk: bool,
    pub(super) may_confirm: bool,
}

/// The user can activate a group, and has set up MFA with only a password.
pub(super) struct UnconfirmedMfa {
    pub(super) may_confirm: bool,
}

/// It has no field for a password: a form that waits for step-up keeps none, and would be sent again without it.
#[derive(Template)]
#[template(path = "user_recover.html", config = "pages/askama.toml")]
struct RecoveryForm {
    frame: Frame,
    id: UserId,
    back: String,
    counts: Vec<(&'static str, usize)>,
    current_email: Option<String>,
    /// Why the current address is not trusted. The owner's is then required.
    doubt: Option<&'static str>,
    can_send: bool,
    input: RecoveryInput,
    errors: Errors,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RecoveryInput {
    email: String,
}

#[derive(Template)]
#[template(path = "user_recovered.html", config = "pages/askama.toml")]
struct RecoveredPage {
    frame: Frame,
    id: UserId,
    back: String,
    name: String,
    /// The address to which a link is on its way.
    sent_to: Option<String>,
    is_active: bool,
    steps: Vec<NextStep>,
}

impl CredentialAuthors {
    pub(super) fn new(about: &About<'_>) -> Result<Option<Self>, Problem> {
        let rows = about.permit.rows();
        let account = about.permit.account();
        let authors = origin::authors_of(rows, account, about.user.id)?;
        let Some(authors) = authors.filter(origin::Authors::may_know_credential) else { return Ok(None) };

        let mut names = Vec::new();
        for principal in &authors.principals {
            names.push(activity::name_of_principal(about, principal)?);
        }
        if authors.has_unknown {
            names.push("an application or an unrecorded administrator".to_owned());
        }

        let is_risk = !authors.outrank(rows, account, about.user.id)?;
        let is_one = names.len() == 1 && !authors.has_unknown;
        let may_confirm = credential_authors::may_confirm(about.page, Principal::User(about.user.id))?;
        Ok(Some(Self {
            names: names.join(", "),
            is_one,
            since: about.moment(authors.since),
            is_risk,
            may_confirm,
        }))
    }
}

impl UnconfirmedMfa {
    pub(super) fn new(about: &About<'_>) -> Result<Option<Self>, Problem> {
        if !unconfirmed::is_unconfirmed(about.permit.rows(), about.permit.account(), about.user.id) {
            return Ok(None);
        }
        Ok(Some(Self {
            may_confirm: credential_authors::may_confirm(about.page, Principal::User(about.user.id))?,
        }))
    }
}

pub(super) fn may_recover(about: &About<'_>) -> Result<bool, Problem> {
    about.may(&bare_recovery(about.user.id))
}

impl RecoveryForm {
    fn new(about: &About<'_>, input: RecoveryInput) -> Result<Self, Problem> {
        let page = about.page;
        let user = &about.user;
        let caller = page.caller.look_up(page.view, about.now)?;
        authority::may(page.view, page.account, &caller, &bare_recovery(user.id))?;

        let count = Credentials::count(page.view, page.account, user.id, about.now)?;
        Ok(Self {
            frame: Frame::new(page, Section::Users, format!("Recover {}?", quoted(&called(user))))?,
            id: user.id,
            back: page_of(page, user.id),
            counts: vec![
                ("Sessions", count.sessions),
                ("MFA factors", count.factors),
                ("Identities", count.identities),
                ("App passwords", count.app_passwords),
                ("Remembered browsers", count.devices),
                ("Consents", count.consents),
            ],
            current_email: user.email.as_ref().map(|email| readable(email.as_str())),
            doubt: find_doubt(about)?,
            can_send: mail::is_configured(page.view)?,
            input,
            errors: Errors::default(),
        })
    }

    /// The owner's address, which may be missing. `None` if the input is rejected.
    fn validate(&mut self) -> Option<OwnerAddress> {
        let parsed = match given(Some(self.input.email.trim()), Email::parse) {
            Ok(None) if self.doubt.is_some() => {
                Err("Enter the owner’s address, even if it is the current one.".to_owned())
            }
            parsed => parsed.map_err(rule),
        };
        self.errors.check("email", parsed).map(OwnerAddress)
    }
}

/// `None` keeps the current address.
struct OwnerAddress(Option<Email>);

fn find_doubt(about: &About<'_>) -> Result<Option<&'static str>, Problem> {
    let rows = about.permit.rows();
    let account = about.permit.account();
    if about.user.email.is_none() {
        return Ok(None);
    }
    if recovery::needs_address(rows, account, &about.user)? {
        return Ok(Some("The user entered it, so it may be the intruder’s."));
    }

    let Some(authors) = origin::authors_of(rows, account, about.user.id)? else { return Ok(None) };
    let is_doubtful = authors.may_read_email() && !authors.outrank(rows, account, about.user.id)?;
    Ok(is_doubtful.then_some("An administrator with fewer rights than this user may have chosen it."))
}

pub(super) async fn ask_to_recover(page: &Page<'_>) -> Answer {
    page.show(&RecoveryForm::new(&About::new(page)?, RecoveryInput::default())?)
}

pub(super) async fn recover(page: &Page<'_>) -> Answer {
    let mut form = RecoveryForm::new(&About::new(page)?, page.form()?)?;
    let Some(OwnerAddress(email)) = form.validate() else { return page.invalid(&form) };

    let recovered = match page.app.recover_user(page.caller, form.id, email, None, &page.request()?).await {
        Ok(recovered) => recovered,
        Err(failure) => {
            let errors = Errors::of_user(&failure).filter(|errors| errors.at("email").is_some());
            let Some(errors) = errors else { return Err(page.problem(failure)) };
            return page.invalid(&RecoveryForm { errors, ..form });
        }
    };

    let recipient =
        recovered.user.email.as_ref().filter(|_| recovered.password_state == PasswordState::LinkSent);
    page.show(&RecoveredPage {
        frame: Frame::new(page, Section::Users, "User recovered")?,
        id: form.id,
        back: form.back,
        name: called(&recovered.user),
        sent_to: recipient.map(|email| readable(email.as_str())),
        is_active: recovered.user.is_active(),
        steps: recovered.next_steps,
    })
}
