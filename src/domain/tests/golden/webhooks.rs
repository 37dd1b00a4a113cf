//! Samples of webhooks.

use super::samples::{at, label, sealed, user, uuid};
use crate::webhook::{
    DeadLetter, Header, HeaderName, NewWebhook, OldSecret, OptionChanges, Options, OptionsRow, Progress,
    Replay, SendingError, Webhook, WebhookChanges, WebhookCommand, WebhookState, WebhookStatus, WebhookUrl,
};
use crate::{Principal, WebhookId};

pub(super) fn webhook() -> WebhookId {
    WebhookId::new(uuid(0xa9))
}

fn url() -> WebhookUrl {
    WebhookUrl::parse("https://a.example/").unwrap()
}

pub(super) fn commands() -> Vec<WebhookCommand> {
    let webhook = webhook();
    let new = NewWebhook { id: webhook, url: url(), types: vec![label()], secret: sealed() };
    let changes = WebhookChanges { url: Some(url()), types: Some(vec![label()]) };
    vec![
        WebhookCommand::Create(new),
        WebhookCommand::Update { webhook, changes },
        WebhookCommand::Delete { webhook },
        WebhookCommand::Pause { webhook },
        WebhookCommand::Resume { webhook },
        WebhookCommand::ReplaceSecret { webhook, secret: sealed() },
        WebhookCommand::Replay { webhook, from: 300, to: 301 },
        WebhookCommand::Test { webhook },
        WebhookCommand::Settle(vec![progress()]),
        WebhookCommand::SetHeader { webhook, header: Some(stored_header()) },
        WebhookCommand::SetOptions { webhook, changes: OptionChanges::from(stored_options().options) },
        WebhookCommand::SettleDenials(vec![(webhook, 300)]),
    ]
}

pub(super) fn stored_header() -> Header {
    Header { name: HeaderName::parse("Authorization").unwrap(), value: sealed() }
}

pub(super) fn stored_options() -> OptionsRow {
    OptionsRow {
        options: Options { is_ocsf: true, is_described: false, has_denials: true },
        denial_position: 300,
    }
}

fn progress() -> Progress {
    Progress {
        webhook: webhook(),
        position: 300,
        replayed: vec![(300, 301)],
        last_success: Some(at()),
        last_error: Some(error()),
        failing_since: Some(at()),
        dead: vec![(300, stored_letter())],
        renewed_at: Some(at()),
        is_gone: true,
        ordered: 300,
    }
}

fn error() -> SendingError {
    SendingError { at: at(), what: label() }
}

pub(super) fn statuses() -> Vec<WebhookStatus> {
    vec![WebhookStatus::Active, WebhookStatus::Paused, WebhookStatus::Disabled]
}

pub(super) fn stored_webhook() -> Webhook {
    Webhook {
        id: webhook(),
        url: url(),
        types: vec![label()],
        secret: sealed(),
        old_secrets: vec![OldSecret { secret: sealed(), until: at() }],
        by: Some(Principal::User(user())),
        created_at: at(),
        updated_at: at(),
    }
}

pub(super) fn stored_state() -> WebhookState {
    WebhookState {
        status: WebhookStatus::Active,
        position: 300,
        replays: vec![Replay { ordered: 300, next: 301, to: 302 }],
        last_success: Some(at()),
        last_error: Some(error()),
        failing_since: Some(at()),
        is_told: true,
        renewed_at: Some(at()),
        ordered: 300,
    }
}

pub(super) fn stored_letter() -> DeadLetter {
    DeadLetter { hash: [0xab; 32], action: label(), at: at(), status: 500, answer: label() }
}
