//! Reads the audit records of one user: what the user did, and what others did to the user. Reads them in parts, because there
//! may be years of records.

use tokio::time::{Duration, Instant};

use crate::app::{App, Failure};
use crate::domain::audit::search::{Order, Wanted, page};
use crate::domain::audit::{self, AuditRecord, Trail};
use crate::domain::{AccountId, Actor, Principal, UserId};

/// The records of a user in one of the audit logs, and how far they were read.
#[derive(Debug)]
pub struct RecordsOf {
    account: AccountId,
    own: Principal,
    /// The id of the user, as the targets contain it.
    id: String,
    trail: Trail,
    after: Option<u64>,
    /// The last record when the reading began. Later ones are left out.
    last: Option<u64>,
    is_over: bool,
}

/// The next part of the records.
#[derive(Debug)]
pub enum Found {
    Records(Vec<AuditRecord>),
    /// No node has these records any more. Some of them may have been about the user.
    Lost {
        first: u64,
        last: u64,
    },
}

/// The number of records that are read together.
const AT_ONCE: usize = 1_000;
/// How long reading them may take.
const READ_TIMEOUT: Duration = Duration::from_secs(30);

impl RecordsOf {
    /// Starts with the oldest record.
    pub fn new(account: AccountId, user: UserId, trail: Trail) -> Self {
        let (own, id) = (Principal::User(user), user.to_string());
        Self { account, own, id, trail, after: None, last: None, is_over: false }
    }

    /// Whether the record was made by the user, or names the user.
    fn takes(&self, record: &AuditRecord) -> bool {
        matches!(&record.by, Actor::SignedIn { principal, .. } if *principal == self.own)
            || record.target.contains(&self.id)
    }
}

impl App {
    /// The next records. The list is empty if a part of the log has none of the user. Returns `None` at the end.
    ///
    /// # Errors
    /// When the log cannot be read now.
    pub async fn next_records_of(&self, of: &mut RecordsOf) -> Result<Option<Found>, Failure> {
        if of.is_over {
            return Ok(None);
        }
        // A new view each time: an old one would keep old rows in the memory.
        let rows = self.cluster.view();
        let head = audit::head(&rows, of.account, of.trail)?;
        let end = *of.last.get_or_insert(head.sequence);
        let (at, deadline) = ((Order::OldestFirst, of.after), Instant::now() + READ_TIMEOUT);
        let reading = self.read_trail(&rows, of.account, of.trail, deadline, move |records| {
            page(records, &head, &Wanted::default(), at, AT_ONCE)
        });
        let (found, next) = match reading.await {
            Ok(found) => {
                let records = found.records.into_iter();
                let records = records.filter(|record| record.sequence <= end && of.takes(record));
                (Found::Records(records.collect()), found.next)
            }
            Err(Failure::RecordsLost { first, last }) => {
                let first = first.max(of.after.map_or(first, |after| after + 1));
                (Found::Lost { first, last }, Some(last))
            }
            Err(failure) => return Err(failure),
        };
        of.after = next.filter(|next| *next < end);
        of.is_over = of.after.is_none();
        Ok(Some(found))
    }
}
