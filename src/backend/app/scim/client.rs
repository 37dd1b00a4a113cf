//! Authenticates a directory by its key.
//!
//! The key opens no session, so there is none to revoke: each request looks the key up, and each command checks it again.

use conclave_cluster::state::View;
use conclave_scim::ResourceType;
use uuid::Uuid;

use super::scope::Scope;
use crate::app::{App, Failure, Request};
use crate::auth::token;
use crate::domain::{AccountId, Actor, GroupId, Rejection, UserId, directory, organization};
use crate::leader::Gate;
use crate::replica::Consistency;

/// A directory that has authenticated one request, and the rows at that moment.
#[derive(Clone, Debug)]
pub struct ScimClient {
    pub account: AccountId,
    pub(super) scope: Scope,
    pub actor: Actor,
    /// The base URL.
    pub base: String,
    pub(super) view: View,
}

impl App {
    /// Authenticates a bearer token of the form `ACCOUNT.KEY`.
    ///
    /// Only wrong keys count against the limit of their source: all tenants of Entra share its IP addresses.
    pub async fn scim_client(&self, token: &str, request: &Request) -> Result<ScimClient, Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        let Some((account, scope, actor)) = self.directory_of(&view, token)? else {
            self.admit(Gate::Service, None, request).await?;
            return Err(Rejection::Unauthenticated.into());
        };
        Ok(ScimClient { account, scope, actor, base: self.directory_url(&view)?, view })
    }

    /// Whether this node's own rows, which may be behind, have a directory with this token. It authorizes nothing.
    pub fn knows_scim_token(&self, token: &str) -> bool {
        self.directory_of(&self.cluster.view(), token).is_ok_and(|found| found.is_some())
    }

    fn directory_of(&self, view: &View, token: &str) -> Result<Option<(AccountId, Scope, Actor)>, Rejection> {
        let Some((account, key)) = token.split_once('.') else { return Ok(None) };
        let Ok(account) = AccountId::parse(account) else { return Ok(None) };
        let (key, now) = (token::hash(key), self.now(view));
        if let Some((directory, actor)) = directory::authenticate(view, account, &key, now)? {
            return Ok(Some((account, Scope::Account(directory), actor)));
        }

        let found = organization::scim::authenticate(view, account, &key, now)?;
        let scope =
            found.map(|client| Scope::Organization { id: client.organization, directory: client.id, key });
        Ok(scope.map(|scope| (account, scope, Actor::Anonymous)))
    }
}

impl ScimClient {
    /// The revision of a resource, which is its version.
    pub fn revision(&self, of: ResourceType, id: Uuid) -> Result<u64, Rejection> {
        Ok(match of {
            ResourceType::User => self.user(UserId::new(id))?.revision,
            ResourceType::Group => self.group(GroupId::new(id))?.revision,
        })
    }
}
