//! The page on which a user without an organization names one, and becomes its administrator.

use askama::Template;
use serde::Deserialize;

use super::settled_browser;
use crate::app::openid::authorize::Browser;
use crate::app::openid::organization::{OrganizationRequest, Selection};
use crate::call::Call;
use crate::domain::openid::client::ClientId;
use crate::domain::organization::access::{self, Mode};
use crate::domain::organization::parse_name;
use crate::http::problem::Problem;
use crate::openid::authorize::{continue_authorization, invalid_request_page, signed_in_as};
use crate::openid::pages::Frame;
use crate::openid::pending::{PendingRequest, as_given};
use crate::openid::redirect;
use crate::openid::sign_in::{Refusal, in_time, refusal};
use crate::openid::visit::Visit;
use crate::{Answer, Api};

pub(in crate::openid) const PAGE: &str = "new-organization";

#[derive(Template)]
#[template(path = "new_organization.html", config = "openid/pages/askama.toml")]
pub(in crate::openid) struct NamePage<'p> {
    pub(in crate::openid) frame: Frame,
    pub(in crate::openid) hidden: &'p [(&'static str, String)],
    pub(in crate::openid) typed: &'p str,
    pub(in crate::openid) error: Option<&'p str>,
    /// Whether the application also works without an organization.
    pub(in crate::openid) may_cancel: bool,
    pub(in crate::openid) signed_in_as: String,
    pub(in crate::openid) other_account: String,
}

#[derive(Deserialize)]
struct Form {
    #[serde(default)]
    name: String,
    cancel: Option<String>,
}

/// A user who may create an organization, and the application that allows it.
pub(in crate::openid) struct Founder<'f> {
    browser: &'f Browser,
    client: &'f ClientId,
}

impl<'f> Founder<'f> {
    /// A registration that ends in another browser has only its application, and no request.
    pub(in crate::openid) fn find(
        visit: &'f Visit<'_>,
        pending: &'f PendingRequest,
    ) -> Result<Option<Self>, Problem> {
        let (browser, client, request) = match pending {
            PendingRequest::Application(waiting) => {
                let browser = settled_browser(visit, &waiting.authorization);
                (browser, &waiting.client.row.id, waiting.authorization.organization.clone())
            }
            PendingRequest::Return(application) => {
                let request = OrganizationRequest { is_sign_up: true, ..OrganizationRequest::default() };
                (visit.browser.as_ref(), &application.way_back.client, request)
            }
            PendingRequest::Again { .. } | PendingRequest::Own { .. } => return Ok(None),
        };
        let Some(browser) = browser else { return Ok(None) };

        let selection = request.select(&visit.view, visit.account, client, browser)?;
        Ok(matches!(selection, Selection::Create).then_some(Self { browser, client }))
    }

    fn ask(
        &self,
        visit: &Visit<'_>,
        pending: &PendingRequest,
        typed: &str,
        refusal: Option<&Refusal>,
    ) -> Answer {
        let mut hidden = pending.hidden();
        let frame = visit.frame(Some((PAGE, &hidden)))?;
        hidden.push(visit.once()?);

        let page = NamePage {
            frame,
            hidden: &hidden,
            typed,
            error: refusal.map(|refusal| refusal.text.as_str()),
            may_cancel: access::of_client(&visit.view, visit.account, self.client)?.mode == Mode::Optional,
            signed_in_as: signed_in_as(visit, self.browser)?,
            other_account: pending.through(visit, "sign-in"),
        };
        match refusal {
            Some(refusal) => refusal.shown_on(visit.show(refusal.status, &page)),
            None => visit.show(visit.status(), &page),
        }
    }
}

pub(in crate::openid) async fn show(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let pending = match as_given(&mut visit, call.query()?)? {
        Ok(pending) => pending,
        Err(invalid) => return invalid_request_page(&visit, &invalid),
    };

    match Founder::find(&visit, &pending)? {
        Some(founder) => founder.ask(&visit, &pending, "", None),
        None => proceed(&visit, pending),
    }
}

pub(in crate::openid) async fn create(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let pending = match as_given(&mut visit, call.form_with_resources()?.0)? {
        Ok(pending) => pending,
        Err(invalid) => return invalid_request_page(&visit, &invalid),
    };
    let Some(founder) = Founder::find(&visit, &pending)? else { return proceed(&visit, pending) };
    if visit.is_foreign {
        return founder.ask(&visit, &pending, "", None);
    }

    let (Form { name: typed, cancel }, _) = call.form_with_resources()?;
    if cancel.is_some() {
        return proceed(&visit, pending);
    }
    let Ok(name) = parse_name(&typed) else {
        let text = if typed.trim().is_empty() { visit.texts.enter_name } else { visit.texts.bad_text };
        return founder.ask(&visit, &pending, &typed, Some(&Refusal::invalid(text)));
    };

    let request = visit.request()?;
    let by = (&founder.browser.session, founder.client);
    let creating = api.app.sign_up_organization(&visit.view, visit.account, by, name, &request);
    visit.view = match in_time(&visit, creating).await {
        Ok(done) => done.view,
        Err(failure) => {
            let refusal = refusal(&visit, &failure).ok_or(failure)?;
            return founder.ask(&visit, &pending, &typed, Some(&refusal));
        }
    };
    proceed(&visit, pending)
}

/// Not [`PendingRequest::resume`]: nobody has just signed in, so the request keeps its demands.
fn proceed(visit: &Visit<'_>, pending: PendingRequest) -> Answer {
    let PendingRequest::Application(mut waiting) = pending else {
        let url = visit.application.as_ref().and_then(|application| application.url.clone());
        return redirect(&url.unwrap_or_else(|| visit.me()));
    };

    waiting.authorization.organization.is_sign_up = false;
    continue_authorization(visit, waiting.authorization, &waiting.client)
}
