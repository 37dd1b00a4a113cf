//! Lists who may do something, on which resources, and which actions.
//!
//! A search walks candidates in the order of their IDs, and asks [`decide`] about each. A page ends with a position in that order,
//! so the next page can read a newer revision: whatever is allowed throughout comes exactly once, and a revocation holds at once.
//! No node keeps state between pages.
//!
//! If the bindings lead to few candidates, only these are tried. Otherwise all are, and many of them are likely to be allowed.
//! Both orders are the same, so each page chooses for itself.

use std::ops::Bound;

use uuid::Uuid;

use super::{Facts, Inputs, Question, candidates, decide};
use crate::binding::Target;
use crate::rows::tables;
use crate::{Permission, Principal, Rejection, ServiceId, UserId, resource};

/// The most candidates that one page tries.
pub const MAX_CANDIDATES: usize = 10_000;

/// Which page a search returns.
#[derive(Clone, Debug)]
pub struct Paging {
    /// The `next` of the previous page; empty for the first.
    pub after: String,
    /// The most results.
    pub limit: usize,
    /// The most candidates; at least 1.
    pub budget: usize,
    /// The page ends early once this returns `false`. The cost of a candidate varies by a factor of 10,000.
    pub has_room: fn() -> bool,
}

impl Paging {
    pub const fn new(after: String, limit: usize) -> Self {
        Self { after, limit, budget: MAX_CANDIDATES, has_room: || true }
    }
}

/// A page of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found<T> {
    pub results: Vec<T>,
    /// The position after which the next page begins; `None` at the end. A page with few or no results can have one.
    pub next: Option<String>,
}

/// The principals that a search is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SubjectKind {
    User,
    ServiceAccount,
}

impl SubjectKind {
    fn with_id(self, id: Uuid) -> Principal {
        match self {
            Self::User => Principal::User(UserId::new(id)),
            Self::ServiceAccount => Principal::Service(ServiceId::new(id)),
        }
    }

    /// The ID of a principal of this kind.
    pub(super) fn id_of(self, principal: Principal) -> Option<Uuid> {
        match (self, principal) {
            (Self::User, Principal::User(id)) => Some(*id.uuid()),
            (Self::ServiceAccount, Principal::Service(id)) => Some(*id.uuid()),
            _ => None,
        }
    }
}

/// The principals that have the permission.
pub fn subjects(
    facts: Facts<'_>,
    kind: SubjectKind,
    (permission, resource): (&Permission, Option<&Target>),
    inputs: &Inputs,
    paging: &Paging,
) -> Result<Found<Principal>, Rejection> {
    let few = candidates::of_subjects(facts, kind, (permission, resource), paging.budget)?;
    let find_next = |after: &str| -> Result<Option<String>, Rejection> {
        let after = (!after.is_empty()).then(|| parse_id(after)).transpose()?;
        let next = match &few {
            Some(few) => {
                few.range((after.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded)).next().copied()
            }
            None => find_next_subject(facts, kind, after)?,
        };
        Ok(next.map(|id| id.to_string()))
    };

    fill_page(paging, find_next, |id| {
        let principal = kind.with_id(parse_id(id)?);
        let decision = decide(facts, Question { principal: &principal, permission, resource, inputs })?;
        Ok(decision.is_allowed().then_some(principal))
    })
}

/// The resources of a type on which the principal has the permission, among those that are registered, are a parent, or have a
/// binding.
pub fn resources(
    facts: Facts<'_>,
    (principal, permission): (&Principal, &Permission),
    kind: &str,
    inputs: &Inputs,
    paging: &Paging,
) -> Result<Found<Target>, Rejection> {
    let mut few = candidates::of_resources(facts, (principal, permission), kind, paging.budget)?;
    let find_next = |after: &str| match &mut few {
        Some(few) => few.find_next(facts, after),
        None => find_next_resource(facts, kind, after),
    };

    fill_page(paging, find_next, |id| {
        let resource = Target::resource(kind, id)?;
        let question = Question { principal, permission, resource: Some(&resource), inputs };
        let is_allowed = resource.is_single() && decide(facts, question)?.is_allowed();
        Ok(is_allowed.then_some(resource))
    })
}

/// The principal's permissions on a resource of the type `kind`, among those that some role names as `TYPE:…`.
pub fn actions(
    facts: Facts<'_>,
    principal: &Principal,
    (kind, resource): (&str, Option<&Target>),
    inputs: &Inputs,
    paging: &Paging,
) -> Result<Found<Permission>, Rejection> {
    let prefix = format!("{kind}:");
    let find_next = |after: &str| -> Result<Option<String>, Rejection> {
        let after = past(&prefix, after);
        let found =
            tables::PERMISSION_ROLE.scan(facts.rows, facts.account, prefix.as_bytes(), Some(&after), 1)?;
        let rest =
            found.first().and_then(|(key, _)| key.get(prefix.len()..)?.split(|byte| *byte == 0).next());
        Ok(rest.map(|rest| String::from_utf8_lossy(rest).into_owned()))
    };

    fill_page(paging, find_next, |action| {
        // `Shop::Order:read` is no action on a `Shop`.
        if action.starts_with(':') || action.contains('*') {
            return Ok(None);
        }
        let permission = Permission::parse(&format!("{prefix}{action}"))?;
        let decision = decide(facts, Question { principal, permission: &permission, resource, inputs })?;
        Ok(decision.is_allowed().then_some(permission))
    })
}

/// Tries one candidate after the other. A candidate is its position. A full page looks for one more result, so that the last page
/// is rarely an empty one.
fn fill_page<T>(
    paging: &Paging,
    mut find_next: impl FnMut(&str) -> Result<Option<String>, Rejection>,
    confirm: impl Fn(&str) -> Result<Option<T>, Rejection>,
) -> Result<Found<T>, Rejection> {
    let mut results = Vec::new();
    let mut position = paging.after.clone();
    let mut tried = 0;
    while let Some(candidate) = find_next(&position)? {
        if tried == paging.budget || (tried > 0 && !(paging.has_room)()) {
            return Ok(Found { results, next: Some(position) });
        }
        if let Some(result) = confirm(&candidate)? {
            if results.len() == paging.limit {
                return Ok(Found { results, next: Some(position) });
            }
            results.push(result);
        }
        position = candidate;
        tried += 1;
    }
    Ok(Found { results, next: None })
}

fn parse_id(position: &str) -> Result<Uuid, Rejection> {
    Uuid::parse_str(position).map_err(|_| Rejection::invalid("page.token", "is not from this search"))
}

fn find_next_subject(
    facts: Facts<'_>,
    kind: SubjectKind,
    after: Option<Uuid>,
) -> Result<Option<Uuid>, Rejection> {
    let Facts { rows, account, .. } = facts;
    let after = after.as_ref().map(|id| id.as_bytes().as_slice());
    let key = match kind {
        SubjectKind::User => tables::USER.scan(rows, account, &[], after, 1)?.pop().map(|(key, _)| key),
        SubjectKind::ServiceAccount => {
            tables::SERVICE.scan(rows, account, &[], after, 1)?.pop().map(|(key, _)| key)
        }
    };
    key.map(|key| Uuid::from_slice(&key).map_err(|_| Rejection::Damaged)).transpose()
}

/// The next ID in any of the three tables whose keys begin with a resource.
fn find_next_resource(facts: Facts<'_>, kind: &str, after: &str) -> Result<Option<String>, Rejection> {
    let Facts { rows, account, .. } = facts;
    let prefix = format!("{kind}/");
    let after = past(&prefix, after);
    let (prefix, after) = (prefix.as_bytes(), Some(after.as_slice()));

    let registered = tables::REGISTERED.scan(rows, account, prefix, after, 1)?.pop().map(|(key, _)| key);
    let parent = tables::RESOURCE_CHILD.scan(rows, account, prefix, after, 1)?.pop().map(|(key, _)| key);
    let bound = tables::TARGET_BINDING.scan(rows, account, prefix, after, 1)?.pop().map(|(key, _)| key);

    let Some(first) = [registered, parent, bound].into_iter().flatten().min() else { return Ok(None) };
    Ok(resource::target_in(&first)?.id().map(str::to_owned))
}

/// A key that is greater than all that begin with this name and NUL, and less than those of longer names. An empty name is skipped
/// too, which no action and no resource has.
fn past(prefix: &str, name: &str) -> Vec<u8> {
    [prefix.as_bytes(), name.as_bytes(), &[1]].concat()
}
