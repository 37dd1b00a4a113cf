//! What a user's MFA opens beyond the sign-in: an access policy, or a group that the user can activate.
//!
//! There a new factor is all that a stolen password lacks, so [`super::first`] requires the mailbox for it.

use core::net::IpAddr;

use crate::access_policy::{PolicyName, find_mfa_policy};
use crate::access_request::eligibility::Activatable;
use crate::openid::assurance::Assurance;
use crate::{AccountId, Principal, Read, Rejection, UserId, mail, user};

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

        // Unlike under a policy, a user without a mailbox would have no network in which to add a factor.
        let is_gated = Activatable::read(rows, account, id)?.ids().next().is_some()
            && mail::is_configured(rows)?
            && user::find(rows, account, id)?.is_some_and(|row| row.value.email.is_some());
        Ok(is_gated.then_some(Self::Activation))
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
            Self::Activation => {
                Rejection::Forbidden("an email address that an administrator has set".to_owned())
            }
        }
    }
}
