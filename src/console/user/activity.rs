//! The audit records of a user: the user's own actions, and actions on the user.

use std::time::Duration;

use tokio::time::Instant;

use super::About;
use crate::app::Permit;
use crate::app::permit::ReadAudit;
use crate::audit::{self as log_page, Sentence};
use crate::domain::audit::search::{Found, NotHere, Order, Pattern, Records, Wanted, page};
use crate::domain::audit::{self, AuditRecord, Trail};
use crate::domain::session::Session;
use crate::domain::{Actor, Lifetime, Origin, Principal, Timestamp};
use crate::http::problem::Problem;
use crate::members::Names;
use crate::time::Moment;

/// An audit record in a list.
pub(super) struct Act {
    pub(super) at: Moment,
    pub(super) sentence: Sentence,
    pub(super) sequence: u64,
    pub(super) address: Option<String>,
}

/// Limits a search to the newest records, which are usually in rows. To search older records for a user takes longer, and is left
/// to the page of the audit log.
struct Newest<'r>(&'r mut dyn Records);

/// The maximum number of records that one search reads.
const ROOM: u64 = 2_000;
/// The number of records on the page of the user, which links to the rest.
const SHOWN: usize = 10;
/// The number of records on a page of the rest.
const PAGE: usize = 50;
/// The maximum number of sessions, the last used first, for which the page shows where they were opened.
const WITH_ORIGIN: usize = 10;
/// How long to wait for the records. The page is useful without them.
const READ_TIMEOUT: Duration = Duration::from_secs(1);

/// The newest records of the user's actions and of actions on the user, as sentences.
pub(super) async fn of(
    about: &About<'_>,
    log: &Permit<ReadAudit>,
    deadline: Instant,
) -> Result<Vec<Act>, Problem> {
    let found = read(about, log, vec![involving(about)], Order::NewestFirst, SHOWN, deadline).await?;
    let names = log_page::names(about.page)?;
    let act = |record: AuditRecord| {
        Ok(Act {
            at: about.moment(record.at),
            sentence: Sentence::new(&names, &record)?,
            sequence: record.sequence,
            address: record.origin.address,
        })
    };
    found.into_iter().flat_map(|found| found.records).map(act).collect()
}

/// A page of these records as they are stored, also of those in files. It starts after the record `after`.
pub(super) async fn records_behind(
    about: &About<'_>,
    log: &Permit<ReadAudit>,
    after: Option<u64>,
    deadline: Instant,
) -> Result<Found, Problem> {
    let (rows, account, filter) = (log.rows(), log.account(), involving(about));
    let (head, at) = (audit::head(rows, account, Trail::Acts)?, (Order::NewestFirst, after));
    let reading = about.page.app.read_trail(rows, account, Trail::Acts, deadline, move |records| {
        page(records, &head, &filter, at, PAGE)
    });
    Ok(reading.await?)
}

fn involving(about: &About<'_>) -> Wanted {
    Wanted { involves: Some(about.principal()), ..Wanted::default() }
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

/// The name of the principal who acted.
pub(super) fn name_of(about: &About<'_>, actor: &Actor) -> Result<String, Problem> {
    Ok(match actor {
        Actor::SignedIn { principal, .. } => name_of_principal(about, principal)?,
        Actor::Anonymous => "someone who was not signed in".to_owned(),
        Actor::System => "the system".to_owned(),
        Actor::KeyHolder(_) => "the account key".to_owned(),
    })
}

pub(super) fn name_of_principal(about: &About<'_>, principal: &Principal) -> Result<String, Problem> {
    Ok(Names::new(about.page)?.of(principal)?.name)
}
