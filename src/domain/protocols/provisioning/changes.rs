//! Says whom the leader must compare after rows have changed.
//!
//! The leader compares two views of the rows, and does not follow the audit log: no writer can forget to change a row. So this
//! must list every table that [`is_wanted`](super::is_wanted), group membership or a mapped value reads.

use uuid::Uuid;

use super::parse_user_link_key;
use crate::binding::{BindingKey, Grantee};
use crate::openid::client::ClientId;
use crate::openid::options::parse_client_key;
use crate::rows::{TableTag, prefix_of_table, split_key_of, tables};
use crate::{AccountId, GroupId, Principal, ProvisioningId, UserId};

/// What a changed row may affect.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Change {
    /// This user, in every application.
    User(UserId),
    /// The name or the existence of this group. The row also changes with its members, so compare the name. A new name affects
    /// all users of an application that maps `groups`.
    Group(GroupId),
    /// All users of this application: its settings, access rule or shared groups.
    Client(ClientId),
    /// No user, but when this application is sent to: it may be disabled or enabled, or a sync requested.
    Status(ClientId),
    /// This link. Mostly the leader's own write, but an administrator may have forgotten or confirmed it.
    Link(ProvisioningId, UserId),
    /// The queue of orphaned accounts.
    Orphans(ProvisioningId),
    /// All users of all applications: nested groups, the roles of a group, or many memberships at once.
    Wide,
}

/// Reads a key without its account and table.
type Classify = fn(&[u8]) -> Option<Change>;

/// Each table's tag, with the meaning of its keys.
const WATCHED: [(TableTag, Classify); 20] = [
    (tables::USER.tag(), of_user),
    (tables::OWN_EMAIL.tag(), of_user),
    (tables::CONFIRMED_EMAIL.tag(), of_user),
    (tables::VOUCHED_EMAIL.tag(), of_user),
    (tables::USER_ATTRIBUTES.tag(), of_user),
    (tables::MEMBER_GROUP.tag(), of_member),
    (tables::MEMBERSHIP.tag(), of_member),
    (tables::GROUP.tag(), of_group),
    (tables::GROUP_PARENT.tag(), |_| Some(Change::Wide)),
    (tables::VOID.tag(), |_| Some(Change::Wide)),
    (tables::BINDING.tag(), of_binding),
    (tables::CLIENT_PROVISIONING.tag(), of_client),
    (tables::CLIENT_ACCESS.tag(), of_client),
    (tables::CLIENT_SHARED_GROUPS.tag(), of_client),
    (tables::OPENID_CLIENT.tag(), of_status),
    (tables::PROVISIONING_STATUS.tag(), of_status),
    (tables::USER_LINK.tag(), of_link),
    (tables::LINK_EVIDENCE.tag(), of_link),
    (tables::ORPHAN.tag(), of_orphan),
    (tables::RESTORED_AT.tag(), |_| Some(Change::Wide)),
];

/// The prefixes of the keys that [`classify`] knows.
pub fn watched_prefixes(account: AccountId) -> Vec<Vec<u8>> {
    WATCHED.iter().map(|(tag, _)| prefix_of_table(account, *tag)).collect()
}

/// What a change of the row with this complete key may affect. `None` if nothing in this account.
pub fn classify(account: AccountId, key: &[u8]) -> Option<Change> {
    let (tag, rest) = split_key_of(account, key)?;
    let (_, read_key) = WATCHED.iter().find(|(watched, _)| *watched == tag)?;
    read_key(rest)
}

fn of_user(key: &[u8]) -> Option<Change> {
    Some(Change::User(UserId::new(Uuid::from_slice(key).ok()?)))
}

fn of_member(key: &[u8]) -> Option<Change> {
    let member = Principal::from_key(key.get(..Principal::KEY_BYTES)?)?;
    if let Principal::User(user) = member { Some(Change::User(user)) } else { None }
}

fn of_group(key: &[u8]) -> Option<Change> {
    Some(Change::Group(GroupId::new(Uuid::from_slice(key).ok()?)))
}

/// Roles on resources count nowhere here, and those of a user on `*` are memberships.
fn of_binding(key: &[u8]) -> Option<Change> {
    let binding = BindingKey::from_bytes(key)?;
    (matches!(binding.grantee, Grantee::Group(_)) && binding.on.is_all()).then_some(Change::Wide)
}

fn of_client(key: &[u8]) -> Option<Change> {
    parse_client_key(key).ok().map(Change::Client)
}

fn of_status(key: &[u8]) -> Option<Change> {
    parse_client_key(key).ok().map(Change::Status)
}

fn of_link(key: &[u8]) -> Option<Change> {
    parse_user_link_key(key).ok().map(|(id, user)| Change::Link(id, user))
}

fn of_orphan(key: &[u8]) -> Option<Change> {
    Some(Change::Orphans(ProvisioningId::new(Uuid::from_bytes(*key.first_chunk()?))))
}
