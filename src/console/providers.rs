//! `/console/{account}/identity-providers`: the services at which users sign in, with their last failure and a test.

mod attribute_names;
mod fields;
mod form;
mod ldap;
mod mapping;
mod saml;
mod sections;
mod unlinked;

use askama::Template;

use super::forms::{ask_first, by_api};
use super::frame::{Frame, Section};
use super::members::quoted;
use super::page::{Page, page};
use super::roles::{COUNTED, counted};
use super::time::Moment;
use crate::api::call::bad_id;
use crate::api::ui::icons;
use crate::api::{Answer, Route};
use crate::app::Permit;
use crate::app::federation::redirect_uri;
use crate::app::permit::ReadSettings;
use crate::domain::authority::permission;
use crate::domain::directory::ldap::options as ldap_options;
use crate::domain::federation::{
    Enforcement, FederationCommand, Protocol, Provider, ProviderChanges, ProviderId, count_mapped_members,
    enforcement, failure, identity, provider, routing,
};
use crate::domain::{Action, Label, Lifetime, Stored};
use crate::http::problem::Problem;
use crate::upload::{METADATA_LIMIT, SMALL_FILE};

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/identity-providers", permission::READ_SETTINGS => list),
        page!(GET "/console/{account}/identity-providers/{provider}", permission::READ_SETTINGS => provider_page),
        page!(POST "/console/{account}/identity-providers/{provider}/test", permission::READ_SETTINGS => test),
        page!(GET "/console/{account}/new-identity-provider", permission::EVERYTHING => form::new_form),
        page!(POST "/console/{account}/new-identity-provider/{kind}", permission::EVERYTHING => form::create, kind)
            .upload(SMALL_FILE)
            .body_limit(METADATA_LIMIT),
        page!(GET "/console/{account}/identity-providers/{provider}/edit", permission::EVERYTHING => form::edit_form),
        page!(POST "/console/{account}/identity-providers/{provider}/edit", permission::EVERYTHING => form::update)
            .upload(SMALL_FILE),
        page!(POST "/console/{account}/identity-providers/{provider}/enable", permission::EVERYTHING => set_enabled, true),
        page!(GET "/console/{account}/identity-providers/{provider}/disable", permission::EVERYTHING => ask_to_disable),
        page!(POST "/console/{account}/identity-providers/{provider}/disable", permission::EVERYTHING => set_enabled, false),
        page!(GET "/console/{account}/identity-providers/{provider}/delete", permission::EVERYTHING => ask_to_delete),
        page!(POST "/console/{account}/identity-providers/{provider}/delete", permission::EVERYTHING => delete),
    ]
    .into_iter()
    .chain(ldap::routes())
    .chain(saml::routes())
    .collect()
}

#[derive(Template)]
#[template(path = "providers.html", config = "pages/askama.toml")]
struct Providers {
    frame: Frame,
    list: Vec<Summary>,
    may_write: bool,
}

#[derive(Template)]
#[template(path = "provider.html", config = "pages/askama.toml")]
struct ProviderPage {
    frame: Frame,
    /// The URL of this page.
    path: String,
    summary: Summary,
    redirect_uri: String,
    /// The label and the value of each setting of its protocol.
    connection: Vec<(&'static str, String)>,
    /// The label and the value of each setting.
    rules: Vec<(&'static str, String)>,
    /// Each value of the claim, and the name of its group.
    mapped: Vec<(String, String)>,
    /// For an LDAP provider, which has no redirect URI.
    sync: Option<ldap::SyncPanel>,
    creates_anyone: bool,
    /// The heading and the text of each reason why users may not get through.
    obstacles: Vec<(&'static str, &'static str)>,
    unlinked: Option<unlinked::UnlinkedUsers>,
    /// Whether the test that has just run succeeded, and what it found.
    tested: Option<(bool, String)>,
    created: Moment,
    /// For a SAML provider, in place of the connection.
    saml: Option<saml::SamlPanels>,
    may_write: bool,
}

struct Summary {
    id: String,
    name: String,
    icon: &'static str,
    kind: &'static str,
    is_enabled: bool,
    /// The class and the text of the status.
    tone: &'static str,
    status: &'static str,
    domains: String,
    identities: String,
    last_failure: Option<(Moment, String)>,
}

/// How long a failure shows in the status. Successful sign-ins are not stored with the provider, so none clears it.
pub(super) const RECENT: Lifetime = Lifetime::from_secs(3_600);

impl Summary {
    fn new(page: &Page<'_>, provider: &Provider) -> Result<Self, Problem> {
        let (rows, account, now) = (page.view, page.account, page.now());
        let last = failure::of(rows, account, provider.uid)?;
        let is_recent =
            last.as_ref().is_some_and(|last| provider.updated_at <= last.at && now < last.at.plus(RECENT));
        let (tone, status) = match (provider.is_enabled, is_recent) {
            (false, _) => ("off", "Disabled"),
            (true, true) => ("warn", "Recent failure"),
            (true, false) => ("", "Active"),
        };
        Ok(Self {
            id: provider.id.to_string(),
            name: provider.name.to_string(),
            icon: icons::of_provider(provider.kind()),
            kind: fields::about(provider.kind()).label,
            is_enabled: provider.is_enabled,
            tone,
            status,
            domains: listed(&provider.domains, "Any"),
            identities: counted(identity::count(rows, account, provider.uid, COUNTED + 1)),
            last_failure: last.map(|last| (Moment::new(last.at, now), last.detail)),
        })
    }
}

fn page_of(page: &Page<'_>, id: &ProviderId) -> String {
    format!("/console/{}/identity-providers/{id}", page.account)
}

/// The provider in the path.
fn existing(page: &Page<'_>, permit: &Permit<ReadSettings>) -> Result<Stored<Provider>, Problem> {
    let id = ProviderId::parse(page.call.parameter("provider")).map_err(|_| bad_id())?;
    let missing = || Problem::not_found("This identity provider does not exist, or was deleted.");
    provider::find(permit.rows(), permit.account(), &id)?.ok_or_else(missing)
}

async fn list(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadSettings>()?;
    let mut all = provider::list(permit.rows(), permit.account())?;
    all.sort_by_cached_key(|row| row.value.name.folded());
    page.show(&Providers {
        frame: Frame::new(page, Section::Providers, "Identity providers")?,
        list: all.iter().map(|row| Summary::new(page, &row.value)).collect::<Result<_, _>>()?,
        may_write: page.holds(permission::EVERYTHING)?,
    })
}

async fn provider_page(page: &Page<'_>) -> Answer {
    show(page, &existing(page, &page.permit()?)?.value, None).await
}

async fn test(page: &Page<'_>) -> Answer {
    let provider = existing(page, &page.current_permit()?)?.value;
    let tested = match page.app.test_provider(page.account, &provider, page.deadline).await? {
        Ok(detail) => (true, detail),
        Err(detail) => (false, detail),
    };
    show(page, &provider, Some(tested)).await
}

async fn show(page: &Page<'_>, provider: &Provider, tested: Option<(bool, String)>) -> Answer {
    let saml = saml::SamlPanels::new(page, provider).await?;
    let is_hidden = routing::is_hidden(page.view, page.account, provider.uid);
    let enforcement = enforcement::of(page.view, page.account, provider.uid)?;
    let ldap_options = ldap_options::of(page.view, page.account, provider.uid)?;
    let frame = Frame::new(page, Section::Providers, provider.name.to_string())?;
    page.show(&ProviderPage {
        sync: ldap::SyncPanel::new(page, &frame, provider)?,
        frame,
        path: page_of(page, &provider.id),
        summary: Summary::new(page, provider)?,
        redirect_uri: redirect_uri(page.issuer, provider.id.as_str()),
        connection: connection(provider),
        rules: provider.ldap().map_or_else(
            || rules(provider, is_hidden, &enforcement),
            |settings| ldap::rules(provider, settings, &ldap_options),
        ),
        mapped: mapping::named(page, page.view, provider)?,
        creates_anyone: provider.creates_anyone(),
        obstacles: list_obstacles(
            provider,
            is_hidden,
            routing::is_routed(page.view, page.account, provider)?,
        ),
        unlinked: unlinked::UnlinkedUsers::new(page, provider, &enforcement)?,
        tested,
        created: Moment::new(provider.created_at, page.now()),
        saml,
        may_write: page.holds(permission::EVERYTHING)?,
    })
}

fn connection(provider: &Provider) -> Vec<(&'static str, String)> {
    match &provider.protocol {
        Protocol::Ldap(settings) => ldap::connection(settings),
        Protocol::OAuth(oauth) => {
            vec![("Issuer", oauth.issuer.as_str().to_owned()), ("Client ID", oauth.client_id.to_string())]
        }
        Protocol::Saml(settings) => saml::facts(settings),
    }
}

fn list_obstacles(
    provider: &Provider,
    is_hidden: bool,
    routes_by_domain: bool,
) -> Vec<(&'static str, &'static str)> {
    let is_routed = provider.has_sign_in_page() && (is_hidden || provider.is_exclusive);
    let mut obstacles = Vec::new();
    if is_hidden && provider.domains.is_empty() {
        obstacles.push((
            "This hidden provider has no email domain.",
            "Only applications that send idp_hint lead to it. Select Edit, and enter its domains.",
        ));
    } else if is_routed && provider.domains.is_empty() {
        obstacles.push((
            "The sign-in page sends no address to this provider.",
            "Users must find its button. Select Edit, and enter its email domains.",
        ));
    } else if provider.has_sign_in_page() && provider.is_exclusive && !routes_by_domain {
        obstacles.push((
            "The sign-in page does not send its email domains to this provider.",
            "Users who enter a password there stay on that page. Select Edit, and turn on Route by email domain.",
        ));
    }
    if is_routed && !provider.creates_users {
        obstacles.push((
            "Only existing users can sign in.",
            "Unless you create or provision them, select Edit, and turn on JIT provisioning.",
        ));
    }
    obstacles
}

fn rules(provider: &Provider, is_hidden: bool, enforcement: &Enforcement) -> Vec<(&'static str, String)> {
    let either = |is_on: bool, on: &str, off: &str| if is_on { on } else { off }.to_owned();
    let link = fields::LINK_POLICIES.iter().find(|(name, _)| *name == provider.link.name());
    let bound = if enforcement.covers_domains && !provider.domains.is_empty() {
        "Linked users, and everybody in its domains, sign in only there"
    } else {
        "Linked users sign in only there"
    };
    let mut rules = vec![
        ("Domains", listed(&provider.domains, "Any")),
        ("JIT provisioning", either(provider.creates_users, "The first sign-in creates a user", "Off")),
        ("Linking", link.map_or_default(|(_, label)| (*label).to_owned())),
        ("Names", either(provider.updates_profile, "Updated at each sign-in", "Not updated")),
        ("MFA", either(provider.trusts_mfa, "The provider's MFA counts", "Verified here")),
        ("Enforce SSO", either(provider.is_exclusive, bound, "No")),
        ("Sign-in page", either(is_hidden, "Hidden", "Has a button")),
    ];
    if provider.is_exclusive && !enforcement.exempt.is_empty() {
        let exempt: Vec<_> = enforcement.exempt.iter().map(ToString::to_string).collect();
        rules.push(("Exempt from SSO", exempt.join(", ")));
    }
    if let Some(entra) = provider.entra() {
        rules.insert(0, ("Tenants", listed(&entra.tenants, "")));
    }
    rules
}

fn listed(list: &[Label], none: &str) -> String {
    if list.is_empty() {
        none.to_owned()
    } else {
        list.iter().map(Label::as_str).collect::<Vec<_>>().join(", ")
    }
}

async fn ask_to_disable(page: &Page<'_>) -> Answer {
    let provider = existing(page, &page.permit()?)?.value;
    let frame = Frame::new(page, Section::Providers, format!("Disable {}?", quoted(provider.name.as_str())))?;
    let others = if provider.is_exclusive {
        "SSO stays enforced, so its users"
    } else {
        "Users without another way to sign in"
    };
    let text = format!(
        "Everyone who signed in through it is signed out at once. {others} are locked out until you enable it."
    );
    let same = by_api(&frame, "PATCH", &format!("identity-providers/{}", provider.id))
        + r#" --json '{"enabled": false}'"#;
    ask_first(page, frame, text, "Disable provider", page_of(page, &provider.id), same)
}

async fn set_enabled(page: &Page<'_>, is_enabled: bool) -> Answer {
    let provider = existing(page, &page.permit()?)?.value.reference();
    let back = page_of(page, &provider.id);
    let changes = Box::new(ProviderChanges { is_enabled: Some(is_enabled), ..ProviderChanges::default() });
    page.execute(Action::Federation(FederationCommand::UpdateProvider { provider, changes })).await?;
    let message = if is_enabled {
        "The provider was enabled."
    } else {
        "The provider was disabled. Its sessions have ended."
    };
    page.done(&back, message, None)
}

async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let provider = existing(page, &page.permit()?)?.value;
    let memberships = match count_mapped_members(page.view, page.account, &provider, COUNTED + 1) {
        0 => String::new(),
        1 => " 1 membership in its mapped groups stays, and sign-ins no longer update it.".to_owned(),
        count => format!(
            " {} memberships in its mapped groups stay, and sign-ins no longer update them.",
            counted(count)
        ),
    };
    let text = format!(
        "Everyone who signed in through it is signed out at once, and all its identities are deleted. The users stay: \
         those without another way to sign in need a password reset.{memberships}"
    );

    let Provider { id, name, .. } = provider;
    let frame = Frame::new(page, Section::Providers, format!("Delete {}?", quoted(name.as_str())))?;
    let same = by_api(&frame, "DELETE", &format!("identity-providers/{id}"));
    ask_first(page, frame, text, "Delete provider", page_of(page, &id), same)
}

async fn delete(page: &Page<'_>) -> Answer {
    let provider = existing(page, &page.permit()?)?.value;
    page.execute(Action::Federation(FederationCommand::DeleteProvider { provider: provider.reference() }))
        .await?;
    let message = format!("The identity provider {} was deleted.", quoted(provider.name.as_str()));
    page.done(&format!("/console/{}/identity-providers", page.account), &message, None)
}
