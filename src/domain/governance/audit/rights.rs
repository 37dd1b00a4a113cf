//! The audit record for a changed role, membership, binding or MFA factor. It follows from the row, so a SIEM gets the same event
//! whichever command has written it. The guards and the restore of an account find these rows.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::ACTIVE_FACTOR;
use crate::binding::{BindingKey, Grantee};
use crate::factor::Factor;
use crate::organization;
use crate::rows::{TableTag, from_bytes, prefix_of_table, tables, void};
use crate::{
    AccountId, FactorId, GroupId, Principal, Read, Rejection, Resource, RoleName, UserId, group, membership,
    role, subject,
};

/// A right or a factor that somebody has gained or lost.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RightChange {
    pub(crate) table: TableTag,
    /// Without account and table.
    pub(crate) key: Vec<u8>,
    pub(crate) is_gained: bool,
}

/// What the audit log says about a [`RightChange`].
pub(crate) struct RightRecord {
    pub(crate) action: &'static str,
    pub(crate) target: String,
    pub(crate) holder: Grantee,
}

const GROUP_MEMBER: TableTag = tables::GROUP_MEMBER.tag();
const MEMBERSHIP: TableTag = tables::MEMBERSHIP.tag();
const GROUP_CHILD: TableTag = tables::GROUP_CHILD.tag();
const BINDING: TableTag = tables::BINDING.tag();
const FACTOR: TableTag = tables::FACTOR.tag();

const MEMBER_ACTIONS: [&str; 2] = ["group.add-member", "group.remove-member"];

impl RightChange {
    /// `None` if the table has no rights, or if both values give the same.
    pub(crate) fn of_row(
        (table, key): (TableTag, &[u8]),
        before: Option<&[u8]>,
        after: Option<&[u8]>,
    ) -> Result<Option<Self>, Rejection> {
        let is_gained = is_right(table, after)?;
        Ok((is_right(table, before)? != is_gained).then(|| Self { table, key: key.to_vec(), is_gained }))
    }

    /// Whether no later write has undone it.
    pub(crate) fn is_in_effect(&self, rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
        let key = [prefix_of_table(account, self.table).as_slice(), &self.key].concat();
        let row = rows.get(&key).filter(|_| !void::is_hidden(rows, account, &key));
        Ok(is_right(self.table, row.map(|row| row.value))? == self.is_gained)
    }

    /// `None` if it has gone with its principal, group or role, whose own record says so.
    pub(crate) fn describe(
        &self,
        rows: &dyn Read,
        account: AccountId,
    ) -> Result<Option<RightRecord>, Rejection> {
        let has_group = |id: GroupId| group::exists_any(rows, account, id);
        let has_role = |name: &RoleName| self.is_gained || role::exists(rows, account, name);

        let record = match self.table {
            GROUP_MEMBER => {
                let (id, member) = group::parse_member_key(&self.key)?;
                let (actions, target) = name_membership(rows, account, id, member)?;
                has_group(id).then(|| self.record(actions, target, Grantee::Principal(member)))
            }
            GROUP_CHILD => {
                let [id, child] = self.split_ids()?.map(GroupId::new);
                let target = format!("{} {}", Resource::Group(id), Resource::Group(child));
                has_group(id).then(|| self.record(MEMBER_ACTIONS, target, Grantee::Group(child)))
            }
            MEMBERSHIP => {
                let (member, name) = membership::parse_key(&self.key)?;
                let word = if self.is_gained { "to" } else { "from" };
                let target = format!("role/{name} {word} {}", name_member(rows, account, member)?);
                has_role(&name).then(|| {
                    self.record(["role.assign", "role.unassign"], target, Grantee::Principal(member))
                })
            }
            BINDING => {
                let key = BindingKey::from_bytes(&self.key).ok_or(Rejection::Damaged)?;
                has_role(&key.role).then(|| {
                    self.record(["binding.create", "binding.delete"], key.audit_target(), key.grantee)
                })
            }
            FACTOR => {
                let [user, factor] = self.split_ids()?;
                let user = Principal::User(UserId::new(user));
                let target = format!("{user} factor/{}", FactorId::new(factor));
                Some(self.record(["factor.add", "factor.remove"], target, Grantee::Principal(user)))
            }
            _ => None,
        };
        let Some(record) = record else { return Ok(None) };

        let has_holder = match record.holder {
            Grantee::Principal(principal) => principal.exists(rows, account)?,
            Grantee::Group(id) => has_group(id),
        };
        Ok(has_holder.then_some(record))
    }

    fn record(&self, [gain, loss]: [&'static str; 2], target: String, holder: Grantee) -> RightRecord {
        RightRecord { action: if self.is_gained { gain } else { loss }, target, holder }
    }

    fn split_ids(&self) -> Result<[Uuid; 2], Rejection> {
        let (first, second) = self.key.split_first_chunk().ok_or(Rejection::Damaged)?;
        Ok([Uuid::from_bytes(*first), Uuid::from_slice(second).map_err(|_| Rejection::Damaged)?])
    }
}

impl RightRecord {
    /// `cause` is the event of the command. Readers take a new factor with any other detail for an unconfirmed one.
    pub(crate) fn detail<'c>(&self, cause: &'c str) -> &'c str {
        if self.action == "factor.add" { ACTIVE_FACTOR } else { cause }
    }
}

/// The events for the gain and the loss of a membership, and their target.
pub(crate) fn name_membership(
    rows: &dyn Read,
    account: AccountId,
    id: GroupId,
    member: Principal,
) -> Result<([&'static str; 2], String), Rejection> {
    let group = Resource::Group(id);
    Ok(match organization::groups::owner_of(rows, account, id)? {
        None => (MEMBER_ACTIONS, format!("{group} {member}")),
        Some(owner) if owner == id => (
            ["organization.add-member", "organization.remove-member"],
            format!("{} {member}", organization::target(owner)),
        ),
        Some(owner) => (
            ["organization.add-group-member", "organization.remove-group-member"],
            format!("{} {group} {member}", organization::target(owner)),
        ),
    })
}

fn is_right(table: TableTag, value: Option<&[u8]>) -> Result<bool, Rejection> {
    Ok(match (table, value) {
        (GROUP_MEMBER | GROUP_CHILD | MEMBERSHIP | BINDING, Some(_)) => true,
        (FACTOR, Some(value)) => from_bytes::<Factor>(value)?.is_mfa_method(),
        _ => false,
    })
}

/// Records name a subject by its name.
fn name_member(rows: &dyn Read, account: AccountId, member: Principal) -> Result<String, Rejection> {
    let Principal::Subject(id) = member else { return Ok(member.to_string()) };
    Ok(subject::find(rows, account, id)?
        .map_or_else(|| member.to_string(), |found| super::named(&found.name)))
}
