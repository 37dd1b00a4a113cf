//! The roles of a user or a service account, as their pages show them.

use crate::bindings::{Assignments, SHOWN};
use crate::domain::{Action, Principal, effective, membership};
use crate::http::problem::Problem;
use crate::members::FieldInput;
use crate::page::Page;
use crate::picker::{self, DialogTexts, PickerDialog};

pub(crate) struct HeldRoles {
    pub(crate) assignments: Assignments,
    /// `None` if the signed-in user may not change the roles.
    pub(crate) picker: Option<PickerDialog>,
}

const TEXTS: DialogTexts =
    DialogTexts { field: picker::ROLE, action: "Assign role", hint: "Its permissions apply at once." };

impl HeldRoles {
    /// `path` is the page of the principal. The caller has checked that the signed-in user may read the roles.
    pub(crate) fn new(
        page: &Page<'_>,
        principal: Principal,
        path: &str,
        input: FieldInput,
    ) -> Result<Self, Problem> {
        let grants = effective::grants_of(page.view, page.account, &principal, SHOWN + 1)?;
        let assignments = Assignments::new(page, grants, Some(path))?;
        if !page.may(page.view, &Action::SetRoles { principal, roles: Vec::new() })? {
            return Ok(Self { assignments, picker: None });
        }
        let direct = membership::roles_of(page.view, page.account, &principal)?;
        let taken: Vec<String> = direct.iter().map(ToString::to_string).collect();
        let picker = PickerDialog::new(page, &TEXTS, (path, format!("{path}/add-role")), input, &taken)?;
        Ok(Self { assignments, picker: Some(picker) })
    }
}
