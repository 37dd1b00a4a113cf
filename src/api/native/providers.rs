//! Identity providers: the services at which users sign in, such as Google or Entra ID.

mod keys;
mod ldap;
mod oauth;
pub mod request;
mod saml;

use std::collections::BTreeMap;

use conclave_cluster::state::View;
use serde::Serialize;
use serde_json::json;
use utoipa::ToSchema;

use super::{Api, Call, Operation, location, route};
use crate::app::App;
use crate::app::federation::redirect_uri;
use crate::app::federation::saml::ServiceProviderUrls;
use crate::app::federation::saml::find_subject_warning;
use crate::app::permit::ReadSettings;
use crate::call::bad_id;
use crate::domain::directory::ldap::options as ldap_options;
use crate::domain::federation::{
    FederationCommand, Protocol, Provider, ProviderId, ProviderOptions, enforcement, failure, options,
    provider, routing,
};
use crate::domain::organization::sso;
use crate::domain::{AccountId, Action, Label, ProviderUid, Read, Resource, Stored, group};
use crate::fields::Rfc3339;
use crate::handler::{Created, Json, Listed, NoContent, Shown, Tagged};
use crate::http::problem::Problem;
use crate::signed::{Reader, WriteProviders, Writer};
use request::{GroupClaim, NewProviderRequest, ProviderRequest};
pub use saml::fetch_metadata;

pub(super) fn operations() -> Vec<Operation> {
    let new = json!({
        "id": "google", "name": "Google", "kind": "google", "domains": ["example.com"],
        "client_id": "1234.apps.googleusercontent.com", "client_secret": "the secret from Google",
    });
    let own = vec![
        route!(GET "/v1/accounts/{account}/identity-providers" => list)
            .read("listIdentityProviders", "Lists the identity providers"),
        route!(POST "/v1/accounts/{account}/identity-providers" => create)
            .write("createIdentityProvider", "Creates an identity provider")
            .about(
                "Whoever controls a provider can sign in as its users, so this requires the permission `*`. Register the \
                 `redirect_uri` of the response at the provider, or for SAML its `service_provider`. No request is sent to the \
                 provider, except to read `metadata_url`.",
            )
            .example(new)
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/identity-providers/{provider}" => show, provider)
            .read("getIdentityProvider", "Shows an identity provider"),
        route!(PATCH "/v1/accounts/{account}/identity-providers/{provider}" => change, provider)
            .write("updateIdentityProvider", "Changes, disables or enables an identity provider")
            .about("Disabling a provider ends all sessions that it opened. `id`, `kind`, `issuer`, `api_url`, `entity_id` and \
                    `subject_attribute` cannot change.")
            .guarded()
            .example(json!({"create": true}))
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/identity-providers/{provider}" => remove, provider)
            .write("deleteIdentityProvider", "Deletes an identity provider and its identities")
            .about("The sessions that it opened end. Its users stay. A new provider with the same ID inherits nothing.")
            .guarded(),
        route!(POST "/v1/accounts/{account}/identity-providers/{provider}/test" => test, provider)
            .read("testIdentityProvider", "Tests the connection to an identity provider")
            .about("With OAuth, this reads the discovery document and the signing keys; only a sign-in verifies the client credentials \
                 and the redirect URI. With LDAP, it binds and searches at each URL, and names the step that fails. \
                 With SAML, it reads the metadata URL."),
    ];
    own.into_iter().chain(keys::operations()).collect()
}

/// A service at which users sign in. Its secret is never shown, and fields of other kinds are missing.
#[derive(Default, Serialize, ToSchema)]
#[schema(as = IdentityProvider)]
#[expect(clippy::struct_excessive_bools, reason = "independent settings")]
pub struct ProviderView {
    /// The provider's ID.
    id: String,
    /// The name on the sign-in page.
    name: String,
    /// `oidc`, `google`, `entra`, `github`, `apple`, `saml` or `ldap`.
    kind: &'static str,
    /// Whether users can sign in there.
    enabled: bool,
    /// The certificates in the SAML metadata that were left out, each with the reason. Only the response to that write has them.
    /// Also a subject that may pass to another person, except in lists.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    warnings: Vec<String>,
    /// For LDAP: `openldap` or `active_directory`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    preset: Option<&'static str>,
    /// For LDAP: the URLs of the servers.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    urls: Option<Vec<String>>,
    /// For LDAP: the trusted certificate authorities, in PEM format. If there are none, those of the system.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    ca_certificates: Option<Vec<String>>,
    /// For LDAP: the service account that searches. Missing if searches are anonymous.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    bind_dn: Option<String>,
    /// For LDAP: the DN below which users are.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    users_base: Option<String>,
    /// For LDAP: the filter that users match.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    users_filter: Option<String>,
    /// For LDAP: the DN below which groups are. Missing if no groups are synced.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    groups_base: Option<String>,
    /// For LDAP: the filter that groups match.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    groups_filter: Option<String>,
    /// The names of attributes that differ from the defaults.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    attributes: Option<BTreeMap<String, String>>,
    /// For LDAP: the minutes between scheduled syncs, or 0 for none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    sync_minutes: Option<u32>,
    /// For LDAP: the seconds between polls for changed users, or 0 for none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    poll_seconds: Option<u32>,
    /// For LDAP: the age of the last complete sync from which its users cannot refresh tokens, or 0 for no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    max_sync_age_minutes: Option<u32>,
    /// For LDAP: the LDAP attribute for each key in the user's attributes, with `[]` after it for a list.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    user_attributes: Option<BTreeMap<String, String>>,
    /// For LDAP: whether the members of nested groups outside `groups_base` or `groups_filter` count.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    follow_all_nesting: Option<bool>,
    /// For LDAP: whether users can change an expired or first password on the sign-in page.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    change_passwords: Option<bool>,
    /// For Active Directory: whether sign-ins pause after two wrong passwords if the user's lockout policy cannot be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    assume_strict_lockout: Option<bool>,
    /// For LDAP: the URL at which users reset or change their password.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    password_url: Option<String>,
    /// For LDAP: whether a correct password becomes the user's own.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    migrate_passwords: Option<bool>,
    /// The provider's issuer URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    issuer: Option<String>,
    /// For GitHub: the URL of its API.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    api_url: Option<String>,
    /// The URL to register at the provider. Missing while the cluster has no public URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    redirect_uri: Option<String>,
    /// The client ID at the provider.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    client_id: Option<String>,
    /// For Apple: the team ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    team_id: Option<String>,
    /// For Apple: the ID of the private key.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    key_id: Option<String>,
    /// The scopes that a sign-in requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    scopes: Option<Vec<String>>,
    /// For Entra: the tenants whose users may sign in.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    tenants: Option<Vec<String>>,
    /// For SAML: the values to enter at the provider. Missing while the cluster has no public URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    service_provider: Option<saml::ServiceProviderView>,
    /// For SAML: the provider's entity ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    entity_id: Option<String>,
    /// For SAML: the URL from which its certificates are refreshed daily.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    metadata_url: Option<String>,
    /// For SAML: the URL to which sign-in requests go.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    sso_url: Option<String>,
    /// For SAML: how they go there, `redirect` or `post`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    sso_binding: Option<&'static str>,
    /// For SAML: its signing certificates, in PEM format.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    certificates: Option<Vec<String>>,
    /// For SAML: the attribute that identifies a user, unless it is the default.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    subject_attribute: Option<String>,
    /// For SAML: whether our requests are signed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    sign_requests: Option<bool>,
    /// For SAML: whether our metadata offers an encryption key.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    encrypt: Option<bool>,
    /// If there are any, only verified email addresses in these domains get a new user or a link.
    domains: Vec<String>,
    /// Just-in-time (JIT) provisioning: whether the first sign-in of an unknown person creates a user.
    create: bool,
    /// How an identity is linked to the user with its email address: `confirm`, `verified-email` or `never`.
    link: &'static str,
    /// Whether each sign-in updates the first and last name.
    update_profile: bool,
    /// The groups whose memberships follow a claim.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    groups: Option<GroupClaim>,
    /// Whether MFA at the provider replaces MFA here.
    trust_mfa: bool,
    /// Enforce SSO: whether its users can sign in only there.
    exclusive: bool,
    /// With `exclusive`: whether it also binds the users with an address in `domains` who are not linked yet.
    enforce_for_domains: bool,
    /// With `exclusive`: the email addresses of users who may sign in in any way.
    exempt_emails: Vec<String>,
    /// Whether the sign-in page has no button for it.
    hidden: bool,
    /// With `exclusive`: whether the sign-in page sends each address in `domains` to it.
    route_by_domain: bool,
    /// The last failed sign-in. It does not change the `ETag`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_failure: Option<FailureView>,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When it was last changed (RFC 3339).
    updated_at: Rfc3339,
}

/// A sign-in at a provider that failed.
#[derive(Serialize, ToSchema)]
#[schema(as = IdentityProviderFailure)]
struct FailureView {
    /// When it failed (RFC 3339).
    at: Rfc3339,
    /// Why it failed.
    detail: String,
    /// For a rejected SAML response: the value that would have been accepted.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    expected: Option<String>,
    /// For a rejected SAML response: the value that it had.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    received: Option<String>,
}

/// The result of a test.
#[derive(Serialize, ToSchema)]
#[schema(as = TestedIdentityProvider)]
pub(super) struct TestResult {
    /// Whether the provider responded as expected.
    ok: bool,
    /// What was found, or what is wrong.
    detail: String,
}

impl From<Result<String, String>> for TestResult {
    fn from(result: Result<String, String>) -> Self {
        let ok = result.is_ok();
        let (Ok(detail) | Err(detail)) = result;
        Self { ok, detail }
    }
}

impl ProviderView {
    pub fn new(app: &App, rows: &View, account: AccountId, provider: &Provider) -> Result<Self, Problem> {
        let mut view = Self::without_url(rows, account, provider)?;
        if let Some(urls) = app.openid_place(rows, account)? {
            match &provider.protocol {
                Protocol::Ldap(_) => {}
                Protocol::OAuth(_) => view.redirect_uri = Some(redirect_uri(&urls, provider.id.as_str())),
                Protocol::Saml(_) => {
                    view.service_provider =
                        Some(ServiceProviderUrls::new(&urls, account, provider.id.as_str()).into());
                }
            }
        }
        Ok(view)
    }

    pub(super) fn with_warnings(self, warnings: Vec<String>) -> Self {
        Self { warnings, ..self }
    }

    pub(super) fn without_url(
        rows: &dyn Read,
        account: AccountId,
        provider: &Provider,
    ) -> Result<Self, Problem> {
        let options = options::of(rows, account, provider.uid)?;
        let of_protocol = match &provider.protocol {
            Protocol::Ldap(settings) => {
                ldap::describe(settings, &ldap_options::of(rows, account, provider.uid)?)
            }
            Protocol::OAuth(settings) => oauth::describe(settings),
            Protocol::Saml(settings) => saml::describe(settings, options.sso_binding)?,
        };
        let last_failure = failure::of(rows, account, provider.uid)?;
        let enforcement = enforcement::of(rows, account, provider.uid)?;
        Ok(Self {
            id: provider.id.local_name().to_owned(),
            name: provider.name.to_string(),
            kind: provider.kind().name(),
            enabled: provider.is_enabled,
            domains: texts(&provider.domains),
            create: provider.creates_users,
            link: provider.link.name(),
            update_profile: provider.updates_profile,
            groups: group_claim(rows, account, provider, options)?,
            trust_mfa: provider.trusts_mfa,
            exclusive: provider.is_exclusive,
            enforce_for_domains: enforcement.covers_domains,
            exempt_emails: enforcement.exempt.iter().map(ToString::to_string).collect(),
            hidden: routing::is_hidden(rows, account, provider.uid),
            route_by_domain: provider.id.organization().is_none()
                && routing::is_routed(rows, account, provider)?,
            last_failure: last_failure.map(|last| {
                let (expected, received) =
                    last.mismatch.map(|values| (values.expected, values.received)).unzip();
                FailureView { at: Rfc3339::from(last.at), detail: last.detail, expected, received }
            }),
            created_at: Rfc3339::from(provider.created_at),
            updated_at: Rfc3339::from(provider.updated_at),
            ..of_protocol
        })
    }
}

fn texts(list: &[Label]) -> Vec<String> {
    list.iter().map(ToString::to_string).collect()
}

/// The mapping without its deleted groups, so that it can be sent back. That of an organization has roles instead.
fn group_claim(
    rows: &dyn Read,
    account: AccountId,
    provider: &Provider,
    options: ProviderOptions,
) -> Result<Option<GroupClaim>, Problem> {
    let Some(mapping) = &provider.groups else { return Ok(None) };
    let mut map = BTreeMap::new();
    for (value, id) in &mapping.map {
        if group::find(rows, account, *id)?.is_some() {
            map.insert(value.to_string(), id.to_string());
        }
    }

    if provider.id.organization().is_some() {
        let roles = sso::role_mapping_of(rows, account, provider.uid)?.map_or_default(|roles| roles.map);
        map = roles.iter().map(|(value, role)| (value.to_string(), role.to_string())).collect();
    }
    let structured = options.has_structured_groups.then_some(true);
    Ok((!map.is_empty()).then(|| GroupClaim { claim: Some(mapping.claim.to_string()), map, structured }))
}

async fn list(by: Reader<ReadSettings>, api: &Api) -> Result<Listed<ProviderView>, Problem> {
    let (rows, account) = (&by.signed.rows, by.permit.account());
    let all = provider::list(by.permit.rows(), account)?;
    let items = all.iter().map(|row| ProviderView::new(&api.app, rows, account, &row.value));
    Ok(Listed::whole(rows.revision(), items.collect::<Result<_, _>>()?))
}

async fn create(
    by: Writer<WriteProviders>,
    body: Json<'_, NewProviderRequest>,
) -> Result<Created<ProviderView>, Problem> {
    let NewProviderRequest(mut body) = body.parse()?;
    let account = by.account();
    let kind = body.kind()?;
    let uid = ProviderUid::new(by.app.draw_id(&by.request)?);
    body.fetch_metadata(&by.app, account, kind).await?;
    let mut warnings = body.list_warnings();
    let parsed = body.parse(&by.app, account, kind, uid)?;
    let options = parsed.new_options();
    let new = parsed.into_new()?;

    let id = new.id.clone();
    let action = Action::Federation(options.create_provider(new));
    let command = by.build_command(None, action)?;
    let done = by.app.execute(&command, &by.request).await?;
    by.app.complete_saml(account, &command.action, &by.request).await;

    let stored = existing(&done.view, account, id.as_str())?;
    warnings.extend(stored.value.saml().and_then(find_subject_warning));
    let body = ProviderView { warnings, ..ProviderView::new(&by.app, &done.view, account, &stored.value)? };
    Ok(Created::new(done.revision, stored.revision, &location(account, "identity-providers", &id), &body))
}

async fn show(by: Reader<ReadSettings>, api: &Api, id: &str) -> Result<Tagged<ProviderView>, Problem> {
    let (rows, account) = (&by.signed.rows, by.permit.account());
    let stored = existing(by.permit.rows(), account, id)?;
    let warnings = Vec::from_iter(stored.value.saml().and_then(find_subject_warning));
    let body = ProviderView { warnings, ..ProviderView::new(&api.app, rows, account, &stored.value)? };
    Ok(Tagged::new(rows.revision(), stored.revision, &body))
}

async fn change(
    by: Writer<WriteProviders>,
    id: &str,
    body: Json<'_, ProviderRequest>,
) -> Result<Tagged<ProviderView>, Problem> {
    let mut body = body.parse()?;
    let account = by.account();
    let rows = by.read_rows().await?;
    let before = existing(&rows, account, id)?.value;
    body.fetch_metadata(&by.app, account, before.kind()).await?;
    let mut warnings = body.list_warnings();
    let parsed = body.parse(&by.app, account, before.kind(), before.uid)?;
    let options = parsed.changed_options(&rows, account)?;
    let changes = parsed.into_changes(&before)?;

    let action = Action::Federation(options.update_provider(before.reference(), changes));
    let done = by.execute_on(Resource::Provider(before.id), action).await?;
    let stored = existing(&done.view, account, id)?;
    warnings.extend(stored.value.saml().and_then(find_subject_warning));
    let body = ProviderView { warnings, ..ProviderView::new(&by.app, &done.view, account, &stored.value)? };
    Ok(Tagged::new(done.revision, stored.revision, &body))
}

async fn remove(by: Writer<WriteProviders>, id: &str) -> Result<NoContent, Problem> {
    let found = existing(&by.read_rows().await?, by.account(), id)?.value;
    let action = Action::Federation(FederationCommand::DeleteProvider { provider: found.reference() });
    let done = by.execute_on(Resource::Provider(found.id), action).await?;
    Ok(NoContent(done.revision))
}

/// It needs no more than the permission to read: the start of a sign-in sends the same requests.
async fn test(
    by: Reader<ReadSettings>,
    api: &Api,
    call: &Call,
    id: &str,
) -> Result<Shown<TestResult>, Problem> {
    let (rows, account) = (&by.signed.now, by.permit.account());
    let found = existing(rows, account, id)?.value;
    let result = api.app.test_provider(account, &found, call.context.deadline).await?;
    Ok(Shown::new(rows.revision(), &TestResult::from(result)))
}

/// The provider with this ID. An invalid ID counts as a provider that does not exist.
pub(super) fn existing(rows: &dyn Read, account: AccountId, id: &str) -> Result<Stored<Provider>, Problem> {
    let id = ProviderId::parse(id).map_err(|_| bad_id())?;
    provider::find(rows, account, &id)?.ok_or_else(bad_id)
}
