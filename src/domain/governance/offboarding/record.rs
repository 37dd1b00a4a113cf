//! The offboarding of one user: what is stored of it, and what readers see.
//!
//! A user whom an earlier release has disabled, or a restore has disabled or removed, has no row. Readers get a draft, which the first
//! command that concerns it stores.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::allowed::Rules;
use super::assumed::{self, AssumedUse, Candidates};
use super::items::{self, Clients, Item};
use super::{logins, logouts, notes, tokens, uses};
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::user::{self, User, UserStatus};
use crate::{
    AccountId, Context, Lifetime, Noun, Principal, Read, Rejection, Reply, Timestamp, UserId, audit, level,
    lockout, sign_in,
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
    /// The other applications that admitted the user.
    pub unopened: Vec<Item>,
    /// Whether these must be confirmed too: the setting `strict_offboarding`. A reader may set it.
    pub is_strict: bool,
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
    /// Whether the user is inactive, and all items that count have ended.
    pub fn is_complete(&self) -> bool {
        self.status != UserStatus::Active && self.list_open().next().is_none()
    }

    /// The items that keep the offboarding open.
    pub fn list_open(&self) -> impl Iterator<Item = &Item> {
        let unopened = self.unopened.iter().filter(|_| self.is_strict);
        self.items.iter().chain(unopened).filter(|item| !item.has_ended())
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

    fn add_unopened(
        &self,
        context: &Context<'_>,
        user: UserId,
        items: &mut Vec<Item>,
        clients: &mut Clients,
    ) -> Result<(), Rejection> {
        let known = (Some(self), items.as_slice());
        let unopened = items::list_unopened(context.rows, context.account, user, known, context.at, clients)?;
        items.extend(unopened);
        Ok(())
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
    find_with(rows, account, user, now, &mut Clients::default())
}

/// Like [`find`], for one of many users.
pub(super) fn find_with(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
    clients: &mut Clients,
) -> Result<Option<Report>, Rejection> {
    let candidates = &mut Candidates::default();
    let phase = Phase::of(rows, account, user, now)?;
    let is_draft = matches!(phase, Phase::Draft(_));

    let mut assumed_if_active = Vec::new();
    let (status, offboarding) = match phase {
        Phase::Active(found) => {
            assumed_if_active = candidates.select_for(rows, account, &found)?;
            (UserStatus::Active, None)
        }
        Phase::Stored(status, stored) => (status, Some(stored)),
        Phase::Draft(found) => {
            if found.status == UserStatus::Deleted && assumed::is_untracked(rows, found.updated_at)? {
                return Ok(None);
            }
            (found.status, Some(Offboarding::draft(rows, account, &found, candidates)?))
        }
        Phase::Removed => {
            (UserStatus::Deleted, Some(Offboarding::new(rows, account, user, now, Vec::new())?))
        }
        Phase::Expired => return Ok(None),
    };

    let offboarding = offboarding.as_ref();
    let assumed = offboarding.map_or(&assumed_if_active, |offboarding| &offboarding.assumed);
    let items = items::list(rows, account, user, (offboarding, assumed.as_slice()), clients)?;
    let unopened = items::list_unopened(rows, account, user, (offboarding, items.as_slice()), now, clients)?;

    let ended_at =
        offboarding.filter(|_| !is_draft || !items.is_empty()).map(|offboarding| offboarding.ended_at);
    let is_strict = sign_in::has_strict_offboarding(rows, account)?;
    Ok(Some(Report { user, status, ended_at, items, unopened, is_strict }))
}

/// At most `limit` incomplete offboardings that follow `after`, ordered by user ID.
pub fn list_incomplete(
    rows: &dyn Read,
    account: AccountId,
    after: Option<UserId>,
    limit: usize,
    now: Timestamp,
) -> Result<Vec<Report>, Rejection> {
    let clients = &mut Clients::default();
    let mut reports = Vec::new();
    let mut cursor = after.map(|id| id.uuid().as_bytes().to_vec());

    // Until the upkeep has run, the index also has users whom a restore has enabled.
    while reports.len() < limit
        && let Some((key, _)) = tables::OPEN_OFFBOARDING.scan(rows, account, &[], cursor.as_deref(), 1)?.pop()
    {
        let found = find_with(rows, account, parse_user(&key)?, now, clients)?;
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
                let is_erased = logins::erase_expired(context, user)?;
                update(context, user, stored, items, clients)? || is_erased
            }
            Phase::Draft(found) => {
                let draft = Offboarding::draft(context.rows, context.account, &found, candidates)?;
                let items = draft.list_items(context.rows, context.account, user, clients)?;
                if items.is_empty() {
                    continue;
                }

                save(context, user, &draft)?;
                update(context, user, draft, items, clients)?;
                true
            }
            Phase::Removed => {
                let draft = Offboarding::new(context.rows, context.account, user, context.at, Vec::new())?;
                let items = draft.list_items(context.rows, context.account, user, clients)?;
                save(context, user, &draft)?;
                update(context, user, draft, items, clients)?;
                true
            }
            Phase::Expired => erase(context, user)?,
        };
    }
    Ok(is_changed)
}

/// Stores the draft of a user who is about to be deleted, while the groups and roles are still there. The guard does the rest.
pub(crate) fn keep_draft(context: &mut Context<'_>, user: &User) -> Result<(), Rejection> {
    if context.level < level::OFFBOARDING || user.is_active() {
        return Ok(());
    }
    if let Some(stored) = find_stored(context.rows, context.account, user.id)? {
        return keep_allowed(context, user.id, stored.ended_at);
    }

    let draft = Offboarding::draft(context.rows, context.account, user, &mut Candidates::default())?;
    if draft.assumed.is_empty() && !uses::has_any(context.rows, context.account, user.id) {
        return notes::clear(context, user.id);
    }
    save(context, user.id, &draft)?;
    keep_allowed(context, user.id, draft.ended_at)
}

/// Stores which applications admit a leaver, unless the guard has.
fn keep_allowed(context: &mut Context<'_>, user: UserId, ended_at: Timestamp) -> Result<(), Rejection> {
    if context.level < level::EVIDENCE || notes::of(context.rows, context.account, user)?.allowed.is_some() {
        return Ok(());
    }

    let allowed = Rules::default().select_for(context.rows, context.account, user, ended_at)?;
    notes::edit(context, user, |notes| notes.allowed = Some(allowed))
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

    let clients = &mut Clients::default();
    let mut items = offboarding.list_items(rows, account, user, clients)?;
    if context.level >= level::EVIDENCE {
        offboarding.add_unopened(context, user, &mut items, clients)?;
    }
    items.retain(|item| item.client == confirmation.client);
    if items.is_empty() {
        return Err(Rejection::NotFound(Noun::Client));
    }
    if items.iter().all(Item::has_ended) {
        return Ok(Reply::Changed(false));
    }

    keep_allowed(context, user, offboarding.ended_at)?;
    logins::keep(context, user, confirmation.by)?;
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
    notes::clear(context, user)?;
    logins::erase_all(context, user)?;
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
    mut items: Vec<Item>,
    clients: &mut Clients,
) -> Result<bool, Rejection> {
    if sign_in::has_strict_offboarding(context.rows, context.account)? {
        stored.add_unopened(context, user, &mut items, clients)?;
    }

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
    notes::erase(context, user);
    Ok(reset(context, user)? || has_uses)
}
