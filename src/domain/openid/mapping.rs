//! Claim mappings: the claims that an application gets in addition to the standard ones.

use serde::{Deserialize, Serialize};

use super::client::ClientId;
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
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Destination {
    IdToken,
    UserInfo,
    /// Access tokens for the client's own resource, whichever client requests them.
    AccessToken,
}

pub fn of(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Vec<Mapping>, Rejection> {
    let found = tables::CLIENT_CLAIMS.get(rows, account, client.as_str().as_bytes())?;
    Ok(found.map(|row| row.value).unwrap_or_default())
}
