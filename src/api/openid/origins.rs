//! CORS with credentials for token requests and for logout by refresh token. keycloak-js sends them, although no cookie counts.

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
    let extras = keycloak::extras_of(&view, account, &client.row.id)?;
    let is_registered = extras.web_origins.iter().any(|one| [origin, "*"].contains(&one.as_str()))
        || client
            .row
            .redirect_uris
            .iter()
            .chain(&client.prefixes.redirect)
            .any(|uri| has_origin(uri, origin, extras.allows_any_loopback_port));
    if is_registered {
        allow_credentials(header, response.headers_mut());
    }
    Ok(response)
}

/// Another port is another program. `allows_any_port` applies only to a loopback URI without a port.
fn has_origin(uri: &RedirectUri, origin: &str, allows_any_port: bool) -> bool {
    let (_, rest) = uri.as_str().split_once("://").unwrap_or_default();
    let path = rest.trim_start_matches(|c: char| !matches!(c, '/' | '?'));
    let registered = uri.as_str().strip_suffix(path).unwrap_or_default();

    let adds_port = origin.rsplit_once(':').is_some_and(|(start, _)| start == registered);
    origin == registered || (allows_any_port && adds_port && uri.matches(&[origin, path].concat()))
}

#[cfg(test)]
mod tests {
    use super::{RedirectUri, has_origin};

    #[test]
    fn the_port_is_part_of_an_origin() {
        for (text, origin, expected) in [
            ("http://localhost:3000/cb", "http://localhost:3000", [true, true]),
            ("http://localhost:3000/cb", "http://localhost:3001", [false, false]),
            ("http://localhost:3000/cb", "http://localhost", [false, false]),
            ("http://[::1]/", "http://[::1]:3001", [false, true]),
            ("https://a.example", "https://a.example:444", [false, false]),
        ] {
            let uri = RedirectUri::parse(text).unwrap();
            assert_eq!([false, true].map(|any| has_origin(&uri, origin, any)), expected, "{text} {origin}");
        }
    }
}
