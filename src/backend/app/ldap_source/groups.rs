//! Reads groups and their members.

mod tree;
mod unsynced;

use std::collections::BTreeSet;

use conclave_ldap::{Entry, Filter, Scope, Search};

pub(super) use self::tree::DnKey;
use self::tree::{Tree, key_of};
use self::unsynced::nestable_search;
use super::entries::{ACCOUNT_NAME, OBJECT_SID, Person, Unusable, subject_of, with_subject};
use super::replication::{ServerInfo, find_dns_name};
use super::server::{ASKED_AT_ONCE, Server, narrowed};
use super::sync::check_count;
use super::{Fault, Step};
use crate::domain::Label;
use crate::domain::directory::ExternalName;
use crate::domain::directory::ldap::{Attribute, GroupEntry, Ldap, Preset};
use crate::domain::group::{self, MAX_GROUPS};

/// An entry below `groups_base`.
#[derive(Debug)]
pub(super) struct Group {
    pub(super) dn: String,
    pub(super) entry: GroupEntry,
    /// For when its name is taken: in Active Directory, the name that is unique in its domain, and that with the domain.
    pub(super) other_names: Vec<Label>,
    /// False if it has no members, or if they are hidden.
    pub(super) lists_members: bool,
    /// The end of its SID in Active Directory.
    relative_id: Option<u32>,
}

/// A group, and the positions of all people in it or in a group inside it.
pub(super) type Flattened = (Result<Group, Unusable>, Vec<usize>);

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

        let unique = entry.text(ACCOUNT_NAME).map(str::trim);
        let qualified = unique.zip(find_dns_name(&entry.dn)).map(|(name, domain)| format!("{name}@{domain}"));
        let other_names = [unique, qualified.as_deref()]
            .into_iter()
            .filter_map(|name| group::parse_name(name?).ok())
            .collect();
        Ok(Self {
            dn: entry.dn.clone(),
            entry: GroupEntry { subject, name },
            other_names,
            lists_members,
            relative_id,
        })
    }
}

impl Server<'_> {
    /// Reads all groups, and their direct members.
    pub(super) async fn read_groups<'p>(
        &mut self,
        info: &ServerInfo,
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
        if self.options.follows_all_nesting {
            self.read_unsynced(info, &mut tree).await?;
        }
        Ok((groups, tree))
    }

    /// The groups that a person is in, directly or through others.
    pub(super) async fn groups_of(
        &mut self,
        info: &ServerInfo,
        person: &Person,
    ) -> Result<Vec<Group>, Fault> {
        let ldap = self.ldap;
        let mut conditions = containing(ldap, &person.dn);
        conditions.extend(match ldap.preset {
            Preset::OpenLdap => Some(Filter::equal(MEMBER_UID, person.entry.login.as_str())),
            Preset::ActiveDirectory => {
                person.primary_group.as_ref().map(|sid| Filter::equal(OBJECT_SID, sid))
            }
        });
        self.find_groups_upward(info, conditions).await
    }

    /// These groups, and those that contain them at any depth.
    pub(super) async fn groups_around(
        &mut self,
        info: &ServerInfo,
        groups: &[&Group],
    ) -> Result<Vec<Group>, Fault> {
        let mut found = Vec::new();
        for chunk in groups.chunks(ASKED_AT_ONCE) {
            let conditions =
                chunk.iter().map(|group| with_subject(self.ldap, &group.entry.subject)).collect();
            found.extend(self.find_groups_upward(info, conditions).await?);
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
    async fn find_groups_upward(
        &mut self,
        info: &ServerInfo,
        mut conditions: Vec<Filter>,
    ) -> Result<Vec<Group>, Fault> {
        let (ldap, mut found) = (self.ldap, Vec::new());
        if ldap.groups_base.is_empty() {
            return Ok(found);
        }
        let follows_all = self.options.follows_all_nesting;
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
            let only = Some(Filter::Or(conditions));
            let search =
                if follows_all { nestable_search(ldap, info, only)? } else { group_search(ldap, only, &[])? };
            self.search(search, &mut add).await?;
            let next = unasked.split_off(unasked.len().saturating_sub(ASKED_AT_ONCE));
            conditions = next.iter().flat_map(|dn| containing(ldap, dn)).collect();
        }
        if !follows_all {
            return Ok(found);
        }

        let subjects: Vec<_> = found.iter().map(|group| &group.entry.subject).collect();
        self.find_by_ids(&group_search(ldap, None, &[])?, &subjects, &|_, entry| {
            Group::read(ldap, &entry).ok()
        })
        .await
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

pub(super) fn group_search(ldap: &Ldap, only: Option<Filter>, more: &[&str]) -> Result<Search, Fault> {
    let mut attributes =
        [&[ldap.attribute(Attribute::Id), ldap.attribute(Attribute::GroupName)], more].concat();
    if ldap.preset == Preset::ActiveDirectory {
        attributes.push(OBJECT_SID);
        attributes.extend(
            Some(ACCOUNT_NAME)
                .filter(|name| !name.eq_ignore_ascii_case(ldap.attribute(Attribute::GroupName))),
        );
    }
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
