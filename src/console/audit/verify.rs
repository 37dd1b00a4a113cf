//! Verifies the hash chain of the audit log, and shows the hash that users can store. A long log takes several steps; each is a
//! page that leads to the next.

use std::time::Duration;

use askama::Template;
use serde::Deserialize;
use tokio::time::Instant;
use warp::http::header::{HeaderName, HeaderValue};

use crate::api::{Answer, reply};
use crate::app::Failure;
use crate::app::permit::ReadAudit;
use crate::app::record::{TrailName, hex};
use crate::domain::audit::search::{NotHere, Records};
use crate::domain::audit::{self, AuditHead, Chain};
use crate::frame::{Frame, Section};
use crate::numbers::grouped;
use crate::page::Page;

#[derive(Template)]
#[template(path = "audit_verify.html", config = "pages/askama.toml")]
struct Verified {
    frame: Frame,
    list: String,
    is_checks: bool,
    /// The first and the last record of the log, and how many there are.
    first: String,
    last: String,
    count: String,
    /// The hash of the last record, and the date on which it was shown.
    hash: String,
    today: String,
    outcome: Outcome,
}

/// The result of a step. At most one of the fields is set; none if there is no problem.
#[derive(Default)]
struct Outcome {
    /// The first record that breaks the chain.
    broken: Option<String>,
    /// Records that no node has any more, and the page that continues after them.
    lost: Option<(u64, u64, String)>,
    /// How many records were verified, how many there are, and the page that continues.
    rest: Option<(u64, u64, String)>,
}

/// A verified record, and its hash.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Reached {
    sequence: u64,
    /// `None` after lost records: the next record contains this hash.
    hash: Option<[u8; 32]>,
}

#[derive(Deserialize)]
struct VerifyQuery {
    trail: Option<TrailName>,
    /// The last record of the previous step, and its hash.
    after: Option<u64>,
    hash: Option<String>,
}

/// How long a step takes.
const STEP: Duration = Duration::from_secs(2);
/// The number of records in one read.
const AT_ONCE: u64 = 4_096;

pub(super) async fn verify(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadAudit>()?;
    let query: VerifyQuery = page.call.query()?;
    let _reading = page.begin_long_read()?;
    let trail = query.trail.unwrap_or_default();
    let (rows, account) = (permit.rows(), permit.account());
    let chain = Chain { account, trail: trail.into() };
    let head = audit::head(rows, account, chain.trail)?;
    let mut reached = query.reached(&head);
    let path = format!("/console/{account}/audit/verify?trail={}", trail.text());
    let mut outcome = Outcome::default();
    let end = page.deadline.min(Instant::now() + STEP);
    while reached.sequence < head.sequence {
        let last = head.sequence.min(reached.sequence.saturating_add(AT_ONCE));
        let reading = page.app.read_trail(rows, account, chain.trail, page.deadline, move |records| {
            follow(records, chain, reached, last)
        });
        match reading.await {
            Ok(Ok(further)) => reached = further,
            Ok(Err(broken)) => {
                outcome.broken = Some(grouped(broken));
                break;
            }
            Err(Failure::RecordsLost { first, last }) => {
                outcome.lost = Some((first, last, format!("{path}&after={last}")));
                break;
            }
            Err(failure) => return Err(failure.into()),
        }
        if Instant::now() > end && reached.sequence < head.sequence {
            let hash = reached.hash.map_or_default(|hash| hex(&hash));
            let next = format!("{path}&after={}&hash={hash}", reached.sequence);
            let done = reached.sequence.saturating_sub(head.first.saturating_sub(1));
            outcome.rest = Some((done, count(&head), next));
            break;
        }
    }
    let newest = Reached { sequence: head.sequence, hash: Some(head.hash) };
    if reached.hash.is_some() && reached.sequence == newest.sequence && reached != newest {
        outcome.broken = Some(grouped(head.sequence));
    }
    // The header also works without JavaScript.
    let next = outcome.rest.as_ref().map(|(.., next)| HeaderValue::from_str(&format!("0; url={next}")));
    let template = Verified {
        frame: Frame::new(page, Section::Audit, "Verify integrity")?,
        list: format!("/console/{account}/audit"),
        is_checks: trail == TrailName::Checks,
        first: grouped(head.first),
        last: grouped(head.sequence),
        count: grouped(count(&head)),
        hash: hex(&head.hash),
        today: reply::time(page.now()).chars().take(10).collect(),
        outcome,
    };
    let mut response = page.show(&template)?;
    if let Some(Ok(next)) = next {
        response.headers_mut().insert(HeaderName::from_static("refresh"), next);
    }
    Ok(response)
}

pub(super) fn count(head: &AuditHead) -> u64 {
    if head.first == 0 { 0 } else { head.sequence - head.first + 1 }
}

impl VerifyQuery {
    /// The record after which to continue, or to start.
    fn reached(&self, head: &AuditHead) -> Reached {
        let first = head.first.saturating_sub(1);
        match self.after.filter(|after| (first + 1..head.sequence).contains(after)) {
            Some(sequence) => Reached { sequence, hash: self.hash.as_deref().and_then(from_hex) },
            None => Reached { sequence: first, hash: Some(head.anchor) },
        }
    }
}

/// Verifies the records up to `last`. Returns the number of the first record that breaks the chain, if there is one.
fn follow(
    records: &mut dyn Records,
    chain: Chain,
    mut reached: Reached,
    last: u64,
) -> Result<Result<Reached, u64>, NotHere> {
    for sequence in reached.sequence + 1..=last {
        let record = records.at(sequence)?;
        let before = reached.hash.unwrap_or(record.previous);
        if chain.first_break(reached.sequence, before, std::slice::from_ref(&record)).is_some() {
            return Ok(Err(sequence));
        }
        reached = Reached { sequence, hash: Some(record.hash) };
    }
    Ok(Ok(reached))
}

fn from_hex(text: &str) -> Option<[u8; 32]> {
    let byte = |at: usize| u8::from_str_radix(text.get(at..at + 2)?, 16).ok();
    let bytes: Option<Vec<u8>> = (0..text.len()).step_by(2).map(byte).collect();
    bytes?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hash_is_read_as_it_is_shown() {
        let hash: [u8; 32] = std::array::from_fn(|at| u8::try_from(at * 8).unwrap_or_default());
        assert_eq!(from_hex(&hex(&hash)), Some(hash));
        for bad in ["", "0", "00", "é", &"g".repeat(64), &"0".repeat(66)] {
            assert_eq!(from_hex(bad), None, "{bad}");
        }
    }
}
