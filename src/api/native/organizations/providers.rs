//! The identity providers of an organization. They have the requests and responses of the account's providers, and map groups to
//! roles. The customer's pages build their commands here too.

use conclave_cluster::state::View;
use serde_json::json;

use super::callers::{OrganizationReader, OrganizationWriter};
use crate::Api;
use crate::app::App;
use crate::app::federation::saml::find_subject_warning;
use crate::call::Call;
use crate::domain::federation::{Provider, ProviderId, provider};
use crate::domain::organization::{Change, sso};
use crate::domain::{AccountId, GroupId, Noun, ProviderUid, Rejection, Resource, Stored};
use crate::handler::{Created, Json, Listed, NoContent, Shown, Tagged};
use crate::http::problem::Problem;
use crate::native::providers::request::NewProviderRequest;
use crate::native::providers::request::ProviderRequest;
pub use crate::native::providers::request::{ProviderChange, build_creation, build_update};
use crate::native::providers::{ProviderView, TestResult};
use crate::native::{Operation, route};

pub(super) fn operations() -> Vec<Operation> {
    let new = json!({
        "id": "okta", "name": "Okta", "kind": "oidc", "issuer": "https://sso.acme.example", "client_id": "0oa1b2c3",
        "client_secret": "the secret from Okta", "create": true, "groups": {"map": {"Writers": "editor"}},
    });
    vec![
        route!(GET "/v1/accounts/{account}/organizations/{organization}/identity-providers" => list)
            .read("listOrganizationIdentityProviders", "Lists the identity providers of an organization"),
        route!(POST "/v1/accounts/{account}/organizations/{organization}/identity-providers" => create)
            .write("createOrganizationIdentityProvider", "Creates an identity provider for an organization")
            .about(
                "`kind` is `oidc`, `entra`, `google` or `saml`, and its URLs must be public. The organization must have a verified \
                 domain: these are the provider's `domains`. It is always `hidden`, and `groups` maps to the account's \
                 `organization_roles`. `exclusive` and its options are rejected: use the organization's `require_sso`. A \
                 session from this provider is good for this organization alone.",
            )
            .example(new)
            .refuses(&[403, 409]),
        route!(GET "/v1/accounts/{account}/organizations/{organization}/identity-providers/{provider}" => show, provider)
            .read("getOrganizationIdentityProvider", "Shows an identity provider of an organization"),
        route!(PATCH "/v1/accounts/{account}/organizations/{organization}/identity-providers/{provider}" => change, provider)
            .write("updateOrganizationIdentityProvider", "Changes, disables or enables an identity provider of an organization")
            .about("With `require_sso`, the status is 409 `would_lock_out` for the last enabled provider.")
            .guarded()
            .example(json!({"create": false}))
            .refuses(&[403, 409]),
        route!(DELETE "/v1/accounts/{account}/organizations/{organization}/identity-providers/{provider}" => remove, provider)
            .write("deleteOrganizationIdentityProvider", "Deletes an identity provider of an organization")
            .about("The sessions that it opened end. The members stay.")
            .guarded()
            .refuses(&[403, 409]),
        route!(POST "/v1/accounts/{account}/organizations/{organization}/identity-providers/{provider}/test" => test, provider)
            .read("testOrganizationIdentityProvider", "Tests the connection to an identity provider of an organization")
            .about("This reads the discovery document and the signing keys, or for SAML the metadata URL."),
    ]
}

/// The organization's provider that its administrators call `name`.
pub fn find_provider(
    rows: &View,
    account: AccountId,
    organization: GroupId,
    name: &str,
) -> Result<Stored<Provider>, Rejection> {
    const MISSING: Rejection = Rejection::NotFound(Noun::Provider);
    let id = ProviderId::of_organization(organization, name).map_err(|_| MISSING)?;
    provider::find(rows, account, &id)?.ok_or(MISSING)
}

async fn list(by: OrganizationReader, api: &Api) -> Result<Listed<ProviderView>, Problem> {
    let all = sso::list_providers(by.rows(), by.account(), by.id())?;
    let items = all.iter().map(|row| ProviderView::new(&api.app, by.rows(), by.account(), &row.value));
    Ok(Listed::whole(by.revision(), items.collect::<Result<_, _>>()?))
}

async fn create(
    by: OrganizationWriter,
    body: Json<'_, NewProviderRequest>,
) -> Result<Created<ProviderView>, Problem> {
    let NewProviderRequest(body) = body.parse()?;
    let uid = ProviderUid::new(by.app.draw_id(&by.request)?);
    let ProviderChange { id, action, warnings } =
        build_creation(&by.app, (&by.rows, by.account()), by.id(), uid, body).await?;

    let command = by.build_command(None, action)?;
    let done = by.app.execute(&command, &by.request).await?;
    by.app.complete_saml(by.account(), &command.action, &by.request).await;

    let stored = find_provider(&done.view, by.account(), by.id(), id.local_name())?;
    let view = view_with_warnings(&by.app, &done.view, by.account(), &stored.value, warnings)?;
    Ok(Created::new(
        done.revision,
        stored.revision,
        &by.location("identity-providers", &id.local_name()),
        &view,
    ))
}

async fn show(by: OrganizationReader, api: &Api, name: &str) -> Result<Tagged<ProviderView>, Problem> {
    let stored = find_provider(by.rows(), by.account(), by.id(), name)?;
    let view = view_with_warnings(&api.app, by.rows(), by.account(), &stored.value, Vec::new())?;
    Ok(Tagged::new(by.revision(), stored.revision, &view))
}

async fn change(
    by: OrganizationWriter,
    name: &str,
    body: Json<'_, ProviderRequest>,
) -> Result<Tagged<ProviderView>, Problem> {
    let body = body.parse()?;
    let before = find_provider(&by.rows, by.account(), by.id(), name)?.value;
    let ProviderChange { id, action, warnings } =
        build_update(&by.app, (&by.rows, by.account()), by.id(), &before, body).await?;

    let done = by.execute_on(Resource::Provider(id), action).await?;

    let stored = find_provider(&done.view, by.account(), by.id(), name)?;
    let view = view_with_warnings(&by.app, &done.view, by.account(), &stored.value, warnings)?;
    Ok(Tagged::new(done.revision, stored.revision, &view))
}

async fn remove(by: OrganizationWriter, name: &str) -> Result<NoContent, Problem> {
    let found = find_provider(&by.rows, by.account(), by.id(), name)?.value;
    let action = Change::DeleteProvider { provider: found.reference() }.to(by.id());
    Ok(NoContent(by.execute_on(Resource::Provider(found.id), action).await?.revision))
}

/// It needs no more than the right to read: the start of a sign-in sends the same requests.
async fn test(
    by: OrganizationReader,
    api: &Api,
    call: &Call,
    name: &str,
) -> Result<Shown<TestResult>, Problem> {
    let rows = &by.signed.now;
    let found = find_provider(rows, by.account(), by.id(), name)?.value;
    let result = api.app.test_provider(by.account(), &found, call.context.deadline).await?;
    Ok(Shown::new(rows.revision(), &TestResult::from(result)))
}

fn view_with_warnings(
    app: &App,
    rows: &View,
    account: AccountId,
    provider: &Provider,
    mut warnings: Vec<String>,
) -> Result<ProviderView, Problem> {
    warnings.extend(provider.saml().and_then(find_subject_warning));
    Ok(ProviderView::new(app, rows, account, provider)?.with_warnings(warnings))
}
