//! Users, and the users that stand for service accounts.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::{Map, Value};

use super::credentials::{self, Credential};
use super::flows::Flows;
use super::groups::Groups;
use super::roles::{Assigned, Roles, cost};
use super::uncopied::{self, Storage};
use super::{lenient_flag, lenient_integer, or_default};
use crate::end_date::End;
use crate::export::{
    END_DATE_NOT_ENFORCED, GROUPS_LEFT_OUT, PASSWORD_LEFT_OUT, RESTRICTIONS_LEFT_OUT, VALUES_LEFT_OUT,
};
use crate::json::Json;
use crate::output::Output;
use crate::{Carried, EmailState, Error, Identity, Position, Unstated, User, text};

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Record {
    id: Option<String>,
    username: Option<String>,
    email: Option<String>,
    #[serde(deserialize_with = "lenient_flag")]
    email_verified: Option<bool>,
    first_name: Option<String>,
    last_name: Option<String>,
    #[serde(deserialize_with = "lenient_flag")]
    enabled: Option<bool>,
    #[serde(deserialize_with = "lenient_integer")]
    created_timestamp: Option<i64>,
    service_account_client_id: Option<String>,
    /// Set if the user comes from LDAP or Kerberos.
    federation_link: Option<String>,
    #[serde(deserialize_with = "or_default")]
    attributes: Map<String, Value>,
    #[serde(deserialize_with = "or_default")]
    credentials: Vec<Credential>,
    #[serde(deserialize_with = "or_default")]
    required_actions: Vec<String>,
    #[serde(deserialize_with = "or_default")]
    federated_identities: Vec<Link>,
    #[serde(deserialize_with = "or_default")]
    realm_roles: Vec<String>,
    #[serde(deserialize_with = "or_default")]
    client_roles: BTreeMap<String, Vec<String>>,
    #[serde(deserialize_with = "or_default")]
    groups: Vec<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Link {
    identity_provider: Option<String>,
    user_id: Option<String>,
}

/// The service account of a client.
pub(super) struct Service {
    pub(super) id: Option<String>,
    pub(super) position: Position,
    pub(super) login: String,
    pub(super) is_enabled: bool,
    pub(super) has_attributes_or_groups: bool,
    /// Including those of its groups.
    pub(super) roles: Vec<String>,
}

/// By client ID.
pub(super) type Services = BTreeMap<String, Service>;

pub(super) struct Reader<'r> {
    roles: &'r mut Roles,
    groups: &'r Groups,
    /// Whether people are passed on.
    is_wanted: bool,
    people: usize,
    services: Services,
}

impl<'r> Reader<'r> {
    pub(super) fn new(roles: &'r mut Roles, groups: &'r Groups, is_wanted: bool) -> Self {
        Self { roles, groups, is_wanted, people: 0, services: Services::new() }
    }

    pub(super) fn read(&mut self, json: Json<'_>, flows: &Flows, out: &mut Output<'_>) -> Result<(), Error> {
        let mut record: Record = json.parse()?;
        let client = record.service_account_client_id.take();
        if client.is_none() && !self.is_wanted {
            return Ok(());
        }
        let position = json.position();
        let login = record.username.clone().or_else(|| record.email.clone()).unwrap_or_default();
        let Some(client) = client else {
            let user = self.read_person(json, record, &login, flows, out)?;
            return out.user(user);
        };
        let mut roles = BTreeSet::from_iter(self.take_roles(json, &mut record, &login, out)?);
        for role in record.groups.iter().flat_map(|path| self.groups.roles_of(&self.groups.name_of(path))) {
            self.roles.spend(json, cost(role))?;
            roles.insert(role.clone());
        }
        let (is_enabled, roles) = (record.enabled == Some(true), Vec::from_iter(roles));
        let has_attributes_or_groups = !record.attributes.is_empty() || !record.groups.is_empty();
        self.services.insert(
            client,
            Service { id: record.id, position, login, is_enabled, has_attributes_or_groups, roles },
        );
        Ok(())
    }

    /// Reads an element of `federatedUsers`.
    pub(super) fn read_uncopied(
        &mut self,
        json: Json<'_>,
        storage: &Storage,
        flows: &Flows,
        out: &mut Output<'_>,
    ) -> Result<(), Error> {
        let mut record: Record = json.parse()?;
        let id = record.id.clone().unwrap_or_default();
        let Some(login) = storage.find_login(&id) else {
            let has_mfa = record.credentials.iter().any(Credential::is_factor) || record.must_enroll();
            return uncopied::leave_out(json.position(), &id, has_mfa, out);
        };

        // Here the status is an attribute, which is missing unless somebody has set it.
        let status = record.attributes.remove("ENABLED").map(single);
        let is_enabled = status.as_ref().and_then(Value::as_str).and_then(text::flag);
        record.enabled = is_enabled.or(record.enabled).or(Some(true));
        record.username = Some(login.to_owned());

        let user = self.read_person(json, record, login, flows, out)?;
        uncopied::emit(user, login, out)
    }

    /// The number of people, and the service accounts.
    pub(super) fn finish(self) -> (usize, Services) {
        (self.people, self.services)
    }

    fn read_person(
        &mut self,
        json: Json<'_>,
        mut record: Record,
        login: &str,
        flows: &Flows,
        out: &mut Output<'_>,
    ) -> Result<User, Error> {
        self.people += 1;
        let roles = self.take_roles(json, &mut record, login, out)?;
        let groups = record.groups.iter().map(|path| self.groups.name_of(path)).collect();
        let omits_email = record.email.is_none() && is_partial(json);
        let carried = Carried { omits_email, ..find_carried(json, &record, out) };
        let actions = record.required_actions.clone();
        let user = person(record, json.position(), login, out)?;
        let mut user = User { groups, roles, unstated: find_unstated(json), carried, ..user };

        flows.restrict_user(&mut user, &actions, self.groups, out)?;
        out.count_fields(&super::unread::USER, login, json);
        Ok(user)
    }

    fn take_roles(
        &mut self,
        json: Json<'_>,
        record: &mut Record,
        login: &str,
        out: &mut Output<'_>,
    ) -> Result<Vec<String>, Error> {
        let assigned = Assigned {
            realm: std::mem::take(&mut record.realm_roles),
            client: std::mem::take(&mut record.client_roles),
        };
        let held = self.roles.resolve(json, &assigned)?;
        held.report(json.position(), login, out)?;
        Ok(held.roles)
    }
}

impl Record {
    /// Whether Keycloak would have asked for a new factor at the next sign-in.
    fn must_enroll(&self) -> bool {
        let is_enrollment =
            |action: &String| action == "CONFIGURE_TOTP" || action.starts_with("webauthn-register");
        self.required_actions.iter().any(is_enrollment)
    }
}

fn person(mut record: Record, position: Position, login: &str, out: &mut Output<'_>) -> Result<User, Error> {
    let some = |value: Option<String>| value.and_then(|value| text::some(&value));
    let must_enroll = record.must_enroll();
    let email = some(record.email);
    // A realm with "Email as username" has no usernames.
    let name = some(record.username)
        .filter(|name| email.as_ref().is_none_or(|email| !email.eq_ignore_ascii_case(name)));
    let language = record.attributes.remove("locale").map(single);
    let is_password_left_out = record.attributes.remove(PASSWORD_LEFT_OUT).is_some();
    let end = record.attributes.remove(END_DATE_NOT_ENFORCED).map(single);
    record.attributes.remove(GROUPS_LEFT_OUT);
    record.attributes.remove(RESTRICTIONS_LEFT_OUT);
    record.attributes.remove(VALUES_LEFT_OUT);
    let identities = record
        .federated_identities
        .into_iter()
        .filter_map(|link| Some(Identity { provider: link.identity_provider?, subject: link.user_id? }));
    let mut attributes: Map<String, Value> =
        record.attributes.into_iter().map(|(key, value)| (key, single(value))).collect();
    crate::posix::mark_unverified(&mut attributes, out);
    // Local users may be able to write this attribute themselves.
    let entry_id = attributes.get("LDAP_ID").and_then(Value::as_str).unwrap_or_default();
    let directory_entry = some(record.federation_link.clone()).map(|_| entry_id.to_owned());
    let mut user = User {
        position,
        id: some(record.id),
        name,
        email,
        email_state: if record.email_verified == Some(true) {
            EmailState::Verified
        } else {
            EmailState::Claimed
        },
        first_name: some(record.first_name),
        last_name: some(record.last_name),
        // Keycloak too takes a missing `enabled` for false.
        is_disabled: record.enabled != Some(true),
        created_at: record.created_timestamp.and_then(|at| u64::try_from(at).ok()),
        language: language.as_ref().and_then(Value::as_str).and_then(text::some),
        attributes: (!attributes.is_empty()).then(|| Value::Object(attributes).to_string()),
        identities: identities.collect(),
        directory_entry,
        ..User::default()
    };
    if let Some(end) = end {
        out.set_end_date(&mut user, END_DATE_NOT_ENFORCED, end.as_str().and_then(End::parse))?;
    }
    if is_password_left_out && record.credentials.is_empty() {
        out.warn(position, "password_left_out", login, "The export does not contain this user's password.")?;
    }
    let must_change = record.required_actions.iter().any(|action| action == "UPDATE_PASSWORD");
    credentials::add(&mut user, login, &record.credentials, must_change, out)?;
    user.loses_factor |= must_enroll;
    if record.federation_link.is_some() && user.password.is_none() {
        out.note("Some users come from LDAP, and the export has no passwords for them. Add the LDAP provider after the import.");
    }
    Ok(user)
}

fn find_carried(json: Json<'_>, record: &Record, out: &Output<'_>) -> Carried {
    // Only a full export omits an empty list of identities.
    let identities = json.get("federatedIdentities").is_some() || !is_partial(json);
    if json.get("credentials").is_none() {
        return Carried { identities, ..Carried::default() };
    }

    let is_elsewhere = record.federation_link.is_some() || record.attributes.contains_key(PASSWORD_LEFT_OUT);
    let carried =
        credentials::find_carried(&record.credentials, &record.required_actions, is_elsewhere, out.options);
    Carried { identities, ..carried }
}

/// The list of users that Keycloak's API returns has no groups and roles.
fn find_unstated(user: Json<'_>) -> Unstated {
    let names: Vec<_> = user.members().map(|(name, _)| name).collect();
    let lacks = |key: &str| names.iter().all(|name| name != key);
    let is_partial = is_partial(user);

    Unstated {
        first_name: is_partial && lacks("firstName"),
        last_name: is_partial && lacks("lastName"),
        status: lacks("enabled"),
        attributes: is_partial && lacks("attributes"),
        groups: lacks("groups"),
        roles: is_partial && lacks("realmRoles") && lacks("clientRoles"),
    }
}

/// `kc.sh export` always writes these members, but omits empty names, addresses, attributes and roles.
fn is_partial(user: Json<'_>) -> bool {
    let names: Vec<_> = user.members().map(|(name, _)| name).collect();
    ["credentials", "groups", "notBefore"].into_iter().any(|key| names.iter().all(|name| name != key))
}

/// Keycloak stores each attribute as a list.
pub(super) fn single(value: Value) -> Value {
    match value.as_array().map(Vec::as_slice) {
        Some([one]) => one.clone(),
        _ => value,
    }
}
