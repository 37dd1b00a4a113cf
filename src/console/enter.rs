//! The page of a one-time link, which signs in an administrator: after the setup, and at each start of `conclave dev`.

use askama::Template;
use serde::Deserialize;
use serde_json::json;
use warp::http::StatusCode;

use super::assets;
use super::frame::html;
use super::signed_in::check_form;
use crate::api::access::Operator;
use crate::api::call::Call;
use crate::api::openid::visit::set_cookie;
use crate::api::openid::{issuer_urls, not_configured, redirect, with_query};
use crate::api::signed::account_id;
use crate::api::{Answer, Api, Route, route};
use crate::app::Failure;
use crate::app::tokens::Tokens;
use crate::domain::Rejection;
use crate::domain::openid::settings;
use crate::http::form;
use crate::http::json::reply;
use crate::replica::Consistency;

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(POST "/console/{account}/sign-in-link", Operator => create, account),
        route!(GET "/console/{account}/enter", open => ask, account),
        route!(POST "/console/{account}/enter", open => enter, account),
    ]
}

/// Asks for a click first, because programs that preview links would otherwise use the link up.
#[derive(Template)]
#[template(path = "enter.html", config = "pages/askama.toml")]
struct Enter<'p> {
    style: &'static str,
    /// The name of the account.
    site: &'p str,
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

async fn create(api: &Api, call: &Call, _: &Operator, account: &str) -> Answer {
    let link = api.app.create_sign_in_link(account_id(account)?, &call.request_once()).await?;
    Ok(reply(StatusCode::CREATED, &json!({ "link": link.expose() })))
}

async fn ask(api: &Api, call: &Call, account: &str) -> Answer {
    let (account, LinkInput { link, .. }) = (account_id(account)?, call.query()?);
    let once = api.app.draw_id(&call.request_once())?.to_string();
    let brand = settings::brand(&api.app.cluster.view(), account)?;
    let site = brand.map_or_else(|| format!("account {account}"), |(brand, _)| brand.name.to_string());
    let page = Enter { style: assets::STYLE.path(), site: &site, link: &link, once, over: None };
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
    match api.app.sign_in_by_link(account, &link, &request).await {
        Ok(tokens) => signed_in(api, &tokens),
        Err(Failure::FactorNeeded(_)) => redirect(&sign_in),
        Err(Failure::Rejected(Rejection::LinkExpired)) => {
            let style = assets::STYLE.path();
            html(
                StatusCode::GONE,
                &Enter { style, site: "", link: "", once: String::new(), over: Some(sign_in) },
            )
        }
        Err(failure) => Err(failure.into()),
    }
}

/// Gives the browser the cookie of its new session, and redirects to the user's home page.
pub(super) fn signed_in(api: &Api, tokens: &Tokens) -> Answer {
    let issuer = api.app.openid_place(&api.app.cluster.view(), tokens.account)?.ok_or_else(not_configured)?;
    let secret = tokens.refresh.as_ref().ok_or(Failure::Internal("a browser session without a secret"))?;
    let mut response = redirect("/")?;
    set_cookie(&mut response, &issuer, tokens.account.as_str(), secret.expose(), None)?;
    Ok(response)
}
