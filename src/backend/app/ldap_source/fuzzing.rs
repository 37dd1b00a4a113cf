//! The fuzz target for what a directory says about its replication.

use super::replication::{find_dns_name, parse_csn, parse_vector};
use crate::domain::directory::ldap::replica::MAX_COUNTERS;
use crate::fuzzing::utf8;

/// A `replUpToDateVector`, a `contextCSN`, or a naming context.
pub(crate) fn replication(data: &[u8]) {
    assert!(parse_vector(data).len() <= MAX_COUNTERS, "too many counters");

    let Some(text) = utf8(data) else { return };
    assert!(parse_csn(text).is_none() || text.matches('#').count() >= 2, "{text} names no server");
    drop(find_dns_name(text));
}
