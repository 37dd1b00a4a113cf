//! Identity providers: the services at which users sign in, such as Google or Entra ID.

pub(in crate::api) mod request;

use std::collections::BTreeMap;

use conclave_cluster::state::View;
use serde::Serialize;
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::{Answer, Api, Call, Operation, location, route};
use crate::api::call::bad_id;
use crate::api::reply::{self, Page, time};
use crate::api::signed::{Reader, WriteProviders, Writer, signed_command};
use crate::app::App;
use crate::app::federation::redirect_uri;
use crate::app::permit::ReadSettings;
use crate::domain::federation::{FederationCommand, Provider, ProviderId, failure, provider};
use crate::domain::{AccountId, Action, Label, ProviderUid, Read, Resource, Stored, group};
use crate::http::problem::Problem;
use request::{GroupClaim, NewProviderRequest, ProviderRequest};

pub(super) fn operations() -> Vec<Operation> {
    let new = json!({
        "id": "google", "name": "Google", "kind": "google", "domains": ["example.com"],
        "client_id": "1234.apps.googleusercontent.com", "client_secret": "the secret from Google",
    });
    vec![
        route!(GET "/v1/accounts/{account}/identity-providers", Reader<ReadSettings> => list)
            .read("listIdentityProviders", "Lists the identity providers")
            .lists::<ProviderView>(),
        route!(POST "/v1/accounts/{account}/identity-providers", Writer<WriteProviders> => create)
            .write("createIdentityProvider", "Creates an identity provider")
            .about(
                "Whoever controls a provider can sign in as its users, so this requires the permission `*`. Register the \
                 `redirect_uri` of the response at the provider. No request is sent to the provider.",
            )
            .takes::<NewProviderRequest>(new)
            .creates::<ProviderView>()
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/identity-providers/{provider}", Reader<ReadSettings> => show, provider)
            .read("getIdentityProvider", "Shows an identity provider")
            .gives_tagged::<ProviderView>(),
        route!(PATCH "/v1/accounts/{account}/identity-providers/{provider}", Writer<WriteProviders> => change, provider)
            .write("updateIdentityProvider", "Changes, disables or enables an identity provider")
            .about("Disabling a provider ends all sessions that it opened. `id`, `kind`, `issuer` and `api_url` cannot change.")
            .guarded()
            .takes::<ProviderRequest>(json!({"create": true}))
            .gives_tagged::<ProviderView>()
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/identity-providers/{provider}", Writer<WriteProviders> => remove, provider)
            .write("deleteIdentityProvider", "Deletes an identity provider and its identities")
            .about("The sessions that it opened end. Its users stay. A new provider with the same ID inherits nothing.")
            .guarded(),
        route!(POST "/v1/accounts/{account}/identity-providers/{provider}/test", Reader<ReadSettings> => test, provider)
            .read("testIdentityProvider", "Reads the discovery document and the signing keys of an identity provider")
            .about("Only a sign-in verifies the client credentials and the redirect URI.")
            .gives::<TestResult>(),
    ]
}

/// A service at which users sign in. Its secret is never shown.
#[derive(Serialize, ToSchema)]
#[schema(as = IdentityProvider)]
#[expect(clippy::struct_excessive_bools, reason = "independent settings")]
pub(in crate::api) struct ProviderView {
    /// The provider's ID.
    id: String,
    /// The name on the sign-in page.
    name: String,
    /// `oidc`, `google`, `entra`, `github` or `apple`.
    kind: &'static str,
    /// Whether users can sign in there.
    enabled: bool,
    /// The provider's issuer URL.
    issuer: String,
    /// For GitHub: the URL of its API.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    api_url: Option<String>,
    /// The URL to register at the provider. Missing while the cluster has no public URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    redirect_uri: Option<String>,
    /// The client ID at the provider.
    client_id: String,
    /// For Apple: the team ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    team_id: Option<String>,
    /// For Apple: the ID of the private key.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    key_id: Option<String>,
    /// The scopes that a sign-in requests.
    scopes: Vec<String>,
    /// For Entra: the tenants whose users may sign in.
    tenants: Vec<String>,
    /// If there are any, only verified email addresses in these domains get a new user or a link.
    domains: Vec<String>,
    /// Whether the first sign-in of an unknown person creates a user.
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
    /// Whether its users can sign in only there.
    exclusive: bool,
    /// The last failed sign-in. It does not change the `ETag`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_failure: Option<FailureView>,
    /// When it was created (RFC 3339).
    #[schema(format = DateTime)]
    created_at: String,
    /// When it was last changed (RFC 3339).
    #[schema(format = DateTime)]
    updated_at: String,
}

/// A sign-in at a provider that failed.
#[derive(Serialize, ToSchema)]
#[schema(as = IdentityProviderFailure)]
struct FailureView {
    /// When it failed (RFC 3339).
    #[schema(format = DateTime)]
    at: String,
    /// Why it failed.
    detail: String,
}

/// The result of a test.
#[derive(Serialize, ToSchema)]
#[schema(as = TestedIdentityProvider)]
struct TestResult {
    /// Whether the provider responded as expected.
    ok: bool,
    /// What was found, or what is wrong.
    detail: String,
}

impl ProviderView {
    pub(in crate::api) fn new(
        app: &App,
        rows: &View,
        account: AccountId,
        provider: &Provider,
    ) -> Result<Self, Problem> {
        let redirect_uri =
            app.openid_place(rows, account)?.map(|urls| redirect_uri(&urls, provider.id.as_str()));
        Ok(Self { redirect_uri, ..Self::without_url(rows, account, provider)? })
    }

    pub(super) fn without_url(
        rows: &dyn Read,
        account: AccountId,
        provider: &Provider,
    ) -> Result<Self, Problem> {
        let texts = |list: &[Label]| list.iter().map(ToString::to_string).collect::<Vec<_>>();
        let last_failure = failure::of(rows, account, provider.uid)?;
        Ok(Self {
            id: provider.id.to_string(),
            name: provider.name.to_string(),
            kind: provider.kind.name(),
            enabled: provider.is_enabled,
            issuer: provider.issuer.as_str().to_owned(),
            api_url: provider.api_url.as_ref().map(|url| url.as_str().to_owned()),
            redirect_uri: None,
            client_id: provider.client_id.to_string(),
            team_id: provider.team_id.as_ref().map(ToString::to_string),
            key_id: provider.key_id.as_ref().map(ToString::to_string),
            scopes: texts(&provider.scopes),
            tenants: texts(&provider.tenants),
            domains: texts(&provider.domains),
            create: provider.creates_users,
            link: provider.link.name(),
            update_profile: provider.updates_profile,
            groups: group_claim(rows, account, provider)?,
            trust_mfa: provider.trusts_mfa,
            exclusive: provider.is_exclusive,
            last_failure: last_failure.map(|last| FailureView { at: time(last.at), detail: last.detail }),
            created_at: time(provider.created_at),
            updated_at: time(provider.updated_at),
        })
    }
}

/// The mapping without its deleted groups, so that it can be sent back.
fn group_claim(
    rows: &dyn Read,
    account: AccountId,
    provider: &Provider,
) -> Result<Option<GroupClaim>, Problem> {
    let Some(mapping) = &provider.groups else { return Ok(None) };
    let mut map = BTreeMap::new();
    for (value, id) in &mapping.map {
        if group::find(rows, account, *id)?.is_some() {
            map.insert(value.to_string(), id.to_string());
        }
    }
    Ok((!map.is_empty()).then(|| GroupClaim { claim: Some(mapping.claim.to_string()), map }))
}

async fn list(api: &Api, _: &Call, by: &Reader<ReadSettings>) -> Answer {
    let (rows, account) = (&by.signed.rows, by.permit.account());
    let all = provider::list(by.permit.rows(), account)?;
    let items = all.iter().map(|row| ProviderView::new(&api.app, rows, account, &row.value));
    let page = Page { items: items.collect::<Result<Vec<_>, _>>()?, next: None };
    Ok(reply::at(rows.revision(), StatusCode::OK, &page))
}

async fn create(api: &Api, call: &Call, by: &Writer<WriteProviders>) -> Answer {
    let Writer { caller, request, .. } = by;
    let (NewProviderRequest(body), account) = (call.json()?, caller.account());
    let (kind, uid) = (body.kind()?, ProviderUid::new(api.app.draw_id(request)?));
    let new = body.parse(&api.app, account, kind, uid)?.into_new()?;
    let id = new.id.clone();
    let action = Action::Federation(FederationCommand::CreateProvider(Box::new(new)));
    let done = api.app.execute(&signed_command(call, caller, request, None, action)?, request).await?;
    let stored = existing(&done.view, account, id.as_str())?;
    let body = ProviderView::new(&api.app, &done.view, account, &stored.value)?;
    Ok(reply::created(done.revision, stored.revision, &location(account, "identity-providers", &id), &body))
}

async fn show(api: &Api, _: &Call, by: &Reader<ReadSettings>, id: &str) -> Answer {
    let (rows, account) = (&by.signed.rows, by.permit.account());
    let stored = existing(by.permit.rows(), account, id)?;
    let body = ProviderView::new(&api.app, rows, account, &stored.value)?;
    Ok(reply::tagged(rows.revision(), stored.revision, StatusCode::OK, &body))
}

async fn change(api: &Api, call: &Call, by: &Writer<WriteProviders>, id: &str) -> Answer {
    let Writer { caller, request, .. } = by;
    let (body, account): (ProviderRequest, _) = (call.json()?, caller.account());
    let before = existing(&api.app.rows_for(request).await?, account, id)?.value;
    let changes = Box::new(body.parse(&api.app, account, before.kind, before.uid)?.into_changes(&before)?);
    let action =
        Action::Federation(FederationCommand::UpdateProvider { provider: before.reference(), changes });
    let command = signed_command(call, caller, request, Some(Resource::Provider(before.id)), action)?;
    let done = api.app.execute(&command, request).await?;
    let stored = existing(&done.view, account, id)?;
    let body = ProviderView::new(&api.app, &done.view, account, &stored.value)?;
    Ok(reply::tagged(done.revision, stored.revision, StatusCode::OK, &body))
}

async fn remove(api: &Api, call: &Call, by: &Writer<WriteProviders>, id: &str) -> Answer {
    let Writer { caller, request, .. } = by;
    let found = existing(&api.app.rows_for(request).await?, caller.account(), id)?.value;
    let action = Action::Federation(FederationCommand::DeleteProvider { provider: found.reference() });
    let command = signed_command(call, caller, request, Some(Resource::Provider(found.id)), action)?;
    Ok(reply::empty(api.app.execute(&command, request).await?.revision))
}

/// It needs no more than the permission to read: the start of a sign-in sends the same requests.
async fn test(api: &Api, call: &Call, by: &Reader<ReadSettings>, id: &str) -> Answer {
    let (rows, account) = (&by.signed.now, by.permit.account());
    let found = existing(rows, account, id)?.value;
    let body = match api.app.test_provider(account, &found, call.context.deadline).await? {
        Ok(detail) => TestResult { ok: true, detail },
        Err(detail) => TestResult { ok: false, detail },
    };
    Ok(reply::at(rows.revision(), StatusCode::OK, &body))
}

/// The provider with this ID. An invalid ID counts as a provider that does not exist.
pub(super) fn existing(rows: &dyn Read, account: AccountId, id: &str) -> Result<Stored<Provider>, Problem> {
    let id = ProviderId::parse(id).map_err(|_| bad_id())?;
    provider::find(rows, account, &id)?.ok_or_else(bad_id)
}
