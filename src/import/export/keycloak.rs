//! A realm file for `kc.sh import`, with one user on each line.

mod credential;
mod groups;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

use super::{ACCESS_RULE_LEFT_OUT, Entry, ExportedUser, Layout, PASSWORD_LEFT_OUT, Settings, write_json};
use crate::{Client, EmailState, Role};
use groups::Tree;

pub(super) const END: &str = "\n]}\n";

pub(super) struct Realm {
    name: String,
    /// These three wait for the first user: only then it is known which roles belong to a client.
    roles: Vec<Role>,
    groups: Tree,
    clients: Vec<Client>,
    client_ids: BTreeSet<String>,
    has_head: bool,
    has_user: bool,
}

impl Layout for Realm {
    fn write(&mut self, entry: Entry<'_>, out: &mut Vec<u8>) {
        match entry {
            // The file has no permissions, and those of all roles can take gigabytes.
            Entry::Role(role) => {
                self.roles.push(Role { permissions: Vec::new(), manages: None, ..role.clone() });
            }
            Entry::Group(group) => self.groups.add(group),
            Entry::Client(client) => {
                self.client_ids.insert(client.id.clone());
                self.clients.push(client.clone());
            }
            Entry::User(user) => {
                self.write_head(out);
                self.write_user(self.user(user), out);
            }
            Entry::Member(_) | Entry::HashKey(_) | Entry::Binding(_) => {}
        }
    }

    fn finish(&mut self, out: &mut Vec<u8>) {
        self.write_head(out);
        out.extend(END.bytes());
    }
}

impl Realm {
    pub(super) fn new(settings: &Settings) -> Self {
        Self {
            name: settings.account.clone(),
            roles: Vec::new(),
            groups: Tree::default(),
            clients: Vec::new(),
            client_ids: BTreeSet::new(),
            has_head: false,
            has_user: false,
        }
    }

    fn write_head(&mut self, out: &mut Vec<u8>) {
        if std::mem::replace(&mut self.has_head, true) {
            return;
        }
        let clients = std::mem::take(&mut self.clients);
        let groups = self.groups.to_json(&|group, roles| self.add_roles(group, roles));
        let (name, roles) = (json!(self.name), self.roles());
        let all: Value = clients.iter().map(client).collect();
        let head = format!(
            "{{\"realm\":{name},\"enabled\":true,\n\"roles\":{roles},\n\"groups\":{groups},\n\"clients\":{all},\n\"users\":["
        );
        out.extend(head.bytes());
        for client in &clients {
            let Some(roles) = &client.service_roles else { continue };
            let name = format!("service-account-{}", client.id);
            let is_enabled = !client.is_service_disabled;
            let mut user =
                object(json!({"username": name, "enabled": is_enabled, "serviceAccountClientId": client.id}));
            self.add_roles(&mut user, roles);
            self.write_user(user, out);
        }
    }

    fn write_user(&mut self, user: Map<String, Value>, out: &mut Vec<u8>) {
        if std::mem::replace(&mut self.has_user, true) {
            out.push(b',');
        }
        out.push(b'\n');
        write_json(&Value::Object(user), out);
    }

    /// The client and the name, if the role is named `CLIENT:NAME` after a client of the file.
    fn of_client<'r>(&self, role: &'r str) -> Option<(&'r str, &'r str)> {
        role.split_once(':').filter(|(client, name)| self.client_ids.contains(*client) && !name.is_empty())
    }

    fn roles(&self) -> Value {
        let (mut realm, mut clients) = (Vec::new(), BTreeMap::<&str, Vec<_>>::new());
        for role in &self.roles {
            let named = |name: &str| object(json!({"name": name, "description": role.description}));
            match self.of_client(&role.name) {
                Some((client, name)) => clients.entry(client).or_default().push(named(name)),
                None => realm.push(named(&role.name)),
            }
        }
        json!({"realm": realm, "client": clients})
    }

    fn add_roles(&self, holder: &mut Map<String, Value>, roles: &[String]) {
        let (mut realm, mut clients) = (Vec::new(), BTreeMap::<&str, Vec<&str>>::new());
        for role in roles {
            match self.of_client(role) {
                Some((client, name)) => clients.entry(client).or_default().push(name),
                None => realm.push(role),
            }
        }
        holder.extend(object(json!({"realmRoles": realm, "clientRoles": clients})));
    }

    fn user(&self, exported: ExportedUser<'_>) -> Map<String, Value> {
        let (user, hash) = (exported.user, exported.hash(credential::of));
        let mut attributes = attributes(user.attributes.as_deref());
        attributes.extend(user.language.clone().map(|tag| ("locale".to_owned(), vec![tag])));
        attributes
            .extend(hash.as_ref().err().map(|why| (PASSWORD_LEFT_OUT.to_owned(), vec![(*why).to_owned()])));
        attributes.extend(exported.losses().into_iter().map(|(mark, value)| (mark.to_owned(), vec![value])));
        let identities = user.identities.iter().map(|identity| {
            json!({"identityProvider": identity.provider, "userId": identity.subject, "userName": exported.login()})
        });
        let mut written = object(json!({
            "id": user.id,
            "username": exported.login(),
            "email": user.email,
            "emailVerified": user.email_state == EmailState::Verified,
            "firstName": user.first_name,
            "lastName": user.last_name,
            "enabled": !user.is_disabled,
            "createdTimestamp": user.created_at,
            "attributes": attributes,
            "credentials": hash.ok().flatten().as_slice(),
            "requiredActions": user.loses_factor.then_some(["CONFIGURE_TOTP"]),
            "federatedIdentities": identities.collect::<Value>(),
            "groups": self.groups.paths_of(&exported.permanent_groups()),
        }));
        // Keycloak gives its default roles only to users who are created in it. They include the account console.
        let default = format!("default-roles-{}", self.name.to_lowercase());
        self.add_roles(&mut written, &[&[default], user.roles.as_slice()].concat());
        written
    }
}

/// The members of an object that are not `null`.
fn object(value: Value) -> Map<String, Value> {
    let Value::Object(mut members) = value else { return Map::new() };
    members.retain(|_, value| !value.is_null());
    members
}

/// Keycloak's attributes are lists of texts.
fn attributes(json: Option<&str>) -> BTreeMap<String, Vec<String>> {
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let texts = |value: &Value| {
        value.as_array().map_or_else(|| vec![text(value)], |all| all.iter().map(text).collect())
    };
    let members = json.and_then(|json| serde_json::from_str(json).ok()).map(object).unwrap_or_default();
    members.into_iter().map(|(key, value)| (key, texts(&value))).collect()
}

/// Whether an access rule keeps a user out, or requires MFA.
fn is_restrictive(rule: &Value) -> bool {
    rule.get("everyone") != Some(&Value::Bool(true))
        || rule.get("assurance").is_some_and(|level| level != "aal1")
}

/// The settings that Keycloak has too.
fn client(client: &Client) -> Map<String, Value> {
    let body: Value = serde_json::from_str(&client.body).unwrap_or_default();
    let text = |key: &str| body.get(key).and_then(Value::as_str);
    let list =
        |key: &str| body.get(key).and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str);
    let has_grant = |name: &str| list("grant_types").any(|grant| grant.ends_with(name));
    let uris = |exact: &str, prefixes: &str| -> Vec<String> {
        list(exact).map(str::to_owned).chain(list(prefixes).map(|prefix| format!("{prefix}*"))).collect()
    };
    let logout_uris = uris("logout_uris", "logout_prefixes").join("##");
    let flag = |key: &str| (body.get(key) == Some(&Value::Bool(true))).then_some("true");
    let attributes = object(json!({
        ACCESS_RULE_LEFT_OUT: body.get("access").is_some_and(is_restrictive).then_some("true"),
        "require.pushed.authorization.requests": flag("require_pushed_authorization_requests"),
        "dpop.bound.access.tokens": flag("dpop_bound_access_tokens"),
        "pkce.code.challenge.method": (text("pkce") != Some("optional")).then_some("S256"),
        "post.logout.redirect.uris": Some(logout_uris).filter(|uris| !uris.is_empty()),
        "backchannel.logout.url": text("backchannel_logout_uri"),
        "jwks.url": text("jwks_uri"),
        "use.jwks.url": text("jwks_uri").map(|_| "true"),
        "access.token.lifespan": body.get("access_token_seconds").map(ToString::to_string),
        "oauth2.device.authorization.grant.enabled": has_grant("device_code").then_some("true"),
    }));
    object(json!({
        "clientId": client.id,
        "name": text("name"),
        "protocol": "openid-connect",
        "enabled": body.get("enabled").and_then(Value::as_bool).unwrap_or(true),
        "publicClient": text("type") == Some("public"),
        "consentRequired": text("consent") == Some("ask"),
        "baseUrl": text("home_page"),
        "redirectUris": uris("redirect_uris", "redirect_prefixes"),
        "standardFlowEnabled": has_grant("authorization_code"),
        "directAccessGrantsEnabled": false,
        "serviceAccountsEnabled": client.service_roles.is_some(),
        "attributes": attributes,
    }))
}
