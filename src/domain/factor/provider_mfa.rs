//! Users whose MFA is that of a trusted provider. They may never add a factor here, so whoever learns their password could add
//! the first one. From their first sign-in with that MFA, it guards changes of their credentials as a passkey would.

use super::step_up;
use crate::federation::provider;
use crate::rows::tables;
use crate::{AccountId, Context, ProviderUid, Read, Rejection, UserId, level};

/// Whether the user has signed in with such MFA since the last reset of MFA.
pub(super) fn was_used(rows: &dyn Read, account: AccountId, user: UserId) -> bool {
    tables::PROVIDER_MFA.has(rows, account, user.uuid().as_bytes())
}

/// Whether the user could do so again.
pub(super) fn protects(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    let Some(row) = tables::PROVIDER_MFA.get(rows, account, user.uuid().as_bytes())? else {
        return Ok(false);
    };
    Ok(provider::find_by_uid(rows, account, row.value)?.is_some_and(|one| one.is_enabled && one.trusts_mfa))
}

pub(crate) fn record_sign_in(
    context: &mut Context<'_>,
    user: UserId,
    provider: ProviderUid,
) -> Result<(), Rejection> {
    let key = user.uuid().as_bytes();
    let last = tables::PROVIDER_MFA.get(context.rows, context.account, key)?.map(|row| row.value);
    if context.level < level::GUARDS || last == Some(provider) {
        return Ok(());
    }

    if last.is_none() {
        step_up::protect(context, user)?;
    }
    tables::PROVIDER_MFA.put(context.rows, context.account, key, &provider)
}

pub(super) fn forget(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    tables::PROVIDER_MFA.set(context.rows, context.account, user.uuid().as_bytes(), None)
}
