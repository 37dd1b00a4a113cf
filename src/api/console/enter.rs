//! The one-time link that `conclave dev` shows. It signs in the root user of an account.

use askama::Template;
use serde::Deserialize;
use serde_json::json;
use warp::http::StatusCode;

use super::assets;
use super::frame::html;
use super::signed_in::check_form;
use crate::api::call::Call;
use crate::api::openid::visit::set_cookie;
use crate::api::openid::{issuer_urls, redirect, with_query};
use crate::api::signed::account_id;
use crate::api::{Answer, Api, Route, route};
use crate::app::Failure;
use crate::domain::Rejection;
use crate::http::form;
use crate::http::json::reply;
use crate::replica::Consistency;

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(POST "/console/{account}/sign-in-link", operator => create, account),
        route!(GET "/console/{account}/enter", open => ask, account),
        route!(POST "/console/{account}/enter", open => enter, account),
    ]
}

/// Asks for a click first, because programs that preview links would otherwise use the link up.
#[derive(Template)]
#[template(path = "enter.html", config = "src/api/console/pages/askama.toml")]
struct Enter<'p> {
    style: &'static str,
    account: &'p str,
    link: &'p str,
    /// The idempotency key: a form that is sent twice acts only once.
    once: String,
    /// The sign-in page, if the link has expired.
    over: Option<String>,
}

#[derive(Deserialize)]
struct LinkInput {
    #[serde(default)]
    link: String,
    #[serde(default)]
    once: String,
}

async fn create(api: &Api, call: &Call, account: &str) -> Answer {
    let link = api.app.create_sign_in_link(account_id(account)?, &call.request_once()).await?;
    Ok(reply(StatusCode::CREATED, &json!({ "link": link.expose() })))
}

async fn ask(api: &Api, call: &Call, account: &str) -> Answer {
    let (account, LinkInput { link, .. }) = (account_id(account)?, call.query()?);
    let once = api.app.draw_id(&call.request_once())?.to_string();
    let page =
        Enter { style: assets::STYLE.path(), account: account.as_str(), link: &link, once, over: None };
    html(StatusCode::OK, &page)
}

async fn enter(api: &Api, call: &Call, account: &str) -> Answer {
    let (_, account, issuer) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    check_form(call, &issuer.endpoints)?;
    let body = call.form_text()?.as_bytes();
    let LinkInput { link, once } = form::parse(body)?;
    let request = match once.as_str() {
        "" => call.request_once(),
        once => call.request_once().keyed(account.as_str(), "", once, call.route, body).attempt(0),
    };
    let sign_in = with_query(&format!("{}/sign-in", issuer.endpoints), &[("page", "console")]);
    let tokens = match api.app.sign_in_by_link(account, &link, &request).await {
        Ok(tokens) => tokens,
        Err(Failure::FactorNeeded(_)) => return redirect(&sign_in),
        Err(Failure::Rejected(Rejection::LinkExpired)) => {
            let (style, account) = (assets::STYLE.path(), account.as_str());
            let page = Enter { style, account, link: "", once: String::new(), over: Some(sign_in) };
            return html(StatusCode::GONE, &page);
        }
        Err(failure) => return Err(failure.into()),
    };
    let secret = tokens.refresh.ok_or(Failure::Internal("a browser session without a secret"))?;
    let mut response = redirect("/")?;
    set_cookie(&mut response, &issuer, account.as_str(), secret.expose(), None)?;
    Ok(response)
}
