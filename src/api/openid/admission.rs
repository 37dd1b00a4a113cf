//! Applies access rules and policies to a signed-in browser, and shows the page for a user who does not pass them.
//!
//! A denied user is never redirected to the application: it would send the user back, in a loop.

use std::net::IpAddr;

use askama::Template;
use warp::http::StatusCode;
use warp::reply::Response;

use super::authorize::signed_in_as;
use super::pages::Frame;
use super::providers::of_organization;
use super::texts::fill;
use super::visit::Visit;
use super::{redirect, with_query};
use crate::Answer;
use crate::app::openid::assurance::Assurance;
use crate::app::openid::authorize::Browser;
use crate::domain::GroupId;
use crate::domain::access_policy::{Authenticated, Unmet};
use crate::domain::openid::access::{self, Denial};
use crate::domain::openid::client::ClientId;
use crate::domain::openid::client_case::ClientCase;
use crate::domain::openid::options;
use crate::domain::openid::session::CODE_LIFETIME;
use crate::domain::organization::access::Obstacle as OfOrganization;
use crate::domain::sign_in::{Kind, allows};
use crate::domain::{Label, Principal, access_request};
use crate::http::problem::Problem;

/// An application that a browser wants to use.
pub(super) struct Admission<'a> {
    pub(super) client: &'a ClientId,
    pub(super) name: &'a str,
    /// The rules of the clients that own these resources apply too.
    pub(super) resources: &'a [Label],
    /// The assurance that the request itself requires.
    pub(super) required: Assurance,
    /// Whether the user has signed in for this very request. The sign-in form is then only offered, not shown again.
    pub(super) has_signed_in: bool,
    /// Where the application will be used: at the browser's address, or at a device's.
    pub(super) used_from: Option<IpAddr>,
    pub(super) organization: Option<GroupId>,
}

/// Why a browser may not continue.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Obstacle {
    NotAdmitted,
    DeniedByPolicy,
    /// A policy requires a more recent sign-in.
    OldSession,
    /// The user has a factor of this level, but has not used it in this session.
    WeakSession(Assurance),
    /// The user has no factor of this level.
    NoFactor(Assurance),
    /// The session comes from an organization's provider, and the request is not for that organization.
    Confined,
    /// The user is no member of the requested organization, or there is no such organization.
    NotMember,
    /// The application requires an organization, and the user has none.
    NoOrganization,
    /// The user must sign in at the provider of the organization.
    NeedsSso,
}

#[derive(Template)]
#[template(path = "denied.html", config = "openid/pages/askama.toml")]
pub(super) struct Denied<'p> {
    pub(super) frame: Frame,
    pub(super) title: String,
    pub(super) text: Option<&'p str>,
    /// The URL and the text of the button that solves the problem.
    pub(super) remedy: Option<(String, &'p str)>,
    /// The other ways on: see [`list_links`].
    pub(super) links: Vec<(String, &'static str)>,
    pub(super) signed_in_as: String,
    pub(super) other_account: &'p str,
}

/// The URL and the text of each link that a denial page has: the application's contact, and My apps.
pub(super) fn list_links(
    visit: &Visit<'_>,
    client: &ClientId,
) -> Result<Vec<(String, &'static str)>, Problem> {
    let contact = options::contact_url(&visit.view, visit.account, client)?;
    let contact = contact.map(|url| (url.to_string(), visit.texts.contact_support));
    let my_apps = (format!("{}/applications", visit.me()), visit.texts.my_apps);
    Ok(contact.into_iter().chain([my_apps]).collect())
}

impl Admission<'_> {
    /// The response for a browser that may not continue; `None` if it may. `sign_in` gives the URL of a sign-in form that asks
    /// for a second factor, also on a remembered device, and then continues the request.
    pub(super) fn check(
        &self,
        visit: &Visit<'_>,
        browser: &Browser,
        sign_in: impl FnOnce() -> Result<String, Problem>,
    ) -> Result<Option<Response>, Problem> {
        let Some(obstacle) = self.obstacle(visit, browser)? else { return Ok(None) };
        self.respond(visit, browser, obstacle, &sign_in()?).map(Some)
    }

    pub(super) fn respond(
        &self,
        visit: &Visit<'_>,
        browser: &Browser,
        obstacle: Obstacle,
        sign_in: &str,
    ) -> Answer {
        if let (Obstacle::NeedsSso, Some(organization)) = (obstacle, self.organization) {
            return of_organization::lead_to_sso(visit, organization, sign_in);
        }
        if matches!(obstacle, Obstacle::WeakSession(_) | Obstacle::Confined) && !self.has_signed_in {
            return redirect(sign_in);
        }
        self.page(visit, browser, obstacle, sign_in)
    }

    /// Decides, and records a denial in the audit log. A request for a new sign-in, or for a factor that the user has, is no denial.
    pub(super) fn obstacle(&self, visit: &Visit<'_>, browser: &Browser) -> Result<Option<Obstacle>, Problem> {
        let app = &visit.api.app;
        let usage = ClientCase {
            who: browser.session.principal,
            client: self.client,
            resources: self.resources,
            assurance: browser.assurance,
            addresses: [self.used_from, visit.call.address()],
            authenticated: Authenticated::At(browser.authenticated_at),
            organization: self.organization,
            via: browser.session.method.via().map(|via| via.provider),
            now: app.now(&visit.view),
        };
        let by_request = || {
            (browser.assurance < self.required).then(|| Denial::Assurance(self.client.clone(), self.required))
        };
        let denial = usage.denial(&visit.view, visit.account)?.or_else(by_request);

        let obstacle = match denial.as_ref().map(Denial::unmet) {
            None => self.is_stale(visit, browser, &usage)?.then_some(Obstacle::OldSession),
            Some(Unmet::MaxAge(_)) => Some(Obstacle::OldSession),
            Some(Unmet::Assurance(level)) if level <= browser.within_reach => {
                Some(Obstacle::WeakSession(level))
            }
            Some(Unmet::Assurance(level)) => Some(Obstacle::NoFactor(level)),
            Some(Unmet::Deny) if let Some(Denial::Organization(_, cause)) = &denial => Some(match cause {
                OfOrganization::Confined => Obstacle::Confined,
                OfOrganization::Missing => Obstacle::NoOrganization,
                OfOrganization::NeedsSso => Obstacle::NeedsSso,
                OfOrganization::NotMember | OfOrganization::Assurance(_) => Obstacle::NotMember,
            }),
            Some(Unmet::Deny) if matches!(denial, Some(Denial::Policy(..))) => Some(Obstacle::DeniedByPolicy),
            Some(Unmet::Deny) => Some(Obstacle::NotAdmitted),
        };
        if !matches!(
            obstacle,
            Some(Obstacle::OldSession | Obstacle::WeakSession(_) | Obstacle::Confined | Obstacle::NeedsSso)
        ) {
            let origin = visit.call.origin();
            app.record_decision(
                &visit.view,
                visit.account,
                &usage,
                browser.session.id,
                &origin,
                denial.as_ref(),
            );
        }
        Ok(obstacle)
    }

    /// Whether a sign-in that a `max_age` still allows must be repeated: it was on a remembered device, or its code might come too late.
    fn is_stale(
        &self,
        visit: &Visit<'_>,
        browser: &Browser,
        usage: &ClientCase<'_>,
    ) -> Result<bool, Problem> {
        let Some(end) = usage.verdict(&visit.view, visit.account)?.ends_at else { return Ok(false) };
        Ok(browser.lacks_factor || (!self.has_signed_in && end <= usage.now.plus(CODE_LIFETIME)))
    }

    /// The page with the groups that would admit the user, if the user may request any.
    fn find_request_url(&self, visit: &Visit<'_>, browser: &Browser) -> Result<Option<String>, Problem> {
        let rows = &visit.view;
        let Principal::User(user) = browser.session.principal else { return Ok(None) };
        // If the application's own rule admits the user, that of an API has denied, and these groups would not help.
        let Some(rule) = access::of(rows, visit.account, self.client)? else { return Ok(None) };
        if rule.admits(rows, visit.account, &browser.session.principal)?.is_some() {
            return Ok(None);
        }

        let now = visit.api.app.now(rows);
        let groups = access_request::list_requestable(rows, visit.account, user, Some(self.client), now)?;
        let url = with_query(&format!("{}/requests", visit.me()), &[("application", self.client.as_str())]);
        Ok((!groups.is_empty()).then_some(url))
    }

    fn page(&self, visit: &Visit<'_>, browser: &Browser, obstacle: Obstacle, sign_in: &str) -> Answer {
        let t = visit.texts;
        let address = visit.call.address().map_or_else(
            || t.your_address_unknown.to_owned(),
            |own| fill(t.your_address, &[("address", &own.to_string())]),
        );
        let by_policy = format!("{} {address}", t.denied_by_policy);

        let (title, text, remedy) = match obstacle {
            Obstacle::DeniedByPolicy => (t.no_access, Some(by_policy.as_str()), None),
            Obstacle::NotMember => (t.no_organization_access, Some(t.ask_for_invitation), None),
            Obstacle::NoOrganization => (t.no_access, Some(t.ask_for_invitation), None),
            Obstacle::OldSession | Obstacle::Confined | Obstacle::NeedsSso => {
                (t.sign_in, Some(t.sign_in_anew), Some((sign_in.to_owned(), t.sign_in)))
            }
            Obstacle::NotAdmitted => match self.find_request_url(visit, browser)? {
                Some(url) => (t.no_access, None, Some((url, t.requests.request_access))),
                None => (t.no_access, Some(t.no_access_hint), None),
            },
            Obstacle::WeakSession(Assurance::Passkey) => {
                (t.needs_passkey, None, Some((sign_in.to_owned(), t.use_passkey)))
            }
            Obstacle::WeakSession(_) => (t.needs_factor, None, Some((sign_in.to_owned(), t.sign_in))),
            Obstacle::NoFactor(level) => {
                let may_add = |kind| allows(&visit.view, visit.account, kind);
                let is_passkey = level == Assurance::Passkey;
                let may_enroll = may_add(Kind::Passkey)? || (!is_passkey && may_add(Kind::Totp)?);
                let (title, hint, label) = if is_passkey {
                    (t.needs_passkey, t.passkey_hint, t.add_passkey)
                } else {
                    (t.needs_factor, t.must_add_factor, t.proceed)
                };
                // With `client_id`, that page leads back to the application.
                let factors =
                    visit.at("factors", &[("client_id", self.client.as_str()), ("ui_locales", t.tag)]);
                let text = if may_enroll { hint } else { t.no_access_hint };
                (title, Some(text), may_enroll.then_some((factors, label)))
            }
        };
        let page = Denied {
            frame: visit.frame(None)?,
            title: fill(title, &[("app", self.name)]),
            text,
            remedy,
            links: list_links(visit, self.client)?,
            signed_in_as: signed_in_as(visit, browser)?,
            other_account: sign_in,
        };
        visit.show_own(StatusCode::FORBIDDEN, &page)
    }
}
