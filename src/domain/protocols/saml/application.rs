//! The SAML settings of a client: the service provider that gets its assertions, and what they contain.

use serde::{Deserialize, Serialize};

use super::Certificate;
use super::key::{self, Owner};
use crate::openid::Base;
use crate::openid::client::{self, ClientId, MAX_ENTRIES};
use crate::openid::mapping::{MAX_BYTES, Source};
use crate::openid::redirect::RedirectUri;
use crate::rows::tables;
use crate::{AccountId, Context, GroupId, Label, Lifetime, Noun, Read, Rejection, Reply, group};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Saml {
    /// The leader takes over the certificates that are published here.
    pub metadata_url: Option<RedirectUri>,
    /// The audience of assertions. It may follow later: many services want our metadata first.
    pub entity_id: Option<String>,
    /// Where assertions may be posted. The first is the default.
    pub acs_urls: Vec<RedirectUri>,
    /// The index by which a request names each of `acs_urls`. If it is empty, they count from 0.
    pub acs_indexes: Vec<u16>,
    pub logout_url: Option<RedirectUri>,
    /// Only if logout responses do not go to `logout_url`.
    pub logout_response_url: Option<RedirectUri>,
    pub logout_binding: Binding,
    /// They verify the application's messages.
    pub certificates: Vec<Certificate>,
    /// Only if assertions are not encrypted for the first of `certificates`.
    pub encryption_certificate: Option<Certificate>,
    pub requires_signed_requests: bool,
    pub name_id: NameIdFormat,
    pub attributes: Vec<Attribute>,
    pub signs: SignedPart,
    pub encrypts: bool,
    /// Whether a sign-in may start without a request of the application.
    pub is_idp_initiated: bool,
    /// What such a sign-in sends as `RelayState`.
    pub relay_state: Option<String>,
    pub session: Lifetime,
}

/// How a browser carries a message. New variants go at the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Binding {
    #[default]
    Redirect,
    Post,
}

/// What identifies the user. New variants go at the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum NameIdFormat {
    /// The imported value, else the legacy ID or the ID.
    #[default]
    Persistent,
    Email,
    /// The username, else the email address, else the ID.
    Unspecified,
    /// Another value for each browser session.
    Transient,
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum SignedPart {
    #[default]
    Both,
    Assertion,
    Response,
}

/// Values for an attribute. All entries of one name become one attribute.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attribute {
    pub name: Label,
    pub source: Source,
    /// The entry applies only to members of this group, also through other groups.
    pub if_group: Option<GroupId>,
}

/// A change of one value. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SamlSetting {
    MetadataUrl(Option<RedirectUri>),
    EntityId(Option<String>),
    /// URLs that stay keep their indexes.
    AcsUrls(Vec<RedirectUri>),
    AcsIndexes(Vec<u16>),
    LogoutUrl(Option<RedirectUri>),
    LogoutResponseUrl(Option<RedirectUri>),
    LogoutBinding(Binding),
    Certificates(Vec<Certificate>),
    EncryptionCertificate(Option<Certificate>),
    RequiresSignedRequests(bool),
    NameId(NameIdFormat),
    Attributes(Vec<Attribute>),
    Signs(SignedPart),
    Encrypts(bool),
    IsIdpInitiated(bool),
    RelayState(Option<String>),
    Session(Lifetime),
}

/// The certificates in a metadata document.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refresh {
    pub client: ClientId,
    /// Where the document was read, and whom it describes. An administrator may have changed both since.
    pub metadata_url: RedirectUri,
    pub entity_id: String,
    pub certificates: Vec<Certificate>,
    /// Without one, the stored one stays: an administrator may have entered it.
    pub encryption_certificate: Option<Certificate>,
}

/// The limit of SAML 2.0 Core, section 8.3.6.
pub const MAX_ENTITY_ID_BYTES: usize = 1_024;
/// The standard allows 80 bytes, but many applications send a URL or JSON.
pub const MAX_RELAY_STATE_BYTES: usize = 2 * 1_024;
pub const MAX_CERTIFICATES: usize = 10;
const MAX_CERTIFICATE_BYTES: usize = 8 * 1_024;

impl Default for Saml {
    fn default() -> Self {
        let usual = [
            ("email", Source::Email),
            ("given_name", Source::GivenName),
            ("family_name", Source::FamilyName),
            ("groups", Source::Groups),
            // It always has a value: some libraries reject an assertion without attributes.
            ("id", Source::Id),
        ];
        let attribute =
            |(name, source)| Some(Attribute { name: Label::parse(name).ok()?, source, if_group: None });
        Self {
            metadata_url: None,
            entity_id: None,
            acs_urls: Vec::new(),
            acs_indexes: Vec::new(),
            logout_url: None,
            logout_response_url: None,
            logout_binding: Binding::default(),
            certificates: Vec::new(),
            encryption_certificate: None,
            requires_signed_requests: false,
            name_id: NameIdFormat::default(),
            attributes: usual.into_iter().filter_map(attribute).collect(),
            signs: SignedPart::default(),
            encrypts: false,
            is_idp_initiated: false,
            relay_state: None,
            session: Lifetime::from_secs(8 * 3_600),
        }
    }
}

impl Saml {
    #[must_use]
    pub fn with(mut self, settings: Vec<SamlSetting>) -> Self {
        for setting in settings {
            match setting {
                SamlSetting::MetadataUrl(url) => self.metadata_url = url,
                SamlSetting::EntityId(id) => self.entity_id = id,
                SamlSetting::AcsUrls(urls) => self.set_acs_urls(urls),
                SamlSetting::AcsIndexes(indexes) => self.acs_indexes = indexes,
                SamlSetting::LogoutUrl(url) => self.logout_url = url,
                SamlSetting::LogoutResponseUrl(url) => self.logout_response_url = url,
                SamlSetting::LogoutBinding(binding) => self.logout_binding = binding,
                SamlSetting::Certificates(certificates) => self.certificates = certificates,
                SamlSetting::EncryptionCertificate(certificate) => self.encryption_certificate = certificate,
                SamlSetting::RequiresSignedRequests(does) => self.requires_signed_requests = does,
                SamlSetting::NameId(format) => self.name_id = format,
                SamlSetting::Attributes(attributes) => self.attributes = attributes,
                SamlSetting::Signs(part) => self.signs = part,
                SamlSetting::Encrypts(does) => self.encrypts = does,
                SamlSetting::IsIdpInitiated(is_so) => self.is_idp_initiated = is_so,
                SamlSetting::RelayState(state) => self.relay_state = state,
                SamlSetting::Session(lifetime) => self.session = lifetime,
            }
        }
        self
    }

    fn set_acs_urls(&mut self, urls: Vec<RedirectUri>) {
        if !self.acs_indexes.is_empty() && urls != self.acs_urls {
            let mut known: Vec<_> = self.indexed_acs_urls().collect();
            let mut highest = self.acs_indexes.iter().copied().max().unwrap_or_default();
            let index_of = |url| {
                if let Some(at) = known.iter().position(|(one, _)| *one == url) {
                    return known.remove(at).1;
                }
                highest = highest.wrapping_add(1);
                highest
            };
            self.acs_indexes = urls.iter().map(index_of).collect();
        }
        self.acs_urls = urls;
    }

    /// Whether assertions may be posted to this URL. Unlike a redirect URI, a loopback URL has a fixed port.
    pub fn has_acs_url(&self, url: &str) -> bool {
        self.acs_urls.iter().any(|own| own.as_str() == url)
    }

    /// Each ACS URL with its index.
    pub fn indexed_acs_urls(&self) -> impl Iterator<Item = (&RedirectUri, u16)> {
        self.acs_urls.iter().zip(self.acs_indexes.iter().copied().chain(0..))
    }

    /// The certificate for which assertions are encrypted, if they are.
    pub fn recipient_certificate(&self) -> Option<&Certificate> {
        self.encryption_certificate.as_ref().or(self.certificates.first())
    }

    /// These settings with the certificates of `newer`, unless it has none.
    pub(crate) fn with_certificates_of(self, newer: Self) -> Self {
        if newer.recipient_certificate().is_none() {
            return self;
        }
        Self {
            certificates: if newer.certificates.is_empty() { self.certificates } else { newer.certificates },
            encryption_certificate: newer.encryption_certificate,
            ..self
        }
    }

    /// Whether assertions can go to somebody new, or a protection is gone.
    pub(crate) fn is_wider_than(&self, before: &Self) -> bool {
        let is_new = |new: &Option<RedirectUri>, old| new.is_some() && new != old;
        self.acs_urls.iter().any(|url| !before.acs_urls.contains(url))
            || self.certificates.iter().any(|one| !before.certificates.contains(one))
            || (self.certificates.is_empty() && !before.certificates.is_empty())
            || self.encryption_certificate != before.encryption_certificate
            || self.entity_id != before.entity_id
            || is_new(&self.metadata_url, &before.metadata_url)
            || is_new(&self.logout_url, &before.logout_url)
            || is_new(&self.logout_response_url, &before.logout_response_url)
            || (before.requires_signed_requests && !self.requires_signed_requests)
            || (before.encrypts && !self.encrypts)
            || (self.is_idp_initiated && !before.is_idp_initiated)
    }

    /// Whether the settings that decide who is who in the application are the same.
    pub(crate) fn has_identity_of(&self, other: &Self) -> bool {
        self.name_id == other.name_id && self.attributes == other.attributes
    }

    pub(crate) fn check(&self, rows: &dyn Read, account: AccountId) -> Result<(), Rejection> {
        for (field, length, limit) in [
            ("saml.acs_urls", self.acs_urls.len(), MAX_ENTRIES),
            ("saml.attributes", self.attributes.len(), MAX_ENTRIES),
            ("saml.certificates", self.certificates.len(), MAX_CERTIFICATES),
        ] {
            if length > limit {
                return Err(Rejection::invalid(field, &format!("must have at most {limit} entries")));
            }
        }
        check_text(self.entity_id.as_deref(), "saml.entity_id", MAX_ENTITY_ID_BYTES)?;
        check_text(self.relay_state.as_deref(), "saml.relay_state", MAX_RELAY_STATE_BYTES)?;
        let mut indexes = self.acs_indexes.clone();
        indexes.sort_unstable();
        indexes.dedup();
        let counts = (indexes.len(), self.acs_indexes.len());
        if counts != (0, 0) && counts != (self.acs_urls.len(), self.acs_urls.len()) {
            return Err(Rejection::invalid(
                "saml.acs_indexes",
                "must have a distinct index for each of `acs_urls`",
            ));
        }
        self.attributes.iter().try_for_each(|attribute| attribute.check(rows, account))?;
        self.check_certificates()
    }

    fn check_certificates(&self) -> Result<(), Rejection> {
        let mut all = self.certificates.iter().chain(&self.encryption_certificate);
        if all.any(|certificate| certificate.0.len() > MAX_CERTIFICATE_BYTES) {
            let rule = format!("a certificate must have at most {MAX_CERTIFICATE_BYTES} bytes");
            return Err(Rejection::invalid("saml.certificates", &rule));
        }
        // They may still arrive from there. Until then, sign-ins fail.
        if self.metadata_url.is_some() {
            return Ok(());
        }
        let rule = "requires the application's certificate: set `certificates`";
        if self.requires_signed_requests && self.certificates.is_empty() {
            return Err(Rejection::invalid("saml.require_signed_requests", rule));
        }
        if self.encrypts && self.recipient_certificate().is_none() {
            return Err(Rejection::invalid("saml.encrypt", rule));
        }
        Ok(())
    }
}

impl Attribute {
    fn check(&self, rows: &dyn Read, account: AccountId) -> Result<(), Rejection> {
        let invalid = |rule: &str| Err(Rejection::invalid("saml.attributes", rule));
        if self.name.as_str().trim().is_empty() {
            return invalid("an attribute must have a name");
        }
        if matches!(&self.source, Source::Value(json) if json.len() > MAX_BYTES) {
            return invalid(&format!("the value of `{}` must have at most {MAX_BYTES} bytes", self.name));
        }
        if matches!(&self.source, Source::Attribute(key) if key.as_str().is_empty()) {
            return invalid(&format!("`{}` must name the key of a user attribute", self.name));
        }
        self.if_group.iter().try_for_each(|id| group::must_exist(rows, account, *id, "saml.attributes"))
    }
}

fn check_text(text: Option<&str>, field: &str, limit: usize) -> Result<(), Rejection> {
    if text.is_some_and(|text| text.is_empty() || text.len() > limit || text.contains(char::is_control)) {
        return Err(Rejection::invalid(
            field,
            &format!("must have 1 to {limit} bytes, and no control characters"),
        ));
    }
    Ok(())
}

pub fn of(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Option<Saml>, Rejection> {
    Ok(tables::CLIENT_SAML.get(rows, account, client.as_str().as_bytes())?.map(|row| row.value))
}

/// All clients with SAML, enabled or not.
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<(ClientId, Saml)>, Rejection> {
    let id = |key: &[u8]| ClientId::parse(std::str::from_utf8(key).map_err(|_| Rejection::Damaged)?);
    let found = tables::CLIENT_SAML.scan(rows, account, &[], None, usize::MAX)?;
    found.into_iter().map(|(key, row)| Ok((id(&key)?, row.value))).collect()
}

/// Whether the account has a client with SAML.
pub fn is_used(rows: &dyn Read, account: AccountId) -> bool {
    tables::CLIENT_SAML.count(rows, account, &[], 1) > 0
}

/// The entity ID of the identity provider that a client sees. The URLs of its endpoints begin with it.
pub fn issuer(base: &Base, account: AccountId, client: &ClientId) -> String {
    format!("{}/saml/{account}/idp/{client}", base.address)
}

/// The URL that signs a user in to the application without a request, if that is allowed.
pub fn start_url(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
) -> Result<Option<String>, Rejection> {
    if !of(rows, account, client)?.is_some_and(|saml| saml.is_idp_initiated) {
        return Ok(None);
    }
    Ok(crate::openid::base(rows)?.map(|base| format!("{}/start", issuer(&base, account, client))))
}

/// Stores or removes the settings. The keys go with them.
pub(crate) fn store(
    context: &mut Context<'_>,
    client: &ClientId,
    saml: Option<&Saml>,
) -> Result<(), Rejection> {
    if saml.is_some() && client.is_self_made() {
        return Err(Rejection::invalid("saml", "is only for clients that an administrator has created"));
    }
    let key = client.as_str().as_bytes();
    // A restore may have left the keys of an earlier client with this ID.
    if saml.is_none() || !tables::CLIENT_SAML.has(context.rows, context.account, key) {
        key::forget(context, &Owner::Client(client.clone()))?;
    }
    tables::CLIENT_SAML.set(context.rows, context.account, key, saml)
}

pub(super) fn refresh(context: &mut Context<'_>, refresh: &Refresh) -> Result<Reply, Rejection> {
    let before =
        of(context.rows, context.account, &refresh.client)?.ok_or(Rejection::NotFound(Noun::Client))?;
    if before.metadata_url.as_ref() != Some(&refresh.metadata_url) {
        return Ok(Reply::Changed(false));
    }
    if before.entity_id.as_ref() != Some(&refresh.entity_id) {
        let own = before.entity_id.unwrap_or_default();
        let rule = format!("the metadata describes `{}`, but the entity ID is `{own}`", refresh.entity_id);
        return Err(Rejection::invalid("saml.metadata_url", &rule));
    }
    // Without certificates, signatures would no longer be checked.
    if refresh.certificates.is_empty() && !before.certificates.is_empty() {
        return Err(Rejection::invalid(
            "saml.metadata_url",
            "the metadata no longer has a signing certificate",
        ));
    }
    let recipient = refresh.encryption_certificate.as_ref().or(before.encryption_certificate.as_ref());
    let after = Saml {
        certificates: refresh.certificates.clone(),
        encryption_certificate: recipient.filter(|own| Some(*own) != refresh.certificates.first()).cloned(),
        ..before.clone()
    };
    if after == before {
        return Ok(Reply::Changed(false));
    }
    after.check(context.rows, context.account)?;
    store(context, &refresh.client, Some(&after))?;
    client::touch(context, &refresh.client)?;
    Ok(Reply::Changed(true))
}
