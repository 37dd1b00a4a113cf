//! Who is eligible for a group, and the walk by which the guards count that as membership.
//!
//! Only eligibility without approval counts: otherwise an approver grants. Decisions about access never come here.
//!
//! # Why the guards follow chains, although activations do not
//! Whoever may extend an activation turns it into a membership, which makes its user eligible for the next group.

use std::collections::{BTreeMap, BTreeSet};

use super::settings::{self, parse_group};
use super::store::OpenIndex;
use crate::group::nested::{self, Reached};
use crate::rows::tables;
use crate::{AccountId, GroupId, Principal, Read, Rejection, Timestamp, UserId, end_date, group};

/// The steps from a group to those whose rights its members have, or can get without anybody's decision.
pub(crate) struct GuardWalk<'r> {
    rows: &'r dyn Read,
    account: AccountId,
    has_eligible: bool,
}

impl<'r> GuardWalk<'r> {
    pub(crate) fn new(rows: &'r dyn Read, account: AccountId) -> Self {
        Self { rows, account, has_eligible: tables::ELIGIBLE_GROUP.count(rows, account, &[], 1) > 0 }
    }

    /// The groups that contain the group, and those for which it is eligible.
    pub(crate) fn parents_of(&self, group: GroupId) -> Result<Vec<GroupId>, Rejection> {
        let mut parents = nested::parents_of(self.rows, self.account, group)?;
        parents.extend(self.targets_of(group)?);
        Ok(parents)
    }

    /// Like [`nested::all_groups_of`]. Only users activate.
    pub(crate) fn all_groups_of(&self, principal: &Principal) -> Result<Reached, Rejection> {
        if !matches!(principal, Principal::User(_)) {
            return nested::all_groups_of(self.rows, self.account, principal);
        }
        self.above_any(group::groups_of(self.rows, self.account, principal)?)
    }

    /// Like [`nested::above_any`].
    pub(crate) fn above_any(&self, groups: Vec<GroupId>) -> Result<Reached, Rejection> {
        nested::walk(groups, |one| self.parents_of(one))
    }

    /// If not, this walk is that of nested groups.
    pub(crate) const fn has_eligible(&self) -> bool {
        self.has_eligible
    }

    /// Whether the principal can activate administrative rights.
    pub(crate) fn reaches_administration(&self, principal: &Principal) -> Result<bool, Rejection> {
        if !self.has_eligible || !matches!(principal, Principal::User(_)) {
            return Ok(false);
        }
        let activatable = self.list_activatable(&self.all_groups_of(principal)?)?;
        Ok(!group::select_administrative(self.rows, self.account, activatable)?.is_empty())
    }

    /// The groups for which one of these is eligible itself.
    pub(crate) fn list_activatable(&self, groups: &Reached) -> Result<BTreeSet<GroupId>, Rejection> {
        let mut activatable = BTreeSet::new();
        for one in groups.ids() {
            activatable.extend(self.targets_of(one)?);
        }
        Ok(activatable)
    }

    fn targets_of(&self, group: GroupId) -> Result<Vec<GroupId>, Rejection> {
        if !self.has_eligible {
            return Ok(Vec::new());
        }
        nested::neighbors(&tables::ELIGIBLE_GROUP, self.rows, self.account, group)
    }
}

/// The groups that one user may activate now.
#[derive(Default)]
pub(crate) struct Activatable {
    /// Each with a group that makes the user eligible.
    through: BTreeMap<GroupId, GroupId>,
    standing: Reached,
}

impl Activatable {
    pub(crate) fn read(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Self, Rejection> {
        let walk = GuardWalk::new(rows, account);
        if !walk.has_eligible {
            return Ok(Self::default());
        }

        let standing = all_standing_groups(rows, account, user)?;
        let mut through = BTreeMap::new();
        for eligible in standing.ids() {
            through.extend(walk.targets_of(eligible)?.into_iter().map(|target| (target, eligible)));
        }
        through.retain(|target, _| !group::is_member(rows, account, *target, &Principal::User(user)));
        Ok(Self { through, standing })
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = GroupId> + '_ {
        self.through.keys().copied()
    }

    pub(crate) fn contains(&self, group: GroupId) -> bool {
        self.through.contains_key(&group)
    }

    /// From one of the user's own groups to one that is eligible for `group`.
    pub(crate) fn find_chain(&self, group: GroupId) -> Option<Vec<GroupId>> {
        self.through.get(&group).map(|eligible| self.standing.path(*eligible))
    }
}

/// Whether the user may request or activate the group.
pub fn is_eligible(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    group: GroupId,
) -> Result<bool, Rejection> {
    let Some(settings) = settings::of(rows, account, group)? else { return Ok(false) };
    Ok(is_enabled(rows, account, user)? && settings.admits(&all_standing_groups(rows, account, user)?))
}

/// If the membership is an activation: the time at which end dates take the last of its eligibility away.
pub(crate) fn find_end(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
    member: &Principal,
) -> Result<Option<Timestamp>, Rejection> {
    let Principal::User(user) = *member else { return Ok(None) };
    if !OpenIndex::Activations.has(rows, account, user, group) {
        return Ok(None);
    }

    let named = Vec::from_iter(settings::list_activating(rows, account, group)?);
    let eligible = nested::walk(named, |one| nested::children_of(rows, account, one))?;
    let mut last = None;
    for own in list_standing_groups(rows, account, user)?.into_iter().filter(|one| eligible.contains(*one)) {
        let Some(date) = end_date::of_member(rows, account, own, member)? else { return Ok(None) };
        last = last.max(Some(date));
    }
    Ok(last)
}

/// The eligible group, and the one that it may activate, in a key of `ELIGIBLE_GROUP`.
pub(crate) fn parse_key(key: &[u8]) -> Result<(GroupId, GroupId), Rejection> {
    Ok((parse_group(key.first_chunk())?, parse_group(key.last_chunk())?))
}

pub(super) fn is_enabled(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    Ok(crate::user::find(rows, account, user)?.is_some_and(|row| row.value.is_active()))
}

/// The user's own groups without the activated ones, which make nobody eligible.
pub(super) fn list_standing_groups(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Vec<GroupId>, Rejection> {
    let mut groups = group::groups_of(rows, account, &Principal::User(user))?;
    groups.retain(|group| !OpenIndex::Activations.has(rows, account, user, *group));
    Ok(groups)
}

pub(super) fn all_standing_groups(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Reached, Rejection> {
    nested::above_any(rows, account, list_standing_groups(rows, account, user)?)
}
