//! The attributes that decide who a user is on a host.

use serde_json::{Map, Value};

use crate::output::Output;

const KEYS: [&str; 5] = ["uidNumber", "gidNumber", "homeDirectory", "loginShell", "sshPublicKey"];
/// The LDAP server serves none of them while this attribute is `true`.
pub(crate) const UNVERIFIED: &str = "posixUnverified";

/// For a source in which users may have written these attributes.
pub(crate) fn mark_unverified(attributes: &mut Map<String, Value>, out: &mut Output<'_>) {
    if KEYS.iter().any(|key| attributes.contains_key(*key)) {
        attributes.insert(UNVERIFIED.to_owned(), Value::Bool(true));
        out.note("Some users have attributes such as `uidNumber` or `sshPublicKey`, which they may have written themselves. LDAP applications get these after you have set the user's attribute `posixUnverified` to `false`.");
    }
}
