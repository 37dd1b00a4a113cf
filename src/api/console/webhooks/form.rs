//! The forms that create and change a webhook.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;

use super::{existing, page_of, show_secret};
use crate::api::call::Call;
use crate::api::console::forms::{Errors, rule};
use crate::api::console::frame::{Frame, Section};
use crate::api::console::page::{Page, Saved};
use crate::api::{Answer, event_types};
use crate::app::Failure;
use crate::domain::authority::permission;
use crate::domain::console::ConsoleCommand;
use crate::domain::webhook::{Webhook, WebhookChanges, WebhookCommand, WebhookUrl};
use crate::domain::{Action, Label, Reply, Resource, Stored, WebhookId};
use crate::http::form;
use crate::http::problem::Problem;
use crate::http::query::split_off;

#[derive(Template)]
#[template(path = "webhook_form.html", config = "src/api/console/pages/askama.toml")]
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
    /// The address and the events that another user has saved in the meantime.
    theirs: Option<(String, String)>,
}

#[derive(Default)]
struct WebhookInput {
    url: String,
    /// The selected values of [`KINDS`].
    kinds: Vec<String>,
    others: String,
    revision: u64,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
    url: String,
    others: String,
    revision: u64,
}

/// The common kinds of events, with their labels.
const KINDS: [(&str, &str); 10] = [
    ("user.*", "Users"),
    ("session.*", "Sign-ins and sessions"),
    ("factor.*", "Second factors"),
    ("role.*", "Roles"),
    ("group.*", "Groups"),
    ("invitation.*", "Invitations"),
    ("service-account.*", "Service accounts"),
    ("api-key.*", "API keys"),
    ("client.*", "Applications"),
    ("settings.*", "Settings"),
];

/// The events of a webhook as text.
pub(super) fn types_label(types: &[Label]) -> String {
    if types.is_empty() {
        return "All events".to_owned();
    }
    let label = types.iter().map(|pattern| {
        let known = KINDS.iter().find(|(kind, _)| *kind == pattern.as_str());
        known.map_or(pattern.as_str(), |(_, label)| *label)
    });
    label.collect::<Vec<_>>().join(", ")
}

impl WebhookInput {
    fn read(call: &Call) -> Result<Self, Problem> {
        let (kinds, rest) = split_off(call.form_text()?, "kind");
        let Fields { url, others, revision } = form::parse(rest.as_bytes())?;
        Ok(Self { url, kinds, others, revision })
    }

    fn of(stored: &Stored<Webhook>) -> Self {
        let types = stored.value.types.iter().map(ToString::to_string);
        let is_kind = |pattern: &String| KINDS.iter().any(|(kind, _)| kind == pattern);
        let (kinds, others): (_, Vec<String>) = types.partition(is_kind);
        let (url, revision) = (stored.value.url.to_string(), stored.revision);
        Self { url, kinds, others: others.join(", "), revision }
    }

    fn choices(&self) -> Vec<(&'static str, &'static str, bool)> {
        let is_chosen = |kind: &str| self.kinds.iter().any(|pattern| pattern == kind);
        KINDS.iter().map(|&(kind, label)| (kind, label, is_chosen(kind))).collect()
    }
}

impl WebhookForm {
    fn new(page: &Page<'_>, webhook: Option<WebhookId>, input: WebhookInput) -> Result<Self, Problem> {
        let title = if webhook.is_some() { "Edit webhook" } else { "New webhook" };
        Ok(Self {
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
    fn validate(&mut self, stored: &[Label]) -> Option<(WebhookUrl, Vec<Label>)> {
        let WebhookInput { url, kinds, others, .. } = &self.input;
        let others = others.split(',').flat_map(str::split_whitespace);
        let types = kinds.iter().map(String::as_str).chain(others).map(Label::parse);
        let types = types.collect::<Result<Vec<_>, _>>().map_err(rule).and_then(|types| {
            event_types::must_exist(&types, stored).map_err(|problem| problem.detail().to_owned())?;
            Ok(types)
        });
        let url = WebhookUrl::parse(url.trim()).map_err(rule);
        self.errors.check("url", url).zip(self.errors.check("types", types))
    }

    /// The response to a failed command.
    fn show_failure(self, page: &Page<'_>, failure: Failure) -> Answer {
        match Errors::of(&failure, &["url", "types"]) {
            Some(errors) => page.invalid(&Self { errors, ..self }),
            None => Err(page.problem(failure)),
        }
    }

    /// Shows the form next to the version of another user. Saving the form now replaces that version.
    fn show_conflict(mut self, page: &Page<'_>, rows: &View) -> Answer {
        let stored = existing(&page.permit_at(rows)?, page.call)?;
        self.theirs = Some((stored.value.url.to_string(), types_label(&stored.value.types)));
        self.input.revision = stored.revision;
        page.conflict(&self)
    }
}

/// A webhook sends audit records to its address, so a user who sets the address must be allowed to read them.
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
    let Some((url, types)) = form.validate(&[]) else { return page.invalid(&form) };
    match page.app.create_webhook(page.caller, url, types, &request).await {
        Ok((id, secret, _)) => show_secret(page, id, secret.expose(), true),
        Err(failure) => form.show_failure(page, failure),
    }
}

pub(super) async fn edit_form(page: &Page<'_>) -> Answer {
    require_audit(page)?;
    let stored = existing(&page.permit()?, page.call)?;
    let form = WebhookForm::new(page, Some(stored.value.id), WebhookInput::of(&stored))?;
    page.show(&form)
}

pub(super) async fn update(page: &Page<'_>) -> Answer {
    require_audit(page)?;
    let stored = existing(&page.permit()?, page.call)?;
    let webhook = stored.value.id;
    let mut form = WebhookForm::new(page, Some(webhook), WebhookInput::read(page.call)?)?;
    let Some((url, types)) = form.validate(&stored.value.types) else { return page.invalid(&form) };
    // A new address requires a recent second factor, so an unchanged one is left out.
    let url = Some(url).filter(|url| *url != stored.value.url);
    let changes = WebhookChanges { url, types: Some(types) };
    let action = Action::Console(ConsoleCommand::Webhooks(WebhookCommand::Update { webhook, changes }));
    match page.save(Resource::Webhook(webhook), form.input.revision, action).await? {
        Saved::Done(saved) => {
            let is_changed = saved.reply != Reply::Changed(false);
            let message = if is_changed { "The webhook is saved." } else { "Nothing was changed." };
            page.done(&page_of(page.account, webhook), message, None)
        }
        Saved::Conflict(rows) => form.show_conflict(page, &rows),
        Saved::Failed(failure) => form.show_failure(page, failure),
    }
}
