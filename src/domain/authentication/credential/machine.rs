//! Who may know the credentials of a service account: its API keys, and the secrets, keys and federated credentials of the clients
//! that act as it.
//!
//! Unlike those of a [user](super::origin), each has its own authors, so that a promotion revokes no more than it must. A credential
//! without an entry is from an earlier release, and its author is unknown.
//!
//! A second table has all authors, including the holders of `*`. Only the rule of [independence](crate::governance::independence)
//! reads it.

mod changes;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::clients::{self, Cause};
use super::origin::AuthorSet;
use super::redirects;
use crate::openid::client::{self, ClientId, ClientKeys};
use crate::openid::federated::{self, FederatedCredentialId};
use crate::openid::secret::{self, ClientSecretId};
use crate::rows::Table;
use crate::rows::tables::{self, KEY_AUTHORS, MACHINE_AUTHORS};
use crate::{
    AccountId, ApiKeyId, Context, Principal, Read, Rejection, ServiceId, Timestamp, live_keys, service,
};
pub(crate) use changes::{find_changes, record_authors};

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum MachineCredential {
    ApiKey(ApiKeyId),
    Secret(ClientSecretId),
    /// `jwks` or `jwks_uri`.
    PublicKeys,
    Federated(FederatedCredentialId),
}

/// The authors of the credentials of one `Machine`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MachineAuthors {
    pub(crate) by_credential: BTreeMap<MachineCredential, AuthorSet>,
    /// Those of removed secrets and public keys, whose tokens stay valid.
    pub(crate) of_tokens: AuthorSet,
    pub(crate) tokens_until: Timestamp,
}

/// What has machine credentials.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Machine {
    Service(ServiceId),
    /// With the service account that it acts as.
    Client(ClientId, Option<ServiceId>),
}

/// The clients of each service account, including those without recorded authors. Read it once for a command.
pub(super) struct LinkedClients(BTreeMap<ServiceId, Vec<ClientId>>);

impl MachineCredential {
    /// As the API names it. It counts in the digest.
    pub const fn kind(self) -> &'static str {
        match self {
            Self::ApiKey(_) => "api_key",
            Self::Secret(_) => "client_secret",
            Self::PublicKeys => "public_keys",
            Self::Federated(_) => "federated_credential",
        }
    }

    pub fn id(self) -> Option<uuid::Uuid> {
        match self {
            Self::ApiKey(id) => Some(*id.uuid()),
            Self::Secret(ClientSecretId(id)) | Self::Federated(FederatedCredentialId(id)) => Some(id),
            Self::PublicKeys => None,
        }
    }
}

impl MachineAuthors {
    const NONE: Self = Self {
        by_credential: BTreeMap::new(),
        of_tokens: AuthorSet { principals: BTreeSet::new(), has_unknown: false },
        tokens_until: Timestamp(0),
    };

    fn without_unnamed(mut self) -> Self {
        self.by_credential.retain(|_, set| !set.principals.is_empty());
        self
    }
}

impl Machine {
    pub(super) const fn client(&self) -> Option<&ClientId> {
        match self {
            Self::Service(_) => None,
            Self::Client(id, _) => Some(id),
        }
    }

    pub(super) const fn service(&self) -> Option<ServiceId> {
        match self {
            Self::Service(id) => Some(*id),
            Self::Client(_, service) => *service,
        }
    }

    /// Each credential that it has, with its authors.
    pub(super) fn read_authors(
        &self,
        rows: &dyn Read,
        account: AccountId,
        now: Timestamp,
    ) -> Result<MachineAuthors, Rejection> {
        self.read_authors_in(&MACHINE_AUTHORS, rows, account, now)
    }

    fn read_authors_in(
        &self,
        table: &Table<MachineAuthors>,
        rows: &dyn Read,
        account: AccountId,
        now: Timestamp,
    ) -> Result<MachineAuthors, Rejection> {
        let mut stored = self.read_stored(table, rows, account, now)?;
        let mut by_credential = BTreeMap::new();
        for credential in self.list_credentials(rows, account, now)? {
            by_credential
                .insert(credential, stored.by_credential.remove(&credential).unwrap_or(AuthorSet::UNKNOWN));
        }
        Ok(MachineAuthors { by_credential, ..stored })
    }

    /// Makes these the only authors of all its credentials.
    pub(super) fn replace_authors(&self, context: &mut Context<'_>, by: &AuthorSet) -> Result<(), Rejection> {
        let credentials = self.list_credentials(context.rows, context.account, context.at)?;
        let by_credential = credentials.into_iter().map(|credential| (credential, by.clone())).collect();

        let stored = self.read_stored(&MACHINE_AUTHORS, context.rows, context.account, context.at)?;
        self.store(&MACHINE_AUTHORS, context, &MachineAuthors { by_credential, ..stored })
    }

    /// Keeps only those who confirm the credentials: nobody can vouch for their own independence.
    pub(super) fn retain_key_authors(
        &self,
        context: &mut Context<'_>,
        confirmers: &BTreeSet<Principal>,
    ) -> Result<(), Rejection> {
        let mut stored = self.read_stored(&KEY_AUTHORS, context.rows, context.account, context.at)?;
        for set in stored.by_credential.values_mut() {
            set.principals.retain(|author| confirmers.contains(author));
        }
        self.store(&KEY_AUTHORS, context, &stored.without_unnamed())
    }

    /// All who have set one of its credentials, whatever their rights.
    fn list_key_authors(
        &self,
        rows: &dyn Read,
        account: AccountId,
        now: Timestamp,
    ) -> Result<BTreeSet<Principal>, Rejection> {
        let authors = self.read_authors_in(&KEY_AUTHORS, rows, account, now)?;
        Ok(authors
            .by_credential
            .into_values()
            .chain([authors.of_tokens])
            .flat_map(|set| set.principals)
            .collect())
    }

    /// Revokes these credentials, and ends all sessions of the service account.
    pub(super) fn revoke(
        &self,
        context: &mut Context<'_>,
        credentials: &[MachineCredential],
    ) -> Result<(), Rejection> {
        for credential in credentials {
            match (self, *credential) {
                (Self::Service(id), MachineCredential::ApiKey(key)) => {
                    service::revoke_key(context, *id, key)?;
                }
                (Self::Client(id, _), MachineCredential::Secret(secret)) => {
                    clients::revoke(context, id, Cause::SecretRevoked, Some(secret.0))?;
                }
                (Self::Client(id, _), MachineCredential::Federated(trust)) => {
                    clients::revoke(context, id, Cause::FederatedCredentialDeleted, Some(trust.0))?;
                }
                (Self::Client(id, _), MachineCredential::PublicKeys) => client::remove_keys(context, id)?,
                (Self::Service(_), _) | (Self::Client(..), MachineCredential::ApiKey(_)) => {
                    return Err(Rejection::Damaged);
                }
            }
        }

        // A client outlives its service account.
        if let Some(id) = self.service()
            && service::find(context.rows, context.account, id)?.is_some()
        {
            service::next_epoch(context, id)?;
        }

        let by_credential = self.read_authors(context.rows, context.account, context.at)?.by_credential;
        self.store(&MACHINE_AUTHORS, context, &MachineAuthors { by_credential, ..MachineAuthors::NONE })
    }

    /// An expired secret counts, because its tokens outlive it. Those of an API key do not.
    fn list_credentials(
        &self,
        rows: &dyn Read,
        account: AccountId,
        now: Timestamp,
    ) -> Result<Vec<MachineCredential>, Rejection> {
        match self {
            Self::Service(id) => {
                let keys = live_keys::read_candidates(&tables::API_KEY, rows, account, id.uuid())?;
                Ok(keys
                    .iter()
                    .filter(|key| key.is_good(now))
                    .map(|key| MachineCredential::ApiKey(key.id))
                    .collect())
            }
            Self::Client(id, _) => {
                let has_keys =
                    client::find(rows, account, id)?.is_some_and(|row| row.value.keys != ClientKeys::None);
                let mut all = Vec::from_iter(has_keys.then_some(MachineCredential::PublicKeys));
                all.extend(
                    secret::list(rows, account, id)?.iter().map(|one| MachineCredential::Secret(one.id)),
                );
                all.extend(
                    federated::list(rows, account, id)?
                        .iter()
                        .map(|one| MachineCredential::Federated(one.id)),
                );
                Ok(all)
            }
        }
    }

    /// It may name credentials that have expired, or that a restore has dropped.
    fn read_stored(
        &self,
        table: &Table<MachineAuthors>,
        rows: &dyn Read,
        account: AccountId,
        now: Timestamp,
    ) -> Result<MachineAuthors, Rejection> {
        let mut stored = table.get(rows, account, &self.key())?.map_or(MachineAuthors::NONE, |row| row.value);
        if stored.tokens_until <= now {
            stored.of_tokens = AuthorSet::default();
        }
        Ok(stored)
    }

    fn store(
        &self,
        table: &Table<MachineAuthors>,
        context: &mut Context<'_>,
        authors: &MachineAuthors,
    ) -> Result<(), Rejection> {
        let is_needed = !authors.by_credential.is_empty() || !authors.of_tokens.is_empty();
        table.set(context.rows, context.account, &self.key(), is_needed.then_some(authors))
    }

    /// The service account comes first, so that one scan finds its clients.
    fn key(&self) -> Vec<u8> {
        let client = self.client().map_or("", ClientId::as_str);
        let prefix = self.service().map_or_else(|| vec![0], |id| Principal::Service(id).key());
        [prefix.as_slice(), client.as_bytes()].concat()
    }
}

impl LinkedClients {
    pub(super) fn read(rows: &dyn Read, account: AccountId) -> Result<Self, Rejection> {
        let mut clients = BTreeMap::<ServiceId, Vec<ClientId>>::new();
        for row in client::list(rows, account, None, usize::MAX)? {
            if let Some(service) = row.value.acts_as {
                clients.entry(service).or_default().push(row.value.id);
            }
        }
        Ok(Self(clients))
    }

    /// The service account itself, and its clients.
    pub(super) fn machines_of(&self, service: ServiceId) -> Vec<Machine> {
        let clients = self.0.get(&service).into_iter().flatten();
        let clients = clients.map(|id| Machine::Client(id.clone(), Some(service)));
        std::iter::once(Machine::Service(service)).chain(clients).collect()
    }
}

/// The number of secrets, key sets, federated credentials and redirect targets of a client.
pub(crate) fn count_of_client(
    rows: &dyn Read,
    account: AccountId,
    id: &ClientId,
    now: Timestamp,
) -> Result<usize, Rejection> {
    let credentials = Machine::Client(id.clone(), None).list_credentials(rows, account, now)?;
    Ok(credentials.len() + redirects::list_targets(rows, account, id)?.len())
}

/// The recorded authors of a client's credentials and redirect targets. They may have the tokens of its users.
pub(crate) fn list_client_authors(
    rows: &dyn Read,
    account: AccountId,
    id: &ClientId,
    now: Timestamp,
) -> Result<BTreeSet<Principal>, Rejection> {
    let service = client::find(rows, account, id)?.and_then(|row| row.value.acts_as);
    let machine = Machine::Client(id.clone(), service);
    let authors = machine.read_authors(rows, account, now)?;
    let targets = redirects::read_authors(rows, account, id)?;

    let sets = authors.by_credential.into_values().chain(targets.into_values()).chain([authors.of_tokens]);
    Ok(sets.flat_map(|set| set.principals).chain(machine.list_key_authors(rows, account, now)?).collect())
}

/// All who have set a credential that signs in as the service account, whatever their rights.
pub(super) fn list_key_authors(
    rows: &dyn Read,
    account: AccountId,
    service: ServiceId,
    now: Timestamp,
) -> Result<BTreeSet<Principal>, Rejection> {
    let mut all = BTreeSet::new();
    for machine in list_recorded_in(&KEY_AUTHORS, rows, account, service)? {
        all.extend(machine.list_key_authors(rows, account, now)?);
    }
    Ok(all)
}

/// The machines of a service account that have recorded authors.
pub(super) fn list_recorded(
    rows: &dyn Read,
    account: AccountId,
    service: ServiceId,
) -> Result<Vec<Machine>, Rejection> {
    list_recorded_in(&MACHINE_AUTHORS, rows, account, service)
}

fn list_recorded_in(
    table: &Table<MachineAuthors>,
    rows: &dyn Read,
    account: AccountId,
    service: ServiceId,
) -> Result<Vec<Machine>, Rejection> {
    let prefix = Principal::Service(service).key();
    let mut machines = Vec::new();
    for (key, _) in table.scan(rows, account, &prefix, None, usize::MAX)? {
        machines.push(match key.get(prefix.len()..) {
            None | Some([]) => Machine::Service(service),
            Some(client) => Machine::Client(client_in(client)?, Some(service)),
        });
    }
    Ok(machines)
}

/// The recorded authors of everything that signs in as the service account.
pub(super) fn authors_of_service(
    rows: &dyn Read,
    account: AccountId,
    service: ServiceId,
    now: Timestamp,
) -> Result<AuthorSet, Rejection> {
    let mut all = AuthorSet::default();
    for machine in list_recorded(rows, account, service)? {
        let authors = machine.read_authors(rows, account, now)?;
        for set in authors.by_credential.values().chain([&authors.of_tokens]) {
            all.principals.extend(&set.principals);
        }
    }
    Ok(all)
}

/// The client ID at the start of a key, up to the first NUL.
pub(crate) fn client_in(key: &[u8]) -> Result<ClientId, Rejection> {
    let text = key.split(|byte| *byte == 0).next().and_then(|id| std::str::from_utf8(id).ok());
    text.and_then(|id| ClientId::parse(id).ok()).ok_or(Rejection::Damaged)
}
