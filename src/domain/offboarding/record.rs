//! The offboarding of one user: what is stored of it, and what readers see.
//!
//! A user whom an earlier release has disabled, or a restore has disabled or removed, has no row. Readers get a draft, which the first
//! command that concerns it stores.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::assumed::{self, AssumedUse, Candidates};
use super::items::{self, Clients, Item};
use super::{logouts, tokens, uses};
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::user::{self, User, UserStatus};
use crate::{
    AccountId, Context, Lifetime, Noun, Principal, Read, Rejection, Reply, Timestamp, UserId, audit, level,
    lockout,
};

/// What cannot be derived from the uses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offboarding {
    /// When the user was disabled or deleted.
    pub ended_at: Timestamp,
    /// The used clients that existed then. Their items outlive them.
    pub clients: BTreeSet<ClientId>,
    pub assumed: Vec<AssumedUse>,
    pub confirmations: Vec<Confirmation>,
    /// Whether `user.offboarded` was written.
    pub is_announced: bool,
}

/// Somebody has ended the access to an application by hand.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confirmation {
    pub client: ClientId,
    pub by: Principal,
    pub at: Timestamp,
}

/// The state of a user's access to each application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    pub user: UserId,
    /// A user whom a restore has removed counts as deleted.
    pub status: UserStatus,
    /// `None` for an active user, and for one who never had access.
    pub ended_at: Option<Timestamp>,
    pub items: Vec<Item>,
}

/// Where a user stands.
pub(super) enum Phase {
    Active(User),
    Stored(UserStatus, Offboarding),
    /// Inactive, but without a row.
    Draft(User),
    /// A restore has removed the user, who has only uses.
    Removed,
    /// Unknown, or deleted more than [`KEPT_AFTER_DELETION`] ago.
    Expired,
}

/// How long the offboarding of a deleted user can be read.
pub const KEPT_AFTER_DELETION: Lifetime = Lifetime::from_secs(90 * 86_400);

impl Report {
    /// Whether the user is inactive, and access has ended in every application.
    pub fn is_complete(&self) -> bool {
        self.status != UserStatus::Active && self.items.iter().all(Item::has_ended)
    }
}

impl Offboarding {
    pub(super) fn new(
        rows: &dyn Read,
        account: AccountId,
        user: UserId,
        ended_at: Timestamp,
        assumed: Vec<AssumedUse>,
    ) -> Result<Self, Rejection> {
        let clients = uses::list_current_clients(rows, account, user)?;
        Ok(Self { ended_at, clients, assumed, confirmations: Vec::new(), is_announced: false })
    }

    fn draft(
        rows: &dyn Read,
        account: AccountId,
        user: &User,
        candidates: &mut Candidates,
    ) -> Result<Self, Rejection> {
        // This excludes users who were created disabled, or await approval.
        let has_signed_in = lockout::find(rows, account, user.id)?.last_success.is_some();
        let assumed = if has_signed_in { candidates.select_for(rows, account, user)? } else { Vec::new() };
        Self::new(rows, account, user.id, user.updated_at, assumed)
    }

    fn list_items(
        &self,
        rows: &dyn Read,
        account: AccountId,
        user: UserId,
        clients: &mut Clients,
    ) -> Result<Vec<Item>, Rejection> {
        items::list(rows, account, user, (Some(self), &self.assumed), clients)
    }
}

impl Phase {
    pub(super) fn of(
        rows: &dyn Read,
        account: AccountId,
        id: UserId,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let user = user::find(rows, account, id)?.map(|row| row.value);
        let stored = find_stored(rows, account, id)?;
        let is_kept = |deleted_at: Timestamp| now < deleted_at.plus(KEPT_AFTER_DELETION);

        Ok(match (user, stored) {
            // Deleting the root user closes the account, which may be reopened as it was.
            (Some(user), _) if user.is_active() || user.is_root => Self::Active(user),
            (Some(user), _) if user.status == UserStatus::Deleted && !is_kept(user.updated_at) => {
                Self::Expired
            }
            (Some(user), Some(stored)) => Self::Stored(user.status, stored),
            (Some(user), None) => Self::Draft(user),
            (None, Some(stored)) if is_kept(stored.ended_at) => Self::Stored(UserStatus::Deleted, stored),
            (None, None) if uses::has_any(rows, account, id) => Self::Removed,
            (None, _) => Self::Expired,
        })
    }
}

/// `None` for an unknown user, and for one who was deleted long ago or before the upgrade.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<Option<Report>, Rejection> {
    let candidates = &mut Candidates::default();
    let clients = &mut Clients::default();

    let (status, ended_at, items) = match Phase::of(rows, account, user, now)? {
        Phase::Active(found) => {
            let assumed = candidates.select_for(rows, account, &found)?;
            (UserStatus::Active, None, items::list(rows, account, user, (None, &assumed), clients)?)
        }
        Phase::Stored(status, stored) => {
            (status, Some(stored.ended_at), stored.list_items(rows, account, user, clients)?)
        }
        Phase::Draft(found) => {
            if found.status == UserStatus::Deleted && assumed::is_untracked(rows, found.updated_at)? {
                return Ok(None);
            }

            let draft = Offboarding::draft(rows, account, &found, candidates)?;
            let items = draft.list_items(rows, account, user, clients)?;
            (found.status, (!items.is_empty()).then_some(draft.ended_at), items)
        }
        Phase::Removed => {
            let draft = Offboarding::new(rows, account, user, now, Vec::new())?;
            (UserStatus::Deleted, Some(now), draft.list_items(rows, account, user, clients)?)
        }
        Phase::Expired => return Ok(None),
    };
    Ok(Some(Report { user, status, ended_at, items }))
}

/// At most `limit` incomplete offboardings that follow `after`, ordered by user ID.
pub fn list_incomplete(
    rows: &dyn Read,
    account: AccountId,
    after: Option<UserId>,
    limit: usize,
    now: Timestamp,
) -> Result<Vec<Report>, Rejection> {
    let mut reports = Vec::new();
    let mut cursor = after.map(|id| id.uuid().as_bytes().to_vec());

    // Until the upkeep has run, the index also has users whom a restore has enabled.
    while reports.len() < limit
        && let Some((key, _)) = tables::OPEN_OFFBOARDING.scan(rows, account, &[], cursor.as_deref(), 1)?.pop()
    {
        let found = find(rows, account, parse_user(&key)?, now)?;
        reports.extend(found.filter(|report| report.status != UserStatus::Active && !report.is_complete()));
        cursor = Some(key);
    }
    Ok(reports)
}

/// Brings the rows of these users in line with their status and items. Returns whether that has changed anything.
pub(super) fn reconcile(context: &mut Context<'_>, users: &BTreeSet<UserId>) -> Result<bool, Rejection> {
    let candidates = &mut Candidates::default();
    let clients = &mut Clients::default();

    let mut is_changed = false;
    for user in users.iter().copied() {
        is_changed |= match Phase::of(context.rows, context.account, user, context.at)? {
            Phase::Active(_) => reset(context, user)?,
            Phase::Stored(_, stored) => {
                let items = stored.list_items(context.rows, context.account, user, clients)?;
                update(context, user, stored, &items)?
            }
            Phase::Draft(found) => {
                let draft = Offboarding::draft(context.rows, context.account, &found, candidates)?;
                let items = draft.list_items(context.rows, context.account, user, clients)?;
                if items.is_empty() {
                    continue;
                }

                save(context, user, &draft)?;
                update(context, user, draft, &items)?;
                true
            }
            Phase::Removed => {
                let draft = Offboarding::new(context.rows, context.account, user, context.at, Vec::new())?;
                let items = draft.list_items(context.rows, context.account, user, clients)?;
                save(context, user, &draft)?;
                update(context, user, draft, &items)?;
                true
            }
            Phase::Expired => erase(context, user)?,
        };
    }
    Ok(is_changed)
}

/// Stores the draft of a user who is about to be deleted, while the groups and roles are still there. The guard does the rest.
pub(crate) fn keep_draft(context: &mut Context<'_>, user: &User) -> Result<(), Rejection> {
    if context.level < level::OFFBOARDING
        || user.is_active()
        || is_stored(context.rows, context.account, user.id)
    {
        return Ok(());
    }

    let draft = Offboarding::draft(context.rows, context.account, user, &mut Candidates::default())?;
    let has_items = !draft.assumed.is_empty() || uses::has_any(context.rows, context.account, user.id);
    if has_items { save(context, user.id, &draft) } else { Ok(()) }
}

/// Ends the open items of one application. The guard does the rest, so that `user.offboarded` follows the record of this command.
pub(super) fn confirm(
    context: &mut Context<'_>,
    user: UserId,
    confirmation: Confirmation,
) -> Result<Reply, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let mut offboarding = match Phase::of(rows, account, user, context.at)? {
        Phase::Active(_) => return Err(Rejection::invalid("user", "must be disabled or deleted first")),
        Phase::Stored(_, stored) => stored,
        Phase::Draft(found) => Offboarding::draft(rows, account, &found, &mut Candidates::default())?,
        Phase::Removed => Offboarding::new(rows, account, user, context.at, Vec::new())?,
        Phase::Expired => return Err(Rejection::NotFound(Noun::User)),
    };

    let mut items = offboarding.list_items(rows, account, user, &mut Clients::default())?;
    items.retain(|item| item.client == confirmation.client);
    if items.is_empty() {
        return Err(Rejection::NotFound(Noun::Client));
    }
    if items.iter().all(Item::has_ended) {
        return Ok(Reply::Changed(false));
    }

    offboarding.confirmations.retain(|earlier| earlier.client != confirmation.client);
    offboarding.confirmations.push(confirmation);
    save(context, user, &offboarding)?;
    Ok(Reply::Changed(true))
}

/// Deletes the offboarding of a user who is active again. Returns whether there was one.
pub(super) fn reset(context: &mut Context<'_>, user: UserId) -> Result<bool, Rejection> {
    if !is_stored(context.rows, context.account, user) {
        return Ok(false);
    }

    tables::USER_OFFBOARDING.delete(context.rows, context.account, user.uuid().as_bytes());
    set_open(context, user, false)?;
    logouts::forget_failures(context, user)?;
    Ok(true)
}

pub(super) fn save(
    context: &mut Context<'_>,
    user: UserId,
    offboarding: &Offboarding,
) -> Result<(), Rejection> {
    tables::USER_OFFBOARDING.put(context.rows, context.account, user.uuid().as_bytes(), offboarding)
}

pub(super) fn is_stored(rows: &dyn Read, account: AccountId, user: UserId) -> bool {
    tables::USER_OFFBOARDING.has(rows, account, user.uuid().as_bytes())
}

/// Whether the index of incomplete offboardings has the user.
pub(super) fn is_open(rows: &dyn Read, account: AccountId, user: UserId) -> bool {
    tables::OPEN_OFFBOARDING.has(rows, account, user.uuid().as_bytes())
}

pub(super) fn parse_user(key: &[u8]) -> Result<UserId, Rejection> {
    Uuid::from_slice(key).map(UserId::new).map_err(|_| Rejection::Damaged)
}

pub(super) fn find_stored(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Option<Offboarding>, Rejection> {
    Ok(tables::USER_OFFBOARDING.get(rows, account, user.uuid().as_bytes())?.map(|row| row.value))
}

/// Keeps the index, and writes `user.offboarded` once. Returns whether it wrote anything.
fn update(
    context: &mut Context<'_>,
    user: UserId,
    stored: Offboarding,
    items: &[Item],
) -> Result<bool, Rejection> {
    let is_complete = items.iter().all(Item::has_ended);
    let is_changed = set_open(context, user, !is_complete)?;
    if !is_complete || items.is_empty() || stored.is_announced {
        return Ok(is_changed);
    }

    save(context, user, &Offboarding { is_announced: true, ..stored })?;
    audit::append_beside(context, "user.offboarded", Principal::User(user).to_string(), "")?;
    Ok(true)
}

fn set_open(context: &mut Context<'_>, user: UserId, is_incomplete: bool) -> Result<bool, Rejection> {
    if is_open(context.rows, context.account, user) == is_incomplete {
        return Ok(false);
    }

    let key = user.uuid().as_bytes();
    tables::OPEN_OFFBOARDING.set(context.rows, context.account, key, is_incomplete.then_some(&()))?;
    Ok(true)
}

fn erase(context: &mut Context<'_>, user: UserId) -> Result<bool, Rejection> {
    let has_uses = uses::has_any(context.rows, context.account, user);
    uses::erase_all(context, user)?;
    tokens::erase_dropped(context, user);
    Ok(reset(context, user)? || has_uses)
}
