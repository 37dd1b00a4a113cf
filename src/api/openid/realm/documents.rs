//! The two documents outside OpenID Connect that Keycloak's libraries read: the realm's public key, and the user's profile.

use serde_json::{Map, Value, json};
use warp::http::StatusCode;

use crate::app::openid::access::GoodToken;
use crate::call::Call;
use crate::domain::openid::realm;
use crate::openid::token::{refused_with, unkept};
use crate::openid::{issuer_urls, redirect};
use crate::replica::Consistency;
use crate::{Answer, Api};

pub(super) async fn show_realm(api: &Api, call: &Call, account: &str) -> Answer {
    let (view, account, _) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let issuer = realm::issuer_of(&view, account)?.ok_or_else(super::not_found)?;

    let body = json!({
        "realm": call.parameter("realm"),
        "public_key": api.app.find_realm_public_key(&view, account)?,
        "token-service": format!("{issuer}/protocol/openid-connect"),
        "account-service": format!("{issuer}/account"),
        "tokens-not-before": 0,
    });
    Ok(unkept(StatusCode::OK, &body))
}

/// Redirects a browser to the user's own page. With a token, returns a part of `userinfo` under Keycloak's names.
pub(super) async fn show_account(api: &Api, call: &Call, account: &str) -> Answer {
    let (view, account, urls) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let Some(token) = call.bearer_if_any()? else {
        return redirect(&urls.endpoints.replacen("/oidc/", "/me/", 1));
    };

    let may_read = |token: &GoodToken| {
        token.claims.cnf.is_none() && token.claims.scope.split(' ').any(|scope| scope == "openid")
    };
    let Some(token) = api.app.openid_access(&view, account, token)?.filter(may_read) else {
        let why = "Send a valid bearer token with the scope `openid`.";
        return Ok(refused_with(StatusCode::UNAUTHORIZED, "invalid_token", why));
    };

    let claims = api.app.userinfo(&view, account, &token)?;
    let profile: Map<String, Value> = PROFILE
        .into_iter()
        .filter_map(|(name, claim)| Some((name.to_owned(), claims.get(claim)?.clone())))
        .collect();
    Ok(unkept(StatusCode::OK, &Value::Object(profile)))
}

const PROFILE: [(&str, &str); 6] = [
    ("id", "sub"),
    ("username", "preferred_username"),
    ("firstName", "given_name"),
    ("lastName", "family_name"),
    ("email", "email"),
    ("emailVerified", "email_verified"),
];
