//! How certain the identity of a user is.

use serde::{Deserialize, Serialize};

use super::session::Factor;
use crate::{AccountId, Principal, Read, Rejection, Timestamp, factor};

/// A level of assurance. Each satisfies those before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Assurance {
    #[default]
    Password,
    /// A password and a second factor.
    TwoFactors,
    /// A passkey, which is valid for this site only; also after a password.
    Passkey,
}

impl Assurance {
    pub const ALL: [Self; 3] = [Self::Password, Self::TwoFactors, Self::Passkey];

    /// The value of `acr`: the first two follow the levels of NIST SP 800-63B, the third follows `OpenID` EAP.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Password => "aal1",
            Self::TwoFactors => "aal2",
            Self::Passkey => "phr",
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|level| level.name() == name)
    }

    /// Whether a sign-in at this level lacks the factor that its user needs, as on a remembered device.
    pub fn lacks_factor(
        self,
        rows: &dyn Read,
        account: AccountId,
        who: Principal,
        now: Timestamp,
    ) -> Result<bool, Rejection> {
        match who {
            Principal::User(user) if self == Self::Password => factor::is_on(rows, account, user, now),
            Principal::User(_) | Principal::Service(_) | Principal::Subject(_) => Ok(false),
        }
    }

    /// The level that these factors reach.
    pub const fn of(shown: &[Factor]) -> Self {
        match shown {
            [.., Factor::Passkey] => Self::Passkey,
            [] | [_] => Self::Password,
            [_, _, ..] => Self::TwoFactors,
        }
    }
}
