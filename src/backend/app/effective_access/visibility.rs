//! What a caller who may read users sees of everything else.

use std::collections::BTreeSet;

use conclave_cluster::state::View;

use crate::app::Caller;
use crate::domain::Rejection;
use crate::domain::authority::permission;
use crate::domain::delegation::Managed;
use crate::domain::effective::{Audience, Entitlement};

#[derive(Clone, Debug)]
pub(super) struct Visibility {
    /// Those of [`PERMISSIONS`] that the caller holds.
    held: BTreeSet<&'static str>,
    managed: Managed,
}

const PERMISSIONS: [&str; 6] = [
    permission::READ_USERS,
    permission::READ_CLIENTS,
    permission::READ_GROUPS,
    permission::READ_ROLES,
    permission::READ_SERVICES,
    permission::READ_SETTINGS,
];

impl Visibility {
    pub(super) fn of(caller: &Caller, rows: &View) -> Result<Self, Rejection> {
        let mut held = BTreeSet::new();
        for permission in PERMISSIONS {
            if caller.holds(rows, permission)? {
                held.insert(permission);
            }
        }
        Ok(Self { held, managed: caller.managed(rows)? })
    }

    pub(super) fn holds(&self, permission: &str) -> bool {
        self.held.contains(permission)
    }

    pub(super) fn may_read(&self, entitlement: &Entitlement) -> bool {
        let needed = permission_to_read(entitlement);
        self.holds(needed)
            || match entitlement {
                Entitlement::Group(id) => self.managed.replaces(needed, "", &id.to_string()),
                Entitlement::Role(name) => self.managed.replaces(needed, name.as_str(), ""),
                Entitlement::Application(_) | Entitlement::Root | Entitlement::Operator => false,
            }
    }

    pub(super) fn authorize(&self, audience: &Audience) -> Result<(), Rejection> {
        let (is_allowed, needed) = match audience {
            Audience::Of(entitlement) => (self.may_read(entitlement), permission_to_read(entitlement)),
            Audience::Administrators => (self.holds(permission::READ_ROLES), permission::READ_ROLES),
        };
        if is_allowed { Ok(()) } else { Err(Rejection::Forbidden(needed.to_owned())) }
    }

    /// Rejects a caller who has lost the right to something that `earlier` shows.
    pub(super) fn must_cover(&self, earlier: &Self) -> Result<(), Rejection> {
        let lost = if !earlier.managed.groups.is_subset(&self.managed.groups)
            && !self.holds(permission::READ_GROUPS)
        {
            Some(permission::READ_GROUPS)
        } else if !earlier.managed.roles.is_subset(&self.managed.roles) && !self.holds(permission::READ_ROLES)
        {
            Some(permission::READ_ROLES)
        } else {
            earlier.held.difference(&self.held).next().copied()
        };
        lost.map_or(Ok(()), |permission| Err(Rejection::Forbidden(permission.to_owned())))
    }
}

const fn permission_to_read(entitlement: &Entitlement) -> &'static str {
    match entitlement {
        Entitlement::Application(_) => permission::READ_CLIENTS,
        Entitlement::Group(_) => permission::READ_GROUPS,
        Entitlement::Role(_) | Entitlement::Root | Entitlement::Operator => permission::READ_ROLES,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::RoleName;

    fn visibility(held: &[&'static str], managed_roles: &[&str]) -> Visibility {
        let roles = managed_roles.iter().map(|name| RoleName::parse(name).unwrap()).collect();
        Visibility { held: held.iter().copied().collect(), managed: Managed { roles, ..Managed::default() } }
    }

    #[test]
    fn a_download_ends_when_its_reader_loses_a_right_but_not_when_it_gains_one() {
        let (users, roles) = (permission::READ_USERS, permission::READ_ROLES);
        let manager = visibility(&[users], &["editor"]);
        let reader = visibility(&[users, roles], &[]);

        assert_eq!(reader.must_cover(&manager), Ok(()));
        assert_eq!(manager.must_cover(&reader), Err(Rejection::Forbidden(roles.to_owned())));
        assert_eq!(
            visibility(&[users], &[]).must_cover(&manager),
            Err(Rejection::Forbidden(roles.to_owned()))
        );
        assert_eq!(
            visibility(&[roles], &[]).must_cover(&reader),
            Err(Rejection::Forbidden(users.to_owned()))
        );
    }
}
