//! Has a server verify a user's password, and reads its response.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use conclave_ldap::{LdapResult, ResultCode};

use super::connection::describe;
use super::server::Server;
use super::{Fault, Step};
use crate::auth::password::Password;
use crate::domain::ProviderUid;
use crate::domain::directory::ExternalName;
use crate::domain::directory::ldap::Restriction;

/// What the server says about a user's password.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Bound {
    Right,
    /// Only this counts towards a lockout here.
    Wrong,
    /// It is right, but must be changed first.
    Expired,
    /// Only administrators may learn more than of a wrong password: servers report some of these for any password.
    Denied(Restriction),
}

/// A lock for each entry at which this node is trying passwords.
#[derive(Default)]
pub(super) struct EntryLocks(Mutex<BTreeMap<(ProviderUid, String), Weak<EntryLock>>>);

type EntryLock = tokio::sync::Mutex<()>;

impl Bound {
    /// `None` if the failure is the server's, and says nothing about the entry.
    pub(super) fn of(result: &LdapResult) -> Option<Self> {
        match result.code {
            ResultCode::SUCCESS => Some(Self::Right),
            ResultCode::INVALID_CREDENTIALS => sub_code(result).map_or(Some(Self::Wrong), Self::of_sub_code),
            // With these, other servers report entries that are locked or have no password.
            ResultCode::INAPPROPRIATE_AUTHENTICATION
            | ResultCode::CONSTRAINT_VIOLATION
            | ResultCode::UNWILLING_TO_PERFORM => Some(Self::Denied(Restriction::Other)),
            _ => None,
        }
    }

    const fn of_sub_code(code: u32) -> Option<Self> {
        Some(match code {
            0x532 | 0x773 => Self::Expired,
            0x525 => Self::Denied(Restriction::NotFound),
            0x52f => Self::Denied(Restriction::Protected),
            0x530 => Self::Denied(Restriction::LogonHours),
            0x531 => Self::Denied(Restriction::Workstation),
            0x533 => Self::Denied(Restriction::Disabled),
            0x568 => Self::Denied(Restriction::TooManyGroups),
            0x569 => Self::Denied(Restriction::LogonRight),
            0x701 => Self::Denied(Restriction::AccountExpired),
            0x775 => Self::Denied(Restriction::Locked),
            // No logon servers, an internal error, no resources, and Netlogon is not started.
            0x51f | 0x54f | 0x5aa | 0x700 => return None,
            // 52e. An unknown code counts too, so that no server gives guesses for free.
            _ => Self::Wrong,
        })
    }
}

impl EntryLocks {
    pub(super) fn of(&self, provider: ProviderUid, subject: &ExternalName) -> Arc<EntryLock> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, lock| lock.strong_count() > 0);

        let known = all.entry((provider, subject.as_str().to_owned())).or_default();
        let lock = known.upgrade().unwrap_or_default();
        *known = Arc::downgrade(&lock);
        lock
    }
}

impl Server<'_> {
    /// Binds as a person, on a connection of its own: this one must keep its rights.
    pub(super) async fn check_password(&mut self, dn: &str, password: &Password) -> Result<Bound, Fault> {
        let typed = as_typed(password);
        // An empty password is an anonymous bind, which succeeds. Some servers end a password at its first zero byte.
        if dn.is_empty() || typed.expose().is_empty() || typed.expose().contains('\0') {
            return Ok(Bound::Wrong);
        }

        let mut own = self.open_connection().await?;
        let result = own.bind(dn, typed.expose().as_bytes()).await.map_err(|fault| self.failed(&fault))?;
        own.close().await;

        Bound::of(&result)
            .ok_or_else(|| self.failed(&Step::Bind.fault(format!("for a user, {}", describe(&result)))))
    }
}

/// The Windows error code with which Active Directory explains a failed bind: `0x775` for `…, data 775, v4563`.
pub(super) fn sub_code(result: &LdapResult) -> Option<u32> {
    let (_, rest) = result.message.split_once(", data ")?;
    let digits = rest.split(|c: char| !c.is_ascii_hexdigit()).next()?;
    u32::from_str_radix(digits, 16).ok()
}

/// A server has never seen the normalized form.
pub(super) fn as_typed(password: &Password) -> Password {
    password.as_typed().unwrap_or_else(|| password.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_whole_sub_code_decides() {
        let of = |data: &str| {
            let message = format!(
                "80090308: LdapErr: DSID-0C090532, comment: AcceptSecurityContext error, data {data}, v773"
            );
            Bound::of(&LdapResult::new(ResultCode::INVALID_CREDENTIALS, message))
        };

        assert_eq!(of("52e"), Some(Bound::Wrong));
        assert_eq!(of("773"), Some(Bound::Expired));
        assert_eq!(of("52F"), Some(Bound::Denied(Restriction::Protected)));
        assert_eq!(of("51f"), None);
        for unknown in ["7730", "", "fffffffff"] {
            assert_eq!(of(unknown), Some(Bound::Wrong), "{unknown}");
        }
        assert_eq!(Bound::of(&LdapResult::new(ResultCode::BUSY, "x, data 773")), None);
    }
}
