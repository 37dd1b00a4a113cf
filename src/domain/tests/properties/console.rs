//! Random commands of the console.

use proptest::prelude::*;

use super::pools::{self, any_user, user};
use super::world::{World, new_signing_key, new_user};
use crate::account::DefaultAccount;
use crate::console::ConsoleCommand;
use crate::operator::{OperatorCommand, Rights};
use crate::user::deletion::DeletionCommand;
use crate::webhook::{Header, HeaderName, NewWebhook, Progress, WebhookChanges, WebhookCommand, WebhookUrl};
use crate::{AccountId, Action, Actor, Label, Sealed, WebhookId};

/// The account `default`, with a first administrator and a user.
pub(super) fn furnish(world: &mut World) {
    let account = DefaultAccount { key: new_signing_key(9), roles: Vec::new(), registered: Vec::new() };
    for action in [
        Action::OpenDefaultAccount(account),
        Action::CreateFirstAdmin(new_user(1, "admin", None, Vec::new())),
        Action::CreateUser(new_user(2, "helper", None, Vec::new())),
    ] {
        world.must(AccountId::DEFAULT, &Actor::System, action);
    }
    let new = ConsoleCommand::Webhooks(WebhookCommand::Create(new_webhook(0)));
    world.must(pools::account(0), &Actor::System, Action::Console(new));
}

fn webhook(n: u8) -> WebhookId {
    WebhookId::new(uuid::Uuid::from_u128(n.into()))
}

fn new_webhook(n: u8) -> NewWebhook {
    let url = WebhookUrl::parse("https://a.example/").unwrap();
    NewWebhook { id: webhook(n), url, types: Vec::new(), secret: Sealed::new(vec![n]) }
}

fn of_webhooks() -> impl Strategy<Value = WebhookCommand> {
    (0..12_u8, 0..2_u8, 0..20_u64).prop_map(|(kind, n, number)| {
        let webhook = webhook(n);
        match kind {
            0 => WebhookCommand::Create(new_webhook(n)),
            1 => {
                let types =
                    Some(vec![Label::parse(if number < 10 { "user.*" } else { "role.set" }).unwrap()]);
                WebhookCommand::Update { webhook, changes: WebhookChanges { url: None, types } }
            }
            2 => WebhookCommand::Delete { webhook },
            3 => WebhookCommand::Pause { webhook },
            4 => WebhookCommand::Resume { webhook },
            5 => WebhookCommand::ReplaceSecret { webhook, secret: Sealed::new(vec![n]) },
            6 => WebhookCommand::Replay { webhook, from: number, to: number + 5 },
            7 => WebhookCommand::Test { webhook },
            8 => {
                let header =
                    Header { name: HeaderName::parse("X-Key").unwrap(), value: Sealed::new(vec![n]) };
                WebhookCommand::SetHeader { webhook, header: (number < 15).then_some(header) }
            }
            9 => {
                let options = crate::webhook::Options {
                    is_ocsf: number < 5,
                    is_described: false,
                    has_denials: number < 15,
                };
                WebhookCommand::SetOptions { webhook, changes: options.into() }
            }
            10 => WebhookCommand::SettleDenials(vec![(webhook, number)]),
            _ => WebhookCommand::Settle(vec![Progress {
                webhook,
                position: number,
                replayed: Vec::new(),
                last_success: None,
                last_error: None,
                failing_since: None,
                dead: Vec::new(),
                renewed_at: None,
                is_gone: number == 0,
                ordered: if number < 10 { u64::MAX } else { 0 },
            }]),
        }
    })
}

/// Boxed, because the stack of a test is small.
pub(super) fn action() -> BoxedStrategy<Action> {
    let rights = prop_oneof![Just(Rights::Read), Just(Rights::Operate)];
    let operators = prop_oneof![
        3 => ((1..3_u8).prop_map(user), rights)
            .prop_map(|(user, rights)| OperatorCommand::Set { user, rights }),
        2 => (1..3_u8).prop_map(|n| OperatorCommand::Remove { user: user(n) }),
    ];
    let deletions = prop_oneof![
        2 => any_user().prop_map(|user| DeletionCommand::Schedule { user }),
        1 => any_user().prop_map(|user| DeletionCommand::Finish { user }),
    ];
    let command = prop_oneof![
        2 => operators.prop_map(ConsoleCommand::Operators),
        1 => deletions.prop_map(ConsoleCommand::Deletions),
        3 => of_webhooks().prop_map(ConsoleCommand::Webhooks),
    ];
    let language = (any_user(), any::<bool>()).prop_map(|(user, is_set)| Action::SetLanguage {
        user,
        language: is_set.then(|| Label::parse("de").unwrap()),
    });
    prop_oneof![12 => command.prop_map(Action::Console), 1 => language].boxed()
}

/// Whether the action is about operators, who are users of the account `default`.
pub(super) fn is_about_operators(action: &Action) -> bool {
    matches!(action, Action::Console(ConsoleCommand::Operators(_)))
}
