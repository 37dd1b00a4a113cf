//! Signing out (OpenID Connect RP-Initiated Logout).
//!
//! A valid `id_token_hint`, expired or not, ends the session in its `sid` without a cookie. If the browser has another
//! session, that ends too if it is the same user's and the hinted one had already ended. Otherwise the user must
//! confirm. A `POST` with `refresh_token` and the client's credentials also ends the session of that token, even with
//! `offline_access`.

use serde::Deserialize;
use warp::http::StatusCode;
use warp::reply::Reply;

use super::pages::Question;
use super::texts::fill;
use super::token::FromClient;
use super::visit::{MessagePage, Visit};
use super::{origins, redirect, saml, with_query};
use crate::app::openid::access::IdHint;
use crate::app::openid::jwt_refresh::unwrap_token;
use crate::app::openid::request::OAuthError;
use crate::call::Call;
use crate::domain::openid::{keycloak, realm};
use crate::domain::session::Session;
use crate::domain::{Label, SessionId};
use crate::http::problem::Problem;
use crate::secret::Secret;
use crate::{Answer, Api};

#[derive(Deserialize)]
struct LogoutRequest {
    id_token_hint: Option<String>,
    client_id: Option<String>,
    post_logout_redirect_uri: Option<String>,
    state: Option<String>,
    ui_locales: Option<String>,
    /// In a form from the server of an application, instead of the hint.
    #[serde(default, deserialize_with = "unwrap_token")]
    refresh_token: Option<Secret<String>>,
    /// The sealed request of a SAML application that waits for a response.
    saml: Option<String>,
    /// Set by our own page.
    confirmed: Option<String>,
    /// Set by our own redirect after a form: the session of the hint was live until that form ended it.
    ended: Option<String>,
}

/// The result of ending the session that `id_token_hint` names.
enum Hinted {
    /// There is no hint, or we did not sign it.
    Nothing,
    /// The hint belongs to another client than `client_id`. Nothing was ended.
    OtherClient,
    Ended {
        hint: IdHint,
        was_live: bool,
    },
}

pub(super) async fn logout(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let logout_request: LogoutRequest = call.query()?;
    visit.speak(logout_request.ui_locales.as_deref());
    let t = visit.texts;
    match end_hinted(&visit, &logout_request).await? {
        Hinted::OtherClient => visit.error_page(None, t.unknown_client, t.unknown_client_hint),
        Hinted::Ended { hint, was_live } => {
            // Anybody can keep an old ID token, so it ends no session of another user (RP-Initiated Logout, section 2).
            let is_successor = |session: &Session| {
                !was_live && logout_request.ended.is_none() && session.principal.id() == hint.sub
            };
            match visit.browser.as_ref().map(|browser| &browser.session) {
                Some(session) if session.id != hint.sid && !is_successor(session) => {
                    ask(&visit, logout_request, Some(hint.aud))
                }
                Some(_) | None => sign_out(&visit, &logout_request, &hint.aud, Some(hint.sid)).await,
            }
        }
        Hinted::Nothing if visit.browser.is_some() => ask(&visit, logout_request, None),
        Hinted::Nothing if logout_request.saml.is_some() => sign_out(&visit, &logout_request, "", None).await,
        Hinted::Nothing => {
            let client = logout_request.client_id.as_deref().unwrap_or_default();
            // No user is signed in, so there is nothing to confirm.
            if logout_request.id_token_hint.is_none() {
                return sign_out(&visit, &logout_request, client, None).await;
            }
            let back = way_back(&visit, &logout_request, client)?;
            // The session that was meant may still be live.
            page(&visit, StatusCode::BAD_REQUEST, (t.went_wrong, t.sign_out_failed), back)
        }
    }
}

/// Handles the answer from our own page, or a logout request that an application sends as a form. Such a request is
/// redirected: browsers send no cookies with a cross-site form, but with a redirect. A server may not follow the redirect, so
/// the session of the hint ends first.
pub(super) async fn confirm(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let (logout_request, _) = call.form_with_resources::<LogoutRequest>()?;
    if logout_request.refresh_token.is_some() && logout_request.id_token_hint.is_none() {
        let response = by_refresh_token(&visit).await?;
        return origins::allow_registered(api, call, account, response);
    }
    visit.speak(logout_request.ui_locales.as_deref());
    if logout_request.confirmed.is_some() && logout_request.id_token_hint.is_none() && !visit.is_foreign {
        let client = logout_request.client_id.clone().unwrap_or_default();
        return sign_out(&visit, &logout_request, &client, None).await;
    }
    let was_live = matches!(end_hinted(&visit, &logout_request).await?, Hinted::Ended { was_live: true, .. });
    let again = [
        ("id_token_hint", logout_request.id_token_hint.as_deref()),
        ("client_id", logout_request.client_id.as_deref()),
        ("post_logout_redirect_uri", logout_request.post_logout_redirect_uri.as_deref()),
        ("state", logout_request.state.as_deref()),
        ("ui_locales", logout_request.ui_locales.as_deref()),
        ("saml", logout_request.saml.as_deref()),
        ("ended", was_live.then_some("yes")),
    ];
    let parameters: Vec<(&str, &str)> =
        again.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    visit.go_to("logout", &parameters)
}

/// Signs out the user of a refresh token, for a client that authenticates as at the token endpoint. No standard defines this, but
/// applications that were written for Keycloak send it.
async fn by_refresh_token(visit: &Visit<'_>) -> Answer {
    let (app, view, account) = (&visit.api.app, &visit.view, visit.account);
    let from = match FromClient::<LogoutRequest>::read(visit.call)? {
        Ok(from) => from,
        Err(refusal) => return Ok(refusal),
    };
    let token = from.parameters.refresh_token.as_ref().map_or("", |token| token.expose().as_str());
    let request = visit.call.request_once();
    let is_known = match app.prove_client(view, account, &from.proof, &request).await {
        Ok(client) => app.sign_out_by_refresh(view, account, &client, token, &request).await,
        Err(failure) => Err(failure),
    };
    let unknown =
        OAuthError("invalid_grant", "The refresh token is unknown, or was issued to another client.");
    let outcome =
        is_known.map(|is_known| is_known.then(|| StatusCode::NO_CONTENT.into_response()).ok_or(unknown));
    from.answer(visit.api, visit.call, account, outcome)
}

/// Ends the session of a hint that we signed, expired or not. That needs no cookie: the server of an application has none.
async fn end_hinted(visit: &Visit<'_>, logout_request: &LogoutRequest) -> Result<Hinted, Problem> {
    let (app, view) = (&visit.api.app, &visit.view);
    let Some(token) = &logout_request.id_token_hint else { return Ok(Hinted::Nothing) };
    let Some(hint) = app.openid_hint(view, visit.account, token)? else { return Ok(Hinted::Nothing) };
    if logout_request.client_id.as_ref().is_some_and(|client| *client != hint.aud) {
        return Ok(Hinted::OtherClient);
    }
    let was_live = app.end_hinted_session(view, visit.account, &hint, &visit.call.request_once()).await?;
    Ok(Hinted::Ended { hint, was_live })
}

/// Asks whether the session in the cookie should end.
fn ask(visit: &Visit<'_>, logout_request: LogoutRequest, application: Option<String>) -> Answer {
    let client = logout_request.client_id.or(application);
    visit.take_theme_of(client.as_deref().unwrap_or_default());

    let back = [
        ("client_id", client),
        ("post_logout_redirect_uri", logout_request.post_logout_redirect_uri),
        ("state", logout_request.state),
        ("saml", logout_request.saml),
    ];
    let hidden: Vec<_> = back.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    let t = visit.texts;
    let question = Question {
        frame: visit.frame(Some(("logout", &hidden)))?,
        title: t.sign_out_title,
        texts: &[t.sign_out_hint],
        action: "logout",
        hidden: &hidden,
        yes: t.sign_out,
        no: t.stay,
        back: "apps",
    };
    visit.show(StatusCode::OK, &question)
}

/// Ends the browser's session unless it is `ended` already, and redirects to the client if the address is registered for it.
async fn sign_out(
    visit: &Visit<'_>,
    logout_request: &LogoutRequest,
    client: &str,
    ended: Option<SessionId>,
) -> Answer {
    visit.take_theme_of(client);
    let mut browsers = Vec::from_iter(ended);
    if let Some(browser) = visit.browser.as_ref().filter(|browser| Some(browser.session.id) != ended) {
        browsers.push(browser.session.id);
        let request = visit.call.request_once();
        visit.api.app.end_browser_session(visit.account, &browser.session, &request).await?;
    }
    let back = way_back(visit, logout_request, client)?.map(|(url, _)| url);
    let to_saml =
        saml::logout::after_sign_out(visit, browsers, logout_request.saml.as_deref(), back.as_deref())?;
    let mut response = match (to_saml, back) {
        (Some(response), _) => response,
        (None, Some(back)) => redirect(&back)?,
        (None, None) => signed_out_page(visit, logout_request, client)?,
    };
    visit.sign_out(&mut response)?;
    Ok(response)
}

/// The address to which an application wants the browser to return, if it is registered, and the name of the application.
fn way_back(
    visit: &Visit<'_>,
    logout_request: &LogoutRequest,
    client: &str,
) -> Result<Option<(String, Label)>, Problem> {
    let Some(back) = &logout_request.post_logout_redirect_uri else { return Ok(None) };
    let Some(client) = visit.api.app.find_client(&visit.view, visit.account, client)? else {
        return Ok(None);
    };

    // keycloak-js sends the URL of the current page, with the fragment of its router.
    let allows_fragment = back.bytes().all(|byte| byte.is_ascii_graphic())
        && (realm::issuer_of(&visit.view, visit.account)?.is_some()
            || keycloak::of(&visit.view, visit.account, &client.row.id)?.is_some());
    let (uri, fragment) = back.split_at(back.find('#').filter(|_| allows_fragment).unwrap_or(back.len()));
    if !client.has_logout_uri(uri) {
        return Ok(None);
    }

    let state = logout_request.state.as_deref().map(|state| ("state", state));
    Ok(Some((with_query(uri, state.as_slice()) + fragment, client.row.name)))
}

/// The page for a browser that is not sent back. If the client has asked for that, it says why not.
fn signed_out_page(visit: &Visit<'_>, logout_request: &LogoutRequest, client: &str) -> Answer {
    let t = visit.texts;
    let client = visit.api.app.find_client(&visit.view, visit.account, client)?;
    let Some((uri, client)) = logout_request.post_logout_redirect_uri.as_deref().zip(client) else {
        return page(visit, StatusCode::OK, (t.signed_out, t.close_page), None);
    };

    let title = fill(t.unknown_logout_uri, &[("app", client.row.name.as_str())]);
    let hint = fill(t.unknown_logout_uri_hint, &[("uri", uri), ("client", client.row.id.as_str())]);
    let text = format!("{hint} (`logout_uris`)");
    // The sign-out itself has succeeded, and servers of applications read that from the status.
    page(visit, StatusCode::OK, (title.as_str(), text.as_str()), None)
}

/// A message, with a button back to the application.
fn page(
    visit: &Visit<'_>,
    status: StatusCode,
    (title, text): (&str, &str),
    back: Option<(String, Label)>,
) -> Answer {
    let back = back.map(|(to, app)| (to, fill(visit.texts.back_to, &[("app", app.as_str())])));
    let on = back.as_ref().map(|(to, label)| (to.as_str(), label.as_str()));
    visit.message_page(status, MessagePage { title, text, on })
}
