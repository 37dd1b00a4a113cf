//! The groups of a directory, and who belongs to them. A group may come before or after its members in the file.

use std::collections::{BTreeMap, BTreeSet};

use super::dn::{components, domain, normalize};
use super::entry::Entry;
use super::state::is_lock_role;
use crate::export::LDIF_GROUP_NAME;
use crate::export::ldif::names::is_renamed;
use crate::limits::{MAX_GROUPS, MAX_MEMBERSHIPS};
use crate::output::Output;
use crate::{Error, Group, Item, text};

#[derive(Default)]
pub(super) struct Groups {
    /// With their DNs, and the DNs in their `memberOf`.
    all: Vec<(Group, String, Vec<String>)>,
    names: BTreeSet<String>,
    by_dn: BTreeMap<String, usize>,
    by_member: BTreeSet<(Member, usize)>,
    memberships: usize,
    /// Whether any group has an attribute that lists members.
    lists_members: bool,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Member {
    Dn(String),
    Uid(String),
    /// Everybody with this `gidNumber`.
    Primary(String),
    /// Everybody in this Windows domain with this `primaryGroupID`, which is the last part of the group's SID.
    PrimaryInDomain(String, String),
}

impl Groups {
    pub(super) fn add(&mut self, entry: &Entry<'_>, out: &mut Output<'_>) -> Result<(), Error> {
        let dn = entry.first(&["dn"]);
        let Some(name) = self.free_name(entry, out)? else { return Ok(()) };
        let index = self.all.len();
        self.by_member.extend(members_of(entry).map(|member| (member, index)));
        self.lists_members |= entry.has(&["member", "uniqueMember", "memberUid", "roleOccupant"]);
        let parents: Vec<_> = entry.all("memberOf").map(normalize).collect();
        self.memberships += parents.len();
        if index >= MAX_GROUPS || self.by_member.len() + self.memberships > MAX_MEMBERSHIPS {
            return Err(Error::too_many_groups());
        }
        let description = text::some(
            entry.all("description").find(|text| !text.starts_with(LDIF_GROUP_NAME)).unwrap_or_default(),
        );
        self.by_dn.insert(normalize(dn), index);
        self.all.push((
            Group { position: entry.position, name, description, ..Group::default() },
            normalize(dn),
            parents,
        ));
        Ok(())
    }

    pub(super) fn write(&self, out: &mut Output<'_>) -> Result<(), Error> {
        self.all.iter().try_for_each(|(group, dn, member_of)| {
            let parents = self.names_of([Member::Dn(dn.clone())], member_of.iter().cloned());
            out.item(Item::Group(Group { parents, ..group.clone() }))
        })
    }

    pub(super) fn of_person(&self, entry: &Entry<'_>, out: &mut Output<'_>) -> Vec<String> {
        let dn = entry.first(&["dn"]);
        let member_of: Vec<_> = groups_named_by(entry).collect();
        if member_of.iter().any(|dn| !self.by_dn.contains_key(dn)) {
            out.note("Some users are members of groups that are not in the file. To import those groups, export them too.");
        }

        let primary = Member::PrimaryInDomain(domain(dn), entry.first(&["primaryGroupID"]).to_owned());
        if entry.has(&["primaryGroupID"]) && self.names_of([primary.clone()], [].into_iter()).is_empty() {
            out.note("The primary group of some users, such as Domain Users, is not in the file. Export it with its objectSid.");
        }

        let keys = [
            Member::Dn(normalize(dn)),
            Member::Uid(entry.first(&["uid"]).to_owned()),
            Member::Primary(entry.first(&["gidNumber"]).to_owned()),
            primary,
        ];
        self.names_of(keys, member_of.into_iter())
    }

    /// False if the entry names a group that is missing, or if the export seems to have been made without members.
    pub(super) fn states_all_of(&self, entry: &Entry<'_>) -> bool {
        let has_members = self.lists_members || entry.has(&["memberOf", "nsRoleDN"]);
        has_members && groups_named_by(entry).all(|dn| self.by_dn.contains_key(&dn))
    }

    fn names_of(
        &self,
        keys: impl IntoIterator<Item = Member>,
        member_of: impl Iterator<Item = String>,
    ) -> Vec<String> {
        let listed =
            keys.into_iter().flat_map(|key| self.by_member.range((key.clone(), 0)..=(key, usize::MAX)));
        let indexes: BTreeSet<_> =
            listed.map(|(_, index)| index).chain(member_of.filter_map(|dn| self.by_dn.get(&dn))).collect();
        indexes
            .into_iter()
            .filter_map(|index| self.all.get(*index))
            .map(|(group, ..)| group.name.clone())
            .collect()
    }

    /// Groups of one name in two units must stay apart, or each would get the members of the other.
    fn free_name(&mut self, entry: &Entry<'_>, out: &mut Output<'_>) -> Result<Option<String>, Error> {
        let mut parts = components(entry.first(&["dn"])).map(|(_, value)| value);
        let own = parts.next().unwrap_or_default();
        let name = Some(entry.first(&["cn"])).filter(|name| !name.is_empty()).unwrap_or(own);
        let name = entry
            .all("description")
            .filter_map(|text| text.strip_prefix(LDIF_GROUP_NAME))
            .find(|original| is_renamed(original, name))
            .unwrap_or(name);
        if self.names.insert(name.to_lowercase()) {
            return Ok(Some(name.to_owned()));
        }
        let longer = format!("{}/{name}", parts.next().unwrap_or_default());
        let is_free = self.names.insert(longer.to_lowercase());
        let result = if is_free {
            format!("is named \"{}\"", text::shorten(&longer))
        } else {
            "is left out".to_owned()
        };
        out.warn(
            entry.position,
            "group_name_repeated",
            name,
            format!("An earlier group has this name, so this one {result}."),
        )?;
        Ok(is_free.then_some(longer))
    }
}

fn groups_named_by(person: &Entry<'_>) -> impl Iterator<Item = String> {
    let roles = person.all("nsRoleDN").filter(|role| !is_lock_role(role));
    person.all("memberOf").chain(roles).map(normalize)
}

fn members_of(group: &Entry<'_>) -> impl Iterator<Item = Member> {
    // `uniqueMember` may end with an ID, as in `#'01'B`.
    let unique = group.all("uniqueMember").filter_map(|member| member.split("#'").next());
    // In a nested role of 389 Directory Server, `nsRoleDN` names the roles that it contains.
    let dns =
        ["member", "roleOccupant", "nsRoleDN"].into_iter().flat_map(|name| group.all(name)).chain(unique);

    let uids = group.all("memberUid").map(|uid| Member::Uid(uid.to_owned()));
    let by_number = group.all("gidNumber").map(|number| Member::Primary(number.to_owned()));
    let by_sid = group.all("objectSid").filter_map(|sid| sid.rsplit('-').next());
    let by_sid = by_sid.map(|id| Member::PrimaryInDomain(domain(group.first(&["dn"])), id.to_owned()));

    dns.map(|dn| Member::Dn(normalize(dn))).chain(uids).chain(by_number).chain(by_sid)
}
