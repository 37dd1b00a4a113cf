//! `/console/{account}/webhooks`: the webhooks of the account, and the status of their deliveries.

mod form;

use askama::Template;
use serde::Deserialize;

use super::forms::{ask_first, by_api, undo_of};
use super::frame::{Frame, Section};
use super::members::quoted;
use super::page::{Page, page};
use super::time::Moment;
use super::undo::seen;
use crate::api::call::{Call, bad_id};
use crate::api::{Answer, Route};
use crate::app::Permit;
use crate::app::permit::ReadWebhooks;
use crate::app::webhooks::Behind;
use crate::domain::authority::permission;
use crate::domain::console::ConsoleCommand;
use crate::domain::webhook::{
    self, DeadLetter, Options, Webhook, WebhookCommand, WebhookState, WebhookStatus, dead_letters,
};
use crate::domain::{AccountId, Action, Reply, Stored, Timestamp, WebhookId};
use crate::http::problem::Problem;
use form::type_labels;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/webhooks", permission::READ_WEBHOOKS => list),
        page!(GET "/console/{account}/webhooks/{webhook}", permission::READ_WEBHOOKS => webhook_page),
        page!(POST "/console/{account}/webhooks/{webhook}/test", by_apply => test),
        page!(POST "/console/{account}/webhooks/{webhook}/pause", permission::WRITE_WEBHOOKS => set_active, false),
        page!(POST "/console/{account}/webhooks/{webhook}/resume", permission::WRITE_WEBHOOKS => set_active, true),
        page!(POST "/console/{account}/webhooks/{webhook}/new-secret", by_apply => new_secret),
        page!(POST "/console/{account}/webhooks/{webhook}/replay", by_apply => replay),
        page!(GET "/console/{account}/webhooks/{webhook}/delete", permission::WRITE_WEBHOOKS => ask_to_delete),
        page!(POST "/console/{account}/webhooks/{webhook}/delete", by_apply => delete),
        page!(GET "/console/{account}/new-webhook", permission::WRITE_WEBHOOKS => form::new_form),
        page!(POST "/console/{account}/new-webhook", permission::WRITE_WEBHOOKS => form::create),
        page!(GET "/console/{account}/webhooks/{webhook}/edit", permission::WRITE_WEBHOOKS => form::edit_form),
        page!(POST "/console/{account}/webhooks/{webhook}/edit", permission::WRITE_WEBHOOKS => form::update),
    ]
}

#[derive(Template)]
#[template(path = "webhooks.html", config = "pages/askama.toml")]
struct Webhooks {
    frame: Frame,
    list: Vec<WebhookRow>,
    may_create: bool,
}

struct WebhookRow {
    id: WebhookId,
    host: String,
    /// The path of the URL. Its query may contain a secret.
    path: String,
    events: Vec<String>,
    health: Health,
    last: Option<Moment>,
}

#[derive(Template)]
#[template(path = "webhook.html", config = "pages/askama.toml")]
struct WebhookPage {
    frame: Frame,
    /// The path of this page.
    here: String,
    id: WebhookId,
    url: String,
    events: Vec<String>,
    /// The name of the custom header.
    header: Option<String>,
    options: Options,
    health: Health,
    /// The problem and the next step, in one sentence.
    explanation: String,
    /// Why the test event of this request was not delivered.
    failed_test: Option<String>,
    behind: String,
    is_active: bool,
    last_success: Option<Moment>,
    /// The time, and the response of the receiver.
    last_error: Option<(Moment, String)>,
    letters: Vec<LetterRow>,
    /// The number of older events that were given up.
    more: usize,
    /// The number of replays in progress.
    replays: usize,
    /// The oldest and the newest event that was given up, or else the position of the webhook.
    range: (u64, u64),
    may_write: bool,
    /// Whether the user may send records to the receiver: by changing the URL, or by a replay.
    may_send: bool,
}

struct LetterRow {
    sequence: u64,
    action: String,
    at: Moment,
    response: String,
}

/// The status of a webhook: the CSS class and a word.
struct Health {
    class: &'static str,
    word: &'static str,
}

/// The secret of a webhook. It is shown only once.
#[derive(Template)]
#[template(path = "webhook_secret.html", config = "pages/askama.toml")]
struct SecretPage<'s> {
    frame: Frame,
    secret: &'s str,
    back: String,
    is_new: bool,
}

#[derive(Deserialize)]
struct Range {
    from: u64,
    to: u64,
}

/// The maximum number of dead letters on the page. The API lists all.
const MAX_LETTERS: usize = 50;

impl LetterRow {
    /// The newest of the letters, and the number of older ones.
    fn newest(letters: Vec<(u64, DeadLetter)>, now: Timestamp) -> (Vec<Self>, usize) {
        let more = letters.len().saturating_sub(MAX_LETTERS);
        let newest = letters.into_iter().rev().take(MAX_LETTERS).map(|(sequence, letter)| Self {
            sequence,
            action: letter.action.to_string(),
            at: Moment::new(letter.at, now),
            response: letter.answer.to_string(),
        });
        (newest.collect(), more)
    }
}

impl Health {
    fn new(state: &WebhookState) -> Self {
        let (class, word) = match state.status {
            WebhookStatus::Active if state.failing_since.is_some() => ("bad", "Failing"),
            WebhookStatus::Active => ("", "Active"),
            WebhookStatus::Paused => ("off", "Paused"),
            WebhookStatus::Disabled => ("bad", "Disabled"),
        };
        Self { class, word }
    }
}

fn page_of(account: AccountId, webhook: WebhookId) -> String {
    format!("/console/{account}/webhooks/{webhook}")
}

/// The webhook in the path.
fn existing(permit: &Permit<ReadWebhooks>, call: &Call) -> Result<Stored<Webhook>, Problem> {
    let id = call.parameter("webhook").parse().map_err(|_| bad_id())?;
    let missing = || Problem::not_found("This webhook does not exist. It may have been deleted.");
    webhook::find(permit.rows(), permit.account(), id)?.ok_or_else(missing)
}

fn state_of(permit: &Permit<ReadWebhooks>, webhook: WebhookId) -> Result<WebhookState, Problem> {
    webhook::state(permit.rows(), permit.account(), webhook)?.ok_or_else(bad_id)
}

async fn list(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadWebhooks>()?;
    let now = page.now();
    let row =
        |Stored { value: webhook, .. }: Stored<Webhook>| -> Result<WebhookRow, Problem> {
            let state = state_of(&permit, webhook.id)?;
            Ok(WebhookRow {
                id: webhook.id,
                host: webhook.url.host().to_owned(),
                path: webhook.url.as_str().splitn(4, '/').nth(3).map_or_else(String::new, |rest| {
                    format!("/{}", rest.split('?').next().unwrap_or_default())
                }),
                events: type_labels(&webhook.types),
                health: Health::new(&state),
                last: state.last_success.map(|at| Moment::new(at, now)),
            })
        };
    let found = webhook::list(permit.rows(), permit.account())?.into_iter().map(row);
    let template = Webhooks {
        frame: Frame::new(page, Section::Webhooks, "Webhooks")?,
        list: found.collect::<Result<_, _>>()?,
        may_create: page.holds(permission::WRITE_WEBHOOKS)? && page.holds(permission::READ_AUDIT)?,
    };
    page.show(&template)
}

async fn webhook_page(page: &Page<'_>) -> Answer {
    show(page, None).await
}

async fn show(page: &Page<'_>, failed_test: Option<String>) -> Answer {
    let permit = page.permit::<ReadWebhooks>()?;
    let (rows, account, now) = (permit.rows(), permit.account(), page.now());
    let webhook = existing(&permit, page.call)?.value;
    let state = state_of(&permit, webhook.id)?;
    let behind = page.app.webhook_is_behind(rows, account, &webhook, page.deadline).await?;
    let letters = dead_letters(rows, account, webhook.id, None, usize::MAX)?;
    let numbers = (letters.first().map(|(first, _)| *first), letters.last().map(|(last, _)| *last));
    let (letters, more) = LetterRow::newest(letters, now);
    let may_write = page.holds(permission::WRITE_WEBHOOKS)?;
    let options = webhook::options(rows, account, webhook.id)?;
    let mut may_send = may_write && page.holds(permission::READ_AUDIT)?;
    if options.has_names() {
        for name in webhook::NAME_PERMISSIONS {
            may_send &= page.holds(name)?;
        }
    }

    let template = WebhookPage {
        frame: Frame::new(page, Section::Webhooks, webhook.url.host())?,
        here: page_of(account, webhook.id),
        id: webhook.id,
        url: webhook.url.to_string(),
        events: type_labels(&webhook.types),
        options,
        header: webhook::header(rows, account, webhook.id)?.map(|header| header.name.to_string()),
        health: Health::new(&state),
        explanation: explanation(&state, now),
        failed_test,
        behind: lag_label(behind),
        is_active: state.status == WebhookStatus::Active,
        last_success: state.last_success.map(|at| Moment::new(at, now)),
        last_error: state.last_error.map(|error| (Moment::new(error.at, now), error.what.to_string())),
        letters,
        more,
        replays: state.replays.len(),
        range: (numbers.0.unwrap_or(state.position), numbers.1.unwrap_or(state.position)),
        may_write,
        may_send,
    };
    page.show(&template)
}

/// The problem, and what happens next. Empty for a webhook that works.
fn explanation(state: &WebhookState, now: Timestamp) -> String {
    let since = state.failing_since.map(|at| Moment::new(at, now));
    match (state.status, since) {
        (WebhookStatus::Active, None) => String::new(),
        (WebhookStatus::Active, Some(since)) => format!(
            "Deliveries started to fail {since}. No event is lost: they are retried at least hourly, for 30 days."
        ),
        (WebhookStatus::Paused, _) => "Events wait in the audit log until you resume.".to_owned(),
        (WebhookStatus::Disabled, None) => "The endpoint responded with 410 Gone.".to_owned(),
        (WebhookStatus::Disabled, Some(_)) => "The endpoint accepted no event for 30 days.".to_owned(),
    }
}

fn lag_label(behind: Behind) -> String {
    let Behind { events, may_be_more } = behind;
    let plural = if events == 1 { "" } else { "s" };
    match (events, may_be_more) {
        (0, false) => "Up to date".to_owned(),
        (0, true) => "Nothing pending among the events counted".to_owned(),
        (_, false) => format!("{events} event{plural} behind"),
        (_, true) => format!("At least {events} event{plural} behind"),
    }
}

async fn test(page: &Page<'_>) -> Answer {
    let id = id_in(page.call)?;
    let request = page.request()?;
    let tried = page.app.try_webhook(page.caller, id, &request).await;
    let (tried, _) = tried.map_err(|failure| page.problem(failure))?;
    let response = quoted(tried.answer.as_str());
    if !tried.is_taken {
        return show(page, Some(response)).await;
    }
    let message = format!("The test event was delivered. Response: {response}.");
    page.done(&page_of(page.account, id), &message, None)
}

async fn set_active(page: &Page<'_>, is_active: bool) -> Answer {
    let webhook = id_in(page.call)?;
    let path = page_of(page.account, webhook);
    let (command, message, verb) = if is_active {
        let message = "The webhook was resumed. Pending events are sent first.";
        (WebhookCommand::Resume { webhook }, message, "pause")
    } else {
        (
            WebhookCommand::Pause { webhook },
            "The webhook was paused. Its events wait in the audit log.",
            "resume",
        )
    };
    let revision = seen(page.call)?;
    let rows = page.rows()?;
    // Pausing or resuming does not change the row of the webhook itself, so the revision of that row does not show it.
    let state = webhook::state(&rows, page.account, webhook)?;
    if state.zip(revision).is_some_and(|(state, seen)| state.ordered > seen) {
        let why = "Someone else has resumed or changed this webhook since. Nothing was undone.";
        return Err(Problem::precondition_failed(why));
    }
    let changed = page.execute(action(command)).await?;
    if changed.reply == Reply::Changed(false) {
        return page.done(&path, "Nothing was changed.", None);
    }
    // The opposite requires the same permission.
    page.done(&path, message, Some(undo_of(&changed, format!("{path}/{verb}"))))
}

async fn new_secret(page: &Page<'_>) -> Answer {
    let id = id_in(page.call)?;
    let made = page.app.replace_webhook_secret(page.caller, id, &page.request()?).await;
    let (secret, _) = made.map_err(|failure| page.problem(failure))?;
    show_secret(page, id, secret.expose(), false)
}

/// The response to the form contains the secret. It can be seen again only by sending the same form again.
fn show_secret(page: &Page<'_>, webhook: WebhookId, secret: &str, is_new: bool) -> Answer {
    let title = if is_new { "Webhook created" } else { "Signing secret rotated" };
    let frame = Frame::new(page, Section::Webhooks, title)?;
    let template = SecretPage { frame, secret, back: page_of(page.account, webhook), is_new };
    page.show(&template)
}

async fn replay(page: &Page<'_>) -> Answer {
    let webhook = id_in(page.call)?;
    let Range { from, to } = page.form()?;
    page.execute(action(WebhookCommand::Replay { webhook, from, to })).await?;
    let message = if from == to {
        format!("Event {from} will be resent.")
    } else {
        format!("Events {from} to {to} will be resent after any new ones.")
    };
    page.done(&page_of(page.account, webhook), &message, None)
}

async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let webhook = existing(&page.permit()?, page.call)?.value;
    let question = format!("Delete the webhook to {}?", quoted(webhook.url.host()));
    let frame = Frame::new(page, Section::Webhooks, question)?;
    let text = "The endpoint gets no more events, and its signing secret is deleted. You can pause the webhook instead.";
    let same = by_api(&frame, "DELETE", &format!("webhooks/{}", webhook.id));
    ask_first(page, frame, text, "Delete webhook", page_of(page.account, webhook.id), same)
}

async fn delete(page: &Page<'_>) -> Answer {
    let webhook = existing(&page.permit()?, page.call)?.value;
    page.execute(action(WebhookCommand::Delete { webhook: webhook.id })).await?;
    let message = format!("The webhook to {} was deleted.", quoted(webhook.url.host()));
    page.done(&format!("/console/{}/webhooks", page.account), &message, None)
}

fn id_in(call: &Call) -> Result<WebhookId, Problem> {
    call.parameter("webhook").parse().map_err(|_| bad_id())
}

fn action(command: WebhookCommand) -> Action {
    Action::Console(ConsoleCommand::Webhooks(command))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Label;

    #[test]
    fn the_newest_failed_events_are_listed() {
        let letter = |sequence| {
            let label = || Label::parse("role.create").unwrap();
            let (hash, at) = ([0; 32], Timestamp(sequence));
            (sequence, DeadLetter { hash, action: label(), at, status: 500, answer: label() })
        };
        let (listed, more) = LetterRow::newest((1..=52).map(letter).collect(), Timestamp(60));
        assert_eq!((listed[0].sequence, listed.len(), more), (52, MAX_LETTERS, 2));
    }

    #[test]
    fn no_more_is_said_than_was_counted() {
        for (events, may_be_more, message) in [
            (0, false, "Up to date"),
            (0, true, "Nothing pending among the events counted"),
            (1, false, "1 event behind"),
            (2, true, "At least 2 events behind"),
        ] {
            assert_eq!(lag_label(Behind { events, may_be_more }), message);
        }
    }
}
