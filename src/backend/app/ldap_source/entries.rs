//! Reads people from entries, by the conventions of each kind of server.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use conclave_ldap::{Dn, Entry, Filter};
use uuid::Uuid;

use super::field::Field;
use super::mapped::{self, MappedValue};
use crate::app::ldap::parse_time;
use crate::domain::directory::ExternalName;
use crate::domain::directory::ldap::{Attribute, Expiry, Ldap, LdapOptions, Preset, UserDetails, UserEntry};
use crate::domain::{Email, Label, Timestamp};

/// An entry below `users_base`.
#[derive(Clone, Debug)]
pub(super) struct Person {
    pub(super) dn: String,
    pub(super) entry: UserEntry,
    pub(super) changed_at: u64,
    pub(super) expiry: Expiry,
    /// One for each key of `user_attributes`.
    pub(super) mapped: Vec<MappedValue>,
    /// The SID of the primary group in Active Directory, which does not list the user as a member.
    pub(super) primary_group: Option<Vec<u8>>,
    /// The fields that the entry does not have, or that are hidden.
    pub(super) absent: Vec<Field>,
    /// The fields that are invalid, or absent although every entry has them.
    pub(super) unreadable: Vec<Field>,
}

/// An entry that cannot become a user or a group. One that was linked counts as missing.
#[derive(Debug)]
pub(super) struct Unusable {
    pub(super) dn: String,
    pub(super) reason: String,
    /// Its ID, if it says that its user is disabled.
    pub(super) leaver: Option<ExternalName>,
}

/// Reads the fields of an entry, and notes those that it lacks.
struct FieldReader<'e> {
    ldap: &'e Ldap,
    options: &'e LdapOptions,
    entry: &'e Entry,
    absent: Vec<Field>,
    unreadable: Vec<Field>,
}

pub(super) const OBJECT_SID: &str = "objectSid";
pub(super) const OBJECT_GUID: &str = "objectGUID";
const ACCOUNT_CONTROL: &str = "userAccountControl";
/// In `userAccountControl`.
const ACCOUNT_DISABLED: u64 = 0x2;
pub(super) const ACCOUNT_NAME: &str = "sAMAccountName";
/// It begins the text of a binary ID.
const BASE64: &str = "base64:";
/// Active Directory also accepts the previous password for `OldPasswordAllowedPeriod`, which is up to an hour by default. The rest
/// is for replication and clocks.
const OLD_PASSWORD_PERIOD_MS: u64 = 2 * 60 * 60 * 1_000;
/// Active Directory counts 100 ns since 1601.
const TICKS_PER_MS: u64 = 10_000;
const MS_FROM_1601_TO_1970: u64 = 11_644_473_600_000;
/// The start of the year 9999. Later dates stand for "never".
const NEVER: Timestamp = Timestamp(253_370_764_800_000);

impl Person {
    /// The attributes that [`Person::read`] needs.
    pub(super) fn attributes<'a>(ldap: &'a Ldap, options: &'a LdapOptions) -> Vec<&'a str> {
        let mapped =
            [Attribute::Id, Attribute::Login, Attribute::Email, Attribute::GivenName, Attribute::FamilyName];
        let (fields, others): (&[Field], &[&str]) = match ldap.preset {
            Preset::OpenLdap => (&Field::PPOLICY, &[]),
            Preset::ActiveDirectory => (&Field::ACTIVE_DIRECTORY, &[ACCOUNT_CONTROL, OBJECT_SID]),
        };

        let mut names = mapped.map(|attribute| ldap.attribute(attribute)).to_vec();
        names.extend(fields.iter().map(|field| field.attribute(ldap, options)));
        names.extend(others);
        names.push(changed_attribute(ldap));
        for mapped in options.user_attributes.values() {
            // Some servers would send it twice.
            if !names.iter().any(|name| name.eq_ignore_ascii_case(&mapped.name)) {
                names.push(&mapped.name);
            }
        }
        names
    }

    /// Nothing that is invalid or absent, except the ID, keeps a leaver from being disabled.
    pub(super) fn read(
        ldap: &Ldap,
        options: &LdapOptions,
        entry: Entry,
        now: Timestamp,
    ) -> Result<Self, Unusable> {
        let Some(subject) = subject_of(ldap, &entry) else {
            return Err(Unusable::lacking(entry.dn, ldap.attribute(Attribute::Id)));
        };

        let mut fields =
            FieldReader { ldap, options, entry: &entry, absent: Vec::new(), unreadable: Vec::new() };
        let (is_closed, expiry, password_version) = match ldap.preset {
            Preset::OpenLdap => fields.read_ppolicy(now),
            Preset::ActiveDirectory => fields.read_account(),
        };
        let has_expired = matches!(expiry, Expiry::At(at) if at <= now);
        let is_disabled = is_closed || has_expired;
        let expiry = if has_expired || matches!(expiry, Expiry::At(at) if NEVER <= at) {
            Expiry::Never
        } else {
            expiry
        };

        let email = fields.optional(Field::Email, |text| Email::parse(text).ok());
        let first_name = fields.optional(Field::GivenName, |text| Label::parse(text).ok());
        let last_name = fields.optional(Field::FamilyName, |text| Label::parse(text).ok());
        let FieldReader { mut absent, mut unreadable, .. } = fields;

        let mapped = mapped::read_values(options, &entry);
        let positions = mapped.iter().enumerate().filter(|(_, value)| **value == MappedValue::Absent);
        absent.extend(positions.map(|(position, _)| Field::Mapped(position)));
        let changed_at = entry.text(changed_attribute(ldap)).and_then(parse_time).map_or(0, |at| at.0);

        let is_windows = ldap.preset == Preset::ActiveDirectory;
        let primary_group = primary_group(&entry);
        if is_windows && primary_group.is_none() && !ldap.groups_base.is_empty() {
            unreadable.push(Field::PrimaryGroup);
        }

        let name = ldap.attribute(Attribute::Login);
        let login = naming_value(&entry, name).or_else(|| entry.text(name).map(str::trim));
        let Some(login) = login.and_then(|login| ExternalName::parse("login", login).ok()) else {
            return Err(Unusable {
                leaver: is_disabled.then_some(subject),
                ..Unusable::lacking(entry.dn, name)
            });
        };
        // Hardened domains hide it from ordinary accounts, and all leavers would then look active.
        if is_windows && account_flags(&entry).is_none() {
            let leaver = is_disabled.then_some(subject);
            return Err(Unusable { leaver, ..Unusable::lacking(entry.dn, ACCOUNT_CONTROL) });
        }

        let user = UserEntry { subject, login, email, first_name, last_name, is_disabled, password_version };
        Ok(Self { dn: entry.dn, entry: user, changed_at, expiry, mapped, primary_group, absent, unreadable })
    }

    pub(super) fn details(&self, options: &LdapOptions) -> UserDetails {
        let (attributes, deleted_keys) = mapped::split_values(options, &self.mapped);
        UserDetails { changed_at: self.changed_at, expiry: self.expiry, attributes, deleted_keys }
    }

    /// Whether the server may still accept the password from before the last change.
    pub(super) fn may_have_two_passwords(&self, ldap: &Ldap, now: Timestamp) -> bool {
        let changed_at = self.entry.password_version;
        let is_settled = changed_at != UserEntry::UNKNOWN_PASSWORD
            && changed_at / TICKS_PER_MS + OLD_PASSWORD_PERIOD_MS <= now.0 + MS_FROM_1601_TO_1970;
        ldap.preset == Preset::ActiveDirectory && !is_settled
    }
}

impl Unusable {
    pub(super) fn lacking(dn: String, attribute: &str) -> Self {
        Self {
            dn,
            reason: format!("it has no valid `{attribute}`, or `bind_dn` may not read it"),
            leaver: None,
        }
    }
}

impl FieldReader<'_> {
    /// Whether `ppolicy` has closed the account, when it expires, and the version of its password.
    fn read_ppolicy(&mut self, now: Timestamp) -> (bool, Expiry, u64) {
        // An administrator's lock has the time zero. Later times come from wrong passwords, which anybody can send.
        let is_locked = self.optional(Field::LockedTime, |text| Some(parse_time(text) == Some(Timestamp(0))));
        // Like `ppolicy`, take an invalid time for a closed account.
        let is_early =
            self.optional(Field::StartTime, |text| Some(parse_time(text).is_none_or(|start| now < start)));
        let end = self.optional(Field::EndTime, |text| Some(parse_time(text).unwrap_or(Timestamp(0))));
        let changed_at = self.optional(Field::ChangedTime, |text| text.get(..14)?.parse().ok());

        let is_closed = [is_locked, is_early].contains(&Some(true));
        (is_closed, end.map_or(Expiry::Never, Expiry::At), changed_at.unwrap_or(UserEntry::UNKNOWN_PASSWORD))
    }

    /// The same for Active Directory.
    fn read_account(&mut self) -> (bool, Expiry, u64) {
        let is_disabled = account_flags(self.entry).is_some_and(|flags| flags & ACCOUNT_DISABLED != 0);
        let expiry = match self.required_number(Field::AccountExpires) {
            None => Expiry::Unknown,
            Some(0) => Expiry::Never,
            Some(ticks) => Expiry::At(Timestamp((ticks / TICKS_PER_MS).saturating_sub(MS_FROM_1601_TO_1970))),
        };

        let version = match self.required_number(Field::PasswordLastSet) {
            None => UserEntry::UNKNOWN_PASSWORD,
            Some(0) => UserEntry::TEMPORARY_PASSWORD,
            Some(at) => at,
        };
        (is_disabled, expiry, version)
    }

    /// A blank value says that there is none.
    fn optional<T>(&mut self, field: Field, parse: impl FnOnce(&str) -> Option<T>) -> Option<T> {
        let name = field.attribute(self.ldap, self.options);
        let text = self.entry.text(name).map(str::trim);
        let value = text.filter(|text| !text.is_empty()).and_then(parse);
        if self.entry.values(name).is_empty() {
            self.absent.push(field);
        } else if value.is_none() && text != Some("") {
            self.unreadable.push(field);
        }
        value
    }

    fn required_number(&mut self, field: Field) -> Option<u64> {
        let number =
            self.entry.text(field.attribute(self.ldap, self.options)).and_then(|text| text.parse().ok());
        self.unreadable.extend(number.is_none().then_some(field));
        number
    }
}

/// The ID of an entry as text. A GUID is written as Windows shows it, and any other binary value in Base64.
pub(super) fn subject_of(ldap: &Ldap, entry: &Entry) -> Option<ExternalName> {
    let name = ldap.attribute(Attribute::Id);
    let value = entry.values(name).first().filter(|value| !value.is_empty())?;
    if name.eq_ignore_ascii_case(OBJECT_GUID) {
        return ExternalName::parse("id", &Uuid::from_slice_le(value).ok()?.to_string()).ok();
    }
    text_id(value).or_else(|| ExternalName::parse("id", &format!("{BASE64}{}", STANDARD.encode(value))).ok())
}

/// Selects the entry with this ID.
pub(super) fn with_subject(ldap: &Ldap, subject: &ExternalName) -> Filter {
    let (name, text) = (ldap.attribute(Attribute::Id), subject.as_str());
    let binary = if name.eq_ignore_ascii_case(OBJECT_GUID) {
        Uuid::try_parse(text).ok().map(|guid| guid.to_bytes_le().to_vec())
    } else {
        text.strip_prefix(BASE64).and_then(|encoded| STANDARD.decode(encoded).ok())
    };
    Filter::equal(name, binary.as_deref().unwrap_or(text.as_bytes()))
}

/// The attribute with the time of an entry's last change.
pub(super) const fn changed_attribute(ldap: &Ldap) -> &'static str {
    match ldap.preset {
        Preset::OpenLdap => "modifyTimestamp",
        Preset::ActiveDirectory => "whenChanged",
    }
}

fn text_id(value: &[u8]) -> Option<ExternalName> {
    ExternalName::parse("id", str::from_utf8(value).ok()?).ok()
}

fn account_flags(entry: &Entry) -> Option<u64> {
    entry.text(ACCOUNT_CONTROL)?.parse().ok()
}

/// Of several values, the one in the entry's DN. Their order means nothing, and the others are aliases.
fn naming_value<'e>(entry: &'e Entry, attribute: &str) -> Option<&'e str> {
    let values @ [_, _, ..] = entry.values(attribute) else { return None };
    let dn = entry.dn.parse::<Dn>().ok()?;
    let named = dn.0.first()?.value_of(attribute)?;
    values
        .iter()
        .filter_map(|value| str::from_utf8(value).ok())
        .find(|value| value.eq_ignore_ascii_case(named))
}

/// The SIDs of a domain differ in their last four bytes, of which `primaryGroupID` is the value.
fn primary_group(entry: &Entry) -> Option<Vec<u8>> {
    let relative: u32 = entry.text("primaryGroupID")?.parse().ok()?;
    let (domain, _) = entry.values(OBJECT_SID).first()?.split_last_chunk::<4>()?;
    Some([domain, &relative.to_le_bytes()].concat())
}
