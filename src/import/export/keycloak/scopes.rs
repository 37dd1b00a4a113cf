//! Client scopes and scope mappings. Here each client has its own scopes, but in Keycloak they belong to the realm.
//!
//! So a scope is left out and marked if an earlier client defines it differently. Built-in scopes, such as `phone`, get
//! Keycloak's default mappers.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

use super::body::Body;
use super::roles::Roles;
use super::{mappers, object};
use crate::export::limits::Losses;

pub(super) struct Scopes<'r> {
    roles: &'r Roles,
    /// The audiences that admit only some users.
    restricted: &'r BTreeSet<&'r str>,
    /// Each scope, and the roles that it requires.
    defined: BTreeMap<String, (Value, Value)>,
    realm_mappings: Vec<Value>,
    client_mappings: BTreeMap<String, Vec<Value>>,
}

impl<'r> Scopes<'r> {
    pub(super) fn new(roles: &'r Roles, restricted: &'r BTreeSet<&'r str>) -> Self {
        Self {
            roles,
            restricted,
            defined: BTreeMap::new(),
            realm_mappings: Vec::new(),
            client_mappings: BTreeMap::new(),
        }
    }

    /// `kind` is `client` or `clientScope`.
    pub(super) fn map_roles(&mut self, kind: &str, name: &str, roles: &[&str]) {
        let (realm, clients) = self.roles.split(roles.iter().copied());
        if !realm.is_empty() {
            self.realm_mappings.push(json!({kind: name, "roles": realm}));
        }
        for (owner, names) in clients {
            self.client_mappings
                .entry(owner.to_owned())
                .or_default()
                .push(json!({kind: name, "roles": names}));
        }
    }

    /// Returns the members of the client that name its scopes and mappers.
    pub(super) fn add_client(&mut self, client: Body<'_>, losses: &mut Losses) -> Map<String, Value> {
        let format = client.get("keycloak");
        let mut by_scope = self.convert_mappers(client, losses);
        let mut default = BTreeSet::from(["acr", "basic", "service_account", "web-origins"]);
        let mut optional = BTreeSet::new();

        for (key, names) in [("scopes", &mut default), ("optional_scopes", &mut optional)] {
            for name in format.list(key) {
                let mappers = by_scope.get(name).map_or_default(Vec::as_slice);
                if losses.keep_if(self.define(name, format, mappers), &format!("scope {name}")) {
                    names.insert(name);
                }
            }
        }
        optional.extend(["profile", "email"]);
        optional.extend(client.list("grant_types").contains(&"refresh_token").then_some("offline_access"));
        optional.retain(|name| !default.contains(name));

        object(
            json!({"defaultClientScopes": default, "optionalClientScopes": optional, "protocolMappers": by_scope.remove("")}),
        )
    }

    /// The members of the realm.
    pub(super) fn finish(self) -> Map<String, Value> {
        let scopes: Vec<Value> = self.defined.into_values().map(|(scope, _)| scope).collect();
        object(json!({
            "clientScopes": (!scopes.is_empty()).then_some(scopes),
            "scopeMappings": self.realm_mappings,
            "clientScopeMappings": self.client_mappings,
        }))
    }

    /// By scope. Those that always apply belong to the client itself, and have the empty name.
    fn convert_mappers(&self, client: Body<'_>, losses: &mut Losses) -> BTreeMap<String, Vec<Value>> {
        let format = client.get("keycloak");
        let is_conditional =
            |scope: &&str| !format.list("scopes").contains(scope) || format.get("scope_roles").has(scope);
        let hides_groups = client.get("shared_groups").0.is_array();
        let mut by_scope = BTreeMap::<String, Vec<Value>>::new();

        for entry in mappers::list_entries(format).iter().map(Body) {
            let name = mappers::name_of(entry);
            let scope = entry.text("scope").filter(is_conditional).unwrap_or_default();
            let built_in = find_built_in(scope);
            if built_in
                .is_some_and(|claims| claims.split(' ').any(|claim| name.split('.').next() == Some(claim)))
            {
                continue;
            }

            // A fixed audience with an access rule disables the whole client.
            let skips_rule = entry.has("audience")
                && self.restricted.contains(name)
                && !format.list("audiences").contains(&name);
            let shows_groups =
                hides_groups && entry.text("from").is_some_and(|from| from.starts_with("group_"));
            let list = by_scope.entry(scope.to_owned()).or_default();
            match mappers::convert(entry, list.len() + 1, self.roles) {
                Some(mapper) if built_in.is_none() && !skips_rule && !shows_groups => list.push(mapper),
                Some(_) | None => losses.add(format!("mapper {name}")),
            }
        }
        by_scope
    }

    /// Whether the realm now has the scope as this client has it.
    fn define(&mut self, name: &str, format: Body<'_>, mappers: &[Value]) -> bool {
        let is_limited = format.get("scope_roles").has(name);
        if find_built_in(name).is_some() {
            return !is_limited && (name != "roles" || format.is_on("resolve_audiences"));
        }

        // Keycloak gives a scope without roles to everybody, and lists the roles of a scope in tokens.
        let mut required = format.get("scope_roles").list(name);
        required.retain(|role| super::fits(role));
        let adds_role =
            format.has("roles") && required.iter().any(|role| !format.list("roles").contains(role));
        if adds_role || (is_limited && required.is_empty()) || RESERVED.contains(&name) {
            return false;
        }

        let is_shown = !format.list("hidden_scopes").contains(&name);
        let scope = json!({
            "name": name,
            "protocol": "openid-connect",
            "attributes": {"include.in.token.scope": is_shown.to_string()},
            "protocolMappers": mappers,
        });
        let definition = (scope, json!(required));
        if let Some(known) = self.defined.get(name) {
            return *known == definition;
        }

        self.map_roles("clientScope", name, &required);
        self.defined.insert(name.to_owned(), definition);
        true
    }
}

/// The claims of a scope that Keycloak creates itself.
fn find_built_in(scope: &str) -> Option<&'static str> {
    Some(match scope {
        "profile" => "middle_name nickname profile picture website gender birthdate zoneinfo locale",
        "phone" => "phone_number phone_number_verified",
        "address" => "address",
        "microprofile-jwt" => "upn groups",
        "roles" => "realm_access resource_access",
        "email" | "offline_access" | "acr" | "basic" | "web-origins" | "service_account" | "organization" => {
            ""
        }
        _ => return None,
    })
}

/// Keycloak's own scopes for SAML.
const RESERVED: [&str; 3] = ["role_list", "saml_organization", "AuthnContextClassRef"];
