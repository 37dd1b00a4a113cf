//! Asks the question of a review again when it closes: who has its subjects now, by whichever grant?
//!
//! Each grant without an item gets one, and each holder a [`FinalAccess`]. A removal that has not reached a provisioned application
//! is pending.
//!
//! # Why the check ends with a step of its own
//! All steps of one plan come from the rows of one moment, and the last one records it. Planning until nothing differs would never
//! end while a directory keeps adding members.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::scope::{self, ReachingSection};
use super::store::{self, ItemMark};
use super::{
    AccessReview, ItemBatch, ItemState, MAX_ITEMS, ReviewEnding, ReviewId, ReviewItem, ReviewItemId,
    ReviewPhase, ReviewSection, ReviewStep, ReviewSubject, SubjectSet, listing,
};
use crate::offboarding::items::{self, Delay, State};
use crate::{AccountId, Context, Lifetime, Principal, Read, Rejection, Timestamp};

/// What one holder had when the review closed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinalAccess {
    pub held: SubjectSet,
    /// Those that only an activation gives.
    pub eligible: SubjectSet,
    /// The applications that do not admit the holder, and may still have an active account.
    pub accounts: SubjectSet,
}

/// How far the leader has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinalCheck {
    pub steps: u32,
    pub outcome: CheckOutcome,
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CheckOutcome {
    Unfinished,
    /// The evidence states the access at this time.
    Checked(Timestamp),
    /// The review was canceled.
    Skipped,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckStep {
    /// It applies only directly after the step before.
    pub reached: FinalCheck,
    pub change: CheckChange,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CheckChange {
    Nothing,
    AddItems(Vec<ItemBatch>),
    MoveItems(Vec<(ReviewItemId, ItemState)>),
    SetAccess(Vec<(Principal, FinalAccess)>),
}

/// What the evidence says beside an item.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ItemNotes {
    /// The reviewer and the holder may be one person.
    pub is_self_decided: bool,
    pub is_added_at_close: bool,
    /// With its time. `None` until the review has closed, and for one that was canceled or that an earlier release has closed.
    pub access: Option<(Timestamp, FinalAccess)>,
}

/// What the rows of one moment say about a review.
struct Findings<'r> {
    rows: &'r dyn Read,
    account: AccountId,
    review: &'r AccessReview,
    now: Timestamp,
    access: BTreeMap<Principal, FinalAccess>,
    /// The holders with a deactivation that is on its way.
    queued: BTreeSet<Principal>,
    /// The kept items that lead to an application which their reviewers were not shown.
    widened: Vec<ReviewItemId>,
}

/// With those that are added at the close.
const MAX_FINAL_ITEMS: usize = 2 * MAX_ITEMS;
const ROWS_PER_STEP: usize = 200;
/// How long after a removal the close waits for an application that is not known to fail.
const DEACTIVATION_PATIENCE: Lifetime = Lifetime::from_secs(20);

impl FinalCheck {
    pub(super) fn is_finished(self) -> bool {
        self.outcome != CheckOutcome::Unfinished
    }
}

/// Whether the evidence of the review has [`ItemNotes`]. It never changes for a closed review.
pub fn has_notes(rows: &dyn Read, account: AccountId, review: ReviewId) -> Result<bool, Rejection> {
    Ok(store::find_check(rows, account, review)?.is_some())
}

pub fn read_notes(
    rows: &dyn Read,
    account: AccountId,
    review: ReviewId,
    id: ReviewItemId,
) -> Result<ItemNotes, Rejection> {
    let access = match store::find_check(rows, account, review)?.map(|check| check.outcome) {
        Some(CheckOutcome::Checked(at)) => Some((at, store::read_access(rows, account, review, id.holder)?)),
        Some(CheckOutcome::Unfinished | CheckOutcome::Skipped) | None => None,
    };

    Ok(ItemNotes {
        is_self_decided: ItemMark::SelfDecided.has(rows, account, review, id),
        is_added_at_close: ItemMark::AddedAtClose.has(rows, account, review, id),
        access,
    })
}

/// The remaining steps for a closing review without open items. None while it waits for an application.
pub(super) fn plan(
    rows: &dyn Read,
    account: AccountId,
    review: &AccessReview,
    now: Timestamp,
) -> Result<Vec<ReviewStep>, Rejection> {
    let done = store::find_check(rows, account, review.id)?.map_or(0, |check| check.steps);
    if review.phase == ReviewPhase::Closing(ReviewEnding::Canceled) {
        return Ok(number_steps(done, Vec::new(), CheckOutcome::Skipped));
    }

    let mut findings = Findings {
        rows,
        account,
        review,
        now,
        access: BTreeMap::new(),
        queued: BTreeSet::new(),
        widened: Vec::new(),
    };
    // A part of the grants must not pass for all.
    let Some(added) = findings.read_grants()? else { return Ok(vec![ReviewStep::Cancel]) };
    findings.read_accounts()?;
    let Some(mut moved) = findings.judge_removals()? else { return Ok(Vec::new()) };
    moved.extend(findings.widened.iter().map(|id| (*id, ItemState::NotReviewed)));
    let access = findings.list_unrecorded()?;

    let mut changes: Vec<_> = listing::divide(added).into_iter().map(CheckChange::AddItems).collect();
    changes.extend(moved.chunks(ROWS_PER_STEP / 2).map(|page| CheckChange::MoveItems(page.to_vec())));
    changes.extend(access.chunks(ROWS_PER_STEP).map(|page| CheckChange::SetAccess(page.to_vec())));
    Ok(number_steps(done, changes, CheckOutcome::Checked(now)))
}

/// Returns whether the step was the next one. The caller saves the review.
pub(super) fn apply(
    context: &mut Context<'_>,
    review: &mut AccessReview,
    step: &CheckStep,
) -> Result<bool, Rejection> {
    let account = context.account;
    let before = store::find_check(context.rows, account, review.id)?;
    let is_next = step.reached.steps == before.map_or(0, |check| check.steps) + 1;
    if !is_next || before.is_some_and(FinalCheck::is_finished) || review.counts.open > 0 {
        return Ok(false);
    }

    match &step.change {
        CheckChange::Nothing => {}
        CheckChange::AddItems(batches) => {
            for ItemBatch { section, items } in batches {
                let section = store::add_items(context, review, section, items)?;
                for item in items {
                    let id = ReviewItemId { section, holder: item.holder };
                    ItemMark::AddedAtClose.set(context, review.id, id, true)?;
                }
            }
        }
        CheckChange::MoveItems(moves) => {
            for (id, state) in moves {
                let item =
                    store::find_item(context.rows, account, review.id, *id)?.ok_or(Rejection::Damaged)?;
                let reviewed = store::read_section(context.rows, account, review.id, id.section)?.reviewed;
                store::move_item(context, review, &reviewed, item, *state)?;
            }
        }
        CheckChange::SetAccess(all) => {
            for (holder, access) in all {
                store::set_access(context, review.id, *holder, *access)?;
            }
        }
    }

    store::save_check(context, review.id, step.reached)?;
    Ok(true)
}

impl Findings<'_> {
    /// Notes what each holder has, and returns the grants without an item. `None` if they are too many.
    fn read_grants(&mut self) -> Result<Option<Vec<ItemBatch>>, Rejection> {
        let (rows, account, review) = (self.rows, self.account, self.review);
        let Some(sections) = scope::list_current(rows, account, &review.settings)? else { return Ok(None) };

        let listed = store::list_items(rows, account, review.id, (None, None), None, usize::MAX)?;
        self.access.extend(listed.iter().map(|id| (id.holder, FinalAccess::default())));
        let mut room = MAX_FINAL_ITEMS.saturating_sub(listed.len());
        let listed: BTreeSet<ReviewItemId> = listed.into_iter().collect();

        let mut added = Vec::new();
        for ReachingSection { section, held, eligible } in sections {
            let number =
                store::find_tally(rows, account, review.id, &section.reviewed)?.map(|one| one.section);
            number.map_or(Ok(()), |number| self.note_new_applications(number, &section))?;

            let mut items = Vec::new();
            for holder in section.reviewed.list_holders(rows, account, None, MAX_FINAL_ITEMS + 1)? {
                self.note_grant(holder, held, eligible);
                if number.is_some_and(|section| listed.contains(&ReviewItemId { section, holder })) {
                    continue;
                }

                let Some(left) = room.checked_sub(1) else { return Ok(None) };
                room = left;
                let item = listing::read_item(rows, account, &section, holder, self.now)?;
                items.push(ReviewItem { state: ItemState::NotReviewed, ..item });
            }
            added.push(ItemBatch { section, items });
        }
        Ok(Some(added))
    }

    fn note_new_applications(&mut self, number: u32, current: &ReviewSection) -> Result<(), Rejection> {
        let (rows, account, review) = (self.rows, self.account, self.review.id);
        let shown = self.select_applications(&store::read_section(rows, account, review, number)?);
        if self.select_applications(current).without(shown) != SubjectSet::default() {
            let kept = (Some(ItemState::Kept), Some(number));
            self.widened.extend(store::list_items(rows, account, review, kept, None, usize::MAX)?);
        }
        Ok(())
    }

    fn note_grant(&mut self, holder: Principal, held: SubjectSet, eligible: SubjectSet) {
        let access = self.access.entry(holder).or_default();
        access.held = access.held.with(held);
        // Only users activate.
        if matches!(holder, Principal::User(_)) {
            access.eligible = access.eligible.with(eligible).without(access.held);
        }
    }

    fn read_accounts(&mut self) -> Result<(), Rejection> {
        for (subject, bit) in self.review.settings.list_subjects() {
            let ReviewSubject::Application(client) = subject else { continue };
            for (holder, access) in self.access.iter_mut().filter(|(_, access)| !access.held.overlaps(bit)) {
                let Principal::User(user) = *holder else { continue };
                let Some(state) = items::judge_open_account(self.rows, self.account, user, &client)? else {
                    continue;
                };

                access.accounts = access.accounts.with(bit);
                self.queued.extend((state == State::Pending(Delay::Queued)).then_some(*holder));
            }
        }
        Ok(())
    }

    /// The removals whose state is not true. `None` if one is about to reach its application.
    fn judge_removals(&self) -> Result<Option<Vec<(ReviewItemId, ItemState)>>, Rejection> {
        let (rows, account, review) = (self.rows, self.account, self.review.id);

        let mut moved = Vec::new();
        for tally in store::list_tallies(rows, account, review)? {
            let applications =
                self.select_applications(&store::read_section(rows, account, review, tally.section)?);
            for state in [ItemState::Removed, ItemState::RemovalPending] {
                let filter = (Some(state), Some(tally.section));
                for id in store::list_items(rows, account, review, filter, None, usize::MAX)? {
                    let has_account =
                        self.access.get(&id.holder).is_some_and(|one| one.accounts.overlaps(applications));
                    if has_account && self.is_on_its_way(id)? {
                        return Ok(None);
                    }

                    let is_held = tally.reviewed.is_held(rows, account, id.holder)?;
                    let actual = if is_held && state == ItemState::Removed {
                        ItemState::NotReviewed
                    } else if is_held || has_account {
                        ItemState::RemovalPending
                    } else {
                        ItemState::Removed
                    };
                    moved.extend((actual != state).then_some((id, actual)));
                }
            }
        }
        Ok(Some(moved))
    }

    /// The applications to which the section has led.
    fn select_applications(&self, section: &ReviewSection) -> SubjectSet {
        let is_reached = |subject: &ReviewSubject| {
            let mut reached = section.paths.iter().filter_map(|path| path.application.as_ref());
            matches!(subject, ReviewSubject::Application(id) if reached.any(|(client, _)| client == id))
        };

        let subjects = self.review.settings.list_subjects().filter(|(subject, _)| is_reached(subject));
        subjects.fold(SubjectSet::default(), |all, (_, bit)| all.with(bit))
    }

    fn is_on_its_way(&self, id: ReviewItemId) -> Result<bool, Rejection> {
        let item = store::find_item(self.rows, self.account, self.review.id, id)?;
        let removed_at = item.and_then(|item| item.removed_at);
        Ok(self.queued.contains(&id.holder)
            && removed_at.is_some_and(|at| at <= self.now && self.now < at.plus(DEACTIVATION_PATIENCE)))
    }

    fn list_unrecorded(&self) -> Result<Vec<(Principal, FinalAccess)>, Rejection> {
        let mut unrecorded = Vec::new();
        for (holder, access) in &self.access {
            if store::read_access(self.rows, self.account, self.review.id, *holder)? != *access {
                unrecorded.push((*holder, *access));
            }
        }
        Ok(unrecorded)
    }
}

/// The last step has the outcome.
fn number_steps(done: u32, changes: Vec<CheckChange>, outcome: CheckOutcome) -> Vec<ReviewStep> {
    let unfinished = changes.into_iter().map(|change| (change, CheckOutcome::Unfinished));
    let all = unfinished.chain([(CheckChange::Nothing, outcome)]).zip(done + 1..);
    all.map(|((change, outcome), steps)| {
        ReviewStep::Check(CheckStep { reached: FinalCheck { steps, outcome }, change })
    })
    .collect()
}
