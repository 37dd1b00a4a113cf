//! The settings of a provider that have a row of their own, because nodes of an older release cannot decode them.

use serde::{Deserialize, Serialize};

use super::changes::{self, NewProvider, ProviderChanges, only_for};
use super::provider::{self, Provider, ProviderRef};
use crate::rows::tables;
use crate::saml::application::Binding;
use crate::{AccountId, Context, ProviderUid, Read, Rejection, Reply};

/// A provider with the defaults has no row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderOptions {
    /// For SAML: how requests go to the SSO URL.
    pub sso_binding: Binding,
    /// For OAuth: whether the name of the groups claim is a path through objects and lists.
    pub has_structured_groups: bool,
}

pub fn of(rows: &dyn Read, account: AccountId, provider: ProviderUid) -> Result<ProviderOptions, Rejection> {
    let row = tables::PROVIDER_OPTIONS.get(rows, account, provider.uuid().as_bytes())?;
    Ok(row.map_or_default(|row| row.value))
}

pub(super) fn create_provider(
    context: &mut Context<'_>,
    new: &NewProvider,
    options: ProviderOptions,
) -> Result<Reply, Rejection> {
    let reply = changes::create(context, new)?;
    store(context, &ProviderRef { id: new.id.clone(), uid: new.uid }, options)?;
    Ok(reply)
}

pub(super) fn update_provider(
    context: &mut Context<'_>,
    provider: &ProviderRef,
    changes: &ProviderChanges,
    options: ProviderOptions,
) -> Result<Reply, Rejection> {
    let reply = changes::update(context, provider, changes)?;
    if options == of(context.rows, context.account, provider.uid)? {
        return Ok(reply);
    }

    store(context, provider, options)?;
    Ok(Reply::Changed(true))
}

pub(super) fn forget(context: &mut Context<'_>, provider: ProviderUid) {
    let key = provider.uuid().as_bytes();
    if tables::PROVIDER_OPTIONS.has(context.rows, context.account, key) {
        tables::PROVIDER_OPTIONS.delete(context.rows, context.account, key);
    }
}

fn store(
    context: &mut Context<'_>,
    provider: &ProviderRef,
    options: ProviderOptions,
) -> Result<(), Rejection> {
    let provider = provider::existing(context.rows, context.account, provider)?;
    if options.sso_binding != Binding::default() && provider.saml().is_none() {
        return Err(only_for("sso_binding", "saml"));
    }
    if options.has_structured_groups && provider.oauth().is_none() {
        return Err(Rejection::invalid(
            "groups",
            "`structured` applies only to the claims of OpenID Connect",
        ));
    }

    let row = Some(&options).filter(|options| **options != ProviderOptions::default());
    tables::PROVIDER_OPTIONS.set(context.rows, context.account, provider.uid.uuid().as_bytes(), row)?;

    // The `ETag` and the fingerprint of a plan follow the provider's own row.
    let updated_at = context.at;
    changes::save(context, &Provider { updated_at, ..provider })
}
