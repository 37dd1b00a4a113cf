//! `allow_http`: a confidential client in a private network may have URIs without TLS (OpenID Connect Core, section 3.1.2.1).

use super::client::{Client, ClientType};
use super::options::Options;
use super::redirect::RedirectUri;
use crate::{Context, Rejection, level};

/// Checks that only a confidential client has the setting, and that it stays on while a URI needs it.
///
/// Requests are checked when they are parsed. `excused` is the client before the change, if it lacked the setting: an earlier
/// release may have accepted its URIs.
pub(super) fn check(
    context: &Context<'_>,
    client: &Client,
    options: &Options,
    excused: Option<&Client>,
) -> Result<(), Rejection> {
    if context.level < level::CLIENT_OPTIONS {
        return Ok(());
    }
    if options.integration.allows_http {
        if client.client_type == ClientType::Public {
            return Err(Rejection::invalid("allow_http", "only a confidential client may use http"));
        }
        return Ok(());
    }
    let is_excused = |uri: &RedirectUri| excused.is_some_and(|old| plain_uris(old).any(|known| known == uri));
    match plain_uris(client).find(|uri| !is_excused(uri)) {
        Some(uri) => Err(Rejection::invalid("allow_http", &format!("{uri} requires `allow_http`"))),
        None => Ok(()),
    }
}

fn plain_uris(client: &Client) -> impl Iterator<Item = &RedirectUri> {
    let of_browsers = client.redirect_uris.iter().chain(&client.logout_uris).filter(|uri| !uri.is_loopback());
    of_browsers.chain(&client.notice_uri).filter(|uri| uri.as_str().starts_with("http://"))
}
