//! The roles of a user or a service account, as their pages show them.

use crate::api::console::members::FieldInput;
use crate::api::console::page::Page;
use crate::api::console::picker::{self, Picker};
use crate::domain::{Action, Permission, Principal, RoleName, membership, role};
use crate::http::problem::Problem;

pub(in crate::api::console) struct HeldRoles {
    /// Each role, with its first permissions.
    pub(in crate::api::console) list: Vec<(RoleName, String)>,
    /// `None` if the signed-in user may not change the roles.
    pub(in crate::api::console) picker: Option<Picker>,
}

/// The number of permissions that are named for each role.
const NAMED: usize = 3;

impl HeldRoles {
    /// `path` is the page of the principal. The caller has checked that the signed-in user may read the roles.
    pub(in crate::api::console) fn new(
        page: &Page<'_>,
        principal: Principal,
        path: &str,
        input: FieldInput,
    ) -> Result<Self, Problem> {
        let mut list = Vec::new();
        for name in membership::roles_of(page.view, page.account, &principal)? {
            let found = role::find(page.view, page.account, &name)?;
            let permissions = found.map(|row| row.value.permissions).unwrap_or_default();
            let named: Vec<&str> = permissions.iter().take(NAMED).map(Permission::as_str).collect();
            let summary = match permissions.len() - named.len() {
                0 if named.is_empty() => "No permissions".to_owned(),
                0 => named.join(", "),
                more => format!("{} and {more} more", named.join(", ")),
            };
            list.push((name, summary));
        }
        if !page.may(page.view, &Action::SetRoles { principal, roles: Vec::new() })? {
            return Ok(Self { list, picker: None });
        }
        let mut picks = picker::assignable_roles(page)?;
        picks.retain(|pick| list.iter().all(|(name, _)| name.as_str() != pick.value));
        let picker =
            Picker { to: format!("{path}/add-role"), texts: &picker::ROLE, input, picks, search: None };
        Ok(Self { list, picker: Some(picker) })
    }
}
