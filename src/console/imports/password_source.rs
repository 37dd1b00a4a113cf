//! The form for the password source: the previous identity provider, during a lazy migration.

use askama::Template;
use serde::Deserialize;

use super::{TITLE, Tabs, tabs};
use crate::api::Answer;
use crate::app::password_source::NewSource;
use crate::app::permit::ReadPasswordSource;
use crate::calendar::Date;
use crate::clock::parse_rfc3339;
use crate::domain::credential::CredentialCommand;
use crate::domain::password_source::{self, DEFAULT_LIFETIME, PasswordSource, SourceKind};
use crate::domain::webhook::WebhookUrl;
use crate::domain::{Action, Timestamp};
use crate::forms::{Errors, ask_first, by_api, rule};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::numbers::grouped;
use crate::page::Page;
use crate::secret::Secret;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "password_source.html", config = "pages/askama.toml")]
struct SourceForm {
    frame: Frame,
    tabs: Tabs,
    input: SourceInput,
    errors: Errors,
    /// The value and label of each protocol.
    kinds: Vec<(&'static str, &'static str)>,
    /// The class and the text of the status; `None` without a source.
    status: Option<(&'static str, &'static str)>,
    has_secret: bool,
    waiting: String,
    last_error: Option<(Moment, String)>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct SourceInput {
    kind: String,
    url: String,
    client_id: String,
    /// Never shown again.
    client_secret: Option<Secret<String>>,
    remove_secret: Option<String>,
    /// A date. The source expires when that day begins, in UTC.
    until: String,
}

const FIELDS: [&str; 5] = ["kind", "url", "client_id", "client_secret", "until"];

impl SourceInput {
    fn of(source: Option<PasswordSource>, now: Timestamp) -> Self {
        let day = |at| Date::new(at).iso().to_owned();
        let Some(source) = source else {
            return Self { until: day(now.plus(DEFAULT_LIFETIME)), ..Self::default() };
        };
        Self {
            kind: source.kind.name().to_owned(),
            url: source.url.to_string(),
            client_id: source.client_id.unwrap_or_default(),
            until: day(source.until),
            ..Self::default()
        }
    }
}

impl SourceForm {
    /// Without `input`, the form shows what is stored.
    fn new(page: &Page<'_>, input: Option<SourceInput>) -> Result<Self, Problem> {
        let permit = page.current_permit::<ReadPasswordSource>()?;
        let (rows, account, now) = (permit.rows(), permit.account(), page.now());
        let source = password_source::find(rows, account)?.map(|row| row.value);
        let last_error = password_source::last_error(rows, account)?;
        Ok(Self {
            frame: Frame::new(page, Section::Imports, TITLE)?,
            tabs: tabs(page, "password-source")?,
            errors: Errors::default(),
            kinds: SourceKind::ALL.into_iter().map(|kind| (kind.name(), label(kind))).collect(),
            status: source
                .as_ref()
                .map(|source| if now < source.until { ("", "Active") } else { ("warn", "Expired") }),
            has_secret: source.as_ref().is_some_and(|source| source.client_secret.is_some()),
            waiting: grouped(password_source::count_waiting(rows, account) as u64),
            last_error: last_error.map(|error| (Moment::new(error.at, now), error.reason)),
            input: input.unwrap_or_else(|| SourceInput::of(source, now)),
        })
    }

    /// The values of the fields, if all are valid.
    fn validate(&mut self) -> Option<NewSource> {
        let (input, errors) = (&mut self.input, &mut self.errors);
        let kind = errors.check("kind", SourceKind::parse(&input.kind).map_err(rule));
        let url = errors.check("url", WebhookUrl::parse(input.url.trim()).map_err(rule));
        let until = parse_rfc3339(&format!("{}T00:00:00Z", input.until.trim()));
        let until = errors.check("until", until.ok_or("Enter a date such as 2030-01-31."));
        let removed = input.remove_secret.is_some().then(|| Secret::new(String::new()));
        Some(NewSource {
            kind: kind?,
            url: url?,
            client_id: Some(input.client_id.trim().to_owned()).filter(|id| !id.is_empty()),
            client_secret: input
                .client_secret
                .take()
                .filter(|secret| !secret.expose().is_empty())
                .or(removed),
            until: Timestamp(until?.0),
        })
    }
}

pub(super) async fn show_form(page: &Page<'_>) -> Answer {
    page.show(&SourceForm::new(page, None)?)
}

pub(super) async fn save(page: &Page<'_>) -> Answer {
    let request = page.request()?;
    let mut form = SourceForm::new(page, Some(page.form()?))?;
    let Some(new) = form.validate() else { return page.invalid(&form) };
    let saved = match page.app.set_password_source(page.view, page.account, new) {
        Ok(action) => page.submit(&request, action).await,
        Err(failure) => Err(failure),
    };
    let Err(failure) = saved else { return page.done(&path(page), "The password source was saved.", None) };
    match Errors::of(&failure, &FIELDS) {
        Some(errors) => page.invalid(&SourceForm { errors, ..form }),
        None => Err(page.problem(failure)),
    }
}

pub(super) async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let frame = Frame::new(page, Section::Imports, "Delete the password source?")?;
    let text = "Users who have not signed in since their import must then reset their password.";
    let same = by_api(&frame, "DELETE", "password-source");
    ask_first(page, frame, text, "Delete password source", path(page), same)
}

pub(super) async fn delete(page: &Page<'_>) -> Answer {
    page.execute(Action::Credential(CredentialCommand::DeleteSource)).await?;
    page.done(&path(page), "The password source was deleted.", None)
}

fn path(page: &Page<'_>) -> String {
    format!("/console/{}/password-source", page.account)
}

const fn label(kind: SourceKind) -> &'static str {
    match kind {
        SourceKind::Cognito => "Amazon Cognito",
        SourceKind::Okta => "Okta",
        SourceKind::OAuth => "OAuth password grant (Auth0, Keycloak)",
        SourceKind::Http => "Your own HTTP endpoint",
    }
}
