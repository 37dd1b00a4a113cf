//! What a provider said about a person, and how far that is trusted.

use serde::{Deserialize, Serialize};

use super::link::Denial;
use super::oauth::OAuthKind;
use super::protocol::ProviderKind;
use super::provider::{self, Provider, ProviderRef};
use crate::{AccountId, Email, Label, Read, Rejection, Timestamp, user};

/// The claims of a token that a node has verified.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assertion {
    pub provider: ProviderRef,
    /// `sub`; for Entra `tid/oid`, for GitHub the numeric ID.
    pub subject: String,
    pub email: Option<AssertedEmail>,
    /// Google's `hd`: the domain of the user's organization.
    pub hosted_domain: Option<Label>,
    /// Entra's `preferred_username`; `None` for a guest, whose name belongs to another tenant.
    pub user_name: Option<String>,
    pub first_name: Option<Label>,
    pub last_name: Option<Label>,
    /// The result of [`Provider::mapped_values`]; empty if the claim is absent. If the node could not read the claim,
    /// the values of the groups that the user is in already.
    pub groups: Vec<Label>,
    /// Whether `amr` contains `mfa`.
    pub has_mfa: bool,
    /// The provider's `auth_time`.
    pub authenticated_at: Option<Timestamp>,
    /// When the node verified the token.
    pub verified_at: Timestamp,
    /// For SAML: the version of the settings with which it did.
    pub saml_version: u64,
}

/// An email address in an [`Assertion`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssertedEmail {
    pub address: Email,
    pub is_verified: bool,
    /// They depend on the Unicode version of the binary, so `apply` must not compute them.
    other_spellings: Vec<String>,
}

const GMAIL: &str = "gmail.com";

impl AssertedEmail {
    pub fn new(address: Email, is_verified: bool) -> Self {
        Self { other_spellings: user::other_spellings(address.as_str()), address, is_verified }
    }

    /// Whether the address is in one of these domains. Subdomains do not count.
    pub fn is_in<'d>(&self, mut domains: impl Iterator<Item = &'d str>) -> bool {
        domains.any(|one| one.eq_ignore_ascii_case(self.domain()))
    }

    /// The keys under which a user may have this address.
    pub(super) fn keys(&self) -> Vec<String> {
        std::iter::once(self.address.folded()).chain(self.other_spellings.iter().cloned()).collect()
    }

    pub fn domain(&self) -> &str {
        self.address.as_str().rsplit('@').next().unwrap_or_default()
    }
}

impl Assertion {
    /// An assertion with only a subject.
    pub const fn new(provider: ProviderRef, subject: String, verified_at: Timestamp) -> Self {
        Self {
            provider,
            subject,
            email: None,
            hosted_domain: None,
            user_name: None,
            first_name: None,
            last_name: None,
            groups: Vec::new(),
            has_mfa: false,
            authenticated_at: None,
            verified_at,
            saml_version: 0,
        }
    }

    /// Its provider, if that still accepts it.
    pub(super) fn accepted_by(&self, rows: &dyn Read, account: AccountId) -> Result<Provider, Rejection> {
        let provider = provider::existing(rows, account, &self.provider)?;
        if !provider.is_enabled {
            return Err(Denial::ProviderDisabled.into());
        }
        if let Some(organization) = provider.id.organization() {
            super::of_organization::check_domain(rows, account, (organization, &provider), self)?;
        }
        if provider.saml().is_some_and(|saml| saml.version != self.saml_version) {
            return Err(Denial::Expired.into());
        }
        let tenant = self.subject.split('/').next().unwrap_or_default();
        if provider.entra().is_some_and(|entra| !entra.admits_tenant(tenant)) {
            return Err(Denial::DomainNotAllowed.into());
        }
        Ok(provider)
    }

    /// Whether the provider's `domains` allow a new user or a link.
    pub(super) fn is_allowed_by(&self, provider: &Provider) -> bool {
        provider.domains.is_empty() || self.is_in(provider, provider.domains.iter().map(Label::as_str))
    }

    /// Whether the provider has verified the user's email address, and may speak for its domain.
    pub(super) fn verifies_address_of(&self, provider: &Provider, user: &user::User) -> bool {
        self.verifies(user) && self.is_allowed_by(provider)
    }

    pub(super) fn verifies(&self, user: &user::User) -> bool {
        let (Some(asserted), Some(own)) = (&self.email, &user.email) else { return false };
        asserted.is_verified && asserted.keys().contains(&own.folded())
    }

    /// Whether the provider decides who owns the email address. `trusted` counts like its `domains`.
    ///
    /// GitHub and Apple verified the address once, maybe years before it passed to another person. Google proves by itself that
    /// it hosts the mailbox, so it needs no `domains`.
    pub(super) fn is_authoritative(&self, provider: &Provider, trusted: &[&str]) -> bool {
        let is_listed =
            self.is_in(provider, provider.domains.iter().map(Label::as_str).chain(trusted.iter().copied()));
        match provider.kind() {
            ProviderKind::OAuth(OAuthKind::Oidc | OAuthKind::Entra) => is_listed,
            // SAML does not say whether an address is verified, so the domain alone decides.
            ProviderKind::Saml => {
                is_listed || self.email.as_ref().is_some_and(|email| email.is_in(trusted.iter().copied()))
            }
            ProviderKind::OAuth(OAuthKind::Google) => {
                let own = self.email.iter().map(AssertedEmail::domain);
                self.is_in(provider, own) && (is_listed || provider.domains.is_empty())
            }
            ProviderKind::Ldap | ProviderKind::OAuth(OAuthKind::GitHub | OAuthKind::Apple) => false,
        }
    }

    fn is_in<'d>(&self, provider: &Provider, mut domains: impl Iterator<Item = &'d str>) -> bool {
        let Some(email) = self.email.as_ref().filter(|email| email.is_verified) else { return false };
        // Anybody can create a private Google account with a company's address, and keeps it after leaving.
        let is_google = provider.kind() == ProviderKind::OAuth(OAuthKind::Google);
        let domain = if is_google && !email.domain().eq_ignore_ascii_case(GMAIL) {
            self.hosted_domain.as_ref().map(Label::as_str)
        } else {
            Some(email.domain())
        };
        domain.is_some_and(|domain| domains.any(|one| one.eq_ignore_ascii_case(domain)))
    }
}
