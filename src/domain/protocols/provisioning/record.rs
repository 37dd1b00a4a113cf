//! Stores the progress of the leader.
//!
//! Entries that no longer fit are skipped, not rejected: the others describe requests that were really sent.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::evidence::{self, Evidence, LinkOrigin, evidence_of};
use super::link::{set_group_link, set_user_link};
use super::{
    GroupLink, Progress, ProvisioningCommand, Report, UserLink, find_group_link, find_user_link,
    group_of_remote_id, settings, status, user_of_remote_id,
};
use crate::openid::client::ClientId;
use crate::{Context, GroupId, Noun, ProvisioningId, Rejection, Reply, UserId, audit, level};

/// What the leader has done for one client, or is about to do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    pub client: ClientId,
    /// Nothing is stored if the client has another one by now.
    pub id: ProvisioningId,
    pub users: Vec<Entry<UserId, UserLink>>,
    pub groups: Vec<Entry<GroupId, GroupLink>>,
    pub status: Option<Report>,
}

/// The new link of a user or group. It is skipped if its remote ID belongs to another link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry<Id, Link> {
    pub id: Id,
    /// That of the link which the leader read; `None` if there was none. The entry is skipped if the link has changed since.
    pub revision: Option<u64>,
    /// `None` deletes the link.
    pub link: Option<Link>,
}

/// The most user links, and the most group links, in one [`Record`].
pub const MAX_ENTRIES: usize = 100;
/// The event for a user whom the application has created, linked or reactivated.
pub const ACTIVATE_USER: &str = "provisioning.activate-user";
/// The event for a deactivation that the application has confirmed.
pub const DEACTIVATE_USER: &str = "provisioning.deactivate-user";
/// The event for a link to an account that existed before.
pub const LINK_USER: &str = "provisioning.link-user";
/// The event for an account that begins to wait for confirmation.
pub const HOLD_USER: &str = "provisioning.hold-user";

impl Record {
    /// The command for a cluster of this level. An older one stores no evidence.
    pub fn into_command(self, level: u32, evidence: BTreeMap<UserId, Evidence>) -> ProvisioningCommand {
        if level < level::EVIDENCE {
            ProvisioningCommand::Record(self)
        } else {
            ProvisioningCommand::RecordWithEvidence { record: self, evidence }
        }
    }

    pub(super) fn apply(
        &self,
        context: &mut Context<'_>,
        evidence: &BTreeMap<UserId, Evidence>,
    ) -> Result<Reply, Rejection> {
        if self.users.len().max(self.groups.len()) > MAX_ENTRIES {
            let what = "links in one command".to_owned();
            return Err(Rejection::LimitReached { what, limit: MAX_ENTRIES as u64 });
        }
        if super::find(context.rows, context.account, &self.client)?.is_none_or(|row| row.value.id != self.id)
        {
            return Ok(Reply::Changed(false));
        }

        let mut is_changed = false;
        for entry in &self.groups {
            is_changed |= self.store_group(context, entry)?;
        }
        for entry in &self.users {
            is_changed |= self.store_user(context, entry, evidence.get(&entry.id))?;
        }
        if let Some(report) = &self.status {
            is_changed |= status::edit(context, &self.client, |status| status.add_report(report))?;
        }

        if is_changed {
            status::rearm_notice(context, &self.client, self.id)?;
        }
        Ok(Reply::Changed(is_changed))
    }

    fn store_group(
        &self,
        context: &mut Context<'_>,
        entry: &Entry<GroupId, GroupLink>,
    ) -> Result<bool, Rejection> {
        let before = find_group_link(context.rows, context.account, self.id, entry.id)?;
        if before.map(|row| row.revision) != entry.revision {
            return Ok(false);
        }
        if let Some(remote_id) = entry.link.as_ref().and_then(|link| link.remote_id.as_deref())
            && group_of_remote_id(context.rows, context.account, self.id, remote_id)?
                .is_some_and(|owner| owner != entry.id)
        {
            return Ok(false);
        }

        set_group_link(context, self.id, entry.id, entry.link.as_ref())
    }

    fn store_user(
        &self,
        context: &mut Context<'_>,
        entry: &Entry<UserId, UserLink>,
        reported: Option<&Evidence>,
    ) -> Result<bool, Rejection> {
        let before = find_user_link(context.rows, context.account, self.id, entry.id)?;
        if before.as_ref().map(|row| row.revision) != entry.revision {
            return Ok(false);
        }
        let Some(link) = &entry.link else { return set_user_link(context, self.id, entry.id, None) };
        if let Some(remote_id) = &link.remote_id
            && user_of_remote_id(context.rows, context.account, self.id, remote_id)?
                .is_some_and(|owner| owner != entry.id)
        {
            return Ok(false);
        }

        let before = before.map_or_else(|| UserLink::new(String::new()), |row| row.value);
        let known = evidence_of(context.rows, context.account, self.id, entry.id)?;
        let kept = (before.remote_id == link.remote_id).then_some(&known);
        let shown = reported.or(kept).cloned().unwrap_or_default().fitted_to(link);
        for event in list_events(context.level, (&before, &known), (link, &shown)) {
            audit::append_beside(context, event, describe_link(&self.client, entry.id), "")?;
        }

        let was_active = match link.progress {
            Progress::Active { .. } => true,
            Progress::Deactivated { .. } => false,
            Progress::Unsent | Progress::Sending { .. } | Progress::Deactivating { .. } => before.was_active,
        };
        let is_changed =
            set_user_link(context, self.id, entry.id, Some(UserLink { was_active, ..link.clone() }))?;
        Ok(evidence::set(context, self.id, entry.id, &shown)? || is_changed)
    }
}

/// The audit events for a change of a link and its evidence.
fn list_events(
    level: u32,
    (before, known): (&UserLink, &Evidence),
    (after, shown): (&UserLink, &Evidence),
) -> Vec<&'static str> {
    let has_ended = if level < level::EVIDENCE {
        before.may_be_active()
    } else {
        known.may_be_active(before) && !shown.may_be_active(after) && shown.hold.is_none()
    };
    let [held_before, held] = [known, shown].map(|one| one.hold.as_ref().map(|hold| &hold.remote_id));

    let events = [
        (LINK_USER, shown.origin == Some(LinkOrigin::Matched) && before.remote_id != after.remote_id),
        (HOLD_USER, held.is_some() && held != held_before),
        (ACTIVATE_USER, matches!(after.progress, Progress::Active { .. }) && !before.was_active),
        (DEACTIVATE_USER, matches!(after.progress, Progress::Deactivated { .. }) && has_ended),
    ];
    events.into_iter().filter_map(|(event, is_due)| is_due.then_some(event)).collect()
}

/// Forgets the link of a user at an administrator's request. Nothing is sent.
pub(super) fn forget_user(
    context: &mut Context<'_>,
    client: &ClientId,
    user: UserId,
) -> Result<Reply, Rejection> {
    let id = settings::existing(context, client)?.id;
    if !set_user_link(context, id, user, None)? {
        return Err(Rejection::NotFound(Noun::ProvisionedUser));
    }

    status::rearm_notice(context, client, id)?;
    Ok(Reply::Done)
}

/// The target of an audit record about a link.
pub(super) fn describe_link(client: &ClientId, user: UserId) -> String {
    format!("user/{user} in client/{client}")
}
