//! Generated ids. The node that proposes a command generates them, never `apply`.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::Rejection;

/// Declares an id type that holds a UUID. There are no conversions between id types.
macro_rules! id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub struct $name(Uuid);

        impl $name {
            /// Takes a UUID that was generated for this kind of resource.
            pub const fn new(id: Uuid) -> Self {
                Self(id)
            }

            /// The UUID itself.
            pub const fn uuid(&self) -> &Uuid {
                &self.0
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.as_hyphenated().fmt(f)
            }
        }

        impl FromStr for $name {
            type Err = uuid::Error;

            fn from_str(text: &str) -> Result<Self, Self::Err> {
                Uuid::try_parse(text).map(Self)
            }
        }
    };
}

id!(
    /// A person: the root of an account or one of its users.
    UserId
);
id!(
    /// A request for a group.
    AccessRequestId
);
id!(
    /// A service account.
    ServiceId
);
id!(
    /// One API key of a service account.
    ApiKeyId
);
id!(
    /// One app password of a user.
    AppPasswordId
);
id!(
    /// A plain name that holds roles. The id is derived from the name, see [`crate::subject::id_of`].
    SubjectId
);
id!(
    /// One session, from sign-in to its end. Also the `sid` of its access tokens.
    SessionId
);
id!(
    /// A token status list. The id is derived from its first session.
    StatusListId
);
id!(
    /// A group of users and service accounts.
    GroupId
);
id!(
    /// An identity provider. Unlike the ID that administrators choose, it is never used again.
    ProviderUid
);
id!(
    /// The link between a user and a subject at an identity provider.
    IdentityId
);
id!(
    /// A key that signs SAML messages.
    SamlKeyId
);
id!(
    /// An import, or a dry run.
    ImportId
);
id!(
    /// A second factor of a user: an authenticator app, a passkey, or a set of recovery codes.
    FactorId
);
id!(
    /// A browser in which a user is not asked for a second factor.
    DeviceId
);
id!(
    /// One attempt to restore an account from a backup.
    RestoreId
);
id!(
    /// A URL that receives the events of an account.
    WebhookId
);
id!(
    /// The provisioning of a client to one URL.
    ProvisioningId
);

/// An account id: twelve digits, the first not zero. It is random; `apply` checks that it is unique.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct AccountId([u8; AccountId::DIGITS]);

impl AccountId {
    /// How many digits an account id has.
    pub const DIGITS: usize = 12;

    /// The cluster itself: for data that belongs to no account. No account gets this id.
    pub const CLUSTER: Self = Self(*b"000000000000");

    /// The account of clients that do not send an account id: those of KatamariIAM and Keystone. Random ids never begin with
    /// 0.
    pub const DEFAULT: Self = Self(*b"000000000001");

    /// Parses twelve digits, or `default` for [`AccountId::DEFAULT`]. A leading `acc-` is removed, because clients of
    /// `/iam/v1` send it.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] for anything else.
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        if text == "default" {
            return Ok(Self::DEFAULT);
        }
        let digits = text.strip_prefix("acc-").unwrap_or(text).as_bytes();
        match <[u8; Self::DIGITS]>::try_from(digits) {
            Ok(id) if id.iter().all(u8::is_ascii_digit) => Ok(Self(id)),
            _ => Err(Rejection::invalid("account", "an account id has 12 digits")),
        }
    }

    /// The digits as bytes: the prefix of all row keys of the account.
    pub const fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// The digits.
    pub fn as_str(&self) -> &str {
        std::str::from_utf8(&self.0).unwrap_or_default()
    }
}

impl fmt::Display for AccountId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Debug for AccountId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "AccountId({})", self.as_str())
    }
}

impl TryFrom<String> for AccountId {
    type Error = Rejection;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Self::parse(&text)
    }
}

impl From<AccountId> for String {
    fn from(id: AccountId) -> Self {
        id.as_str().to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_account_id_is_twelve_digits() {
        assert_eq!(AccountId::parse("123456789012").unwrap().as_str(), "123456789012");
        assert_eq!(AccountId::parse("acc-123456789012").unwrap().as_str(), "123456789012");
        for bad in ["", "12345678901", "1234567890123", "12345678901x", "acc-", "acc-acc-123456789012"] {
            assert!(AccountId::parse(bad).is_err(), "{bad}");
        }
    }
}
