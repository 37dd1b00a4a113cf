//! Authenticates the user of a page: the browser session of the OpenID Provider becomes a caller with the user's own permissions.
//!
//! The session is looked up after a linearizable read. The user must sign in again after 12 hours, or after an hour without
//! opening a page. Forms are accepted only from the cluster's own origin (CSRF protection).

use std::cmp::Reverse;

use conclave_cluster::state::View;
use serde_json::Value;
use warp::http::header::{AUTHORIZATION, COOKIE, HeaderName, HeaderValue, ORIGIN};
use warp::http::{HeaderMap, StatusCode};
use warp::reply::Response;

use super::{confinement, withheld};
use crate::api::Api;
use crate::api::access::{Access, Authorized};
use crate::api::call::Call;
use crate::api::limits::LimitClass;
use crate::api::openid::visit::{cookie, cookie_name, is_secure, set_cookie};
use crate::api::openid::{issuer_urls, with_query};
use crate::api::signed::account_id;
use crate::app::openid::IssuerUrls;
use crate::app::openid::authorize::Browser;
use crate::app::{App, Caller, Failure, Request};
use crate::auth::token;
use crate::domain::openid::own_page;
use crate::domain::{AccountId, Lifetime, Principal, Rejection, Timestamp, session};
use crate::http::problem::Problem;
use crate::http::{limit, query};
use crate::replica::Consistency;

/// A user with a browser session, on a page of the account.
#[derive(Debug)]
pub(super) struct SignedIn {
    /// Rows as new as the request.
    pub(super) view: View,
    pub(super) account: AccountId,
    pub(super) issuer: IssuerUrls,
    pub(super) browser: Browser,
    pub(super) caller: Caller,
    /// The sealed time of this request, for a cookie. `None` if a page refreshes itself.
    used: Option<String>,
}

/// The code of the problem that redirects to the sign-in page.
pub(super) const SIGN_IN_FIRST: &str = "sign_in_first";
/// The member of that problem with the address of the sign-in page.
pub(super) const SIGN_IN: &str = "sign_in";
/// The member of that problem with the fields of a form that was not accepted.
pub(super) const FIELDS: &str = "fields";
/// The hidden field with the idempotency key: a form that is sent twice acts only once.
pub(super) const ONCE: &str = "once";

/// The maximum age of a sign-in for the console. A session may last for weeks, but the user must sign in again after this time.
pub(super) const LONGEST: Lifetime = Lifetime::from_secs(12 * 3600);
/// The maximum time since the user last opened a page of the console. After it, the user must sign in again too.
const UNUSED: Lifetime = Lifetime::from_secs(3600);
/// The header of requests by which pages refresh themselves. They do not show that a user is present.
const REFRESH: HeaderName = HeaderName::from_static("conclave-refresh");

impl Authorized for SignedIn {
    const ACCESS: Access = Access::Open;

    /// 401 `sign_in_first` without a session, 403 for a form of another site. Pages without an account in the path are those of
    /// the cluster, whose operators are users of the account `default`.
    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let account = match call.parameter("account") {
            "" => AccountId::DEFAULT.to_string(),
            named => named.to_owned(),
        };
        let found = match issuer_urls(api, call, &account, Consistency::Linearizable).await {
            Ok((view, account, issuer)) => Self::by_rows(api, call, view, account, issuer),
            Err(problem) => Err(keep_own_form(api, call, problem)),
        };
        found.or_else(|problem| Self::once_more(api, call, &account).ok_or(problem))
    }
}

impl SignedIn {
    /// The signed-in user, by these rows.
    pub(super) fn by_rows(
        api: &Api,
        call: &Call,
        view: View,
        account: AccountId,
        issuer: IssuerUrls,
    ) -> Result<Self, Problem> {
        // This check comes first: the page that asks for a sign-in keeps the fields of the form, and its button sends them from
        // our own page.
        check_form(call, &issuer.endpoints)?;
        let secret = cookie(call, &cookie_name(is_secure(&issuer), account.as_str()));
        let browser = match secret {
            Some(secret) => api.app.browser(&view, account, secret)?,
            None => None,
        };
        let now = api.app.now(&view);
        let used = cookie(call, &cookie_name(is_secure(&issuer), &used_name(account))).unwrap_or_default();
        let signed_out = || sign_in_first(call, &issuer, account, "You are signed out.", false);
        let browser =
            browser.filter(|browser| is_usable((&view, account), browser, now)).ok_or_else(signed_out)?;
        if now >= api.app.last_use(&view, account, &browser, used)?.plus(UNUSED) {
            return Err(signed_out());
        }
        count(api, call, secret.unwrap_or_default())?;
        let caller = api.app.browser_caller(&view, account, browser.session.id, call.address())?;
        call.comes_from_caller(&caller);
        let used = if is_refresh(call) { None } else { Some(api.app.seal_use(&view, account, &browser)?) };

        let signed = Self { view, account, issuer, browser, caller, used };
        confinement::check(call, &signed)?;
        withheld::check(call, &signed)?;
        Ok(signed)
    }

    /// Authenticates a form that is sent twice, as by a double click, if the first request ended the user's session or closed the
    /// account. So the second request gets the first response too.
    fn once_more(api: &Api, call: &Call, account: &str) -> Option<Self> {
        if !call.route.starts_with("POST ") {
            return None;
        }
        let (account, view) = (account_id(account).ok()?, api.app.cluster.view());
        let is_secure = api.app.openid_address()?.starts_with("https://");
        let secret = cookie(call, &cookie_name(is_secure, account.as_str()))?;
        let ended = session::pointer(&view, account, &token::refresh_hash(secret)).ok()??.session;
        let principal = session::find(&view, account, ended).ok()??.value.principal;
        let request = request_by(call, account, &principal).ok()?;
        let before = api.app.rows_found_first(&view, &request)?;
        // If another request ended the session, the user is signed out.
        let after = view.as_of(before.revision() + 1).ok()?;
        if api.app.browser(&after, account, secret).ok()?.is_some() {
            return None;
        }
        let issuer = api.app.openid_place(&before, account).ok()??;
        Self::by_rows(api, call, before, account, issuer).ok()
    }

    /// Sets the cookie with the time of the last use.
    pub(super) fn remember_use(&self, response: &mut Response) -> Result<(), Problem> {
        let Some(used) = &self.used else { return Ok(()) };
        set_cookie(response, &self.issuer, &used_name(self.account), used, Some(UNUSED.seconds()))
    }

    /// The problem for a failed change. It offers a sign-in if the change needs a newer one.
    pub(super) fn problem(&self, call: &Call, failure: Failure) -> Problem {
        if let Failure::Rejected(rejection) = &failure
            && rejection.is_by_policy()
        {
            return withheld::explain(call, self, rejection.clone(), true);
        }

        // The console asks for no email codes. Users who could enter one to remove a factor have a passkey.
        let needs_factor =
            matches!(failure, Failure::Rejected(Rejection::ProofTooOld | Rejection::AddressUnproven));
        let why = if needs_factor {
            "Show your second factor once more: this change needs a sign-in of the last 10 minutes."
        } else if failure == Failure::SignInAgain {
            "Sign in once more: this change needs a sign-in of the last 10 minutes."
        } else if failure == Failure::Rejected(Rejection::Unauthenticated) {
            "Your session has ended."
        } else {
            let problem = Problem::from(failure);
            // The form itself is valid. If it is sent again, it acts, or gets the lost response.
            return if problem.status().is_server_error() {
                keep_form(call, problem, false)
            } else {
                problem
            };
        };
        sign_in_first(call, &self.issuer, self.account, why, true)
    }
}

/// The request of a form, with the field [`ONCE`] as its idempotency key.
pub(super) fn request_by(call: &Call, account: AccountId, principal: &Principal) -> Result<Request, Problem> {
    let (once, _) = query::split_off(call.form_text()?, ONCE);
    let Some(once) = once.first() else { return Ok(call.request_once()) };
    // The same fields at another address concern another resource.
    let content = format!("{}?{}", call.path(), call.form_text()?);
    let (request, whose) = (call.request_once(), principal.to_string());
    Ok(request.keyed(account.as_str(), &whose, once, call.route, content.as_bytes()).attempt(0))
}

/// Whether this request refreshes a page automatically.
pub(super) fn is_refresh(call: &Call) -> bool {
    call.headers().contains_key(REFRESH)
}

/// Counts a page against the rate limit for `/v1`. The API counts by token; this counts by browser session, identified by the
/// secret in its cookie.
fn count(api: &Api, call: &Call, secret: &str) -> Result<(), Problem> {
    let session = HeaderValue::from_str(secret).map(|secret| (AUTHORIZATION, secret));
    let headers: HeaderMap = session.into_iter().collect();
    match api.limits.take(LimitClass::Native, &headers, call.context.source) {
        Ok(None) => Ok(()),
        Ok(Some(left)) => {
            call.request_once().tell_left(left);
            Ok(())
        }
        Err(exceeded) => {
            api.app.counts().limited(LimitClass::Native.name());
            call.request_once().tell_left(exceeded.allowance);
            Err(keep_form(call, limit::exceeded(exceeded), false))
        }
    }
}

/// The name of the cookie with the time of the last use.
fn used_name(account: AccountId) -> String {
    format!("used-{account}")
}

/// A sign-in on an application's own page is only for applications.
fn is_usable((rows, account): (&View, AccountId), browser: &Browser, now: Timestamp) -> bool {
    now < browser.authenticated_at.plus(LONGEST) && !own_page::has_opened(rows, account, browser.session.id)
}

/// All users with a session in this browser, each in another account. The latest sign-in comes first.
pub(super) fn all_here(api: &Api, call: &Call, view: &View, is_secure: bool) -> Result<Vec<Caller>, Problem> {
    let mut found = Vec::new();
    for (account, secret) in cookies(call, is_secure) {
        let browser = api.app.browser(view, account, secret)?;
        if let Some(browser) =
            browser.filter(|browser| is_usable((view, account), browser, api.app.now(view)))
        {
            let caller = api.app.browser_caller(view, account, browser.session.id, call.address())?;
            found.push((browser.authenticated_at, caller));
        }
    }
    found.sort_by_key(|(at, _)| Reverse(*at));
    Ok(found.into_iter().map(|(_, caller)| caller).collect())
}

/// The accounts for which this browser has a cookie, with the secret in it. The session may have ended.
pub(super) fn cookies(call: &Call, is_secure: bool) -> Vec<(AccountId, &str)> {
    cookies_in(call.headers(), is_secure)
}

/// Whether a request has the cookie of a browser session, by the rows of this node. It does not replace authentication.
pub(super) fn has_session(app: &App, headers: &HeaderMap) -> bool {
    let (view, is_secure) =
        (app.cluster.view(), app.openid_address().is_some_and(|url| url.starts_with("https://")));
    let mut all = cookies_in(headers, is_secure).into_iter();
    all.any(|(account, secret)| matches!(app.browser(&view, account, secret), Ok(Some(_))))
}

fn cookies_in(headers: &HeaderMap, is_secure: bool) -> Vec<(AccountId, &str)> {
    let prefix = cookie_name(is_secure, "");
    let all = headers.get_all(COOKIE).iter().filter_map(|value| value.to_str().ok());
    let pairs = all.flat_map(|text| text.split(';')).filter_map(|pair| pair.trim().split_once('='));
    let own = pairs.filter(|(_, secret)| !secret.is_empty()).filter_map(|(name, secret)| {
        Some((AccountId::parse(name.strip_prefix(prefix.as_str())?).ok()?, secret))
    });
    own.collect()
}

/// Redirects to the sign-in page, and from there back to a page. The response keeps a form, see [`keep_form`].
fn sign_in_first(
    call: &Call,
    issuer: &IssuerUrls,
    account: AccountId,
    why: &str,
    is_rejected: bool,
) -> Problem {
    ask_for_sign_in(call, sign_in_url(call, issuer, account, "console"), why, is_rejected)
}

/// The sign-in page that leads back to the page of this request. `page` selects the kind of sign-in.
pub(super) fn sign_in_url(call: &Call, issuer: &IssuerUrls, account: AccountId, page: &str) -> String {
    let here = match call.query_text() {
        "" => call.path(),
        query => format!("{}?{query}", call.path()),
    };
    let is_form = call.route.starts_with("POST ");
    // The response itself contains the form to send again, so the sign-in in the new tab only needs a page to end on.
    let area = if here.starts_with("/me/") { "me" } else { "console" };
    let back = if is_form { format!("/{area}/{account}/signed-in") } else { here };
    with_query(&format!("{}/sign-in", issuer.endpoints), &[("page", page), ("to", &back)])
}

pub(super) fn ask_for_sign_in(call: &Call, sign_in: String, why: &str, is_rejected: bool) -> Problem {
    let problem = Problem::new(StatusCode::UNAUTHORIZED, SIGN_IN_FIRST, why).with(SIGN_IN, sign_in);
    keep_form(call, problem, is_rejected)
}

/// Keeps the fields of a form in the response, so that a button can send it again. `is_rejected` means that its command was
/// decided.
pub(super) fn keep_form(call: &Call, problem: Problem, is_rejected: bool) -> Problem {
    if !call.route.starts_with("POST ") {
        return problem;
    }
    problem.with(FIELDS, kept(call.form_text().unwrap_or_default(), is_rejected))
}

/// The same if this node could not authenticate the user, for example without a leader. Fields from another site are not
/// returned.
pub(super) fn keep_own_form(api: &Api, call: &Call, problem: Problem) -> Problem {
    let is_ours = || api.app.openid_address().is_some_and(|here| is_own_form(call, &here));
    if problem.status().is_server_error() && is_ours() { keep_form(call, problem, false) } else { problem }
}

/// The fields of a form. Passwords and other secrets are not returned: without a value, the user types them again. With
/// [`ONCE`] among the fields, the button acts only once too. A rejection is stored under that idempotency key, so the form gets
/// another key after one.
fn kept(form: &str, is_rejected: bool) -> Vec<Value> {
    let is_secret = |name: &str| matches!(name, "client_secret" | "private_key" | "token");
    // An empty secret keeps the stored one, so the page must not ask for it.
    let given =
        query::all_pairs(form).into_iter().filter(|(name, value)| !(is_secret(name) && value.is_empty()));
    let kept = given.map(|(name, mut value)| {
        if name.contains("password") || name == "header_value" || is_secret(&name) {
            value.clear();
        } else if is_rejected && name == ONCE {
            value.push_str("-again");
        }
        Value::from(vec![name, value])
    });
    kept.collect()
}

/// Rejects a form of another site. `here` is an address of this cluster.
pub(super) fn check_form(call: &Call, here: &str) -> Result<(), Problem> {
    if !call.route.starts_with("POST ") || is_own_form(call, here) {
        return Ok(());
    }
    // The user may also have typed the address of a node and signed in there.
    let base = here.split("/oidc/").next().unwrap_or_default();
    let how = format!("This form came from another site. Nothing was changed. Open {base} and try again.");
    Err(Problem::forbidden("foreign_form", how))
}

/// Whether a form comes from one of our own pages. All browsers that can show the console send one of the two headers.
fn is_own_form(call: &Call, here: &str) -> bool {
    let header = |name: HeaderName| call.headers().get(name).and_then(|value| value.to_str().ok());
    match (header(HeaderName::from_static("sec-fetch-site")), header(ORIGIN)) {
        (Some(site), _) => site == "same-origin",
        (None, Some(origin)) => {
            here.strip_prefix(origin).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        }
        (None, None) => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_form_that_is_sent_again_counts_once_and_is_another_request_after_a_refusal() {
        let form = "once=a&name=ann&new_password=hunter2&email=";
        for (is_rejected, once) in [(false, "a"), (true, "a-again")] {
            let fields = [["once", once], ["name", "ann"], ["new_password", ""]].map(|field| json!(field));
            assert_eq!(kept(form, is_rejected), fields);
        }
    }
}
