//! Service accounts and their API keys.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Api, Operation, location, route};
use crate::app::permit::ReadServices;
use crate::auth::mint::ApiKeyForm;
use crate::call::bad_id;
use crate::domain::organization::scim::DirectoryKey;
use crate::domain::service::{self, ApiKey, ServiceAccount};
use crate::domain::{
    AccountId, Action, ApiKeyId, Label, Lifetime, Principal, Read, Resource, RoleName, ServiceId, Timestamp,
    UserName,
};
use crate::fields::{Rfc3339, RoleNameText, UserNameText, UuidText};
use crate::handler::{Created, Issued, Json, Listed, NoContent, OptionalJson, Query, Tagged};
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::names::given;
use crate::reply::{Page, PageQuery};
use crate::signed::{Reader, ReaderOf, WriteServices, Writer};

pub(super) fn operations() -> Vec<Operation> {
    let new_service = json!({"name": "payment-service", "roles": ["developer"]});
    let new_key = json!({"label": "second region", "expires_in": 86400});
    vec![
        route!(GET "/v1/accounts/{account}/service-accounts" => list)
            .read("listServiceAccounts", "Lists the service accounts"),
        route!(POST "/v1/accounts/{account}/service-accounts" => create)
            .write("createServiceAccount", "Creates a service account with an API key")
            .about("The key is shown only in this response.")
            .example(new_service)
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/service-accounts/{service}" => show)
            .read("getServiceAccount", "Shows a service account"),
        route!(DELETE "/v1/accounts/{account}/service-accounts/{service}" => remove, service)
            .write("deleteServiceAccount", "Deletes a service account, its keys and sessions")
            .guarded(),
        route!(POST "/v1/accounts/{account}/service-accounts/{service}/disable" => disable_service, service)
            .write("disableServiceAccount", "Disables a service account")
            .guarded(),
        route!(POST "/v1/accounts/{account}/service-accounts/{service}/enable" => enable_service, service)
            .write("enableServiceAccount", "Enables a service account again")
            .guarded(),
        route!(GET "/v1/accounts/{account}/service-accounts/{service}/keys" => list_keys)
            .read("listApiKeys", "Lists the API keys of a service account")
            .about("The keys themselves cannot be shown again."),
        route!(POST "/v1/accounts/{account}/service-accounts/{service}/keys" => add_key, service)
            .write("createApiKey", "Creates another API key")
            .about("The key is shown only in this response.")
            .example(new_key),
        route!(DELETE "/v1/accounts/{account}/service-accounts/{service}/keys/{key}" => revoke_key, service, key)
            .write("revokeApiKey", "Revokes an API key, and ends its sessions"),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = ServiceAccount)]
struct ServiceView {
    /// The service account's ID.
    id: UuidText,
    /// The name: 1 to 128 ASCII letters, digits and `_ - . @ + : |`, unique in the account.
    name: String,
    /// `active` or `disabled`.
    status: &'static str,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When it was last changed (RFC 3339).
    updated_at: Rfc3339,
}

impl ServiceView {
    fn new(service: &ServiceAccount) -> Self {
        Self {
            id: UuidText::new(service.id),
            name: service.name.to_string(),
            status: if service.is_active { "active" } else { "disabled" },
            created_at: Rfc3339::from(service.created_at),
            updated_at: Rfc3339::from(service.updated_at),
        }
    }
}

#[derive(Serialize, ToSchema)]
#[schema(as = ApiKey)]
pub(super) struct KeyView {
    /// The API key's ID.
    id: UuidText,
    /// A note that tells it apart from others: at most 200 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    label: Option<String>,
    /// `active`, `expired` or `revoked`.
    status: &'static str,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When the key expires (RFC 3339).
    expires_at: Rfc3339,
}

impl KeyView {
    /// An organization keeps no revoked keys.
    pub(super) fn of_organization(key: &DirectoryKey, now: Timestamp) -> Self {
        Self {
            id: UuidText::new(key.id),
            label: key.label.as_ref().map(ToString::to_string),
            status: if now < key.expires_at { "active" } else { "expired" },
            created_at: Rfc3339::from(key.created_at),
            expires_at: Rfc3339::from(key.expires_at),
        }
    }

    pub(super) fn new(key: &ApiKey, now: Timestamp) -> Self {
        let status = match key.revoked_at {
            Some(_) => "revoked",
            None if key.is_good(now) => "active",
            None => "expired",
        };
        Self {
            id: UuidText::new(key.id),
            label: key.label.as_ref().map(ToString::to_string),
            status,
            created_at: Rfc3339::from(key.created_at),
            expires_at: Rfc3339::from(key.expires_at),
        }
    }
}

/// A new key, shown only once.
#[derive(Serialize, ToSchema)]
#[schema(as = NewApiKey)]
pub(super) struct NewKeyView<'k> {
    /// The API key's ID.
    key_id: UuidText,
    /// The API key. It is shown only once.
    api_key: &'k str,
    /// When the key expires (RFC 3339). The node setting `api_key_lifetime` or `directory_key_lifetime` caps a longer `expires_in`.
    expires_at: Rfc3339,
}

impl<'k> NewKeyView<'k> {
    pub(super) fn of_organization(key: &DirectoryKey, api_key: &'k str) -> Self {
        Self { key_id: UuidText::new(key.id), api_key, expires_at: Rfc3339::from(key.expires_at) }
    }

    pub(super) fn new(
        rows: &dyn Read,
        account: AccountId,
        service: ServiceId,
        id: ApiKeyId,
        api_key: &'k str,
    ) -> Result<Self, Problem> {
        let keys = service::list_keys(rows, account, service)?;
        let stored = keys.iter().find(|row| row.value.id == id).ok_or_else(bad_id)?;
        Ok(Self { key_id: UuidText::new(id), api_key, expires_at: Rfc3339::from(stored.value.expires_at) })
    }
}

#[derive(Serialize, ToSchema)]
#[schema(as = NewServiceAccountWithKey)]
struct CreatedServiceView<'k> {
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
    name: UserNameText,
    /// The names of the roles to assign. You must have all their permissions.
    #[serde(default, deserialize_with = "or_default")]
    roles: Vec<RoleNameText>,
    /// The format of its API keys: `prefixed` (the default), or `uuid` for clients that expect a UUID.
    key_form: Option<KeyForm>,
}

#[derive(Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum KeyForm {
    Prefixed,
    Uuid,
}

async fn list(by: Reader<ReadServices>, query: Query<'_, PageQuery>) -> Result<Listed<ServiceView>, Problem> {
    let Reader { signed, permit } = &by;
    let page = query.parse()?;
    let (limit, after) = (page.limit()?, page.after()?);
    let rows = service::list(permit.rows(), permit.account(), after, limit + 1)?;
    let page = Page::new(rows, limit, |row| row.value.id.to_string(), |row| ServiceView::new(&row.value));
    Ok(Listed::new(signed.rows.revision(), &page))
}

async fn create(
    by: Writer<WriteServices>,
    body: Json<'_, NewService>,
) -> Result<Created<CreatedServiceView<'static>>, Problem> {
    let body = body.parse()?;
    let name = UserName::parse(&body.name)?;
    let roles = body.roles.iter().map(|role| RoleName::parse(role)).collect::<Result<_, _>>()?;
    let form = match body.key_form {
        None | Some(KeyForm::Prefixed) => ApiKeyForm::Prefixed,
        Some(KeyForm::Uuid) => ApiKeyForm::Uuid4,
    };

    let (id, minted, done) =
        by.app.create_service_account(&by.caller, name, roles, form, None, &by.request).await?;

    let stored = service::find(&done.view, by.account(), id)?.ok_or_else(bad_id)?;
    let key = NewKeyView::new(&done.view, by.account(), id, minted.id, minted.key.expose())?;
    let body = CreatedServiceView { service: ServiceView::new(&stored.value), key };
    let location = location(by.account(), "service-accounts", &id);
    Ok(Created::new(done.revision, stored.revision, &location, &body))
}

async fn show(by: ReaderOf<ReadServices>) -> Result<Tagged<ServiceView>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let Principal::Service(id) = about else { return Err(bad_id()) };
    let stored = service::find(permit.rows(), permit.account(), *id)?.ok_or_else(bad_id)?;
    let body = ServiceView::new(&stored.value);
    Ok(Tagged::new(signed.rows.revision(), stored.revision, &body))
}

async fn remove(by: Writer<WriteServices>, text: &str) -> Result<NoContent, Problem> {
    let service = named(&by, text).await?;
    let resource = Resource::ServiceAccount(service);
    let done = by.execute_on(resource, Action::DeleteServiceAccount { service }).await?;
    Ok(NoContent(done.revision))
}

async fn disable_service(by: Writer<WriteServices>, text: &str) -> Result<Tagged<ServiceView>, Problem> {
    set_active(&by, text, false).await
}

async fn enable_service(by: Writer<WriteServices>, text: &str) -> Result<Tagged<ServiceView>, Problem> {
    set_active(&by, text, true).await
}

async fn set_active(
    by: &Writer<WriteServices>,
    text: &str,
    active: bool,
) -> Result<Tagged<ServiceView>, Problem> {
    let service = named(by, text).await?;

    let action = Action::SetServiceStatus { service, active };
    let done = by.execute_on(Resource::ServiceAccount(service), action).await?;

    let stored = service::find(&done.view, by.account(), service)?.ok_or_else(bad_id)?;
    Ok(Tagged::new(done.revision, stored.revision, &ServiceView::new(&stored.value)))
}

async fn list_keys(by: ReaderOf<ReadServices>, api: &Api) -> Result<Listed<KeyView>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let Principal::Service(id) = about else { return Err(bad_id()) };
    let now = api.app.now(&signed.rows);
    let keys = service::list_keys(permit.rows(), permit.account(), *id)?;
    let items = keys.iter().map(|row| KeyView::new(&row.value, now)).collect();
    Ok(Listed::whole(signed.rows.revision(), items))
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
    #[schema(minimum = 1)]
    expires_in: Option<u64>,
}

pub(super) fn lifetime(body: &NewKey) -> Result<Option<Lifetime>, Problem> {
    if body.expires_in == Some(0) {
        return Err(Problem::bad_request("invalid_value", "expires_in: at least one second."));
    }
    Ok(body.expires_in.map(Lifetime::from_secs))
}

async fn add_key(
    by: Writer<WriteServices>,
    text: &str,
    body: OptionalJson<'_, NewKey>,
) -> Result<Issued<NewKeyView<'static>>, Problem> {
    let body = body.parse()?;
    let label = given(body.label.as_deref(), Label::parse)?;
    let lifetime = lifetime(&body)?;
    let service = named(&by, text).await?;

    let (minted, done) = by.app.add_api_key(&by.caller, service, label, lifetime, &by.request).await?;

    let body = NewKeyView::new(&done.view, by.account(), service, minted.id, minted.key.expose())?;
    Ok(Issued::new(done.revision, &body))
}

async fn revoke_key(by: Writer<WriteServices>, text: &str, key: &str) -> Result<NoContent, Problem> {
    let key: ApiKeyId = key.parse().map_err(|_| bad_id())?;
    let service = named(&by, text).await?;
    let done = by.execute(Action::RevokeApiKey { service, key }).await?;
    Ok(NoContent(done.revision))
}

async fn named(by: &Writer<WriteServices>, text: &str) -> Result<ServiceId, Problem> {
    match by.resolve_principal("service-accounts", text).await? {
        Principal::Service(id) => Ok(id),
        Principal::User(_) | Principal::Subject(_) => Err(bad_id()),
    }
}
