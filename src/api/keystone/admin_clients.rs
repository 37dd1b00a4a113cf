//! Administration of OAuth clients.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};
use warp::http::StatusCode;

use super::caller::{AdminClients, Scoped, named};
use super::error::command_problem;
use super::fields::Fields;
use super::user_list::{PageRange, Pageable};
use super::{Answer, Api, Call, Operation, route};
use crate::app::clients::{self, ClientChanges, NewClient, TokenLifetime};
use crate::app::permit::ReadServices;
use crate::app::{Caller, Done};
use crate::call::bad_id;
use crate::domain::service::{self, Client, ServiceAccount};
use crate::domain::{AccountId, Principal, Resource, ServiceId, Stored};
use crate::fields::{KeystoneClientIdText, Rfc3339, RoleNameText, UuidText};
use crate::handler::{Created, Shown, Tagged};
use crate::http::Patch;
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::reply;
use crate::signed::expected;
use conclave_cluster::state::View;

pub(super) fn operations() -> Vec<Operation> {
    let client = json!({
        "clientId": "new-service",
        "name": "New Service",
        "scopes": ["read:data"],
        "audiences": ["data-api"],
        "enabled": true,
    });
    let changes = json!({"name": "Data Service", "scopes": ["read:data"], "tokenLifetime": 600});
    vec![
        route!(GET "/api/v1/admin/clients", Scoped<AdminClients> => list)
            .read("keystoneListClients", "Lists the clients")
            .about("Secrets are never included.")
            .query::<ClientQuery>()
            .returns::<Shown<ClientPage>>(),
        route!(POST "/api/v1/admin/clients", Scoped<AdminClients> => create)
            .write("keystoneCreateClient", "Creates a client with its secret")
            .about(
                "The secret is shown only in this response; it does not expire. `clientId` has 3 to 57 letters, \
                 digits, or any of `_ - .`, and is unique, ignoring case.",
            )
            .takes::<NewClientBody>(client)
            .returns::<Created<CreatedView<'_>>>()
            .refuses(&[409]),
        route!(GET "/api/v1/admin/clients/{client_id}", Scoped<AdminClients> => show, client_id)
            .read("keystoneGetClient", "Shows a client, by its ID")
            .returns::<Tagged<ClientView>>(),
        route!(PUT "/api/v1/admin/clients/{client_id}", Scoped<AdminClients> => change, client_id)
            .write("keystoneUpdateClient", "Changes a client")
            .about("Changes all given fields, or none. If `tokenLifetime` is null, the default of the nodes \
                 applies again.")
            .guarded()
            .takes::<Changes>(changes)
            .returns::<Tagged<ClientView>>(),
        route!(DELETE "/api/v1/admin/clients/{client_id}", Scoped<AdminClients> => remove, client_id)
            .write("keystoneDeleteClient", "Deletes a client, its secrets and its tokens")
            .guarded(),
        route!(POST "/api/v1/admin/clients/{client_id}/rotate-secret", Scoped<AdminClients> => rotate_secret, client_id)
            .write("keystoneRotateSecret", "Rotates a client's secret")
            .about(
                "The old secret stays valid until the next rotation, or is revoked at once with `revokeOld`. \
                 Revoking a secret also revokes the client's tokens.",
            )
            .may_take::<Rotation>(json!({"revokeOld": false}))
            .returns::<Tagged<CreatedView<'_>>>(),
    ]
}

/// A client, without its secret.
#[derive(Serialize, ToSchema)]
#[schema(as = KeystoneClient)]
#[serde(rename_all = "camelCase")]
struct ClientView {
    /// The client's UUID, which is used in paths.
    id: UuidText,
    /// The client ID with which it authenticates: 3 to 57 ASCII letters, digits and `_ - .`.
    client_id: String,
    /// The display name.
    name: String,
    /// Whether the client can get tokens.
    enabled: bool,
    /// The scopes that the client holds directly.
    scopes: Vec<String>,
    /// The audiences that its tokens may be issued for.
    audiences: Vec<String>,
    /// The client's roles, which grant scopes in addition to its own.
    roles: Vec<RoleNameText>,
    /// The lifetime of its tokens, in seconds. If missing, the nodes' default applies.
    #[schema(minimum = 60, maximum = 86_400)]
    token_lifetime: Option<u64>,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When it was last changed (RFC 3339).
    updated_at: Rfc3339,
}

/// A client with its new secret.
#[derive(Serialize, ToSchema)]
#[schema(as = KeystoneClientWithSecret)]
#[serde(rename_all = "camelCase")]
struct CreatedView<'s> {
    #[serde(flatten)]
    client: ClientView,
    /// The client secret. It is shown only once.
    client_secret: &'s str,
}

/// A page of clients.
#[derive(Serialize, ToSchema)]
#[schema(as = KeystoneClientPage)]
struct ClientPage {
    /// The clients on this page.
    content: Vec<ClientView>,
    /// The position of this page, and the totals.
    pageable: Pageable,
}

impl ClientView {
    fn new(
        rows: &View,
        account: AccountId,
        service: &ServiceAccount,
        client: &Client,
    ) -> Result<Self, Problem> {
        let (scopes, roles) = clients::grants_of(rows, account, service)?;
        let title = client.title.as_str();
        Ok(Self {
            id: UuidText::new(service.id),
            client_id: service.name.to_string(),
            name: if title.is_empty() { service.name.to_string() } else { title.to_owned() },
            enabled: service.is_active,
            scopes: scopes.iter().map(ToString::to_string).collect(),
            audiences: client.audiences.iter().map(ToString::to_string).collect(),
            roles: roles.iter().map(RoleNameText::new).collect(),
            token_lifetime: client.token_lifetime.map(|lifetime| lifetime.0 / 1_000),
            created_at: Rfc3339::from(service.created_at),
            updated_at: Rfc3339::from(service.updated_at),
        })
    }
}

/// Pagination. By default, the page has all clients, up to 1000.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct ClientQuery {
    /// The page number, from 0 (the default).
    page: Option<usize>,
    /// The page size: at most 1000, which is the default.
    #[param(value_type = Option<usize>, minimum = 1)]
    size: Option<String>,
}

async fn list(api: &Api, call: &Call, Scoped { signed, .. }: &Scoped<AdminClients>) -> Answer {
    let permit = signed.caller.authorize::<ReadServices>(&signed.now, &signed.rows)?;
    let query: ClientQuery = call.query()?;
    let place = PageRange::new(query.page, query.size.as_deref(), 1_000, 1_000)?;
    let (rows, account) = (permit.rows(), permit.account());
    let view = rows.clone();
    let listing = api.app.scans.run(account, move || {
        service::list(&view, account, None, usize::MAX).map(|mut all: Vec<Stored<ServiceAccount>>| {
            all.retain(|row| row.value.client.is_some());
            all.sort_by_key(|row| (row.value.created_at, row.value.id));
            all
        })
    });
    let all = listing.await??;

    let mut content = Vec::new();
    for row in all.iter().skip(place.skipped()).take(place.size()) {
        if let Some(client) = &row.value.client {
            content.push(ClientView::new(rows, account, &row.value, client)?);
        }
    }
    let page = ClientPage { content, pageable: place.of(all.len()) };
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &page))
}

/// A new client.
#[derive(Deserialize, ToSchema)]
#[schema(as = KeystoneNewClient)]
#[serde(rename_all = "camelCase")]
struct NewClientBody {
    /// The client ID with which it authenticates: 3 to 57 ASCII letters, digits and `_ - .`.
    #[serde(alias = "client_id")]
    client_id: KeystoneClientIdText,
    /// The display name. Default: the client ID.
    name: Option<String>,
    /// The scopes that the client holds directly.
    #[serde(default, deserialize_with = "or_default")]
    scopes: Vec<String>,
    /// The audiences that its tokens may be issued for. Default: this service.
    #[serde(default, deserialize_with = "or_default")]
    audiences: Vec<String>,
    /// The client's roles, which grant scopes in addition to its own.
    #[serde(default, deserialize_with = "or_default")]
    roles: Vec<RoleNameText>,
    /// Whether the client can get tokens. Default: `true`.
    enabled: Option<bool>,
    /// The lifetime of its tokens, in seconds: 60 to 86400. Default: that of the nodes.
    #[serde(alias = "token_lifetime")]
    #[schema(minimum = 60, maximum = 86_400)]
    token_lifetime: Option<u64>,
}

impl NewClientBody {
    fn parse(&self) -> Result<NewClient, Problem> {
        let mut fields = Fields::default();
        let name = fields.client_id(&self.client_id);
        let title = self.name.as_deref().filter(|title| !title.is_empty());
        let title = fields.label("name", Some(title.unwrap_or(&self.client_id)));
        let scopes = fields.scopes(&self.scopes);
        let roles = fields.roles(&self.roles);
        let audiences = fields.labels("audiences", &self.audiences, Client::MAX_AUDIENCES);
        let token_lifetime = fields.token_lifetime(self.token_lifetime);
        let (name, title) = fields.done_with(name.zip(title))?;
        let client = Client { title, audiences, token_lifetime };
        Ok(NewClient { name, client, scopes, roles, enabled: self.enabled.unwrap_or(true) })
    }
}

async fn create(api: &Api, call: &Call, by: &Scoped<AdminClients>) -> Answer {
    let caller = &by.signed.caller;
    let request = named(call, caller)?;
    let new = call.json::<NewClientBody>()?.parse()?;
    let (id, minted, done) = api.app.create_client(caller, new, &request).await.map_err(command_problem)?;
    let (tag, client) = viewed(caller, id, &done)?;
    let body = CreatedView { client, client_secret: minted.key.expose() };
    Ok(reply::created(done.revision, tag, &format!("/api/v1/admin/clients/{id}"), &body))
}

async fn show(_: &Api, _: &Call, Scoped { signed, .. }: &Scoped<AdminClients>, id: &str) -> Answer {
    let permit = signed.caller.authorize::<ReadServices>(&signed.now, &signed.rows)?;
    let (stored, client) = clients::find(permit.rows(), permit.account(), service_id(id)?)?;
    let body = ClientView::new(permit.rows(), permit.account(), &stored.value, &client)?;
    let tag = tag(permit.rows(), permit.account(), stored.value.id)?;
    Ok(reply::tagged(signed.rows.revision(), tag, StatusCode::OK, &body))
}

/// The changes. A list replaces the previous one. `null` changes nothing, except in `tokenLifetime`.
#[derive(Deserialize, ToSchema)]
#[schema(as = KeystoneClientChanges)]
#[serde(rename_all = "camelCase")]
struct Changes {
    /// The display name. An empty one resets it to the ID, and so does `null` with `application/merge-patch+json`.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    name: Patch<String>,
    /// Replaces the scopes that the client holds directly.
    scopes: Option<Vec<String>>,
    /// Replaces the audiences that its tokens may be issued for.
    audiences: Option<Vec<String>>,
    /// Replaces the client's roles.
    roles: Option<Vec<RoleNameText>>,
    /// Enables or disables the client.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    enabled: Patch<bool>,
    /// The lifetime of its tokens, in seconds: 60 to 86400. `null` restores the nodes' default.
    #[serde(alias = "token_lifetime", default)]
    #[schema(value_type = Option<u64>, minimum = 60, maximum = 86_400)]
    token_lifetime: Patch<u64>,
}

impl Changes {
    fn parse(&self) -> Result<ClientChanges, Problem> {
        let mut fields = Fields::default();
        let changes = ClientChanges {
            title: fields.label("name", self.name.as_deref().or("")),
            scopes: self.scopes.as_ref().map(|names| fields.scopes(names)),
            audiences: self
                .audiences
                .as_ref()
                .map(|names| fields.labels("audiences", names, Client::MAX_AUDIENCES)),
            roles: self.roles.as_ref().map(|names| fields.roles(names)),
            enabled: self.enabled.kept("enabled")?,
            token_lifetime: match self.token_lifetime {
                Patch::Keep => None,
                Patch::Remove => Some(TokenLifetime::Usual),
                Patch::Set(seconds) => fields.token_lifetime(Some(seconds)).map(TokenLifetime::Own),
            },
        };
        fields.done()?;
        Ok(changes)
    }
}

async fn change(api: &Api, call: &Call, by: &Scoped<AdminClients>, id: &str) -> Answer {
    let caller = &by.signed.caller;
    let changes = call.json_changes::<Changes>(&["tokenLifetime", "token_lifetime"])?.parse()?;
    let id = service_id(id)?;
    let request = named(call, caller)?;
    let seen = call.if_match()?;
    let done = api.app.change_client(caller, id, &changes, seen, &request).await.map_err(command_problem)?;
    let (tag, body) = viewed(caller, id, &done)?;
    Ok(reply::tagged(done.revision, tag, StatusCode::OK, &body))
}

async fn remove(api: &Api, call: &Call, by: &Scoped<AdminClients>, id: &str) -> Answer {
    let caller = &by.signed.caller;
    let id = service_id(id)?;
    let request = named(call, caller)?;
    let about = Resource::shown_with_roles(&by.signed.now, Principal::Service(id))?;
    let expect = expected(call, Some(about))?;
    Ok(reply::empty(api.app.delete_client(caller, id, expect, &request).await?.revision))
}

/// Options of a secret rotation.
#[derive(Default, Deserialize, ToSchema)]
#[schema(as = KeystoneRotation)]
#[serde(rename_all = "camelCase")]
struct Rotation {
    /// Whether the previous secret is revoked at once. By default, it stays valid until the next rotation.
    #[serde(alias = "revoke_old", default, deserialize_with = "or_default")]
    revoke_old: bool,
}

async fn rotate_secret(api: &Api, call: &Call, by: &Scoped<AdminClients>, id: &str) -> Answer {
    let caller = &by.signed.caller;
    let body: Rotation = call.json_or_default()?;
    let id = service_id(id)?;
    let request = named(call, caller)?;
    let (minted, done) =
        api.app.rotate_secret(caller, id, body.revoke_old, &request).await.map_err(command_problem)?;
    let (tag, client) = viewed(caller, id, &done)?;
    let body = CreatedView { client, client_secret: minted.key.expose() };
    Ok(reply::tagged(done.revision, tag, StatusCode::OK, &body))
}

/// An invalid id counts as an id of no client.
fn service_id(text: &str) -> Result<ServiceId, Problem> {
    text.parse().map_err(|_| bad_id())
}

/// The client as the API shows it, with its entity tag.
fn viewed(caller: &Caller, id: ServiceId, done: &Done) -> Result<(u64, ClientView), Problem> {
    let (stored, client) = clients::find(&done.view, caller.account(), id)?;
    let view = ClientView::new(&done.view, caller.account(), &stored.value, &client)?;
    Ok((tag(&done.view, caller.account(), id)?, view))
}

/// The entity tag covers all that is shown: the client with its roles and scopes.
fn tag(rows: &View, account: AccountId, id: ServiceId) -> Result<u64, Problem> {
    Ok(Resource::shown_with_roles(rows, Principal::Service(id))?.revision(rows, account)?)
}
