//! The form that creates or changes a hook.

use askama::Template;
use serde::Deserialize;

use super::{existing, show_secret, url_of};
use crate::api::Answer;
use crate::api::native::hooks::{parse_applications, parse_origins};
use crate::app::Failure;
use crate::app::webhooks::NewHeader;
use crate::controls::{entries, words};
use crate::domain::hook::{
    self, DEFAULT_TIMEOUT_MS, HeaderChange, Hook, HookCommand, HookName, HookSettings, NewHook, OnFailure,
    Point, State,
};
use crate::domain::webhook::WebhookUrl;
use crate::domain::{Action, Rejection, Reply, Resource, Stored};
use crate::forms::{Errors, rule};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::page::{Page, Saved};
use crate::picker::{self, Picker, PickerField, Source};
use crate::secret::Secret;

#[derive(Template)]
#[template(path = "hook_form.html", config = "pages/askama.toml")]
struct HookForm {
    frame: Frame,
    here: String,
    stored: Option<Hook>,
    input: HookInput,
    applications: Picker,
    errors: Errors,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct HookInput {
    name: String,
    point: String,
    url: String,
    /// `all` or `only`.
    scope: String,
    #[serde(skip)]
    applications: String,
    timeout_ms: String,
    on_failure: String,
    redirect_origins: String,
    header_name: String,
    header_value: Option<Secret<String>>,
    revision: u64,
}

const APPLICATIONS: PickerField =
    PickerField::new("applications", "Selected applications", Source::Applications, "");

impl HookInput {
    fn read(page: &Page<'_>) -> Result<Self, Problem> {
        Ok(Self { applications: picker::read_lines(page, "applications")?, ..picker::read_form(page)? })
    }

    fn of(Stored { value: hook, revision }: &Stored<Hook>) -> Self {
        let HookSettings { point, url, applications, timeout_ms, on_failure, state: _, redirect_origins } =
            &hook.settings;
        Self {
            name: hook.name.to_string(),
            point: point.name().to_owned(),
            url: url.to_string(),
            scope: if applications.is_some() { "only" } else { "all" }.to_owned(),
            applications: Vec::from_iter(applications.iter().flatten().map(ToString::to_string)).join("\n"),
            timeout_ms: timeout_ms.to_string(),
            on_failure: on_failure.name().to_owned(),
            redirect_origins: Vec::from_iter(redirect_origins.iter().map(ToString::to_string)).join(", "),
            header_name: hook.header.as_ref().map_or_default(|header| header.name.to_string()),
            header_value: None,
            revision: *revision,
        }
    }

    /// The fields of other points are hidden, and do not count.
    fn parse(&self, state: State) -> Result<HookSettings, Rejection> {
        let point = Point::parse(&self.point)?;
        let has_list = point != Point::Registration && self.scope == "only";
        let origins = if point == Point::SignIn { self.redirect_origins.as_str() } else { "" };

        Ok(HookSettings {
            point,
            url: WebhookUrl::parse(self.url.trim())?,
            applications: has_list.then(|| parse_applications(entries(&self.applications))).transpose()?,
            timeout_ms: self.timeout_ms.trim().parse().map_err(|_| hook::bad_timeout())?,
            on_failure: OnFailure::parse(&self.on_failure)?,
            state,
            redirect_origins: parse_origins(words(origins))?,
        })
    }
}

impl HookForm {
    fn new(page: &Page<'_>, stored: Option<Hook>, input: HookInput) -> Result<Self, Problem> {
        Ok(Self {
            frame: Frame::new(page, Section::Hooks, if stored.is_some() { "Edit hook" } else { "New hook" })?,
            here: page.call.path(),
            applications: Picker::many(page, APPLICATIONS, entries(&input.applications))?,
            stored,
            input,
            errors: Errors::default(),
        })
    }

    /// The hook, and the secret that it gets if it is new.
    fn parse(&self, page: &Page<'_>) -> Result<(NewHook, Secret<String>), Failure> {
        let name = HookName::parse(self.input.name.trim())?;
        let settings = self.input.parse(self.stored.as_ref().map_or_default(|hook| hook.settings.state))?;
        let header = self.parse_header(page, &name, &settings.url)?;

        let request =
            page.request().map_err(|_| Rejection::invalid("once", "is missing: load the form again"))?;
        let (shown, secret) = page.app.new_hook_secret(page.account, &name, Some(&request))?;
        Ok((NewHook { name, settings, header, secret }, shown))
    }

    fn parse_header(
        &self,
        page: &Page<'_>,
        hook: &HookName,
        url: &WebhookUrl,
    ) -> Result<HeaderChange, Failure> {
        let name = self.input.header_name.trim();
        let is_stored = |stored: &Hook| {
            stored.settings.url == *url
                && stored.header.as_ref().is_some_and(|header| header.name.as_str() == name)
        };

        match &self.input.header_value {
            Some(value) => page.app.choose_hook_header(
                page.account,
                hook,
                NewHeader::parse(name, value)?,
                self.stored.as_ref(),
            ),
            None if name.is_empty() => Ok(HeaderChange::Remove),
            None if self.stored.as_ref().is_some_and(is_stored) => Ok(HeaderChange::Keep),
            None => Err(Rejection::invalid(
                "header.value",
                "enter the value: a stored one is never sent to a new URL",
            )
            .into()),
        }
    }

    async fn save(mut self, page: &Page<'_>) -> Answer {
        let (new, secret) = match self.parse(page) {
            Ok(parsed) => parsed,
            Err(failure) => return self.show_failure(page, failure),
        };
        let name = new.name.clone();

        match page
            .save(
                Resource::Hook(name.clone()),
                self.input.revision,
                Action::Hook(HookCommand::Set(Box::new(new))),
            )
            .await?
        {
            Saved::Done(done) if done.reply == Reply::Done => show_secret(page, &name, secret.expose(), true),
            Saved::Done(_) => page.done(&url_of(page, &name), "The hook was saved.", None),
            Saved::Failed(failure) => self.show_failure(page, failure),
            Saved::Conflict(_) if self.stored.is_none() => {
                page.invalid(&Self { errors: Errors::one("name", "Another hook has this name."), ..self })
            }
            Saved::Conflict(rows) => {
                self.input.revision = existing(page, &rows)?.revision;
                let error = "Someone else has changed this hook. Yours is not saved yet: saving again replaces their version.";
                page.conflict(&Self { errors: Errors::one("", error), ..self })
            }
        }
    }

    fn show_failure(self, page: &Page<'_>, failure: Failure) -> Answer {
        let errors = if let Failure::Rejected(rejection @ Rejection::Invalid { field, .. }) = &failure {
            let known = FIELDS.into_iter().find(|(in_api, _)| in_api == field);
            Errors::one(known.map_or("", |(_, in_form)| in_form), rule(rejection.clone()))
        } else if let Failure::Rejected(Rejection::LimitReached { .. }) = &failure {
            Errors::one("", Problem::from(failure).detail())
        } else {
            return Err(page.problem(failure));
        };
        page.invalid(&Self { errors, ..self })
    }
}

/// The name in the API, and in the form.
const FIELDS: [(&str, &str); 7] = [
    ("hook", "name"),
    ("url", "url"),
    ("applications", "applications"),
    ("timeout_ms", "timeout_ms"),
    ("redirect_origins", "redirect_origins"),
    ("header.name", "header_name"),
    ("header.value", "header_value"),
];

pub(super) async fn show_new(page: &Page<'_>) -> Answer {
    let input = HookInput {
        point: Point::SignIn.name().to_owned(),
        timeout_ms: DEFAULT_TIMEOUT_MS.to_string(),
        ..HookInput::default()
    };
    page.show(&HookForm::new(page, None, input)?)
}

pub(super) async fn create(page: &Page<'_>) -> Answer {
    HookForm::new(page, None, HookInput { revision: 0, ..HookInput::read(page)? })?.save(page).await
}

pub(super) async fn show_stored(page: &Page<'_>) -> Answer {
    let stored = existing(page, page.view)?;
    let input = HookInput::of(&stored);
    page.show(&HookForm::new(page, Some(stored.value), input)?)
}

pub(super) async fn update(page: &Page<'_>) -> Answer {
    let stored = existing(page, &page.rows()?)?.value;
    let input = HookInput { name: stored.name.to_string(), ..HookInput::read(page)? };
    HookForm::new(page, Some(stored), input)?.save(page).await
}
