//! Remembers the grants that a reviewer has rejected, and that somebody else must remove or could bring back.
//!
//! The record outlasts its review. It ends when a later review keeps the grant, or when anything but a configuration grants it anew:
//! unchanged files are nobody's decision.

use serde::{Deserialize, Serialize};

use super::store::{REJECTED, ReviewPart};
use super::{AccessReview, GrantOwner, ItemState, ReviewId, ReviewSection, Reviewed, kept_out};
use crate::configuration::Object;
use crate::rows::tables::ACCESS_REVIEW_PART;
use crate::{AccountId, Context, Label, Principal, Read, Rejection, level};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RejectedGrant {
    pub review: ReviewId,
    pub review_name: Label,
    pub reviewed: Reviewed,
    /// That of the group, role or application during the review.
    pub name: String,
    pub holder: Principal,
}

impl RejectedGrant {
    /// The object under which configuration files list the grant, if they can.
    pub fn find_object(&self) -> Option<Object> {
        self.reviewed.find_object(self.holder)
    }

    pub fn find_owner(&self, rows: &dyn Read, account: AccountId) -> Result<Option<GrantOwner>, Rejection> {
        self.reviewed.find_owner(rows, account, self.holder)
    }
}

/// The rejected grants that pass `is_meant`, and that their holders have in these rows.
pub fn list_pending_removals(
    rows: &dyn Read,
    account: AccountId,
    is_meant: fn(&RejectedGrant) -> bool,
) -> Result<Vec<RejectedGrant>, Rejection> {
    let mut pending = Vec::new();
    for (_, row) in ACCESS_REVIEW_PART.scan(rows, account, REJECTED, None, usize::MAX)? {
        if let ReviewPart::Rejected(grant) = row.value
            && is_meant(&grant)
            && grant.reviewed.is_held(rows, account, grant.holder)?
        {
            pending.push(grant);
        }
    }
    Ok(pending)
}

/// Call this after a decision has put an item into this state.
pub(super) fn note_decision(
    context: &mut Context<'_>,
    review: &AccessReview,
    (section, holder): (&ReviewSection, Principal),
    state: ItemState,
) -> Result<(), Rejection> {
    let reviewed = &section.reviewed;
    let Some(edge) = reviewed.edge_key(holder).filter(|_| context.level >= level::FINAL_ACCESS) else {
        return Ok(());
    };
    let key = record_key(&edge);

    if state == ItemState::Kept {
        if ACCESS_REVIEW_PART.has(context.rows, context.account, &key) {
            ACCESS_REVIEW_PART.delete(context.rows, context.account, &key);
            kept_out::unmark(context, reviewed, holder)?;
        }
    } else if state == ItemState::RemovalPending || reviewed.find_object(holder).is_some() {
        let grant = RejectedGrant {
            review: review.id,
            review_name: review.settings.name.clone(),
            reviewed: reviewed.clone(),
            name: section.name.clone(),
            holder,
        };
        ACCESS_REVIEW_PART.put(context.rows, context.account, &key, &ReviewPart::Rejected(grant))?;
    }
    Ok(())
}

/// Call this with the keys of the grants that a command has made, and of those that it has removed.
pub(crate) fn note_edges(
    context: &mut Context<'_>,
    added: &[Vec<u8>],
    removed: &[Vec<u8>],
) -> Result<(), Rejection> {
    let account = context.account;
    if context.level < level::FINAL_ACCESS
        || (added.is_empty() && removed.is_empty())
        || ACCESS_REVIEW_PART.count(context.rows, account, REJECTED, 1) == 0
    {
        return Ok(());
    }

    for (edges, is_added) in [(added, true), (removed, false)] {
        for key in edges.iter().map(|edge| record_key(edge)) {
            let found = ACCESS_REVIEW_PART.get(context.rows, account, &key)?.map(|row| row.value);
            let Some(ReviewPart::Rejected(grant)) = found else { continue };

            let is_needed = if is_added {
                matches!(grant.find_owner(context.rows, account)?, Some(GrantOwner::Configuration(_)))
            } else {
                grant.find_object().is_some()
            };
            if !is_needed {
                ACCESS_REVIEW_PART.delete(context.rows, account, &key);
            }
        }
    }
    Ok(())
}

fn record_key(edge: &[u8]) -> Vec<u8> {
    [REJECTED, edge].concat()
}
