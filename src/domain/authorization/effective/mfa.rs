//! Whether a user signs in with MFA, as reports and reviews show it.

use serde::{Deserialize, Serialize};

use crate::{AccountId, Read, Rejection, Timestamp, UserId, factor};

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mfa {
    /// The user has a second factor, and needs it to sign in.
    On,
    /// The user has a passkey, but the password alone also signs in.
    Optional,
    /// The user has no second factor here.
    None,
}

impl Mfa {
    pub fn of(rows: &dyn Read, account: AccountId, user: UserId, now: Timestamp) -> Result<Self, Rejection> {
        Ok(if factor::is_on(rows, account, user, now)? {
            Self::On
        } else if factor::has_any(rows, account, user)? {
            Self::Optional
        } else {
            Self::None
        })
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::On => "on",
            Self::Optional => "optional",
            Self::None => "none",
        }
    }
}
