//! The parts of a provider's page that are about SAML.

pub(super) mod fields;
mod import;
mod keys;

use askama::Template;
use askama::filters::HtmlSafe;

use crate::api::Route;
use crate::app::federation::saml::{CertificateFacts, NAME_ID, PERSISTENT_NAME_ID, ServiceProviderUrls};
use crate::domain::Label;
use crate::domain::authority::permission;
use crate::domain::federation::failure::{self, LastFailure};
use crate::domain::federation::{Provider, ProviderUrl, Saml, options};
use crate::domain::saml::application::Binding;
use crate::http::problem::Problem;
use crate::page::{Page, page};
use crate::saml_keys::KeysPanel;
use crate::time::Moment;
use crate::upload::{METADATA_LIMIT, SMALL_FILE};
pub(super) use import::{describe_left_out, with_metadata};

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/identity-providers/{provider}/saml-metadata", permission::EVERYTHING => import::form),
        page!(POST "/console/{account}/identity-providers/{provider}/saml-metadata", permission::EVERYTHING => import::import)
            .upload(SMALL_FILE)
            .body_limit(METADATA_LIMIT),
        page!(POST "/console/{account}/identity-providers/{provider}/saml-keys", permission::EVERYTHING => keys::add),
        page!(GET "/console/{account}/identity-providers/{provider}/saml-keys/{key}/certificate.pem", permission::READ_SETTINGS => keys::download),
        page!(POST "/console/{account}/identity-providers/{provider}/saml-keys/{key}/activate", permission::EVERYTHING => keys::activate),
        page!(GET "/console/{account}/identity-providers/{provider}/saml-keys/{key}/delete", permission::EVERYTHING => keys::ask_to_delete),
        page!(POST "/console/{account}/identity-providers/{provider}/saml-keys/{key}/delete", permission::EVERYTHING => keys::delete),
    ]
}

/// Both sides of the connection, and the last rejection.
#[derive(Template)]
#[template(path = "provider_saml.html", config = "pages/askama.toml")]
#[expect(clippy::struct_excessive_bools, reason = "independent notes")]
pub(super) struct SamlPanels {
    /// The URL of the provider's page.
    path: String,
    setup: Setup,
    facts: Vec<(&'static str, String)>,
    certificates: Vec<CertificateRow>,
    last_failure: Option<(Moment, LastFailure)>,
    has_domains: bool,
    may_be_reassigned: bool,
    encrypts: bool,
    may_write: bool,
    pub(super) keys: KeysPanel,
}

/// What to enter at the provider, with the steps for the usual products.
#[derive(Template)]
#[template(path = "provider_saml_setup.html", config = "pages/askama.toml")]
pub(super) struct Setup {
    ours: ServiceProviderUrls,
    /// Only then does the metadata URL respond.
    exists: bool,
}

impl HtmlSafe for SamlPanels {}
impl HtmlSafe for Setup {}

struct CertificateRow {
    facts: CertificateFacts,
    expires: Moment,
}

impl Setup {
    pub(super) fn new(page: &Page<'_>, id: &str, exists: bool) -> Self {
        Self { ours: ServiceProviderUrls::new(page.issuer, page.account, id), exists }
    }
}

impl SamlPanels {
    /// `None` for a provider of another kind.
    pub(super) async fn new(page: &Page<'_>, provider: &Provider) -> Result<Option<Self>, Problem> {
        let Some(saml) = provider.saml() else { return Ok(None) };
        let mut certificates = Vec::new();
        for stored in &saml.certificates {
            let facts = CertificateFacts::of(stored)?;
            certificates.push(CertificateRow { expires: Moment::new(facts.expires_at, page.now()), facts });
        }
        let last = failure::of(page.view, page.account, provider.uid)?;
        let binding = match options::of(page.view, page.account, provider.uid)?.sso_binding {
            Binding::Redirect => "HTTP-Redirect",
            Binding::Post => "HTTP-POST",
        };
        let is_name = |name: &Label| {
            let name = name.as_str().to_ascii_lowercase();
            ["mail", "name", "upn", "0.9.2342.19200300.100.1."].iter().any(|part| name.contains(part))
        };
        Ok(Some(Self {
            path: super::page_of(page, &provider.id),
            setup: Setup::new(page, provider.id.as_str(), true),
            facts: [facts(saml), vec![("SSO binding", binding.to_owned())]].concat(),
            certificates,
            last_failure: last.map(|last| (Moment::new(last.at, page.now()), last)),
            has_domains: !provider.domains.is_empty(),
            may_be_reassigned: saml
                .subject_attribute
                .as_ref()
                .is_none_or(|name| name.as_str() != PERSISTENT_NAME_ID && is_name(name)),
            encrypts: saml.encrypts,
            may_write: page.holds(permission::EVERYTHING)?,
            keys: keys::of(page, provider).panel(page, page.view).await?,
        }))
    }
}

pub(super) fn facts(saml: &Saml) -> Vec<(&'static str, String)> {
    let either = |is_on: bool, on: &str, off: &str| if is_on { on } else { off }.to_owned();
    let usual = || format!("objectidentifier, subject-id, pairwise-id, or else the {NAME_ID}");
    vec![
        ("Entity ID", saml.entity_id.clone()),
        ("SSO URL", saml.sso_url.as_str().to_owned()),
        ("Metadata URL", saml.metadata_url.as_ref().map_or("None", ProviderUrl::as_str).to_owned()),
        ("Subject", saml.subject_attribute.as_ref().map_or_else(usual, ToString::to_string)),
        ("Requests", either(saml.signs_requests, "Signed", "Not signed")),
        ("Encryption", either(saml.encrypts, "Offered in our metadata", "Not offered")),
    ]
}
