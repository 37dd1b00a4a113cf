//! Passkeys (WebAuthn): they sign in without a password, or follow the password if it is not enough. Security keys are stored
//! in the same way, but only follow the password, because a person who finds one could use it.
//!
//! # Why a first passkey ends no other sessions
//! A first authenticator app does, because from then on the password alone is not enough. A passkey does not change that, so an
//! attacker with the password could sign in again immediately. If the account requires a second factor of the user, the first
//! passkey does change that, and ends them too.
//!
//! # Why the signature counter refuses no sign-in
//! Its purpose is to detect a copied key. But most vendors synchronize passkeys between the devices of a user, and these
//! passkeys do not count.

use serde::{Deserialize, Serialize};

use super::{FactorKind, check_new, first, has_any, list, put_new, recent, step_up};
use crate::mail::outbox::{Notice, notify};
use crate::openid::assurance::Assurance;
use crate::openid::session as proofs;
use crate::session::{First, UsedPasskey};
use crate::sign_in::passkeys_enable_mfa;
use crate::sign_in::{Kind, check_allowed, demanded_from};
use crate::{AccountId, Context, FactorId, Label, Read, Rejection, Reply, UserId, level, user};

/// A key pair of a device or password manager, for this cluster only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Passkey {
    /// The credential id, by which the browser finds the passkey.
    pub credential: Vec<u8>,
    /// The public key in COSE format (RFC 9052).
    pub public_key: Vec<u8>,
    /// The host of the passkey (relying party ID).
    pub host: Label,
    /// The signature counter; 0 if the passkey does not count.
    pub counter: u32,
    /// Whether the passkey can be stored in more than one place, and whether it is (`is_backed_up`).
    pub is_syncable: bool,
    pub is_backed_up: bool,
    /// The transports for browsers: `internal`, `hybrid`, `usb` and others.
    pub transports: Vec<Label>,
    /// The model of the device or password manager; zeros if it is unknown.
    pub aaguid: [u8; 16],
    /// Whether it is a security key. It does not verify its user, so it never replaces the password.
    pub is_security_key: bool,
}

/// A passkey that a new user chooses in place of a password.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FirstPasskey {
    pub factor: FactorId,
    pub label: Label,
    pub passkey: Passkey,
}

/// The most passkeys of one user.
pub const MAX_PASSKEYS: usize = 20;
/// The longest credential id in WebAuthn.
const MAX_CREDENTIAL: usize = 1_023;
/// The longest public key. An RSA key of 4096 bits is shorter.
const MAX_PUBLIC_KEY: usize = 600;
/// The most transports of a passkey. No browser has more.
pub const MAX_TRANSPORTS: usize = 8;
/// The longest name of a transport, in bytes.
pub const MAX_TRANSPORT_BYTES: usize = 32;

impl Passkey {
    /// Stores the data that the passkey returned when it was used. Its counter never decreases.
    pub(super) fn follow(&mut self, used: UsedPasskey) {
        self.counter = self.counter.max(used.counter);
        self.is_backed_up = used.is_backed_up;
        self.is_syncable |= used.is_backed_up;
    }

    /// Limits the size, because every node holds the row in memory.
    fn check(&self) -> Result<(), Rejection> {
        let is_good = (1..=MAX_CREDENTIAL).contains(&self.credential.len())
            && self.public_key.len() <= MAX_PUBLIC_KEY
            && self.transports.len() <= MAX_TRANSPORTS
            && self.transports.iter().all(|name| name.as_str().len() <= MAX_TRANSPORT_BYTES);
        if is_good {
            return Ok(());
        }
        let rule = "a passkey has an id of 1 to 1023 bytes, a key of up to 600 bytes and up to 8 transports of up to 32 \
                    bytes";
        Err(Rejection::invalid("credential", rule))
    }
}

pub(super) fn add(
    context: &mut Context<'_>,
    user: UserId,
    id: FactorId,
    label: &Label,
    passkey: &Passkey,
) -> Result<Reply, Rejection> {
    check_new(context, user, id)?;
    must_be_new(context, user, passkey)?;
    // A security key gives as much as a passkey whenever it says that it has verified its user.
    first::check_caller(context, user, Assurance::Passkey)?;
    super::unconfirmed::note(context, user)?;
    step_up::protect(context, user)?;
    step_up::record_added(context, id)?;
    if passkey.is_security_key
        || passkeys_enable_mfa(context.rows, context.account)
        || ends_grace(context, user)?
    {
        first::switch_on(context, user)?;
    }
    recent::record_new(context, user, proofs::Factor::of_passkey(!passkey.is_security_key))?;
    notify(context, user, Notice::FactorAdded(label.clone()))?;
    put_new(context, user, id, label.clone(), FactorKind::Passkey(passkey.clone()))
}

/// Adds the first credential of a user who has just used a link. It replaces nothing, so it has no notice.
pub(crate) fn add_first_passkey(
    context: &mut Context<'_>,
    id: UserId,
    new: &FirstPasskey,
) -> Result<(), Rejection> {
    if new.passkey.is_security_key {
        return Err(Rejection::invalid("credential", "a security key cannot replace the password"));
    }
    must_be_new(context, id, &new.passkey)?;

    let user = user::existing(context.rows, context.account, id)?;
    let proof = (First::MailCode, context.at);
    if first::takes_mail_code(context.rows, context.account, &user, proof, context.address, context.at)? {
        return Err(Rejection::AddressUnproven);
    }

    super::unconfirmed::note(context, id)?;
    step_up::protect(context, id)?;
    put_new(context, id, new.factor, new.label.clone(), FactorKind::Passkey(new.passkey.clone())).map(drop)
}

/// Whether any new factor ends the grace period in which the password of the user is enough.
fn ends_grace(context: &Context<'_>, id: UserId) -> Result<bool, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    Ok(context.level >= level::STEP_UP
        && !has_any(rows, account, id)?
        && demanded_from(rows, account, &user::existing(rows, account, id)?)?.is_some())
}

/// Refuses a passkey that is invalid, or that the user already has.
pub(super) fn must_be_new(context: &Context<'_>, user: UserId, passkey: &Passkey) -> Result<(), Rejection> {
    passkey.check()?;
    if passkeys_of(context.rows, context.account, user)?.any(|known| known.credential == passkey.credential) {
        return Err(Rejection::invalid("credential", "the user has this passkey already"));
    }
    check_room(context.rows, context.account, user)
}

/// Refuses another passkey if the user has the maximum number, or the account does not allow new ones.
pub fn check_room(rows: &dyn Read, account: AccountId, user: UserId) -> Result<(), Rejection> {
    check_allowed(rows, account, Kind::Passkey)?;
    if passkeys_of(rows, account, user)?.count() < MAX_PASSKEYS {
        return Ok(());
    }
    Err(Rejection::LimitReached { what: "passkeys of one user".to_owned(), limit: MAX_PASSKEYS as u64 })
}

/// All passkeys of the user, including those for an earlier host of the cluster.
fn passkeys_of(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<impl Iterator<Item = Passkey>, Rejection> {
    let factors = list(rows, account, user)?.into_iter();
    Ok(factors.filter_map(|factor| match factor.kind {
        FactorKind::Passkey(passkey) => Some(passkey),
        FactorKind::Totp(_) | FactorKind::RecoveryCodes(_) | FactorKind::Sms(_) => None,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn passkey(credential: usize, public_key: usize, transports: usize) -> Passkey {
        Passkey {
            credential: vec![1; credential],
            public_key: vec![2; public_key],
            host: Label::parse("id.example.com").unwrap(),
            counter: 7,
            is_syncable: false,
            is_backed_up: false,
            transports: vec![Label::parse("usb").unwrap(); transports],
            aaguid: [0; 16],
            is_security_key: false,
        }
    }

    #[test]
    fn a_passkey_has_a_bounded_size() {
        for (sizes, is_good) in [
            ((1, 0, 0), true),
            ((1_023, 600, 8), true),
            ((0, 77, 1), false),
            ((1_024, 77, 1), false),
            ((16, 601, 1), false),
            ((16, 77, 9), false),
        ] {
            assert_eq!(passkey(sizes.0, sizes.1, sizes.2).check().is_ok(), is_good, "{sizes:?}");
        }
        for (length, is_good) in [(32, true), (33, false)] {
            let transports = vec![Label::parse(&"x".repeat(length)).unwrap()];
            let passkey = Passkey { transports, ..passkey(16, 77, 1) };
            assert_eq!(passkey.check().is_ok(), is_good, "{length}");
        }
    }

    #[test]
    fn a_counter_never_falls_and_a_copied_key_can_be_copied() {
        let mut passkey = passkey(16, 77, 1);
        let factor = FactorId::new(uuid::Uuid::from_u128(1));
        for (said, is_backed_up, counter) in [(9, false, 9), (0, true, 9), (8, false, 9)] {
            passkey.follow(UsedPasskey { factor, counter: said, is_backed_up, is_verified: true });
            assert_eq!((passkey.counter, passkey.is_backed_up), (counter, is_backed_up));
        }
        assert!(passkey.is_syncable);
    }
}
