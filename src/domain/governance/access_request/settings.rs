//! The field `requests` of a group: who may request it, for how long, and whether somebody must approve.
//!
//! Turning approval on ends a group's activations, and turning it off cancels its pending requests. Removing the
//! settings, or deleting the last eligible group, does both. Approved memberships run to their end.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::DAY;
use crate::group::{self, nested};
use crate::rows::tables;
use crate::{
    AccountId, Audited, Context, GroupId, Lifetime, Read, Rejection, Reply, Resource, audit, end_date,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestSettings {
    pub eligible: Eligible,
    /// If not, eligible users activate the membership themselves.
    pub needs_approval: bool,
    pub max_duration: Lifetime,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Eligible {
    Everyone,
    /// The users of these groups, and of the groups inside them.
    Groups(BTreeSet<GroupId>),
}

pub const MAX_ELIGIBLE: usize = 50;
/// The most groups of an account that can be requested.
pub const MAX_REQUESTABLE: usize = 1_000;
pub const MIN_DURATION: Lifetime = Lifetime::from_secs(300);
pub const MAX_DURATION: Lifetime = Lifetime::from_secs(365 * DAY.seconds());
pub const MAX_ACTIVATION: Lifetime = DAY;

impl RequestSettings {
    pub fn check(&self) -> Result<(), Rejection> {
        let longest = if self.needs_approval { MAX_DURATION } else { MAX_ACTIVATION };
        check_duration("requests.max_duration_s", self.max_duration, longest)?;

        let rule = match &self.eligible {
            Eligible::Everyone if !self.needs_approval => "must be a list of groups if `approval` is false",
            Eligible::Groups(groups) if groups.is_empty() || groups.len() > MAX_ELIGIBLE => {
                "must have 1 to 50 groups"
            }
            Eligible::Everyone | Eligible::Groups(_) => return Ok(()),
        };
        Err(Rejection::invalid("requests.eligible", rule))
    }

    /// Whether a user in these groups is eligible.
    pub(super) fn admits(&self, own: &nested::Reached) -> bool {
        match &self.eligible {
            Eligible::Everyone => true,
            Eligible::Groups(groups) => groups.iter().any(|group| own.contains(*group)),
        }
    }

    /// `None` if no eligible group remains.
    fn retain_groups(&self, is_kept: impl Fn(GroupId) -> bool) -> Option<Self> {
        let Eligible::Groups(groups) = &self.eligible else { return Some(self.clone()) };
        let kept: BTreeSet<_> = groups.iter().copied().filter(|group| is_kept(*group)).collect();
        (!kept.is_empty()).then_some(Self { eligible: Eligible::Groups(kept), ..*self })
    }
}

pub fn of(rows: &dyn Read, account: AccountId, group: GroupId) -> Result<Option<RequestSettings>, Rejection> {
    Ok(tables::GROUP_REQUESTS.get(rows, account, group.uuid().as_bytes())?.map(|row| row.value))
}

/// See [`super::activation`]. It is removed with the settings, and applies to later activations.
pub fn has_strict_mfa(rows: &dyn Read, account: AccountId, group: GroupId) -> bool {
    tables::GROUP_STRICT_MFA.has(rows, account, group.uuid().as_bytes())
}

/// Whether any group of the account can be requested.
pub fn has_any(rows: &dyn Read, account: AccountId) -> bool {
    tables::GROUP_REQUESTS.count(rows, account, &[], 1) > 0
}

/// Ordered by ID.
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<(GroupId, RequestSettings)>, Rejection> {
    let found = tables::GROUP_REQUESTS.scan(rows, account, &[], None, usize::MAX)?;
    found.into_iter().map(|(key, row)| Ok((parse_group(key.first_chunk())?, row.value))).collect()
}

/// The groups whose users may activate `group` without approval.
pub fn list_activating(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
) -> Result<BTreeSet<GroupId>, Rejection> {
    Ok(match of(rows, account, group)? {
        Some(RequestSettings { eligible: Eligible::Groups(groups), needs_approval: false, .. }) => groups,
        Some(_) | None => BTreeSet::new(),
    })
}

pub(super) fn set(
    context: &mut Context<'_>,
    id: GroupId,
    new: Option<&RequestSettings>,
) -> Result<Reply, Rejection> {
    group::existing(context, id)?;
    if of(context.rows, context.account, id)?.as_ref() == new {
        return Ok(Reply::Changed(false));
    }
    if let Some(new) = new {
        check_new(context.rows, context.account, id, new)?;
    }

    save(context, id, new)?;
    group::touch(context, id)?;
    check_limits(context.rows, context.account)?;
    Ok(Reply::Changed(true))
}

pub(super) fn set_strict_mfa(
    context: &mut Context<'_>,
    id: GroupId,
    is_on: bool,
) -> Result<Reply, Rejection> {
    group::existing(context, id)?;
    if has_strict_mfa(context.rows, context.account, id) == is_on {
        return Ok(Reply::Changed(false));
    }
    if of(context.rows, context.account, id)?.is_none() {
        return Err(Rejection::invalid("requests.strict_mfa", "the group takes no requests"));
    }

    tables::GROUP_STRICT_MFA.set(
        context.rows,
        context.account,
        id.uuid().as_bytes(),
        is_on.then_some(&()),
    )?;
    group::touch(context, id)?;
    Ok(Reply::Changed(true))
}

/// For a deleted group. A group for which it was the only eligible one can no longer be requested.
pub(crate) fn forget_group(context: &mut Context<'_>, deleted: GroupId) -> Result<(), Rejection> {
    for (id, settings) in list(context.rows, context.account)? {
        let rest = settings.retain_groups(|one| one != deleted);
        if id == deleted {
            save(context, id, None)?;
        } else if rest.as_ref() != Some(&settings) {
            narrow(context, id, rest.as_ref(), "group.delete")?;
        }
    }
    Ok(())
}

/// Providers and access policies stay the cluster's. So a restored group may be mapped by now, and the merge may have left out an
/// eligibility that would exempt from a policy.
pub(super) fn conclude_restore(context: &mut Context<'_>) -> Result<(), Rejection> {
    let account = context.account;
    for (id, settings) in list(context.rows, account)? {
        let rows: &dyn Read = context.rows;
        let exists = |one: GroupId| tables::GROUP.has(rows, account, one.uuid().as_bytes());
        let is_indexed = |one| tables::ELIGIBLE_GROUP.has(rows, account, &nested::key(one, id));
        let rest = settings.retain_groups(|one| exists(one) && (settings.needs_approval || is_indexed(one)));

        if !exists(id) {
            save(context, id, None)?;
        } else if !end_date::is_allowed_in(rows, account, id)? {
            narrow(context, id, None, "restore")?;
        } else if rest.as_ref() != Some(&settings) {
            narrow(context, id, rest.as_ref(), "restore")?;
        }
    }
    Ok(())
}

pub(super) fn check_duration(field: &str, duration: Lifetime, longest: Lifetime) -> Result<(), Rejection> {
    if (MIN_DURATION..=longest).contains(&duration) {
        return Ok(());
    }
    Err(Rejection::invalid(
        field,
        &format!("must be {} to {} seconds", MIN_DURATION.seconds(), longest.seconds()),
    ))
}

pub(super) fn parse_group(id: Option<&[u8; 16]>) -> Result<GroupId, Rejection> {
    id.map(|id| GroupId::new(Uuid::from_bytes(*id))).ok_or(Rejection::Damaged)
}

fn check_new(
    rows: &dyn Read,
    account: AccountId,
    id: GroupId,
    new: &RequestSettings,
) -> Result<(), Rejection> {
    new.check()?;
    if let Eligible::Groups(groups) = &new.eligible {
        if groups.contains(&id) && !new.needs_approval {
            return Err(Rejection::invalid(
                "requests.eligible",
                "cannot have the group itself if `approval` is false",
            ));
        }
        groups.iter().try_for_each(|one| group::must_exist(rows, account, *one, "requests.eligible"))?;
    }
    if end_date::is_allowed_in(rows, account, id)? { Ok(()) } else { Err(Rejection::ManagedElsewhere) }
}

fn check_limits(rows: &dyn Read, account: AccountId) -> Result<(), Rejection> {
    if tables::GROUP_REQUESTS.count(rows, account, &[], MAX_REQUESTABLE + 1) > MAX_REQUESTABLE {
        let what = "groups that can be requested".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_REQUESTABLE as u64 });
    }
    if tables::ELIGIBLE_GROUP.count(rows, account, &[], nested::MAX_NESTINGS + 1) > nested::MAX_NESTINGS {
        let what = "eligible groups without approval".to_owned();
        return Err(Rejection::LimitReached { what, limit: nested::MAX_NESTINGS as u64 });
    }
    Ok(())
}

fn narrow(
    context: &mut Context<'_>,
    id: GroupId,
    rest: Option<&RequestSettings>,
    cause: &str,
) -> Result<(), Rejection> {
    let before = audit::facts_of(context, Audited::Group(id))?;
    save(context, id, rest)?;
    group::touch(context, id)?;
    let after = audit::facts_of(context, Audited::Group(id))?;

    audit::append_caused(context, "group.update", &Resource::Group(id).to_string(), cause, &before, &after)
}

fn save(context: &mut Context<'_>, id: GroupId, new: Option<&RequestSettings>) -> Result<(), Rejection> {
    let account = context.account;
    let before = list_activating(context.rows, account, id)?;
    tables::GROUP_REQUESTS.set(context.rows, account, id.uuid().as_bytes(), new)?;
    if new.is_none() {
        tables::GROUP_STRICT_MFA.set(context.rows, account, id.uuid().as_bytes(), None)?;
    }
    let after = list_activating(context.rows, account, id)?;

    for one in before.symmetric_difference(&after) {
        tables::ELIGIBLE_GROUP.set(
            context.rows,
            account,
            &nested::key(*one, id),
            after.contains(one).then_some(&()),
        )?;
    }
    Ok(())
}
