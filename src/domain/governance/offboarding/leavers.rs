//! Lists offboardings: the incomplete ones, or all that began in a period.

use super::items::Clients;
use super::record::{self, Report};
use crate::rows::tables;
use crate::user::UserStatus;
use crate::{AccountId, Read, Rejection, TimeRange, Timestamp, UserId};

/// Offboardings, ordered by user ID.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeaverPage<R> {
    pub leavers: Vec<R>,
    /// The next page follows this user. A page of a period can be short or empty and still have one.
    pub next: Option<UserId>,
}

/// The most offboardings that one page of a period examines.
const MAX_EXAMINED: usize = 5_000;

/// At most `limit` of those whose access ended in `period`, complete or not. If that has no limits, the incomplete ones.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    period: TimeRange,
    (after, limit): (Option<UserId>, usize),
    now: Timestamp,
) -> Result<LeaverPage<Report>, Rejection> {
    if !period.is_limited() {
        let mut leavers = record::list_incomplete(rows, account, after, limit + 1, now)?;
        let has_more = leavers.len() > limit;
        leavers.truncate(limit);
        let next = leavers.last().filter(|_| has_more).map(|report| report.user);
        return Ok(LeaverPage { leavers, next });
    }

    let clients = &mut Clients::default();
    let mut leavers = Vec::new();
    let mut last = after;
    for _ in 0..MAX_EXAMINED {
        let cursor = last.as_ref().map(|user| user.uuid().as_bytes().as_slice());
        let Some((key, row)) = tables::USER_OFFBOARDING.scan(rows, account, &[], cursor, 1)?.pop() else {
            return Ok(LeaverPage { leavers, next: None });
        };

        let user = record::parse_user(&key)?;
        if period.contains(row.value.ended_at) {
            if leavers.len() == limit {
                break;
            }
            // Until the upkeep has run, a user whom a restore has enabled still has the row.
            let found = record::find_with(rows, account, user, now, clients)?;
            leavers.extend(found.filter(|report| report.status != UserStatus::Active));
        }
        last = Some(user);
    }
    Ok(LeaverPage { leavers, next: last })
}
