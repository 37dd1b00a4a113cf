//! The member `ldap` of a client.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::domain::ldap::{Ldap, LdapChanges};

/// A read-only LDAP tree of the users that `access` admits, and of their shared groups.
#[derive(Deserialize, Serialize, ToSchema)]
#[schema(as = ClientLdap)]
#[serde(deny_unknown_fields)]
pub(in crate::native) struct LdapBody {
    /// Whether users and groups have the attributes of `posixAccount` and `posixGroup`. Default: `false`.
    posix: Option<bool>,
    /// The base DN of the tree. It cannot be chosen: a request may send it back, and it is ignored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) base_dn: Option<String>,
}

impl LdapBody {
    pub(super) const fn new(ldap: Ldap) -> Self {
        Self { posix: Some(ldap.has_posix), base_dn: None }
    }

    pub(super) const fn changes(&self) -> LdapChanges {
        LdapChanges { has_posix: self.posix }
    }
}
