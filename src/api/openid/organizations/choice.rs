//! The page on which a member of several organizations chooses one.

use askama::Template;
use serde::Deserialize;

use super::settled_browser;
use crate::app::openid::authorize::Browser;
use crate::app::openid::organization::Selection;
use crate::call::Call;
use crate::domain::organization::Organization;
use crate::openid::authorize::{InvalidRequest, continue_authorization, invalid_request_page, signed_in_as};
use crate::openid::pages::Frame;
use crate::openid::pending::{PendingRequest, Waiting, as_given};
use crate::openid::visit::Visit;
use crate::{Answer, Api};

pub(super) const PAGE: &str = "organization";

#[derive(Template)]
#[template(path = "organizations.html", config = "openid/pages/askama.toml")]
pub(in crate::openid) struct ChoicePage<'p> {
    pub(in crate::openid) frame: Frame,
    pub(in crate::openid) question: &'p Question<'p>,
    pub(in crate::openid) signed_in_as: String,
}

/// What the page asks, and where the answer goes.
pub(in crate::openid) struct Question<'q> {
    pub(in crate::openid) application: &'q str,
    pub(in crate::openid) organizations: &'q [Organization],
    pub(in crate::openid) action: &'static str,
    pub(in crate::openid) hidden: &'q [(&'static str, String)],
    pub(in crate::openid) other_account: String,
}

#[derive(Deserialize)]
struct Form {
    organization: Option<String>,
}

impl Question<'_> {
    pub(in crate::openid) fn ask(&self, visit: &Visit<'_>, browser: &Browser) -> Answer {
        let frame = visit.frame(Some((self.action, self.hidden)))?;
        let page = ChoicePage { frame, question: self, signed_in_as: signed_in_as(visit, browser)? };
        visit.show(visit.status(), &page)
    }
}

pub(in crate::openid) async fn show(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let pending = as_given(&mut visit, call.query()?)?;
    respond(&visit, pending, None)
}

pub(in crate::openid) async fn choose(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let pending = as_given(&mut visit, call.form_with_resources()?.0)?;
    let (Form { organization }, _) = call.form_with_resources()?;
    respond(&visit, pending, organization.filter(|_| !visit.is_foreign))
}

/// Continues the request if it leaves nothing to choose, or if `answer` is one of the choices.
fn respond(
    visit: &Visit<'_>,
    pending: Result<PendingRequest, InvalidRequest>,
    answer: Option<String>,
) -> Answer {
    let waiting = match pending {
        Ok(PendingRequest::Application(waiting)) => waiting,
        Ok(_) => return invalid_request_page(visit, &InvalidRequest::NotOurs),
        Err(invalid) => return invalid_request_page(visit, &invalid),
    };
    let Waiting { mut authorization, client, .. } = *waiting;

    let Some(browser) = settled_browser(visit, &authorization) else {
        return continue_authorization(visit, authorization, &client);
    };
    let selection = authorization.organization.select(&visit.view, visit.account, &client.row.id, browser)?;
    let Selection::Choose(organizations) = selection else {
        return continue_authorization(visit, authorization, &client);
    };

    let answer = answer.and_then(|id| id.parse().ok());
    if let Some(chosen) = organizations.iter().find(|one| Some(one.id) == answer) {
        authorization.organization.chosen = Some((browser.session.principal, chosen.id));
        return continue_authorization(visit, authorization, &client);
    }

    let sealed = visit.api.app.seal_authorization(visit.account, &authorization)?;
    let question = Question {
        application: client.row.name.as_str(),
        organizations: &organizations,
        action: PAGE,
        other_account: visit.at("sign-in", &[("r", &sealed)]),
        hidden: &[("r", sealed)],
    };
    question.ask(visit, browser)
}
