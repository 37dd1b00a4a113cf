//! Claim mappings: the claims that an application gets in addition to the standard ones.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::client::{self, ClientId, ClientSetting};
use super::resource::{self, ResourceOwner};
use crate::authority::{Me, permission};
use crate::rows::tables;
use crate::{AccountId, GroupId, Label, Read, Rejection, RoleName};

/// One entry of a client's `claims`. The first entry of a name that has a value wins, unless the entries form a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mapping {
    pub name: Label,
    pub source: Source,
    /// The entry applies only to members of this group, also through other groups.
    pub if_group: Option<GroupId>,
    /// The entry applies only to holders of this role on `*`.
    pub if_role: Option<RoleName>,
    /// Collects the values of all entries of this name in an array.
    pub is_list: bool,
    pub destinations: Vec<Destination>,
}

/// Where the value comes from. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Source {
    /// A constant, as JSON text.
    Value(String),
    /// The attribute of the user with this key.
    Attribute(Label),
    Id,
    /// The username, else the email address, else the ID.
    Login,
    Email,
    Name,
    GivenName,
    FamilyName,
    Groups,
    Roles,
    Amr,
    /// Only for claims and SAML attributes. A session without an organization has no value.
    Organization(OrganizationField),
    /// Only for claims and SAML attributes: the value with this key from a `token` hook.
    Hook(Label),
}

impl Source {
    /// Whether only a session has the value.
    pub const fn is_of_session(&self) -> bool {
        matches!(self, Self::Organization(_) | Self::Hook(_))
    }
}

/// A value of the organization that the user has signed in to. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OrganizationField {
    Id,
    Slug,
    Name,
    /// Those of the user there.
    Roles,
    Attribute(Label),
}

impl OrganizationField {
    /// Reads a value of `from`, such as `organization.slug`.
    pub fn parse(text: &str) -> Option<Self> {
        if let Some(key) = text.strip_prefix("organization.attributes.") {
            return Label::parse(key).ok().filter(|_| !key.is_empty()).map(Self::Attribute);
        }
        [Self::Id, Self::Slug, Self::Name, Self::Roles].into_iter().find(|field| field.name() == text)
    }

    /// Its value of `from`.
    pub fn name(&self) -> String {
        let own = match self {
            Self::Id => "id",
            Self::Slug => "slug",
            Self::Name => "name",
            Self::Roles => "roles",
            Self::Attribute(key) => &format!("attributes.{key}"),
        };
        format!("organization.{own}")
    }
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Destination {
    IdToken,
    UserInfo,
    /// Access tokens for the client's own resource, whichever client requests them.
    AccessToken,
}

/// The maximum size of a constant, and of all mapped claims in one token, as JSON.
pub const MAX_BYTES: usize = 2 * 1_024;

/// The claims that decide whether a token is valid, of what kind it is, and what it allows.
pub(super) const RESERVED: [&str; 33] = [
    "typ",
    "iss",
    "sub",
    "aud",
    "client_id",
    "azp",
    "exp",
    "iat",
    "nbf",
    "jti",
    "sid",
    "scope",
    "scopes_omitted",
    "auth_time",
    "acr",
    "amr",
    "roles",
    "roles_omitted",
    "groups",
    "groups_omitted",
    "claims_omitted",
    "cnf",
    "act",
    "may_act",
    "nonce",
    "at_hash",
    "c_hash",
    "status",
    "active",
    "email_verified",
    "events",
    "_claim_names",
    "_claim_sources",
];

/// The claims that are reserved at clients that use organizations.
pub const ORGANIZATION_CLAIMS: [(&str, OrganizationField); 3] = [
    ("org_id", OrganizationField::Id),
    ("org_name", OrganizationField::Slug),
    ("org_roles", OrganizationField::Roles),
];

/// Some JSON parsers ignore the case of names.
pub fn is_organization_claim(name: &str) -> bool {
    ORGANIZATION_CLAIMS.iter().any(|(own, _)| own.eq_ignore_ascii_case(name))
}

pub fn of(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Vec<Mapping>, Rejection> {
    let found = tables::CLIENT_CLAIMS.get(rows, account, client.as_str().as_bytes())?;
    Ok(found.map_or_default(|row| row.value))
}

/// The client's entries for one destination, in their order.
pub fn for_destination(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    destination: Destination,
) -> Result<Vec<Mapping>, Rejection> {
    let mut entries = of(rows, account, client)?;
    entries.retain(|entry| entry.destinations.contains(&destination));
    Ok(entries)
}

/// The entries for access tokens of a resource, each with the client that has it. Several owners count in the order of their IDs,
/// enabled or not: the order of their registration and their state can be changed without the right to write mappings.
pub fn for_resource(
    rows: &dyn Read,
    account: AccountId,
    resource: &str,
) -> Result<Vec<(ClientId, Mapping)>, Rejection> {
    let owner = resource::owner_of(rows, account, resource)?;
    let clients: BTreeSet<&ClientId> = owner.iter().flat_map(ResourceOwner::clients).collect();
    let mut entries = Vec::new();
    for client in clients {
        let own = for_destination(rows, account, client, Destination::AccessToken)?;
        entries.extend(own.into_iter().map(|entry| (client.clone(), entry)));
    }
    Ok(entries)
}

/// The resources of a client decide which APIs get its claims, so changing them counts as writing its mappings.
pub(super) fn may_set_resources(
    me: &Me<'_>,
    client: &ClientId,
    settings: &[ClientSetting],
) -> Result<(), Rejection> {
    if for_destination(me.rows(), me.account(), client, Destination::AccessToken)?.is_empty() {
        return Ok(());
    }
    let before = client::find(me.rows(), me.account(), client)?.map(|row| row.value.resources);
    let is_change = |setting: &ClientSetting| matches!(setting, ClientSetting::Resources(new) if Some(new) != before.as_ref());
    if settings.iter().any(is_change) { may_write(me) } else { Ok(()) }
}

/// A mapping decides who is who in the application.
pub(super) fn may_write(me: &Me<'_>) -> Result<(), Rejection> {
    me.need(permission::READ_USERS)?;
    me.manage_all()
}

impl Mapping {
    pub(super) fn check(&self) -> Result<(), Rejection> {
        let name = self.name.as_str();
        let invalid = |rule: &str| Err(Rejection::invalid("claims", rule));
        if name.is_empty() || !name.bytes().all(|byte| byte.is_ascii_graphic()) {
            return invalid("the name of a claim has 1 to 200 printable ASCII characters, without spaces");
        }
        // Some JSON parsers ignore the case of names.
        if RESERVED.iter().any(|reserved| reserved.eq_ignore_ascii_case(name)) {
            return invalid(&format!("`{name}` is reserved, and cannot be mapped"));
        }
        if self.destinations.is_empty() {
            return invalid(&format!("`{name}` must go into a token or into `userinfo`"));
        }
        if matches!(&self.source, Source::Value(json) if json.len() > MAX_BYTES) {
            return invalid(&format!("the value of `{name}` must have at most {MAX_BYTES} bytes as JSON"));
        }
        if matches!(&self.source, Source::Attribute(key) if key.as_str().is_empty()) {
            return invalid(&format!("`{name}` must name the key of an attribute"));
        }
        Ok(())
    }
}
