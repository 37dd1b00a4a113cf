//! What the links of outbound SCIM say about an offboarding.

use std::collections::BTreeMap;

use super::items::{Delay, Failure, State};
use super::uses::RemoteUser;
use crate::guard::{Change, Diff};
use crate::openid::client::{Client, ClientId};
use crate::provisioning::{self, Progress, UserLink};
use crate::rows::tables;
use crate::{AccountId, ProvisioningId, Read, Rejection, UserId};

/// A user who has become active or deactivated in an application.
pub(super) struct LinkChange {
    pub(super) user: UserId,
    pub(super) client: ClientId,
    pub(super) provisioning: ProvisioningId,
    pub(super) remote: RemoteUser,
    /// Whether the link had sent nothing before.
    pub(super) is_first: bool,
}

/// Deleting a link changes nothing in the application, so it is not among these.
pub(super) fn list_changes(diff: &Diff<'_>) -> Result<Vec<LinkChange>, Rejection> {
    if !diff.touches(&tables::USER_LINK) {
        return Ok(Vec::new());
    }

    let provisioned = provisioning::list(diff.after, diff.account)?;
    let clients: BTreeMap<_, _> =
        provisioned.into_iter().map(|(client, row)| (row.value.id, client)).collect();

    let mut changes = Vec::new();
    for Change { key, before, after } in diff.of(&tables::USER_LINK)? {
        let (id, user) = provisioning::parse_user_link_key(&key)?;
        let earlier = before.as_ref().and_then(remote_user);
        if let Some(client) = clients.get(&id)
            && let Some(remote) = after.as_ref().and_then(remote_user)
            && earlier != Some(remote)
        {
            changes.push(LinkChange {
                user,
                client: client.clone(),
                provisioning: id,
                remote,
                is_first: earlier.is_none(),
            });
        }
    }
    Ok(changes)
}

/// Why the application has not confirmed a deactivation yet. `None` if none will be sent.
pub(super) fn judge_deactivation(
    rows: &dyn Read,
    account: AccountId,
    client: &Client,
    user: UserId,
) -> Result<Option<State>, Rejection> {
    let Some(settings) = provisioning::find(rows, account, &client.id)?.map(|row| row.value) else {
        return Ok(None);
    };
    let link = provisioning::find_user_link(rows, account, settings.id, user)?.map(|row| row.value);
    let Some(link) = link.filter(UserLink::may_be_active) else { return Ok(None) };

    // An older error is that of an update.
    let since = link.waiting_since();
    let own_error = link.error.filter(|error| since.is_some_and(|since| since <= error.at));

    let state = if !client.is_enabled {
        State::Pending(Delay::ClientDisabled)
    } else if settings.state == provisioning::State::Paused || settings.spares_user(rows, account, user) {
        State::Pending(Delay::Paused)
    } else if let Some(error) = own_error {
        State::Failed { at: error.at, failure: Failure::Scim(error.detail.to_string()) }
    } else {
        let error = provisioning::status(rows, account, &client.id)?.error;
        State::Pending(error.map_or(Delay::Queued, |error| Delay::Unavailable(error.detail.to_string())))
    };
    Ok(Some(state))
}

/// `None` if nothing was ever sent.
const fn remote_user(link: &UserLink) -> Option<RemoteUser> {
    match link.progress {
        Progress::Unsent => None,
        Progress::Sending { .. } | Progress::Active { .. } | Progress::Deactivating { .. } => {
            Some(RemoteUser::MayBeActive)
        }
        Progress::Deactivated { at, .. } => Some(RemoteUser::Deactivated { at }),
    }
}
