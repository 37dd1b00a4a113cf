//! Resources: the APIs that tokens can be issued for (RFC 8707), each with the clients that represent it.

use serde::{Deserialize, Serialize};

use super::client::{self, Client, ClientId, ClientSetting, GrantType};
use super::options::{self, Options};
use crate::authority::permission;
use crate::compatibility::WITHHOLDS_SCOPES;
use crate::rows::{self, tables};
use crate::{AccountId, Context, Label, Permission, Read, Rejection, level};

/// The clients that represent a resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceOwner {
    pub client: ClientId,
    /// The URI as it was registered, and as it appears in tokens.
    pub resource: Label,
    /// Further clients, for an API that runs as several services.
    #[serde(deserialize_with = "rows::added")]
    pub others: Vec<ClientId>,
}

/// The most clients of one resource.
const MAX_CLIENTS: usize = 50;

impl ResourceOwner {
    /// All clients that represent the resource.
    pub fn clients(&self) -> impl Iterator<Item = &ClientId> {
        std::iter::once(&self.client).chain(&self.others)
    }
}

/// The clients that represent a resource, and its registered URI.
pub fn owner_of(
    rows: &dyn Read,
    account: AccountId,
    resource: &str,
) -> Result<Option<ResourceOwner>, Rejection> {
    let Some(key) = resource_key(resource) else { return Ok(None) };
    Ok(tables::RESOURCE.get(rows, account, key.as_bytes())?.map(|row| row.value))
}

/// The scopes that users get without a permission at all of these resources. A scope that is open at only one API is not
/// included, because the token would also be valid at the others.
pub fn open_scopes(
    rows: &dyn Read,
    account: AccountId,
    resources: &[Label],
) -> Result<Vec<Permission>, Rejection> {
    list_common_scopes(rows, account, resources, |api| Ok(api.open_scopes))
}

/// The permissions that dynamic clients may request as scopes at all of these resources. A token gets those that its user holds.
pub fn offered_scopes(
    rows: &dyn Read,
    account: AccountId,
    resources: &[Label],
) -> Result<Vec<Permission>, Rejection> {
    if level::of(rows)? < level::OFFERED_SCOPES {
        return Ok(Vec::new());
    }

    let mut scopes = list_common_scopes(rows, account, resources, |api| {
        let is_offered = !api.scopes.is_empty() && has_offer(&api, &options::of(rows, account, &api.id)?);
        Ok(if is_offered { api.scopes } else { Vec::new() })
    })?;
    scopes.retain(|scope| !permission::is_administrative(scope.as_str()) && !scope.as_str().ends_with('*'));
    Ok(scopes)
}

/// Whether only `withhold_scopes` keeps dynamic clients from getting the `scopes` of this client.
pub fn withholds_offer(rows: &dyn Read, account: AccountId, client: &Client) -> Result<bool, Rejection> {
    if client.scopes.is_empty() || client.resources.is_empty() {
        return Ok(false);
    }

    let options = options::of(rows, account, &client.id)?;
    Ok(options.withholds_scopes && has_offer(client, &Options { withholds_scopes: false, ..options }))
}

/// See [`Options::withholds_scopes`]. It is off below the level that can store it.
pub(super) fn withholds_scopes(
    rows: &dyn Read,
    account: AccountId,
    id: &ClientId,
) -> Result<bool, Rejection> {
    if level::of(rows)? < level::EARLIER_DEFAULTS {
        return Ok(false);
    }

    let Some(row) = client::find(rows, account, id)? else { return Ok(false) };
    WITHHOLDS_SCOPES.is_on(rows, account, id.as_str().as_bytes(), row.value.updated_at)
}

/// Whether these settings turn the `scopes` of a client into an offer to dynamic clients.
pub(crate) fn starts_offer(client: &Client, options: &Options, settings: &[ClientSetting]) -> bool {
    let mut after = client.clone();
    for setting in settings {
        after.set(setting);
    }
    !has_offer(client, options) && has_offer(&after, &options.with(settings))
}

/// Whether the client has `scopes`, and is only an API. Otherwise they are meant for its own tokens.
fn has_offer(client: &Client, options: &Options) -> bool {
    !client.scopes.is_empty()
        && !options.withholds_scopes
        && !client.resources.is_empty()
        && client.redirect_uris.is_empty()
        && client.exchanges_for.is_empty()
        && client.acts_as.is_none()
        && !client.grants.contains(&GrantType::DeviceCode)
        && options.prefixes.redirect.is_empty()
        && options.other_protocol().is_none()
        // A review of credentials can remove the redirect URIs of such a client.
        && options.api_access.is_none()
}

/// The scopes that each of these resources has in one of its enabled clients.
fn list_common_scopes(
    rows: &dyn Read,
    account: AccountId,
    resources: &[Label],
    scopes_of: impl Fn(Client) -> Result<Vec<Permission>, Rejection>,
) -> Result<Vec<Permission>, Rejection> {
    let mut everywhere: Option<Vec<Permission>> = None;
    for resource in resources {
        let mut here = Vec::new();
        let owner = owner_of(rows, account, resource.as_str())?;
        for id in owner.iter().flat_map(ResourceOwner::clients) {
            if let Some(client) = client::find(rows, account, id)?
                && client.value.is_enabled
            {
                here.extend(scopes_of(client.value)?);
            }
        }
        if let Some(before) = &mut everywhere {
            before.retain(|scope| here.contains(scope));
        } else {
            everywhere = Some(here);
        }
    }
    Ok(everywhere.unwrap_or_default())
}

/// Registers a client for these resources.
pub(super) fn claim(
    context: &mut Context<'_>,
    client: &ClientId,
    resources: &[Label],
) -> Result<(), Rejection> {
    for resource in resources {
        let key = resource_key(resource.as_str()).ok_or_else(|| malformed("resources"))?;
        let known = tables::RESOURCE.get(context.rows, context.account, key.as_bytes())?.map(|row| row.value);
        let owner = match known {
            None => ResourceOwner { client: client.clone(), resource: resource.clone(), others: Vec::new() },
            // The URI appears in tokens in one spelling, and each service compares it with its own setting.
            Some(known) if known.resource != *resource => {
                let how =
                    format!("this resource is registered already as {}: write it the same", known.resource);
                return Err(Rejection::invalid("resources", &how));
            }
            Some(known) if known.clients().any(|one| one == client) => continue,
            Some(known) if known.clients().count() >= MAX_CLIENTS => {
                let what = "clients that answer for one resource".to_owned();
                return Err(Rejection::LimitReached { what, limit: MAX_CLIENTS as u64 });
            }
            Some(mut known) => {
                known.others.push(client.clone());
                known
            }
        };
        tables::RESOURCE.put(context.rows, context.account, key.as_bytes(), &owner)?;
    }
    Ok(())
}

/// Removes a client from these resources.
pub(super) fn release(
    context: &mut Context<'_>,
    client: &ClientId,
    resources: &[Label],
) -> Result<(), Rejection> {
    for key in resources.iter().filter_map(|resource| resource_key(resource.as_str())) {
        let key = key.as_bytes();
        let Some(row) = tables::RESOURCE.get(context.rows, context.account, key)? else { continue };
        let mut left = row.value.clients().filter(|one| *one != client).cloned();
        if let Some(first) = left.next() {
            let owner =
                ResourceOwner { client: first, resource: row.value.resource.clone(), others: left.collect() };
            tables::RESOURCE.put(context.rows, context.account, key, &owner)?;
        } else {
            tables::RESOURCE.delete(context.rows, context.account, key);
        }
    }
    Ok(())
}

/// The normalized form of a resource URI: scheme and host in lower case, no slash at the end. `None` if the text is no
/// absolute URI or has a fragment.
pub fn resource_key(text: &str) -> Option<String> {
    let (scheme, rest) =
        text.split_once(':').filter(|(scheme, rest)| !scheme.is_empty() && !rest.is_empty())?;
    let is_scheme = scheme.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+.-".contains(&byte));
    if !is_scheme || !text.bytes().all(|byte| byte.is_ascii_graphic()) || text.contains('#') {
        return None;
    }
    let (host, path) = match rest.strip_prefix("//") {
        Some(rest) => rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len())),
        None => ("", rest),
    };
    let slashes = if rest.starts_with("//") { "//" } else { "" };
    let path = path.strip_suffix('/').unwrap_or(path);
    Some(format!("{}:{slashes}{}{path}", scheme.to_ascii_lowercase(), host.to_ascii_lowercase()))
}

pub(super) fn malformed(field: &str) -> Rejection {
    Rejection::invalid(field, "a resource is an absolute URI without a fragment: https://api.example.com")
}
