//! Reads and writes the rows of reviews. `ACCESS_REVIEW_PART` has these keys:
//!
//! | key | row |
//! |---|---|
//! | `l` | the ledger |
//! | `a`, review | a review that is not closed |
//! | `c`, time, review | a closed review, until its last row is deleted |
//! | `o`, grant | a removed grant that no restore brings back |
//! | `p`, grant | a rejected grant that somebody else must remove, or could bring back |
//! | `r`, review, `s`, section | a section |
//! | `r`, review, `t`, what the section grants | its tally |
//! | `r`, review, `i`, item | an item |
//! | `r`, review, `x`, state, item | an item in this state |
//! | `r`, review, `d` or `n`, item | an [`ItemMark`] |
//! | `r`, review, `f` | the progress of the check at the close |
//! | `r`, review, `h`, holder | what the holder had then, if anything |

use serde::{Deserialize, Serialize};

use super::{
    AccessReview, FinalAccess, FinalCheck, ItemCounts, ItemState, MAX_ACTIVE, RejectedGrant, ReviewId,
    ReviewItem, ReviewItemId, ReviewSection, Reviewed,
};
use crate::leader_work::{self, Work};
use crate::rows::tables::{ACCESS_REVIEW, ACCESS_REVIEW_PART};
use crate::{AccountId, Context, Noun, Principal, Read, Rejection, Rows, level};

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ReviewPart {
    /// The key says it all.
    Mark,
    Ledger(ReviewLedger),
    Section(ReviewSection),
    Tally(SectionTally),
    Item(ReviewItem),
    Check(FinalCheck),
    Access(FinalAccess),
    Rejected(RejectedGrant),
}

/// A fact about an item that its row has no field for.
#[derive(Clone, Copy)]
pub(super) enum ItemMark {
    SelfDecided,
    AddedAtClose,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ReviewLedger {
    pub(crate) last_id: u64,
    /// Those of all closed reviews.
    pub(crate) kept_items: u64,
}

/// The counters of a section. They are apart from its paths, which are large and never change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SectionTally {
    pub(crate) section: u32,
    pub(crate) reviewed: Reviewed,
    pub(crate) counts: ItemCounts,
}

const LEDGER: &[u8] = b"l";
const ACTIVE: &[u8] = b"a";
pub(super) const CLOSED: &[u8] = b"c";
pub(super) const KEPT_OUT: &[u8] = b"o";
pub(super) const REJECTED: &[u8] = b"p";

impl ReviewPart {
    /// The first feature level that can decode it.
    pub(crate) const fn level(&self) -> u32 {
        match self {
            Self::Check(_)
            | Self::Access(_)
            | Self::Rejected(_)
            | Self::Section(ReviewSection { reviewed: Reviewed::Everyone(_), .. })
            | Self::Tally(SectionTally { reviewed: Reviewed::Everyone(_), .. }) => level::FINAL_ACCESS,
            Self::Mark | Self::Ledger(_) | Self::Section(_) | Self::Tally(_) | Self::Item(_) => {
                level::ACCESS_REVIEWS
            }
        }
    }
}

impl ItemMark {
    pub(super) fn has(
        self,
        rows: &dyn Read,
        account: AccountId,
        review: ReviewId,
        item: ReviewItemId,
    ) -> bool {
        ACCESS_REVIEW_PART.has(rows, account, &self.key(review, item))
    }

    pub(super) fn set(
        self,
        context: &mut Context<'_>,
        review: ReviewId,
        item: ReviewItemId,
        is_on: bool,
    ) -> Result<(), Rejection> {
        let row = is_on.then_some(&ReviewPart::Mark);
        ACCESS_REVIEW_PART.set(context.rows, context.account, &self.key(review, item), row)
    }

    fn key(self, review: ReviewId, item: ReviewItemId) -> Vec<u8> {
        let kind = match self {
            Self::SelfDecided => b'd',
            Self::AddedAtClose => b'n',
        };
        part_key(review, kind, &item.key())
    }
}

pub fn find(rows: &dyn Read, account: AccountId, id: ReviewId) -> Result<Option<AccessReview>, Rejection> {
    Ok(ACCESS_REVIEW.get(rows, account, &review_key(id))?.map(|row| row.value))
}

pub(super) fn existing(rows: &dyn Read, account: AccountId, id: ReviewId) -> Result<AccessReview, Rejection> {
    find(rows, account, id)?.ok_or(Rejection::NotFound(Noun::AccessReview))
}

/// At most `limit` reviews that are older than `before`, the newest first.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    before: Option<ReviewId>,
    limit: usize,
) -> Result<Vec<AccessReview>, Rejection> {
    let after = before.map(review_key);
    let page = ACCESS_REVIEW.scan(rows, account, &[], after.as_deref(), limit)?;
    Ok(page.into_iter().map(|(_, row)| row.value).collect())
}

/// The reviews that are not closed, the newest first.
pub fn list_active(rows: &dyn Read, account: AccountId) -> Result<Vec<AccessReview>, Rejection> {
    let marks = ACCESS_REVIEW_PART.scan(rows, account, ACTIVE, None, MAX_ACTIVE)?;
    marks.iter().rev().map(|(key, _)| existing(rows, account, review_in(key)?)).collect()
}

pub fn read_section(
    rows: &dyn Read,
    account: AccountId,
    review: ReviewId,
    section: u32,
) -> Result<ReviewSection, Rejection> {
    let part = find_part(rows, account, &part_key(review, b's', &section.to_be_bytes()))?;
    if let Some(ReviewPart::Section(found)) = part {
        Ok(found)
    } else {
        Err(Rejection::NotFound(Noun::ReviewItem))
    }
}

pub fn find_item(
    rows: &dyn Read,
    account: AccountId,
    review: ReviewId,
    id: ReviewItemId,
) -> Result<Option<ReviewItem>, Rejection> {
    let part = find_part(rows, account, &part_key(review, b'i', &id.key()))?;
    Ok(if let Some(ReviewPart::Item(item)) = part { Some(item) } else { None })
}

/// At most `limit` items that follow `after`, ordered by section. `None` stands for every state, and for every section.
pub fn list_items(
    rows: &dyn Read,
    account: AccountId,
    review: ReviewId,
    (state, section): (Option<ItemState>, Option<u32>),
    after: Option<ReviewItemId>,
    limit: usize,
) -> Result<Vec<ReviewItemId>, Rejection> {
    let head =
        state.map_or_else(|| part_key(review, b'i', &[]), |state| part_key(review, b'x', &[state as u8]));
    let after = after.map(|id| [head.as_slice(), &id.key()].concat());
    let mut prefix = head.clone();
    prefix.extend(section.into_iter().flat_map(u32::to_be_bytes));

    let page = ACCESS_REVIEW_PART.scan(rows, account, &prefix, after.as_deref(), limit)?;
    let ids = page.iter().map(|(key, _)| key.get(head.len()..).and_then(ReviewItemId::from_key));
    ids.map(|id| id.ok_or(Rejection::Damaged)).collect()
}

pub(super) fn find_tally(
    rows: &dyn Read,
    account: AccountId,
    review: ReviewId,
    reviewed: &Reviewed,
) -> Result<Option<SectionTally>, Rejection> {
    Ok(find_part(rows, account, &tally_key(review, reviewed))?.and_then(into_tally))
}

pub(super) fn list_tallies(
    rows: &dyn Read,
    account: AccountId,
    review: ReviewId,
) -> Result<Vec<SectionTally>, Rejection> {
    let page = ACCESS_REVIEW_PART.scan(rows, account, &part_key(review, b't', &[]), None, usize::MAX)?;
    Ok(page.into_iter().filter_map(|(_, row)| into_tally(row.value)).collect())
}

pub(super) fn find_check(
    rows: &dyn Read,
    account: AccountId,
    review: ReviewId,
) -> Result<Option<FinalCheck>, Rejection> {
    let part = find_part(rows, account, &part_key(review, b'f', &[]))?;
    Ok(if let Some(ReviewPart::Check(check)) = part { Some(check) } else { None })
}

pub(super) fn save_check(
    context: &mut Context<'_>,
    review: ReviewId,
    check: FinalCheck,
) -> Result<(), Rejection> {
    put_part(context, &part_key(review, b'f', &[]), &ReviewPart::Check(check))
}

pub(super) fn read_access(
    rows: &dyn Read,
    account: AccountId,
    review: ReviewId,
    holder: Principal,
) -> Result<FinalAccess, Rejection> {
    let part = find_part(rows, account, &part_key(review, b'h', &holder.key()))?;
    Ok(if let Some(ReviewPart::Access(access)) = part { access } else { FinalAccess::default() })
}

pub(super) fn set_access(
    context: &mut Context<'_>,
    review: ReviewId,
    holder: Principal,
    access: FinalAccess,
) -> Result<(), Rejection> {
    let row = (access != FinalAccess::default()).then_some(ReviewPart::Access(access));
    ACCESS_REVIEW_PART.set(
        context.rows,
        context.account,
        &part_key(review, b'h', &holder.key()),
        row.as_ref(),
    )
}

/// Changes the ledger, and returns its new value.
pub(super) fn update_ledger(
    context: &mut Context<'_>,
    change: impl FnOnce(&mut ReviewLedger),
) -> Result<ReviewLedger, Rejection> {
    let stored = find_part(context.rows, context.account, LEDGER)?;
    let mut ledger =
        if let Some(ReviewPart::Ledger(ledger)) = stored { ledger } else { ReviewLedger::default() };

    change(&mut ledger);
    put_part(context, LEDGER, &ReviewPart::Ledger(ledger))?;
    Ok(ledger)
}

pub(super) fn save(rows: &mut dyn Rows, account: AccountId, review: &AccessReview) -> Result<(), Rejection> {
    ACCESS_REVIEW.put(rows, account, &review_key(review.id), review)
}

pub(super) fn mark_active(context: &mut Context<'_>, id: ReviewId) -> Result<(), Rejection> {
    put_part(context, &[ACTIVE, &id.0.to_be_bytes()].concat(), &ReviewPart::Mark)?;
    note_work(context.rows, context.account)
}

pub(super) fn mark_closed(context: &mut Context<'_>, id: ReviewId) -> Result<(), Rejection> {
    let key = [CLOSED, &context.at.0.to_be_bytes(), &id.0.to_be_bytes()].concat();
    ACCESS_REVIEW_PART.delete(context.rows, context.account, &[ACTIVE, &id.0.to_be_bytes()].concat());
    put_part(context, &key, &ReviewPart::Mark)?;
    note_work(context.rows, context.account)
}

pub(super) fn note_work(rows: &mut dyn Rows, account: AccountId) -> Result<(), Rejection> {
    for (prefix, work) in [(ACTIVE, Work::AccessReviews), (CLOSED, Work::ClosedReviews)] {
        let is_there = ACCESS_REVIEW_PART.count(rows, account, prefix, 1) > 0;
        leader_work::set(rows, account, work, is_there)?;
    }
    Ok(())
}

/// Adds items, and their section if it is new. Returns the number of the section. The caller saves the review.
pub(super) fn add_items(
    context: &mut Context<'_>,
    review: &mut AccessReview,
    section: &ReviewSection,
    items: &[ReviewItem],
) -> Result<u32, Rejection> {
    let mut tally =
        if let Some(tally) = find_tally(context.rows, context.account, review.id, &section.reviewed)? {
            tally
        } else {
            review.sections += 1;
            let key = part_key(review.id, b's', &review.sections.to_be_bytes());
            put_part(context, &key, &ReviewPart::Section(section.clone()))?;
            SectionTally {
                section: review.sections,
                reviewed: section.reviewed.clone(),
                counts: ItemCounts::default(),
            }
        };

    for item in items {
        put_item(context, review, &mut tally, item.clone())?;
    }

    let number = tally.section;
    put_part(context, &tally_key(review.id, &section.reviewed), &ReviewPart::Tally(tally))?;
    Ok(number)
}

/// Stores an item in a new state. The caller saves the review.
pub(super) fn move_item(
    context: &mut Context<'_>,
    review: &mut AccessReview,
    reviewed: &Reviewed,
    item: ReviewItem,
    state: ItemState,
) -> Result<(), Rejection> {
    let mut tally =
        find_tally(context.rows, context.account, review.id, reviewed)?.ok_or(Rejection::Damaged)?;
    let id = ReviewItemId { section: tally.section, holder: item.holder };
    ACCESS_REVIEW_PART.delete(context.rows, context.account, &state_key(review.id, item.state, id));
    tally.counts.decrease(item.state);
    review.counts.decrease(item.state);
    review.unreviewable = review.unreviewable.min(review.counts.open);

    let removed_at = (state == ItemState::Removed).then_some(context.at);
    put_item(context, review, &mut tally, ReviewItem { state, removed_at, ..item })?;
    put_part(context, &tally_key(review.id, reviewed), &ReviewPart::Tally(tally))
}

fn put_item(
    context: &mut Context<'_>,
    review: &mut AccessReview,
    tally: &mut SectionTally,
    item: ReviewItem,
) -> Result<(), Rejection> {
    let id = ReviewItemId { section: tally.section, holder: item.holder };
    tally.counts.increase(item.state, 1);
    review.counts.increase(item.state, 1);

    put_part(context, &state_key(review.id, item.state, id), &ReviewPart::Mark)?;
    put_part(context, &part_key(review.id, b'i', &id.key()), &ReviewPart::Item(item))
}

fn find_part(rows: &dyn Read, account: AccountId, key: &[u8]) -> Result<Option<ReviewPart>, Rejection> {
    Ok(ACCESS_REVIEW_PART.get(rows, account, key)?.map(|row| row.value))
}

fn put_part(context: &mut Context<'_>, key: &[u8], part: &ReviewPart) -> Result<(), Rejection> {
    ACCESS_REVIEW_PART.put(context.rows, context.account, key, part)
}

fn into_tally(part: ReviewPart) -> Option<SectionTally> {
    if let ReviewPart::Tally(tally) = part { Some(tally) } else { None }
}

/// The review that a mark ends with.
pub(super) fn review_in(key: &[u8]) -> Result<ReviewId, Rejection> {
    key.last_chunk::<8>().map(|id| ReviewId(u64::from_be_bytes(*id))).ok_or(Rejection::Damaged)
}

pub(super) fn review_key(id: ReviewId) -> Vec<u8> {
    (!id.0).to_be_bytes().to_vec()
}

pub(super) fn parts_prefix(review: ReviewId) -> Vec<u8> {
    [b"r".as_slice(), &review.0.to_be_bytes()].concat()
}

fn part_key(review: ReviewId, kind: u8, rest: &[u8]) -> Vec<u8> {
    [parts_prefix(review).as_slice(), &[kind], rest].concat()
}

fn tally_key(review: ReviewId, reviewed: &Reviewed) -> Vec<u8> {
    part_key(review, b't', format!("{}/{}", reviewed.kind(), reviewed.id()).as_bytes())
}

fn state_key(review: ReviewId, state: ItemState, item: ReviewItemId) -> Vec<u8> {
    [part_key(review, b'x', &[state as u8]), item.key()].concat()
}
