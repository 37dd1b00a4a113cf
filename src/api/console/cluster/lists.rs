//! Lists for operators: backups, and the cluster's own audit log.

use std::time::Duration;

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;

use super::{Operator, Tabs, tabs};
use crate::api::Answer;
use crate::api::console::audit::labels;
use crate::api::console::frame::{Frame, Section};
use crate::api::console::numbers::{bytes, grouped, span};
use crate::api::console::page::Page;
use crate::api::console::time::Moment;
use crate::domain::audit::search::{Order, Pattern, Wanted};
use crate::domain::audit::{self, Trail};
use crate::domain::{AccountId, Actor, Principal, Rejection, user};
use crate::http::problem::Problem;
use crate::http::query::encode;

struct BackupRow {
    at: Moment,
    revision: String,
    size: String,
    node: u64,
    every: String,
}

#[derive(Template)]
#[template(path = "cluster_backups.html", config = "src/api/console/pages/askama.toml")]
struct Backups {
    frame: Frame,
    tabs: Tabs,
    rows: Vec<BackupRow>,
    next: Option<String>,
}

struct Entry {
    at: Moment,
    by: String,
    icon: &'static str,
    label: String,
    action: String,
    /// Whether the target means something to people, unlike a random ID.
    shows_target: bool,
    target: String,
    detail: String,
    address: Option<String>,
    is_failure: bool,
    /// The address of the list with only this action, and with only this address.
    by_action: String,
    by_address: String,
}

#[derive(Template)]
#[template(path = "cluster_audit.html", config = "src/api/console/pages/askama.toml")]
struct Audit {
    frame: Frame,
    tabs: Tabs,
    query: ListQuery,
    entries: Vec<Entry>,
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

    /// The address of the audit log with these filters.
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
    let rows = found.into_iter().map(|backup| {
        let (revision, size) = (grouped(backup.revision), bytes(backup.bytes));
        let every = span(Duration::from_millis(backup.every.0));
        BackupRow { at: Moment::new(backup.at, now), revision, size, node: backup.node, every }
    });
    let template = Backups {
        frame: Frame::new(page, Section::Cluster, "Backups")?,
        tabs: tabs("Backups"),
        rows: rows.collect(),
        next: next.map(|next| format!("/console/cluster/backups?after={next}")),
    };
    page.show(&template)
}

pub(super) async fn audit_log(page: &Page<'_>, _: &Operator) -> Answer {
    let query: ListQuery = page.call.query()?;
    let (entries, next) = entries(page, &query).await?;
    let seen = page.call.seen(page.caller.actor(), "audit.read", "acts".to_owned(), true);
    page.app.observe(AccountId::CLUSTER, seen);
    let next = next.map(|next| ListQuery { after: Some(next.to_string()), ..query.clone() }.audit_log());
    let template = Audit {
        frame: Frame::new(page, Section::Cluster, "Audit log")?,
        tabs: tabs("Audit log"),
        query,
        entries,
        next,
    };
    page.show(&template)
}

/// The newest records that match, and the record after which the next page starts.
async fn entries(page: &Page<'_>, query: &ListQuery) -> Result<(Vec<Entry>, Option<u64>), Problem> {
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
    let entries = found.records.into_iter().map(|record| {
        let first = ListQuery { after: None, ..query.clone() };
        let address = record.origin.address;
        Ok(Entry {
            at: Moment::new(record.at, now),
            by: name_of(view, &record.by)?,
            by_action: ListQuery { action: Some(record.action.clone()), ..first.clone() }.audit_log(),
            by_address: ListQuery { address: address.clone(), ..first }.audit_log(),
            icon: icon_of(&record.action),
            label: labels::done(&record.action).to_owned(),
            shows_target: !["certificate.", "join-token.", "session."]
                .iter()
                .any(|kind| record.action.starts_with(kind)),
            action: record.action,
            target: record.target,
            detail: record.detail,
            address,
            is_failure: !record.success,
        })
    });
    Ok((entries.collect::<Result<_, Rejection>>()?, found.next))
}

fn icon_of(action: &str) -> &'static str {
    match action.split('.').next().unwrap_or_default() {
        "node" => "server",
        "backup" => "database",
        "certificate" | "join-token" => "key",
        "operator" => "user",
        "session" | "sign-up" => "signin",
        "mail-server" | "mail-password" => "mail",
        "openid-base" => "globe",
        _ => "cluster",
    }
}

/// The name of the principal who changed the cluster. Users are those of the account `default`.
fn name_of(rows: &View, by: &Actor) -> Result<String, Rejection> {
    Ok(match by {
        Actor::SignedIn { principal: Principal::User(id), .. } => {
            let found = user::find(rows, AccountId::DEFAULT, *id)?.map(|row| row.value.login());
            found.filter(|name| !name.is_empty()).unwrap_or_else(|| format!("user {id}"))
        }
        Actor::SignedIn { principal, .. } => principal.to_string(),
        Actor::System => "System".to_owned(),
        Actor::Anonymous => "Anonymous".to_owned(),
        Actor::KeyHolder(_) => "Account key".to_owned(),
    })
}
