//! Rejects what would make an end date meaningless, whichever command does it.

use super::{Expiring, members_prefix, or_never};
use crate::authority::Caller;
use crate::federation::provider;
use crate::guard::Diff;
use crate::rows::tables;
use crate::{AccountId, Context, GroupId, Read, Rejection, directory};

/// The most dates of hidden memberships that [`check_takeover`] walks over.
const MAX_HIDDEN: usize = 500;

/// Rejects a command after which its caller has something for longer, for example by leaving a group and joining it again.
///
/// Two commands are not connected: whoever may join after leaving could also join after the expiry.
pub(crate) fn check_own(diff: &Diff<'_>, caller: &Caller) -> Result<(), Rejection> {
    let Caller::SignedIn { principal, .. } = caller else { return Ok(()) };

    for change in diff.of(&tables::END_DATE)? {
        let of = Expiring::from_key(&change.key)?;
        if of.principal() == *principal
            && or_never(change.before) < or_never(change.after)
            && of.exists(&diff.before(), diff.account)?
            && of.exists(diff.after, diff.account)?
        {
            return Err(own_extension());
        }
    }
    Ok(())
}

pub(super) fn own_extension() -> Rejection {
    Rejection::Forbidden("another administrator".to_owned())
}

/// Rejects a date in a group whose members come from elsewhere. The next sync or sign-in would undo the expiry.
pub(super) fn check_unmanaged(rows: &dyn Read, account: AccountId, group: GroupId) -> Result<(), Rejection> {
    let is_managed = directory::groups::manager_of(rows, account, group)?.is_some()
        || provider::list(rows, account)?.iter().any(|row| row.value.maps(group));
    if is_managed { Err(Rejection::ManagedElsewhere) } else { Ok(()) }
}

/// The same in the other order: call this before a directory manages a group, or a provider maps it.
pub(crate) fn check_takeover(context: &Context<'_>, group: GroupId) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let page = tables::END_DATE.scan(rows, account, &members_prefix(group), None, MAX_HIDDEN)?;

    // Each request would bring one.
    let mut has_dates =
        page.len() == MAX_HIDDEN || tables::GROUP_REQUESTS.has(rows, account, group.uuid().as_bytes());
    for (key, _) in page {
        has_dates = has_dates || Expiring::from_key(&key)?.exists(rows, account)?;
    }
    if has_dates { Err(Rejection::ManagedElsewhere) } else { Ok(()) }
}
