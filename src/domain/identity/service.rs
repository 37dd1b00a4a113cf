//! Service accounts: programs that sign in with an API key.

use serde::{Deserialize, Serialize};

use crate::configuration::{self, Object};
use crate::purge::{self, Position, Purge, Step};
use crate::rows::tables;
use crate::{
    AccountId, ApiKeyId, Context, Label, Lifetime, Noun, Principal, Read, Rejection, Reply, RoleName,
    SecretHash, ServiceId, Stored, Timestamp, UserName, directory, live_keys, membership, session, user,
};

/// A program that acts in an account. Its name may equal the name of a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceAccount {
    pub id: ServiceId,
    pub name: UserName,
    pub is_active: bool,
    /// See [`crate::principal::Standing::epoch`].
    pub epoch: u64,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// The settings of the service account as an OAuth client, if it is one, as in Keystone.
    pub client: Option<Client>,
}

/// A service account as an OAuth client. Its scopes are the permissions of its roles.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Client {
    /// The name that people see.
    pub title: Label,
    /// The allowed audiences of its tokens; at most [`Client::MAX_AUDIENCES`].
    pub audiences: Vec<Label>,
    /// The lifetime of its tokens; `None` for the default of the nodes.
    pub token_lifetime: Option<Lifetime>,
}

impl Client {
    /// The most audiences of one client.
    pub const MAX_AUDIENCES: usize = 50;
    const LIFETIMES: std::ops::RangeInclusive<u64> = 60_000..=86_400_000;

    fn check(&self) -> Result<(), Rejection> {
        if self.audiences.len() > Self::MAX_AUDIENCES {
            return Err(Rejection::LimitReached {
                what: "audiences".to_owned(),
                limit: Self::MAX_AUDIENCES as u64,
            });
        }
        match self.token_lifetime {
            Some(Lifetime(ms)) if !Self::LIFETIMES.contains(&ms) => {
                Err(Rejection::invalid("token_lifetime", "a client's tokens are good for a minute to a day"))
            }
            Some(_) | None => Ok(()),
        }
    }
}

/// An API key. The key itself is shown only once, when it is created.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiKey {
    pub id: ApiKeyId,
    pub hash: SecretHash,
    pub label: Option<Label>,
    pub created_at: Timestamp,
    pub expires_at: Timestamp,
    pub revoked_at: Option<Timestamp>,
}

/// The data of a new service account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewServiceAccount {
    pub id: ServiceId,
    pub name: UserName,
    pub roles: Vec<RoleName>,
    pub key: NewApiKey,
    pub client: Option<Client>,
}

/// The data of a new API key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewApiKey {
    pub id: ApiKeyId,
    pub hash: SecretHash,
    pub label: Option<Label>,
    pub lifetime: Lifetime,
}

/// The most API keys a service account may have that are neither revoked nor expired.
pub const MAX_LIVE_KEYS: usize = 25;

impl ApiKey {
    /// Whether the key can open a session at `now`.
    pub fn is_good(&self, now: Timestamp) -> bool {
        self.revoked_at.is_none() && now < self.expires_at
    }
}

/// The service account with this id.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    id: ServiceId,
) -> Result<Option<Stored<ServiceAccount>>, Rejection> {
    tables::SERVICE.get(rows, account, id.uuid().as_bytes())
}

/// The service account with this name.
pub fn find_by_name(rows: &dyn Read, account: AccountId, name: &str) -> Result<Option<ServiceId>, Rejection> {
    Ok(tables::SERVICE_NAME.get(rows, account, name.to_lowercase().as_bytes())?.map(|row| row.value))
}

/// The API key with this hash, valid or not, and its service account. The keys of directories are left out: they are only for SCIM.
pub fn find_key(
    rows: &dyn Read,
    account: AccountId,
    hash: &SecretHash,
) -> Result<Option<(ServiceId, ApiKey)>, Rejection> {
    let Some(pointer) = tables::API_KEY_HASH.get(rows, account, hash.as_bytes())? else { return Ok(None) };
    let (service, key) = pointer.value;
    if directory::exists(rows, account, service) {
        return Ok(None);
    }
    let key = tables::API_KEY.get(rows, account, &key_path(service, key))?;
    Ok(key.map(|row| (service, row.value)))
}

/// At most `limit` service accounts that follow `after`, ordered by id.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    after: Option<ServiceId>,
    limit: usize,
) -> Result<Vec<Stored<ServiceAccount>>, Rejection> {
    let after = after.map(|id| id.uuid().as_bytes().to_vec());
    let page = tables::SERVICE.scan(rows, account, &[], after.as_deref(), limit)?;
    Ok(page.into_iter().map(|(_, row)| row).collect())
}

/// All API keys of a service account, including revoked and expired ones.
pub fn list_keys(
    rows: &dyn Read,
    account: AccountId,
    service: ServiceId,
) -> Result<Vec<Stored<ApiKey>>, Rejection> {
    let keys = tables::API_KEY.scan(rows, account, service.uuid().as_bytes(), None, usize::MAX)?;
    Ok(keys.into_iter().map(|(_, row)| row).collect())
}

pub(crate) fn create(context: &mut Context<'_>, new: &NewServiceAccount) -> Result<Reply, Rejection> {
    create_without_key(context, new.id, &new.name, &new.roles, new.client.as_ref())?;
    add_key(context, new.id, &new.key)
}

pub(crate) fn create_without_key(
    context: &mut Context<'_>,
    id: ServiceId,
    name: &UserName,
    roles: &[RoleName],
    client: Option<&Client>,
) -> Result<(), Rejection> {
    client.map_or(Ok(()), Client::check)?;
    let folded = name.folded();
    if tables::SERVICE_NAME.has(context.rows, context.account, folded.as_bytes()) {
        return Err(Rejection::NameTaken);
    }
    // If the id of a deleted service account were used again, its old sessions would become valid.
    let has_old_sessions = session::has_any(context.rows, context.account, &Principal::Service(id))?;
    let has_old_keys = Purge::ApiKeys(id).pending_since(context.rows, context.account)?.is_some();
    if has_old_sessions || has_old_keys || find(context.rows, context.account, id)?.is_some() {
        return Err(Rejection::IdTaken);
    }
    user::check_new_name(context, Some(name))?;
    tables::SERVICE_NAME.put(context.rows, context.account, folded.as_bytes(), &id)?;
    let service = ServiceAccount {
        id,
        name: name.clone(),
        is_active: true,
        epoch: 0,
        created_at: context.at,
        updated_at: context.at,
        client: client.cloned(),
    };
    save(context, &service)?;
    for role in roles {
        membership::add(context, &Principal::Service(id), role)?;
    }
    Ok(())
}

pub(crate) fn delete(context: &mut Context<'_>, id: ServiceId) -> Result<Reply, Rejection> {
    let service = existing(context, id)?;
    // A restore could bring a valid key back, so these do not wait for the purge.
    for key in live_keys::read_candidates(&tables::API_KEY, context.rows, context.account, id.uuid())? {
        delete_key(context, id, &key);
    }
    live_keys::forget(context, id.uuid())?;

    membership::remove_all(context, &Principal::Service(id))?;
    release_name(context, &service)?;
    tables::SERVICE.delete(context.rows, context.account, id.uuid().as_bytes());
    if context.level >= crate::level::KEYCLOAK_MAPPERS {
        tables::DELETED_SERVICE.put(context.rows, context.account, id.uuid().as_bytes(), &())?;
    }
    configuration::forget(context, &Object::ServiceAccount(id))?;
    directory::forget(context, id)?;
    purge::begin(context, Purge::ApiKeys(id))?;
    Ok(Reply::Done)
}

/// If a restore has brought the service account back, its ended keys stay as long as any others.
pub(crate) fn purge_keys(
    context: &mut Context<'_>,
    id: ServiceId,
    step: Step<'_>,
) -> Result<Position, Rejection> {
    if find(context.rows, context.account, id)?.is_some() {
        return Ok(None);
    }

    let (page, position) = step.read(context, &tables::API_KEY, id.uuid().as_bytes())?;
    for (_, key) in page {
        delete_key(context, id, &key.value);
    }
    Ok(position)
}

fn delete_key(context: &mut Context<'_>, id: ServiceId, key: &ApiKey) {
    tables::API_KEY_HASH.delete(context.rows, context.account, key.hash.as_bytes());
    tables::API_KEY.delete(context.rows, context.account, &key_path(id, key.id));
}

pub(crate) fn rename(context: &mut Context<'_>, id: ServiceId, name: &UserName) -> Result<(), Rejection> {
    let mut service = existing(context, id)?;
    user::check_new_name(context, Some(name))?;
    if find_by_name(context.rows, context.account, name.as_str())?.is_some_and(|other| other != id) {
        return Err(Rejection::NameTaken);
    }
    release_name(context, &service)?;
    tables::SERVICE_NAME.put(context.rows, context.account, name.folded().as_bytes(), &id)?;
    (service.name, service.updated_at) = (name.clone(), context.at);
    save(context, &service)
}

/// After a restore, the name of a directory may belong to another service account.
fn release_name(context: &mut Context<'_>, service: &ServiceAccount) -> Result<(), Rejection> {
    if find_by_name(context.rows, context.account, service.name.as_str())? == Some(service.id) {
        tables::SERVICE_NAME.delete(context.rows, context.account, service.name.folded().as_bytes());
    }
    Ok(())
}

/// Changes the OAuth client settings of the service account.
pub(crate) fn set_client(
    context: &mut Context<'_>,
    id: ServiceId,
    client: &Client,
) -> Result<Reply, Rejection> {
    client.check()?;
    let mut service = existing(context, id)?;
    if service.client.as_ref() == Some(client) {
        return Ok(Reply::Changed(false));
    }
    service.client = Some(client.clone());
    service.updated_at = context.at;
    save(context, &service)?;
    Ok(Reply::Changed(true))
}

pub(crate) fn set_active(
    context: &mut Context<'_>,
    id: ServiceId,
    is_active: bool,
) -> Result<Reply, Rejection> {
    let mut service = existing(context, id)?;
    if service.is_active == is_active {
        return Ok(Reply::Changed(false));
    }
    service.is_active = is_active;
    service.epoch += 1;
    service.updated_at = context.at;
    save(context, &service)?;
    Ok(Reply::Changed(true))
}

pub(crate) fn add_key(context: &mut Context<'_>, id: ServiceId, new: &NewApiKey) -> Result<Reply, Rejection> {
    existing(context, id)?;
    let keys = live_keys::read_candidates(&tables::API_KEY, context.rows, context.account, id.uuid())?;
    let mut live: Vec<_> = keys.iter().filter(|key| key.is_good(context.at)).map(|key| key.id).collect();
    if live.len() >= MAX_LIVE_KEYS {
        return Err(Rejection::LimitReached {
            what: "live API keys".to_owned(),
            limit: MAX_LIVE_KEYS as u64,
        });
    }
    let is_taken = tables::API_KEY_HASH.has(context.rows, context.account, new.hash.as_bytes());
    if is_taken || tables::API_KEY.has(context.rows, context.account, &key_path(id, new.id)) {
        return Err(Rejection::IdTaken);
    }
    let key = ApiKey {
        id: new.id,
        hash: new.hash,
        label: new.label.clone(),
        created_at: context.at,
        expires_at: context.at.plus(new.lifetime),
        revoked_at: None,
    };
    tables::API_KEY.put(context.rows, context.account, &key_path(id, new.id), &key)?;
    tables::API_KEY_HASH.put(context.rows, context.account, new.hash.as_bytes(), &(id, new.id))?;

    live.push(new.id);
    live_keys::note_added(&tables::API_KEY, context, id.uuid(), live)?;
    Ok(Reply::Done)
}

/// Revokes a key and ends all sessions of the service account, because this key may have opened some of them.
pub(crate) fn revoke_key(
    context: &mut Context<'_>,
    id: ServiceId,
    key: ApiKeyId,
) -> Result<Reply, Rejection> {
    existing(context, id)?;
    let path = key_path(id, key);
    let stored = tables::API_KEY.get(context.rows, context.account, &path)?;
    let mut key = stored.ok_or(Rejection::NotFound(Noun::ApiKey))?.value;
    if key.revoked_at.is_some() {
        return Ok(Reply::Changed(false));
    }
    key.revoked_at = Some(context.at);
    tables::API_KEY.put(context.rows, context.account, &path, &key)?;
    next_epoch(context, id)?;
    Ok(Reply::Changed(true))
}

/// Ends all current sessions of the service account.
pub(crate) fn next_epoch(context: &mut Context<'_>, id: ServiceId) -> Result<u64, Rejection> {
    let mut service = existing(context, id)?;
    service.epoch += 1;
    save(context, &service)?;
    Ok(service.epoch)
}

fn existing(context: &Context<'_>, id: ServiceId) -> Result<ServiceAccount, Rejection> {
    let found = find(context.rows, context.account, id)?;
    found.map(|row| row.value).ok_or(Rejection::NotFound(Noun::ServiceAccount))
}

fn save(context: &mut Context<'_>, service: &ServiceAccount) -> Result<(), Rejection> {
    tables::SERVICE.put(context.rows, context.account, service.id.uuid().as_bytes(), service)
}

/// The service account that owns this key. Searches the row keys of all API keys in the account.
pub fn owner_of(rows: &dyn Read, account: AccountId, key: ApiKeyId) -> Option<ServiceId> {
    let keys = tables::API_KEY.revisions(rows, account);
    let owner = keys.iter().find_map(|(path, _)| path.strip_suffix(key.uuid().as_bytes()))?;
    Some(ServiceId::new(uuid::Uuid::from_slice(owner).ok()?))
}

pub(crate) fn key_path(service: ServiceId, key: ApiKeyId) -> Vec<u8> {
    [service.uuid().as_bytes().as_slice(), key.uuid().as_bytes()].concat()
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::Origin;
    use crate::authority::Caller;
    use crate::testing::MemoryRows;

    const ACCOUNT: AccountId = AccountId::DEFAULT;

    fn id(number: u128) -> ServiceId {
        ServiceId::new(Uuid::from_u128(number))
    }

    fn with_services(count: u128) -> MemoryRows {
        let mut rows = MemoryRows::default();
        for number in 1..=count {
            let service = ServiceAccount {
                id: id(number),
                name: UserName::parse(&format!("robot{number}")).unwrap(),
                is_active: true,
                epoch: 0,
                created_at: Timestamp(1),
                updated_at: Timestamp(1),
                client: None,
            };
            tables::SERVICE.put(&mut rows, ACCOUNT, id(number).uuid().as_bytes(), &service).unwrap();
        }
        rows
    }

    #[test]
    fn service_accounts_come_in_pages() {
        let rows = with_services(4);
        for (after, limit, expected) in [(None, 9, 1..=4), (None, 2, 1..=2), (Some(2), 1, 3..=3)] {
            let page = list(&rows, ACCOUNT, after.map(id), limit).unwrap();
            assert_eq!(
                page.iter().map(|one| one.value.id).collect::<Vec<_>>(),
                expected.map(id).collect::<Vec<_>>()
            );
        }
    }

    #[test]
    fn a_client_that_is_as_it_was_is_not_written_again() {
        let mut rows = with_services(1);
        let (caller, origin) = (Caller::System, Origin::default());
        let client = |title| Client {
            title: Label::parse(title).unwrap(),
            audiences: Vec::new(),
            token_lifetime: None,
        };
        for (at, title, changes) in [(2, "one", true), (3, "one", false), (4, "other", true)] {
            let at = Timestamp(at);
            let mut context = Context {
                rows: &mut rows,
                level: crate::level::LEVEL,
                account: ACCOUNT,
                at,
                revision: 1,
                caller: &caller,
                origin: &origin,
                address: None,
            };
            assert_eq!(set_client(&mut context, id(1), &client(title)), Ok(Reply::Changed(changes)));
            let service = find(&rows, ACCOUNT, id(1)).unwrap().unwrap().value;
            assert_eq!((service.client, service.updated_at == at), (Some(client(title)), changes));
        }
    }

    #[test]
    fn a_client_has_fifty_audiences_and_tokens_for_a_minute_to_a_day() {
        let with = |audiences: usize, seconds: Option<u64>| {
            let label = Label::parse("api").unwrap();
            let token_lifetime = seconds.map(Lifetime::from_secs);
            Client { title: label.clone(), audiences: vec![label; audiences], token_lifetime }.check()
        };
        for good in [None, Some(60), Some(86_400)] {
            assert_eq!(with(50, good), Ok(()));
        }
        for bad in [0, 59, 86_401] {
            assert!(matches!(with(0, Some(bad)), Err(Rejection::Invalid { .. })), "{bad}");
        }
        assert!(matches!(with(51, None), Err(Rejection::LimitReached { limit: 50, .. })));
    }
}
