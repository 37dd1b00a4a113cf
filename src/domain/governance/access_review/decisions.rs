//! Keeps and removes grants. Whoever may run the command that removes a grant decides about it, if independent of its holder.

use core::net::IpAddr;
use std::collections::BTreeSet;
use std::rc::Rc;

use serde::{Deserialize, Serialize};

use super::command::name_caller;
use super::reviewer::ItemMatter;
use super::store::ItemMark;
use super::{
    AccessReview, AccessReviewCommand, ItemState, ItemVerdict, ReviewId, ReviewItemId, ReviewPhase, kept_out,
    rejected, store,
};
use crate::apply::perform_next;
use crate::authority::{self, KnownRights, Me};
use crate::effective::preview::{self, Preview};
use crate::governance::independence::{Decider, Independence, Tie};
use crate::rows::overlay::{Changes, Overlay};
use crate::{Action, Command, Context, Noun, Read, Rejection, Reply, Timestamp};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemDecision {
    pub item: ReviewItemId,
    pub decision: ReviewDecision,
    pub comment: Option<String>,
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReviewDecision {
    Keep,
    Remove,
}

/// The most decisions of one command.
pub const MAX_DECISIONS: usize = 100;
/// In characters.
pub const MAX_COMMENT: usize = 500;

impl ReviewDecision {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Keep => "keep",
            Self::Remove => "remove",
        }
    }

    pub fn parse(field: &str, name: &str) -> Result<Self, Rejection> {
        let found = [Self::Keep, Self::Remove].into_iter().find(|decision| decision.name() == name);
        found.ok_or_else(|| Rejection::invalid(field, "must be `keep` or `remove`"))
    }
}

impl AccessReviewCommand {
    /// Checks the input, so that nothing oversized reaches the log.
    pub fn decide(review: ReviewId, items: Vec<ItemDecision>) -> Result<Self, Rejection> {
        check(&items)?;
        Ok(Self::Decide { review, items })
    }
}

/// Runs a command with decisions on a copy of the rows. Returns the new states of its items, and who loses what.
///
/// # Errors
/// Whatever would reject the command.
pub fn rehearse(
    base: &dyn Read,
    now: Timestamp,
    command: &Command,
    address: Option<IpAddr>,
    has_time: &dyn Fn() -> bool,
) -> Result<(Vec<ItemState>, Preview), Rejection> {
    let Action::AccessReview(AccessReviewCommand::Decide { review, items }) = &command.action else {
        return Err(Rejection::UnknownCommand);
    };

    let mut changes = Changes::default();
    let mut after = Overlay { base, changes: &mut changes, revision: u64::MAX };
    crate::apply_from(&mut after, now, u64::MAX, command, address)?;

    let mut states = Vec::new();
    for one in items {
        states.extend(store::find_item(&after, command.account, *review, one.item)?.map(|item| item.state));
    }
    Ok((states, preview::of_changes(base, &changes, command.account, now, has_time)?))
}

/// It does not read the items: a caller who is denied must not learn who has one.
pub(super) fn authorize(me: &Me<'_>, review: ReviewId, items: &[ItemDecision]) -> Result<(), Rejection> {
    check(items)?;
    store::existing(me.rows(), me.account(), review)?;

    for ItemDecision { item, .. } in items {
        let reviewed = store::read_section(me.rows(), me.account(), review, item.section)?.reviewed;
        me.may(&reviewed.build_removal(me.rows(), me.account(), Some(item.holder))?)?;
        if item.holder == *me.principal() {
            return Err(own_item());
        }
    }
    Ok(())
}

pub(super) fn decide(
    context: &mut Context<'_>,
    id: ReviewId,
    items: &[ItemDecision],
) -> Result<Reply, Rejection> {
    let self_decided = check_independence(context, id, items)?;

    let mut review = store::existing(context.rows, context.account, id)?;
    if matches!(review.phase, ReviewPhase::Listing(_)) {
        return Err(Rejection::Misplaced(
            "the review is still listing its items; try again in a few seconds".to_owned(),
        ));
    }
    if !review.is_open(context.at) {
        return Err(Rejection::AlreadyDecided);
    }

    let mut known = Rc::default();
    for one in items {
        known = decide_item(context, &mut review, (one, self_decided.contains(&one.item)), known)?;
    }
    store::save(context.rows, context.account, &review)?;
    Ok(Reply::Done)
}

/// Returns the items that the caller may decide, although it may be their holder. It judges all before a removal changes any rights.
fn check_independence(
    context: &Context<'_>,
    review: ReviewId,
    items: &[ItemDecision],
) -> Result<BTreeSet<ReviewItemId>, Rejection> {
    let (rows, account, now) = (&*context.rows, context.account, context.at);
    let decider = Decider::new(rows, account, (name_caller(context.caller)?, context.caller.session()), now)?;

    let mut self_decided = BTreeSet::new();
    for ItemDecision { item, .. } in items {
        let reviewed = &store::read_section(rows, account, review, item.section)?.reviewed;
        match decider.judge(&ItemMatter { rows, account, reviewed, holder: item.holder, now })? {
            Independence::Independent => {}
            Independence::SelfDecided => self_decided.extend([*item]),
            Independence::Barred(Tie::SubjectBehindDecider) => return Err(own_item()),
            Independence::Barred(Tie::DeciderBehindSubject) => {
                let needed = "another reviewer, who has neither invited the holder nor set its credentials";
                return Err(Rejection::Forbidden(needed.to_owned()));
            }
        }
    }
    Ok(self_decided)
}

fn decide_item(
    context: &mut Context<'_>,
    review: &mut AccessReview,
    (one, is_self_decided): (&ItemDecision, bool),
    mut known: Rc<KnownRights>,
) -> Result<Rc<KnownRights>, Rejection> {
    let account = context.account;
    let holder = one.item.holder;
    let section = store::read_section(context.rows, account, review.id, one.item.section)?;
    let reviewed = &section.reviewed;
    let removal = reviewed.build_removal(context.rows, account, Some(holder))?;
    // Unlike `Me::may`, this also judges the kind of session.
    authority::authorize(context.rows, account, context.caller, &removal, &known)?;

    let found = store::find_item(context.rows, account, review.id, one.item)?;
    let mut item = found.ok_or(Rejection::NotFound(Noun::ReviewItem))?;
    if item.verdict.is_some() && item.state != ItemState::Open {
        return Err(Rejection::AlreadyDecided);
    }
    // A grant that has ended meanwhile must not fail the other decisions.
    if item.state != ItemState::Open {
        return Ok(known);
    }
    if !reviewed.is_held(context.rows, account, holder)? {
        store::move_item(context, review, reviewed, item, ItemState::Removed)?;
        return Ok(known);
    }

    let state = if one.decision == ReviewDecision::Keep {
        ItemState::Kept
    } else if reviewed.is_managed_elsewhere(context.rows, account, holder)? {
        ItemState::RemovalPending
    } else {
        known = perform_next(context, &removal, known)?;
        ItemState::Removed
    };
    // Also for a pending removal, which may come after the review has closed.
    if one.decision == ReviewDecision::Remove {
        kept_out::mark(context, reviewed, holder)?;
    }
    rejected::note_decision(context, review, (&section, holder), state)?;
    ItemMark::SelfDecided.set(context, review.id, one.item, is_self_decided)?;

    let by = Some(name_caller(context.caller)?);
    item.verdict =
        Some(ItemVerdict { decision: one.decision, by, at: context.at, comment: one.comment.clone() });
    store::move_item(context, review, reviewed, item, state)?;
    Ok(known)
}

fn own_item() -> Rejection {
    Rejection::Forbidden("another reviewer, whose credentials the holder has not set".to_owned())
}

fn check(items: &[ItemDecision]) -> Result<(), Rejection> {
    if items.is_empty() || items.len() > MAX_DECISIONS {
        return Err(Rejection::invalid("items", "must have 1 to 100 decisions"));
    }
    if items.iter().map(|one| one.item).collect::<BTreeSet<_>>().len() < items.len() {
        return Err(Rejection::invalid("items", "must name each item once"));
    }

    let is_hidden = |letter: char| letter.is_control() && !letter.is_ascii_whitespace();
    let mut comments = items.iter().filter_map(|one| one.comment.as_deref());
    if comments.any(|text| text.chars().count() > MAX_COMMENT || text.contains(is_hidden)) {
        return Err(Rejection::invalid(
            "comment",
            "must have at most 500 characters, and no control characters",
        ));
    }
    Ok(())
}
