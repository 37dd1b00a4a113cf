//! CORS with credentials at the token endpoint. keycloak-js sends them, although the endpoint reads no cookie.

use serde::Deserialize;
use warp::http::header::ORIGIN;
use warp::reply::Response;

use super::realm;
use super::token::FromClient;
use crate::call::Call;
use crate::domain::openid::keycloak;
use crate::domain::openid::redirect::RedirectUri;
use crate::http::cors::allow_credentials;
use crate::signed::account_id;
use crate::{Answer, Api};

#[derive(Deserialize)]
struct NoParameters {}

/// Lets an origin of the client read the response: at a realm issuer, or if the client has Keycloak's token format.
pub(super) fn allow_registered(api: &Api, call: &Call, account: &str, mut response: Response) -> Answer {
    let Some(header) = call.headers().get(ORIGIN) else { return Ok(response) };
    let Ok(Ok(from)) = FromClient::<NoParameters>::read(call) else { return Ok(response) };
    let account = account_id(account)?;
    let view = api.app.cluster.view();
    let Some(client) = api.app.find_client(&view, account, &from.proof.id)? else { return Ok(response) };
    if !realm::is_called(call) && keycloak::of(&view, account, &client.row.id)?.is_none() {
        return Ok(response);
    }

    let origin = header.to_str().unwrap_or_default();
    let listed = keycloak::extras_of(&view, account, &client.row.id)?.web_origins;
    let is_registered = listed.iter().any(|one| [origin, "*"].contains(&one.as_str()))
        || client
            .row
            .redirect_uris
            .iter()
            .chain(&client.prefixes.redirect)
            .any(|uri| has_origin(uri, origin));
    if is_registered {
        allow_credentials(header, response.headers_mut());
    }
    Ok(response)
}

/// The port of a loopback origin may differ, like that of a redirect URI.
fn has_origin(uri: &RedirectUri, origin: &str) -> bool {
    let (_, rest) = uri.as_str().split_once("://").unwrap_or_default();
    let path = rest.trim_start_matches(|c: char| !matches!(c, '/' | '?'));
    uri.matches(&[origin, path].concat())
}
