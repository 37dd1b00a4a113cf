//! The principals whose access a change can affect.
//!
//! They are looked up in the rows before the change. Whoever is a member of a group or a role only afterwards got there by a row
//! that the change wrote, and is found through that row.

use std::collections::BTreeSet;

use super::written::Written;
use super::{MAX_PRINCIPALS, Sides};
use crate::binding::{self, Filter, Grantee};
use crate::effective::group_right;
use crate::{Principal, Rejection, group, user};

pub(super) struct Reach {
    pub(super) principals: BTreeSet<Principal>,
    pub(super) is_complete: bool,
}

/// One more than fits, so that a list that is too long is noticed.
const LIMIT: usize = MAX_PRINCIPALS + 1;

pub(super) fn find_principals(
    sides: Sides<'_>,
    written: &Written,
    has_time: &dyn Fn() -> bool,
) -> Result<Reach, Rejection> {
    let Sides { before: rows, account, .. } = sides;
    let mut reach = Reach { principals: BTreeSet::new(), is_complete: true };
    reach.add(written.principals.iter().copied());

    let mut groups = written.groups.clone();
    let mut roles: BTreeSet<_> = written.roles.keys().collect();
    let mut reaches_everyone = false;
    let provisioned = written.provisioned.iter().map(|one| &one.application);
    for entries in written.applications.iter().chain(provisioned).flat_map(|one| [&one.removed, &one.added]) {
        reaches_everyone |= entries.everyone;
        groups.extend(&entries.groups);
        roles.extend(&entries.roles);
        reach.add(entries.users.iter().copied().map(Principal::User));
    }

    if reaches_everyone {
        reach.add(user::list(rows, account, None, LIMIT)?.iter().map(|row| Principal::User(row.value.id)));
    }

    for role in roles {
        let bindings = binding::list(rows, account, &Filter::of_role(role.clone()), None, LIMIT)?;
        reach.is_complete &= bindings.len() < LIMIT && has_time();
        for binding in bindings {
            match binding.key.grantee {
                Grantee::Principal(principal) => reach.add([principal]),
                Grantee::Group(group) => groups.extend([group]),
            }
        }
        if !reach.is_complete {
            return Ok(reach);
        }
    }

    let mut visited = BTreeSet::new();
    let mut pending = Vec::from_iter(groups);
    while let Some(group) = pending.pop().filter(|_| reach.is_complete) {
        if visited.insert(group) {
            reach.add(group::members_of(rows, account, group, None, LIMIT)?);
            pending.extend(group_right::list_sources(rows, account, group)?);
            reach.is_complete &= has_time();
        }
    }
    Ok(reach)
}

impl Reach {
    fn add(&mut self, principals: impl IntoIterator<Item = Principal>) {
        for principal in principals {
            if self.principals.len() < MAX_PRINCIPALS {
                self.principals.insert(principal);
            } else {
                self.is_complete &= self.principals.contains(&principal);
            }
        }
    }
}
