//! Links: what is known about a user or a group in an application.
//!
//! # Write-ahead
//! The leader stores a link as [`Progress::Sending`] or [`Progress::Deactivating`], and a [`Member`] as unconfirmed, before it
//! sends the request. So after a lost response or a crash, nothing is taken for known.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::purge::{Position, Step};
use crate::rows::{Table, tables};
use crate::user::{self, UserStatus};
use crate::{
    AccountId, Context, GroupId, Label, ProvisioningId, Read, Rejection, Rows, Stored, Timestamp, UserId,
};

/// A user in an application. The link outlives the user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserLink {
    /// The `userName` by which the user is searched there. Empty if there is none, and once a deleted user's data is erased.
    pub user_name: String,
    /// The email address by which the user is searched, in applications that rewrite `userName`.
    pub match_email: Option<String>,
    pub remote_id: Option<String>,
    pub progress: Progress,
    /// The groups that the user is, or may be, a member of there.
    pub groups: Vec<Member>,
    pub error: Option<Fault>,
    /// Whether the last thing that the application confirmed was an active user. `apply` sets it, whatever the leader sends:
    /// it tells an activation from an update.
    pub was_active: bool,
}

/// How far a user has been sent. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Progress {
    /// Nothing was ever sent: a required value is missing, or the match belongs to another user.
    Unsent,
    /// A request that creates or changes the user may have arrived.
    Sending { since: Timestamp },
    /// The application has accepted the attributes with this digest.
    Active { digest: [u8; 16], at: Timestamp },
    /// The user has lost access, and the application has not confirmed that yet.
    Deactivating { since: Timestamp },
    /// The application has confirmed it. It is read back later, because a former leader's request may land late.
    Deactivated { at: Timestamp, is_read_back: bool },
}

/// The membership of a user in a group there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    pub group: GroupId,
    /// False while a request that adds or removes the member may have arrived.
    pub is_confirmed: bool,
}

/// A group in an application.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupLink {
    /// The `displayName` that was sent last.
    pub name: Label,
    pub remote_id: Option<String>,
    /// False while a request that creates or renames the group may have arrived.
    pub is_confirmed: bool,
    pub error: Option<Fault>,
}

/// Why the last attempt failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fault {
    pub detail: Label,
    pub at: Timestamp,
}

/// The kinds of remote IDs, in the keys of their index.
const USER: u8 = b'u';
const GROUP: u8 = b'g';

impl UserLink {
    /// The link of a user about whom nothing was sent.
    pub const fn new(user_name: String) -> Self {
        Self {
            user_name,
            match_email: None,
            remote_id: None,
            progress: Progress::Unsent,
            groups: Vec::new(),
            error: None,
            was_active: false,
        }
    }

    /// Whether the user may have an active account there.
    pub const fn may_be_active(&self) -> bool {
        match self.progress {
            Progress::Sending { .. } | Progress::Active { .. } | Progress::Deactivating { .. } => true,
            Progress::Unsent | Progress::Deactivated { .. } => false,
        }
    }

    /// Since when a deactivation has been waiting.
    pub const fn waiting_since(&self) -> Option<Timestamp> {
        if let Progress::Deactivating { since } = self.progress { Some(since) } else { None }
    }

    /// Whether the leader will never search for the user again, unless they are wanted again.
    const fn is_closed(&self) -> bool {
        matches!(self.progress, Progress::Unsent | Progress::Deactivated { is_read_back: true, .. })
    }
}

pub fn find_user_link(
    rows: &dyn Read,
    account: AccountId,
    id: ProvisioningId,
    user: UserId,
) -> Result<Option<Stored<UserLink>>, Rejection> {
    tables::USER_LINK.get(rows, account, &link_key(id, user.uuid()))
}

/// Whether any application has a link for this ID, whose user may be gone.
pub(crate) fn has_link(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    let all = super::list(rows, account)?;
    Ok(all.iter().any(|(_, row)| tables::USER_LINK.has(rows, account, &link_key(row.value.id, user.uuid()))))
}

pub fn find_group_link(
    rows: &dyn Read,
    account: AccountId,
    id: ProvisioningId,
    group: GroupId,
) -> Result<Option<Stored<GroupLink>>, Rejection> {
    tables::GROUP_LINK.get(rows, account, &link_key(id, group.uuid()))
}

/// At most `limit` links that follow `after`, ordered by user ID.
pub fn list_user_links(
    rows: &dyn Read,
    account: AccountId,
    id: ProvisioningId,
    after: Option<UserId>,
    limit: usize,
) -> Result<Vec<(UserId, Stored<UserLink>)>, Rejection> {
    let after = after.map(|user| link_key(id, user.uuid()));
    let page = tables::USER_LINK.scan(rows, account, id.uuid().as_bytes(), after.as_deref(), limit)?;
    page.into_iter().map(|(key, row)| Ok((UserId::new(last_id(&key)?), row))).collect()
}

/// At most `limit` links that follow `after`, ordered by group ID.
pub fn list_group_links(
    rows: &dyn Read,
    account: AccountId,
    id: ProvisioningId,
    after: Option<GroupId>,
    limit: usize,
) -> Result<Vec<(GroupId, Stored<GroupLink>)>, Rejection> {
    let after = after.map(|group| link_key(id, group.uuid()));
    let page = tables::GROUP_LINK.scan(rows, account, id.uuid().as_bytes(), after.as_deref(), limit)?;
    page.into_iter().map(|(key, row)| Ok((GroupId::new(last_id(&key)?), row))).collect()
}

/// The user, perhaps a deleted one, whose link has this remote ID.
pub fn user_of_remote_id(
    rows: &dyn Read,
    account: AccountId,
    id: ProvisioningId,
    remote_id: &str,
) -> Result<Option<UserId>, Rejection> {
    let found = tables::LINK_REMOTE_ID.get(rows, account, &remote_key(id, USER, remote_id))?;
    Ok(found.map(|row| UserId::new(row.value)))
}

/// The group whose link has this remote ID.
pub fn group_of_remote_id(
    rows: &dyn Read,
    account: AccountId,
    id: ProvisioningId,
    remote_id: &str,
) -> Result<Option<GroupId>, Rejection> {
    let found = tables::LINK_REMOTE_ID.get(rows, account, &remote_key(id, GROUP, remote_id))?;
    Ok(found.map(|row| GroupId::new(row.value)))
}

/// At most `limit` waiting deactivations, the oldest first.
pub fn list_waiting(
    rows: &dyn Read,
    account: AccountId,
    id: ProvisioningId,
    limit: usize,
) -> Result<Vec<(Timestamp, UserId)>, Rejection> {
    let prefix = id.uuid().as_bytes();
    let parse = |key: &[u8]| -> Result<(Timestamp, UserId), Rejection> {
        let since = key.get(prefix.len()..).and_then(<[u8]>::first_chunk::<8>).ok_or(Rejection::Damaged)?;
        Ok((Timestamp(u64::from_be_bytes(*since)), UserId::new(last_id(key)?)))
    };

    let page = tables::LINK_WAITING.scan(rows, account, prefix, None, limit)?;
    page.iter().map(|(key, _)| parse(key)).collect()
}

/// Since when the oldest deactivation has been waiting.
pub fn oldest_waiting(
    rows: &dyn Read,
    account: AccountId,
    id: ProvisioningId,
) -> Result<Option<Timestamp>, Rejection> {
    Ok(list_waiting(rows, account, id, 1)?.pop().map(|(since, _)| since))
}

/// Stores or deletes the link of a user, with its indexes. Returns whether it has changed.
pub(super) fn set_user_link(
    context: &mut Context<'_>,
    id: ProvisioningId,
    user: UserId,
    link: Option<UserLink>,
) -> Result<bool, Rejection> {
    let (rows, account) = (&mut *context.rows, context.account);
    let before = find_user_link(rows, account, id, user)?.map(|row| row.value);
    let after = link.map(|link| without_personal_data(rows, account, user, link)).transpose()?;
    if before == after {
        return Ok(false);
    }

    let links = [before.as_ref(), after.as_ref()];
    let remote_keys = links.map(|link| Some(remote_key(id, USER, link?.remote_id.as_deref()?)));
    let waiting_keys = links.map(|link| Some(waiting_key(id, link?.waiting_since()?, user)));
    move_entry(&tables::LINK_REMOTE_ID, rows, account, remote_keys, user.uuid())?;
    move_entry(&tables::LINK_WAITING, rows, account, waiting_keys, &())?;

    if after.is_none() {
        tables::LINK_EVIDENCE.set(rows, account, &link_key(id, user.uuid()), None)?;
    }
    tables::USER_LINK.set(rows, account, &link_key(id, user.uuid()), after.as_ref())?;
    Ok(true)
}

/// Stores or deletes the link of a group, with its index. Returns whether it has changed.
pub(super) fn set_group_link(
    context: &mut Context<'_>,
    id: ProvisioningId,
    group: GroupId,
    after: Option<&GroupLink>,
) -> Result<bool, Rejection> {
    let (rows, account) = (&mut *context.rows, context.account);
    let before = find_group_link(rows, account, id, group)?.map(|row| row.value);
    if before.as_ref() == after {
        return Ok(false);
    }

    let links = [before.as_ref(), after];
    let remote_keys = links.map(|link| Some(remote_key(id, GROUP, link?.remote_id.as_deref()?)));
    move_entry(&tables::LINK_REMOTE_ID, rows, account, remote_keys, group.uuid())?;

    tables::GROUP_LINK.set(rows, account, &link_key(id, group.uuid()), after)?;
    Ok(true)
}

/// Erases the data of a user who was just deleted, in the links that no longer need it. The others follow when they close.
pub(crate) fn erase_user(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    for (_, row) in super::list(context.rows, context.account)? {
        let link = find_user_link(context.rows, context.account, row.value.id, user)?;
        set_user_link(context, row.value.id, user, link.map(|link| link.value))?;
    }
    super::trust::forget_user(context, user)
}

/// Deletes a page of forgotten links.
pub(crate) fn purge_links(
    context: &mut Context<'_>,
    id: ProvisioningId,
    step: Step<'_>,
) -> Result<Position, Rejection> {
    let has_more = delete_page(context, &tables::LINK_WAITING, id, step)?
        || delete_page(context, &tables::LINK_REMOTE_ID, id, step)?
        || delete_page(context, &tables::ORPHAN, id, step)?
        || delete_page(context, &tables::LINK_EVIDENCE, id, step)?
        || delete_page(context, &tables::GROUP_LINK, id, step)?
        || delete_page(context, &tables::USER_LINK, id, step)?;

    // Nothing is skipped, so each page begins at the first row that is left.
    Ok(has_more.then(Vec::new))
}

/// Derives the index of waiting deactivations from the links, whose times a new cluster may have moved.
pub(super) fn index_waiting(
    rows: &mut dyn Rows,
    account: AccountId,
    id: ProvisioningId,
) -> Result<(), Rejection> {
    for (since, user) in list_waiting(rows, account, id, usize::MAX)? {
        let link = find_user_link(rows, account, id, user)?;
        let times = [Some(since), link.and_then(|row| row.value.waiting_since())];
        let keys = times.map(|since| Some(waiting_key(id, since?, user)));
        move_entry(&tables::LINK_WAITING, rows, account, keys, &())?;
    }
    Ok(())
}

/// The remote ID stays, so that nobody else is linked to the account. An error may quote the user's data.
fn without_personal_data(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    link: UserLink,
) -> Result<UserLink, Rejection> {
    let is_erased = link.is_closed()
        && user::find(rows, account, user)?.is_some_and(|row| row.value.status == UserStatus::Deleted);
    if !is_erased {
        return Ok(link);
    }
    Ok(UserLink { user_name: String::new(), match_email: None, error: None, ..link })
}

/// Moves an entry of an index from the first key to the second.
fn move_entry<V: Serialize + DeserializeOwned>(
    index: &Table<V>,
    rows: &mut dyn Rows,
    account: AccountId,
    [from, to]: [Option<Vec<u8>>; 2],
    value: &V,
) -> Result<(), Rejection> {
    if from == to {
        return Ok(());
    }

    if let Some(key) = from {
        index.delete(rows, account, &key);
    }
    to.map_or(Ok(()), |key| index.put(rows, account, &key, value))
}

/// Returns whether the table may have more rows.
fn delete_page<V: Serialize + DeserializeOwned>(
    context: &mut Context<'_>,
    table: &Table<V>,
    id: ProvisioningId,
    step: Step<'_>,
) -> Result<bool, Rejection> {
    let (page, position) = step.read(context, table, id.uuid().as_bytes())?;
    for (key, _) in page {
        table.delete(context.rows, context.account, &key);
    }
    Ok(position.is_some())
}

/// The key of the link of a user or group.
pub(super) fn link_key(id: ProvisioningId, linked: &Uuid) -> Vec<u8> {
    [*id.uuid().as_bytes(), *linked.as_bytes()].concat()
}

fn remote_key(id: ProvisioningId, kind: u8, remote_id: &str) -> Vec<u8> {
    [id.uuid().as_bytes().as_slice(), &[kind], remote_id.as_bytes()].concat()
}

fn waiting_key(id: ProvisioningId, since: Timestamp, user: UserId) -> Vec<u8> {
    [id.uuid().as_bytes().as_slice(), &since.0.to_be_bytes(), user.uuid().as_bytes()].concat()
}

/// The two IDs in a key of `USER_LINK`.
pub(crate) fn parse_user_link_key(key: &[u8]) -> Result<(ProvisioningId, UserId), Rejection> {
    let id = key.first_chunk().ok_or(Rejection::Damaged)?;
    Ok((ProvisioningId::new(Uuid::from_bytes(*id)), UserId::new(last_id(key)?)))
}

fn last_id(key: &[u8]) -> Result<Uuid, Rejection> {
    key.last_chunk().map(|id| Uuid::from_bytes(*id)).ok_or(Rejection::Damaged)
}
