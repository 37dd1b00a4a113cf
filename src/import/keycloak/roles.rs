//! Realm roles and client roles. A client's role is named `CLIENT:NAME`, and a composite role stands for all that it contains.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use super::{Document, MASTER, is_own_client, or_default};
use crate::json::Json;
use crate::output::Output;
use crate::{Error, Item, Position, Role, text};

/// Roles by their names in Keycloak.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Assigned {
    #[serde(deserialize_with = "or_default")]
    pub(super) realm: Vec<String>,
    #[serde(deserialize_with = "or_default")]
    pub(super) client: BTreeMap<String, Vec<String>>,
}

/// What somebody holds through some roles.
#[derive(Default)]
pub(super) struct Held {
    pub(super) roles: Vec<String>,
    /// Whether a role allows administering Keycloak.
    pub(super) is_administrator: bool,
}

#[derive(Deserialize)]
struct Record {
    name: String,
    description: Option<String>,
    composites: Option<Assigned>,
}

/// The client, which is empty for the realm, and the name.
type Key = (String, String);

struct Definition {
    position: Position,
    description: Option<String>,
    parts: Assigned,
}

pub(super) struct Roles {
    realm: String,
    clients: BTreeSet<String>,
    defined: BTreeMap<Key, Definition>,
    /// What [`Roles::spend`] has left.
    budget: usize,
}

/// Composites let a small file give many roles to many users. This allows 20 roles for each of 1,000,000 users.
const BUDGET: usize = 25_000_000;

impl Assigned {
    fn keys(&self) -> impl Iterator<Item = (&str, &str)> {
        let of_realm = self.realm.iter().map(|name| ("", name.as_str()));
        let of_clients = self
            .client
            .iter()
            .flat_map(|(client, names)| names.iter().map(move |name| (client.as_str(), name.as_str())));
        of_realm.chain(of_clients)
    }
}

impl Roles {
    pub(super) fn read(realm: &Document<'_>) -> Result<Self, Error> {
        let ids = realm.list("clients").filter_map(|client| client.get("clientId")?.string());
        let clients = ids.map(String::from).collect();
        let mut roles = Self { realm: realm.name.clone(), clients, defined: BTreeMap::new(), budget: BUDGET };
        let part = |name| realm.get("roles").and_then(|roles| roles.get(name));
        let of_realm = part("realm").map(|list| ("".into(), list));
        for (client, list) in of_realm.into_iter().chain(part("client").into_iter().flat_map(Json::members)) {
            for json in list.elements() {
                let Record { name, description, composites } = json.parse()?;
                roles.spend(json, cost(&client))?;
                // `${role_x}` is a key of Keycloak's translations.
                let description =
                    description.filter(|text| !text.starts_with("${")).and_then(|one| text::some(&one));
                let definition = Definition {
                    position: json.position(),
                    description,
                    parts: composites.unwrap_or_default(),
                };
                roles.defined.insert((client.to_string(), name), definition);
            }
        }
        Ok(roles)
    }

    pub(super) fn has_client(&self, id: &str) -> bool {
        self.clients.contains(id)
    }

    /// The clients that have roles, without Keycloak's own.
    pub(super) fn list_owners(&self) -> Vec<String> {
        let all: BTreeSet<&String> = self.defined.keys().map(|(client, _)| client).collect();
        all.into_iter()
            .filter(|client| !client.is_empty() && !is_own_client(&self.realm, client))
            .cloned()
            .collect()
    }

    /// The names of a client's own roles.
    pub(super) fn of_client(&self, id: &str) -> Vec<String> {
        let own =
            self.defined.range((id.to_owned(), String::new())..).take_while(|((client, _), _)| client == id);
        own.map(|((_, name), _)| name.clone()).collect()
    }

    /// Resolves composites, which may form cycles. `at` is the record that has these roles.
    pub(super) fn resolve(&mut self, at: Json<'_>, assigned: &Assigned) -> Result<Held, Error> {
        let (mut held, mut seen, mut spent) = (Held::default(), BTreeSet::new(), 0);
        let mut pending: Vec<_> = assigned.keys().collect();
        while let Some((client, name)) = pending.pop().filter(|_| spent <= self.budget) {
            spent += cost(client) + cost(name) - 1;
            if !seen.insert((client, name)) {
                continue;
            }
            held.is_administrator |= self.is_administrative(client, name);
            held.roles.extend(self.name(client, name));
            if let Some(definition) = self.defined.get(&(client.to_owned(), name.to_owned()))
                && !is_own_client(&self.realm, client)
            {
                pending.extend(definition.parts.keys());
            }
        }
        self.spend(at, spent)?;
        held.roles.sort_unstable();
        Ok(held)
    }

    /// Counts work that the size of the file does not bound.
    pub(super) fn spend(&mut self, at: Json<'_>, steps: usize) -> Result<(), Error> {
        self.budget = self.budget.checked_sub(steps).ok_or_else(|| {
            at.error("the realm has more than 25,000,000 role assignments, with composites; import its users in several parts")
        })?;
        Ok(())
    }

    /// Passes on the roles; only the `wanted` ones, if that is given.
    pub(super) fn emit(&self, wanted: Option<&BTreeSet<String>>, out: &mut Output<'_>) -> Result<(), Error> {
        for ((client, name), Definition { position, description, .. }) in &self.defined {
            if client.is_empty() && self.looks_like_client_role(name) {
                let detail = "This realm role is left out, because tokens would list it as a role of the client before the \
                              colon. Rename it in Keycloak.";
                out.warn(*position, "role_name_repeated", name, detail)?;
            }
            if let Some(name) =
                self.name(client, name).filter(|name| wanted.is_none_or(|all| all.contains(name)))
            {
                let description = description.clone();
                out.item(Item::Role(Role { position: *position, name, description, ..Role::default() }))?;
            }
        }
        Ok(())
    }

    /// `None` for a role that is left out.
    fn name(&self, client: &str, name: &str) -> Option<String> {
        if !client.is_empty() {
            let is_own = is_own_client(&self.realm, client) || name == "uma_protection";
            return (!is_own).then(|| format!("{client}:{name}"));
        }
        let is_own =
            name.starts_with("default-roles-") || ["offline_access", "uma_authorization"].contains(&name);
        (!is_own && !self.is_administrative(client, name) && !self.looks_like_client_role(name))
            .then(|| name.to_owned())
    }

    fn looks_like_client_role(&self, name: &str) -> bool {
        name.match_indices(':')
            .filter_map(|(at, _)| name.get(..at))
            .any(|client| self.has_client(client) && !is_own_client(&self.realm, client))
    }

    fn is_administrative(&self, client: &str, name: &str) -> bool {
        let is_of_master =
            client.ends_with("-realm") || (client.is_empty() && ["admin", "create-realm"].contains(&name));
        client == "realm-management" || (self.realm == MASTER && is_of_master)
    }
}

/// A long name counts as several.
pub(super) fn cost(name: &str) -> usize {
    1 + name.len() / 64
}

impl Held {
    /// Reports that the rights to administer Keycloak are left out.
    pub(super) fn report(&self, position: Position, login: &str, out: &mut Output<'_>) -> Result<(), Error> {
        if !self.is_administrator {
            return Ok(());
        }
        let detail = "Roles that administer Keycloak are not imported. Assign a role with `iam:` permissions if needed.";
        out.warn(position, "administrator_not_copied", login, detail)
    }
}
