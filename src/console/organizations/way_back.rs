//! The button that leads back to the application whose link, with its `client_id`, has opened these pages.
//!
//! A cookie keeps the ID, so that the button survives tabs, forms and sign-ins. Only a registered URL is ever linked.

use warp::reply::Response;

use crate::api::openid::visit::{cookie, cookie_name, is_secure, set_cookie};
use crate::api::openid::way_back;
use crate::domain::openid::client::ClientId;
use crate::http::problem::Problem;
use crate::http::query;
use crate::page::Page;

const LIFETIME_S: u64 = 3_600;

/// The URL and the name of the application.
pub(crate) async fn find(page: &Page<'_>) -> Result<Option<(String, String)>, Problem> {
    let Some(client) = find_client(page) else { return Ok(None) };
    Box::pin(way_back::find_by_id(page.api, page.call, page.account, client.as_str())).await
}

pub(crate) fn remember(page: &Page<'_>, response: &mut Response) -> Result<(), Problem> {
    let Some(client) = find_client(page) else { return Ok(()) };
    set_cookie(response, page.issuer, &name(page), client.as_str(), Some(LIFETIME_S))
}

/// The application that the link or the cookie names. It may not exist.
pub(crate) fn find_client(page: &Page<'_>) -> Option<ClientId> {
    let (named, _) = query::split_off(page.call.query_text(), "client_id");
    let stored = cookie(page.call, &cookie_name(is_secure(page.issuer), &name(page)));
    ClientId::parse(named.first().map(String::as_str).or(stored)?).ok()
}

fn name(page: &Page<'_>) -> String {
    format!("way-back-{}", page.account)
}
