//! Lists for operators: backups, and the cluster's own audit log.

use std::time::Duration;

use askama::Template;
use serde::Deserialize;

use super::data_loss::{DataLoss, TargetFacts};
use super::{Operator, Tabs, tabs};
use crate::api::Answer;
use crate::audit::{Day, Names, days};
use crate::domain::audit::search::{Order, Pattern, Wanted};
use crate::domain::audit::{self, Trail};
use crate::domain::{AccountId, test_copy};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::http::query::encode;
use crate::numbers::{bytes, grouped, span};
use crate::page::Page;
use crate::time::Moment;

struct BackupRow {
    at: Moment,
    revision: String,
    size: String,
    node: u64,
    every: String,
}

#[derive(Template)]
#[template(path = "cluster_backups.html", config = "pages/askama.toml")]
struct Backups {
    frame: Frame,
    tabs: Tabs,
    /// Only on the first page, which has the newest backup.
    loss: Option<DataLoss>,
    target: Option<TargetFacts>,
    is_test_copy: bool,
    rows: Vec<BackupRow>,
    next: Option<String>,
}

#[derive(Template)]
#[template(path = "cluster_audit.html", config = "pages/askama.toml")]
struct Audit {
    frame: Frame,
    tabs: Tabs,
    query: ListQuery,
    days: Vec<Day>,
    next: Option<String>,
}

/// The query of a list.
#[derive(Clone, Debug, Default, Deserialize)]
struct ListQuery {
    action: Option<String>,
    address: Option<String>,
    /// The last entry of the previous page.
    after: Option<String>,
}

const PAGE: usize = 25;
const ENTRIES: usize = 50;

impl ListQuery {
    /// The audit record after which the page starts.
    fn sequence(&self) -> Option<u64> {
        self.after.as_deref().and_then(|after| after.parse().ok())
    }

    /// The URL of the audit log with these filters.
    fn audit_log(&self) -> String {
        let filters = [("action", &self.action), ("address", &self.address), ("after", &self.after)];
        let filters = filters.iter().filter_map(|(name, value)| Some((*name, value.as_deref()?)));
        format!("/console/cluster/audit?{}", encode(&filters.collect::<Vec<_>>()))
    }
}

pub(super) async fn backups(page: &Page<'_>, _: &Operator) -> Answer {
    let query: ListQuery = page.call.query()?;
    let (deadline, now) = (page.deadline, page.now());
    let read = page.app.saved_backups(page.view, query.sequence(), PAGE, deadline).await;
    let (found, next) = read?;

    let status = page.app.backup_target_status();
    let loss =
        status.as_ref().map_or_else(|| DataLoss::without_target(found.first(), now), DataLoss::with_target);

    let rows = found.into_iter().map(|backup| {
        let (revision, size) = (grouped(backup.revision), bytes(backup.bytes));
        let every = span(Duration::from_millis(backup.every.0));
        BackupRow { at: Moment::new(backup.at, now), revision, size, node: backup.node, every }
    });
    let template = Backups {
        frame: Frame::new(page, Section::Cluster, "Backups")?,
        tabs: tabs("Backups"),
        loss: query.sequence().is_none().then_some(loss),
        target: status.as_ref().map(|status| TargetFacts::new(status, now)),
        is_test_copy: test_copy::is_active(page.view),
        rows: rows.collect(),
        next: next.map(|next| format!("/console/cluster/backups?after={next}")),
    };
    page.show(&template)
}

pub(super) async fn audit_log(page: &Page<'_>, _: &Operator) -> Answer {
    let query: ListQuery = page.call.query()?;
    let (days, next) = entries(page, &query).await?;
    let seen = page.call.seen(page.caller.actor(), "audit.read", "acts".to_owned(), true);
    page.app.observe(AccountId::CLUSTER, seen);
    let next = next.map(|next| ListQuery { after: Some(next.to_string()), ..query.clone() }.audit_log());
    let template = Audit {
        frame: Frame::new(page, Section::Cluster, "Audit log")?,
        tabs: tabs("Audit log"),
        query,
        days,
        next,
    };
    page.show(&template)
}

/// The newest records that match, and the record after which the next page starts.
async fn entries(page: &Page<'_>, query: &ListQuery) -> Result<(Vec<Day>, Option<u64>), Problem> {
    let (view, now) = (page.view, page.now());
    let (account, after) = (AccountId::CLUSTER, query.sequence());
    let head = audit::head(view, account, Trail::Acts)?;
    let filter = Wanted {
        action: query.action.as_deref().map(Pattern::parse),
        address: query.address.clone(),
        ..Wanted::default()
    };
    let read = page.app.read_trail(view, account, Trail::Acts, page.deadline, move |records| {
        audit::search::page(records, &head, &filter, (Order::NewestFirst, after), ENTRIES)
    });
    let found = read.await?;
    let first = ListQuery { after: None, ..query.clone() };
    let filtered = |name: &str, value: &str| match name {
        "action" => Some(ListQuery { action: Some(value.to_owned()), ..first.clone() }.audit_log()),
        "address" => Some(ListQuery { address: Some(value.to_owned()), ..first.clone() }.audit_log()),
        _ => None,
    };
    Ok((days(&Names::of_operators(view), &found.records, now, &filtered, &|_| None)?, found.next))
}
