//! A realm file for `kc.sh import`, with one user on each line.

mod body;
mod clients;
mod credential;
pub(crate) mod groups;
mod mappers;
mod roles;
mod scopes;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

use super::limits::{Losses, claim_name, cut};
use super::{Entry, ExportedUser, Layout, PASSWORD_LEFT_OUT, Settings, VALUES_LEFT_OUT};
use crate::{Client, EmailState};
use groups::Tree;
use roles::Roles;

pub(super) const END: &str = "\n]}\n";
/// The width of most of Keycloak's columns. One longer value fails the whole import.
const MAX_CHARS: usize = 255;
/// An attribute with one of these names overwrites the user's field.
const USER_FIELDS: [&str; 4] = ["username", "email", "firstName", "lastName"];
const SERVICE_PREFIX: &str = "service-account-";

/// A name that is safe in a URL and a file name. It is not `master`, whose role `admin` administers all realms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RealmName(pub(super) String);

impl RealmName {
    pub fn parse(text: &str) -> Option<Self> {
        let is_valid = text.len() <= 200
            && text.starts_with(|letter: char| letter.is_ascii_alphanumeric())
            && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
            && !text.eq_ignore_ascii_case("master");
        is_valid.then(|| Self(text.to_owned()))
    }
}

#[derive(Default)]
pub(super) struct Realm {
    name: String,
    /// Whether the file has what [`Settings::realm`] adds.
    is_complete: bool,
    /// These three wait for the first user: only then it is known which roles belong to a client.
    roles: Roles,
    groups: Tree,
    clients: Vec<Client>,
    /// The usernames that a service account could have, in lower case.
    service_names: BTreeSet<String>,
    has_head: bool,
    has_user: bool,
}

impl Layout for Realm {
    fn write(&mut self, entry: Entry<'_>, out: &mut Vec<u8>) {
        match entry {
            Entry::Role(role) => {
                self.roles.descriptions.insert(role.name.clone(), role.description.clone());
            }
            Entry::Group(group) => self.groups.add(group),
            Entry::Client(client) => self.clients.push(client.clone()),
            Entry::User(user) => {
                let login = user.login().to_lowercase();
                if login.starts_with(SERVICE_PREFIX) {
                    self.service_names.insert(login);
                }
                self.write_head(out);
                self.write_user(self.user(user), out);
            }
            Entry::Member(_)
            | Entry::HashKey(_)
            | Entry::Organization(_)
            | Entry::Membership(_)
            | Entry::Condition(_)
            | Entry::Binding(_) => {}
        }
    }

    fn finish(&mut self, out: &mut Vec<u8>) {
        self.write_head(out);
        self.write_services(out);
        out.extend(END.bytes());
    }
}

impl Realm {
    pub(super) fn new(settings: &Settings) -> Self {
        Self { name: settings.name().to_owned(), is_complete: settings.realm.is_some(), ..Self::default() }
    }

    fn write_head(&mut self, out: &mut Vec<u8>) {
        if std::mem::replace(&mut self.has_head, true) {
            return;
        }

        let mut losses = Losses::default();
        self.clients
            .retain(|client| losses.keep_if(is_free_id(&client.id), &format!("client {}", client.id)));
        self.groups.rename_unreachable(&mut losses);
        let mut members = clients::convert_all(&self.clients, self.is_complete, &mut self.roles, &mut losses);
        members.insert("roles".to_owned(), self.roles.to_json(&mut losses));
        members.insert("groups".to_owned(), self.groups.to_json(&self.roles));
        members.extend(self.is_complete.then(|| ("components".to_owned(), user_profile())));

        // Otherwise a file with client scopes gets none of the built-in ones.
        let mut attributes =
            object(json!({"CreateDefaultClientScopes": members.get("clientScopes").map(|_| "true")}));
        for (index, what) in losses.0.into_iter().enumerate() {
            attributes.insert(format!("conclave.{VALUES_LEFT_OUT}.{}", index + 1), what.into());
        }
        members.insert("attributes".to_owned(), attributes.into());

        out.extend(format!("{{\"realm\":{},\"enabled\":true,\n", json!(self.name)).bytes());
        for (name, value) in &members {
            out.extend(format!("\"{name}\":{},\n", to_json_text(value)).bytes());
        }
        out.extend(b"\"users\":[");
    }

    /// They come last, so that people keep their usernames.
    fn write_services(&mut self, out: &mut Vec<u8>) {
        let mut ids = BTreeSet::new();
        for client in std::mem::take(&mut self.clients) {
            let Some(roles) = &client.service_roles else { continue };
            let usual = format!("{SERVICE_PREFIX}{}", client.id);
            let name = claim_name(&usual, |name| self.service_names.insert(name.to_lowercase()));

            let mut user = object(json!({
                "username": name,
                "enabled": !client.is_service_disabled,
                "serviceAccountClientId": client.id,
                "attributes": (name != usual).then(|| json!({VALUES_LEFT_OUT: ["username"]})),
            }));
            // APIs know this ID as `sub`. Two clients can share a service account here, but no user there.
            let settings: Value = serde_json::from_str(&client.body).unwrap_or_default();
            if let Some(id) = settings.get("service_id").filter(|id| ids.insert(to_text(id))) {
                user.insert("id".to_owned(), id.clone());
            }

            self.roles.assign(&mut user, roles);
            self.write_user(user, out);
        }
    }

    fn write_user(&mut self, user: Map<String, Value>, out: &mut Vec<u8>) {
        if std::mem::replace(&mut self.has_user, true) {
            out.push(b',');
        }
        out.push(b'\n');
        out.extend(to_json_text(&Value::Object(user)).bytes());
    }

    fn user(&self, exported: ExportedUser<'_>) -> Map<String, Value> {
        let user = exported.user;
        let hash = exported.hash(credential::of);
        let mut losses = Losses::default();
        let first_name = losses.shorten(user.first_name.as_deref(), MAX_CHARS, "first_name");
        let last_name = losses.shorten(user.last_name.as_deref(), MAX_CHARS, "last_name");

        // Keycloak links a user to each provider only once.
        let mut providers = BTreeSet::new();
        let mut identities = Vec::new();
        for identity in &user.identities {
            if losses.keep_if(fits(&identity.subject) && providers.insert(&identity.provider), "identities") {
                identities.push(json!({"identityProvider": identity.provider, "userId": identity.subject, "userName": exported.login()}));
            }
        }

        let mut attributes = attributes(user.attributes.as_deref());
        attributes
            .retain(|key, _| losses.keep_if(fits(key) && !USER_FIELDS.contains(&key.as_str()), "attributes"));
        attributes.extend(user.language.clone().map(|tag| ("locale".to_owned(), vec![tag])));
        attributes
            .extend(hash.as_ref().err().map(|why| (PASSWORD_LEFT_OUT.to_owned(), vec![(*why).to_owned()])));
        attributes.extend(exported.losses().into_iter().map(|(mark, value)| (mark.to_owned(), vec![value])));
        attributes.extend(losses.summarize().map(|what| (VALUES_LEFT_OUT.to_owned(), vec![what])));

        let mut written = object(json!({
            "id": user.id,
            "username": exported.login(),
            "email": user.email,
            "emailVerified": user.email_state == EmailState::Verified,
            "firstName": first_name,
            "lastName": last_name,
            "enabled": !user.is_disabled,
            "createdTimestamp": user.created_at,
            "attributes": attributes,
            "credentials": hash.ok().flatten().as_slice(),
            "requiredActions": user.loses_factor.then_some(["CONFIGURE_TOTP"]),
            "federatedIdentities": identities,
            "groups": self.groups.paths_of(&exported.permanent_groups()),
        }));

        // Keycloak gives its default roles only to users who are created in it. They include the account console.
        let default = format!("default-roles-{}", self.name.to_lowercase());
        let default = (!self.roles.descriptions.contains_key(&default)).then_some(default);
        self.roles.assign(&mut written, &[default.as_slice(), user.roles.as_slice()].concat());
        written
    }
}

/// Shows all attributes to administrators. Users edit only their names, because mappers trust the rest.
fn user_profile() -> Value {
    let fields = USER_FIELDS.map(|name| {
        let editors = if name.ends_with("Name") { json!(["admin", "user"]) } else { json!(["admin"]) };
        json!({"name": name, "displayName": format!("${{{name}}}"), "permissions": {"view": ["admin", "user"], "edit": editors}})
    });
    let profile = json!({"attributes": fields, "unmanagedAttributePolicy": "ADMIN_EDIT"}).to_string();
    let provider =
        json!({"providerId": "declarative-user-profile", "config": {"kc.user.profile.config": [profile]}});
    json!({"org.keycloak.userprofile.UserProfileProvider": [provider]})
}

fn fits(text: &str) -> bool {
    cut(text, MAX_CHARS) == text
}

/// The roles of a client such as `realm-management` would administer the realm.
fn is_free_id(client: &str) -> bool {
    fits(client) && !crate::keycloak::is_own_client("", client)
}

/// Keycloak replaces `${NAME}` with its environment variable before it parses the file.
fn to_json_text(value: &Value) -> String {
    value.to_string().replace("${", "$\\u007b")
}

fn to_text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// The members of an object that are not `null`.
fn object(value: Value) -> Map<String, Value> {
    let Value::Object(mut members) = value else { return Map::new() };
    members.retain(|_, value| !value.is_null());
    members
}

/// Keycloak's attributes are lists of texts.
fn attributes(json: Option<&str>) -> BTreeMap<String, Vec<String>> {
    let texts = |value: &Value| {
        value.as_array().map_or_else(|| vec![to_text(value)], |all| all.iter().map(to_text).collect())
    };
    let members = json.and_then(|json| serde_json::from_str(json).ok()).map_or_default(object);
    members.into_iter().map(|(key, value)| (key, texts(&value))).collect()
}
