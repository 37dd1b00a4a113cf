//! What an access review needs to know about a user.

use crate::app::user_list::State;
pub use crate::domain::effective::Mfa;
use crate::domain::user::User;
use crate::domain::{AccountId, Read, Rejection, Timestamp, lockout};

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

        let mfa = Mfa::of(rows, account, user.id, now)?;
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
