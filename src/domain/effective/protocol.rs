//! Which clients are applications, and how users reach them.

use crate::openid::client::Client;
use crate::openid::proxy;
use crate::{AccountId, Read, Rejection, ldap, saml};

/// How users reach an application.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    Oidc,
    Saml,
    ForwardAuth,
    Ldap,
    /// Other applications get tokens for it in the user's name.
    Api,
}

/// Whether users reach a client by any protocol. They do not reach a machine-to-machine client.
pub fn is_application(rows: &dyn Read, account: AccountId, client: &Client) -> Result<bool, Rejection> {
    Ok(!protocols_of(rows, account, client)?.is_empty())
}

pub fn protocols_of(
    rows: &dyn Read,
    account: AccountId,
    client: &Client,
) -> Result<Vec<Protocol>, Rejection> {
    let all = [
        (Protocol::Oidc, !client.grants.is_empty()),
        (Protocol::Saml, saml::application::of(rows, account, &client.id)?.is_some()),
        (Protocol::ForwardAuth, proxy::of(rows, account, &client.id)?.is_some()),
        (Protocol::Ldap, ldap::of(rows, account, &client.id)?.is_some()),
        (Protocol::Api, !client.resources.is_empty()),
    ];
    Ok(all.into_iter().filter(|(_, is_used)| *is_used).map(|(protocol, _)| protocol).collect())
}
