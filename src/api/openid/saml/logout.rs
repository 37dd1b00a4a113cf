//! The pages of SAML single logout.

use askama::Template;
use conclave_saml::Outgoing;
use serde::Deserialize;
use warp::http::StatusCode;
use warp::http::header::X_FRAME_OPTIONS;
use warp::reply::Response;

use super::{arrive, incoming, is_post, post, rejection_page, unknown_page};
use crate::app::saml::logout::{Logout, Received, Then};
use crate::call::Call;
use crate::domain::SessionId;
use crate::domain::session::set_aside;
use crate::http::problem::Problem;
use crate::openid::pages::Frame;
use crate::openid::redirect;
use crate::openid::visit::{MessagePage, Visit, host_of};
use crate::{Answer, Api};

/// Calls the applications in frames, and goes on when all have responded, or after 3 seconds.
#[derive(Template)]
#[template(path = "saml_logout.html", config = "openid/pages/askama.toml")]
pub(in crate::openid) struct Frames<'p> {
    pub(in crate::openid) frame: Frame,
    pub(in crate::openid) requests: &'p [Outgoing],
    pub(in crate::openid) next: String,
}

#[derive(Deserialize)]
struct Step {
    l: Option<String>,
    /// Set after the page with the frames.
    called: Option<String>,
}

/// The hash of the script in `saml_logout.html`.
const SCRIPT_HASH: &str = "9+AUFZnOB6kFrUMi/N7W+TZ8Lo2F/WR3ygOnVXXjCpY=";
/// The page that ends up in a frame.
const FRAMED_POLICY: &str =
    "default-src 'none'; style-src 'self'; img-src 'self'; base-uri 'none'; frame-ancestors 'self'";

/// Receives a logout request or response, by either binding.
pub(crate) async fn receive(api: &Api, call: &Call, account: &str, client: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let Some(application) = arrive(&mut visit, client).await? else { return unknown_page(&visit) };
    // Some applications only redirect here.
    if !is_post(call) && !call.query_text().contains("SAML") {
        return visit.go_to("logout", &[]);
    }
    let received = match incoming(call) {
        Ok(incoming) => {
            api.app.receive_saml_logout(&visit.view, &application, &incoming, &call.request_once()).await?
        }
        Err(error) => Err(error),
    };
    let sealed = |logout: &Logout| api.app.seal_saml_logout(&visit.view, visit.account, logout);
    match received {
        Err(error) => rejection_page(&visit, &application, &error),
        Ok(Received::SignedOut(logout)) => visit.go_to("saml-logout", &[("l", &sealed(&logout)?)]),
        Ok(Received::Unconfirmed(logout)) => visit.go_to("logout", &[("saml", &sealed(&logout)?)]),
        Ok(Received::Response) => {
            let mut response = signed_out_page(&visit)?;
            crate::openid::pages::set_policy(&mut response, FRAMED_POLICY, visit.theme()?.as_ref())?;
            response.headers_mut().remove(X_FRAME_OPTIONS);
            Ok(response)
        }
    }
}

/// The redirect after a sign-out that has ended these browser sessions, if a SAML application must be told. `request` is the sealed
/// request of such an application, and `back` the URL for an OpenID client.
pub(in crate::openid) fn after_sign_out(
    visit: &Visit<'_>,
    browsers: Vec<SessionId>,
    request: Option<&str>,
    back: Option<&str>,
) -> Result<Option<Response>, Problem> {
    let (app, view, account) = (&visit.api.app, &visit.view, visit.account);
    let asked = request.map(|sealed| app.open_saml_logout(view, account, sealed)).transpose()?.flatten();
    let then = back.map_or(Then::Page, |url| Then::Url(url.to_owned()));
    let mut logout = asked.unwrap_or(Logout { browsers: Vec::new(), then });
    for browser in browsers {
        logout.browsers.extend(set_aside::list_with(view, account, browser)?);
    }
    if !matches!(logout.then, Then::Respond { .. })
        && logout.remaining(view, account, app.now(view))?.is_empty()
    {
        return Ok(None);
    }
    visit.go_to("saml-logout", &[("l", &app.seal_saml_logout(view, account, &logout)?)]).map(Some)
}

/// Calls the other applications, and then sends the browser on.
pub(in crate::openid) async fn resume(api: &Api, call: &Call, account: &str) -> Answer {
    let visit = Visit::new(api, call, account).await?;
    let Step { l, called } = call.query()?;
    let sealed = l.unwrap_or_default();
    let logout = api.app.open_saml_logout(&visit.view, visit.account, &sealed)?;
    let Some(logout) = logout else { return visit.go_to("logout", &[]) };

    // The application's session came from one that this browser has set aside. Its present one is still signed in.
    if let Some(browser) = &visit.browser
        && set_aside::list_with(&visit.view, visit.account, browser.session.id)?
            .iter()
            .any(|id| logout.browsers.contains(id))
    {
        return visit.go_to("logout", &[("saml", &sealed)]);
    }

    let requests = match called {
        None => api.app.saml_logout_requests(&visit.view, visit.account, &logout)?,
        Some(_) => Vec::new(),
    };
    let mut response = if requests.is_empty() {
        finish(&visit, &logout)?
    } else {
        frames_page(&visit, &requests, visit.at("saml-logout", &[("l", &sealed), ("called", "yes")]))?
    };
    // The user may have signed in again since.
    if visit.browser.is_none() {
        visit.sign_out(&mut response)?;
    }
    Ok(response)
}

fn finish(visit: &Visit<'_>, logout: &Logout) -> Answer {
    if let Then::Url(url) = &logout.then {
        return redirect(url);
    }
    let is_top_level = visit.call.headers().get("sec-fetch-dest").is_some_and(|to| to == "document");
    match visit.api.app.saml_logout_response(&visit.view, visit.account, logout, is_top_level)? {
        Some((Outgoing::Redirect(url), _)) => redirect(&url),
        Some((Outgoing::Post(form), name)) => post(visit, &name, &form),
        None => signed_out_page(visit),
    }
}

fn frames_page(visit: &Visit<'_>, requests: &[Outgoing], next: String) -> Answer {
    let origins: Vec<&str> = requests.iter().filter_map(origin_of).collect();
    let policy = format!(
        "default-src 'none'; style-src 'self'; img-src 'self'; base-uri 'none'; frame-ancestors 'none'; \
         script-src 'sha256-{SCRIPT_HASH}'; frame-src 'self' {}",
        origins.join(" ")
    );
    visit.show_with(StatusCode::OK, &Frames { frame: visit.frame(None)?, requests, next }, &policy)
}

/// The origin of a request's URL, unless it has characters with another meaning in a policy.
fn origin_of(request: &Outgoing) -> Option<&str> {
    let url = match request {
        Outgoing::Redirect(url) => url,
        Outgoing::Post(form) => &form.action,
    };
    let host = host_of(url);
    let origin = url.get(..url.find("://")? + "://".len() + host.len())?;
    host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_:[]".contains(&byte)).then_some(origin)
}

fn signed_out_page(visit: &Visit<'_>) -> Answer {
    let message = MessagePage { title: visit.texts.signed_out, text: visit.texts.close_page, on: None };
    visit.message_page(StatusCode::OK, message)
}
