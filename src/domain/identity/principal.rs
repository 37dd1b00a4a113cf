//! Principals: users, service accounts and subjects, which can hold roles. Users and service accounts can also
//! have sessions.

use serde::{Deserialize, Serialize};

use crate::{AccountId, Noun, Read, Rejection, ServiceId, SubjectId, UserId, service, subject, user};

/// An identity that can hold roles in an account. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Principal {
    User(UserId),
    Service(ServiceId),
    /// A plain name; it cannot sign in.
    Subject(SubjectId),
}

/// The current state of a principal that may act.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Standing {
    /// Whether it is the root user, who has all permissions in its account.
    pub is_root: bool,
    /// Only sessions with this epoch are valid.
    pub epoch: u64,
    /// The name that tokens and audit records show.
    pub name: String,
}

impl Principal {
    /// The length of an encoded principal in a key, in bytes.
    pub(crate) const KEY_BYTES: usize = 17;
    /// The first of these bytes for a user.
    pub(crate) const USER_TAG: u8 = b'u';
    pub(crate) const SERVICE_TAG: u8 = b's';

    /// The encoding of the principal in a key, with a fixed length.
    pub(crate) fn key(&self) -> Vec<u8> {
        let (tag, id) = match self {
            Self::User(id) => (Self::USER_TAG, id.uuid()),
            Self::Service(id) => (Self::SERVICE_TAG, id.uuid()),
            Self::Subject(id) => (b'n', id.uuid()),
        };
        [&[tag], id.as_bytes().as_slice()].concat()
    }

    /// Decodes the output of [`Principal::key`].
    pub(crate) fn from_key(key: &[u8]) -> Option<Self> {
        let (tag, id) = key.split_first()?;
        let id = uuid::Uuid::from_slice(id).ok()?;
        match tag {
            &Self::USER_TAG => Some(Self::User(UserId::new(id))),
            &Self::SERVICE_TAG => Some(Self::Service(ServiceId::new(id))),
            b'n' => Some(Self::Subject(SubjectId::new(id))),
            _ => None,
        }
    }

    /// The noun for error messages when the principal does not exist.
    pub(crate) const fn noun(&self) -> Noun {
        match self {
            Self::User(_) | Self::Subject(_) => Noun::User,
            Self::Service(_) => Noun::ServiceAccount,
        }
    }

    /// The id alone, as in the `sub` claim of a token.
    pub fn id(&self) -> String {
        match self {
            Self::User(id) => id.to_string(),
            Self::Service(id) => id.to_string(),
            Self::Subject(id) => id.to_string(),
        }
    }

    /// Whether the principal exists. A disabled principal exists, a deleted user does not.
    pub fn exists(&self, rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
        Ok(match self {
            Self::User(id) => user::find(rows, account, *id)?
                .is_some_and(|row| row.value.status != user::UserStatus::Deleted),
            Self::Service(id) => service::find(rows, account, *id)?.is_some(),
            Self::Subject(id) => subject::find(rows, account, *id)?.is_some(),
        })
    }

    /// The current state of the principal.
    ///
    /// # Errors
    /// [`Rejection::NotFound`] if it is disabled or deleted, or never existed.
    pub fn standing(&self, rows: &dyn Read, account: AccountId) -> Result<Standing, Rejection> {
        let standing = match self {
            Self::User(id) => {
                user::find(rows, account, *id)?.filter(|row| row.value.is_active()).map(|row| Standing {
                    is_root: row.value.is_root,
                    epoch: row.value.epoch,
                    name: row.value.login(),
                })
            }
            Self::Service(id) => {
                service::find(rows, account, *id)?.filter(|row| row.value.is_active).map(|row| Standing {
                    is_root: false,
                    epoch: row.value.epoch,
                    name: row.value.name.to_string(),
                })
            }
            Self::Subject(id) => subject::find(rows, account, *id)?.map(|subject| Standing {
                is_root: false,
                epoch: 0,
                name: subject.name.to_string(),
            }),
        };
        standing.ok_or(Rejection::NotFound(self.noun()))
    }
}

impl std::fmt::Display for Principal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::User(id) => write!(f, "user/{id}"),
            Self::Service(id) => write!(f, "service-account/{id}"),
            Self::Subject(id) => write!(f, "subject/{id}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Audit records use the form with the kind; tokens and replies use the id alone.
    #[test]
    fn a_principal_is_named_by_its_id_with_or_without_its_kind() {
        let id = uuid::Uuid::from_u128(7);
        for (principal, kind) in [
            (Principal::User(UserId::new(id)), "user"),
            (Principal::Service(ServiceId::new(id)), "service-account"),
            (Principal::Subject(SubjectId::new(id)), "subject"),
        ] {
            assert_eq!(principal.id(), "00000000-0000-0000-0000-000000000007");
            assert_eq!(principal.to_string(), format!("{kind}/{}", principal.id()));
        }
    }
}
