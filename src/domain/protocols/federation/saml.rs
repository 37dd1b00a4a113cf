//! The settings of providers that speak SAML 2.0. We are their service provider.

use serde::{Deserialize, Serialize};

use super::changes::{fixed, required, save};
use super::protocol::Protocol;
use super::provider::{self, Provider, ProviderRef, ProviderUrl};
use crate::saml::Certificate;
use crate::saml::application::{MAX_CERTIFICATES, MAX_ENTITY_ID_BYTES};
use crate::{Context, Label, Rejection, Reply};

/// A SAML identity provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Saml {
    /// `entity_id` and `subject_attribute` never change: the stored identities would pass to other people.
    pub entity_id: String,
    /// `None` is the first of the usual ones that an assertion has.
    pub subject_attribute: Option<Label>,
    /// The leader takes over the certificates that are published here.
    pub metadata_url: Option<ProviderUrl>,
    /// Where requests go. Their binding is in [`super::ProviderOptions`].
    pub sso_url: ProviderUrl,
    /// Their keys verify responses. There is at least one.
    pub certificates: Vec<Certificate>,
    pub attributes: AttributeNames,
    pub signs_requests: bool,
    /// Whether our metadata offers an encryption key.
    pub encrypts: bool,
    /// Each change and each restore raises it. An assertion that was requested with an earlier version signs nobody in.
    pub version: u64,
}

/// The attributes that describe a user. `None` is the first of the usual names that an assertion has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AttributeNames {
    pub email: Option<Label>,
    pub given_name: Option<Label>,
    pub family_name: Option<Label>,
    pub groups: Option<Label>,
}

/// `None` keeps a value. A new provider requires `entity_id`, `sso_url` and `certificates`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SamlChanges {
    pub entity_id: Option<String>,
    pub subject_attribute: Option<Option<Label>>,
    pub metadata_url: Option<Option<ProviderUrl>>,
    pub sso_url: Option<ProviderUrl>,
    pub certificates: Option<Vec<Certificate>>,
    pub attributes: Option<AttributeNames>,
    pub signs_requests: Option<bool>,
    pub encrypts: Option<bool>,
}

const MAX_CERTIFICATE_BYTES: usize = 8 * 1_024;

impl Saml {
    pub(super) fn new(values: &SamlChanges) -> Result<Self, Rejection> {
        let Some(entity_id) = values.entity_id.clone() else {
            let rule = "provide the provider's metadata, or its `entity_id`, `sso_url` and `certificates`";
            return Err(Rejection::invalid("metadata", rule));
        };
        Ok(Self {
            entity_id,
            subject_attribute: values.subject_attribute.clone().flatten(),
            metadata_url: None,
            sso_url: values.sso_url.clone().ok_or_else(|| required("sso_url"))?,
            certificates: Vec::new(),
            attributes: AttributeNames::default(),
            signs_requests: false,
            encrypts: false,
            version: 0,
        })
    }

    /// Fields that never change may be sent back.
    pub(super) fn changed(&self, changes: SamlChanges) -> Result<Self, Rejection> {
        if let Some(other) = changes.entity_id.filter(|id| *id != self.entity_id) {
            let rule = format!(
                "the entity ID is `{}`, and cannot change to `{other}`; create another provider instead",
                self.entity_id
            );
            return Err(Rejection::invalid("entity_id", &rule));
        }
        if changes.subject_attribute.is_some_and(|name| name != self.subject_attribute) {
            return Err(fixed("subject_attribute"));
        }
        let before = self.clone();
        let after = Self {
            metadata_url: changes.metadata_url.unwrap_or(before.metadata_url),
            sso_url: changes.sso_url.unwrap_or(before.sso_url),
            certificates: changes.certificates.unwrap_or(before.certificates),
            attributes: changes.attributes.unwrap_or(before.attributes),
            signs_requests: changes.signs_requests.unwrap_or(before.signs_requests),
            encrypts: changes.encrypts.unwrap_or(before.encrypts),
            ..before
        };
        Ok(if after == *self { after } else { Self { version: self.version + 1, ..after } })
    }

    pub(super) fn check(&self) -> Result<(), Rejection> {
        let id = &self.entity_id;
        if id.trim().is_empty() || id.len() > MAX_ENTITY_ID_BYTES || id.contains(char::is_control) {
            let rule = format!("must have 1 to {MAX_ENTITY_ID_BYTES} bytes, and no control characters");
            return Err(Rejection::invalid("entity_id", &rule));
        }
        if !(1..=MAX_CERTIFICATES).contains(&self.certificates.len()) {
            let rule = format!("1 to {MAX_CERTIFICATES} signing certificates are required");
            return Err(Rejection::invalid("certificates", &rule));
        }
        if self.certificates.iter().any(|certificate| certificate.0.len() > MAX_CERTIFICATE_BYTES) {
            let rule = format!("a certificate must have at most {MAX_CERTIFICATE_BYTES} bytes");
            return Err(Rejection::invalid("certificates", &rule));
        }
        Ok(())
    }
}

/// Takes over the certificates that the leader has read. An administrator may have changed the settings since `version`.
pub(super) fn refresh(
    context: &mut Context<'_>,
    reference: &ProviderRef,
    version: u64,
    certificates: &[Certificate],
) -> Result<Reply, Rejection> {
    let provider = provider::existing(context.rows, context.account, reference)?;
    let Some(before) = provider.saml().filter(|saml| saml.version == version && saml.metadata_url.is_some())
    else {
        return Err(Rejection::invalid(
            "metadata_url",
            "the settings have changed since the metadata was read",
        ));
    };
    let after = before
        .changed(SamlChanges { certificates: Some(certificates.to_vec()), ..SamlChanges::default() })?;
    if after == *before {
        return Ok(Reply::Changed(false));
    }
    after.check()?;
    let updated_at = context.at;
    save(context, &Provider { protocol: Protocol::Saml(after), updated_at, ..provider })?;
    Ok(Reply::Changed(true))
}
