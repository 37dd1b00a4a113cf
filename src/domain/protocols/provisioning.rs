//! Outbound SCIM: which application gets which users, and what is known about their accounts there.
//!
//! | row | key | written by |
//! |---|---|---|
//! | [`Provisioning`] | client | administrators |
//! | [`Status`] | client | the leader |
//! | [`UserLink`], [`GroupLink`] | [`ProvisioningId`], then the user or group | the leader |
//! | [`Evidence`], with its [`Hold`] | as the user's link | the leader; administrators confirm holds |
//! | [`orphans::Orphan`] | [`ProvisioningId`], then the remote ID | administrators, then the leader |
//!
//! The leader compares these rows with what is wanted ([`is_wanted`], [`Provisioning::wanted_groups`]), calls the application,
//! and stores its progress with [`ProvisioningCommand::Record`]. [`changes`] tells it whom to compare.
//!
//! # Why links have a prefix of their own
//! They describe one server. A new URL gets a new [`ProvisioningId`], so one write forgets any number of links, and a late
//! report about the old server finds no owner. A [purge](crate::purge) then deletes the rows.

pub mod changes;
mod closing;
mod command;
mod evidence;
mod hold;
mod link;
pub mod orphans;
mod record;
pub(crate) mod restore;
mod settings;
mod status;
pub(crate) mod trust;
mod url;

use serde::{Deserialize, Serialize};

use crate::compatibility::{self, UNCHECKED_CREATIONS};
use crate::group::nested;
use crate::openid::access;
use crate::openid::client::{self, ClientId};
use crate::openid::mapping::Source;
use crate::openid::options::parse_client_key;
use crate::rows::tables;
use crate::{
    AccountId, GroupId, Label, Principal, ProvisioningId, Read, Rejection, Sealed, Stored, Timestamp, UserId,
    level, user,
};
pub(crate) use closing::check_closing;
pub use command::ProvisioningCommand;
pub(crate) use command::{may_change, may_set_options};
pub use evidence::{Evidence, Finding, LinkOrigin, Outcome, evidence_of};
pub use hold::{Hold, HoldReason};
pub use link::{
    Fault, GroupLink, Member, Progress, UserLink, find_group_link, find_user_link, group_of_remote_id,
    list_group_links, list_user_links, list_waiting, oldest_waiting, user_of_remote_id,
};
pub(crate) use link::{erase_user, has_link, parse_user_link_key, purge_links};
pub use record::{ACTIVATE_USER, DEACTIVATE_USER, Entry, HOLD_USER, LINK_USER, MAX_ENTRIES, Record};
pub use restore::{find_unchecked_restore, is_paused_since_restore};
pub use settings::{ProvisioningChanges, Token};
pub(crate) use settings::{forget_client, forget_group, note_work};
pub use status::{FinishedSync, OVERDUE_AFTER, Report, Status, is_overdue, status};
pub use trust::{UserValues, is_match_trusted, is_value_trusted};
pub use url::ProvisioningUrl;

/// The provisioning settings of a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Provisioning {
    /// New with each new URL.
    pub id: ProvisioningId,
    pub url: ProvisioningUrl,
    /// The bearer token. It opens only for this account, client and URL.
    pub token: Sealed,
    pub profile: Profile,
    pub state: State,
    /// The groups that are sent. One without a row is one that a restored backup lacked.
    pub groups: Vec<GroupId>,
    pub attributes: Vec<AttributeMapping>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

/// The vendor whose documented rules the requests follow. New variants go at the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Profile {
    /// RFC 7644.
    #[default]
    Generic,
    Aws,
    Slack,
    GitHub,
    Atlassian,
}

/// What is sent. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    Active,
    Paused,
    /// Only deactivations, and removals from groups. Users and groups that a restored backup lacked are spared.
    RemovalsOnly,
}

/// Overrides or adds a SCIM attribute.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AttributeMapping {
    /// The canonical name. The API checks it, because this crate does not know SCIM's schemas.
    pub name: Label,
    pub source: Source,
}

/// The most provisioned clients of an account.
pub const MAX_CLIENTS: usize = 50;
/// The most groups that one client is sent.
pub const MAX_GROUPS: usize = 500;
/// The most attribute mappings of one client.
pub const MAX_ATTRIBUTES: usize = 50;

impl Provisioning {
    /// The listed groups that the user is in, also through other groups. Only a wanted user is a member there.
    pub fn wanted_groups(
        &self,
        rows: &dyn Read,
        account: AccountId,
        user: UserId,
    ) -> Result<Vec<GroupId>, Rejection> {
        if self.groups.is_empty() {
            return Ok(Vec::new());
        }

        let reached = nested::all_groups_of(rows, account, &Principal::User(user))?;
        Ok(self.groups.iter().copied().filter(|group| reached.contains(*group)).collect())
    }

    /// Whether the user is left alone, because a restored backup lacked them.
    pub fn spares_user(&self, rows: &dyn Read, account: AccountId, user: UserId) -> bool {
        self.state == State::RemovalsOnly && !tables::USER.has(rows, account, user.uuid().as_bytes())
    }

    /// Whether the group keeps its wanted members, because a restored backup lacked it.
    pub fn spares_group(&self, rows: &dyn Read, account: AccountId, group: GroupId) -> bool {
        self.state == State::RemovalsOnly
            && self.groups.contains(&group)
            && !tables::GROUP.has(rows, account, group.uuid().as_bytes())
    }
}

impl Profile {
    pub const ALL: [Self; 5] = [Self::Generic, Self::Aws, Self::Slack, Self::GitHub, Self::Atlassian];

    /// The name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Generic => "generic",
            Self::Aws => "aws",
            Self::Slack => "slack",
            Self::GitHub => "github",
            Self::Atlassian => "atlassian",
        }
    }

    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let found = Self::ALL.into_iter().find(|one| one.name().eq_ignore_ascii_case(text.trim()));
        found.ok_or_else(|| Rejection::invalid("profile", "must be generic, aws, slack, github or atlassian"))
    }
}

impl State {
    pub const ALL: [Self; 3] = [Self::Active, Self::Paused, Self::RemovalsOnly];

    /// The name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Paused => "paused",
            Self::RemovalsOnly => "removals_only",
        }
    }

    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let found = Self::ALL.into_iter().find(|one| one.name().eq_ignore_ascii_case(text.trim()));
        found.ok_or_else(|| Rejection::invalid("state", "must be active, paused or removals_only"))
    }
}

/// The settings of a client, if it is provisioned. Then the client exists.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
) -> Result<Option<Stored<Provisioning>>, Rejection> {
    tables::CLIENT_PROVISIONING.get(rows, account, client.as_str().as_bytes())
}

/// All provisioned clients of the account, ordered by ID. There are at most [`MAX_CLIENTS`].
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<(ClientId, Stored<Provisioning>)>, Rejection> {
    let found = tables::CLIENT_PROVISIONING.scan(rows, account, &[], None, usize::MAX)?;
    found.into_iter().map(|(key, row)| Ok((parse_client_key(&key)?, row))).collect()
}

/// Whether an administrator vouches that the application rejects a duplicate instead of overwriting it. A new URL ends that.
pub fn rejects_duplicates(rows: &dyn Read, account: AccountId, id: ProvisioningId) -> bool {
    tables::REJECTS_DUPLICATES.has(rows, account, id.uuid().as_bytes())
}

/// Whether a user is created even without evidence that the application hides no account with their identifiers, as in 0.5.0.
///
/// Only settings from that release have this. It ends with a new URL, or when `rejects_duplicates` is set to either value. A cluster
/// that has run 0.6.0 never has it: a creation that was held there may be an attempt to take over an account.
pub fn allows_unchecked_creations(
    rows: &dyn Read,
    account: AccountId,
    settings: &Provisioning,
) -> Result<bool, Rejection> {
    Ok(level::of(rows)? >= level::EARLIER_DEFAULTS
        && compatibility::has_earlier_defaults(rows)?
        && UNCHECKED_CREATIONS.is_on(rows, account, settings.id.uuid().as_bytes(), settings.updated_at)?)
}

/// Whether the account provisions any client.
pub fn is_used(rows: &dyn Read, account: AccountId) -> bool {
    tables::CLIENT_PROVISIONING.count(rows, account, &[], 1) > 0
}

/// Whether the client has provisioning settings, in any state.
pub fn is_provisioned(rows: &dyn Read, account: AccountId, client: &ClientId) -> bool {
    tables::CLIENT_PROVISIONING.has(rows, account, client.as_str().as_bytes())
}

/// The number of clients that have linked users, but are disabled or not [`State::Active`].
///
/// Disabling a client stops provisioning too. It must stay easy in an emergency, so it is reported, not restricted.
pub(crate) fn count_stopped(rows: &dyn Read, account: AccountId) -> Result<u64, Rejection> {
    let mut count = 0;
    for (id, row) in list(rows, account)? {
        let is_enabled = client::find(rows, account, &id)?.is_some_and(|found| found.value.is_enabled);
        let is_running = is_enabled && row.value.state == State::Active;
        let has_links = tables::USER_LINK.count(rows, account, row.value.id.uuid().as_bytes(), 1) > 0;
        count += u64::from(has_links && !is_running);
    }
    Ok(count)
}

/// Whether the user should be active in the application: active here, and admitted by the access rule.
///
/// It does not matter whether the client is enabled, so disabling a client deactivates nobody.
pub fn is_wanted(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    user: UserId,
) -> Result<bool, Rejection> {
    if !user::find(rows, account, user)?.is_some_and(|row| row.value.is_active()) {
        return Ok(false);
    }

    let Some(rule) = access::of(rows, account, client)? else { return Ok(true) };
    Ok(rule.admits(rows, account, &Principal::User(user))?.is_some())
}

/// The links of a user in all provisioned clients.
pub fn links_of_user(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Vec<(ClientId, UserLink)>, Rejection> {
    let mut links = Vec::new();
    for (client, row) in list(rows, account)? {
        let link = find_user_link(rows, account, row.value.id, user)?;
        links.extend(link.map(|link| (client, link.value)));
    }
    Ok(links)
}
