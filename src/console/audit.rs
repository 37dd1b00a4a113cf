//! `/console/{account}/audit`: the audit log as sentences, newest first.

mod changes;
mod event;
mod export;
mod filters;
mod pages;
mod query;
mod record;
mod verify;

use askama::Template;

use super::frame::{Frame, Section};
use super::numbers::grouped;
use super::page::{Page, page};
use super::signed_in::{LONGEST, is_refresh};
use crate::api::native::events;
pub(super) use crate::api::sentence::names::{Names, capitalized};
pub(super) use crate::api::sentence::{Sentence, phrases};
use crate::api::{Answer, Route};
use crate::app::feed::{Listener, Position};
use crate::app::permit::ReadAudit;
use crate::app::read_budget::BudgetClass;
use crate::app::{Failure, Permit};
use crate::domain::audit::search::{By, Found, Order, Wanted};
use crate::domain::audit::{self, AuditHead, Trail};
use crate::domain::authority::permission;
use crate::http::problem::Problem;
pub(super) use event::{Day, days};
use filters::Filters;
use query::AuditQuery;
pub(super) use query::{FAILED_SIGN_INS, moment};

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/audit", permission::READ_AUDIT => list),
        page!(GET "/console/{account}/audit/export", permission::READ_AUDIT => export::export),
        page!(GET "/console/{account}/audit/verify", permission::READ_AUDIT => verify::verify)
            .budget(BudgetClass::Unlimited),
        page!(GET "/console/{account}/audit/{sequence}", permission::READ_AUDIT => record::record, sequence),
        page!(GET "/console/{account}/events", permission::READ_AUDIT => follow),
    ]
}

#[derive(Template)]
#[template(path = "audit.html", config = "pages/askama.toml")]
struct Audit {
    frame: Frame,
    query: AuditQuery,
    filters: Filters,
    days: Vec<Day>,
    /// The heading and the text of an empty list.
    empty: Option<(&'static str, &'static str)>,
    /// The users that a search has found, if there are several: a label, and the list of each.
    candidates: Vec<(String, String)>,
    /// The denials of the user by whom the log is filtered, which are in the other log.
    denials: Option<String>,
    /// Records that no node has any more.
    lost: Option<(u64, u64)>,
    /// How many events the page shows.
    count: String,
    next: Option<String>,
    /// The event stream that the page follows, if it does.
    live: Option<String>,
    csv: String,
    json: String,
    ocsf: String,
    verify: String,
    api_query: String,
}

/// The number of records on a page.
const PAGE: usize = 30;

/// The names that the signed-in user may see.
pub(super) fn names<'p>(page: &Page<'p>) -> Result<Names<'p>, Problem> {
    Ok(Names::new(page.view, page.account, page.caller)?)
}

async fn list(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadAudit>()?;
    let mut query: AuditQuery = page.call.query()?;
    let users = query.resolve_search(page).await?;
    let filter = query.filter(page)?;
    let head = audit::head(permit.rows(), permit.account(), query.trail().into())?;
    let (mut found, mut lost) = (Found::default(), None);
    if users.is_empty() {
        match find(page, &permit, &query, head, filter.clone()).await {
            Ok(records) => found = records,
            Err(Failure::RecordsLost { first, last }) => {
                (lost, found.next) = (Some((first, last)), Some(first));
            }
            Err(failure) => return Err(failure.into()),
        }
    }
    found.records.retain(|record| query.keeps(record));
    let can_follow = query.live && query.after.is_none() && !query.is_checks();
    // If a page refreshes itself, its first request and its event stream are already in the audit log.
    if !(can_follow && is_refresh(page.call)) {
        page.audit("audit.read", query.trail().text().to_owned(), true);
    }
    let (path, names) = (format!("/console/{}/audit", page.account), names(page)?);
    let empty = if !found.records.is_empty() || lost.is_some() || !users.is_empty() {
        None
    } else if filter.by == Some(By::Principals(Vec::new())) {
        Some(("No matching events", "No user or service account has that name."))
    } else if found.next.is_some() {
        Some(("No match yet", "The events searched so far do not match. Older ones may."))
    } else if query.is_filtered() {
        Some(("No matching events", "Remove a filter, or search for another name, ID or IP address."))
    } else {
        Some(("No events yet", "Events appear here as they happen."))
    };
    let mut candidates = Vec::new();
    for user in users {
        let name = names.of_principal(&user)?;
        // Several deleted users may have had the same login.
        let label = format!(
            "{} ({})",
            name.label(),
            if name.is_kept_login { name.short_id() } else { name.login.clone() }
        );
        candidates.push((label, query.list("involves", &user.to_string())));
    }
    let denials = query.link_to_denials(page, &filter)?;
    // The API and the event stream take IDs.
    let exact = query.with_about(filter.about);
    let trail = if query.is_checks() { "?trail=checks" } else { "" };
    let filtered = |name: &str, value: &str| Some(query.list(name, value));
    let record = |sequence: u64| Some(format!("{path}/{sequence}{trail}"));
    let template = Audit {
        frame: Frame::new(page, Section::Audit, "Audit log")?,
        filters: Filters::new(&query, &names, page.now())?,
        days: days(&names, &found.records, page.now(), &filtered, &record)?,
        empty,
        candidates,
        denials,
        lost,
        count: count(found.records.len() as u64, &head, query.is_filtered()),
        next: found.next.map(|next| query.link(&path, "after", &next.to_string())),
        live: can_follow.then(|| exact.stream(page.account, &Position::end(&head).to_string())),
        csv: query.link(&format!("{path}/export"), "format", "csv"),
        json: query.link(&format!("{path}/export"), "format", "jsonl"),
        ocsf: query.link(&format!("{path}/export"), "format", "ocsf"),
        verify: format!("{path}/verify?trail={}", query.trail().text()),
        api_query: exact.for_api()?,
        query,
    };
    page.show(&template)
}

async fn find(
    page: &Page<'_>,
    permit: &Permit<ReadAudit>,
    query: &AuditQuery,
    head: AuditHead,
    filter: Wanted,
) -> Result<Found, Failure> {
    let (rows, account, trail) = (permit.rows(), permit.account(), Trail::from(query.trail()));
    let at = (Order::NewestFirst, query.after);
    let reading = page.app.read_trail(rows, account, trail, page.deadline, move |records| {
        audit::search::page(records, &head, &filter, at, PAGE)
    });
    reading.await
}

/// The number of all matching events is unknown, because a page searches only a part of the log.
fn count(shown: u64, head: &AuditHead, is_filtered: bool) -> String {
    match (is_filtered, shown) {
        (true, 1) => "1 matching event".to_owned(),
        (true, _) => format!("{shown} matching events"),
        (false, _) => format!("{shown} of {} events", grouped(verify::count(head))),
    }
}

async fn follow(page: &Page<'_>) -> Answer {
    let until = page.browser.authenticated_at.plus(LONGEST);
    let listener = Listener::SignedIn { caller: page.caller.clone(), until };
    events::open(page.api, page.call, page.account, listener).await
}
