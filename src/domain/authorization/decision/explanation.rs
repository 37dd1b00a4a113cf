//! Why a question has its decision: the bindings that grant the permission, or those that nearly do.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Decision, Facts, Question, Reach, decide};
use crate::binding::{self, Filter, Grantee, Target};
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
    /// If an active principal is denied: what comes close, the closest first.
    pub closest: Vec<NearMiss>,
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

/// Decides like [`decide`], and gives the reasons.
pub fn explain(facts: Facts<'_>, question: Question<'_>) -> Result<Explanation, Rejection> {
    let decision = decide(facts, question)?;
    let mut explanation =
        Explanation { decision, allowed_by: Vec::new(), is_truncated: false, closest: Vec::new() };
    if matches!(decision, Decision::Root | Decision::Inactive) {
        return Ok(explanation);
    }

    let reach = Reach::of(facts, question.resource)?;
    let roles = role::which_hold(facts.rows, facts.account, question.permission.as_str())?;
    let mut reaching = list_reaching(facts, question.principal, &reach)?;
    reaching.retain(|grant| roles.contains(&grant.binding.key.role));

    if decision.is_allowed() {
        reaching.retain(|grant| reach.applies(&grant.binding, question.permission, facts.now));
        explanation.is_truncated = reaching.len() > MAX_REASONS;
        reaching.truncate(MAX_REASONS);
        explanation.allowed_by = reaching;
    } else {
        explanation.closest = list_near_misses(facts, question, (&reach, reaching), roles)?;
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
