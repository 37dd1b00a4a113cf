//! Decides whether a principal has a permission, optionally on a resource.
//!
//! [`judge`] is the only place that does. [`explain`] describes its result, and [`search`] confirms each candidate with it.
//! A role must grant the permission, and all its enforced [conditions](crate::condition) must hold, also for the root user.
//!
//! # Why only the permissions of the resource's type are inherited
//! A move requires `TYPE:*`, and cannot walk the bindings of the new parent. If `pay:out` were inherited too, whoever has it on one
//! invoice could make that the parent of all others.
//!
//! # Why too many ancestors do not deny everything
//! Nothing overrules a binding, so ancestors can only add access. The root user, roles on `*`, and bindings on the resource or its
//! type hold whatever the ancestors are. Otherwise one move could lock the owner out of a resource.

mod candidates;
mod case;
mod explanation;
mod inputs;
pub mod search;
pub mod subject;

use crate::authority::permission::{EVERYTHING, is_administrative};
use crate::binding::{Binding, Target};
use crate::condition::ConditionName;
use crate::{AccountId, Permission, Principal, Read, Rejection, Timestamp, resource};
pub(crate) use case::Case;
pub use explanation::{Explanation, MAX_NEAR_MISSES, MAX_REASONS, NearMiss, explain, list_reaching};
pub use inputs::{Inputs, Properties, TokenFacts};

/// The rows that decide, and the time by which bindings expire.
#[derive(Clone, Copy)]
pub struct Facts<'a> {
    pub rows: &'a dyn Read,
    pub account: AccountId,
    pub now: Timestamp,
}

/// May the principal do this?
#[derive(Clone, Copy, Debug)]
pub struct Question<'a> {
    pub principal: &'a Principal,
    /// The whole permission: see [`Target::permission`].
    pub permission: &'a Permission,
    /// Without it, only roles on `*` count.
    pub resource: Option<&'a Target>,
    pub inputs: &'a Inputs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    /// The root user needs no role.
    Root,
    /// A role grants the permission.
    Granted,
    NoRole,
    /// The principal is disabled or deleted, or never existed.
    Inactive,
    /// No role grants the permission without inheritance, and the resource has too many ancestors to inherit.
    TooManyAncestors,
    /// The principal has the permission, but an enforced condition does not hold.
    ConditionFailed,
    /// The resource is not in the organization of the token, or is in one although the token has none.
    WrongOrganization,
    /// The token lacks a scope.
    InsufficientScope,
}

/// A decision, with what its audit record says about conditions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub decision: Decision,
    /// The conditions that have denied. If the decision allows, those that would have denied, were they enforced.
    pub failed: Vec<ConditionName>,
}

impl From<Decision> for Verdict {
    fn from(decision: Decision) -> Self {
        Self { decision, failed: Vec::new() }
    }
}

impl Decision {
    pub const fn is_allowed(self) -> bool {
        matches!(self, Self::Root | Self::Granted)
    }

    /// The stable code for clients.
    pub const fn code(self) -> &'static str {
        match self {
            Self::Root => "root_user",
            Self::Granted => "granted",
            Self::NoRole => "no_role",
            Self::Inactive => "inactive_subject",
            Self::TooManyAncestors => "limit_reached",
            Self::ConditionFailed => "condition_failed",
            Self::WrongOrganization => "wrong_organization",
            Self::InsufficientScope => "insufficient_scope",
        }
    }
}

/// The targets other than `*` whose bindings reach a resource. The default is that of a question without a resource.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reach {
    /// The resource and its ancestors, nearest first, each followed by its type if that is new.
    pub targets: Vec<Target>,
    /// The resource has too many ancestors, so none of them is among the targets.
    pub has_too_many_ancestors: bool,
}

impl Reach {
    pub fn of(facts: Facts<'_>, resource: Option<&Target>) -> Result<Self, Rejection> {
        let Some(resource) = resource else { return Ok(Self::default()) };
        let ancestors = resource::ancestors_of(facts.rows, facts.account, resource)?;
        let has_too_many_ancestors = ancestors.is_none();

        let mut targets = Vec::new();
        for target in std::iter::once(resource.clone()).chain(ancestors.unwrap_or_default()) {
            let whole_type = target.whole_type();
            targets.push(target);
            let whole_type = whole_type.filter(|whole| !targets.contains(whole));
            targets.extend(whole_type);
        }
        Ok(Self { targets, has_too_many_ancestors })
    }

    /// The targets whose bindings can grant this permission: none for an administrative one.
    pub fn targets_for(&self, permission: &Permission) -> &[Target] {
        if is_administrative(permission.as_str()) { &[] } else { self.targets_covering(permission) }
    }

    /// The targets whose bindings grant all that a role's permission covers, apart from administrative permissions.
    pub fn targets_covering(&self, permission: &Permission) -> &[Target] {
        if self.inherits(permission) {
            return &self.targets;
        }

        // The resource and its type come first.
        let own = self.targets.iter().take_while(|target| target.is_single()).count() + 1;
        self.targets.get(..own).unwrap_or_default()
    }

    /// What a role's permission grants here by a binding on `on`. A `*` that is not inherited stays, and stands for all
    /// permissions of applications.
    pub fn narrow(&self, on: &Target, held: Permission) -> Option<Permission> {
        let is_everything = held.as_str() == EVERYTHING;
        let targets = if is_everything { self.targets_covering(&held) } else { self.targets_for(&held) };
        if on.is_all() || targets.contains(on) {
            return Some(held);
        }

        let inherited = Permission::parse(&format!("{}:*", self.targets.first()?.kind()?)).ok()?;
        (held.covers(inherited.as_str()) && self.targets_for(&inherited).contains(on)).then_some(inherited)
    }

    /// Whether the permission is among `TYPE:*` of the resource.
    fn inherits(&self, permission: &Permission) -> bool {
        let kind = self.targets.first().and_then(Target::kind);
        kind.and_then(|kind| permission.as_str().strip_prefix(kind)).is_some_and(|rest| rest.starts_with(':'))
    }

    /// Whether the binding grants `permission` here, provided that its role has it.
    pub fn applies(&self, binding: &Binding, permission: &Permission, now: Timestamp) -> bool {
        let on = &binding.key.on;
        (on.is_all() || self.targets_for(permission).contains(on)) && !binding.validity.has_expired(now)
    }
}

/// Answers a question. Callers must also ask [`crate::end_date::check`].
pub fn judge(facts: Facts<'_>, question: Question<'_>) -> Result<Verdict, Rejection> {
    Case::open(facts, question)?.map_or(Ok(Decision::Inactive.into()), |case| case.judge())
}

/// The decision of [`judge`].
pub fn decide(facts: Facts<'_>, question: Question<'_>) -> Result<Decision, Rejection> {
    judge(facts, question).map(|verdict| verdict.decision)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::binding::{BindingKey, Grantee, Validity};
    use crate::{GroupId, RoleName};

    #[test]
    fn a_binding_applies_where_it_reaches_until_it_expires() {
        let reach =
            Reach { targets: vec![Target::parse("record/1").unwrap()], has_too_many_ancestors: false };
        let permission = Permission::parse("iam:users:read").unwrap();
        let applies = |on: &str, now: u64| {
            let grantee = Grantee::Group(GroupId::new(uuid::Uuid::nil()));
            let key =
                BindingKey { grantee, on: Target::parse(on).unwrap(), role: RoleName::parse("r").unwrap() };
            let validity = Validity { created_at: Timestamp(0), expires_at: Some(Timestamp(5)) };
            reach.applies(&Binding { key, validity }, &permission, Timestamp(now))
        };

        assert_eq!([applies("*", 4), applies("*", 5), applies("record/1", 4)], [true, false, false]);
    }

    #[test]
    fn a_permission_is_narrowed_to_what_its_binding_grants() {
        let targets = ["record/1", "record/*", "project/7"].map(|text| Target::parse(text).unwrap()).to_vec();
        let reach = Reach { targets, has_too_many_ancestors: false };

        for (on, held, expected) in [
            ("*", "iam:users:read", Some("iam:users:read")),
            ("record/1", "iam:users:read", None),
            ("record/1", "*", Some("*")),
            ("record/*", "pay:out", Some("pay:out")),
            ("project/7", "record:read", Some("record:read")),
            ("project/7", "*", Some("record:*")),
            ("project/7", "project:*", None),
            ("project/8", "*", None),
        ] {
            let granted = reach.narrow(&Target::parse(on).unwrap(), Permission::parse(held).unwrap());
            assert_eq!(granted.as_ref().map(Permission::as_str), expected, "{held} on {on}");
        }
    }
}
