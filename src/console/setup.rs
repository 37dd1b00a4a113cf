//! `/setup`: the page that a setup link opens. It names the organization, creates its first administrator and signs them in.
//!
//! # Why the token is a field
//! The link has the token after `#`, which browsers do not send, so it reaches no access log. A script copies it into the form.
//! Without JavaScript, the user pastes the link there.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;
use warp::http::header::ORIGIN;

use super::assets;
use super::enter::signed_in;
use super::forms::{Errors, rule};
use super::frame::html;
use crate::api::call::Call;
use crate::api::names::given;
use crate::api::{Answer, Api, Route, route};
use crate::app::accounts::Person;
use crate::app::passwords::WantedPassword;
use crate::app::setup::NewOrganization;
use crate::app::sign_in_link::SignInLink;
use crate::app::{Failure, Request};
use crate::config::VolatilePath;
use crate::domain::policy::PasswordPolicy;
use crate::domain::slug::Slug;
use crate::domain::{AccountId, Email, Rejection, UserName};
use crate::http::problem::Problem;
use crate::http::{form, response};
use crate::secret::Secret;

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(GET "/setup", open => show),
        route!(POST "/setup", open => submit),
        route!(GET "/setup/page.js", open => script),
        route!(GET "/setup/page.css", open => style),
    ]
}

#[derive(Template)]
#[template(path = "setup.html", config = "pages/askama.toml")]
struct SetupForm {
    style: &'static str,
    input: Input,
    errors: Errors,
    /// The cluster has a URL, which the setup does not change.
    has_url: bool,
    /// What this node would lose with its container. Anybody can open the page, so it shows no paths.
    storage_warnings: Vec<String>,
}

/// The page after the setup.
#[derive(Template)]
#[template(path = "setup_done.html", config = "pages/askama.toml")]
struct Completed<'p> {
    style: &'static str,
    /// The URL of the cluster and the link that signs in there, for the person who has just done the setup.
    link: Option<(&'p str, &'p str)>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Input {
    /// The setup link, or its token.
    token: String,
    organization: String,
    slug: String,
    url: String,
    name: String,
    email: String,
    password: Option<Secret<String>>,
    once: String,
}

const STYLE: &str = "/setup/page.css";
const BAD_TOKEN: &str = "This link is incomplete, has expired, or was replaced. Run conclave setup on a node, and paste the new link here.";

async fn show(api: &Api, call: &Call) -> Answer {
    let request = call.request_once();
    if !api.app.is_open() {
        return Err(Failure::NotReady.into());
    }
    if !api.app.wants_first_admin(&request).await? {
        return html(StatusCode::OK, &Completed { style: STYLE, link: None });
    }
    let input = Input { url: api.app.suggested_url(), ..Input::default() };
    render(api, &request, StatusCode::OK, input, Errors::default())
}

/// Each form gets a new idempotency key, because a rejection is stored under the old one.
fn render(api: &Api, request: &Request, status: StatusCode, input: Input, errors: Errors) -> Answer {
    let input = Input { once: api.app.draw_id(request)?.to_string(), ..input };
    let has_url = api.app.openid_address().is_some();
    let storage_warnings = api.app.settings().volatile_paths.iter().map(VolatilePath::summary).collect();
    html(status, &SetupForm { style: STYLE, input, errors, has_url, storage_warnings })
}

async fn submit(api: &Api, call: &Call) -> Answer {
    let body = call.form_text()?.as_bytes();
    let (mut input, mut errors) = (form::parse::<Input>(body)?, Errors::default());
    let fresh = call.request_once();
    let Some((person, organization)) = input.validate(&mut errors) else {
        return render(api, &fresh, StatusCode::UNPROCESSABLE_ENTITY, input, errors);
    };
    let request = match input.once.as_str() {
        "" => call.request_once(),
        once => call.request_once().keyed("", "", once, call.route, body).attempt(0),
    };
    let token = Secret::new(input.token.rsplit('#').next().unwrap_or_default().to_owned());
    let failure = match api.app.set_up(&token, person, Some(&organization), &request).await {
        Ok((user, done)) => {
            let link = api.app.setup_sign_in_link(user, &done, &request)?;
            return enter(api, call, &link, &request.step(2)).await;
        }
        Err(failure) => failure,
    };
    let is_bad_token = failure == Failure::Rejected(Rejection::BadCredentials);
    if is_bad_token && !api.app.wants_first_admin(&fresh).await? {
        return html(StatusCode::GONE, &Completed { style: STYLE, link: None });
    }
    let problem = Problem::from(failure.clone());
    let errors = if is_bad_token {
        Errors::one("token", BAD_TOKEN)
    } else if matches!(failure, Failure::Rejected(Rejection::UrlAlreadySet(_))) {
        input.url = api.app.suggested_url();
        Errors::one("url", problem.detail())
    } else if failure == Failure::Rejected(Rejection::SlugTaken) {
        Errors::one("slug", "Another account has or had this slug.")
    } else {
        Errors::of_user(&failure).unwrap_or_else(|| Errors::one("", problem.detail()))
    };
    let status =
        if problem.status().is_server_error() { problem.status() } else { StatusCode::UNPROCESSABLE_ENTITY };
    render(api, &fresh, status, input, errors)
}

/// Signs the browser in if it is at the cluster's URL. At another URL the cookie would be useless, and the cluster's own may not
/// work yet, so the page shows the link.
async fn enter(api: &Api, call: &Call, link: &SignInLink, request: &Request) -> Answer {
    if call.one(&ORIGIN)? == Some(link.base.as_str())
        && let Ok(tokens) = api.app.sign_in_by_link(AccountId::DEFAULT, link.sealed.expose(), request).await
    {
        return signed_in(api, &tokens);
    }
    html(
        StatusCode::OK,
        &Completed { style: STYLE, link: Some((link.base.as_str(), link.url.expose().as_str())) },
    )
}

impl Input {
    fn validate(&mut self, errors: &mut Errors) -> Option<(Person, NewOrganization)> {
        let organization = NewOrganization::parse_name(&self.organization);
        let organization =
            errors.check("organization", organization.or(Err("Enter a name of at most 200 characters.")));
        let slug = errors.check("slug", given(Some(&self.slug), Slug::parse).map_err(rule));
        let how = "Enter a URL that begins with https:// and has no path. http:// works only for localhost.";
        let url = errors.check("url", NewOrganization::parse_url(&self.url).or(Err(how)));
        let name = errors.check("name", UserName::parse(&self.name).map_err(rule));
        let email = errors.check("email", given(Some(&self.email), Email::parse).map_err(rule));
        let password =
            self.password.take().and_then(|text| WantedPassword::parse(text, PasswordPolicy::MODERN).ok());
        let password =
            errors.check("password", password.ok_or("Enter a password of at most 128 characters."));
        let person = Person {
            name: Some(name?),
            email: email?,
            first_name: None,
            last_name: None,
            password: password?,
        };
        Some((person, NewOrganization { name: organization?, slug: slug?, url: Some(url?) }))
    }
}

async fn script(_: &Api, _: &Call) -> Answer {
    Ok(response(StatusCode::OK, "text/javascript; charset=utf-8", include_str!("pages/setup.js").into()))
}

/// The console's style sheet. A proxy may pass only `/setup` until the cluster is set up.
async fn style(_: &Api, _: &Call) -> Answer {
    Ok(response(StatusCode::OK, "text/css; charset=utf-8", assets::STYLE.text()))
}
