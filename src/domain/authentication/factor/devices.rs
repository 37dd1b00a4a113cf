//! Remembered devices: browsers in which the user has verified a second factor, so that for a while the first step of a
//! sign-in is enough.
//!
//! # Why all devices of a user are forgotten together
//! A user who changes the password, removes a factor or signs out everywhere may have lost a device, or noticed that an
//! attacker was signed in.
//!
//! # Why the secret of a device stays the same
//! If each use replaced it, parallel tabs and lost replies would look like theft.
//!
//! # Why a lockout of codes does not apply to them
//! Such a secret cannot be guessed. Like recovery codes, it lets the owner sign in while an attacker with the password
//! guesses codes.

use serde::{Deserialize, Serialize};

use super::{has_any, recent};
use crate::access_request::activation;
use crate::credential::Revocation;
use crate::rows::tables;
use crate::{
    AccountId, Context, DeviceId, Label, Noun, Read, Rejection, Reply, SecretHash, Timestamp, UserId,
    sign_in, user,
};

/// A remembered browser of a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RememberedDevice {
    pub id: DeviceId,
    /// Browser and system, as in `Firefox, Windows`; empty if they are unknown.
    pub label: Label,
    /// The hash of the secret in its cookie.
    pub secret: SecretHash,
    pub created_at: Timestamp,
    /// When it last replaced a second factor.
    pub used_at: Option<Timestamp>,
    pub expires_at: Timestamp,
}

/// The most devices of one user. A new one replaces the oldest.
const MAX_DEVICES: usize = 10;

/// The devices that are still remembered, the oldest first.
pub fn devices_of(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<Vec<RememberedDevice>, Rejection> {
    let policy = sign_in::of(rows, account)?;
    let mut devices = all(rows, account, user)?;
    devices.retain(|device| {
        // If the account has shortened the period since, this also applies to older devices.
        let ends = device.expires_at.min(device.created_at.plus(policy.remembers_for()));
        policy.devices_void_until < device.created_at && now < ends
    });
    Ok(devices)
}

/// Those that can replace the second factor now: none during an activation that requires MFA.
pub fn usable_devices_of(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<Vec<RememberedDevice>, Rejection> {
    if activation::requires_mfa(rows, account, user) {
        return Ok(Vec::new());
    }
    devices_of(rows, account, user, now)
}

/// Remembers a device, if its user has just verified a second factor there. Replaces a device with the same id.
pub(super) fn remember(
    context: &mut Context<'_>,
    user: UserId,
    id: DeviceId,
    label: &Label,
    secret: SecretHash,
) -> Result<Reply, Rejection> {
    let (account, at) = (context.account, context.at);
    // This check also applies if sign-ins do not need a second factor yet, because the account may require one later.
    if !recent::caller_has_recent_factor(context)? {
        return Err(Rejection::ProofTooOld);
    }
    let policy = sign_in::of(context.rows, account)?;
    if policy.remember_days == 0 {
        return Err(Rejection::invalid("device", "this account remembers no devices"));
    }
    let mut others = all(context.rows, account, user)?;
    others.retain(|device| device.id != id);
    let too_many = (others.len() + 1).saturating_sub(MAX_DEVICES);
    for device in others.iter().take(too_many) {
        delete(context, user, device.id);
    }
    let (label, expires_at) = (label.clone(), at.plus(policy.remembers_for()));
    save(context, user, &RememberedDevice { id, label, secret, created_at: at, used_at: None, expires_at })?;
    Ok(Reply::Done)
}

/// Uses a device in place of a second factor and records that. This works only while the user has a usable second factor.
pub(super) fn prove(context: &mut Context<'_>, user: UserId, id: DeviceId) -> Result<(), Rejection> {
    let known = usable_devices_of(context.rows, context.account, user, context.at)?;
    let found = known.into_iter().find(|device| device.id == id).ok_or(Rejection::BadCredentials)?;
    if !has_any(context.rows, context.account, user)? {
        return Err(Rejection::BadCredentials);
    }
    save(context, user, &RememberedDevice { used_at: Some(context.at), ..found })
}

/// Removes one device, or all.
pub(super) fn remove(
    context: &mut Context<'_>,
    user: UserId,
    only: Option<DeviceId>,
) -> Result<Reply, Rejection> {
    user::existing(context.rows, context.account, user)?;
    let mut meant = all(context.rows, context.account, user)?;
    meant.retain(|device| only.is_none_or(|id| id == device.id));
    if only.is_some() && meant.is_empty() {
        return Err(Rejection::NotFound(Noun::Device));
    }
    for device in &meant {
        delete(context, user, device.id);
    }
    Ok(Reply::Changed(!meant.is_empty()))
}

/// Forgets all devices of a user. Sign-ins from them need a second factor again.
pub(crate) fn revoke_devices(context: &mut Context<'_>, revocation: &Revocation) -> Result<(), Rejection> {
    remove(context, revocation.user(), None).map(drop)
}

/// All devices of the user, including expired ones, which are deleted when new ones are added.
fn all(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Vec<RememberedDevice>, Rejection> {
    let found = tables::REMEMBERED.scan(rows, account, user.uuid().as_bytes(), None, usize::MAX)?;
    let mut devices: Vec<_> = found.into_iter().map(|(_, row)| row.value).collect();
    devices.sort_by_key(|device| device.created_at);
    Ok(devices)
}

fn save(context: &mut Context<'_>, user: UserId, device: &RememberedDevice) -> Result<(), Rejection> {
    tables::REMEMBERED.put(context.rows, context.account, &key(user, device.id), device)
}

fn delete(context: &mut Context<'_>, user: UserId, id: DeviceId) {
    tables::REMEMBERED.delete(context.rows, context.account, &key(user, id));
}

fn key(user: UserId, device: DeviceId) -> Vec<u8> {
    [user.uuid().as_bytes().as_slice(), device.uuid().as_bytes()].concat()
}
