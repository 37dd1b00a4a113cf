//! `/console/{account}/mail`: recent deliveries, email templates, and the support address.

mod delivery;
mod labels;
pub(super) mod preview;
mod server;
mod support;
mod texts;

use askama::Template;
use serde::Deserialize;

use super::forms::Errors;
use super::frame::{Frame, Section};
use super::page::{Page, page};
use super::settings::rule_of;
use crate::api::call::bad_id;
use crate::api::openid::named_languages;
use crate::api::{Answer, Route};
use crate::domain::authority::permission;
use crate::domain::mail;
use crate::domain::mail::outbox::MailCommand;
use crate::domain::{Action, Label, Rejection, operator};
use crate::http::problem::Problem;
use delivery::{Deliveries, TestResult};
use support::{SupportInput, SupportPanel};
use texts::{TextRow, Topic};

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/mail", permission::READ_USERS => mail_page),
        page!(POST "/console/{account}/mail/test", permission::WRITE_SETTINGS => test),
        page!(POST "/console/{account}/mail/retry", permission::WRITE_USERS => retry),
        page!(POST "/console/{account}/mail/support", permission::WRITE_SETTINGS => support::ask),
        page!(GET "/console/{account}/mail/support/remove", permission::WRITE_SETTINGS => support::ask_to_remove),
        page!(POST "/console/{account}/mail/support/remove", by_apply => support::remove),
        page!(GET "/console/{account}/mail/texts/{kind}/{language}/preview", permission::READ_SETTINGS => preview::stored),
        page!(GET "/console/{account}/mail/texts/{kind}/{language}", by_handler => texts::text_page),
        page!(POST "/console/{account}/mail/texts/{kind}/{language}", permission::WRITE_SETTINGS => texts::save),
        page!(POST "/console/{account}/mail/texts/{kind}/{language}/preview", permission::WRITE_SETTINGS => preview::typed),
        page!(POST "/console/{account}/mail/texts/{kind}/{language}/try", permission::WRITE_SETTINGS => texts::try_out),
        page!(POST "/console/{account}/mail/texts/{kind}/{language}/reset", by_apply => texts::reset),
        page!(POST "/console/{account}/mail/texts/{kind}/{language}/restore", by_apply => texts::restore),
        page!(GET "/console/cluster/mail", operator => server::server_page),
        page!(POST "/console/cluster/mail", operator => server::save),
        page!(POST "/console/cluster/mail/test", operator => server::test),
        page!(GET "/console/cluster/mail/remove", operator => server::ask_to_remove),
        page!(POST "/console/cluster/mail/remove", operator => server::remove),
    ]
}

#[derive(Template)]
#[template(path = "mail.html", config = "pages/askama.toml")]
struct MailPage {
    frame: Frame,
    is_sending: bool,
    /// Whether this user may see the SMTP server.
    is_operator: bool,
    tab: Tab,
    /// The most common template of each topic, beside the deliveries.
    common: Vec<TextRow>,
    /// The languages of a test email: tag and name.
    languages: Vec<(&'static str, &'static str)>,
    may: Powers,
    errors: Errors,
}

enum Tab {
    Deliveries(Deliveries),
    Templates(Vec<Topic>),
    Support(SupportPanel),
}

struct Powers {
    read_settings: bool,
    write_settings: bool,
    retry: bool,
}

#[derive(Deserialize)]
struct TabQuery {
    tab: Option<String>,
}

#[derive(Deserialize)]
struct TestInput {
    #[serde(default)]
    language: String,
}

#[derive(Deserialize)]
struct RetryInput {
    mail: String,
}

impl MailPage {
    fn new(page: &Page<'_>, tab: Tab, errors: Errors) -> Result<Self, Problem> {
        let read_settings = page.holds(permission::READ_SETTINGS)?;
        let topics =
            if read_settings && matches!(tab, Tab::Deliveries(_)) { texts::list(page)? } else { Vec::new() };
        Ok(Self {
            common: topics.into_iter().filter_map(|topic| topic.rows.into_iter().next()).collect(),
            frame: Frame::new(page, Section::Mail, "Email")?,
            is_sending: mail::is_configured(page.view)?,
            is_operator: operator::rights_in(
                page.view,
                page.account,
                &page.caller.principal(),
                page.caller.session(),
            )?
            .is_some(),
            tab,
            languages: named_languages().collect(),
            may: Powers {
                read_settings,
                write_settings: page.holds(permission::WRITE_SETTINGS)?,
                retry: page.holds(permission::WRITE_USERS)?,
            },
            errors,
        })
    }

    /// The deliveries, with an error above them.
    fn failed(page: &Page<'_>, error: String) -> Result<Self, Problem> {
        Self::new(page, Tab::Deliveries(Deliveries::new(page)?), Errors::one("", error))
    }

    fn is_tab(&self, name: &str) -> bool {
        match self.tab {
            Tab::Deliveries(_) => name == "deliveries",
            Tab::Templates(_) => name == "templates",
            Tab::Support(_) => name == "support",
        }
    }
}

async fn mail_page(page: &Page<'_>) -> Answer {
    let TabQuery { tab } = page.call.query()?;
    let tab = match tab.as_deref() {
        Some("templates") => Tab::Templates(texts::list(page)?),
        Some("support") => Tab::Support(SupportPanel::new(page, SupportInput::default())?),
        Some(_) | None => Tab::Deliveries(Deliveries::new(page)?),
    };
    page.show(&MailPage::new(page, tab, Errors::default())?)
}

fn home(page: &Page<'_>) -> String {
    format!("/console/{}/mail", page.account)
}

/// The language that a form has chosen; `None` for the default.
fn known_language(chosen: &str) -> Result<Option<Label>, Rejection> {
    named_languages().find(|(tag, _)| *tag == chosen).map(|(tag, _)| Label::parse(tag)).transpose()
}

/// Sends a test email to the signed-in user.
async fn test(page: &Page<'_>) -> Answer {
    let TestInput { language } = page.form()?;
    match delivery::test(page, known_language(&language)?).await? {
        TestResult::Good(message) => page.done(&home(page), &message, None),
        TestResult::Undelivered(error) => page.show(&MailPage::failed(page, error)?),
        TestResult::Invalid(error) => page.invalid(&MailPage::failed(page, error)?),
    }
}

/// Sends a queued or failed email now.
async fn retry(page: &Page<'_>) -> Answer {
    let RetryInput { mail } = page.form()?;
    let mail = mail.parse().map_err(|_| bad_id())?;
    match page.submit(&page.request()?, Action::Mail(MailCommand::Retry { mail })).await {
        Ok(_) => page.done(&home(page), "The email is queued again.", None),
        Err(failure) => {
            let error = rule_of(&failure).ok_or_else(|| page.problem(failure))?;
            page.invalid(&MailPage::failed(page, error)?)
        }
    }
}
