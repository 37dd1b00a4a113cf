//! `/console/{account}/audit`: the audit log, newest records first.

mod export;
pub(in crate::api) mod labels;
mod record;
mod verify;

use askama::Template;
use serde::Deserialize;

use super::frame::{Frame, Section};
use super::members::Names;
use super::page::{Page, page};
use super::signed_in::{LONGEST, is_refresh};
use super::time::Moment;
use crate::api::native::audit::Filters;
use crate::api::native::events;
use crate::api::{Answer, Route, reply};
use crate::app::feed::{Listener, Position};
use crate::app::permit::ReadAudit;
use crate::app::record::TrailName;
use crate::app::{Failure, Permit};
use crate::clock::{self, DATE_LENGTH};
use crate::domain::audit::search::{By, Found, Order, Wanted, things};
use crate::domain::audit::{self, AuditRecord, Trail};
use crate::domain::authority::permission;
use crate::domain::{Actor, Lifetime, Principal, Timestamp, group, named};
use crate::http::problem::Problem;
use crate::http::query::encode;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/audit", permission::READ_AUDIT => list),
        page!(GET "/console/{account}/audit/export", permission::READ_AUDIT => export::export),
        page!(GET "/console/{account}/audit/verify", permission::READ_AUDIT => verify::verify),
        page!(GET "/console/{account}/audit/{sequence}", permission::READ_AUDIT => record::record, sequence),
        page!(GET "/console/{account}/events", permission::READ_AUDIT => follow),
    ]
}

/// The query: the filters, and the record after which the page starts.
#[derive(Clone, Debug, Default, Deserialize)]
struct AuditQuery {
    trail: Option<TrailName>,
    action: Option<String>,
    /// A name, an e-mail address or an id; the same for `about`.
    by: Option<String>,
    about: Option<String>,
    target: Option<String>,
    address: Option<String>,
    success: Option<bool>,
    /// Dates, or times in the format of the API.
    since: Option<String>,
    until: Option<String>,
    /// The last record of the previous page.
    after: Option<u64>,
    /// Whether new records appear automatically.
    #[serde(default)]
    live: bool,
}

#[derive(Template)]
#[template(path = "audit.html", config = "src/api/console/pages/askama.toml")]
struct Audit {
    frame: Frame,
    query: AuditQuery,
    /// The kinds of actions to choose from: value, label, and whether it is selected.
    kinds: Vec<(String, String, bool)>,
    chips: Vec<Chip>,
    rows: Vec<Row>,
    /// Why the list is empty.
    empty: Option<&'static str>,
    /// Records that no node has any more.
    lost: Option<(u64, u64)>,
    next: Option<String>,
    /// The feed that the page follows, if it does; `toggle` is the same page with or without the feed.
    live: Option<String>,
    toggle: String,
    csv: String,
    json: String,
    verify: String,
    api_query: String,
}

/// An active filter, and the address of the list without it.
struct Chip {
    label: &'static str,
    value: String,
    to: String,
}

struct Row {
    /// The page of the record.
    to: String,
    at: Moment,
    what: Part,
    detail: String,
    who: Part,
    target: Vec<Part>,
    address: Option<Part>,
    is_refused: bool,
    count: u32,
}

/// A part of a record. Its link adds a filter to the list.
struct Part {
    text: String,
    to: Option<String>,
}

/// The number of records on a page.
const PAGE: usize = 30;
const DAY: Lifetime = Lifetime::from_secs(86_400);

impl AuditQuery {
    fn trail(&self) -> TrailName {
        self.trail.unwrap_or_default()
    }

    fn is_checks(&self) -> bool {
        self.trail() == TrailName::Checks
    }

    /// Whether the list has only successful or only refused actions.
    fn is_only(&self, success: bool) -> bool {
        self.success == Some(success)
    }

    /// The date in the format of an input field for dates.
    fn first_day(&self) -> &str {
        self.since.as_deref().and_then(|text| text.get(..DATE_LENGTH)).unwrap_or_default()
    }

    fn last_day(&self) -> &str {
        self.until.as_deref().and_then(|text| text.get(..DATE_LENGTH)).unwrap_or_default()
    }

    /// All active filters, as query parameters.
    fn pairs(&self) -> Vec<(&'static str, String)> {
        let trail = self.is_checks().then(|| "checks".to_owned());
        let all = [
            ("trail", trail),
            ("action", self.action.clone()),
            ("by", self.by.clone()),
            ("about", self.about.clone()),
            ("target", self.target.clone()),
            ("address", self.address.clone()),
            ("success", self.success.map(|success| success.to_string())),
            ("since", self.since.clone()),
            ("until", self.until.clone()),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    /// The address of a page with these filters, and with `name` set to `value`, or without `name` if `value` is empty.
    fn link(&self, path: &str, name: &str, value: &str) -> String {
        let own = self.pairs();
        let kept = own.iter().filter(|(own, _)| *own != name).map(|(name, value)| (*name, value.as_str()));
        let new = Some((name, value)).filter(|_| !value.is_empty());
        let query = encode(&kept.chain(new).collect::<Vec<_>>());
        if query.is_empty() { path.to_owned() } else { format!("{path}?{query}") }
    }

    /// The search for these filters.
    fn filter(&self, page: &Page<'_>) -> Result<Wanted, Problem> {
        let (rows, account, caller) = (page.view, page.account, Some(page.caller.principal()));
        // Users type a name, but records contain ids.
        let about = self.about.as_deref().map(|text| {
            named::user(rows, account, caller, text).map_or_else(|_| text.to_owned(), |id| id.to_string())
        });
        let filters = Filters {
            action: self.action.as_deref(),
            target: self.target.as_deref(),
            by: self.by.as_deref(),
            success: self.success,
            since: self.since.as_deref().map(|text| moment(text, Lifetime(0))).transpose()?,
            until: self.until.as_deref().map(|text| moment(text, DAY)).transpose()?,
            about: about.as_deref(),
            address: self.address.as_deref(),
        };
        filters.wanted(rows, account, caller)
    }
}

/// A time, or the time `within` after the start of a day in UTC.
fn moment(text: &str, within: Lifetime) -> Result<Timestamp, Problem> {
    let day = clock::moment(&format!("{text}T00:00:00"), 0).map(|day| Timestamp(day.0).plus(within));
    let exact = || clock::parse_rfc3339(text).map(|at| Timestamp(at.0));
    day.filter(|_| text.len() == DATE_LENGTH).or_else(exact).ok_or_else(|| {
        Problem::bad_request("invalid_value", format!("{text} is no date. Write it like 2026-01-31."))
    })
}

/// What the list needs to create links and names.
struct Links<'s> {
    query: &'s AuditQuery,
    names: Names<'s>,
    page: &'s Page<'s>,
    /// The address of the list.
    path: String,
}

async fn list(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadAudit>()?;
    let query: AuditQuery = page.call.query()?;
    let filter = query.filter(page)?;
    let (mut found, mut lost) = (Found::default(), None);
    match find(page, &permit, &query, filter.clone()).await {
        Ok(records) => found = records,
        Err(Failure::RecordsLost { first, last }) => (lost, found.next) = (Some((first, last)), Some(first)),
        Err(failure) => return Err(failure.into()),
    }
    let can_follow = query.live && query.after.is_none() && !query.is_checks();
    // If a page refreshes itself, its first request and its feed are already in the audit log.
    if !(can_follow && is_refresh(page.call)) {
        page.audit("audit.read", query.trail().text().to_owned(), true);
    }
    let path = format!("/console/{}/audit", page.account);
    let links = Links { query: &query, names: Names::new(page)?, page, path: path.clone() };
    let now = page.now();
    let rows = found.records.iter().map(|record| links.row(record, now)).collect::<Result<Vec<_>, _>>()?;
    let empty = if !rows.is_empty() || lost.is_some() {
        None
    } else if filter.by == Some(By::Principals(Vec::new())) {
        Some("Nobody here has that name.")
    } else if found.next.is_some() {
        Some("No match among the records searched so far.")
    } else if query.pairs().is_empty() {
        Some("Nothing has been written down yet.")
    } else {
        Some("No record matches all filters. Remove one.")
    };
    // The API and the feed take ids.
    let exact = AuditQuery { about: filter.about, ..query.clone() };
    let feed = can_follow.then(|| feed(&exact, &permit));
    let next = found.next.map(|next| next.to_string());
    let template = Audit {
        frame: Frame::new(page, Section::Audit, "Audit log")?,
        kinds: kinds(query.action.as_deref().unwrap_or_default()),
        chips: links.chips()?,
        rows,
        empty,
        lost,
        next: next.map(|next| query.link(&path, "after", &next)),
        live: feed.transpose()?,
        toggle: query.link(&path, "live", if query.live { "" } else { "true" }),
        csv: query.link(&format!("{path}/export"), "format", "csv"),
        json: query.link(&format!("{path}/export"), "format", "jsonl"),
        verify: format!("{path}/verify?trail={}", query.trail().text()),
        api_query: api_query(&exact)?,
        query,
    };
    page.show(&template)
}

async fn find(
    page: &Page<'_>,
    permit: &Permit<ReadAudit>,
    query: &AuditQuery,
    filter: Wanted,
) -> Result<Found, Failure> {
    let (rows, account, trail) = (permit.rows(), permit.account(), Trail::from(query.trail()));
    let head = audit::head(rows, account, trail)?;
    let at = (Order::NewestFirst, query.after);
    let reading = page.app.read_trail(rows, account, trail, page.deadline, move |records| {
        audit::search::page(records, &head, &filter, at, PAGE)
    });
    reading.await
}

/// The address of the feed that starts after the newest record of this page.
fn feed(query: &AuditQuery, permit: &Permit<ReadAudit>) -> Result<String, Problem> {
    let head = audit::head(permit.rows(), permit.account(), Trail::Acts)?;
    let filters = AuditQuery { since: None, until: None, ..query.clone() };
    let path = format!("/console/{}/events", permit.account());
    Ok(filters.link(&path, "after", &Position::end(&head).to_string()))
}

/// The query with which the API returns the same records.
fn api_query(query: &AuditQuery) -> Result<String, Problem> {
    let time = |text: &Option<String>, within| -> Result<Option<String>, Problem> {
        let at = text.as_deref().map(|text| moment(text, within)).transpose()?;
        Ok(at.map(reply::time))
    };
    let (since, until) = (time(&query.since, Lifetime(0))?, time(&query.until, DAY)?);
    Ok(AuditQuery { since, until, ..query.clone() }.link("", "order", "desc"))
}

fn kinds(chosen: &str) -> Vec<(String, String, bool)> {
    let known = labels::KINDS.iter().map(|(name, label)| (*name, *label));
    let other = Some((chosen, labels::done(chosen)));
    let other = other.filter(|_| !chosen.is_empty() && labels::KINDS.iter().all(|(name, _)| *name != chosen));
    let all = known.chain(other);
    all.map(|(name, label)| (name.to_owned(), label.to_owned(), name == chosen)).collect()
}

async fn follow(page: &Page<'_>) -> Answer {
    let until = page.browser.authenticated_at.plus(LONGEST);
    let listener = Listener::SignedIn { caller: page.caller.clone(), until };
    events::open(page.api, page.call, page.account, listener).await
}

impl Links<'_> {
    /// The list at `path` with one filter more or less. If the page follows the log, the next one does too.
    fn list(&self, path: &str, name: &str, value: &str) -> String {
        let link = self.query.link(path, name, value);
        let sign = if link.contains('?') { '&' } else { '?' };
        if self.query.live { format!("{link}{sign}live=true") } else { link }
    }

    fn part(&self, text: impl Into<String>, name: &str, value: &str) -> Part {
        // A page has a hundred of these links. Without the path in each, it stays small.
        Part { text: text.into(), to: Some(self.list("", name, value)) }
    }

    fn row(&self, record: &AuditRecord, now: Timestamp) -> Result<Row, Problem> {
        let trail = if self.query.is_checks() { "?trail=checks" } else { "" };
        Ok(Row {
            to: format!("audit/{}{trail}", record.sequence),
            at: Moment::new(record.at, now),
            what: self.part(labels::done(&record.action), "action", &record.action),
            detail: record.detail.clone(),
            who: self.who(&record.by)?,
            target: self.target(&record.target)?,
            address: record.origin.address.as_ref().map(|address| self.part(address, "address", address)),
            is_refused: !record.success,
            count: record.count,
        })
    }

    fn who(&self, actor: &Actor) -> Result<Part, Problem> {
        Ok(match actor {
            Actor::SignedIn { principal, .. } => {
                self.part(self.names.of(principal)?.name, "by", &principal.to_string())
            }
            Actor::Anonymous => self.part("Anonymous", "by", "anonymous"),
            Actor::System => self.part("The cluster", "by", "system"),
            Actor::KeyHolder(_) => self.part("The client key", "by", "key-holder"),
        })
    }

    /// Each id in a target links to all actions on it. A target without ids is one filter as a whole.
    fn target(&self, target: &str) -> Result<Vec<Part>, Problem> {
        let parts = things(target).map(|thing| self.thing(&thing)).collect::<Result<Vec<_>, _>>()?;
        if target.is_empty() || parts.iter().any(|part| part.to.is_some()) {
            return Ok(parts);
        }
        Ok(vec![self.part(target, "target", target)])
    }

    fn thing(&self, word: &str) -> Result<Part, Problem> {
        let (kind, id) = word.split_once('/').unwrap_or(("", word));
        if let Some(principal) = principal(word) {
            return Ok(self.part(self.names.of(&principal)?.name, "about", &principal.id()));
        }
        Ok(match kind {
            "session" | "device" => self.part(kind, "about", id),
            "role" => self.part(id, "about", word),
            "group" => self.part(self.group(id)?, "about", id),
            "client" | "webhook" | "invitation" | "mail" | "node" => self.part(word, "about", word),
            _ => Part { text: word.to_owned(), to: None },
        })
    }

    fn group(&self, id: &str) -> Result<String, Problem> {
        let Ok(id) = id.parse() else { return Ok(id.to_owned()) };
        if !self.page.holds(permission::READ_GROUPS)? {
            return Ok(format!("group {id}"));
        }
        let found = group::find(self.page.view, self.page.account, id)?;
        Ok(found.map_or_else(|| format!("group {id}"), |row| row.value.name.to_string()))
    }

    fn chips(&self) -> Result<Vec<Chip>, Problem> {
        let chip = |(name, value): (&'static str, String)| -> Result<Option<Chip>, Problem> {
            let label = match name {
                "by" => "Who",
                "about" => "Whom or what",
                "target" => "Target",
                "address" => "From",
                // The form shows these filters.
                _ => return Ok(None),
            };
            let somebody = principal(&value).or_else(|| Some(Principal::User(value.parse().ok()?)));
            let value = match somebody {
                Some(principal) => self.names.of(&principal)?.name,
                None => value,
            };
            Ok(Some(Chip { label, value, to: self.list(&self.path, name, "") }))
        };
        let all = self.query.pairs().into_iter().map(chip).collect::<Result<Vec<_>, _>>()?;
        Ok(all.into_iter().flatten().collect())
    }
}

/// The principal in a word of a record, such as `user/<id>`. After the id, there may be a part of the principal.
fn principal(word: &str) -> Option<Principal> {
    let (kind, rest) = word.split_once('/')?;
    let id = rest.split('/').next()?;
    match kind {
        "user" => id.parse().ok().map(Principal::User),
        "service-account" => id.parse().ok().map(Principal::Service),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_day_is_whole_and_a_time_exact() {
        let day = moment("2026-01-31", Lifetime(0)).unwrap();
        assert_eq!(moment("2026-01-31", DAY).unwrap(), day.plus(DAY));
        assert_eq!(moment("2026-01-31T00:00:01Z", DAY).unwrap(), day.plus(Lifetime(1_000)));
        assert!(moment("yesterday", DAY).is_err());
    }

    #[test]
    fn a_link_has_all_filters_and_one_more() {
        let by = Some("user/1".to_owned());
        let query = AuditQuery { by, success: Some(false), after: Some(9), ..AuditQuery::default() };
        assert_eq!(query.link("/audit", "action", "a&b"), "/audit?by=user%2F1&success=false&action=a%26b");
        assert_eq!(query.link("/audit", "by", ""), "/audit?success=false");
        assert_eq!(AuditQuery::default().link("/audit", "by", ""), "/audit");
    }
}
