//! The options of a client in requests and responses. An object in a `PATCH` is merged; `null` removes it.

mod access;
mod api_access;
pub(super) mod claims;
mod compatibility;
mod launcher;
mod ldap;
mod mappers;
mod proxy;
mod saml;

use std::ops::Deref;

use serde::Serialize;
use utoipa::ToSchema;

use super::references::Names;
use crate::domain::ldap::base_dn;
use crate::domain::openid::client::{ClientId, ClientSetting};
use crate::domain::openid::options::{ClientOption, Options};
use crate::domain::organization::access::Mode;
use crate::domain::{AccountId, Label, Lifetime, Rejection};
use crate::http::Patch;
use crate::http::problem::Problem;
pub(super) use access::{AccessBody, SharedGroupsBody};
pub(super) use api_access::ApiAccessPatch;
pub(super) use claims::ClaimBody;
pub(super) use compatibility::{CompatibilityPatch, KeycloakPatch, SubjectClaim, TokenFormat};
pub(super) use launcher::LauncherPatch;
pub(super) use ldap::LdapBody;
pub(super) use proxy::ProxyBody;
pub(super) use saml::SamlPatch;
pub use saml::fetch_saml_metadata;

/// The members of a request that are options.
pub(super) struct OptionsPatch {
    pub(super) access: Patch<AccessBody>,
    pub(super) shared_groups: Patch<SharedGroupsBody>,
    pub(super) launcher: Patch<LauncherPatch>,
    pub(super) saml: Patch<Box<SamlPatch>>,
    pub(super) proxy: Patch<ProxyBody>,
    pub(super) ldap: Patch<LdapBody>,
    pub(super) claims: Patch<Vec<ClaimBody>>,
    pub(super) api_access: Patch<ApiAccessPatch>,
    pub(super) compatibility: CompatibilityPatch,
}

impl OptionsPatch {
    pub(super) fn settings(self, names: Names<'_>) -> Result<Vec<ClientSetting>, Problem> {
        let claims = |entries: Vec<ClaimBody>| claims::parse(entries, names);
        let [preflight, address] = match &self.proxy {
            Patch::Set(proxy) => proxy.flag_options(names.rows)?,
            Patch::Keep | Patch::Remove => [None, None],
        };
        let id_ranges = match &self.ldap {
            Patch::Set(ldap) => ldap.ranges_option(names.rows)?,
            Patch::Keep | Patch::Remove => None,
        };
        let options = [
            changed(self.access.try_map(|body| body.changes(names))?).map(ClientOption::Access),
            changed(self.shared_groups.try_map(|body| body.parse(names))?).map(ClientOption::SharedGroups),
            changed(self.saml.try_map(|patch| patch.settings(names))?).map(ClientOption::Saml),
            changed(self.proxy.try_map(ProxyBody::changes)?).map(ClientOption::Proxy),
            preflight,
            address,
            changed(self.ldap).map(|body| ClientOption::Ldap(body.as_ref().map(LdapBody::changes))),
            id_ranges,
            self.claims.try_map(claims)?.or(Vec::new()).map(ClientOption::Claims),
        ];
        let launcher = self.launcher.or(LauncherPatch::REMOVE).map(LauncherPatch::options).transpose()?;
        let api_access =
            self.api_access.or(ApiAccessPatch::REMOVE).map(ApiAccessPatch::options).transpose()?;
        let merged = launcher.into_iter().chain(api_access).flatten().chain(self.compatibility.options()?);
        Ok(options.into_iter().flatten().chain(merged).map(ClientSetting::Option).collect())
    }
}

/// The options of a client. Those with their default are left out, so that a client can send back what it has read while
/// releases are mixed.
#[derive(Serialize, ToSchema)]
#[schema(as = ClientOptions)]
pub(super) struct OptionsView {
    /// Who may use the application. Without it, every user may.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    access: Option<AccessBody>,
    /// The groups that the application is told about. Default: those in `access`; all, if it names none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    shared_groups: Option<SharedGroupsBody>,
    /// How the application appears in My apps.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    launcher: Option<launcher::LauncherView>,
    /// SAML 2.0, for an application that signs its users in that way.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    saml: Option<saml::SamlView>,
    /// Forward auth for an application behind a reverse proxy.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    proxy: Option<ProxyBody>,
    /// A read-only LDAP tree of its users and groups.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    ldap: Option<LdapBody>,
    /// Claim mappings: at most 50.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    claims: Option<Vec<ClaimBody>>,
    /// Which of the client's tokens this API accepts, if they were requested with the scope `conclave`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    api_access: Option<api_access::ApiAccessView>,
    /// Scopes that are added to every authorization request.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    always_scopes: Option<Vec<String>>,
    /// A refresh token expires if it is not used for this many seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    refresh_idle_seconds: Option<u64>,
    /// Whether dynamic clients get none of its `scopes`, even if it is only an API.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    withhold_scopes: Option<bool>,
    /// Whether a session ends when its user loses any group or role that its claims have named.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    revoke_on_lost_claims: Option<bool>,
    /// Whether the application keeps no accounts of its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    keeps_no_accounts: Option<bool>,
    /// Whether client credentials with a secret get many tokens from one session.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    shared_sessions: Option<bool>,
    /// `optional` or `required`, if users sign in to an organization.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    organizations: Option<String>,
    /// Whether a user without an organization may create one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    organization_sign_up: Option<bool>,
    /// The name of its theme.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    theme: Option<String>,
    /// Its own sign-in page.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    sign_in_url: Option<String>,
    /// Whether the client's URIs may use `http` on any host.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    allow_http: Option<bool>,
    /// The recipe whose instructions the console shows for this client.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    recipe: Option<String>,
    /// Where a user without access can ask for it: an `https` or `mailto` URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    contact_url: Option<String>,
    /// `fapi2` if the FAPI 2.0 Security Profile is enforced.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    profile: Option<String>,
    #[serde(flatten)]
    compatibility: compatibility::CompatibilityView,
}

impl OptionsView {
    pub(super) fn new(options: &Options) -> Self {
        let integration = &options.integration;
        let mode = options.organizations.mode;
        Self {
            access: options.access.as_ref().map(AccessBody::new),
            shared_groups: options.shared_groups.as_ref().map(SharedGroupsBody::new),
            launcher: launcher::LauncherView::new(&options.launcher),
            saml: options.saml.as_ref().map(saml::SamlView::new),
            proxy: options.proxy.as_ref().map(|proxy| ProxyBody::new(proxy, options)),
            ldap: options.ldap.map(|ldap| LdapBody::new(ldap, options.id_ranges)),
            claims: unless_empty(options.claims.iter().map(ClaimBody::new).collect()),
            api_access: options.api_access.as_ref().map(api_access::ApiAccessView::new),
            always_scopes: unless_empty(texts(&integration.always_scopes)),
            refresh_idle_seconds: integration.refresh_idle.map(Lifetime::seconds),
            withhold_scopes: options.withholds_scopes.then_some(true),
            revoke_on_lost_claims: options.revokes_on_lost_claims.then_some(true),
            keeps_no_accounts: options.keeps_no_accounts.then_some(true),
            shared_sessions: options.shares_sessions.then_some(true),
            organizations: (mode != Mode::Off).then(|| mode.name().to_owned()),
            organization_sign_up: options.organizations.allows_sign_up.then_some(true),
            theme: options.theme.as_ref().map(ToString::to_string),
            sign_in_url: options.sign_in_url.as_ref().map(ToString::to_string),
            allow_http: integration.allows_http.then_some(true),
            recipe: integration.recipe.as_ref().map(ToString::to_string),
            contact_url: options.contact_url.as_ref().map(ToString::to_string),
            profile: options.profile.map(|profile| profile.name().to_owned()),
            compatibility: compatibility::CompatibilityView::new(options),
        }
    }

    /// Adds what follows from the account. A configuration leaves it out, so that it fits other accounts too.
    pub(super) fn locate(&mut self, account: AccountId, client: &ClientId) {
        if let Some(ldap) = &mut self.ldap {
            ldap.base_dn = Some(base_dn(account, client));
        }
    }
}

/// `None` keeps the option, and `Some(None)` removes it.
#[expect(clippy::option_option, reason = "the inner one is the value of the command")]
fn changed<T>(patch: Patch<T>) -> Option<Option<T>> {
    match patch {
        Patch::Keep => None,
        Patch::Remove => Some(None),
        Patch::Set(value) => Some(Some(value)),
    }
}

fn unless_empty<T>(list: Vec<T>) -> Option<Vec<T>> {
    Some(list).filter(|list| !list.is_empty())
}

fn texts<T: ToString>(list: &[T]) -> Vec<String> {
    list.iter().map(ToString::to_string).collect()
}

fn invalid(field: &str, rule: &str) -> Problem {
    Rejection::invalid(field, rule).into()
}

pub(super) fn label(text: &str, field: &str) -> Result<Label, Problem> {
    Label::parse(text)
        .map_err(|_| invalid(field, "must have at most 200 characters and no control characters"))
}

/// Parses each entry of a list. A list past the limit is rejected before any look-up.
pub(super) fn each<T>(
    list: &[impl Deref<Target = str>],
    field: &str,
    parse: impl Fn(&str) -> Result<T, Problem>,
) -> Result<Vec<T>, Problem> {
    use crate::domain::openid::client::MAX_ENTRIES;
    if list.len() > MAX_ENTRIES {
        return Err(invalid(field, &format!("must have at most {MAX_ENTRIES} entries")));
    }
    list.iter().map(|text| parse(text)).collect()
}
