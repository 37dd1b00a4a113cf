//! What a user's MFA opens beyond the sign-in: an access policy, or a group that the user can activate.
//!
//! There a new factor is all that a stolen password lacks, so [`super::first`] requires the mailbox for it.

use core::net::IpAddr;

use super::TrustedEmail;
use crate::access_policy::{PolicyName, find_mfa_policy};
use crate::access_request::eligibility::GuardWalk;
use crate::openid::assurance::Assurance;
use crate::rows::tables::TRUSTED_EMAIL;
use crate::{AccountId, Context, Principal, Read, Rejection, UserId, mail, user};

pub(super) enum MfaGate {
    Policy(PolicyName, Assurance),
    Activation,
}

impl MfaGate {
    /// The strictest one for a user at this IP address.
    pub(super) fn find(
        rows: &dyn Read,
        account: AccountId,
        id: UserId,
        address: Option<IpAddr>,
    ) -> Result<Option<Self>, Rejection> {
        if let Some((policy, required)) = find_mfa_policy(rows, account, Principal::User(id), address)? {
            return Ok(Some(Self::Policy(policy, required)));
        }

        Ok(guards_activation(rows, account, id)?.then_some(Self::Activation))
    }

    pub(super) const fn required(&self) -> Assurance {
        match self {
            Self::Policy(_, required) => *required,
            Self::Activation => Assurance::TwoFactors,
        }
    }

    /// For a user who cannot get a code that proves anything.
    pub(super) fn into_rejection(self) -> Rejection {
        match self {
            Self::Policy(policy, _) => Rejection::DeniedByPolicy(policy),
            Self::Activation => Rejection::Forbidden(ASSIGNED_ADDRESS.to_owned()),
        }
    }
}

/// Whether a new factor was rejected because an administrator must first set the user's email address.
pub fn needs_assigned_address(rejection: &Rejection) -> bool {
    matches!(rejection, Rejection::Forbidden(needed) if needed == ASSIGNED_ADDRESS)
}

/// Call this before a user's address is removed. The password is enough for that, and must not lift the gate.
pub(crate) fn remember_address(context: &mut Context<'_>, user: &user::User) -> Result<(), Rejection> {
    let account = context.account;
    let key = user.id.uuid().as_bytes();
    if !guards_activation(context.rows, account, user.id)? || TRUSTED_EMAIL.has(context.rows, account, key) {
        return Ok(());
    }
    TRUSTED_EMAIL.put(context.rows, account, key, &TrustedEmail::only(user.email.clone()))
}

/// A group that the user is in counts too: a factor outlasts the membership.
pub(super) fn can_activate(rows: &dyn Read, account: AccountId, id: UserId) -> Result<bool, Rejection> {
    let walk = GuardWalk::new(rows, account);
    Ok(walk.has_eligible() && !walk.list_activatable(&walk.all_groups_of(&Principal::User(id))?)?.is_empty())
}

fn guards_activation(rows: &dyn Read, account: AccountId, id: UserId) -> Result<bool, Rejection> {
    if !mail::is_configured(rows)? || !can_activate(rows, account, id)? {
        return Ok(false);
    }

    // Unlike under a policy, a user who never had a mailbox would have no network in which to add a factor.
    Ok(user::find(rows, account, id)?.is_some_and(|row| row.value.email.is_some())
        || TRUSTED_EMAIL
            .get(rows, account, id.uuid().as_bytes())?
            .is_some_and(|row| row.value.email.is_some()))
}

const ASSIGNED_ADDRESS: &str = "an email address that an administrator has set";
