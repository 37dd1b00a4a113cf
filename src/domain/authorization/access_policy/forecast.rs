//! Counts the sessions of applications that would end if a policy were enforced or changed, or a network.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::{AccessPolicy, AccessPolicyCommand, Network, PolicyName, PolicyState, index, network};
use crate::openid::client_case::ClientCase;
use crate::openid::session as client_session;
use crate::rows::overlay::{Changes, Overlay};
use crate::rows::tables;
use crate::session::{self, Session};
use crate::{AccountId, Noun, Read, Rejection, SessionId, Timestamp};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Forecast {
    pub sessions: usize,
    pub principals: usize,
    /// Otherwise both are lower bounds.
    pub is_complete: bool,
}

/// The most sessions that are read.
const MAX_SESSIONS: usize = 20_000;

/// For the enforcement of a stored policy. Run it in a scan.
pub fn of(
    rows: &dyn Read,
    account: AccountId,
    name: &PolicyName,
    now: Timestamp,
) -> Result<Forecast, Rejection> {
    let stored = super::find(rows, account, name)?.ok_or(Rejection::NotFound(Noun::AccessPolicy))?.value;
    let enforced = AccessPolicy { state: PolicyState::Enforced, ..stored };
    of_change(rows, account, &AccessPolicyCommand::SetPolicy(enforced), now)
}

/// For a new version of a stored policy or network. Run it in a scan.
pub fn of_change(
    rows: &dyn Read,
    account: AccountId,
    command: &AccessPolicyCommand,
    now: Timestamp,
) -> Result<Forecast, Rejection> {
    let mut policies: Vec<AccessPolicy> =
        super::list(rows, account)?.into_iter().map(|row| row.value).collect();
    let mut networks: Vec<Network> = network::list(rows, account)?.into_iter().map(|row| row.value).collect();
    if let AccessPolicyCommand::SetPolicy(new) = command
        && let Some(old) = policies.iter_mut().find(|old| old.name == new.name)
    {
        old.clone_from(new);
    }
    if let AccessPolicyCommand::SetNetwork(new) = command
        && let Some(old) = networks.iter_mut().find(|old| old.name == new.name)
    {
        old.clone_from(new);
    }

    // Decisions read only the index.
    let mut changes = Changes::default();
    let mut drafted = Overlay { base: rows, changes: &mut changes, revision: 0 };
    index::write(&mut drafted, account, &policies, &networks)?;
    count_ending(rows, &drafted, account, now)
}

fn count_ending(
    rows: &dyn Read,
    drafted: &dyn Read,
    account: AccountId,
    now: Timestamp,
) -> Result<Forecast, Rejection> {
    let most = MAX_SESSIONS.min(index::count_affordable_cases(rows, account)?);
    let unexpired =
        tables::SESSION_EXPIRY.scan(rows, account, &[], Some(now.0.to_be_bytes().as_slice()), most)?;

    let mut sessions = 0;
    let mut principals = BTreeSet::new();
    for (key, _) in &unexpired {
        let id = SessionId::new(Uuid::from_bytes(*key.last_chunk().ok_or(Rejection::Damaged)?));
        if let Some(row) = session::find(rows, account, id)?
            && would_end(rows, drafted, account, &row.value, now)?
        {
            sessions += 1;
            principals.insert(row.value.principal);
        }
    }
    Ok(Forecast { sessions, principals: principals.len(), is_complete: unexpired.len() < most })
}

fn would_end(
    rows: &dyn Read,
    drafted: &dyn Read,
    account: AccountId,
    open: &Session,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let Some(own) = client_session::find(rows, account, open.id)? else { return Ok(false) };
    let usage = ClientCase::of_session(rows, account, open, &own, now)?;
    let targets = usage.list_targets(drafted, account)?;

    for case in usage.list_cases(&targets) {
        if case.find_violation(drafted, account)?.is_some() {
            return Ok(session::judge(rows, account, open, now)?.is_ok());
        }
    }
    Ok(false)
}
