//! The console's form for the account setting `organization_roles`.

use askama::Template;

use crate::api::Answer;
use crate::controls::{Controls, Field, Input, Rejected, Values, words};
use crate::domain::Action;
use crate::domain::organization::{OrganizationCommand, offered_roles};
use crate::frame::{Frame, Section};
use crate::members::find_role;
use crate::page::Page;
use crate::picker::Source;

#[derive(Template)]
#[template(path = "organization_roles.html", config = "pages/askama.toml")]
struct RolesPage {
    frame: Frame,
    controls: Controls,
}

const ROLES: Field = Field::new(
    "organization_roles",
    "Roles",
    Input::Roles,
    "They can never have an administrative permission. A role that you remove here stays with those who have it.",
);

pub(super) async fn show_form(page: &Page<'_>) -> Answer {
    show(page, None)
}

pub(super) async fn save(page: &Page<'_>) -> Answer {
    let typed = Values::typed(&[ROLES], page.call.form_text()?);

    let mut roles = Vec::new();
    for word in words(typed.text(ROLES.name)) {
        match find_role(page, page.view, word)? {
            Ok(found) => roles.push(found.value.name),
            Err(input) => return show(page, Some(&typed.invalid(ROLES.name, input.sentence()))),
        }
    }

    let action = Action::Organization(OrganizationCommand::SetOfferedRoles { roles });
    match page.submit(&page.request()?, action).await {
        Ok(_) => page.done(&page.call.path(), "The roles were saved.", None),
        Err(failure) => show(page, Some(&typed.failed(&failure).ok_or_else(|| page.problem(failure))?)),
    }
}

fn show(page: &Page<'_>, rejected: Option<&Rejected>) -> Answer {
    let names: Vec<_> = offered_roles(page.view, page.account)?.iter().map(ToString::to_string).collect();
    let stored = Values::from_iter([(ROLES.name, names.join("\n"))]);

    let template = RolesPage {
        frame: Frame::new(page, Section::Organizations, "Organization roles")?,
        controls: Controls::new(&[ROLES], &stored, rejected).with_pickers(page, Source::AssignableRoles)?,
    };
    page.render(Rejected::status(rejected), &template)
}
