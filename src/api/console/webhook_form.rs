//! The forms that create and change a webhook.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::forms::{Errors, again, rule};
use super::frame::{Frame, Section, done, show};
use super::signed_in::SignedIn;
use super::undo::{must_hold, rows_for};
use super::webhooks::{existing, page_of, show_secret};
use crate::api::call::Call;
use crate::api::{Answer, Api, Route, event_types, route};
use crate::app::Failure;
use crate::app::permit::ReadWebhooks;
use crate::domain::authority::permission;
use crate::domain::console::ConsoleCommand;
use crate::domain::webhook::{Webhook, WebhookChanges, WebhookCommand, WebhookUrl};
use crate::domain::{Action, Expectation, Label, Rejection, Reply, Resource, Stored, WebhookId};
use crate::http::form;
use crate::http::problem::Problem;
use crate::http::query::split_off;
use crate::replica::Consistency;

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(GET "/console/{account}/new-webhook", SignedIn => new_form),
        route!(POST "/console/{account}/new-webhook", SignedIn => create),
        route!(GET "/console/{account}/webhooks/{webhook}/edit", SignedIn => edit_form),
        route!(POST "/console/{account}/webhooks/{webhook}/edit", SignedIn => change),
    ]
}

#[derive(Template)]
#[template(path = "webhook_form.html", config = "src/api/console/pages/askama.toml")]
struct WebhookForm {
    frame: Frame,
    here: String,
    back: String,
    /// The edited webhook.
    edited: Option<WebhookId>,
    typed: Typed,
    /// The value, the label, and whether it is selected.
    choices: Vec<(&'static str, &'static str, bool)>,
    errors: Errors,
    /// The address and the events that another user has saved in the meantime.
    theirs: Option<(String, String)>,
}

#[derive(Default)]
struct Typed {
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
pub(super) fn words_of(types: &[Label]) -> String {
    if types.is_empty() {
        return "All events".to_owned();
    }
    let words = types.iter().map(|wanted| {
        let known = KINDS.iter().find(|(kind, _)| *kind == wanted.as_str());
        known.map_or(wanted.as_str(), |(_, words)| *words)
    });
    words.collect::<Vec<_>>().join(", ")
}

impl Typed {
    fn read(call: &Call) -> Result<Self, Problem> {
        let (kinds, rest) = split_off(call.form_text()?, "kind");
        let Fields { url, others, revision } = form::parse(rest.as_bytes())?;
        Ok(Self { url, kinds, others, revision })
    }

    fn of(stored: &Stored<Webhook>) -> Self {
        let types = stored.value.types.iter().map(ToString::to_string);
        let is_kind = |wanted: &String| KINDS.iter().any(|(kind, _)| kind == wanted);
        let (kinds, others): (_, Vec<String>) = types.partition(is_kind);
        let (url, revision) = (stored.value.url.to_string(), stored.revision);
        Self { url, kinds, others: others.join(", "), revision }
    }

    fn choices(&self) -> Vec<(&'static str, &'static str, bool)> {
        let is_chosen = |kind: &str| self.kinds.iter().any(|wanted| wanted == kind);
        KINDS.iter().map(|&(kind, words)| (kind, words, is_chosen(kind))).collect()
    }
}

impl WebhookForm {
    fn new(
        api: &Api,
        call: &Call,
        signed: &SignedIn,
        webhook: Option<WebhookId>,
        typed: Typed,
    ) -> Result<Self, Problem> {
        let title = if webhook.is_some() { "Edit webhook" } else { "New webhook" };
        Ok(Self {
            frame: Frame::new(api, call, signed, Section::Webhooks, title)?,
            here: call.path(),
            back: match webhook {
                Some(webhook) => page_of(signed.account, webhook),
                None => format!("/console/{}/webhooks", signed.account),
            },
            edited: webhook,
            choices: typed.choices(),
            typed,
            errors: Errors::default(),
            theirs: None,
        })
    }

    /// The values of the fields, if all are valid.
    fn read(&mut self, stored: &[Label]) -> Option<(WebhookUrl, Vec<Label>)> {
        let Typed { url, kinds, others, .. } = &self.typed;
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
    fn failed(self, signed: &SignedIn, call: &Call, failure: Failure) -> Answer {
        match Errors::of(&failure, &["url", "types"]) {
            Some(errors) => again(signed, call, &Self { errors, ..self }),
            None => Err(signed.refused(call, failure)),
        }
    }

    /// Shows the form next to the version of another user. Saving the form now replaces that version.
    fn beside(mut self, signed: &SignedIn, call: &Call, stored: &Stored<Webhook>) -> Answer {
        self.theirs = Some((stored.value.url.to_string(), words_of(&stored.value.types)));
        self.typed.revision = stored.revision;
        show(signed, call, StatusCode::PRECONDITION_FAILED, &self)
    }
}

/// A webhook sends audit records to its address, so a user who sets the address must be allowed to read them.
fn must_decide(signed: &SignedIn) -> Result<(), Problem> {
    must_hold(signed, permission::WRITE_WEBHOOKS)?;
    must_hold(signed, permission::READ_AUDIT)
}

async fn new_form(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_decide(signed)?;
    show(signed, call, StatusCode::OK, &WebhookForm::new(api, call, signed, None, Typed::default())?)
}

async fn create(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_decide(signed)?;
    let request = signed.request(call)?;
    let mut page = WebhookForm::new(api, call, signed, None, Typed::read(call)?)?;
    let Some((url, types)) = page.read(&[]) else { return again(signed, call, &page) };
    match api.app.create_webhook(&signed.caller, url, types, &request).await {
        Ok((id, secret, _)) => show_secret(api, call, signed, id, secret.expose(), true),
        Err(failure) => page.failed(signed, call, failure),
    }
}

async fn edit_form(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_decide(signed)?;
    let stored = existing(&signed.caller.authorize::<ReadWebhooks>(&signed.view, &signed.view)?, call)?;
    let page = WebhookForm::new(api, call, signed, Some(stored.value.id), Typed::of(&stored))?;
    show(signed, call, StatusCode::OK, &page)
}

async fn change(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_decide(signed)?;
    let request = signed.request(call)?;
    let permit = signed.caller.authorize::<ReadWebhooks>(&signed.view, &rows_for(api, signed, &request))?;
    let stored = existing(&permit, call)?;
    let webhook = stored.value.id;
    let mut page = WebhookForm::new(api, call, signed, Some(webhook), Typed::read(call)?)?;
    let Some((url, types)) = page.read(&stored.value.types) else { return again(signed, call, &page) };
    if page.typed.revision != stored.revision {
        return page.beside(signed, call, &stored);
    }
    // A new address requires a recent second factor, so an unchanged one is left out.
    let url = Some(url).filter(|url| *url != stored.value.url);
    let changes = WebhookChanges { url, types: Some(types) };
    let action = Action::Console(ConsoleCommand::Webhooks(WebhookCommand::Update { webhook, changes }));
    let expect = vec![Expectation { resource: Resource::Webhook(webhook), revision: stored.revision }];
    match signed.execute(api, &request, expect, action).await {
        Ok(saved) => {
            let is_changed = saved.reply != Reply::Changed(false);
            let said = if is_changed { "The webhook is saved." } else { "Nothing was changed." };
            done(signed, &page_of(signed.account, webhook), said, None)
        }
        Err(Failure::Rejected(Rejection::PreconditionFailed { .. })) => {
            let newest = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
            page.beside(signed, call, &existing(&signed.caller.authorize(&newest, &newest)?, call)?)
        }
        Err(failure) => page.failed(signed, call, failure),
    }
}
