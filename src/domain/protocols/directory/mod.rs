//! Directories: systems such as Entra ID or Okta that provision users and groups over SCIM.
//!
//! A directory is a service account without roles or groups. It can take over users, so it ranks like a holder of `*`. This
//! module does not know the SCIM protocol: a node translates each request into one [`Provision`].
//!
//! # Why a directory has no sessions
//! A session has tokens, which every API would have to tell from other tokens. So the key of a directory opens none. Its
//! commands name the key in place of a session, and `apply` checks the key again.
//!
//! # Why other rows may name a deleted directory
//! A directory can manage any number of users. Deleting it removes only its own rows, after which all reads here ignore the rows
//! that name it. The leader deletes those in pages.

pub mod activity;
mod command;
pub mod groups;
pub(crate) mod guard;
mod handover;
pub mod imported;
mod index;
pub mod ldap;
pub(crate) mod leavers;
mod lifecycle;
pub mod listing;
pub mod posix;
mod provision_group;
mod provision_user;
pub(crate) mod restore;
mod succession;
pub mod users;

use std::fmt;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::rows::tables;
use crate::{
    AccountId, Actor, ApiKeyId, Email, GroupId, Label, Noun, Principal, ProviderUid, Read, Rejection,
    SecretHash, ServiceId, SessionId, Stored, Timestamp, UserId, UserName, service,
};
pub use command::{DirectoryCommand, Provision};
pub(crate) use lifecycle::forget;
pub use lifecycle::{DirectoryChanges, NewDirectory, parse_domain};
pub use provision_group::{GroupChanges, MAX_MEMBER_CHANGES};
pub use provision_user::UserState;

/// What the details of audit records call the directories.
pub(crate) const CAUSES: [&str; 2] = [command::CAUSE, ldap::CAUSE];

/// The settings of a directory. Its ID, name and keys are those of its service account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Directory {
    pub id: ServiceId,
    pub name: UserName,
    /// The internal ID of the identity provider at which its users sign in. That provider may have been deleted.
    pub provider: Option<Uuid>,
    /// Email addresses in these domains count as confirmed. In lower case.
    pub trusted_domains: Vec<Label>,
    /// Whether the directory sets passwords.
    pub passwords: bool,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

/// A `userName` or an `externalId`, as the directory sent it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct ExternalName(String);

/// The most directories of an account.
pub const MAX_DIRECTORIES: usize = 100;

impl Directory {
    /// The provider, if this is the directory of an [LDAP provider](ldap).
    pub fn ldap_provider(&self) -> Option<ProviderUid> {
        self.provider.filter(|uid| uid == self.id.uuid()).map(ProviderUid::new)
    }

    /// The detail of the audit records about its users and groups.
    fn cause(&self) -> &'static str {
        if self.ldap_provider().is_some() { ldap::CAUSE } else { command::CAUSE }
    }

    /// Whether the address is in one of the trusted domains.
    pub fn trusts(&self, email: &Email) -> bool {
        let folded = email.folded();
        let domain = folded.rsplit('@').next().unwrap_or_default();
        self.trusted_domains.iter().any(|trusted| trusted.as_str() == domain)
    }
}

impl ExternalName {
    pub const MAX_BYTES: usize = 512;

    /// Checks the text. A rejection names `field`.
    pub fn parse(field: &str, text: &str) -> Result<Self, Rejection> {
        if text.trim().is_empty() || text.len() > Self::MAX_BYTES || text.chars().any(char::is_control) {
            return Err(Rejection::invalid(field, "must have 1 to 512 bytes and no control characters"));
        }
        Ok(Self(text.to_owned()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    fn folded(&self) -> String {
        self.0.to_lowercase()
    }
}

impl fmt::Display for ExternalName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl TryFrom<String> for ExternalName {
    type Error = Rejection;

    fn try_from(text: String) -> Result<Self, Rejection> {
        Self::parse("text", &text)
    }
}

impl From<ExternalName> for String {
    fn from(name: ExternalName) -> Self {
        name.0
    }
}

/// The directory with this ID.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    id: ServiceId,
) -> Result<Option<Stored<Directory>>, Rejection> {
    tables::DIRECTORY.get(rows, account, id.uuid().as_bytes())
}

/// The SCIM directories of the account, ordered by ID.
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<Stored<Directory>>, Rejection> {
    let mut all = list_with_ldap(rows, account)?;
    all.retain(|row| row.value.ldap_provider().is_none());
    Ok(all)
}

/// The same with the directories of LDAP providers.
pub fn list_with_ldap(rows: &dyn Read, account: AccountId) -> Result<Vec<Stored<Directory>>, Rejection> {
    let found = tables::DIRECTORY.scan(rows, account, &[], None, usize::MAX)?;
    Ok(found.into_iter().map(|(_, row)| row).collect())
}

/// Whether the service account is a directory.
pub fn exists(rows: &dyn Read, account: AccountId, id: ServiceId) -> bool {
    tables::DIRECTORY.has(rows, account, id.uuid().as_bytes())
}

/// Whether the principal is a directory.
pub fn is_one(rows: &dyn Read, account: AccountId, principal: &Principal) -> bool {
    matches!(principal, Principal::Service(id) if exists(rows, account, *id))
}

/// The directory that manages the user.
pub fn of_user(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<Directory>, Rejection> {
    let Some(managed) = users::managed(rows, account, user)? else { return Ok(None) };
    Ok(find(rows, account, managed.directory)?.map(|row| row.value))
}

/// The directory that manages the group.
pub fn of_group(rows: &dyn Read, account: AccountId, group: GroupId) -> Result<Option<Directory>, Rejection> {
    let Some(managed) = groups::managed(rows, account, group)? else { return Ok(None) };
    Ok(find(rows, account, managed.directory)?.map(|row| row.value))
}

/// The directory that has this key, and the actor of its commands. `None` unless the key is valid at `now`.
pub fn authenticate(
    rows: &dyn Read,
    account: AccountId,
    key: &SecretHash,
    now: Timestamp,
) -> Result<Option<(Directory, Actor)>, Rejection> {
    let Some(pointer) = tables::API_KEY_HASH.get(rows, account, key.as_bytes())? else { return Ok(None) };
    let (id, key) = pointer.value;
    let Some(directory) = find(rows, account, id)? else { return Ok(None) };
    let session = SessionId::new(*key.uuid());
    let actor = Actor::SignedIn { principal: Principal::Service(id), session };
    Ok(may_act(rows, account, id, session, now)?.then_some((directory.value, actor)))
}

/// Whether the key that stands for `session` is valid, and neither the service account nor the account is disabled.
pub(crate) fn may_act(
    rows: &dyn Read,
    account: AccountId,
    id: ServiceId,
    session: SessionId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let key = tables::API_KEY.get(rows, account, &service::key_path(id, ApiKeyId::new(*session.uuid())))?;
    Ok(key.is_some_and(|key| key.value.is_good(now))
        && service::find(rows, account, id)?.is_some_and(|row| row.value.is_active)
        && crate::account::find(rows, account)?.is_some_and(|row| row.value.is_open()))
}

fn existing(rows: &dyn Read, account: AccountId, id: ServiceId) -> Result<Directory, Rejection> {
    find(rows, account, id)?.map(|row| row.value).ok_or(Rejection::NotFound(Noun::Directory))
}
