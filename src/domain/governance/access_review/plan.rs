//! Plans the next steps of a review. It may read all items, so it runs outside the log.
//!
//! A review that is shorter than 3 days has no reminder. At the due date, undecided members are removed only if the
//! review's creator may still remove them. An approved extension decides no item, so that member is removed too unless
//! a reviewer keeps them.

use super::survey::Survey;
use super::{
    AccessReview, FinalCheck, ItemState, Mailing, ReviewId, ReviewItemId, ReviewPhase, ReviewStep,
    final_access, listing, store,
};
use crate::{AccountId, Read, Rejection, Timestamp, UserId, level};

const ITEMS_PER_STEP: usize = 100;
const EMAILS_PER_STEP: usize = 20;

/// The steps to send, in order. Plan again after the last one. `digest` returns the SHA-256 of the review's CSV file in `rows`.
pub fn plan_steps(
    rows: &dyn Read,
    account: AccountId,
    review: &AccessReview,
    now: Timestamp,
    digest: &dyn Fn() -> Result<String, Rejection>,
) -> Result<Vec<ReviewStep>, Rejection> {
    match &review.phase {
        ReviewPhase::Listing(after) => match listing::plan(rows, account, review, after.clone(), now) {
            Err(Rejection::Invalid { .. }) => Ok(vec![ReviewStep::Cancel]),
            planned => planned,
        },
        ReviewPhase::Open if review.settings.due_at <= now => Ok(vec![ReviewStep::Expire]),
        ReviewPhase::Open => plan_open(rows, account, review, now),
        ReviewPhase::Closing(_) => {
            let check = store::find_check(rows, account, review.id)?;
            let settling = if check.is_none() { plan_closing(rows, account, review)? } else { Vec::new() };

            if !settling.is_empty() {
                Ok(settling)
            } else if level::of(rows)? >= level::FINAL_ACCESS && !check.is_some_and(FinalCheck::is_finished) {
                final_access::plan(rows, account, review, now)
            } else {
                Ok(vec![ReviewStep::Seal { counts: review.counts, sha256: digest()? }])
            }
        }
        ReviewPhase::Closed(..) => Ok(Vec::new()),
    }
}

fn plan_open(
    rows: &dyn Read,
    account: AccountId,
    review: &AccessReview,
    now: Timestamp,
) -> Result<Vec<ReviewStep>, Rejection> {
    let mut steps = Vec::new();
    for state in [ItemState::Open, ItemState::RemovalPending, ItemState::Removed] {
        steps.extend(plan_settling(&list_outdated(rows, account, review.id, state)?));
    }

    let survey = Survey::of(rows, account, review, now)?;
    if survey.unreviewable != review.unreviewable {
        steps.push(ReviewStep::SetUnreviewable(survey.unreviewable));
    }

    if let Mailing::Start(last) | Mailing::Reminder(last) = review.mailing
        && review.is_email_due(now)
    {
        let waiting: Vec<UserId> = survey.reviewers.into_iter().filter(|user| last < Some(*user)).collect();
        let mut mailing = review.mailing;
        for users in waiting.chunks(EMAILS_PER_STEP) {
            steps.push(ReviewStep::Notify { mailing, users: users.to_vec() });
            mailing = mailing.after(users);
        }
        steps.push(ReviewStep::Notify { mailing, users: Vec::new() });
    }
    Ok(steps)
}

fn plan_closing(
    rows: &dyn Read,
    account: AccountId,
    review: &AccessReview,
) -> Result<Vec<ReviewStep>, Rejection> {
    let open = store::list_items(rows, account, review.id, (Some(ItemState::Open), None), None, usize::MAX)?;
    let (own, mut others): (Vec<ReviewItemId>, Vec<ReviewItemId>) =
        open.into_iter().partition(|id| id.holder == review.created_by);
    for state in [ItemState::RemovalPending, ItemState::Removed] {
        others.extend(list_outdated(rows, account, review.id, state)?);
    }

    // The creator's own memberships go last: the other removals may depend on them.
    let mut steps = plan_settling(&others);
    steps.extend(plan_settling(&own));
    Ok(steps)
}

fn plan_settling(items: &[ReviewItemId]) -> Vec<ReviewStep> {
    items.chunks(ITEMS_PER_STEP).map(|page| ReviewStep::Settle(page.to_vec())).collect()
}

/// The items in this state whose grant is gone. For `Removed`: those whose grant is back.
fn list_outdated(
    rows: &dyn Read,
    account: AccountId,
    review: ReviewId,
    state: ItemState,
) -> Result<Vec<ReviewItemId>, Rejection> {
    let tallies = store::list_tallies(rows, account, review)?;

    let mut outdated = Vec::new();
    for tally in tallies.iter().filter(|tally| tally.counts.get(state) > 0) {
        let filter = (Some(state), Some(tally.section));
        for id in store::list_items(rows, account, review, filter, None, usize::MAX)? {
            let is_held = tally.reviewed.is_held(rows, account, id.holder)?;
            let is_outdated = if state == ItemState::Removed { is_held } else { !is_held };
            outdated.extend(is_outdated.then_some(id));
        }
    }
    Ok(outdated)
}
