//! Samples of second factors.

use super::mails::serial;
use super::samples::{at, label, secret, user, uuid};
use super::sms::code;
use crate::factor::{
    Factor, FactorCommand, FactorKind, FailedAttempts, Passkey, Phone, RecoveryCodes, RememberedDevice, Totp,
    TotpSecret,
};
use crate::session::{First, NewFactor, NewKind, Second, UsedPasskey};
use crate::{DeviceId, FactorId};

pub(super) fn factor() -> FactorId {
    FactorId::new(uuid(0xa9))
}

fn device() -> DeviceId {
    DeviceId::new(uuid(0xab))
}

fn totp_secret() -> TotpSecret {
    TotpSecret::new([0xcd; 20])
}

pub(super) fn passkey() -> Passkey {
    Passkey {
        credential: vec![6, 7, 8],
        public_key: vec![9, 10],
        host: label(),
        counter: 300,
        is_syncable: true,
        is_backed_up: false,
        transports: vec![label(), label()],
        aaguid: [0xaa; 16],
        is_security_key: true,
    }
}

pub(super) fn used_passkey() -> UsedPasskey {
    UsedPasskey { factor: factor(), counter: 300, is_backed_up: true, is_verified: false }
}

pub(super) fn new_factor() -> NewFactor {
    NewFactor {
        user: user(),
        epoch: 300,
        proven_at: at(),
        factor: factor(),
        label: label(),
        kind: new_kinds().remove(0),
        first: First::MailCode,
        mail: Some(serial()),
    }
}

pub(super) fn new_kinds() -> Vec<NewKind> {
    vec![
        NewKind::Totp { secret: totp_secret(), step: 301 },
        NewKind::Passkey(passkey()),
        NewKind::Sms { message: code().message },
    ]
}

pub(super) fn commands() -> Vec<FactorCommand> {
    let (user, factor) = (user(), factor());
    vec![
        FactorCommand::AddTotp { user, factor, label: label(), secret: totp_secret() },
        FactorCommand::ConfirmTotp { user, factor, step: 300 },
        FactorCommand::NewRecoveryCodes { user, factor },
        FactorCommand::Rename { user, factor, label: label() },
        FactorCommand::Remove { user, factor },
        FactorCommand::Reset { user },
        FactorCommand::Refuse { user, proven_at: at() },
        FactorCommand::AddPasskey { user, factor, label: label(), passkey: passkey() },
        FactorCommand::RememberDevice { user, device: device(), label: label(), secret: secret() },
        FactorCommand::RemoveDevices { user, device: Some(device()) },
        FactorCommand::AddPhone { user, label: label(), code: code() },
        FactorCommand::ConfirmPhone { user, factor, message: code().message },
    ]
}

pub(super) fn kinds() -> Vec<FactorKind> {
    let totp = Totp { secret: totp_secret(), last_step: 300, confirm_until: Some(at()) };
    let codes = RecoveryCodes { used: 0b10_0000_0001 };
    vec![
        FactorKind::Totp(totp),
        FactorKind::RecoveryCodes(codes),
        FactorKind::Passkey(passkey()),
        FactorKind::Sms(Phone { number: code().to, confirm_until: Some(at()) }),
    ]
}

pub(super) fn seconds() -> Vec<Second> {
    let factor = factor();
    vec![
        Second::Totp { factor, step: 300 },
        Second::RecoveryCode { factor, number: 9 },
        Second::Passkey(used_passkey()),
        Second::Device { device: device() },
        Second::Sms { factor, message: code().message },
    ]
}

pub(super) fn stored_factor() -> Factor {
    let kind = kinds().remove(0);
    Factor { id: factor(), label: label(), created_at: at(), used_at: Some(at()), kind }
}

pub(super) fn stored_device() -> RememberedDevice {
    let (id, label, secret) = (device(), label(), secret());
    RememberedDevice { id, label, secret, created_at: at(), used_at: Some(at()), expires_at: at() }
}

pub(super) fn stored_attempts() -> FailedAttempts {
    FailedAttempts { failures: 4, locks: 300, locked_at: Some(at()), locked_until: Some(at()) }
}
