//! Groups that are not synced, but nested in one that is. With `follow_all_nesting`, their members count.

use std::collections::{BTreeMap, BTreeSet};

use conclave_ldap::{Entry, Filter, Scope, Search};

use super::tree::{DnKey, Tree, key_of};
use super::{group_search, member_attributes};
use crate::app::ldap_source::entries::OBJECT_SID;
use crate::app::ldap_source::replication::ServerInfo;
use crate::app::ldap_source::server::{Server, narrowed};
use crate::app::ldap_source::sync::check_count;
use crate::app::ldap_source::{Fault, shorten};
use crate::domain::directory::ldap::{Ldap, Preset};

/// Windows grants nothing through a distribution list, which its members often manage themselves.
const SECURITY_GROUPS: &str = "(&(objectClass=group)(groupType:1.2.840.113556.1.4.803:=2147483648))";

impl Server<'_> {
    /// Adds them to the tree, at any depth.
    pub(super) async fn read_unsynced(
        &mut self,
        info: &ServerInfo,
        tree: &mut Tree<'_>,
    ) -> Result<(), Fault> {
        let mut wanted = tree.list_unknown(0);
        let mut known = if wanted.is_empty() { BTreeMap::new() } else { self.list_nestable(info).await? };
        let attributes = [member_attributes(self.ldap), &[OBJECT_SID]].concat();

        while !wanted.is_empty() {
            let first = tree.count_groups();
            for dn in wanted.iter().filter_map(|key| known.remove(key)) {
                let position = tree.count_groups();
                let mut next = None;
                let mut add = |entry: Entry| {
                    next = tree.add_group(&entry)?;
                    Ok(())
                };
                self.search(
                    Search::new(&dn, Scope::Base, Filter::present("objectClass"), &attributes),
                    &mut add,
                )
                .await?;
                if let Some(next) = next {
                    self.read_ranges(&dn, next, tree, position).await?;
                }
            }
            wanted = tree.list_unknown(first);
        }
        Ok(())
    }

    /// A sentence that names one of these members, if it is a group.
    pub(in crate::app::ldap_source) async fn describe_unsynced(
        &mut self,
        info: &ServerInfo,
        members: &BTreeSet<DnKey>,
    ) -> Result<Option<String>, Fault> {
        if members.is_empty() {
            return Ok(None);
        }

        let known = self.list_nestable(info).await?;
        Ok(members.iter().find_map(|key| known.get(key)).map(|dn| {
            format!(
                "The members of nested groups such as {} do not count, because those are not synced. `follow_all_nesting` includes them.",
                shorten(dn)
            )
        }))
    }

    async fn list_nestable(&mut self, info: &ServerInfo) -> Result<BTreeMap<DnKey, String>, Fault> {
        let mut found = BTreeMap::new();
        let mut add = |entry: Entry| {
            check_count(found.len())?;
            found.insert(key_of(&entry.dn), entry.dn);
            Ok(())
        };
        self.search(nestable_search(self.ldap, info, None)?, &mut add).await?;
        Ok(found)
    }
}

/// Finds the groups of the whole domain through which a membership can pass.
pub(super) fn nestable_search(ldap: &Ldap, info: &ServerInfo, only: Option<Filter>) -> Result<Search, Fault> {
    let usual = match ldap.preset {
        Preset::OpenLdap => ldap.preset.groups_filter(),
        Preset::ActiveDirectory => SECURITY_GROUPS,
    };
    let either = Filter::Or(vec![narrowed(usual, None)?, narrowed(&ldap.groups_filter, None)?]);
    let filter = Filter::And(std::iter::once(either).chain(only).collect());
    Ok(Search { base: info.groups_root.clone(), filter, ..group_search(ldap, None, &[])? })
}
