//! The forms that create and change a webhook.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;

use super::{existing, page_of, show_secret};
use crate::api::call::Call;
use crate::api::event_format::EventFormat;
use crate::api::{Answer, event_types};
use crate::app::Failure;
use crate::app::webhooks::{NewHeader, as_action};
use crate::controls::{field_error, words};
use crate::domain::authority::permission;
use crate::domain::webhook::{self, Options, Webhook, WebhookChanges, WebhookCommand, WebhookUrl};
use crate::domain::{Label, Rejection, Reply, Resource, Stored, WebhookId, level};
use crate::forms::Errors;
use crate::frame::{Frame, Section};
use crate::http::form;
use crate::http::problem::Problem;
use crate::http::query::split_off;
use crate::page::{Page, Saved};
use crate::secret::Secret;
use crate::settings::rule_of;

#[derive(Template)]
#[template(path = "webhook_form.html", config = "pages/askama.toml")]
struct WebhookForm {
    frame: Frame,
    here: String,
    back: String,
    /// The edited webhook.
    edited: Option<WebhookId>,
    input: WebhookInput,
    /// The value, the label, and whether it is selected.
    choices: Vec<(&'static str, &'static str, bool)>,
    errors: Errors,
    /// The URL and the events that another user has saved in the meantime.
    theirs: Option<(String, String)>,
    /// False until all nodes are upgraded.
    has_headers: bool,
    /// The same for the format and denials.
    has_options: bool,
    /// The name of the stored custom header.
    stored_header: Option<String>,
    /// Whether a header value was typed. The form is never shown with it.
    retype_value: bool,
}

/// What a form does to the custom header.
enum HeaderChange {
    Keep,
    Remove,
    Set(NewHeader),
}

#[derive(Default)]
struct WebhookInput {
    url: String,
    /// The selected values of [`KINDS`].
    kinds: Vec<String>,
    options: Options,
    others: String,
    header_name: String,
    header_value: Option<Secret<String>>,
    revision: u64,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
    url: String,
    format: EventFormat,
    describe: bool,
    denials: bool,
    others: String,
    header_name: String,
    header_value: Option<Secret<String>>,
    revision: u64,
}

/// The common kinds of events, with their labels.
const KINDS: [(&str, &str); 11] = [
    ("user.*", "Users"),
    ("session.*", "Sign-ins and sessions"),
    ("factor.*", "MFA"),
    ("role.*", "Roles"),
    ("binding.*", "Role bindings"),
    ("group.*", "Groups"),
    ("invitation.*", "Invitations"),
    ("service-account.*", "Service accounts"),
    ("api-key.*", "API keys"),
    ("client.*", "Applications"),
    ("settings.*", "Settings"),
];

/// The events of a webhook in words.
pub(super) fn type_labels(types: &[Label]) -> Vec<String> {
    if types.is_empty() {
        return vec!["All events".to_owned()];
    }
    let label = types.iter().map(|pattern| {
        let known = KINDS.iter().find(|(kind, _)| *kind == pattern.as_str());
        known.map_or(pattern.as_str(), |(_, label)| *label)
    });
    label.map(str::to_owned).collect()
}

impl WebhookInput {
    fn read(call: &Call) -> Result<Self, Problem> {
        let (kinds, rest) = split_off(call.form_text()?, "kind");
        let Fields { url, format, describe, denials, others, header_name, header_value, revision } =
            form::parse(rest.as_bytes())?;
        let options = Options { is_ocsf: format.is_ocsf(), is_described: describe, has_denials: denials };
        Ok(Self { url, kinds, options, others, header_name, header_value, revision })
    }

    fn of(stored: &Stored<Webhook>) -> Self {
        let types = stored.value.types.iter().map(ToString::to_string);
        let is_kind = |pattern: &String| KINDS.iter().any(|(kind, _)| kind == pattern);
        let (kinds, others): (_, Vec<String>) = types.partition(is_kind);
        let (url, revision) = (stored.value.url.to_string(), stored.revision);
        Self { url, kinds, others: others.join(", "), revision, ..Self::default() }
    }

    fn choices(&self) -> Vec<(&'static str, &'static str, bool)> {
        let is_chosen = |kind: &str| self.kinds.iter().any(|pattern| pattern == kind);
        KINDS.iter().map(|&(kind, label)| (kind, label, is_chosen(kind))).collect()
    }
}

impl WebhookForm {
    fn new(page: &Page<'_>, webhook: Option<WebhookId>, input: WebhookInput) -> Result<Self, Problem> {
        let title = if webhook.is_some() { "Edit webhook" } else { "New webhook" };
        let header =
            webhook.map(|id| webhook::header(&page.rows()?, page.account, id).map_err(Problem::from));
        Ok(Self {
            has_headers: level::of(page.view)? >= level::WEBHOOK_HEADERS,
            has_options: level::of(page.view)? >= level::SIEM_EVENTS,
            stored_header: header.transpose()?.flatten().map(|header| header.name.to_string()),
            retype_value: input.header_value.is_some(),
            frame: Frame::new(page, Section::Webhooks, title)?,
            here: page.call.path(),
            back: match webhook {
                Some(webhook) => page_of(page.account, webhook),
                None => format!("/console/{}/webhooks", page.account),
            },
            edited: webhook,
            choices: input.choices(),
            input,
            errors: Errors::default(),
            theirs: None,
        })
    }

    /// The values of the fields, if all are valid.
    fn validate(&mut self, stored: Option<&Webhook>) -> Option<(WebhookUrl, Vec<Label>, HeaderChange)> {
        let WebhookInput { url, kinds, others, .. } = &self.input;
        let types = kinds.iter().map(String::as_str).chain(words(others)).map(Label::parse);
        let types = types.collect::<Result<Vec<_>, _>>().map_err(Problem::from).and_then(|types| {
            event_types::must_exist(&types, stored.map_or(&[], |stored| &stored.types))?;
            Ok(types)
        });
        let header = self.header_change(stored.is_some_and(|stored| stored.url.as_str() != url));
        let url =
            self.errors.check("url", WebhookUrl::parse(url).map_err(|error| field_error(&error.into())));
        let types = self.errors.check("others", types.map_err(|problem| field_error(&problem)));
        let header = match header {
            Ok(header) => Some(header),
            Err((field, error)) => self.errors.check(field, Err(error)),
        };
        Some((url?, types?, header?))
    }

    /// An error comes with its field.
    fn header_change(&self, is_new_url: bool) -> Result<HeaderChange, (&'static str, String)> {
        let (name, stored) = (self.input.header_name.as_str(), self.stored_header.as_deref());
        let missing = |why: &str| Err(("header_value", why.to_owned()));
        let Some(value) = &self.input.header_value else {
            return match stored {
                None if name.is_empty() => Ok(HeaderChange::Keep),
                Some(_) if name.is_empty() => Ok(HeaderChange::Remove),
                Some(_) if is_new_url => {
                    missing("Enter the value again: the stored one is never sent to a new URL.")
                }
                Some(stored) if stored == name => Ok(HeaderChange::Keep),
                Some(_) | None => missing("Enter the value of the header."),
            };
        };
        NewHeader::parse(name, value).map(HeaderChange::Set).map_err(|error| {
            let is_name = matches!(&error, Rejection::Invalid { field, .. } if field == "header.name");
            (if is_name { "header_name" } else { "header_value" }, field_error(&error.into()))
        })
    }

    /// The response to a failed command.
    fn show_failure(self, page: &Page<'_>, failure: Failure) -> Answer {
        match rule_of(&failure) {
            Some(rule) => page.invalid(&Self { errors: Errors::one("", rule), ..self }),
            None => Err(page.problem(failure)),
        }
    }

    /// Shows the form next to the version of another user. Saving the form now replaces that version.
    fn show_conflict(mut self, page: &Page<'_>, rows: &View) -> Answer {
        let stored = existing(&page.permit_at(rows)?, page.call)?;
        self.theirs = Some((stored.value.url.to_string(), type_labels(&stored.value.types).join(", ")));
        self.input.revision = stored.revision;
        page.conflict(&self)
    }
}

/// A webhook sends audit records to its URL, so a user who sets the URL must be allowed to read them.
fn require_audit(page: &Page<'_>) -> Result<(), Problem> {
    page.require(permission::READ_AUDIT)
}

pub(super) async fn new_form(page: &Page<'_>) -> Answer {
    require_audit(page)?;
    page.show(&WebhookForm::new(page, None, WebhookInput::default())?)
}

pub(super) async fn create(page: &Page<'_>) -> Answer {
    require_audit(page)?;
    let request = page.request()?;
    let mut form = WebhookForm::new(page, None, WebhookInput::read(page.call)?)?;
    let Some((url, types, header)) = form.validate(None) else { return page.invalid(&form) };
    let header = if let HeaderChange::Set(header) = header { Some(header) } else { None };
    match page.app.create_webhook(page.caller, url, types, header, form.input.options, &request).await {
        Ok((id, secret, _)) => show_secret(page, id, secret.expose(), true),
        Err(failure) => form.show_failure(page, failure),
    }
}

pub(super) async fn edit_form(page: &Page<'_>) -> Answer {
    require_audit(page)?;
    let stored = existing(&page.permit()?, page.call)?;
    let mut form = WebhookForm::new(page, Some(stored.value.id), WebhookInput::of(&stored))?;
    form.input.options = webhook::options(&page.rows()?, page.account, stored.value.id)?;
    form.input.header_name = form.stored_header.clone().unwrap_or_default();
    page.show(&form)
}

pub(super) async fn update(page: &Page<'_>) -> Answer {
    require_audit(page)?;
    let stored = existing(&page.permit()?, page.call)?;
    let webhook = stored.value.id;
    let mut form = WebhookForm::new(page, Some(webhook), WebhookInput::read(page.call)?)?;
    let Some((url, types, header)) = form.validate(Some(&stored.value)) else { return page.invalid(&form) };
    // A new URL requires a recent second factor, so an unchanged one is left out.
    let url = Some(url).filter(|url| *url != stored.value.url);
    let changes = WebhookChanges { url, types: Some(types) };
    let mut commands = vec![WebhookCommand::Update { webhook, changes }];
    match header {
        HeaderChange::Keep => {}
        HeaderChange::Remove => commands.push(WebhookCommand::SetHeader { webhook, header: None }),
        HeaderChange::Set(header) => {
            commands.push(page.app.set_webhook_header(page.account, webhook, Some(header))?);
        }
    }
    if form.input.options != webhook::options(&page.rows()?, page.account, webhook)? {
        commands.push(WebhookCommand::SetOptions { webhook, changes: form.input.options.into() });
    }
    let action = as_action(commands);
    match page.save(Resource::Webhook(webhook), form.input.revision, action).await? {
        Saved::Done(saved) => {
            let is_changed = saved.reply != Reply::Changed(false);
            let message =
                if is_changed { "The webhook was saved." } else { "There were no changes to save." };
            page.done(&page_of(page.account, webhook), message, None)
        }
        Saved::Conflict(rows) => form.show_conflict(page, &rows),
        Saved::Failed(failure) => form.show_failure(page, failure),
    }
}
