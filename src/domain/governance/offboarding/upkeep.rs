//! Finds the offboardings that the guard cannot keep current: they have expired, or a restore or a setting has changed them together
//! with any number of others.

use std::collections::BTreeSet;

use super::items::Clients;
use super::record::{self, Phase};
use super::{logins, uses};
use crate::rows::tables;
use crate::{AccountId, Read, Rejection, Timestamp, UserId, user};

/// The most users that one command reconciles.
pub(super) const MAX_USERS: usize = 100;

/// Some users for whom [`Reconcile`](super::OffboardingCommand::Reconcile) has work. Reads all uses of the account.
pub fn find_outdated(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<Vec<UserId>, Rejection> {
    let clients = &mut Clients::default();
    let mut outdated = Vec::new();
    for user in list_candidates(rows, account)? {
        if is_outdated(rows, account, user, now, clients)? {
            outdated.push(user);
        }
        if outdated.len() == MAX_USERS {
            break;
        }
    }
    Ok(outdated)
}

/// All users with an offboarding, and the inactive or removed ones with a use.
fn list_candidates(rows: &dyn Read, account: AccountId) -> Result<BTreeSet<UserId>, Rejection> {
    let mut users = BTreeSet::new();
    for id in uses::list_users(rows, account)? {
        if user::find(rows, account, id)?.is_none_or(|row| !row.value.is_active()) {
            users.insert(id);
        }
    }

    for (key, _) in tables::USER_OFFBOARDING.revisions(rows, account) {
        users.insert(record::parse_user(&key)?);
    }
    Ok(users)
}

fn is_outdated(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
    clients: &mut Clients,
) -> Result<bool, Rejection> {
    let mut find_report = || record::find_with(rows, account, user, now, clients);
    Ok(match Phase::of(rows, account, user, now)? {
        Phase::Active(_) => record::is_stored(rows, account, user),
        Phase::Stored(..) => {
            find_report()?.is_some_and(|report| report.is_complete() == record::is_open(rows, account, user))
                || !logins::list_expired(rows, account, user)?.is_empty()
        }
        Phase::Draft(_) => find_report()?.is_some_and(|report| !report.items.is_empty()),
        Phase::Removed | Phase::Expired => true,
    })
}
