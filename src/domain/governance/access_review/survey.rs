//! Finds whom to ask about the open items: the managers of each group or role, and administrators for what these cannot decide.

use std::collections::{BTreeMap, BTreeSet};

use super::reviewer::REMOVING_PERMISSIONS;
use super::store::{self, SectionTally};
use super::{AccessReview, ItemState, ReviewId, Reviewed, Reviewer};
use crate::authority::permission;
use crate::delegation::{self, MAX_MANAGERS, Manages};
use crate::mail::administrators;
use crate::rows::tables;
use crate::{AccountId, Principal, Read, Rejection, Timestamp, UserId, effective, operator, role};

#[derive(Default)]
pub(super) struct Survey {
    pub(super) reviewers: BTreeSet<UserId>,
    pub(super) unreviewable: u32,
}

/// The holders of a section's open items that have no reviewer so far. `None` stands for all.
type Uncovered = Option<BTreeSet<Principal>>;

/// The most holders of a role that are looked at.
const MAX_HOLDERS: usize = 100;

impl Survey {
    pub(super) fn of(
        rows: &dyn Read,
        account: AccountId,
        review: &AccessReview,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let mut managers = map_managers(rows, account)?;
        let mut administrators = list_administrators(rows, account)?;
        administrators.extend(as_user(review.created_by));
        let administrators = prepare(rows, account, administrators, now)?;

        let mut survey = Self::default();
        for tally in
            store::list_tallies(rows, account, review.id)?.into_iter().filter(|tally| tally.counts.open > 0)
        {
            let own = prepare(rows, account, managers.remove(&tally.reviewed).unwrap_or_default(), now)?;
            let mut uncovered = survey.ask(review.id, &tally, &own, None)?;
            if count(&tally, uncovered.as_ref()) > 0 {
                uncovered = survey.ask(review.id, &tally, &administrators, uncovered.as_ref())?;
            }
            survey.unreviewable += count(&tally, uncovered.as_ref());
        }
        Ok(survey)
    }

    /// Adds the candidates who can decide an item that was uncovered `before`, and returns those that remain.
    fn ask(
        &mut self,
        review: ReviewId,
        tally: &SectionTally,
        candidates: &[(UserId, Reviewer<'_>)],
        before: Option<&BTreeSet<Principal>>,
    ) -> Result<Uncovered, Rejection> {
        let mut uncovered = before.cloned();
        for (user, candidate) in candidates {
            if count(tally, uncovered.as_ref()) == 0 && self.reviewers.contains(user) {
                continue;
            }
            let Some(mut exceptions) = candidate.find_exceptions(review, tally)? else { continue };
            exceptions.retain(|holder, state| {
                *state == ItemState::Open && before.is_none_or(|all| all.contains(holder))
            });

            let mut left: BTreeSet<Principal> = exceptions.into_keys().collect();
            if count(tally, Some(&left)) < count(tally, before) {
                self.reviewers.insert(*user);
            }
            left.retain(|holder| uncovered.as_ref().is_none_or(|all| all.contains(holder)));
            uncovered = Some(left);
        }
        Ok(uncovered)
    }
}

fn count(tally: &SectionTally, uncovered: Option<&BTreeSet<Principal>>) -> u32 {
    uncovered.and_then(|holders| u32::try_from(holders.len()).ok()).unwrap_or(tally.counts.open)
}

fn prepare(
    rows: &dyn Read,
    account: AccountId,
    users: BTreeSet<UserId>,
    now: Timestamp,
) -> Result<Vec<(UserId, Reviewer<'_>)>, Rejection> {
    users
        .into_iter()
        .map(|user| Ok((user, Reviewer::of_principal(rows, account, Principal::User(user), now)?)))
        .collect()
}

/// The active managers of all groups and roles. Asking for each group would read all roles for each.
fn map_managers(
    rows: &dyn Read,
    account: AccountId,
) -> Result<BTreeMap<Reviewed, BTreeSet<UserId>>, Rejection> {
    let mut managers: BTreeMap<Reviewed, BTreeSet<UserId>> = BTreeMap::new();
    for (key, row) in tables::ROLE_MANAGES.scan(rows, account, &[], None, usize::MAX)? {
        let Manages::Named { roles, groups } = row.value else { continue };
        let holders = effective::holders_of(rows, account, &role::name_in(&key, 0)?, MAX_HOLDERS)?;
        let active = holders.into_iter().filter(|(holder, _)| holder.standing(rows, account).is_ok());
        let users: Vec<UserId> = active.filter_map(|(holder, _)| as_user(holder)).collect();

        for reviewed in groups.into_iter().map(Reviewed::Group).chain(roles.into_iter().map(Reviewed::Role)) {
            let known = managers.entry(reviewed).or_default();
            let room = MAX_MANAGERS.saturating_sub(known.len());
            known.extend(users.iter().copied().take(room));
        }
    }
    Ok(managers)
}

/// The users who may be able to decide the items of a section.
pub(super) fn list_candidates(
    rows: &dyn Read,
    account: AccountId,
    reviewed: &Reviewed,
) -> Result<BTreeSet<UserId>, Rejection> {
    let mut users = list_administrators(rows, account)?;
    match reviewed {
        Reviewed::Group(id) => users.extend(delegation::list_managers(rows, account, *id)?),
        Reviewed::Role(_) => users.extend(map_managers(rows, account)?.remove(reviewed).unwrap_or_default()),
        Reviewed::Application(_) | Reviewed::Operator | Reviewed::Everyone(_) => {}
    }
    Ok(users)
}

fn list_administrators(rows: &dyn Read, account: AccountId) -> Result<BTreeSet<UserId>, Rejection> {
    let mut users = administrators::list(rows, account, permission::EVERYTHING)?;
    for one in REMOVING_PERMISSIONS {
        users.extend(administrators::list(rows, account, one)?);
    }
    if account == AccountId::DEFAULT {
        users.extend(operator::list(rows)?.into_iter().map(|(user, _)| user));
    }
    Ok(users)
}

const fn as_user(principal: Principal) -> Option<UserId> {
    if let Principal::User(user) = principal { Some(user) } else { None }
}
