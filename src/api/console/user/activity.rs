//! The audit records of a user: the user's own actions, and actions on the user.

use std::time::Duration;

use tokio::time::Instant;

use super::About;
use crate::api::console::audit::labels::done;
use crate::api::console::members::Names;
use crate::api::console::time::Moment;
use crate::app::Permit;
use crate::app::permit::ReadAudit;
use crate::domain::audit::search::{By, Found, NotHere, Order, Pattern, Records, Wanted, page};
use crate::domain::audit::{self, AuditRecord, Trail};
use crate::domain::session::Session;
use crate::domain::{Actor, Lifetime, Origin, Principal, Timestamp};
use crate::http::problem::Problem;

/// An audit record as text.
pub(super) struct Act {
    pub(super) at: Moment,
    pub(super) what: String,
    pub(super) is_refused: bool,
    /// The name of the principal, if it is not the user.
    pub(super) by: Option<String>,
    pub(super) address: Option<String>,
}

/// Limits a search to the newest records, which are usually in rows. To search older records for a user takes longer, and is left
/// to the page of the audit log.
struct Newest<'r>(&'r mut dyn Records);

/// The maximum number of records that one search reads.
const ROOM: u64 = 1_000;
/// The number of records on the page of the user, which links to the rest.
const SHOWN: usize = 10;
/// The number of records on a page of the rest.
const PAGE: usize = 50;
/// The maximum number of sessions, the last used first, for which the page shows where they were opened.
const WITH_ORIGIN: usize = 10;
/// How long to wait for the records. The page is useful without them.
const READ_TIMEOUT: Duration = Duration::from_secs(1);

/// The newest records of the user's actions and of actions on the user.
pub(super) async fn of(
    about: &About<'_>,
    log: &Permit<ReadAudit>,
    deadline: Instant,
) -> Result<Vec<Act>, Problem> {
    let found = read(about, log, whole(about), Order::NewestFirst, SHOWN, deadline).await?;
    merged(found, SHOWN).records.into_iter().map(|record| Act::new(about, record)).collect()
}

/// A page of all these records, also of those in files: starts after the record `after`, and returns where the next page starts.
pub(super) async fn behind(
    about: &About<'_>,
    log: &Permit<ReadAudit>,
    after: Option<u64>,
    deadline: Instant,
) -> Result<(Vec<Act>, Option<u64>), Problem> {
    let (rows, account, filter) = (log.rows(), log.account(), whole(about));
    let (head, at) = (audit::head(rows, account, Trail::Acts)?, (Order::NewestFirst, after));
    let reading = about.page.app.read_trail(rows, account, Trail::Acts, deadline, move |records| {
        let mut found = Vec::new();
        for filter in &filter {
            found.push(page(records, &head, filter, at, PAGE)?);
        }
        Ok(found)
    });
    let Found { records, next } = merged(reading.await?, PAGE);
    Ok((records.into_iter().map(|record| Act::new(about, record)).collect::<Result<_, _>>()?, next))
}

/// The searches for the user's actions, and for actions on the user.
fn whole(about: &About<'_>) -> Vec<Wanted> {
    let by = Some(By::Principals(vec![about.principal()]));
    vec![
        Wanted { by, ..Wanted::default() },
        Wanted { about: Some(about.user.id.to_string()), ..Wanted::default() },
    ]
}

/// Merges the newest records of several searches, down to the record that all searches have reached.
fn merged(found: Vec<Found>, most: usize) -> Found {
    let reached = found.iter().filter_map(|found| found.next).max();
    let mut records: Vec<AuditRecord> = found.into_iter().flat_map(|found| found.records).collect();
    records.retain(|record| reached.is_none_or(|reached| reached <= record.sequence));
    records.sort_by_key(|record| std::cmp::Reverse(record.sequence));
    records.dedup_by_key(|record| record.sequence);
    let is_cut = records.len() > most;
    records.truncate(most);
    let next = if is_cut { records.last().map(|record| record.sequence) } else { reached };
    Found { records, next }
}

/// The origins of the sessions, in their order. The list ends after the first [`WITH_ORIGIN`].
pub(super) async fn origins(
    about: &About<'_>,
    log: &Permit<ReadAudit>,
    sessions: &[Session],
    deadline: Instant,
) -> Result<Vec<Origin>, Problem> {
    let opening = |session: &Session| Wanted {
        action: Some(Pattern::Exact("session.open".to_owned())),
        about: Some(session.id.to_string()),
        since: Some(session.opened_at),
        until: Some(session.opened_at.plus(Lifetime(1))),
        ..Wanted::default()
    };
    let filter = sessions.iter().take(WITH_ORIGIN).map(opening).collect();
    let found = read(about, log, filter, Order::OldestFirst, 1, deadline).await?;
    let origin = |found: Found| found.records.into_iter().next().map(|record| record.origin);
    Ok(found.into_iter().map(|found| origin(found).unwrap_or_default()).collect())
}

/// Runs several searches in the log together. Returns no results if the log cannot be read now.
async fn read(
    about: &About<'_>,
    log: &Permit<ReadAudit>,
    filter: Vec<Wanted>,
    order: Order,
    limit: usize,
    deadline: Instant,
) -> Result<Vec<Found>, Problem> {
    let (rows, account) = (log.rows(), log.account());
    let head = audit::head(rows, account, Trail::Acts)?;
    let deadline = deadline.min(Instant::now() + READ_TIMEOUT);
    let reading = about.page.app.read_trail(rows, account, Trail::Acts, deadline, move |records| {
        let mut newest = Newest(records);
        filter.iter().map(|filter| page(&mut newest, &head, filter, (order, None), limit)).collect()
    });
    Ok(reading.await.unwrap_or_else(|error| {
        tracing::info!(%error, "what the audit log says of a user is left out");
        Vec::new()
    }))
}

impl Records for Newest<'_> {
    fn at(&mut self, sequence: u64) -> Result<AuditRecord, NotHere> {
        self.0.at(sequence)
    }

    fn room(&self) -> u64 {
        ROOM
    }

    fn skips(&mut self, sequence: u64, filter: &Wanted) -> Option<u64> {
        self.0.skips(sequence, filter)
    }

    fn actor(&self, sequence: u64) -> Option<&Actor> {
        self.0.actor(sequence)
    }

    fn is_before(&mut self, sequence: u64, moment: Timestamp) -> Result<bool, NotHere> {
        self.0.is_before(sequence, moment)
    }
}

impl Act {
    fn new(about: &About<'_>, record: AuditRecord) -> Result<Self, Problem> {
        let own = about.principal();
        let is_own = matches!(&record.by, Actor::SignedIn { principal, .. } if *principal == own);
        let is_named = !is_own && record.by != Actor::Anonymous;
        let by = if is_named { Some(name_of(about, &record.by)?) } else { None };
        Ok(Self {
            at: about.moment(record.at),
            what: describe(&record),
            is_refused: !record.success,
            by,
            address: record.origin.address,
        })
    }
}

/// The name of the principal who acted.
pub(super) fn name_of(about: &About<'_>, actor: &Actor) -> Result<String, Problem> {
    Ok(match actor {
        Actor::SignedIn { principal, .. } => name_of_principal(about, principal)?,
        Actor::Anonymous => "somebody who was not signed in".to_owned(),
        Actor::System => "the cluster".to_owned(),
        Actor::KeyHolder(_) => "the key of the account".to_owned(),
    })
}

pub(super) fn name_of_principal(about: &About<'_>, principal: &Principal) -> Result<String, Problem> {
    Ok(Names::new(about.page)?.of(principal)?.name)
}

/// The text of a record, such as `Role given: ops`.
fn describe(record: &AuditRecord) -> String {
    let role = record.target.strip_prefix("role/").and_then(|target| target.split(' ').next());
    let more = [role.unwrap_or_default(), record.detail.as_str()];
    let more = more.into_iter().filter(|text| !text.is_empty()).collect::<Vec<_>>().join(", ");
    let what = done(&record.action);
    if more.is_empty() { what.to_owned() } else { format!("{what}: {more}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(sequences: &[u64], next: Option<u64>) -> Found {
        let record = |sequence: &u64| AuditRecord {
            sequence: *sequence,
            at: Timestamp(0),
            revision: 0,
            by: Actor::System,
            origin: Origin::default(),
            action: String::new(),
            target: String::new(),
            success: true,
            detail: String::new(),
            count: 1,
            previous: [0; 32],
            hash: [0; 32],
        };
        Found { records: sequences.iter().map(record).collect(), next }
    }

    #[test]
    fn no_record_is_left_out_or_shown_twice_where_one_search_has_come_further() {
        for (one, other, most, shown, next) in [
            (found(&[90, 60, 40], Some(40)), found(&[95, 90, 70], Some(70)), 9, vec![95, 90, 70], Some(70)),
            (found(&[60, 40], Some(40)), found(&[], None), 9, vec![60, 40], Some(40)),
            (found(&[60, 40], None), found(&[50], None), 9, vec![60, 50, 40], None),
            (found(&[60, 40], None), found(&[50], None), 2, vec![60, 50], Some(50)),
        ] {
            let merged = merged(vec![one, other], most);
            let sequences: Vec<u64> = merged.records.iter().map(|record| record.sequence).collect();
            assert_eq!((sequences, merged.next), (shown, next));
        }
    }
}
