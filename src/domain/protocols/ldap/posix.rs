//! The numbers of Unix users and groups (`uidNumber`, `gidNumber`).
//!
//! Once an application of the account asks for them, each user and group gets the next number of one counter. So a user's
//! number can also be that of a private group.
//!
//! # Why numbers are never deleted
//! Files keep their owner's number, so it must never pass to somebody else. And a user whom a restore brings back owns their
//! files again.
//!
//! An application can also serve the [`values`] in the attributes of users. The counter skips their numbers.

pub mod claims;
pub mod values;

use std::ops::RangeInclusive;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::leader_work::{self, Work};
use crate::rows::{Table, tables};
use crate::{AccountId, Context, Read, Rejection, Rows};

/// The counter of an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Numbering {
    pub next: u32,
    /// Only while users or groups from before may lack a number.
    pub sweep: Option<Sweep>,
}

/// The last group or user that was numbered. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Sweep {
    Groups(Option<Uuid>),
    Users(Option<Uuid>),
}

/// Above the numbers that Linux distributions give to local users.
const FIRST: u32 = 100_000;
/// Some programs read these numbers as signed.
const LAST: u32 = i32::MAX.unsigned_abs();
/// A backup does not know the numbers that were assigned after it, so a cluster that has only the backup skips this many.
const SKIPPED_AFTER_LOSS: u32 = 1_000_000;
/// The numbers that an import may bring. A higher one could use up the counter.
pub const ADOPTABLE: RangeInclusive<u32> = FIRST..=1_000_000_000;
/// The most users, and the most groups, that one command reads.
const PAGE: usize = 1_000;

/// The number of a user or group.
pub fn number_of(rows: &dyn Read, account: AccountId, id: &Uuid) -> Result<Option<u32>, Rejection> {
    Ok(tables::POSIX_NUMBER.get(rows, account, id.as_bytes())?.map(|row| row.value))
}

/// The ID of the user or group that got this number. It may have been deleted.
pub fn owner_of(rows: &dyn Read, account: AccountId, number: u32) -> Result<Option<Uuid>, Rejection> {
    Ok(tables::POSIX_OWNER.get(rows, account, &number.to_be_bytes())?.map(|row| row.value))
}

/// Numbers a new user or group, if the account uses numbers.
pub(crate) fn assign(context: &mut Context<'_>, id: &Uuid) -> Result<(), Rejection> {
    let Some(mut numbering) = find(context.rows, context.account)? else { return Ok(()) };
    numbering.assign(context, id)?;
    save(context.rows, context.account, numbering)
}

/// Begins to use numbers, and moves the counter past the highest one of an import. It skips as after a loss, because the file
/// does not have the numbers of deleted users, or those that its account has assigned since.
pub(crate) fn skip_past(context: &mut Context<'_>, highest: u32) -> Result<(), Rejection> {
    let numbering = find(context.rows, context.account)?.unwrap_or(Numbering::NEW);
    if !ADOPTABLE.contains(&highest) || highest < numbering.next {
        return Ok(());
    }
    save(context.rows, context.account, Numbering { next: highest + SKIPPED_AFTER_LOSS, ..numbering })
}

/// Gives a user or group, which need not exist yet, a number that the counter has skipped. Returns whether it has the number now.
pub(crate) fn adopt(context: &mut Context<'_>, id: &Uuid, number: u32) -> Result<bool, Rejection> {
    if let Some(own) = number_of(context.rows, context.account, id)? {
        return Ok(own == number);
    }

    let is_skipped =
        find(context.rows, context.account)?.is_some_and(|found| (FIRST..found.next).contains(&number));
    let is_taken =
        owner_of(context.rows, context.account, number)?.is_some() || claims::is_claimed(context, number);
    if !is_skipped || is_taken {
        return Ok(false);
    }
    store(context, id, number).map(|()| true)
}

/// Begins to use numbers. A small account has them at once; in a large one, the leader continues.
pub(super) fn enable(context: &mut Context<'_>) -> Result<(), Rejection> {
    if find(context.rows, context.account)?.is_none() {
        save(context.rows, context.account, Numbering::NEW)?;
        resume(context)?;
    }
    Ok(())
}

/// Numbers the next page. Returns whether there was one.
pub(super) fn resume(context: &mut Context<'_>) -> Result<bool, Rejection> {
    let Some(mut numbering) = find(context.rows, context.account)?.filter(|found| found.sweep.is_some())
    else {
        leader_work::set(context.rows, context.account, Work::PosixNumbers, false)?;
        return Ok(false);
    };
    if let Some(Sweep::Groups(after)) = numbering.sweep {
        let groups = read_page(context, &tables::GROUP, after)?;
        let last = numbering.assign_page(context, &groups)?;
        numbering.sweep = Some(if last.is_some() { Sweep::Groups(last) } else { Sweep::Users(None) });
    }
    if let Some(Sweep::Users(after)) = numbering.sweep {
        let users = read_page(context, &tables::USER, after)?;
        let last = numbering.assign_page(context, &users)?;
        numbering.sweep = last.is_some().then_some(Sweep::Users(last));
    }
    save(context.rows, context.account, numbering)?;
    Ok(true)
}

/// After a restore, numbers the users and groups that it has brought back. `is_counter_current` unless the counter is that of
/// the backup.
pub(crate) fn restored(
    rows: &mut dyn Rows,
    account: AccountId,
    is_counter_current: bool,
) -> Result<(), Rejection> {
    let next = match find(rows, account)? {
        Some(numbering) if is_counter_current => numbering.next,
        Some(numbering) => numbering.next.saturating_add(SKIPPED_AFTER_LOSS),
        None => {
            let clients = tables::CLIENT_LDAP.scan(rows, account, &[], None, usize::MAX)?;
            if !clients.iter().any(|(_, row)| row.value.has_posix) {
                return Ok(());
            }
            FIRST + SKIPPED_AFTER_LOSS
        }
    };
    save(rows, account, Numbering { next, sweep: Some(Sweep::Groups(None)) })
}

impl Numbering {
    const NEW: Self = Self { next: FIRST, sweep: Some(Sweep::Groups(None)) };

    /// When the numbers are used up, an entry has no POSIX attributes.
    fn assign(&mut self, context: &mut Context<'_>, id: &Uuid) -> Result<(), Rejection> {
        if tables::POSIX_NUMBER.has(context.rows, context.account, id.as_bytes()) {
            return Ok(());
        }

        // The steps double, so that a block of any size costs at most 32 look-ups.
        let mut step = 1_u32;
        while self.next <= LAST && claims::is_claimed(context, self.next) {
            self.next = self.next.saturating_add(step);
            step = step.saturating_mul(2);
        }

        if self.next <= LAST {
            store(context, id, self.next)?;
            self.next += 1;
        }
        Ok(())
    }

    /// Returns the last ID of the page, if more may follow.
    fn assign_page(&mut self, context: &mut Context<'_>, page: &[Uuid]) -> Result<Option<Uuid>, Rejection> {
        for id in page {
            self.assign(context, id)?;
        }
        Ok(page.last().copied().filter(|_| page.len() == PAGE))
    }
}

fn read_page<V: Serialize + DeserializeOwned>(
    context: &Context<'_>,
    table: &Table<V>,
    after: Option<Uuid>,
) -> Result<Vec<Uuid>, Rejection> {
    let after = after.as_ref().map(|id| id.as_bytes().as_slice());
    let page = table.scan(context.rows, context.account, &[], after, PAGE)?;
    page.iter().map(|(key, _)| Uuid::from_slice(key).map_err(|_| Rejection::Damaged)).collect()
}

fn store(context: &mut Context<'_>, id: &Uuid, number: u32) -> Result<(), Rejection> {
    tables::POSIX_NUMBER.put(context.rows, context.account, id.as_bytes(), &number)?;
    tables::POSIX_OWNER.put(context.rows, context.account, &number.to_be_bytes(), id)
}

fn find(rows: &dyn Read, account: AccountId) -> Result<Option<Numbering>, Rejection> {
    Ok(tables::POSIX_NUMBERING.get(rows, account, &[])?.map(|row| row.value))
}

fn save(rows: &mut dyn Rows, account: AccountId, numbering: Numbering) -> Result<(), Rejection> {
    leader_work::set(rows, account, Work::PosixNumbers, numbering.sweep.is_some())?;
    tables::POSIX_NUMBERING.put(rows, account, &[], &numbering)
}
