//! Summarizes an account's users, groups or sign-ins, block by block of the store: the basis of a node's indexes.
//!
//! # Why
//! An update reads only the blocks that were written since the last one. So the summaries are exact at any revision, although
//! no command maintains them and no row stores them. Blocks differ between nodes, so `apply` must not use them.

use std::ops::ControlFlow;
use std::sync::Arc;

use uuid::Uuid;

use crate::lockout::Attempts;
use crate::rows::{Block, check_available, from_bytes, tables};
use crate::user::list::UserRef;
use crate::{AccountId, Read, Rejection, Timestamp, UserId};

/// A summary of each block of one table, in the order of IDs.
#[derive(Clone, Debug)]
pub struct Summaries<T>(Vec<Summary<T>>);

#[derive(Clone, Debug)]
struct Summary<T> {
    /// `None` if the rows are not stored in blocks.
    block: Option<u64>,
    /// The highest ID in the block.
    last: Uuid,
    value: T,
}

/// The users of a block who have signed in, by ID, each with the time of the last sign-in.
pub type SignIns = Arc<[(UserId, Timestamp)]>;

/// Summarizes the IDs and stored values of one block.
type Summarize<'f, T> = &'f dyn Fn(&[(Uuid, &[u8])]) -> Result<T, Rejection>;

/// The number of rows in a summary, if they are not stored in blocks.
const LOOSE_ROWS: usize = if cfg!(test) { 3 } else { 64 };

impl<T> Default for Summaries<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T: Clone> Summaries<T> {
    /// The summaries of the users in `rows`, including deleted ones. `self` must come from the same `summarize`.
    pub fn update_users(
        &self,
        rows: &dyn Read,
        account: AccountId,
        summarize: impl Fn(&[UserRef<'_>]) -> T,
    ) -> Result<Self, Rejection> {
        check_available(rows, account)?;
        self.update(rows, &tables::USER.key(account, &[]), &|values| {
            let mut users = Vec::with_capacity(values.len());
            for (_, value) in values {
                users.push(UserRef::decode(value)?);
            }
            Ok(summarize(&users))
        })
    }

    /// Each summary, with the highest ID in its block.
    pub fn blocks(&self) -> impl Iterator<Item = (Uuid, &T)> {
        self.0.iter().map(|summary| (summary.last, &summary.value))
    }

    /// Whether a later update can reuse them. It cannot reuse those of a past revision.
    pub fn are_reusable(&self) -> bool {
        self.0.first().is_none_or(|summary| summary.block.is_some())
    }

    /// The summaries of a table whose keys are `prefix` and an ID.
    pub(crate) fn update(
        &self,
        rows: &dyn Read,
        prefix: &[u8],
        summarize: Summarize<'_, T>,
    ) -> Result<Self, Rejection> {
        let mut summaries = Vec::with_capacity(self.0.len());
        let mut earlier = self.0.as_slice();
        let mut failure = None;
        let has_blocks = rows.visit_blocks(prefix, &mut |block| match summarize_block(
            block,
            prefix,
            &mut earlier,
            summarize,
        ) {
            Ok(summary) => summaries.extend(summary),
            Err(rejection) => failure = Some(rejection),
        });

        if !has_blocks {
            return summarize_loose_rows(rows, prefix, summarize).map(Self);
        }
        failure.map_or(Ok(Self(summaries)), Err)
    }
}

impl Summaries<SignIns> {
    /// The last sign-ins in `rows`.
    pub fn update_sign_ins(&self, rows: &dyn Read, account: AccountId) -> Result<Self, Rejection> {
        check_available(rows, account)?;
        self.update(rows, &tables::ATTEMPTS.key(account, &[]), &|values| {
            let mut sign_ins = Vec::with_capacity(values.len());
            for (id, value) in values {
                let attempts: Attempts = from_bytes(value)?;
                sign_ins.extend(attempts.last_success.map(|at| (UserId::new(*id), at)));
            }
            Ok(sign_ins.into())
        })
    }
}

/// Takes the summary from `earlier` if the block is unchanged, and advances `earlier` past the block. `None` if the block has
/// only rows of other tables.
fn summarize_block<T: Clone>(
    block: &dyn Block,
    prefix: &[u8],
    earlier: &mut &[Summary<T>],
    summarize: Summarize<'_, T>,
) -> Result<Option<Summary<T>>, Rejection> {
    let id = Some(block.id());
    if earlier.first().is_some_and(|next| next.block == id) {
        return Ok(earlier.split_off_first().cloned());
    }

    let mut rows = block.rows();
    rows.retain(|(key, _)| key.starts_with(prefix));
    let Some((key, _)) = rows.last() else { return Ok(None) };
    let last = id_in(key)?;

    let (passed, rest) = earlier.split_at(earlier.partition_point(|summary| summary.last <= last));
    *earlier = rest;
    if let Some(unchanged) = passed.last().filter(|summary| summary.block == id) {
        return Ok(Some(unchanged.clone()));
    }

    let values = with_ids(rows.iter().map(|(key, row)| (*key, row.value)))?;
    Ok(Some(Summary { block: id, last, value: summarize(&values)? }))
}

fn summarize_loose_rows<T>(
    rows: &dyn Read,
    prefix: &[u8],
    summarize: Summarize<'_, T>,
) -> Result<Vec<Summary<T>>, Rejection> {
    let mut summaries = Vec::new();
    let mut after: Option<Vec<u8>> = None;
    loop {
        let mut chunk = Vec::with_capacity(LOOSE_ROWS);
        rows.scan(prefix, after.as_deref(), &mut |key, row| {
            chunk.push((key.to_vec(), row.value.to_vec()));
            if chunk.len() < LOOSE_ROWS { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        let Some((key, _)) = chunk.last() else { return Ok(summaries) };

        let values = with_ids(chunk.iter().map(|(key, value)| (key.as_slice(), value.as_slice())))?;
        summaries.push(Summary { block: None, last: id_in(key)?, value: summarize(&values)? });
        after = Some(key.clone());
    }
}

fn with_ids<'r>(
    rows: impl ExactSizeIterator<Item = (&'r [u8], &'r [u8])>,
) -> Result<Vec<(Uuid, &'r [u8])>, Rejection> {
    let mut values = Vec::with_capacity(rows.len());
    for (key, value) in rows {
        values.push((id_in(key)?, value));
    }
    Ok(values)
}

fn id_in(key: &[u8]) -> Result<Uuid, Rejection> {
    key.last_chunk().copied().map(Uuid::from_bytes).ok_or(Rejection::Damaged)
}
