//! Exports the audit log as a file. Sends it in parts while it is read, so that it can have any length.
//!
//! CSV is for people, and has the current names. JSON Lines has the records unchanged, so that they can be verified.
//! OCSF is for a SIEM, with one event on each line.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};
use warp::http::header::{CONTENT_DISPOSITION, HeaderValue};

use super::Sentence;
use super::query::AuditQuery;
use crate::api::Answer;
use crate::api::ocsf::OcsfEvent;
use crate::api::sentence::changes;
use crate::api::sentence::names::{Name, Names};
use crate::app::admit::reads::LongRead;
use crate::app::feed::SLOWEST;
use crate::app::permit::ReadAudit;
use crate::app::read_budget::spawn_stream;
use crate::app::record::{FORMAT, FirstLine, HeadView, LogName, Lost, LostLine, RecordView, TrailName};
use crate::app::webhooks::Event;
use crate::app::{App, Failure};
use crate::csv;
use crate::domain::SessionId;
use crate::domain::audit::search::{Found, Order, Wanted, page};
use crate::domain::audit::{AuditHead, AuditRecord, Chain};
use crate::http::problem::Problem;
use crate::http::stream;
use crate::page::Page;

#[derive(Default, Deserialize)]
struct ExportQuery {
    #[serde(default)]
    format: Format,
    /// Exports the log of denials in place of the trail.
    #[serde(default)]
    denials: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Format {
    #[default]
    Csv,
    Jsonl,
    Ocsf,
}

/// An export in progress.
struct Export {
    app: Arc<App>,
    /// The session of the user who downloads the file.
    session: SessionId,
    address: Option<IpAddr>,
    chain: Chain,
    trail: TrailName,
    log: LogName,
    query: AuditQuery,
    filter: Wanted,
    format: Format,
    to: mpsc::Sender<io::Result<Bytes>>,
}

/// The number of records in one read.
const AT_ONCE: usize = 1_000;
/// How long one read may take.
const READ_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) async fn export(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadAudit>()?;
    let (ExportQuery { format, denials }, query) = (page.call.query()?, page.call.query::<AuditQuery>()?);
    let filter = query.filter(page)?;
    let (account, trail) = (permit.account(), query.trail());
    let log = if denials { LogName::Denials } else { LogName::from(trail) };
    let reading = page.begin_long_read()?;
    page.audit("audit.read", log.text().to_owned(), true);
    let (to, parts) = mpsc::channel(2);
    let chain = Chain { account, trail: trail.into() };
    let (app, session) = (Arc::clone(page.app), page.caller.session());
    let export =
        Export { app, session, address: page.call.address(), chain, trail, log, query, filter, format, to };
    spawn_stream(export.run(reading));
    let (content_type, extension) = match format {
        Format::Csv => ("text/csv; charset=utf-8", "csv"),
        Format::Jsonl => ("application/jsonl", "jsonl"),
        Format::Ocsf => ("application/jsonl", "ocsf.jsonl"),
    };
    let mut response = stream::reply(content_type, parts);
    let name = format!("attachment; filename=\"audit-{account}-{}.{extension}\"", log.text());
    let name = HeaderValue::from_bytes(name.as_bytes()).map_err(|_| Problem::internal())?;
    response.headers_mut().insert(CONTENT_DISPOSITION, name);
    Ok(response)
}

impl Export {
    async fn run(self, reading: LongRead) {
        let written = self.write().await;
        // A stalled download must not block another one.
        drop(reading);
        // A broken connection shows that the file is incomplete.
        if let Err(error) = written
            && self.to.send(Err(error)).await.is_ok()
        {
            tracing::warn!(account = %self.chain.account, "an export of the audit log was aborted");
        }
    }

    /// Writes all records that exist now.
    async fn write(&self) -> io::Result<()> {
        let (mut after, mut last): (Option<u64>, Option<u64>) = (None, None);
        loop {
            // A new view each time: an old one would keep old rows in the memory.
            let rows = self.app.cluster.view();
            let account = self.chain.account;
            // The export ends with the session, and when the user loses the permission.
            let caller = self
                .app
                .browser_caller(&rows, account, self.session, self.address)
                .map_err(io::Error::other)?;
            caller.authorize::<ReadAudit>(&rows, &rows).map_err(io::Error::other)?;
            let head = self.log.head(&rows, account).map_err(io::Error::other)?;
            let mut text = String::new();
            if last.is_none() {
                text = self.beginning(&head)?;
            } else if after.is_some_and(|after| after + 1 < head.first) {
                return Err(io::Error::other("old records have expired meanwhile"));
            }
            let end = *last.get_or_insert(head.sequence);
            let (filter, at) = (self.filter.clone(), (Order::OldestFirst, after));
            let reading =
                self.app.read_log(&rows, account, self.log, Instant::now() + READ_TIMEOUT, move |records| {
                    page(records, &head, &filter, at, AT_ONCE)
                });
            let read = reading.await;
            let names = Names::new(&rows, account, &caller).map_err(io::Error::other)?;
            let found = match read {
                Ok(found) => found,
                Err(Failure::RecordsLost { first, last }) => {
                    let first = first.max(after.map_or(first, |after| after + 1));
                    text += &self.lost(Lost { first, last }, &names)?;
                    Found { next: Some(last), ..Found::default() }
                }
                Err(failure) => return Err(io::Error::other(failure)),
            };
            for record in
                found.records.into_iter().filter(|record| record.sequence <= end && self.query.keeps(record))
            {
                text += &self.line(record, &names)?;
            }
            drop(names);
            drop(rows);
            let is_gone = !text.is_empty() && timeout(SLOWEST, self.to.send(Ok(text.into()))).await?.is_err();
            // If no record matches a filter, nothing is sent, and no error shows that the client has disconnected.
            if is_gone || self.to.is_closed() {
                return Ok(());
            }
            after = found.next.filter(|next| *next < end);
            if after.is_none() {
                return Ok(());
            }
        }
    }

    /// Whether the file has all records. Only a log without gaps can be verified.
    fn is_whole(&self) -> bool {
        self.filter == Wanted::default() && self.log != LogName::Denials
    }

    fn beginning(&self, head: &AuditHead) -> io::Result<String> {
        match self.format {
            Format::Csv => Ok(csv::BEGINNING.to_owned() + &csv::line(COLUMNS)),
            Format::Jsonl if self.is_whole() => {
                let head = HeadView::new(self.chain.account, self.trail, head);
                json(&FirstLine { format: FORMAT.to_owned(), head })
            }
            Format::Jsonl | Format::Ocsf => Ok(String::new()),
        }
    }

    fn line(&self, record: AuditRecord, names: &Names<'_>) -> io::Result<String> {
        match self.format {
            Format::Csv => {
                let sentence = Sentence::new(names, &record).map_err(io::Error::other)?;
                Ok(row(&RecordView::new(record), &sentence))
            }
            Format::Jsonl if self.is_whole() => json(&RecordView::whole(self.chain, record)),
            Format::Jsonl => json(&RecordView::new(record)),
            Format::Ocsf => json(
                &OcsfEvent::new(names, self.chain.account, self.log, &record).map_err(io::Error::other)?,
            ),
        }
    }

    /// The entry that replaces records that no node has any more.
    fn lost(&self, lost: Lost, names: &Names<'_>) -> io::Result<String> {
        match self.format {
            Format::Csv => Ok(csv::line([format!("{} to {} are lost", lost.first, lost.last).as_str()])),
            Format::Jsonl => json(&LostLine { lost }),
            Format::Ocsf => {
                let account = self.chain.account;
                let now = self.app.now(&self.app.cluster.view());
                let gap = Event::gap(account, self.log, lost.first.saturating_sub(1), lost.last + 1, now);
                json(&OcsfEvent::of_delivery(names, account, &gap).map_err(io::Error::other)?)
            }
        }
    }
}

/// Scripts may read columns by position, so new ones go at the end.
const COLUMNS: [&str; 18] = [
    "sequence",
    "at",
    "by",
    "action",
    "target",
    "success",
    "detail",
    "address",
    "agent",
    "session",
    "count",
    "revision",
    "hash",
    "actor_name",
    "actor_login",
    "target_names",
    "description",
    "changes",
];

fn row(record: &RecordView, sentence: &Sentence) -> String {
    let [sequence, count, revision] =
        [record.sequence, record.count.into(), record.revision].map(|number| number.to_string());
    csv::line([
        sequence.as_str(),
        &record.at,
        &record.by,
        &record.action,
        &record.target,
        if record.success { "true" } else { "false" },
        &record.detail,
        record.address.as_deref().unwrap_or_default(),
        record.agent.as_deref().unwrap_or_default(),
        record.session.as_deref().unwrap_or_default(),
        &count,
        &revision,
        &record.hash,
        &sentence.actor.label(),
        &sentence.actor.login,
        &sentence.targets.iter().map(with_login).collect::<Vec<_>>().join(", "),
        &sentence.text(),
        &sentence.changes.changes.iter().map(changes::to_text).collect::<Vec<_>>().join("; "),
    ])
}

/// Two users may have the same name.
fn with_login(name: &Name) -> String {
    let label = name.label();
    if name.login.is_empty() || name.text.as_ref() == Some(&name.login) {
        label
    } else {
        format!("{label} <{}>", name.login)
    }
}

fn json(line: &impl Serialize) -> io::Result<String> {
    Ok(serde_json::to_string(line)? + "\n")
}
