//! Service accounts and their API keys.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::{Answer, Api, Call, Operation, find_for_writing, location, route};
use crate::app::Caller;
use crate::app::permit::ReadServices;
use crate::auth::mint::ApiKeyForm;
use crate::call::bad_id;
use crate::domain::service::{self, ApiKey, ServiceAccount};
use crate::domain::{
    AccountId, Action, ApiKeyId, Label, Lifetime, Principal, Read, Resource, RoleName, ServiceId, Timestamp,
    UserName,
};
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::names::given;
use crate::reply::{self, Page, PageQuery, time};
use crate::signed::{Reader, ReaderOf, WriteServices, Writer, signed_command};

pub(super) fn operations() -> Vec<Operation> {
    let new_service = json!({"name": "payment-service", "roles": ["developer"]});
    let new_key = json!({"label": "second region", "expires_in": 86400});
    vec![
        route!(GET "/v1/accounts/{account}/service-accounts", Reader<ReadServices> => list)
            .read("listServiceAccounts", "Lists the service accounts")
            .query::<PageQuery>()
            .lists::<ServiceView>(),
        route!(POST "/v1/accounts/{account}/service-accounts", Writer<WriteServices> => create)
            .write("createServiceAccount", "Creates a service account with an API key")
            .about("The key is shown only in this response.")
            .takes::<NewService>(new_service)
            .creates::<Created<'_>>()
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/service-accounts/{service}", ReaderOf<ReadServices> => show)
            .read("getServiceAccount", "Shows a service account")
            .gives_tagged::<ServiceView>(),
        route!(DELETE "/v1/accounts/{account}/service-accounts/{service}", Writer<WriteServices> => remove, service)
            .write("deleteServiceAccount", "Deletes a service account, its keys and sessions")
            .guarded(),
        route!(POST "/v1/accounts/{account}/service-accounts/{service}/disable", Writer<WriteServices> => disable_service, service)
            .write("disableServiceAccount", "Disables a service account")
            .guarded()
            .gives_tagged::<ServiceView>(),
        route!(POST "/v1/accounts/{account}/service-accounts/{service}/enable", Writer<WriteServices> => enable_service, service)
            .write("enableServiceAccount", "Enables a service account again")
            .guarded()
            .gives_tagged::<ServiceView>(),
        route!(GET "/v1/accounts/{account}/service-accounts/{service}/keys", ReaderOf<ReadServices> => list_keys)
            .read("listApiKeys", "Lists the API keys of a service account")
            .about("The keys themselves cannot be shown again.")
            .lists::<KeyView>(),
        route!(POST "/v1/accounts/{account}/service-accounts/{service}/keys", Writer<WriteServices> => add_key, service)
            .write("createApiKey", "Creates another API key")
            .about("The key is shown only in this response.")
            .may_take::<NewKey>(new_key)
            .hands_out::<NewKeyView<'_>>(),
        route!(DELETE "/v1/accounts/{account}/service-accounts/{service}/keys/{key}", Writer<WriteServices> => revoke_key, service, key)
            .write("revokeApiKey", "Revokes an API key, and ends its sessions"),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = ServiceAccount)]
struct ServiceView {
    /// The service account's ID.
    #[schema(format = Uuid)]
    id: String,
    /// The name: 1 to 128 ASCII letters, digits and `_ - . @ + : |`, unique in the account.
    name: String,
    /// `active` or `disabled`.
    status: &'static str,
    /// When it was created (RFC 3339).
    #[schema(format = DateTime)]
    created_at: String,
    /// When it was last changed (RFC 3339).
    #[schema(format = DateTime)]
    updated_at: String,
}

impl ServiceView {
    fn new(service: &ServiceAccount) -> Self {
        Self {
            id: service.id.to_string(),
            name: service.name.to_string(),
            status: if service.is_active { "active" } else { "disabled" },
            created_at: time(service.created_at),
            updated_at: time(service.updated_at),
        }
    }
}

#[derive(Serialize, ToSchema)]
#[schema(as = ApiKey)]
pub(super) struct KeyView {
    /// The API key's ID.
    #[schema(format = Uuid)]
    id: String,
    /// A note that tells it apart from others: at most 200 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    label: Option<String>,
    /// `active`, `expired` or `revoked`.
    status: &'static str,
    /// When it was created (RFC 3339).
    #[schema(format = DateTime)]
    created_at: String,
    /// When the key expires (RFC 3339).
    #[schema(format = DateTime)]
    expires_at: String,
}

impl KeyView {
    pub(super) fn new(key: &ApiKey, now: Timestamp) -> Self {
        let status = match key.revoked_at {
            Some(_) => "revoked",
            None if key.is_good(now) => "active",
            None => "expired",
        };
        Self {
            id: key.id.to_string(),
            label: key.label.as_ref().map(ToString::to_string),
            status,
            created_at: time(key.created_at),
            expires_at: time(key.expires_at),
        }
    }
}

/// A new key, shown only once.
#[derive(Serialize, ToSchema)]
#[schema(as = NewApiKey)]
pub(super) struct NewKeyView<'k> {
    /// The API key's ID.
    #[schema(format = Uuid)]
    key_id: String,
    /// The API key. It is shown only once.
    api_key: &'k str,
    /// When the key expires (RFC 3339). The node setting `api_key_lifetime` or `directory_key_lifetime` caps a longer `expires_in`.
    #[schema(format = DateTime)]
    expires_at: String,
}

impl<'k> NewKeyView<'k> {
    pub(super) fn new(
        rows: &dyn Read,
        account: AccountId,
        service: ServiceId,
        id: ApiKeyId,
        api_key: &'k str,
    ) -> Result<Self, Problem> {
        let keys = service::list_keys(rows, account, service)?;
        let stored = keys.iter().find(|row| row.value.id == id).ok_or_else(bad_id)?;
        Ok(Self { key_id: id.to_string(), api_key, expires_at: time(stored.value.expires_at) })
    }
}

#[derive(Serialize, ToSchema)]
#[schema(as = NewServiceAccountWithKey)]
struct Created<'k> {
    #[serde(flatten)]
    service: ServiceView,
    #[serde(flatten)]
    key: NewKeyView<'k>,
}

// The clients that expect a UUID are those of KatamariIAM.
/// A new service account.
#[derive(Deserialize, ToSchema)]
#[schema(as = NewServiceAccount)]
#[serde(deny_unknown_fields)]
struct NewService {
    /// The name: 1 to 128 ASCII letters, digits and `_ - . @ + : |`, unique in the account.
    name: String,
    /// The names of the roles to assign. You must have all their permissions.
    #[serde(default, deserialize_with = "or_default")]
    roles: Vec<String>,
    /// The format of its API keys: `prefixed` (the default), or `uuid` for clients that expect a UUID.
    key_form: Option<KeyForm>,
}

#[derive(Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum KeyForm {
    Prefixed,
    Uuid,
}

async fn list(_: &Api, call: &Call, by: &Reader<ReadServices>) -> Answer {
    let Reader { signed, permit } = by;
    let page: PageQuery = call.query()?;
    let (limit, after) = (page.limit()?, page.after()?);
    let rows = service::list(permit.rows(), permit.account(), after, limit + 1)?;
    let page = Page::new(rows, limit, |row| row.value.id.to_string(), |row| ServiceView::new(&row.value));
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &page))
}

async fn create(api: &Api, call: &Call, by: &Writer<WriteServices>) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let body: NewService = call.json()?;
    let name = UserName::parse(&body.name)?;
    let roles = body.roles.iter().map(|role| RoleName::parse(role)).collect::<Result<_, _>>()?;
    let form = match body.key_form {
        None | Some(KeyForm::Prefixed) => ApiKeyForm::Prefixed,
        Some(KeyForm::Uuid) => ApiKeyForm::Uuid4,
    };
    let (id, minted, done) = api.app.create_service_account(caller, name, roles, form, None, request).await?;
    let stored = service::find(&done.view, caller.account(), id)?.ok_or_else(bad_id)?;
    let key = NewKeyView::new(&done.view, caller.account(), id, minted.id, minted.key.expose())?;
    let body = Created { service: ServiceView::new(&stored.value), key };
    let location = location(caller.account(), "service-accounts", &id);
    Ok(reply::created(done.revision, stored.revision, &location, &body))
}

async fn show(_: &Api, _: &Call, by: &ReaderOf<ReadServices>) -> Answer {
    let ReaderOf { signed, about, permit } = by;
    let Principal::Service(id) = about else { return Err(bad_id()) };
    let stored = service::find(permit.rows(), permit.account(), *id)?.ok_or_else(bad_id)?;
    let body = ServiceView::new(&stored.value);
    Ok(reply::tagged(signed.rows.revision(), stored.revision, StatusCode::OK, &body))
}

async fn remove(api: &Api, call: &Call, by: &Writer<WriteServices>, text: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let service = named(api, call, caller, text).await?;
    let about = Some(Resource::ServiceAccount(service));
    let command = signed_command(call, caller, request, about, Action::DeleteServiceAccount { service })?;
    Ok(reply::empty(api.app.execute(&command, request).await?.revision))
}

async fn disable_service(api: &Api, call: &Call, by: &Writer<WriteServices>, text: &str) -> Answer {
    set_active(api, call, by, text, false).await
}

async fn enable_service(api: &Api, call: &Call, by: &Writer<WriteServices>, text: &str) -> Answer {
    set_active(api, call, by, text, true).await
}

async fn set_active(api: &Api, call: &Call, by: &Writer<WriteServices>, text: &str, active: bool) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let service = named(api, call, caller, text).await?;
    let action = Action::SetServiceStatus { service, active };
    let command = signed_command(call, caller, request, Some(Resource::ServiceAccount(service)), action)?;
    let done = api.app.execute(&command, request).await?;
    let stored = service::find(&done.view, caller.account(), service)?.ok_or_else(bad_id)?;
    Ok(reply::tagged(done.revision, stored.revision, StatusCode::OK, &ServiceView::new(&stored.value)))
}

async fn list_keys(api: &Api, _: &Call, by: &ReaderOf<ReadServices>) -> Answer {
    let ReaderOf { signed, about, permit } = by;
    let Principal::Service(id) = about else { return Err(bad_id()) };
    let now = api.app.now(&signed.rows);
    let keys = service::list_keys(permit.rows(), permit.account(), *id)?;
    let items = keys.iter().map(|row| KeyView::new(&row.value, now)).collect();
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &Page { items, next: None }))
}

/// A new API key.
#[derive(Default, Deserialize, ToSchema)]
#[schema(as = ApiKeyRequest)]
#[serde(deny_unknown_fields)]
pub(super) struct NewKey {
    /// A note that tells it apart from others: at most 200 characters.
    pub(super) label: Option<String>,
    /// Seconds until the key expires. The default and maximum is the node setting `api_key_lifetime`, or for a directory
    /// `directory_key_lifetime`.
    expires_in: Option<u64>,
}

pub(super) fn lifetime(body: &NewKey) -> Result<Option<Lifetime>, Problem> {
    if body.expires_in == Some(0) {
        return Err(Problem::bad_request("invalid_value", "expires_in: at least one second."));
    }
    Ok(body.expires_in.map(Lifetime::from_secs))
}

async fn add_key(api: &Api, call: &Call, by: &Writer<WriteServices>, text: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let body: NewKey = call.json_or_default()?;
    let label = given(body.label.as_deref(), Label::parse)?;
    let lifetime = lifetime(&body)?;
    let service = named(api, call, caller, text).await?;
    let (minted, done) = api.app.add_api_key(caller, service, label, lifetime, request).await?;
    let body = NewKeyView::new(&done.view, caller.account(), service, minted.id, minted.key.expose())?;
    Ok(reply::at(done.revision, StatusCode::CREATED, &body))
}

async fn revoke_key(api: &Api, call: &Call, by: &Writer<WriteServices>, text: &str, key: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let key: ApiKeyId = key.parse().map_err(|_| bad_id())?;
    let service = named(api, call, caller, text).await?;
    let command = signed_command(call, caller, request, None, Action::RevokeApiKey { service, key })?;
    Ok(reply::empty(api.app.execute(&command, request).await?.revision))
}

async fn named(api: &Api, call: &Call, caller: &Caller, text: &str) -> Result<ServiceId, Problem> {
    match find_for_writing(api, call, caller, "service-accounts", text).await? {
        Principal::Service(id) => Ok(id),
        Principal::User(_) | Principal::Subject(_) => Err(bad_id()),
    }
}
