//! The fields of providers that speak SAML.

use std::collections::BTreeMap;
use std::mem::take;

use serde::Serialize;
use utoipa::ToSchema;

use super::ProviderView;
use super::request::{ProviderRequest, label};
use crate::app::App;
use crate::app::federation::saml::{
    CertificateFacts, ProviderMetadata, ServiceProviderUrls, parse_certificates,
};
use crate::domain::federation::{AttributeNames, ProviderKind, ProviderUrl, Saml, SamlChanges};
use crate::domain::saml::application::Binding;
use crate::domain::{AccountId, Label, Rejection};
use crate::http::Patch;
use crate::http::problem::Problem;

/// Conclave as the service provider of a SAML identity provider. Enter these values there.
#[derive(Serialize, ToSchema)]
#[schema(as = SamlServiceProvider)]
pub(super) struct ServiceProviderView {
    /// Our entity ID, also called audience or identifier.
    entity_id: String,
    /// The URL to which the provider posts its responses, which Entra calls "Reply URL".
    acs_url: String,
    /// The URL of our metadata. It is public.
    metadata_url: String,
}

impl From<ServiceProviderUrls> for ServiceProviderView {
    fn from(ServiceProviderUrls { entity_id, acs_url, metadata_url }: ServiceProviderUrls) -> Self {
        Self { entity_id, acs_url, metadata_url }
    }
}

impl ProviderRequest {
    /// Reads `metadata_url`, unless the request has the metadata or the certificates itself.
    pub(super) async fn fetch_metadata(
        &mut self,
        app: &App,
        account: AccountId,
        kind: ProviderKind,
    ) -> Result<(), Problem> {
        if let Some(url) = self.url_to_fetch(kind) {
            self.metadata = Some(fetch_metadata(app, account, url).await?);
        }
        Ok(())
    }

    /// The same for the provider of an organization, whose URL must be public.
    pub(super) async fn fetch_metadata_of_organization(
        &mut self,
        app: &App,
        account: AccountId,
        kind: ProviderKind,
    ) -> Result<(), Problem> {
        if let Some(url) = self.url_to_fetch(kind) {
            let url = ProviderUrl::parse_with_query(METADATA_URL, url.trim())?;
            let xml = app.fetch_organization_metadata(account, url.as_str(), METADATA_URL).await?;
            ProviderMetadata::parse(METADATA_URL, &xml)?;
            self.metadata = Some(xml);
        }
        Ok(())
    }

    fn url_to_fetch(&self, kind: ProviderKind) -> Option<&str> {
        let Patch::Set(url) = &self.metadata_url else { return None };
        (kind == ProviderKind::Saml && self.metadata.is_none() && self.certificates.is_none()).then_some(url)
    }

    /// What is left out of the metadata, unless the request has its own certificates.
    pub fn list_warnings(&self) -> Vec<String> {
        let used = self.metadata.as_deref().filter(|_| self.certificates.is_none());
        used.map_or_default(ProviderMetadata::list_warnings)
    }
}

/// The document at this URL, if it is the metadata of an identity provider.
pub async fn fetch_metadata(app: &App, account: AccountId, url: &str) -> Result<String, Problem> {
    let url = ProviderUrl::parse_with_query(METADATA_URL, url.trim())?;
    let xml = app.fetch_saml_metadata(account, url.as_str(), METADATA_URL).await?;
    ProviderMetadata::parse(METADATA_URL, &xml)?;
    Ok(xml)
}

const METADATA_URL: &str = "metadata_url";

/// A view with only these fields.
pub(super) fn describe(saml: &Saml, binding: Binding) -> Result<ProviderView, Problem> {
    let AttributeNames { email, given_name, family_name, groups } = &saml.attributes;
    let names =
        [("email", email), ("given_name", given_name), ("family_name", family_name), ("groups", groups)];
    let names =
        names.into_iter().filter_map(|(key, name)| Some((key.to_owned(), name.as_ref()?.to_string())));
    let certificates = saml.certificates.iter().map(|one| CertificateFacts::of(one).map(|facts| facts.pem));
    Ok(ProviderView {
        entity_id: Some(saml.entity_id.clone()),
        metadata_url: saml.metadata_url.as_ref().map(|url| url.as_str().to_owned()),
        sso_url: Some(saml.sso_url.as_str().to_owned()),
        sso_binding: Some(binding_name(binding)),
        certificates: Some(certificates.collect::<Result<_, _>>()?),
        subject_attribute: saml.subject_attribute.as_ref().map(ToString::to_string),
        attributes: Some(names.collect()),
        sign_requests: Some(saml.signs_requests),
        encrypt: Some(saml.encrypts),
        ..ProviderView::default()
    })
}

/// Takes these fields out of the request. They win over those in `metadata`, which also supplies a missing `binding`.
pub(super) fn changes(
    request: &mut ProviderRequest,
    binding: &mut Option<Binding>,
) -> Result<SamlChanges, Rejection> {
    let read = request.metadata.take().map(|xml| ProviderMetadata::parse("metadata", &xml)).transpose()?;
    let url = |field: &str, text: String| ProviderUrl::parse_with_query(field, text.trim());
    let changes = SamlChanges {
        entity_id: request.entity_id.take().map(|id| id.trim().to_owned()),
        subject_attribute: removable(take(&mut request.subject_attribute), |name| {
            attribute("subject_attribute", &name)
        })?,
        metadata_url: removable(take(&mut request.metadata_url), |text| url(METADATA_URL, text))?,
        sso_url: request.sso_url.take().map(|text| url("sso_url", text)).transpose()?,
        certificates: request.certificates.take().map(|texts| parse_certificates(&texts)).transpose()?,
        attributes: take(&mut request.attributes).or(BTreeMap::new()).map(attribute_names).transpose()?,
        signs_requests: request.sign_requests,
        encrypts: request.encrypt,
    };
    let Some(read) = read else { return Ok(changes) };

    let offered = read.sso_url_for(*binding.get_or_insert(read.sso_binding)).cloned();
    let not_offered =
        || Rejection::invalid("sso_binding", "the metadata has no SingleSignOnService with this binding");
    let sso_url = changes.sso_url.or(offered).ok_or_else(not_offered)?;
    Ok(SamlChanges {
        entity_id: changes.entity_id.or(Some(read.entity_id)),
        sso_url: Some(sso_url),
        certificates: changes.certificates.or(Some(read.certificates)),
        signs_requests: changes.signs_requests.or(read.wants_signed_requests.then_some(true)),
        ..changes
    })
}

pub(super) fn parse_binding(name: &str) -> Result<Binding, Rejection> {
    let found = [Binding::Redirect, Binding::Post].into_iter().find(|binding| binding_name(*binding) == name);
    found.ok_or_else(|| Rejection::invalid("sso_binding", "must be `redirect` or `post`"))
}

const fn binding_name(binding: Binding) -> &'static str {
    match binding {
        Binding::Redirect => "redirect",
        Binding::Post => "post",
    }
}

#[expect(clippy::option_option, reason = "the form of a change in the log")]
fn removable<T>(
    patch: Patch<String>,
    parse: impl FnOnce(String) -> Result<T, Rejection>,
) -> Result<Option<Option<T>>, Rejection> {
    Ok(match patch {
        Patch::Keep => None,
        Patch::Remove => Some(None),
        Patch::Set(text) => Some(Some(parse(text)?)),
    })
}

fn attribute_names(mut map: BTreeMap<String, String>) -> Result<AttributeNames, Rejection> {
    let mut name = |key: &str| map.remove(key).map(|name| attribute("attributes", &name)).transpose();
    let names = AttributeNames {
        email: name("email")?,
        given_name: name("given_name")?,
        family_name: name("family_name")?,
        groups: name("groups")?,
    };
    if map.is_empty() {
        Ok(names)
    } else {
        Err(Rejection::invalid(
            "attributes",
            "the keys are `email`, `given_name`, `family_name` and `groups`",
        ))
    }
}

fn attribute(field: &str, name: &str) -> Result<Label, Rejection> {
    match name.trim() {
        "" => Err(Rejection::invalid(field, "the name of an attribute must not be empty")),
        name => label(field, name),
    }
}
