//! LDAP: the settings of an application that has a tree, and the values to enter in it.

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;
use serde_json::{Map, Value, json};

use super::kind::Endpoint;
use crate::api::openid::visit;
use crate::app::ldap::{groups_dn, people_dn, reader_dn};
use crate::config::{LdapPorts, host_of};
use crate::controls::{FLAG, Field, Input, ON, Values};
use crate::domain::ldap::posix::values::MAX_NUMBER;
use crate::domain::openid::client::ClientId;
use crate::domain::{Rejection, ldap};
use crate::page::Page;

const ENABLED: Field = Field::new(
    "ldap",
    "Serve LDAP",
    FLAG,
    "Its secrets can then read all users that the access rule allows. Turning it off revokes its app passwords.",
);
pub(super) const POSIX: Field = Field::new(
    "posix",
    "POSIX attributes",
    FLAG,
    "For Linux logins: uidNumber, gidNumber, homeDirectory, loginShell and memberUid.",
);

const USER_ATTRIBUTES: Field = Field::new(
    "user_attributes",
    "Use the attributes of users",
    FLAG,
    "Serves their uidNumber, gidNumber, homeDirectory, loginShell and sshPublicKey. It requires POSIX attributes and both ranges. Values from Keycloak or from before 0.7.0 also require posixUnverified: false.",
);

const NUMBER: Input = Input::Number(1, MAX_NUMBER as u64, "");
const MIN_UID: Field =
    Field::new("min_uid", "Lowest UID", NUMBER, "Leave out the UIDs of the hosts' own users.");
const MAX_UID: Field =
    Field::new("max_uid", "Highest UID", NUMBER, "A user outside the range gets a generated UID.");
const MIN_GID: Field = Field::new(
    "min_gid",
    "Lowest GID",
    NUMBER,
    "Leave out the GIDs of the hosts' own groups, such as sudo and docker.",
);
const MAX_GID: Field =
    Field::new("max_gid", "Highest GID", NUMBER, "A user outside the range gets a generated GID.");
const BOUNDS: [Field; 4] = [MIN_UID, MAX_UID, MIN_GID, MAX_GID];

pub(super) const FIELDS: [Field; 7] = [ENABLED, POSIX, USER_ATTRIBUTES, MIN_UID, MAX_UID, MIN_GID, MAX_GID];

/// What the application's LDAP settings ask for, filled in.
#[derive(Template)]
#[template(path = "application_ldap.html", config = "pages/askama.toml")]
pub(super) struct LdapSetup {
    /// Empty if this node serves no LDAP.
    urls: Vec<Endpoint>,
    values: Vec<Endpoint>,
}

impl HtmlSafe for LdapSetup {}

impl LdapSetup {
    /// `None` for a client without LDAP.
    pub(super) fn of(page: &Page<'_>, rows: &View, client: &ClientId) -> Result<Option<Self>, Rejection> {
        if ldap::of(rows, page.account, client)?.is_none() {
            return Ok(None);
        }
        let host = host_of(visit::host_of(&page.issuer.endpoints)).unwrap_or_default();
        let host = if host.contains(':') { format!("[{host}]") } else { host };
        let LdapPorts { plain, tls } = page.app.settings().ldap;
        let urls = [
            tls.map(|address| ("ldaps-url", "URL", format!("ldaps://{host}:{}", address.port()))),
            plain.map(|address| {
                ("ldap-url", "URL with StartTLS", format!("ldap://{host}:{}", address.port()))
            }),
        ];
        let base = ldap::base_dn(page.account, client);
        let values = vec![
            ("ldap-base-dn", "Base DN", base.clone()),
            ("ldap-bind-dn", "Bind DN", reader_dn(&base)),
            ("ldap-users", "Base DN of users", people_dn(&base)),
            ("ldap-user-filter", "Filter for users", "(objectClass=inetOrgPerson)".to_owned()),
            ("ldap-groups", "Base DN of groups", groups_dn(&base)),
            ("ldap-group-filter", "Filter for groups", "(objectClass=groupOfNames)".to_owned()),
        ];
        Ok(Some(Self { urls: urls.into_iter().flatten().collect(), values }))
    }
}

/// Adds `ldap` to the values of a client's form.
pub(super) fn add_values(values: &mut Values, client: &Value) {
    let switch = |is_on: bool| if is_on { ON } else { "" };
    values.set(ENABLED.name, switch(client.get("ldap").is_some()));
    values.set(POSIX.name, switch(client.pointer("/ldap/posix") == Some(&Value::Bool(true))));

    let ranges = client.pointer("/ldap/user_attributes");
    values.set(USER_ATTRIBUTES.name, switch(ranges.is_some()));
    for Field { name, .. } in BOUNDS {
        values.set(name, ranges.and_then(|ranges| ranges.get(name)).map_or_default(Value::to_string));
    }
}

/// Turns the switches of a form into the member `ldap` of its patch. A client without an access rule allows all users, and LDAP
/// requires a rule that says so.
pub(super) fn nest(patch: &mut Map<String, Value>, typed: &Values, has_access_rule: bool) {
    if FIELDS.map(|field| patch.remove(field.name)).iter().all(Option::is_none) {
        return;
    }

    // The API rejects 0 with the rule for the ranges.
    let bound = |field: Field| (field.name, typed.text(field.name).trim().parse::<u32>().unwrap_or_default());
    let ranges = (typed.text(USER_ATTRIBUTES.name) == ON).then(|| Value::from_iter(BOUNDS.map(bound)));
    let ldap = (typed.text(ENABLED.name) == ON)
        .then(|| json!({"posix": typed.text(POSIX.name) == ON, "user_attributes": ranges}));
    if ldap.is_some() && !has_access_rule {
        patch.insert("access".to_owned(), json!({"everyone": true}));
    }
    patch.insert("ldap".to_owned(), ldap.unwrap_or_default());
}

/// Adds `ldap` to the patch of a new application.
pub(super) fn add_to_new(patch: &mut Map<String, Value>) {
    let posix = patch.remove(POSIX.name).unwrap_or(Value::Bool(false));
    patch.insert("ldap".to_owned(), json!({"posix": posix}));
}
