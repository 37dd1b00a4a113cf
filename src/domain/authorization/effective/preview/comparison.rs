//! Compares what one principal has before and after a change.
//!
//! The groups and roles of the principal only select the applications and permissions that are at stake. Whether the principal
//! has one is always answered by the function that decides it.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use super::holdings::{BoundRole, Holdings};
use super::written::{Application, Exemption, Written, permissions_of};
use super::{Privilege, Sides, Way};
use crate::authority::permission::is_administrative;
use crate::binding::{Grantee, Target};
use crate::decision::{Facts, Reach};
use crate::group::{self, nested};
use crate::openid::access::Access;
use crate::{GroupId, Permission, Principal, Read, Rejection, RoleName, effective, operator, role, user};

#[derive(Clone, PartialEq, Eq)]
pub(super) enum Outcome {
    Gained,
    Lost,
    GainedEligibility,
    LostEligibility,
    Kept(Way),
}

pub(super) type Outcomes = Vec<(Privilege, Outcome)>;

pub(super) struct Comparison<'c> {
    sides: Sides<'c>,
    written: &'c Written,
    /// The outcomes for permissions, by the roles before and after. Many principals have the same roles.
    known: BTreeMap<[Vec<BoundRole>; 2], Outcomes>,
    has_time: &'c dyn Fn() -> bool,
    has_stopped: Cell<bool>,
}

/// One principal on both sides.
struct Case<'c> {
    principal: &'c Principal,
    before: Holdings,
    after: Holdings,
    /// The groups and roles to which the principal loses a way. It may have another.
    cut_groups: BTreeSet<GroupId>,
    cut_roles: BTreeSet<BoundRole>,
}

/// The most entries of [`Comparison::known`].
const MAX_KNOWN: usize = 1_000;

impl<'c> Comparison<'c> {
    pub(super) const fn new(sides: Sides<'c>, written: &'c Written, has_time: &'c dyn Fn() -> bool) -> Self {
        Self { sides, written, known: BTreeMap::new(), has_time, has_stopped: Cell::new(false) }
    }

    /// Whether the time is over. A single principal can have enough permissions and resources for minutes of work.
    pub(super) fn must_stop(&self) -> bool {
        self.has_stopped.set(self.has_stopped.get() || !(self.has_time)());
        self.has_stopped.get()
    }

    /// Whether no outcome was left out for lack of time.
    pub(super) const fn is_complete(&self) -> bool {
        !self.has_stopped.get()
    }

    pub(super) const fn sides(&self) -> Sides<'c> {
        self.sides
    }

    /// Compares rows that differ from its own only in the principal's memberships.
    pub(super) fn compare_on(
        &mut self,
        sides: Sides<'_>,
        principal: &Principal,
    ) -> Result<Outcomes, Rejection> {
        let mut other = Comparison::new(sides, self.written, self.has_time);
        other.known = std::mem::take(&mut self.known);
        let outcomes = other.compare(principal);

        self.has_stopped.set(self.has_stopped.get() || other.has_stopped.get());
        self.known = other.known;
        outcomes
    }

    pub(super) fn compare(&mut self, principal: &Principal) -> Result<Outcomes, Rejection> {
        let case = self.read_case(principal)?;
        let mut outcomes = case.compare_roles();
        outcomes.extend(self.written.exemptions.iter().filter_map(|one| case.compare_exemption(one)));

        let mut is_root = false;
        if let Principal::User(id) = principal {
            is_root =
                user::find(self.sides.before, self.sides.account, *id)?.is_some_and(|row| row.value.is_root);
            for application in self.written.applications.iter().take_while(|_| !self.must_stop()) {
                outcomes.extend(self.compare_application(&case, application)?);
            }
            for provisioned in self.written.provisioned.iter().take_while(|_| !self.must_stop()) {
                outcomes.extend(provisioned.compare(self.sides, *id)?);
            }
        }

        // The root user has every permission, with any role.
        if !is_root && self.changes_permissions(&case) {
            outcomes.extend(self.compare_administration(&case)?);
            outcomes.extend(self.recall_permissions(&case)?);
        }
        Ok(outcomes)
    }

    fn read_case<'p>(&self, principal: &'p Principal) -> Result<Case<'p>, Rejection> {
        let Sides { account, now, .. } = self.sides;
        let before = Holdings::read(self.sides.before, account, principal, now)?;
        let after = Holdings::read(self.sides.after, account, principal, now)?;

        let mut left = group::groups_of(self.sides.before, account, principal)?;
        left.retain(|id| !group::is_member(self.sides.after, account, *id, principal));
        let unnested = self.written.unnested.iter().filter(|(_, inner)| before.groups.contains(*inner));
        left.extend(unnested.map(|(outer, _)| *outer));
        let cut_groups: BTreeSet<_> = nested::above_any(self.sides.before, account, left)?.ids().collect();

        let is_cut = |role: &BoundRole, grantee: &Grantee| {
            matches!(grantee, Grantee::Group(id) if cut_groups.contains(id))
                || after.roles.get(role).is_none_or(|remaining| !remaining.contains(grantee))
        };
        let cut_roles = before
            .roles
            .iter()
            .filter(|(role, grantees)| grantees.iter().any(|grantee| is_cut(role, grantee)))
            .map(|(role, _)| role.clone())
            .collect();
        Ok(Case { principal, before, after, cut_groups, cut_roles })
    }

    fn compare_application(
        &self,
        case: &Case<'_>,
        application: &Application,
    ) -> Result<Option<(Privilege, Outcome)>, Rejection> {
        let Sides { before, after, account, .. } = self.sides;
        if application.before.everyone && application.after.everyone {
            return Ok(None);
        }

        let is_cut = case.is_cut_from(&application.before)
            || application.removed.admits(before, account, case.principal)?.is_some();
        if !is_cut && application.added == Access::default() && !case.is_newly_named_by(&application.after) {
            return Ok(None);
        }

        let had = application.before.admits(before, account, case.principal)?.is_some();
        let way =
            application.after.admits(after, account, case.principal)?.map(|entry| case.after.way_by(entry));
        let privilege =
            || Privilege::Application { name: application.name.clone(), id: application.id.clone() };
        Ok(Outcome::of(had, way, is_cut).map(|outcome| (privilege(), outcome)))
    }

    fn changes_permissions(&self, case: &Case<'_>) -> bool {
        !case.before.roles.keys().eq(case.after.roles.keys())
            || case.after.roles.keys().any(|(_, name)| self.written.roles.contains_key(name))
    }

    fn compare_administration(&self, case: &Case<'_>) -> Result<Option<(Privilege, Outcome)>, Rejection> {
        let was = self.is_administrator(self.sides.before, case.principal)?;
        let is = self.is_administrator(self.sides.after, case.principal)?;
        let outcome = if is { Outcome::Gained } else { Outcome::Lost };
        Ok((was != is).then_some((Privilege::Administration, outcome)))
    }

    fn is_administrator(&self, rows: &dyn Read, principal: &Principal) -> Result<bool, Rejection> {
        let account = self.sides.account;
        if operator::rights(rows, account, principal)?.is_some() {
            return Ok(true);
        }

        for name in effective::roles_of(rows, account, principal)? {
            if role::is_administrative(rows, account, &name)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn recall_permissions(&mut self, case: &Case<'_>) -> Result<Outcomes, Rejection> {
        let roles = [&case.before, &case.after].map(|side| side.roles.keys().cloned().collect::<Vec<_>>());
        if let Some(outcomes) = self.known.get(&roles) {
            return Ok(outcomes.clone());
        }

        let outcomes = self.compare_permissions(case)?;
        if self.known.len() < MAX_KNOWN {
            self.known.insert(roles, outcomes.clone());
        }
        Ok(outcomes)
    }

    fn compare_permissions(&self, case: &Case<'_>) -> Result<Outcomes, Rejection> {
        let Sides { before, after, account, .. } = self.sides;
        let withdrawn = self.list_at_stake(before, &case.before, &case.after)?;
        let offered = self.list_at_stake(after, &case.after, &case.before)?;

        let mut outcomes = Vec::new();
        for permission in withdrawn.union(&offered).take_while(|_| !self.must_stop()) {
            let had = effective::give(before, account, case.principal, permission.as_str())?;
            let has = effective::give(after, account, case.principal, permission.as_str())?;

            if had || has {
                let grants = |(on, name): &&BoundRole| {
                    on.is_all() && role::grants(after, account, name, permission.as_str())
                };
                let way = case.after.roles.keys().find(grants).map(|(_, name)| Way::Role(name.clone()));
                let outcome = Outcome::of(had, way, withdrawn.contains(permission));
                outcomes.extend(outcome.map(|outcome| (Privilege::Permission(permission.clone()), outcome)));
            } else if !is_administrative(permission.as_str()) {
                outcomes.extend(self.compare_on_resources(case, permission)?);
            }
        }
        Ok(outcomes)
    }

    /// The permissions that the roles on one side list, unless the same role lists them on the other side too.
    fn list_at_stake(
        &self,
        rows: &dyn Read,
        side: &Holdings,
        other: &Holdings,
    ) -> Result<BTreeSet<Permission>, Rejection> {
        let mut at_stake = BTreeSet::new();
        for role @ (_, name) in side.roles.keys() {
            if !other.roles.contains_key(role) {
                at_stake.extend(permissions_of(rows, self.sides.account, name)?);
            } else if let Some(changed) = self.written.roles.get(name) {
                at_stake.extend(changed & &permissions_of(rows, self.sides.account, name)?);
            }
        }
        Ok(at_stake)
    }

    /// A principal can gain a permission on one resource, and lose it on another.
    fn compare_on_resources(&self, case: &Case<'_>, permission: &Permission) -> Result<Outcomes, Rejection> {
        let Sides { before, after, account, now } = self.sides;
        let has_on = |rows: &dyn Read, on: &Target| {
            let reach = Reach::of(Facts { rows, account, now }, Some(on))?;
            let targets = reach.targets_covering(permission);
            effective::give_on(rows, account, case.principal, (permission.as_str(), targets), now)
        };

        let may_differ = |side: &Holdings, other: &Holdings| {
            side.roles
                .keys()
                .any(|role| !other.roles.contains_key(role) || self.written.roles.contains_key(&role.1))
        };
        let may_gain = may_differ(&case.after, &case.before);
        let may_lose = may_differ(&case.before, &case.after);

        let mut is_gained = false;
        let mut is_lost = false;
        let targets = &case.before.targets() | &case.after.targets();
        for on in targets.into_iter().take_while(|_| !self.must_stop()) {
            let had = has_on(before, on)?;
            let has = has_on(after, on)?;
            is_gained |= has && !had;
            is_lost |= had && !has;
            if is_gained == may_gain && is_lost == may_lose {
                break;
            }
        }

        let outcomes = [is_gained.then_some(Outcome::Gained), is_lost.then_some(Outcome::Lost)];
        let privilege = Privilege::ResourcePermission(permission.clone());
        Ok(outcomes.into_iter().flatten().map(|outcome| (privilege.clone(), outcome)).collect())
    }
}

impl Case<'_> {
    fn compare_roles(&self) -> Outcomes {
        let new = self.after.roles.keys().filter(|role| !self.before.roles.contains_key(*role));
        let outcomes = self.cut_roles.iter().chain(new).filter_map(|role| {
            let outcome = Outcome::of(self.before.roles.contains_key(role), self.after.way_to(role), true)?;
            let (on, name) = role.clone();
            Some((Privilege::Role { on, name }, outcome))
        });
        outcomes.collect()
    }

    fn compare_exemption(&self, exemption: &Exemption) -> Option<(Privilege, Outcome)> {
        let Exemption { policy, before, after } = exemption;
        let mut earlier = before.iter().filter(|id| self.before.groups.contains(**id)).peekable();
        let had = earlier.peek().is_some();
        let is_cut = earlier.any(|id| self.cut_groups.contains(id) || !after.contains(id));

        let way = after.iter().find(|id| self.after.groups.contains(**id)).map(|id| self.after.way_into(*id));
        Outcome::of(had, way, is_cut).map(|outcome| (Privilege::Exemption(policy.clone()), outcome))
    }

    /// Whether the principal loses a way to a group or a role that the rule names.
    fn is_cut_from(&self, rule: &Access) -> bool {
        rule.groups.iter().any(|id| self.cut_groups.contains(id))
            || rule.roles.iter().any(|name| self.cut_roles.contains(&everywhere(name)))
    }

    /// Whether the principal gets a group or a role that the rule names.
    fn is_newly_named_by(&self, rule: &Access) -> bool {
        let is_new =
            |role: BoundRole| self.after.roles.contains_key(&role) && !self.before.roles.contains_key(&role);
        rule.groups.iter().any(|id| self.after.groups.contains(*id) && !self.before.groups.contains(*id))
            || rule.roles.iter().map(everywhere).any(is_new)
    }
}

impl Outcome {
    /// `way` is how the principal has the privilege afterwards. `is_cut` says that it loses a way to it.
    fn of(had: bool, way: Option<Way>, is_cut: bool) -> Option<Self> {
        match way {
            Some(way) if had => is_cut.then_some(Self::Kept(way)),
            Some(_) => Some(Self::Gained),
            None => had.then_some(Self::Lost),
        }
    }
}

fn everywhere(name: &RoleName) -> BoundRole {
    (Target::all(), name.clone())
}
