//! The forms that bind the role in the path to a group, or on a resource. A manager of the role has no other page for that.

use askama::Template;

use super::form::{BindingInput, END, Owner, create_binding, delete_binding};
use crate::api::Answer;
use crate::domain::binding::{BindingKey, Grantee, Target};
use crate::domain::{RoleName, group};
use crate::end_field::EndField;
use crate::forms::Errors;
use crate::frame::{Frame, Section};
use crate::groups::GroupLink;
use crate::http::problem::Problem;
use crate::members::{self, Names, find_role, quoted};
use crate::page::Page;
use crate::picker::{self, Picker, PickerField, Source};

#[derive(Template)]
#[template(path = "role_binding_form.html", config = "pages/askama.toml")]
struct RoleBindingForm {
    frame: Frame,
    role: RoleName,
    input: BindingInput,
    end: EndField,
    errors: Errors,
    picker: Picker,
}

const GRANTEE: PickerField = PickerField::new(
    "principal",
    "Group, user or service account",
    Source::Grantees,
    "All current and future members of a group get the role.",
);
const GROUP_PREFIX: &str = "group/";

impl RoleBindingForm {
    fn new(page: &Page<'_>, role: &str, input: BindingInput) -> Result<Self, Problem> {
        let role = find_role(page, page.view, role)?.map_err(|input| Problem::not_found(input.sentence()))?;
        Ok(Self {
            frame: Frame::new(page, Section::Roles, format!("Assign the role {}", role.value.name))?,
            role: role.value.name,
            picker: Picker::one(page, GRANTEE, &input.principal)?.with_focus(),
            input,
            end: EndField::read(page, &END)?,
            errors: Errors::default(),
        })
    }
}

/// The value that identifies a grantee in forms.
pub(super) fn key_of(grantee: &Grantee) -> String {
    match grantee {
        Grantee::Group(id) => format!("{GROUP_PREFIX}{id}"),
        Grantee::Principal(principal) => principal.to_string(),
    }
}

/// The grantee that a key or a name means, or why there is none. As in the API, naming one requires no permission to read it.
fn find_grantee(page: &Page<'_>, text: &str) -> Result<Result<Grantee, String>, Problem> {
    let text = text.trim();
    if let Some(id) = text.strip_prefix(GROUP_PREFIX).and_then(|id| id.parse().ok()) {
        return Ok(Ok(Grantee::Group(id)));
    }

    let group = group::find_named(page.view, page.account, text)?.map(|row| row.value.id);
    Ok(match (group, members::find(page, text)?) {
        (Some(id), Err(_)) => Ok(Grantee::Group(id)),
        (None, Ok(principal)) => Ok(Grantee::Principal(principal)),
        (Some(id), Ok(principal)) => Err(format!(
            "{} has two matches. Enter {GROUP_PREFIX}{id} for the group, or {principal}.",
            quoted(text)
        )),
        (None, Err(_)) => {
            Err(format!("No single group, user or service account is called {}.", quoted(text)))
        }
    })
}

fn owner_of(page: &Page<'_>, role: &RoleName, grantee: Grantee) -> Result<Owner, Problem> {
    let name = match &grantee {
        Grantee::Group(id) => GroupLink::new(page, *id)?.name,
        Grantee::Principal(principal) => Names::new(page)?.of(principal)?.name,
    };
    let path = format!("/console/{}/roles/{role}", page.account);
    Ok(Owner { grantee, name, path, section: Section::Roles })
}

pub(super) async fn show(page: &Page<'_>, role: &str) -> Answer {
    page.show(&RoleBindingForm::new(page, role, BindingInput::default())?)
}

pub(super) async fn bind(page: &Page<'_>, role: &str) -> Answer {
    let mut form = RoleBindingForm::new(page, role, picker::read_form(page)?)?;
    let grantee = form.errors.check("principal", find_grantee(page, &form.input.principal)?);
    let is_principal = matches!(grantee, Some(Grantee::Principal(_)));
    let scope = form.input.validate_scope(page, &form.end, !is_principal, &mut form.errors);
    let Some((grantee, (on, end))) = grantee.zip(scope) else { return page.invalid(&form) };

    let key = BindingKey { grantee, on, role: form.role.clone() };
    match create_binding(page, &owner_of(page, &form.role, grantee)?, key, end).await? {
        Ok(response) => Ok(response),
        Err(errors) => page.invalid(&RoleBindingForm { errors, ..form }),
    }
}

pub(super) async fn unbind(page: &Page<'_>, role: &str) -> Answer {
    let input: BindingInput = page.form()?;
    let grantee = find_grantee(page, &input.principal)?.map_err(Problem::not_found)?;
    let key = BindingKey { grantee, on: Target::parse(&input.on)?, role: RoleName::parse(role)? };
    delete_binding(page, &owner_of(page, &key.role, grantee)?, key).await
}
