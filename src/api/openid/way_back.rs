//! The way back to the application where a flow began.
//!
//! Forms carry the pending request from page to page. Where a flow leaves the pages for an email, the request waits in a
//! cookie, and the link in the email names only the application (`client_id`). So the browser that began the request
//! continues it. Any other browser, and the same one after the request has expired, gets a link to the application.

use serde::Deserialize;
use warp::reply::Response;

use super::pending::{PendingRequest, Purpose, pending_request};
use super::visit::{Visit, cookie, cookie_name, host_of, is_secure, set_cookie};
use crate::app::openid::IssuerUrls;
use crate::app::openid::clients::KnownClient;
use crate::app::openid::request::Return;
use crate::call::Call;
use crate::domain::hosted::WayBack;
use crate::domain::openid::proxy;
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::saml::application;
use crate::domain::{AccountId, Label};
use crate::http::problem::Problem;
use crate::http::query::{self, encode};
use crate::{Answer, Api};

/// An application that an administrator has registered. Pages link to no other.
#[derive(Clone)]
pub(super) struct Application {
    pub(super) way_back: WayBack,
    pub(super) name: String,
    /// `None` for an application without a website, such as a mobile app.
    pub(super) url: Option<String>,
}

/// The parameters that name an application: see [`WayBack::parameters`].
#[derive(Default, Deserialize)]
struct Named {
    client_id: Option<String>,
    site: Option<String>,
}

/// As long as an authorization request is valid.
const COOKIE_LIFETIME_S: u64 = 3_600;
/// Browsers drop a cookie of more than 4,096 bytes.
const MAX_COOKIE_BYTES: usize = 3_800;

impl Application {
    /// Its URL is the client's `home_page`, else the origin of `used` if a redirect URI has it, else that of the first one.
    pub(super) fn of(client: &KnownClient, used: Option<&str>) -> Option<Self> {
        if client.is_self_made() {
            return None;
        }
        let (uris, prefixes) = (&client.row.redirect_uris, &client.prefixes.redirect);
        let sites = || uris.iter().chain(prefixes).filter_map(|uri| Some(split(uri.as_str())?.0));
        let first = sites().find(|site| site.starts_with("https://")).or_else(|| sites().next());
        let used = used.and_then(split).map(|(site, _)| site);
        let used = used
            .filter(|site| sites().any(|known| known == *site) || uris.iter().any(|uri| is_at(uri, site)));
        let home = client.row.home_page.as_ref().map(ToString::to_string);
        let site = used.filter(|_| home.is_none() && used != first).and_then(|site| Label::parse(site).ok());
        Some(Self {
            way_back: WayBack { client: client.row.id.clone(), site },
            name: client.row.name.to_string(),
            url: home.or_else(|| used.or(first).map(|site| format!("{site}/"))),
        })
    }

    /// The application with this id. A link may be older than the deletion of its client, so an unknown id is no error.
    pub(super) fn find(
        visit: &Visit<'_>,
        id: Option<&str>,
        site: Option<&str>,
    ) -> Result<Option<Self>, Problem> {
        let Some(id) = id else { return Ok(None) };
        let client = visit.api.app.find_client(&visit.view, visit.account, id)?;
        client.and_then(|client| Self::of(&client, site)).map(|found| found.or_of_protocol(visit)).transpose()
    }

    /// An application without another URL is at its SAML start URL, at the origin of its ACS URL, or at the first origin of its
    /// reverse proxy.
    pub(super) fn or_of_protocol(mut self, visit: &Visit<'_>) -> Result<Self, Problem> {
        let client = &self.way_back.client;
        if self.url.is_none()
            && let Some(saml) = application::of(&visit.view, visit.account, client)?
        {
            let site =
                saml.acs_urls.first().and_then(|url| split(url.as_str())).map(|(site, _)| format!("{site}/"));
            self.url = application::start_url(&visit.view, visit.account, client)?.or(site);
        }
        if self.url.is_none() {
            let proxy = proxy::of(&visit.view, visit.account, &self.way_back.client)?;
            self.url = proxy.and_then(|proxy| proxy.origins.first().map(|origin| format!("{origin}/")));
        }
        Ok(self)
    }
}

/// The origin of a web URL, and the rest.
fn split(url: &str) -> Option<(&str, &str)> {
    let scheme = ["https://", "http://"].into_iter().find(|scheme| url.starts_with(scheme))?;
    url.split_at_checked(scheme.len() + host_of(url).len())
}

/// Whether a redirect URI has this origin. A loopback URI has it with any port.
fn is_at(uri: &RedirectUri, site: &str) -> bool {
    split(uri.as_str()).is_some_and(|(_, rest)| uri.matches(&format!("{site}{rest}")))
}

/// Keeps the pending request in the browser, with a page after which the user goes to read an email.
pub(super) fn remember(visit: &Visit<'_>, pending: &PendingRequest, page: Answer) -> Answer {
    let (mut response, hidden) = (page?, pending.hidden());
    let value = encode(&hidden.iter().map(|(name, value)| (*name, value.as_str())).collect::<Vec<_>>());
    if value.is_empty() || value.len() > MAX_COOKIE_BYTES {
        forget(visit.call, &mut response, &visit.urls, visit.account)?;
    } else {
        set_cookie(&mut response, &visit.urls, &name(visit.account), &value, Some(COOKIE_LIFETIME_S))?;
    }
    Ok(response)
}

/// The request in the cookie, if it is still valid. Sets the application of the visit.
pub(super) fn remembered(visit: &mut Visit<'_>) -> Result<Option<PendingRequest>, Problem> {
    let Some(Ok(purpose)) = stored(visit).map(|text| query::parse::<Purpose>(Some(text))) else {
        return Ok(None);
    };
    let texts = visit.texts;
    let pending = super::pending::as_given(visit, purpose)?;
    visit.texts = texts;
    Ok(pending.ok())
}

/// How a flow continues that names this application, or none: with the request of this browser, if that is for the same.
pub(super) fn continued(
    visit: &mut Visit<'_>,
    application: Option<Application>,
) -> Result<PendingRequest, Problem> {
    let own = remembered(visit)?;
    let client = |one: &Option<Application>| one.as_ref().map(|one| one.way_back.client.clone());
    let own = own.filter(|_| client(&visit.application) == client(&application));
    visit.application.clone_from(&application);
    Ok(own.or(application.map(PendingRequest::Return)).unwrap_or(PendingRequest::ME))
}

/// For the pages of a signed-in user, whose forms carry no pending request. If an application links to such a page with
/// its `client_id`, this returns the redirect that moves the id into the cookie.
pub(super) fn enter(visit: &mut Visit<'_>, page: &str) -> Result<Option<Response>, Problem> {
    let Named { client_id, .. } = visit.call.query()?;
    if client_id.is_none() {
        return recall(visit).map(|()| None);
    }
    let pending = pending_request(visit, visit.call.query()?)?.unwrap_or(PendingRequest::ME);
    let pending = visit.application.clone().map_or(pending, PendingRequest::Return);
    remember(visit, &pending, visit.go_to(page, &[("ui_locales", visit.texts.tag)])).map(Some)
}

/// Sets the application that [`enter`] has stored.
pub(super) fn recall(visit: &mut Visit<'_>) -> Result<(), Problem> {
    let Named { client_id, site } = query::parse(stored(visit)).unwrap_or_default();
    visit.application = Application::find(visit, client_id.as_deref(), site.as_deref())?;
    Ok(())
}

/// The URL and the name of the application, for a page of My account whose query names one.
pub async fn find_named(
    api: &Api,
    call: &Call,
    account: AccountId,
) -> Result<Option<(String, String)>, Problem> {
    let Named { client_id: Some(id), .. } = call.query()? else { return Ok(None) };
    find_by_id(api, call, account, &id).await
}

/// The same for a client ID from elsewhere.
pub async fn find_by_id(
    api: &Api,
    call: &Call,
    account: AccountId,
    id: &str,
) -> Result<Option<(String, String)>, Problem> {
    let visit = Visit::new(api, call, account.as_str()).await?;
    let Named { site, .. } = query::parse(stored(&visit)).unwrap_or_default();

    let application = Application::find(&visit, Some(id), site.as_deref())?;
    Ok(application.and_then(|application| Some((application.url?, application.name))))
}

/// Deletes the cookie when its request gets a response: applications reject a second response with the same `state`.
pub(super) fn forget_answered(
    visit: &Visit<'_>,
    to: &Return,
    response: &mut Response,
) -> Result<(), Problem> {
    let Some(stored) = stored(visit) else { return Ok(()) };
    let is_answered = match stored.strip_prefix("r=") {
        Some(sealed) => {
            let opened = visit.api.app.open_authorization(&visit.view, visit.account, sealed)?;
            opened.is_none_or(|(authorization, _)| authorization.to == *to)
        }
        None => stored.starts_with("authorize=") || stored.starts_with("again="),
    };
    if is_answered { forget(visit.call, response, &visit.urls, visit.account) } else { Ok(()) }
}

/// Deletes the cookie, if the browser has one.
pub fn forget(
    call: &Call,
    response: &mut Response,
    urls: &IssuerUrls,
    account: AccountId,
) -> Result<(), Problem> {
    match cookie(call, &cookie_name(is_secure(urls), &name(account))) {
        Some(_) => set_cookie(response, urls, &name(account), "", Some(0)),
        None => Ok(()),
    }
}

fn stored<'c>(visit: &Visit<'c>) -> Option<&'c str> {
    cookie(visit.call, &cookie_name(is_secure(&visit.urls), &name(visit.account)))
        .filter(|text| !text.is_empty())
}

fn name(account: AccountId) -> String {
    format!("flow-{account}")
}
