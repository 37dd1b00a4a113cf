//! Writes the users of an account in the formats of other systems, and in our own.
//!
//! A [`Writer`] gets one [`Entry`] after the other and keeps no user, so an export of any size needs little memory.
//!
//! # Why the file itself lists what is left out
//! An export is sent while it is written, so nothing can be reported before it. And the list stays with the file: whoever
//! imports it later can see which users need a new password.

pub(crate) mod auth0;
pub(crate) mod csv;
pub(crate) mod keycloak;
pub(crate) mod ldif;
mod limits;
mod received;
#[cfg(test)]
mod round_trip;
pub mod spreadsheet;
mod tar;
#[cfg(test)]
mod target_tests;
#[cfg(test)]
mod tests;

use std::time::{Duration, UNIX_EPOCH};

use serde::Serialize;

use crate::hash::Hash;
use crate::{Binding, Client, Condition, Group, HashKey, Membership, Organization, Password, Role, User};
pub use keycloak::RealmName;
pub use ldif::Domain;
pub use received::{Received, Totals};

/// The word that marks a user whose password hash is not in the file.
pub const PASSWORD_LEFT_OUT: &str = "password_left_out";
/// The word that marks a user whom the format cannot describe.
pub const USER_LEFT_OUT: &str = "user_left_out";
/// Has the end date of a user, in the format of a system that knows none. Our import reads it back.
pub const END_DATE_NOT_ENFORCED: &str = "end_date_not_enforced";
/// Has the number of a user's memberships that such a system would make permanent.
pub const GROUPS_LEFT_OUT: &str = "temporary_groups_left_out";
/// Has [`User::lost_restrictions`].
pub const RESTRICTIONS_LEFT_OUT: &str = "restrictions_left_out";
/// Names what the other system would reject or misread, and so is shortened, renamed or left out.
pub const VALUES_LEFT_OUT: &str = "values_left_out";
/// Precedes the name of a renamed group, in a `description` of LDIF. Our import reads it back.
pub(crate) const LDIF_GROUP_NAME: &str = "values_left_out: cn ";
/// The attribute that has it in Keycloak.
pub(crate) const KEYCLOAK_GROUP_NAME: &str = "conclave.name";
/// Marks a user who has MFA, in a format without a field for that.
pub(crate) const MFA_REQUIRED: &str = "mfa_required";
/// The attribute of a Keycloak client that admits only some users here.
pub const ACCESS_RULE_LEFT_OUT: &str = "conclave.access.rule.left.out";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ExportFormat {
    #[default]
    Conclave,
    Keycloak,
    Auth0,
    Csv,
    Ldif,
}

impl ExportFormat {
    pub const ALL: [Self; 5] = [Self::Conclave, Self::Keycloak, Self::Auth0, Self::Csv, Self::Ldif];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Conclave => "conclave",
            Self::Keycloak => "keycloak",
            Self::Auth0 => "auth0",
            Self::Csv => "csv",
            Self::Ldif => "ldif",
        }
    }

    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|format| format.name().eq_ignore_ascii_case(name))
    }

    pub const fn media_type(self) -> &'static str {
        match self {
            Self::Conclave => "application/jsonl",
            Self::Keycloak => "application/json",
            Self::Auth0 => "application/x-tar",
            Self::Csv => "text/csv; charset=utf-8",
            Self::Ldif => "text/plain; charset=utf-8",
        }
    }

    /// Keycloak imports a directory's file only if it is named `REALM-realm.json`.
    pub fn file_name(self, account: &str) -> String {
        match self {
            Self::Conclave => format!("{account}.jsonl"),
            Self::Keycloak => format!("{account}-realm.json"),
            Self::Auth0 => format!("{account}-auth0.tar"),
            Self::Csv => format!("{account}.csv"),
            Self::Ldif => format!("{account}.ldif"),
        }
    }

    pub const fn has_clients(self) -> bool {
        matches!(self, Self::Conclave | Self::Keycloak)
    }
}

/// What a file says about itself.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    pub format: ExportFormat,
    /// The slug or ID.
    pub account: String,
    /// For Keycloak. It also adds mappers, scopes and a user profile, and disables the clients that lose an access rule.
    pub realm: Option<RealmName>,
    /// LDIF can name a group as a member before its entry, so it must know all of them first.
    pub group_names: Vec<String>,
    pub with_passwords: bool,
    /// Whether a user or a membership may have an end date that is still to come.
    pub has_end_dates: bool,
    pub ldap_domain: Domain,
}

impl Settings {
    /// The name of the file, and of the realm.
    pub fn name(&self) -> &str {
        self.realm.as_ref().map_or(self.account.as_str(), |realm| realm.0.as_str())
    }
}

/// One thing to write. Entries come in the order of the variants, except that members follow their group or organization.
#[derive(Clone, Copy, Debug)]
pub enum Entry<'a> {
    Role(&'a Role),
    Group(&'a Group),
    /// Only LDIF needs these: the other formats list the groups of each user.
    Member(Member<'a>),
    Condition(&'a Condition),
    Client(&'a Client),
    HashKey(&'a HashKey),
    User(ExportedUser<'a>),
    Organization(&'a Organization),
    Membership(&'a Membership),
    Binding(&'a Binding),
}

/// A direct member of the last group, without an end date.
#[derive(Clone, Copy, Debug)]
pub enum Member<'a> {
    /// By `uid`: the username, else an email address that is not just claimed, else the ID.
    User(&'a str),
    Group(&'a str),
}

#[derive(Clone, Copy, Debug)]
pub struct ExportedUser<'a> {
    pub user: &'a User,
    /// Whether the user has a hash that no export may contain.
    pub is_operator: bool,
}

impl<'a> ExportedUser<'a> {
    /// The hash as `convert` writes it, or why it is left out.
    pub(crate) fn hash<T>(self, convert: fn(&Hash) -> Option<T>) -> Result<Option<T>, &'static str> {
        let hash = match &self.user.password {
            _ if self.is_operator => return Err("operator"),
            Some(Password::Hash(text)) => Hash::parse(text.text()).map_err(|_| "unsupported parameters")?,
            Some(Password::Digest { .. } | Password::Plain(_)) => return Err("not a hash"),
            None => return Ok(None),
        };
        convert(&hash).map(Some).ok_or(hash.name())
    }

    /// The memberships for a system without end dates.
    fn permanent_groups(self) -> Vec<String> {
        self.user
            .groups
            .iter()
            .filter(|name| !self.user.end_dates.groups.contains_key(*name))
            .cloned()
            .collect()
    }

    /// The marks, with their values, that say what such a system loses.
    fn losses(self) -> Vec<(&'static str, String)> {
        let dates = &self.user.end_dates;
        let marks = [
            (END_DATE_NOT_ENFORCED, dates.user.map(time)),
            (GROUPS_LEFT_OUT, (!dates.groups.is_empty()).then(|| dates.groups.len().to_string())),
            (RESTRICTIONS_LEFT_OUT, self.user.lost_restrictions.clone()),
        ];
        marks.into_iter().filter_map(|(mark, value)| Some((mark, value?))).collect()
    }

    fn login(self) -> &'a str {
        self.user.name.as_deref().or(self.user.email.as_deref()).unwrap_or_default()
    }
}

/// Writes one file.
pub struct Writer {
    layout: Box<dyn Layout>,
    out: Vec<u8>,
}

impl Writer {
    pub fn new(settings: &Settings) -> Self {
        let mut out = Vec::new();
        let layout: Box<dyn Layout> = match settings.format {
            ExportFormat::Conclave => Box::new(crate::conclave::Lines::begin(settings, &mut out)),
            ExportFormat::Keycloak => Box::new(keycloak::Realm::new(settings)),
            ExportFormat::Auth0 => Box::new(auth0::Archive::default()),
            ExportFormat::Csv => Box::new(csv::Table::begin(&mut out)),
            ExportFormat::Ldif => Box::new(ldif::Directory::begin(settings, &mut out)),
        };
        Self { layout, out }
    }

    pub fn write(&mut self, entry: Entry<'_>) {
        self.layout.write(entry, &mut self.out);
    }

    /// Takes the bytes that are ready, if there are at least this many.
    pub fn take(&mut self, at_least: usize) -> Option<Vec<u8>> {
        (self.out.len() >= at_least).then(|| std::mem::take(&mut self.out))
    }

    /// The rest of the file.
    pub fn finish(mut self) -> Vec<u8> {
        self.layout.finish(&mut self.out);
        self.out
    }
}

/// One format. It ignores the entries that it has no place for.
pub(crate) trait Layout {
    fn write(&mut self, entry: Entry<'_>, out: &mut Vec<u8>);
    fn finish(&mut self, out: &mut Vec<u8>);
}

pub(crate) fn write_json(value: &impl Serialize, out: &mut Vec<u8>) {
    // Writing into memory fails only for maps whose keys are not text.
    let _ = serde_json::to_writer(out, value);
}

/// RFC 3339 for milliseconds since 1970.
pub fn time(ms: u64) -> String {
    const END_OF_9999: u64 = 253_402_300_799_999;
    humantime::format_rfc3339_millis(UNIX_EPOCH + Duration::from_millis(ms.min(END_OF_9999))).to_string()
}
