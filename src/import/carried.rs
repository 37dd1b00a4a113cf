//! Which kinds of credentials a file carries for a user. Only for these does an update take a missing one as revoked.

use crate::Password;
use crate::hash::Unsupported;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Carried {
    /// Only counts without [`crate::User::password`].
    pub password: NoPassword,
    /// Whether the file lists all authenticator apps of the user.
    pub apps: bool,
    /// The same for identities.
    pub identities: bool,
    /// Whether the record has no place for an email address. Otherwise the other users show whether the export has any.
    pub omits_email: bool,
}

/// Why a user comes without a password.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NoPassword {
    /// The file has no such field, or a mask.
    #[default]
    Unstated,
    /// The field is empty. Only the other users show whether the export has left out all passwords.
    Absent,
    /// The source has a hash that cannot be imported.
    Unreadable,
    /// The source has locked the password, or requires a new one.
    Revoked,
}

impl NoPassword {
    /// For the text of a field, and the result of parsing it.
    pub(crate) fn of_field(text: &str, parsed: &Result<Password, Unsupported>) -> Self {
        let Err(why) = parsed else { return Self::Unstated };
        let is_lock_mark =
            ["*", "*LK*"].contains(&text) || (text.starts_with('!') && matches!(why, Unsupported::Masked));

        if text.is_empty() || is_lock_mark {
            Self::Absent
        } else if text.len() < SHORTEST_HASH_BYTES {
            Self::Unstated
        } else {
            Self::of_result(parsed)
        }
    }

    pub(crate) const fn of_result(parsed: &Result<Password, Unsupported>) -> Self {
        match parsed {
            // Plain text may be the very password that an earlier import has accepted.
            Ok(_) | Err(Unsupported::Masked | Unsupported::Placeholder | Unsupported::Plain) => {
                Self::Unstated
            }
            Err(Unsupported::Locked) => Self::Revoked,
            Err(
                Unsupported::Algorithm(_)
                | Unsupported::Malformed(_)
                | Unsupported::TooExpensive(_)
                | Unsupported::Unknown
                | Unsupported::Length,
            ) => Self::Unreadable,
        }
    }
}

/// That of DES.
const SHORTEST_HASH_BYTES: usize = 13;
