//! Second factors: what a user proves in addition to the password, and who may change it.
//!
//! # Why recovery codes are not here
//! They are derived from the cluster's mint key and the id of their set, so no backup reveals them. The rows store only which
//! codes were used.
//!
//! # Why another module compares the codes of an app
//! The codes depend on the clock, which the domain does not have. The node that receives the request determines the 30-second
//! time step of the code. Here each time step is accepted only once, so an attacker who has seen a code cannot use it again.
//!
//! # Why a passkey alone does not turn on the second factor
//! A user who tries one on a single device would be locked out without that device. So the password alone still opens sessions,
//! until the user adds an authenticator app or a security key, or the account requires a second factor.
//! The setting `passkeys_enable_mfa` changes that.

mod apps;
mod attempts;
pub mod demand;
mod devices;
mod first;
mod gate;
mod passkeys;
pub(crate) mod phones;
pub(crate) mod provider_mfa;
mod recent;
mod recovery_codes;
mod removal;
pub(crate) mod required;
mod sensitive;
mod sign_in;
mod step_up;
pub mod unconfirmed;

use serde::{Deserialize, Serialize};

use crate::authority::Me;
use crate::rows::tables;
use crate::rule::{Callers, Effect, Rule, SESSION, Spec};
use crate::sms::code::NewCode;
use crate::sms::{ONE_MESSAGE, PhoneNumber};
use crate::user::{self};
use crate::{
    AccountId, Context, DeviceId, FactorId, Label, Lifetime, Noun, Principal, Read, Rejection, Reply,
    SecretHash, Timestamp, UserId, level, openid,
};
pub(crate) use apps::import_app;
pub use apps::{CONFIRM_WITHIN, MAX_TOTP, TOTP_STEP, Totp, TotpSecret};
pub(crate) use attempts::reset_attempts;
pub use attempts::{FailedAttempts, failed_attempts, is_first_step_expired};
pub(crate) use devices::revoke_devices;
pub use devices::{RememberedDevice, devices_of, usable_devices_of};
pub(crate) use first::enrol;
pub use first::{check_address, check_email_code, check_policies, is_new_sign_in, takes_mail_code};
pub use gate::needs_assigned_address;
pub(crate) use gate::remember_address;
pub(crate) use passkeys::add_first_passkey;
pub use passkeys::{FirstPasskey, MAX_PASSKEYS, MAX_TRANSPORT_BYTES, MAX_TRANSPORTS, Passkey, check_room};
pub use phones::{Phone, may_add_phone};
pub use provider_mfa::required_provider;
pub(crate) use recent::check_proof;
pub use recent::{has_recent_factor, has_verified_factor};
pub use recovery_codes::RecoveryCodes;
pub use removal::{is_only_way_in, removal};
pub(crate) use removal::{revoke_all, revoke_imported, revoke_recovery_codes, revoke_since};
pub use required::{is_on, is_required, is_required_because_of};
pub(crate) use sensitive::is_new_email;
pub(crate) use sign_in::{prove, prove_by_passkey};
pub use step_up::{TrustedEmail, accepts_email_code, added_in, check_own_change};
pub(crate) use step_up::{is_address_guarded, is_address_trusted, track_address, trust_address};

/// A second factor of a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Factor {
    pub id: FactorId,
    /// The name that its user gave it; recovery codes have no name at first.
    pub label: Label,
    pub created_at: Timestamp,
    /// When it last opened a session.
    pub used_at: Option<Timestamp>,
    pub kind: FactorKind,
}

/// The kind of a factor, with its data. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FactorKind {
    Totp(Totp),
    RecoveryCodes(RecoveryCodes),
    Passkey(Passkey),
    Sms(Phone),
}

/// Commands about second factors. New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FactorCommand {
    /// Adds an authenticator app, which is unconfirmed until its first code. Replaces another unconfirmed app.
    AddTotp {
        user: UserId,
        factor: FactorId,
        label: Label,
        secret: TotpSecret,
    },
    /// Confirms an app with the code of this time step, which cannot be used again.
    ConfirmTotp {
        user: UserId,
        factor: FactorId,
        step: u64,
    },
    /// Creates a set of recovery codes, which replaces the one before.
    NewRecoveryCodes {
        user: UserId,
        factor: FactorId,
    },
    Rename {
        user: UserId,
        factor: FactorId,
        label: Label,
    },
    /// Removes a factor. With the last app or passkey, the recovery codes are removed too.
    Remove {
        user: UserId,
        factor: FactorId,
    },
    /// Removes all factors of another user, who has lost them, and ends all sessions of that user.
    Reset {
        user: UserId,
    },
    /// Counts a wrong code. Replies [`Reply::SignInRefused`].
    Refuse {
        user: UserId,
        /// When the password matched.
        proven_at: Timestamp,
    },
    AddPasskey {
        user: UserId,
        factor: FactorId,
        label: Label,
        passkey: Passkey,
    },
    /// Remembers the browser of the caller's session, if a second factor was verified in it recently.
    RememberDevice {
        user: UserId,
        device: DeviceId,
        label: Label,
        secret: SecretHash,
    },
    /// Forgets this device, or all: they need the second factor again.
    RemoveDevices {
        user: UserId,
        device: Option<DeviceId>,
    },
    /// Adds a phone, and permits the SMS whose code confirms it. Replaces another unconfirmed phone or app.
    AddPhone {
        user: UserId,
        label: Label,
        code: NewCode,
    },
    /// Confirms a phone with the code in this SMS.
    ConfirmPhone {
        user: UserId,
        factor: FactorId,
        message: uuid::Uuid,
    },
}

/// The second factor must follow within this time after the password.
pub const PROVE_WITHIN: Lifetime = Lifetime::from_secs(600);

impl Factor {
    /// Whether it is a confirmed authenticator app.
    pub fn is_active_totp(&self) -> bool {
        matches!(&self.kind, FactorKind::Totp(totp) if totp.confirm_until.is_none())
    }

    /// The number, if it is a confirmed phone.
    pub const fn active_phone(&self) -> Option<&PhoneNumber> {
        if let FactorKind::Sms(Phone { number, confirm_until: None }) = &self.kind {
            Some(number)
        } else {
            None
        }
    }

    /// The number of unused recovery codes; `None` for other factors.
    pub fn codes_left(&self) -> Option<usize> {
        match &self.kind {
            FactorKind::RecoveryCodes(codes) => Some(codes.left()),
            FactorKind::Totp(_) | FactorKind::Passkey(_) | FactorKind::Sms(_) => None,
        }
    }

    /// Whether a user with this factor always needs a second factor to sign in. This applies to confirmed apps and phones,
    /// and to security keys, which have no other use.
    fn is_always_asked(&self) -> bool {
        matches!(&self.kind, FactorKind::Passkey(passkey) if passkey.is_security_key)
            || self.is_active_totp()
            || self.active_phone().is_some()
    }

    /// Whether it is a passkey that can replace the password.
    pub fn is_passkey(&self) -> bool {
        matches!(&self.kind, FactorKind::Passkey(passkey) if !passkey.is_security_key)
    }

    /// Whether it is an unconfirmed authenticator app or phone.
    pub(crate) fn is_waiting(&self) -> bool {
        matches!(&self.kind, FactorKind::Totp(totp) if totp.confirm_until.is_some())
            || matches!(&self.kind, FactorKind::Sms(phone) if phone.confirm_until.is_some())
    }

    /// Whether it is a confirmed app or phone, a passkey or a security key.
    pub(crate) fn is_mfa_method(&self) -> bool {
        !self.is_waiting() && !self.is_recovery_codes()
    }

    fn is_recovery_codes(&self) -> bool {
        matches!(self.kind, FactorKind::RecoveryCodes(_))
    }
}

impl Rule for FactorCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::AddTotp { .. }
            | Self::ConfirmTotp { .. }
            | Self::NewRecoveryCodes { .. }
            | Self::Rename { .. }
            | Self::Remove { .. }
            | Self::Reset { .. }
            | Self::AddPasskey { .. }
            | Self::RememberDevice { .. }
            | Self::RemoveDevices { .. } => Spec::new(level::FACTORS, Callers::SignedIn),
            Self::AddPhone { .. } => Spec::new(level::SMS, Callers::SignedIn).standalone(ONE_MESSAGE),
            Self::ConfirmPhone { .. } => Spec::new(level::SMS, Callers::SignedIn),
            // A wrong code must count even if a later action is rejected.
            Self::Refuse { .. } => Spec::new(level::FACTORS, Callers::Anyone).standalone(SESSION),
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            // Only the user may know these secrets or own the passkey.
            Self::AddTotp { user, .. }
            | Self::ConfirmTotp { user, .. }
            | Self::NewRecoveryCodes { user, .. }
            | Self::AddPasskey { user, .. }
            | Self::AddPhone { user, .. }
            | Self::ConfirmPhone { user, .. }
            | Self::RememberDevice { user, .. } => me.must_be(*user),
            // Signed-in users can remove their own factors one by one.
            Self::Reset { user } if me.is(*user) => {
                Err(Rejection::Forbidden("another administrator".to_owned()))
            }
            Self::Rename { user, .. }
            | Self::Remove { user, .. }
            | Self::Reset { user }
            | Self::RemoveDevices { user, .. } => me.take_over_user(*user),
            Self::Refuse { .. } => Ok(()),
        }
    }

    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        Ok(match self {
            Self::AddTotp { .. }
            | Self::AddPasskey { .. }
            | Self::AddPhone { .. }
            | Self::Remove { .. }
            | Self::Reset { .. } => true,
            Self::NewRecoveryCodes { user, .. } => !recovery_codes::are_awaited(context, *user)?,
            // The check when the app was added is enough, and its installation may take a while. `RememberDevice` has its own
            // check.
            Self::ConfirmTotp { .. }
            | Self::ConfirmPhone { .. }
            | Self::Rename { .. }
            | Self::Refuse { .. }
            | Self::RememberDevice { .. }
            | Self::RemoveDevices { .. } => false,
        })
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Remove { user, .. } | Self::Reset { user } => {
                vec![Effect::TakesControlOf(*user), Effect::ChangesCredentialOf(*user)]
            }
            Self::AddTotp { user, .. }
            | Self::ConfirmTotp { user, .. }
            | Self::AddPasskey { user, .. }
            | Self::NewRecoveryCodes { user, .. } => vec![Effect::ChangesCredentialOf(*user)],
            // Operators have no phones, and a device replaces a factor only after one was verified here.
            Self::Rename { .. }
            | Self::Refuse { .. }
            | Self::RememberDevice { .. }
            | Self::RemoveDevices { .. }
            | Self::AddPhone { .. }
            | Self::ConfirmPhone { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::AddTotp { user, factor, label, secret } => {
                apps::add(context, *user, *factor, label, secret)
            }
            Self::ConfirmTotp { user, factor, step } => apps::confirm(context, *user, *factor, *step),
            Self::NewRecoveryCodes { user, factor } => recovery_codes::renew(context, *user, *factor),
            Self::Rename { user, factor, label } => rename(context, *user, *factor, label),
            Self::Remove { user, factor } => removal::remove(context, *user, *factor),
            Self::Reset { user } => removal::reset(context, *user),
            Self::Refuse { user, proven_at } => attempts::refuse(context, *user, *proven_at),
            Self::AddPasskey { user, factor, label, passkey } => {
                passkeys::add(context, *user, *factor, label, passkey)
            }
            Self::RememberDevice { user, device, label, secret } => {
                devices::remember(context, *user, *device, label, *secret)
            }
            Self::RemoveDevices { user, device } => devices::remove(context, *user, *device),
            Self::AddPhone { user, label, code } => phones::add(context, *user, label, code),
            Self::ConfirmPhone { user, factor, message } => {
                phones::confirm(context, *user, *factor, *message)
            }
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        let of = |user: &UserId| Principal::User(*user).to_string();
        let target = |user: &UserId, factor: &FactorId| format!("{} factor/{factor}", of(user));
        match self {
            Self::AddTotp { user, factor, .. } | Self::AddPasskey { user, factor, .. } => {
                ("factor.add", target(user, factor))
            }
            Self::AddPhone { user, code, .. } => ("factor.add", target(user, &code.factor)),
            Self::ConfirmTotp { user, factor, .. } | Self::ConfirmPhone { user, factor, .. } => {
                ("factor.confirm", target(user, factor))
            }
            Self::NewRecoveryCodes { user, factor } => ("recovery-codes.create", target(user, factor)),
            Self::Rename { user, factor, .. } => ("factor.rename", target(user, factor)),
            Self::Remove { user, factor } => ("factor.remove", target(user, factor)),
            Self::Reset { user } => ("factor.reset", of(user)),
            Self::Refuse { user, .. } => ("factor.refuse", of(user)),
            Self::RememberDevice { user, device, .. } => {
                ("device.remember", format!("{} device/{device}", of(user)))
            }
            Self::RemoveDevices { user, device: Some(device) } => {
                ("device.remove", format!("{} device/{device}", of(user)))
            }
            Self::RemoveDevices { user, device: None } => ("device.remove", of(user)),
        }
    }
}

impl FactorCommand {
    /// The user whose factors or devices the command is about.
    pub(crate) const fn user(&self) -> UserId {
        match self {
            Self::AddTotp { user, .. }
            | Self::ConfirmTotp { user, .. }
            | Self::NewRecoveryCodes { user, .. }
            | Self::Rename { user, .. }
            | Self::Remove { user, .. }
            | Self::Reset { user }
            | Self::Refuse { user, .. }
            | Self::AddPasskey { user, .. }
            | Self::AddPhone { user, .. }
            | Self::ConfirmPhone { user, .. }
            | Self::RememberDevice { user, .. }
            | Self::RemoveDevices { user, .. } => *user,
        }
    }
}

/// One factor of a user, including unconfirmed apps.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    factor: FactorId,
) -> Result<Option<Factor>, Rejection> {
    Ok(tables::FACTOR.get(rows, account, &key(user, factor))?.map(|row| row.value))
}

/// All factors of a user, the oldest first and recovery codes last.
pub fn list(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Vec<Factor>, Rejection> {
    let found = tables::FACTOR.scan(rows, account, user.uuid().as_bytes(), None, usize::MAX)?;
    let mut factors: Vec<_> = found.into_iter().map(|(_, row)| row.value).collect();
    factors.sort_by_key(|factor| (factor.is_recovery_codes(), factor.created_at));
    Ok(factors)
}

/// The factors that the user can use now. Recovery codes only replace another factor, so they do not count alone.
pub fn usable(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Vec<Factor>, Rejection> {
    let mut usable = Vec::new();
    for factor in list(rows, account, user)? {
        if is_active(rows, &factor)? {
            usable.push(factor);
        }
    }
    if usable.iter().all(Factor::is_recovery_codes) {
        usable.clear();
    }
    Ok(usable)
}

/// Whether the factor can be used now: a confirmed app or phone, a passkey for the current host of the cluster, or recovery
/// codes of which at least one is unused.
pub fn is_active(rows: &dyn Read, factor: &Factor) -> Result<bool, Rejection> {
    Ok(match &factor.kind {
        FactorKind::Totp(totp) => totp.confirm_until.is_none(),
        FactorKind::Sms(phone) => phone.confirm_until.is_none(),
        FactorKind::RecoveryCodes(codes) => codes.left() > 0,
        // Browsers use a passkey only at its own host, and the host of the cluster may have changed.
        FactorKind::Passkey(passkey) => {
            openid::base(rows)?.is_some_and(|base| base.takes_passkeys_of(passkey.host.as_str()))
        }
    })
}

/// Whether the user has a usable second factor: an authenticator app, a phone, a passkey or a security key.
pub fn has_any(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    Ok(!usable(rows, account, user)?.is_empty())
}

fn rename(context: &mut Context<'_>, user: UserId, id: FactorId, label: &Label) -> Result<Reply, Rejection> {
    let factor = existing(context, user, id)?;
    if factor.label == *label {
        return Ok(Reply::Changed(false));
    }
    save(context, user, &Factor { label: label.clone(), ..factor })?;
    Ok(Reply::Changed(true))
}

/// Refuses a factor for a user who does not exist, and an id that is in use.
fn check_new(context: &Context<'_>, user: UserId, id: FactorId) -> Result<(), Rejection> {
    user::existing(context.rows, context.account, user)?;
    let is_taken = tables::FACTOR.has(context.rows, context.account, &key(user, id));
    if is_taken { Err(Rejection::IdTaken) } else { Ok(()) }
}

fn existing(context: &Context<'_>, user: UserId, id: FactorId) -> Result<Factor, Rejection> {
    find(context.rows, context.account, user, id)?.ok_or(Rejection::NotFound(Noun::Factor))
}

fn put_new(
    context: &mut Context<'_>,
    user: UserId,
    id: FactorId,
    label: Label,
    kind: FactorKind,
) -> Result<Reply, Rejection> {
    save(context, user, &Factor { id, label, created_at: context.at, used_at: None, kind })?;
    Ok(Reply::Done)
}

fn save(context: &mut Context<'_>, user: UserId, factor: &Factor) -> Result<(), Rejection> {
    tables::FACTOR.put(context.rows, context.account, &key(user, factor.id), factor)
}

fn delete(context: &mut Context<'_>, user: UserId, id: FactorId) {
    tables::FACTOR.delete(context.rows, context.account, &key(user, id));
}

fn key(user: UserId, factor: FactorId) -> Vec<u8> {
    [user.uuid().as_bytes().as_slice(), factor.uuid().as_bytes()].concat()
}
