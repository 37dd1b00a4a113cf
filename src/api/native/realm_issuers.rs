//! Realm issuers, which operators assign to accounts.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::memberships::Changed;
use super::{Api, Call, Operation, route};
use crate::access::Operator;
use crate::domain::openid::realm;
use crate::domain::{Label, Reply};
use crate::handler::{Json, Shown};
use crate::http::problem::Problem;
use crate::replica::Consistency;
use crate::signed::account_id;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/cluster/openid/realms" => list)
            .local("listRealmIssuers", "Lists the issuers that accounts have taken over from Keycloak realms")
            .about("Each item has the issuer's URL and the ID of its account.")
            .refuses(&[503]),
        route!(PUT "/v1/cluster/openid/realms/{account}" => add, account)
            .write("addRealmIssuer", "Gives an account the issuer of a Keycloak realm")
            .about("The account keeps its own issuer. It can have one realm issuer, whose path is unique in the cluster.")
            .example(json!({"issuer": "https://sso.example.com/realms/demo"}))
            .refuses(&[404]),
        route!(DELETE "/v1/cluster/openid/realms/{account}" => remove, account)
            .write("removeRealmIssuer", "Removes the realm issuer of an account")
            .about("Access tokens and ID tokens that name it are no longer accepted.")
            .refuses(&[404]),
    ]
}

/// The realm issuers of the cluster.
#[derive(Serialize, ToSchema)]
struct RealmIssuers {
    /// In the order of their paths.
    realms: Vec<RealmIssuer>,
}

/// An issuer that an account has taken over from a Keycloak realm.
#[derive(Serialize, ToSchema)]
struct RealmIssuer {
    /// The `iss` of tokens.
    issuer: String,
    /// The account ID.
    account: String,
}

/// The issuer to take over.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewRealmIssuer {
    /// A URL with the path `/realms/NAME` or `/auth/realms/NAME`.
    issuer: String,
}

async fn list(_: Operator, api: &Api, call: &Call) -> Result<Shown<RealmIssuers>, Problem> {
    let view = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
    let realms = realm::list(&view)?
        .into_iter()
        .map(|(issuer, account)| RealmIssuer { issuer: issuer.into(), account: account.to_string() })
        .collect();
    Ok(Shown::new(view.revision(), &RealmIssuers { realms }))
}

async fn add(
    _: Operator,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, NewRealmIssuer>,
) -> Result<Shown<Changed>, Problem> {
    let issuer = realm::parse_issuer(&body.parse()?.issuer)?;
    set(api, call, account, Some(issuer)).await
}

async fn remove(_: Operator, api: &Api, call: &Call, account: &str) -> Result<Shown<Changed>, Problem> {
    set(api, call, account, None).await
}

async fn set(
    api: &Api,
    call: &Call,
    account: &str,
    issuer: Option<Label>,
) -> Result<Shown<Changed>, Problem> {
    let account = account_id(account)?;
    let request = call.request(account.as_str(), "operator")?;

    let done = api.app.set_realm_issuer(account, issuer, &request).await?;
    let changed = done.reply != Reply::Changed(false);
    Ok(Shown::new(done.revision, &Changed { changed }))
}
