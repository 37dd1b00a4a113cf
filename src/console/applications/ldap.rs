//! LDAP: the settings of an application that has a tree, and the values to enter in it.

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;
use serde_json::{Map, Value, json};

use super::kind::Endpoint;
use crate::api::openid::visit;
use crate::app::ldap::{groups_dn, people_dn, reader_dn};
use crate::config::{LdapPorts, host_of};
use crate::controls::{FLAG, Field, ON, Values};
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

pub(super) const FIELDS: [Field; 2] = [ENABLED, POSIX];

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
}

/// Turns the switches of a form into the member `ldap` of its patch. A client without an access rule allows all users, and LDAP
/// requires a rule that says so.
pub(super) fn nest(patch: &mut Map<String, Value>, typed: &Values, has_access_rule: bool) {
    if FIELDS.map(|field| patch.remove(field.name)) == [None, None] {
        return;
    }
    let ldap = (typed.text(ENABLED.name) == ON).then(|| json!({"posix": typed.text(POSIX.name) == ON}));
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
