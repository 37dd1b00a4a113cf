//! Deletes closed reviews after the audit retention.

use super::{ReviewId, store};
use crate::rows::tables::{ACCESS_REVIEW, ACCESS_REVIEW_PART};
use crate::{AccountId, Context, Read, Rejection, Reply, Timestamp, audit};

const ROWS_AT_ONCE: usize = 500;

/// The review that was closed first, with the key of its mark, if it has expired or is partly deleted.
pub fn find_expired(
    rows: &dyn Read,
    account: AccountId,
    now: Timestamp,
) -> Result<Option<(ReviewId, Vec<u8>)>, Rejection> {
    let Some((mark, _)) = ACCESS_REVIEW_PART.scan(rows, account, store::CLOSED, None, 1)?.pop() else {
        return Ok(None);
    };
    let id = store::review_in(&mark)?;

    let retention = audit::retention::in_force(rows, account, now)?.acts;
    let closed_at = store::find(rows, account, id)?.and_then(|review| review.closed_at);
    Ok(closed_at.is_none_or(|at| at.plus(retention) <= now).then_some((id, mark)))
}

pub(super) fn delete_expired(context: &mut Context<'_>) -> Result<Reply, Rejection> {
    let account = context.account;
    let Some((id, mark)) = find_expired(context.rows, account, context.at)? else {
        return Ok(Reply::Changed(false));
    };

    // The review goes first, so that nobody reads a part of its evidence.
    if let Some(review) = store::find(context.rows, account, id)? {
        let items = u64::from(review.counts.total());
        store::update_ledger(context, |ledger| ledger.kept_items = ledger.kept_items.saturating_sub(items))?;
        ACCESS_REVIEW.delete(context.rows, account, &store::review_key(id));
    }

    let page =
        ACCESS_REVIEW_PART.scan(context.rows, account, &store::parts_prefix(id), None, ROWS_AT_ONCE)?;
    for (key, _) in &page {
        ACCESS_REVIEW_PART.delete(context.rows, account, key);
    }
    if page.len() < ROWS_AT_ONCE {
        ACCESS_REVIEW_PART.delete(context.rows, account, &mark);
        store::note_work(context.rows, account)?;
    }
    Ok(Reply::Changed(true))
}
