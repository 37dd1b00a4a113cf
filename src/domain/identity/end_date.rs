//! End dates: the time at which a user is disabled, or a member leaves a group.
//!
//! # Why expiry is a command
//! The rules that decide about access know no time. So the leader sends [`EndDateCommand::Expire`], which disables and removes
//! as an administrator does, and the row guards revoke what depends on that. Between the date and that command, [`check`]
//! holds the principal back.
//!
//! # Why an expiry leaves a row
//! A restore would otherwise bring back for good what an older backup has without a date.
//!
//! # People who sign in through a provider
//! Their date is also kept for their subject, so that a new user gets it too. A person who returns with another subject
//! is not recognized. Neither is one whose provider was deleted and created again.

mod asserted;
mod command;
mod expiry;
pub(crate) mod guard;
mod store;

pub use asserted::Asserted;
pub(crate) use asserted::{UsedGrants, reveals_grants};
pub use command::EndDateCommand;
pub use expiry::{EXPIRED, MAX_PRINCIPALS, list_due};
pub(crate) use store::{
    assign, clear, clear_past, forget_expiry, index_all, keep_after_deletion, keep_out, note_work, set,
};

use uuid::Uuid;

use crate::credential::promotion;
use crate::rows::tables;
use crate::{AccountId, GroupId, Principal, Read, Rejection, Timestamp, UserId, group, level, user};

/// What can have an end date.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Expiring {
    User(UserId),
    Member(GroupId, Principal),
}

/// An end date that has not been applied yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Pending {
    pub(crate) of: Expiring,
    pub(crate) at: Timestamp,
}

/// The first byte of the key of a membership. That of a user is [`Principal::USER_TAG`].
const MEMBER_TAG: u8 = b'g';

impl Expiring {
    /// The key in `END_DATE`, `KEPT_END_DATE` and `EXPIRY`.
    pub(crate) fn key(&self) -> Vec<u8> {
        match self {
            Self::User(user) => Principal::User(*user).key(),
            Self::Member(group, member) => [members_prefix(*group), member.key()].concat(),
        }
    }

    pub(crate) fn from_key(key: &[u8]) -> Result<Self, Rejection> {
        match key.split_first() {
            Some((&MEMBER_TAG, rest)) => {
                group::parse_member_key(rest).map(|(group, member)| Self::Member(group, member))
            }
            Some((&Principal::USER_TAG, id)) => {
                Uuid::from_slice(id).map(|id| Self::User(UserId::new(id))).map_err(|_| Rejection::Damaged)
            }
            Some(_) | None => Err(Rejection::Damaged),
        }
    }

    pub(crate) const fn principal(&self) -> Principal {
        match self {
            Self::User(user) => Principal::User(*user),
            Self::Member(_, member) => *member,
        }
    }

    /// A hidden membership does not exist, but it keeps its date until the purge reaches it.
    pub(crate) fn exists(&self, rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
        match self {
            Self::User(user) => Principal::User(*user).exists(rows, account),
            Self::Member(group, member) => Ok(group::is_member(rows, account, *group, member)),
        }
    }

    /// The stored date, even that of a hidden membership.
    pub(crate) fn stored_date(
        &self,
        rows: &dyn Read,
        account: AccountId,
    ) -> Result<Option<Timestamp>, Rejection> {
        Ok(tables::END_DATE.get(rows, account, &self.key())?.map(|row| row.value))
    }

    /// Whether its date outlives it at this feature level.
    pub(crate) const fn is_date_kept_at(&self, level: u32) -> bool {
        match self {
            Self::User(_) => level >= level::KEPT_END_DATES,
            Self::Member(..) => level >= level::KEPT_MEMBER_DATES,
        }
    }

    /// Whether an end date has ended it, and nobody has undone that.
    pub(crate) fn has_expired(&self, rows: &dyn Read, account: AccountId) -> bool {
        tables::EXPIRY.has(rows, account, &self.key())
    }
}

impl Pending {
    /// The key in `END_DATE_DUE`.
    pub(crate) fn due_key(&self) -> Vec<u8> {
        [self.at.0.to_be_bytes().as_slice(), &self.of.key()].concat()
    }

    /// The key in `PRINCIPAL_END_DATE`.
    pub(crate) fn principal_key(&self) -> Vec<u8> {
        [self.of.principal().key(), self.due_key()].concat()
    }

    pub(crate) fn from_due_key(key: &[u8]) -> Result<Self, Rejection> {
        let (at, of) = key.split_first_chunk().ok_or(Rejection::Damaged)?;
        Ok(Self { of: Expiring::from_key(of)?, at: Timestamp(u64::from_be_bytes(*at)) })
    }

    pub(crate) fn from_principal_key(key: &[u8]) -> Result<Self, Rejection> {
        Self::from_due_key(key.get(Principal::KEY_BYTES..).unwrap_or_default())
    }
}

/// The end date of a user. One that has disabled the user stays until the user is enabled.
pub fn of_user(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<Timestamp>, Rejection> {
    let of = Expiring::User(user);
    let Some(expiry) = tables::EXPIRY.get(rows, account, &of.key())? else {
        return of.stored_date(rows, account);
    };

    // The row outlives its user, and an import can reuse the ID.
    let is_active = user::find(rows, account, user)?.is_some_and(|row| row.value.is_active());
    Ok((!is_active).then_some(expiry.value))
}

/// The same, also if the user was deleted, or removed by a restore.
pub(crate) fn last_of_user(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Option<Timestamp>, Rejection> {
    let kept = tables::KEPT_END_DATE.get(rows, account, &Expiring::User(user).key())?;
    Ok(of_user(rows, account, user)?.or(kept.map(|row| row.value)))
}

/// The date that has not been applied, also if its user was deleted or its member removed before that.
pub(crate) fn last_of(
    rows: &dyn Read,
    account: AccountId,
    of: Expiring,
) -> Result<Option<Timestamp>, Rejection> {
    let kept = tables::KEPT_END_DATE.get(rows, account, &of.key())?;
    Ok(of.stored_date(rows, account)?.or(kept.map(|row| row.value)))
}

/// The end date of a direct membership.
pub fn of_member(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
    member: &Principal,
) -> Result<Option<Timestamp>, Rejection> {
    let stored = Expiring::Member(group, *member).stored_date(rows, account)?;
    Ok(stored.filter(|_| group::is_member(rows, account, group, member)))
}

/// The earliest date of the principal and its memberships that has not been applied yet.
pub fn earliest(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<Option<Timestamp>, Rejection> {
    let prefix = principal.key();
    // Every request comes here, and this is the cheapest lookup.
    if tables::PRINCIPAL_END_DATE.count(rows, account, &prefix, 1) == 0 {
        return Ok(None);
    }

    let mut after = None;
    while let Some((key, _)) =
        tables::PRINCIPAL_END_DATE.scan(rows, account, &prefix, after.as_deref(), 1)?.pop()
    {
        let pending = Pending::from_principal_key(&key)?;
        if pending.of.exists(rows, account)? {
            return Ok(Some(pending.at));
        }
        after = Some(key);
    }
    Ok(None)
}

/// `end`, or the earliest date of the principal if that comes first. Whatever is verified offline must end by then,
/// unless it is for certain applications: see [`Asserted`].
pub fn cap(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    end: Timestamp,
) -> Result<Timestamp, Rejection> {
    Ok(earliest(rows, account, principal)?.map_or(end, |date| date.min(end)))
}

/// Holds a principal back whose date has passed, until its expiry is applied, and likewise one whose credentials a promotion
/// is about to revoke. Call this only after the principal, or whoever asks about it, has authenticated.
///
/// # Errors
/// [`Rejection::ExpiryPending`], which ends nothing: the same request may succeed a moment later.
pub fn check(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    now: Timestamp,
) -> Result<(), Rejection> {
    let is_due = earliest(rows, account, principal)?.is_some_and(|date| date <= now);
    let must_wait = is_due || promotion::awaits_revocation(rows, account, *principal, now)?;
    if must_wait { Err(Rejection::ExpiryPending) } else { Ok(()) }
}

/// Whether the account has a date that has not been applied yet.
pub fn is_any_pending(rows: &dyn Read, account: AccountId) -> bool {
    tables::END_DATE_DUE.count(rows, account, &[], 1) > 0
}

/// Whether the members of a group can have dates.
pub fn is_allowed_in(rows: &dyn Read, account: AccountId, group: GroupId) -> Result<bool, Rejection> {
    match guard::check_unmanaged(rows, account, group) {
        Err(Rejection::ManagedElsewhere) => Ok(false),
        checked => checked.map(|()| true),
    }
}

/// The first dates up to `until`, each with its principal, and with its group if it is that of a membership.
pub fn list_next(
    rows: &dyn Read,
    account: AccountId,
    until: Timestamp,
    limit: usize,
) -> Result<Vec<(Timestamp, Principal, Option<GroupId>)>, Rejection> {
    let mut next = Vec::new();
    for (key, _) in tables::END_DATE_DUE.scan(rows, account, &[], None, limit)? {
        let Pending { of, at } = Pending::from_due_key(&key)?;
        if at <= until && of.exists(rows, account)? {
            let group = if let Expiring::Member(group, _) = of { Some(group) } else { None };
            next.push((at, of.principal(), group));
        }
    }
    Ok(next)
}

/// Whether the date of the user has passed, applied or not. Only an administrator in person may lift that.
pub(crate) fn has_passed(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    Ok(of_user(rows, account, user)?.is_some_and(|date| date <= now))
}

fn members_prefix(group: GroupId) -> Vec<u8> {
    [[MEMBER_TAG].as_slice(), group.uuid().as_bytes()].concat()
}

/// Orders dates by how long they last: none is the latest.
pub(crate) fn or_never(date: Option<Timestamp>) -> Timestamp {
    date.unwrap_or(Timestamp(u64::MAX))
}
