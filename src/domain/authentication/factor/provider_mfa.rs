//! Users whose MFA is that of a trusted provider. They may never add a factor here, so whoever learns their password could add
//! the first one. From their first sign-in with that MFA, it guards changes of their credentials as a passkey would.

use super::{has_any, step_up};
use crate::federation::{Provider, provider};
use crate::rows::tables;
use crate::{AccountId, Context, ProviderUid, Read, Rejection, Timestamp, UserId, level};

/// Whether the user has signed in with such MFA since the last reset of MFA.
pub(super) fn was_used(rows: &dyn Read, account: AccountId, user: UserId) -> bool {
    tables::PROVIDER_MFA.has(rows, account, user.uuid().as_bytes())
}

/// Whether the user could do so again.
pub(super) fn protects(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    Ok(find_trusted(rows, account, user)?.is_some())
}

/// The provider at which the user must sign in to prove more than the password: the user has no factor here, and cannot use an
/// email code.
///
/// # Errors
/// [`Rejection::Damaged`] if a row cannot be read.
pub fn required_provider(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<Option<Provider>, Rejection> {
    let Some(provider) = find_trusted(rows, account, user)? else { return Ok(None) };
    let has_other_proof =
        has_any(rows, account, user)? || step_up::accepts_email_code(rows, account, user, now)?;
    Ok((!has_other_proof).then_some(provider))
}

fn find_trusted(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<Provider>, Rejection> {
    let Some(row) = tables::PROVIDER_MFA.get(rows, account, user.uuid().as_bytes())? else {
        return Ok(None);
    };
    Ok(provider::find_by_uid(rows, account, row.value)?.filter(|one| one.is_enabled && one.trusts_mfa))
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
