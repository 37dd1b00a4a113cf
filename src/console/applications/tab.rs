//! The tabs of an application's page. Those with rare settings are the sections of one tab, Advanced.

use conclave_cluster::state::View;

use super::kind::Kind;
use super::{fields, provisioning, recipes, saml};
use crate::domain::level;
use crate::domain::openid::client::{Client, ClientType};
use crate::domain::openid::{options, profile};
use crate::http::problem::Problem;
use crate::page::Page;

/// A tab, or a section of Advanced. Its name is in the parameter `tab`, wherever it is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tab {
    Settings,
    /// The instructions of its recipe. A button in the header leads there.
    Setup,
    Access,
    Claims,
    Attributes,
    Provisioning,
    Consents,
    Flows,
    Tokens,
    Scopes,
    ApiAccess,
    Keys,
    Compatibility,
    Proxy,
    Ldap,
    Saml,
    SamlSecurity,
    SamlLogout,
    SamlKeys,
}

/// The tabs of one application.
pub(super) struct Tabs {
    pub(super) main: Vec<Tab>,
    pub(super) advanced: Vec<Tab>,
    pub(super) has_setup: bool,
    pub(super) selected: Tab,
}

impl Tab {
    const ALL: [Self; 19] = [
        Self::Settings,
        Self::Setup,
        Self::Access,
        Self::Claims,
        Self::Attributes,
        Self::Provisioning,
        Self::Consents,
        Self::Flows,
        Self::Tokens,
        Self::Scopes,
        Self::ApiAccess,
        Self::Keys,
        Self::Compatibility,
        Self::Proxy,
        Self::Ldap,
        Self::Saml,
        Self::SamlSecurity,
        Self::SamlLogout,
        Self::SamlKeys,
    ];

    /// The first tab if the name is unknown.
    pub(super) fn named(name: &str) -> Self {
        Self::ALL.into_iter().find(|tab| tab.name() == name).unwrap_or(Self::Settings)
    }

    /// The name in URLs, the label, and the heading of the form.
    const fn texts(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Settings => ("settings", "Settings", "Main settings"),
            Self::Setup => ("setup", "Setup guide", ""),
            Self::Access => ("access", "Access", ""),
            Self::Claims => ("claims", "Claims", ""),
            Self::Attributes => ("attributes", "Attributes", ""),
            Self::Provisioning => ("provisioning", "Provisioning", ""),
            Self::Consents => ("consents", "Consents", ""),
            Self::Flows => ("flows", "Flows", "How it gets tokens"),
            Self::Tokens => ("tokens", "Tokens", "Token lifetimes and contents"),
            Self::Scopes => ("scopes", "Scopes and APIs", "What its tokens allow"),
            Self::ApiAccess => ("api-access", "Conclave API", "Access to the Conclave API"),
            Self::Keys => ("keys", "Client keys", "Authentication with private_key_jwt"),
            Self::Compatibility => ("compatibility", "Compatibility", "Settings from a previous provider"),
            Self::Proxy => ("proxy", "Forward auth", "Forward auth"),
            Self::Ldap => ("ldap", "LDAP", "LDAP"),
            Self::Saml => ("saml", "SAML", "SAML settings"),
            Self::SamlSecurity => ("saml-security", "SAML signing", "Signing and encryption"),
            Self::SamlLogout => ("saml-logout", "SAML logout", "Session and single logout"),
            Self::SamlKeys => ("saml-keys", "SAML keys", ""),
        }
    }

    pub(super) const fn name(self) -> &'static str {
        self.texts().0
    }

    pub(super) const fn label(self) -> &'static str {
        self.texts().1
    }

    pub(super) const fn heading(self) -> &'static str {
        self.texts().2
    }

    /// The tab of the only protocol of this type. As an addition to another type, that protocol is under Advanced.
    pub(super) const fn of_protocol(kind: Kind) -> Option<Self> {
        match kind {
            Kind::Saml => Some(Self::Saml),
            Kind::Proxy => Some(Self::Proxy),
            Kind::Ldap => Some(Self::Ldap),
            Kind::Web | Kind::Browser | Kind::Machine | Kind::Api | Kind::Device => None,
        }
    }
}

impl Tabs {
    /// Selects `requested`, or the first tab if the application lacks that one.
    pub(super) fn new(
        page: &Page<'_>,
        rows: &View,
        client: &Client,
        kind: Kind,
        requested: Tab,
    ) -> Result<Self, Problem> {
        let mut all = list_tabs(page, rows, client, kind, requested)?;
        let selected = if all.contains(&requested) { requested } else { Tab::Settings };
        let has_setup = all.contains(&Tab::Setup);

        let usual = [Tab::Access, Tab::Claims, Tab::Attributes, Tab::Provisioning, Tab::Consents];
        let first = [Tab::Settings].into_iter().chain(Tab::of_protocol(kind));
        let main: Vec<Tab> = first.chain(usual).filter(|tab| all.contains(tab)).collect();

        all.retain(|tab| *tab != Tab::Setup && !main.contains(tab));
        // Such an application needs Flows only to add OIDC.
        all.sort_by_key(|tab| kind == Kind::Saml && *tab == Tab::Flows);
        Ok(Self { main, advanced: all, has_setup, selected })
    }

    pub(super) fn is_selected(&self, name: &str) -> bool {
        self.selected.name() == name
    }

    pub(super) fn is_advanced(&self) -> bool {
        self.advanced.contains(&self.selected)
    }
}

fn list_tabs(
    page: &Page<'_>,
    rows: &View,
    client: &Client,
    kind: Kind,
    requested: Tab,
) -> Result<Vec<Tab>, Problem> {
    let level = level::of(rows)?;
    let options = options::of(rows, page.account, &client.id)?;
    let is_fapi = profile::is_fapi(rows, page.account, client);
    let saml = saml::Status::of(page, rows, client)?;
    let recipe = recipes::of(page, rows, client)?;
    let can_provision = provisioning::is_offered(page, rows, client)?;

    // The others get no tokens, unless they are given redirect URIs under Flows.
    let has_tokens = kind != Kind::Saml && kind != Kind::Ldap;
    let can_add_ldap = matches!(kind, Kind::Web | Kind::Proxy)
        && client.client_type == ClientType::Confidential
        && !is_fapi
        && level >= level::LDAP;

    let exists = |tab: &Tab| match tab {
        Tab::Settings | Tab::Flows => true,
        Tab::Setup => recipe.is_some_and(|recipe| !recipe.is_saml() || saml.is_used()),
        Tab::Access => level >= level::CLIENT_OPTIONS,
        Tab::Claims => has_tokens && kind != Kind::Proxy && level >= level::CLIENT_OPTIONS,
        Tab::Provisioning => can_provision,
        Tab::Consents => !client.grants.is_empty(),
        Tab::Compatibility if kind == Kind::Saml => options.keycloak.is_some(),
        Tab::Tokens | Tab::Scopes | Tab::ApiAccess | Tab::Keys | Tab::Compatibility => {
            has_tokens && !fields::of_tab(*tab, kind, client, level, is_fapi).is_empty()
        }
        Tab::Proxy => kind == Kind::Proxy || options.proxy.is_some(),
        Tab::Ldap => options.ldap.is_some() || can_add_ldap,
        // The form that adds SAML is opened from the menu.
        Tab::Saml => saml.is_used() || (saml == saml::Status::Available && requested == Tab::Saml),
        Tab::Attributes | Tab::SamlSecurity | Tab::SamlLogout | Tab::SamlKeys => saml.is_used(),
    };
    Ok(Tab::ALL.into_iter().filter(exists).collect())
}
