//! Tokens for programs: OAuth clients with a secret.

use serde::Deserialize;
use serde_json::json;
use utoipa::ToSchema;

use super::body::{Credentials, Texts, must_grant, scopes};
use super::caller::account;
use super::error::of_client;
use super::tokens::{TokenResponse, given};
use super::{Answer, Api, Call, Operation, route};
use crate::domain::AccountId;
use crate::fields::PasswordText;
use crate::handler::Shown;

pub(super) fn operations() -> Vec<Operation> {
    let credentials = json!({
        "grant_type": "client_credentials",
        "client_id": "trading-service",
        "client_secret": "the secret as it was shown",
        "scope": "read:trades write:trades",
        "audience": ["trading-api"],
    });
    vec![
        route!(POST "/api/v1/auth/service-token", open => service_token)
            .write("keystoneServiceToken", "Issues a token to a client (client credentials)")
            .about(
                "Accepts JSON or a form; the client ID and secret may be sent by HTTP Basic instead. There is no \
                 refresh token: request the next token with the secret. If the client holds none of the requested \
                 scopes, the error is 400 `invalid_scope`.",
            )
            .takes::<ServiceTokenRequest>(credentials)
            .returns::<Shown<TokenResponse<'_>>>()
            .refuses(&[401, 403]),
    ]
}

/// OAuth's client credentials grant.
#[derive(Deserialize, ToSchema)]
#[schema(as = KeystoneServiceTokenRequest)]
struct ServiceTokenRequest {
    /// Must be `client_credentials`.
    #[serde(alias = "grantType")]
    grant_type: String,
    /// The client ID, unless it is sent by HTTP Basic.
    #[serde(alias = "clientId")]
    client_id: Option<String>,
    /// The client secret, unless it is sent by HTTP Basic.
    #[serde(alias = "clientSecret")]
    client_secret: Option<PasswordText>,
    /// The requested scopes, separated by spaces. Default: all that the caller holds.
    scope: Option<String>,
    /// The audiences of the token, from those of the client. Default: all of them.
    #[schema(value_type = Option<Vec<String>>)]
    audience: Option<Texts>,
}

pub(super) async fn service_token(api: &Api, call: &Call) -> Answer {
    let body: ServiceTokenRequest = call.json_or_form()?;
    must_grant(&body.grant_type, "client_credentials")?;
    let scope = scopes(body.scope.as_deref())?;
    let audience = body.audience.as_ref().map(Texts::audiences).transpose()?.flatten();
    let client = Credentials::of(call, body.client_id, body.client_secret.map(Into::into))?;
    let terms = api.app.keystone_client_terms(scope, audience);
    // An invalid account id has no clients either.
    let account = account(call)?.unwrap_or(AccountId::CLUSTER);
    let request = call.request(account.as_str(), "")?;
    let (name, secret) = (Some(client.id.as_str()), client.secret.expose());
    let tokens = api.app.sign_in_with_key(account, name, secret, &terms, &request).await;
    Ok(given(&tokens.map_err(|failure| of_client(failure, client.is_basic))?))
}
