//! The member `ldap` of a client.

use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

use crate::domain::ldap::posix::values::IdRanges;
use crate::domain::ldap::{Ldap, LdapChanges};
use crate::domain::openid::options::ClientOption;
use crate::domain::{Read, level};
use crate::http::problem::Problem;

/// A read-only LDAP tree of the users that `access` admits, and of their shared groups.
#[derive(Deserialize, Serialize, ToSchema)]
#[schema(as = ClientLdap)]
#[serde(deny_unknown_fields)]
#[expect(clippy::option_option, reason = "`null` differs from a missing member")]
pub(in crate::native) struct LdapBody {
    /// Whether users and groups have the attributes of `posixAccount` and `posixGroup`. Default: `false`.
    posix: Option<bool>,
    /// Serves `uidNumber`, `gidNumber`, `homeDirectory`, `loginShell` and `sshPublicKey` from the attributes of users, with numbers
    /// in these ranges. It requires `posix`. `null` turns it off.
    #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<RangesBody>)]
    user_attributes: Option<Option<RangesBody>>,
    /// The base DN of the tree. It cannot be chosen: a request may send it back, and it is ignored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) base_dn: Option<String>,
}

/// The numbers that are served from attributes: 1 to 2147483647, both bounds included. Leave out those of the hosts' own users
/// and groups.
#[derive(Clone, Copy, Deserialize, Serialize, ToSchema)]
#[schema(as = ClientIdRanges)]
#[serde(deny_unknown_fields)]
struct RangesBody {
    /// The lowest `uidNumber`.
    min_uid: u32,
    /// The highest `uidNumber`.
    max_uid: u32,
    /// The lowest `gidNumber`.
    min_gid: u32,
    /// The highest `gidNumber`.
    max_gid: u32,
}

impl LdapBody {
    pub(super) fn new(ldap: Ldap, ranges: Option<IdRanges>) -> Self {
        let shown = ranges.map(|IdRanges { min_uid, max_uid, min_gid, max_gid }| RangesBody {
            min_uid,
            max_uid,
            min_gid,
            max_gid,
        });
        Self { posix: Some(ldap.has_posix), user_attributes: shown.map(Some), base_dn: None }
    }

    /// During a rolling upgrade, a request with the default must not wait for the new level.
    pub(super) fn ranges_option(&self, rows: &dyn Read) -> Result<Option<ClientOption>, Problem> {
        let Some(sent) = self.user_attributes else { return Ok(None) };
        let ranges = sent.map(|RangesBody { min_uid, max_uid, min_gid, max_gid }| IdRanges {
            min_uid,
            max_uid,
            min_gid,
            max_gid,
        });
        ranges.iter().try_for_each(IdRanges::check)?;

        let is_needed = ranges.is_some() || level::of(rows)? >= level::POSIX_ATTRIBUTES;
        Ok(is_needed.then_some(ClientOption::IdRanges(ranges)))
    }

    pub(super) const fn changes(&self) -> LdapChanges {
        LdapChanges { has_posix: self.posix }
    }
}

/// Reads `null` as a value, and not as a missing member.
fn nullable<'de, T: Deserialize<'de>, D: Deserializer<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}
