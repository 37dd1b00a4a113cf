//! Identity providers: their configuration, and how it is read.
//!
//! # Why a provider has two IDs
//! Administrators choose the ID in its redirect URI, and may use it again after a deletion. Identities, sessions and the sealed
//! secret belong to the generated UID, so nothing passes to the successor.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::ControlFlow;

use serde::{Deserialize, Serialize};

use super::oauth::{ANY_TENANT, OAuth, OAuthKind};
use super::protocol::{Protocol, ProviderKind};
use super::saml::Saml;
use crate::directory::ldap::Ldap;
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::webhook::WebhookUrl;
use crate::{AccountId, GroupId, Label, Noun, ProviderUid, Read, Rejection, Stored, Timestamp};

/// A service at which users of the account sign in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent settings")]
pub struct Provider {
    pub id: ProviderId,
    pub uid: ProviderUid,
    pub name: Label,
    pub protocol: Protocol,
    pub is_enabled: bool,
    /// In lower case. If there are any, only verified email addresses in them get a new user or a link.
    pub domains: Vec<Label>,
    pub creates_users: bool,
    pub link: LinkPolicy,
    pub updates_profile: bool,
    pub groups: Option<GroupMapping>,
    pub trusts_mfa: bool,
    pub is_exclusive: bool,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

/// What happens if an unknown identity has the email address of an existing user. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkPolicy {
    /// The user must sign in once in another way.
    Confirm,
    /// It is linked at once if the provider is authoritative for the address; otherwise as with `Confirm`.
    VerifiedEmail,
    Never,
}

/// The groups whose memberships follow a claim at each sign-in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupMapping {
    pub claim: Label,
    /// By the value in the claim. A group may have been deleted since.
    pub map: BTreeMap<Label, GroupId>,
}

/// The ID that an administrator chose. It has the form of a client ID; for an organization's provider, after `~ORGANIZATION.`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct ProviderId(String);

/// Names one provider, and no successor with its ID.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ProviderRef {
    pub id: ProviderId,
    pub uid: ProviderUid,
}

/// An `https` URL; `http` only for the node's own machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderUrl(WebhookUrl);

/// The part of a provider that each use of a session reads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderState {
    pub id: ProviderId,
    /// Disabling the provider raises it, which invalidates all sessions that it opened.
    pub epoch: u64,
}

/// The most providers of an account.
pub const MAX_PROVIDERS: usize = 100;

/// No other ID has it, and it sorts after all their characters. So the account's own providers come first in their table.
const ORGANIZATION_MARK: char = '~';
const MAX_LOCAL_NAME: usize = 64;

impl Provider {
    /// Whether sign-ins set the members of this group.
    pub(crate) fn maps(&self, group: GroupId) -> bool {
        self.groups.iter().flat_map(|mapping| mapping.map.values()).any(|mapped| *mapped == group)
    }

    pub fn reference(&self) -> ProviderRef {
        ProviderRef { id: self.id.clone(), uid: self.uid }
    }

    pub const fn kind(&self) -> ProviderKind {
        self.protocol.kind()
    }

    /// Its settings, if it speaks OAuth.
    pub const fn oauth(&self) -> Option<&OAuth> {
        if let Protocol::OAuth(oauth) = &self.protocol { Some(oauth) } else { None }
    }

    /// Its settings, if it speaks SAML.
    pub const fn saml(&self) -> Option<&Saml> {
        if let Protocol::Saml(saml) = &self.protocol { Some(saml) } else { None }
    }

    /// Its settings, if it is an app registration in Entra ID.
    pub fn entra(&self) -> Option<&OAuth> {
        self.oauth().filter(|oauth| oauth.kind == OAuthKind::Entra)
    }

    pub const fn ldap(&self) -> Option<&Ldap> {
        if let Protocol::Ldap(ldap) = &self.protocol { Some(ldap) } else { None }
    }

    /// Whether users are sent to the provider to sign in. For LDAP, they enter their password here.
    pub const fn has_sign_in_page(&self) -> bool {
        self.ldap().is_none()
    }

    /// Whether `domains` lists the domain of this address, which must be in ASCII. Subdomains do not count.
    pub fn has_domain_of(&self, email: &str) -> bool {
        let Some((_, domain)) = email.rsplit_once('@') else { return false };
        self.domains.iter().any(|one| one.as_str().eq_ignore_ascii_case(domain))
    }

    /// Whether anybody with an account at the provider gets a user here, whatever their email address.
    pub fn creates_anyone(&self) -> bool {
        let has_own_tenants = self.entra().is_some_and(|entra| !entra.admits_tenant(ANY_TENANT));
        self.is_enabled
            && self.creates_users
            && self.domains.is_empty()
            && !has_own_tenants
            && self.ldap().is_none()
    }

    /// Those values of the groups claim that are mapped to a group, each once.
    pub fn mapped_values<'v>(&self, values: impl IntoIterator<Item = &'v str>) -> Vec<Label> {
        let Some(mapping) = &self.groups else { return Vec::new() };
        let known = values.into_iter().filter_map(|value| Label::parse(value).ok());
        let mut known: Vec<Label> = known.filter(|value| mapping.map.contains_key(value)).collect();
        known.sort();
        known.dedup();
        known
    }
}

impl LinkPolicy {
    pub const ALL: [Self; 3] = [Self::Confirm, Self::VerifiedEmail, Self::Never];

    /// Its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Confirm => "confirm",
            Self::VerifiedEmail => "verified-email",
            Self::Never => "never",
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|policy| policy.name() == name)
    }
}

impl ProviderId {
    /// # Errors
    /// [`Rejection::Invalid`] with the field `id`.
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let rule = "a provider ID must have 1 to 128 of: ASCII letters, digits, and _ . -";
        ClientId::parse(text).map(|_| Self(text.to_owned())).map_err(|_| Rejection::invalid("id", rule))
    }

    /// The ID of an organization's provider that its administrators call `name`.
    pub fn of_organization(organization: GroupId, name: &str) -> Result<Self, Rejection> {
        if name.len() > MAX_LOCAL_NAME {
            return Err(Rejection::invalid("id", "must have at most 64 characters"));
        }
        Ok(Self(format!("{ORGANIZATION_MARK}{organization}.{}", Self::parse(name)?)))
    }

    /// Like [`Self::parse`], but it also accepts the ID of an organization's provider. Only for the URLs of a sign-in.
    pub fn parse_any(text: &str) -> Result<Self, Rejection> {
        match split_id(text) {
            Some((organization, name)) => Self::of_organization(organization, name),
            None => Self::parse(text),
        }
    }

    /// The organization whose provider it names.
    pub fn organization(&self) -> Option<GroupId> {
        split_id(&self.0).map(|(organization, _)| organization)
    }

    /// The ID without its organization.
    pub fn local_name(&self) -> &str {
        split_id(&self.0).map_or(&self.0, |(_, name)| name)
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

fn split_id(text: &str) -> Option<(GroupId, &str)> {
    let (organization, name) = text.strip_prefix(ORGANIZATION_MARK)?.split_once('.')?;
    Some((organization.parse().ok()?, name))
}

impl fmt::Display for ProviderId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl TryFrom<String> for ProviderId {
    type Error = Rejection;

    fn try_from(text: String) -> Result<Self, Rejection> {
        Self::parse_any(&text)
    }
}

impl From<ProviderId> for String {
    fn from(id: ProviderId) -> Self {
        id.0
    }
}

impl ProviderUrl {
    /// A URL to which paths are appended, so it has no query.
    pub fn parse(field: &str, text: &str) -> Result<Self, Rejection> {
        let url = Self::parse_with_query(field, text)?;
        if text.contains('?') {
            Err(Rejection::invalid(field, "the URL must not have a query"))
        } else {
            Ok(url)
        }
    }

    /// # Errors
    /// [`Rejection::Invalid`] with `field`.
    pub fn parse_with_query(field: &str, text: &str) -> Result<Self, Rejection> {
        match WebhookUrl::parse(text) {
            Ok(url) => Ok(Self(url)),
            Err(Rejection::Invalid { rule, .. }) => Err(Rejection::invalid(field, &rule)),
            Err(other) => Err(other),
        }
    }

    /// The URL as it was entered: a final slash is part of an issuer.
    pub fn as_str(&self) -> &str {
        self.0.as_str()
    }

    /// Its host, with the port if it names one.
    pub fn host(&self) -> &str {
        self.0.host()
    }
}

/// The provider with this ID, enabled or not.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    id: &ProviderId,
) -> Result<Option<Stored<Provider>>, Rejection> {
    tables::PROVIDER.get(rows, account, id.as_str().as_bytes())
}

/// The provider with this UID, unless it was deleted.
pub fn find_by_uid(
    rows: &dyn Read,
    account: AccountId,
    uid: ProviderUid,
) -> Result<Option<Provider>, Rejection> {
    let Some(state) = state(rows, account, uid)? else { return Ok(None) };
    Ok(find(rows, account, &state.id)?.map(|row| row.value))
}

/// The account's own providers, ordered by ID.
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<Stored<Provider>>, Rejection> {
    let own = list_revisions(rows, account).len();
    let page = tables::PROVIDER.scan(rows, account, &[], None, own)?;
    Ok(page.into_iter().map(|(_, row)| row).collect())
}

/// Their IDs and revisions. It decodes no row, and stops at the first provider of an organization.
pub(crate) fn list_revisions(rows: &dyn Read, account: AccountId) -> Vec<(Vec<u8>, u64)> {
    let prefix = tables::PROVIDER.key(account, &[]);
    let mut found = Vec::new();
    rows.scan(&prefix, None, &mut |key, row| {
        let id = key.get(prefix.len()..).unwrap_or_default();
        if id.first() == Some(&(ORGANIZATION_MARK as u8)) {
            return ControlFlow::Break(());
        }
        found.push((id.to_vec(), row.revision));
        ControlFlow::Continue(())
    });
    found
}

/// At most `limit` providers of the account and of all its organizations that follow `after`, ordered by ID.
pub fn list_all(
    rows: &dyn Read,
    account: AccountId,
    after: Option<&ProviderId>,
    limit: usize,
) -> Result<Vec<Stored<Provider>>, Rejection> {
    let after = after.map(|id| id.as_str().as_bytes());
    let page = tables::PROVIDER.scan(rows, account, &[], after, limit)?;
    Ok(page.into_iter().map(|(_, row)| row).collect())
}

/// Whether any organization has a provider.
pub fn has_any_of_organizations(rows: &dyn Read, account: AccountId) -> bool {
    tables::PROVIDER.count(rows, account, &[ORGANIZATION_MARK as u8], 1) > 0
}

pub(crate) fn list_of_organization(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
) -> Result<Vec<Stored<Provider>>, Rejection> {
    let prefix = format!("{ORGANIZATION_MARK}{organization}.");
    let page = tables::PROVIDER.scan(rows, account, prefix.as_bytes(), None, usize::MAX)?;
    Ok(page.into_iter().map(|(_, row)| row).collect())
}

/// # Errors
/// [`Rejection::NotFound`] if the provider was deleted, even if another has its ID now.
pub fn existing(rows: &dyn Read, account: AccountId, provider: &ProviderRef) -> Result<Provider, Rejection> {
    let found = find(rows, account, &provider.id)?.map(|row| row.value);
    found.filter(|found| found.uid == provider.uid).ok_or(Rejection::NotFound(Noun::Provider))
}

pub(crate) fn state(
    rows: &dyn Read,
    account: AccountId,
    uid: ProviderUid,
) -> Result<Option<ProviderState>, Rejection> {
    Ok(tables::PROVIDER_STATE.get(rows, account, uid.uuid().as_bytes())?.map(|row| row.value))
}
