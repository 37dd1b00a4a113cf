//! Revokes the migrated passwords when `migrate_passwords` is turned off.
//!
//! They stop working at once, because the directory holds the passwords again. A [purge](crate::purge) then deletes them. Until it
//! has finished, nothing may make the remaining ones count again.

use super::{directory_id, keeps_passwords, provider_of, subject_of};
use crate::credential::{self, Cause};
use crate::directory::index;
use crate::federation::{Provider, provider};
use crate::purge::{self, Position, Purge, Step};
use crate::rows::tables;
use crate::{Context, Principal, ProviderUid, Rejection, UserId, level, operator, password_source, user};

/// Call this before the settings of an LDAP provider are stored.
pub(super) fn follow_setting(context: &mut Context<'_>, after: &Provider) -> Result<(), Rejection> {
    if !keeps_passwords(after) {
        return check_finished(context, after.uid);
    }

    let before = provider::find_by_uid(context.rows, context.account, after.uid)?;
    if context.level >= level::REVOKED_MIGRATIONS && before.is_some_and(|before| !keeps_passwords(&before)) {
        purge::begin(context, Purge::MigratedPasswords(after.uid))?;
    }
    Ok(())
}

/// Rejects a change after which the provider would hold no passwords, while some are not revoked yet.
pub(super) fn check_finished(context: &Context<'_>, provider: ProviderUid) -> Result<(), Rejection> {
    if is_pending(context, provider)? { Err(Rejection::RevocationPending) } else { Ok(()) }
}

/// Revokes one user's password ahead of the purge, which would no longer find it.
pub(crate) fn revoke_if_pending(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if let Some(provider) = provider_of(context.rows, context.account, user)?
        && is_pending(context, provider.uid)?
    {
        revoke_password(context, provider.uid, user)?;
    }
    Ok(())
}

pub(crate) fn purge_passwords(
    context: &mut Context<'_>,
    provider: ProviderUid,
    step: Step<'_>,
) -> Result<Position, Rejection> {
    let directory = directory_id(provider);
    let prefix = [directory.uuid().as_bytes().as_slice(), &[index::USER]].concat();
    let (page, position) = step.read(context, &tables::DIRECTORY_INDEX, &prefix)?;

    for (key, _) in page {
        revoke_password(context, provider, UserId::new(index::last_id(&key)?))?;
    }
    Ok(position)
}

/// Operators and users without an entry have a password of their own.
fn revoke_password(context: &mut Context<'_>, provider: ProviderUid, id: UserId) -> Result<(), Rejection> {
    let rows = &*context.rows;
    let account = context.account;
    let has_password =
        user::find_password(rows, account, id)?.is_some() || password_source::is_waiting(rows, account, id);

    if has_password
        && subject_of(rows, account, provider, id)?.is_some()
        && operator::rights(rows, account, &Principal::User(id))?.is_none()
    {
        credential::revoke(context, id, Cause::MigrationTurnedOff)?;
    }
    Ok(())
}

fn is_pending(context: &Context<'_>, provider: ProviderUid) -> Result<bool, Rejection> {
    Ok(Purge::MigratedPasswords(provider).pending_since(context.rows, context.account)?.is_some())
}
