//! The settings of one application, and the questions about the rows that depend on them.

use std::collections::BTreeMap;

use conclave_cluster::state::View;
use conclave_scim::outbound::RemoteUser;

use super::resource::Template;
use crate::domain::openid::client::{self, ClientId};
use crate::domain::provisioning::{
    self, Evidence, GroupLink, HoldReason, Provisioning, Record, State, UserLink,
};
use crate::domain::{AccountId, GroupId, Label, Rejection, Stored, Timestamp, UserId, group};

/// An application that is provisioned.
#[derive(Debug)]
pub(super) struct Target {
    pub(super) account: AccountId,
    pub(super) client: ClientId,
    pub(super) settings: Provisioning,
    pub(super) template: Template,
    pub(super) rejects_duplicates: bool,
    pub(super) allows_unchecked_creations: bool,
    /// That of the settings.
    pub(super) revision: u64,
    is_enabled: bool,
}

/// The remote ID of each group that has one.
pub(super) type RemoteGroups = BTreeMap<GroupId, String>;

impl Target {
    pub(super) fn load(
        rows: &View,
        account: AccountId,
        client: &ClientId,
    ) -> Result<Option<Self>, Rejection> {
        let Some(row) = provisioning::find(rows, account, client)? else { return Ok(None) };
        Ok(Some(Self {
            account,
            client: client.clone(),
            template: Template::new(account, client, &row.value),
            rejects_duplicates: provisioning::rejects_duplicates(rows, account, row.value.id),
            allows_unchecked_creations: provisioning::allows_unchecked_creations(rows, account, &row.value)?,
            settings: row.value,
            revision: row.revision,
            is_enabled: is_client_enabled(rows, account, client)?,
        }))
    }

    /// Whether [`Self::load`] would return the same from these rows.
    pub(super) fn is_current(&self, rows: &View) -> Result<bool, Rejection> {
        let revision = provisioning::find(rows, self.account, &self.client)?.map(|row| row.revision);
        Ok(revision == Some(self.revision)
            && is_client_enabled(rows, self.account, &self.client)? == self.is_enabled)
    }

    /// Whether any requests are sent.
    pub(super) fn is_sent_to(&self) -> bool {
        self.is_enabled && self.settings.state != State::Paused
    }

    /// Whether more than removals are wanted.
    pub(super) fn is_active(&self) -> bool {
        self.settings.state == State::Active
    }

    /// Whether the settings let a user pass who would be held for this reason.
    pub(super) const fn waives(&self, reason: HoldReason) -> bool {
        match reason {
            HoldReason::UncheckedCreation => self.rejects_duplicates || self.allows_unchecked_creations,
            HoldReason::RestoredCreation => self.rejects_duplicates,
            HoldReason::Match | HoldReason::Reactivation => false,
        }
    }

    pub(super) fn wants_user(&self, rows: &View, user: UserId) -> Result<bool, Rejection> {
        provisioning::is_wanted(rows, self.account, &self.client, user)
    }

    pub(super) fn wants_member(&self, rows: &View, group: GroupId, user: UserId) -> Result<bool, Rejection> {
        Ok(self.wants_user(rows, user)?
            && self.settings.wanted_groups(rows, self.account, user)?.contains(&group))
    }

    /// The name of a group, if it is listed and exists.
    pub(super) fn find_group_name(&self, rows: &View, group: GroupId) -> Result<Option<Label>, Rejection> {
        if !self.settings.groups.contains(&group) {
            return Ok(None);
        }
        Ok(group::find(rows, self.account, group)?.map(|row| row.value.name))
    }

    pub(super) fn find_link(&self, rows: &View, user: UserId) -> Result<Option<Stored<UserLink>>, Rejection> {
        provisioning::find_user_link(rows, self.account, self.settings.id, user)
    }

    pub(super) fn evidence_of(&self, rows: &View, user: UserId) -> Result<Evidence, Rejection> {
        provisioning::evidence_of(rows, self.account, self.settings.id, user)
    }

    pub(super) fn find_unchecked_restore(
        &self,
        rows: &View,
        user: UserId,
        evidence: &Evidence,
    ) -> Result<Option<Timestamp>, Rejection> {
        provisioning::find_unchecked_restore(rows, self.account, user, evidence)
    }

    pub(super) fn list_links(
        &self,
        rows: &View,
        after: Option<UserId>,
        limit: usize,
    ) -> Result<Vec<(UserId, Stored<UserLink>)>, Rejection> {
        provisioning::list_user_links(rows, self.account, self.settings.id, after, limit)
    }

    /// There are few: those of the listed groups, and of groups that still lose their members.
    pub(super) fn list_group_links(
        &self,
        rows: &View,
    ) -> Result<Vec<(GroupId, Stored<GroupLink>)>, Rejection> {
        provisioning::list_group_links(rows, self.account, self.settings.id, None, usize::MAX)
    }

    pub(super) fn list_remote_groups(&self, rows: &View) -> Result<RemoteGroups, Rejection> {
        let links = self.list_group_links(rows)?;
        Ok(links.into_iter().filter_map(|(group, row)| Some((group, row.value.remote_id?))).collect())
    }

    pub(super) fn find_owner(&self, rows: &View, remote_id: &str) -> Result<Option<UserId>, Rejection> {
        provisioning::user_of_remote_id(rows, self.account, self.settings.id, remote_id)
    }

    /// Whether a remote user belongs to another link than that of `user`. If the response to their creation was lost, only
    /// `externalId` says so.
    pub(super) fn is_taken(&self, rows: &View, user: UserId, remote: &RemoteUser) -> Result<bool, Rejection> {
        if let Some(owner) = self.find_owner(rows, &remote.id)? {
            return Ok(owner != user);
        }

        let named = remote.external_id().and_then(|id| id.parse::<UserId>().ok());
        let Some(other) = named.filter(|other| *other != user) else { return Ok(false) };
        Ok(self
            .find_link(rows, other)?
            .is_some_and(|row| row.value.remote_id.is_none() && row.value.may_be_active()))
    }

    /// A record that changes nothing yet.
    pub(super) fn begin_record(&self) -> Record {
        let client = self.client.clone();
        Record { client, id: self.settings.id, users: Vec::new(), groups: Vec::new(), status: None }
    }
}

fn is_client_enabled(rows: &View, account: AccountId, client: &ClientId) -> Result<bool, Rejection> {
    Ok(client::find(rows, account, client)?.is_some_and(|row| row.value.is_enabled))
}
