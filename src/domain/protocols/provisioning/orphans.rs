//! Reconciliation: deactivates orphaned accounts, which belong to no allowed user. The backend lists them live, an administrator
//! selects some, and these rows carry that choice to the leader.
//!
//! A cluster from a backup drops the rows, because the accounts may have owners by then.

use serde::{Deserialize, Serialize};

use super::{Fault, Finding, MAX_ENTRIES, is_wanted, settings, user_of_remote_id};
use crate::effective::Grantor;
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::{
    AccountId, Context, Principal, ProvisioningId, Read, Rejection, Reply, Stored, Timestamp, audit,
};

/// The requested deactivation of one account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Orphan {
    pub remote_id: String,
    pub requested_by: Option<Principal>,
    pub requested_at: Timestamp,
    /// `None` while it is queued.
    pub result: Option<OrphanResult>,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OrphanResult {
    Sent(Finding),
    /// The application has rejected or ignored it. It is repeated only on request.
    Failed(Fault),
    /// An allowed user was linked to the account first.
    Skipped,
}

/// The event for an orphaned account whose deactivation the application has accepted. Its detail is the remote ID.
pub const DEACTIVATE_ORPHAN: &str = "provisioning.deactivate-orphan";
/// The most queued deactivations of one client.
pub const MAX_QUEUED: usize = 1_000;
const MAX_ID_BYTES: usize = 1_024;

/// The states, in keys.
const QUEUED: u8 = b'q';
const FINISHED: u8 = b'f';

/// Whether the account is linked to no user who should be active there.
pub fn is_orphan(
    rows: &dyn Read,
    account: AccountId,
    (client, id): (&ClientId, ProvisioningId),
    remote_id: &str,
) -> Result<bool, Rejection> {
    let Some(owner) = user_of_remote_id(rows, account, id, remote_id)? else { return Ok(true) };
    Ok(!is_wanted(rows, account, client, owner)?)
}

/// The last request about an account.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    id: ProvisioningId,
    remote_id: &str,
) -> Result<Option<Orphan>, Rejection> {
    let get = |state| tables::ORPHAN.get(rows, account, &key(id, state, remote_id));
    Ok(get(QUEUED)?.or(get(FINISHED)?).map(|row: Stored<Orphan>| row.value))
}

/// All queued deactivations, ordered by remote ID.
pub fn list_queued(
    rows: &dyn Read,
    account: AccountId,
    id: ProvisioningId,
) -> Result<Vec<Orphan>, Rejection> {
    let page = tables::ORPHAN.scan(rows, account, &key(id, QUEUED, ""), None, MAX_QUEUED)?;
    Ok(page.into_iter().map(|(_, row)| row.value).collect())
}

/// At most `limit` finished deactivations that follow the remote ID `after`.
pub fn list_finished(
    rows: &dyn Read,
    account: AccountId,
    id: ProvisioningId,
    after: Option<&str>,
    limit: usize,
) -> Result<Vec<Orphan>, Rejection> {
    let after = after.map(|remote_id| key(id, FINISHED, remote_id));
    let page = tables::ORPHAN.scan(rows, account, &key(id, FINISHED, ""), after.as_deref(), limit)?;
    Ok(page.into_iter().map(|(_, row)| row.value).collect())
}

pub fn count_queued(rows: &dyn Read, account: AccountId, id: ProvisioningId) -> usize {
    tables::ORPHAN.count(rows, account, &key(id, QUEUED, ""), MAX_QUEUED + 1)
}

pub(super) fn queue(
    context: &mut Context<'_>,
    client: &ClientId,
    id: ProvisioningId,
    remote_ids: &[String],
) -> Result<Reply, Rejection> {
    check_selection(context, client, id, remote_ids)?;

    let requested_by = Grantor::of_caller(context).principal;
    let mut is_changed = false;
    for remote_id in remote_ids {
        let queued = key(id, QUEUED, remote_id);
        if tables::ORPHAN.has(context.rows, context.account, &queued) {
            continue;
        }

        let orphan =
            Orphan { remote_id: remote_id.clone(), requested_by, requested_at: context.at, result: None };
        tables::ORPHAN.set(context.rows, context.account, &key(id, FINISHED, remote_id), None)?;
        tables::ORPHAN.put(context.rows, context.account, &queued, &orphan)?;
        is_changed = true;
    }

    if count_queued(context.rows, context.account, id) > MAX_QUEUED {
        let what = "queued deactivations of orphaned accounts".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_QUEUED as u64 });
    }
    Ok(Reply::Changed(is_changed))
}

/// Results for accounts that are not queued are skipped.
pub(super) fn record(
    context: &mut Context<'_>,
    client: &ClientId,
    id: ProvisioningId,
    results: &[(String, OrphanResult)],
) -> Result<Reply, Rejection> {
    if super::find(context.rows, context.account, client)?.is_none_or(|row| row.value.id != id) {
        return Ok(Reply::Changed(false));
    }

    let mut is_changed = false;
    for (remote_id, result) in results.iter().take(MAX_ENTRIES) {
        let queued = key(id, QUEUED, remote_id);
        let Some(row) = tables::ORPHAN.get(context.rows, context.account, &queued)? else { continue };

        let finished = Orphan { result: Some(result.clone()), ..row.value };
        tables::ORPHAN.delete(context.rows, context.account, &queued);
        tables::ORPHAN.put(context.rows, context.account, &key(id, FINISHED, remote_id), &finished)?;
        if matches!(result, OrphanResult::Sent(finding) if finding.outcome.ends_access()) {
            audit::append_beside(context, DEACTIVATE_ORPHAN, format!("client/{client}"), remote_id)?;
        }
        is_changed = true;
    }
    Ok(Reply::Changed(is_changed))
}

fn check_selection(
    context: &Context<'_>,
    client: &ClientId,
    id: ProvisioningId,
    remote_ids: &[String],
) -> Result<(), Rejection> {
    let invalid = |rule: &str| Err(Rejection::invalid("remote_ids", rule));
    if settings::existing(context, client)?.id != id {
        return invalid("are from an earlier URL; list the accounts again");
    }
    if remote_ids.is_empty() || remote_ids.len() > MAX_ENTRIES {
        return invalid(&format!("must have 1 to {MAX_ENTRIES} entries"));
    }

    for remote_id in remote_ids {
        // An ID becomes a segment of a path.
        let is_segment = !["", ".", ".."].contains(&remote_id.as_str());
        if !is_segment || remote_id.len() > MAX_ID_BYTES || remote_id.contains(char::is_control) {
            return invalid("must be IDs of accounts in the application");
        }
        if !is_orphan(context.rows, context.account, (client, id), remote_id)? {
            return invalid(&format!(
                "`{remote_id}` belongs to a user who is allowed to use the application"
            ));
        }
    }
    Ok(())
}

fn key(id: ProvisioningId, state: u8, remote_id: &str) -> Vec<u8> {
    [id.uuid().as_bytes().as_slice(), &[state], remote_id.as_bytes()].concat()
}
