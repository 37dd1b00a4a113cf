//! Exclusive providers: their users sign in only there, so that the company's rules hold. Every way in asks this module.
//!
//! | user | signs in |
//! |---|---|
//! | the root user, or an operator, who must be able to repair the cluster while the provider is down | in any way |
//! | linked to exclusive providers, or provisioned for one | only there |
//! | otherwise, with an address in a domain that providers [cover](super::Enforcement) | only there |
//!
//! A provider does not count for an address that it exempts. It does count while it is disabled, or disabling it would revive old
//! passwords.

use super::provider::{self, Provider};
use super::{enforcement, identity, routing};
use crate::authority::Caller;
use crate::rows::tables;
use crate::user::{self, User};
use crate::{AccountId, Context, Email, Principal, Read, Rejection, UserId, level, operator};

/// Active users with an address in a provider's domains, who are neither linked to it nor exempt.
#[derive(Debug)]
pub struct Unlinked {
    pub users: Vec<User>,
    /// Whether there can be no others.
    pub is_complete: bool,
}

/// The only providers at which the user may sign in; empty if the user may sign in in any way.
pub fn providers_of(rows: &dyn Read, account: AccountId, id: UserId) -> Result<Vec<Provider>, Rejection> {
    let user = if enforcement::is_used(rows, account) { user::find(rows, account, id)? } else { None };
    let email = user.filter(|row| !row.value.is_root).and_then(|row| row.value.email);
    providers_with_address(rows, account, id, email.as_ref())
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
    Ok(is_allowed_among(&providers_of(rows, account, user)?, provider))
}

/// Whether a sign-in at this provider may create a user with this address.
pub(super) fn allows_new(
    rows: &dyn Read,
    account: AccountId,
    email: &Email,
    provider: &Provider,
) -> Result<bool, Rejection> {
    Ok(is_allowed_among(&providers_of_address(rows, account, email)?, provider))
}

/// Whether the user's address alone binds the user to this provider. Such a user has no other sign-in that could confirm a link.
pub(super) fn binds_by_address(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
    provider: &Provider,
) -> Result<bool, Rejection> {
    let Some(email) = &user.email else { return Ok(false) };
    Ok(providers_of_address(rows, account, email)?.contains(provider)
        && providers_of(rows, account, user.id)?.contains(provider))
}

/// Whether a new user with this address could sign in only at a provider.
pub(crate) fn binds_address(rows: &dyn Read, account: AccountId, email: &Email) -> Result<bool, Rejection> {
    Ok(!providers_of_address(rows, account, email)?.is_empty())
}

/// Whether people may register this address themselves. An exemption does not count, or a stranger could take it.
pub fn allows_registration(rows: &dyn Read, account: AccountId, email: &Email) -> Result<bool, Rejection> {
    if level::of(rows)? < level::ADDRESS_RULES {
        return Ok(true);
    }

    let address = email.folded();
    for provider in provider::list(rows, account)?.into_iter().map(|row| row.value) {
        let is_enforced =
            provider.is_exclusive && provider.has_sign_in_page() && provider.has_domain_of(&address);
        if is_enforced && routing::is_routed(rows, account, &provider)? {
            return Ok(false);
        }
    }
    Ok(enforcement::list_covering(rows, account, email)?.is_empty())
}

/// Rejects an address that users choose themselves, if it would free them from a provider or bind them to one.
pub(crate) fn check_own_address(
    rows: &dyn Read,
    account: AccountId,
    id: UserId,
    email: Option<&Email>,
) -> Result<(), Rejection> {
    crate::organization::sso::check_own_address(rows, account, id, email)?;
    if !enforcement::is_used(rows, account) {
        return Ok(());
    }
    let user = user::existing(rows, account, id)?;
    if user.is_root || is_operator(rows, account, id)? {
        return Ok(());
    }

    // An exemption can end, and must not be the time to leave the domain. Linked users stay bound without it.
    let list_covering = |email: Option<&Email>| {
        email.map_or(Ok(Vec::new()), |email| enforcement::list_covering(rows, account, email))
    };
    let is_linked = identity::all_providers_for(rows, account, id)?.iter().any(|at| at.is_exclusive);
    let keeps_domain = is_linked || list_covering(email)? == list_covering(user.email.as_ref())?;

    if keeps_domain && providers_with_address(rows, account, id, email)? == providers_of(rows, account, id)? {
        Ok(())
    } else {
        Err(Rejection::Forbidden("an administrator: this address decides whether SSO is enforced".to_owned()))
    }
}

/// Whether an administrator would be locked out: the address binds the user, and no address links an administrator.
///
/// Guards ask this about the rows before a command too, so it reads only tables that they watch.
pub(crate) fn awaits_link(rows: &dyn Read, account: AccountId, id: UserId) -> Result<bool, Rejection> {
    if !enforcement::is_used(rows, account) {
        return Ok(false);
    }

    let user = user::find(rows, account, id)?.map(|row| row.value).filter(|user| !user.is_root);
    let Some(email) = user.and_then(|user| user.email) else { return Ok(false) };
    if providers_of_address(rows, account, &email)?.is_empty() || is_operator(rows, account, id)? {
        return Ok(false);
    }

    let identities = identity::stored(rows, account, id)?;
    let mut linked: Vec<_> = provider::list(rows, account)?.into_iter().map(|row| row.value).collect();
    linked.retain(|at| at.is_exclusive && identities.iter().any(|one| one.provider == at.uid));
    Ok(without_exempting(rows, account, linked, &email)?.is_empty())
}

/// Runs a change of providers, and rejects it if the caller could not sign in again afterwards.
pub(super) fn keep_caller<T>(
    context: &mut Context<'_>,
    change: impl FnOnce(&mut Context<'_>) -> Result<T, Rejection>,
) -> Result<T, Rejection> {
    let Caller::SignedIn { principal: Principal::User(user), .. } = *context.caller else {
        return change(context);
    };
    let was_locked_out = awaits_link(context.rows, context.account, user)?;
    let result = change(context)?;

    if !was_locked_out && awaits_link(context.rows, context.account, user)? {
        let lost = "your way to sign in. SSO would be enforced for your email address, and you are not linked to the \
                    provider. Connect it in My account first, or exempt your address";
        return Err(Rejection::WouldLockOut(lost.to_owned()));
    }
    Ok(result)
}

/// At most `limit` of them, among the first [`MAX_READ`] email addresses of the account.
pub fn list_unlinked(
    rows: &dyn Read,
    account: AccountId,
    provider: &Provider,
    limit: usize,
) -> Result<Unlinked, Rejection> {
    let enforcement = enforcement::of(rows, account, provider.uid)?;
    let addresses = tables::USER_EMAIL.scan(rows, account, &[], None, MAX_READ)?;

    let mut users = Vec::new();
    for (address, row) in &addresses {
        let id = row.value;
        if !provider.has_domain_of(&String::from_utf8_lossy(address))
            || identity::stored(rows, account, id)?.iter().any(|one| one.provider == provider.uid)
        {
            continue;
        }

        let user = user::existing(rows, account, id)?;
        let is_exempt = user.is_root
            || is_operator(rows, account, id)?
            || user.email.as_ref().is_some_and(|email| enforcement.exempts(email));
        let is_bound = identity::all_providers_for(rows, account, id)?.iter().any(|at| at.is_exclusive);
        if is_exempt || is_bound || !user.is_active() {
            continue;
        }
        if users.len() == limit {
            return Ok(Unlinked { users, is_complete: false });
        }
        users.push(user);
    }
    Ok(Unlinked { users, is_complete: addresses.len() < MAX_READ })
}

/// [`providers_of`], if the user had this address.
fn providers_with_address(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    email: Option<&Email>,
) -> Result<Vec<Provider>, Rejection> {
    let mut found = identity::all_providers_for(rows, account, user)?;
    found.retain(|provider| provider.is_exclusive);
    if let Some(email) = email {
        found = without_exempting(rows, account, found, email)?;
        if found.is_empty() {
            found = providers_of_address(rows, account, email)?;
        }
    }

    if !found.is_empty() && is_operator(rows, account, user)? {
        found.clear();
    }
    Ok(found)
}

fn providers_of_address(
    rows: &dyn Read,
    account: AccountId,
    email: &Email,
) -> Result<Vec<Provider>, Rejection> {
    without_exempting(rows, account, enforcement::list_covering(rows, account, email)?, email)
}

fn without_exempting(
    rows: &dyn Read,
    account: AccountId,
    providers: Vec<Provider>,
    email: &Email,
) -> Result<Vec<Provider>, Rejection> {
    let mut kept = Vec::new();
    for provider in providers {
        if !enforcement::of(rows, account, provider.uid)?.exempts(email) {
            kept.push(provider);
        }
    }
    Ok(kept)
}

fn is_allowed_among(only: &[Provider], provider: &Provider) -> bool {
    only.is_empty() || only.iter().any(|one| one.uid == provider.uid)
}

fn is_operator(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    Ok(operator::rights(rows, account, &Principal::User(user))?.is_some())
}

const MAX_READ: usize = 5_000;
