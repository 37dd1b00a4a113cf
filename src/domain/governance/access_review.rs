//! Access reviews: who has confirmed or removed each grant that leads to some applications, groups or administrative rights.
//!
//! An *item* is one direct grant. A *section* has the items that grant the same thing, and so have the same reviewers.
//!
//! # Why the leader does most of it
//! A review has up to 50,000 items. The leader reads them outside the log, and sends small [steps](ReviewStep). The rows say where
//! it has stopped, and a step that is repeated or outdated changes nothing.
//!
//! # Why items name users only by ID
//! The evidence of a closed review must keep its hash, and a deleted user's login must be erased. Audit records do the same.

mod command;
mod decisions;
mod final_access;
mod item;
pub(crate) mod kept_out;
mod listing;
mod plan;
pub(crate) mod rejected;
mod retention;
mod reviewed;
mod reviewer;
mod scope;
mod steps;
pub(crate) mod store;
mod subject;
mod survey;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::{AccountId, GroupId, Label, Lifetime, Principal, Read, Rejection, Rows, Timestamp, UserId};
pub use command::{AccessReviewCommand, may_run};
pub use decisions::{ItemDecision, MAX_COMMENT, MAX_DECISIONS, ReviewDecision, rehearse};
pub use final_access::{
    CheckChange, CheckOutcome, CheckStep, FinalAccess, FinalCheck, ItemNotes, has_notes, read_notes,
};
pub use item::{ItemCounts, ItemState, ItemVerdict, ReviewItem, ReviewItemId, ReviewPath, ReviewSection};
pub use plan::plan_steps;
pub use rejected::{RejectedGrant, list_pending_removals};
pub use retention::find_expired;
pub use reviewed::{GrantOwner, Reviewed};
pub use reviewer::{REMOVING_PERMISSIONS, Reviewer};
pub use scope::check_size;
pub use steps::{ItemBatch, ReviewStep};
pub use store::{find, find_item, list, list_active, list_items, read_section};
pub use subject::{ReviewSubject, SubjectSet};

/// Reviews are numbered from 1 in each account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ReviewId(pub u64);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessReview {
    pub id: ReviewId,
    pub settings: ReviewSettings,
    pub created_by: Principal,
    pub created_at: Timestamp,
    /// That of the command that has started it.
    pub first_revision: u64,
    pub phase: ReviewPhase,
    pub mailing: Mailing,
    pub sections: u32,
    pub counts: ItemCounts,
    /// The open items for which the leader has found no reviewer.
    pub unreviewable: u32,
    pub closed_at: Option<Timestamp>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReviewSettings {
    pub name: Label,
    pub applications: BTreeSet<ClientId>,
    pub groups: BTreeSet<GroupId>,
    pub administrators: bool,
    pub due_at: Timestamp,
    /// What happens to the group memberships that are open at `due_at`.
    pub undecided: ReviewDecision,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReviewPhase {
    Listing(LastListed),
    Open,
    /// The leader settles the open items, and then records who has access.
    Closing(ReviewEnding),
    /// With the SHA-256 of the CSV file, in hexadecimal. Nothing changes any more.
    Closed(ReviewEnding, String),
}

/// The grant after which the listing continues.
pub type LastListed = Option<(Reviewed, Principal)>;

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReviewEnding {
    Due,
    Early(Principal),
    /// By a restore, or because not all items could be listed.
    Canceled,
}

/// The next email to reviewers, with the last user who has got it. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mailing {
    Start(Option<UserId>),
    Reminder(Option<UserId>),
    Done,
}

/// The most reviews of an account that are not closed.
pub const MAX_ACTIVE: usize = 20;
pub const MAX_ITEMS: usize = 50_000;
/// The most applications, and the most groups, that a review names.
pub const MAX_NAMED: usize = 50;
const REMINDER_BEFORE: Lifetime = Lifetime::from_secs(3 * 86_400);

impl ReviewId {
    /// The review as audit records name it.
    pub fn target(self) -> String {
        format!("access-review/{}", self.0)
    }
}

impl AccessReview {
    /// The name in the API.
    pub const fn state_name(&self) -> &'static str {
        match self.phase {
            ReviewPhase::Listing(_) => "listing",
            ReviewPhase::Open => "open",
            ReviewPhase::Closing(ReviewEnding::Canceled) | ReviewPhase::Closed(ReviewEnding::Canceled, _) => {
                "canceled"
            }
            ReviewPhase::Closing(_) => "closing",
            ReviewPhase::Closed(..) => "closed",
        }
    }

    /// Whether it accepts decisions.
    pub fn is_open(&self, now: Timestamp) -> bool {
        self.phase == ReviewPhase::Open && now < self.settings.due_at
    }

    /// Whether the leader has work, even if nothing else in the account has changed.
    pub fn awaits_leader(&self, now: Timestamp) -> bool {
        match self.phase {
            ReviewPhase::Listing(_) | ReviewPhase::Closing(_) => true,
            ReviewPhase::Open => self.settings.due_at <= now || self.is_email_due(now),
            ReviewPhase::Closed(..) => false,
        }
    }

    pub fn sha256(&self) -> Option<&str> {
        if let ReviewPhase::Closed(_, sha256) = &self.phase { Some(sha256.as_str()) } else { None }
    }

    /// Who has ended it early.
    pub const fn closed_by(&self) -> Option<Principal> {
        match self.phase {
            ReviewPhase::Closing(ReviewEnding::Early(by))
            | ReviewPhase::Closed(ReviewEnding::Early(by), _) => Some(by),
            ReviewPhase::Listing(_)
            | ReviewPhase::Open
            | ReviewPhase::Closing(_)
            | ReviewPhase::Closed(..) => None,
        }
    }

    /// The settings of a review that starts `now` and lasts as long, without the applications and groups that are gone.
    pub fn repeat_settings(&self, rows: &dyn Read, account: AccountId, now: Timestamp) -> ReviewSettings {
        let mut settings = self.settings.clone();
        settings.due_at = now.plus(Lifetime(settings.due_at.0.saturating_sub(self.created_at.0)));
        settings.applications.retain(|id| tables::OPENID_CLIENT.has(rows, account, id.as_str().as_bytes()));
        settings.groups.retain(|id| crate::group::exists_any(rows, account, *id));
        settings
    }

    fn is_email_due(&self, now: Timestamp) -> bool {
        match self.mailing {
            Mailing::Start(_) => true,
            Mailing::Reminder(_) => self.is_due_soon(now),
            Mailing::Done => false,
        }
    }

    fn is_due_soon(&self, now: Timestamp) -> bool {
        self.settings.due_at <= now.plus(REMINDER_BEFORE)
    }

    fn is_removing(&self) -> bool {
        self.phase == ReviewPhase::Closing(ReviewEnding::Due)
            && self.settings.undecided == ReviewDecision::Remove
    }
}

/// The open reviews with items that nobody can review.
pub fn list_unreviewable(rows: &dyn Read, account: AccountId) -> Result<Vec<AccessReview>, Rejection> {
    let mut reviews = list_active(rows, account)?;
    reviews.retain(|review| review.phase == ReviewPhase::Open && review.unreviewable > 0);
    Ok(reviews)
}

/// Call this after a restore: the items are about grants that it has replaced.
pub(crate) fn cancel_all(rows: &mut dyn Rows, account: AccountId) -> Result<(), Rejection> {
    for review in list_active(rows, account)? {
        store::save(
            rows,
            account,
            &AccessReview { phase: ReviewPhase::Closing(ReviewEnding::Canceled), ..review },
        )?;
    }
    store::note_work(rows, account)
}
