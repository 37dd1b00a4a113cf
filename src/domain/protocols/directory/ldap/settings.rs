//! The settings of an LDAP provider. Nodes check the syntax of DNs, filters and certificates before they send them.

use core::net::Ipv6Addr;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::federation::Provider;
use crate::{Rejection, Sealed};

/// Where the users and groups of a provider are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ldap {
    /// It never changes, because it decides by what entries are linked.
    pub preset: Preset,
    /// Replicas of one directory, in the order in which they are tried.
    pub urls: Vec<LdapUrl>,
    /// In DER. If there are any, they replace the certificate authorities of the system.
    pub ca_certificates: Vec<Vec<u8>>,
    /// Empty for anonymous searches.
    pub bind_dn: String,
    pub bind_password: Option<Sealed>,
    pub users_base: String,
    pub users_filter: String,
    /// Empty if no groups are read.
    pub groups_base: String,
    pub groups_filter: String,
    /// The names that differ from those of the preset.
    pub attributes: BTreeMap<Attribute, String>,
    /// 0 if a sync runs only on request.
    pub sync_minutes: u32,
    pub migrates_passwords: bool,
}

/// `None` keeps a value. An empty filter is that of the preset.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LdapChanges {
    pub preset: Option<Preset>,
    pub urls: Option<Vec<LdapUrl>>,
    pub ca_certificates: Option<Vec<Vec<u8>>>,
    pub bind_dn: Option<String>,
    pub bind_password: Option<Sealed>,
    pub users_base: Option<String>,
    pub users_filter: Option<String>,
    pub groups_base: Option<String>,
    pub groups_filter: Option<String>,
    pub attributes: Option<BTreeMap<Attribute, String>>,
    pub sync_minutes: Option<u32>,
    pub migrates_passwords: Option<bool>,
}

/// The kind of server. New variants go at the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Preset {
    #[default]
    OpenLdap,
    ActiveDirectory,
}

/// What an attribute of an entry is read for. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Attribute {
    /// The value that links an entry. Unlike the DN, it survives a rename and never passes to a successor.
    Id,
    Login,
    Email,
    GivenName,
    FamilyName,
    GroupName,
}

/// An `ldap` or `ldaps` URL with nothing but a host and a port.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LdapUrl {
    /// Whether the connection begins with TLS. Otherwise it uses `StartTLS`.
    pub is_ldaps: bool,
    /// Without the brackets of an IPv6 address.
    pub host: String,
    pub port: u16,
}

pub const MAX_URLS: usize = 4;
const MAX_CERTIFICATES: usize = 10;
const MAX_CERTIFICATE_BYTES: usize = 8 * 1024;
const MAX_TEXT_BYTES: usize = 4_096;

impl Ldap {
    pub const DEFAULT_SYNC_MINUTES: u32 = 15;
    pub const MIN_SYNC_MINUTES: u32 = 5;
    /// A week.
    pub const MAX_SYNC_MINUTES: u32 = 10_080;

    /// The name of an attribute at the server.
    pub fn attribute(&self, attribute: Attribute) -> &str {
        self.attributes.get(&attribute).map_or_else(|| self.preset.attribute(attribute), String::as_str)
    }

    pub(crate) fn new(changes: &LdapChanges) -> Result<Self, Rejection> {
        let defaults = Self {
            preset: changes.preset.unwrap_or_default(),
            urls: Vec::new(),
            ca_certificates: Vec::new(),
            bind_dn: String::new(),
            bind_password: None,
            users_base: String::new(),
            users_filter: String::new(),
            groups_base: String::new(),
            groups_filter: String::new(),
            attributes: BTreeMap::new(),
            sync_minutes: Self::DEFAULT_SYNC_MINUTES,
            migrates_passwords: false,
        };
        defaults.with(changes)
    }

    pub(crate) fn changed(&self, changes: &LdapChanges) -> Result<Self, Rejection> {
        let fixed = |field| Rejection::invalid(field, "this cannot change; create another provider instead");
        if changes.preset.is_some_and(|preset| preset != self.preset) {
            return Err(fixed("preset"));
        }
        let after = self.clone().with(changes)?;
        if !after.attribute(Attribute::Id).eq_ignore_ascii_case(self.attribute(Attribute::Id)) {
            return Err(fixed("attributes.id"));
        }
        // Otherwise the caller could have the stored password sent to a server of their own.
        if self.is_moved_by(changes) && after.bind_password.is_some() && changes.bind_password.is_none() {
            let rule = "enter it again, because `urls` or `ca_certificates` change";
            return Err(Rejection::invalid("bind_password", rule));
        }
        Ok(after)
    }

    /// Checks the settings that all providers have.
    pub(crate) fn check_with(&self, provider: &Provider) -> Result<(), Rejection> {
        let (field, rule) = if provider.groups.is_some() {
            ("groups", "an LDAP provider reads its groups below `groups_base` instead")
        } else if !provider.updates_profile {
            ("update_profile", "names always follow an LDAP provider")
        } else if provider.is_exclusive && self.migrates_passwords {
            ("migrate_passwords", "the users of an exclusive provider cannot sign in with a password here")
        } else {
            return Ok(());
        };
        Err(Rejection::invalid(field, rule))
    }

    /// Whether the changes could lead to another server.
    pub fn is_moved_by(&self, changes: &LdapChanges) -> bool {
        changes.urls.as_ref().is_some_and(|urls| *urls != self.urls)
            || changes.ca_certificates.as_ref().is_some_and(|all| *all != self.ca_certificates)
    }

    fn with(self, changes: &LdapChanges) -> Result<Self, Rejection> {
        let (changes, preset) = (changes.clone(), self.preset);
        let or = |filter: String, default: &str| if filter.is_empty() { default.to_owned() } else { filter };
        let bind_dn = changes.bind_dn.unwrap_or(self.bind_dn);
        let mut attributes = changes.attributes.unwrap_or(self.attributes);
        attributes.retain(|attribute, name| name != preset.attribute(*attribute));
        let ldap = Self {
            preset,
            urls: changes.urls.unwrap_or(self.urls),
            ca_certificates: changes.ca_certificates.unwrap_or(self.ca_certificates),
            bind_password: changes.bind_password.or(self.bind_password.filter(|_| !bind_dn.is_empty())),
            bind_dn,
            users_base: changes.users_base.unwrap_or(self.users_base),
            users_filter: or(changes.users_filter.unwrap_or(self.users_filter), preset.users_filter()),
            groups_base: changes.groups_base.unwrap_or(self.groups_base),
            groups_filter: or(changes.groups_filter.unwrap_or(self.groups_filter), preset.groups_filter()),
            attributes,
            sync_minutes: changes.sync_minutes.unwrap_or(self.sync_minutes),
            migrates_passwords: changes.migrates_passwords.unwrap_or(self.migrates_passwords),
        };
        ldap.check()?;
        Ok(ldap)
    }

    fn check(&self) -> Result<(), Rejection> {
        let texts = [
            ("bind_dn", &self.bind_dn),
            ("users_base", &self.users_base),
            ("users_filter", &self.users_filter),
            ("groups_base", &self.groups_base),
            ("groups_filter", &self.groups_filter),
        ];
        let minutes = Self::MIN_SYNC_MINUTES..=Self::MAX_SYNC_MINUTES;
        let (field, rule) = if !(1..=MAX_URLS).contains(&self.urls.len()) {
            ("urls", "1 to 4 URLs are required")
        } else if self.ca_certificates.len() > MAX_CERTIFICATES
            || self.ca_certificates.iter().any(|der| der.len() > MAX_CERTIFICATE_BYTES)
        {
            ("ca_certificates", "at most 10 certificates of 8 KiB each are allowed")
        } else if let Some((field, _)) = texts.into_iter().find(|(_, text)| text.len() > MAX_TEXT_BYTES) {
            (field, "must have at most 4096 bytes")
        } else if self.users_base.is_empty() {
            ("users_base", "a value is required")
        } else if self.bind_dn.is_empty() && self.bind_password.is_some() {
            ("bind_dn", "a value is required with `bind_password`")
        } else if !self.bind_dn.is_empty() && self.bind_password.is_none() {
            ("bind_password", "a value is required with `bind_dn`")
        } else if !self.attributes.values().all(|name| is_attribute_name(name)) {
            ("attributes", "the name of an attribute has 1 to 64 ASCII letters, digits and hyphens")
        } else if self.sync_minutes != 0 && !minutes.contains(&self.sync_minutes) {
            ("sync_minutes", "must be 5 to 10080, or 0 for no scheduled sync")
        } else {
            return Ok(());
        };
        Err(Rejection::invalid(field, rule))
    }
}

impl Preset {
    pub const ALL: [Self; 2] = [Self::OpenLdap, Self::ActiveDirectory];

    /// Its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::OpenLdap => "openldap",
            Self::ActiveDirectory => "active_directory",
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|preset| preset.name() == name)
    }

    pub const fn users_filter(self) -> &'static str {
        match self {
            Self::OpenLdap => "(objectClass=inetOrgPerson)",
            // Computers have the class `user` too.
            Self::ActiveDirectory => "(&(objectCategory=person)(objectClass=user))",
        }
    }

    pub const fn groups_filter(self) -> &'static str {
        match self {
            Self::OpenLdap => {
                "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)(objectClass=posixGroup))"
            }
            Self::ActiveDirectory => "(objectClass=group)",
        }
    }

    pub const fn attribute(self, attribute: Attribute) -> &'static str {
        match (attribute, self) {
            (Attribute::Id, Self::OpenLdap) => "entryUUID",
            (Attribute::Id, Self::ActiveDirectory) => "objectGUID",
            (Attribute::Login, Self::OpenLdap) => "uid",
            (Attribute::Login, Self::ActiveDirectory) => "sAMAccountName",
            (Attribute::Email, _) => "mail",
            (Attribute::GivenName, _) => "givenName",
            (Attribute::FamilyName, _) => "sn",
            (Attribute::GroupName, _) => "cn",
        }
    }
}

impl Attribute {
    pub const ALL: [Self; 6] =
        [Self::Id, Self::Login, Self::Email, Self::GivenName, Self::FamilyName, Self::GroupName];

    /// Its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Id => "id",
            Self::Login => "login",
            Self::Email => "email",
            Self::GivenName => "given_name",
            Self::FamilyName => "family_name",
            Self::GroupName => "group_name",
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|attribute| attribute.name() == name)
    }
}

impl LdapUrl {
    /// # Errors
    /// [`Rejection::Invalid`] with the field `urls`.
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let rule = "each must be ldaps://HOST or ldap://HOST, with an optional port and nothing after it";
        Self::read(&text.trim().to_ascii_lowercase()).ok_or_else(|| Rejection::invalid("urls", rule))
    }

    fn read(text: &str) -> Option<Self> {
        let (scheme, rest) = text.strip_suffix('/').unwrap_or(text).split_once("://")?;
        let is_ldaps = scheme == "ldaps";
        let (host, port) = if let Some(rest) = rest.strip_prefix('[') {
            rest.split_once(']').filter(|(host, _)| host.parse::<Ipv6Addr>().is_ok())?
        } else {
            let is_plain = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
            rest.split_at(rest.find(|c| !is_plain(c)).unwrap_or(rest.len()))
        };
        let port = match port {
            "" => Self::default_port(is_ldaps),
            port => port.strip_prefix(':')?.parse().ok().filter(|port| *port != 0)?,
        };
        let is_valid = (is_ldaps || scheme == "ldap") && (1..=253).contains(&host.len());
        is_valid.then(|| Self { is_ldaps, host: host.to_owned(), port })
    }

    const fn default_port(is_ldaps: bool) -> u16 {
        if is_ldaps { 636 } else { 389 }
    }
}

impl std::fmt::Display for LdapUrl {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { is_ldaps, host, port } = self;
        f.write_str(if *is_ldaps { "ldaps://" } else { "ldap://" })?;
        if host.contains(':') { write!(f, "[{host}]") } else { f.write_str(host) }?;
        if *port == Self::default_port(*is_ldaps) { Ok(()) } else { write!(f, ":{port}") }
    }
}

pub(super) fn is_attribute_name(name: &str) -> bool {
    (1..=64).contains(&name.len()) && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_is_a_host_and_a_port() {
        for (text, shown) in [
            (" LDAPS://DC1.Example.com/ ", "ldaps://dc1.example.com"),
            ("ldap://dc1:389", "ldap://dc1"),
            ("ldaps://[::1]:3269", "ldaps://[::1]:3269"),
        ] {
            assert_eq!(LdapUrl::parse(text).unwrap().to_string(), shown);
        }
        for bad in [
            "",
            "dc1",
            "https://dc1",
            "ldap://",
            "ldap://a:0",
            "ldap://a:70000",
            "ldap://u@a",
            "ldap://a/dc=x",
        ] {
            assert!(LdapUrl::parse(bad).is_err(), "{bad}");
        }
    }
}
