//! The lines of a file. Their members are an interface, which `docs/reference/import-formats.md` describes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub(super) enum Record {
    ConclaveExport(Head),
    Role(Role),
    Group(Group),
    Condition(Condition),
    Client(Client),
    HashKey(HashKey),
    User(Box<User>),
    Organization(Organization),
    Member(Member),
    Binding(Binding),
    End(End),
}

#[derive(Serialize, Deserialize)]
pub(super) struct Head {
    pub(super) version: u32,
    #[serde(default)]
    pub(super) passwords: bool,
}

#[derive(Serialize, Deserialize)]
pub(super) struct End {
    /// The lines between the first and the last one.
    pub(super) records: u64,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Role {
    pub(super) name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) description: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) permissions: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) manages: Option<Manages>,
}

#[derive(Serialize, Deserialize)]
#[serde(untagged)]
pub(super) enum Manages {
    Keyword(Keyword),
    Named { roles: Vec<String>, groups: Vec<String> },
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Keyword {
    All,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Group {
    pub(super) name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) description: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) parents: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) roles: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) posix_number: Option<u32>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Client {
    pub(super) id: String,
    pub(super) settings: Map<String, Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) service_roles: Option<Vec<String>>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) service_disabled: bool,
}

#[derive(Serialize, Deserialize)]
pub(super) struct HashKey {
    pub(super) id: String,
    /// In base64.
    pub(super) key: String,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct User {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) legacy_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) email: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) email_state: Option<EmailState>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) first_name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) last_name: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) disabled: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) expires_at: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) created_at: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) language: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) attributes: Option<Map<String, Value>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) groups: Vec<String>,
    /// By the name of the group.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) groups_expire_at: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) roles: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) identities: Vec<Identity>,
    /// The user has a second factor, or must add one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) mfa: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) password_hash: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) password_left_out: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) restrictions_left_out: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) lazy_migration: Option<LazyMigration>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) posix_number: Option<u32>,
}

/// The user at the password source.
#[derive(Serialize, Deserialize)]
pub(super) struct LazyMigration {
    pub(super) login: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) id: Option<String>,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum EmailState {
    Entered,
    Claimed,
    Verified,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Identity {
    pub(super) provider: String,
    pub(super) subject: String,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Binding {
    /// `users/ID`, `groups/NAME` or `organizations/ID`.
    pub(super) principal: String,
    pub(super) role: String,
    pub(super) on: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) expires_at: Option<String>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Organization {
    pub(super) id: String,
    pub(super) slug: String,
    pub(super) name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) require: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) attributes: Option<Map<String, Value>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) max_members: Option<u32>,
}

/// Both are IDs.
#[derive(Serialize, Deserialize)]
pub(super) struct Member {
    pub(super) organization: String,
    pub(super) user: String,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) administrator: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) expires_at: Option<String>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Condition {
    pub(super) name: String,
    pub(super) permissions: Vec<String>,
    pub(super) any: Vec<Vec<Map<String, Value>>>,
    pub(super) state: String,
}
