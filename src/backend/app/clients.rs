//! OAuth clients of the Keystone API: service accounts that have a title, audiences, scopes of their own and a secret.
//!
//! # Why a role for each client
//! A scope is a permission, and principals have permissions through roles. So each client has its own role, [`scope_role`],
//! whose permissions are the scopes of the client. One transaction creates or deletes both. No other code has to know scopes,
//! and the removal of a scope takes effect at once.
//!
//! # Why two secrets
//! A secret cannot be replaced everywhere at the same moment. So a rotation creates a new secret, and the previous one stays
//! valid until the next rotation, unless the caller ends it at once. At most two secrets should be valid; two concurrent
//! rotations may leave a third, which the next rotation ends.

use std::collections::BTreeSet;
use std::time::Duration;

use super::users::MintedKey;
use super::{App, Caller, Done, Failure, Request};
use crate::auth::mint::{ApiKeyForm, Mint};
use crate::auth::token;
use crate::domain::role::{self, NewRole, RoleChanges};
use crate::domain::service::{self, Client, NewApiKey, NewServiceAccount, ServiceAccount};
use crate::domain::{
    AccountId, Action, ApiKeyId, Expectation, Label, Lifetime, Noun, Permission, Principal, Read, Rejection,
    Resource, RoleName, ServiceId, Stored, UserName, membership,
};
use crate::replica::Consistency;

/// The data of a new client.
#[derive(Clone, Debug)]
pub struct NewClient {
    /// The `client_id`, which the client sends with its secret. At most [`MAX_NAME`] characters, which must be valid in a role
    /// name.
    pub name: UserName,
    pub client: Client,
    pub scopes: BTreeSet<Permission>,
    /// Roles in addition to the client's own role.
    pub roles: Vec<RoleName>,
    pub enabled: bool,
}

/// The changes to a client; `None` leaves a value as it is.
#[derive(Clone, Debug, Default)]
pub struct ClientChanges {
    pub title: Option<Label>,
    pub audiences: Option<Vec<Label>>,
    pub token_lifetime: Option<TokenLifetime>,
    pub scopes: Option<BTreeSet<Permission>>,
    pub roles: Option<Vec<RoleName>>,
    pub enabled: Option<bool>,
}

/// How long the tokens of a client are valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TokenLifetime {
    /// The default lifetime of all clients.
    Usual,
    Own(Lifetime),
}

/// The maximum length of a client's name: with its prefix, it is the name of a role.
pub const MAX_NAME: usize = 64 - PREFIX.len();

const PREFIX: &str = "client:";
/// A hundred years: a client's secret does not expire, and every program can display this date.
const NEVER: Lifetime = Lifetime::from_secs(100 * 365 * 86_400);
/// Number of tries for a change that conflicts with other changes.
const ATTEMPTS: u32 = 8;

/// The role that holds a client's own scopes.
///
/// # Errors
/// [`Rejection::Invalid`] for a name that no client can have.
pub fn scope_role(name: &UserName) -> Result<RoleName, Rejection> {
    RoleName::parse(&format!("{PREFIX}{name}"))
}

/// The client's own scopes, and its other roles.
pub fn grants_of(
    rows: &dyn Read,
    account: AccountId,
    client: &ServiceAccount,
) -> Result<(BTreeSet<Permission>, Vec<RoleName>), Rejection> {
    let own = scope_role(&client.name).ok();
    let scopes = match &own {
        Some(name) => role::find(rows, account, name)?.map(|row| row.value.permissions),
        None => None,
    };
    let mut roles = membership::roles_of(rows, account, &Principal::Service(client.id))?;
    roles.retain(|role| Some(role) != own.as_ref());
    Ok((scopes.unwrap_or_default(), roles))
}

impl App {
    /// Creates a client with its secret.
    ///
    /// # Errors
    /// [`Rejection::NameTaken`] or [`Rejection::RoleExists`] if the name is taken.
    pub async fn create_client(
        &self,
        caller: &Caller,
        new: NewClient,
        request: &Request,
    ) -> Result<(ServiceId, MintedKey, Done), Failure> {
        let mut mint = self.mint(request)?;
        let id = ServiceId::new(mint.uuid()?);
        let (minted, key) = new_secret(&mut mint)?;
        let own = scope_role(&new.name)?;
        let mut roles = new.roles;
        roles.push(own.clone());
        let role = NewRole { name: own, description: None, permissions: new.scopes };
        let client = Some(new.client);
        let account = NewServiceAccount { id, name: new.name, roles, key, client };
        let mut actions = vec![Action::CreateRole(role), Action::CreateServiceAccount(account)];
        if !new.enabled {
            actions.push(Action::SetServiceStatus { service: id, active: false });
        }
        let command = caller.command(request, Vec::new(), Action::Transaction(actions));
        let done = self.execute(&command, request).await?;
        Ok((id, minted, done))
    }

    /// Changes a client: all changes take effect, or none. `seen` is the revision that the caller has read, if the caller gives
    /// a precondition. Without it, a change that conflicts with another is tried again.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the change; [`Failure::Busy`] after too many conflicts.
    pub async fn change_client(
        &self,
        caller: &Caller,
        id: ServiceId,
        changes: &ClientChanges,
        seen: Option<u64>,
        request: &Request,
    ) -> Result<Done, Failure> {
        for attempt in 1..=ATTEMPTS {
            let view = self.view(Consistency::Linearizable, request.deadline).await?;
            let (stored, client) = find(&view, caller.account(), id)?;
            let about = Resource::shown_with_roles(&view, Principal::Service(id))?;
            let revision = match seen {
                Some(seen) => seen,
                None => about.revision(&view, caller.account())?,
            };
            let mut expect = vec![Expectation { resource: about, revision }];
            let action = Action::SetClient { service: id, client: changes.client(&client) };
            let mut actions = changes.actions(&view, caller.account(), &stored.value, &mut expect)?;
            actions.push(action);
            let command = caller.command(request, expect, Action::Transaction(actions));
            match self.execute(&command, &request.step(attempt)).await {
                Err(Failure::Rejected(Rejection::PreconditionFailed { .. })) if seen.is_none() => {}
                other => return other,
            }
        }
        Err(Failure::Busy { retry_after: Duration::from_secs(1) })
    }

    /// Deletes a client, its secrets, its tokens and the role that holds its scopes.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the deletion.
    pub async fn delete_client(
        &self,
        caller: &Caller,
        id: ServiceId,
        expect: Vec<Expectation>,
        request: &Request,
    ) -> Result<Done, Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        let first = self.rows_found_first(&view, request);
        let rows = first.as_ref().unwrap_or(&view);
        let (stored, _) = find(rows, caller.account(), id)?;
        let own = scope_role(&stored.value.name)?;
        let mut actions = vec![Action::DeleteServiceAccount { service: id }];
        if role::find(rows, caller.account(), &own)?.is_some() {
            actions.push(Action::DeleteRole { role: own });
        }
        self.execute(&caller.command(request, expect, Action::Transaction(actions)), request).await
    }

    /// Creates a new secret for a client. The newest of the old secrets stays valid, unless `at_once`; the others end. If a
    /// secret ends, the client's tokens end too: the client may have received one of them for that secret.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the new secret.
    pub async fn rotate_secret(
        &self,
        caller: &Caller,
        id: ServiceId,
        at_once: bool,
        request: &Request,
    ) -> Result<(MintedKey, Done), Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        find(&view, caller.account(), id)?;
        let now = self.now(&view);
        let mut live: Vec<_> = service::list_keys(&view, caller.account(), id)?
            .into_iter()
            .map(|row| row.value)
            .filter(|key| key.is_good(now))
            .collect();
        live.sort_by_key(|key| std::cmp::Reverse(key.created_at));
        let ended = live.iter().skip(usize::from(!at_once));
        let mut actions: Vec<_> =
            ended.map(|key| Action::RevokeApiKey { service: id, key: key.id }).collect();
        let (minted, key) = new_secret(&mut self.mint(request)?)?;
        actions.push(Action::AddApiKey { service: id, key });
        let command = caller.command(request, Vec::new(), Action::Transaction(actions));
        Ok((minted, self.execute(&command, request).await?))
    }
}

impl ClientChanges {
    /// The actions that change the client from its state in `rows`. Adds the revisions that must be unchanged by then to
    /// `expect`.
    fn actions(
        &self,
        rows: &dyn Read,
        account: AccountId,
        before: &ServiceAccount,
        expect: &mut Vec<Expectation>,
    ) -> Result<Vec<Action>, Rejection> {
        let id = before.id;
        let own = scope_role(&before.name)?;
        let mut actions = Vec::new();
        let role = role::find(rows, account, &own)?;
        // An administrator may have deleted this role like any other role.
        let has_own = role.is_some() || self.scopes.is_some();
        if let Some(wanted) = &self.scopes {
            let revision = role.as_ref().map_or(0, |row| row.revision);
            expect.push(Expectation { resource: Resource::Role(own.clone()), revision });
            actions.push(match role {
                Some(Stored { value: role, .. }) => {
                    let add = wanted.difference(&role.permissions).cloned().collect();
                    let remove = role.permissions.difference(wanted).cloned().collect();
                    let changes = RoleChanges { description: None, add, remove };
                    Action::UpdateRole { role: own.clone(), changes }
                }
                None => Action::CreateRole(NewRole {
                    name: own.clone(),
                    description: None,
                    permissions: wanted.clone(),
                }),
            });
        }
        if self.scopes.is_some() || self.roles.is_some() {
            let mut roles = match &self.roles {
                Some(roles) => roles.clone(),
                None => grants_of(rows, account, before)?.1,
            };
            roles.extend(has_own.then_some(own));
            actions.push(Action::SetRoles { principal: Principal::Service(id), roles });
        }
        if let Some(active) = self.enabled {
            actions.push(Action::SetServiceStatus { service: id, active });
        }
        Ok(actions)
    }

    fn client(&self, before: &Client) -> Client {
        Client {
            title: self.title.clone().unwrap_or_else(|| before.title.clone()),
            audiences: self.audiences.clone().unwrap_or_else(|| before.audiences.clone()),
            token_lifetime: match self.token_lifetime {
                None => before.token_lifetime,
                Some(TokenLifetime::Usual) => None,
                Some(TokenLifetime::Own(lifetime)) => Some(lifetime),
            },
        }
    }
}

/// The service account and the client data for that id. A service account without client data is not found.
///
/// # Errors
/// [`Rejection::NotFound`] if there is no such client.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    id: ServiceId,
) -> Result<(Stored<ServiceAccount>, Client), Rejection> {
    let found = service::find(rows, account, id)?;
    let client = found.and_then(|row| row.value.client.clone().map(|client| (row, client)));
    client.ok_or(Rejection::NotFound(Noun::ServiceAccount))
}

fn new_secret(mint: &mut Mint) -> Result<(MintedKey, NewApiKey), Failure> {
    let minted = MintedKey { id: ApiKeyId::new(mint.uuid()?), key: mint.api_key(ApiKeyForm::Prefixed)? };
    let hash = token::hash(minted.key.expose());
    let key = NewApiKey { id: minted.id, hash, label: None, lifetime: NEVER };
    Ok((minted, key))
}
