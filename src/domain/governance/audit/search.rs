//! Searches a trail by the fields of its records, in either direction and in pages, whether the records are rows or in files.
//!
//! # Why a page may be short
//! There is no index by action or actor, because each index would slow down every write for a rare query. So a page examines a
//! limited number of records (see [`Records::room`]) and says where the next page starts, even if it found none. Records are
//! sorted by time, so `since` and `until` cost little. A block counts as only a few records if its head shows that none
//! matches.
//!
//! # Lost records
//! Readers must not take the remaining records for the complete trail. So a page ends before lost records, and the request for
//! the next page fails and names them. A reader who continues after them knows that they are missing.

#[cfg(test)]
mod tests;

use super::block::{RECORDS, number_of};
use super::{AuditHead, AuditRecord, Trail, get, list};
use crate::alert::attempt::{address_of, network_of};
use crate::{AccountId, Actor, Origin, Principal, Read, Rejection, Timestamp};

/// The records of one trail, in rows or files.
pub trait Records {
    /// The record with this number. It must be between the first and the last record of the trail.
    ///
    /// # Errors
    /// If the record cannot be read now.
    fn at(&mut self, sequence: u64) -> Result<AuditRecord, NotHere>;

    /// The most records that one page may examine.
    fn room(&self) -> u64 {
        MAX_LOOKED_AT
    }

    /// The last record in the same file, if certainly no record of that file matches `_wanted`.
    fn skips(&mut self, _sequence: u64, _wanted: &Wanted) -> Option<u64> {
        None
    }

    /// The actor of a record, if it is known without reading the record.
    fn actor(&self, _sequence: u64) -> Option<&Actor> {
        None
    }

    /// Whether the record with this number is older than `moment`. Implementations that have the heads of the blocks need not
    /// read each block.
    fn is_before(&mut self, sequence: u64, moment: Timestamp) -> Result<bool, NotHere> {
        Ok(self.at(sequence)?.at < moment)
    }
}

/// Why a record cannot be read now.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotHere {
    /// It is in the file of this block, which is not available now.
    #[error("the records of block {0} are not at hand")]
    Block(u64),
    /// No node has this record or the others in the range. [`Records::at`] must return this error itself, because a page may
    /// end before lost records.
    #[error("records {first} to {last} are lost")]
    Lost { first: u64, last: u64 },
    #[error(transparent)]
    Rejected(#[from] Rejection),
}

/// The records that are rows.
#[derive(Clone, Copy)]
pub struct InRows<'r> {
    pub rows: &'r dyn Read,
    pub account: AccountId,
    pub trail: Trail,
}

impl Records for InRows<'_> {
    fn at(&mut self, sequence: u64) -> Result<AuditRecord, NotHere> {
        let Self { rows, account, trail } = *self;
        if let Some(record) = get(rows, account, trail, sequence)? {
            return Ok(record);
        }
        // Records leave the rows oldest first, also in views of older revisions. Such a view does not contain the new value of
        // `released`, so this check must use the rows.
        let oldest = list(rows, account, trail, 0, 1)?;
        let is_in_file = oldest.first().is_none_or(|oldest| sequence < oldest.sequence);
        Err(if is_in_file { NotHere::Block(number_of(sequence)) } else { Rejection::Damaged.into() })
    }
}

/// The criteria of a search; `None` matches all records.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Wanted {
    pub action: Option<Pattern>,
    pub target: Option<Pattern>,
    pub by: Option<By>,
    pub success: Option<bool>,
    /// Only records from this time on.
    pub since: Option<Timestamp>,
    /// Only records from before this time.
    pub until: Option<Timestamp>,
    /// An id anywhere in the target, for instance that of a user whose session was ended.
    pub about: Option<String>,
    /// The IP address of the client, or the network of an alert.
    pub address: Option<String>,
    /// A principal that is the actor, or is named in the target. Sign-ins name the user only in the target.
    pub involves: Option<Principal>,
}

/// An exact text, or a prefix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Pattern {
    Exact(String),
    Prefix(String),
}

/// The actor of the records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum By {
    Anonymous,
    System,
    KeyHolder,
    /// Any of these principals. An empty list matches no record.
    Principals(Vec<Principal>),
}

/// The direction of a search.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Order {
    #[default]
    OldestFirst,
    NewestFirst,
}

/// One page of results.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Found {
    pub records: Vec<AuditRecord>,
    /// The `after` value of the next page; `None` if there are no more records.
    pub next: Option<u64>,
}

/// The most records that one page examines, if they are rows.
pub const MAX_LOOKED_AT: u64 = 2_000;
/// The cost of reading the head of a block, as a number of records.
const SKIPPED: u64 = 25;

/// At most `limit` matching records in this order that follow the sequence number `after`.
///
/// # Errors
/// If a record cannot be read now.
pub fn page(
    records: &mut dyn Records,
    head: &AuditHead,
    wanted: &Wanted,
    (order, after): (Order, Option<u64>),
    limit: usize,
) -> Result<Found, NotHere> {
    let mut found = Found::default();
    let Some((mut first, mut last)) = within(records, head, wanted)? else { return Ok(found) };
    match (order, after) {
        (Order::OldestFirst, Some(after)) => first = first.max(after.saturating_add(1)),
        (Order::NewestFirst, Some(after)) => last = last.min(after.saturating_sub(1)),
        (_, None) => {}
    }
    let mut room = records.room();
    while room > 0 {
        if first > last {
            return Ok(found);
        }
        // The next record, and the lowest record that is skipped with it. If records between them are lost, they may not be in
        // the same file.
        let (sequence, lowest) = match order {
            Order::OldestFirst => (first, first),
            Order::NewestFirst => (last, first.max(number_of(last) * RECORDS + 1)),
        };
        let skipped = records.skips(lowest, wanted).filter(|end| *end >= sequence);
        room = room.saturating_sub(if skipped.is_some() { SKIPPED } else { 1 });
        let is_by_other = |by: &By| records.actor(sequence).is_some_and(|actor| !by.is(actor));
        if skipped.is_none() && !wanted.by.as_ref().is_some_and(is_by_other) {
            match records.at(sequence) {
                Ok(record) if wanted.takes(&record) => found.records.push(record),
                Ok(_) => {}
                Err(NotHere::Lost { .. }) if found.next.is_some() => return Ok(found),
                Err(not_here) => return Err(not_here),
            }
        }
        // The last record that the page has covered: the other end of the block, if the block was skipped.
        let reached = match order {
            Order::OldestFirst => skipped.unwrap_or(sequence).clamp(sequence, last),
            Order::NewestFirst if skipped.is_some() => lowest,
            Order::NewestFirst => sequence,
        };
        match order {
            Order::OldestFirst => first = reached.saturating_add(1),
            Order::NewestFirst => last = reached.saturating_sub(1),
        }
        found.next = (first <= last).then_some(reached);
        if found.records.len() >= limit {
            break;
        }
    }
    Ok(found)
}

/// The first and last record in the time range of `wanted`.
pub(super) fn within(
    records: &mut dyn Records,
    head: &AuditHead,
    wanted: &Wanted,
) -> Result<Option<(u64, u64)>, NotHere> {
    if head.first == 0 {
        return Ok(None);
    }
    let end = head.sequence.saturating_add(1);
    let first = match wanted.since {
        Some(since) => first_since(records, head.first, end, since)?.0,
        None => head.first,
    };
    let beyond = match wanted.until {
        Some(until) => first_since(records, head.first, end, until)?.1,
        None => end,
    };
    Ok((first < beyond).then(|| (first, beyond - 1)))
}

/// The first record in `low..high` that is not older than `moment`; `high` if all are older. The result contains it twice,
/// unless the record may be lost: then it contains the first lost record and the first one after them.
fn first_since(
    records: &mut dyn Records,
    mut low: u64,
    mut high: u64,
    moment: Timestamp,
) -> Result<(u64, u64), NotHere> {
    while low < high {
        let middle = low + (high - low) / 2;
        match records.is_before(middle, moment) {
            Ok(true) => low = middle + 1,
            Ok(false) => high = middle,
            // Lost records have no times, so the search continues on both sides of them.
            Err(NotHere::Lost { first, last }) => {
                let (first, beyond) =
                    (first.clamp(low, middle), last.saturating_add(1).clamp(middle + 1, high));
                let behind = first_since(records, beyond, high, moment)?;
                if behind.0 > beyond {
                    return Ok(behind);
                }
                let before = first_since(records, low, first, moment)?;
                return Ok(if before.1 < first { before } else { (before.0, behind.1) });
            }
            Err(not_here) => return Err(not_here),
        }
    }
    Ok((low, low))
}

impl Wanted {
    fn takes(&self, record: &AuditRecord) -> bool {
        self.action.as_ref().is_none_or(|pattern| pattern.fits(&record.action))
            && self.target.as_ref().is_none_or(|pattern| pattern.fits(&record.target))
            && self.by.as_ref().is_none_or(|by| by.is(&record.by))
            && self.success.is_none_or(|success| success == record.success)
            && self.about.as_ref().is_none_or(|id| names(&record.target, id))
            && self.address.as_ref().is_none_or(|address| is_from(&record.origin, address))
            && self.involves.is_none_or(|one| {
                matches!(record.by, Actor::SignedIn { principal, .. } if principal == one)
                    || names(&record.target, &one.id())
            })
    }
}

/// The resources that a target names, and its other words. In a list of roles, only the first has the prefix: `role/a,b` means
/// `role/a` and `role/b`.
pub fn things(target: &str) -> impl Iterator<Item = String> + '_ {
    target.split(' ').flat_map(|word| {
        let are_roles = word.starts_with("role/");
        word.split(',').map(move |thing| {
            let is_whole = !are_roles || thing.contains('/') || thing == "...";
            if is_whole { thing.to_owned() } else { format!("role/{thing}") }
        })
    })
}

/// Whether the target contains the complete id: `role/clerk` is not in `role/clerks`.
fn names(target: &str, id: &str) -> bool {
    // A search asks this of thousands of records, and nearly all end here.
    if !target.contains(id.rsplit('/').next().unwrap_or(id)) {
        return false;
    }

    let id = format!("/{id}/");
    things(target).any(|thing| format!("/{thing}/").contains(&id))
}

impl Pattern {
    /// Parses a pattern. A final `*` matches every ending.
    pub fn parse(text: &str) -> Self {
        match text.strip_suffix('*') {
            Some(beginning) => Self::Prefix(beginning.to_owned()),
            None => Self::Exact(text.to_owned()),
        }
    }

    fn fits(&self, text: &str) -> bool {
        match self {
            Self::Exact(whole) => text == whole,
            Self::Prefix(beginning) => text.starts_with(beginning.as_str()),
        }
    }
}

impl By {
    fn is(&self, actor: &Actor) -> bool {
        match (self, actor) {
            (Self::Anonymous, Actor::Anonymous)
            | (Self::System, Actor::System)
            | (Self::KeyHolder, Actor::KeyHolder(_)) => true,
            (Self::Principals(principals), Actor::SignedIn { principal, .. }) => {
                principals.contains(principal)
            }
            (Self::Anonymous | Self::System | Self::KeyHolder | Self::Principals(_), _) => false,
        }
    }
}

fn is_from(origin: &Origin, wanted: &str) -> bool {
    match &origin.address {
        Some(address) if !wanted.ends_with("/64") => address == wanted,
        Some(_) | None => address_of(origin).is_some_and(|address| network_of(address) == wanted),
    }
}
