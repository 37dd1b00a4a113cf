//! Mails that the cluster sends, and the links in them.
//!
//! # Why mails are rows
//! The command that creates a link also stores its mail, so neither exists without the other. The leader sends the mails
//! that are due.
//!
//! # Why the secret of a link is not stored
//! It is derived from the cluster's mint key and the id of the link. So each attempt sends the same link, and no backup
//! reveals one. The rows store only which links are still valid.

mod address;
mod address_change;
pub(crate) mod administrators;
pub mod approval;
pub(crate) mod author;
pub mod first_password;
pub mod invitation;
pub mod link;
pub mod outbox;
pub(crate) mod password;
mod queue;
mod sent;
pub mod server;
pub mod sign_in;
pub mod support;
pub mod text;

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::{Context, Read, Rejection, UserId, openid};
pub(crate) use address::confirm_assigned;
pub use address::{ConfirmedEmail, check_former, confirmed_email, is_confirmed};
pub(crate) use address_change::{
    address_assigned, address_changed, can_undo_to, names_administrator, password_changed,
    revoke_address_links,
};
pub(crate) use queue::{due_key, links_of_command, prefer_stored_language};
pub use sent::next_confirmation_at;
pub(crate) use sent::{revoke_links, revoke_undo_links};

/// Why a transaction cannot hold a command about emails or links.
const STANDALONE: &str = "mails and links have commands of their own";

/// The id of a mail or invitation: the revision of the command that created it, and its number within the command. So
/// `apply` can assign ids without randomness.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ItemId {
    pub revision: u64,
    pub number: u16,
}

impl ItemId {
    /// The id as part of a row key. Keys are sorted by creation.
    pub fn to_bytes(self) -> [u8; 10] {
        let mut bytes = [0; 10];
        let parts = self.revision.to_be_bytes().into_iter().chain(self.number.to_be_bytes());
        bytes.iter_mut().zip(parts).for_each(|(to, from)| *to = from);
        bytes
    }

    /// Decodes the output of [`ItemId::to_bytes`].
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (revision, number) = bytes.split_first_chunk::<8>()?;
        let number = u16::from_be_bytes(number.try_into().ok()?);
        Some(Self { revision: u64::from_be_bytes(*revision), number })
    }
}

/// `1042-0`
impl fmt::Display for ItemId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.revision, self.number)
    }
}

/// The text is not a valid item id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not two numbers with a hyphen between them")]
pub struct NotItemId;

impl FromStr for ItemId {
    type Err = NotItemId;

    fn from_str(text: &str) -> Result<Self, NotItemId> {
        let (revision, number) = text.split_once('-').ok_or(NotItemId)?;
        let id = Self {
            revision: revision.parse().map_err(|_| NotItemId)?,
            number: number.parse().map_err(|_| NotItemId)?,
        };
        // Refuses other spellings of the same id.
        if id.to_string() == text { Ok(id) } else { Err(NotItemId) }
    }
}

/// Whether mails are sent: a mail server and the public address of the cluster are configured.
pub fn is_configured(rows: &dyn Read) -> Result<bool, Rejection> {
    Ok(server::find(rows)?.is_some() && openid::base(rows)?.is_some())
}

/// Deletes the mails of a deleted user, the links in them, the confirmed address and the language.
pub(crate) fn forget(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    address::forget(context, user);
    crate::language::forget(context, user);
    crate::hosted::forget_user(context, user);
    queue::forget(context, user)
}

fn must_be_configured(rows: &dyn Read) -> Result<(), Rejection> {
    if is_configured(rows)? { Ok(()) } else { Err(Rejection::NoMail) }
}

/// Refuses if the public address is missing. Links start with it, even if they are not sent by mail.
fn must_have_address(rows: &dyn Read) -> Result<(), Rejection> {
    if openid::base(rows)?.is_some() { Ok(()) } else { Err(Rejection::NoMail) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_serial_is_read_as_it_is_written() {
        let id = ItemId { revision: 1042, number: 7 };
        assert_eq!(id.to_string(), "1042-7");
        assert_eq!("1042-7".parse(), Ok(id));
        assert_eq!(ItemId::from_bytes(&id.to_bytes()), Some(id));
        for text in ["", "1042", "1042-", "-7", "01042-7", "+1-7", "1042-65536", "1042-7-1"] {
            assert_eq!(text.parse::<ItemId>(), Err(NotItemId), "{text}");
        }
    }
}
