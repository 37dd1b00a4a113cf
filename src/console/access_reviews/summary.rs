//! The name, state and progress of a review, for lists and headers.

use crate::api::openid::texts::{Texts, fill};
use crate::app::access_reviews::ShownReview;
use crate::domain::access_review::{ReviewDecision, ReviewEnding, ReviewPhase};
use crate::end_field;
use crate::page::Page;
use crate::time::Moment;

pub(crate) struct ReviewSummary {
    pub(crate) id: u64,
    pub(crate) name: String,
    pub(crate) due: Moment,
    pub(crate) is_open: bool,
    pub(crate) removes_undecided: bool,
    pub(crate) open: u32,
    pub(super) done: u32,
    pub(super) total: u32,
    pub(super) unreviewable: u32,
    pub(super) state: &'static str,
    pub(super) tone: &'static str,
}

impl ReviewSummary {
    pub(crate) fn new(page: &Page<'_>, shown: &ShownReview) -> Self {
        let ShownReview { review, counts, .. } = shown;
        let is_open = review.is_open(page.now());
        let (state, tone) = match review.phase {
            ReviewPhase::Listing(_) => ("Starting", "info"),
            ReviewPhase::Open if is_open => ("Open", "info"),
            ReviewPhase::Open | ReviewPhase::Closing(_) => ("Closing", "off"),
            ReviewPhase::Closed(ReviewEnding::Canceled, _) => ("Canceled", "off"),
            ReviewPhase::Closed(..) => ("Closed", "good"),
        };

        Self {
            id: review.id.0,
            name: review.settings.name.to_string(),
            due: end_field::show(page, review.settings.due_at),
            is_open,
            removes_undecided: review.settings.undecided == ReviewDecision::Remove,
            open: counts.open,
            done: counts.kept + counts.removed + counts.removal_pending,
            total: counts.total(),
            unreviewable: if is_open { review.unreviewable } else { 0 },
            state,
            tone,
        }
    }

    pub(crate) fn percent(&self) -> u32 {
        self.done * 100 / self.total.max(1)
    }

    pub(crate) fn describe_progress(&self, t: &Texts) -> String {
        fill(t.review_progress, &[("count", &self.done.to_string()), ("total", &self.total.to_string())])
    }
}
