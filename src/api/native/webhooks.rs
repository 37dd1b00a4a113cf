//! Webhooks: addresses that get the events of an account.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Operation, location, route};
use crate::app::permit::ReadWebhooks;
use crate::app::webhooks::{NewHeader, as_action};
use crate::call::bad_id;
use crate::domain::console::ConsoleCommand;
use crate::domain::webhook::{
    self, DeadLetter, OptionChanges, Options, Webhook, WebhookChanges, WebhookCommand, WebhookStatus,
    WebhookUrl, dead_letters,
};
use crate::domain::{AccountId, Action, Label, Read, Rejection, Resource, WebhookId, level};
use crate::event_format::EventFormat;
use crate::event_types;
use crate::fields::{HeaderValueText, HttpUrlText, Rfc3339, UuidText};
use crate::handler::{Accepted, Created, Issued, Json, Listed, NoContent, Query, Shown, Tagged};
use crate::http::Patch;
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::reply::{Page, PageQuery};
use crate::signed::{Reader, WriteWebhooks, Writer};

pub(super) fn operations() -> Vec<Operation> {
    let new = json!({"url": "https://shop.example/hooks", "types": ["user.*", "role.assign"]});
    vec![
        route!(GET "/v1/accounts/{account}/webhooks" => list)
            .read("listWebhooks", "Lists the webhooks"),
        route!(POST "/v1/accounts/{account}/webhooks" => create)
            .write("createWebhook", "Creates a webhook: a URL that receives the account's events")
            .about(
                "An event is a new record of the audit log, so the caller also needs `iam:audit:read`. `types` \
                 are the event types that you want, such as `user.create` or `user.*`; without any, you get all, \
                 beginning with `webhook.create`. A type that matches no event is rejected, and the error has the \
                 `nearest` one. Events are signed with the `secret` (Standard Webhooks), which is shown only in \
                 this response.",
            )
            .example(new),
        route!(GET "/v1/accounts/{account}/webhooks/{webhook}" => show, webhook)
            .read("getWebhook", "Shows a webhook"),
        route!(PATCH "/v1/accounts/{account}/webhooks/{webhook}" => change, webhook)
            .write("updateWebhook", "Changes, pauses or resumes a webhook")
            .about(
                "While it is `paused`, its events wait in the audit log. `active` resumes delivery, also if the \
                 cluster has disabled the webhook; a failing receiver is retried at once. To change `url` or \
                 `types`, the caller also needs `iam:audit:read`.",
            )
            .guarded()
            .example(json!({"state": "paused"})),
        route!(DELETE "/v1/accounts/{account}/webhooks/{webhook}" => remove, webhook)
            .write("deleteWebhook", "Deletes a webhook")
            .guarded(),
        route!(POST "/v1/accounts/{account}/webhooks/{webhook}/secret" => replace_secret, webhook)
            .write("replaceWebhookSecret", "Rotates a webhook's signing secret")
            .about("For 24 hours, events are also signed with the old one."),
        route!(POST "/v1/accounts/{account}/webhooks/{webhook}/test" => test, webhook)
            .write("testWebhook", "Sends the event `webhook.test`, and shows the receiver's response"),
        route!(GET "/v1/accounts/{account}/webhooks/{webhook}/dead-letters" => list_dead_letters, webhook)
            .read("listDeadLetters", "Lists the dead letters: events that the receiver rejected four times")
            .about("The oldest first. The last 1000 are kept."),
        route!(POST "/v1/accounts/{account}/webhooks/{webhook}/replay" => replay, webhook)
            .write("replayWebhook", "Replays a range of the audit log")
            .about(
                "All events from the record `from` to the record `to` (`sequence` in the audit log), or to the \
                 newest. They have the same IDs as before, and are sent when no new events are waiting. The \
                 caller also needs `iam:audit:read`.",
            )
            .example(json!({"from": 1, "to": 100})),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = Webhook)]
struct WebhookView {
    /// The webhook's ID.
    id: UuidText,
    /// The `https` URL that receives the events: at most 2000 characters.
    url: String,
    /// The event types that it receives, such as `user.create` or `user.*`: at most 50. Empty: all.
    types: Vec<String>,
    /// `active`, `paused`, or `disabled`: the receiver responded with 410, or has failed for 30 days.
    state: &'static str,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When it was last changed (RFC 3339).
    updated_at: Rfc3339,
    /// When an event was last delivered (RFC 3339). This and the following fields are up to 30 seconds stale.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_success_at: Option<Rfc3339>,
    /// When a delivery last failed (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_error_at: Option<Rfc3339>,
    /// The receiver's response to that delivery, or why there was none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_error: Option<String>,
    /// Since when all deliveries fail (RFC 3339). The events stay queued.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    failing_since: Option<Rfc3339>,
    /// The name of the custom header that deliveries carry. Its value is never shown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    header_name: Option<String>,
    /// The format of its events.
    format: EventFormat,
    /// Whether records in the format `conclave` have a sentence and names.
    describe: bool,
    /// Whether it also receives denied sign-ins.
    denials: bool,
}

impl WebhookView {
    fn new(rows: &dyn Read, account: AccountId, webhook: &Webhook) -> Result<Self, Rejection> {
        let state = webhook::state(rows, account, webhook.id)?;
        let (last_error, sent) = (state.as_ref().and_then(|state| state.last_error.as_ref()), state.as_ref());
        let options = webhook::options(rows, account, webhook.id)?;
        Ok(Self {
            id: UuidText::new(webhook.id),
            url: webhook.url.to_string(),
            types: webhook.types.iter().map(ToString::to_string).collect(),
            state: sent.map_or(WebhookStatus::Paused, |state| state.status).text(),
            created_at: Rfc3339::from(webhook.created_at),
            updated_at: Rfc3339::from(webhook.updated_at),
            last_success_at: sent.and_then(|state| state.last_success).map(Rfc3339::from),
            last_error_at: last_error.map(|error| Rfc3339::from(error.at)),
            last_error: last_error.map(|error| error.what.to_string()),
            failing_since: sent.and_then(|state| state.failing_since).map(Rfc3339::from),
            header_name: webhook::header(rows, account, webhook.id)?.map(|header| header.name.to_string()),
            format: EventFormat::of(options),
            describe: options.is_described,
            denials: options.has_denials,
        })
    }
}

#[derive(Deserialize, ToSchema)]
#[schema(as = NewWebhook)]
#[serde(deny_unknown_fields)]
struct WebhookRequest {
    /// The `https` URL that receives the events: at most 2000 characters.
    url: HttpUrlText,
    /// The event types that it receives, such as `user.create` or `user.*`: at most 50. Empty: all.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(pattern = r"^([a-z._-]{1,100}\*?|\*)$", min_items = 0, max_items = 50)]
    types: Vec<String>,
    /// A custom header for every delivery, for receivers that cannot verify signatures.
    header: Option<HeaderRequest>,
    /// `conclave` (the default) or `ocsf`. OCSF events have names, so the caller must be allowed to read them.
    format: Option<EventFormat>,
    /// Whether records in the format `conclave` have a sentence and names. The caller must be allowed to read them.
    describe: Option<bool>,
    /// Whether it also receives all denied sign-ins, whatever `types` says.
    denials: Option<bool>,
}

/// A custom header that authenticates deliveries. While a webhook has one, the bodies of its receiver's responses are discarded.
#[derive(Deserialize, ToSchema)]
#[schema(as = WebhookHeader)]
#[serde(deny_unknown_fields)]
pub(super) struct HeaderRequest {
    /// For example `Authorization` or `X-Api-Key`. Names that HTTP, proxies or the signature use are rejected.
    #[schema(pattern = "^[A-Za-z0-9_-]{1,64}$")]
    name: String,
    /// Printable ASCII characters. It is stored encrypted and never shown.
    value: HeaderValueText,
}

impl HeaderRequest {
    pub(super) fn parse(self) -> Result<NewHeader, Problem> {
        Ok(NewHeader::parse(&self.name, &self.value)?)
    }
}

#[derive(Serialize, ToSchema)]
#[schema(as = NewWebhookWithSecret)]
struct NewWebhookView<'s> {
    #[serde(flatten)]
    webhook: WebhookView,
    /// The signing secret, with which the receiver verifies events. It is shown only once.
    secret: &'s str,
}

/// The changes.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct WebhookPatch {
    /// The `https` URL that receives the events: at most 2000 characters.
    #[serde(default)]
    #[schema(value_type = Option<HttpUrlText>)]
    url: Patch<String>,
    /// Replaces the event types. `null` or an empty list: all.
    #[serde(default)]
    #[schema(
        value_type = Option<Vec<String>>,
        pattern = r"^([a-z._-]{1,100}\*?|\*)$",
        min_items = 0,
        max_items = 50
    )]
    types: Patch<Vec<String>>,
    /// `paused` holds events back; `active` resumes delivery.
    state: Option<WantedState>,
    /// Replaces the custom header; `null` removes it. If the webhook has one, a new `url` requires this field.
    #[serde(default)]
    #[schema(value_type = Option<HeaderRequest>)]
    header: Patch<HeaderRequest>,
    /// `conclave` or `ocsf`. OCSF events have names, so the caller must be allowed to read them.
    format: Option<EventFormat>,
    /// Whether records in the format `conclave` have a sentence and names. The caller must be allowed to read them.
    describe: Option<bool>,
    /// Whether it also receives all denied sign-ins, whatever `types` says.
    denials: Option<bool>,
}

#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(super) enum WantedState {
    Active,
    Paused,
}

#[derive(Serialize, ToSchema)]
#[schema(as = WebhookSecret)]
struct SecretView<'s> {
    /// The signing secret, with which the receiver verifies events. It is shown only once.
    secret: &'s str,
}

#[derive(Serialize, ToSchema)]
#[schema(as = TestedWebhook)]
struct TriedView {
    /// Whether the receiver responded with a 2xx status.
    delivered: bool,
    /// The status and the beginning of the body, or why there was no response.
    answer: String,
}

#[derive(Serialize, ToSchema)]
#[schema(as = DeadLetter)]
struct DeadLetterView {
    /// The sequence number of the audit record. `gap` and `reset` have no record, but the number before the next
    /// event.
    sequence: u64,
    /// The event type.
    r#type: String,
    /// When delivery was abandoned (RFC 3339).
    at: Rfc3339,
    /// The last HTTP status.
    status: u16,
    /// The status and the beginning of the body of the last response.
    answer: String,
}

impl DeadLetterView {
    fn new((sequence, letter): (u64, DeadLetter)) -> Self {
        Self {
            sequence,
            r#type: letter.action.to_string(),
            at: Rfc3339::from(letter.at),
            status: letter.status,
            answer: letter.answer.to_string(),
        }
    }
}

#[derive(Deserialize, ToSchema)]
#[schema(as = WebhookReplay)]
#[serde(deny_unknown_fields)]
struct ReplayRequest {
    /// The sequence number of the first audit record to send again.
    from: u64,
    /// The sequence number of the last one. Default: the newest.
    to: Option<u64>,
}

async fn list(by: Reader<ReadWebhooks>) -> Result<Listed<WebhookView>, Problem> {
    let Reader { signed, permit } = &by;
    let (rows, account) = (permit.rows(), permit.account());
    let found = webhook::list(rows, account)?.into_iter();
    let items =
        found.map(|row| WebhookView::new(rows, account, &row.value)).collect::<Result<Vec<_>, _>>()?;
    Ok(Listed::whole(signed.rows.revision(), items))
}

async fn create(
    by: Writer<WriteWebhooks>,
    body: Json<'_, WebhookRequest>,
) -> Result<Created<NewWebhookView<'static>>, Problem> {
    let body = body.parse()?;
    let url = WebhookUrl::parse(&body.url)?;
    let types = labels(&body.types)?;
    event_types::must_exist(&types, &[])?;
    let header = body.header.map(HeaderRequest::parse).transpose()?;
    let options = Options::default().with(option_changes(body.format, body.describe, body.denials));

    let (id, secret, done) =
        by.app.create_webhook(&by.caller, url, types, header, options, &by.request).await?;

    let stored = webhook::find(&done.view, by.account(), id)?.ok_or_else(bad_id)?;
    let webhook = WebhookView::new(&done.view, by.account(), &stored.value)?;
    let location = location(by.account(), "webhooks", &id);
    let body = NewWebhookView { webhook, secret: secret.expose() };
    Ok(Created::new(done.revision, stored.revision, &location, &body))
}

async fn show(by: Reader<ReadWebhooks>, webhook: &str) -> Result<Tagged<WebhookView>, Problem> {
    let Reader { signed, permit } = &by;
    let stored = webhook::find(permit.rows(), permit.account(), id(webhook)?)?.ok_or_else(bad_id)?;
    let body = WebhookView::new(permit.rows(), permit.account(), &stored.value)?;
    Ok(Tagged::new(signed.rows.revision(), stored.revision, &body))
}

async fn change(
    by: Writer<WriteWebhooks>,
    webhook: &str,
    body: Json<'_, WebhookPatch>,
) -> Result<Tagged<WebhookView>, Problem> {
    let body = body.parse()?;
    let webhook = id(webhook)?;
    let changes = WebhookChanges {
        url: body.url.kept("url")?.as_deref().map(WebhookUrl::parse).transpose()?,
        types: body.types.or(Vec::new()).as_deref().map(labels).transpose()?,
    };
    let header = match body.header {
        Patch::Keep => None,
        // During a rolling upgrade, no webhook has a header that could be removed.
        Patch::Remove if by.app.level()? < level::WEBHOOK_HEADERS => None,
        Patch::Remove => Some(None),
        Patch::Set(header) => Some(Some(header.parse()?)),
    };
    if changes != WebhookChanges::default() {
        check_changes(&by.read_rows().await?, by.account(), webhook, &changes, header.is_some())?;
    }
    let mut commands = Vec::new();
    if changes != WebhookChanges::default() || body.state.is_none() {
        commands.push(WebhookCommand::Update { webhook, changes });
    }
    if let Some(header) = header {
        commands.push(by.app.set_webhook_header(by.account(), webhook, header)?);
    }
    let options = option_changes(body.format, body.describe, body.denials);
    // During a rolling upgrade, every webhook has the default options.
    let is_in_effect =
        Options::default().with(options) == Options::default() && by.app.level()? < level::SIEM_EVENTS;
    if options != OptionChanges::default() && !is_in_effect {
        commands.push(WebhookCommand::SetOptions { webhook, changes: options });
    }
    commands.extend(body.state.map(|state| match state {
        WantedState::Active => WebhookCommand::Resume { webhook },
        WantedState::Paused => WebhookCommand::Pause { webhook },
    }));

    let action = as_action(commands);
    let done = by.execute_on(Resource::Webhook(webhook), action).await?;

    let stored = webhook::find(&done.view, by.account(), webhook)?.ok_or_else(bad_id)?;
    let body = WebhookView::new(&done.view, by.account(), &stored.value)?;
    Ok(Tagged::new(done.revision, stored.revision, &body))
}

/// Rejects new types that match no event, and a new URL that would delete the custom header unnoticed.
fn check_changes(
    rows: &dyn Read,
    account: AccountId,
    id: WebhookId,
    changes: &WebhookChanges,
    sets_header: bool,
) -> Result<(), Problem> {
    let Some(stored) = webhook::find(rows, account, id)?.map(|row| row.value) else { return Ok(()) };
    let is_moved = changes.url.as_ref().is_some_and(|url| *url != stored.url);
    if is_moved && !sets_header && webhook::header(rows, account, id)?.is_some() {
        let rule =
            "the stored header is never sent to a new URL: send `header` again, or `null` to remove it";
        return Err(Rejection::invalid("header", rule).into());
    }
    event_types::must_exist(changes.types.as_deref().unwrap_or_default(), &stored.types)
}

async fn remove(by: Writer<WriteWebhooks>, webhook: &str) -> Result<NoContent, Problem> {
    let webhook = id(webhook)?;
    let action = action(WebhookCommand::Delete { webhook });
    let done = by.execute_on(Resource::Webhook(webhook), action).await?;
    Ok(NoContent(done.revision))
}

async fn replace_secret(
    by: Writer<WriteWebhooks>,
    webhook: &str,
) -> Result<Issued<SecretView<'static>>, Problem> {
    let (secret, done) = by.app.replace_webhook_secret(&by.caller, id(webhook)?, &by.request).await?;
    Ok(Issued::new(done.revision, &SecretView { secret: secret.expose() }))
}

async fn test(by: Writer<WriteWebhooks>, webhook: &str) -> Result<Shown<TriedView>, Problem> {
    let (tried, done) = by.app.try_webhook(&by.caller, id(webhook)?, &by.request).await?;
    let body = TriedView { delivered: tried.is_taken, answer: tried.answer.to_string() };
    Ok(Shown::new(done.revision, &body))
}

async fn list_dead_letters(
    by: Reader<ReadWebhooks>,
    webhook: &str,
    query: Query<'_, PageQuery>,
) -> Result<Listed<DeadLetterView>, Problem> {
    let Reader { signed, permit } = &by;
    let page = query.parse()?;
    let (limit, after) = (page.limit()?, page.after()?);
    let (rows, account, webhook) = (permit.rows(), permit.account(), id(webhook)?);
    webhook::find(rows, account, webhook)?.ok_or_else(bad_id)?;
    let found = dead_letters(rows, account, webhook, after, limit + 1)?;
    let page = Page::new(found, limit, |(sequence, _)| sequence.to_string(), DeadLetterView::new);
    Ok(Listed::new(signed.rows.revision(), &page))
}

async fn replay(
    by: Writer<WriteWebhooks>,
    webhook: &str,
    body: Json<'_, ReplayRequest>,
) -> Result<Accepted<WebhookView>, Problem> {
    let ReplayRequest { from, to } = body.parse()?;
    let webhook = id(webhook)?;

    let action = action(WebhookCommand::Replay { webhook, from, to: to.unwrap_or(u64::MAX) });
    let done = by.execute(action).await?;

    let stored = webhook::find(&done.view, by.account(), webhook)?.ok_or_else(bad_id)?;
    let body = WebhookView::new(&done.view, by.account(), &stored.value)?;
    Ok(Accepted::new(done.revision, &body))
}

pub(super) fn option_changes(
    format: Option<EventFormat>,
    describe: Option<bool>,
    denials: Option<bool>,
) -> OptionChanges {
    OptionChanges { is_ocsf: format.map(EventFormat::is_ocsf), is_described: describe, has_denials: denials }
}

pub(super) fn action(command: WebhookCommand) -> Action {
    Action::Console(ConsoleCommand::Webhooks(command))
}

/// The webhook in a path; an invalid id counts as a webhook that does not exist.
fn id(text: &str) -> Result<WebhookId, Problem> {
    text.parse().map_err(|_| bad_id())
}

pub(super) fn labels(types: &[String]) -> Result<Vec<Label>, Rejection> {
    let label = |text: &String| Label::parse(text);
    types.iter().map(label).collect()
}
