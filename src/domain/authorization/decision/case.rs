//! The steps of a decision about an active principal: the limits of its token, its roles, and the conditions.

use std::borrow::Cow;

use super::{Decision, Facts, Question, Reach, TokenFacts, Verdict};
use crate::access_policy::PolicyState;
use crate::binding::Target;
use crate::condition::evaluation::Evaluator;
use crate::condition::{self, Condition, ConditionResult};
use crate::organization::{self, leaving};
use crate::{Rejection, RoleName, effective, membership, role};

pub(crate) struct Case<'c> {
    pub(crate) facts: Facts<'c>,
    pub(crate) question: Question<'c>,
    pub(super) reach: Reach,
    is_root: bool,
}

impl<'c> Case<'c> {
    /// `None` if the principal is not active.
    pub(super) fn open(facts: Facts<'c>, question: Question<'c>) -> Result<Option<Self>, Rejection> {
        let is_root = match question.principal.standing(facts.rows, facts.account) {
            Ok(standing) => standing.is_root,
            Err(Rejection::NotFound(_)) => return Ok(None),
            Err(other) => return Err(other),
        };
        Ok(Some(Self { facts, question, reach: Reach::of(facts, question.resource)?, is_root }))
    }

    pub(super) fn judge(&self) -> Result<Verdict, Rejection> {
        let token = self.question.inputs.token.as_deref();
        if token.is_some_and(|token| !self.is_in_reach(token)) {
            return Ok(Decision::WrongOrganization.into());
        }
        let by_roles = self.decide_by_roles()?;
        if !by_roles.is_allowed() {
            return Ok(by_roles.into());
        }
        // After the roles, because a scope goes with its role.
        if token.is_some_and(|token| !token.has_scope_for(self.question.permission)) {
            return Ok(Decision::InsufficientScope.into());
        }

        let mut evaluator = Evaluator::new(self);
        let mut enforced = Vec::new();
        let mut reported = Vec::new();
        for condition in self.list_conditions()? {
            if !evaluator.holds(&condition)? {
                if condition.is_enforced() { &mut enforced } else { &mut reported }.push(condition.name);
            }
        }

        Ok(if enforced.is_empty() {
            Verdict { decision: by_roles, failed: reported }
        } else {
            Verdict { decision: Decision::ConditionFailed, failed: enforced }
        })
    }

    pub(super) fn explain_conditions(&self) -> Result<Vec<ConditionResult>, Rejection> {
        let mut evaluator = Evaluator::new(self);
        self.list_conditions()?.into_iter().map(|condition| evaluator.explain(condition)).collect()
    }

    pub(super) fn decide_by_roles(&self) -> Result<Decision, Rejection> {
        let Facts { rows, account, now } = self.facts;
        let Question { principal, permission, inputs, .. } = self.question;
        let is_confined = inputs.confinement().is_some();
        if self.is_root && !is_confined {
            return Ok(Decision::Root);
        }

        let targets = self.reach.targets_for(permission);
        let counted = self.select_counted(targets)?;
        let is_granted = if is_confined {
            let grants = |name: &RoleName| role::grants(rows, account, name, permission.as_str());
            effective::has_binding_on(rows, account, principal, counted.iter(), now, grants)?
        } else {
            effective::give_on(rows, account, principal, (permission.as_str(), &counted), now)?
        };
        if is_granted {
            return Ok(Decision::Granted);
        }

        let is_cut =
            self.reach.has_too_many_ancestors && self.reach.inherits(permission) && !targets.is_empty();
        Ok(if is_cut { Decision::TooManyAncestors } else { Decision::NoRole })
    }

    /// Whether the principal has the role on `*`, or on a target that reaches the resource.
    pub(crate) fn has_role(&self, name: &RoleName) -> Result<bool, Rejection> {
        let Facts { rows, account, now } = self.facts;
        let principal = self.question.principal;
        let everywhere = self.question.inputs.confinement().is_none().then(Target::all);
        if everywhere.is_some() && membership::is_member(rows, account, principal, name) {
            return Ok(true);
        }

        let counted = self.select_counted(&self.reach.targets)?;
        effective::has_binding_on(rows, account, principal, counted.iter().chain(&everywhere), now, |one| {
            one == name
        })
    }

    /// Those of the targets whose bindings count for this principal and token.
    pub(super) fn select_counted<'t>(&self, targets: &'t [Target]) -> Result<Cow<'t, [Target]>, Rejection> {
        let Facts { rows, account, .. } = self.facts;
        let mut counted = Cow::Borrowed(targets);
        if leaving::is_purging(rows, account, self.question.principal, &self.reach.targets)? {
            counted.to_mut().retain(|on| !on.is_single());
        }

        let Some(organization) = self.question.inputs.confinement() else { return Ok(counted) };
        let mut within = Vec::new();
        for on in counted.iter() {
            if leaving::is_within(rows, account, on, organization)? {
                within.push(on.clone());
            }
        }
        Ok(Cow::Owned(within))
    }

    fn is_in_reach(&self, token: &TokenFacts) -> bool {
        let mut targets = self.reach.targets.iter();
        if let Some(own) = token.organization {
            return targets.any(|on| organization::id_in(on) == Some(own));
        }

        let Facts { rows, account, .. } = self.facts;
        // One may be among the ancestors that were not read.
        let is_unknown = self.reach.has_too_many_ancestors && organization::groups::are_used(rows, account);
        !is_unknown && !targets.any(|on| organization::is_named_by(rows, account, on))
    }

    fn list_conditions(&self) -> Result<Vec<Condition>, Rejection> {
        let Question { permission, inputs, .. } = self.question;
        let mut conditions = condition::list_covering(self.facts.rows, self.facts.account, permission)?;

        if let Some(draft) = &inputs.draft {
            conditions.retain(|stored| stored.name != draft.name);
            if draft.covers(permission) {
                conditions.insert(0, Condition { state: PolicyState::Enforced, ..Condition::clone(draft) });
            }
        }
        Ok(conditions)
    }
}
