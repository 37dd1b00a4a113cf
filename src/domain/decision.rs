//! Decides whether a principal has a permission, optionally on a resource.
//!
//! [`decide`] is the only place that does. [`explain`] describes its result, and [`search`] confirms each candidate with it.
//!
//! # Why too many ancestors do not deny everything
//! Nothing overrules a binding, so ancestors can only add access. The root user, roles on `*`, and bindings on the resource or its
//! type hold whatever the ancestors are. Otherwise one move could lock the owner out of a resource.

mod candidates;
mod explanation;
pub mod search;

use crate::authority::permission::is_administrative;
use crate::binding::{Binding, Target};
use crate::{AccountId, Permission, Principal, Read, Rejection, Timestamp, effective, resource};
pub use explanation::{Explanation, MAX_NEAR_MISSES, MAX_REASONS, NearMiss, explain, list_reaching};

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
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    /// The root user may do everything.
    Root,
    /// A role grants the permission.
    Granted,
    NoRole,
    /// The principal is disabled or deleted, or never existed.
    Inactive,
    /// No role grants the permission without inheritance, and the resource has too many ancestors to inherit.
    TooManyAncestors,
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
        if is_administrative(permission.as_str()) { &[] } else { &self.targets }
    }

    /// Whether the binding grants `permission` here, provided that its role has it.
    pub fn applies(&self, binding: &Binding, permission: &Permission, now: Timestamp) -> bool {
        let on = &binding.key.on;
        (on.is_all() || self.targets_for(permission).contains(on)) && !binding.validity.has_expired(now)
    }
}

/// Answers a question. Callers must also ask [`crate::end_date::check`].
pub fn decide(facts: Facts<'_>, question: Question<'_>) -> Result<Decision, Rejection> {
    let Facts { rows, account, now } = facts;
    let Question { principal, permission, resource } = question;
    match principal.standing(rows, account) {
        Ok(standing) if standing.is_root => return Ok(Decision::Root),
        Ok(_) => {}
        Err(Rejection::NotFound(_)) => return Ok(Decision::Inactive),
        Err(other) => return Err(other),
    }
    if effective::give(rows, account, principal, permission.as_str())? {
        return Ok(Decision::Granted);
    }

    let reach = Reach::of(facts, resource)?;
    let targets = reach.targets_for(permission);
    if targets.is_empty() {
        return Ok(Decision::NoRole);
    }

    if effective::give_on(rows, account, principal, (permission.as_str(), targets), now)? {
        return Ok(Decision::Granted);
    }
    Ok(if reach.has_too_many_ancestors { Decision::TooManyAncestors } else { Decision::NoRole })
}
