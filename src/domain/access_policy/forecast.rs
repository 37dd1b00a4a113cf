//! Counts the sessions of applications that would end if a report-only policy were enforced.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::PolicyName;
use crate::openid::client_case::ClientCase;
use crate::openid::session as client_session;
use crate::rows::tables;
use crate::session::{self, Session};
use crate::{AccountId, Read, Rejection, SessionId, Timestamp};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Forecast {
    pub sessions: usize,
    pub principals: usize,
    /// Otherwise both are lower bounds.
    pub is_complete: bool,
}

/// The most sessions that are read.
const MAX_SESSIONS: usize = 20_000;

/// Run it in a scan.
pub fn of(
    rows: &dyn Read,
    account: AccountId,
    name: &PolicyName,
    now: Timestamp,
) -> Result<Forecast, Rejection> {
    let most = MAX_SESSIONS.min(super::index::count_affordable_cases(rows, account)?);
    let unexpired =
        tables::SESSION_EXPIRY.scan(rows, account, &[], Some(now.0.to_be_bytes().as_slice()), most)?;

    let mut sessions = 0;
    let mut principals = BTreeSet::new();
    for (key, _) in &unexpired {
        let id = SessionId::new(Uuid::from_bytes(*key.last_chunk().ok_or(Rejection::Damaged)?));
        if let Some(row) = session::find(rows, account, id)?
            && would_end(rows, account, name, &row.value, now)?
        {
            sessions += 1;
            principals.insert(row.value.principal);
        }
    }
    Ok(Forecast { sessions, principals: principals.len(), is_complete: unexpired.len() < most })
}

fn would_end(
    rows: &dyn Read,
    account: AccountId,
    name: &PolicyName,
    open: &Session,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let Some(own) = client_session::find(rows, account, open.id)? else { return Ok(false) };
    let usage = ClientCase::of_session(rows, account, open, &own, now)?;
    let targets = usage.list_targets(rows, account)?;

    for case in usage.list_cases(&targets) {
        if case.list_reported(rows, account)?.iter().any(|one| one.policy == *name) {
            return Ok(session::judge(rows, account, open, now)?.is_ok());
        }
    }
    Ok(false)
}
