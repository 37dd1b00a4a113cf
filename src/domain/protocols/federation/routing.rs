//! Finds the providers of an email domain, and hides providers from everybody else.
//!
//! Neither grants nor denies a sign-in: see [`super::exclusive`] for that.

use serde::{Deserialize, Serialize};

use super::provider::{self, Provider, ProviderRef};
use super::{changes, enforcement};
use crate::compatibility::UNROUTED_PROVIDER;
use crate::directory::ldap::{self, LdapOptions};
use crate::rows::tables;
use crate::{AccountId, Context, Email, ProviderUid, Read, Rejection};

/// A change of a setting that has a row of its own. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ProviderFlag {
    Hidden(bool),
    /// See [`is_routed`].
    Routed(bool),
    /// This and the next: see [`super::Enforcement`].
    CoversDomains(bool),
    Exempt(Vec<Email>),
    Ldap(Box<LdapOptions>),
}

/// The enabled providers that have a sign-in page, ordered by ID.
pub fn list_reachable(rows: &dyn Read, account: AccountId) -> Result<Vec<Provider>, Rejection> {
    let all = provider::list(rows, account)?.into_iter().map(|row| row.value);
    Ok(all.filter(|provider| provider.is_enabled && provider.has_sign_in_page()).collect())
}

/// Those that have the domain of this address; only the exclusive ones, if there are any. It reads no user, so it reveals none.
pub fn list_for_email(rows: &dyn Read, account: AccountId, email: &str) -> Result<Vec<Provider>, Rejection> {
    let mut found = list_reachable(rows, account)?;
    found.retain(|provider| provider.has_domain_of(email));
    if found.iter().any(|provider| provider.is_exclusive) {
        found.retain(|provider| provider.is_exclusive);
    }
    Ok(found)
}

pub fn is_hidden(rows: &dyn Read, account: AccountId, provider: ProviderUid) -> bool {
    tables::HIDDEN_PROVIDER.has(rows, account, provider.uuid().as_bytes())
}

/// Whether the hosted forms send the addresses in its domains to the provider, if it is exclusive. A `login_hint` always leads there.
pub fn is_routed(rows: &dyn Read, account: AccountId, provider: &Provider) -> Result<bool, Rejection> {
    Ok(!UNROUTED_PROVIDER.is_on(rows, account, provider.uid.uuid().as_bytes(), provider.updated_at)?)
}

/// Returns whether any is a change.
pub(super) fn set_flags(
    context: &mut Context<'_>,
    provider: &ProviderRef,
    flags: &[ProviderFlag],
) -> Result<bool, Rejection> {
    let mut is_changed = false;
    for flag in flags {
        is_changed |= match flag {
            ProviderFlag::Hidden(hides) => set_hidden(context, provider, *hides)?,
            ProviderFlag::Routed(routes) => set_routed(context, provider, *routes)?,
            ProviderFlag::CoversDomains(covers) => {
                enforcement::change(context, provider, |stored| stored.covers_domains = *covers)?
            }
            ProviderFlag::Exempt(emails) => {
                enforcement::change(context, provider, |stored| stored.exempt.clone_from(emails))?
            }
            ProviderFlag::Ldap(options) => set_ldap_options(context, provider, options)?,
        };
    }
    Ok(is_changed)
}

fn set_ldap_options(
    context: &mut Context<'_>,
    provider: &ProviderRef,
    options: &LdapOptions,
) -> Result<bool, Rejection> {
    let provider = provider::existing(context.rows, context.account, provider)?;
    if !ldap::options::set(context, &provider, options)? {
        return Ok(false);
    }

    let updated_at = context.at;
    changes::save(context, &Provider { updated_at, ..provider })?;
    Ok(true)
}

fn set_routed(context: &mut Context<'_>, provider: &ProviderRef, routes: bool) -> Result<bool, Rejection> {
    let provider = provider::existing(context.rows, context.account, provider)?;
    if routes == is_routed(context.rows, context.account, &provider)? {
        return Ok(false);
    }

    UNROUTED_PROVIDER.set(context, provider.uid.uuid().as_bytes(), !routes)?;
    let updated_at = context.at;
    changes::save(context, &Provider { updated_at, ..provider })?;
    Ok(true)
}

/// Returns whether that is a change.
fn set_hidden(context: &mut Context<'_>, provider: &ProviderRef, hides: bool) -> Result<bool, Rejection> {
    let provider = provider::existing(context.rows, context.account, provider)?;
    if hides == is_hidden(context.rows, context.account, provider.uid) {
        return Ok(false);
    }
    if !provider.has_sign_in_page() {
        return Err(Rejection::invalid("hidden", "an LDAP provider is never on the sign-in page"));
    }

    let key = provider.uid.uuid().as_bytes();
    tables::HIDDEN_PROVIDER.set(context.rows, context.account, key, hides.then_some(&()))?;

    // The `ETag` and the fingerprint of a plan follow the provider's own row.
    let updated_at = context.at;
    changes::save(context, &Provider { updated_at, ..provider })?;
    Ok(true)
}

pub(super) fn forget(context: &mut Context<'_>, provider: ProviderUid) -> Result<(), Rejection> {
    if is_hidden(context.rows, context.account, provider) {
        tables::HIDDEN_PROVIDER.delete(context.rows, context.account, provider.uuid().as_bytes());
    }
    UNROUTED_PROVIDER.forget(context, provider.uuid().as_bytes())
}
