//! What an access review needs to know about a user.

use crate::app::user_list::State;
use crate::domain::user::User;
use crate::domain::{AccountId, Read, Rejection, Timestamp, factor, lockout};

#[derive(Clone, Debug)]
pub struct Profile {
    pub user: User,
    pub status: Status,
    pub mfa: Mfa,
    pub last_sign_in: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    Active,
    /// For a time, after too many wrong passwords or codes.
    Locked,
    Disabled,
    /// The user can still be restored, with all access.
    Deleted,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mfa {
    /// The user has a second factor, and needs it to sign in.
    On,
    /// The user has a passkey, but the password alone also signs in.
    Optional,
    /// The user has no second factor here.
    None,
}

impl Profile {
    pub(super) fn read(
        rows: &dyn Read,
        account: AccountId,
        user: User,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let status = if State::Leaving.is_of(rows, account, &user, now)? {
            Status::Deleted
        } else if !user.is_active() {
            Status::Disabled
        } else if State::Locked.is_of(rows, account, &user, now)? {
            Status::Locked
        } else {
            Status::Active
        };

        let mfa = if factor::is_on(rows, account, user.id, now)? {
            Mfa::On
        } else if factor::has_any(rows, account, user.id)? {
            Mfa::Optional
        } else {
            Mfa::None
        };

        let last_sign_in = lockout::find(rows, account, user.id)?.last_success;
        Ok(Self { user, status, mfa, last_sign_in })
    }
}

impl Status {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Locked => "locked",
            Self::Disabled => "disabled",
            Self::Deleted => "deleted",
        }
    }
}

impl Mfa {
    pub const fn name(self) -> &'static str {
        match self {
            Self::On => "on",
            Self::Optional => "optional",
            Self::None => "none",
        }
    }
}
