//! Script verbs for SMS. A label such as `m1` stands for a message and its code.

use super::factor_verbs::Waiting;
use super::words::{Labels, Words, sealed, secret};
use crate::factor::FactorCommand;
use crate::sms::code::NewCode;
use crate::sms::{Gateway, PhoneNumber, Prefix, Protocol, SmsCommand};
use crate::webhook::WebhookUrl;
use crate::{Action, Label};

pub(super) fn action(words: &Words<'_>, labels: &mut Labels, waiting: &Waiting) -> Option<Action> {
    Some(match words.verb() {
        "set-gateway" => Action::Sms(SmsCommand::SetGateway(Gateway {
            protocol: Protocol::Http,
            url: WebhookUrl::parse("https://sms.example.com").unwrap(),
            secret: Some(sealed("one")),
            prefixes: [Prefix::parse("+44").unwrap()].into(),
            daily_limit: words.option("limit").map_or(1_000, |limit| limit.parse().unwrap()),
        })),
        "delete-gateway" => Action::Sms(SmsCommand::DeleteGateway),
        "add-phone" => Action::Factor(FactorCommand::AddPhone {
            user: labels.user(words.at(1)),
            label: Label::parse(words.at(2)).unwrap(),
            code: code(words, labels, 2),
        }),
        "confirm-phone" => {
            let NewCode { factor, message, .. } = code(words, labels, 2);
            Action::Factor(FactorCommand::ConfirmPhone { user: labels.user(words.at(1)), factor, message })
        }
        "send-sms" => {
            let ((epoch, proven_at), user) = (waiting[words.at(1)], labels.user(words.at(2)));
            Action::Sms(SmsCommand::SendCode { user, epoch, proven_at, code: code(words, labels, 3) })
        }
        "wrong-first-sms" => Action::Sms(SmsCommand::RefuseCode { user: labels.user(words.at(1)) }),
        _ => return None,
    })
}

/// The word at this position is the phone, and the next one the message.
pub(super) fn code(words: &Words<'_>, labels: &mut Labels, at: usize) -> NewCode {
    NewCode {
        factor: labels.factor(words.at(at)),
        message: *labels.factor(words.at(at + 1)).uuid(),
        to: PhoneNumber::parse(words.option("to").unwrap_or("+447700900123")).unwrap(),
        hash: secret(words.at(at + 1)),
    }
}
