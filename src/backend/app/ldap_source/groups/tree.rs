//! Flattens groups: a group contains the users of all groups inside it. Cycles are allowed.

use std::collections::{BTreeMap, BTreeSet};

use conclave_ldap::{Dn, Entry};
use sha2::{Digest, Sha256};
use tokio::task::coop::consume_budget;

use super::{MEMBER, MEMBER_UID};
use crate::app::ldap_source::connection::MAX_DN_BYTES;
use crate::app::ldap_source::entries::{OBJECT_SID, Person};
use crate::app::ldap_source::{Fault, Step};

/// Who is directly in which group. People and groups are named by their positions.
#[derive(Default)]
pub(in crate::app::ldap_source) struct Tree<'p> {
    /// The people, by each way in which a group can name them.
    dns: BTreeMap<DnKey, usize>,
    logins: BTreeMap<&'p str, usize>,
    primary_groups: BTreeMap<&'p [u8], Vec<usize>>,
    /// An unusable group still passes its members to the groups around it.
    groups: BTreeMap<DnKey, usize>,
    members: Vec<Members>,
    /// The memberships that may still be read or inherited.
    allowed: usize,
}

/// The direct members of a group.
#[derive(Default)]
struct Members {
    people: Vec<usize>,
    /// They may be groups.
    others: Vec<DnKey>,
}

/// The hash of a normalized DN, so that a membership takes the same memory whatever the server sends.
pub(in crate::app::ldap_source) type DnKey = [u8; 16];

/// Nesting multiplies them, so the limit on bytes does not limit their number.
const MAX_MEMBERSHIPS: usize = 10_000_000;

impl<'p> Tree<'p> {
    pub(super) async fn new(people: &'p [Person]) -> Self {
        let mut tree = Self { allowed: MAX_MEMBERSHIPS, ..Self::default() };
        for (position, person) in people.iter().enumerate() {
            tree.dns.insert(key_of(&person.dn), position);
            tree.logins.insert(person.entry.login.as_str(), position);
            if let Some(sid) = &person.primary_group {
                tree.primary_groups.entry(sid).or_default().push(position);
            }
            consume_budget().await;
        }
        tree
    }

    /// Returns the same as [`Tree::add_members`].
    pub(super) fn add_group(&mut self, entry: &Entry) -> Result<Option<u64>, Fault> {
        let (position, sid) = (self.members.len(), entry.values(OBJECT_SID).first());
        let people = sid.and_then(|sid| self.primary_groups.remove(sid.as_slice())).unwrap_or_default();
        self.groups.insert(key_of(&entry.dn), position);
        self.members.push(Members { people, others: Vec::new() });
        self.add_members(position, entry)
    }

    /// Adds the members that an entry lists. Returns where they continue, if it lists only a range.
    pub(super) fn add_members(&mut self, group: usize, entry: &Entry) -> Result<Option<u64>, Fault> {
        let Some(members) = self.members.get_mut(group) else { return Ok(None) };
        let mut next = None;
        for attribute in &entry.attributes {
            let described = attribute.name.to_ascii_lowercase();
            let (name, range) = described.split_once(";range=").unwrap_or((&described, ""));
            let values = attribute.values.iter().filter_map(|value| str::from_utf8(value).ok());
            if name.eq_ignore_ascii_case(MEMBER_UID) {
                spend(&mut self.allowed, attribute.values.len())?;
                members.people.extend(values.filter_map(|login| self.logins.get(login)));
            } else if matches!(name, MEMBER | "uniquemember") {
                spend(&mut self.allowed, attribute.values.len())?;
                for key in values.filter(|dn| dn.len() <= MAX_DN_BYTES).map(key_of) {
                    match self.dns.get(&key) {
                        Some(person) => members.people.push(*person),
                        None => members.others.push(key),
                    }
                }
                // The last range ends with `*`.
                next = next
                    .or(range.split_once('-').and_then(|(_, end)| end.parse::<u64>().ok()?.checked_add(1)));
            }
        }
        Ok(next)
    }

    /// The number of groups, which is the position of the next one.
    pub(super) const fn count_groups(&self) -> usize {
        self.members.len()
    }

    /// The members of the groups from this position on that are neither people nor known groups.
    pub(in crate::app::ldap_source) fn list_unknown(&self, first: usize) -> BTreeSet<DnKey> {
        let others = self.members.iter().skip(first).flat_map(|members| &members.others);
        others.filter(|key| !self.groups.contains_key(*key)).copied().collect()
    }

    /// The people who are directly in a group.
    pub(in crate::app::ldap_source) fn people_in(&self, group: usize) -> &[usize] {
        self.members.get(group).map_or(&[], |members| &members.people)
    }

    pub(in crate::app::ldap_source) fn add_people(&mut self, group: usize, people: Vec<usize>) {
        if let Some(members) = self.members.get_mut(group) {
            members.people.extend(people);
        }
    }

    /// For each of the first `count` groups, the people in it and in all groups inside it. Some may be repeated.
    pub(in crate::app::ldap_source) async fn flatten(
        mut self,
        count: usize,
    ) -> Result<Vec<Vec<usize>>, Fault> {
        for members in &mut self.members {
            members.others.retain(|key| self.groups.contains_key(key));
            consume_budget().await;
        }
        let mut all = Vec::new();
        for (group, own) in self.members.iter().enumerate().take(count) {
            let (mut people, mut open, mut seen) =
                (own.people.clone(), own.others.clone(), BTreeSet::from([group]));
            while let Some(key) = open.pop() {
                let unseen = self.groups.get(&key).filter(|inner| seen.insert(**inner));
                if let Some(inner) = unseen.and_then(|inner| self.members.get(*inner)) {
                    spend(&mut self.allowed, inner.people.len() + inner.others.len())?;
                    people.extend(&inner.people);
                    open.extend(&inner.others);
                }
                consume_budget().await;
            }
            all.push(people);
        }
        Ok(all)
    }
}

fn spend(allowed: &mut usize, memberships: usize) -> Result<(), Fault> {
    let rule = "there are more than 10,000,000 memberships, nested ones included; narrow `groups_filter`";
    *allowed = allowed.checked_sub(memberships).ok_or_else(|| Step::Search.fault(rule))?;
    Ok(())
}

/// Groups spell the DNs of their members as somebody has typed them.
pub(super) fn key_of(dn: &str) -> DnKey {
    let normalized = dn.parse::<Dn>().map_or_else(|_| dn.to_owned(), |dn| dn.normalized());
    let hash: [u8; 32] = Sha256::digest(normalized).into();
    hash.first_chunk().copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn group(dn: &str, name: &str, members: &[&str]) -> Entry {
        let values = members.iter().map(|member| member.as_bytes().to_vec()).collect();
        Entry {
            dn: dn.to_owned(),
            attributes: vec![conclave_ldap::Attribute { name: name.to_owned(), values }],
        }
    }

    async fn flattened(allowed: usize) -> Result<Vec<Vec<usize>>, Fault> {
        let mut tree = Tree { allowed, logins: [("ann", 0), ("bob", 1)].into(), ..Tree::default() };
        tree.add_group(&group("cn=outer", MEMBER, &["CN=Inner", ""]))?;
        tree.add_group(&group("cn=inner", MEMBER_UID, &["ann", "BOB"]))?;
        tree.flatten(2).await
    }

    #[tokio::test]
    async fn listed_and_inherited_memberships_share_one_limit() {
        assert_eq!(flattened(5).await, Ok(vec![vec![0], vec![0]]));
        assert!(flattened(4).await.is_err());
    }
}
