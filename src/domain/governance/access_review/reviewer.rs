//! The items of one reviewer. No review stores its reviewers: they are whoever may remove a grant now.
//!
//! Rights are the same for all items of a section, except those of the root user and of whoever the reviewer is not independent of.
//! So counts read no other item, unless the section is administrative.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::command::name_caller;
use super::store::{self, SectionTally};
use super::{AccessReview, ItemCounts, ItemState, ReviewId, ReviewItemId, Reviewed, survey};
use crate::authority::{self, Caller, KnownRights, Me, permission};
use crate::governance::independence::{Decider, Matter};
use crate::{
    AccountId, Action, Principal, Read, Rejection, SessionId, Timestamp, UserId, account, delegation, level,
    operator,
};

pub struct Reviewer<'r> {
    rows: &'r dyn Read,
    account: AccountId,
    principal: Principal,
    decider: Decider<'r>,
    now: Timestamp,
    root: Option<Principal>,
    may: MayRun<'r>,
}

/// The item of one holder.
pub(super) struct ItemMatter<'r> {
    pub(super) rows: &'r dyn Read,
    pub(super) account: AccountId,
    pub(super) reviewed: &'r Reviewed,
    pub(super) holder: Principal,
    pub(super) now: Timestamp,
}

type MayRun<'r> = Box<dyn Fn(&Action) -> bool + 'r>;

/// The holders whose items in a section a reviewer may not decide, with the states of these.
pub(super) type Exceptions = BTreeMap<Principal, ItemState>;

/// Without one of these, a principal can remove only what it manages by name.
pub const REMOVING_PERMISSIONS: [&str; 3] =
    [permission::WRITE_GROUPS, permission::ASSIGN_ROLES, permission::WRITE_CLIENTS];

impl<'r> Reviewer<'r> {
    /// With the rights of one request.
    pub fn of_caller(
        rows: &'r dyn Read,
        account: AccountId,
        caller: Caller,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let principal = name_caller(&caller)?;
        let session = caller.session();
        Self::new(
            rows,
            account,
            (principal, session),
            now,
            Box::new(authority::prepare_decisions(rows, account, caller)),
        )
    }

    /// Outside of a session, so no access policy applies. A disabled principal may do nothing.
    pub fn of_principal(
        rows: &'r dyn Read,
        account: AccountId,
        principal: Principal,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let known: Rc<KnownRights> = Rc::default();
        let may = move |action: &Action| {
            Me::of(rows, account, &principal).is_ok_and(|me| me.knowing(&known).may(action).is_ok())
        };
        Self::new(rows, account, (principal, None), now, Box::new(may))
    }

    /// The creator of a review, in whose name it removes members at its due date.
    pub(super) fn of_creator(
        rows: &'r dyn Read,
        account: AccountId,
        review: &AccessReview,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let AccessReview { created_by: principal, created_at, .. } = *review;
        let known: Rc<KnownRights> = Rc::default();
        let may = move |action: &Action| {
            Me::of_author(rows, account, &principal, created_at)
                .is_ok_and(|me| me.knowing(&known).may(action).is_ok())
        };
        Ok(Self { may: Box::new(may), ..Self::of_principal(rows, account, principal, now)? })
    }

    fn new(
        rows: &'r dyn Read,
        account: AccountId,
        (principal, session): (Principal, Option<SessionId>),
        now: Timestamp,
        may: MayRun<'r>,
    ) -> Result<Self, Rejection> {
        let root = account::find(rows, account)?.and_then(|row| row.value.root()).map(Principal::User);
        let decider = Decider::new(rows, account, (principal, session), now)?;
        Ok(Self { rows, account, principal, decider, now, root, may })
    }

    pub fn may_decide(&self, reviewed: &Reviewed, holder: Principal) -> Result<bool, Rejection> {
        let matter = ItemMatter { rows: self.rows, account: self.account, reviewed, holder, now: self.now };
        Ok(self.may_remove(reviewed, Some(holder))? && !self.decider.judge(&matter)?.is_barred())
    }

    /// Its items in one review.
    pub fn count_items(&self, review: ReviewId) -> Result<ItemCounts, Rejection> {
        let mut counts = ItemCounts::default();
        for tally in self.list_candidates(review, None)? {
            self.add_section(review, &tally, &mut counts)?;
        }
        Ok(counts)
    }

    /// Its open items in all open reviews, counted up to `most`.
    pub fn count_open(&self, now: Timestamp, most: u32) -> Result<u32, Rejection> {
        let mut counts = ItemCounts::default();
        for review in store::list_active(self.rows, self.account)? {
            if !review.is_open(now) || review.counts.open == 0 {
                continue;
            }
            for tally in self.list_candidates(review.id, Some(ItemState::Open))? {
                self.add_section(review.id, &tally, &mut counts)?;
                if counts.open >= most {
                    return Ok(most);
                }
            }
        }
        Ok(counts.open)
    }

    /// At most `limit` of its items that follow `after`, ordered by section.
    pub fn list_items(
        &self,
        review: ReviewId,
        state: Option<ItemState>,
        after: Option<ReviewItemId>,
        limit: usize,
    ) -> Result<Vec<ReviewItemId>, Rejection> {
        let mut items = Vec::new();
        for tally in self.list_candidates(review, state)? {
            if items.len() >= limit {
                break;
            }
            if after.is_some_and(|id| tally.section < id.section) {
                continue;
            }
            let Some(exceptions) = self.find_exceptions(review, &tally)? else { continue };

            let start = after.filter(|id| id.section == tally.section);
            let most = (limit - items.len()).saturating_add(exceptions.len());
            let page = store::list_items(
                self.rows,
                self.account,
                review,
                (state, Some(tally.section)),
                start,
                most,
            )?;
            items.extend(page.into_iter().filter(|id| !exceptions.contains_key(&id.holder)));
        }
        items.truncate(limit);
        Ok(items)
    }

    pub(super) fn may_remove(
        &self,
        reviewed: &Reviewed,
        holder: Option<Principal>,
    ) -> Result<bool, Rejection> {
        Ok((self.may)(&reviewed.build_removal(self.rows, self.account, holder)?))
    }

    /// `None` if it may decide nothing in the section.
    pub(super) fn find_exceptions(
        &self,
        review: ReviewId,
        tally: &SectionTally,
    ) -> Result<Option<Exceptions>, Rejection> {
        if !self.may_remove(&tally.reviewed, None)? {
            return Ok(None);
        }

        let mut exceptions = Exceptions::new();
        for holder in self.list_doubtful(review, tally)? {
            let id = ReviewItemId { section: tally.section, holder };
            if let Some(item) = store::find_item(self.rows, self.account, review, id)?
                && !self.may_decide(&tally.reviewed, holder)?
            {
                exceptions.insert(holder, item.state);
            }
        }
        Ok(Some(exceptions))
    }

    /// The holders for whom its rights or its independence may differ from those for the others in the section.
    fn list_doubtful(
        &self,
        review: ReviewId,
        tally: &SectionTally,
    ) -> Result<BTreeSet<Principal>, Rejection> {
        let mut holders = self.decider.behind().clone();
        holders.extend(self.root);

        if tally.reviewed.is_administrative(self.rows, self.account)? {
            let filter = (None, Some(tally.section));
            for id in store::list_items(self.rows, self.account, review, filter, None, usize::MAX)? {
                holders.extend(self.decider.is_behind(id.holder)?.then_some(id.holder));
            }
        }
        Ok(holders)
    }

    fn add_section(
        &self,
        review: ReviewId,
        tally: &SectionTally,
        counts: &mut ItemCounts,
    ) -> Result<(), Rejection> {
        let Some(exceptions) = self.find_exceptions(review, tally)? else { return Ok(()) };
        for state in ItemState::ALL {
            counts.increase(state, tally.counts.get(state));
        }
        for state in exceptions.into_values() {
            counts.decrease(state);
        }
        Ok(())
    }

    /// The sections that may be its own and have an item in this state, in order.
    fn list_candidates(
        &self,
        review: ReviewId,
        state: Option<ItemState>,
    ) -> Result<Vec<SectionTally>, Rejection> {
        let mut tallies = Vec::new();
        if let Some(reach) = self.find_reach()? {
            for reviewed in &reach {
                tallies.extend(store::find_tally(self.rows, self.account, review, reviewed)?);
            }
        } else {
            tallies = store::list_tallies(self.rows, self.account, review)?;
        }

        tallies.retain(|tally: &SectionTally| state.is_none_or(|state| tally.counts.get(state) > 0));
        tallies.sort_unstable_by_key(|tally| tally.section);
        Ok(tallies)
    }

    /// All that it could remove at most. `None` if that can be anything.
    fn find_reach(&self) -> Result<Option<BTreeSet<Reviewed>>, Rejection> {
        for one in REMOVING_PERMISSIONS {
            if authority::holds(self.rows, self.account, &self.principal, one)? {
                return Ok(None);
            }
        }

        let managed = delegation::of_principal(self.rows, self.account, &self.principal)?;
        let operators =
            operator::rights(self.rows, self.account, &self.principal)?.map(|_| Reviewed::Operator);
        let groups = managed.groups.into_iter().map(Reviewed::Group);
        Ok(Some(groups.chain(managed.roles.into_iter().map(Reviewed::Role)).chain(operators).collect()))
    }
}

impl Matter for ItemMatter<'_> {
    fn subject(&self) -> Principal {
        self.holder
    }

    /// Nodes of earlier releases do not ask whether the reviewer is behind the holder.
    fn is_administrative(&self) -> Result<bool, Rejection> {
        Ok(level::of(self.rows)? >= level::INDEPENDENCE
            && self.reviewed.is_administrative(self.rows, self.account)?)
    }

    fn list_candidates(&self) -> Result<BTreeSet<UserId>, Rejection> {
        survey::list_candidates(self.rows, self.account, self.reviewed)
    }

    fn is_within_rights_of(&self, user: UserId) -> Result<bool, Rejection> {
        Reviewer::of_principal(self.rows, self.account, Principal::User(user), self.now)?
            .may_remove(self.reviewed, Some(self.holder))
    }
}
