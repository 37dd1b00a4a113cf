//! Lists bindings: first the memberships, then all others.

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Binding, BindingKey, Grantee, Target, find, prefix};
use crate::rows::{Table, joined, tables};
use crate::{AccountId, Principal, Read, Rejection, RoleName, membership, role};

/// Selects the bindings that have all the given values. `on` is compared exactly.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Filter {
    pub grantee: Option<Grantee>,
    pub role: Option<RoleName>,
    pub on: Option<Target>,
}

impl Filter {
    pub fn of_grantee(grantee: Grantee) -> Self {
        Self { grantee: Some(grantee), ..Self::default() }
    }

    pub fn of_role(role: RoleName) -> Self {
        Self { role: Some(role), ..Self::default() }
    }

    pub fn of_target(on: Target) -> Self {
        Self { on: Some(on), ..Self::default() }
    }

    fn matches(&self, key: &BindingKey) -> bool {
        self.grantee.is_none_or(|grantee| grantee == key.grantee)
            && self.role.as_ref().is_none_or(|role| *role == key.role)
            && self.on.as_ref().is_none_or(|on| *on == key.on)
    }
}

/// At most `limit` bindings that follow `after`, including expired ones.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    filter: &Filter,
    after: Option<&BindingKey>,
    limit: usize,
) -> Result<Vec<Binding>, Rejection> {
    if after.is_some_and(|after| after.member().is_none()) {
        return bound(rows, account, filter, after, limit);
    }
    let mut found = memberships(rows, account, filter, after, limit)?;
    found.extend(bound(rows, account, filter, None, limit - found.len())?);
    Ok(found)
}

fn memberships(
    rows: &dyn Read,
    account: AccountId,
    filter: &Filter,
    after: Option<&BindingKey>,
    limit: usize,
) -> Result<Vec<Binding>, Rejection> {
    if filter.on.as_ref().is_some_and(|on| !on.is_all()) || matches!(filter.grantee, Some(Grantee::Group(_)))
    {
        return Ok(Vec::new());
    }
    let key = BindingKey::of_member;
    let search = Search { rows, account, filter, limit };
    if let (None, Some(role)) = (filter.grantee, &filter.role) {
        let head = joined(role.as_str().as_bytes(), &[]);
        let after = after.map(|after| [head.as_slice(), &after.grantee.key()].concat());
        return search.run(&tables::ROLE_MEMBER, &head, after, |bytes| {
            Some(key(Principal::from_key(bytes.get(head.len()..)?)?, role.clone()))
        });
    }
    let head = filter.grantee.map_or_default(|grantee| grantee.key());
    let after = after.and_then(|after| Some(membership::key(&after.member()?, &after.role)));
    search.run(&tables::MEMBERSHIP, &head, after, |bytes| {
        let principal = Principal::from_key(bytes.get(..Principal::KEY_BYTES)?)?;
        Some(key(principal, role::name_in(bytes, Principal::KEY_BYTES).ok()?))
    })
}

/// The bindings that are not memberships, from the index that suits the filter.
pub fn bound(
    rows: &dyn Read,
    account: AccountId,
    filter: &Filter,
    after: Option<&BindingKey>,
    limit: usize,
) -> Result<Vec<Binding>, Rejection> {
    let search = Search { rows, account, filter, limit };
    let head = match (&filter.grantee, &filter.on, &filter.role) {
        (Some(grantee), Some(on), _) => prefix(grantee, on),
        (Some(grantee), None, _) => grantee.key(),
        (None, Some(on), Some(role)) if has_fewer_by_role(rows, account, on, role) => {
            return search.in_index(&tables::ROLE_BINDING, role.as_str(), after);
        }
        (None, Some(on), _) => return search.in_index(&tables::TARGET_BINDING, on.as_str(), after),
        (None, None, Some(role)) => return search.in_index(&tables::ROLE_BINDING, role.as_str(), after),
        (None, None, None) => Vec::new(),
    };
    search.run(&tables::BINDING, &head, after.map(BindingKey::to_bytes), BindingKey::from_bytes)
}

/// Whether the role has fewer bindings than the target. Both indexes list their common bindings in the same order.
fn has_fewer_by_role(rows: &dyn Read, account: AccountId, on: &Target, role: &RoleName) -> bool {
    let count =
        |index: &Table<()>, by: &str, most| index.count(rows, account, &joined(by.as_bytes(), &[]), most);

    // A growing bound keeps the cost near that of the smaller index.
    for most in [BATCH, 16 * BATCH, 256 * BATCH] {
        let of_target = count(&tables::TARGET_BINDING, on.as_str(), most);
        if count(&tables::ROLE_BINDING, role.as_str(), of_target) < of_target {
            return true;
        }
        if of_target < most {
            break;
        }
    }
    false
}

struct Search<'a> {
    rows: &'a dyn Read,
    account: AccountId,
    filter: &'a Filter,
    limit: usize,
}

/// The most rows that are read at once.
const BATCH: usize = 256;

impl Search<'_> {
    fn in_index(
        &self,
        index: &Table<()>,
        by: &str,
        after: Option<&BindingKey>,
    ) -> Result<Vec<Binding>, Rejection> {
        let head = joined(by.as_bytes(), &[]);
        let after = after.map(|after| after.indexed(by));
        self.run(index, &head, after, |bytes| BindingKey::from_bytes(bytes.get(head.len()..)?))
    }

    fn run<V: Serialize + DeserializeOwned>(
        &self,
        table: &Table<V>,
        head: &[u8],
        mut after: Option<Vec<u8>>,
        decode: impl Fn(&[u8]) -> Option<BindingKey>,
    ) -> Result<Vec<Binding>, Rejection> {
        let mut found = Vec::new();
        while found.len() < self.limit {
            let page = table.scan(self.rows, self.account, head, after.as_deref(), BATCH)?;
            for (bytes, _) in &page {
                let key = decode(bytes).ok_or(Rejection::Damaged)?;
                if self.filter.matches(&key) && found.len() < self.limit {
                    found.push(find(self.rows, self.account, &key)?.ok_or(Rejection::Damaged)?);
                }
            }
            if page.len() < BATCH {
                break;
            }
            after = page.into_iter().next_back().map(|(bytes, _)| bytes);
        }
        Ok(found)
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::binding::{Validity, groups_with};
    use crate::testing::MemoryRows;
    use crate::{GroupId, Timestamp};

    #[test]
    fn the_groups_of_a_role_are_found_without_the_bindings_of_other_roles() {
        let account = AccountId::DEFAULT;
        let group = |number: u128| GroupId::new(Uuid::from_u128(number));
        let [rare, common] = ["rare", "common"].map(|name| RoleName::parse(name).unwrap());
        let validity = Validity { created_at: Timestamp(1), expires_at: None };

        let mut rows = MemoryRows::default();
        for number in 0..1_000 {
            let role = if number % 400 == 0 { rare.clone() } else { common.clone() };
            let key = BindingKey { grantee: Grantee::Group(group(number)), on: Target::all(), role };
            tables::BINDING.put(&mut rows, account, &key.to_bytes(), &validity).unwrap();
            tables::ROLE_BINDING.put(&mut rows, account, &key.indexed(key.role.as_str()), &()).unwrap();
            tables::TARGET_BINDING.put(&mut rows, account, &key.indexed(key.on.as_str()), &()).unwrap();
        }
        assert_eq!(groups_with(&rows, account, &common).unwrap().len(), 997);

        // Reading the whole index of the target would find this damage.
        let last = joined(Target::all().as_str().as_bytes(), &[0xff]);
        tables::TARGET_BINDING.put(&mut rows, account, &last, &()).unwrap();
        assert_eq!(groups_with(&rows, account, &rare), Ok([0, 400, 800].map(group).to_vec()));
    }
}
