//! Applies the steps of the leader. Each checks again what it relies on, because the leader has planned it from older rows.

use serde::{Deserialize, Serialize};

use super::store::ItemMark;
use super::{
    AccessReview, CheckStep, FinalCheck, ItemCounts, ItemState, ItemVerdict, LastListed, Mailing,
    ReviewDecision, ReviewEnding, ReviewId, ReviewItem, ReviewItemId, ReviewPhase, ReviewSection, Reviewed,
    Reviewer, final_access, store,
};
use crate::group::GroupCommand;
use crate::mail::outbox::{self, Notice};
use crate::rule::Rule;
use crate::{Context, GroupId, Principal, Rejection, Reply, UserId, audit, end_date, level};

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReviewStep {
    /// Adds the items that follow `after`. Without any, it opens the review.
    List {
        after: LastListed,
        batches: Vec<ItemBatch>,
    },
    /// The items cannot be listed any more: they are too many by now, or an application admits everyone.
    Cancel,
    /// Sends the next emails. Without users, it ends the mailing.
    Notify {
        mailing: Mailing,
        users: Vec<UserId>,
    },
    SetUnreviewable(u32),
    /// Begins to close a review that is due.
    Expire,
    /// Marks those of the items whose grant is gone, or is back. While the review is closing, it ends the open ones too.
    Settle(Vec<ReviewItemId>),
    /// Closes the review, if its items are those that were hashed. While it is closing, no counts recur.
    Seal {
        counts: ItemCounts,
        sha256: String,
    },
    /// Records a part of the access at the close. From the first of these on, nothing else changes an item.
    Check(CheckStep),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemBatch {
    pub section: ReviewSection,
    pub items: Vec<ReviewItem>,
}

/// The event with the hash. It is also the cause in the records of removals at the due date.
const CLOSE_EVENT: &str = "access-review.close";

pub(super) fn advance(
    context: &mut Context<'_>,
    id: ReviewId,
    step: &ReviewStep,
) -> Result<Reply, Rejection> {
    let before = store::existing(context.rows, context.account, id)?;
    let check = store::find_check(context.rows, context.account, id)?;
    let mut review = before.clone();
    let mut has_checked = false;

    match (step, &before.phase) {
        (ReviewStep::List { after, batches }, ReviewPhase::Listing(last)) if after == last => {
            for batch in batches {
                store::add_items(context, &mut review, &batch.section, &batch.items)?;
            }
            review.phase =
                if batches.is_empty() { ReviewPhase::Open } else { ReviewPhase::Listing(find_last(batches)) };
        }
        (ReviewStep::Cancel, ReviewPhase::Listing(_)) => {
            review.phase = ReviewPhase::Closing(ReviewEnding::Canceled);
        }
        (ReviewStep::Cancel, ReviewPhase::Closing(_))
            if context.level >= level::FINAL_ACCESS && !check.is_some_and(FinalCheck::is_finished) =>
        {
            review.phase = ReviewPhase::Closing(ReviewEnding::Canceled);
        }
        (ReviewStep::Notify { mailing, users }, ReviewPhase::Open) if *mailing == before.mailing => {
            review.mailing = notify(context, &before, users)?;
        }
        (ReviewStep::SetUnreviewable(count), ReviewPhase::Open) => {
            review.unreviewable = before.counts.open.min(*count);
        }
        (ReviewStep::Expire, ReviewPhase::Open) if before.settings.due_at <= context.at => {
            review.phase = ReviewPhase::Closing(ReviewEnding::Due);
        }
        (ReviewStep::Settle(items), ReviewPhase::Open | ReviewPhase::Closing(_)) if check.is_none() => {
            settle(context, &mut review, items)?;
        }
        (ReviewStep::Check(step), ReviewPhase::Closing(_)) => {
            has_checked = final_access::apply(context, &mut review, step)?;
        }
        (ReviewStep::Seal { counts, sha256 }, ReviewPhase::Closing(ending))
            if *counts == before.counts && counts.open == 0 && check.is_none_or(FinalCheck::is_finished) =>
        {
            seal(context, &mut review, *ending, sha256)?;
        }
        _ => {}
    }

    if review == before {
        return Ok(Reply::Changed(has_checked));
    }
    store::save(context.rows, context.account, &review)?;
    Ok(Reply::Changed(true))
}

pub(super) fn find_last(batches: &[ItemBatch]) -> LastListed {
    let batch = batches.last()?;
    Some((batch.section.reviewed.clone(), batch.items.last()?.holder))
}

impl Mailing {
    /// The same email, after these users have got it.
    pub(super) fn after(self, users: &[UserId]) -> Self {
        match self {
            Self::Start(_) => Self::Start(users.last().copied()),
            Self::Reminder(_) => Self::Reminder(users.last().copied()),
            Self::Done => Self::Done,
        }
    }
}

fn notify(context: &mut Context<'_>, review: &AccessReview, users: &[UserId]) -> Result<Mailing, Rejection> {
    let is_start = matches!(review.mailing, Mailing::Start(_));
    if users.is_empty() {
        // In a short review, the reminder would follow at once.
        return Ok(if is_start && !review.is_due_soon(context.at) {
            Mailing::Reminder(None)
        } else {
            Mailing::Done
        });
    }

    let notice =
        Notice::AccessReview { review: review.id, due_at: review.settings.due_at, is_reminder: !is_start };
    for user in users {
        outbox::notify(context, *user, notice.clone())?;
    }
    Ok(review.mailing.after(users))
}

fn settle(
    context: &mut Context<'_>,
    review: &mut AccessReview,
    ids: &[ReviewItemId],
) -> Result<(), Rejection> {
    let account = context.account;
    let removable = select_removable(context, review, ids)?;

    for id in ids {
        let found = store::find_item(context.rows, account, review.id, *id)?;
        let Some(mut item) =
            found.filter(|item| !matches!(item.state, ItemState::Kept | ItemState::NotReviewed))
        else {
            continue;
        };
        let reviewed = store::read_section(context.rows, account, review.id, id.section)?.reviewed;
        let is_held = reviewed.is_held(context.rows, account, id.holder)?;

        let state = if item.state == ItemState::Removed {
            if !is_held {
                continue;
            }
            // The evidence must not say `removed` of somebody who has the grant again.
            if review.phase == ReviewPhase::Open { ItemState::Open } else { ItemState::NotReviewed }
        } else if !is_held {
            ItemState::Removed
        } else if review.phase == ReviewPhase::Open || item.state == ItemState::RemovalPending {
            continue;
        } else if let Reviewed::Group(group) = &reviewed
            && removable.contains(id)
        {
            remove_member(context, *group, id.holder)?;
            ItemMark::SelfDecided.set(context, review.id, *id, false)?;
            item.verdict = Some(ItemVerdict {
                decision: ReviewDecision::Remove,
                by: None,
                at: context.at,
                comment: None,
            });
            ItemState::Removed
        } else {
            ItemState::NotReviewed
        };
        store::move_item(context, review, &reviewed, item, state)?;
    }
    Ok(())
}

/// The grants that the creator of an overdue review could remove right now.
fn select_removable(
    context: &Context<'_>,
    review: &AccessReview,
    ids: &[ReviewItemId],
) -> Result<Vec<ReviewItemId>, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let mut removable = Vec::new();
    if !review.is_removing() {
        return Ok(removable);
    }

    // The creator's own end date may have passed at the same moment. The leader tries again when that is applied.
    end_date::check(rows, account, &review.created_by, context.at)?;
    let creator = Reviewer::of_creator(rows, account, review, context.at)?;
    for id in ids {
        let reviewed = store::read_section(rows, account, review.id, id.section)?.reviewed;
        if creator.may_remove(&reviewed, Some(id.holder))?
            && !reviewed.is_managed_elsewhere(rows, account, id.holder)?
        {
            removable.push(*id);
        }
    }
    Ok(removable)
}

fn remove_member(context: &mut Context<'_>, group: GroupId, member: Principal) -> Result<(), Rejection> {
    let command = GroupCommand::RemoveMember { group, member };
    let reply = command.apply(context)?;
    end_date::keep_out(context, group, member)?;

    let (event, target) = command.audit(&reply);
    audit::append_beside(context, event, target, CLOSE_EVENT)
}

fn seal(
    context: &mut Context<'_>,
    review: &mut AccessReview,
    ending: ReviewEnding,
    sha256: &str,
) -> Result<(), Rejection> {
    review.phase = ReviewPhase::Closed(ending, sha256.to_owned());
    review.closed_at = Some(context.at);
    store::mark_closed(context, review.id)?;
    store::update_ledger(context, |ledger| ledger.kept_items += u64::from(review.counts.total()))?;

    let event = if ending == ReviewEnding::Canceled { "access-review.cancel" } else { CLOSE_EVENT };
    audit::append_beside(context, event, review.id.target(), &format!("sha256: {sha256}"))
}
