//! The identity providers for which the pages have steps.

use super::texts::Texts;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Vendor {
    Entra,
    Okta,
    Google,
    Other,
}

impl Vendor {
    pub(super) const ALL: [Self; 4] = [Self::Entra, Self::Okta, Self::Google, Self::Other];

    pub(super) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|vendor| vendor.name() == name)
    }

    /// Its name in URLs.
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Entra => "entra",
            Self::Okta => "okta",
            Self::Google => "google",
            Self::Other => "other",
        }
    }

    pub(super) const fn icon(self) -> &'static str {
        match self {
            Self::Entra => "microsoft",
            Self::Okta => "cloud",
            Self::Google => "google",
            Self::Other => "link",
        }
    }

    pub(super) const fn label(self, t: &Texts) -> &'static str {
        match self {
            Self::Entra => t.entra,
            Self::Okta => t.okta,
            Self::Google => t.google,
            Self::Other => t.other_provider,
        }
    }

    /// What to do at the provider, with a step on each line.
    pub(super) const fn steps(self, t: &Texts, is_saml: bool) -> &'static str {
        match (self, is_saml) {
            (Self::Entra, false) => t.entra_oidc,
            (Self::Entra, true) => t.entra_saml,
            (Self::Okta, false) => t.okta_oidc,
            (Self::Okta, true) => t.okta_saml,
            (Self::Google, false) => t.google_oidc,
            (Self::Google, true) => t.google_saml,
            (Self::Other, false) => t.other_oidc,
            (Self::Other, true) => t.other_saml,
        }
    }
}
