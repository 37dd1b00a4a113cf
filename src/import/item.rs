//! What a file holds, in the same form for all formats. Exports are written from the same types.

use std::fmt;
use std::num::NonZeroU32;

use crate::{Carried, EndDates, NoPassword};

/// One thing that a file holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Item {
    User(Box<User>),
    /// Optional for a group that only users name.
    Group(Group),
    /// Optional for a role that only users or groups name.
    Role(Role),
    Organization(Organization),
    /// Follows its organization.
    Membership(Membership),
    Binding(Binding),
    Condition(Condition),
    Client(Client),
    HashKey(HashKey),
    Problem(Problem),
    /// A user whom a [`Problem`] skips. Nobody is created from it, but an update still ends the access that it ends.
    Skipped(Box<User>),
}

/// Where an item begins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    /// The index of the file.
    pub file: u16,
    /// From 1, as an editor shows it.
    pub line: u32,
    /// In a table: from 1, as a spreadsheet shows it. A line break within a cell starts no row.
    pub row: Option<NonZeroU32>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct User {
    pub position: Position,
    /// The ID at the source, as applications know it.
    pub id: Option<String>,
    /// Whether `id` is read only because of [`crate::Options::is_source_named`].
    pub has_list_id: bool,
    /// Whether `id` may be a row number, and is read only because the table has passwords.
    pub has_unproven_id: bool,
    /// Only for the format `conclave`, where `id` is a UUID: the ID at an earlier source.
    pub legacy_id: Option<String>,
    pub name: Option<String>,
    pub email: Option<String>,
    pub email_state: EmailState,
    pub first_name: Option<String>,
    pub last_name: Option<String>,
    pub password: Option<Password>,
    /// The login that the source expects with a password, if that is neither `name` nor, without one, `email`.
    pub source_login: Option<String>,
    pub is_disabled: bool,
    pub end_dates: EndDates,
    /// Only in an export: what holds the user back, and no format can carry.
    pub lost_restrictions: Option<String>,
    pub unstated: Unstated,
    pub carried: Carried,
    /// In milliseconds since 1970.
    pub created_at: Option<u64>,
    /// A language tag.
    pub language: Option<String>,
    /// A JSON object.
    pub attributes: Option<String>,
    /// By name.
    pub groups: Vec<String>,
    /// By their names at the source.
    pub roles: Vec<String>,
    pub identities: Vec<Identity>,
    /// The 20 bytes of each authenticator app with SHA-1, 6 digits and 30 seconds.
    pub totp_secrets: Vec<Secret>,
    /// Whether the user has a factor that cannot be imported, or the source requires one.
    pub loses_factor: bool,
    /// Only from the format `conclave`.
    pub posix_number: Option<u32>,
    /// Only from the format `conclave`.
    pub awaited_password: Option<AwaitedPassword>,
    /// If the source has the user from a directory: the ID of the entry, or empty.
    pub directory_entry: Option<String>,
    /// If the source knows that entry only by its login.
    pub directory_login: Option<String>,
}

/// What the password source knows a user by, who waits for lazy migration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AwaitedPassword {
    pub login: String,
    pub id: Option<String>,
}

/// What is known about an email address.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum EmailState {
    /// An administrator has entered it.
    #[default]
    Entered,
    /// The user has entered it, and not confirmed it.
    Claimed,
    Verified,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Password {
    /// Text in a form that is stored as it is.
    Hash(Secret),
    /// The result of a fast function, which is stored only inside an Argon2id hash. `prefix` is `$wrapped$KIND$salt`.
    Digest {
        prefix: String,
        digest: Secret,
    },
    Plain(Secret),
}

/// The parts of a user for which the file has no column or member, or a value that cannot be read. An update leaves them as
/// they are. A username that is `None` is always left as it is. For addresses and credentials, see [`Carried`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct Unstated {
    pub first_name: bool,
    pub last_name: bool,
    /// [`User::is_disabled`] then applies only to a new user.
    pub status: bool,
    pub attributes: bool,
    /// The list may be incomplete: its groups are added, and none is removed.
    pub groups: bool,
    /// The same for roles.
    pub roles: bool,
}

/// A user at an identity provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The ID or alias of the provider; for sources without aliases its kind: `google`, `entra`, `github`, `apple`.
    pub provider: String,
    /// As this server stores it. For Entra it may be the object ID without its tenant.
    pub subject: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Group {
    pub position: Position,
    pub name: String,
    pub description: Option<String>,
    /// The names of the groups that contain it.
    pub parents: Vec<String>,
    /// The roles that it gives to its members.
    pub roles: Vec<String>,
    /// Only from the format `conclave`.
    pub posix_number: Option<u32>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Role {
    pub position: Position,
    /// As the source has it; `CLIENT:NAME` for the role of a client.
    pub name: String,
    pub description: Option<String>,
    /// Only from the format `conclave`.
    pub permissions: Vec<String>,
    /// Only from the format `conclave`.
    pub manages: Option<Manages>,
}

/// The roles and groups whose members the holders of a role may change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Manages {
    All,
    /// Both by name.
    Named {
        roles: Vec<String>,
        groups: Vec<String>,
    },
}

/// A customer of a product.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Organization {
    pub position: Position,
    /// The ID at the source, as applications know it.
    pub id: String,
    /// As the source has it.
    pub slug: String,
    pub name: String,
    /// As the API writes it.
    pub require: Option<String>,
    /// A JSON object.
    pub attributes: Option<String>,
    pub max_members: Option<u32>,
    /// Each with whether it is verified.
    pub domains: Vec<(String, bool)>,
}

/// A user in an organization. Her roles there are bindings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Membership {
    pub position: Position,
    /// By [`Organization::id`].
    pub organization: String,
    /// By [`User::id`].
    pub user: Option<String>,
    /// Names her in the report, and finds a user without an ID.
    pub login: String,
    pub is_administrator: bool,
    /// In milliseconds since 1970.
    pub expires_at: Option<u64>,
}

/// A condition on permissions. Only from the format `conclave`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    pub position: Position,
    pub name: String,
    pub permissions: Vec<String>,
    /// As the API writes the tests, but with the names of groups.
    pub any: Vec<Vec<serde_json::Map<String, serde_json::Value>>>,
    pub state: String,
}

/// A role on a resource, or with an end. Only from the format `conclave`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Binding {
    pub position: Position,
    pub grantee: Grantee,
    pub role: String,
    /// As the API writes it.
    pub resource: String,
    /// In milliseconds since 1970.
    pub expires_at: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Grantee {
    /// By [`User::id`].
    User(String),
    /// By name.
    Group(String),
    /// All its members, by [`Organization::id`].
    Organization(String),
}

/// An application.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Client {
    pub position: Position,
    pub id: String,
    /// The JSON body with which the API would create it.
    pub body: String,
    pub secret: Option<Secret>,
    /// [`NoPassword::Revoked`] if the client authenticates in another way.
    pub why_no_secret: NoPassword,
    /// If the client acts for itself: the roles of its service account, by their names at the source.
    pub service_roles: Option<Vec<String>>,
    pub is_service_disabled: bool,
}

impl Client {
    /// A shorter secret may be guessed.
    pub const STRONG_SECRET_CHARS: usize = 20;
    /// A member of `access` in the body, with roles by their names at the source. The caller turns it into `roles`.
    pub const SOURCE_ROLES: &str = "source_roles";
}

/// A pepper or a signer key, which hashes name by `id`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HashKey {
    pub id: String,
    pub key: Secret,
}

/// A line of the report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    pub position: Position,
    /// Such as `system_account`.
    pub code: &'static str,
    /// The user, group, role or client that it is about.
    pub login: String,
    /// What happened, and what to do.
    pub detail: String,
    /// Whether a whole user or client is left out. The others are warnings.
    pub is_skipped: bool,
}

/// Bytes that `Debug` does not show.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(pub Vec<u8>);

impl Secret {
    /// The bytes as text; empty if they are not UTF-8.
    pub fn text(&self) -> &str {
        str::from_utf8(&self.0).unwrap_or_default()
    }
}

impl From<String> for Secret {
    fn from(text: String) -> Self {
        Self(text.into_bytes())
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(..)")
    }
}
