//! Which clients are applications, and how users reach them.

use crate::openid::access::{self, Access};
use crate::openid::client::{self, Client};
use crate::openid::proxy;
use crate::{AccountId, Principal, Read, Rejection, UserId, ldap, provisioning, saml};

/// How users reach an application.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    Oidc,
    Saml,
    ForwardAuth,
    Ldap,
    /// Other applications get tokens for it in the user's name.
    Api,
    /// It is provisioned, so the user has an account there.
    Scim,
}

impl Protocol {
    /// Other applications still get tokens for a disabled API, and provisioned accounts stay active.
    const fn outlasts_disabling(self) -> bool {
        match self {
            Self::Api | Self::Scim => true,
            Self::Oidc | Self::Saml | Self::ForwardAuth | Self::Ldap => false,
        }
    }
}

/// Whether users reach a client by any protocol. They do not reach a machine-to-machine client.
pub fn is_application(rows: &dyn Read, account: AccountId, client: &Client) -> Result<bool, Rejection> {
    Ok(!list_configured(rows, account, client)?.is_empty())
}

/// The protocols by which users reach a client now.
pub fn protocols_of(
    rows: &dyn Read,
    account: AccountId,
    client: &Client,
) -> Result<Vec<Protocol>, Rejection> {
    let mut protocols = list_configured(rows, account, client)?;
    protocols.retain(|protocol| client.is_enabled || protocol.outlasts_disabling());
    Ok(protocols)
}

/// The applications that a user reaches now, ordered by name.
pub(super) fn list_applications(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Vec<(Client, Vec<Protocol>)>, Rejection> {
    let mut applications = Vec::new();
    for client in client::list(rows, account, None, usize::MAX)?.into_iter().map(|row| row.value) {
        let rule = access::of(rows, account, &client.id)?.unwrap_or_else(Access::open);
        if rule.admits(rows, account, &Principal::User(user))?.is_some() {
            let protocols = protocols_of(rows, account, &client)?;
            applications.push((client, protocols));
        }
    }

    applications.retain(|(_, protocols)| !protocols.is_empty());
    applications.sort_by_cached_key(|(client, _)| client.name.as_str().to_lowercase());
    Ok(applications)
}

fn list_configured(rows: &dyn Read, account: AccountId, client: &Client) -> Result<Vec<Protocol>, Rejection> {
    let all = [
        (Protocol::Oidc, !client.grants.is_empty()),
        (Protocol::Saml, saml::application::of(rows, account, &client.id)?.is_some()),
        (Protocol::ForwardAuth, proxy::of(rows, account, &client.id)?.is_some()),
        (Protocol::Ldap, ldap::of(rows, account, &client.id)?.is_some()),
        (Protocol::Api, !client.resources.is_empty()),
        (Protocol::Scim, provisioning::is_provisioned(rows, account, &client.id)),
    ];
    Ok(all.into_iter().filter(|(_, is_used)| *is_used).map(|(protocol, _)| protocol).collect())
}
