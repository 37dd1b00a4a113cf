//! Lists the accounts that have work for the leader, so that the leader need not search all accounts.

use crate::rows::{check_available, tables};
use crate::{AccountId, Read, Rejection, Rows};

/// A kind of work that the leader does without a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Work {
    /// Sends events to webhooks.
    Webhooks,
    /// Deletes users whose deletion is due.
    Deletions,
    /// Sends logout tokens to applications.
    Logouts,
    /// Continues a restore in steps, and deletes its staged parts.
    Restore,
    /// Ends the sessions of principals who have lost access to an application.
    Revocations,
    /// Gives POSIX numbers to the users and groups that have none.
    PosixNumbers,
    /// Deletes the rows that name a deleted directory.
    Directories,
    /// Syncs the users and groups of LDAP providers.
    LdapSources,
    /// Ends the sessions of an identity provider that was disabled or deleted, and deletes its identities.
    Providers,
    /// Deletes expired imports, and sends the invitations of imports.
    Imports,
    /// Sends users and groups to applications by SCIM.
    Provisioning,
    /// Deletes obsolete rows that were too many for one command.
    Purges,
    /// Applies the end dates that have passed.
    EndDates,
    /// Advances the access reviews that are not closed.
    AccessReviews,
    /// Deletes closed access reviews after the audit retention.
    ClosedReviews,
}

impl Work {
    /// The first byte of the key. Never change it: the rows are stored.
    const fn tag(self) -> u8 {
        match self {
            Self::Webhooks => b'w',
            Self::Deletions => b'd',
            Self::Logouts => b'l',
            Self::Restore => b'r',
            Self::Revocations => b'a',
            Self::PosixNumbers => b'n',
            Self::Providers => b'p',
            Self::Directories => b's',
            Self::LdapSources => b'y',
            Self::Imports => b'i',
            Self::Provisioning => b'v',
            Self::Purges => b'x',
            Self::EndDates => b'e',
            Self::AccessReviews => b'c',
            Self::ClosedReviews => b'k',
        }
    }
}

/// The accounts that have this kind of work. All other work in an account waits while it is being restored.
pub fn accounts_with(rows: &dyn Read, work: Work) -> Result<Vec<AccountId>, Rejection> {
    let account = |key: &[u8]| AccountId::parse(std::str::from_utf8(key.get(1..)?).ok()?).ok();
    let found = tables::LEADER_WORK.scan(rows, &[work.tag()])?;
    let mut accounts =
        found.iter().map(|(key, _)| account(key).ok_or(Rejection::Damaged)).collect::<Result<Vec<_>, _>>()?;
    accounts.retain(|account| work == Work::Restore || check_available(rows, *account).is_ok());
    Ok(accounts)
}

/// Whether the account has this kind of work.
pub fn has(rows: &dyn Read, account: AccountId, work: Work) -> bool {
    tables::LEADER_WORK.revision(rows, &key(account, work)).is_some()
}

fn key(account: AccountId, work: Work) -> Vec<u8> {
    [&[work.tag()][..], account.as_bytes()].concat()
}

/// Stores whether the account has this kind of work.
pub(crate) fn set(
    rows: &mut dyn Rows,
    account: AccountId,
    work: Work,
    is_there: bool,
) -> Result<(), Rejection> {
    let key = key(account, work);
    match (is_there, tables::LEADER_WORK.revision(rows, &key)) {
        (true, None) => tables::LEADER_WORK.put(rows, &key, &()),
        (false, Some(_)) => {
            tables::LEADER_WORK.delete(rows, &key);
            Ok(())
        }
        (true, Some(_)) | (false, None) => Ok(()),
    }
}
