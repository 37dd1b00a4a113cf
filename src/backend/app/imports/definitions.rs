//! Collects the roles and groups that the files define or name.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use conclave_import::{Binding, Client, Error, Format, Grantee, Group, Manages, Position, Role};
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::Failure;
use super::batches::Batches;
use super::screen::{Screen, label, record};
use crate::auth::mint::Mint;
use crate::domain::binding::Target;
use crate::domain::group::{self, NewGroup};
use crate::domain::import::{self, Entry, ImportedGrantee, Source};
use crate::domain::openid::source_role;
use crate::domain::role::{MAX_PERMISSIONS, NewRole};
use crate::domain::{GroupId, Label, Permission, Rejection, RoleName, Timestamp};

#[derive(Default)]
pub(super) struct Definitions {
    /// By the name at the source; `None` for a role that is left out.
    role_names: BTreeMap<String, Option<RoleName>>,
    roles: BTreeMap<RoleName, (Position, String, NewRole)>,
    /// By folded name.
    groups: BTreeMap<String, (Position, Label, Option<Label>)>,
    /// What a role manages decides who may get it. So these come before the links.
    manages: Batches,
    /// Groups in groups, and the roles of groups.
    links: Batches,
    /// Known only when the files are read for the second time.
    pub(super) format: Option<Format>,
    /// Whether that is necessary, to match a role or to keep a username.
    pub(super) needs_source: Cell<bool>,
}

impl Definitions {
    pub(super) fn check_size(&self) -> Result<(), Error> {
        if self.role_names.len().max(self.groups.len()) <= MAX_NAMES {
            return Ok(());
        }
        Err(Error(
            "The files name more than 100,000 groups or roles. Check which column holds them.".to_owned(),
        ))
    }

    pub(super) fn into_batches(self) -> Result<Batches, Failure> {
        let (mut batches, mut mint) = (Batches::default(), Mint::random());
        for (position, at_source, role) in self.roles.into_values() {
            let source_name = Label::parse(&at_source).ok().filter(|_| at_source != role.name.as_str());
            if !batches.push(&record(position, Entry::Role { role, source_name }), None) {
                return Err(Rejection::invalid("permissions", "a role has too many permissions").into());
            }
        }
        for (position, name, description) in self.groups.into_values() {
            let group = NewGroup { id: GroupId::new(mint.uuid()?), name, description };
            batches.push(&record(position, Entry::Group(group)), None);
        }
        batches.append(self.manages);
        batches.append(self.links);
        Ok(batches)
    }
}

impl Screen<'_> {
    pub(super) fn take_role(&mut self, role: &Role) {
        let Some(name) = self.role(role.position, &role.name) else { return };
        let permissions: BTreeSet<_> = role
            .permissions
            .iter()
            .filter_map(|text| Permission::parse(text).ok())
            .take(MAX_PERMISSIONS)
            .collect();
        if role
            .permissions
            .iter()
            .any(|text| !Permission::parse(text).is_ok_and(|one| permissions.contains(&one)))
        {
            let detail =
                "Permissions that are malformed, or beyond the first 1,000, are left out.".to_owned();
            self.warn(role.position, "permission_left_out", &role.name, detail);
        }
        if let Some((position, _, new)) = self.definitions.roles.get_mut(&name) {
            (*position, new.permissions) = (role.position, permissions);
            new.description =
                role.description.as_deref().and_then(|text| label(text).ok()).or(new.description.take());
        }
        let named = match &role.manages {
            None => return,
            Some(Manages::All) => None,
            Some(Manages::Named { roles, groups }) => {
                Some((self.roles(role.position, roles), self.groups(role.position, groups)))
            }
        };
        self.definitions.manages.push(&record(role.position, Entry::Manages { role: name, named }), None);
    }

    pub(super) fn take_group(&mut self, group: &Group) {
        let Some(name) = self.group(group.position, &group.name) else { return };
        if let Some((position, _, description)) = self.definitions.groups.get_mut(&name.folded()) {
            *position = group.position;
            *description =
                group.description.as_deref().and_then(|text| label(text).ok()).or(description.take());
        }
        for parent in self.groups(group.position, &group.parents) {
            self.definitions
                .links
                .push(&record(group.position, Entry::Nesting { group: name.clone(), parent }), None);
        }
        for role in self.roles(group.position, &group.roles) {
            let grantee = ImportedGrantee::Group(name.clone());
            let entry = Entry::Binding { grantee, role, on: Target::all(), expires_at: None };
            self.definitions.links.push(&record(group.position, entry), None);
        }
    }

    pub(super) fn take_binding(&mut self, binding: &Binding) {
        let position = binding.position;
        let (login, grantee) = match &binding.grantee {
            Grantee::User(id) => (id, Some(ImportedGrantee::User(id.clone()))),
            Grantee::Group(name) => (name, self.group(position, name).map(ImportedGrantee::Group)),
            Grantee::Organization(id) => {
                (id, self.organizations.find_id(id).map(ImportedGrantee::Organization))
            }
        };
        let (Some(grantee), Some(role)) = (grantee, self.role(position, &binding.role)) else { return };
        let Ok(on) = Target::parse(&binding.resource) else {
            let detail = format!("The resource of the role {role} is malformed.");
            return self.warn(position, "role_left_out", login, detail);
        };
        if self.organizations.is_left_out(&on) {
            let detail = format!("The organization of the role {role} is left out.");
            return self.warn(position, "role_left_out", login, detail);
        }

        let expires_at =
            binding.expires_at.map(|date| self.app.time_of(&self.app.cluster.view(), Timestamp(date)));
        let batches = match grantee {
            ImportedGrantee::User(_) | ImportedGrantee::Organization(_) => &mut self.bindings,
            ImportedGrantee::Group(_) => &mut self.definitions.links,
        };
        batches.push(&record(position, Entry::Binding { grantee, role, on, expires_at }), None);
    }

    /// Gives the roles of a client's access rule their names here. A role that is left out admits nobody.
    pub(super) fn name_access_roles(&mut self, client: &mut Client) {
        let Ok(mut body) = serde_json::from_str::<Value>(&client.body) else { return };
        let Some(access) = body.get_mut("access").and_then(Value::as_object_mut) else { return };
        let Some(names) = access.remove(Client::SOURCE_ROLES) else { return };

        let names: Vec<String> = serde_json::from_value(names).unwrap_or_default();
        let roles = self.roles(client.position, &names);
        access.insert("roles".to_owned(), roles.iter().map(RoleName::as_str).collect());
        client.body = body.to_string();
    }

    /// The names here of the roles that are not left out, each once.
    pub(super) fn roles(&mut self, position: Position, names: &[String]) -> Vec<RoleName> {
        let roles: BTreeSet<_> = names.iter().filter_map(|name| self.role(position, name)).collect();
        roles.into_iter().collect()
    }

    /// The same for groups.
    pub(super) fn groups(&mut self, position: Position, names: &[String]) -> Vec<Label> {
        let groups: BTreeSet<_> = names.iter().filter_map(|name| self.group(position, name)).collect();
        groups.into_iter().collect()
    }

    fn role(&mut self, position: Position, at_source: &str) -> Option<RoleName> {
        if let Some(known) = self.definitions.role_names.get(at_source) {
            return known.clone();
        }
        let name = match role_name(at_source) {
            None => {
                self.warn(
                    position,
                    "role_left_out",
                    at_source,
                    "A role name has 1 to 64 characters.".to_owned(),
                );
                None
            }
            Some(name)
                if self.definitions.roles.contains_key(&name) || self.is_of_another(&name, at_source) =>
            {
                let detail = format!(
                    "This role would be called {name}, like another one. Rename one of them at the source."
                );
                self.warn(position, "role_name_repeated", at_source, detail);
                None
            }
            Some(name) => {
                let description = label(at_source).ok().filter(|_| !at_source.is_ascii());
                let new = NewRole { name: name.clone(), description, permissions: BTreeSet::new() };
                self.definitions.roles.insert(name.clone(), (position, at_source.to_owned(), new));
                Some(name)
            }
        };
        self.definitions.role_names.insert(at_source.to_owned(), name.clone());
        name
    }

    /// The name here, without defining the role.
    pub(super) fn find_role(&self, at_source: &str) -> Option<RoleName> {
        role_name(at_source).filter(|name| !self.is_of_another(name, at_source))
    }

    /// Whether an earlier import has given this name to another role.
    fn is_of_another(&self, name: &RoleName, at_source: &str) -> bool {
        self.compare_old_name(name, at_source.trim()).unwrap_or(true)
    }

    fn compare_old_name(&self, name: &RoleName, at_source: &str) -> Result<bool, Rejection> {
        let view = self.app.cluster.view();
        let earlier = source_role::name_of(&view, self.account, name)?;
        if earlier.trim() == at_source {
            return Ok(false);
        }
        if earlier != name.as_str() && at_source != name.as_str() {
            return Ok(true);
        }
        // The suffix of such a name tells it from all others.
        if !at_source.is_ascii() || crate::domain::role::find(&view, self.account, name)?.is_none() {
            return Ok(false);
        }

        // Another source may name a role as it is called here. Its own source may not.
        let Some(format) = self.definitions.format else {
            self.definitions.needs_source.set(true);
            return Ok(false);
        };
        let source = Source { format: Label::parse(format.name())?, name: self.new.source_name.clone() };
        import::is_role_imported(&view, self.account, &source, name)
    }

    /// The first spelling of a name is kept.
    fn group(&mut self, position: Position, at_source: &str) -> Option<Label> {
        let Ok(name) = group::parse_name(at_source.trim()) else {
            let detail = "A group name has 1 to 200 characters, none of them invisible.".to_owned();
            self.warn(position, "group_left_out", at_source, detail);
            return None;
        };
        Some(self.definitions.groups.entry(name.folded()).or_insert((position, name, None)).1.clone())
    }
}

/// The name with `-` for each character that a role name cannot have. Names in other scripts would all become alike, so
/// they get a hash as a suffix. Never change it: the next import must find the same role.
pub(super) fn role_name(at_source: &str) -> Option<RoleName> {
    let allowed =
        |letter: char| if letter.is_ascii_alphanumeric() || "_-.:".contains(letter) { letter } else { '-' };
    let at_source = at_source.trim();
    let mut name: String = at_source.chars().map(allowed).collect();
    if !at_source.is_ascii() {
        let hash = Sha256::digest(at_source).first_chunk().copied().map_or(0, u32::from_be_bytes);
        let kept: String = name.trim_matches('-').chars().take(55).collect();
        name = format!("{}-{hash:08x}", if kept.is_empty() { "role" } else { &kept });
    }
    RoleName::parse(&name).ok().filter(|name| name.check_new().is_ok())
}

const MAX_NAMES: usize = 100_000;
