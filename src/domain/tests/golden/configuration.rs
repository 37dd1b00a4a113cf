//! Samples of configuration as code.

use super::samples::{at, group, label, role, service};
use crate::access_policy::{NetworkName, PolicyName};
use crate::configuration::{ConfigurationCommand, Object, Ownership, Plan, WrongGuess};
use crate::mail::text::TextKind;
use crate::openid::client::ClientId;
use crate::{Principal, WebhookId};

pub(super) fn objects() -> Vec<Object> {
    vec![
        Object::Role(role()),
        Object::Group(group()),
        Object::ServiceAccount(service()),
        Object::Client(ClientId::parse("shop").unwrap()),
        Object::Provider(super::federation::reference()),
        Object::Directory(service()),
        Object::Webhook(WebhookId::new(uuid::Uuid::from_u128(9))),
        Object::EmailTemplate(TextKind::Invitation, label()),
        Object::Provisioning(ClientId::parse("shop").unwrap()),
        Object::Network(NetworkName::parse("office").unwrap()),
        Object::AccessPolicy(PolicyName::parse("mfa").unwrap()),
        Object::Theme(super::themes::name()),
        Object::Hook(super::hooks::name()),
        Object::Condition(super::conditions::name()),
    ]
}

pub(super) fn command() -> ConfigurationCommand {
    let (listed, pruned) = (vec![Object::Group(group())], vec![Object::Role(role())]);
    let actions = pruned.iter().map(Object::deletion).collect();
    ConfigurationCommand::Apply(Plan { name: label(), listed, pruned, fingerprint: [7; 32], actions })
}

pub(super) fn ownership() -> Ownership {
    Ownership {
        object: Object::Role(role()),
        owner: label(),
        only_for: Some(Principal::Service(service())),
        is_below_everything: false,
    }
}

pub(super) fn count_guesses() -> ConfigurationCommand {
    ConfigurationCommand::CountGuesses { principal: Principal::Service(service()), wrong: vec![[7; 16]] }
}

pub(super) fn wrong_guesses() -> Vec<WrongGuess> {
    vec![WrongGuess { id: [7; 16], at: at() }]
}
