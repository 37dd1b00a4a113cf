//! Keycloak's realm export (`kc.sh export`): one file, or `REALM-realm.json` with `REALM-users-N.json`.
//!
//! Roles, groups and client scopes stay in memory. Users are read one by one, and clients after them, because the roles of a
//! client's service account are in its user.

mod clients;
mod credentials;
mod flow;
mod flows;
mod format;
mod groups;
mod mappers;
mod organizations;
mod redirects;
mod roles;
mod saml;
mod scopes;
#[cfg(test)]
mod tests;
mod uncopied;
mod unread;
mod users;

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, de};
use serde_json::Value;

use crate::json::{self, Head, Json};
use crate::output::Output;
use crate::source::Source;
use crate::{Error, Only, count, record, text};
use flows::Flows;
use roles::Roles;

pub(crate) fn recognizes(head: &Head<'_>) -> bool {
    head.get("realm").is_some_and(|realm| realm.string().is_some())
}

pub(crate) fn read(sources: &[Source<'_>], out: &mut Output<'_>) -> Result<(), Error> {
    let (realm, user_files) = documents(sources, out)?;
    let has_users = out.options.only != Some(Only::Clients);
    let listed = || user_files.iter().chain([&realm]).flat_map(|document| document.list("users"));
    if has_users && count::may_exceed(sources, out) {
        out.check_users(
            listed()
                .filter(|user| user.get("serviceAccountClientId").and_then(Json::string).is_none())
                .count(),
        )?;
    }

    let flows = Flows::read(&realm)?;
    flows.report(&realm, out)?;
    unread::check_realm(&realm, out)?;

    let mut roles = Roles::read(&realm)?;
    let groups = groups::read(&realm, &mut roles, has_users, out)?;
    let mut reader = users::Reader::new(&mut roles, &groups, has_users);
    for user in listed() {
        reader.read(user, &flows, out)?;
    }
    if has_users {
        let storage = uncopied::Storage::read(&realm);
        for user in user_files.iter().chain([&realm]).flat_map(|document| document.list("federatedUsers")) {
            reader.read_uncopied(user, &storage, &flows, out)?;
        }
        organizations::read(&realm, listed(), out)?;
    }
    let (people, mut services) = reader.finish();
    if has_users && people == 0 {
        let name = text::shorten(&realm.name);
        return Err(realm.json.error(format_args!(
            "the realm has no users, as in an export from the admin console; run `kc.sh export` and add the files \
             {name}-users-0.json and so on, or import with --only clients"
        )));
    }
    let wanted = (!has_users).then(|| services.values().flat_map(|service| service.roles.clone()).collect());
    roles.emit(wanted.as_ref(), out)?;
    if out.options.only != Some(Only::Users) {
        clients::read(&realm, &flows, &mut roles, &mut services, out)?;
    }
    services.values().try_for_each(|service| {
        let detail = "This is the service account of a client that is not imported, or that has service accounts turned off.";
        out.skip(service.position, "service_account", &service.login, detail)
    })
}

/// A top-level object: a realm, or a batch of its users.
struct Document<'a> {
    name: String,
    json: Json<'a>,
    members: BTreeMap<String, Json<'a>>,
}

/// More than any version writes.
const MAX_MEMBERS: usize = 1_000;
/// The realm of Keycloak's own administrators.
const MASTER: &str = "master";

impl<'a> Document<'a> {
    fn new(json: Json<'a>) -> Result<Self, Error> {
        let members: BTreeMap<_, _> =
            json.members().take(MAX_MEMBERS).map(|(name, value)| (name.into_owned(), value)).collect();
        let name = members.get("realm").and_then(|name| name.string());
        let name =
            name.ok_or_else(|| json.error("this is not a Keycloak realm; export it with `kc.sh export`"))?;
        Ok(Self { name: name.into_owned(), json, members })
    }

    fn get(&self, member: &str) -> Option<Json<'a>> {
        self.members.get(member).copied()
    }

    fn list(&self, member: &str) -> impl Iterator<Item = Json<'a>> + use<'a> {
        self.get(member).into_iter().flat_map(Json::elements)
    }

    fn value(&self, member: &str) -> Option<Value> {
        self.get(member)?.parse().ok()
    }

    fn has_only_users(&self) -> bool {
        self.members.keys().all(|name| ["realm", "users", "federatedUsers"].contains(&name.as_str()))
    }
}

/// The realm and its batches of users. An export of the whole server also has `master`, which is left out.
fn documents<'a>(
    sources: &'a [Source<'a>],
    out: &mut Output<'_>,
) -> Result<(Document<'a>, Vec<Document<'a>>), Error> {
    let mut all = Vec::new();
    for source in sources {
        json::records(source, |json| {
            if all.len() >= crate::limits::MAX_FILES {
                return Err(json.error("there are too many realms and batches of users; export one realm"));
            }
            Document::new(json).map(|document| all.push(document))
        })?;
    }
    if all.iter().any(|one| one.name != MASTER) && all.iter().any(|one| one.name == MASTER) {
        all.retain(|one| one.name != MASTER);
        out.note("The realm `master` is left out.");
    }
    let (mut batches, mut realms): (Vec<_>, Vec<_>) = all.into_iter().partition(Document::has_only_users);
    let is_batch_file = sources.iter().any(|source| source.name.contains("-users-"));
    let realm = match (realms.pop(), batches.first()) {
        (Some(realm), _) => realm,
        (None, Some(batch)) if is_batch_file => {
            let name = text::shorten(&batch.name);
            return Err(batch.json.error(format_args!(
                "the roles and groups of these users are in {name}-realm.json; add that file"
            )));
        }
        (None, _) => batches.pop().ok_or_else(|| Error("The files hold no Keycloak realm.".to_owned()))?,
    };
    if let Some(other) = realms.first().or_else(|| batches.iter().find(|batch| batch.name != realm.name)) {
        let [one, two] = [other, &realm].map(|document| text::shorten(&document.name));
        return Err(other.json.error(format_args!(
            "the files hold more than one realm (`{one}` and `{two}`); import each into an account of its own, from \
             `kc.sh export --realm NAME`"
        )));
    }
    Ok((realm, batches))
}

/// The `attributes` of a client or scope, or the `config` of a mapper. Keycloak writes all values as text; people do not.
#[derive(Default, Deserialize)]
#[serde(transparent)]
struct Settings(BTreeMap<String, Value>);

impl Settings {
    fn text(&self, name: &str) -> Option<&str> {
        self.0.get(name)?.as_str().map(str::trim).filter(|text| !text.is_empty())
    }

    fn flag(&self, name: &str) -> Option<bool> {
        self.0.get(name)?.as_bool().or_else(|| text::flag(self.text(name)?))
    }

    fn is_on(&self, name: &str) -> bool {
        self.flag(name) == Some(true)
    }

    /// A positive number, also as the only entry of a list.
    fn number(&self, name: &str) -> Option<u64> {
        let value = self.0.get(name)?;
        u64::try_from(integer(value.get(0).unwrap_or(value))?).ok().filter(|number| *number > 0)
    }

    fn first(&self, name: &str) -> Option<&str> {
        self.0.get(name)?.get(0)?.as_str()
    }
}

/// Keycloak accepts a number in quotes.
fn integer(value: &Value) -> Option<i64> {
    record::scalar(value)?.parse().ok()
}

fn lenient_integer<'de, D: Deserializer<'de>>(input: D) -> Result<Option<i64>, D::Error> {
    Ok(integer(&Value::deserialize(input)?))
}

/// Keycloak accepts `"true"` in quotes too.
fn lenient_flag<'de, D: Deserializer<'de>>(input: D) -> Result<Option<bool>, D::Error> {
    let value = Option::<Value>::deserialize(input)?;
    let invalid = || de::Error::invalid_value(de::Unexpected::Other("value"), &"true or false");
    value.map(|value| record::flag(&value).ok_or_else(invalid)).transpose()
}

/// Reads `null` like a missing member.
fn or_default<'de, D: Deserializer<'de>, T: Default + Deserialize<'de>>(input: D) -> Result<T, D::Error> {
    Ok(Option::deserialize(input)?.unwrap_or_default())
}

/// Whether Keycloak creates this client itself. `master` has one more for each realm.
pub(crate) fn is_own_client(realm: &str, id: &str) -> bool {
    const OWN: [&str; 7] = [
        "account",
        "account-console",
        "admin-cli",
        "admin-permissions",
        "broker",
        "realm-management",
        "security-admin-console",
    ];
    OWN.contains(&id) || (realm == MASTER && id.ends_with("-realm"))
}
