//! What a change has written to the tables that decide access.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde::de::DeserializeOwned;
use uuid::Uuid;

use super::Sides;
use super::provisioned::Provisioned;
use crate::access_policy::{self, PolicyName};
use crate::binding::{self, BindingKey, Filter, Grantee};
use crate::effective::group_right::{self, GroupRight, RightChange};
use crate::end_date::Expiring;
use crate::offboarding::assumed::ways_into;
use crate::openid::access::{self, Access};
use crate::openid::client::{self, Client, ClientId};
use crate::rows::overlay::Changes;
use crate::rows::void::{self, Range};
use crate::rows::{Table, tables};
use crate::{
    AccountId, GroupId, Label, Permission, Principal, Read, Rejection, RoleName, UserId, effective, group,
    membership, role,
};

#[derive(Default)]
pub(super) struct Written {
    /// Those who got or lost a group, a role or a binding of their own.
    pub(super) principals: BTreeSet<Principal>,
    /// The groups that got or lost a binding or a [`GroupRight`].
    pub(super) groups: BTreeSet<GroupId>,
    /// The removed nestings: the outer group, then the inner one.
    pub(super) unnested: Vec<(GroupId, GroupId)>,
    /// The roles that are changed, each with its added and removed permissions.
    pub(super) roles: BTreeMap<RoleName, BTreeSet<Permission>>,
    /// All applications, changed or not.
    pub(super) applications: Vec<Application>,
    pub(super) provisioned: Vec<Provisioned>,
    /// Those of all policies that exist afterwards. Nobody loses anything with a deleted one.
    pub(super) exemptions: Vec<Exemption>,
}

/// The groups that a policy exempts on both sides.
pub(super) struct Exemption {
    pub(super) policy: PolicyName,
    pub(super) before: BTreeSet<GroupId>,
    pub(super) after: BTreeSet<GroupId>,
}

/// An application with its rule on both sides. Where nobody reaches it, the rule admits nobody.
pub(super) struct Application {
    pub(super) id: ClientId,
    pub(super) name: Label,
    pub(super) before: Access,
    pub(super) after: Access,
    /// The entries that only `before` has.
    pub(super) removed: Access,
    /// The entries that only `after` has.
    pub(super) added: Access,
}

impl Application {
    pub(super) fn new(id: ClientId, name: Label, before: Access, after: Access) -> Self {
        Self { id, name, removed: only_in(&before, &after), added: only_in(&after, &before), before, after }
    }
}

impl Written {
    pub(super) fn read(sides: Sides<'_>, changes: &Changes) -> Result<Self, Rejection> {
        let applications = list_applications(sides)?;
        let mut written = Self {
            applications,
            provisioned: Provisioned::list(sides)?,
            exemptions: list_exemptions(sides)?,
            ..Self::default()
        };

        for key in changed_keys(sides, changes, &tables::MEMBERSHIP) {
            written.principals.insert(membership::parse_key(&key)?.0);
        }
        for key in changed_keys(sides, changes, &tables::GROUP_MEMBER) {
            written.principals.insert(group::parse_member_key(&key)?.1);
        }
        // An activation that becomes an ordinary membership makes its user eligible for further groups.
        for key in changed_keys(sides, changes, &tables::END_DATE) {
            if let Expiring::Member(_, member) = Expiring::from_key(&key)? {
                written.principals.insert(member);
            }
        }
        // A new operator can lose credentials.
        let operators = tables::OPERATOR.key(&[]);
        for (key, _) in changes.below(&operators) {
            let id = Uuid::from_bytes(*key.last_chunk().ok_or(Rejection::Damaged)?);
            written.principals.insert(Principal::User(UserId::new(id)));
        }
        for key in changed_keys(sides, changes, &tables::BINDING) {
            match BindingKey::from_bytes(&key).ok_or(Rejection::Damaged)?.grantee {
                Grantee::Principal(principal) => written.principals.insert(principal),
                Grantee::Group(group) => written.groups.insert(group),
            };
        }

        for key in changed_keys(sides, changes, &tables::VOID) {
            let void = tables::VOID.get(sides.after, sides.account, &key)?.ok_or(Rejection::Damaged)?;
            written.add_hidden(sides, void.value.range)?;
        }

        let rights = group_right::compare_written(sides.before, sides.after, sides.account, changes)?;
        for RightChange { group, right, is_gained } in rights {
            written.groups.insert(group);
            if let (GroupRight::Nesting(outer), false) = (right, is_gained) {
                written.unnested.push((outer, group));
            }
        }

        for key in changed_keys(sides, changes, &tables::ROLE_MANAGES) {
            written.roles.entry(role::name_in(&key, 0)?).or_default();
        }
        for key in changed_keys(sides, changes, &tables::ROLE) {
            let name = role::name_in(&key, 0)?;
            let before = permissions_of(sides.before, sides.account, &name)?;
            let after = permissions_of(sides.after, sides.account, &name)?;
            if before != after {
                written.roles.insert(name, &before ^ &after);
            }
        }
        Ok(written)
    }

    fn add_hidden(&mut self, sides: Sides<'_>, range: Range) -> Result<(), Rejection> {
        match range {
            Range::GroupMembers(group) | Range::Bindings(Grantee::Group(group)) => {
                self.groups.extend([group]);
            }
            Range::Bindings(Grantee::Principal(principal)) => self.principals.extend([principal]),
            Range::RoleMembers(role) | Range::RoleBindings(role) => {
                self.roles.entry(role).or_default();
            }
            Range::TargetBindings(on) => {
                for lost in
                    binding::bound(sides.before, sides.account, &Filter::of_target(on), None, usize::MAX)?
                {
                    self.add_hidden(sides, Range::Bindings(lost.key.grantee))?;
                }
            }
        }
        Ok(())
    }
}

/// The permissions that a role lists; none if it does not exist.
pub(super) fn permissions_of(
    rows: &dyn Read,
    account: AccountId,
    name: &RoleName,
) -> Result<BTreeSet<Permission>, Rejection> {
    Ok(role::find(rows, account, name)?.map_or_default(|row| row.value.permissions))
}

/// The keys, without account and table, of the rows that have another value than before.
fn changed_keys<V: Serialize + DeserializeOwned>(
    sides: Sides<'_>,
    changes: &Changes,
    table: &Table<V>,
) -> Vec<Vec<u8>> {
    let prefix = table.key(sides.account, &[]);
    changes
        .below(&prefix)
        .filter(|(key, value)| {
            sides.before.get(key).map(|row| row.value) != *value
                || void::is_hidden(sides.before, sides.account, key)
        })
        .filter_map(|(key, _)| key.get(prefix.len()..).map(<[u8]>::to_vec))
        .collect()
}

fn list_exemptions(sides: Sides<'_>) -> Result<Vec<Exemption>, Rejection> {
    let mut exemptions = Vec::new();
    for row in access_policy::list(sides.after, sides.account)? {
        let right = GroupRight::Exemption(row.value.name.clone());
        let before = right.list_groups(sides.before, sides.account)?;
        let after = right.list_groups(sides.after, sides.account)?;
        exemptions.push(Exemption { policy: row.value.name, before, after });
    }
    Ok(exemptions)
}

fn list_applications(sides: Sides<'_>) -> Result<Vec<Application>, Rejection> {
    let mut names = BTreeMap::new();
    let mut rules_before = list_rules((sides.before, sides.after), sides.account, &mut names)?;
    let mut rules_after = list_rules((sides.after, sides.before), sides.account, &mut names)?;

    let applications = names.into_iter().map(|(id, name)| {
        let before = rules_before.remove(&id).unwrap_or_default();
        let after = rules_after.remove(&id).unwrap_or_default();
        Application::new(id, name, before, after)
    });
    Ok(applications.collect())
}

/// The rules of the applications that users reach on one side. Their names go into `names`.
fn list_rules(
    (rows, other_side): (&dyn Read, &dyn Read),
    account: AccountId,
    names: &mut BTreeMap<ClientId, Label>,
) -> Result<BTreeMap<ClientId, Access>, Rejection> {
    let mut rules = BTreeMap::new();
    for (client, _) in effective::protocol::list_reached(rows, account)? {
        if !signs_in_only_on(other_side, account, &client)? {
            let rule = access::of(rows, account, &client.id)?.unwrap_or_else(Access::open);
            rules.insert(client.id.clone(), rule);
            names.insert(client.id, client.name);
        }
    }
    Ok(rules)
}

/// Losing the sign-in is a loss, even if a provisioned account or the tokens for an API remain.
fn signs_in_only_on(other_side: &dyn Read, account: AccountId, client: &Client) -> Result<bool, Rejection> {
    if client.is_enabled {
        return Ok(false);
    }

    let Some(other) = client::find(other_side, account, &client.id)? else { return Ok(false) };
    Ok(other.value.is_enabled && !ways_into(other_side, account, &other.value)?.is_empty())
}

/// The entries of `rule` that `other` lacks.
fn only_in(rule: &Access, other: &Access) -> Access {
    fn without<T: Clone + PartialEq>(list: &[T], other: &[T]) -> Vec<T> {
        list.iter().filter(|one| !other.contains(one)).cloned().collect()
    }

    Access {
        everyone: rule.everyone && !other.everyone,
        groups: without(&rule.groups, &other.groups),
        roles: without(&rule.roles, &other.roles),
        users: without(&rule.users, &other.users),
        ..Access::default()
    }
}
