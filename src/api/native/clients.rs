//! Applications that sign their users in.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::client_body::{ClientPatch, ClientRequest, settings_of};
use super::client_view::ClientView;
use super::federated_credentials::body::parse_all;
use super::memberships::Changed;
use super::{Api, Operation, location, route};
use crate::app::App;
use crate::app::openid::clients::MintedSecret;
use crate::app::openid::profile::check_profile_keys;
use crate::app::permit::ReadClients;
use crate::app::saml::check_encryption;
use crate::call::bad_id;
use crate::domain::openid::client::{self, ClientId, ClientSetting, ClientType, GroupsClaim, NewClient};
use crate::domain::openid::secret::{self, ClientSecret, ClientSecretId, SecretTerms};
use crate::domain::openid::{OpenIdCommand, options, pattern};
use crate::domain::{AccountId, Action, Label, Lifetime, Rejection, Reply, Resource, level};
use crate::fields::{LabelText, Rfc3339, UuidText};
use crate::handler::{Created, Issued, Json, Listed, NoContent, OptionalJson, Query, Shown, Tagged};
use crate::http::problem::Problem;
use crate::names::given;
use crate::reply::{Page, PageQuery};
use crate::secret::Secret;
use crate::signed::{Reader, WriteClients, Writer};

pub(super) fn operations() -> Vec<Operation> {
    let new = json!({"name": "Orders", "redirect_uris": ["https://orders.example.com/callback"]});
    let changes =
        json!({"redirect_uris": ["https://orders.example.com/callback", "http://127.0.0.1/callback"]});
    vec![
        route!(GET "/v1/accounts/{account}/clients" => list)
            .read("listClients", "Lists the clients"),
        route!(POST "/v1/accounts/{account}/clients" => create)
            .write("createClient", "Creates a client: an application that signs its users in with OIDC")
            .about(
                "Configure the application's OpenID Connect library with the issuer, client ID and secret. The \
                 secret is shown only in this response. Browser, mobile and command-line applications are \
                 `public` and have no secret. Nor does a client that is created with `federated_credentials`.",
            )
            .example(new)
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/clients/{client}" => show, client)
            .read("getClient", "Shows a client"),
        route!(PATCH "/v1/accounts/{account}/clients/{client}" => change, client)
            .write("updateClient", "Changes a client")
            .guarded()
            .example(changes),
        route!(DELETE "/v1/accounts/{account}/clients/{client}" => remove, client)
            .write("deleteClient", "Deletes a client, its secrets and its sessions")
            .about("If an access policy lists it or guards its proxy, this also requires the right to change policies, and recent MFA.")
            .guarded(),
        route!(GET "/v1/accounts/{account}/clients/{client}/secrets" => list_secrets, client)
            .read("listClientSecrets", "Lists the secrets of a client")
            .about("It does not show the secrets themselves. The first one was created with the client."),
        route!(POST "/v1/accounts/{account}/clients/{client}/secrets" => add_secret, client)
            .write("createClientSecret", "Creates another client secret")
            .about("Existing secrets stay valid until they expire or are revoked.")
            .example(json!({"label": "since March", "expires_in": 31_536_000})),
        route!(DELETE "/v1/accounts/{account}/clients/{client}/secrets/{key}" => revoke_secret, client, key)
            .write("revokeClientSecret", "Revokes a secret of a client"),
    ]
}

/// A client secret, without its value.
#[derive(Serialize, ToSchema)]
#[schema(as = ClientSecret)]
struct SecretView {
    /// The secret's ID, by which it is revoked.
    secret_id: UuidText,
    /// A note that tells it apart from others: at most 200 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    label: Option<String>,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When the secret expires (RFC 3339). If missing, it is valid until it is revoked.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    expires_at: Option<Rfc3339>,
}

impl From<ClientSecret> for SecretView {
    fn from(secret: ClientSecret) -> Self {
        Self {
            secret_id: UuidText::new(secret.id),
            label: secret.label.as_ref().map(ToString::to_string),
            created_at: Rfc3339::from(secret.created_at),
            expires_at: secret.expires_at.map(Rfc3339::from),
        }
    }
}

/// A new client secret.
#[derive(Default, Deserialize, ToSchema)]
#[schema(as = ClientSecretRequest)]
#[serde(deny_unknown_fields)]
struct SecretRequest {
    /// A note that tells it apart from others: at most 200 characters.
    label: Option<LabelText>,
    /// Seconds until the secret expires: 1 to 315360000. By default, it is valid until it is revoked.
    #[schema(minimum = 1, maximum = 315_360_000)]
    expires_in: Option<u64>,
}

/// A new client secret, shown only once.
#[derive(Serialize, ToSchema)]
#[schema(as = NewClientSecret)]
struct NewSecretView<'s> {
    /// The secret's ID, by which it is revoked.
    secret_id: UuidText,
    /// The client secret. It is shown only once.
    client_secret: &'s str,
}

impl<'s> NewSecretView<'s> {
    fn new(minted: &'s MintedSecret) -> Self {
        Self { secret_id: UuidText::new(minted.id), client_secret: minted.secret.expose() }
    }
}

#[derive(Serialize, ToSchema)]
#[schema(as = NewClientWithSecret)]
struct CreatedClient<'s> {
    #[serde(flatten)]
    client: ClientView,
    /// The secret's ID, by which it is revoked.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    secret_id: Option<UuidText>,
    /// The client secret. It is shown only once.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    client_secret: Option<&'s str>,
    /// The issuer URL for the application's OIDC library. Missing until an operator has set the cluster's URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    issuer: Option<String>,
}

async fn list(by: Reader<ReadClients>, query: Query<'_, PageQuery>) -> Result<Listed<ClientView>, Problem> {
    let Reader { signed, permit } = &by;
    let page = query.parse()?;
    let limit = page.limit()?;
    let after = page.after::<String>()?.map(|id| client_id(&id)).transpose()?;

    let rows = client::list(permit.rows(), permit.account(), after.as_ref(), limit + 1)?;
    let views = rows.iter().map(|row| ClientView::new(permit.rows(), permit.account(), &row.value));
    let page = Page::new(views.collect::<Result<Vec<_>, _>>()?, limit, |view| view.id.clone(), |view| view);
    Ok(Listed::new(signed.rows.revision(), &page))
}

async fn create(
    by: Writer<WriteClients>,
    body: Json<'_, ClientRequest>,
) -> Result<Created<CreatedClient<'static>>, Problem> {
    let mut body = body.parse()?;
    let id = match body.id.as_deref().filter(|text| !text.is_empty()) {
        Some(text) => parse_new_id(&by, text, body.client_type()).await?,
        None => ClientId::parse(&by.app.draw_id(&by.request)?.simple().to_string())?,
    };
    let client_type = body.client_type();
    let chosen = body.client_secret.take().map(Secret::from);
    let trusts = body.federated_credentials.take().map(parse_all).transpose()?;
    if trusts.is_some() && chosen.is_some() {
        let rule =
            "a client that is created with `federated_credentials` has no secret; create one afterwards";
        return Err(Rejection::invalid("client_secret", rule).into());
    }

    let patch = ClientPatch::from(body).with_saml_metadata(&by.app, by.account()).await?;
    let rows = by.read_rows().await?;
    let settings = without_new_defaults(&by.app, settings_of(patch, false, &rows, &by.caller)?)?;
    pattern::check_settings(&settings, None)?;
    check_encryption(&rows, by.account(), &id, &settings)?;
    let new = NewClient { id: id.clone(), client_type, settings, secret: None };
    let (minted, done) = match trusts {
        Some(trusts) => {
            (None, by.app.create_workload_client(&by.caller, new, None, trusts, &by.request).await?)
        }
        None => by.app.create_client_with_secret(&by.caller, new, chosen, &by.request).await?,
    };

    let stored = client::find(&done.view, by.account(), &id)?.ok_or_else(bad_id)?;
    let body = CreatedClient {
        client: ClientView::new(&done.view, by.account(), &stored.value)?,
        secret_id: minted.as_ref().map(|minted| UuidText::new(minted.id)),
        client_secret: minted.as_ref().map(|minted| minted.secret.expose().as_str()),
        issuer: by.app.openid_issuer(&done.view, by.account())?,
    };
    let location = location(by.account(), "clients", &id);
    Ok(Created::new(done.revision, stored.revision, &location, &body))
}

/// The public client that blocks a dynamic one must have its short ID.
async fn parse_new_id(
    by: &Writer<WriteClients>,
    text: &str,
    client_type: ClientType,
) -> Result<ClientId, Problem> {
    if client_type == ClientType::Public {
        let rows = by.read_rows().await?;
        if let Some(id) = by.app.resolve_client_id(&rows, by.account(), text)? {
            return Ok(id);
        }
    }
    Ok(ClientId::parse(text)?)
}

/// During a rolling upgrade, a client that sends back what it has read must not fail on the defaults of newer settings.
fn without_new_defaults(app: &App, mut settings: Vec<ClientSetting>) -> Result<Vec<ClientSetting>, Problem> {
    if app.level()? < level::CLIENT_SESSIONS {
        settings.retain(|setting| *setting != ClientSetting::GroupsClaim(GroupsClaim::default()));
    }
    Ok(settings)
}

async fn show(by: Reader<ReadClients>, api: &Api, client: &str) -> Result<Tagged<ClientView>, Problem> {
    let Reader { signed, permit } = &by;
    let id = resolve_client(&api.app, permit.rows(), permit.account(), client)?;
    let stored = client::find(permit.rows(), permit.account(), &id)?.ok_or_else(bad_id)?;
    let body = ClientView::new(permit.rows(), permit.account(), &stored.value)?;
    Ok(Tagged::new(signed.rows.revision(), stored.revision, &body))
}

async fn change(
    by: Writer<WriteClients>,
    client: &str,
    body: Json<'_, ClientPatch>,
) -> Result<Tagged<ClientView>, Problem> {
    let patch = body.parse()?.with_saml_metadata(&by.app, by.account()).await?;
    let rows = by.read_rows().await?;
    let client = resolve_client(&by.app, &rows, by.account(), client)?;
    let allows_http = options::integration(&rows, by.account(), &client)?.allows_http;
    let settings = without_new_defaults(&by.app, settings_of(patch, allows_http, &rows, &by.caller)?)?;
    let before = client::find(&rows, by.account(), &client)?.map(|row| row.value);
    pattern::check_settings(&settings, before.as_ref())?;
    check_encryption(&rows, by.account(), &client, &settings)?;
    check_profile_keys(&rows, by.account(), &client, &settings)?;

    let action = Action::OpenId(OpenIdCommand::UpdateClient { client: client.clone(), settings });
    let command = by.build_command(Some(Resource::Client(client.clone())), action)?;
    let done = by.app.execute(&command, &by.request).await?;
    by.app.complete_saml(by.account(), &command.action, &by.request).await;

    let stored = client::find(&done.view, by.account(), &client)?.ok_or_else(bad_id)?;
    let body = ClientView::new(&done.view, by.account(), &stored.value)?;
    Ok(Tagged::new(done.revision, stored.revision, &body))
}

async fn remove(by: Writer<WriteClients>, client: &str) -> Result<NoContent, Problem> {
    let rows = by.read_rows().await?;
    let client = resolve_client(&by.app, &rows, by.account(), client)?;
    let action = Action::OpenId(OpenIdCommand::DeleteClient { client: client.clone() });
    Ok(NoContent(by.execute_on(Resource::Client(client), action).await?.revision))
}

async fn list_secrets(by: Reader<ReadClients>, client: &str) -> Result<Listed<SecretView>, Problem> {
    let Reader { signed, permit } = &by;
    let id = client_id(client)?;
    client::find(permit.rows(), permit.account(), &id)?.ok_or_else(bad_id)?;
    let mut secrets = secret::list(permit.rows(), permit.account(), &id)?;
    secrets.sort_by_key(|secret| secret.created_at);
    let items: Vec<SecretView> = secrets.into_iter().map(SecretView::from).collect();
    Ok(Listed::whole(signed.rows.revision(), items))
}

async fn add_secret(
    by: Writer<WriteClients>,
    client: &str,
    body: OptionalJson<'_, SecretRequest>,
) -> Result<Issued<NewSecretView<'static>>, Problem> {
    let SecretRequest { label, expires_in } = body.parse()?;
    if expires_in.is_some_and(|seconds| !(1..=MAX_SECRET_SECS).contains(&seconds)) {
        let how = "a secret must be valid for 1 to 315360000 seconds, or until it is revoked";
        return Err(Rejection::invalid("expires_in", how).into());
    }
    let label = given(label.as_deref(), Label::parse)?;
    let terms = SecretTerms { label, lifetime: expires_in.map(Lifetime::from_secs) };

    let (minted, done) = by.app.add_client_secret(&by.caller, client_id(client)?, terms, &by.request).await?;
    Ok(Issued::new(done.revision, &NewSecretView::new(&minted)))
}

/// Ten years.
const MAX_SECRET_SECS: u64 = 10 * 365 * 24 * 3_600;
const _: () = assert!(MAX_SECRET_SECS == 315_360_000, "`SecretRequest` documents this maximum");

async fn revoke_secret(
    by: Writer<WriteClients>,
    client: &str,
    secret: &str,
) -> Result<Shown<Changed>, Problem> {
    let secret = ClientSecretId(secret.parse().map_err(|_| bad_id())?);
    let action = Action::OpenId(OpenIdCommand::RevokeSecret { client: client_id(client)?, secret });
    let done = by.execute(action).await?;
    let changed = done.reply != Reply::Changed(false);
    Ok(Shown::new(done.revision, &Changed { changed }))
}

/// Like [`client_id`], for operations that also apply to dynamic clients: it accepts the ID that their tokens show.
pub(super) fn resolve_client(
    app: &App,
    rows: &View,
    account: AccountId,
    text: &str,
) -> Result<ClientId, Problem> {
    app.resolve_client_id(rows, account, text)?.ok_or_else(bad_id)
}

/// The client in a path; an invalid id counts as a client that does not exist.
pub(super) fn client_id(text: &str) -> Result<ClientId, Problem> {
    ClientId::parse(text).map_err(|_| bad_id())
}
