//! Remembers that a provisioning has left a user's account active. A use describes only the latest client and provisioning with
//! its client ID, and what these report proves nothing about an earlier one.
//!
//! # Why not even with the same URL
//! Many vendors have one URL for all customers, and the token selects the workspace.

use serde::{Deserialize, Serialize};

use super::links::LinkChange;
use super::uses::{self, RemoteUser, Way};
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::{AccountId, Context, ProvisioningId, Read, Rejection, Timestamp, UserId, level, provisioning};

/// The accounts that a user got under one client ID.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteAccounts {
    /// The provisioning whose account the use describes.
    pub latest: Option<ProvisioningId>,
    /// Whether the account of an earlier one may be active. No request reaches any of those, so they need no rows of their own.
    pub has_unlinked: bool,
    /// Whether an account was ever linked for the current client.
    pub was_linked: bool,
    /// Whether the user has signed in while none was linked, and no existing one was matched since. Many applications create an account
    /// at sign-in.
    pub has_own_account: bool,
    /// When the application showed the linked account as inactive or gone.
    pub verified_at: Option<Timestamp>,
}

pub(super) fn find(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    client: &ClientId,
) -> Result<RemoteAccounts, Rejection> {
    let row = tables::REMOTE_ACCOUNTS.get(rows, account, &uses::key(user, client))?;
    Ok(row.map_or_default(|row| row.value))
}

/// Copies what a link says into the rows that outlive it.
pub(super) fn note_link(context: &mut Context<'_>, link: &LinkChange) -> Result<(), Rejection> {
    if let Some(remote) = link.find_news(context.level) {
        note_provisioning(context, link)?;
        uses::change(context, link.user, &link.client, |used| used.remote = Some(remote))?;
    }
    if context.level < level::EVIDENCE { Ok(()) } else { note_evidence(context, link) }
}

/// Call this after the use is stored. Sign-ins from before the provisioning are noted with the first link.
pub(super) fn note_sign_in(
    context: &mut Context<'_>,
    user: UserId,
    client: &ClientId,
) -> Result<(), Rejection> {
    if context.level < level::EVIDENCE || !uses::is_application(client) {
        return Ok(());
    }
    let Some(settings) = provisioning::find(context.rows, context.account, client)? else { return Ok(()) };

    let link = provisioning::find_user_link(context.rows, context.account, settings.value.id, user)?;
    if link.is_some_and(|row| row.value.remote_id.is_some()) {
        return Ok(());
    }
    edit(context, user, client, |accounts| accounts.has_own_account = true)
}

fn note_evidence(context: &mut Context<'_>, link: &LinkChange) -> Result<(), Rejection> {
    let Some(used) = uses::find(context.rows, context.account, link.user, &link.client)? else {
        return Ok(());
    };
    let was_linked =
        link.before.is_linked || find(context.rows, context.account, link.user, &link.client)?.was_linked;
    let after = link.after.unwrap_or(link.before);

    // A rejected creation has created nothing.
    if !was_linked && link.before.remote.is_some() && after.remote.is_none() {
        uses::change(context, link.user, &link.client, |used| used.remote = None)?;
    }

    let is_matched = after.is_linked && !after.is_created && !link.before.is_linked;
    let has_signed_in_first = !was_linked && used.ways.contains(&Way::OwnSession);
    edit(context, link.user, &link.client, |accounts| {
        accounts.has_unlinked |= link.has_lost_account;
        accounts.was_linked = was_linked || after.is_linked;
        accounts.has_own_account = !is_matched && (accounts.has_own_account || has_signed_in_first);
        if after.remote.is_some() {
            accounts.verified_at = after.verified_at;
        }
    })
}

/// Call this before the use gets the state of the link.
fn note_provisioning(context: &mut Context<'_>, link: &LinkChange) -> Result<(), Rejection> {
    if context.level < level::LASTING_USES || !uses::is_application(&link.client) {
        return Ok(());
    }

    let before = find(context.rows, context.account, link.user, &link.client)?;
    if before.latest == Some(link.provisioning) {
        return Ok(());
    }

    // A use from before this level names no provisioning. It is that of the link, unless the link has sent nothing yet.
    let is_replaced = before.latest.is_some() || link.before.remote.is_none();
    let has_unlinked =
        before.has_unlinked || (is_replaced && may_be_active(context, link.user, &link.client)?);
    let after = RemoteAccounts { latest: Some(link.provisioning), has_unlinked, ..before };
    tables::REMOTE_ACCOUNTS.put(context.rows, context.account, &uses::key(link.user, &link.client), &after)
}

/// Call this before the first use of a client is stored. It replaces that of a deleted client with the same ID.
pub(super) fn note_first_use(
    context: &mut Context<'_>,
    user: UserId,
    client: &ClientId,
) -> Result<(), Rejection> {
    if context.level < level::LASTING_USES {
        return Ok(());
    }

    let is_left = may_be_active(context, user, client)?;
    edit(context, user, client, |accounts| {
        let has_unlinked = accounts.has_unlinked || accounts.has_own_account || is_left;
        *accounts = RemoteAccounts { latest: accounts.latest, has_unlinked, ..RemoteAccounts::default() };
    })
}

pub(super) fn erase(context: &mut Context<'_>, user: UserId, client: &ClientId) {
    let key = uses::key(user, client);
    if tables::REMOTE_ACCOUNTS.has(context.rows, context.account, &key) {
        tables::REMOTE_ACCOUNTS.forget(context.rows, context.account, &key);
    }
}

fn edit(
    context: &mut Context<'_>,
    user: UserId,
    client: &ClientId,
    change: impl FnOnce(&mut RemoteAccounts),
) -> Result<(), Rejection> {
    let before = find(context.rows, context.account, user, client)?;
    let mut after = before;
    change(&mut after);
    if after == before {
        return Ok(());
    }
    tables::REMOTE_ACCOUNTS.put(context.rows, context.account, &uses::key(user, client), &after)
}

/// Reads the stored use, even that of a deleted client.
fn may_be_active(context: &Context<'_>, user: UserId, client: &ClientId) -> Result<bool, Rejection> {
    let stored = tables::APPLICATION_USE.get(context.rows, context.account, &uses::key(user, client))?;
    Ok(stored.is_some_and(|row| row.value.remote == Some(RemoteUser::MayBeActive)))
}
