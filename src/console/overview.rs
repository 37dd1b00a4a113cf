//! `/console/{account}`: first steps, the figures of the last 30 days, what needs attention, and the latest changes.
//!
//! Each part reads a bounded number of rows, and appears only if the user has its permission.

mod attention;
mod lifecycle;
mod removals;
mod steps;

use askama::Template;
use serde_json::json;
use tokio::time::{Duration, Instant};

use super::audit::{self as log_page, Sentence};
use super::calendar::Date;
use super::frame::{Frame, LINKS, Section};
use super::numbers::grouped;
use super::page::{Page, page};
use super::statistics::{Figure, Tile, failed_sign_ins};
use super::time::Moment;
use crate::api::events;
use crate::api::{Answer, Route};
use crate::app::permit::ReadAudit;
use crate::app::statistics::{Period, Statistics};
use crate::domain::Actor;
use crate::domain::audit::search::{NotHere, Records};
use crate::domain::audit::{self, AuditHead, AuditRecord, Trail};
use crate::domain::authority::permission;
use crate::http::problem::Problem;
use attention::Issue;
use steps::FirstSteps;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}", by_handler => overview),
        page!(POST "/console/{account}/first-steps", by_handler => steps::hide),
    ]
}

#[derive(Template)]
#[template(path = "overview.html", config = "pages/askama.toml")]
struct Overview {
    frame: Frame,
    /// The period of the figures.
    context: String,
    may_invite: bool,
    /// The URL of their list, if the user may open it.
    administrators: Option<String>,
    may_connect: bool,
    steps: Option<FirstSteps>,
    is_counting: bool,
    tiles: Vec<Tile>,
    issues: Vec<Issue>,
    /// How many users were checked for issues, unless all were.
    checked: Option<String>,
    /// `None` if the user may not read the audit log, or if it cannot be read now.
    recent: Option<Vec<Change>>,
}

struct Change {
    at: Moment,
    sentence: Sentence,
}

/// The number of the newest records that are searched for changes.
const NEWEST: usize = 2_000;
const SHOWN: usize = 4;
/// How long the page waits for the count of sign-ins. After that, the count continues in the background.
const COUNT_TIMEOUT: Duration = Duration::from_millis(100);
/// How long the page waits for records that are in files.
const READ_TIMEOUT: Duration = Duration::from_secs(1);
/// The prefixes of the actions that change the account.
const CHANGES: [&str; 21] = [
    "account.create",
    "api-key.",
    "client.create",
    "client.delete",
    "client.update",
    "client-secret.",
    "factor.add",
    "factor.remove",
    "factor.reset",
    "group.",
    "invitation.",
    "mail-text.set",
    "openid-settings.",
    "recovery.",
    "role.",
    "service-account.",
    "settings.",
    "signing-key.",
    "user.",
    "webhook.",
    "hook.",
];

async fn overview(page: &Page<'_>) -> Answer {
    let frame = frame(page)?;
    let statistics = statistics(page).await;
    let is_counting = statistics.as_ref().is_some_and(|found| found.counted_until.is_some());
    let statistics = statistics.filter(|_| !is_counting);
    let context = match &statistics {
        Some(Statistics { previous: Some(_), .. }) => {
            "The last 30 days, against the 30 days before".to_owned()
        }
        Some(Statistics { begins_at: Some(begins), .. }) => {
            format!("Since {}", Date::new(*begins).day())
        }
        Some(_) => "The last 30 days".to_owned(),
        None => "Your account".to_owned(),
    };
    let tile = |found: &Statistics, figure| {
        let path = if figure == Figure::Failed { failed_sign_ins(found) } else { "statistics".to_owned() };
        Tile::new(figure, found, Some(format!("/console/{}/{path}", page.account)))
    };
    let figures = [Figure::ActiveUsers, Figure::SignIns, Figure::Failed, Figure::Mfa];
    let (issues, checked) = attention::issues(page).await?;
    let template = Overview {
        context,
        administrators: super::effective_access::link_to_administrators(page)?,
        may_invite: frame.leads_to(Section::Users) && page.holds(permission::WRITE_USERS)?,
        may_connect: frame.leads_to(Section::Applications) && page.holds(permission::WRITE_CLIENTS)?,
        steps: FirstSteps::new(page)?,
        is_counting,
        tiles: statistics.iter().flat_map(|found| figures.map(|figure| tile(found, figure))).collect(),
        issues,
        checked,
        recent: if page.holds(permission::READ_AUDIT)? { recent(page).await? } else { None },
        frame,
    };
    page.show(&template)
}

/// Every user who sees a section of the console may open this page.
fn frame(page: &Page<'_>) -> Result<Frame, Problem> {
    let frame = Frame::new(page, Section::Overview, "Overview")?;
    if !frame.leads_to(Section::Overview) {
        // An employee who has followed a link to the console needs a way on.
        let links = json!([["My account", format!("/me/{}", page.account)]]);
        page.require(permission::READ_USERS).map_err(|problem| {
            if problem.extra().contains_key(LINKS) { problem } else { problem.with(LINKS, links) }
        })?;
    }
    Ok(frame)
}

/// `None` if the user may not read the audit log, or if it cannot be read now: the rest of the page works without it.
async fn statistics(page: &Page<'_>) -> Option<Statistics> {
    let permit = page.caller.authorize::<ReadAudit>(page.view, page.view).ok()?;
    let soon = page.deadline.min(Instant::now() + COUNT_TIMEOUT);
    page.app.statistics(&permit, Period::Month, soon).await.ok()
}

/// The latest changes. In a quiet account, all records may be in files.
async fn recent(page: &Page<'_>) -> Result<Option<Vec<Change>>, Problem> {
    let (view, account, now) = (page.view, page.account, page.now());
    let head = audit::head(view, account, Trail::Acts)?;
    let soon = page.deadline.min(Instant::now() + READ_TIMEOUT);
    let reading =
        page.app.read_trail(view, account, Trail::Acts, soon, move |records| changes(records, &head));
    let records = match reading.await {
        Ok(records) => records,
        Err(error) => {
            tracing::info!(%error, "the overview omits recent activity");
            return Ok(None);
        }
    };
    let (names, mut changes) = (log_page::names(page)?, Vec::new());
    for record in records {
        changes.push(Change { at: Moment::new(record.at, now), sentence: Sentence::new(&names, &record)? });
    }
    Ok(Some(changes))
}

fn changes(records: &mut dyn Records, head: &AuditHead) -> Result<Vec<AuditRecord>, NotHere> {
    let mut found = Vec::new();
    for sequence in (head.first.max(1)..=head.sequence).rev().take(NEWEST) {
        match records.at(sequence) {
            Ok(record) if is_change(&record) => found.push(record),
            Ok(_) => {}
            Err(NotHere::Lost { .. }) if !found.is_empty() => break,
            Err(not_here) => return Err(not_here),
        }
        if found.len() == SHOWN {
            break;
        }
    }
    Ok(found)
}

fn is_change(record: &AuditRecord) -> bool {
    // Such a record repeats the action that its detail names.
    let is_echo = || events::find(&record.detail).is_some() || record.detail == "email_verified";
    // Setup deletes the built-in roles that an organization does not need.
    let is_cleanup = matches!(record.by, Actor::System) && record.action == "role.delete";
    record.success
        && !is_cleanup
        && CHANGES.iter().any(|prefix| record.action.starts_with(prefix))
        && !matches!(
            record.action.as_str(),
            "user.lock" | "user.prove-password" | "user.rehash-password" | "user.set-language"
        )
        && !is_echo()
}

/// `1 user is`, `2 users are`
pub(super) fn counted(count: usize, one: &str, many: &str) -> String {
    if count == 1 { format!("1 {one}") } else { format!("{} {many}", grouped(count as u64)) }
}
