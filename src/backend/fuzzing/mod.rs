//! Targets of fuzzing for what is stored, sent between nodes, or presented as a credential. Only with the feature
//! `fuzzing`, which no build of the program has.

mod proofs;
mod stored;
mod values;

use conclave_cluster::fuzzing::{Target, found, must};

/// All of this crate.
pub const TARGETS: [Target; 18] = [
    ("command", stored::command),
    ("row", stored::row),
    ("rules", stored::rules),
    ("node_request", stored::node_request),
    ("leader_request", stored::leader_request),
    ("access_token", proofs::access_token),
    ("claims", proofs::claims),
    ("secret", proofs::secret),
    ("returned", proofs::returned),
    ("join_token", proofs::join_token),
    ("password", proofs::password),
    ("key_file", proofs::key_file),
    ("address", values::address),
    ("duration", values::duration),
    ("s3_response", crate::app::backups::storage::fuzzing::response),
    ("hook_response", crate::app::hooks::fuzzing::response),
    ("dns_response", crate::app::organizations::fuzzing::dns_response),
    ("ldap_replication", crate::app::ldap_source::fuzzing::replication),
];

/// The data as text; nothing where it is none.
pub fn utf8(data: &[u8]) -> Option<&str> {
    std::str::from_utf8(data).ok()
}
