//! Organizations: the customers of a product, each with its own members, roles, SSO and SCIM.
//!
//! **Nothing that one organization controls opens, changes or reveals another, or administers the account.** The one exception
//! is that the owner of a domain reads its mailboxes. `tests/properties/organizations.rs` checks this.
//!
//! An organization is a group, and the resource `organization/ID`. Its members are memberships and their roles are bindings, so
//! end dates, reviews and permission checks treat them like any others.
//!
//! # Why its groups are not in the table of groups
//! Whatever names a group first looks it up there: nestings, policies, access rules, managers, SCIM and LDAP. So all of these
//! reject an organization without a rule of their own, and no list of groups grows with the customers.

pub mod access;
pub mod authority;
mod command;
pub mod confinement;
pub mod domains;
pub mod groups;
pub mod invitations;
pub(crate) mod leaving;
pub(crate) mod lifecycle;
pub mod members;
pub(crate) mod quota;
pub(crate) mod restore;
pub(crate) mod roles;
pub mod scim;
pub(crate) mod sessions;
pub mod sso;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::binding::{BindingKey, Grantee, Target};
use crate::openid::assurance::Assurance;
use crate::rows::tables;
use crate::slug::Slug;
use crate::user::attributes::Attributes;
use crate::{AccountId, GroupId, Label, Noun, Read, Rejection, Stored, Timestamp, UserId};
pub use command::{Change, OrganizationCommand};
pub use lifecycle::{
    MAX_FOUNDED, MAX_ORGANIZATIONS, NewOrganization, OrganizationChanges, SIGN_UP_MAX_MEMBERS, is_slug_free,
    parse_name,
};
pub use roles::{MAX_OFFERED_ROLES, offered_roles};
pub use sessions::Opening;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Organization {
    pub id: GroupId,
    /// Tokens carry it, so it never changes, and no other organization ever gets it.
    pub slug: Slug,
    pub name: Label,
    /// What a session must reach to act for the organization.
    pub require: Assurance,
    /// See [`sso::binds`].
    pub requires_sso: bool,
    /// Only the account's administrators write them, so applications can trust them.
    pub attributes: Attributes,
    /// Also the most users that its providers and SCIM clients create.
    pub max_members: Option<u32>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

/// The type of an organization's resource.
pub const RESOURCE_TYPE: &str = "organization";

pub fn find(
    rows: &dyn Read,
    account: AccountId,
    id: GroupId,
) -> Result<Option<Stored<Organization>>, Rejection> {
    tables::ORGANIZATION.get(rows, account, id.uuid().as_bytes())
}

/// The organization with this slug, without regard to case.
pub fn find_by_slug(
    rows: &dyn Read,
    account: AccountId,
    slug: &str,
) -> Result<Option<Stored<Organization>>, Rejection> {
    match tables::ORGANIZATION_SLUG.get(rows, account, slug.to_ascii_lowercase().as_bytes())? {
        Some(id) => find(rows, account, id.value),
        None => Ok(None),
    }
}

/// The organization with this ID or slug. No slug has the form of an ID.
pub fn resolve(
    rows: &dyn Read,
    account: AccountId,
    text: &str,
) -> Result<Option<Stored<Organization>>, Rejection> {
    match text.parse() {
        Ok(id) => find(rows, account, id),
        Err(_) => find_by_slug(rows, account, text),
    }
}

/// At most `limit` organizations whose slug begins with `prefix` and follows `after`, ordered by slug.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    prefix: &str,
    after: Option<&str>,
    limit: usize,
) -> Result<Vec<Stored<Organization>>, Rejection> {
    let prefix = prefix.to_ascii_lowercase();
    let page =
        tables::ORGANIZATION_SLUG.scan(rows, account, prefix.as_bytes(), after.map(str::as_bytes), limit)?;
    page.into_iter().filter_map(|(_, id)| find(rows, account, id.value).transpose()).collect()
}

pub fn has_any(rows: &dyn Read, account: AccountId) -> bool {
    count(rows, account, 1) > 0
}

/// Whether the resource has the ID or the slug of an organization, also of a deleted one. All other resources of the type
/// `organization` are those of applications.
pub(crate) fn is_named_by(rows: &dyn Read, account: AccountId, resource: &Target) -> bool {
    let Some(text) = resource.id().filter(|_| resource.kind() == Some(RESOURCE_TYPE)) else { return false };

    match text.parse::<GroupId>() {
        Ok(id) => tables::GROUP_OWNER.has(rows, account, id.uuid().as_bytes()),
        Err(_) => {
            Slug::parse(&text.to_ascii_lowercase()).is_ok_and(|slug| !is_slug_free(rows, account, &slug))
        }
    }
}

/// The number of organizations, counted up to `limit`.
pub fn count(rows: &dyn Read, account: AccountId, limit: usize) -> usize {
    tables::ORGANIZATION.count(rows, account, &[], limit)
}

/// The resource on which its roles are bound. Its text begins the target of each audit record about the organization.
pub fn target(id: GroupId) -> Target {
    Target::of_organization(id)
}

/// The ID in a resource of the type `organization`. Applications may have such resources that are no organizations.
pub fn id_in(resource: &Target) -> Option<GroupId> {
    let id = resource.id().filter(|_| resource.kind() == Some(RESOURCE_TYPE))?.parse().ok()?;
    (target(id) == *resource).then_some(id)
}

/// Whether the binding has ended with a membership, and only awaits its purge.
pub fn is_void(rows: &dyn Read, account: AccountId, key: &BindingKey) -> Result<bool, Rejection> {
    let Grantee::Principal(principal) = &key.grantee else { return Ok(false) };
    let ancestors = crate::resource::ancestors_of(rows, account, &key.on)?;
    leaving::is_purging(rows, account, principal, &ancestors.unwrap_or_default())
}

pub(crate) fn exists(rows: &dyn Read, account: AccountId, id: GroupId) -> bool {
    tables::ORGANIZATION.has(rows, account, id.uuid().as_bytes())
}

pub(crate) fn existing(rows: &dyn Read, account: AccountId, id: GroupId) -> Result<Organization, Rejection> {
    find(rows, account, id)?.map(|row| row.value).ok_or(Rejection::NotFound(Noun::Organization))
}

/// The key of a row that belongs to an organization.
fn key_in(organization: GroupId, rest: &[u8]) -> Vec<u8> {
    [organization.uuid().as_bytes(), rest].concat()
}

/// The key of a row about a user and an organization, in a table that is read by user.
fn key_of_user(user: UserId, organization: GroupId) -> Vec<u8> {
    [*user.uuid().as_bytes(), *organization.uuid().as_bytes()].concat()
}

fn last_id(key: &[u8]) -> Result<Uuid, Rejection> {
    key.last_chunk().map(|id| Uuid::from_bytes(*id)).ok_or(Rejection::Damaged)
}

fn check_limit(what: &str, count: usize, limit: usize) -> Result<(), Rejection> {
    if count <= limit {
        Ok(())
    } else {
        Err(Rejection::LimitReached { what: what.to_owned(), limit: limit as u64 })
    }
}
