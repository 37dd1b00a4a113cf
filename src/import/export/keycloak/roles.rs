//! Sorts roles into those of the realm and those of its clients.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

use super::{MAX_CHARS, fits, object};
use crate::export::limits::Losses;

#[derive(Default)]
pub(super) struct Roles {
    /// By the role's name.
    pub(super) descriptions: BTreeMap<String, Option<String>>,
    /// The clients of the file.
    pub(super) owners: BTreeSet<String>,
}

impl Roles {
    /// The client and the name, if the role is named `CLIENT:NAME`. The longest ID wins.
    pub(super) fn of_client<'r>(&self, role: &'r str) -> Option<(&'r str, &'r str)> {
        role.rmatch_indices(':')
            .filter_map(|(at, _)| role.get(..at).zip(role.get(at + 1..)))
            .find(|(client, name)| self.owners.contains(*client) && !name.is_empty())
    }

    /// The realm roles, and the others by client.
    pub(super) fn split<'r>(
        &self,
        roles: impl Iterator<Item = &'r str>,
    ) -> (Vec<&'r str>, BTreeMap<&'r str, Vec<&'r str>>) {
        let mut realm = Vec::new();
        let mut clients = BTreeMap::<&str, Vec<&str>>::new();
        for role in roles.filter(|role| fits(role)) {
            match self.of_client(role) {
                Some((client, name)) => clients.entry(client).or_default().push(name),
                None => realm.push(role),
            }
        }
        (realm, clients)
    }

    pub(super) fn assign(&self, holder: &mut Map<String, Value>, roles: &[String]) {
        let (realm, clients) = self.split(roles.iter().map(String::as_str));
        holder.extend(object(json!({"realmRoles": realm, "clientRoles": clients})));
    }

    pub(super) fn to_json(&self, losses: &mut Losses) -> Value {
        let mut realm = Vec::new();
        let mut clients = BTreeMap::<&str, Vec<_>>::new();
        for (role, description) in &self.descriptions {
            if !losses.keep_if(fits(role), &format!("role {role}")) {
                continue;
            }

            let description =
                losses.shorten(description.as_deref(), MAX_CHARS, &format!("role {role}: description"));
            let named = |name: &str| object(json!({"name": name, "description": description}));
            match self.of_client(role) {
                Some((client, name)) => clients.entry(client).or_default().push(named(name)),
                None => realm.push(named(role)),
            }
        }
        json!({"realm": realm, "client": clients})
    }
}
