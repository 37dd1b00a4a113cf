//! Why a question has its decision: the bindings that grant the permission, or those that nearly do.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Case, Decision, Facts, Question, Reach};
use crate::binding::{self, Filter, Grantee, Target};
use crate::condition::ConditionResult;
use crate::effective::{self, Grant};
use crate::group::nested;
use crate::{Principal, Rejection, RoleName, role};

/// The most bindings that are listed as reasons.
pub const MAX_REASONS: usize = 100;
pub const MAX_NEAR_MISSES: usize = 10;
/// The most bindings of a principal that are searched for near misses on other resources.
const MAX_SEARCHED: usize = 20_000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    pub decision: Decision,
    /// Not empty for [`Decision::Granted`], and only for that. The principal's own bindings come first.
    pub allowed_by: Vec<Grant>,
    /// Whether more bindings grant the permission than are listed.
    pub is_truncated: bool,
    /// If no role grants the permission: what comes close, the closest first.
    pub closest: Vec<NearMiss>,
    /// The conditions of the permission, whatever the roles of an active principal say.
    pub conditions: Vec<ConditionResult>,
}

/// Something that has the permission, but does not grant it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NearMiss {
    /// The binding would apply, but has expired.
    Expired(Grant),
    /// The binding reaches the resource, but the permission is administrative, or the binding is on an ancestor and the
    /// permission is not of the resource's type.
    NotInherited(Grant),
    /// The binding is on a target that does not reach the resource.
    Elsewhere(Grant),
    /// No listed binding gives the principal this role.
    Role(RoleName),
}

impl NearMiss {
    pub const fn grant(&self) -> Option<&Grant> {
        match self {
            Self::Expired(grant) | Self::NotInherited(grant) | Self::Elsewhere(grant) => Some(grant),
            Self::Role(_) => None,
        }
    }

    pub const fn role(&self) -> &RoleName {
        match self {
            Self::Expired(grant) | Self::NotInherited(grant) | Self::Elsewhere(grant) => {
                &grant.binding.key.role
            }
            Self::Role(role) => role,
        }
    }
}

/// Decides like [`super::decide`], and gives the reasons.
pub fn explain(facts: Facts<'_>, question: Question<'_>) -> Result<Explanation, Rejection> {
    let mut explanation = Explanation {
        decision: Decision::Inactive,
        allowed_by: Vec::new(),
        is_truncated: false,
        closest: Vec::new(),
        conditions: Vec::new(),
    };
    let Some(case) = Case::open(facts, question)? else { return Ok(explanation) };

    let decision = case.judge()?.decision;
    explanation.decision = decision;
    explanation.conditions = case.explain_conditions()?;
    if !matches!(decision, Decision::Granted | Decision::NoRole | Decision::TooManyAncestors) {
        return Ok(explanation);
    }

    let reach = &case.reach;
    let roles = role::which_hold(facts.rows, facts.account, question.permission.as_str())?;
    let mut reaching = list_reaching(facts, question.principal, reach)?;
    reaching.retain(|grant| roles.contains(&grant.binding.key.role));
    if question.inputs.confinement().is_some() {
        let counted = case.select_counted(&reach.targets)?;
        reaching.retain(|grant| counted.contains(&grant.binding.key.on));
    }

    if decision.is_allowed() {
        reaching.retain(|grant| reach.applies(&grant.binding, question.permission, facts.now));
        explanation.is_truncated = reaching.len() > MAX_REASONS;
        reaching.truncate(MAX_REASONS);
        explanation.allowed_by = reaching;
    } else {
        explanation.closest = list_near_misses(facts, question, (reach, reaching), roles)?;
    }
    Ok(explanation)
}

/// The bindings of the principal and its groups on `*` and within reach, also expired ones. Those on other resources may be any
/// number, and are not read.
pub fn list_reaching(
    facts: Facts<'_>,
    principal: &Principal,
    reach: &Reach,
) -> Result<Vec<Grant>, Rejection> {
    let groups = Arc::new(nested::all_grantees_of(facts.rows, facts.account, principal)?);
    let inherited =
        groups.ids().map(Grantee::Group).filter(|group| binding::has_any(facts.rows, facts.account, group));

    let mut grants = Vec::new();
    for grantee in std::iter::once(Grantee::Principal(*principal)).chain(inherited) {
        for on in reach.targets.iter().cloned().chain([Target::all()]) {
            let filter = Filter { grantee: Some(grantee), role: None, on: Some(on) };
            let found = binding::list(facts.rows, facts.account, &filter, None, usize::MAX)?;
            grants.extend(found.into_iter().map(|binding| Grant { binding, groups: Arc::clone(&groups) }));
        }
    }
    Ok(grants)
}

fn list_near_misses(
    facts: Facts<'_>,
    question: Question<'_>,
    (reach, reaching): (&Reach, Vec<Grant>),
    mut roles: BTreeSet<RoleName>,
) -> Result<Vec<NearMiss>, Rejection> {
    let targets = reach.targets_for(question.permission);
    let (expired, barred): (Vec<_>, Vec<_>) =
        reaching.into_iter().partition(|grant| targets.contains(&grant.binding.key.on));
    let mut misses: Vec<_> = expired.into_iter().map(NearMiss::Expired).collect();
    misses.extend(barred.into_iter().map(NearMiss::NotInherited));

    let mut others = effective::grants_of(facts.rows, facts.account, question.principal, MAX_SEARCHED)?;
    others.retain(|Grant { binding, .. }| {
        roles.contains(&binding.key.role)
            && !reach.targets.contains(&binding.key.on)
            && !binding.validity.has_expired(facts.now)
    });
    misses.extend(others.into_iter().map(NearMiss::Elsewhere));

    for miss in &misses {
        roles.remove(miss.role());
    }
    misses.extend(roles.into_iter().map(NearMiss::Role));
    misses.truncate(MAX_NEAR_MISSES);
    Ok(misses)
}
