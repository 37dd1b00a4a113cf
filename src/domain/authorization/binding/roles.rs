//! Finds the roles of a grantee. One user may own a million records, so this reads the bindings or the roles, whichever are fewer.

use std::collections::BTreeSet;

use super::{Filter, Grantee, list};
use crate::rows::{joined, tables};
use crate::{AccountId, Read, Rejection, RoleName, role};

/// The roles that are bound to the grantee on any target, without memberships.
pub(crate) fn roles_anywhere(
    rows: &dyn Read,
    account: AccountId,
    grantee: Grantee,
) -> Result<BTreeSet<RoleName>, Rejection> {
    if has_fewer(rows, &tables::BINDING.key(account, &grantee.key()), &tables::ROLE.key(account, &[])) {
        let bindings = list::bound(rows, account, &Filter::of_grantee(grantee), None, usize::MAX)?;
        return Ok(bindings.into_iter().map(|binding| binding.key.role).collect());
    }

    let is_bound =
        |name: &[u8]| tables::ROLE_BINDING.count(rows, account, &joined(name, &grantee.key()), 1) > 0;
    let names = tables::ROLE.revisions(rows, account);
    names.iter().filter(|(name, _)| is_bound(name)).map(|(name, _)| role::name_in(name, 0)).collect()
}

/// Whether the first prefix has few rows, or roughly fewer than the second. It takes time in proportion to the smaller number.
fn has_fewer(rows: &dyn Read, first: &[u8], second: &[u8]) -> bool {
    let mut limit = 64;
    while rows.count(first, limit) == limit {
        if rows.count(second, limit) < limit {
            return false;
        }
        limit *= 2;
    }
    true
}
