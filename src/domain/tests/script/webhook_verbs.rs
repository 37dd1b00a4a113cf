//! Script verbs for webhooks.
//!
//! ```text
//! create-webhook shop types=user.*                  the URL is always the same
//! webhook-header shop token                         the value of `Authorization`; `none` removes the header
//! sent shop behind=1                                the leader has sent all records except the last one
//! sent shop dead=0 fails=yes gone=yes replayed=yes  further results of the leader
//! sent shop late=order                              the leader does not know of the last resume command
//! sent shop late=leader                             the former leader reports after the new one
//! webhook shop                                      -> active 2 behind, 1 dead, 1 again, failing
//! ```

use super::words::{Labels, Words, sealed};
use crate::audit::{self, Trail};
use crate::console::ConsoleCommand;
use crate::webhook::{
    DeadLetter, Header, HeaderName, NewWebhook, Progress, SendingError, WebhookChanges, WebhookCommand,
    WebhookUrl, dead_letters, state,
};
use crate::{AccountId, Action, Label, Read, Timestamp, WebhookId};

/// The action of the line, if it is about a webhook.
pub(super) fn action(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
    at: Timestamp,
) -> Option<Action> {
    let webhook = id(words, labels);
    let types = words.option("types").map(|types| types.split(',').map(label).collect::<Vec<_>>());
    let command = match words.verb() {
        "create-webhook" => WebhookCommand::Create(NewWebhook {
            id: webhook,
            url: url("https://shop.example/hooks"),
            types: types.unwrap_or_default(),
            secret: sealed("first"),
        }),
        "update-webhook" => {
            let changes = WebhookChanges { url: words.option("url").map(url), types };
            WebhookCommand::Update { webhook, changes }
        }
        "delete-webhook" => WebhookCommand::Delete { webhook },
        "pause-webhook" => WebhookCommand::Pause { webhook },
        "resume-webhook" => WebhookCommand::Resume { webhook },
        "new-webhook-secret" => WebhookCommand::ReplaceSecret { webhook, secret: sealed(words.at(2)) },
        "replay-webhook" => {
            let number = |at| words.number(at) as u64;
            WebhookCommand::Replay { webhook, from: number(2), to: number(3) }
        }
        "webhook-header" => {
            let header =
                Header { name: HeaderName::parse("Authorization").unwrap(), value: sealed(words.at(2)) };
            WebhookCommand::SetHeader { webhook, header: (words.at(2) != "none").then_some(header) }
        }
        "test-webhook" => WebhookCommand::Test { webhook },
        "sent" => WebhookCommand::Settle(vec![progress(words, webhook, rows, account, at)]),
        _ => return None,
    };
    Some(Action::Console(ConsoleCommand::Webhooks(command)))
}

/// The state of a webhook, if the line queries it.
pub(super) fn answer(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
) -> Option<String> {
    if words.verb() != "webhook" {
        return None;
    }
    let webhook = id(words, labels);
    let Some(state) = state(rows, account, webhook).unwrap() else { return Some("none".to_owned()) };
    let head = audit::head(rows, account, Trail::Acts).unwrap().sequence;
    let mut text = format!("{} {} behind", state.status.text(), head - state.position);
    for (count, what) in [
        (dead_letters(rows, account, webhook, None, usize::MAX).unwrap().len(), "dead"),
        (state.replays.len(), "again"),
    ] {
        if count > 0 {
            text = format!("{text}, {count} {what}");
        }
    }
    Some(if state.failing_since.is_some() { text + ", failing" } else { text })
}

fn progress(
    words: &Words<'_>,
    webhook: WebhookId,
    rows: &dyn Read,
    account: AccountId,
    at: Timestamp,
) -> Progress {
    let state = state(rows, account, webhook).unwrap().expect("a webhook");
    let head = audit::head(rows, account, Trail::Acts).unwrap().sequence;
    let back = |name| words.option(name).map(|text| head - text.parse::<u64>().expect("a number"));
    let (fails, late) = (words.option("fails").is_some(), words.option("late"));
    let success = if fails { state.last_success } else { Some(at) };
    let letter = DeadLetter { hash: [1; 32], action: label("x"), at, status: 500, answer: label("no") };
    let replay = state.replays.first().filter(|_| words.option("replayed").is_some());
    Progress {
        webhook,
        position: back("behind").unwrap_or(head),
        replayed: replay.map(|replay| (replay.ordered, replay.to + 1)).into_iter().collect(),
        last_success: success.filter(|_| late != Some("leader")),
        last_error: fails.then(|| SendingError { at, what: label("no") }),
        failing_since: state.failing_since.or(Some(at)).filter(|_| fails),
        dead: back("dead").map(|sequence| (sequence, letter)).into_iter().collect(),
        renewed_at: None,
        is_gone: words.option("gone").is_some(),
        ordered: if late == Some("order") { 0 } else { state.ordered },
    }
}

/// The id is the same as for a group with this label. Scripts do not mix the two.
fn id(words: &Words<'_>, labels: &mut Labels) -> WebhookId {
    WebhookId::new(*labels.group(words.at(1)).uuid())
}

fn url(text: &str) -> WebhookUrl {
    WebhookUrl::parse(text).unwrap()
}

fn label(text: &str) -> Label {
    Label::parse(text).unwrap()
}
