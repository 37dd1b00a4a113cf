//! Lists the regained rights for which a new row is not enough: the rows on both sides must be compared.

use super::{Item, Items, Sides};
use crate::condition::Path;
use crate::delegation::{self, Manages};
use crate::effective::group_right::{self, GroupRight};
use crate::openid::access::{self, Access, Match};
use crate::rows::tables;
use crate::{Principal, Read, Rejection, Timestamp, end_date, group, role};

impl Sides<'_> {
    /// The conditions stay as they are in the cluster, but a record that was archived since is writable again.
    pub(super) fn list_restored_attributes(&self, regained: &mut Items) -> Result<(), Rejection> {
        self.each(&tables::CONDITION, self.after, |_, condition| {
            if condition.paths().any(Path::reads_attribute) {
                let item = Item::new("condition", &condition.name, condition.name.as_str());
                regained.add(item.with("reads attributes of users or resources, which are as in the backup"));
            }
            Ok(())
        })
    }

    pub(super) fn list_regained_group_rights(&self, regained: &mut Items) -> Result<(), Rejection> {
        let changes = group_right::compare_all(self.before, self.after, self.account)?;
        for change in changes.into_iter().filter(|change| change.is_gained) {
            let detail = match change.right {
                GroupRight::Nesting(outer) => format!("group {}", self.name_group(outer)?.name),
                GroupRight::Activation(target) => {
                    format!("may activate the group {}", self.name_group(target)?.name)
                }
                GroupRight::Condition(name) => format!("passes a test of the condition {name}"),
                GroupRight::Exemption(policy) => format!("exemption from the access policy {policy}"),
            };
            regained.add(self.name_group(change.group)?.with(&detail));
        }
        Ok(())
    }

    /// The leader removes a member whose date has passed right after the restore. Until then, the member gets nothing.
    pub(super) fn list_regained_members(&self, at: Timestamp, regained: &mut Items) -> Result<(), Rejection> {
        self.each(&tables::GROUP_MEMBER, self.after, |key, _| {
            if tables::GROUP_MEMBER.has(self.before, self.account, key) {
                return Ok(());
            }

            let (id, member) = group::parse_member_key(key)?;
            if end_date::of_member(self.after, self.account, id, &member)?.is_none_or(|date| date > at) {
                regained
                    .add(self.name_principal(member)?.with(&format!("group {}", self.name_group(id)?.name)));
            }
            Ok(())
        })
    }

    /// The entries that return to access rules. An application that returns itself is listed as enabled.
    pub(super) fn list_regained_applications(&self, regained: &mut Items) -> Result<(), Rejection> {
        self.each(&tables::OPENID_CLIENT, self.after, |key, client| {
            let read_rule = |rows: &dyn Read| {
                access::of(rows, self.account, &client.id).map(|rule| rule.unwrap_or_else(Access::open))
            };
            let before = read_rule(self.before)?;
            if before.everyone || !tables::OPENID_CLIENT.has(self.before, self.account, key) {
                return Ok(());
            }

            let known: Vec<_> = before.entries().collect();
            let detail = format!("application {}", client.name);
            for entry in read_rule(self.after)?.entries().filter(|entry| !known.contains(entry)) {
                regained.add(match entry {
                    Match::Everyone => {
                        Item::new("application", &client.id, client.name.as_str()).with("admits all users")
                    }
                    Match::User(id) => self.name_principal(Principal::User(id))?.with(&detail),
                    Match::Group(id) => self.name_group(id)?.with(&detail),
                    Match::Role(name) => Item::new("role", &name, name.as_str()).with(&detail),
                });
            }
            Ok(())
        })
    }

    /// What roles manage again.
    pub(super) fn list_regained_delegations(&self, regained: &mut Items) -> Result<(), Rejection> {
        self.each(&tables::ROLE_MANAGES, self.after, |key, _| {
            let name = role::name_in(key, 0)?;
            let mut add = |what: &str| {
                regained.add(Item::new("role", &name, name.as_str()).with(&format!("manages {what}")));
            };

            let (known_roles, known_groups) = match delegation::of_role(self.before, self.account, &name)? {
                Some(Manages::All) => return Ok(()),
                Some(Manages::Named { roles, groups }) => (roles, groups),
                None => Default::default(),
            };
            match delegation::of_role(self.after, self.account, &name)? {
                Some(Manages::All) => add("all roles and groups"),
                Some(Manages::Named { roles, groups }) => {
                    for managed in roles.difference(&known_roles) {
                        add(&format!("the role {managed}"));
                    }
                    for managed in groups.difference(&known_groups) {
                        add(&format!("the group {}", self.name_group(*managed)?.name));
                    }
                }
                None => {}
            }
            Ok(())
        })
    }
}
