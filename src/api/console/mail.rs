//! `/console/{account}/mail`: the sent mails with their delivery status, and the texts of mails.

mod labels;
mod server;
mod texts;

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::frame::{Frame, Section};
use super::page::{Page, page};
use super::settings::rule_of;
use super::time::Moment;
use crate::api::call::bad_id;
use crate::api::names::masked;
use crate::api::{Answer, Route};
use crate::app::permit::ReadUsers;
use crate::domain::authority::permission;
use crate::domain::mail::outbox::{self, Mail, MailCommand, MailState};
use crate::domain::mail::{self, ItemId};
use crate::domain::{AccountId, Action, Timestamp, operator};
use crate::http::query::encode;
use texts::TextRow;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/mail", permission::READ_USERS => mail_page),
        page!(POST "/console/{account}/mail/test", permission::WRITE_SETTINGS => test),
        page!(POST "/console/{account}/mail/retry", permission::WRITE_USERS => retry),
        page!(GET "/console/{account}/mail/texts/{kind}/{language}", by_handler => texts::text_page),
        page!(POST "/console/{account}/mail/texts/{kind}/{language}", permission::WRITE_SETTINGS => texts::save),
        page!(POST "/console/{account}/mail/texts/{kind}/{language}/preview", permission::WRITE_SETTINGS => texts::preview),
        page!(POST "/console/{account}/mail/texts/{kind}/{language}/try", permission::WRITE_SETTINGS => texts::try_out),
        page!(POST "/console/{account}/mail/texts/{kind}/{language}/reset", by_apply => texts::reset),
        page!(POST "/console/{account}/mail/texts/{kind}/{language}/restore", by_apply => texts::restore),
        page!(GET "/console/cluster/mail", operator => server::server_page),
        page!(POST "/console/cluster/mail", operator => server::save),
        page!(GET "/console/cluster/mail/remove", operator => server::ask_to_remove),
        page!(POST "/console/cluster/mail/remove", operator => server::remove),
    ]
}

#[derive(Template)]
#[template(path = "mail.html", config = "src/api/console/pages/askama.toml")]
struct MailPage {
    frame: Frame,
    is_sending: bool,
    /// Whether this user may set the mail server.
    is_operator: bool,
    rows: Vec<MailRow>,
    only_missing: bool,
    next: Option<String>,
    /// `None` if the user may not read the texts.
    texts: Option<Vec<TextRow>>,
    may: Powers,
    /// Why the last command was rejected.
    error: Option<String>,
}

struct Powers {
    test: bool,
    retry: bool,
}

struct MailRow {
    id: ItemId,
    what: &'static str,
    to: String,
    /// The page of the user whom the mail is about.
    user: Option<String>,
    /// The CSS class, and the delivery status.
    class: &'static str,
    state: &'static str,
    at: Moment,
    /// The last response of the mail server, or why the connection failed.
    answer: String,
    can_retry: bool,
}

#[derive(Deserialize)]
struct MailQuery {
    /// Whether the page shows only mails that were not delivered.
    #[serde(default)]
    missing: bool,
    after: Option<String>,
}

#[derive(Deserialize)]
struct RetryInput {
    mail: String,
}

const PAGE: usize = 20;
/// The maximum number of mails that are read for one page of undelivered ones.
const LOOKED_AT: usize = 5_000;

impl MailRow {
    fn new(mail: &Mail, account: AccountId, now: Timestamp) -> Self {
        let (class, state, at) = match mail.state {
            MailState::Queued { .. } if mail.attempts == 0 => ("warn", "On its way", mail.created_at),
            MailState::Queued { next } => ("warn", "Not taken yet, tried again", next),
            MailState::Sent { at } => ("", "Sent", at),
            MailState::Failed { at } => ("bad", "Refused", at),
            MailState::Expired { at } => ("bad", "Given up", at),
            MailState::Shown { at } => ("off", "Link shown to an administrator", at),
        };
        Self {
            id: mail.id,
            what: labels::of(mail.content.text_kind()).0,
            to: masked(&mail.to),
            user: mail.user.map(|id| format!("/console/{account}/users/{id}")),
            class,
            state,
            at: Moment::new(at, now),
            answer: mail.answer.as_ref().map(ToString::to_string).unwrap_or_default(),
            can_retry: is_missing(mail),
        }
    }
}

fn is_missing(mail: &Mail) -> bool {
    !matches!(mail.state, MailState::Sent { .. } | MailState::Shown { .. })
}

async fn mail_page(page: &Page<'_>) -> Answer {
    show_mail(page, None)
}

fn show_mail(page: &Page<'_>, error: Option<String>) -> Answer {
    let permit = page.current_permit::<ReadUsers>()?;
    let (rows, account, now) = (permit.rows(), permit.account(), page.now());
    let MailQuery { missing, after } = page.call.query()?;
    let after = after.and_then(|after| after.parse().ok());
    let most = if missing { LOOKED_AT } else { PAGE + 1 };
    let mut found = outbox::list(rows, account, after, most)?;
    // If the mails that match do not fill the page, the next page continues after the last mail that was read.
    let mut last = found.last().filter(|_| found.len() == most).map(|mail| mail.id);
    found.retain(|mail| !missing || is_missing(mail));
    if found.len() > PAGE {
        found.truncate(PAGE);
        last = found.last().map(|mail| mail.id);
    }
    let missing_too = missing.then_some(("missing", "true"));
    let next = last.map(|last| {
        let last = last.to_string();
        let pairs: Vec<(&str, &str)> = missing_too.into_iter().chain([("after", last.as_str())]).collect();
        format!("/console/{account}/mail?{}", encode(&pairs))
    });
    let status = if error.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let template = MailPage {
        frame: Frame::new(page, Section::Mail, "Mail")?,
        is_sending: mail::is_configured(rows)?,
        is_operator: operator::rights(rows, account, &page.caller.principal())?.is_some(),
        rows: found.iter().map(|mail| MailRow::new(mail, account, now)).collect(),
        only_missing: missing,
        next,
        texts: texts::list(page)?,
        may: Powers {
            test: page.holds(permission::WRITE_SETTINGS)?,
            retry: page.holds(permission::WRITE_USERS)?,
        },
        error,
    };
    page.render(status, &template)
}

/// Sends a test mail to the signed-in user.
async fn test(page: &Page<'_>) -> Answer {
    let action = Action::Mail(MailCommand::Test { language: None });
    let message = "A mail is on its way to you. The list shows what the mail server says.";
    send(page, action, message).await
}

/// Sends a waiting or failed mail now.
async fn retry(page: &Page<'_>) -> Answer {
    let RetryInput { mail } = page.form()?;
    let mail = mail.parse().map_err(|_| bad_id())?;
    let action = Action::Mail(MailCommand::Retry { mail });
    send(page, action, "The mail is tried again now.").await
}

async fn send(page: &Page<'_>, action: Action, message: &str) -> Answer {
    match page.submit(&page.request()?, action).await {
        Ok(_) => page.done(&format!("/console/{}/mail", page.account), message, None),
        Err(failure) => match rule_of(&failure) {
            Some(rule) => show_mail(page, Some(rule)),
            None => Err(page.problem(failure)),
        },
    }
}
