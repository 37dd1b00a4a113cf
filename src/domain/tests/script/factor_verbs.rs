//! Script verbs for second factors. The second step of a sign-in names the session of the first step.

use std::collections::BTreeMap;

use super::runner::{listed, yes_no};
use super::sms_verbs;
use super::words::{Labels, Words, secret, session_id};
use crate::factor::{self, Factor, FactorCommand, FactorKind, Passkey, TotpSecret};
use crate::mail::ItemId;
use crate::session::{Factors, First, NewFactor, NewKind, Proof, Second, UsedPasskey};
use crate::sign_in::{Kind, SignInSetting};
use crate::{
    AccountId, Action, DeviceId, Label, Lifetime, Read, RoleName, Timestamp, UserId, lockout, openid, user,
};

/// The sessions that wait for a second factor, each with the user's epoch and the time when the password matched.
pub(super) type Waiting = BTreeMap<String, (u64, Timestamp)>;

/// The action of the line, if it is about a second factor. `mail` is the mail whose code was also entered.
pub(super) fn action(
    words: &Words<'_>,
    labels: &mut Labels,
    waiting: &Waiting,
    mail: Option<ItemId>,
) -> Option<Action> {
    let (first, second) = (words.at(1), words.at(2));
    let label = || Label::parse(words.option("name").unwrap_or(second)).unwrap();
    let command = match words.verb() {
        "add-app" => FactorCommand::AddTotp {
            user: labels.user(first),
            factor: labels.factor(second),
            label: label(),
            secret: TotpSecret::new([7; 20]),
        },
        "confirm-app" => {
            let step = step(words, 3);
            FactorCommand::ConfirmTotp { user: labels.user(first), factor: labels.factor(second), step }
        }
        "add-passkey" | "add-security-key" => FactorCommand::AddPasskey {
            user: labels.user(first),
            factor: labels.factor(second),
            label: label(),
            passkey: Passkey {
                is_security_key: words.verb() == "add-security-key",
                ..passkey(words.option("credential").unwrap_or(second))
            },
        },
        "new-codes" => {
            FactorCommand::NewRecoveryCodes { user: labels.user(first), factor: labels.factor(second) }
        }
        "rename-factor" => {
            FactorCommand::Rename { user: labels.user(first), factor: labels.factor(second), label: label() }
        }
        "remove-factor" => FactorCommand::Remove { user: labels.user(first), factor: labels.factor(second) },
        "reset-factors" => FactorCommand::Reset { user: labels.user(first) },
        "remember-device" => FactorCommand::RememberDevice {
            user: labels.user(first),
            device: device(labels, second),
            label: label(),
            secret: secret(second),
        },
        "remove-device" => {
            FactorCommand::RemoveDevices { user: labels.user(first), device: Some(device(labels, second)) }
        }
        "remove-devices" => FactorCommand::RemoveDevices { user: labels.user(first), device: None },
        "wrong-code" => FactorCommand::Refuse { user: labels.user(second), proven_at: waiting[first].1 },
        "demand" => return Some(Action::ChangeSignIn(vec![demand(words)])),
        "allow-factors" => return Some(Action::ChangeSignIn(vec![allowed(first)])),
        "demand-nothing" => return Some(Action::ChangeSignIn(vec![SignInSetting::DemandNothing])),
        "passkeys-enable-mfa" => {
            return Some(Action::ChangeSignIn(vec![SignInSetting::PasskeysEnableMfa(first == "yes")]));
        }
        "remember-days" => {
            let days = first.parse().expect("days");
            return Some(Action::ChangeSignIn(vec![SignInSetting::RememberDays(days)]));
        }
        "code" | "recovery-code" | "passkey" | "device" | "enrol" | "enrol-passkey" | "sms"
        | "enrol-phone" | "open-by-passkey" => {
            let proof = proof(words, labels, waiting, mail);
            return Some(Action::OpenSession(words.new_session(labels, proof)));
        }
        _ => return sms_verbs::action(words, labels, waiting),
    };
    Some(Action::Factor(command))
}

/// The proof of a sign-in with a second factor or a passkey.
fn proof(words: &Words<'_>, labels: &mut Labels, waiting: &Waiting, mail: Option<ItemId>) -> Proof {
    let (user, factor) = (labels.user(words.at(2)), labels.factor(words.at(3)));
    let counter = words.option("counter").map_or(0, |counter| counter.parse().unwrap());
    let is_verified = words.option("verified") != Some("no");
    let used = UsedPasskey { factor, counter, is_backed_up: true, is_verified };
    if words.verb() == "open-by-passkey" {
        return Proof::Passkey { user, used };
    }
    let (epoch, proven_at) = waiting[words.at(1)];
    let first = match words.option("after") {
        Some("mail") => First::MailCode,
        Some(_) => First::Provider,
        None => First::Password,
    };
    let second = match words.verb() {
        "code" => Second::Totp { factor, step: step(words, 4) },
        "recovery-code" => Second::RecoveryCode { factor, number: words.at(4).parse().unwrap() },
        "passkey" => Second::Passkey(used),
        "sms" => Second::Sms { factor, message: sms_verbs::code(words, labels, 3).message },
        "device" => Second::Device { device: device(labels, words.at(3)) },
        _ => {
            let label = Label::parse(words.at(3)).unwrap();
            let kind = if words.verb() == "enrol" {
                NewKind::Totp { secret: TotpSecret::new([7; 20]), step: step(words, 4) }
            } else if words.verb() == "enrol-phone" {
                NewKind::Sms { message: sms_verbs::code(words, labels, 3).message }
            } else {
                NewKind::Passkey(passkey(words.at(3)))
            };
            let new = NewFactor { user, epoch, proven_at, factor, label, kind, first, mail };
            return Proof::NewFactor(Box::new(new));
        }
    };
    Proof::Factors(Factors { user, epoch, proven_at, second, first })
}

fn device(labels: &mut Labels, label: &str) -> DeviceId {
    DeviceId::new(*labels.factor(label).uuid())
}

fn passkey(credential: &str) -> Passkey {
    Passkey {
        credential: credential.as_bytes().to_vec(),
        public_key: vec![1; 77],
        host: Label::parse("id.example.com").unwrap(),
        counter: 0,
        is_syncable: true,
        is_backed_up: false,
        transports: Vec::new(),
        aaguid: [0; 16],
        is_security_key: false,
    }
}

/// `demand roles=staff grace=60` requires a second factor of users with this role, after a minute.
fn demand(words: &Words<'_>) -> SignInSetting {
    let roles = words.option("roles").into_iter().flat_map(|names| names.split(','));
    let roles = roles.map(|name| RoleName::parse(name).unwrap()).collect();
    let grace = words.option("grace").map_or(0, |seconds| seconds.parse().expect("seconds"));
    SignInSetting::Demand { roles, grace: Lifetime::from_secs(grace) }
}

/// `allow-factors app,passkey`, or `none`.
fn allowed(kinds: &str) -> SignInSetting {
    let kind = |name: &str| match name {
        "app" => Kind::Totp,
        "passkey" => Kind::Passkey,
        "sms" => Kind::Sms,
        other => panic!("no kind {other}"),
    };
    SignInSetting::Kinds(kinds.split(',').filter(|name| *name != "none").map(kind).collect())
}

/// The reply to a query, if it is about second factors.
pub(super) fn answer(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
    at: Timestamp,
) -> Option<String> {
    let user: UserId = labels.user(words.at(1));
    Some(match words.verb() {
        "factors" => {
            let factors = factor::list(rows, account, user).unwrap();
            listed(factors.iter().map(|factor| described(labels, factor)))
        }
        "usable-factors" => {
            let factors = factor::usable(rows, account, user).unwrap();
            listed(factors.iter().map(|factor| described(labels, factor)))
        }
        "devices" => {
            let devices = factor::devices_of(rows, account, user, at).unwrap();
            listed(devices.iter().map(|device| labels.name(*device.id.uuid())))
        }
        "last-sign-in" => {
            let last = lockout::find(rows, account, user).unwrap().last_success.expect("a sign-in");
            format!("{}s ago", (at.0 - last.0) / 1_000)
        }
        "asked-because-of" => {
            let (id, found) = (labels.factor(words.at(2)), user::find(rows, account, user).unwrap());
            yes_no(factor::is_required_because_of(rows, account, &found.unwrap().value, id, at).unwrap())
        }
        "app-locked" => {
            yes_no(factor::failed_attempts(rows, account, user).unwrap().locked_until(at).is_some())
        }
        "shown" => {
            let shown = openid::session::factors(rows, account, session_id(words.at(1))).unwrap();
            listed(shown.iter().map(|factor| format!("{factor:?}")))
        }
        _ => return None,
    })
}

/// `phone` for an app, with a question mark while it is unconfirmed; `codes:10` for recovery codes; `laptop@7` for
/// a passkey, with its counter.
fn described(labels: &Labels, factor: &Factor) -> String {
    let name = labels.name(*factor.id.uuid());
    match &factor.kind {
        FactorKind::Totp(totp) if totp.confirm_until.is_some() => format!("{name}?"),
        FactorKind::Sms(phone) if phone.confirm_until.is_some() => format!("{name}?"),
        FactorKind::Totp(_) | FactorKind::Sms(_) => name,
        FactorKind::RecoveryCodes(codes) => format!("{name}:{}", codes.left()),
        FactorKind::Passkey(passkey) => format!("{name}@{}", passkey.counter),
    }
}

fn step(words: &Words<'_>, at: usize) -> u64 {
    words.at(at).parse().expect("a half minute")
}
