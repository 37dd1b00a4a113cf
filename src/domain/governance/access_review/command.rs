//! The commands of access reviews, and who may send them.

use serde::{Deserialize, Serialize};

use super::{
    AccessReview, ItemCounts, ItemDecision, MAX_ACTIVE, Mailing, ReviewEnding, ReviewId, ReviewPhase,
    ReviewSettings, ReviewStep, decisions, retention, scope, steps, store,
};
use crate::authority::{self, Caller, Me, permission, system_only};
use crate::rule::{Callers, Effect, Rule, Spec};
use crate::{AccountId, Action, Context, Principal, Read, Rejection, Reply, audit, level};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AccessReviewCommand {
    /// It cannot count the items, so call [`check_size`](super::check_size) first.
    Start(ReviewSettings),
    Decide {
        review: ReviewId,
        items: Vec<ItemDecision>,
    },
    /// Ends a review early, and removes nothing.
    Close {
        review: ReviewId,
    },
    Advance {
        review: ReviewId,
        step: ReviewStep,
    },
    /// Deletes some rows of the review that was closed first, if it has expired.
    DeleteExpired,
}

/// Above this, no review starts. Deleting the oldest instead would let its creator destroy evidence.
const MAX_KEPT_ITEMS: u64 = 500_000;

impl Rule for AccessReviewCommand {
    fn spec(&self) -> Spec {
        let spec = match self {
            // It writes its own record, which has the new ID.
            Self::Start(_) => Spec::new(level::ACCESS_REVIEWS, Callers::SignedIn).unaudited(),
            Self::Decide { .. } | Self::Close { .. } => Spec::new(level::ACCESS_REVIEWS, Callers::SignedIn),
            Self::Advance { step: ReviewStep::Check(_), .. } => {
                Spec::new(level::FINAL_ACCESS, Callers::System).unaudited()
            }
            Self::Advance { .. } | Self::DeleteExpired => {
                Spec::new(level::ACCESS_REVIEWS, Callers::System).unaudited()
            }
        };
        spec.standalone("access reviews have commands of their own")
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::Start(_) | Self::Close { .. } => {
                me.need(permission::READ_USERS)?;
                me.need(permission::WRITE_GROUPS)?;
                me.manage_all()
            }
            Self::Decide { review, items } => decisions::authorize(me, *review, items),
            Self::Advance { .. } | Self::DeleteExpired => Err(system_only()),
        }
    }

    /// None of them grants anything.
    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(false)
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        Vec::new()
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Start(settings) => start(context, settings),
            Self::Decide { review, items } => decisions::decide(context, *review, items),
            Self::Close { review } => close(context, *review),
            Self::Advance { review, step } => steps::advance(context, *review, step),
            Self::DeleteExpired => retention::delete_expired(context),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::Decide { review, .. } => ("access-review.decide", review.target()),
            Self::Close { review } => ("access-review.end", review.target()),
            Self::Start(_) | Self::Advance { .. } | Self::DeleteExpired => ("", String::new()),
        }
    }
}

/// Rejects a caller who may not start and close reviews.
pub fn may_run(rows: &dyn Read, account: AccountId, caller: &Caller) -> Result<(), Rejection> {
    let any = AccessReviewCommand::Close { review: ReviewId(0) };
    authority::may(rows, account, caller, &Action::AccessReview(any))
}

/// The evidence must name somebody, so the cluster itself cannot act.
pub(super) fn name_caller(caller: &Caller) -> Result<Principal, Rejection> {
    let Caller::SignedIn { principal, .. } = caller else {
        return Err(Rejection::Forbidden("a user or a service account".to_owned()));
    };
    Ok(*principal)
}

fn start(context: &mut Context<'_>, settings: &ReviewSettings) -> Result<Reply, Rejection> {
    let created_by = name_caller(context.caller)?;
    scope::check_settings(context.rows, context.account, settings, context.at)?;
    if store::list_active(context.rows, context.account)?.len() >= MAX_ACTIVE {
        return Err(Rejection::LimitReached {
            what: "open access reviews".to_owned(),
            limit: MAX_ACTIVE as u64,
        });
    }

    let ledger = store::update_ledger(context, |ledger| ledger.last_id += 1)?;
    if ledger.kept_items >= MAX_KEPT_ITEMS {
        let what = "items of closed access reviews within the audit retention".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_KEPT_ITEMS });
    }

    let review = AccessReview {
        id: ReviewId(ledger.last_id),
        settings: settings.clone(),
        created_by,
        created_at: context.at,
        first_revision: context.revision,
        phase: ReviewPhase::Listing(None),
        mailing: Mailing::Start(None),
        sections: 0,
        counts: ItemCounts::default(),
        unreviewable: 0,
        closed_at: None,
    };
    store::save(context.rows, context.account, &review)?;
    store::mark_active(context, review.id)?;

    audit::append_new_review(context, &review)?;
    Ok(Reply::Done)
}

fn close(context: &mut Context<'_>, id: ReviewId) -> Result<Reply, Rejection> {
    let mut review = store::existing(context.rows, context.account, id)?;
    let ending = match review.phase {
        // A part of the items must not pass for a whole review.
        ReviewPhase::Listing(_) => ReviewEnding::Canceled,
        ReviewPhase::Open => ReviewEnding::Early(name_caller(context.caller)?),
        ReviewPhase::Closing(_) | ReviewPhase::Closed(..) => return Err(Rejection::AlreadyDecided),
    };

    review.phase = ReviewPhase::Closing(ending);
    store::save(context.rows, context.account, &review)?;
    Ok(Reply::Done)
}
