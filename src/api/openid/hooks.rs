//! The `sign_in` hooks of a browser: their denials, their failures, and their redirects.
//!
//! # Why a sign-in passes through `continue`
//! Many pages end in the response to the application, and none of them waits. So a request that has enforced hooks is sent to one
//! URL, which is also where a hook's own page and **Try again** lead. That URL proves nothing: it always asks the hooks.

use serde::Deserialize;
use warp::http::StatusCode;
use warp::reply::Response;

use super::admission::{Denied, list_links};
use super::authorize::{
    InvalidRequest, invalid_request_page, open, ready, respond_with_code, settle, signed_in_as,
};
use super::pending::PendingRequest;
use super::texts::fill;
use super::visit::{MessagePage, Visit};
use super::{redirect, saml, with_query};
use crate::app::Failure;
use crate::app::hooks::{Flow, HookCase, Who};
use crate::app::openid::authorize::Browser;
use crate::app::openid::clients::KnownClient;
use crate::app::openid::request::{AuthorizationRequest, OAuthError};
use crate::call::Call;
use crate::domain::hook::Point;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::device::DeviceRequest;
use crate::domain::{GroupId, Label};
use crate::http::problem::Problem;
use crate::{Answer, Api};

/// A browser that the access rules and policies have admitted to an application.
pub(super) struct SignIn<'s> {
    visit: &'s Visit<'s>,
    browser: &'s Browser,
    client: &'s ClientId,
    name: &'s str,
    organization: Option<GroupId>,
    /// The scopes and the resources.
    requested: (&'s [Label], &'s [Label]),
    waiting: Waiting<'s>,
}

enum Waiting<'w> {
    Application(&'w AuthorizationRequest),
    /// With its user code.
    Device(&'w str),
}

#[derive(Default, Deserialize)]
struct Progress {
    r: Option<String>,
    /// It only ends loops, so it need not be sealed.
    #[serde(default)]
    redirects: u8,
}

const PAGE: &str = "continue";
const MAX_REDIRECTS: u8 = 3;

/// Runs the hooks of an authorization request, and responds to its application.
pub(super) async fn resume(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let sealed = call.query::<Progress>()?.r.unwrap_or_default();
    let (authorization, client) = match open(&mut visit, &sealed)? {
        Ok(opened) => opened,
        Err(invalid) => return invalid_request_page(&visit, &invalid),
    };

    match authorization.browser {
        None => return invalid_request_page(&visit, &InvalidRequest::NotOurs),
        Some(id) if visit.browser.as_ref().is_none_or(|browser| browser.session.id != id) => {
            return visit.error_page(Some(&client), visit.texts.page_expired, visit.texts.open_again);
        }
        Some(_) if authorization.to.saml().is_some() => {
            return Box::pin(saml::resume(api, call, account)).await;
        }
        Some(_) => {}
    }

    let (browser, organization) = match ready(&visit, &authorization, &client)? {
        Ok(admitted) => admitted,
        Err(page) => return Ok(page),
    };
    if let Some(page) = SignIn::new(&visit, &authorization, &client, (browser, organization)).check().await? {
        return Ok(page);
    }

    // The user may have lost access while the hooks were waiting.
    let mut visit = Visit::new(api, call, account).await?;
    let (authorization, client) = match open(&mut visit, &sealed)? {
        Ok(opened) => opened,
        Err(invalid) => return invalid_request_page(&visit, &invalid),
    };
    match ready(&visit, &authorization, &client)? {
        Ok(admitted) if admitted.1 == organization => {
            respond_with_code(&visit, authorization, &client, admitted)
        }
        Ok(_) => visit.go_to(PAGE, &[("r", &sealed)]),
        Err(page) => Ok(page),
    }
}

/// The hidden field that carries the number of redirects through the question about a device.
pub(super) fn keep_count(visit: &Visit<'_>) -> Option<(&'static str, String)> {
    Some(count_redirects(visit)).filter(|count| *count > 0).map(|count| ("redirects", count.to_string()))
}

fn count_redirects(visit: &Visit<'_>) -> u8 {
    let call = visit.call;
    let progress: Result<Progress, _> = if call.route.starts_with("POST ") {
        call.form_with_resources().map(|(form, _)| form)
    } else {
        call.query()
    };
    progress.unwrap_or_default().redirects
}

impl<'s> SignIn<'s> {
    pub(super) fn new(
        visit: &'s Visit<'s>,
        authorization: &'s AuthorizationRequest,
        client: &'s KnownClient,
        (browser, organization): (&'s Browser, Option<GroupId>),
    ) -> Self {
        Self {
            visit,
            browser,
            client: &client.row.id,
            name: client.row.name.as_str(),
            organization,
            requested: (&authorization.scopes, &authorization.resources),
            waiting: Waiting::Application(authorization),
        }
    }

    pub(super) fn of_device(
        visit: &'s Visit<'s>,
        (device, user_code): (&'s DeviceRequest, &'s str),
        (browser, organization): (&'s Browser, Option<GroupId>),
    ) -> Self {
        Self {
            visit,
            browser,
            client: &device.client,
            name: device.client_name.as_str(),
            organization,
            requested: (&device.scopes, &device.resources),
            waiting: Waiting::Device(user_code),
        }
    }

    /// For a page that cannot wait: the redirect to `continue`, if any hook is enforced.
    pub(super) fn defer(&self) -> Result<Option<Response>, Problem> {
        let Visit { api, view, account, call, .. } = self.visit;
        for point in self.list_points() {
            if api.app.awaits_hooks(view, *account, *point, self.client)? {
                return self.visit.go_to(PAGE, &[("r", &self.seal()?)]).map(Some);
            }
        }

        for point in self.list_points() {
            api.app.report_to_hooks(view, *account, *point, &self.describe(), &call.request_once())?;
        }
        Ok(None)
    }

    /// The response for a browser that may not continue yet; `None` if it may.
    pub(super) async fn check(&self) -> Result<Option<Response>, Problem> {
        let Visit { api, view, account, call, .. } = self.visit;
        let (case, request) = (self.describe(), call.request_once());

        for point in self.list_points() {
            match api
                .app
                .run_hooks(view, *account, *point, &case, &request)
                .await
                .map(|verdict| verdict.redirect)
            {
                Ok(None) => {}
                Ok(Some(url)) => return self.leave_for(&url).map(Some),
                Err(failure) => return self.explain(failure).map(Some),
            }
        }
        Ok(None)
    }

    /// The page for a denial or a failure of a hook. Other failures are passed on.
    pub(super) fn explain(&self, failure: Failure) -> Answer {
        let message = if let Failure::DeniedByHook(message) = failure {
            Some(message)
        } else if failure == Failure::HookFailed {
            None
        } else {
            return Err(failure.into());
        };

        match (self.find_silent(), message) {
            (Some(silent), Some(_)) => self
                .visit
                .tell_unasked(&silent.to, OAuthError("access_denied", "A hook denies this sign-in.")),
            (Some(silent), None) => self.visit.tell_unasked(
                &silent.to,
                OAuthError("temporarily_unavailable", "A hook has failed. Try again."),
            ),
            (None, Some(message)) => self.show_denial(&message),
            (None, None) => {
                let (t, again) = (self.visit.texts, self.build_url(count_redirects(self.visit))?);
                let page = MessagePage {
                    title: t.unavailable,
                    text: t.unavailable_hint,
                    on: Some((&again, t.retry)),
                };
                self.visit.message_page(StatusCode::SERVICE_UNAVAILABLE, page)
            }
        }
    }

    /// A proxy cannot show a page. So the `token` hooks of its cookie run here, before the code that gives one cookie.
    fn list_points(&self) -> &'static [Point] {
        if self.flow() == Flow::ForwardAuth { &[Point::SignIn, Point::Token] } else { &[Point::SignIn] }
    }

    fn flow(&self) -> Flow {
        match self.waiting {
            Waiting::Application(authorization) if authorization.to.saml().is_some() => Flow::Saml,
            Waiting::Application(authorization) if authorization.is_of_proxy() => Flow::ForwardAuth,
            Waiting::Application(_) => Flow::Oidc,
            Waiting::Device(_) => Flow::Device,
        }
    }

    fn describe(&self) -> HookCase<'s> {
        HookCase {
            organization: self.organization,
            scopes: self.requested.0,
            resources: self.requested.1,
            language: Some(self.visit.texts.tag),
            may_redirect: count_redirects(self.visit) < MAX_REDIRECTS,
            ..HookCase::new(self.flow(), Some(self.client), Who::Session(&self.browser.session))
        }
    }

    fn find_silent(&self) -> Option<&'s AuthorizationRequest> {
        match self.waiting {
            Waiting::Application(authorization) if authorization.is_silent => Some(authorization),
            Waiting::Application(_) | Waiting::Device(_) => None,
        }
    }

    fn leave_for(&self, url: &str) -> Answer {
        if let Some(silent) = self.find_silent() {
            let how = "A hook requires a page: repeat the request without `prompt=none`.";
            return self.visit.tell_unasked(&silent.to, OAuthError("interaction_required", how));
        }

        let back = self.build_url(count_redirects(self.visit) + 1)?;
        let (page, fragment) = url.split_at(url.find('#').unwrap_or(url.len()));
        redirect(&(with_query(page, &[("continue", &back)]) + fragment))
    }

    fn show_denial(&self, message: &str) -> Answer {
        let (visit, t) = (self.visit, self.visit.texts);
        let other_account = match self.waiting {
            Waiting::Application(authorization) => {
                let anew =
                    AuthorizationRequest { browser: None, wants_sign_in: true, ..authorization.clone() };
                visit.at("sign-in", &[("r", &visit.api.app.seal_authorization(visit.account, &anew)?)])
            }
            Waiting::Device(user_code) => {
                PendingRequest::device_step_up(Some(user_code)).through(visit, "sign-in")
            }
        };

        let page = Denied {
            frame: visit.frame(None)?,
            title: fill(t.no_access, &[("app", self.name)]),
            text: Some(if message.is_empty() { t.no_access_hint } else { message }),
            remedy: None,
            links: list_links(visit, self.client)?,
            signed_in_as: signed_in_as(visit, self.browser)?,
            other_account: &other_account,
        };
        visit.show_own(StatusCode::FORBIDDEN, &page)
    }

    /// The URL at which the hooks are asked again.
    fn build_url(&self, redirects: u8) -> Result<String, Problem> {
        let count = redirects.to_string();
        Ok(match self.waiting {
            Waiting::Application(_) => self.visit.at(PAGE, &[("r", &self.seal()?), ("redirects", &count)]),
            Waiting::Device(user_code) => {
                self.visit.at("device", &[("user_code", user_code), ("redirects", &count)])
            }
        })
    }

    /// The request, bound to this browser's session.
    fn seal(&self) -> Result<String, Problem> {
        let Waiting::Application(authorization) = self.waiting else { return Ok(String::new()) };
        let mut authorization = authorization.clone();
        settle(&mut authorization, self.browser);
        Ok(self.visit.api.app.seal_authorization(self.visit.account, &authorization)?)
    }
}
