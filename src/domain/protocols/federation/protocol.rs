//! The protocols that providers speak. Each has its settings in a module of its own, and this one chooses among them.

use serde::{Deserialize, Serialize};

use super::changes::fixed;
use super::oauth::{OAuth, OAuthChanges, OAuthKind};
use super::provider::Provider;
use super::saml::{Saml, SamlChanges};
use crate::directory::ldap::{Ldap, LdapChanges};
use crate::{Rejection, Sealed};

/// How a provider is reached. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Protocol {
    Ldap(Ldap),
    OAuth(OAuth),
    Saml(Saml),
}

/// Changes to the settings of a [`Protocol`]. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ProtocolChanges {
    Ldap(LdapChanges),
    OAuth(OAuthChanges),
    Saml(SamlChanges),
}

/// The `kind` of a provider in the API. It never changes. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ProviderKind {
    Ldap,
    OAuth(OAuthKind),
    Saml,
}

impl Protocol {
    pub const fn kind(&self) -> ProviderKind {
        match self {
            Self::Ldap(_) => ProviderKind::Ldap,
            Self::OAuth(oauth) => ProviderKind::OAuth(oauth.kind),
            Self::Saml(_) => ProviderKind::Saml,
        }
    }

    /// The secret with which we authenticate at the provider.
    pub const fn secret(&self) -> Option<&Sealed> {
        match self {
            Self::Ldap(ldap) => ldap.bind_password.as_ref(),
            Self::OAuth(oauth) => Some(&oauth.secret),
            Self::Saml(_) => None,
        }
    }

    pub const fn secret_mut(&mut self) -> Option<&mut Sealed> {
        match self {
            Self::Ldap(ldap) => ldap.bind_password.as_mut(),
            Self::OAuth(oauth) => Some(&mut oauth.secret),
            Self::Saml(_) => None,
        }
    }

    /// The settings from which a new provider starts. The values are then applied to them as changes.
    pub(super) fn new(kind: ProviderKind, values: Option<&ProtocolChanges>) -> Result<Self, Rejection> {
        match (kind, values) {
            (ProviderKind::Ldap, Some(ProtocolChanges::Ldap(values))) => Ldap::new(values).map(Self::Ldap),
            (ProviderKind::OAuth(kind), Some(ProtocolChanges::OAuth(values))) => {
                OAuth::new(kind, values).map(Self::OAuth)
            }
            (ProviderKind::Saml, Some(ProtocolChanges::Saml(values))) => Saml::new(values).map(Self::Saml),
            _ => Err(Rejection::invalid("kind", "the settings of this kind are missing")),
        }
    }

    pub(super) fn changed(self, changes: Option<ProtocolChanges>) -> Result<Self, Rejection> {
        match (self, changes) {
            (same, None) => Ok(same),
            (Self::Ldap(ldap), Some(ProtocolChanges::Ldap(changes))) => {
                ldap.changed(&changes).map(Self::Ldap)
            }
            (Self::OAuth(oauth), Some(ProtocolChanges::OAuth(changes))) => {
                oauth.changed(changes).map(Self::OAuth)
            }
            (Self::Saml(saml), Some(ProtocolChanges::Saml(changes))) => saml.changed(changes).map(Self::Saml),
            _ => Err(fixed("kind")),
        }
    }

    /// Checks the settings, together with the others of their provider.
    pub(super) fn check(&self, provider: &Provider) -> Result<(), Rejection> {
        match self {
            Self::Ldap(ldap) => ldap.check_with(provider),
            Self::OAuth(oauth) => oauth.check(provider.groups.is_some()),
            Self::Saml(saml) => saml.check(),
        }
    }
}

impl ProtocolChanges {
    /// The new secret, if the protocol has one.
    pub const fn secret_mut(&mut self) -> Option<&mut Option<Sealed>> {
        match self {
            Self::Ldap(changes) => Some(&mut changes.bind_password),
            Self::OAuth(changes) => Some(&mut changes.secret),
            Self::Saml(_) => None,
        }
    }
}

impl ProviderKind {
    pub const ALL: &[Self] = &[
        Self::OAuth(OAuthKind::Google),
        Self::OAuth(OAuthKind::Entra),
        Self::OAuth(OAuthKind::GitHub),
        Self::OAuth(OAuthKind::Apple),
        Self::OAuth(OAuthKind::Oidc),
        Self::Saml,
        Self::Ldap,
    ];

    /// Its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ldap => "ldap",
            Self::OAuth(kind) => kind.name(),
            Self::Saml => "saml",
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|kind| kind.name() == name)
    }

    /// Whether it can be made to authenticate a user again, and tells how it did.
    pub const fn reauthenticates(self) -> bool {
        match self {
            Self::Ldap => false,
            Self::OAuth(kind) => kind.reauthenticates(),
            Self::Saml => true,
        }
    }
}
