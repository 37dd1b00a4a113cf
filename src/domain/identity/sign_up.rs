//! Whether anonymous callers can create accounts in this cluster. Each node has settings for that too, and both must allow it.
//!
//! The cluster's setting is a row that `apply` checks, so closing sign-up holds on all nodes at once.

use serde::{Deserialize, Serialize};

use crate::rows::tables;
use crate::settings::{self, Registration};
use crate::{AccountId, Read, Rejection, mail, sign_in};

/// The ways in which anonymous callers can create accounts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignUp {
    /// Accounts with a root user, under `/v1` and `/iam`.
    pub accounts: bool,
    /// Accounts that the first write with a new client key creates, under `/api`.
    pub key_accounts: bool,
}

impl SignUp {
    pub const OPEN: Self = Self { accounts: true, key_accounts: true };
    pub const CLOSED: Self = Self { accounts: false, key_accounts: false };
}

/// What the cluster allows. It is open until the setup or an operator closes it.
pub fn of(rows: &dyn Read) -> Result<SignUp, Rejection> {
    Ok(tables::SIGN_UP.get(rows, &[])?.map_or(SignUp::OPEN, |row| row.value))
}

/// Whether anybody can become a user of the account `default`: without approval, and without proving an email address of
/// certain domains.
pub fn is_registration_open(rows: &dyn Read) -> Result<bool, Rejection> {
    if settings::of(rows, AccountId::DEFAULT)?.registration == Registration::Closed {
        return Ok(false);
    }
    let policy = sign_in::of(rows, AccountId::DEFAULT)?;
    let proves_domain = !policy.takes_domain_of("anybody@anywhere.invalid") && mail::is_configured(rows)?;
    Ok(!policy.needs_approval && !proves_domain)
}

/// Rejects an anonymous request for an account unless `allows` holds.
pub(crate) fn require(rows: &dyn Read, allows: fn(SignUp) -> bool) -> Result<(), Rejection> {
    if allows(of(rows)?) { Ok(()) } else { Err(Rejection::RegistrationClosed) }
}
