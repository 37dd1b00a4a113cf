//! Stores whom an exclusive provider binds besides its linked users, and whom it exempts. [`super::exclusive`] decides by that.
//!
//! # Why the domains have an index
//! Every sign-in asks for the providers of one domain, and an account can have a provider for each of its customers.

use serde::{Deserialize, Serialize};

use super::changes::{self, at_most};
use super::oauth::OAuthKind;
use super::protocol::ProviderKind;
use super::provider::{self, Provider, ProviderRef};
use crate::rows::{joined, tables};
use crate::{AccountId, Context, Email, Label, ProviderUid, Read, Rejection};

/// It has an effect only while its provider is exclusive.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Enforcement {
    /// Whether every address in the provider's domains is bound, also that of a user who is not linked.
    pub covers_domains: bool,
    /// The addresses whose users may sign in in any way, linked or not. Sorted.
    pub exempt: Vec<Email>,
}

/// The most exempt addresses of a provider.
pub const MAX_EXEMPT: usize = 100;

impl Enforcement {
    pub fn exempts(&self, email: &Email) -> bool {
        let email = email.folded();
        self.exempt.iter().any(|one| one.folded() == email)
    }
}

impl ProviderKind {
    /// Whether such a provider can prove who owns an address. Otherwise a user who has lost all other ways in could not be linked.
    pub const fn can_cover_domains(self) -> bool {
        !matches!(self, Self::Ldap | Self::OAuth(OAuthKind::GitHub | OAuthKind::Apple))
    }
}

pub fn of(rows: &dyn Read, account: AccountId, provider: ProviderUid) -> Result<Enforcement, Rejection> {
    let row = tables::ENFORCEMENT.get(rows, account, provider.uuid().as_bytes())?;
    Ok(row.map_or_default(|row| row.value))
}

/// Whether any provider covers its domains or exempts an address.
pub(crate) fn is_used(rows: &dyn Read, account: AccountId) -> bool {
    tables::ENFORCEMENT.count(rows, account, &[], 1) > 0
}

/// The exclusive providers that cover the domain of this address, enabled or not.
pub(super) fn list_covering(
    rows: &dyn Read,
    account: AccountId,
    email: &Email,
) -> Result<Vec<Provider>, Rejection> {
    let address = email.folded();
    let prefix = joined(address.rsplit('@').next().unwrap_or_default().as_bytes(), &[]);

    let mut found = Vec::new();
    for (_, row) in tables::ENFORCED_DOMAIN.scan(rows, account, &prefix, None, usize::MAX)? {
        found.extend(provider::find(rows, account, &row.value)?.map(|row| row.value));
    }
    Ok(found)
}

/// Returns whether that is a change.
pub(super) fn change(
    context: &mut Context<'_>,
    provider: &ProviderRef,
    edit: impl FnOnce(&mut Enforcement),
) -> Result<bool, Rejection> {
    let provider = provider::existing(context.rows, context.account, provider)?;
    let before = of(context.rows, context.account, provider.uid)?;

    let mut after = before.clone();
    edit(&mut after);
    after.exempt.sort_by_key(Email::folded);
    after.exempt.dedup_by_key(|email| email.folded());
    if after == before {
        return Ok(false);
    }

    at_most("exempt addresses per provider", after.exempt.len(), MAX_EXEMPT)?;
    if !provider.kind().can_cover_domains() && after.covers_domains {
        let rule = "providers of this kind cannot prove who owns an email address";
        return Err(Rejection::invalid("enforce_for_domains", rule));
    }
    if !provider.has_sign_in_page() && !after.exempt.is_empty() {
        return Err(Rejection::invalid(
            "exempt_emails",
            "the users of an LDAP provider have no other password",
        ));
    }

    let row = Some(&after).filter(|after| **after != Enforcement::default());
    tables::ENFORCEMENT.set(context.rows, context.account, provider.uid.uuid().as_bytes(), row)?;

    // This updates the index. The `ETag` and the fingerprint of a plan follow the provider's own row too.
    let updated_at = context.at;
    changes::save(context, &Provider { updated_at, ..provider })?;
    Ok(true)
}

/// Call this for each write of a provider, with its earlier domains.
pub(super) fn index(
    context: &mut Context<'_>,
    provider: &Provider,
    earlier: &[Label],
) -> Result<(), Rejection> {
    let is_covering =
        provider.is_exclusive && of(context.rows, context.account, provider.uid)?.covers_domains;
    let dropped = earlier.iter().filter(|domain| !provider.domains.contains(domain));

    for domain in dropped.chain(&provider.domains) {
        let row = (is_covering && provider.domains.contains(domain)).then_some(&provider.id);
        tables::ENFORCED_DOMAIN.set(context.rows, context.account, &index_key(domain, provider.uid), row)?;
    }
    Ok(())
}

pub(super) fn forget(context: &mut Context<'_>, provider: &Provider) -> Result<(), Rejection> {
    tables::ENFORCEMENT.set(context.rows, context.account, provider.uid.uuid().as_bytes(), None)?;
    index(context, provider, &[])
}

/// The keys of all rows that a provider can have here.
pub(crate) fn list_keys(account: AccountId, provider: &Provider) -> Vec<Vec<u8>> {
    let of_domain = |domain| tables::ENFORCED_DOMAIN.key(account, &index_key(domain, provider.uid));
    let own = tables::ENFORCEMENT.key(account, provider.uid.uuid().as_bytes());
    provider.domains.iter().map(of_domain).chain([own]).collect()
}

fn index_key(domain: &Label, provider: ProviderUid) -> Vec<u8> {
    joined(domain.as_str().as_bytes(), provider.uuid().as_bytes())
}
