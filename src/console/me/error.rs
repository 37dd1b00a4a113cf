//! Error pages in the reader's language, and other pages that have one message and no tabs.

use askama::Template;
use serde_json::Value;
use warp::http::StatusCode;
use warp::http::header::{HeaderValue, RETRY_AFTER};
use warp::reply::Response;

use super::{Me, frame, language};
use crate::api::call::Call;
use crate::api::openid::language::preferred;
use crate::api::openid::redirect;
use crate::api::openid::texts::{Texts, choose, fill};
use crate::api::openid::visit::{cookie, cookie_name};
use crate::api::{Answer, Api};
use crate::domain::{AccountId, Label, Principal, Rejection};
use crate::frame::{html, pair};
use crate::http::failures::DENIED_BY_POLICY;
use crate::http::problem::{Asked, OUTCOME_UNKNOWN, Problem};
use crate::signed_in::{FIELDS, SIGN_IN, SIGN_IN_FIRST};
use crate::{assets, confinement};

/// A page with one message.
#[derive(Template)]
#[template(path = "card.html", config = "me/pages/askama.toml")]
pub(super) struct Card<'p> {
    pub(super) t: &'static Texts,
    pub(super) styles: Vec<String>,
    pub(super) icon: &'static str,
    pub(super) title: &'p str,
    pub(super) text: &'p str,
    /// The sign-in page, which opens in a new tab so that the form stays.
    pub(super) sign_in: Option<&'p str>,
    pub(super) form: Option<CardForm<'p>>,
    /// The URL and the label of the way on.
    pub(super) link: Option<(&'p str, &'p str)>,
    /// The ID of a failed request, as a sentence.
    pub(super) request: Option<String>,
}

/// A button with hidden fields.
pub(super) struct CardForm<'p> {
    pub(super) action: &'p str,
    pub(super) fields: Vec<(&'p str, &'p str)>,
    pub(super) label: &'p str,
}

/// The member of a problem with the language of its reader.
const LANGUAGE: &str = "language";

impl<'p> Card<'p> {
    pub(super) fn new(
        me: &Me<'_>,
        icon: &'static str,
        title: &'p str,
        text: &'p str,
    ) -> Result<Self, Problem> {
        let styles = frame::styles(me.page.view, me.page.account)?;
        Ok(Self { t: me.t, styles, icon, title, text, sign_in: None, form: None, link: None, request: None })
    }
}

/// Adds the language to a problem. It comes from the rows of this node, because the cluster may be unavailable.
pub(crate) fn in_language(api: &Api, call: &Call, problem: Problem) -> Problem {
    let Ok(account) = AccountId::parse(call.parameter("account")) else { return problem };
    let view = api.app.cluster.view();
    let is_secure = api.app.openid_address().is_some_and(|url| url.starts_with("https://"));
    let stored = || -> Option<Label> {
        let secret = cookie(call, &cookie_name(is_secure, account.as_str()))?;
        let browser = api.app.browser(&view, account, secret).ok()??;
        let Principal::User(user) = browser.session.principal else { return None };
        crate::domain::language::of(&view, account, user).ok()?
    };
    let t =
        preferred(call, is_secure, &view, account, language::requested(call).as_deref(), stored().as_ref());
    problem.with(LANGUAGE, t.tag)
}

/// Renders a problem of `/me` as a page. A user without a session is redirected to the sign-in page.
pub(crate) fn render(problem: &Problem, asked: &Asked<'_>) -> Response {
    let member = |name: &str| problem.extra().get(name);
    let (sign_in, fields) =
        (member(SIGN_IN).and_then(Value::as_str), member(FIELDS).and_then(Value::as_array));
    if let (Some(to), None) = (sign_in, fields) {
        return redirect(to).unwrap_or_default();
    }
    let t = choose(&[member(LANGUAGE).and_then(Value::as_str), Some(asked.languages)]);
    if let Some(response) = confinement::render(problem, t) {
        return response;
    }

    let (title, text) = words(t, problem);
    let account = asked.path.split('/').nth(2).and_then(|id| AccountId::parse(id).ok());
    let me =
        account.filter(|_| problem.code() != "openid_not_configured").map(|account| format!("/me/{account}"));
    let page = Card {
        t,
        styles: vec![assets::PUBLIC_STYLE.path().to_owned()],
        icon: "info",
        title,
        text,
        sign_in,
        form: fields.map(|fields| CardForm {
            action: asked.path,
            fields: fields.iter().filter_map(pair).collect(),
            label: t.retry,
        }),
        link: Some(me.as_deref().map_or(("/", t.proceed), |me| (me, t.my_account))),
        request: Some(fill(t.request, &[("id", asked.request_id)])),
    };
    let mut response = html(problem.status(), &page).unwrap_or_default();
    if let Some(seconds) = problem.seconds_to_wait() {
        response.headers_mut().insert(RETRY_AFTER, HeaderValue::from(seconds));
    }
    response
}

/// The title and the text for a problem. Its own detail is English, and written for developers.
fn words(t: &Texts, problem: &Problem) -> (&'static str, &'static str) {
    let (code, is_unknown) =
        (problem.code(), problem.extra().get(OUTCOME_UNKNOWN) == Some(&Value::Bool(true)));
    match problem.status() {
        _ if code == SIGN_IN_FIRST => (t.sign_in, t.sign_in_to_save),
        _ if code == Rejection::Restoring.code() => (t.unavailable, t.unavailable_hint),
        _ if code == "foreign_form" => (t.other_site, t.other_site_hint),
        _ if code == DENIED_BY_POLICY => (t.other_site, t.denied_by_policy),
        _ if is_unknown => (t.went_wrong, t.outcome_unknown),
        StatusCode::NOT_FOUND => (t.no_page, ""),
        StatusCode::FORBIDDEN => (t.other_site, t.administrator_only),
        StatusCode::TOO_MANY_REQUESTS => (t.other_site, t.limit_reached),
        _ => (t.went_wrong, t.try_again),
    }
}

/// Ends the sign-in in a new tab. The user then sends the form of the first tab again.
pub(super) async fn signed_in(me: &Me<'_>) -> Answer {
    me.page.show(&Card::new(me, "check", me.t.did_sign_in, me.t.close_page)?)
}

#[cfg(test)]
mod tests {
    use http_body_util::BodyExt;

    use super::*;

    #[tokio::test]
    async fn errors_are_in_the_language_of_the_user_and_keep_the_form() {
        let german = choose(&[Some("de")]);
        let unknown = Problem::unavailable("late", "Use the same key.", 1).with(OUTCOME_UNKNOWN, true);
        for (problem, shown) in [
            (unknown.clone(), german.outcome_unknown),
            (unknown.with(FIELDS, vec![vec!["name", "ben"]]), "name=\"name\" value=\"ben\""),
            (Rejection::Restoring.into(), german.unavailable),
            (Problem::not_found("No such key."), german.no_page),
        ] {
            let asked = Asked { path: "/me/123456789012/edit", languages: "fr", ..Asked::default() };
            let page = render(&problem.with(LANGUAGE, "de"), &asked).into_body().collect().await.unwrap();
            let page = String::from_utf8(page.to_bytes().to_vec()).unwrap();
            assert!(page.contains(shown) && page.contains("href=\"/me/123456789012\">Mein Konto"), "{page}");
            assert!(!page.contains(" key."), "{page}");
        }
    }
}
