//! Finds the records about one organization, without reading those of all the others.
//!
//! # Why the index names blocks
//! Rows are in memory, and most records have left them. An entry for each record would bring their growth back, while the number
//! of a block takes two or three bytes for up to 1,024 records.

use super::block::{RECORDS, number_of};
use super::search::{self, Found, NotHere, Order, Pattern, Records, Wanted};
use super::{AuditHead, AuditRecord, Trail};
use crate::rows::tables;
use crate::{AccountId, Context, GroupId, Read, Rejection, organization};

/// The blocks of the trail of actions that have records about one organization, oldest first.
pub struct Index {
    organization: GroupId,
    blocks: Vec<u64>,
}

/// The account's own records about the resource `organization/ID` have the same target, but other actions.
const ACTION_PREFIX: &str = "organization.";
/// The most blocks that one page reads.
const MAX_BLOCKS: usize = 200;

impl Index {
    pub fn read(rows: &dyn Read, account: AccountId, organization: GroupId) -> Result<Self, Rejection> {
        let row = tables::ORGANIZATION_AUDIT.get(rows, account, organization.uuid().as_bytes())?;
        Ok(Self { organization, blocks: row.map_or_default(|row| row.value) })
    }

    /// At most `limit` records about the organization that match `wanted` and precede the sequence number `before`, newest first.
    ///
    /// # Errors
    /// If a record cannot be read now.
    pub fn page(
        &self,
        records: &mut dyn Records,
        head: &AuditHead,
        wanted: &Wanted,
        before: Option<u64>,
        limit: usize,
    ) -> Result<Found, NotHere> {
        let mut found = Found::default();
        let Some((first, last)) = search::within(records, head, wanted)? else { return Ok(found) };
        let last = before.map_or(last, |before| last.min(before.saturating_sub(1)));

        let target = Some(Pattern::Prefix(organization::target(self.organization).to_string()));
        let wanted = Wanted { target, since: None, until: None, ..wanted.clone() };
        let parts = self.blocks.iter().rev().map(|number| AuditHead {
            first: first.max(number * RECORDS + 1),
            sequence: last.min((number + 1) * RECORDS),
            ..AuditHead::default()
        });

        for (read, part) in parts.filter(|part| part.first <= part.sequence).enumerate() {
            if found.records.len() == limit || read == MAX_BLOCKS {
                found.next = Some(part.sequence + 1);
                break;
            }

            let mut in_block =
                match search::page(records, &part, &wanted, (Order::NewestFirst, None), usize::MAX) {
                    // A page ends before lost records, and the next one names them.
                    Err(NotHere::Lost { .. }) if read > 0 => {
                        Found { records: Vec::new(), next: Some(part.sequence + 1) }
                    }
                    other => other?,
                };
            in_block.records.retain(|record| organization_of(record) == Some(self.organization));
            found.records.extend(in_block.records);
            found.next = in_block.next;

            if let Some(surplus) = found.records.get(limit) {
                found.next = Some(surplus.sequence + 1);
                found.records.truncate(limit);
            }
            if found.next.is_some() {
                break;
            }
        }
        Ok(found)
    }
}

/// Adds the block of a new record of the trail of actions, and drops the blocks whose retention has ended.
pub(super) fn note(context: &mut Context<'_>, record: &AuditRecord) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let Some(id) = organization_of(record) else { return Ok(()) };
    if organization::groups::owner_of(rows, account, id)? != Some(id) {
        return Ok(());
    }

    let Index { mut blocks, .. } = Index::read(rows, account, id)?;
    let number = number_of(record.sequence);
    if blocks.last() == Some(&number) {
        return Ok(());
    }

    let oldest = number_of(super::head(rows, account, Trail::Acts)?.first);
    blocks.retain(|kept| (oldest..number).contains(kept));
    blocks.push(number);
    tables::ORGANIZATION_AUDIT.put(context.rows, account, id.uuid().as_bytes(), &blocks)
}

fn organization_of(record: &AuditRecord) -> Option<GroupId> {
    let target = record.action.starts_with(ACTION_PREFIX).then_some(&record.target)?;
    let (kind, id) = target.split(' ').next()?.split_once('/')?;
    id.parse().ok().filter(|_| kind == organization::RESOURCE_TYPE)
}
