//! The groups that a user may request, with the applications that they open.

use super::eligibility::all_standing_groups;
use super::store::{self, OpenIndex};
use super::{RequestSettings, settings};
use crate::group::{self, Group, nested};
use crate::openid::access::{self, Access};
use crate::openid::client::{self, ClientId};
use crate::openid::launcher;
use crate::{
    AccessRequestId, AccountId, GroupId, Label, Principal, Read, Rejection, Timestamp, UserId, effective,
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
    let restricted = list_restricted(rows, account, application)?;

    let mut found = Vec::new();
    for (id, settings) in settings::list(rows, account)?.into_iter().filter(|(_, one)| one.admits(&own)) {
        let member_until = end_date::of_member(rows, account, id, &member)?;
        let is_permanent = member_until.is_none() && group::is_member(rows, account, id, &member);
        let applications = select_admitting(rows, account, id, &restricted)?;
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

fn select_admitting(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
    applications: &[RestrictedApplication],
) -> Result<Vec<(ClientId, Label)>, Rejection> {
    let groups = nested::above(rows, account, group)?;
    let roles = effective::roles_of_groups(rows, account, &groups)?;

    let admitting = applications.iter().filter(|one| one.rule.names_any(&groups, &roles));
    Ok(admitting.map(|one| (one.id.clone(), one.name.clone())).collect())
}
