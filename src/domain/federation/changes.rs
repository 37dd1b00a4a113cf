//! Creates, changes and deletes providers.

use serde::{Deserialize, Serialize};

use super::provider::{
    self, ANY_TENANT, GroupMapping, LinkPolicy, MAX_PROVIDERS, Provider, ProviderId, ProviderKind,
    ProviderRef, ProviderState, ProviderUrl,
};
use super::sessions;
use crate::configuration::{self, Object};
use crate::rows::tables;
use crate::{Context, Label, ProviderUid, Rejection, Reply, Sealed, group};

/// The values of a new provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewProvider {
    pub id: ProviderId,
    pub uid: ProviderUid,
    pub kind: ProviderKind,
    /// `None` is the default of the kind.
    pub issuer: Option<ProviderUrl>,
    pub api_url: Option<ProviderUrl>,
    /// `name`, `client_id` and `secret` are required.
    pub settings: ProviderChanges,
}

/// `None` keeps a value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderChanges {
    pub name: Option<Label>,
    pub is_enabled: Option<bool>,
    pub client_id: Option<Label>,
    pub secret: Option<Sealed>,
    pub team_id: Option<Label>,
    pub key_id: Option<Label>,
    pub scopes: Option<Vec<Label>>,
    pub tenants: Option<Vec<Label>>,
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
pub const MAX_SCOPES: usize = 20;
/// The most entries of a group mapping.
pub const MAX_MAPPED_GROUPS: usize = 100;

/// The default `api_url` of GitHub.
pub const GITHUB_API: &str = "https://api.github.com";

pub(super) fn create(context: &mut Context<'_>, new: &NewProvider) -> Result<Reply, Rejection> {
    let (rows, account, kind) = (&*context.rows, context.account, new.kind);
    let uid = new.uid.uuid().as_bytes();
    if tables::PROVIDER.has(rows, account, new.id.as_str().as_bytes())
        || tables::PROVIDER_STATE.has(rows, account, uid)
        || tables::PROVIDER_SWEEP.has(rows, account, uid)
    {
        return Err(Rejection::IdTaken);
    }
    at_most(
        "identity providers",
        tables::PROVIDER.count(rows, account, &[], MAX_PROVIDERS) + 1,
        MAX_PROVIDERS,
    )?;
    let required = |field: &str| Rejection::invalid(field, "a value is required");
    let issuer = match &new.issuer {
        Some(issuer) => issuer.clone(),
        None => ProviderUrl::parse("issuer", kind.default_issuer().ok_or_else(|| required("issuer"))?)?,
    };
    let api_url = match (&new.api_url, kind == ProviderKind::GitHub) {
        (Some(_), false) => return Err(only_for("api_url", "github")),
        (Some(url), true) => Some(url.clone()),
        (None, false) => None,
        // The access tokens of an Enterprise Server must not go to github.com.
        (None, true) if Some(issuer.as_str()) != kind.default_issuer() => return Err(required("api_url")),
        (None, true) => Some(ProviderUrl::parse("api_url", GITHUB_API)?),
    };
    let secret_field = if kind == ProviderKind::Apple { "private_key" } else { "client_secret" };
    let defaults = Provider {
        id: new.id.clone(),
        uid: new.uid,
        name: new.settings.name.clone().ok_or_else(|| required("name"))?,
        kind,
        issuer,
        api_url,
        is_enabled: true,
        client_id: new.settings.client_id.clone().ok_or_else(|| required("client_id"))?,
        secret: new.settings.secret.clone().ok_or_else(|| required(secret_field))?,
        team_id: None,
        key_id: None,
        scopes: kind.default_scopes().iter().map(|scope| Label::parse(scope)).collect::<Result<_, _>>()?,
        tenants: Vec::new(),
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
    provider::existing(context.rows, context.account, provider)?;
    configuration::forget(context, &Object::Provider(provider.clone()))?;
    tables::PROVIDER.delete(context.rows, context.account, provider.id.as_str().as_bytes());
    tables::PROVIDER_STATE.delete(context.rows, context.account, provider.uid.uuid().as_bytes());
    tables::PROVIDER_FAILURE.delete(context.rows, context.account, provider.uid.uuid().as_bytes());
    sessions::sweep(context, provider.uid, None)?;
    Ok(Reply::Done)
}

fn save(context: &mut Context<'_>, provider: &Provider) -> Result<(), Rejection> {
    tables::PROVIDER.put(context.rows, context.account, provider.id.as_str().as_bytes(), provider)
}

/// The provider with these changes, if the result is valid.
fn changed(
    context: &Context<'_>,
    before: Provider,
    changes: &ProviderChanges,
) -> Result<Provider, Rejection> {
    let changes = changes.clone();
    if let Some(mapping) = &changes.groups {
        at_most("mapped groups per provider", mapping.map.len(), MAX_MAPPED_GROUPS)?;
        for id in mapping.map.values() {
            group::must_exist(context.rows, context.account, *id, "groups")?;
        }
    }
    let provider = Provider {
        name: changes.name.unwrap_or(before.name),
        is_enabled: changes.is_enabled.unwrap_or(before.is_enabled),
        client_id: changes.client_id.unwrap_or(before.client_id),
        secret: changes.secret.unwrap_or(before.secret),
        team_id: changes.team_id.or(before.team_id),
        key_id: changes.key_id.or(before.key_id),
        scopes: changes.scopes.unwrap_or(before.scopes),
        tenants: lower_case(&changes.tenants.unwrap_or(before.tenants))?,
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
    check_kind(&provider)?;
    Ok(provider)
}

fn lower_case(list: &[Label]) -> Result<Vec<Label>, Rejection> {
    let lower = list.iter().map(|one| Label::parse(&one.as_str().to_ascii_lowercase()));
    let mut lower = lower.collect::<Result<Vec<_>, _>>()?;
    lower.sort();
    lower.dedup();
    Ok(lower)
}

fn check_lists(provider: &Provider) -> Result<(), Rejection> {
    at_most("scopes per provider", provider.scopes.len(), MAX_SCOPES)?;
    at_most("domains per provider", provider.domains.len(), MAX_DOMAINS)?;
    at_most("tenants per provider", provider.tenants.len(), MAX_DOMAINS)?;
    if provider.name.as_str().trim().is_empty() {
        return Err(Rejection::invalid(
            "name",
            "a provider must have a name, which users see when they sign in",
        ));
    }
    if !is_token(&provider.client_id) {
        return Err(Rejection::invalid(
            "client_id",
            "a client ID consists of ASCII characters, without spaces",
        ));
    }
    if !provider.scopes.iter().all(is_token) {
        return Err(Rejection::invalid("scopes", "a scope consists of ASCII characters, without spaces"));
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

fn check_kind(provider: &Provider) -> Result<(), Rejection> {
    let kind = provider.kind;
    for (field, value) in [("team_id", &provider.team_id), ("key_id", &provider.key_id)] {
        if kind == ProviderKind::Apple && !value.as_ref().is_some_and(is_token) {
            return Err(Rejection::invalid(field, "Apple requires a value, without spaces"));
        }
        if kind != ProviderKind::Apple && value.is_some() {
            return Err(only_for(field, "apple"));
        }
    }
    if provider.trusts_mfa && !kind.reauthenticates() {
        return Err(only_for("trust_mfa", "oidc` or `entra"));
    }
    if provider.groups.is_some() && matches!(kind, ProviderKind::GitHub | ProviderKind::Apple) {
        return Err(Rejection::invalid("groups", "GitHub and Apple send no groups"));
    }
    let is_oidc = matches!(kind, ProviderKind::Oidc | ProviderKind::Google | ProviderKind::Entra);
    if is_oidc && !provider.scopes.iter().any(|scope| scope.as_str() == "openid") {
        return Err(Rejection::invalid("scopes", "the scope `openid` is required"));
    }
    if kind != ProviderKind::Entra {
        return if provider.tenants.is_empty() { Ok(()) } else { Err(only_for("tenants", "entra")) };
    }
    let is_id =
        |tenant: &Label| tenant.as_str().len() == 36 && uuid::Uuid::try_parse(tenant.as_str()).is_ok();
    let is_any = matches!(provider.tenants.as_slice(), [only] if only.as_str() == ANY_TENANT);
    if provider.tenants.is_empty() || !(is_any || provider.tenants.iter().all(is_id)) {
        return Err(Rejection::invalid("tenants", "Entra requires tenant IDs (GUIDs), or only `*`"));
    }
    if is_any && provider.groups.is_some() {
        let rule = "groups cannot be mapped with `tenants: [\"*\"]`, because any tenant can send any value";
        return Err(Rejection::invalid("groups", rule));
    }
    Ok(())
}

fn is_token(text: &Label) -> bool {
    !text.as_str().is_empty() && text.as_str().bytes().all(|byte| byte.is_ascii_graphic())
}

/// Email addresses are stored with their domain in ASCII.
fn is_domain(text: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
    text.split('.').all(|part| !part.is_empty() && part.bytes().all(is_plain))
}

fn only_for(field: &str, kind: &str) -> Rejection {
    Rejection::invalid(field, &format!("this applies only to providers of the kind `{kind}`"))
}

fn at_most(what: &str, count: usize, limit: usize) -> Result<(), Rejection> {
    if count <= limit {
        Ok(())
    } else {
        Err(Rejection::LimitReached { what: what.to_owned(), limit: limit as u64 })
    }
}
