//! Exclusive providers: their users sign in only there, so that the company's rules hold.
//!
//! This also applies while the provider is disabled, or disabling it would revive old passwords. It never applies to operators,
//! who must be able to repair the cluster while the provider is down.

use super::identity;
use super::provider::Provider;
use crate::{AccountId, Principal, Read, Rejection, UserId, operator};

/// The only providers at which the user may sign in; empty if the user may sign in in any way.
pub fn providers_of(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Vec<Provider>, Rejection> {
    let mut found = identity::all_providers_for(rows, account, user)?;
    found.retain(|provider| provider.is_exclusive);
    if !found.is_empty() && operator::rights(rows, account, &Principal::User(user))?.is_some() {
        found.clear();
    }
    Ok(found)
}

/// Whether passwords, reset links, email codes and passkeys alone must treat the user as unknown.
pub fn applies_to(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    Ok(!providers_of(rows, account, user)?.is_empty())
}

/// Whether the user may sign in at this provider.
pub(crate) fn allows(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    provider: &Provider,
) -> Result<bool, Rejection> {
    let only = providers_of(rows, account, user)?;
    Ok(only.is_empty() || only.iter().any(|one| one.uid == provider.uid))
}
