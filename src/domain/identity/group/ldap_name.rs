//! The names of groups in LDAP, which ignores more than we do: repeated spaces, and the final form of sigma.
//!
//! Applications grant rights by the name of a group. So of the groups whose names LDAP cannot tell apart, only the first has its
//! name there. Each of the others has its ID instead.

use super::{Group, find};
use crate::rows::tables;
use crate::{AccountId, Context, GroupId, Read, Rejection, level};

/// The groups as one application sees them.
#[derive(Clone, Copy)]
pub struct LdapNames<'r> {
    pub rows: &'r dyn Read,
    pub account: AccountId,
    /// Whether the application is told about a group.
    pub is_shared: &'r dyn Fn(GroupId) -> bool,
}

impl<'r> LdapNames<'r> {
    /// For an application that is told about all groups.
    pub fn of_all(rows: &'r dyn Read, account: AccountId) -> Self {
        Self { rows, account, is_shared: &|_| true }
    }

    /// The `cn` of a group.
    pub fn of(&self, group: &Group) -> Result<String, Rejection> {
        Ok(if self.has_own_name(group)? { group.name.to_string() } else { group.id.to_string() })
    }

    /// Whether the `cn` of the group is its name, and not its ID.
    pub fn has_own_name(&self, group: &Group) -> Result<bool, Rejection> {
        let name = group.name.as_str();
        let spells_other_id = self.with_id(name)?.is_some_and(|other| other.id != group.id);
        if spells_other_id || self.is_namesake(group.id) {
            return Ok(false);
        }
        Ok(self.holders(name)?.first().is_none_or(|first| first.id == group.id))
    }

    /// The shared group with this `cn`.
    pub fn find(&self, cn: &str) -> Result<Option<GroupId>, Rejection> {
        for group in self.with_id(cn)?.into_iter().chain(self.holders(cn)?) {
            if (self.is_shared)(group.id) && fold(&self.of(&group)?) == fold(cn) {
                return Ok(Some(group.id));
            }
        }
        Ok(None)
    }

    fn with_id(&self, text: &str) -> Result<Option<Group>, Rejection> {
        let id = text.parse().ok().filter(|id: &GroupId| id.to_string().eq_ignore_ascii_case(text));
        let Some(id) = id else { return Ok(None) };
        Ok(find(self.rows, self.account, id)?.map(|row| row.value))
    }

    fn is_namesake(&self, id: GroupId) -> bool {
        tables::GROUP_NAMESAKE.has(self.rows, self.account, id.uuid().as_bytes())
    }

    /// The shared groups that have a claim to the name, the best first. Only names from before [`level::GUARDS`] have several.
    fn holders(&self, name: &str) -> Result<Vec<Group>, Rejection> {
        let mut holders = Vec::new();
        for key in self.spellings(name) {
            let Some(row) = tables::GROUP_NAME.get(self.rows, self.account, key.as_bytes())? else {
                continue;
            };
            if (self.is_shared)(row.value) && !self.is_namesake(row.value) {
                holders.extend(find(self.rows, self.account, row.value)?.map(|row| row.value));
            }
        }
        // An old group may have been renamed to look like a newer one.
        holders.sort_by_key(|group| (group.name.as_str().contains("  "), group.created_at, group.id));
        Ok(holders)
    }

    /// The keys in the index of names that LDAP may take for this name. Only those are followed with which a stored key begins.
    fn spellings(&self, name: &str) -> Vec<String> {
        let is_begun =
            |key: &String| tables::GROUP_NAME.count(self.rows, self.account, key.as_bytes(), 1) > 0;
        let mut keys = vec![String::new()];
        for letter in fold(name).chars() {
            let mut longer = Vec::new();
            for mut key in keys {
                match letter {
                    ' ' => longer
                        .extend((1..).map(|count| key.clone() + &" ".repeat(count)).take_while(is_begun)),
                    'σ' => {
                        longer.extend([format!("{key}σ"), format!("{key}ς")].into_iter().filter(is_begun));
                    }
                    _ => {
                        key.push(letter);
                        longer.push(key);
                    }
                }
            }
            keys = longer;
        }
        keys
    }
}

/// Notes whether another group had the new name of this one first. The note outlasts that group, whose rights in applications
/// must not pass to this one.
pub(super) fn note_name(
    context: &mut Context<'_>,
    before: Option<&Group>,
    group: &Group,
) -> Result<(), Rejection> {
    if context.level < level::GUARDS || before.is_some_and(|before| before.name == group.name) {
        return Ok(());
    }

    let holders = LdapNames::of_all(context.rows, context.account).holders(group.name.as_str())?;
    let is_held = holders.iter().any(|holder| holder.id != group.id);
    let is_respelled = before.is_some_and(|before| fold(before.name.as_str()) == fold(group.name.as_str()));
    if is_held && is_respelled {
        return Ok(());
    }
    tables::GROUP_NAMESAKE.set(
        context.rows,
        context.account,
        group.id.uuid().as_bytes(),
        is_held.then_some(&()),
    )
}

/// The form in which LDAP compares names, as in `conclave_ldap::fold`.
fn fold(name: &str) -> String {
    let words: Vec<&str> = name.split(' ').filter(|word| !word.is_empty()).collect();
    words.join(" ").to_lowercase().replace('ς', "σ")
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::authority::Caller;
    use crate::group::{self, GroupChanges, NewGroup};
    use crate::testing::MemoryRows;
    use crate::{Label, Origin, Timestamp};

    const ACCOUNT: AccountId = AccountId::DEFAULT;

    /// A group with a higher number is newer, and has a lower ID.
    fn id(number: u64) -> GroupId {
        GroupId::new(Uuid::from_u64_pair(1, 100 - number))
    }

    /// Creates or renames a group.
    fn name(rows: &mut MemoryRows, level: u32, number: u64, name: &str) {
        let (caller, origin) = (&Caller::System, &Origin::default());
        let context = &mut Context {
            rows,
            level,
            account: ACCOUNT,
            at: Timestamp(number),
            revision: 1,
            caller,
            origin,
            address: None,
        };
        let name = Label::parse(name).unwrap();
        if group::existing(context, id(number)).is_ok() {
            group::update(context, id(number), &GroupChanges { name: Some(name), description: None })
                .unwrap();
        } else {
            group::create(context, &NewGroup { id: id(number), name, description: None }).unwrap();
        }
    }

    fn holder(rows: &MemoryRows, cn: &str) -> Option<GroupId> {
        LdapNames::of_all(rows, ACCOUNT).find(cn).unwrap()
    }

    #[test]
    fn the_older_group_keeps_its_name_in_every_spelling() {
        for level in [level::GUARDS - 1, level::GUARDS] {
            for (older, newer) in
                [("A B", "a  b"), ("A  B C", "A B   C"), ("ΟΔΟΣ", "οδοσ"), ("οδοσ α", "οδος  α")]
            {
                let mut rows = MemoryRows::default();
                name(&mut rows, level, 1, older);
                name(&mut rows, level, 2, newer);
                assert_eq!([holder(&rows, older), holder(&rows, newer)], [Some(id(1)); 2], "{older}");
                assert_eq!(holder(&rows, &id(2).to_string()), Some(id(2)));
                assert_eq!(holder(&rows, &id(1).to_string()), None);
            }
        }
    }

    #[test]
    fn of_an_existing_pair_the_name_without_repeated_spaces_counts() {
        let mut rows = MemoryRows::default();
        name(&mut rows, level::GUARDS - 1, 1, "Interns");
        name(&mut rows, level::GUARDS - 1, 2, "Domain Admins");
        name(&mut rows, level::GUARDS - 1, 1, "Domain  Admins");

        assert_eq!(holder(&rows, "domain admins"), Some(id(2)));
    }

    #[test]
    fn a_renamed_group_is_a_newcomer_until_it_gets_a_free_name() {
        let mut rows = MemoryRows::default();
        name(&mut rows, level::GUARDS, 1, "Interns");
        name(&mut rows, level::GUARDS, 2, "Domain Admins");
        name(&mut rows, level::GUARDS, 1, "Domain  Admins");
        name(&mut rows, level::GUARDS, 2, "Domain   ADMINS");
        assert_eq!(holder(&rows, "domain admins"), Some(id(2)));

        name(&mut rows, level::GUARDS, 2, "Former admins");
        assert_eq!(holder(&rows, "domain admins"), None);
        name(&mut rows, level::GUARDS, 1, "Domain Admins");
        assert_eq!(holder(&rows, "domain admins"), Some(id(1)));

        name(&mut rows, level::GUARDS, 3, "Domain  Admins");
        name(&mut rows, level::GUARDS, 4, &id(3).to_string());
        assert_eq!(holder(&rows, &id(3).to_string()), Some(id(3)));
    }

    #[test]
    fn of_an_existing_pair_the_only_shared_group_keeps_its_name() {
        for (level, expected) in [(level::GUARDS - 1, Some(id(2))), (level::GUARDS, None)] {
            let mut rows = MemoryRows::default();
            name(&mut rows, level, 1, "A  B");
            name(&mut rows, level, 2, "A B");
            let names = LdapNames { rows: &rows, account: ACCOUNT, is_shared: &|group| group == id(2) };
            assert_eq!(names.find("A B"), Ok(expected));
        }
    }
}
