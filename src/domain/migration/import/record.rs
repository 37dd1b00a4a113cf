//! What a step of an import carries. The node has parsed all of it, and removed repetitions.

use serde::{Deserialize, Serialize};

use super::report::{Position, Reason};
use super::{Carried, ImportedEndDates, Removal, Supplement};
use crate::binding::Target;
use crate::factor::TotpSecret;
use crate::federation::provider::ProviderId;
use crate::group::NewGroup;
use crate::level::KEYCLOAK_MAPPERS;
use crate::openid::client::level_of;
use crate::openid::imported::ImportedClient;
use crate::role::NewRole;
use crate::user::attributes::Attributes;
use crate::{Email, FactorId, GroupId, Label, PasswordHash, RoleName, Sealed, Timestamp, UserId, UserName};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    pub position: Position,
    pub entry: Entry,
}

/// A record with what [`crate::level::IMPORT_DETAILS`] has added.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DetailedRecord {
    pub record: Record,
    /// The row that a spreadsheet shows, if the file is a table.
    pub row: Option<u32>,
    /// Of a user.
    pub unstated: Unstated,
    /// Whether the node has skipped this user or client. The record then only ends access, and may have no login.
    pub is_skipped: bool,
}

/// The parts of a user that the file lacks, or that could not be read. An update leaves them as they are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct Unstated {
    pub first_name: bool,
    pub last_name: bool,
    pub status: bool,
    pub attributes: bool,
    /// The list may be incomplete: its groups are added, and none is removed.
    pub groups: bool,
    /// The same for roles.
    pub roles: bool,
}

/// Groups are named, because their IDs are known only when the step is applied. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Entry {
    /// A line of the report that the node has found.
    Problem {
        login: String,
        reason: Reason,
    },
    HashKey {
        id: String,
        key: Sealed,
    },
    /// `source_name` only if the role had another name at the source.
    Role {
        role: NewRole,
        source_name: Option<Label>,
    },
    Group(NewGroup),
    Nesting {
        group: Label,
        parent: Label,
    },
    Binding {
        grantee: ImportedGrantee,
        role: RoleName,
        on: Target,
        expires_at: Option<Timestamp>,
    },
    User(Box<ImportedUser>),
    Client {
        id: String,
        client: Box<ImportedClient>,
    },
    /// What a role manages: these roles and groups, or with `None` all.
    Manages {
        role: RoleName,
        named: Option<(Vec<RoleName>, Vec<Label>)>,
    },
    Supplement(Supplement),
    /// Instead of [`Self::User`]: one record, so that no step ends between a user and the dates.
    DatedUser(Box<ImportedUser>, ImportedEndDates),
    /// Instead of [`Self::User`] and [`Self::DatedUser`], if the file of an update carries credentials.
    UpdatedUser(Box<ImportedUser>, Option<ImportedEndDates>, Carried),
    /// In addition to [`Self::Client`], if an earlier import has created the client.
    UpdatedClient {
        client: Box<ImportedClient>,
        /// Whether the file has all roles of its service account.
        states_roles: bool,
        /// Whether the file would have its secret, if the source had one.
        states_secret: bool,
        prunes: bool,
    },
    /// Without `prunes`, it is only reported.
    Removal {
        removal: Removal,
        prunes: bool,
    },
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImportedGrantee {
    /// By [`ImportedUser::source_id`].
    User(String),
    Group(Label),
    /// Since [`crate::level::ORGANIZATIONS`].
    Organization(GroupId),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedUser {
    /// The ID that the user gets, unless `source_id` is a free UUID.
    pub fresh_id: UserId,
    pub source_id: Option<String>,
    /// If it differs from what `source_id` gives.
    pub legacy_id: Option<String>,
    /// What the password source expects, if that is not the user's login here.
    pub source_login: Option<String>,
    pub name: Option<UserName>,
    pub email: Option<Email>,
    pub email_state: EmailState,
    pub first_name: Option<Label>,
    pub last_name: Option<Label>,
    pub password: Option<PasswordHash>,
    pub is_disabled: bool,
    pub created_at: Option<Timestamp>,
    pub language: Option<Label>,
    pub attributes: Option<Attributes>,
    pub groups: Vec<Label>,
    pub roles: Vec<RoleName>,
    /// The ID of a provider, and the subject there.
    pub identities: Vec<(ProviderId, String)>,
    pub apps: Vec<(FactorId, TotpSecret)>,
    /// Whether the user had a factor that is left out.
    pub loses_factor: bool,
    pub digests: Digests,
}

/// What is known about an email address. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EmailState {
    /// By an administrator.
    Entered,
    /// Entered by the user, and not confirmed.
    Claimed,
    Verified,
}

/// Short keyed digests of a user's values at the source, 0 for an absent value. They show what differs from the last import,
/// and reveal nothing after the user is deleted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Digests {
    pub name: u32,
    pub email: u32,
    pub first_name: u32,
    pub last_name: u32,
    pub password: u32,
    pub attributes: u32,
}

impl Record {
    pub(super) const fn names_organization_or_condition(&self) -> bool {
        matches!(
            self.entry,
            Entry::Supplement(Supplement::Organization(_) | Supplement::Member(_) | Supplement::Condition(_))
                | Entry::Binding { grantee: ImportedGrantee::Organization(_), .. }
        )
    }

    pub(super) const fn names_entry(&self) -> bool {
        matches!(
            self.entry,
            Entry::Supplement(Supplement::AwaitedEntry { .. } | Supplement::EntryProtection(_))
        )
    }

    /// The other entries with a user are as new as such names.
    pub(super) fn has_latin_name(&self) -> bool {
        matches!(&self.entry, Entry::User(user) if user.name.as_ref().is_some_and(|name| !name.is_ascii()))
    }

    pub(super) const fn may_revoke(&self) -> bool {
        matches!(self.entry, Entry::UpdatedUser(..) | Entry::UpdatedClient { .. } | Entry::Removal { .. })
    }

    pub(super) fn has_mappers(&self) -> bool {
        let (Entry::Client { client, .. }
        | Entry::Supplement(Supplement::ClientWithDisabledService { client, .. })) = &self.entry
        else {
            return false;
        };
        level_of(&client.client.settings) >= KEYCLOAK_MAPPERS
    }

    pub(super) const fn has_end_dates(&self) -> bool {
        matches!(self.entry, Entry::DatedUser(..))
    }
}

impl From<Record> for DetailedRecord {
    fn from(record: Record) -> Self {
        Self { record, row: None, unstated: Unstated::default(), is_skipped: false }
    }
}

impl ImportedUser {
    /// The email address, or else the name, or else the ID.
    pub fn login(&self) -> &str {
        let email = self.email.as_ref().map(Email::as_str);
        let name = self.name.as_ref().map(UserName::as_str);
        email.or(name).or(self.source_id.as_deref()).unwrap_or_default()
    }
}
