//! The tab Sessions: where the user is signed in, and signing out there.

use std::cmp::Reverse;
use std::iter::repeat;

use askama::Template;
use serde::Deserialize;
use warp::http::header::USER_AGENT;
use warp::http::{HeaderMap, HeaderValue};

use super::frame::Frame;
use super::{Me, Tab, When};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::openid::suggested_name;
use crate::domain::session::{Session, TokenProfile};
use crate::domain::{Action, Origin, SessionId, openid};
use crate::user::own::origins;

#[derive(Template)]
#[template(path = "my_sessions.html", config = "me/pages/askama.toml")]
struct SessionsPage {
    frame: Frame,
    sessions: Vec<ListedSession>,
}

struct ListedSession {
    id: SessionId,
    icon: &'static str,
    /// The browser or the application, such as `Firefox, Windows`.
    name: String,
    ip_address: Option<String>,
    opened: When,
    used: When,
    is_current: bool,
}

#[derive(Deserialize)]
struct OneSession {
    session: String,
}

impl ListedSession {
    fn new(me: &Me<'_>, session: &Session, origin: Origin) -> Self {
        let (icon, name, unknown) = match session.grant.profile {
            TokenProfile::Browser => ("browser", origin.agent.as_deref().and_then(browser_of), me.t.browser),
            TokenProfile::OpenId => ("apps", application_of(me, session), "API"),
            TokenProfile::Native | TokenProfile::Keystone => {
                ("terminal", session.grant.client.as_ref().map(ToString::to_string).or(origin.agent), "API")
            }
        };
        Self {
            id: session.id,
            icon,
            name: name.unwrap_or_else(|| unknown.to_owned()),
            ip_address: origin.address,
            opened: me.when(session.opened_at),
            used: me.when(session.used_at),
            is_current: session.id == me.page.browser.session.id,
        }
    }
}

pub(super) async fn show(me: &Me<'_>) -> Answer {
    let page = me.page;
    let mut sessions = page.app.list_sessions(page.view, page.account, page.caller.principal()).await?;
    sessions.sort_by_key(|session| (session.id != page.browser.session.id, Reverse(session.used_at)));
    let origins = origins(page, &sessions).await?.into_iter().chain(repeat(Origin::default()));
    let listed =
        sessions.iter().zip(origins).map(|(session, origin)| ListedSession::new(me, session, origin));
    page.show(&SessionsPage { frame: Frame::new(me, Tab::Sessions)?, sessions: listed.collect() })
}

pub(super) async fn end_one(me: &Me<'_>) -> Answer {
    let OneSession { session } = me.page.form()?;
    end(me, Action::EndSession { session: session.parse().map_err(|_| bad_id())? }).await
}

pub(super) async fn end_others(me: &Me<'_>) -> Answer {
    let (principal, except) = (me.page.caller.principal(), Some(me.page.browser.session.id));
    end(me, Action::EndSessions { principal, except }).await
}

async fn end(me: &Me<'_>, action: Action) -> Answer {
    me.page.execute(action).await?;
    me.page.done(&me.url(Tab::Sessions), me.t.did_sign_out, None)
}

/// The common name of a browser with this `User-Agent`.
pub(super) fn browser_of(agent: &str) -> Option<String> {
    let headers = HeaderMap::from_iter([(USER_AGENT, HeaderValue::from_bytes(agent.as_bytes()).ok()?)]);
    Some(suggested_name(&headers)).filter(|name| !name.is_empty())
}

/// The name of the application to which a session belongs.
fn application_of(me: &Me<'_>, session: &Session) -> Option<String> {
    let own = openid::session::find(me.page.view, me.page.account, session.id).ok()??;
    Some(super::applications::name_of(me, &own.client).unwrap_or_else(|| own.client.to_string()))
}
