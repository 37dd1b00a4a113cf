//! The identity providers of an organization.

use std::collections::BTreeMap;
use std::fmt::Display;

use reqwest::Method;
use serde::{Deserialize, Serialize};

use super::Organizations;
use crate::native::{Answer, Call, IdentityProvider, Page, ProviderSettings, Read, TestedProvider, Write};
use crate::path::Target;

/// An identity provider of an organization.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct OrganizationProvider {
    /// What it has in common with the account's providers. Its `domains` are the organization's verified ones.
    #[serde(flatten)]
    pub provider: IdentityProvider,
    /// The roles that follow a claim.
    pub groups: Option<ProviderRoles>,
}

/// The settings of a new provider of an organization, or the changes to one.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct OrganizationProviderSettings {
    /// The settings of OIDC, Entra ID or SAML. Its `groups` must be `None`.
    #[serde(flatten)]
    pub provider: ProviderSettings,
    /// The roles that follow a claim. `Some(None)` removes the mapping.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub groups: Option<Option<ProviderRoles>>,
}

/// The roles that follow a claim at each sign-in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ProviderRoles {
    /// The name of the claim.
    pub claim: String,
    /// The role for each value of the claim.
    pub map: BTreeMap<String, String>,
    /// Whether `claim` is a path through objects and lists, such as `realm_access.roles`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub structured: bool,
}

impl From<ProviderSettings> for OrganizationProviderSettings {
    fn from(provider: ProviderSettings) -> Self {
        Self { provider, groups: None }
    }
}

impl ProviderRoles {
    /// Maps the values of a top-level claim.
    pub fn new(claim: impl Into<String>, map: BTreeMap<String, String>) -> Self {
        Self { claim: claim.into(), map, structured: false }
    }
}

impl Organizations {
    /// Creates a provider. The organization must have a verified domain.
    pub fn create_provider(
        &self,
        organization: impl Display,
        settings: &OrganizationProviderSettings,
    ) -> Call<Answer<OrganizationProvider>, Write> {
        self.0.write(Method::POST, self.one(organization).word("identity-providers")).json(settings)
    }

    /// Shows a provider.
    pub fn provider(
        &self,
        organization: impl Display,
        provider: impl Display,
    ) -> Call<Answer<OrganizationProvider>, Read> {
        self.0.get(self.one_provider(organization, provider))
    }

    /// Lists all providers.
    pub fn providers(&self, organization: impl Display) -> Call<Answer<Page<OrganizationProvider>>, Read> {
        self.0.get(self.one(organization).word("identity-providers"))
    }

    /// Changes a provider.
    pub fn update_provider(
        &self,
        organization: impl Display,
        provider: impl Display,
        changes: &OrganizationProviderSettings,
    ) -> Call<Answer<OrganizationProvider>, Write> {
        self.0.write(Method::PATCH, self.one_provider(organization, provider)).json(changes)
    }

    /// Deletes a provider and its identities, and ends the sessions that it opened.
    pub fn delete_provider(
        &self,
        organization: impl Display,
        provider: impl Display,
    ) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one_provider(organization, provider))
    }

    /// Has the server test its connection to the provider.
    pub fn test_provider(
        &self,
        organization: impl Display,
        provider: impl Display,
    ) -> Call<Answer<TestedProvider>, Read> {
        self.0.query(self.one_provider(organization, provider).word("test"))
    }

    fn one_provider(&self, organization: impl Display, provider: impl Display) -> Target {
        self.one(organization).word("identity-providers").name(provider)
    }
}
