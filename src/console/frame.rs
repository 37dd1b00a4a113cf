//! Shared parts of all pages: the title, the result of the last change, and error pages.

use askama::Template;
use serde_json::Value;
use warp::http::StatusCode;
use warp::http::header::{HeaderValue, RETRY_AFTER};
use warp::reply::Response;

use super::assets;
use super::navigation::{CLUSTER, Navigation};
pub(super) use super::navigation::{Section, home};
use super::page::Page;
use super::signed_in::{FIELDS, SIGN_IN, SIGN_IN_FIRST};
use crate::api::openid::redirect;
use crate::api::openid::texts::choose;
use crate::api::openid::visit::{cookie, cookie_name, is_secure, set_cookie};
use crate::api::ui::notice::{NOTICE, set_notice_cookie};
use crate::api::{Answer, reply};
use crate::app::openid::IssuerUrls;
use crate::config::VolatilePath;
use crate::domain::AccountId;
use crate::http::problem::{Asked, OUTCOME_UNKNOWN, Problem};
use crate::http::query::all_pairs;

/// The shared parts of a page.
pub(super) struct Frame {
    pub(super) title: String,
    /// The name of the account, as on its sign-in page.
    pub(super) site: String,
    pub(super) account: AccountId,
    pub(super) navigation: Navigation,
    pub(super) notice: Option<Notice>,
    pub(super) is_test_copy: bool,
    /// What anybody can do, for `sign_up_warning.html`.
    pub(super) exposure: Option<String>,
    /// What this node would lose with its container, for `storage_warning.html`.
    pub(super) volatile_paths: Vec<VolatilePath>,
    /// The configuration that has applied the object of this page.
    pub(super) configuration: Option<String>,
    /// The idempotency key, a hidden field: a form that is sent twice acts only once. All forms of a page may share it, because
    /// the address and the fields also identify a request.
    pub(super) once: String,
    /// The base address of the API.
    pub(super) api: String,
    pub(super) style: &'static str,
    pub(super) script: &'static str,
}

/// The result of the last change.
#[derive(Default)]
pub(super) struct Notice {
    pub(super) text: String,
    pub(super) undo: Option<Undo>,
}

/// The form that undoes the change: its address and its fields.
pub(super) struct Undo {
    pub(super) action: String,
    pub(super) fields: Vec<(String, String)>,
}

/// A page for an error, or for a user without a session.
#[derive(Template)]
#[template(path = "message.html", config = "pages/askama.toml")]
struct Message<'p> {
    style: &'static str,
    title: &'p str,
    text: &'p str,
    /// The id of the request in the log.
    request: &'p str,
    sign_in: Option<&'p str>,
    /// A form to send again, after the sign-in if one is needed, with its address.
    retry: Option<(&'p str, Vec<(&'p str, &'p str)>)>,
    /// The page that shows the current state.
    about: Option<String>,
    links: Vec<(&'p str, &'p str)>,
}

/// The member of a problem with the label and URL of each button of its page. The first is the primary one.
pub(super) const LINKS: &str = "links";

/// Scripts and styles may come only from this node, and only our own Trusted Types policy may turn text into markup.
pub(super) const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; \
    font-src 'self'; connect-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'; \
    require-trusted-types-for 'script'; trusted-types console";
/// The code of a problem that only an operator can solve.
pub(super) const NO_ADDRESS: &str = "no_address";

impl Frame {
    pub(super) fn new(page: &Page<'_>, section: Section, title: impl Into<String>) -> Result<Self, Problem> {
        let (account, navigation) = (page.account, Navigation::new(page, section)?);
        let base = page.issuer.endpoints.split("/oidc/").next().unwrap_or_default();
        Ok(Self {
            title: title.into(),
            site: navigation.site.clone(),
            account,
            navigation,
            notice: notice(page),
            is_test_copy: page.app.is_test_copy(),
            exposure: super::cluster::exposure(page, section)?,
            volatile_paths: super::cluster::volatile_paths(page, section)?,
            configuration: super::configurations::owner(page)?,
            once: page.app.draw_id(&page.call.request_once())?.to_string(),
            api: format!("{base}/v1/accounts/{account}"),
            style: assets::STYLE.path(),
            script: assets::SCRIPT.path(),
        })
    }

    /// The URL of an AuthZEN endpoint, such as `evaluation`.
    pub(super) fn authzen_url(&self, endpoint: &str) -> String {
        let base = self.api.rsplit_once("/v1/accounts/").map_or("", |(base, _)| base);
        format!("{base}/access/v1/{endpoint}")
    }

    /// Whether the user may open a section, so that links to its pages work.
    pub(super) fn leads_to(&self, section: Section) -> bool {
        self.navigation.has(section)
    }
}

/// Removes the notice, because this response shows it.
pub(super) fn clear_notice(page: &Page<'_>, response: &mut Response) -> Result<(), Problem> {
    if cookie(page.call, &cookie_name(is_secure(page.issuer), NOTICE)).is_some() {
        set_cookie(response, page.issuer, NOTICE, "", Some(0))?;
    }
    Ok(())
}

/// Sets the notice that the next page shows once.
pub(super) fn set_notice(
    response: &mut Response,
    issuer: &IssuerUrls,
    text: &str,
    undo: Option<Undo>,
) -> Result<(), Problem> {
    let mut fields = Vec::new();
    if let Some(undo) = undo {
        fields.push(("action".to_owned(), undo.action));
        fields.extend(undo.fields);
    }
    set_notice_cookie(response, issuer, text, &fields)
}

/// The notice that the previous response has set.
pub(super) fn notice(page: &Page<'_>) -> Option<Notice> {
    let pairs = all_pairs(cookie(page.call, &cookie_name(is_secure(page.issuer), NOTICE))?);
    let mut notice = Notice::default();
    for (name, value) in pairs {
        match (name.as_str(), &mut notice.undo) {
            ("text", _) => notice.text = value,
            ("action", undo) if value.starts_with("/console/") || value.starts_with("/me/") => {
                *undo = Some(Undo { action: value, fields: Vec::new() });
            }
            (_, Some(undo)) => undo.fields.push((name, value)),
            (_, None) => {}
        }
    }
    Some(notice).filter(|notice| !notice.text.is_empty())
}

/// The error page for a problem. A user without a session is redirected to the sign-in page.
pub(super) fn of_problem(problem: &Problem, asked: &Asked<'_>) -> Response {
    if let Some(response) = super::confinement::render(problem, choose(&[Some(asked.languages)])) {
        return response;
    }

    let sign_in = problem.extra().get(SIGN_IN).and_then(Value::as_str);
    let fields = problem.extra().get(FIELDS).and_then(Value::as_array);
    if let (Some(to), None) = (sign_in, fields) {
        return redirect(to).unwrap_or_default();
    }
    let retry = fields.map(|fields| (asked.path, fields.iter().filter_map(pair).collect()));
    let is_unknown = problem.extra().get(OUTCOME_UNKNOWN) == Some(&Value::Bool(true));
    let is_stale = problem.status() == StatusCode::PRECONDITION_FAILED;
    // The server rejects a large file before the handler of the form sees it.
    let is_large_logo = problem.status() == StatusCode::PAYLOAD_TOO_LARGE
        && asked.path.trim_end_matches("/logo").ends_with("/branding");
    let title = match problem.status() {
        _ if is_large_logo => "This file is too large",
        _ if problem.code() == SIGN_IN_FIRST => "Sign in to continue",
        _ if problem.code() == NO_ADDRESS => "This cluster has no URL yet",
        _ if is_unknown => "The request timed out",
        StatusCode::NOT_FOUND => "Page not found",
        StatusCode::FORBIDDEN => "Access denied",
        StatusCode::PRECONDITION_FAILED => "Someone else has changed this",
        StatusCode::TOO_MANY_REQUESTS => "Too many requests",
        status if status.is_server_error() => "Temporarily unavailable",
        _ => "The request failed",
    };
    // The detail for API clients contains revisions and keys.
    let text = if is_unknown {
        "Your change may or may not have been saved. Check the current state before you try again."
    } else if is_stale && problem.extra().contains_key("revision") {
        "It changed after you opened the page, so nothing was saved. Review the current state and try again."
    } else if is_large_logo {
        super::branding::LOGO_RULE
    } else {
        problem.detail()
    };
    let (style, about) = (
        assets::style_for(asked.path),
        (is_unknown || is_stale || is_large_logo).then(|| page_about(asked.path)),
    );
    let links =
        problem.extra().get(LINKS).and_then(Value::as_array).into_iter().flatten().filter_map(pair).collect();
    let page = Message { style, title, text, request: asked.request_id, sign_in, retry, about, links };
    let mut response = html(problem.status(), &page).unwrap_or_default();
    if let Some(seconds) = problem.seconds_to_wait() {
        response.headers_mut().insert(RETRY_AFTER, HeaderValue::from(seconds));
    }
    response
}

/// The page that shows the subject of a request, by its path.
fn page_about(path: &str) -> String {
    let parts: Vec<&str> = path.split('/').collect();
    match parts.as_slice() {
        ["", "console", "cluster", ..] => CLUSTER.to_owned(),
        ["", "console", account, "bulk", ..] => format!("/console/{account}/users"),
        ["", "console", account, "signing-keys", ..] => format!("/console/{account}/settings"),
        [
            "",
            "console",
            account,
            list @ ("branding" | "consents" | "invitations" | "mail" | "password-source" | "resources"
            | "settings" | "sms"),
            ..,
        ] => {
            format!("/console/{account}/{list}")
        }
        ["", "console", account, "new-access-policy"] => format!("/console/{account}/access-policies"),
        ["", "console", account, "new-application", _] => format!("/console/{account}/applications"),
        ["", "console", account, page] => match page.strip_prefix("new-") {
            Some(kind) => format!("/console/{account}/{kind}s"),
            None => path.to_owned(),
        },
        ["", "console", account, list, id, ..] => format!("/console/{account}/{list}/{id}"),
        _ => "/".to_owned(),
    }
}

/// A field of a form, in the format of [`FIELDS`].
pub(super) fn pair(field: &Value) -> Option<(&str, &str)> {
    Some((field.get(0)?.as_str()?, field.get(1)?.as_str()?))
}

/// Sends a page to a user who is not signed in.
pub(super) fn html(status: StatusCode, page: &impl Template) -> Answer {
    reply::page(status, page, POLICY)
}

#[cfg(test)]
mod tests {
    use http_body_util::BodyExt;

    use super::*;

    #[tokio::test]
    async fn whoever_cannot_know_what_was_done_is_led_to_where_it_shows() {
        let unknown = Problem::unavailable("late", "Use the same key.", 1).with(OUTCOME_UNKNOWN, true);
        let stale = Problem::precondition_failed("role/clerk is at revision 8, not 7.").with("revision", 8);
        for (path, about) in [
            ("/console/1/users/2/disable", "/console/1/users/2"),
            ("/console/1/service-accounts/2/keys/3/revoke", "/console/1/service-accounts/2"),
            ("/console/1/new-service-account", "/console/1/service-accounts"),
            ("/console/1/bulk/run", "/console/1/users"),
            ("/console/1/signing-keys/replace", "/console/1/settings"),
            ("/console/1/mail/texts/invitation/en", "/console/1/mail"),
            ("/console/1/audit", "/console/1/audit"),
            ("/console/1/resources/edit", "/console/1/resources"),
            ("/console/cluster/members/2/remove", "/console/cluster"),
            ("//evil.example/me", "/"),
        ] {
            for problem in [&unknown, &stale] {
                let response = of_problem(problem, &Asked { path, ..Asked::default() });
                let page = response.into_body().collect().await.unwrap().to_bytes();
                let page = String::from_utf8(page.to_vec()).unwrap();
                assert!(page.contains(&format!("href=\"{about}\">View current state")), "{path}: {page}");
                assert!(!page.contains("same key") && !page.contains("revision"), "{page}");
            }
        }
        // The typed values are not lost either.
        let fields = vec![vec!["once", "a-form"], vec!["name", "ben"]];
        let asked = Asked { path: "/console/1/new-user", ..Asked::default() };
        let page = of_problem(&unknown.with(FIELDS, fields), &asked).into_body().collect().await.unwrap();
        let page = String::from_utf8(page.to_bytes().to_vec()).unwrap();
        for shown in ["name=\"name\" value=\"ben\"", "Try again", "href=\"/console/1/users\" target"] {
            assert!(page.contains(shown), "{shown}: {page}");
        }
    }
}
