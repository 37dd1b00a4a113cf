//! The tab My apps: the launcher, and the connected applications with what each may do.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;
use warp::http::header::{CACHE_CONTROL, HeaderValue};

use super::app_passwords::AppPasswords;
use super::frame::Frame;
use super::{Me, Tab, When};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::openid::rights::{self, Right};
use crate::app::read_budget::run_if_cheap;
use crate::domain::access_request;
use crate::domain::openid::access::{self, Access};
use crate::domain::openid::client::{self, ClientId};
use crate::domain::openid::consent::{self, Consent};
use crate::domain::openid::launcher::{self, Tile};

#[derive(Template)]
#[template(path = "my_applications.html", config = "me/pages/askama.toml")]
struct ApplicationsPage {
    frame: Frame,
    /// Whether the user has any tile, whatever the search finds.
    has_tiles: bool,
    may_request: bool,
    /// The text of the search.
    q: String,
    tiles: Vec<Tile>,
    applications: Vec<Connected>,
    app_passwords: Option<AppPasswords>,
}

struct Connected {
    id: ClientId,
    name: String,
    since: When,
    rights: Vec<Right>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Search {
    q: String,
}

#[derive(Deserialize)]
struct OneClient {
    client: String,
}

pub(super) async fn show(me: &Me<'_>) -> Answer {
    let (rows, account) = (me.page.view, me.page.account);
    let connected = |(id, consent): (ClientId, Consent)| Connected {
        name: consent.client_name.to_string(),
        since: me.when(consent.given_at),
        rights: rights::of(me.t, rows, account, &id, &consent.scopes, &consent.resources),
        id,
    };
    let mut applications: Vec<_> =
        consent::connected(rows, account, me.user.id, me.now)?.into_iter().map(connected).collect();
    applications.sort_by_cached_key(|application| application.name.to_lowercase());
    let Search { q } = me.page.call.query()?;
    let mut tiles = launcher::tiles(rows, account, me.user.id)?;
    let (has_tiles, wanted) = (!tiles.is_empty(), q.to_lowercase());
    tiles.retain(|tile| {
        tile.description.iter().chain([&tile.name]).any(|text| text.as_str().to_lowercase().contains(&wanted))
    });

    let is_eligible = run_if_cheap(|| access_request::is_eligible_for_any(rows, account, me.user.id));
    me.page.show(&ApplicationsPage {
        frame: Frame::new(me, Tab::Applications)?,
        has_tiles,
        may_request: is_eligible.and_then(Result::ok).unwrap_or(true),
        q,
        tiles,
        applications,
        app_passwords: AppPasswords::of(me)?,
    })
}

/// The icon of a tile. For a user whom the application does not admit, it does not exist.
pub(super) async fn icon(me: &Me<'_>) -> Answer {
    let (rows, account) = (me.page.view, me.page.account);
    let id = ClientId::parse(me.page.call.parameter("client")).map_err(|_| bad_id())?;
    let rule = access::of(rows, account, &id)?.unwrap_or_else(Access::open);
    rule.admits(rows, account, &me.page.caller.principal())?.ok_or_else(bad_id)?;
    let icon = launcher::of(rows, account, &id)?.icon.ok_or_else(bad_id)?;
    let content_type = icon.content_type().ok_or_else(bad_id)?;
    let mut response = crate::http::response(StatusCode::OK, content_type, icon.bytes().to_vec().into());
    // The URL contains the revision.
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("private, max-age=86400"));
    Ok(response)
}

/// Revokes the consent, and ends the user's sessions in the application.
pub(super) async fn disconnect(me: &Me<'_>) -> Answer {
    let page = me.page;
    let client = ClientId::parse(&page.form::<OneClient>()?.client).map_err(|_| bad_id())?;
    let done = page.app.disconnect(page.account, &page.browser.session, client, &page.request()?).await;
    done.map_err(|failure| page.problem(failure))?;
    page.done(&me.url(Tab::Applications), me.t.app_disconnected, None)
}

/// The name of an application. One that registered itself has a name only in the user's consent.
pub(super) fn name_of(me: &Me<'_>, id: &ClientId) -> Option<String> {
    let (rows, account) = (me.page.view, me.page.account);
    if let Some(row) = client::find(rows, account, id).ok()? {
        return Some(row.value.name.to_string());
    }
    let mut consents = consent::list(rows, account, me.user.id).ok()?.into_iter();
    consents.find(|(client, _)| client == id).map(|(_, consent)| consent.client_name.to_string())
}
