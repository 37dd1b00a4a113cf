//! Which directories write the POSIX attributes of users. These decide who somebody is on a host, so a SCIM directory needs a
//! setting. An LDAP provider has its attribute map instead.

use super::{Directory, lifecycle};
use crate::credential::ssh_key;
use crate::ldap::posix::values::KEYS;
use crate::rows::tables;
use crate::user::attributes::{self, Attributes};
use crate::{AccountId, Context, Read, Rejection, Reply, ServiceId, UserId, level};

/// Whether a SCIM directory has the setting.
pub fn is_allowed(rows: &dyn Read, account: AccountId, id: ServiceId) -> bool {
    tables::DIRECTORY_POSIX.has(rows, account, id.uuid().as_bytes())
}

pub(super) fn allow(context: &mut Context<'_>, id: ServiceId, is_wanted: bool) -> Result<Reply, Rejection> {
    let directory = lifecycle::of_scim(context, id)?;
    if is_allowed(context.rows, context.account, id) == is_wanted {
        return Ok(Reply::Changed(false));
    }

    tables::DIRECTORY_POSIX.set(
        context.rows,
        context.account,
        id.uuid().as_bytes(),
        is_wanted.then_some(&()),
    )?;
    // The revision of the directory covers the setting.
    lifecycle::save(context, &Directory { updated_at: context.at, ..directory })?;
    Ok(Reply::Changed(true))
}

/// The attributes to store if the directory turns `before` into `wanted`. Values that it may not write stay as they are.
pub(super) fn restrict(
    context: &Context<'_>,
    directory: &Directory,
    user: UserId,
    (before, wanted): (&Attributes, &Attributes),
) -> Result<Attributes, Rejection> {
    if context.level < level::POSIX_ATTRIBUTES {
        return Ok(wanted.clone());
    }

    let stored = attributes::of(context.rows, context.account, user)?;
    if directory.ldap_provider().is_some() || is_allowed(context.rows, context.account, directory.id) {
        // A takeover may have revoked keys since `before`.
        return ssh_key::drop_revoked(wanted, before, &stored);
    }

    KEYS.into_iter()
        .try_fold(wanted.clone(), |restricted, key| restricted.with_member(key, stored.member(key)))
}
