//! The tab Connected applications: what each application may do, and disconnecting it.

use askama::Template;
use serde::Deserialize;

use super::frame::Frame;
use super::{Me, Tab, When};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::openid::rights::{self, Right};
use crate::domain::openid::client::{self, ClientId};
use crate::domain::openid::consent::{self, Consent};

#[derive(Template)]
#[template(path = "my_applications.html", config = "src/api/console/me/pages/askama.toml")]
struct ApplicationsPage {
    frame: Frame,
    applications: Vec<Connected>,
}

struct Connected {
    id: ClientId,
    name: String,
    since: When,
    rights: Vec<Right>,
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
    me.page.show(&ApplicationsPage { frame: Frame::new(me, Tab::Applications)?, applications })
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
