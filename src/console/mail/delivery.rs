//! The list of recent deliveries, and the test email.

use std::time::Duration;

use serde::Deserialize;
use tokio::time::{Instant, sleep};

use super::labels;
use crate::api::names::masked;
use crate::app::permit::ReadUsers;
use crate::domain::mail::ItemId;
use crate::domain::mail::outbox::{self, Mail, MailCommand, MailState};
use crate::domain::{AccountId, Action, Label, Timestamp};
use crate::http::problem::Problem;
use crate::http::query::encode;
use crate::page::Page;
use crate::settings::rule_of;
use crate::time::Moment;

pub(super) struct Deliveries {
    pub(super) rows: Vec<DeliveryRow>,
    pub(super) only_missing: bool,
    /// The URL of the next page.
    pub(super) next: Option<String>,
}

pub(super) struct DeliveryRow {
    pub(super) id: ItemId,
    pub(super) what: &'static str,
    pub(super) to: String,
    /// The page of the user whom the email is about.
    pub(super) user: Option<String>,
    /// The CSS class, and the delivery status.
    pub(super) class: &'static str,
    pub(super) state: &'static str,
    pub(super) at: Moment,
    /// The last response of the SMTP server, or why the connection failed.
    pub(super) answer: String,
    pub(super) can_retry: bool,
}

/// What became of a test email, as a message.
pub(super) enum TestResult {
    Good(String),
    Undelivered(String),
    /// It was not queued.
    Invalid(String),
}

#[derive(Deserialize)]
struct DeliveryQuery {
    /// Whether the page shows only emails that were not delivered.
    #[serde(default)]
    missing: bool,
    after: Option<String>,
}

const PAGE: usize = 20;
/// The maximum number of emails that are read for one page of undelivered ones.
const LOOKED_AT: usize = 5_000;
/// How long a page waits for the first attempt to send a test email, and how often it looks.
const TEST_TIMEOUT: Duration = Duration::from_secs(4);
const TEST_INTERVAL: Duration = Duration::from_millis(100);

impl Deliveries {
    pub(super) fn new(page: &Page<'_>) -> Result<Self, Problem> {
        let permit = page.current_permit::<ReadUsers>()?;
        let (rows, account, now) = (permit.rows(), permit.account(), page.now());
        let DeliveryQuery { missing, after } = page.call.query()?;
        let after = after.and_then(|after| after.parse().ok());
        let most = if missing { LOOKED_AT } else { PAGE + 1 };
        let mut found = outbox::list(rows, account, after, most)?;
        // If the emails that match do not fill the page, the next page continues after the last email that was read.
        let mut last = found.last().filter(|_| found.len() == most).map(|mail| mail.id);
        found.retain(|mail| !missing || is_missing(mail));
        if found.len() > PAGE {
            found.truncate(PAGE);
            last = found.last().map(|mail| mail.id);
        }
        let missing_too = missing.then_some(("missing", "true"));
        let next = last.map(|last| {
            let last = last.to_string();
            let pairs: Vec<(&str, &str)> =
                missing_too.into_iter().chain([("after", last.as_str())]).collect();
            format!("/console/{account}/mail?{}", encode(&pairs))
        });
        let rows = found.iter().map(|mail| DeliveryRow::new(mail, account, now)).collect();
        Ok(Self { rows, only_missing: missing, next })
    }
}

impl DeliveryRow {
    fn new(mail: &Mail, account: AccountId, now: Timestamp) -> Self {
        let (class, state, at) = match mail.state {
            MailState::Queued { .. } if mail.attempts == 0 => ("info", "Queued", mail.created_at),
            MailState::Queued { next } => ("warn", "Retrying", next),
            MailState::Sent { at } => ("good", "Sent", at),
            MailState::Failed { at } => ("bad", "Rejected", at),
            MailState::Expired { at } => ("bad", "Expired", at),
            MailState::Shown { at } => ("off", "Link shown", at),
        };
        Self {
            id: mail.id,
            what: labels::of(mail.content.text_kind()).0,
            to: masked(&mail.to),
            user: mail.user.map(|id| format!("/console/{account}/users/{id}")),
            class,
            state,
            at: Moment::new(at, now),
            answer: mail.answer.as_ref().map_or_default(ToString::to_string),
            can_retry: is_missing(mail),
        }
    }
}

fn is_missing(mail: &Mail) -> bool {
    !matches!(mail.state, MailState::Sent { .. } | MailState::Shown { .. })
}

/// Sends a test email to the signed-in user, and waits briefly for the response of the SMTP server.
pub(super) async fn test(page: &Page<'_>, language: Option<Label>) -> Result<TestResult, Problem> {
    let done = match page.submit(&page.request()?, Action::Mail(MailCommand::Test { language })).await {
        Ok(done) => done,
        Err(failure) => {
            return rule_of(&failure).map(TestResult::Invalid).ok_or_else(|| page.problem(failure));
        }
    };
    let id = ItemId { revision: done.revision, number: 0 };
    let until =
        Instant::now() + TEST_TIMEOUT.min(page.deadline.saturating_duration_since(Instant::now()) / 2);
    while Instant::now() < until {
        let found = outbox::find(&page.app.cluster.view(), page.account, id)?;
        if let Some(Mail { to, state, answer: Some(answer), .. }) = found {
            return Ok(if matches!(state, MailState::Sent { .. }) {
                TestResult::Good(format!("The SMTP server accepted the test email to {to}."))
            } else {
                TestResult::Undelivered(format!("The test email was not delivered: {answer}"))
            });
        }
        sleep(TEST_INTERVAL).await;
    }
    Ok(TestResult::Good("The test email is queued. Reload this page to see the result.".to_owned()))
}
