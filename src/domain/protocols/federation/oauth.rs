//! The settings of providers that speak OpenID Connect, or GitHub's OAuth.

use serde::{Deserialize, Serialize};

use super::changes::{MAX_DOMAINS, at_most, fixed, is_token, lower_case, only_for, required};
use super::provider::ProviderUrl;
use crate::{Label, Rejection, Sealed};

/// Our client at the provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OAuth {
    /// `kind`, `issuer` and `api_url` never change: another server would get the secret and the users.
    pub kind: OAuthKind,
    pub issuer: ProviderUrl,
    /// Only for GitHub.
    pub api_url: Option<ProviderUrl>,
    pub client_id: Label,
    /// The client secret; for Apple, the private key in PEM format.
    pub secret: Sealed,
    /// Only for Apple, like `key_id`.
    pub team_id: Option<Label>,
    pub key_id: Option<Label>,
    pub scopes: Vec<Label>,
    /// Only for Entra: tenant IDs in lower case, or [`ANY_TENANT`].
    pub tenants: Vec<Label>,
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OAuthKind {
    Oidc,
    Google,
    Entra,
    GitHub,
    Apple,
}

/// `None` keeps a value, or takes the default of the kind. A new provider requires `client_id` and `secret`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OAuthChanges {
    pub issuer: Option<ProviderUrl>,
    pub api_url: Option<ProviderUrl>,
    pub client_id: Option<Label>,
    pub secret: Option<Sealed>,
    pub team_id: Option<Label>,
    pub key_id: Option<Label>,
    pub scopes: Option<Vec<Label>>,
    pub tenants: Option<Vec<Label>>,
}

pub const MAX_SCOPES: usize = 20;
/// In `tenants`: users of every Entra tenant may sign in.
pub const ANY_TENANT: &str = "*";
/// The default `api_url` of GitHub.
pub const GITHUB_API: &str = "https://api.github.com";

impl OAuth {
    /// Whether users of this Entra tenant may sign in.
    pub fn admits_tenant(&self, tenant: &str) -> bool {
        self.tenants.iter().any(|one| one.as_str() == ANY_TENANT || one.as_str().eq_ignore_ascii_case(tenant))
    }

    /// The defaults, and the values that have none.
    pub(super) fn new(kind: OAuthKind, values: &OAuthChanges) -> Result<Self, Rejection> {
        let issuer = match &values.issuer {
            Some(issuer) => issuer.clone(),
            None => ProviderUrl::parse("issuer", kind.default_issuer().ok_or_else(|| required("issuer"))?)?,
        };
        let api_url = match (&values.api_url, kind == OAuthKind::GitHub) {
            (Some(_), false) => return Err(only_for("api_url", "github")),
            (Some(url), true) => Some(url.clone()),
            (None, false) => None,
            // The access tokens of an Enterprise Server must not go to github.com.
            (None, true) if Some(issuer.as_str()) != kind.default_issuer() => {
                return Err(required("api_url"));
            }
            (None, true) => Some(ProviderUrl::parse("api_url", GITHUB_API)?),
        };
        Ok(Self {
            kind,
            issuer,
            api_url,
            client_id: values.client_id.clone().ok_or_else(|| required("client_id"))?,
            secret: values.secret.clone().ok_or_else(|| required(kind.secret_field()))?,
            team_id: None,
            key_id: None,
            scopes: kind
                .default_scopes()
                .iter()
                .map(|scope| Label::parse(scope))
                .collect::<Result<_, _>>()?,
            tenants: Vec::new(),
        })
    }

    /// Fields that never change may be sent back.
    pub(super) fn changed(self, changes: OAuthChanges) -> Result<Self, Rejection> {
        if changes.issuer.is_some_and(|issuer| issuer != self.issuer) {
            return Err(fixed("issuer"));
        }
        if changes.api_url.is_some() && changes.api_url != self.api_url {
            return Err(fixed("api_url"));
        }
        Ok(Self {
            client_id: changes.client_id.unwrap_or(self.client_id),
            secret: changes.secret.unwrap_or(self.secret),
            team_id: changes.team_id.or(self.team_id),
            key_id: changes.key_id.or(self.key_id),
            scopes: changes.scopes.unwrap_or(self.scopes),
            tenants: lower_case(&changes.tenants.unwrap_or(self.tenants))?,
            ..self
        })
    }

    pub(super) fn check(&self, maps_groups: bool) -> Result<(), Rejection> {
        at_most("scopes per provider", self.scopes.len(), MAX_SCOPES)?;
        at_most("tenants per provider", self.tenants.len(), MAX_DOMAINS)?;
        if !is_token(&self.client_id) {
            return Err(Rejection::invalid(
                "client_id",
                "a client ID consists of ASCII characters, without spaces",
            ));
        }
        if !self.scopes.iter().all(is_token) {
            return Err(Rejection::invalid("scopes", "a scope consists of ASCII characters, without spaces"));
        }
        self.check_kind(maps_groups)
    }

    fn check_kind(&self, maps_groups: bool) -> Result<(), Rejection> {
        let kind = self.kind;
        for (field, value) in [("team_id", &self.team_id), ("key_id", &self.key_id)] {
            if kind == OAuthKind::Apple && !value.as_ref().is_some_and(is_token) {
                return Err(Rejection::invalid(field, "Apple requires a value, without spaces"));
            }
            if kind != OAuthKind::Apple && value.is_some() {
                return Err(only_for(field, "apple"));
            }
        }
        if maps_groups && matches!(kind, OAuthKind::GitHub | OAuthKind::Apple) {
            return Err(Rejection::invalid("groups", "GitHub and Apple send no groups"));
        }
        let is_oidc = matches!(kind, OAuthKind::Oidc | OAuthKind::Google | OAuthKind::Entra);
        if is_oidc && !self.scopes.iter().any(|scope| scope.as_str() == "openid") {
            return Err(Rejection::invalid("scopes", "the scope `openid` is required"));
        }
        if kind != OAuthKind::Entra {
            return if self.tenants.is_empty() { Ok(()) } else { Err(only_for("tenants", "entra")) };
        }
        let is_id =
            |tenant: &Label| tenant.as_str().len() == 36 && uuid::Uuid::try_parse(tenant.as_str()).is_ok();
        let is_any = matches!(self.tenants.as_slice(), [only] if only.as_str() == ANY_TENANT);
        if self.tenants.is_empty() || !(is_any || self.tenants.iter().all(is_id)) {
            return Err(Rejection::invalid("tenants", "Entra requires tenant IDs (GUIDs), or only `*`"));
        }
        if is_any && maps_groups {
            let rule =
                "groups cannot be mapped with `tenants: [\"*\"]`, because any tenant can send any value";
            return Err(Rejection::invalid("groups", rule));
        }
        Ok(())
    }
}

impl OAuthKind {
    /// Its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Oidc => "oidc",
            Self::Google => "google",
            Self::Entra => "entra",
            Self::GitHub => "github",
            Self::Apple => "apple",
        }
    }

    pub const fn default_issuer(self) -> Option<&'static str> {
        match self {
            Self::Oidc => None,
            Self::Google => Some("https://accounts.google.com"),
            Self::Entra => Some("https://login.microsoftonline.com/common/v2.0"),
            Self::GitHub => Some("https://github.com/login/oauth"),
            Self::Apple => Some("https://appleid.apple.com"),
        }
    }

    pub const fn default_scopes(self) -> &'static [&'static str] {
        match self {
            Self::Oidc | Self::Google | Self::Entra => &["openid", "email", "profile"],
            Self::GitHub => &["read:user", "user:email"],
            Self::Apple => &["name", "email"],
        }
    }

    /// The field of the API that holds its secret.
    pub const fn secret_field(self) -> &'static str {
        if matches!(self, Self::Apple) { "private_key" } else { "client_secret" }
    }

    /// Whether it can be made to authenticate a user again, and tells how it did.
    pub const fn reauthenticates(self) -> bool {
        matches!(self, Self::Oidc | Self::Entra)
    }
}
