//! Applies access rules to a signed-in browser, and shows the page for a user who does not pass them.
//!
//! A denied user is never redirected to the application: it would send the user back, in a loop.

use askama::Template;
use warp::http::StatusCode;
use warp::reply::Response;

use super::authorize::signed_in_as;
use super::pages::Frame;
use super::redirect;
use super::texts::fill;
use super::visit::Visit;
use crate::Answer;
use crate::app::openid::assurance::Assurance;
use crate::app::openid::authorize::Browser;
use crate::domain::openid::access::{self, Denial};
use crate::domain::openid::client::ClientId;
use crate::domain::sign_in::{Kind, allows};
use crate::domain::{Actor, Label};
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
}

/// Why a browser may not continue.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Obstacle {
    NotAdmitted,
    /// The user has a factor of this level, but has not used it in this session.
    WeakSession(Assurance),
    /// The user has no factor of this level.
    NoFactor(Assurance),
}

#[derive(Template)]
#[template(path = "denied.html", config = "openid/pages/askama.toml")]
pub(super) struct Denied<'p> {
    pub(super) frame: Frame,
    pub(super) title: String,
    pub(super) text: Option<&'p str>,
    /// The URL and the text of the button that solves the problem.
    pub(super) remedy: Option<(String, &'p str)>,
    pub(super) signed_in_as: String,
    pub(super) other_account: &'p str,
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
        match self.obstacle(visit, browser)? {
            None => Ok(None),
            Some(Obstacle::WeakSession(_)) if !self.has_signed_in => redirect(&sign_in()?).map(Some),
            Some(obstacle) => self.page(visit, browser, obstacle, &sign_in()?).map(Some),
        }
    }

    /// Decides, and records a denial in the audit log. A request for a factor that the user has is no denial.
    pub(super) fn obstacle(&self, visit: &Visit<'_>, browser: &Browser) -> Result<Option<Obstacle>, Problem> {
        let (principal, session) = (browser.session.principal, browser.session.id);
        let requested = (self.client, self.resources);
        let by_rule = access::denial(&visit.view, visit.account, &principal, requested, browser.assurance)?;
        let by_request = || {
            (browser.assurance < self.required).then(|| Denial::Assurance(self.client.clone(), self.required))
        };
        let Some(denial) = by_rule.or_else(by_request) else { return Ok(None) };
        let obstacle = match denial {
            Denial::Assurance(_, level) if level <= browser.within_reach => {
                return Ok(Some(Obstacle::WeakSession(level)));
            }
            Denial::Assurance(_, level) => Obstacle::NoFactor(level),
            Denial::NotAdmitted(_) => Obstacle::NotAdmitted,
        };
        let by = Actor::SignedIn { principal, session };
        visit.api.app.record_denial(visit.account, by, visit.call.origin(), self.client, &denial);
        Ok(Some(obstacle))
    }

    fn page(&self, visit: &Visit<'_>, browser: &Browser, obstacle: Obstacle, sign_in: &str) -> Answer {
        let t = visit.texts;
        let (title, text, remedy) = match obstacle {
            Obstacle::NotAdmitted => (t.no_access, Some(t.no_access_hint), None),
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
            signed_in_as: signed_in_as(visit, browser)?,
            other_account: sign_in,
        };
        visit.show_own(StatusCode::FORBIDDEN, &page)
    }
}
