//! Applications that sign their users in.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::client_body::{ClientPatch, ClientRequest, settings_of};
use super::client_view::ClientView;
use super::federated_credentials::body::parse_all;
use super::memberships::Changed;
use super::{Answer, Api, Call, Operation, location, route};
use crate::app::openid::clients::MintedSecret;
use crate::app::permit::ReadClients;
use crate::app::saml::check_encryption;
use crate::call::bad_id;
use crate::domain::openid::client::{self, ClientId, ClientSetting, GroupsClaim, NewClient};
use crate::domain::openid::secret::{self, ClientSecret, ClientSecretId, SecretTerms};
use crate::domain::openid::{OpenIdCommand, options, pattern};
use crate::domain::{Action, Label, Lifetime, Rejection, Reply, Resource, level};
use crate::http::problem::Problem;
use crate::names::given;
use crate::reply::{self, Page, PageQuery, time};
use crate::signed::{Reader, WriteClients, Writer, signed_command};

pub(super) fn operations() -> Vec<Operation> {
    let new = json!({"name": "Orders", "redirect_uris": ["https://orders.example.com/callback"]});
    let changes =
        json!({"redirect_uris": ["https://orders.example.com/callback", "http://127.0.0.1/callback"]});
    vec![
        route!(GET "/v1/accounts/{account}/clients", Reader<ReadClients> => list)
            .read("listClients", "Lists the clients")
            .query::<PageQuery>()
            .lists::<ClientView>(),
        route!(POST "/v1/accounts/{account}/clients", Writer<WriteClients> => create)
            .write("createClient", "Creates a client: an application that signs its users in with OIDC")
            .about(
                "Configure the application's OpenID Connect library with the issuer, client ID and secret. The \
                 secret is shown only in this response. Browser, mobile and command-line applications are \
                 `public` and have no secret. Nor does a client that is created with `federated_credentials`.",
            )
            .takes::<ClientRequest>(new)
            .creates::<Created<'_>>()
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/clients/{client}", Reader<ReadClients> => show, client)
            .read("getClient", "Shows a client")
            .gives_tagged::<ClientView>(),
        route!(PATCH "/v1/accounts/{account}/clients/{client}", Writer<WriteClients> => change, client)
            .write("updateClient", "Changes a client")
            .guarded()
            .takes::<ClientPatch>(changes)
            .gives_tagged::<ClientView>(),
        route!(DELETE "/v1/accounts/{account}/clients/{client}", Writer<WriteClients> => remove, client)
            .write("deleteClient", "Deletes a client, its secrets and its sessions")
            .guarded(),
        route!(GET "/v1/accounts/{account}/clients/{client}/secrets", Reader<ReadClients> => list_secrets, client)
            .read("listClientSecrets", "Lists the secrets of a client")
            .about("It does not show the secrets themselves. The first one was created with the client.")
            .lists::<SecretView>(),
        route!(POST "/v1/accounts/{account}/clients/{client}/secrets", Writer<WriteClients> => add_secret, client)
            .write("createClientSecret", "Creates another client secret")
            .about("Existing secrets stay valid until they expire or are revoked.")
            .may_take::<SecretRequest>(json!({"label": "since March", "expires_in": 31_536_000}))
            .hands_out::<NewSecretView<'_>>(),
        route!(DELETE "/v1/accounts/{account}/clients/{client}/secrets/{key}", Writer<WriteClients> => revoke_secret, client, key)
            .write("revokeClientSecret", "Revokes a secret of a client")
            .gives::<Changed>(),
    ]
}

/// A client secret, without its value.
#[derive(Serialize, ToSchema)]
#[schema(as = ClientSecret)]
struct SecretView {
    /// The secret's ID, by which it is revoked.
    #[schema(format = Uuid)]
    secret_id: String,
    /// A note that tells it apart from others: at most 200 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    label: Option<String>,
    /// When it was created (RFC 3339).
    #[schema(format = DateTime)]
    created_at: String,
    /// When the secret expires (RFC 3339). If missing, it is valid until it is revoked.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, format = DateTime)]
    expires_at: Option<String>,
}

impl From<ClientSecret> for SecretView {
    fn from(secret: ClientSecret) -> Self {
        Self {
            secret_id: secret.id.to_string(),
            label: secret.label.as_ref().map(ToString::to_string),
            created_at: time(secret.created_at),
            expires_at: secret.expires_at.map(time),
        }
    }
}

/// A new client secret.
#[derive(Default, Deserialize, ToSchema)]
#[schema(as = ClientSecretRequest)]
#[serde(deny_unknown_fields)]
struct SecretRequest {
    /// A note that tells it apart from others: at most 200 characters.
    label: Option<String>,
    /// Seconds until the secret expires: 1 to 315360000. By default, it is valid until it is revoked.
    expires_in: Option<u64>,
}

/// A new client secret, shown only once.
#[derive(Serialize, ToSchema)]
#[schema(as = NewClientSecret)]
struct NewSecretView<'s> {
    /// The secret's ID, by which it is revoked.
    #[schema(format = Uuid)]
    secret_id: String,
    /// The client secret. It is shown only once.
    client_secret: &'s str,
}

impl<'s> NewSecretView<'s> {
    fn new(minted: &'s MintedSecret) -> Self {
        Self { secret_id: minted.id.to_string(), client_secret: minted.secret.expose() }
    }
}

#[derive(Serialize, ToSchema)]
#[schema(as = NewClientWithSecret)]
struct Created<'s> {
    #[serde(flatten)]
    client: ClientView,
    #[serde(flatten)]
    secret: Option<NewSecretView<'s>>,
    /// The issuer URL for the application's OIDC library. Missing until an operator has set the cluster's URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    issuer: Option<String>,
}

async fn list(_: &Api, call: &Call, by: &Reader<ReadClients>) -> Answer {
    let Reader { signed, permit } = by;
    let page: PageQuery = call.query()?;
    let limit = page.limit()?;
    let after = page.after::<String>()?.map(|id| client_id(&id)).transpose()?;
    let rows = client::list(permit.rows(), permit.account(), after.as_ref(), limit + 1)?;
    let views = rows.iter().map(|row| ClientView::new(permit.rows(), permit.account(), &row.value));
    let page = Page::new(views.collect::<Result<Vec<_>, _>>()?, limit, |view| view.id.clone(), |view| view);
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &page))
}

async fn create(api: &Api, call: &Call, by: &Writer<WriteClients>) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let mut body: ClientRequest = call.json()?;
    let id = match given(body.id.as_deref(), ClientId::parse)? {
        Some(id) => id,
        None => ClientId::parse(&api.app.draw_id(request)?.simple().to_string())?,
    };
    let (client_type, chosen) = (body.client_type(), body.client_secret.take());
    let trusts = body.federated_credentials.take().map(parse_all).transpose()?;
    if trusts.is_some() && chosen.is_some() {
        let rule =
            "a client that is created with `federated_credentials` has no secret; create one afterwards";
        return Err(Rejection::invalid("client_secret", rule).into());
    }

    let patch = ClientPatch::from(body).with_saml_metadata(&api.app, caller.account()).await?;
    let rows = api.app.rows_for(request).await?;
    let settings = without_new_defaults(api, settings_of(patch, false, &rows, caller)?)?;
    pattern::check_settings(&settings, None)?;
    check_encryption(&rows, caller.account(), &id, &settings)?;
    let new = NewClient { id: id.clone(), client_type, settings, secret: None };
    let (minted, done) = match trusts {
        Some(trusts) => (None, api.app.create_workload_client(caller, new, None, trusts, request).await?),
        None => api.app.create_client_with_secret(caller, new, chosen, request).await?,
    };

    let stored = client::find(&done.view, caller.account(), &id)?.ok_or_else(bad_id)?;
    let body = Created {
        client: ClientView::new(&done.view, caller.account(), &stored.value)?,
        secret: minted.as_ref().map(NewSecretView::new),
        issuer: api.app.openid_issuer(&done.view, caller.account())?,
    };
    let location = location(caller.account(), "clients", &id);
    Ok(reply::created(done.revision, stored.revision, &location, &body))
}

/// During a rolling upgrade, a client that sends back what it has read must not fail on the defaults of newer settings.
fn without_new_defaults(api: &Api, mut settings: Vec<ClientSetting>) -> Result<Vec<ClientSetting>, Problem> {
    if api.app.level()? < level::CLIENT_SESSIONS {
        settings.retain(|setting| *setting != ClientSetting::GroupsClaim(GroupsClaim::default()));
    }
    Ok(settings)
}

async fn show(_: &Api, _: &Call, by: &Reader<ReadClients>, client: &str) -> Answer {
    let Reader { signed, permit } = by;
    let stored = client::find(permit.rows(), permit.account(), &client_id(client)?)?.ok_or_else(bad_id)?;
    let body = ClientView::new(permit.rows(), permit.account(), &stored.value)?;
    Ok(reply::tagged(signed.rows.revision(), stored.revision, StatusCode::OK, &body))
}

async fn change(api: &Api, call: &Call, by: &Writer<WriteClients>, client: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let patch = call.json::<ClientPatch>()?.with_saml_metadata(&api.app, caller.account()).await?;
    let (client, rows) = (client_id(client)?, api.app.rows_for(request).await?);
    let allows_http = options::integration(&rows, caller.account(), &client)?.allows_http;
    let settings = without_new_defaults(api, settings_of(patch, allows_http, &rows, caller)?)?;
    let before = client::find(&rows, caller.account(), &client)?.map(|row| row.value);
    pattern::check_settings(&settings, before.as_ref())?;
    check_encryption(&rows, caller.account(), &client, &settings)?;
    let action = Action::OpenId(OpenIdCommand::UpdateClient { client: client.clone(), settings });
    let command = signed_command(call, caller, request, Some(Resource::Client(client.clone())), action)?;
    let done = api.app.execute(&command, request).await?;
    api.app.complete_saml(caller.account(), &command.action, request).await;
    let stored = client::find(&done.view, caller.account(), &client)?.ok_or_else(bad_id)?;
    let body = ClientView::new(&done.view, caller.account(), &stored.value)?;
    Ok(reply::tagged(done.revision, stored.revision, StatusCode::OK, &body))
}

async fn remove(api: &Api, call: &Call, by: &Writer<WriteClients>, client: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let client = client_id(client)?;
    let action = Action::OpenId(OpenIdCommand::DeleteClient { client: client.clone() });
    let command = signed_command(call, caller, request, Some(Resource::Client(client)), action)?;
    Ok(reply::empty(api.app.execute(&command, request).await?.revision))
}

async fn list_secrets(_: &Api, _: &Call, by: &Reader<ReadClients>, client: &str) -> Answer {
    let Reader { signed, permit } = by;
    let id = client_id(client)?;
    client::find(permit.rows(), permit.account(), &id)?.ok_or_else(bad_id)?;
    let mut secrets = secret::list(permit.rows(), permit.account(), &id)?;
    secrets.sort_by_key(|secret| secret.created_at);
    let items: Vec<SecretView> = secrets.into_iter().map(SecretView::from).collect();
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &Page { items, next: None }))
}

async fn add_secret(api: &Api, call: &Call, by: &Writer<WriteClients>, client: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let SecretRequest { label, expires_in } = call.json_or_default()?;
    if expires_in.is_some_and(|seconds| !(1..=MAX_SECRET_SECS).contains(&seconds)) {
        let how = "a secret must be valid for 1 to 315360000 seconds, or until it is revoked";
        return Err(Rejection::invalid("expires_in", how).into());
    }
    let label = given(label.as_deref(), Label::parse)?;
    let terms = SecretTerms { label, lifetime: expires_in.map(Lifetime::from_secs) };
    let (minted, done) = api.app.add_client_secret(caller, client_id(client)?, terms, request).await?;
    Ok(reply::at(done.revision, StatusCode::CREATED, &NewSecretView::new(&minted)))
}

/// Ten years.
const MAX_SECRET_SECS: u64 = 10 * 365 * 24 * 3_600;

async fn revoke_secret(
    api: &Api,
    call: &Call,
    by: &Writer<WriteClients>,
    client: &str,
    secret: &str,
) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let secret = ClientSecretId(secret.parse().map_err(|_| bad_id())?);
    let action = Action::OpenId(OpenIdCommand::RevokeSecret { client: client_id(client)?, secret });
    let done = api.app.execute(&signed_command(call, caller, request, None, action)?, request).await?;
    let changed = done.reply != Reply::Changed(false);
    Ok(reply::at(done.revision, StatusCode::OK, &Changed { changed }))
}

/// The client in a path; an invalid id counts as a client that does not exist.
pub(super) fn client_id(text: &str) -> Result<ClientId, Problem> {
    ClientId::parse(text).map_err(|_| bad_id())
}
