//! Lists and counts the users and groups of a provisioned client by state, for the API and the console.
//!
//! A state compares the link with what is wanted now. So a change shows as pending at once, also while the client is paused.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use conclave_cluster::state::View;

use super::resource::{Template, digest};
use crate::app::{App, Failure};
use crate::domain::openid::client::ClientId;
use crate::domain::provisioning::{
    self, Evidence, Fault, GroupLink, Hold, Profile, Progress, Provisioning, UserLink,
};
use crate::domain::user::{self, UserStatus};
use crate::domain::{AccountId, GroupId, Label, Noun, ProvisioningId, Rejection, Timestamp, UserId, group};

/// How a user or group stands in an application.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkState {
    Active,
    Deactivated,
    /// Something must still be sent.
    Pending,
    /// The last attempt has failed, and will be repeated.
    Failed,
    /// The account waits for confirmation.
    Held,
    /// The user has lost access, but nothing shows that an account was deactivated.
    Unverified,
}

/// A user who is wanted in an application, or was sent there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProvisionedUser {
    pub id: UserId,
    /// `None` for a user who no longer exists.
    pub login: Option<String>,
    /// The `userName` there.
    pub user_name: Option<String>,
    pub remote_id: Option<String>,
    pub state: LinkState,
    /// Whether the user should be active there.
    pub is_wanted: bool,
    /// Since when a deactivation has been waiting.
    pub waiting_since: Option<Timestamp>,
    pub hold: Option<Hold>,
    pub error: Option<Fault>,
}

/// A group that is listed, or still linked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProvisionedGroup {
    pub id: GroupId,
    /// For a group that no longer exists, the name that was sent last, if any.
    pub name: Option<Label>,
    pub remote_id: Option<String>,
    pub state: LinkState,
    pub error: Option<Fault>,
    /// Whether the application may ignore a removal unnoticed: a group that hides its members looks empty.
    pub may_hide_members: bool,
}

/// The result of a search for users.
pub struct FoundUsers {
    pub users: Vec<ProvisionedUser>,
    /// The last user that was read, if the search ran out of time.
    pub stopped_at: Option<UserId>,
}

/// The number of users in each state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct UserCounts {
    pub active: usize,
    pub deactivated: usize,
    pub pending: usize,
    pub failed: usize,
    pub held: usize,
    pub unverified: usize,
    /// Those, in any state, who may have an active account there. They keep it if provisioning ends.
    pub may_be_active: usize,
}

/// A provisioned client in one view.
pub(super) struct Listing {
    rows: View,
    account: AccountId,
    client: ClientId,
    settings: Provisioning,
    template: Template,
}

/// How many users, and how many links, are read at once.
const PAGE: usize = 500;
/// The pages that pause provisioning or disable its application must open in an account of any size.
const COUNT_TIME_LIMIT: Duration = Duration::from_secs(2);

impl LinkState {
    pub const ALL: [Self; 6] =
        [Self::Active, Self::Deactivated, Self::Pending, Self::Failed, Self::Held, Self::Unverified];

    /// The name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Deactivated => "deactivated",
            Self::Pending => "pending",
            Self::Failed => "failed",
            Self::Held => "held",
            Self::Unverified => "unverified",
        }
    }

    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let found = Self::ALL.into_iter().find(|state| state.name() == text);
        found.ok_or_else(|| {
            Rejection::invalid("state", "must be active, deactivated, pending, failed, held or unverified")
        })
    }
}

impl App {
    /// At most `limit` users that follow `after`, ordered by ID; only those in `state`, if it is given.
    pub async fn list_provisioned_users(
        &self,
        rows: &View,
        account: AccountId,
        client: &ClientId,
        state: Option<LinkState>,
        (after, limit): (Option<UserId>, usize),
        time_limit: Duration,
    ) -> Result<FoundUsers, Failure> {
        let listing = Listing::new(rows, account, client)?;
        self.scans.run(account, move || listing.list_users(state, after, limit, time_limit)).await?
    }

    /// Reads all users of the account. `None` if that takes too long.
    pub async fn count_provisioned_users(
        &self,
        rows: &View,
        account: AccountId,
        client: &ClientId,
    ) -> Result<Option<UserCounts>, Failure> {
        let listing = Listing::new(rows, account, client)?;
        self.scans.run(account, move || listing.count_users(COUNT_TIME_LIMIT)).await?
    }
}

/// All groups of a provisioned client, ordered by ID. Their number has a small limit.
pub fn list_provisioned_groups(
    rows: &View,
    account: AccountId,
    client: &ClientId,
) -> Result<Vec<ProvisionedGroup>, Rejection> {
    let listing = Listing::new(rows, account, client)?;
    let links = provisioning::list_group_links(rows, account, listing.settings.id, None, usize::MAX)?;

    let mut ids: BTreeSet<GroupId> = links.into_iter().map(|(id, _)| id).collect();
    ids.extend(&listing.settings.groups);
    ids.into_iter().map(|id| listing.describe_group(id)).collect()
}

/// Reads all links of a client, so run it in a scan.
pub fn count_holds(rows: &View, account: AccountId, id: ProvisioningId) -> Result<usize, Rejection> {
    let mut count = 0;
    let mut after = None;
    loop {
        let page = provisioning::list_user_links(rows, account, id, after, PAGE)?;
        let Some((last, _)) = page.last() else { return Ok(count) };
        after = Some(*last);

        for (user, _) in
            page.iter().filter(|(_, row)| !row.value.may_be_active() || row.value.remote_id.is_none())
        {
            count += usize::from(provisioning::evidence_of(rows, account, id, *user)?.hold.is_some());
        }
    }
}

impl Listing {
    pub(super) fn new(rows: &View, account: AccountId, client: &ClientId) -> Result<Self, Rejection> {
        let found = provisioning::find(rows, account, client)?;
        let settings = found.ok_or(Rejection::NotFound(Noun::Provisioning))?.value;
        let template = Template::new(account, client, &settings);
        Ok(Self { rows: rows.clone(), account, client: client.clone(), settings, template })
    }

    pub(super) fn list_users(
        &self,
        state: Option<LinkState>,
        mut after: Option<UserId>,
        limit: usize,
        time_limit: Duration,
    ) -> Result<FoundUsers, Failure> {
        let started = Instant::now();
        let mut users = Vec::new();
        loop {
            let ids = self.next_ids(after)?;
            if ids.is_empty() {
                return Ok(FoundUsers { users, stopped_at: None });
            }

            for id in ids {
                if users.len() >= limit {
                    return Ok(FoundUsers { users, stopped_at: None });
                }

                let user = self.describe_user(id, self.find_link(id)?)?;
                users.extend(user.filter(|user| state.is_none_or(|state| state == user.state)));
                after = Some(id);
                if started.elapsed() >= time_limit {
                    return Ok(FoundUsers { users, stopped_at: after });
                }
            }
        }
    }

    pub(super) fn count_users(&self, time_limit: Duration) -> Result<Option<UserCounts>, Failure> {
        let started = Instant::now();
        let mut counts = UserCounts::default();
        let mut ids = self.next_ids(None)?;
        while let Some(last) = ids.last().copied() {
            for id in ids {
                if started.elapsed() >= time_limit {
                    return Ok(None);
                }

                let link = self.find_link(id)?;
                if let Some(link) = &link {
                    counts.may_be_active += usize::from(self.evidence_of(id)?.may_be_active(link));
                }
                match self.describe_user(id, link)?.map(|user| user.state) {
                    Some(LinkState::Active) => counts.active += 1,
                    Some(LinkState::Deactivated) => counts.deactivated += 1,
                    Some(LinkState::Pending) => counts.pending += 1,
                    Some(LinkState::Failed) => counts.failed += 1,
                    Some(LinkState::Held) => counts.held += 1,
                    Some(LinkState::Unverified) => counts.unverified += 1,
                    None => {}
                }
            }
            ids = self.next_ids(Some(last))?;
        }
        Ok(Some(counts))
    }

    /// The next page of IDs that have a user or a link.
    fn next_ids(&self, after: Option<UserId>) -> Result<Vec<UserId>, Rejection> {
        let users = user::list(&self.rows, self.account, after, PAGE)?;
        let links = provisioning::list_user_links(&self.rows, self.account, self.settings.id, after, PAGE)?;

        let mut ids: BTreeSet<UserId> = users.into_iter().map(|row| row.value.id).collect();
        ids.extend(links.into_iter().map(|(id, _)| id));
        Ok(ids.into_iter().take(PAGE).collect())
    }

    fn find_link(&self, user: UserId) -> Result<Option<UserLink>, Rejection> {
        let found = provisioning::find_user_link(&self.rows, self.account, self.settings.id, user)?;
        Ok(found.map(|row| row.value))
    }

    fn evidence_of(&self, user: UserId) -> Result<Evidence, Rejection> {
        provisioning::evidence_of(&self.rows, self.account, self.settings.id, user)
    }

    /// `None` for a user who is not wanted, and about whom nothing was sent.
    fn describe_user(&self, id: UserId, link: Option<UserLink>) -> Result<Option<ProvisionedUser>, Failure> {
        let is_wanted = provisioning::is_wanted(&self.rows, self.account, &self.client, id)?;
        let link = link.unwrap_or_else(|| UserLink::new(String::new()));
        let evidence = self.evidence_of(id)?;
        if !is_wanted && link.progress == Progress::Unsent && evidence.hold.is_none() {
            return Ok(None);
        }

        let user = user::find(&self.rows, self.account, id)?.map(|row| row.value);
        Ok(Some(ProvisionedUser {
            id,
            login: user.filter(|user| user.status != UserStatus::Deleted).map(|user| user.login()),
            state: self.state_of_user(id, &link, &evidence, is_wanted)?,
            hold: evidence.hold,
            is_wanted,
            waiting_since: link.waiting_since(),
            user_name: Some(link.user_name).filter(|name| !name.is_empty()),
            remote_id: link.remote_id,
            error: link.error,
        }))
    }

    fn state_of_user(
        &self,
        id: UserId,
        link: &UserLink,
        evidence: &Evidence,
        is_wanted: bool,
    ) -> Result<LinkState, Failure> {
        if evidence.hold.is_some() {
            return Ok(LinkState::Held);
        }
        if link.error.is_some() {
            return Ok(LinkState::Failed);
        }

        Ok(match link.progress {
            Progress::Active { .. } if self.settings.spares_user(&self.rows, self.account, id) => {
                LinkState::Active
            }
            Progress::Active { digest: sent, .. } if is_wanted && self.is_current(id, link, sent)? => {
                LinkState::Active
            }
            Progress::Deactivated { .. } if !is_wanted && evidence.may_be_active(link) => {
                LinkState::Unverified
            }
            Progress::Deactivated { .. } if !is_wanted => LinkState::Deactivated,
            Progress::Unsent
            | Progress::Sending { .. }
            | Progress::Active { .. }
            | Progress::Deactivating { .. }
            | Progress::Deactivated { .. } => LinkState::Pending,
        })
    }

    /// Whether the application has confirmed the user's present groups and attributes.
    fn is_current(&self, id: UserId, link: &UserLink, sent: [u8; 16]) -> Result<bool, Failure> {
        let wanted = self.settings.wanted_groups(&self.rows, self.account, id)?;
        let has_groups = link.groups.len() == wanted.len()
            && link.groups.iter().all(|member| member.is_confirmed && wanted.contains(&member.group));
        Ok(has_groups && self.template.intended_user(&self.rows, id)?.is_ok_and(|user| digest(&user) == sent))
    }

    fn describe_group(&self, id: GroupId) -> Result<ProvisionedGroup, Rejection> {
        let name = group::find(&self.rows, self.account, id)?.map(|row| row.value.name);
        let Some(row) = provisioning::find_group_link(&self.rows, self.account, self.settings.id, id)? else {
            return Ok(ProvisionedGroup {
                id,
                name,
                remote_id: None,
                state: LinkState::Pending,
                error: None,
                may_hide_members: false,
            });
        };
        let GroupLink { name: sent_name, remote_id, is_confirmed, error } = row.value;

        // Atlassian cannot rename groups.
        let has_name = self.settings.profile == Profile::Atlassian
            || name.as_ref().is_none_or(|name| *name == sent_name);
        let state = if error.is_some() {
            LinkState::Failed
        } else if is_confirmed && has_name && self.settings.groups.contains(&id) {
            LinkState::Active
        } else {
            LinkState::Pending
        };
        // AWS lists them by a search for users.
        let may_hide_members = remote_id.is_some() && self.settings.profile != Profile::Aws;
        Ok(ProvisionedGroup { id, name: name.or(Some(sent_name)), remote_id, state, error, may_hide_members })
    }
}
