//! Reads groups, and flattens them: a group contains the users of all groups inside it. Cycles are allowed.

use std::collections::{BTreeMap, BTreeSet};

use conclave_ldap::{Dn, Entry, Filter, Scope, Search};
use sha2::{Digest, Sha256};
use tokio::task::coop::consume_budget;

use super::connection::MAX_DN_BYTES;
use super::entries::{OBJECT_SID, Person, Unusable, subject_of, with_subject};
use super::server::{ASKED_AT_ONCE, Server, narrowed};
use super::sync::check_count;
use super::{Fault, Step};
use crate::domain::directory::ExternalName;
use crate::domain::directory::ldap::{Attribute, GroupEntry, Ldap, Preset};
use crate::domain::group::{self, MAX_GROUPS};

/// An entry below `groups_base`.
#[derive(Debug)]
pub(super) struct Group {
    pub(super) dn: String,
    pub(super) entry: GroupEntry,
    /// False if it has no members, or if they are hidden.
    pub(super) lists_members: bool,
    /// The end of its SID in Active Directory.
    relative_id: Option<u32>,
}

/// A group, and the positions of all people in it or in a group inside it.
pub(super) type Flattened = (Result<Group, Unusable>, Vec<usize>);

/// Who is directly in which group. People and groups are named by their positions.
#[derive(Default)]
pub(super) struct Tree<'p> {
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
type DnKey = [u8; 16];

/// Nesting multiplies them, so the limit on bytes does not limit their number.
const MAX_MEMBERSHIPS: usize = 10_000_000;
pub(super) const MEMBER: &str = "member";
pub(super) const UNIQUE_MEMBER: &str = "uniqueMember";
/// It has logins, not DNs. Servers compare it with case.
pub(super) const MEMBER_UID: &str = "memberUid";
/// The relative ID of the usual primary group.
const DOMAIN_USERS: u32 = 513;

impl Group {
    /// Whether it may have members that its entry does not list: hidden ones, or those whose primary group it is.
    pub(super) fn may_omit_members(&self) -> bool {
        !self.lists_members || self.relative_id == Some(DOMAIN_USERS)
    }

    /// Whether an attribute is unreadable that might make this the person's primary group. Other groups do not count, or nobody
    /// could be removed from any.
    pub(super) fn may_be_primary_of(&self, person: &Person) -> bool {
        self.may_omit_members() && (self.relative_id.is_none() || person.primary_group.is_none())
    }

    fn read(ldap: &Ldap, entry: &Entry) -> Result<Self, Unusable> {
        let lacking = |attribute| Unusable::lacking(entry.dn.clone(), ldap.attribute(attribute));
        let subject = subject_of(ldap, entry).ok_or_else(|| lacking(Attribute::Id))?;
        let name = entry.text(ldap.attribute(Attribute::GroupName));
        let name = name.and_then(|name| group::parse_name(name.trim()).ok());
        let name = name.ok_or_else(|| lacking(Attribute::GroupName))?;

        let lists_members = entry.attributes.iter().any(|attribute| {
            let name = attribute.name.split(';').next().unwrap_or_default();
            !attribute.values.is_empty()
                && member_attributes(ldap).iter().any(|one| one.eq_ignore_ascii_case(name))
        });
        let sid = entry.values(OBJECT_SID).first();
        let relative_id = sid.and_then(|sid| sid.last_chunk().copied()).map(u32::from_le_bytes);
        Ok(Self { dn: entry.dn.clone(), entry: GroupEntry { subject, name }, lists_members, relative_id })
    }
}

impl Server<'_> {
    /// Reads all groups, and their direct members.
    pub(super) async fn read_groups<'p>(
        &mut self,
        people: &'p [Person],
    ) -> Result<(Vec<Result<Group, Unusable>>, Tree<'p>), Fault> {
        let ldap = self.ldap;
        if ldap.groups_base.is_empty() {
            return Ok((Vec::new(), Tree::default()));
        }
        let (mut tree, mut groups, mut unfinished) = (Tree::new(people).await, Vec::new(), Vec::new());
        let mut add = |entry: Entry| {
            check_count(people.len() + groups.len())?;
            if let Some(next) = tree.add_group(&entry)? {
                unfinished.push((groups.len(), entry.dn.clone(), next));
            }
            groups.push(Group::read(ldap, &entry));
            Ok(())
        };
        self.search(group_search(ldap, None, member_attributes(ldap))?, &mut add).await?;
        for (position, dn, next) in unfinished {
            self.read_ranges(&dn, next, &mut tree, position).await?;
        }
        Ok((groups, tree))
    }

    /// The groups that a person is in, directly or through others.
    pub(super) async fn groups_of(&mut self, person: &Person) -> Result<Vec<Group>, Fault> {
        let ldap = self.ldap;
        let mut conditions = containing(ldap, &person.dn);
        conditions.extend(match ldap.preset {
            Preset::OpenLdap => Some(Filter::equal(MEMBER_UID, person.entry.login.as_str())),
            Preset::ActiveDirectory => {
                person.primary_group.as_ref().map(|sid| Filter::equal(OBJECT_SID, sid))
            }
        });
        self.find_groups_upward(conditions).await
    }

    /// These groups, and those that contain them at any depth.
    pub(super) async fn groups_around(&mut self, groups: &[&Group]) -> Result<Vec<Group>, Fault> {
        let mut found = Vec::new();
        for chunk in groups.chunks(ASKED_AT_ONCE) {
            let conditions =
                chunk.iter().map(|group| with_subject(self.ldap, &group.entry.subject)).collect();
            found.extend(self.find_groups_upward(conditions).await?);
        }
        Ok(found)
    }

    /// The usable groups with these IDs. Their members are not read, because they can be very many.
    pub(super) async fn find_groups(&mut self, subjects: &[&ExternalName]) -> Result<Vec<Group>, Fault> {
        let ldap = self.ldap;
        if ldap.groups_base.is_empty() {
            return Ok(Vec::new());
        }

        let search = group_search(ldap, None, &[])?;
        let mut groups =
            self.find_by_ids(&search, subjects, &|_, entry| Group::read(ldap, &entry).ok()).await?;

        let search = group_search(ldap, Some(with_members(ldap)), &[])?;
        let filled = self.find_by_ids(&search, subjects, &|subject, _| Some(subject)).await?;
        for group in &mut groups {
            group.lists_members = filled.contains(&group.entry.subject);
        }
        Ok(groups)
    }

    pub(super) async fn has_group_with_members(&mut self) -> Result<bool, Fault> {
        let search = Search { size_limit: 1, ..group_search(self.ldap, Some(with_members(self.ldap)), &[])? };
        let mut is_found = false;
        let mut note = |_| {
            is_found = true;
            Ok(())
        };
        self.search(search, &mut note).await?;
        Ok(is_found)
    }

    /// The groups that meet one of the conditions, and those that contain them at any depth.
    async fn find_groups_upward(&mut self, mut conditions: Vec<Filter>) -> Result<Vec<Group>, Fault> {
        let (ldap, mut found) = (self.ldap, Vec::new());
        if ldap.groups_base.is_empty() {
            return Ok(found);
        }
        let (mut seen, mut unasked) = (BTreeSet::new(), Vec::new());
        while !conditions.is_empty() {
            let mut add = |entry: Entry| {
                if seen.len() > 2 * MAX_GROUPS {
                    return Err(Step::Search.fault("a user is in too many groups; narrow `groups_filter`"));
                }
                if seen.insert(key_of(&entry.dn)) {
                    found.extend(Group::read(ldap, &entry).ok());
                    unasked.push(entry.dn);
                }
                Ok(())
            };
            self.search(group_search(ldap, Some(Filter::Or(conditions)), &[])?, &mut add).await?;
            let next = unasked.split_off(unasked.len().saturating_sub(ASKED_AT_ONCE));
            conditions = next.iter().flat_map(|dn| containing(ldap, dn)).collect();
        }
        Ok(found)
    }

    /// Reads some groups, to see that they can be read. Returns how many are usable.
    pub(super) async fn count_groups(&mut self, most: u32) -> Result<u32, Fault> {
        let (ldap, mut count) = (self.ldap, 0);
        let mut add = |entry: Entry| {
            count += u32::from(Group::read(ldap, &entry).is_ok());
            Ok(())
        };
        self.search(Search { size_limit: most, ..group_search(ldap, None, &[])? }, &mut add).await?;
        Ok(count)
    }

    /// Active Directory sends at most 1,500 members at once, as `member;range=0-1499`.
    async fn read_ranges(
        &mut self,
        dn: &str,
        first: u64,
        tree: &mut Tree<'_>,
        group: usize,
    ) -> Result<(), Fault> {
        let mut next = Some(first);
        while let Some(start) = next.take() {
            let range = format!("{MEMBER};range={start}-*");
            let search = Search::new(dn, Scope::Base, Filter::present("objectClass"), &[&range]);
            let mut add = |entry: Entry| {
                next = tree.add_members(group, &entry)?;
                Ok(())
            };
            self.search(search, &mut add).await?;
            if next.is_some_and(|next| next <= start) {
                return Err(Step::Search.fault(format!("the server repeats the members of {dn}")));
            }
        }
        Ok(())
    }
}

impl<'p> Tree<'p> {
    async fn new(people: &'p [Person]) -> Self {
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
    fn add_group(&mut self, entry: &Entry) -> Result<Option<u64>, Fault> {
        let (position, sid) = (self.members.len(), entry.values(OBJECT_SID).first());
        let people = sid.and_then(|sid| self.primary_groups.remove(sid.as_slice())).unwrap_or_default();
        self.groups.insert(key_of(&entry.dn), position);
        self.members.push(Members { people, others: Vec::new() });
        self.add_members(position, entry)
    }

    /// Adds the members that an entry lists. Returns where they continue, if it lists only a range.
    fn add_members(&mut self, group: usize, entry: &Entry) -> Result<Option<u64>, Fault> {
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

    /// The people who are directly in a group.
    pub(super) fn people_in(&self, group: usize) -> &[usize] {
        self.members.get(group).map_or(&[], |members| &members.people)
    }

    pub(super) fn add_people(&mut self, group: usize, people: Vec<usize>) {
        if let Some(members) = self.members.get_mut(group) {
            members.people.extend(people);
        }
    }

    /// For each group, the people in it and in all groups inside it. Some may be repeated.
    pub(super) async fn flatten(mut self) -> Result<Vec<Vec<usize>>, Fault> {
        for members in &mut self.members {
            members.others.retain(|key| self.groups.contains_key(key));
            consume_budget().await;
        }
        let mut all = Vec::new();
        for (group, own) in self.members.iter().enumerate() {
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

pub(super) fn group_search(ldap: &Ldap, only: Option<Filter>, more: &[&str]) -> Result<Search, Fault> {
    let mut attributes =
        [&[ldap.attribute(Attribute::Id), ldap.attribute(Attribute::GroupName)], more].concat();
    attributes.extend((ldap.preset == Preset::ActiveDirectory).then_some(OBJECT_SID));
    Ok(Search::new(&ldap.groups_base, Scope::Subtree, narrowed(&ldap.groups_filter, only)?, &attributes))
}

const fn member_attributes(ldap: &Ldap) -> &'static [&'static str] {
    match ldap.preset {
        Preset::OpenLdap => &[MEMBER, UNIQUE_MEMBER, MEMBER_UID],
        Preset::ActiveDirectory => &[MEMBER],
    }
}

fn with_members(ldap: &Ldap) -> Filter {
    Filter::Or(member_attributes(ldap).iter().map(|name| Filter::present(name)).collect())
}

/// Each selects groups that list this DN.
fn containing(ldap: &Ldap, dn: &str) -> Vec<Filter> {
    member_attributes(ldap)
        .iter()
        .filter(|name| **name != MEMBER_UID)
        .map(|name| Filter::equal(name, dn))
        .collect()
}

/// Groups spell the DNs of their members as somebody has typed them.
fn key_of(dn: &str) -> DnKey {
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
        tree.flatten().await
    }

    #[tokio::test]
    async fn listed_and_inherited_memberships_share_one_limit() {
        assert_eq!(flattened(5).await, Ok(vec![vec![0], vec![0]]));
        assert!(flattened(4).await.is_err());
    }
}
