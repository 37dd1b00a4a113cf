//! What the links of outbound SCIM say about an offboarding.

use std::collections::{BTreeMap, BTreeSet};

use super::items::{Delay, Failure, State};
use super::uses::RemoteUser;
use crate::guard::Diff;
use crate::openid::client::{Client, ClientId};
use crate::provisioning::{self, Evidence, LinkOrigin, Outcome, Progress, UserLink};
use crate::rows::tables;
use crate::{AccountId, ProvisioningId, Read, Rejection, Timestamp, UserId, level};

/// A link that now says something else about a user's account.
pub(super) struct LinkChange {
    pub(super) user: UserId,
    pub(super) client: ClientId,
    pub(super) provisioning: ProvisioningId,
    pub(super) before: LinkFacts,
    /// `None` if the link was deleted.
    pub(super) after: Option<LinkFacts>,
    /// Whether the link has given up an active account that was not found. The token may be another workspace's.
    pub(super) has_lost_account: bool,
}

/// What a link says about the account.
#[derive(Clone, Copy, Default)]
pub(super) struct LinkFacts {
    /// `None` if nothing was created or found.
    pub(super) remote: Option<RemoteUser>,
    pub(super) is_linked: bool,
    pub(super) is_created: bool,
    pub(super) verified_at: Option<Timestamp>,
}

impl LinkChange {
    /// What the use must say from now on. Deleting a link changes nothing in the application.
    pub(super) fn find_news(&self, level: u32) -> Option<RemoteUser> {
        let remote = self.after.unwrap_or(self.before).remote;
        // An earlier release may have taken the same link for a proof.
        let is_repeated = level >= level::EVIDENCE && remote == Some(RemoteUser::MayBeActive);
        remote.filter(|_| is_repeated || remote != self.before.remote)
    }
}

impl LinkFacts {
    fn new(link: &UserLink, evidence: &Evidence, level: u32) -> Self {
        let is_doubted = level >= level::EVIDENCE && judge_evidence(link, evidence).is_some();
        let verified = evidence.judge(link).filter(|finding| finding.outcome.is_verified());
        Self {
            remote: if is_doubted { Some(RemoteUser::MayBeActive) } else { remote_user(link) },
            is_linked: link.remote_id.is_some(),
            is_created: evidence.origin == Some(LinkOrigin::Created),
            verified_at: verified.map(|finding| finding.at),
        }
    }
}

pub(super) fn list_changes(diff: &Diff<'_>, level: u32) -> Result<Vec<LinkChange>, Rejection> {
    // New evidence rewrites its link.
    if !diff.touches(&tables::USER_LINK) {
        return Ok(Vec::new());
    }

    let provisioned = provisioning::list(diff.after, diff.account)?;
    let clients: BTreeMap<_, _> =
        provisioned.into_iter().map(|(client, row)| (row.value.id, client)).collect();

    let mut keys = BTreeSet::new();
    keys.extend(diff.of(&tables::USER_LINK)?.into_iter().map(|change| change.key));
    keys.extend(diff.of(&tables::LINK_EVIDENCE)?.into_iter().map(|change| change.key));

    let mut changes = Vec::new();
    for key in keys {
        let (id, user) = provisioning::parse_user_link_key(&key)?;
        let Some(client) = clients.get(&id) else { continue };

        let links = [
            find_link(&diff.before(), diff.account, id, user)?,
            find_link(diff.after, diff.account, id, user)?,
        ];
        let has_lost_account = matches!(&links, [Some((old, _)), Some((new, _))]
            if old.was_active && old.remote_id.is_some() && old.remote_id != new.remote_id);
        let [before, after] =
            links.map(|found| found.map(|(link, evidence)| LinkFacts::new(&link, &evidence, level)));
        let change = LinkChange {
            user,
            client: client.clone(),
            provisioning: id,
            before: before.unwrap_or_default(),
            after,
            has_lost_account,
        };
        if level >= level::EVIDENCE || change.find_news(level).is_some() {
            changes.push(change);
        }
    }
    Ok(changes)
}

/// Why the account may be active, although no further request will be sent.
pub(super) fn find_doubt(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    user: UserId,
) -> Result<Option<Delay>, Rejection> {
    let Some(settings) = provisioning::find(rows, account, client)? else { return Ok(None) };
    let found = find_link(rows, account, settings.value.id, user)?;
    Ok(found.and_then(|(link, evidence)| judge_evidence(&link, &evidence)))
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

fn find_link(
    rows: &dyn Read,
    account: AccountId,
    id: ProvisioningId,
    user: UserId,
) -> Result<Option<(UserLink, Evidence)>, Rejection> {
    let Some(link) = provisioning::find_user_link(rows, account, id, user)? else { return Ok(None) };
    Ok(Some((link.value, provisioning::evidence_of(rows, account, id, user)?)))
}

fn judge_evidence(link: &UserLink, evidence: &Evidence) -> Option<Delay> {
    if evidence.is_match_held() {
        return Some(Delay::Held);
    }
    match evidence.judge(link)?.outcome {
        Outcome::NoMatch => Some(Delay::NoMatch),
        Outcome::ActiveNotShown => Some(Delay::ActiveNotShown),
        Outcome::SecondAccount => Some(Delay::OwnAccount),
        Outcome::Inactive | Outcome::Gone | Outcome::Accepted => None,
    }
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
