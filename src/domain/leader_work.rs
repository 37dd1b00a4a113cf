//! Lists the accounts that have work for the leader, so that the leader need not search all accounts.

use crate::rows::tables;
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
}

impl Work {
    /// The first byte of the key. Never change it: the rows are stored.
    const fn tag(self) -> u8 {
        match self {
            Self::Webhooks => b'w',
            Self::Deletions => b'd',
            Self::Logouts => b'l',
        }
    }
}

/// The accounts that have this kind of work.
pub fn accounts_with(rows: &dyn Read, work: Work) -> Result<Vec<AccountId>, Rejection> {
    let account = |key: &[u8]| AccountId::parse(std::str::from_utf8(key.get(1..)?).ok()?).ok();
    let found = tables::LEADER_WORK.scan(rows, &[work.tag()])?;
    found.iter().map(|(key, _)| account(key).ok_or(Rejection::Damaged)).collect()
}

/// Stores whether the account has this kind of work.
pub(crate) fn set(
    rows: &mut dyn Rows,
    account: AccountId,
    work: Work,
    is_there: bool,
) -> Result<(), Rejection> {
    let key = [&[work.tag()][..], account.as_bytes()].concat();
    match (is_there, tables::LEADER_WORK.revision(rows, &key)) {
        (true, None) => tables::LEADER_WORK.put(rows, &key, &()),
        (false, Some(_)) => {
            tables::LEADER_WORK.delete(rows, &key);
            Ok(())
        }
        (true, Some(_)) | (false, None) => Ok(()),
    }
}
