//! The groups that a user may request, with the applications that they open.

use std::collections::BTreeMap;

use super::eligibility::all_standing_groups;
use super::store::{self, OpenIndex};
use super::{RequestSettings, settings};
use crate::binding::{self, Grantee, Target};
use crate::group::{self, Group, nested};
use crate::openid::access::{self, Access};
use crate::openid::client::{self, ClientId};
use crate::openid::launcher;
use crate::{
    AccessRequestId, AccountId, GroupId, Label, Principal, Read, Rejection, RoleName, Timestamp, UserId,
    end_date,
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestableGroup {
    pub group: Group,
    pub settings: RequestSettings,
    /// Those whose access rule allows its members, and not everyone, ordered by name.
    pub applications: Vec<(ClientId, Label)>,
    /// The end date of the user's membership. Only an approver can extend it.
    pub member_until: Option<Timestamp>,
    pub pending: Option<AccessRequestId>,
}

struct RestrictedApplication {
    id: ClientId,
    name: Label,
    rule: Access,
}

/// Ordered by name, without the groups that the user has for good. With `application`, only those that would admit to it.
pub fn list_requestable(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    application: Option<&ClientId>,
    now: Timestamp,
) -> Result<Vec<RequestableGroup>, Rejection> {
    if !settings::has_any(rows, account) {
        return Ok(Vec::new());
    }
    let member = Principal::User(user);
    let own = all_standing_groups(rows, account, user)?;
    let mut eligible = settings::list(rows, account)?;
    eligible.retain(|(_, one)| one.admits(&own));

    let restricted = list_restricted(rows, account, application)?;
    let ids = eligible.iter().map(|(id, _)| *id).collect();
    let mut admitting = map_admitting(rows, account, ids, &restricted)?;

    let mut found = Vec::new();
    for (id, settings) in eligible {
        let member_until = end_date::of_member(rows, account, id, &member)?;
        let is_permanent = member_until.is_none() && group::is_member(rows, account, id, &member);
        let applications = admitting.remove(&id).unwrap_or_default();
        if is_permanent || (application.is_some() && applications.is_empty()) {
            continue;
        }

        let group = group::find(rows, account, id)?.ok_or(Rejection::Damaged)?.value;
        let pending = OpenIndex::Pending.find(rows, account, user, id)?;
        let pending = pending.filter(|one| !one.is_overdue(now)).map(|one| one.reference.id);
        found.push(RequestableGroup { group, settings, applications, member_until, pending });
    }
    found.sort_by_cached_key(|one| one.group.name.as_str().to_lowercase());
    Ok(found)
}

/// Unlike [`list_requestable`], it reads no applications, so that every page can ask.
pub fn is_eligible_for_any(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    if !settings::has_any(rows, account) {
        return Ok(false);
    }
    let own = all_standing_groups(rows, account, user)?;
    Ok(settings::list(rows, account)?.iter().any(|(_, one)| one.admits(&own)))
}

/// `None` for a user who has no requests in any state, and can send none.
pub fn count_own_pending(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<Option<usize>, Rejection> {
    if store::list_newest(rows, account, Some(user), None, 1)?.is_empty() {
        return Ok(is_eligible_for_any(rows, account, user)?.then_some(0));
    }
    let pending = OpenIndex::Pending.list(rows, account, Some(user))?;
    Ok(Some(pending.iter().filter(|one| !one.is_overdue(now)).count()))
}

/// An application that is hidden in **My apps** is named only to a user who asks for it.
fn list_restricted(
    rows: &dyn Read,
    account: AccountId,
    only: Option<&ClientId>,
) -> Result<Vec<RestrictedApplication>, Rejection> {
    let clients = match only {
        Some(id) => Vec::from_iter(client::find(rows, account, id)?),
        None => client::list(rows, account, None, usize::MAX)?,
    };

    let mut restricted = Vec::new();
    for client in clients.into_iter().map(|row| row.value).filter(|client| client.is_enabled) {
        if let Some(rule) = access::of(rows, account, &client.id)?.filter(|rule| !rule.everyone)
            && (only.is_some() || !launcher::of(rows, account, &client.id)?.is_hidden)
        {
            restricted.push(RestrictedApplication { id: client.id, name: client.name, rule });
        }
    }
    restricted.sort_by_cached_key(|one| one.name.as_str().to_lowercase());
    Ok(restricted)
}

/// The applications that admit the members of each group. The groups share one walk, because thousands of groups can be above
/// all of them.
fn map_admitting(
    rows: &dyn Read,
    account: AccountId,
    groups: Vec<GroupId>,
    applications: &[RestrictedApplication],
) -> Result<BTreeMap<GroupId, Vec<(ClientId, Label)>>, Rejection> {
    let mut admitting: BTreeMap<_, Vec<_>> = groups.iter().map(|group| (*group, Vec::new())).collect();

    let mut children = BTreeMap::<GroupId, Vec<GroupId>>::new();
    let mut holders = BTreeMap::<RoleName, Vec<GroupId>>::new();
    nested::walk(groups, |group| {
        for (role, _) in binding::roles_on(rows, account, &Grantee::Group(group), &Target::all())? {
            holders.entry(role).or_default().push(group);
        }

        let parents = nested::parents_of(rows, account, group)?;
        for parent in &parents {
            children.entry(*parent).or_default().push(group);
        }
        Ok(parents)
    })?;

    for RestrictedApplication { id, name, rule } in applications {
        let by_role = rule.roles.iter().filter_map(|role| holders.get(role)).flatten();
        let named = rule.groups.iter().chain(by_role).copied().collect();
        let within = nested::walk(named, |group| Ok(children.get(&group).cloned().unwrap_or_default()))?;

        for group in within.ids() {
            admitting.entry(group).and_modify(|found| found.push((id.clone(), name.clone())));
        }
    }
    Ok(admitting)
}
