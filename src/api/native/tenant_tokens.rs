//! Tenant creation tokens, with which programs create accounts. For operators.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use uuid::Uuid;

use super::{Api, Call, Operation, bad_id, route};
use crate::access::Operator;
use crate::domain::tenant_token::{self, DEFAULT_LIFETIME, TenantToken, TenantTokenId};
use crate::domain::{AccountId, Label, Lifetime, Noun, Rejection};
use crate::fields::{Rfc3339, Title, UuidText};
use crate::handler::{Issued, Json, NoContent, Shown};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::replica::Consistency;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/cluster/tenant-tokens" => list)
            .read("listTenantTokens", "Lists the tenant creation tokens")
            .about("Including expired ones. The tokens themselves cannot be shown again."),
        route!(POST "/v1/cluster/tenant-tokens" => create)
            .write("createTenantToken", "Creates a tenant creation token")
            .about("It is valid only for `POST /v1/cluster/accounts`. Treat it like a password.")
            .example(json!({"name": "signup-service", "max_accounts": 100}))
            .refuses(&[409]),
        route!(PATCH "/v1/cluster/tenant-tokens/{token}" => update, token)
            .write("updateTenantToken", "Changes the quota of a tenant creation token")
            .about("The accounts that it has created stay, even if they are more.")
            .example(json!({"max_accounts": 500}))
            .refuses(&[404]),
        route!(DELETE "/v1/cluster/tenant-tokens/{token}" => revoke, token)
            .write("revokeTenantToken", "Revokes a tenant creation token")
            .about("All nodes reject it at once. The accounts that it has created stay.")
            .refuses(&[404]),
    ]
}

/// A new tenant creation token.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewTenantToken {
    /// Its name in lists and in the audit log.
    #[schema(value_type = Title)]
    name: String,
    /// Seconds until the token expires: up to 366 days, by default 90 days.
    #[schema(minimum = 1, maximum = 31_622_400)]
    expires_in_s: Option<u64>,
    /// The quota: how many accounts it can create in all. By default, there is none.
    max_accounts: Option<u32>,
}

/// Fields that are left out stay as they are.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TenantTokenPatch {
    /// The quota: how many accounts it can create in all. `null` removes it.
    #[serde(default)]
    #[schema(value_type = Option<u32>)]
    max_accounts: Patch<u32>,
}

/// A tenant creation token, shown once.
#[derive(Serialize, ToSchema)]
struct CreatedTenantToken {
    /// The token's ID, by which it is revoked.
    id: UuidText,
    /// The bearer token. It is shown only once.
    token: String,
    /// When the token expires (RFC 3339).
    expires_at: Rfc3339,
}

/// The tenant creation tokens of the cluster.
#[derive(Serialize, ToSchema)]
struct TenantTokens {
    /// All that are not revoked, oldest first.
    tokens: Vec<TenantTokenView>,
}

/// A tenant creation token, without its secret.
#[derive(Serialize, ToSchema)]
#[schema(as = TenantToken)]
struct TenantTokenView {
    /// The token's ID, by which it is revoked.
    id: UuidText,
    /// Its name in lists and in the audit log.
    name: String,
    /// `active` or `expired`.
    state: &'static str,
    /// The ID of the operator who created it in the console. It is revoked when that user loses the rights.
    created_by: Option<UuidText>,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When the token expires (RFC 3339).
    expires_at: Rfc3339,
    /// The quota: how many accounts it can create in all. `null` if there is none.
    max_accounts: Option<u32>,
    /// How many accounts count against the quota. Closed ones do too.
    accounts_created: u32,
}

impl TenantTokenView {
    fn new(api: &Api, rows: &View, token: &TenantToken) -> Result<Self, Rejection> {
        let usage = tenant_token::usage_of(rows, token)?;
        Ok(Self {
            id: UuidText::new(token.id.0),
            name: token.name.to_string(),
            state: if api.app.now(rows) < token.expires_at { "active" } else { "expired" },
            created_by: token.creator.map(UuidText::new),
            created_at: Rfc3339::from(token.created_at),
            expires_at: Rfc3339::from(api.app.date_of(rows, token.expires_at)),
            max_accounts: usage.max_accounts,
            accounts_created: usage.created,
        })
    }
}

async fn list(_: Operator, api: &Api, call: &Call) -> Result<Shown<TenantTokens>, Problem> {
    let rows = api.app.view(call.consistency()?, call.context.deadline).await?;

    let stored = tenant_token::list(&rows)?;
    let tokens = stored.iter().map(|token| TenantTokenView::new(api, &rows, token));
    Ok(Shown::new(rows.revision(), &TenantTokens { tokens: tokens.collect::<Result<_, _>>()? }))
}

async fn create(
    _: Operator,
    api: &Api,
    call: &Call,
    body: Json<'_, NewTenantToken>,
) -> Result<Issued<CreatedTenantToken>, Problem> {
    let NewTenantToken { name, expires_in_s, max_accounts } = body.parse()?;
    let name = Label::parse(&name)
        .map_err(|_| Rejection::invalid("name", "must be one line of at most 200 characters"))?;
    let lifetime = expires_in_s.map_or(DEFAULT_LIFETIME, Lifetime::from_secs);
    let request = call.request(AccountId::CLUSTER.as_str(), "operator")?;

    let issued = api.app.create_tenant_token(name, lifetime, max_accounts, None, &request).await?;
    let created = CreatedTenantToken {
        id: UuidText::new(issued.id.0),
        token: issued.secret.expose().clone(),
        expires_at: Rfc3339::from(issued.expires_at),
    };
    Ok(Issued::new(issued.revision, &created))
}

async fn update(
    _: Operator,
    api: &Api,
    call: &Call,
    token: &str,
    body: Json<'_, TenantTokenPatch>,
) -> Result<Shown<TenantTokenView>, Problem> {
    let quota = body.parse()?.max_accounts.try_map(|most| Ok(Some(most)))?.or(None);
    let id = token_id(token)?;
    let request = call.request(AccountId::CLUSTER.as_str(), "operator")?;

    let rows = match quota {
        Some(max_accounts) => api.app.set_tenant_token_quota(id, max_accounts, &request).await?.view,
        None => api.app.view(Consistency::Linearizable, request.deadline).await?,
    };
    let found = tenant_token::list(&rows)?.into_iter().find(|token| token.id == id);
    let token = found.ok_or(Rejection::NotFound(Noun::TenantToken))?;
    Ok(Shown::new(rows.revision(), &TenantTokenView::new(api, &rows, &token)?))
}

async fn revoke(_: Operator, api: &Api, call: &Call, token: &str) -> Result<NoContent, Problem> {
    let id = token_id(token)?;
    let request = call.request(AccountId::CLUSTER.as_str(), "operator")?;
    Ok(NoContent(api.app.revoke_tenant_token(id, &request).await?.revision))
}

pub(super) fn token_id(text: &str) -> Result<TenantTokenId, Problem> {
    Uuid::try_parse(text).map(TenantTokenId).map_err(|_| bad_id())
}
