//! Reads the items of a new review, and divides them into steps.

use super::{
    AccessReview, ItemBatch, ItemState, LastListed, MAX_ITEMS, ReviewItem, ReviewSection, ReviewStep,
    Reviewed, scope, steps,
};
use crate::authority::is_allowed;
use crate::effective::Mfa;
use crate::offboarding::last_use;
use crate::{AccountId, Principal, Read, Rejection, Timestamp, end_date, lockout};

/// How many items, last uses and paths end a step.
const STEP_WEIGHT: usize = 200;

/// The steps that list all items behind `after`, and then open the review.
pub(super) fn plan(
    rows: &dyn Read,
    account: AccountId,
    review: &AccessReview,
    mut after: LastListed,
    now: Timestamp,
) -> Result<Vec<ReviewStep>, Rejection> {
    let start = after.clone();
    let mut room = MAX_ITEMS.saturating_sub(review.counts.total() as usize);
    let mut found = Vec::new();

    for section in scope::list_sections(rows, account, &review.settings)? {
        let last_holder = match &start {
            Some((reviewed, _)) if section.reviewed < *reviewed => continue,
            Some((reviewed, holder)) if section.reviewed == *reviewed => Some(holder),
            Some(_) | None => None,
        };
        let holders = section.reviewed.list_holders(rows, account, last_holder, room + 1)?;
        room = room.checked_sub(holders.len()).ok_or_else(|| scope::too_large(&review.settings))?;

        let items = holders.into_iter().map(|holder| read_item(rows, account, &section, holder, now));
        found.push(ItemBatch { items: items.collect::<Result<_, _>>()?, section });
    }

    let mut planned = Vec::new();
    for batches in divide(found) {
        let last = steps::find_last(&batches);
        planned.push(ReviewStep::List { after, batches });
        after = last;
    }
    planned.push(ReviewStep::List { after, batches: Vec::new() });
    Ok(planned)
}

/// The batches of each step.
pub(super) fn divide(found: Vec<ItemBatch>) -> Vec<Vec<ItemBatch>> {
    let mut pages = Vec::new();
    let mut page = Vec::new();
    let mut weight = 0;

    for ItemBatch { section, items: all } in found {
        let mut items = Vec::new();
        for item in all {
            weight += 1 + item.last_uses.len();
            items.push(item);

            if weight + section.paths.len() >= STEP_WEIGHT {
                page.push(ItemBatch { section: section.clone(), items: std::mem::take(&mut items) });
                pages.push(std::mem::take(&mut page));
                weight = 0;
            }
        }
        if !items.is_empty() {
            weight += section.paths.len();
            page.push(ItemBatch { section, items });
        }
    }

    if !page.is_empty() {
        pages.push(page);
    }
    pages
}

pub(super) fn read_item(
    rows: &dyn Read,
    account: AccountId,
    section: &ReviewSection,
    holder: Principal,
    now: Timestamp,
) -> Result<ReviewItem, Rejection> {
    let (granted_at, granted_by) = section.reviewed.find_origin(rows, account, holder)?;
    let mut item = ReviewItem {
        holder,
        is_active: is_allowed(holder.standing(rows, account).map(drop))?,
        mfa: None,
        last_sign_in: None,
        last_uses: Vec::new(),
        granted_at,
        granted_by,
        expires_at: None,
        state: ItemState::Open,
        verdict: None,
        removed_at: None,
    };
    if let Reviewed::Group(group) = &section.reviewed {
        item.expires_at = end_date::of_member(rows, account, *group, &holder)?;
    }

    // The deleted root user of a closed account keeps its grants.
    if let Principal::User(user) = holder
        && holder.exists(rows, account)?
    {
        item.mfa = Some(Mfa::of(rows, account, user, now)?);
        item.last_sign_in = lockout::find(rows, account, user)?.last_success;
        for (client, _) in section.paths.iter().filter_map(|path| path.application.as_ref()) {
            item.last_uses
                .extend(last_use::find(rows, account, user, client)?.map(|at| (client.clone(), at)));
        }
    }
    Ok(item)
}
