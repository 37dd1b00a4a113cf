//! `/console/{account}/mail`: the sent mails with their delivery status, and the texts of mails.

mod server;
mod texts;
mod words;

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::cluster::Operator;
use super::frame::{Frame, Section, done, show};
use super::settings::rule_of;
use super::signed_in::SignedIn;
use super::time::Moment;
use super::undo::must_hold;
use crate::api::call::{Call, bad_id};
use crate::api::names::masked;
use crate::api::{Answer, Api, Route, route};
use crate::app::permit::ReadUsers;
use crate::domain::authority::permission;
use crate::domain::mail::outbox::{self, Mail, MailCommand, MailState};
use crate::domain::mail::{self, ItemId};
use crate::domain::{AccountId, Action, Timestamp, operator};
use crate::http::form;
use crate::http::query::encode;
use texts::TextRow;

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(GET "/console/{account}/mail", SignedIn => mail_page),
        route!(POST "/console/{account}/mail/test", SignedIn => test),
        route!(POST "/console/{account}/mail/retry", SignedIn => retry),
        route!(GET "/console/{account}/mail/texts/{kind}/{language}", SignedIn => texts::text_page),
        route!(POST "/console/{account}/mail/texts/{kind}/{language}", SignedIn => texts::save),
        route!(POST "/console/{account}/mail/texts/{kind}/{language}/preview", SignedIn => texts::preview),
        route!(POST "/console/{account}/mail/texts/{kind}/{language}/try", SignedIn => texts::try_out),
        route!(POST "/console/{account}/mail/texts/{kind}/{language}/reset", SignedIn => texts::reset),
        route!(POST "/console/{account}/mail/texts/{kind}/{language}/restore", SignedIn => texts::restore),
        route!(GET "/console/cluster/mail", Operator => server::server_page),
        route!(POST "/console/cluster/mail", Operator => server::save),
        route!(GET "/console/cluster/mail/remove", Operator => server::ask_to_remove),
        route!(POST "/console/cluster/mail/remove", Operator => server::remove),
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
struct Asked {
    /// Whether the page shows only mails that were not delivered.
    #[serde(default)]
    missing: bool,
    after: Option<String>,
}

#[derive(Deserialize)]
struct Chosen {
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
            what: words::of(mail.content.text_kind()).0,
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

async fn mail_page(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    show_mail(api, call, signed, None)
}

fn show_mail(api: &Api, call: &Call, signed: &SignedIn, error: Option<String>) -> Answer {
    let permit = signed.caller.authorize::<ReadUsers>(&signed.view, &signed.view)?;
    let (rows, account, now) = (permit.rows(), permit.account(), signed.now(api));
    let Asked { missing, after } = call.query()?;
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
    let page = MailPage {
        frame: Frame::new(api, call, signed, Section::Mail, "Mail")?,
        is_sending: mail::is_configured(rows)?,
        is_operator: operator::rights(rows, account, &signed.caller.principal())?.is_some(),
        rows: found.iter().map(|mail| MailRow::new(mail, account, now)).collect(),
        only_missing: missing,
        next,
        texts: texts::list(signed)?,
        may: Powers {
            test: signed.holds(permission::WRITE_SETTINGS)?,
            retry: signed.holds(permission::WRITE_USERS)?,
        },
        error,
    };
    show(signed, call, status, &page)
}

/// Sends a test mail to the signed-in user.
async fn test(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_SETTINGS)?;
    let action = Action::Mail(MailCommand::Test { language: None });
    let said = "A mail is on its way to you. The list shows what the mail server says.";
    send(api, call, signed, action, said).await
}

/// Sends a waiting or failed mail now.
async fn retry(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_USERS)?;
    let Chosen { mail } = form::parse(call.form_text()?.as_bytes())?;
    let mail = mail.parse().map_err(|_| bad_id())?;
    let action = Action::Mail(MailCommand::Retry { mail });
    send(api, call, signed, action, "The mail is tried again now.").await
}

async fn send(api: &Api, call: &Call, signed: &SignedIn, action: Action, said: &str) -> Answer {
    match signed.execute(api, &signed.request(call)?, Vec::new(), action).await {
        Ok(_) => done(signed, &format!("/console/{}/mail", signed.account), said, None),
        Err(failure) => match rule_of(&failure) {
            Some(rule) => show_mail(api, call, signed, Some(rule)),
            None => Err(signed.refused(call, failure)),
        },
    }
}
