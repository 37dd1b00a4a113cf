//! Ensures that the account `default` always has an administrator, a principal that holds `*`. The account has no root user,
//! who could not be removed.

use super::Caller;
use super::permission::EVERYTHING;
use crate::federation::{enforcement, exclusive};
use crate::guard::{Change, Diff};
use crate::rows::Read;
use crate::rows::tables;
use crate::user::User;
use crate::user::deletion::{self};
use crate::{AccountId, Principal, Rejection, end_date, membership, role};

/// The remaining administrators of the account. Users count more than service accounts, because they can also sign in to the
/// console.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Administrators {
    Nobody,
    Programs,
    People,
}

/// The number of role members that are read at once.
const AT_ONCE: usize = 50;

/// Whether the command has written something that can remove an administrator.
fn are_at_stake(diff: &Diff<'_>) -> Result<bool, Rejection> {
    let status = |user: &Option<User>| user.as_ref().map(|user| user.status);
    Ok(diff.of(&tables::USER)?.iter().any(|one| !one.is_added() && status(&one.before) != status(&one.after))
        || diff.of(&tables::SERVICE)?.iter().any(|one| !one.is_added())
        || diff.of(&tables::DELETION)?.iter().any(Change::is_added)
        || diff.of(&tables::END_DATE)?.iter().any(Change::is_added)
        || diff.of(&tables::MEMBERSHIP)?.iter().any(Change::is_removed)
        || diff.touches(&tables::VOID)
        || diff.of(&tables::PERMISSION_ROLE)?.iter().any(Change::is_removed)
        || may_enforce_sso(diff)?)
}

/// Whether the command has written something that can bind an administrator to a provider without a link to it.
fn may_enforce_sso(diff: &Diff<'_>) -> Result<bool, Rejection> {
    if !enforcement::is_used(diff.after, diff.account) {
        return Ok(false);
    }

    let email = |user: &Option<User>| user.as_ref().and_then(|user| user.email.clone());
    Ok(diff.touches(&tables::PROVIDER)
        || diff.of(&tables::IDENTITY)?.iter().any(Change::is_removed)
        || !diff.written_operators()?.is_empty()
        || diff
            .of(&tables::USER)?
            .iter()
            .any(|one| !one.is_added() && email(&one.before) != email(&one.after)))
}

/// Rejects a change that removed the last administrator. The cluster itself may do that, and so may an administrator who
/// remains one.
pub(crate) fn check(diff: &Diff<'_>, caller: &Caller) -> Result<(), Rejection> {
    let rows = diff.after;
    if !are_at_stake(diff)? || find(rows)? >= find(&diff.before())? {
        return Ok(());
    }

    match caller {
        Caller::SignedIn { principal, .. } if !administers(rows, principal)? => {
            let rule = "nobody else administers this account: first give another user a role that has the \
                        permission `*`";
            Err(Rejection::Misplaced(rule.to_owned()))
        }
        Caller::SignedIn { .. } | Caller::Anonymous | Caller::System | Caller::KeyHolder(_) => Ok(()),
    }
}

pub(crate) fn find(rows: &dyn Read) -> Result<Administrators, Rejection> {
    let mut found = Administrators::Nobody;
    for role in role::which_hold(rows, AccountId::DEFAULT, EVERYTHING)? {
        let mut after = None;
        loop {
            let members = membership::members_of(rows, AccountId::DEFAULT, &role, after.as_ref(), AT_ONCE)?;
            for member in &members {
                match member {
                    Principal::User(_) if administers(rows, member)? => return Ok(Administrators::People),
                    Principal::Service(_) if administers(rows, member)? => found = Administrators::Programs,
                    Principal::User(_) | Principal::Service(_) | Principal::Subject(_) => {}
                }
            }
            after = members.last().copied();
            if members.len() < AT_ONCE {
                break;
            }
        }
    }
    Ok(found)
}

/// Whether the principal holds `*` directly, where no change of a group can remove it, may act, and has neither a scheduled
/// deletion nor an end date, and is not locked out by enforced SSO.
fn administers(rows: &dyn Read, principal: &Principal) -> Result<bool, Rejection> {
    if let Principal::User(user) = principal
        && (deletion::find(rows, AccountId::DEFAULT, *user)?.is_some()
            || end_date::of_user(rows, AccountId::DEFAULT, *user)?.is_some()
            || exclusive::awaits_link(rows, AccountId::DEFAULT, *user)?)
    {
        return Ok(false);
    }
    match principal.standing(rows, AccountId::DEFAULT) {
        Ok(standing) => {
            Ok(standing.is_root || membership::give(rows, AccountId::DEFAULT, principal, EVERYTHING)?)
        }
        Err(Rejection::NotFound(_)) => Ok(false),
        Err(other) => Err(other),
    }
}
