//! `/console/{account}/access-requests`: all requests and activations, for administrators and auditors.

use askama::Template;
use serde::Deserialize;
use uuid::Uuid;

use super::frame::{Frame, Section};
use super::listed::PAGE;
use super::me::decision::{self, RequestPanel};
use super::me::request_entry::{RequestEntry, open_reader};
use super::page::{Page, page};
use super::period::{Period, PeriodDialog};
use super::time::Moment;
use super::users::{Chip, with};
use super::{groups, members};
use crate::api::call::bad_id;
use crate::api::native::access_requests::download;
use crate::api::openid::texts::{Texts, choose};
use crate::api::{Answer, Route};
use crate::domain::access_request::{RequestFilter, RequestState, settings};
use crate::domain::authority::permission;
use crate::domain::{GroupId, Principal, UserId};
use crate::http::problem::Problem;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/access-requests", permission::READ_AUDIT => list),
        page!(GET "/console/{account}/access-requests.csv", permission::READ_AUDIT => export),
        page!(GET "/console/{account}/access-requests/{request}", permission::READ_AUDIT => show),
        page!(POST "/console/{account}/access-requests/{request}", permission::READ_AUDIT => decide),
    ]
}

#[derive(Template)]
#[template(path = "access_requests.html", config = "pages/askama.toml")]
struct ListPage {
    frame: Frame,
    path: String,
    query: ListQuery,
    chips: Vec<Chip>,
    period: PeriodDialog,
    /// The filters that a search by user keeps.
    kept: Vec<(&'static str, String)>,
    is_filtered: bool,
    /// Each request, and when it was sent.
    rows: Vec<(RequestEntry, Moment)>,
    decidable: usize,
    next: Option<String>,
    export: String,
}

#[derive(Template)]
#[template(path = "access_request.html", config = "pages/askama.toml")]
struct RequestPage {
    frame: Frame,
    panel: RequestPanel,
}

#[derive(Deserialize)]
struct ListQuery {
    state: Option<String>,
    group: Option<String>,
    user: Option<String>,
    before: Option<u64>,
}

const STATES: [(&str, &str); 5] = [
    ("pending", "Pending"),
    ("approved", "Approved"),
    ("denied", "Denied"),
    ("canceled", "Canceled"),
    ("expired", "Expired"),
];

impl ListQuery {
    fn parse_filter(&self, page: &Page<'_>) -> Result<RequestFilter, Problem> {
        Ok(RequestFilter {
            state: self.state.as_deref().map(RequestState::parse).transpose()?,
            group: self.group.as_deref().map(str::parse::<GroupId>).transpose().map_err(|_| bad_id())?,
            user: self.user.as_deref().map(|text| resolve_user(page, text)).transpose()?,
            period: Period::of(page)?.parse()?,
            is_decidable: false,
        })
    }

    fn list_pairs(&self) -> Vec<(&'static str, String)> {
        let all = [("state", &self.state), ("group", &self.group), ("user", &self.user)];
        all.into_iter().filter_map(|(name, value)| Some((name, value.clone()?))).collect()
    }
}

impl RequestPage {
    fn new(page: &Page<'_>, panel: RequestPanel) -> Result<Self, Problem> {
        Ok(Self { frame: Frame::new(page, Section::Governance, "Access request")?, panel })
    }
}

async fn list(page: &Page<'_>) -> Answer {
    let query: ListQuery = page.call.query()?;
    let filter = query.parse_filter(page)?;
    let reader = open_reader(page);
    let found = reader.list(filter, query.before, PAGE).await?;

    let path = list_url(page);
    let period = Period::of(page)?;
    let pairs = [query.list_pairs(), period.list_pairs()].concat();
    let rows = found.requests.into_iter().map(|named| {
        let created = Moment::new(named.request.created_at, page.now());
        (RequestEntry::new(english(), named, page.now()), created)
    });

    page.show(&ListPage {
        frame: Frame::new(page, Section::Governance, "Access requests")?,
        chips: list_chips(page, &path, &pairs)?,
        period: period.into_dialog(&path, query.list_pairs()),
        kept: pairs.iter().filter(|(name, _)| *name != "user").cloned().collect(),
        is_filtered: !pairs.is_empty(),
        rows: rows.collect(),
        decidable: reader.count_decidable()?,
        next: found
            .next
            .map(|next| with(&path, &[pairs.clone(), vec![("before", next.to_string())]].concat())),
        export: with(&format!("{path}.csv"), &pairs),
        path,
        query,
    })
}

async fn export(page: &Page<'_>) -> Answer {
    let filter = page.call.query::<ListQuery>()?.parse_filter(page)?;
    download(page.api, page.call, page.caller, open_reader(page), filter)
}

async fn show(page: &Page<'_>) -> Answer {
    let panel = RequestPanel::new(page, english()).await?;
    page.show(&RequestPage::new(page, panel)?)
}

async fn decide(page: &Page<'_>) -> Answer {
    let show_again = |panel: RequestPanel| -> Answer { page.invalid(&RequestPage::new(page, panel)?) };
    decision::decide(page, english(), &list_url(page), show_again).await
}

fn list_chips(page: &Page<'_>, path: &str, query: &[(&'static str, String)]) -> Result<Vec<Chip>, Problem> {
    let mut chips = vec![Chip::new("state", "Status", path, query, &STATES)];
    if !page.holds(permission::READ_GROUPS)? || !settings::has_any(page.view, page.account) {
        return Ok(chips);
    }

    let ids = settings::list(page.view, page.account)?.into_iter().map(|(id, _)| id).collect();
    let mut named: Vec<_> =
        groups::links(page, ids)?.into_iter().map(|one| (one.id.to_string(), one.name)).collect();
    named.sort_by_cached_key(|(_, name)| name.to_lowercase());

    let options: Vec<_> = named.iter().map(|(id, name)| (id.as_str(), name.as_str())).collect();
    chips.push(Chip::new("group", "Group", path, query, &options));
    Ok(chips)
}

/// A deleted user is found by ID. An unknown name is like a user without requests.
fn resolve_user(page: &Page<'_>, text: &str) -> Result<UserId, Problem> {
    if let Ok(Principal::User(id)) = members::find(page, text)? {
        return Ok(id);
    }
    Ok(text.parse().unwrap_or(UserId::new(Uuid::nil())))
}

fn list_url(page: &Page<'_>) -> String {
    format!("/console/{}/access-requests", page.account)
}

fn english() -> &'static Texts {
    choose(&[Some("en")])
}
