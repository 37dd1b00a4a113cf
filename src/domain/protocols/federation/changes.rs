//! Creates, changes and deletes providers.

use serde::{Deserialize, Serialize};

use super::protocol::{Protocol, ProtocolChanges, ProviderKind};
use super::provider::{
    self, GroupMapping, LinkPolicy, MAX_PROVIDERS, Provider, ProviderId, ProviderRef, ProviderState,
};
use super::{enforcement, options, routing, sessions};
use crate::compatibility::{self, UNROUTED_PROVIDER};
use crate::configuration::{self, Object};
use crate::directory::ldap;
use crate::rows::tables;
use crate::{Context, Label, ProviderUid, Rejection, Reply, group};

/// The values of a new provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewProvider {
    pub id: ProviderId,
    pub uid: ProviderUid,
    pub kind: ProviderKind,
    /// `name` is required, and what the protocol requires.
    pub settings: ProviderChanges,
}

/// `None` keeps a value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderChanges {
    pub name: Option<Label>,
    pub is_enabled: Option<bool>,
    pub protocol: Option<ProtocolChanges>,
    pub domains: Option<Vec<Label>>,
    pub creates_users: Option<bool>,
    pub link: Option<LinkPolicy>,
    pub updates_profile: Option<bool>,
    /// An empty map removes the mapping.
    pub groups: Option<GroupMapping>,
    pub trusts_mfa: Option<bool>,
    pub is_exclusive: Option<bool>,
}

/// The most domains, and the most tenants, of a provider.
pub const MAX_DOMAINS: usize = 100;
/// The most entries of a group mapping.
pub const MAX_MAPPED_GROUPS: usize = 100;

pub(super) fn create(context: &mut Context<'_>, new: &NewProvider) -> Result<Reply, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let uid = new.uid.uuid().as_bytes();
    if tables::PROVIDER.has(rows, account, new.id.as_str().as_bytes())
        || tables::PROVIDER_STATE.has(rows, account, uid)
        || tables::PROVIDER_SWEEP.has(rows, account, uid)
    {
        return Err(Rejection::IdTaken);
    }
    if new.id.organization().is_none() {
        at_most("identity providers", provider::list_revisions(rows, account).len() + 1, MAX_PROVIDERS)?;
    }
    let defaults = Provider {
        id: new.id.clone(),
        uid: new.uid,
        name: new.settings.name.clone().ok_or_else(|| required("name"))?,
        protocol: Protocol::new(new.kind, new.settings.protocol.as_ref())?,
        is_enabled: true,
        domains: Vec::new(),
        creates_users: false,
        link: LinkPolicy::Confirm,
        updates_profile: true,
        groups: None,
        trusts_mfa: false,
        is_exclusive: false,
        created_at: context.at,
        updated_at: context.at,
    };
    let provider = changed(context, defaults, &new.settings)?;
    let state = ProviderState { id: new.id.clone(), epoch: 0 };
    tables::PROVIDER_STATE.put(context.rows, account, uid, &state)?;
    save(context, &provider)?;
    Ok(Reply::Done)
}

pub(super) fn update(
    context: &mut Context<'_>,
    provider: &ProviderRef,
    changes: &ProviderChanges,
) -> Result<Reply, Rejection> {
    let before = provider::existing(context.rows, context.account, provider)?;
    let after = changed(context, before.clone(), changes)?;
    if after == before {
        return Ok(Reply::Changed(false));
    }
    if before.is_enabled && !after.is_enabled {
        let mut state =
            provider::state(context.rows, context.account, before.uid)?.ok_or(Rejection::Damaged)?;
        state.epoch += 1;
        tables::PROVIDER_STATE.put(context.rows, context.account, before.uid.uuid().as_bytes(), &state)?;
        sessions::sweep(context, before.uid, None)?;
    }
    let updated_at = context.at;
    save(context, &Provider { updated_at, ..after })?;
    Ok(Reply::Changed(true))
}

pub(super) fn delete(context: &mut Context<'_>, provider: &ProviderRef) -> Result<Reply, Rejection> {
    let deleted = provider::existing(context.rows, context.account, provider)?;
    configuration::forget(context, &Object::Provider(provider.clone()))?;
    tables::PROVIDER.delete(context.rows, context.account, provider.id.as_str().as_bytes());
    tables::PROVIDER_STATE.delete(context.rows, context.account, provider.uid.uuid().as_bytes());
    tables::PROVIDER_FAILURE.delete(context.rows, context.account, provider.uid.uuid().as_bytes());
    options::forget(context, provider.uid);
    routing::forget(context, provider.uid)?;
    enforcement::forget(context, &deleted)?;
    crate::saml::key::forget(context, &crate::saml::key::Owner::Provider(provider.clone()))?;
    ldap::provider_deleted(context, provider.uid)?;
    sessions::sweep(context, provider.uid, None)?;
    Ok(Reply::Done)
}

pub(super) fn save(context: &mut Context<'_>, provider: &Provider) -> Result<(), Rejection> {
    let key = provider.id.as_str().as_bytes();
    let before = tables::PROVIDER.get(context.rows, context.account, key)?;
    for group in provider.groups.iter().flat_map(|mapping| mapping.map.values()) {
        if !before.as_ref().is_some_and(|row| row.value.maps(*group)) {
            crate::end_date::guard::check_takeover(context, *group)?;
        }
    }

    enforcement::index(context, provider, before.as_ref().map_or(&[], |row| row.value.domains.as_slice()))?;

    let uid = provider.uid.uuid().as_bytes();
    if let Some(before) = before {
        UNROUTED_PROVIDER.keep(context, uid, before.value.updated_at)?;
    } else {
        UNROUTED_PROVIDER.set(context, uid, compatibility::has_earlier_defaults(context.rows)?)?;
    }

    ldap::provider_saved(context, provider)?;
    tables::PROVIDER.put(context.rows, context.account, key, provider)
}

/// The provider with these changes, if the result is valid.
fn changed(
    context: &Context<'_>,
    before: Provider,
    changes: &ProviderChanges,
) -> Result<Provider, Rejection> {
    let changes = changes.clone();
    // An organization's provider maps to roles, which it has checked itself.
    if let Some(mapping) = changes.groups.as_ref().filter(|_| before.id.organization().is_none()) {
        at_most("mapped groups per provider", mapping.map.len(), MAX_MAPPED_GROUPS)?;
        for id in mapping.map.values() {
            group::must_exist(context.rows, context.account, *id, "groups")?;
        }
    }
    let provider = Provider {
        protocol: before.protocol.changed(changes.protocol)?,
        name: changes.name.unwrap_or(before.name),
        is_enabled: changes.is_enabled.unwrap_or(before.is_enabled),
        domains: lower_case(&changes.domains.unwrap_or(before.domains))?,
        creates_users: changes.creates_users.unwrap_or(before.creates_users),
        link: changes.link.unwrap_or(before.link),
        updates_profile: changes.updates_profile.unwrap_or(before.updates_profile),
        groups: changes.groups.or(before.groups).filter(|mapping| !mapping.map.is_empty()),
        trusts_mfa: changes.trusts_mfa.unwrap_or(before.trusts_mfa),
        is_exclusive: changes.is_exclusive.unwrap_or(before.is_exclusive),
        ..before
    };
    check_lists(&provider)?;
    if provider.trusts_mfa && !provider.kind().reauthenticates() {
        return Err(Rejection::invalid("trust_mfa", "providers of this kind do not report MFA"));
    }
    provider.protocol.check(&provider)?;
    Ok(provider)
}

pub(super) fn lower_case(list: &[Label]) -> Result<Vec<Label>, Rejection> {
    let lower = list.iter().map(|one| Label::parse(&one.as_str().to_ascii_lowercase()));
    let mut lower = lower.collect::<Result<Vec<_>, _>>()?;
    lower.sort();
    lower.dedup();
    Ok(lower)
}

fn check_lists(provider: &Provider) -> Result<(), Rejection> {
    at_most("domains per provider", provider.domains.len(), MAX_DOMAINS)?;
    if provider.name.as_str().trim().is_empty() {
        return Err(Rejection::invalid(
            "name",
            "a provider must have a name, which users see when they sign in",
        ));
    }
    if let Some(domain) = provider.domains.iter().find(|domain| !is_domain(domain.as_str())) {
        let rule = format!("`{domain}` is not a domain such as example.com; wildcards are not supported");
        return Err(Rejection::invalid("domains", &rule));
    }
    if provider.groups.as_ref().is_some_and(|mapping| !is_token(&mapping.claim)) {
        return Err(Rejection::invalid("groups", "`claim` must be the name of a claim"));
    }
    Ok(())
}

pub(super) fn is_token(text: &Label) -> bool {
    !text.as_str().is_empty() && text.as_str().bytes().all(|byte| byte.is_ascii_graphic())
}

/// Email addresses are stored with their domain in ASCII.
fn is_domain(text: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
    text.split('.').all(|part| !part.is_empty() && part.bytes().all(is_plain))
}

pub(super) fn required(field: &str) -> Rejection {
    Rejection::invalid(field, "a value is required")
}

pub(super) fn fixed(field: &str) -> Rejection {
    Rejection::invalid(field, "this cannot change; create another provider instead")
}

pub(super) fn only_for(field: &str, kind: &str) -> Rejection {
    Rejection::invalid(field, &format!("this applies only to providers of the kind `{kind}`"))
}

pub(super) fn at_most(what: &str, count: usize, limit: usize) -> Result<(), Rejection> {
    if count <= limit {
        Ok(())
    } else {
        Err(Rejection::LimitReached { what: what.to_owned(), limit: limit as u64 })
    }
}
