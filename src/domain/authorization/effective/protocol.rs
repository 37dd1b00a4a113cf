//! Which clients are applications, and how users reach them.

use super::Tracer;
use crate::openid::access::{self, Access};
use crate::openid::client::{self, Client};
use crate::openid::{keycloak, proxy};
use crate::{AccountId, Principal, Read, Rejection, ldap, provisioning, saml};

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
    Ok(!list_configured(rows, account, client, false)?.is_empty()
        || keycloak::list_named_audiences(rows, account)?.contains(&client.id))
}

/// The applications that users reach now, each with the protocols by which they do.
pub(super) fn list_reached(
    rows: &dyn Read,
    account: AccountId,
) -> Result<Vec<(Client, Vec<Protocol>)>, Rejection> {
    let audiences = keycloak::list_named_audiences(rows, account)?;

    let mut reached = Vec::new();
    for client in client::list(rows, account, None, usize::MAX)?.into_iter().map(|row| row.value) {
        let mut protocols = list_configured(rows, account, &client, audiences.contains(&client.id))?;
        protocols.retain(|protocol| client.is_enabled || protocol.outlasts_disabling());
        if !protocols.is_empty() {
            reached.push((client, protocols));
        }
    }
    Ok(reached)
}

/// The applications to which a path of the user leads, ordered by name.
pub(super) fn list_applications(tracer: &Tracer<'_>) -> Result<Vec<(Client, Vec<Protocol>)>, Rejection> {
    let Tracer { rows, account, .. } = *tracer;
    let roles = tracer.list_roles()?;

    let mut applications = Vec::new();
    for (client, protocols) in list_reached(rows, account)? {
        let rule = access::of(rows, account, &client.id)?.unwrap_or_else(Access::open);
        let is_named = matches!(tracer.principal(), Principal::User(user) if rule.users.contains(&user));
        if rule.everyone || is_named || rule.names_any(tracer.reached(), &roles) {
            applications.push((client, protocols));
        }
    }

    applications.sort_by_cached_key(|(client, _)| client.name.as_str().to_lowercase());
    Ok(applications)
}

fn list_configured(
    rows: &dyn Read,
    account: AccountId,
    client: &Client,
    is_audience: bool,
) -> Result<Vec<Protocol>, Rejection> {
    let all = [
        (Protocol::Oidc, !client.grants.is_empty()),
        (Protocol::Saml, saml::application::of(rows, account, &client.id)?.is_some()),
        (Protocol::ForwardAuth, proxy::of(rows, account, &client.id)?.is_some()),
        (Protocol::Ldap, ldap::of(rows, account, &client.id)?.is_some()),
        (Protocol::Api, is_audience || !client.resources.is_empty()),
        (Protocol::Scim, provisioning::is_provisioned(rows, account, &client.id)),
    ];
    Ok(all.into_iter().filter(|(_, is_used)| *is_used).map(|(protocol, _)| protocol).collect())
}
