//! `/forward-auth/{account}/{client}`: a reverse proxy asks whether it may pass a request on to an application.
//!
//! The proxy's configuration names the client, so a forged `Host` cannot select a weaker one. Only status 200 lets a request
//! pass. A check sees every acknowledged revocation, writes nothing, and counts against no rate limit. It reveals only the
//! identity behind the cookie or token that it shows, so only `sends_address` requires a trusted proxy.

pub mod configuration;
mod forwarded;
mod response;

use std::net::IpAddr;
use std::pin::pin;

use bytes::Bytes;
use conclave_cluster::state::View;
use warp::Filter;
use warp::filters::BoxedFilter;
use warp::http::{HeaderMap, Method};
use warp::path::FullPath;
use warp::reply::{Reply, Response};

use super::budget::run_within_budget;
use super::call::Call;
use super::openid::visit::cookie_name;
use super::openid::with_query;
use super::{Answer, Api};
use crate::app::admit::Left;
use crate::app::openid::IssuerUrls;
use crate::app::openid::proxy::{Identity, NoSite, Site, Start, Visitor, new_nonce};
use crate::app::read_budget::BudgetClass;
use crate::domain::access_policy::{self, Unmet};
use crate::domain::openid::proxy::{CALLBACK, SIGN_OUT, allows_preflights, sends_address};
use crate::domain::session::Session;
use crate::domain::{Actor, SessionId};
use crate::http::context::{Context, context};
use crate::http::metrics::Endpoint;
use crate::http::path::is_canonical;
use crate::http::problem::Problem;
use crate::http::query::all_pairs;
use crate::replica::Consistency;
use forwarded::{Forwarded, cookie, visitor_address};

pub(super) const PREFIX: &str = "/forward-auth";
const ROUTE: &str = "GET /forward-auth/{account}/{client}";
const PATTERN: &str = "/forward-auth/{account}/{client}";

/// All clients of an origin share the nonce cookie.
const NONCE: &str = "proxy-nonce";
/// A longer URL would not fit into the redirects of a sign-in, which then returns to `/`.
const MAX_TARGET_BYTES: usize = 4 * 1_024;

/// Answers any method and any query: both may be the visitor's.
pub(super) fn filter(api: Api) -> BoxedFilter<(Response,)> {
    let raw_query = warp::query::raw().map(Some).or(warp::any().map(|| None)).unify();
    context()
        .and(warp::method())
        .and(warp::path::full())
        .and(warp::header::headers_cloned())
        .and(raw_query)
        .then(
            move |context: Context,
                  method: Method,
                  path: FullPath,
                  headers: HeaderMap,
                  query: Option<String>| {
                let api = api.clone();
                async move {
                    let call =
                        Call::new(context, ROUTE, Left::default(), Vec::new(), headers, None, Bytes::new());
                    let answer =
                        match Forwarded::parse(&method, path.as_str(), query.as_deref(), call.headers()) {
                            Ok(request) => answer_within_budget(&api, &call, &request).await,
                            Err(problem) => Err(problem),
                        };
                    let mut response = answer.unwrap_or_else(Reply::into_response);
                    response.extensions_mut().insert(Endpoint(PATTERN));
                    response
                }
            },
        )
        .boxed()
}

async fn answer_within_budget(api: &Api, call: &Call, request: &Forwarded) -> Answer {
    // The request may be a sign-out.
    run_within_budget(api, call, BudgetClass::Write, pin!(answer(api, call, request))).await
}

async fn answer(api: &Api, call: &Call, request: &Forwarded) -> Answer {
    let deadline = call.context.deadline;
    if matches!(request.path(), CALLBACK | SIGN_OUT) {
        let view = api.app.view(Consistency::Linearizable, deadline).await?;
        let (check, site) = begin_check(api, call, request, view)?;
        // Boxed, so that the future of every check does not grow.
        return if request.path() == CALLBACK {
            Box::pin(check.callback(&site)).await
        } else {
            Box::pin(check.sign_out(&site)).await
        };
    }

    let judge = |view: &View| {
        let (check, site) = begin_check(api, call, request, view.clone())?;
        let caller = check.caller(&site)?;
        Ok::<_, Problem>((check, site, caller))
    };
    let (_, (check, site, caller)) = api
        .app
        .read_and_judge(call.protocol_consistency(), deadline, judge, |(_, _, caller)| {
            !caller.has_bad_credential
        })
        .await?;
    check.decide(&site, &caller)
}

fn begin_check<'c>(
    api: &'c Api,
    call: &'c Call,
    request: &'c Forwarded,
    view: View,
) -> Result<(Check<'c>, Site), Problem> {
    let Some(urls) = api.app.openid_place(&view, request.account)? else {
        let detail =
            "There is no such account, it is suspended, or an operator has not set the cluster's URL yet.";
        return Err(Problem::forbidden("unknown_client", detail));
    };
    let site = match Site::find(&view, request.account, &request.client, &request.origin)? {
        Ok(site) => site,
        Err(NoSite::Client) => {
            let detail =
                format!("The client `{}` does not exist, is disabled, or has no `proxy`.", request.client);
            return Err(Problem::forbidden("unknown_client", detail));
        }
        Err(NoSite::Origin) => {
            let detail =
                format!("`{}` is not in `proxy.origins` of the client `{}`.", request.origin, request.client);
            return Err(Problem::forbidden("unknown_origin", detail));
        }
    };
    response::reject_forged_headers(call.headers())?;
    Ok((Check { api, call, request, view, urls }, site))
}

/// What the cookie and the token of a request show.
struct SiteCaller {
    visitor: Visitor,
    is_by_cookie: bool,
    /// Whether one of them is not valid, which a leased view cannot decide.
    has_bad_credential: bool,
}

/// One question of a proxy.
struct Check<'c> {
    api: &'c Api,
    call: &'c Call,
    request: &'c Forwarded,
    view: View,
    urls: IssuerUrls,
}

impl Check<'_> {
    fn decide(&self, site: &Site, caller: &SiteCaller) -> Answer {
        let mut unmet = None;
        match caller.visitor {
            Visitor::Admitted(principal, session) => {
                unmet = self.find_unmet(site, session, caller.is_by_cookie)?;
                if unmet.is_none() {
                    return response::allow(&site.identity(&self.view, &principal)?);
                }
            }
            Visitor::Denied(principal, session) => {
                self.api.app.record_proxy_denial(
                    site,
                    Actor::SignedIn { principal, session },
                    self.call.origin(),
                );
            }
            Visitor::Anonymous | Visitor::Unknown => {}
        }

        let path = self.request.path();
        // An application may cut the path at `#`, and so read `/public/..#` as `/`.
        if site.settings.is_public(path) && is_canonical(path) && !path.contains('#') {
            return response::allow(&Identity::default());
        }
        if self.request.is_preflight && allows_preflights(&self.view, site.account, &site.client.id) {
            return response::allow(&Identity::default());
        }
        if self.request.is_navigation {
            return self.start(site, &self.request.target, false);
        }
        if unmet == Some(Unmet::Deny) {
            return Err(self.policy_denial());
        }
        Err(Problem::unauthenticated("sign_in_required", "Open this application in a browser to sign in."))
    }

    /// What the access policies of the site miss in this request.
    fn find_unmet(
        &self,
        site: &Site,
        session: SessionId,
        is_by_cookie: bool,
    ) -> Result<Option<Unmet>, Problem> {
        if !access_policy::has_any(&self.view, site.account)
            || (is_by_cookie && !self.has_moved(site, session)?)
        {
            return Ok(None);
        }
        Ok(self.api.app.find_unmet_at_proxy(
            &self.view,
            site,
            session,
            self.address(),
            &self.call.origin(),
        )?)
    }

    /// Whether another address counts than the one at which a live session has passed the policies already.
    fn has_moved(&self, site: &Site, session: SessionId) -> Result<bool, Problem> {
        if !sends_address(&self.view, site.account, &site.client.id) {
            return Ok(false);
        }
        let terms = access_policy::sessions::terms_of(&self.view, site.account, session)?;
        Ok(!terms.addresses.contains(&self.address()))
    }

    fn address(&self) -> Option<IpAddr> {
        visitor_address(self.call.headers(), self.call.address())
    }

    fn policy_denial(&self) -> Problem {
        let address = self.address().map_or_else(|| "unknown".to_owned(), |known| known.to_string());
        Problem::forbidden(
            "denied_by_policy",
            format!("An access policy denies this request. Its IP address is {address}."),
        )
    }

    /// An `Authorization` header that is not ours belongs to the application, and is ignored.
    fn caller(&self, site: &Site) -> Result<SiteCaller, Problem> {
        if let Some(session) = self.session(site)? {
            return Ok(SiteCaller {
                visitor: Visitor::Admitted(session.principal, session.id),
                is_by_cookie: true,
                has_bad_credential: false,
            });
        }

        let visitor = match self.call.bearer_if_any() {
            Ok(Some(token)) => self.api.app.proxy_bearer(&self.view, site, token)?,
            Ok(None) | Err(_) => Visitor::Anonymous,
        };
        let has_cookie = cookie(self.call.headers(), &self.session_cookie(site)).is_some();
        Ok(SiteCaller {
            visitor,
            is_by_cookie: false,
            has_bad_credential: has_cookie || matches!(visitor, Visitor::Unknown),
        })
    }

    fn session(&self, site: &Site) -> Result<Option<Session>, Problem> {
        let Some(value) = cookie(self.call.headers(), &self.session_cookie(site)) else { return Ok(None) };
        Ok(self.api.app.proxy_session(&self.view, site, value)?)
    }

    /// Redirects to the hosted pages. An existing nonce stays, so that sign-ins in other tabs remain valid.
    fn start(&self, site: &Site, target: &str, is_retry: bool) -> Answer {
        let name = self.nonce_cookie();
        let known = cookie(self.call.headers(), &name);
        let nonce = known.map_or_else(new_nonce, |nonce| Ok(nonce.to_owned()))?;
        let target = if target.len() <= MAX_TARGET_BYTES { target } else { "/" };
        let sealed =
            self.api.app.start_proxy_sign_in(&self.view, site, Start { nonce: &nonce, target, is_retry })?;
        let cookie = known.is_none().then_some((name.as_str(), nonce.as_str()));
        response::redirect(self.request, &self.hosted("forward-auth", &[("r", &sealed)]), cookie)
    }

    async fn callback(&self, at: &Site) -> Answer {
        let parameters = all_pairs(self.request.query());
        let parameter =
            |name: &str| parameters.iter().find(|(found, _)| found == name).map(|(_, value)| value.as_str());
        if parameter("error").is_some() {
            return Err(Problem::forbidden("access_denied", "The sign-in to this application was denied."));
        }
        // Anybody can write `state`. After the origin, a text that begins with `/` cannot name another host.
        let is_target =
            |text: &&str| text.starts_with('/') && text.bytes().all(|byte| byte.is_ascii_graphic());
        let target = parameter("state").filter(is_target).unwrap_or("/");
        let back = format!("{}{target}", at.origin);
        let callback = self.api.app.proxy_callback(&self.view, at, parameter("code").unwrap_or_default())?;
        let site = callback.as_ref().map_or(at, |callback| &callback.site);
        // Another tab has signed in, or the back button repeats the callback. Redeeming a code again would end its session.
        if let Some(session) = self.session(site)?
            && self.find_unmet(site, session.id, true)?.is_none()
        {
            return response::redirect(self.request, &back, None);
        }
        let Some(callback) = &callback else { return self.start(site, target, true) };
        if self.api.app.denies_callback(&self.view, callback, self.address(), &self.call.origin())? {
            return Err(self.policy_denial());
        }

        let nonce = cookie(self.call.headers(), &self.nonce_cookie()).unwrap_or_default();
        let request = self.call.request_once();
        match self.api.app.redeem_proxy_code(callback, nonce, &request).await? {
            Some(value) => {
                response::redirect(self.request, &back, Some((&self.session_cookie(site), &value)))
            }
            None if callback.is_retry() => {
                response::redirect(self.request, &self.hosted("no-cookies", &[]), None)
            }
            None => self.start(site, target, true),
        }
    }

    /// Any site can link here, so the browser's session ends only after the hosted page has asked.
    async fn sign_out(&self, site: &Site) -> Answer {
        if let Some(session) = self.session(site)? {
            let request = self.call.request_once();
            self.api.app.end_proxy_session(site, session.id, &request).await?;
        }
        let page = self.hosted("logout", &[("client_id", site.client.id.as_str())]);
        response::redirect(self.request, &page, Some((&self.session_cookie(site), "")))
    }

    fn hosted(&self, page: &str, parameters: &[(&str, &str)]) -> String {
        with_query(&format!("{}/{page}", self.urls.endpoints), parameters)
    }

    fn session_cookie(&self, site: &Site) -> String {
        cookie_name(self.request.is_secure(), &format!("app-{}", site.client.id))
    }

    fn nonce_cookie(&self) -> String {
        cookie_name(self.request.is_secure(), NONCE)
    }
}
