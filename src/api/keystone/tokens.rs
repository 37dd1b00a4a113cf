//! Tokens for people: by password, and by refresh token.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;
use warp::http::header::{HeaderValue, PRAGMA};
use warp::reply::Response;

use super::body::{joined, must_grant, needed, scopes};
use super::caller::{account, agrees};
use super::error::of_sign_in;
use super::service_token::service_token;
use super::{Answer, Api, Call, Operation, route};
use crate::app::Failure;
use crate::app::refresh::Asked;
use crate::app::sign_in::Who;
use crate::app::tokens::Tokens;
use crate::auth::password::Password;
use crate::auth::refresh::undress;
use crate::domain::session::TokenProfile;
use crate::domain::{AccountId, Label};
use crate::fields::PasswordText;
use crate::handler::Shown;
use crate::http::problem::Problem;
use crate::reply;
use crate::secret::Secret;

pub(super) fn operations() -> Vec<Operation> {
    let credentials = json!({
        "grant_type": "password",
        "username": "john.doe@example.com",
        "password": "SecurePassword123!",
        "scope": "read:profile write:profile",
    });
    let spent = json!({"grant_type": "refresh_token", "refresh_token": "a refresh token"});
    vec![
        route!(POST "/api/v1/auth/token", open => token)
            .write("keystoneToken", "Signs a user in by password")
            .about(
                "`username` is a name or an email address. Takes JSON or a form. The token has the requested \
                 scopes that the user holds; without `scope`, all of them. 403 `account_disabled` and 423 \
                 `account_locked` are returned only if the password is right. Users with MFA get 401 \
                 `invalid_grant`, with a text that names the page to sign in on.",
            )
            .takes::<TokenRequest>(credentials)
            .returns::<Shown<TokenResponse<'_>>>()
            .refuses(&[401, 403, 423]),
        route!(POST "/api/v1/auth/refresh", open => refresh)
            .write("keystoneRefresh", "Exchanges a refresh token for new tokens")
            .about(
                "A refresh token works once, even if several nodes get it at the same time. If it is used again \
             after 30 seconds, the session ends. `scope` may ask for less than before, never for more.",
            )
            .takes::<RefreshRequest>(spent)
            .returns::<Shown<TokenResponse<'_>>>()
            .refuses(&[401]),
    ]
}

/// OAuth's password grant.
#[derive(Deserialize, ToSchema)]
#[schema(as = KeystoneTokenRequest)]
struct TokenRequest {
    /// `password`; with `refresh_token` and `client_credentials` the request is as for `/auth/refresh` and
    /// `/auth/service-token`.
    #[serde(alias = "grantType")]
    grant_type: String,
    /// The username or email address.
    #[schema(value_type = String)]
    username: Option<String>,
    /// The user's password.
    #[schema(value_type = PasswordText)]
    password: Option<PasswordText>,
    /// The application's own name for itself, which is copied into the token.
    #[serde(alias = "clientId")]
    client_id: Option<String>,
    /// The requested scopes, separated by spaces. Default: all that the caller holds.
    scope: Option<String>,
}

/// The tokens of a sign-in or a refresh.
#[derive(Serialize, ToSchema)]
#[schema(as = KeystoneTokens)]
pub(super) struct TokenResponse<'t> {
    /// The access token, a JWT. Send it as `Authorization: Bearer`.
    access_token: &'t str,
    /// The refresh token, if the session has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    refresh_token: Option<&'t str>,
    /// Always `Bearer`.
    token_type: &'static str,
    /// Seconds until the access token expires.
    expires_in: u64,
    /// The granted scopes, separated by spaces.
    scope: String,
    /// The unique ID of the access token.
    jti: &'t str,
}

async fn token(api: &Api, call: &Call) -> Answer {
    let body: TokenRequest = call.json_or_form()?;
    // OAuth libraries use one endpoint for all grants.
    match &*body.grant_type {
        "refresh_token" => return refresh(api, call).await,
        "client_credentials" => return service_token(api, call).await,
        other => must_grant(other, "password")?,
    }
    let username = needed("username", body.username)?;
    let password = Password::parse(needed("password", body.password)?).map_err(Failure::from)?;
    let client = body.client_id.as_deref().map(Label::parse).transpose()?;
    let terms = api.app.keystone_terms(scopes(body.scope.as_deref())?, client);
    let tokens = match account(call)? {
        Some(account) => {
            let request = call.request(account.as_str(), "")?;
            api.app.sign_in(&Who::Anyone(account, username), password, &terms, &request).await
        }
        None => api.app.sign_in_nobody(password, &call.request("", "")?).await,
    };
    Ok(given(&tokens.map_err(|failure| of_sign_in(api, failure))?))
}

/// A token refresh.
#[derive(Deserialize, ToSchema)]
#[schema(as = KeystoneRefreshRequest)]
struct RefreshRequest {
    /// The refresh token from the sign-in or the last refresh.
    #[serde(alias = "refreshToken")]
    refresh_token: PasswordText,
    /// Optional; must be `refresh_token`.
    #[serde(alias = "grantType")]
    grant_type: Option<String>,
    /// Optional; must be the `client_id` of the sign-in.
    #[serde(alias = "clientId")]
    client_id: Option<String>,
    /// A subset of the session's scopes, separated by spaces.
    scope: Option<String>,
}

async fn refresh(api: &Api, call: &Call) -> Answer {
    let body: RefreshRequest = call.json_or_form()?;
    if let Some(grant) = &body.grant_type {
        must_grant(grant, "refresh_token")?;
    }
    let scope = scopes(body.scope.as_deref())?;
    let (account, token) = inner(call, &body.refresh_token)?;
    let client = body.client_id.as_deref();
    let asked = Asked { profile: TokenProfile::Keystone, token: token.expose(), scope, client };
    let request = call.request(account.as_str(), "")?;
    Ok(given(&api.app.refresh(account, &asked, &request).await?))
}

/// Splits a refresh token into the account that it names and the inner token. An invalid token becomes an unknown one,
/// so that it is refused and counted like any other bad token.
fn inner(call: &Call, dressed: &Secret<String>) -> Result<(AccountId, Secret<String>), Problem> {
    match (account_of_refresh(call, dressed)?, undress(dressed.expose())) {
        (Some(account), Some((_, token))) => Ok((account, token)),
        _ => Ok((account(call)?.unwrap_or(AccountId::DEFAULT), Secret::new(String::new()))),
    }
}

/// The account that a refresh token names; `None` if the text is not a refresh token, or if the request names another
/// account.
pub(super) fn account_of_refresh(
    call: &Call,
    dressed: &Secret<String>,
) -> Result<Option<AccountId>, Problem> {
    let said = undress(dressed.expose()).and_then(|(said, _)| AccountId::parse(&said).ok());
    Ok(match said {
        Some(account) if agrees(call, account)? => Some(account),
        Some(_) | None => None,
    })
}

/// The token response of OAuth (RFC 6749 section 5.1).
pub(super) fn given(tokens: &Tokens) -> Response {
    let body = TokenResponse {
        access_token: tokens.access.expose(),
        refresh_token: tokens.refresh.as_ref().map(|token| token.expose().as_str()),
        token_type: "Bearer",
        expires_in: tokens.expires_in,
        scope: joined(&tokens.scope),
        jti: &tokens.jti,
    };
    let mut response = reply::at(tokens.revision, StatusCode::OK, &body);
    // Every reply already has the matching `Cache-Control`.
    response.headers_mut().insert(PRAGMA, HeaderValue::from_static("no-cache"));
    response
}
