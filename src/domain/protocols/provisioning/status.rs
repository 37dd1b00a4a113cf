//! How an application as a whole is doing. This has a row of its own, so that the leader does not change the `ETag` of the settings.

use serde::{Deserialize, Serialize};

use super::{Fault, oldest_waiting, settings};
use crate::authority::permission;
use crate::mail::administrators;
use crate::mail::outbox::Notice;
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::{AccountId, Context, Lifetime, ProvisioningId, Read, Rejection, Reply, Timestamp};

/// The status of a provisioned client. It has no row while it is the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    /// Why the application cannot be used, as long as that is so.
    pub error: Option<Fault>,
    /// The revision of the last [`Sync`](super::ProvisioningCommand::Sync); 0 without one.
    pub requested_sync: u64,
    pub last_sync: Option<FinishedSync>,
    /// Whether the administrators got the email about the deactivations that wait now.
    pub is_notified: bool,
}

/// A comparison of all links with the application.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinishedSync {
    pub at: Timestamp,
    /// [`Status::requested_sync`] when it began.
    pub request: u64,
}

/// The part of the [`Status`] that the leader reports.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// `None` clears the error.
    pub error: Option<Fault>,
    /// `None` keeps the last one.
    pub sync: Option<FinishedSync>,
}

/// A deactivation that has waited this long needs attention.
pub const OVERDUE_AFTER: Lifetime = Lifetime::from_secs(3_600);

impl Status {
    /// Whether a requested sync has not finished yet.
    pub fn is_sync_pending(&self) -> bool {
        self.requested_sync > self.last_sync.map_or(0, |sync| sync.request)
    }

    /// A former leader's report may come late, so the last sync never moves back.
    pub(super) fn add_report(&mut self, report: &Report) {
        self.error.clone_from(&report.error);
        let syncs = self.last_sync.into_iter().chain(report.sync);
        self.last_sync = syncs.max_by_key(|sync| (sync.request, sync.at));
    }
}

pub fn status(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Status, Rejection> {
    let found = tables::PROVISIONING_STATUS.get(rows, account, client.as_str().as_bytes())?;
    Ok(found.map_or_default(|row| row.value))
}

/// Whether a deactivation has waited for [`OVERDUE_AFTER`].
pub fn is_overdue(
    rows: &dyn Read,
    account: AccountId,
    id: ProvisioningId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    Ok(oldest_waiting(rows, account, id)?.is_some_and(|since| since.plus(OVERDUE_AFTER) <= now))
}

/// Returns whether `change` has changed the status.
pub(super) fn edit(
    context: &mut Context<'_>,
    client: &ClientId,
    change: impl FnOnce(&mut Status),
) -> Result<bool, Rejection> {
    let before = status(context.rows, context.account, client)?;
    let mut after = before.clone();
    change(&mut after);
    if after == before {
        return Ok(false);
    }

    let row = (after != Status::default()).then_some(&after);
    tables::PROVISIONING_STATUS.set(context.rows, context.account, client.as_str().as_bytes(), row)?;
    Ok(true)
}

pub(super) fn request_sync(context: &mut Context<'_>, client: &ClientId) -> Result<Reply, Rejection> {
    settings::existing(context, client)?;

    let revision = context.revision;
    edit(context, client, |status| status.requested_sync = revision)?;
    Ok(Reply::Done)
}

/// Sends the one email about overdue deactivations.
pub(super) fn notify(context: &mut Context<'_>, client: &ClientId) -> Result<Reply, Rejection> {
    let Some(row) = super::find(context.rows, context.account, client)? else {
        return Ok(Reply::Changed(false));
    };
    let is_due = is_overdue(context.rows, context.account, row.value.id, context.at)?
        && edit(context, client, |status| status.is_notified = true)?;

    if is_due {
        let notice = Notice::DeactivationOverdue(client.clone());
        administrators::notify(context, permission::WRITE_CLIENTS, &notice)?;
    }
    Ok(Reply::Changed(is_due))
}

/// Once nothing is overdue, the next trouble gets an email of its own.
pub(super) fn rearm_notice(
    context: &mut Context<'_>,
    client: &ClientId,
    id: ProvisioningId,
) -> Result<(), Rejection> {
    let is_still_overdue = is_overdue(context.rows, context.account, id, context.at)?;
    edit(context, client, |status| status.is_notified &= is_still_overdue).map(drop)
}
