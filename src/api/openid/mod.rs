//! `/oidc/{account}`: the endpoints and pages of the OpenID Provider, one issuer for each account.
//!
//! Protocol endpoints return errors in the form of RFC 6749; users see pages. No endpoint reads the `Host` of a request:
//! all addresses begin with the one that an operator has set.

mod address;
mod admission;
mod authorize;
pub mod brand;
mod devices;
mod dynamic_clients;
mod enrolment;
mod factor;
mod factor_names;
mod factors;
mod first_passkey;
mod hooks;
pub mod language;
mod links;
mod logout;
mod mail_sign_in;
mod metadata;
mod organizations;
mod origins;
mod own_pages;
pub mod own_sign_in;
pub mod pages;
mod passkeys;
mod pending;
mod phones;
mod protocol;
pub mod providers;
mod proxy;
pub mod realm;
pub(crate) mod registration;
mod remembered;
mod reset;
pub mod rights;
pub mod root;
pub(crate) mod saml;
mod sign_in;
mod step_up;
pub mod texts;
pub mod theme;
mod token;
pub mod visit;
pub mod way_back;

use bytes::Bytes;
use serde_json::json;
use warp::http::StatusCode;
use warp::http::header::{CACHE_CONTROL, HeaderValue, LOCATION};
use warp::reply::Response;

use super::call::Call;
use super::native::status_lists;
use super::signed::account_id;
use super::ui::encoding::Encoding;
use super::{Answer, Api, LimitClass, Route, in_class, route};
use crate::app::Failure;
use crate::app::openid::IssuerUrls;
use crate::app::read_budget::BudgetClass;
use crate::domain::AccountId;
use crate::http::problem::{Asked, Problem};
use crate::http::query::encode;
use crate::replica::{Consistency, MAX_STALENESS};
use crate::routes::with_trimming;
use crate::typed::Trimming;
use conclave_cluster::state::View;
pub use factors::icon_of;
pub use passkeys::suggested_name;

/// All routes below `/oidc`.
pub fn routes() -> Vec<Route> {
    // These have parameters with the names of typed fields, such as `code`.
    let untrimmed = vec![
        route!(POST "/oidc/{account}/token", open => token::token, account),
        route!(POST "/oidc/{account}/register", open => dynamic_clients::register, account),
        route!(GET "/oidc/{account}/register", open => dynamic_clients::show, account),
    ];
    let trimmed = vec![
        route!(GET "/oidc/ui.css", open => style),
        route!(GET "/oidc/ui.js", open => script),
        route!(GET "/oidc/{account}/brand.css", open => brand::style, account),
        route!(GET "/oidc/{account}/colors.css", open => brand::colors, account),
        route!(GET "/oidc/{account}/logo", open => brand::logo, account),
        route!(GET "/oidc/{account}/themes/{theme}/{version}/{file}", open => theme::files::serve, account, theme, version, file),
        route!(GET "/oidc/{account}/.well-known/openid-configuration", open => metadata::discovery, account),
        route!(GET "/oidc/{account}/.well-known/oauth-authorization-server", open => metadata::discovery, account),
        route!(GET "/oidc/{account}/jwks.json", open => metadata::jwks, account),
        route!(GET "/oidc/{account}/status-lists/{list}", open => status_lists::of_openid_tokens),
        route!(POST "/oidc/{account}/device-authorization", open => token::device_authorization, account),
        route!(POST "/oidc/{account}/par", open => token::push, account),
        route!(GET "/oidc/{account}/userinfo", open => protocol::userinfo, account),
        route!(POST "/oidc/{account}/userinfo", open => protocol::userinfo, account),
        route!(POST "/oidc/{account}/introspect", open => protocol::introspect, account),
        route!(POST "/oidc/{account}/revoke", open => protocol::revoke, account),
        route!(GET "/oidc/{account}/authorize", open => authorize::authorize, account),
        route!(POST "/oidc/{account}/authorize", open => authorize::authorize_by_form, account),
        route!(GET "/oidc/{account}/saml", open => saml::resume, account),
        route!(GET "/oidc/{account}/saml-logout", open => saml::logout::resume, account)
            .budget(BudgetClass::Write),
        route!(GET "/oidc/{account}/forward-auth", open => proxy::start, account),
        route!(GET "/oidc/{account}/no-cookies", open => proxy::no_cookies, account),
        route!(GET "/oidc/{account}/sign-in", open => sign_in::show_sign_in, account),
        route!(POST "/oidc/{account}/sign-in", open => sign_in::sign_in, account),
        route!(GET "/oidc/{account}/sign-in-request", open => own_sign_in::come_back, account)
            .budget(BudgetClass::Write),
        route!(GET "/oidc/{account}/providers/{provider}/start", open => providers::start::start, account, provider),
        route!(GET "/oidc/{account}/providers/{provider}/callback", open => providers::callback::receive, account, provider),
        route!(POST "/oidc/{account}/providers/{provider}/callback", open => providers::callback::receive, account, provider),
        route!(POST "/oidc/{account}/providers/{provider}/connect", open => providers::identities::connect, account, provider),
        route!(GET "/oidc/{account}/provider", open => providers::callback::finish, account),
        route!(GET "/oidc/{account}/identities", open => providers::identities::show, account),
        route!(POST "/oidc/{account}/identities", open => providers::identities::remove, account),
        route!(GET "/oidc/{account}/factor", open => factor::show_factor, account),
        route!(POST "/oidc/{account}/factor", open => factor::prove_factor, account),
        route!(POST "/oidc/{account}/passkey", open => passkeys::request, account),
        route!(GET "/oidc/{account}/email-code", open => factor::show_factor, account),
        route!(POST "/oidc/{account}/email-code", open => mail_sign_in::sign_in_by_mail, account),
        route!(GET "/oidc/{account}/link", open => links::show_link, account),
        route!(POST "/oidc/{account}/link", open => links::use_link, account),
        route!(GET "/oidc/{account}/reset", open => reset::show_reset, account),
        route!(POST "/oidc/{account}/reset", open => reset::ask_link, account),
        route!(GET "/oidc/{account}/registration", open => registration::show_registration, account),
        route!(POST "/oidc/{account}/registration", open => registration::register, account),
        route!(GET "/oidc/{account}/consent", open => authorize::show_consent, account),
        route!(POST "/oidc/{account}/consent", open => authorize::consent, account),
        route!(GET "/oidc/{account}/continue", open => hooks::resume, account),
        route!(GET "/oidc/{account}/organization", open => organizations::choice::show, account),
        route!(POST "/oidc/{account}/organization", open => organizations::choice::choose, account),
        route!(GET "/oidc/{account}/new-organization", open => organizations::sign_up::show, account),
        route!(POST "/oidc/{account}/new-organization", open => organizations::sign_up::create, account),
        route!(GET "/oidc/{account}/password", open => own_pages::show_password, account),
        route!(POST "/oidc/{account}/password", open => own_pages::change_password, account),
        route!(GET "/oidc/{account}/apps", open => own_pages::apps, account),
        route!(POST "/oidc/{account}/apps", open => own_pages::disconnect, account),
        route!(GET "/oidc/{account}/factors", open => factors::factors, account),
        route!(POST "/oidc/{account}/factors", open => factors::change_factors, account),
        route!(GET "/oidc/{account}/device", open => devices::device, account),
        route!(POST "/oidc/{account}/device", open => devices::decide, account),
        route!(GET "/oidc/{account}/logout", open => logout::logout, account).budget(BudgetClass::Write),
        route!(POST "/oidc/{account}/logout", open => logout::confirm, account),
    ];
    in_class(LimitClass::Exempt, [untrimmed, with_trimming(Trimming::HostedPage, trimmed)].concat())
}

/// The metadata at the path of RFC 8414, which is before the path of the issuer, and the routes of the root account
/// without a path: its metadata, and addresses that users type or password managers know.
pub fn well_known_routes() -> Vec<Route> {
    let all = vec![
        route!(GET "/.well-known/openid-configuration/oidc/{account}", open => metadata::discovery, account),
        route!(GET "/.well-known/oauth-authorization-server/oidc/{account}", open => metadata::discovery, account),
        route!(GET "/.well-known/openid-configuration", open => metadata::discovery_of_root),
        route!(GET "/.well-known/oauth-authorization-server", open => metadata::discovery_of_root),
        route!(GET "/.well-known/webfinger", open => metadata::webfinger),
        route!(GET "/.well-known/change-password", open => own_pages::password_of_root),
        route!(GET "/device", open => devices::device_of_root),
    ];
    in_class(LimitClass::Exempt, all)
}

/// Endpoints that scripts of any origin may call: none of them reads a cookie.
const SHARED: [&str; 11] = [
    "openid-configuration",
    "oauth-authorization-server",
    "webfinger",
    "jwks.json",
    "token",
    "device-authorization",
    "userinfo",
    "introspect",
    "revoke",
    "par",
    "register",
];

/// Whether scripts of any origin may read a path.
pub fn is_shared(path: &str) -> bool {
    let is_shared = |segment: &str| SHARED.contains(&segment);
    match path.strip_prefix("/.well-known/") {
        Some(rest) => rest.split('/').next().is_some_and(is_shared),
        None => path.rsplit('/').next().is_some_and(is_shared) || status_lists::is_list(path),
    }
}

/// Whether the response for a path may wait for an identity provider.
pub fn is_slow(path: &str) -> bool {
    path.ends_with("/provider") || path.contains("/providers/")
}

/// The languages of the pages, as browsers name them (BCP 47).
pub(super) fn languages() -> impl Iterator<Item = &'static str> {
    texts::ALL.into_iter().map(|texts| texts.tag)
}

/// The same, each with its name in the language itself.
pub fn named_languages() -> impl Iterator<Item = (&'static str, &'static str)> {
    texts::ALL.into_iter().map(|texts| (texts.tag, texts.language))
}

/// Errors from outside the handlers: in the form of OAuth for programs, as a page for users.
pub fn render(problem: &Problem, asked: &Asked<'_>) -> Response {
    if is_shared(asked.path) { render_oauth(problem) } else { pages::of_problem(problem, asked) }
}

fn render_oauth(problem: &Problem) -> Response {
    let error = match problem.status() {
        StatusCode::SERVICE_UNAVAILABLE | StatusCode::TOO_MANY_REQUESTS => "temporarily_unavailable",
        status if status.is_server_error() => "server_error",
        StatusCode::NOT_FOUND => problem.code(),
        _ => "invalid_request",
    };
    problem.reply_with(
        "application/json",
        &json!({"error": error, "error_description": token::allowed(problem.detail())}),
    )
}

/// The rows, the account and the addresses of its issuer.
pub async fn issuer_urls(
    api: &Api,
    call: &Call,
    account: &str,
    consistency: Consistency,
) -> Result<(View, AccountId, IssuerUrls), Problem> {
    let account = account_id(account)?;
    let view = api.app.view(consistency, call.context.deadline).await?;
    let urls = api.app.openid_place(&view, account)?.ok_or_else(not_configured)?;
    Ok((view, account, urls))
}

/// Like [`issuer_urls`], but the rows may be leased if `accept` returns something for them. It must have no side effects.
async fn decide_at_issuer<T>(
    api: &Api,
    call: &Call,
    account: &str,
    accept: impl Fn(&View, AccountId) -> Result<Option<T>, Failure> + Send + Sync,
) -> Result<(View, AccountId, Option<T>), Problem> {
    let account = account_id(account)?;
    let judge = |view: &View| -> Result<Option<T>, Problem> {
        api.app.openid_place(view, account)?.ok_or_else(not_configured)?;
        Ok(accept(view, account)?)
    };

    let (view, accepted) = api
        .app
        .read_and_judge(call.protocol_consistency(), call.context.deadline, judge, Option::is_some)
        .await?;
    Ok((view, account, accepted))
}

pub fn not_configured() -> Problem {
    let how = "There is no such account, it is suspended, or an operator has not set the cluster's URL yet: `conclave openid base \
        https://id.example.com`.";
    Problem::new(StatusCode::NOT_FOUND, "openid_not_configured", how)
}

/// The account whose issuer is the address of the cluster itself.
async fn root(api: &Api, call: &Call) -> Result<AccountId, Problem> {
    let deadline = call.context.deadline;
    let rows =
        api.app.cacheable_view(Consistency::Bounded(MAX_STALENESS), metadata::MAX_AGE, deadline).await?;
    let mut base = api.app.openid_base(&rows.view)?;
    if base.as_ref().is_none_or(|base| base.root.is_none()) {
        // Only the newest rows can show that there is none.
        let newest = api.app.view(Consistency::Linearizable, deadline).await?;
        base = api.app.openid_base(&newest)?;
    }
    base.ok_or_else(not_configured)?.root.ok_or_else(|| {
        let how = "The cluster's URL is not the issuer of any account: add /oidc/ACCOUNT to the issuer, or have \
            an operator choose one with `conclave openid base URL --root ACCOUNT`.";
        Problem::new(StatusCode::NOT_FOUND, "no_root_account", how)
    })
}

const CSS: &str = "text/css; charset=utf-8";

async fn style(_: &Api, call: &Call) -> Answer {
    Ok(own_file(call, pages::SHEET.as_str(), CSS))
}

async fn script(_: &Api, call: &Call) -> Answer {
    Ok(own_file(call, include_str!("pages/ui.js"), "text/javascript; charset=utf-8"))
}

/// A file of this release. During an upgrade, a page of another release may request it, and no cache may store it under
/// that name.
fn own_file(call: &Call, body: impl Into<Bytes>, content_type: &'static str) -> Response {
    let encoding = Encoding::for_file(call.headers());
    let mut response = cached(encoding.response(StatusCode::OK, content_type, body.into()));
    if call.query_text().split('/').next() != Some(pages::RELEASE) {
        response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    }
    response
}

/// Lets caches keep a file whose URL contains its release or revision.
fn cached(mut response: Response) -> Response {
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("public, max-age=86400"));
    response
}

/// Redirects a browser.
pub fn redirect(to: &str) -> Result<Response, Problem> {
    let mut response = Response::default();
    *response.status_mut() = StatusCode::SEE_OTHER;
    let to = HeaderValue::from_bytes(to.as_bytes())
        .map_err(|_| Failure::Internal("a URL is not a valid header value"))?;
    response.headers_mut().insert(LOCATION, to);
    Ok(response)
}

/// An address with more parameters in its query.
pub fn with_query(address: &str, parameters: &[(&str, &str)]) -> String {
    let separator = if address.contains('?') { '&' } else { '?' };
    let separator = if parameters.is_empty() { None } else { Some(separator) };
    [address, separator.map(String::from).as_deref().unwrap_or_default(), &encode(parameters)].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_added_to_an_address_keeps_the_rest_of_it() {
        let add = |address| with_query(address, &[("code", "a+b"), ("state", "ü&=")]);
        assert_eq!(add("https://a.example/cb"), "https://a.example/cb?code=a%2Bb&state=%C3%BC%26%3D");
        assert_eq!(add("https://a.example/cb?x=1"), "https://a.example/cb?x=1&code=a%2Bb&state=%C3%BC%26%3D");
        assert_eq!(with_query("https://a.example/cb", &[]), "https://a.example/cb");
    }

    #[test]
    fn pages_are_not_for_scripts_of_other_sites() {
        for route in routes().iter().chain(&well_known_routes()) {
            let is_page = [
                "authorize",
                "sign-in",
                "email-code",
                "start",
                "callback",
                "connect",
                "provider",
                "identities",
                "saml",
                "saml-logout",
                "forward-auth",
                "no-cookies",
                "factor",
                "passkey",
                "link",
                "reset",
                "registration",
                "consent",
                "continue",
                "organization",
                "new-organization",
                "password",
                "factors",
                "apps",
                "device",
                "logout",
                "ui.css",
                "ui.js",
                "brand.css",
                "colors.css",
                "logo",
                "{file}",
                "sign-in-request",
                "change-password",
            ]
            .iter()
            .any(|page| route.pattern.ends_with(&format!("/{page}")));
            assert_eq!(is_shared(route.pattern), !is_page, "{}", route.name);
        }
    }
}
