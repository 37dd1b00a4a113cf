//! Remembers that a provisioning has left a user's account active. A use describes only the latest client and provisioning with
//! its client ID, and what these report proves nothing about an earlier one.
//!
//! # Why not even with the same URL
//! Many vendors have one URL for all customers, and the token selects the workspace.

use serde::{Deserialize, Serialize};

use super::links::LinkChange;
use super::uses::{self, RemoteUser};
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::{AccountId, Context, ProvisioningId, Read, Rejection, UserId, level};

/// The accounts that a user got under one client ID.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteAccounts {
    /// The provisioning whose account the use describes.
    pub latest: Option<ProvisioningId>,
    /// Whether the account of an earlier one may be active. No request reaches any of those, so they need no rows of their own.
    pub has_unlinked: bool,
}

pub(super) fn find(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    client: &ClientId,
) -> Result<RemoteAccounts, Rejection> {
    let row = tables::REMOTE_ACCOUNTS.get(rows, account, &uses::key(user, client))?;
    Ok(row.map(|row| row.value).unwrap_or_default())
}

/// Call this before the use gets the state of the link.
pub(super) fn note_link(context: &mut Context<'_>, link: &LinkChange) -> Result<(), Rejection> {
    if context.level < level::LASTING_USES || !uses::is_application(&link.client) {
        return Ok(());
    }

    let before = find(context.rows, context.account, link.user, &link.client)?;
    if before.latest == Some(link.provisioning) {
        return Ok(());
    }

    // A use from before this level names no provisioning. It is that of the link, unless the link has sent nothing yet.
    let is_replaced = before.latest.is_some() || link.is_first;
    let has_unlinked =
        before.has_unlinked || (is_replaced && may_be_active(context, link.user, &link.client)?);
    let after = RemoteAccounts { latest: Some(link.provisioning), has_unlinked };
    tables::REMOTE_ACCOUNTS.put(context.rows, context.account, &uses::key(link.user, &link.client), &after)
}

/// Call this before the first use of a client is stored. It replaces that of a deleted client with the same ID.
pub(super) fn note_first_use(
    context: &mut Context<'_>,
    user: UserId,
    client: &ClientId,
) -> Result<(), Rejection> {
    if context.level < level::LASTING_USES || !may_be_active(context, user, client)? {
        return Ok(());
    }

    let after = RemoteAccounts { has_unlinked: true, ..find(context.rows, context.account, user, client)? };
    tables::REMOTE_ACCOUNTS.put(context.rows, context.account, &uses::key(user, client), &after)
}

pub(super) fn erase(context: &mut Context<'_>, user: UserId, client: &ClientId) {
    let key = uses::key(user, client);
    if tables::REMOTE_ACCOUNTS.has(context.rows, context.account, &key) {
        tables::REMOTE_ACCOUNTS.forget(context.rows, context.account, &key);
    }
}

/// Reads the stored use, even that of a deleted client.
fn may_be_active(context: &Context<'_>, user: UserId, client: &ClientId) -> Result<bool, Rejection> {
    let stored = tables::APPLICATION_USE.get(context.rows, context.account, &uses::key(user, client))?;
    Ok(stored.is_some_and(|row| row.value.remote == Some(RemoteUser::MayBeActive)))
}
